//! Gives tool calls priority over user logins. Both compete for CPU and store commits, and work can't be preempted once started. While the
//! node dispatches calls, logins therefore start one at a time, at a rate that uses a few percent of the machine.

use std::{
    hash::Hash,
    net::IpAddr,
    num::NonZero,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use aesp_identity::network;
use aesp_proto::{Error, ErrorCode, TenantId};
use aesp_runtime::Runtimes;
use quick_cache::sync::Cache;
use tokio::{
    sync::Mutex as Queue,
    time::{Instant, sleep_until, timeout},
};

/// After so long without a call logins have the node. Longer than a slow commit, during which no call is dispatched.
const QUIET: Duration = Duration::from_millis(50);
const TIMER_STEP: Duration = Duration::from_millis(2);
/// How long a login waits for its turn.
const TURN_TIMEOUT: Duration = Duration::from_secs(5);
/// How many tenants, and how many addresses, are tracked separately.
const QUEUES: usize = 4_096;

/// The count of calls when it was last read, and until when logins yield because of it.
#[derive(Debug)]
struct Seen {
    calls: u64,
    yield_until: Instant,
}

/// Says when a login may begin.
pub struct Precedence {
    /// Grows with each call. It is counted anyway, so that calls pay nothing for their precedence.
    calls: Box<dyn Fn() -> u64 + Send + Sync>,
    seen: Mutex<Seen>,
    pause: Duration,
    addresses: Queues<(Option<TenantId>, Option<IpAddr>)>,
    tenants: Queues<Option<TenantId>>,
    next_turn: Queue<Instant>,
}

type Queues<K> = Cache<K, Arc<Queue<()>>>;

impl Precedence {
    /// Beside calls, `per_core` logins begin in a second for each core.
    pub fn of_calls_to(runtimes: Runtimes, per_core: u32) -> Self {
        let cores = std::thread::available_parallelism().map_or(1, NonZero::get);
        Self::new(
            move || runtimes.dispatched(),
            Duration::from_secs(1) / per_core / u32::try_from(cores).unwrap_or(1),
        )
    }

    fn new(calls: impl Fn() -> u64 + Send + Sync + 'static, pause: Duration) -> Self {
        Self {
            calls: Box::new(calls),
            seen: Mutex::new(Seen { calls: 0, yield_until: Instant::now() }),
            pause,
            addresses: Cache::new(QUEUES),
            tenants: Cache::new(QUEUES),
            next_turn: Queue::new(Instant::now()),
        }
    }

    /// Waits for a login's turn. Nothing is held afterwards: a slow directory keeps nobody else waiting.
    ///
    /// `tenant` must be known to exist, or an unauthenticated client would get a turn for each name that it makes up.
    pub async fn admit(&self, tenant: Option<TenantId>, from: Option<IpAddr>) -> Result<(), Error> {
        if !self.calls_are_made() {
            return Ok(());
        }
        let address = queue(&self.addresses, &(tenant, from.map(network)));
        let tenant = queue(&self.tenants, &tenant);
        let turn = async {
            // Only the first of each queue stands in the next: tenants take turns, and so do the addresses of each.
            let _first_of_address = address.lock().await;
            let _first_of_tenant = tenant.lock().await;
            let mut next = self.next_turn.lock().await;
            if self.calls_are_made() {
                if *next > Instant::now() {
                    sleep_until(*next).await;
                }
                // Timers are late, which is made up for: the pause may be shorter than their step.
                *next = (*next + self.pause).max(Instant::now() - TIMER_STEP);
            }
        };
        timeout(TURN_TIMEOUT, turn).await.map_err(|_| {
            Error::new(ErrorCode::ResourceUnavailable, "too many logins are queued at this node")
                .retry_after(TURN_TIMEOUT)
                .remedy("try again soon, or at another node")
        })
    }

    fn calls_are_made(&self) -> bool {
        let mut seen = self.seen.lock().unwrap_or_else(PoisonError::into_inner);
        let calls = (self.calls)();
        let now = Instant::now();
        if calls != seen.calls {
            *seen = Seen { calls, yield_until: now + QUIET };
        }
        now < seen.yield_until
    }
}

fn queue<K: Clone + Eq + Hash>(queues: &Queues<K>, key: &K) -> Arc<Queue<()>> {
    let Ok(queue) = queues.get_or_insert_with(key, || Ok::<_, !>(Arc::default()));
    queue
}

#[cfg(test)]
mod tests {
    use futures::future::join_all;
    use tokio::time::sleep;

    use super::*;

    const PAUSE: Duration = Duration::from_millis(40);

    /// Has a call made each millisecond, for so long.
    fn beside_calls(lasting: Duration) -> Precedence {
        let begun = Instant::now();
        let calls = move || (begun.elapsed() + Duration::from_millis(1)).min(lasting).as_millis();
        Precedence::new(move || u64::try_from(calls()).unwrap(), PAUSE)
    }

    /// Returns how long a login waits; nothing if it is refused.
    async fn wait(precedence: &Precedence, tenant: u8, machine: u8) -> Option<Duration> {
        let begun = Instant::now();
        let from = IpAddr::from([10, 0, 0, machine]);
        precedence.admit(Some(TenantId::from_bytes([tenant; 16])), Some(from)).await.ok()?;
        Some(begun.elapsed())
    }

    async fn storm(precedence: &Precedence, machines: u8) -> Vec<Duration> {
        let logins = (0..250).map(|number| wait(precedence, 1, number % machines));
        join_all(logins).await.into_iter().flatten().collect()
    }

    #[tokio::test(start_paused = true)]
    async fn logins_yield_while_calls_are_made_and_no_longer() {
        assert_eq!(storm(&beside_calls(Duration::ZERO), 1).await, [Duration::ZERO; 250]);

        let second = Duration::from_secs(1);
        let waits = storm(&beside_calls(second), 1).await;
        let meanwhile = waits.iter().filter(|wait| **wait < second).count();
        assert!((20..30).contains(&meanwhile), "{meanwhile}");
        assert!(waits.len() == 250 && waits.iter().all(|wait| *wait < 2 * second), "{waits:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_storm_keeps_no_other_address_or_tenant_waiting() {
        for (machines, tenant, machine) in [(1, 1, 9), (250, 2, 0)] {
            let precedence = beside_calls(10 * TURN_TIMEOUT);
            let other = async {
                sleep(10 * PAUSE).await;
                wait(&precedence, tenant, machine).await
            };
            let (admitted, other) = tokio::join!(storm(&precedence, machines), other);
            assert!((100..150).contains(&admitted.len()), "{}", admitted.len());
            assert!(other.is_some_and(|wait| wait < 4 * PAUSE), "{other:?}");
        }
    }
}
