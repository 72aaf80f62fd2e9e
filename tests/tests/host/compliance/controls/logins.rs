//! Second factors and single sign-on, when somebody has a way around them.

use aesp_sdk::Credentials;
use aesp_tests::{World, oidc::OidcProvider};
use serde_json::json;

use crate::{
    compliance::Operator,
    people::{
        brought::{bring, token},
        own::code,
        there,
    },
    support::fails,
};

const CHANGE: &str = "tenant config set budget.state WARNING";

/// The tests' operator has only a key, so this is the best that a tenant's check of second factors can show.
async fn only_operators_are_in_doubt(operator: &Operator<'_>, id: &str) {
    operator.showing(id, "not_assessed", "the platform's operators can administer").await;
}

#[tokio::test]
async fn an_administrator_by_another_role_needs_a_second_factor_and_a_person_owns_each_account() {
    let world = World::new().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    let remedy = operator.failing("mfa-required", "logins.mfa").await;
    assert_eq!(remedy.command(0, &[]), "account enroll-codes");
    operator.run(&remedy.command(2, &[])).await;
    only_operators_are_in_doubt(&operator, "mfa-required").await;
    operator.run("role create ops --inherits agent --grant config.*=*").await;
    let olga = world.acme.account("olga", &["ops"]).await.unwrap();
    let olga = operator.with_key(&olga.api_key);
    olga.run(CHANGE).await;
    let enrolment = operator.failing("admin-mfa", "olga: not enrolled").await;
    let remedy = operator.failing("mfa-required", "olga: administers by role ops").await;
    operator.run(&remedy.command(0, &[("ACCOUNT", "olga")])).await;
    olga.is_refused(CHANGE, "MFA_REQUIRED").await;
    only_operators_are_in_doubt(&operator, "mfa-required").await;

    operator.run("account update olga --owner assistant").await;
    operator.run("account update assistant --owner olga").await;
    operator.showing("account-owners", "not_assessed", "no person is known").await;

    let secret = olga.run(&enrolment.command(0, &[])).await["secret"].as_str().unwrap().to_owned();
    olga.run(&enrolment.command(1, &[("CODE", code(&secret, 0).as_str())])).await;
    fails(olga.command("whoami")).await;
    only_operators_are_in_doubt(&operator, "admin-mfa").await;

    operator.passing("account-owners").await;
    operator.run("account update assistant --owner assistant").await;
    let remedy = operator.failing("account-owners", "assistant: no other active account").await;
    let owned = operator.run(&remedy.command(0, &[("ACCOUNT", "assistant"), ("OWNER", "olga")])).await;
    assert_eq!(owned["owner_principal_id"], operator.run("account show olga").await["principal_id"]);
    operator.passing("account-owners").await;
}

#[tokio::test]
async fn a_provider_counts_once_people_use_it_with_a_second_factor_and_without_keys() {
    if !there() {
        return;
    }
    let world = World::new().await.unwrap();
    let idp = OidcProvider::start().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    let remedy = operator.failing("single-sign-on", "no provider").await;
    operator
        .run(&remedy.command(0, &[("NAME", "idp"), ("URL", idp.issuer().as_str()), ("CLIENT", "aesp")]))
        .await;
    operator.showing("single-sign-on", "not_assessed", "nobody has logged in").await;

    operator.run("role assign tenant-admin --group idp:admins").await;
    let client = world.host.client(Credentials::Anonymous).unwrap();
    let log_in = async |methods: &[&str]| {
        let claims = json!({ "sub": "dana", "groups": ["admins"], "amr": methods });
        bring(&client, &token(&idp, 0, claims).await).await.unwrap()
    };
    log_in(&["pwd", "otp"]).await;
    operator.passing("single-sign-on").await;
    only_operators_are_in_doubt(&operator, "admin-mfa").await;

    let ann = world.acme.account("ann", &["tenant-admin"]).await.unwrap();
    let ann = operator.with_key(&ann.api_key);
    ann.run("role list").await;
    let remedy = operator.failing("single-sign-on", "ann: is a local account").await;
    operator.run(&remedy.command(0, &[("ACCOUNT", "ann")])).await;
    fails(ann.command("role list")).await;
    operator.passing("single-sign-on").await;

    let key = operator.run("account rotate-key dana -y").await;
    let by_key = operator.with_key(key["api_key"].as_str().unwrap());
    by_key.run("role list").await;
    operator.failing("single-sign-on", "dana: has logged in with an API key").await;
    operator.run("account rotate-key dana --overlap 1s -y").await;
    let remedy = operator.failing("single-sign-on", "dana: has a login by a former API key").await;
    operator.run(&format!("{} -y", remedy.command(0, &[("ACCOUNT", "dana")]))).await;
    operator.passing("single-sign-on").await;
    let account = operator.run("account show dana").await;
    let unused = account["api_keys"][0]["key_id"].as_str().unwrap();
    operator.run(&format!("account revoke-key dana {unused} -y")).await;

    let weak = log_in(&["pwd"]).await.access_token;
    let dana = operator.with_key(&weak);
    dana.run("role list").await;
    let remedy = operator.failing("admin-mfa", "the last login was without a second factor").await;
    operator.run(&remedy.command(0, &[])).await;
    dana.is_refused("role list", "MFA_REQUIRED").await;
    only_operators_are_in_doubt(&operator, "admin-mfa").await;
}
