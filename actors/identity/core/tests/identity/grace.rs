//! The grace period of replaced refresh tokens: examples, and seeded histories against a model that remembers every token.

use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};

use aesp_identity::{
    ClientKey, Error, MAX_REPLACED_TOKENS, Principal, Refresh, RefreshClient, RefreshToken, ReuseRules,
};
use aesp_proto::{Entropy, Timestamp};

use crate::world::{World, granted, lifetime};

const RULES: ReuseRules = ReuseRules { grace: Duration::from_secs(300), ends_login: true };

/// What a refresh comes to, without its secrets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outcome {
    Granted,
    Repeated,
    Reused { ended: bool },
    Refused,
}

#[derive(Clone, Debug, PartialEq)]
struct Caller {
    client: RefreshClient,
    key: Option<ClientKey>,
}

const API: Caller = Caller { client: RefreshClient::Api, key: None };

/// One login, with every token that it has had.
struct Login {
    world: World,
    principal: Principal,
    tokens: Vec<RefreshToken>,
}

impl Login {
    async fn new() -> Self {
        let world = World::new().await;
        let (principal, key) = world.account(world.acme, "agent").await.unwrap();
        let tokens = vec![world.login(&key).await.unwrap().refresh_token];
        Self { world, principal, tokens }
    }

    /// Presents the token of this number. A new token must differ from all before it, and a repeat must get the newest.
    async fn present(&mut self, number: usize, caller: &Caller, rules: ReuseRules) -> Outcome {
        let token = &self.tokens[number];
        match self.world.refresh_as(token, caller.client.clone(), caller.key, rules).await {
            Ok(Refresh::Granted(grant)) => {
                assert!(self.tokens.iter().all(|old| old.secret() != grant.refresh_token.secret()));
                self.tokens.push(grant.refresh_token);
                Outcome::Granted
            }
            Ok(Refresh::Repeated(grant)) => {
                assert_eq!(grant.refresh_token.reveal(), self.tokens.last().unwrap().reveal());
                Outcome::Repeated
            }
            Ok(Refresh::Reused(reuse)) => Outcome::Reused { ended: reuse.ended },
            Err(Error::Credentials(_)) => Outcome::Refused,
            Err(other) => panic!("{other}"),
        }
    }
}

#[tokio::test]
async fn repeating_a_token_does_not_lengthen_its_grace_period() {
    let mut login = Login::new().await;
    assert_eq!(login.present(0, &API, RULES).await, Outcome::Granted);
    login.world.clock.advance(Duration::from_millis(299_999));
    assert_eq!(login.present(0, &API, RULES).await, Outcome::Repeated);
    login.world.clock.advance(Duration::from_millis(1));
    assert_eq!(login.present(0, &API, RULES).await, Outcome::Reused { ended: true });
    assert_eq!(login.present(1, &API, RULES).await, Outcome::Refused);
}

#[tokio::test]
async fn a_process_catches_up_over_as_many_steps_as_the_row_keeps() {
    let mut login = Login::new().await;
    for number in 0..=MAX_REPLACED_TOKENS {
        assert_eq!(login.present(number, &API, RULES).await, Outcome::Granted);
    }
    assert_eq!(login.present(1, &API, RULES).await, Outcome::Repeated);
    assert_eq!(login.present(0, &API, RULES).await, Outcome::Reused { ended: true });
}

#[tokio::test]
async fn a_token_alone_does_not_determine_its_successor() {
    let login = Login::new().await;
    let token = login.tokens[0].clone();
    let seen = Arc::new(OnceLock::new());
    let noted = Arc::clone(&seen);
    let aborted = login.world.in_tx::<()>(move |tx, world| {
        let token = token.clone();
        let noted = Arc::clone(&noted);
        Box::pin(async move {
            let refreshed = aesp_identity::refresh(tx, &token, &API.client, world.now(), lifetime(), RULES);
            noted.set(granted(refreshed.await?).refresh_token).unwrap();
            Err(Error::NotFound)
        })
    });
    aborted.await.unwrap_err();
    let committed = granted(login.world.refresh(&login.tokens[0]).await.unwrap());
    assert_ne!(committed.refresh_token.secret(), seen.get().unwrap().secret());
}

/// What must happen to a login, from its whole history.
struct Model {
    /// When each token but the newest was replaced, and by whom.
    replaced: Vec<(Timestamp, RefreshClient)>,
    /// The first OAuth client that got a token.
    client_id: Option<String>,
    key: Option<ClientKey>,
    used_at: Timestamp,
    ends_at: Timestamp,
    logged_out: bool,
    revoked: bool,
}

impl Model {
    fn present(&mut self, number: usize, caller: &Caller, rules: ReuseRules, now: Timestamp) -> Outcome {
        if self.logged_out {
            return Outcome::Refused;
        }
        let single_use = matches!(caller.client, RefreshClient::Link | RefreshClient::Code(_));
        let since = &self.replaced[number..];
        if let Some((at, _)) = since.first() {
            let same_client = since.iter().all(|(_, by)| *by == caller.client) && caller.key == self.key;
            let in_grace = now.since(*at) < rules.grace && since.len() <= MAX_REPLACED_TOKENS;
            if single_use || !same_client || !in_grace {
                self.logged_out = rules.ends_login || single_use;
                return Outcome::Reused { ended: self.logged_out };
            }
        }
        let expired = now.since(self.used_at) >= lifetime().idle || now >= self.ends_at;
        if self.revoked || expired || (self.key.is_some() && self.key != caller.key) {
            return Outcome::Refused;
        }
        let named = match &caller.client {
            RefreshClient::OAuth(id) | RefreshClient::Code(id) => Some(id.clone()),
            _ => None,
        };
        if self.client_id.is_none() {
            self.client_id = named;
        } else if self.client_id != named && caller.client != RefreshClient::Api {
            return Outcome::Refused;
        }
        self.used_at = now;
        if !since.is_empty() {
            return Outcome::Repeated;
        }
        self.key = caller.key;
        self.replaced.push((now, caller.client.clone()));
        Outcome::Granted
    }
}

fn below(entropy: &Entropy, bound: usize) -> usize {
    entropy.below(bound as u64) as usize
}

fn any_caller(entropy: &Entropy) -> Caller {
    let clients = [
        RefreshClient::Api,
        RefreshClient::OAuth("api".into()),
        RefreshClient::OAuth("editor".into()),
        RefreshClient::Console,
        RefreshClient::Link,
        RefreshClient::Code("editor".into()),
    ];
    let keys = [None, None, None, Some(ClientKey::Dpop([1; 32])), Some(ClientKey::Dpop([2; 32]))];
    Caller { client: clients[below(entropy, clients.len())].clone(), key: keys[below(entropy, keys.len())] }
}

/// Runs one history, in which one client makes most requests. Returns its outcomes.
async fn history(seed: u64) -> Vec<Outcome> {
    let entropy = Entropy::from_seed(seed);
    let mut login = Login::new().await;
    let world = login.world.clone();
    let mut model = Model {
        replaced: Vec::new(),
        client_id: None,
        key: None,
        used_at: world.now(),
        ends_at: world.now().plus(lifetime().total),
        logged_out: false,
        revoked: false,
    };
    let grace = Duration::from_secs([0, 300, 300, 3_600][below(&entropy, 4)]);
    let rules = ReuseRules { grace, ends_login: below(&entropy, 3) == 0 };
    let usual = any_caller(&entropy);
    let mut outcomes = Vec::new();
    for step in 0..80 {
        match below(&entropy, 200) {
            0 => {
                let token = &login.tokens[below(&entropy, login.tokens.len())];
                world.revoke_refresh_token(token).await.unwrap();
                model.logged_out = true;
            }
            1 => {
                world.revoke_all(&login.principal).await.unwrap();
                model.revoked = true;
            }
            2 => world.clock.advance(lifetime().idle),
            3..50 => world.clock.advance(Duration::from_secs([1, 100, 150, 299][below(&entropy, 4)])),
            _ => {
                let behind = [0, 0, 0, 1, 1, 2, 5][below(&entropy, 7)];
                let number = model.replaced.len().saturating_sub(behind);
                let caller = if below(&entropy, 8) == 0 { any_caller(&entropy) } else { usual.clone() };
                let expected = model.present(number, &caller, rules, world.now());
                let outcome = login.present(number, &caller, rules).await;
                assert_eq!(outcome, expected, "step {step}, {behind} behind, {caller:?} (AESP_SEED={seed})");
                outcomes.push(outcome);
            }
        }
    }
    outcomes
}

#[tokio::test]
async fn any_history_of_a_shared_login_follows_the_model() {
    if let Ok(seed) = std::env::var("AESP_SEED") {
        history(seed.parse().unwrap()).await;
        return;
    }
    let mut outcomes = Vec::new();
    for seed in 0..200 {
        outcomes.extend(history(seed).await);
    }
    let reused = |ended| Outcome::Reused { ended };
    for kind in [Outcome::Granted, Outcome::Repeated, reused(true), reused(false), Outcome::Refused] {
        assert!(outcomes.iter().filter(|outcome| **outcome == kind).count() >= 50, "too few of {kind:?}");
    }
}
