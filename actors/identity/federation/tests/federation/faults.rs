use std::time::Duration;

use aesp_federation::{Error, Refusal};
use aesp_outbound::Cause;
use aesp_proto::{ErrorCode, TenantId};
use serde_json::Value;
use tokio::time::Instant;

use crate::{TENANT, World, idp, refusal};

#[tokio::test]
async fn keys_are_followed_and_kept_while_the_provider_is_unavailable() {
    let Some(mut world) = World::new().await else { return };
    let first = world.idp.program_token("svc").await.unwrap();
    world.federation.token(TENANT, &first, None, None).await.unwrap();
    world.idp.control("/__rotate", &Value::Null).await.unwrap();
    let second = world.idp.program_token("svc").await.unwrap();
    // For a second after the last reading nobody asks again, whatever keys unauthenticated clients make up.
    let until = Instant::now() + Duration::from_secs(5);
    while let Err(error) = world.federation.token(TENANT, &second, None, None).await {
        assert!(matches!(error, Error::Refused(Refusal::UnknownKey)) && Instant::now() < until, "{error:?}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    assert_eq!(refusal(world.federation.token(TENANT, &first, None, None).await), Refusal::UnknownKey);

    world.idp.kill().await.unwrap();
    world.federation.token(TENANT, &second, None, None).await.unwrap();
    let new = world.federation.begin_device(TENANT, None).await.map(drop).unwrap_err();
    assert!(
        matches!(&new, Error::Unavailable { failure, .. } if failure.cause == Cause::Unreachable),
        "{new:?}"
    );
    let public_error = aesp_proto::Error::from(new);
    assert_eq!(public_error.code(), ErrorCode::ServiceUnavailable);
    assert!(public_error.retry_delay().is_some() && public_error.remediation().is_some());
}

#[tokio::test]
async fn a_provider_that_lies_lets_nobody_in() {
    let Some(world) = World::new().await else { return };
    let token = world.idp.program_token("svc").await.unwrap();
    for lie in ["issuer", "huge", "garbage", "away"] {
        world.idp.control(&format!("/__lie?what={lie}"), &Value::Null).await.unwrap();
        let problem = world.federation.test(TENANT, &idp()).await;
        assert!(matches!(problem, Err(Error::Unavailable { .. })), "{lie}: {problem:?}");
        let refused = world.federation.token(TENANT, &token, None, None).await;
        assert!(matches!(refused, Err(Error::Unavailable { .. })), "{lie}: {refused:?}");
    }
    world.idp.control("/__lie", &Value::Null).await.unwrap();
    let found = world.federation.test(TENANT, &idp()).await.unwrap();
    assert!(found.browser && found.device && found.introspection && found.keys == 2);
}

#[tokio::test]
async fn other_tenants_and_audiences_are_refused() {
    let Some(world) = World::with(|provider| provider.audiences.clear()).await else { return };
    let token = world.idp.program_token("svc").await.unwrap();
    assert_eq!(refusal(world.federation.token(TENANT, &token, None, None).await), Refusal::Audience);
    let unknown_tenant = TenantId::from_bytes([9; 16]);
    let nowhere = world.federation.token(unknown_tenant, &token, None, None).await;
    assert!(matches!(nowhere, Err(Error::Unknown)), "{nowhere:?}");
}

#[tokio::test]
async fn another_issuer_is_refused() {
    let Some(world) = World::with(|provider| provider.issuer = "https://other.example".into()).await else {
        return;
    };
    let token = world.idp.program_token("svc").await.unwrap();
    assert_eq!(refusal(world.federation.token(TENANT, &token, None, None).await), Refusal::Issuer);
}

#[tokio::test]
async fn a_secret_that_the_provider_does_not_know_is_found_out() {
    let Some(world) = World::with(|provider| provider.client_id = "nobody".into()).await else { return };
    let problem = world.federation.test(TENANT, &idp()).await.unwrap_err();
    assert!(matches!(problem, Error::Unavailable { failure, .. } if failure.why.contains("invalid_client")));
}
