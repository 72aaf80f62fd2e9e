//! Throttles password guessing. A directory's account lockout applies across the organisation, so unauthenticated clients must not be able
//! to trigger it through the Host, nor use the throttle to keep the real user out.

use std::{
    collections::{HashMap, VecDeque},
    net::IpAddr,
    sync::{Arc, Mutex, PoisonError, Weak},
    time::Duration,
};

use aesp_identity::network;
use aesp_outbound::Failure;
use quick_cache::sync::Cache;
use sha2::{Digest, Sha256};
use tokio::{sync::OnceCell, time::Instant};

use crate::{Error, verdict::Verdict};

/// So many wrong passwords in a row from one source, and a directory is not asked about the account for that source for a while.
const ENOUGH: u32 = 5;
/// The same for all sources together from which the account has not logged in: fewer than the ten at which directories commonly lock.
const ENOUGH_OF_UNFAMILIAR: u32 = 9;
const PAUSE: Duration = Duration::from_secs(15 * 60);
/// Accounts that are remembered, at each node and for each directory.
const REMEMBERED: usize = 100_000;
/// Sources of right passwords that are remembered of an account.
const FAMILIAR: usize = 8;

type Source = Option<IpAddr>;

/// Wrong passwords by account and source.
pub(crate) struct Guesses(Cache<String, Arc<Mutex<Account>>>);

#[derive(Default)]
struct Account {
    /// How many, and when the last was. A password counts as wrong from before it is sent, so that a burst is no more than a row.
    wrong: HashMap<Source, (u32, Instant)>,
    familiar: VecDeque<Source>,
    open: Vec<Weak<Guess>>,
}

/// A password on its way. Who brings the same one meanwhile shares the answer: a program's many logins are one guess.
struct Guess {
    source: Source,
    digest: [u8; 32],
    /// An error without a failure is [`Error::Busy`].
    answer: OnceCell<Result<Option<Verdict>, Option<Failure>>>,
}

impl Guesses {
    pub(crate) fn new() -> Self {
        Self(Cache::new(REMEMBERED))
    }

    /// Returns what `check` says of a password; nothing, without running it, if there were enough wrong ones. Only then `familiar` is
    /// asked whether the store knows the source as one of the owner's.
    pub(crate) async fn judge(
        &self,
        account: &str,
        from: Source,
        password: &str,
        familiar: impl Future<Output = bool>,
        check: impl Future<Output = Result<Verdict, Error>>,
    ) -> Result<Option<Verdict>, Error> {
        let Ok(account) = self.0.get_or_insert_with(account, || Ok::<_, !>(Arc::default()));
        let account = || account.lock().unwrap_or_else(PoisonError::into_inner);
        let source = from.map(network);
        let guess = account().guess(source, Sha256::digest(password.as_bytes()).into());
        let ask = async {
            let mut counted = account().count(source);
            if !counted && familiar.await {
                account().remember(source);
                counted = account().count(source);
            }
            if !counted {
                return Ok(None);
            }
            let verdict = check.await;
            account().settle(source, verdict.as_ref().ok());
            verdict
                .map(Some)
                .map_err(|error| if let Error::Unavailable(why) = error { Some(why) } else { None })
        };
        let answer = guess.answer.get_or_init(|| ask).await.clone();
        answer.map_err(|failure| failure.map_or(Error::Busy, Error::Unavailable))
    }
}

impl Account {
    fn guess(&mut self, source: Source, digest: [u8; 32]) -> Arc<Guess> {
        self.open.retain(|guess| guess.upgrade().is_some_and(|guess| !guess.answer.initialized()));
        let mut open = self.open.iter().filter_map(Weak::upgrade);
        if let Some(same) = open.find(|guess| guess.source == source && guess.digest == digest) {
            return same;
        }
        let guess = Arc::new(Guess { source, digest, answer: OnceCell::new() });
        self.open.push(Arc::downgrade(&guess));
        guess
    }

    /// Counts one more, unless there were enough.
    fn count(&mut self, source: Source) -> bool {
        self.wrong.retain(|_, (count, last)| *count > 0 && last.elapsed() < PAUSE);
        let own = self.wrong.get(&source).map_or(0, |(count, _)| *count);
        let unfamiliar = self.wrong.iter().filter(|(source, _)| !self.familiar.contains(source));
        let of_unfamiliar: u32 = unfamiliar.map(|(_, (count, _))| count).sum();
        let may = own < ENOUGH && (of_unfamiliar < ENOUGH_OF_UNFAMILIAR || self.familiar.contains(&source));
        if may {
            self.wrong.insert(source, (own + 1, Instant::now()));
        }
        may
    }

    fn remember(&mut self, source: Source) {
        self.familiar.retain(|known| *known != source);
        self.familiar.push_front(source);
        self.familiar.truncate(FAMILIAR);
    }

    fn settle(&mut self, source: Source, verdict: Option<&Verdict>) {
        match verdict {
            Some(Verdict::Wrong(_)) => {}
            Some(Verdict::Right) => {
                self.wrong.remove(&source);
                self.remember(source);
            }
            // Nobody has learned anything, and an outage must not lock people out.
            Some(Verdict::None(_)) | None => {
                self.wrong.entry(source).and_modify(|(count, _)| *count = count.saturating_sub(1));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::future::join_all;

    use super::*;
    use crate::Refusal;

    /// The machine that only the store knows.
    const USUAL: u8 = 4;

    /// Returns whether the directory's verdict was heard.
    async fn tries(guesses: &Guesses, machine: u8, password: String) -> bool {
        let check = async {
            tokio::time::sleep(Duration::from_secs(1)).await;
            match password.as_str() {
                "right" => Ok(Verdict::Right),
                "busy" => Err(Error::Busy),
                _ => Ok(Verdict::Wrong(Refusal::WrongPassword)),
            }
        };
        let from = Some(IpAddr::from([10, 0, 0, machine]));
        matches!(
            guesses.judge("alice", from, &password, std::future::ready(machine == USUAL), check).await,
            Ok(Some(_))
        )
    }

    #[tokio::test(start_paused = true)]
    async fn who_guesses_has_to_wait_and_not_the_owner() {
        let guesses = Guesses::new();
        let heard = |all: Vec<bool>| all.into_iter().map(u32::from).sum::<u32>();
        let right = |machine| tries(&guesses, machine, "right".into());
        assert_eq!(heard(join_all((0..50).map(|n| tries(&guesses, 1, format!("{n}")))).await), ENOUGH);
        assert!(!right(1).await);
        assert_eq!(heard(join_all((0..50).map(|_| right(2))).await), 50);

        let many = join_all((10..60).map(|machine| tries(&guesses, machine, "wrong".into()))).await;
        assert_eq!(heard(many), ENOUGH_OF_UNFAMILIAR - ENOUGH);
        for _ in 0..ENOUGH {
            tries(&guesses, 2, "busy".into()).await;
        }
        assert!(right(2).await && !right(3).await);
        let from_usual_address = join_all((0..50).map(|n| tries(&guesses, USUAL, format!("{n}")))).await;
        assert_eq!(heard(from_usual_address), ENOUGH);
        tokio::time::advance(PAUSE).await;
        assert!(right(1).await);
    }
}
