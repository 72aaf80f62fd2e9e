//! What a call costs the store: at most two reads one after the other, and one commit; two commits where the intent is
//! recorded first. Counted at the engine, through the whole pipeline. So are the bytes that it writes, and its allocations.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst},
    },
    time::Duration,
};

use aesp_proto::{
    Clock, Entropy, ErrorCode, SystemClock, TimedInvocationId, Timestamp,
    v1::{InvokeRequest, InvokeResponse},
};
use aesp_storage::{
    Commit, Engine, Error, FileKeyProvider, Kind, MemoryEngine, MemoryOptions, Mutation, Range, Snapshot,
    Store, Versionstamp, Watch,
};
use async_trait::async_trait;
use bytes::Bytes;
use futures::future::join_all;

use crate::harness::{Pipeline, TENANT};

const NEVER_AFTER_ITSELF: &str = r#"
    forbid(principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"count")
    when { context.history.tools.contains("count") };"#;

const DISTANT_COMMIT: Duration = Duration::from_millis(30);

/// Counts what reaches the engine. Reads that wait together are one round trip.
#[derive(Clone)]
struct Counting {
    inner: Arc<dyn Engine>,
    counts: Arc<Counts>,
}

#[derive(Default)]
pub(crate) struct Counts {
    reading: AtomicUsize,
    rounds: AtomicUsize,
    snapshots: AtomicUsize,
    commits: AtomicUsize,
    /// Of the keys and values that were written.
    bytes: AtomicUsize,
    /// Keys that were asked for, and rows that ranges returned.
    pub(crate) rows: AtomicUsize,
    /// Rows that were written or removed, and ranges that were cleared.
    mutations: AtomicUsize,
    cleared_ranges: AtomicUsize,
    /// Whether a commit takes [`DISTANT_COMMIT`].
    is_distant: AtomicBool,
}

impl Counts {
    /// Counts a read. It gives way once, so that one that was started together with it joins its round.
    async fn read<T>(&self, read: impl Future<Output = T>) -> T {
        if self.reading.fetch_add(1, SeqCst) == 0 {
            self.rounds.fetch_add(1, SeqCst);
        }
        tokio::task::yield_now().await;
        let value = read.await;
        self.reading.fetch_sub(1, SeqCst);
        value
    }

    /// Returns the rounds of reads and the commits since the last time.
    fn take(&self) -> (usize, usize) {
        (self.rounds.swap(0, SeqCst), self.commits.swap(0, SeqCst))
    }
}

#[async_trait]
impl Engine for Counting {
    async fn snapshot(&self) -> Result<Box<dyn Snapshot>, Error> {
        self.counts.snapshots.fetch_add(1, SeqCst);
        let inner = self.inner.snapshot().await?;
        Ok(Box::new(CountingSnapshot { inner, counts: self.counts.clone() }))
    }

    async fn commit(&self, commit: Commit) -> Result<Versionstamp, Error> {
        self.counts.commits.fetch_add(1, SeqCst);
        let bytes = |mutation: &Mutation| match mutation {
            Mutation::Set { key, value } => key.len() + value.len(),
            Mutation::StampedKey { prefix, suffix, value } => prefix.len() + suffix.len() + value.len(),
            _ => 0,
        };
        self.counts.bytes.fetch_add(commit.mutations.iter().map(bytes).sum(), SeqCst);
        self.counts.mutations.fetch_add(commit.mutations.len(), SeqCst);
        let ranges = commit.mutations.iter().filter(|one| matches!(one, Mutation::ClearRange { .. }));
        self.counts.cleared_ranges.fetch_add(ranges.count(), SeqCst);
        if self.counts.is_distant.load(SeqCst) {
            tokio::time::sleep(DISTANT_COMMIT).await;
        }
        self.inner.commit(commit).await
    }

    fn is_remote(&self) -> bool {
        true
    }

    fn watch(&self, key: &[u8]) -> Watch {
        self.inner.watch(key)
    }
}

struct CountingSnapshot {
    inner: Box<dyn Snapshot>,
    counts: Arc<Counts>,
}

#[async_trait]
impl Snapshot for CountingSnapshot {
    fn version(&self) -> u64 {
        self.inner.version()
    }

    async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, Error> {
        self.counts.rows.fetch_add(1, SeqCst);
        self.counts.read(self.inner.get(key)).await
    }

    async fn range(&self, range: &Range) -> Result<Vec<(Bytes, Bytes)>, Error> {
        let rows = self.counts.read(self.inner.range(range)).await?;
        self.counts.rows.fetch_add(rows.len(), SeqCst);
        Ok(rows)
    }
}

pub(crate) async fn counted() -> (Pipeline, Arc<Counts>, tempfile::TempDir) {
    let folder = tempfile::tempdir().expect("a folder");
    let key = FileKeyProvider::create(&folder.path().join("master.key")).expect("a key");
    let counts = Arc::new(Counts::default());
    let engine =
        Counting { inner: Arc::new(MemoryEngine::new(MemoryOptions::default())), counts: counts.clone() };
    let store = Store::new(Arc::new(engine), Arc::new(key), Arc::new(SystemClock), Entropy::from_system());
    let pipeline = Pipeline::start(store).await;
    // The first call of a process unwraps the tenant's keys and begins the writer's chain.
    pipeline.call("read", "first".into(), b"{}").await.expect("permitted");
    counts.take();
    (pipeline, counts, folder)
}

#[tokio::test]
async fn calls_that_are_committed_together_read_together() {
    let (pipeline, counts, _folder) = counted().await;
    let calls = (0..48).map(|number| pipeline.call("read", format!("call-{number}"), b"{}"));
    let replies = futures::future::try_join_all(calls).await.expect("permitted");
    assert!(replies.iter().all(|reply| !reply.replayed));
    let (rounds, commits) = counts.take();
    assert!(rounds < 24, "{rounds} rounds of reads for {commits} commits");
}

#[tokio::test(start_paused = true)]
async fn a_call_reads_twice_and_commits_once_or_twice_with_its_intent() {
    let (pipeline, counts, _folder) = counted().await;
    let reply = pipeline.call("read", "second".into(), b"{}").await.expect("permitted");
    assert!(!reply.replayed);
    assert_eq!(counts.take(), (2, 1), "rounds of reads, commits");

    pipeline.call("write", "third".into(), b"{}").await.expect("permitted");
    assert_eq!(counts.take(), (2, 2), "rounds of reads, commits");

    let repeated = pipeline.call("read", "second".into(), b"{}").await.expect("permitted");
    assert!(repeated.replayed);
    assert_eq!(counts.take(), (2, 1), "rounds of reads, commits");

    // Where a policy looks at what the session did, that comes in the same rounds, but for the first time.
    pipeline.enforce(NEVER_AFTER_ITSELF).await;
    pipeline.call("read", "fourth".into(), b"{}").await.expect("permitted");
    counts.take();
    pipeline.call("read", "fifth".into(), b"{}").await.expect("permitted");
    assert_eq!(counts.take(), (2, 1), "rounds of reads, commits");
    pipeline.call("write", "sixth".into(), b"{}").await.expect("permitted");
    assert_eq!(counts.take(), (2, 2), "rounds of reads, commits");
}

#[tokio::test]
async fn a_connection_costs_a_call_no_commit() {
    let (pipeline, counts, _folder) = counted().await;
    pipeline.add_oauth_server().await;
    counts.take();
    let refusal = pipeline.call("write", "refused".into(), b"{}").await.unwrap_err();
    assert_eq!(refusal.code(), ErrorCode::ConnectionRequired);
    assert_eq!(counts.take().1, 1, "a refused call commits its event, and no intent");

    pipeline.consent(&refusal).await;
    pipeline.call("read", "warm".into(), b"{}").await.expect("connected");
    counts.take();
    for (tool, commits) in [("read", 1), ("write", 2)] {
        pipeline.call(tool, tool.into(), b"{}").await.expect("connected");
        let counted = counts.take();
        assert!(counted.0 <= 4 && counted.1 == commits, "rounds of reads and commits of {tool}: {counted:?}");
    }
}

async fn unnamed(pipeline: &Pipeline, tool: &str, invocation: String) -> InvokeResponse {
    let request = InvokeRequest { unnamed: true, ..pipeline.request(tool, invocation, b"{}") };
    pipeline.calls.invoke(pipeline.caller().await.expect("known"), request).await.expect("permitted")
}

#[tokio::test(start_paused = true)]
async fn in_a_series_of_calls_a_new_id_reads_once_and_an_unnamed_call_only_commits() {
    let (pipeline, counts, _folder) = counted().await;
    // The first call of each second takes the snapshot that the others share.
    tokio::time::sleep(Duration::from_secs(1)).await;
    unnamed(&pipeline, "read", "first".into()).await;
    counts.take();
    counts.snapshots.store(0, SeqCst);

    unnamed(&pipeline, "read", "second".into()).await;
    assert_eq!(counts.take(), (0, 1), "rounds of reads, commits");
    let later = Timestamp(SystemClock.now().0 + 3_600_000);
    let id = TimedInvocationId::timed(later, &Entropy::from_seed(1)).to_string();
    assert!(!pipeline.call("read", id.clone(), b"{}").await.expect("permitted").replayed);
    assert_eq!(counts.take(), (1, 1), "rounds of reads, commits");
    assert_eq!(counts.snapshots.load(SeqCst), 0);
    assert!(pipeline.call("read", id, b"{}").await.expect("permitted").replayed);
}

#[tokio::test]
async fn an_unnamed_call_keeps_its_outcome_unless_it_only_reads() {
    let (pipeline, counts, _folder) = counted().await;
    for _ in 0..2 {
        let reply = unnamed(&pipeline, "read", "same".into()).await;
        assert!(!reply.replayed && reply.receipt.is_some());
        assert_eq!(counts.take().1, 1, "commits");
    }
    assert!(!unnamed(&pipeline, "write", "other".into()).await.replayed);
    assert!(unnamed(&pipeline, "write", "other".into()).await.replayed);
}

/// Makes a call as the MCP endpoint does for a client without a key.
pub(crate) async fn answered(pipeline: &Pipeline, tool: &str, invocation: String) {
    let session = pipeline.request(tool, String::new(), b"{}").session_id;
    let answer = unnamed(pipeline, tool, invocation).await;
    pipeline.calls.forget_outcome(TENANT, &session, &answer);
}

#[tokio::test]
async fn an_answered_call_loses_its_outcome_in_the_next_intent_or_else_in_one_commit_for_all() {
    let (pipeline, counts, _folder) = counted().await;
    let before = pipeline.rows(TENANT, Kind::OUTCOME).await;
    counts.cleared_ranges.store(0, SeqCst);
    for number in 0..10 {
        answered(&pipeline, "write", format!("call-{number}")).await;
    }
    assert_eq!(counts.take().1, 20, "commits");
    assert_eq!(counts.cleared_ranges.load(SeqCst), 0);
    assert_eq!(pipeline.rows(TENANT, Kind::OUTCOME).await, before + 1);

    answered(&pipeline, "read", "without-outcome".into()).await;
    counts.take();
    for commits in [1, 0] {
        pipeline.calls.remove_answered().await.expect("removed");
        assert_eq!(counts.take().1, commits, "commits");
    }
    assert_eq!(pipeline.rows(TENANT, Kind::OUTCOME).await, before);
}

#[tokio::test]
async fn intents_share_commits_with_each_other_and_with_other_records() {
    let (pipeline, counts, _folder) = counted().await;
    let tools = ["write", "read"].into_iter().cycle().take(48).enumerate();
    join_all(tools.map(|(number, tool)| answered(&pipeline, tool, format!("call-{number}")))).await;
    let commits = counts.take().1;
    assert!(commits <= 12, "{commits} commits for 24 intents and 48 records");
}

#[tokio::test(start_paused = true)]
async fn on_a_remote_store_a_call_does_not_wait_for_the_commits_of_two_others() {
    let (pipeline, counts, _folder) = counted().await;
    counts.is_distant.store(true, SeqCst);
    let call = async |number: u32| {
        tokio::time::sleep(DISTANT_COMMIT * number / 3).await;
        let began = tokio::time::Instant::now();
        unnamed(&pipeline, "read", format!("call-{number}")).await;
        began.elapsed()
    };
    // The clock is simulated, and only commits take time.
    let waits = join_all((0..3).map(call)).await;
    assert!(waits.iter().all(|wait| *wait < DISTANT_COMMIT * 7 / 6), "{waits:?}");
}

/// The limits are about a tenth above what was counted. Allocations include those of the store and the Runtime in memory.
#[test]
fn a_small_call_writes_and_allocates_little() {
    const CALLS: usize = 32;
    // Allocations are counted for one thread.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let (pipeline, counts, _folder) = runtime.block_on(counted());
    let cost = |round: &str, tool: &str, is_named: bool| {
        counts.bytes.store(0, SeqCst);
        counts.mutations.store(0, SeqCst);
        let call = async |number| match format!("{round}-{number:024}") {
            id if is_named => drop(pipeline.call(tool, id, b"{}").await.expect("permitted")),
            id => answered(&pipeline, tool, id).await,
        };
        let allocated = allocation_counter::measure(|| {
            runtime.block_on(join_all((0..CALLS).map(call)));
        });
        Cost {
            rows: counts.mutations.load(SeqCst) / CALLS,
            bytes: counts.bytes.load(SeqCst) / CALLS,
            allocations: allocated.count_total as usize / CALLS,
        }
    };
    cost("warm", "write", false);
    let with_intent = cost("sent", "write", false);
    let unnamed = cost("free", "read", false);
    let named = cost("kept", "read", true);
    let is_within = unnamed.is_within(Cost { rows: 1, bytes: 735, allocations: 160 })
        && named.is_within(Cost { rows: 2, bytes: 1_320, allocations: 240 })
        && with_intent.is_within(Cost { rows: 7, bytes: 2_700, allocations: 430 });
    assert!(is_within, "{unnamed:?}, {named:?}, {with_intent:?}");
}

/// Of one call.
#[derive(Clone, Copy, Debug)]
struct Cost {
    /// Written or removed.
    rows: usize,
    bytes: usize,
    allocations: usize,
}

impl Cost {
    fn is_within(self, limit: Self) -> bool {
        self.rows <= limit.rows && self.bytes <= limit.bytes && self.allocations <= limit.allocations
    }
}

#[tokio::test]
async fn a_failed_call_keeps_its_outcome() {
    let (pipeline, _counts, _folder) = counted().await;
    let mut answer = unnamed(&pipeline, "write", "failed".into()).await;
    answer.result.as_mut().expect("a result").set_status(aesp_proto::v1::ResultStatus::Error);
    let session = pipeline.request("write", String::new(), b"{}").session_id;
    pipeline.calls.forget_outcome(TENANT, &session, &answer);
    pipeline.calls.remove_answered().await.expect("removed");
    assert!(unnamed(&pipeline, "write", "failed".into()).await.replayed);
}
