//! Accounts, their keys and sessions, when they began before a setting or are exempt from it.

use aesp_sdk::{Credentials, v1};
use aesp_tests::{World, platform};
use tokio::time::Instant;

use crate::{compliance::Operator, support::fails};

#[tokio::test]
async fn tokens_sessions_and_keys_from_before_a_change_fail_their_checks_until_they_end() {
    let world = World::new().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    let batch = platform::create_tenant(&world.administrator, "batch").await.unwrap();
    let nightly = batch.account("nightly", &["agent"]).await.unwrap();
    let key_was_issued = Instant::now();

    let mut session = world.session().await.unwrap();
    operator.turn_on("session-lifetime", "sessions.max_lifetime_seconds").await;
    let remedy = operator.failing("session-lifetime", &format!("{}: 30d", session.id())).await;
    session.renew().await.unwrap();
    let ann = world.acme.account("ann", &["tenant-admin"]).await.unwrap();
    operator.with_key(&ann.api_key).run(&remedy.command(0, &[("SESSION", session.id())])).await;
    assert!(session.renew().await.is_err());
    operator.passing("session-lifetime").await;

    operator.run("compliance limit login-idle-timeout 15m").await;
    for (id, setting) in [("token-lifetime", "access tokens"), ("login-idle-timeout", "logins.idle_seconds")]
    {
        let account = world.acme.account(id, &["agent"]).await.unwrap();
        operator.run("tenant config set tokens.lifetime_seconds 3600").await;
        let mut authentication = world.host.client(Credentials::Anonymous).unwrap().authentication();
        let login = v1::AuthenticateServiceAccountRequest { api_key: account.api_key };
        let token =
            authentication.authenticate_service_account(login).await.unwrap().into_inner().access_token;
        let holder = operator.with_key(&token);
        operator.turn_on(id, setting).await;
        let remedy = operator.failing(id, &format!("an older token of {id}: 1h")).await;
        holder.run("whoami").await;
        operator.run(&remedy.command(0, &[("ACCOUNT", id)])).await;
        fails(holder.command("whoami")).await;
        operator.passing(id).await;
    }

    // A new key stays younger than this limit for as long as all of the above took.
    let operator = Operator::of(&world.host, "batch");
    let old_key = operator.with_key(&nightly.api_key);
    operator.run(&format!("compliance limit api-key-age {}ms", key_was_issued.elapsed().as_millis())).await;
    operator.run("account rotate-key nightly --overlap 1d").await;
    let remedy = operator.failing("api-key-age", "replaced key of nightly").await;
    old_key.run("whoami").await;
    operator.run(&remedy.command(0, &[("ACCOUNT", "nightly")])).await;
    fails(old_key.command("whoami")).await;
    operator.passing("api-key-age").await;
}

#[tokio::test]
async fn an_endless_exemption_excuses_no_account() {
    let world = World::new().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    let assistant = operator.with_key(&world.agent.api_key);
    operator.turn_on("unused-accounts-disabled", "accounts.disable_unused_days").await;
    operator.passing("unused-accounts-disabled").await;
    operator.run("account exempt assistant --reason seasonal").await;
    let remedy = operator.failing("unused-accounts-disabled", "assistant: exempt for more than").await;
    let exempt = operator.run(&remedy.command(0, &[("ACCOUNT", "assistant")])).await;
    assert_eq!(exempt["exempt_because"], "", "{exempt}");
    operator.passing("unused-accounts-disabled").await;

    operator.run("compliance limit unused-accounts 1ms").await;
    operator.run("account exempt assistant --reason seasonal --for 365d").await;
    operator.passing("unused-accounts").await;
    operator.run("account exempt assistant --reason seasonal --for 3650d").await;
    assistant.run("whoami").await;
    let remedy = operator.failing("unused-accounts", "assistant: unused").await;
    operator.run(&remedy.command(0, &[("ACCOUNT", "assistant")])).await;
    fails(assistant.command("whoami")).await;
    operator.passing("unused-accounts").await;
}
