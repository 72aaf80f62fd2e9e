use std::{
    fmt,
    pin::pin,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use aesp_proto::{Error, ErrorCode, stall};
use tokio::sync::watch;

use crate::steady::{BootTime, Steady};

/// How long new requests wait for a lapsed lease, in the node's running time.
pub(crate) const ADMIT_TIMEOUT: Duration = Duration::from_secs(5);
/// How long running work does.
const RESUME_TIMEOUT: Duration = Duration::from_secs(30);
/// For how long after a lapse those who gave up on the node may take to come back. The SDKs' longest backoff is 10 s.
const LATELY: Duration = Duration::from_secs(15);
/// When a refused request may succeed.
const RETRY_AFTER: Duration = Duration::from_millis(500);

/// How long this node may act. Asked at every act, because a node that was suspended wakes up in the middle of one. Cheap to
/// clone.
///
/// Nothing is held before the node serves, and nothing while the lease is overdue. A lease that has lapsed comes back unless another
/// node has removed this one's row.
#[derive(Clone)]
pub struct Lease(Arc<Inner>);

struct Inner {
    steady: Arc<dyn Steady>,
    /// Until when, in nanoseconds of the steady clock; 0 for a lease that was never held, or has ended.
    until: AtomicU64,
    /// Guards `until`: only what lives is extended.
    state: watch::Sender<State>,
}

#[derive(Clone, Copy, Debug)]
struct State {
    life: Life,
    /// What keeps the present lapse from ending.
    outage: Option<Outage>,
    /// When the last lapse ended.
    regained_at: Option<Duration>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Life {
    Lives,
    /// It was given back.
    Left,
    /// It was revoked.
    Over,
}

/// Why a lapse isn't expected to end soon, from the mildest to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Outage {
    /// It has lasted for longer than requests wait.
    Slow,
    /// The store refuses the renewal.
    Refused,
    /// The store can't be reached, and the other nodes may have declared this one dead.
    CutOff,
}

impl Outage {
    fn cause(self) -> &'static str {
        match self {
            Self::Slow => "it could not be renewed in time",
            Self::Refused => "the store is unavailable",
            Self::CutOff => "it reaches neither the store nor all other nodes",
        }
    }
}

impl Lease {
    pub(crate) fn new(steady: Arc<dyn Steady>) -> Self {
        let state = watch::Sender::new(State { life: Life::Lives, outage: None, regained_at: None });
        Self(Arc::new(Inner { steady, until: AtomicU64::new(0), state }))
    }

    /// Creates a lease that is always held, for components that run without a cluster.
    #[must_use]
    pub fn endless() -> Self {
        let lease = Self::new(Arc::new(BootTime));
        lease.extend(Duration::MAX);
        lease
    }

    /// Returns for how long the node may still act: zero once the lease is lost, overdue, or not yet taken up.
    #[must_use]
    pub fn remaining(&self) -> Duration {
        let until = Duration::from_nanos(self.0.until.load(Ordering::SeqCst));
        until.saturating_sub(self.0.steady.now())
    }

    /// Returns whether the node may act.
    #[must_use]
    pub fn is_held(&self) -> bool {
        !self.remaining().is_zero()
    }

    /// Returns whether the lease was taken up and has not ended. It may have lapsed.
    #[must_use]
    pub fn is_member(&self) -> bool {
        self.0.until.load(Ordering::SeqCst) != 0
    }

    /// Returns whether the lease was held, is overdue, and may come back.
    pub(crate) fn has_lapsed(&self) -> bool {
        let until = Duration::from_nanos(self.0.until.load(Ordering::SeqCst));
        !until.is_zero() && until <= self.0.steady.now()
    }

    /// Returns whether the lease has lapsed, now or in the last seconds. A connection that broke then was probably given up because
    /// this node was silent, and its other end comes back.
    #[must_use]
    pub fn has_lapsed_lately(&self) -> bool {
        if self.has_lapsed() {
            return true;
        }
        self.regained_at().is_some_and(|at| self.0.steady.now() < at + LATELY)
    }

    /// Returns when the last lapse ended.
    pub(crate) fn regained_at(&self) -> Option<Duration> {
        self.0.state.borrow().regained_at
    }

    /// Returns when the node may take a new request: at once, or when a lapsed lease is back. Permissions may have changed meanwhile.
    ///
    /// # Errors
    /// `SERVICE_UNAVAILABLE`: at once if the store refuses or the lease has ended, otherwise once the lapse has lasted 5 s.
    pub async fn admit(&self) -> Result<(), Error> {
        if self.is_held() {
            return Ok(());
        }
        Box::pin(self.wait(ADMIT_TIMEOUT, Outage::Slow)).await
    }

    /// As [`Lease::admit`], for work that has begun. That outlasts an outage of the store, too.
    ///
    /// # Errors
    /// `SERVICE_UNAVAILABLE`: when the node is dead or may be, otherwise after 30 s.
    pub async fn resume(&self) -> Result<(), Error> {
        if self.is_held() {
            return Ok(());
        }
        Box::pin(self.wait(RESUME_TIMEOUT, Outage::CutOff)).await
    }

    async fn wait(&self, limit: Duration, gives_up_at: Outage) -> Result<(), Error> {
        let mut states = self.0.state.subscribe();
        let waiting = pin!(async {
            while !self.is_held() {
                if let Some(cause) = self.obstacle(gives_up_at) {
                    return Err(cause);
                }
                // The sender lives in `self`.
                states.changed().await.ok();
            }
            Ok(())
        });
        let waited = stall::timeout(limit, waiting).await;
        waited.unwrap_or(Err(Outage::Slow.cause())).map_err(refusal)
    }

    /// Returns why it is no use to wait for a lease that isn't held.
    fn obstacle(&self, gives_up_at: Outage) -> Option<&'static str> {
        let state = self.0.state.borrow();
        match state.life {
            Life::Over => Some("it was declared dead"),
            Life::Left => Some("it has left its cluster"),
            Life::Lives if self.0.until.load(Ordering::SeqCst) == 0 => Some("it is starting"),
            Life::Lives => state.outage.filter(|outage| *outage >= gives_up_at).map(Outage::cause),
        }
    }

    /// Returns why new requests are refused, if they are.
    pub(crate) fn trouble(&self) -> Option<&'static str> {
        if self.is_held() { None } else { self.obstacle(Outage::Slow) }
    }

    /// Returns when this incarnation is over for ever: declared dead by another node, or gone from the store. Only a new process
    /// can join again. Never returns for a node that has left by itself.
    pub async fn lost(&self) {
        let mut states = self.0.state.subscribe();
        // The sender lives in `self`, so the wait ends with the value only.
        states.wait_for(|state| state.life == Life::Over).await.ok();
    }

    /// Returns whether this incarnation is over for ever.
    pub(crate) fn is_over(&self) -> bool {
        self.0.state.borrow().life == Life::Over
    }

    /// Lets the node act until a moment of the steady clock. Returns whether it may act now, and could not before.
    pub(crate) fn extend(&self, until: Duration) -> bool {
        let until = u64::try_from(until.as_nanos()).unwrap_or(u64::MAX);
        let mut has_begun = false;
        self.0.state.send_if_modified(|state| {
            if state.life != Life::Lives {
                return false;
            }
            let before = self.0.until.swap(until, Ordering::SeqCst);
            let now = self.0.steady.now();
            has_begun = Duration::from_nanos(before) <= now && now < Duration::from_nanos(until);
            if has_begun {
                state.outage = None;
                state.regained_at = (before != 0).then_some(now);
            }
            has_begun
        });
        has_begun
    }

    /// Notes what keeps a lapse from ending, unless it has ended. Returns whether requests are refused from now on.
    pub(crate) fn note_outage(&self, outage: Outage) -> bool {
        let mut is_first = false;
        self.0.state.send_if_modified(|state| {
            if !self.has_lapsed() || state.outage == Some(outage) {
                return false;
            }
            is_first = state.outage.replace(outage).is_none();
            true
        });
        is_first
    }

    /// Gives the lease back.
    pub(crate) fn leave(&self) {
        self.finish(Life::Left);
    }

    /// Revokes the lease for ever. Returns whether it lived until now.
    pub(crate) fn end(&self) -> bool {
        self.finish(Life::Over)
    }

    fn finish(&self, how: Life) -> bool {
        self.0.state.send_if_modified(|state| {
            self.0.until.store(0, Ordering::SeqCst);
            let lived = state.life == Life::Lives;
            if lived {
                *state = State { life: how, outage: None, regained_at: None };
            }
            lived
        })
    }
}

fn refusal(cause: &str) -> Error {
    Error::new(ErrorCode::ServiceUnavailable, format!("this node does not hold a cluster lease: {cause}"))
        .retry_after(RETRY_AFTER)
        .remedy("retry, at another node if there is one")
}

impl fmt::Debug for Lease {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Lease").field("remaining", &self.remaining()).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use super::*;

    #[derive(Debug, Default)]
    struct Hand(Mutex<Duration>);

    impl Steady for Hand {
        fn now(&self) -> Duration {
            *self.0.lock().unwrap()
        }
    }

    #[tokio::test]
    async fn a_lease_ends_by_itself_and_never_comes_back_from_the_end() {
        let hand = Arc::new(Hand::default());
        let lease = Lease::new(hand.clone());
        assert!(!lease.is_held(), "nothing is held before the node serves");
        lease.extend(Duration::from_secs(2));
        *hand.0.lock().unwrap() = Duration::from_millis(1_999);
        assert_eq!(lease.remaining(), Duration::from_millis(1));
        // The process was stopped, or the machine slept.
        *hand.0.lock().unwrap() = Duration::from_secs(3_600);
        assert!(!lease.is_held());
        lease.extend(Duration::from_secs(3_601));
        assert!(lease.is_held());
        assert!(lease.end() && !lease.end());
        lease.extend(Duration::from_secs(9_999));
        assert!(!lease.is_held() && lease.is_over());
        lease.lost().await;
    }

    const SECOND: Duration = Duration::from_secs(1);

    /// Returns a lease that was held for two seconds, at second 10.
    fn lapsed() -> (Lease, Arc<Hand>) {
        let hand = Arc::new(Hand(Mutex::new(SECOND)));
        let lease = Lease::new(hand.clone());
        assert!(lease.extend(3 * SECOND) && !lease.has_lapsed_lately());
        *hand.0.lock().unwrap() = 10 * SECOND;
        (lease, hand)
    }

    #[tokio::test(start_paused = true)]
    async fn requests_wait_for_a_lapsed_lease() {
        let (lease, hand) = lapsed();
        assert!(lease.trouble().is_none() && lease.has_lapsed_lately());
        let renew = async {
            assert!(!lease.extend(4 * SECOND), "this renewal began before the stall");
            tokio::time::sleep(SECOND).await;
            lease.extend(99 * SECOND)
        };
        let (admitted, resumed, has_begun) = tokio::join!(lease.admit(), lease.resume(), renew);
        assert!(admitted.is_ok() && resumed.is_ok() && has_begun);
        assert!(lease.has_lapsed_lately());
        *hand.0.lock().unwrap() += LATELY;
        assert!(!lease.has_lapsed_lately());
    }

    #[tokio::test(start_paused = true)]
    async fn an_outage_refuses_new_requests_at_once_and_running_work_later() {
        let (lease, _) = lapsed();
        let began = tokio::time::Instant::now();
        assert!(lease.admit().await.is_err());
        assert_eq!(began.elapsed(), ADMIT_TIMEOUT);

        assert!(lease.note_outage(Outage::Refused) && lease.trouble().is_some());
        let refusal = lease.admit().await.unwrap_err();
        assert!(
            refusal.is_retryable() && refusal.message().contains("the store is unavailable"),
            "{refusal}"
        );
        assert!(lease.resume().await.is_err());
        assert_eq!(began.elapsed(), ADMIT_TIMEOUT + RESUME_TIMEOUT);

        assert!(!lease.note_outage(Outage::CutOff) && lease.resume().await.is_err());
        assert_eq!(began.elapsed(), ADMIT_TIMEOUT + RESUME_TIMEOUT);
        lease.extend(12 * SECOND);
        assert!(!lease.note_outage(Outage::Slow) && lease.admit().await.is_ok());
    }

    #[test]
    fn a_node_is_a_member_during_a_lapse_and_not_before_it_starts_or_after_its_end() {
        assert!(!Lease::new(Arc::new(Hand::default())).is_member());
        let (left, _) = lapsed();
        let (dead, _) = lapsed();
        assert!(left.is_member());
        left.leave();
        dead.end();
        assert!(!left.is_member() && !dead.is_member());
    }

    #[tokio::test]
    async fn who_has_left_has_lost_nothing() {
        let lease = Lease::new(Arc::new(Hand::default()));
        lease.leave();
        assert!(!lease.end());
        lease.extend(Duration::from_secs(1));
        assert!(!lease.is_held() && !lease.is_over());
        let lost = tokio::time::timeout(Duration::from_millis(5), lease.lost()).await;
        assert!(lost.is_err());
    }
}
