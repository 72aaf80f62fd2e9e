use std::time::Duration;

use aesp_proto::{Entropy, Id, Timestamp, kind};
use aesp_storage::TenantKeys;
use aws_lc_rs::{
    constant_time::verify_slices_are_equal,
    digest::{SHA256, digest},
};
use data_encoding::BASE64URL_NOPAD;
use zeroize::Zeroizing;

use crate::{Provider, Refusal};

/// How long somebody may take to log in at the provider.
pub(crate) const LIFE: Duration = Duration::from_secs(600);
/// Bytes of a state that are random.
const DRAWN: usize = 16;
/// Bytes of a state that only the Host can make.
const PROOF: usize = 16;

/// A login that somebody has begun at a provider, in a browser.
///
/// Only the client that began it can end it: the state is bound to a challenge whose secret that client holds.
///
/// Nothing is stored of it, because unauthenticated clients begin logins. What must stay secret until the end, the PKCE verifier and the nonce, follows
/// from `state` under the tenant's own key: every node can finish what another has begun, and nobody can make up a state, so that such clients
/// can't have the Host ask a provider about codes that they invent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Attempt {
    /// Names the login in the browser (RFC 6749 §10.12).
    pub(crate) state: String,
    /// In the id token, it says that that is the answer to this login.
    pub(crate) nonce: String,
    /// Proves to the provider that who ends the login has begun it.
    verifier: Zeroizing<String>,
}

impl Attempt {
    /// Begins a login at `provider` that returns to `redirect_uri`.
    pub(crate) fn begin(
        keys: &TenantKeys,
        provider: &Provider,
        redirect_uri: &str,
        challenge: &str,
        entropy: &Entropy,
        now: Timestamp,
    ) -> Self {
        let ends = now.plus(LIFE).0.to_be_bytes();
        let drawn = Id::<kind::Request>::random(entropy);
        Self::of(keys, provider, redirect_uri, challenge, &[&ends[..], drawn.as_bytes()].concat())
    }

    /// Takes a login up again at its end.
    ///
    /// # Errors
    /// [`Refusal::Attempt`] if it has expired, or the state is none of this Host, provider and address.
    pub(crate) fn resume(
        keys: &TenantKeys,
        provider: &Provider,
        redirect_uri: &str,
        secret: &str,
        state: &str,
        now: Timestamp,
    ) -> Result<Self, Refusal> {
        let bytes = BASE64URL_NOPAD.decode(state.as_bytes()).map_err(|_| Refusal::Attempt)?;
        let (ends, rest) = bytes.split_first_chunk::<8>().ok_or(Refusal::Attempt)?;
        let ends = Timestamp(i64::from_be_bytes(*ends));
        // What ends too late was not begun here.
        if rest.len() != DRAWN + PROOF || now >= ends || ends > now.plus(LIFE * 2) {
            return Err(Refusal::Attempt);
        }
        let challenge = code_challenge(secret);
        let begun = Self::of(keys, provider, redirect_uri, &challenge, &bytes[..bytes.len() - PROOF]);
        let same = verify_slices_are_equal(begun.state.as_bytes(), state.as_bytes());
        same.map(|()| begun).map_err(|_| Refusal::Attempt)
    }

    fn of(keys: &TenantKeys, provider: &Provider, redirect_uri: &str, challenge: &str, begun: &[u8]) -> Self {
        let derived = |purpose: &str| {
            let mut input = Vec::new();
            let provider = [provider.name.as_str(), &provider.issuer, &provider.client_id];
            for part in [purpose].into_iter().chain(provider).chain([redirect_uri, challenge]) {
                input.extend_from_slice(&(part.len() as u64).to_be_bytes());
                input.extend_from_slice(part.as_bytes());
            }
            input.extend_from_slice(begun);
            keys.digest(&input)
        };
        Self {
            state: BASE64URL_NOPAD.encode(&[begun, &derived("aesp login state")[..PROOF]].concat()),
            nonce: BASE64URL_NOPAD.encode(&derived("aesp login nonce")),
            verifier: Zeroizing::new(BASE64URL_NOPAD.encode(&derived("aesp login verifier"))),
        }
    }

    pub(crate) fn verifier(&self) -> &str {
        &self.verifier
    }

    /// Returns the PKCE challenge that is sent to the provider.
    pub(crate) fn challenge(&self) -> String {
        code_challenge(&self.verifier)
    }
}

/// Returns the PKCE challenge of a secret.
///
/// Source: RFC 7636 §4.2.
#[must_use]
pub fn code_challenge(verifier: &str) -> String {
    BASE64URL_NOPAD.encode(digest(&SHA256, verifier.as_bytes()).as_ref())
}

/// Makes a secret to begin a login with.
#[must_use]
pub fn code_verifier(entropy: &Entropy) -> String {
    let halves = [Id::<kind::Request>::random(entropy), Id::random(entropy)];
    BASE64URL_NOPAD.encode(&halves.map(|half| *half.as_bytes()).concat())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use aesp_proto::TenantId;
    use aesp_storage::{Error, Store};

    use super::*;

    const NOW: Timestamp = Timestamp(1_800_000_000_000);
    const BACK: &str = "http://127.0.0.1:7777/callback";

    async fn keys(store: &Store) -> Arc<TenantKeys> {
        store.run::<_, Error, _>(|tx| Box::pin(tx.tenant_keys(TenantId::PLATFORM))).await.unwrap()
    }

    #[tokio::test]
    async fn any_node_ends_what_another_began_and_nobody_makes_one_up() {
        let store = Store::for_tests();
        let keys = keys(&store).await;
        let provider = Provider::new("okta".parse().unwrap(), "https://idp.example".into(), "aesp".into());
        let secret = code_verifier(&Entropy::from_seed(2));
        let challenge = code_challenge(&secret);
        let begun = Attempt::begin(&keys, &provider, BACK, &challenge, &Entropy::from_seed(1), NOW);
        let resumed = |state: &str, now| Attempt::resume(&keys, &provider, BACK, &secret, state, now);
        assert_eq!(resumed(&begun.state, NOW).unwrap(), begun);
        assert_eq!(resumed(&begun.state, NOW.plus(LIFE)), Err(Refusal::Attempt));
        let mut forged = BASE64URL_NOPAD.decode(begun.state.as_bytes()).unwrap();
        forged[20] ^= 1;
        let forged = BASE64URL_NOPAD.encode(&forged);
        for state in ["", "x", &begun.state[1..], &BASE64URL_NOPAD.encode(&[0x7f; 40]), &forged] {
            assert_eq!(resumed(state, NOW), Err(Refusal::Attempt), "{state}");
        }
        let elsewhere = Attempt::resume(&keys, &provider, "http://127.0.0.1:1/", &secret, &begun.state, NOW);
        assert_eq!(elsewhere, Err(Refusal::Attempt), "the answer goes where the login was begun for");
        let thief = Attempt::resume(&keys, &provider, BACK, &begun.challenge(), &begun.state, NOW);
        assert_eq!(thief, Err(Refusal::Attempt), "who only saw the browser's address can't end the login");
        assert!(begun.verifier().len() >= 43 && begun.nonce != begun.verifier());
        // RFC 7636, appendix B.
        let known = Attempt {
            verifier: Zeroizing::new("dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk".into()),
            ..begun
        };
        assert_eq!(known.challenge(), "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM");
    }
}
