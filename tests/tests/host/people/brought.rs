//! What a provider's token is worth when somebody brings it.

use aesp_proto::{Clock, SystemClock};
use aws_lc_rs::digest::{SHA256, digest};
use data_encoding::BASE64URL_NOPAD;

use super::*;

async fn trusting() -> (World, OidcProvider) {
    let world = World::new().await.unwrap();
    let idp = OidcProvider::start().await.unwrap();
    trust(&world.administrator, &world.acme, &world.host, &idp).await.unwrap();
    (world, idp)
}

/// Returns a token that was made so many seconds ago and has a hundred left.
pub(crate) async fn token(idp: &OidcProvider, age: i64, mut claims: Value) -> String {
    let now = SystemClock.now().0 / 1_000;
    claims["iat"] = json!(now - age);
    claims["exp"] = json!(now + 100);
    let http = reqwest::Client::builder().no_proxy().build().unwrap();
    let signed = http.post(format!("{}/__sign", idp.issuer())).body(claims.to_string()).send().await;
    signed.unwrap().text().await.unwrap()
}

pub(crate) async fn bring(client: &Client, token: &str) -> Result<v1::TokenResponse, aesp_sdk::Error> {
    let method = Some(Method::OauthToken(token.into()));
    let request = v1::AuthenticateUserRequest { tenant_id: "acme".into(), method, ..Default::default() };
    let answer = client.authentication().authenticate_user(request).await;
    answer.map(tonic::Response::into_inner).map_err(|status| aesp_sdk::Error::from_status(&status))
}

pub(super) async fn who(host: &Host, token: &str) -> anyhow::Result<v1::WhoAmIResponse> {
    Ok(with(host, token).authentication().who_am_i(v1::WhoAmIRequest {}).await?.into_inner())
}

#[tokio::test]
async fn an_older_token_undoes_nothing_and_a_logout_counts_once() {
    if !there() {
        return;
    }
    let (world, idp) = trusting().await;
    let client = world.host.client(Credentials::Anonymous).unwrap();
    let is_void = async |token: &str| refused(bring(&client, token).await, &[ErrorCode::InvalidCredentials]);
    let member = token(&idp, 500, json!({ "sub": "ann", "groups": ["eng"] })).await;
    bring(&client, &member).await.unwrap();
    bring(&client, &token(&idp, 300, json!({ "sub": "ann" })).await).await.unwrap();
    is_void(&member).await;
    bring(&client, &token(&idp, 400, json!({ "sub": "ann" })).await).await.expect("it says the same");

    // Bob has never been here.
    for person in ["ann", "bob"] {
        let events = json!({ "http://schemas.openid.net/event/backchannel-logout": {} });
        let logout_token = token(&idp, 200, json!({ "sub": person, "jti": person, "events": events })).await;
        let logout =
            v1::EndProviderLoginRequest { tenant_id: "acme".into(), provider: "idp".into(), logout_token };
        client.authentication().end_provider_login(logout.clone()).await.unwrap();
        is_void(&token(&idp, 250, json!({ "sub": person })).await).await;

        let newer = token(&idp, 100, json!({ "sub": person })).await;
        let back = bring(&client, &newer).await.unwrap();
        client.authentication().end_provider_login(logout).await.unwrap_err();
        who(&world.host, &back.access_token).await.unwrap();
    }

    let revoker = own::account_that_may(&world, "authentication.revoke").await;
    let revoke = v1::RevokeTokenRequest { token: String::new(), principal_id: "ann".into() };
    revoker.authentication().revoke_token(revoke).await.unwrap();
    is_void(&token(&idp, 50, json!({ "sub": "ann" })).await).await;
}

#[tokio::test]
async fn a_login_is_worth_no_more_than_its_token_and_its_issuer_say() {
    if !there() {
        return;
    }
    let (world, idp) = trusting().await;
    let client = world.host.client(Credentials::Anonymous).unwrap();
    let brought = token(&idp, 0, json!({ "sub": "ann" })).await;
    let ann = bring(&client, &brought).await.unwrap();
    let refresh = v1::RefreshTokenRequest { refresh_token: ann.refresh_token };
    let next = client.authentication().refresh_token(refresh).await.unwrap().into_inner();
    assert!(ann.expires_in_seconds.max(next.expires_in_seconds) <= 161, "the token's time and the leeway");
    assert_eq!(who(&world.host, &ann.access_token).await.unwrap().authenticated_at_ms, 0);

    let other = OidcProvider::start().await.unwrap();
    let provider = Some(v1::IdentityProvider {
        name: "other".into(),
        issuer: other.issuer(),
        client_id: "aesp".into(),
        session_seconds: 60,
        ..Default::default()
    });
    let request = v1::PutIdentityProviderRequest { tenant_id: world.acme.id().into(), provider };
    world.administrator.identity_providers().put_identity_provider(request).await.unwrap();
    let namesake = token(&other, 0, json!({ "sub": "ann", "preferred_username": "anna" })).await;
    let namesake = bring(&client, &namesake).await.unwrap();
    assert_ne!(namesake.principal_id, ann.principal_id);
    assert!(namesake.expires_in_seconds <= 60);
    let forged = token(&other, 0, json!({ "sub": "ann", "iss": idp.issuer() })).await;
    refused(bring(&client, &forged).await, &[ErrorCode::InvalidCredentials]);

    let exchange = browser(&world.host)
        .post(format!("https://localhost:{}/oauth/token", world.host.https().port()))
        .basic_auth("assistant", Some(&world.agent.api_key))
        .body(format!("grant_type=urn:ietf:params:oauth:grant-type:token-exchange&subject_token={brought}"));
    let both: Value = exchange.send().await.unwrap().json().await.unwrap();
    assert!(both["expires_in"].as_u64().is_some_and(|seconds| seconds <= 161), "{both}");
    let both = who(&world.host, both["access_token"].as_str().unwrap()).await.unwrap();
    assert_eq!([both.principal.unwrap().name, both.on_behalf_of.unwrap().name], ["assistant", "ann"]);
}

#[tokio::test]
async fn a_token_that_is_bound_to_a_certificate_buys_only_such_tokens() {
    if !there() {
        return;
    }
    let (world, idp) = trusting().await;
    let own = world.host.issue("own").await.unwrap();
    let other = world.host.issue("other").await.unwrap();
    let over = |certificate: Option<&aesp_tests::Certificate>, credentials: Credentials| {
        let builder = Client::builder(world.host.tls(certificate).unwrap());
        builder.endpoint(world.host.endpoint()).credentials(credentials).build().unwrap()
    };
    let der = CertificateDer::from_pem_file(&own.certificate).unwrap();
    let cnf = json!({ "x5t#S256": BASE64URL_NOPAD.encode(digest(&SHA256, &der).as_ref()) });
    let bound = token(&idp, 0, json!({ "sub": "ann", "groups": ["eng"], "cnf": cnf })).await;
    let holder = over(Some(&own), Credentials::Anonymous);
    let tokens = bring(&holder, &bound).await.unwrap();
    let refresh = v1::RefreshTokenRequest { refresh_token: tokens.refresh_token };
    for (certificate, is_good) in [(None, false), (Some(&other), false), (Some(&own), true)] {
        let client = over(certificate, Credentials::Anonymous);
        assert_eq!(bring(&client, &bound).await.is_ok(), is_good);
        assert_eq!(client.authentication().refresh_token(refresh.clone()).await.is_ok(), is_good);
        let client = over(certificate, Credentials::Token(tokens.access_token.as_str().into()));
        assert_eq!(client.session(HOUR).await.is_ok(), is_good);
    }

    let free = bring(&holder, &token(&idp, 0, json!({ "sub": "bob" })).await).await.unwrap();
    let refresh = v1::RefreshTokenRequest { refresh_token: free.refresh_token };
    let next = holder.authentication().refresh_token(refresh).await.unwrap().into_inner();
    who(&world.host, &next.access_token).await.expect("a certificate alone binds nothing");
}
