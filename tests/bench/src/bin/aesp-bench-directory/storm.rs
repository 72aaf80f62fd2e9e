//! What a storm of logins costs calls. A machine's speed drifts by more than that, so short windows with and without one take turns.

use std::{cell::Cell, time::Duration};

use aesp_tests::load::{Call, Figures, measure};
use futures::future::try_join_all;
use tokio::time::Instant;

use crate::{CALLS_AT_ONCE, LOGINS_AT_ONCE, Report};

const STORMS: usize = 9;

/// Compares each window of a storm with the two around it, and these with each other. Reports medians.
pub(crate) async fn compare(
    call: &Call,
    login: &Call,
    pid: u32,
    window: Duration,
    report: &mut Report,
) -> anyhow::Result<()> {
    let calls = || measure(call, std::slice::from_ref(&pid), CALLS_AT_ONCE, window);
    let mut alone = vec![calls().await?];
    let mut beside = Vec::new();
    let mut admitted = Vec::new();
    for _ in 0..STORMS {
        let (figures, logins) = during_storm(calls(), login).await?;
        beside.push(figures);
        admitted.push(logins);
        alone.push(calls().await?);
    }
    report.load("calls alone", &medians(&alone));
    report.load("calls beside the storm", &medians(&beside));
    report.figure("logins of the storm beside calls, a second", median(admitted.into_iter()));
    let around = || alone.windows(2).map(|two| (two[0].per_second, two[1].per_second));
    let lost =
        around().zip(&beside).map(|((before, after), storm)| 1.0 - 2.0 * storm.per_second / (before + after));
    report.figure("calls lost to the storm, %", 100.0 * median(lost));
    let noise = around().map(|(before, after)| (1.0 - after / before).abs());
    report.figure("calls alone differ from window to window, %", 100.0 * median(noise));
    Ok(())
}

/// Returns the figures of calls, and how many logins a second ended meanwhile. Those that still wait then are let end.
async fn during_storm(
    calls: impl Future<Output = anyhow::Result<Figures>>,
    login: &Call,
) -> anyhow::Result<(Figures, f64)> {
    let begun = Instant::now();
    let over = &Cell::new(false);
    let ended = &Cell::new(0_u32);
    let measured = async {
        let figures = calls.await?;
        over.set(true);
        anyhow::Ok((figures, f64::from(ended.get()) / begun.elapsed().as_secs_f64()))
    };
    let workers = (0..LOGINS_AT_ONCE).map(|_| async move {
        while !over.get() {
            login().await?;
            ended.set(ended.get() + 1);
        }
        anyhow::Ok(())
    });
    let (measured, _) = tokio::try_join!(measured, try_join_all(workers))?;
    Ok(measured)
}

fn medians(windows: &[Figures]) -> Figures {
    let of = |figure: fn(&Figures) -> f64| median(windows.iter().map(figure));
    Figures {
        per_second: of(|one| one.per_second),
        p50: of(|one| one.p50),
        p99: of(|one| one.p99),
        cpu_us: of(|one| one.cpu_us as f64) as u64,
    }
}

fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    f64::midpoint(values[(values.len() - 1) / 2], values[values.len() / 2])
}
