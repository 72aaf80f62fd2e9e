use aesp_proto::{Entropy, Id, Timestamp, kind};
use aesp_storage::TenantKeys;
use aws_lc_rs::constant_time::verify_slices_are_equal;
use data_encoding::{BASE64URL_NOPAD, HEXLOWER};

use crate::{Error, Provider, Refusal, attempt::LIFE, code_challenge};

/// The most bytes that a provider must bring back (SAML Bindings §3.4.3).
const RELAYED: usize = 80;
/// When the login ends, in seconds since 1970 (4), and what is random (8).
const BEGUN: usize = 12;
/// Bytes that only the Host can make.
const PROOF: usize = 12;
/// Length of both in base64url.
const STATE: usize = (BEGUN + PROOF) / 3 * 4;
const SEAL: usize = PROOF / 3 * 4;
/// What stands in place of an address where somebody logs out. It is none.
const LOGOUT: &str = "logout";

/// A login that somebody has begun at a SAML provider.
///
/// As with other providers nothing is stored of it. What the provider brings back is the state, for whoever has begun the login, a seal over
/// it, and where the browser goes on: in 80 bytes. The request's name follows from that; so the signed answer, which has the name, is for this
/// browser's way and no other.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Attempt {
    /// Names the login for whoever has begun it.
    pub(crate) state: String,
    /// What the provider brings back.
    pub(crate) relay_state: String,
    /// Names the request.
    pub(crate) request: String,
    back: String,
}

impl Attempt {
    /// Begins a login that ends at `redirect_uri`. `address` is the Host's own.
    ///
    /// # Errors
    /// [`Error::Invalid`] if `redirect_uri` is too long to be brought back.
    pub(crate) fn begin(
        keys: &TenantKeys,
        provider: &Provider,
        address: &str,
        redirect_uri: &str,
        challenge: &str,
        entropy: &Entropy,
        now: Timestamp,
    ) -> Result<Self, Error> {
        let short = redirect_uri.strip_prefix(address).or_else(|| redirect_uri.strip_prefix("http://"));
        let short = short.filter(|short| STATE + SEAL + short.len() <= RELAYED).ok_or_else(|| {
            Error::Invalid(
                "a SAML provider brings back no such redirect_uri: take http://127.0.0.1:PORT/callback"
                    .into(),
            )
        })?;
        let begun = begun(entropy, now)?;
        let state = state(keys, provider, redirect_uri, challenge, &begun);
        let seal = derived(keys, provider, "seal", &[&state, short]);
        Ok(Self::of(keys, provider, address, &format!("{state}{}{short}", BASE64URL_NOPAD.encode(&seal))))
    }

    /// Takes a login up again with what a provider has brought back.
    ///
    /// # Errors
    /// [`Refusal::Attempt`] if it has expired, or nobody has begun it here.
    pub(crate) fn returned(
        keys: &TenantKeys,
        provider: &Provider,
        address: &str,
        relay_state: &str,
        now: Timestamp,
    ) -> Result<Self, Refusal> {
        let (state, rest) = relay_state.split_at_checked(STATE).ok_or(Refusal::Attempt)?;
        let (seal, short) = rest.split_at_checked(SEAL).ok_or(Refusal::Attempt)?;
        in_time(state, now)?;
        let expected = BASE64URL_NOPAD.encode(&derived(keys, provider, "seal", &[state, short]));
        verify_slices_are_equal(expected.as_bytes(), seal.as_bytes()).map_err(|_| Refusal::Attempt)?;
        Ok(Self::of(keys, provider, address, relay_state))
    }

    /// Checks that a login is ended by whoever has begun it.
    ///
    /// # Errors
    /// As [`returned`](Self::returned).
    pub(crate) fn resume(
        keys: &TenantKeys,
        provider: &Provider,
        redirect_uri: &str,
        secret: &str,
        shown: &str,
        now: Timestamp,
    ) -> Result<(), Refusal> {
        let begun = in_time(shown, now)?;
        let expected = state(keys, provider, redirect_uri, &code_challenge(secret), &begun);
        verify_slices_are_equal(expected.as_bytes(), shown.as_bytes()).map_err(|_| Refusal::Attempt)
    }

    fn of(keys: &TenantKeys, provider: &Provider, address: &str, relay_state: &str) -> Self {
        let short = &relay_state[STATE + SEAL..];
        let before = if short.starts_with('/') { address } else { "http://" };
        let request = derived(keys, provider, "request", &[relay_state]);
        Self {
            state: relay_state[..STATE].to_owned(),
            relay_state: relay_state.to_owned(),
            request: format!("_{}", HEXLOWER.encode(&request)),
            back: format!("{before}{short}"),
        }
    }

    /// Returns where the browser goes on, and what it brings there.
    pub(crate) fn back(&self, pairs: &[(&str, &str)]) -> Result<String, Error> {
        let mut address = aesp_outbound::url(&self.back).ok_or(Refusal::Attempt)?;
        address.query_pairs_mut().extend_pairs(pairs).append_pair("state", &self.state);
        Ok(address.into())
    }
}

/// Names a request to end somebody's login, so that its answer is known again: nothing is stored of it either.
///
/// # Errors
/// [`Refusal::Attempt`] if the clock is absurd.
pub(crate) fn logout_request(
    keys: &TenantKeys,
    provider: &Provider,
    entropy: &Entropy,
    now: Timestamp,
) -> Result<String, Refusal> {
    Ok(format!("_{}", state(keys, provider, LOGOUT, "", &begun(entropy, now)?)))
}

/// Checks that the Host has made a request of this name within minutes.
///
/// # Errors
/// [`Refusal::Attempt`] if not.
pub(crate) fn check_logout_request(
    keys: &TenantKeys,
    provider: &Provider,
    name: &str,
    now: Timestamp,
) -> Result<(), Refusal> {
    let shown = name.strip_prefix('_').ok_or(Refusal::Attempt)?;
    let expected = state(keys, provider, LOGOUT, "", &in_time(shown, now)?);
    verify_slices_are_equal(expected.as_bytes(), shown.as_bytes()).map_err(|_| Refusal::Attempt)
}

/// Returns until when something counts that begins now, and what is random of it.
fn begun(entropy: &Entropy, now: Timestamp) -> Result<Vec<u8>, Refusal> {
    let ends = u32::try_from(now.plus(LIFE).0 / 1_000).map_err(|_| Refusal::Attempt)?;
    let drawn = Id::<kind::Request>::random(entropy);
    Ok([&ends.to_be_bytes()[..], &drawn.as_bytes()[..BEGUN - 4]].concat())
}

/// Returns what was drawn for a login that is not over.
fn in_time(state: &str, now: Timestamp) -> Result<Vec<u8>, Refusal> {
    let mut bytes = BASE64URL_NOPAD.decode(state.as_bytes()).map_err(|_| Refusal::Attempt)?;
    if bytes.len() != BEGUN + PROOF {
        return Err(Refusal::Attempt);
    }
    let ends = bytes.first_chunk::<4>().map(|ends| i64::from(u32::from_be_bytes(*ends)) * 1_000);
    let ends = ends.map(Timestamp).ok_or(Refusal::Attempt)?;
    // What ends too late was not begun here.
    if now >= ends || ends > now.plus(LIFE * 2) {
        return Err(Refusal::Attempt);
    }
    bytes.truncate(BEGUN);
    Ok(bytes)
}

fn state(
    keys: &TenantKeys,
    provider: &Provider,
    redirect_uri: &str,
    challenge: &str,
    begun: &[u8],
) -> String {
    let drawn = BASE64URL_NOPAD.encode(begun);
    let proof = derived(keys, provider, "state", &[redirect_uri, challenge, &drawn]);
    BASE64URL_NOPAD.encode(&[begun, &proof].concat())
}

/// Returns what only the Host can make of these texts.
fn derived(keys: &TenantKeys, provider: &Provider, purpose: &str, texts: &[&str]) -> [u8; PROOF] {
    let mut input = Vec::new();
    let named = ["aesp saml login", purpose, provider.name.as_str(), &provider.issuer, &provider.client_id];
    for text in named.iter().chain(texts) {
        input.extend_from_slice(&(text.len() as u64).to_be_bytes());
        input.extend_from_slice(text.as_bytes());
    }
    *keys.digest(&input).first_chunk().expect("32 bytes")
}

#[cfg(test)]
mod tests {
    use aesp_proto::TenantId;
    use aesp_storage::{Error, Store};

    use super::*;
    use crate::code_verifier;

    const NOW: Timestamp = Timestamp(1_800_000_000_000);
    const HOST: &str = "https://host.example:8443";

    #[tokio::test]
    async fn what_comes_back_is_short_and_nobody_makes_it_up() {
        let store = Store::for_tests();
        let keys = store.run::<_, Error, _>(|tx| Box::pin(tx.tenant_keys(TenantId::PLATFORM))).await.unwrap();
        let provider = Provider::new("okta".parse().unwrap(), "urn:idp".into(), "urn:aesp".into());
        let secret = code_verifier(&Entropy::from_seed(2));
        let callback = format!("{HOST}/oauth/callback");
        for back in ["http://127.0.0.1:65535/callback", &callback] {
            let challenge = code_challenge(&secret);
            let begun = Attempt::begin(&keys, &provider, HOST, back, &challenge, &Entropy::from_seed(1), NOW)
                .unwrap();
            assert!(begun.relay_state.len() <= RELAYED, "{}", begun.relay_state);
            let returned = |relayed: &str, now| Attempt::returned(&keys, &provider, HOST, relayed, now);
            assert_eq!(returned(&begun.relay_state, NOW).unwrap(), begun);
            assert!(begun.back(&[("code", "c")]).unwrap().starts_with(&format!("{back}?code=c&state=")));
            assert_eq!(returned(&begun.relay_state, NOW.plus(LIFE)), Err(Refusal::Attempt));
            let elsewhere = format!("{}127.0.0.1:1/", &begun.relay_state[..STATE + SEAL]);
            for relayed in ["", "ä", &elsewhere, &begun.relay_state[1..], &"ä".repeat(40)] {
                assert_eq!(returned(relayed, NOW), Err(Refusal::Attempt), "{relayed}");
            }
            let resumed =
                |back: &str, secret: &str| Attempt::resume(&keys, &provider, back, secret, &begun.state, NOW);
            resumed(back, &secret).unwrap();
            assert_eq!(
                resumed(back, "another"),
                Err(Refusal::Attempt),
                "who saw the address only can't end it"
            );
            assert_eq!(resumed("http://127.0.0.1:1/", &secret), Err(Refusal::Attempt));
        }
        let request = logout_request(&keys, &provider, &Entropy::from_seed(3), NOW).unwrap();
        let known = |name: &str, now| check_logout_request(&keys, &provider, name, now);
        assert_eq!((known(&request, NOW), known(&request, NOW.plus(LIFE))), (Ok(()), Err(Refusal::Attempt)));
        let login = Attempt::begin(
            &keys,
            &provider,
            HOST,
            &callback,
            &code_challenge(&secret),
            &Entropy::from_seed(3),
            NOW,
        );
        assert_eq!(known(&format!("_{}", login.unwrap().state), NOW), Err(Refusal::Attempt));

        let long = format!("http://127.0.0.1:1/{}", "x".repeat(40));
        let refused = Attempt::begin(&keys, &provider, HOST, &long, "", &Entropy::from_seed(1), NOW);
        assert!(matches!(refused, Err(crate::Error::Invalid(_))));
    }
}
