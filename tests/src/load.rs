//! A load of so many calls at once, and how long they take.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::{sync::Arc, time::Duration};

use futures::future::{BoxFuture, try_join_all};
use hdrhistogram::Histogram;
use tokio::time::{Instant, timeout_at};

use crate::{DEADLINE, procfs::cpu_us};

/// Makes one call to its end.
pub type Call = Arc<dyn Fn() -> BoxFuture<'static, anyhow::Result<()>> + Send + Sync>;

/// What was measured.
pub struct Figures {
    /// Calls a second.
    pub per_second: f64,
    /// The median, in milliseconds.
    pub p50: f64,
    /// The 99th percentile, in milliseconds.
    pub p99: f64,
    /// Processor time of the watched processes for one call.
    pub cpu_us: u64,
}

/// Makes calls for so long, so many at once, after a fifth of the time to warm up.
///
/// # Errors
/// That of the first call that fails.
pub async fn measure(
    call: &Call,
    watched: &[u32],
    in_flight: usize,
    duration: Duration,
) -> anyhow::Result<Figures> {
    run(call, in_flight, duration / 5).await?;
    let all_us = || watched.iter().map(|pid| cpu_us(*pid)).sum::<anyhow::Result<u64>>();
    let begun = Instant::now();
    let used = all_us()?;
    let micros = run(call, in_flight, duration).await?;
    let elapsed = begun.elapsed().as_secs_f64();
    let at = |quantile| micros.value_at_quantile(quantile) as f64 / 1_000.0;
    let cpu_us = (all_us()? - used) / micros.len().max(1);
    Ok(Figures { per_second: micros.len() as f64 / elapsed, p50: at(0.5), p99: at(0.99), cpu_us })
}

async fn run(call: &Call, in_flight: usize, duration: Duration) -> anyhow::Result<Histogram<u64>> {
    let end = Instant::now() + duration;
    let workers = (0..in_flight).map(|_| {
        let call = Arc::clone(call);
        async move {
            tokio::spawn(async move {
                let mut micros = Histogram::new(3)?;
                while Instant::now() < end {
                    let begun = Instant::now();
                    call().await?;
                    micros.record(u64::try_from(begun.elapsed().as_micros())?)?;
                }
                anyhow::Ok(micros)
            })
            .await?
        }
    });
    let mut all = Histogram::new(3)?;
    for worker in timeout_at(end + DEADLINE, try_join_all(workers)).await?? {
        all.add(worker)?;
    }
    Ok(all)
}
