use data_encoding::{BASE64URL_NOPAD, HEXLOWER};
use jsonwebtoken::{EncodingKey, encode};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;
use crate::fuzzing::{ISSUER, NOW, signed, world};

const LOGIN: Purpose<'static> = Purpose::Login { bound: None, access_issuer: None };
const ANSWER: Purpose<'static> = Purpose::Answer { nonce: Some("n") };

fn seconds() -> i64 {
    NOW.0 / 1_000
}

fn header() -> Value {
    json!({ "alg": "EdDSA", "kid": "k", "typ": "JWT" })
}

fn claims() -> Value {
    json!({ "iss": ISSUER, "aud": "aesp", "sub": "ann", "iat": seconds(), "exp": seconds() + 300, "nonce": "n" })
}

fn with(mut document: Value, name: &str, value: Value) -> Value {
    document[name] = value;
    document
}

fn check(header: &Value, claims: &Value, purpose: Purpose<'_>) -> Result<(), Refusal> {
    let (provider, keys, key) = world();
    verify(&signed(key, &header.to_string(), &claims.to_string()), provider, keys, purpose, NOW).map(drop)
}

#[test]
fn what_a_provider_gives_is_good_for_what_it_was_given_for() {
    assert_eq!(check(&header(), &claims(), LOGIN), Ok(()));
    assert_eq!(check(&header(), &claims(), ANSWER), Ok(()));
    let access = with(claims(), "aud", json!(["urn:other", "urn:aesp"]));
    assert_eq!(check(&with(header(), "typ", json!("at+jwt")), &access, LOGIN), Ok(()));
    assert_eq!(check(&header(), &access, ANSWER), Err(Refusal::Audience));
    let events = json!({ LOGOUT: {} });
    let logout = json!({ "iss": ISSUER, "aud": "aesp", "sub": "ann", "iat": seconds(), "events": events });
    assert_eq!(check(&with(header(), "typ", json!("logout+jwt")), &logout, Purpose::Logout), Ok(()));
    assert_eq!(
        check(&header(), &with(logout.clone(), "exp", json!(seconds() + 9)), LOGIN),
        Err(Refusal::Type)
    );
    assert_eq!(check(&header(), &with(logout, "nonce", json!("n")), Purpose::Logout), Err(Refusal::Type));
    assert_eq!(check(&header(), &claims(), Purpose::Logout), Err(Refusal::Type));
}

/// Source: OpenID Connect Core §3.1.3.7.
#[test]
fn an_id_token_for_several_audiences_says_whom_it_was_given_to() {
    let several = with(claims(), "aud", json!(["aesp", "another"]));
    for purpose in [LOGIN, ANSWER] {
        assert_eq!(check(&header(), &several, purpose), Err(Refusal::Audience));
        assert_eq!(
            check(&header(), &with(several.clone(), "azp", json!("another")), purpose),
            Err(Refusal::Audience)
        );
        assert_eq!(check(&header(), &with(several.clone(), "azp", json!("aesp")), purpose), Ok(()));
    }
}

#[test]
fn google_alone_has_two_spellings() {
    let (usual, keys, key) = world();
    let google = Provider { issuer: "https://accounts.google.com".into(), ..usual.clone() };
    let of = |provider: &Provider, issuer: &str| {
        let token = signed(key, &header().to_string(), &with(claims(), "iss", json!(issuer)).to_string());
        verify(&token, provider, keys, ANSWER, NOW).map(drop)
    };
    assert_eq!((of(&google, "accounts.google.com"), of(&google, &google.issuer)), (Ok(()), Ok(())));
    assert_eq!(of(usual, ISSUER.trim_start_matches("https://")), Err(Refusal::Issuer));
}

/// Source: Kubernetes documentation, Managing Service Accounts, "Schema for service account private claims".
#[test]
fn a_token_of_a_kubernetes_service_account_is_a_programs_if_it_is_for_the_host() {
    let header = json!({ "alg": "EdDSA", "kid": "k" });
    let claims = json!({
        "iss": ISSUER, "aud": ["urn:aesp"], "sub": "system:serviceaccount:billing:nightly",
        "iat": seconds(), "nbf": seconds(), "exp": seconds() + 600,
        "kubernetes.io": { "namespace": "billing", "serviceaccount": { "name": "nightly", "uid": "1" } },
    });
    let (provider, keys, key) = world();
    let token = signed(key, &header.to_string(), &claims.to_string());
    let accepted = verify(&token, provider, keys, LOGIN, NOW).unwrap();
    let mut mapping = provider.mapping.clone();
    mapping.groups = "/kubernetes.io/namespace".parse().unwrap();
    let program = mapping.person(&"k8s".parse().unwrap(), &accepted).unwrap();
    assert!(program.machine && program.groups().eq(["k8s:billing"]), "{program:?}");
    let for_the_cluster = with(claims, "aud", json!(["https://kubernetes.default.svc"]));
    assert_eq!(check(&header, &for_the_cluster, LOGIN), Err(Refusal::Audience));
}

#[test]
fn hostile_headers_are_refused() {
    let jwk = json!({ "kty": "OKP", "crv": "Ed25519", "x": "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo" });
    for (name, value, refusal) in [
        ("alg", json!("none"), Refusal::Algorithm),
        ("alg", json!("None"), Refusal::Algorithm),
        ("alg", json!("HS256"), Refusal::Algorithm),
        ("alg", json!("RS256"), Refusal::UnknownKey),
        ("kid", json!("other"), Refusal::UnknownKey),
        ("kid", json!("../../dev/null"), Refusal::UnknownKey),
        ("kid", json!("k' OR '1'='1"), Refusal::UnknownKey),
        ("kid", json!(7), Refusal::Malformed),
        ("typ", json!("secevent+jwt"), Refusal::Type),
        ("typ", json!("logout+jwt"), Refusal::Type),
        ("typ", json!("dpop+jwt"), Refusal::Type),
        ("jwk", jwk, Refusal::Malformed),
        ("jku", json!("https://evil.example/jwks"), Refusal::Malformed),
        ("x5u", json!("https://evil.example/x"), Refusal::Malformed),
        ("x5c", json!(["AAAA"]), Refusal::Malformed),
        ("crit", json!(["exp"]), Refusal::Malformed),
    ] {
        assert_eq!(
            check(&with(header(), name, value.clone()), &claims(), LOGIN),
            Err(refusal),
            "{name}: {value}"
        );
    }
}

#[test]
fn hostile_claims_are_refused() {
    let soon = seconds();
    for (name, value, refusal) in [
        ("iss", json!("https://evil.example"), Refusal::Issuer),
        ("iss", json!("https://idp.example/"), Refusal::Issuer),
        ("iss", json!([ISSUER]), Refusal::Issuer),
        ("aud", json!("other"), Refusal::Audience),
        ("aud", json!([]), Refusal::Audience),
        ("aud", Value::Null, Refusal::Audience),
        ("azp", json!("another-client"), Refusal::Audience),
        ("exp", json!(soon - 60), Refusal::Expired),
        ("exp", Value::Null, Refusal::Malformed),
        ("exp", json!("never"), Refusal::Malformed),
        ("nbf", json!(soon + 61), Refusal::NotYetValid),
        ("iat", json!(soon + 61), Refusal::NotYetValid),
        ("events", json!({}), Refusal::Type),
        ("cnf", json!({ "jkt": "x" }), Refusal::Bound),
        ("cnf", json!({ "x5t#S256": "x" }), Refusal::Bound),
        ("cnf", json!(7), Refusal::Bound),
    ] {
        assert_eq!(
            check(&header(), &with(claims(), name, value.clone()), LOGIN),
            Err(refusal),
            "{name}: {value}"
        );
    }
    for nonce in [json!("other"), Value::Null] {
        assert_eq!(check(&header(), &with(claims(), "nonce", nonce), ANSWER), Err(Refusal::Nonce));
    }
    let keys = [ClientKey::Certificate([1; 32]), ClientKey::Dpop([1; 32]), ClientKey::Dpop([2; 32])];
    for (member, right) in [("x5t#S256", keys[0]), ("jkt", keys[1])] {
        let bound = with(claims(), "cnf", json!({ member: BASE64URL_NOPAD.encode(&[1; 32]) }));
        for key in keys {
            let checked = check(&header(), &bound, Purpose::Login { bound: Some(key), access_issuer: None });
            assert_eq!(checked.err(), (key != right).then_some(Refusal::Bound), "{member}: {key}");
        }
    }
}

#[test]
fn other_bytes_are_refused() {
    let (provider, keys, key) = world();
    let check = |token: &str| verify(token, provider, keys, LOGIN, NOW).map(drop);
    let good = signed(key, &header().to_string(), &claims().to_string());
    assert_eq!(check(&good), Ok(()));
    let (message, signature) = good.rsplit_once('.').unwrap();
    assert_eq!(check(&format!("{message}.")), Err(Refusal::Signature));
    assert_eq!(
        check(&format!("{message}.{}", signature.replace(['a', 'b', 'c'], "d"))),
        Err(Refusal::Signature)
    );
    let doubled = claims().to_string().replacen('{', "{\"sub\":\"root\",", 1);
    assert_eq!(check(&signed(key, &header().to_string(), &doubled)), Err(Refusal::Malformed));
    let header = header().to_string().replacen('{', "{\"alg\":\"none\",", 1);
    assert!(check(&signed(key, &header, &claims().to_string())).is_err());
    for token in ["", ".", "..", "a.b", "a.b.c", "a.b.c.d.e", "é.é.é"] {
        assert_eq!(check(token), Err(Refusal::Malformed), "{token:?}");
    }
    assert_eq!(check(&"x".repeat(MAX_TOKEN_BYTES + 1)), Err(Refusal::TooLarge));
}

/// The oldest trick: a public key, which everybody has, as the secret of an HMAC.
#[test]
fn a_public_key_is_no_shared_secret() {
    let (provider, keys, key) = world();
    let public = aws_lc_rs::signature::KeyPair::public_key(key).as_ref().to_vec();
    let encoded =
        [BASE64URL_NOPAD.encode(&public).into_bytes(), HEXLOWER.encode(&public).into_bytes(), public];
    for secret in encoded {
        let mut header = Header::new(Algorithm::HS256);
        header.kid = Some("k".into());
        let token = encode(&header, &claims(), &EncodingKey::from_secret(&secret).unwrap()).unwrap();
        assert_eq!(verify(&token, provider, keys, LOGIN, NOW).err(), Some(Refusal::Algorithm));
        let mut careless = provider.clone();
        careless.algorithms.push(Algorithm::HS256);
        assert!(careless.check().is_err(), "nobody can configure it");
        assert_eq!(verify(&token, &careless, keys, LOGIN, NOW).err(), Some(Refusal::UnknownKey));
    }
}

proptest! {
    /// Whatever is combined: a token is accepted exactly if everything about it is right.
    #[test]
    fn a_token_is_accepted_if_everything_is_right(
        issuer in prop::sample::select(vec![ISSUER, "https://evil.example"]),
        audiences in prop::collection::btree_set(prop::sample::select(vec!["aesp", "urn:aesp", "x"]), 0..3),
        party in prop::sample::select(vec![None, Some("aesp"), Some("x")]),
        nonce in prop::sample::select(vec![None, Some("n"), Some("m")]),
        ends in -200_i64..200,
        begins in -200_i64..200,
        answer: bool,
    ) {
        let mut payload = json!({ "iss": issuer, "aud": audiences, "sub": "a", "exp": seconds() + ends, "nbf": seconds() + begins });
        if let Some(party) = party {
            payload["azp"] = json!(party);
        }
        if let Some(nonce) = nonce {
            payload["nonce"] = json!(nonce);
        }
        let for_client = audiences.contains("aesp") && party.map_or(audiences.len() == 1, |party| party == "aesp");
        let right = issuer == ISSUER
            && ends > -60
            && begins <= 60
            && if answer { for_client && nonce == Some("n") } else { for_client || audiences.contains("urn:aesp") };
        let accepted = check(&header(), &payload, if answer { ANSWER } else { LOGIN });
        prop_assert_eq!(accepted.is_ok(), right, "{:?}: {}", accepted, payload);
    }
}
