//! The OAuth access tokens of one session with a server. A refreshed token takes the place of the one before, in the same session.

use std::{borrow::Cow, fmt, sync::Arc, time::Duration};

use http::HeaderValue;
use tokio::{
    sync::watch,
    time::{Instant, timeout_at},
};

/// How long after its last call a connection counts as in use.
const IN_USE: Duration = Duration::from_secs(30);
/// How many tokens are still redacted when no call has them any more.
const REMEMBERED: usize = 4;
/// The removal of a shorter one would garble results.
const MIN_REDACTED_BYTES: usize = 8;
/// How JSON and URLs may write the three characters of a token that are ever escaped: `+`, `/` and `=`.
const ESCAPES: [[&str; 3]; 7] = [
    ["+", "/", "="],
    ["+", r"\/", "="],
    ["+", r"\\/", "="],
    ["+", r"\\\/", "="],
    [r"\u002B", "/", "="],
    ["+", "/", r"\u003d"],
    ["%2B", "%2F", "%3D"],
];

/// An access token. Cheap to clone.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Token(Arc<Forms>);

#[derive(PartialEq, Eq)]
struct Forms {
    header: HeaderValue,
    /// How a server may quote it.
    spellings: Vec<String>,
}

impl Token {
    /// Returns nothing for what no header can hold.
    pub(crate) fn new(secret: &str) -> Option<Self> {
        if secret.is_empty() {
            return None;
        }
        let mut header = HeaderValue::try_from(format!("Bearer {secret}")).ok()?;
        header.set_sensitive(true);
        Some(Self(Arc::new(Forms { header, spellings: spellings(secret) })))
    }

    /// Returns the value of `Authorization`.
    pub(crate) fn header(&self) -> HeaderValue {
        self.0.header.clone()
    }
}

/// Returns the ways in which a server may quote a secret; none for a short one.
pub(crate) fn spellings(secret: &str) -> Vec<String> {
    if secret.len() < MIN_REDACTED_BYTES {
        return Vec::new();
    }
    if !secret.contains(['+', '/', '=']) {
        return vec![secret.to_owned()];
    }
    let mut spellings = Vec::new();
    for [plus, slash, equals] in ESCAPES {
        let spelling = secret.replace('+', plus).replace('/', slash).replace('=', equals);
        if !spellings.contains(&spelling) {
            spellings.push(spelling);
        }
    }
    spellings
}

/// The tokens of one connection. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Bearer(watch::Sender<State>);

struct State {
    /// That of the last call.
    current: Token,
    /// Oldest first.
    earlier: Vec<Token>,
    calls: usize,
    /// Until when it counts as in use without a call.
    used_until: Instant,
}

/// A call's use of its token.
pub(crate) struct InUse {
    pub(crate) token: Token,
    bearer: Bearer,
}

impl Drop for InUse {
    fn drop(&mut self) {
        self.bearer.0.send_modify(|state| {
            state.calls -= 1;
            state.used_until = Instant::now() + IN_USE;
        });
    }
}

impl State {
    fn is_in_use(&self) -> bool {
        self.calls > 0 || Instant::now() < self.used_until
    }

    fn take(&mut self, token: Token) {
        if token == self.current {
            return;
        }
        let known = self.earlier.extract_if(.., |earlier| *earlier == token).next();
        let before = std::mem::replace(&mut self.current, known.unwrap_or(token));
        self.earlier.push(before);
        let old = self.earlier.len().saturating_sub(REMEMBERED);
        self.earlier.extract_if(..old, |token| Arc::strong_count(&token.0) == 1).for_each(drop);
    }
}

impl Bearer {
    pub(crate) fn new(token: Token) -> Self {
        Self(watch::Sender::new(State {
            current: token,
            earlier: Vec::new(),
            calls: 0,
            used_until: Instant::now(),
        }))
    }

    /// Counts a call, whose token is from now on that of all requests which belong to no call.
    pub(crate) fn enter(&self, token: Token) -> InUse {
        let mut own = token.clone();
        self.0.send_modify(|state| {
            state.take(token);
            state.calls += 1;
            own = state.current.clone();
        });
        InUse { token: own, bearer: self.clone() }
    }

    pub(crate) fn current(&self) -> Token {
        self.0.borrow().current.clone()
    }

    /// Waits until it is in use, with another token than `rejected`. Returns that token.
    pub(crate) async fn used(&self, rejected: Option<&Token>) -> Token {
        let mut state = self.0.subscribe();
        let found = state.wait_for(|state| state.is_in_use() && Some(&state.current) != rejected).await;
        found.expect("the sender is a field of self").current.clone()
    }

    /// Waits until it is no longer in use.
    pub(crate) async fn unused(&self) {
        let mut state = self.0.subscribe();
        while state.borrow_and_update().is_in_use() {
            let has_calls = state.borrow().calls > 0;
            let until = if has_calls { Instant::now() + IN_USE } else { state.borrow().used_until };
            // After a change or the timeout alike, the state decides.
            let _changed = timeout_at(until, state.changed()).await;
        }
    }

    /// Returns the text with `[redacted]` in place of each token.
    pub(crate) fn redact<'a>(&self, text: &'a str) -> Cow<'a, str> {
        // Copied, so that a long text doesn't keep calls from entering.
        let tokens: Vec<_> = {
            let state = self.0.borrow();
            std::iter::once(&state.current).chain(&state.earlier).cloned().collect()
        };
        let mut text = Cow::Borrowed(text);
        for spelling in tokens.iter().flat_map(|token| &token.0.spellings) {
            if text.contains(spelling.as_str()) {
                text = Cow::Owned(text.replace(spelling.as_str(), "[redacted]"));
            }
        }
        text
    }
}

impl fmt::Debug for Bearer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Bearer").finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    fn token(number: u8) -> Token {
        Token::new(&format!("canary-{number:03}")).unwrap()
    }

    #[test]
    fn a_token_is_redacted_also_where_it_is_escaped() {
        let bearer = Bearer::new(Token::new("ca+na/ry0==").unwrap());
        for quoted in ["ca+na/ry0==", r"ca+na\/ry0==", r"ca+na/ry0\u003d\u003d", "ca%2Bna%2Fry0%3D%3D"] {
            assert_eq!(bearer.redact(&format!("got {quoted}.")), "got [redacted].");
        }
        assert!(Token::new("two\nlines").is_none() && Token::new("").is_none());
    }

    #[test]
    fn a_token_is_redacted_while_its_call_runs_and_only_a_few_are_kept_beyond_that() {
        let bearer = Bearer::new(token(0));
        let long_call = bearer.enter(token(0));
        for number in 1..100 {
            bearer.enter(token(number));
        }
        assert!(bearer.current() == token(99) && long_call.token == token(0));
        assert_eq!(bearer.redact("canary-000 canary-050 canary-098"), "[redacted] canary-050 [redacted]");
        assert_eq!(bearer.0.borrow().earlier.len(), REMEMBERED + 1);
    }

    #[tokio::test(start_paused = true)]
    async fn a_token_is_available_only_around_calls_and_not_after_its_rejection() {
        let bearer = Bearer::new(token(0));
        assert!(bearer.used(None).now_or_never().is_none());
        let first = bearer.enter(token(0));
        assert!(bearer.used(None).now_or_never() == Some(token(0)));
        assert!(bearer.used(Some(&token(0))).now_or_never().is_none());
        drop(first);
        bearer.enter(token(1));
        assert!(bearer.used(Some(&token(0))).now_or_never() == Some(token(1)), "the call has just ended");
        let ended = Instant::now();
        bearer.unused().await;
        assert!(ended.elapsed() >= IN_USE && bearer.used(None).now_or_never().is_none());
    }
}
