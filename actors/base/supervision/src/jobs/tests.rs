use std::sync::atomic::{AtomicU32, Ordering};

use aesp_cluster::Fence;
use aesp_proto::{Epoch, Incarnation, TenantId};
use tokio::time::sleep;

use super::*;

const SECOND: Duration = Duration::from_secs(1);
const EVERY_SECOND: Schedule = Schedule::new("test", SECOND);

type Count = Arc<AtomicU32>;

async fn jobs() -> Jobs {
    Jobs::standalone(CancellationToken::new()).await.unwrap()
}

async fn always_panics(runs: Count) -> Result<(), JobError> {
    runs.fetch_add(1, Ordering::SeqCst);
    panic!("planted")
}

#[tokio::test(start_paused = true)]
async fn failures_and_lag_show_until_a_run_succeeds() {
    let jobs = jobs().await;
    let runs = Count::default();
    jobs.every(EVERY_SECOND, Arc::clone(&runs), |runs| async move {
        if runs.fetch_add(1, Ordering::SeqCst) < 4 { Err("no store") } else { Ok(()) }
    });
    sleep(SECOND * 7 / 2).await;
    let error = Some("no store".to_owned());
    let failed_at = jobs.status()[0].failed_at;
    assert!(failed_at.is_some());
    assert_eq!(
        jobs.status(),
        [JobStatus { name: "test", last_success: None, failures: 4, lag: SECOND * 5 / 2, error, failed_at }]
    );
    sleep(SECOND).await;
    let status = jobs.status().remove(0);
    assert!(status.last_success.is_some() && status.error.is_none() && status.lag.is_zero(), "{status:?}");
    assert_eq!(status.failed_at, None);

    jobs.run_now("test");
    sleep(SECOND / 10).await;
    jobs.stop.cancel();
    sleep(SECOND * 10).await;
    assert_eq!((runs.load(Ordering::SeqCst), jobs.status()[0].failures), (6, 4));
}

#[tokio::test(start_paused = true)]
async fn a_run_that_times_out_in_a_stall_is_repeated_and_is_no_failure() {
    let jobs = jobs().await;
    let runs = Count::default();
    jobs.every(Schedule::new("hourly", SECOND * 3_600), Arc::clone(&runs), |runs| async move {
        runs.fetch_add(1, Ordering::SeqCst);
        let began = tokio::time::Instant::now();
        sleep(SECOND * 2).await;
        if began.elapsed() > SECOND * 5 { Err("no answer in time") } else { Ok(()) }
    });
    sleep(SECOND).await;
    tokio::time::advance(SECOND * 30).await;
    sleep(SECOND * 3).await;
    let status = jobs.status().remove(0);
    assert_eq!((runs.load(Ordering::SeqCst), status.failures), (2, 0));
    assert!(status.last_success.is_some(), "{status:?}");
}

#[tokio::test(start_paused = true)]
async fn a_job_that_keeps_crashing_escalates_unless_it_is_optional() {
    let jobs = jobs().await;
    let runs = Count::default();
    jobs.every(Schedule::new("optional", SECOND).optional(), Arc::clone(&runs), always_panics);
    assert!(timeout(SECOND * 100, jobs.supervisor.escalated()).await.is_err());
    let runs = runs.load(Ordering::SeqCst);
    assert!((90..120).contains(&runs), "{runs} runs in 100 s: the backoff ends at a second");
    assert_eq!(jobs.status()[0].error.as_deref(), Some("the job crashed"));

    jobs.every(EVERY_SECOND, Count::default(), always_panics);
    assert_eq!(jobs.supervisor.escalated().await.actor, "test");
}

#[tokio::test(start_paused = true)]
async fn a_worker_keeps_its_state_across_periods_and_starts_again_after_a_panic() {
    let jobs = jobs().await;
    let starts = Count::default();
    jobs.worker(EVERY_SECOND, Arc::clone(&starts), |starts| async move {
        let earlier = starts.fetch_add(1, Ordering::SeqCst);
        sleep(SECOND * 10).await;
        assert!(earlier > 0, "planted");
        std::future::pending().await
    });
    sleep(SECOND * 9).await;
    assert_eq!((starts.load(Ordering::SeqCst), jobs.status()[0].failures), (1, 0));
    sleep(SECOND * 60).await;
    let status = jobs.status().remove(0);
    assert_eq!((starts.load(Ordering::SeqCst), status.failures, status.error), (2, 1, None));
}

/// Panics for its first tenant.
struct Poisoned(Count);

#[async_trait]
impl TenantJob for Poisoned {
    async fn tenants(&mut self) -> Result<Vec<TenantId>, JobError> {
        Ok((1..=3).map(|number| TenantId::from_bytes([number; 16])).collect())
    }

    async fn run(&mut self, tenant: TenantId, _: Fence) -> Result<(), JobError> {
        assert_ne!(tenant.as_bytes()[0], 1, "planted");
        self.0.fetch_add(1, Ordering::SeqCst);
        Ok(())
    }
}

#[tokio::test(start_paused = true)]
async fn a_panic_for_one_tenant_stops_neither_the_others_nor_the_node() {
    let jobs = jobs().await;
    let runs = Count::default();
    let counted = Arc::clone(&runs);
    let ownership = Ownership::all(Incarnation(1), &[Epoch(1); 256]);
    jobs.per_tenant(EVERY_SECOND, &ownership, move || Poisoned(Arc::clone(&counted)));
    assert!(timeout(SECOND * 39 / 2, jobs.supervisor.escalated()).await.is_err());
    assert_eq!((runs.load(Ordering::SeqCst), jobs.status()[0].failures), (40, 20));
}

/// Loses every shard during its first run, and fails as a fenced write does.
struct Fenced(Ownership);

#[async_trait]
impl TenantJob for Fenced {
    async fn tenants(&mut self) -> Result<Vec<TenantId>, JobError> {
        Ok(vec![TenantId::from_bytes([1; 16])])
    }

    async fn run(&mut self, _: TenantId, _: Fence) -> Result<(), JobError> {
        self.0.replace(Ownership::none(Incarnation(1)).shards());
        Err("fenced".into())
    }
}

#[tokio::test(start_paused = true)]
async fn a_tenant_that_moves_during_a_run_is_no_failure() {
    let jobs = jobs().await;
    let ownership = Ownership::all(Incarnation(1), &[Epoch(1); 256]);
    let moving = ownership.clone();
    jobs.per_tenant(EVERY_SECOND, &ownership, move || Fenced(moving.clone()));
    assert!(timeout(SECOND * 3, jobs.supervisor.escalated()).await.is_err());
    assert!(!ownership.holds_any(), "the job has not run");
    assert_eq!(jobs.status()[0].failures, 0);
}
