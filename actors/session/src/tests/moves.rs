//! Sessions that move while their calls run.

use std::sync::Mutex;

use aesp_cluster::{
    Wire,
    gossip::Announcement,
    peer::{PeerError, Topic},
};
use aesp_policy::Found;
use aesp_storage::{Kind, encode, row_key};
use bytes::Bytes;
use futures::future::BoxFuture;

use super::*;
use crate::{Joined, NewCall, Past, remember};

/// Reaches the former owner, unless it is cut.
struct Link(Mutex<Option<Sessions>>);

impl Wire for Link {
    fn ask(&self, _: Incarnation, _: Topic, payload: Bytes) -> BoxFuture<'static, Result<Bytes, PeerError>> {
        let former = self.0.lock().unwrap().clone();
        Box::pin(async move {
            let former = former.ok_or(PeerError::Lost)?;
            former.asked(&payload).await.map_err(|error| PeerError::Refused(error.into()))
        })
    }

    fn notify_all(&self, _: Topic, _: Bytes) {}

    fn announce(&self, _: Announcement) {}

    fn heard(&self) -> BTreeMap<Incarnation, bool> {
        BTreeMap::new()
    }

    fn connected(&self) -> Vec<Incarnation> {
        Vec::new()
    }

    fn spoken(&self) -> BTreeMap<Incarnation, u32> {
        BTreeMap::new()
    }
}

impl Node {
    /// Hands the session over to a second node. Returns that, and its link to this one.
    async fn hand_over(&self, session: SessionId) -> (Self, Arc<Link>) {
        self.set_living(true).await;
        assert!(self.sessions.hand_over(self.hold(session, Held::Leaving), Handover::WithCalls).await);
        let next = Self::start(Incarnation(2), self.store.clone(), self.clock.clone()).await;
        let theirs = next.shards.shards();
        self.shards.replace(theirs.iter().map(|shard| Shard { held: Held::No, ..*shard }).collect());
        let link = Arc::new(Link(Mutex::new(Some(self.sessions.clone()))));
        next.sessions.join(link.clone());
        (next, link)
    }

    /// Writes or removes the node's lease row.
    async fn set_living(&self, lives: bool) {
        let key = &row_key(TenantId::PLATFORM, Kind::NODE, &encode(&self.shards.own()));
        let written = self.store.run_borrowing(|tx| {
            Box::pin(async move { if lives { tx.set_raw(key, b"lives") } else { tx.clear_raw(key) } })
        });
        written.await.unwrap();
    }

    /// Commits a call's end.
    async fn record(&self, running: &Running, invocation: &str) -> Result<(), Error> {
        let ended = &OutcomeRow { state: OutcomeState::Recorded(Outcome::default()), ..row(invocation) };
        let written = self.store.run_borrowing(|tx| {
            Box::pin(async move {
                write_outcome(tx, running.fence(), self.tenant, running.session(), ended).await?;
                remember(tx, self.tenant, running.session(), running.memory().as_ref()).await
            })
        });
        written.await
    }

    async fn repeat(&self, session: SessionId, invocation: &str) -> Joined {
        match self.begin(session, invocation, 1).await.unwrap() {
            Begin::Join(joined) => joined,
            Begin::New(_) => panic!("it runs twice"),
        }
    }

    async fn has_former_owners(&self, session: SessionId) -> bool {
        !self.sessions.live(self.tenant, session).await.unwrap().shared.formers.is_empty()
    }
}

fn is_fenced<T>(outcome: &Result<T, Error>) -> bool {
    matches!(outcome, Err(Error::Store(aesp_storage::Error::Fenced { .. })))
}

#[tokio::test]
async fn a_call_ends_on_the_former_owner_and_its_repeat_waits_for_it() {
    let old = Node::new().await;
    let session = old.create(3_600).await;
    let running = old.run(session, "a").await;
    let fence = running.fence();
    let (new, _) = old.hand_over(session).await;
    assert!(matches!(old.begin(session, "b", 1).await, Err(Error::Elsewhere(_))));
    new.run(session, "b").await.finish();
    assert!(matches!(new.begin(session, "a", 2).await, Err(Error::OtherArguments)));
    let repeat = tokio::spawn(new.repeat(session, "a").await.ended());

    let other_duty = old.store.run(move |tx| Box::pin(async move { Ok::<_, Error>(fence.check(tx).await?) }));
    assert!(is_fenced(&other_duty.await));
    old.record(&running, "a").await.unwrap();
    assert!(!running.cancellation().is_cancelled() && !repeat.is_finished());
    running.finish();
    eventually!(repeat.is_finished() && !new.has_former_owners(session).await);
    assert!(!new.run(session, "a").await.is_new(), "the repeat must look for the outcome");

    let tenant = old.tenant;
    let late = old
        .store
        .run(move |tx| Box::pin(async move { write_outcome(tx, fence, tenant, session, &row("a")).await }));
    assert!(is_fenced(&late.await));
    eventually!(old.sessions.all_finishing().is_empty());
}

#[tokio::test]
async fn a_cancellation_and_the_session_s_end_reach_the_former_owner() {
    let old = Node::new().await;
    let session = old.create(3_600).await;
    let first = old.run(session, "a").await;
    let second = old.run(session, "b").await;
    let (new, _) = old.hand_over(session).await;
    assert!(new.sessions.cancel(new.tenant, session, "a").await.unwrap());
    assert!(first.cancellation().is_cancelled() && !second.cancellation().is_cancelled());
    first.finish();
    eventually!(!new.sessions.cancel(new.tenant, session, "a").await.unwrap());

    let refused = new.sessions.destroy(new.tenant, session, false, Origin::default()).await;
    assert!(matches!(refused, Err(Error::CallsRunning { running: 1 })), "{refused:?}");
    new.sessions.destroy(new.tenant, session, true, Origin::default()).await.unwrap();
    eventually!(second.cancellation().is_cancelled());
}

#[tokio::test]
async fn a_former_owner_that_hears_nothing_finds_the_session_s_end_in_the_store() {
    let old = Node::new().await;
    let session = old.create(3_600).await;
    let running = old.run(session, "a").await;
    let (new, link) = old.hand_over(session).await;
    link.0.lock().unwrap().take();
    new.sessions.destroy(new.tenant, session, true, Origin::default()).await.unwrap();
    eventually!(running.cancellation().is_cancelled());
}

#[tokio::test]
async fn a_call_counts_as_running_until_its_silent_node_is_dead() {
    let old = Node::new().await;
    let session = old.create(3_600).await;
    let running = old.run(session, "a").await;
    let (new, link) = old.hand_over(session).await;
    link.0.lock().unwrap().take();
    let repeat = tokio::spawn(new.repeat(session, "a").await.ended());
    let cancelled = new.sessions.cancel(new.tenant, session, "a").await;
    assert!(matches!(cancelled, Err(Error::FormerOwnerUnreachable)), "{cancelled:?}");
    assert!(!repeat.is_finished());

    old.set_living(false).await;
    eventually!(repeat.is_finished());
    assert!(is_fenced(&old.record(&running, "a").await));
    new.run(session, "a").await.finish();
}

#[tokio::test]
async fn what_a_result_teaches_the_former_owner_holds_for_the_next_call() {
    let old = Node::new().await;
    let session = old.create(3_600).await;
    let tenant = old.tenant;
    let past = Past { seen: old.sessions.history(tenant, session).await.unwrap().version(), act: None };
    let call = NewCall { principal: ALICE, invocation: "a", digest: [1; 32], past: Some(past) };
    let Begin::New(running) = old.sessions.begin_call(tenant, session, call).await.unwrap() else {
        panic!("somebody runs it");
    };
    let (new, _) = old.hand_over(session).await;
    let knows =
        async |node: &Node| node.sessions.history(tenant, session).await.unwrap().labels().contains("pii");
    assert!(!knows(&new).await);

    let found = Found { labels: BTreeSet::from(["pii".to_owned()]), classification: None };
    assert!(running.memory().unwrap().has_read(found).await.unwrap());
    old.record(&running, "a").await.unwrap();
    assert!(knows(&new).await);

    running.finish();
    eventually!(!new.has_former_owners(session).await);
    let restarted = Node::start(Incarnation(3), new.store.clone(), new.clock.clone()).await;
    assert!(knows(&restarted).await);
}
