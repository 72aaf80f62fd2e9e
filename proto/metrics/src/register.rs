use prometheus::{
    Gauge, GaugeVec, Histogram, HistogramOpts, HistogramVec, IntCounter, IntCounterVec, IntGauge,
    IntGaugeVec, Opts, Registry, Result, core::Collector,
};

/// Extends [`Registry`] with methods that create a metric, register it and return it.
///
/// # Errors
/// Each method fails if a name is invalid, or if the registry has the metric already.
pub trait Register {
    /// Registers an integer counter.
    fn counter(&self, name: &str, help: &str) -> Result<IntCounter>;

    /// Registers an integer counter with labels.
    fn counter_vec(&self, name: &str, help: &str, labels: &[&str]) -> Result<IntCounterVec>;

    /// Registers an integer gauge.
    fn gauge(&self, name: &str, help: &str) -> Result<IntGauge>;

    /// Registers an integer gauge with labels.
    fn gauge_vec(&self, name: &str, help: &str, labels: &[&str]) -> Result<IntGaugeVec>;

    /// Registers a floating-point gauge.
    fn float_gauge(&self, name: &str, help: &str) -> Result<Gauge>;

    /// Registers a floating-point gauge with labels.
    fn float_gauge_vec(&self, name: &str, help: &str, labels: &[&str]) -> Result<GaugeVec>;

    /// Registers a histogram. `buckets` are the upper bounds, in increasing order.
    fn histogram(&self, name: &str, help: &str, buckets: &[f64]) -> Result<Histogram>;

    /// Registers a histogram with labels. `buckets` are the upper bounds, in increasing order.
    fn histogram_vec(&self, name: &str, help: &str, labels: &[&str], buckets: &[f64])
    -> Result<HistogramVec>;
}

impl Register for Registry {
    fn counter(&self, name: &str, help: &str) -> Result<IntCounter> {
        registered(self, IntCounter::new(name, help)?)
    }

    fn counter_vec(&self, name: &str, help: &str, labels: &[&str]) -> Result<IntCounterVec> {
        registered(self, IntCounterVec::new(Opts::new(name, help), labels)?)
    }

    fn gauge(&self, name: &str, help: &str) -> Result<IntGauge> {
        registered(self, IntGauge::new(name, help)?)
    }

    fn gauge_vec(&self, name: &str, help: &str, labels: &[&str]) -> Result<IntGaugeVec> {
        registered(self, IntGaugeVec::new(Opts::new(name, help), labels)?)
    }

    fn float_gauge(&self, name: &str, help: &str) -> Result<Gauge> {
        registered(self, Gauge::new(name, help)?)
    }

    fn float_gauge_vec(&self, name: &str, help: &str, labels: &[&str]) -> Result<GaugeVec> {
        registered(self, GaugeVec::new(Opts::new(name, help), labels)?)
    }

    fn histogram(&self, name: &str, help: &str, buckets: &[f64]) -> Result<Histogram> {
        let options = HistogramOpts::new(name, help).buckets(buckets.to_vec());
        registered(self, Histogram::with_opts(options)?)
    }

    fn histogram_vec(
        &self,
        name: &str,
        help: &str,
        labels: &[&str],
        buckets: &[f64],
    ) -> Result<HistogramVec> {
        let options = HistogramOpts::new(name, help).buckets(buckets.to_vec());
        registered(self, HistogramVec::new(options, labels)?)
    }
}

fn registered<M: Collector + Clone + 'static>(registry: &Registry, metric: M) -> Result<M> {
    registry.register(Box::new(metric.clone()))?;
    Ok(metric)
}
