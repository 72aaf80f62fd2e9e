//! Tokens as the vendors document them, signed by the real provider, under the presets of the command line.

use super::{
    brought::{bring, token, who},
    *,
};

fn provider(world: &World, arguments: &[&str]) -> tokio::process::Command {
    aesp_for(world, &[&["identity", "provider"], arguments].concat())
}

async fn add(world: &World, issuer: &str, options: &str) {
    let arguments: Vec<&str> =
        ["add", "idp", "--issuer", issuer].into_iter().chain(options.split(' ')).collect();
    json_of(provider(world, &arguments)).await.unwrap();
}

/// Logs in by a token, and returns as whom.
async fn principal(world: &World, idp: &OidcProvider, claims: Value) -> v1::Principal {
    let client = world.host.client(Credentials::Anonymous).unwrap();
    let login = bring(&client, &token(idp, 0, claims.clone()).await).await;
    let login = login.unwrap_or_else(|error| panic!("{claims}: {error:?}"));
    who(&world.host, &login.access_token).await.unwrap().principal.unwrap()
}

#[tokio::test]
async fn under_its_preset_a_users_id_token_and_access_token_are_one_user() {
    if !there() {
        return;
    }
    let world = World::new().await.unwrap();
    let idp = OidcProvider::start().await.unwrap();
    let cases = [
        (
            "entra",
            "o'brien_corp.example#EXT#@acme.example",
            json!({ "sub": "pairwise-1", "oid": "e1", "groups": ["eng"] }),
            json!({ "aud": "app", "azp": "cli", "scp": "use", "sub": "pairwise-2", "oid": "e1", "groups": ["eng"] }),
        ),
        (
            "okta --audience api://default",
            "Jörg@acme.example",
            json!({ "sub": "00u1", "groups": ["eng"] }),
            json!({ "aud": "api://default", "sub": "Jörg@acme.example", "uid": "00u1", "cid": "app", "scp": ["openid"] }),
        ),
        (
            "keycloak",
            "ann+kc@acme.example",
            json!({ "sub": "k1" }),
            json!({ "aud": ["app", "account"], "azp": "cli", "scope": "openid", "sub": "k1", "realm_access": { "roles": ["eng"] } }),
        ),
        (
            "cognito",
            "cog@acme.example",
            json!({ "sub": "c1", "token_use": "id", "cognito:groups": ["eng"] }),
            json!({ "aud": null, "client_id": "app", "token_use": "access", "sub": "c1", "username": "c1", "cognito:groups": ["eng"] }),
        ),
        (
            "adfs --audience urn:aesp",
            "fs@acme.example",
            json!({ "sub": "pairwise-3", "upn": "fs@acme.example", "group": "eng" }),
            json!({ "aud": "urn:aesp", "upn": "fs@acme.example", "appid": "app", "auth_time": "2026-01-01T00:00:00.000Z" }),
        ),
    ];
    for (preset, name, mut id_token, access_token) in cases {
        add(&world, &idp.issuer(), &format!("--replace --client-id app --preset {preset}")).await;
        id_token["aud"] = json!("app");
        id_token["preferred_username"] = json!(name);
        id_token["email"] = json!(name);
        let first = principal(&world, &idp, id_token).await;
        let second = principal(&world, &idp, access_token).await;
        assert_eq!((&first.principal_id, &first.name), (&second.principal_id, &second.name), "{preset}");
        assert_eq!(second.persons[0].groups, ["idp:eng"], "{preset}");
        let found = json_of(aesp_for(&world, &["account", "show", name])).await.unwrap();
        assert!(found.to_string().contains(&first.principal_id), "{name}: {found}");
    }
}

#[tokio::test]
async fn public_issuers_need_a_condition_and_programs_are_service_accounts() {
    if !there() {
        return;
    }
    let world = World::new().await.unwrap();
    let idp = OidcProvider::start().await.unwrap();
    for (preset, expected) in [
        ("google", "--require hd="),
        ("github-actions", "--require repository_owner_id="),
        ("okta", "--issuer"),
    ] {
        let said = crate::support::fails(provider(
            &world,
            &["add", "idp", "--client-id", "app", "--preset", preset],
        ))
        .await;
        assert!(said.contains(expected), "{said}");
    }
    for (options, claims, group) in [
        (
            "--preset github-actions --require repository_owner=acme",
            json!({ "aud": "aesp", "sub": "repo:acme/app:ref:refs/heads/main", "repository": "acme/app", "repository_owner": "acme", "job_workflow_ref": "w" }),
            "idp:acme/app",
        ),
        (
            "--replace --preset kubernetes",
            json!({ "aud": ["aesp", "other"], "sub": "system:serviceaccount:prod:agent", "kubernetes.io": { "namespace": "prod" } }),
            "idp:prod",
        ),
    ] {
        add(&world, &idp.issuer(), options).await;
        let program = principal(&world, &idp, claims).await;
        assert_eq!(program.r#type(), v1::PrincipalType::ServiceAccount, "{options}");
        assert_eq!(program.persons[0].groups, [group]);
    }
    let auth0 =
        ["add", "auth0", "--preset", "auth0", "--issuer", "https://acme.auth0.example", "--client-id", "app"];
    assert_eq!(json_of(provider(&world, &auth0)).await.unwrap()["issuer"], "https://acme.auth0.example/");
}

#[tokio::test]
async fn a_preset_over_a_stored_provider_keeps_what_the_operator_chose() {
    let world = World::new().await.unwrap();
    let add = async |options: &str| {
        let line = format!("add idp --issuer https://idp.example {options}");
        json_of(provider(&world, &line.split(' ').collect::<Vec<_>>())).await.unwrap()
    };
    add("--client-id app").await;
    let over_defaults = add("--preset adfs").await;
    assert_eq!(over_defaults, add("--replace --client-id app --preset adfs").await);

    add("--replace --client-id app --preset cognito --groups-claim teams --require hd=acme.example").await;
    let changed = add("--preset cognito --client-id new").await;
    assert_eq!(changed["groups_claim"], "teams");
    assert_eq!(changed["required"][0]["claim"], "hd");
    assert_eq!(changed["audiences"], json!(["new"]));
}

#[tokio::test]
async fn who_was_known_by_sub_stays_that_user_under_another_subject_claim() {
    if !there() {
        return;
    }
    let world = World::new().await.unwrap();
    let idp = OidcProvider::start().await.unwrap();
    let ann = json!({ "aud": "app", "sub": "pairwise", "oid": "e1", "preferred_username": "ann" });
    add(&world, &idp.issuer(), "--client-id app").await;
    let before = principal(&world, &idp, ann.clone()).await;
    add(&world, &idp.issuer(), "--client-id app --preset entra").await;
    assert_eq!(principal(&world, &idp, ann).await.principal_id, before.principal_id);
    let eve = json!({ "aud": "app", "sub": "pairwise", "oid": "e2", "preferred_username": "eve" });
    assert_ne!(principal(&world, &idp, eve).await.principal_id, before.principal_id);
}

#[tokio::test]
async fn a_refused_token_is_explained_and_its_cause_is_in_the_tenants_log() {
    if !there() {
        return;
    }
    let world = World::new().await.unwrap();
    let idp = OidcProvider::start().await.unwrap();
    add(&world, &idp.issuer(), "--client-id app --require hd=acme.example").await;
    let explain = async |token: &str| {
        let output = provider(&world, &["test", "idp", "--token", token]).output().await.unwrap();
        let answer: Value = serde_json::from_slice(&output.stdout).unwrap();
        let steps = answer["steps"].as_array().unwrap().iter();
        let failed: Vec<_> =
            steps.filter(|step| step["passed"] != true).map(|step| step["step"].clone()).collect();
        assert_eq!(output.status.success(), failed.is_empty(), "{answer}");
        (failed, answer.to_string())
    };
    let own =
        provider(&world, &["test", "idp", "--token", world.host.administrator_key()]).output().await.unwrap();
    assert_eq!(
        serde_json::from_slice::<Value>(&own.stdout).unwrap()["steps"],
        json!([]),
        "an API key is the caller's"
    );
    let astray = token(&idp, 0, json!({ "aud": "another", "sub": "ann", "hd": "else.example" })).await;
    let (failed, said) = explain(&astray).await;
    assert!(
        failed == ["audience", "required"] && said.contains("another") && said.contains("acme.example"),
        "{said}"
    );
    assert_eq!(explain("nonsense").await.0, ["format"]);
    let good =
        token(&idp, 0, json!({ "aud": "app", "sub": "ann", "hd": "acme.example", "groups": ["eng"] })).await;
    let (failed, said) = explain(&format!("Bearer {good}\n")).await;
    assert!(failed.is_empty() && said.contains("idp:eng") && said.contains("ann is created"), "{said}");
    crate::support::fails(aesp_for(&world, &["account", "show", "ann"])).await;

    let client = world.host.client(Credentials::Anonymous).unwrap();
    bring(&client, &good).await.unwrap();
    json_of(aesp_for(&world, &["account", "revoke", "ann"])).await.unwrap();
    let newer =
        token(&idp, -1, json!({ "aud": "app", "sub": "ann", "hd": "acme.example", "groups": ["eng"] })).await;
    assert_eq!(explain(&newer).await.0, ["account"]);
    let advice = refused(bring(&client, &newer).await, &[ErrorCode::InvalidCredentials]);
    assert!(!format!("{advice:?}").contains("API key"), "{advice:?}");
    refused(bring(&client, &astray).await, &[ErrorCode::InvalidCredentials]);
    until("the causes are on record", async || {
        let log = json_of(aesp_for(&world, &["audit", "query"])).await?.to_string();
        let has = |cause: &str| log.contains(&format!("\"reason\":\"{cause}\""));
        ensure!(has("audience") && has("principal_revoked"), "{log}");
        Ok(())
    })
    .await
    .unwrap();
}
