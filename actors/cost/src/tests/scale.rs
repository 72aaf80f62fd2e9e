//! What a report reads, counted at the engine.

use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};

use aesp_proto::{SessionId, SystemClock};
use aesp_storage::{
    self as storage, Commit, Engine, FileKeyProvider, MemoryEngine, MemoryOptions, Range, Versionstamp, Watch,
};
use async_trait::async_trait;
use bytes::Bytes;

use super::*;
use crate::{
    quantity::Quantity,
    rollup::{Line, RollUp, Sum},
};

/// An engine or one of its snapshots, and the rows read so far.
struct Counting<T>(T, Arc<AtomicUsize>);

#[async_trait]
impl Engine for Counting<MemoryEngine> {
    async fn snapshot(&self) -> Result<Box<dyn storage::Snapshot>, storage::Error> {
        Ok(Box::new(Counting(self.0.snapshot().await?, Arc::clone(&self.1))))
    }

    async fn commit(&self, commit: Commit) -> Result<Versionstamp, storage::Error> {
        self.0.commit(commit).await
    }

    fn watch(&self, key: &[u8]) -> Watch {
        self.0.watch(key)
    }
}

#[async_trait]
impl storage::Snapshot for Counting<Box<dyn storage::Snapshot>> {
    fn version(&self) -> u64 {
        self.0.version()
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, storage::Error> {
        self.1.fetch_add(1, SeqCst);
        self.0.get(key).await
    }

    async fn range(&self, range: &Range) -> Result<Vec<(Bytes, Bytes)>, storage::Error> {
        let rows = self.0.range(range).await?;
        self.1.fetch_add(rows.len(), SeqCst);
        Ok(rows)
    }
}

/// Rolls up a million calls of four tools, spread over a month: the sums of 1,000 new sessions of 1,000 calls.
async fn add_a_million(cluster: &Cluster, month: Span) {
    let session = |number: i64| {
        let session = Some(SessionId::random(&cluster.entropy));
        let to = Attribution { session, tool: format!("tool{}", number % 4), ..attribution() };
        let line = Line::of_usage(to, String::new(), None);
        let units =
            [("call".into(), Sum { charges: 1_000, quantity: Quantity::of(1_000), cost: 1_000 })].into();
        let began = Timestamp(month.start.0 + (month.end.0 - month.start.0) * number / 1_000);
        (began, RollUp { line, charges: 1_000, units })
    };
    let sums = Vec::from_iter((0..1_000).map(session));
    cluster.store.run_borrowing(|tx| Box::pin(rollup::add(tx, TENANT, sums.clone()))).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_report_on_a_month_reads_as_many_rows_for_ten_million_calls_as_for_one() {
    let folder = tempfile::tempdir().unwrap();
    let rows = Arc::new(AtomicUsize::new(0));
    let key = Arc::new(FileKeyProvider::create(&folder.path().join("master.key")).unwrap());
    let engine = Arc::new(Counting(MemoryEngine::new(MemoryOptions::default()), Arc::clone(&rows)));
    let store = Store::new(engine, key, Arc::new(SystemClock), Entropy::from_seed(2));
    store.initialise().await.unwrap();
    let cluster = Cluster::on(store, "2026-12-05T00:00Z").await;
    let node = cluster.node().await;
    // Its ends lie within hours of UTC, so every level is read.
    let month = Zone::named("Asia/Kolkata").unwrap().month("2026-11").unwrap();
    let start_ms = month.start.0;
    let end_ms = month.end.0;
    let group_by = vec!["tool".to_owned()];
    let asked = v1::GetUsageReportRequest { start_ms, end_ms, group_by, ..Default::default() };
    let report = async || {
        rows.store(0, SeqCst);
        let report = node.report(&cluster.view, &asked, |_| None).await.unwrap();
        (report.rows.iter().map(|row| row.charges).sum::<i64>(), rows.load(SeqCst))
    };
    add_a_million(&cluster, month).await;
    let (calls, read) = report().await;
    assert_eq!(calls, 1_000_000);
    assert!(read < 300, "{read}");
    for _ in 0..9 {
        add_a_million(&cluster, month).await;
    }
    assert_eq!(report().await, (10_000_000, read));
}
