//! Cancels a call when its last client has left: the one that began it, and every repeat that has joined it.
//!
//! A client also leaves when this node stalls for longer than its connection's keep-alive allows. It then repeats the call, so after a
//! stall a call that can be named again runs on for a moment.

use std::{sync::Arc, time::Duration};

use aesp_cluster::Lease;
use aesp_proto::{SessionId, stall};
use dashmap::{DashMap, mapref::entry::Entry};
use serde::{Deserialize, Serialize};
use tokio_util::sync::CancellationToken;

/// How long such a call waits for its repeat.
pub(crate) const GRACE: Duration = Duration::from_secs(10);
/// How often a repeat renews its claim at the session's former owners, and how long each claim lasts there.
pub(crate) const RENEWAL: Duration = Duration::from_secs(1);
const REMOTE_CLAIM: Duration = Duration::from_secs(3);

/// What a client repeats a call by.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct CallKey {
    pub(crate) session: SessionId,
    pub(crate) invocation: String,
}

/// The calls that have a repeat, or wait for one. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub(crate) struct Abandoned(Arc<DashMap<CallKey, Claims>>);

#[derive(Debug, Default)]
struct Claims {
    count: usize,
    /// There once the first client has left.
    cancel: Option<CancellationToken>,
}

/// Keeps a call running without its first client. Dropping the last one cancels the call.
struct Claim {
    abandoned: Abandoned,
    key: CallKey,
}

impl Abandoned {
    /// Lets a call run on for as long as this repeat waits for it.
    pub(crate) fn join<'a>(&self, lease: &'a Lease, key: CallKey) -> Repeat<'a> {
        Repeat { lease, claim: Some(self.claim(key, None)) }
    }

    /// Lets a call run on for a moment, because a repeat waits for it at the session's new owner.
    pub(crate) fn join_remotely(&self, key: CallKey) {
        self.claim(key, None).drop_after(REMOTE_CLAIM);
    }

    fn claim(&self, key: CallKey, cancel: Option<CancellationToken>) -> Claim {
        let mut claims = self.0.entry(key.clone()).or_default();
        claims.count += 1;
        if cancel.is_some() {
            claims.cancel = cancel;
        }
        Claim { abandoned: self.clone(), key }
    }
}

impl Claim {
    /// Gives up the claim of a client that has left.
    fn leave(self, lease: &Lease) {
        if lease.has_lapsed_lately() {
            self.drop_after(GRACE);
        }
    }

    #[expect(clippy::disallowed_methods, reason = "one timer")]
    fn drop_after(self, duration: Duration) {
        tokio::spawn(async move {
            stall::sleep(duration).await;
            drop(self);
        });
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        let Entry::Occupied(mut claims) = self.abandoned.0.entry(self.key.clone()) else { return };
        claims.get_mut().count -= 1;
        if claims.get().count == 0
            && let Some(cancel) = claims.remove().cancel
        {
            cancel.cancel();
        }
    }
}

/// The client that began a call, and waits for it.
pub(crate) struct Client<'a> {
    pub(crate) abandoned: &'a Abandoned,
    pub(crate) lease: &'a Lease,
    /// None if the call can't be repeated.
    pub(crate) key: Option<CallKey>,
    /// None once the call has ended.
    pub(crate) cancel: Option<CancellationToken>,
}

impl Client<'_> {
    /// Notes that the call has ended.
    pub(crate) fn answered(mut self) {
        self.cancel = None;
    }
}

impl Drop for Client<'_> {
    fn drop(&mut self) {
        let Some(cancel) = self.cancel.take() else { return };
        match self.key.take() {
            Some(key) => self.abandoned.claim(key, Some(cancel)).leave(self.lease),
            None => cancel.cancel(),
        }
    }
}

/// A client that waits for a call that another has begun.
pub(crate) struct Repeat<'a> {
    lease: &'a Lease,
    /// None once the call has ended.
    claim: Option<Claim>,
}

impl Repeat<'_> {
    /// Notes that the call has ended.
    pub(crate) fn answered(mut self) {
        self.claim = None;
    }
}

impl Drop for Repeat<'_> {
    fn drop(&mut self) {
        if let Some(claim) = self.claim.take() {
            claim.leave(self.lease);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key(invocation: &str) -> CallKey {
        CallKey { session: SessionId::from_bytes([1; 16]), invocation: invocation.into() }
    }

    #[tokio::test(start_paused = true)]
    async fn a_call_is_cancelled_when_its_grace_is_over_and_its_last_repeat_has_left() {
        let abandoned = Abandoned::default();
        let early_repeat = abandoned.claim(key("early"), None);
        let [early, late, forgotten] = ["early", "late", "forgotten"].map(|invocation| {
            let cancel = CancellationToken::new();
            abandoned.claim(key(invocation), Some(cancel.clone())).drop_after(GRACE);
            cancel
        });
        tokio::time::sleep(GRACE / 2).await;
        assert!(!forgotten.is_cancelled());
        let late_repeat = abandoned.claim(key("late"), None);
        tokio::time::sleep(GRACE).await;
        assert!(forgotten.is_cancelled() && !early.is_cancelled() && !late.is_cancelled());

        drop(early_repeat);
        late_repeat.drop_after(GRACE);
        tokio::time::sleep(GRACE / 2).await;
        assert!(early.is_cancelled() && !late.is_cancelled());
        tokio::time::sleep(GRACE).await;
        assert!(late.is_cancelled());

        let moved = CancellationToken::new();
        let first_client = abandoned.claim(key("moved"), Some(moved.clone()));
        abandoned.join_remotely(key("moved"));
        drop(first_client);
        for _ in 0..10 {
            tokio::time::sleep(RENEWAL).await;
            abandoned.join_remotely(key("moved"));
        }
        assert!(!moved.is_cancelled());
        tokio::time::sleep(REMOTE_CLAIM + RENEWAL).await;
        assert!(moved.is_cancelled());
        assert!(abandoned.0.is_empty());
    }
}
