mod oauth;
mod rest;

use std::collections::HashMap;

use aesp_proto::{ErrorCode, TenantId, Timestamp, v1};
use aesp_storage::Store;

use crate::{
    Change, Error, Isolation, Server, Servers, assignment, condition, delete, restart,
    secret_text::is_secret_name,
};

const ACME: TenantId = TenantId::from_bytes([1; 16]);
const URL: &str = "https://tools.example/mcp";
const CA: &str = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n";

struct World(Store);

impl World {
    async fn new() -> Self {
        let store = Store::for_tests();
        store.run(|tx| Box::pin(tx.create_tenant_keys(ACME))).await.unwrap();
        Self(store)
    }

    async fn store(&self, change: Change) -> Result<Server, Error> {
        let change = &change;
        let stored = self.0.run_borrowing(|tx| {
            Box::pin(async move {
                let plan = change.plan(tx, ACME, &Servers::default()).await?;
                plan.store(tx, ACME, Timestamp(1)).await
            })
        });
        stored.await
    }

    async fn create(
        &self,
        name: &str,
        definition: v1::ServerDefinition,
        secrets: &[(&str, &str)],
    ) -> Result<Server, Error> {
        let request = v1::CreateServerRequest {
            name: name.into(),
            definition: Some(definition),
            secrets: map(secrets),
            ..Default::default()
        };
        self.store(request.into()).await
    }

    async fn update(
        &self,
        name: &str,
        definition: Option<v1::ServerDefinition>,
        secrets: &[(&str, &str)],
    ) -> Result<Server, Error> {
        let request = v1::UpdateServerRequest {
            name: name.into(),
            definition,
            secrets: map(secrets),
            ..Default::default()
        };
        self.store(request.into()).await
    }

    async fn secrets(&self, name: &'static str) -> HashMap<String, String> {
        self.0.run(move |tx| Box::pin(assignment(tx, ACME, name))).await.unwrap().unwrap().secrets
    }

    async fn follow(&self, last: &Servers) -> Servers {
        self.0.run_borrowing(|tx| Box::pin(last.current(tx, ACME))).await.unwrap()
    }
}

fn map(pairs: &[(&str, &str)]) -> HashMap<String, String> {
    pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
}

fn remote(url: &str) -> v1::ServerDefinition {
    let remote = Some(v1::RemoteServer { url: url.into(), ..Default::default() });
    v1::ServerDefinition { remote, ..Default::default() }
}

fn program(command: &[&str]) -> v1::ServerDefinition {
    let command = command.iter().map(|word| (*word).to_owned()).collect();
    let program = Some(v1::ProgramServer { command, ..Default::default() });
    v1::ServerDefinition { program, ..Default::default() }
}

fn edited(
    mut definition: v1::ServerDefinition,
    edit: impl FnOnce(&mut v1::ServerDefinition),
) -> v1::ServerDefinition {
    edit(&mut definition);
    definition
}

fn with_header(name: &str, value: &str) -> v1::ServerDefinition {
    edited(remote(URL), |it| it.remote.as_mut().unwrap().headers = map(&[(name, value)]))
}

fn with_ca(url: &str, pem: &str) -> v1::ServerDefinition {
    edited(remote(url), |it| it.remote.as_mut().unwrap().ca_pem = pem.into())
}

fn with_variable(name: &str, value: &str) -> v1::ServerDefinition {
    edited(program(&["serve"]), |it| it.program.as_mut().unwrap().env = map(&[(name, value)]))
}

#[test]
fn only_the_last_word_makes_a_name_secret() {
    for name in
        ["GITHUB_TOKEN", "apiKey", "X-API-Key", "PGPASSWORD", "Authorization", "--api-key", "APIKEY", "sig"]
    {
        assert!(is_secret_name(name), "{name}");
    }
    for name in [
        "TOKEN_FILE",
        "MAX_TOKENS",
        "GIT_AUTHOR",
        "MONKEY",
        "AWS_ACCESS_KEY_ID",
        "SSH_AUTH_SOCK",
        "BYPASS",
        "",
    ] {
        assert!(!is_secret_name(name), "{name}");
    }
}

#[tokio::test]
async fn a_secret_that_could_be_read_back_is_refused_and_not_quoted() {
    let world = World::new().await;
    for definition in [
        remote("https://bob:canary@tools.example/mcp"),
        remote("https://canary@tools.example/mcp"),
        remote("https://tools.example/mcp?profile=a&apiKey=canary"),
        remote(concat!("https://tools.example/canary/AKIA", "Q7RZ4M2WJ5TXB3LD")),
        with_header("Authorization", "Bearer canary"),
        with_header("X-Upstream", "Bearer canary"),
        with_header("Authorization: Bearer canary", "x"),
        with_variable("GITHUB_TOKEN", "canary"),
        with_variable("DATABASE_URL", "postgres://app:canary@db/app"),
        program(&["serve", "--api-key", "canary"]),
        program(&["serve", "--token=canary"]),
        program(&["serve", "--header", "Authorization: Basic canary"]),
        program(&["docker", "run", "--env=API_KEY=canary", "image"]),
        program(&["serve", "postgres://app:canary@db/app"]),
    ] {
        let refused = aesp_proto::Error::from(world.create("x", definition.clone(), &[]).await.unwrap_err());
        assert_eq!(refused.code(), ErrorCode::InvalidRequest, "{definition:?}");
        assert!(refused.remediation().is_some() && !format!("{refused:?}").contains("canary"), "{refused:?}");
    }
}

#[tokio::test]
async fn ordinary_definitions_are_stored_as_written() {
    let world = World::new().await;
    let key: &[(&str, &str)] = &[("API_KEY", "canary")];
    let cases = [
        (remote("https://tools.example/mcp?api_key=${API_KEY}&page=2"), key),
        (remote("https://bob:${API_KEY}@tools.example/s/${API_KEY}/mcp"), key),
        (remote("http://tools.team.svc:8080/mcp"), &[]),
        (with_ca(URL, CA), key),
        (with_header("X-MCP-Toolsets", "repos,issues"), &[]),
        (with_variable("GOOGLE_APPLICATION_CREDENTIALS", "/run/google.json"), &[]),
        (with_variable("REQUIRE_AUTH", "false"), key),
        (program(&["npx", "-y", "@scope/server@1.2", "--api-key", "${API_KEY}", "--no-auth", "data"]), key),
        (program(&["docker", "run", "-e", "API_KEY", "example/auth:latest"]), key),
        (program(&["sh", "-c", "exec serve ${HOME} ${1:-x}"]), &[]),
        (program(&["serve", "postgres://app:${API_KEY}@db/app"]), key),
        (v1::ServerDefinition::default(), &[]),
    ];
    for (number, (definition, secrets)) in cases.into_iter().enumerate() {
        let stored = world.create(&format!("s{number}"), definition.clone(), secrets).await;
        let stored = stored.unwrap_or_else(|error| panic!("{definition:?}: {error}"));
        assert_eq!(stored.isolation, Isolation::User);
        assert_eq!(stored.definition(), edited(definition, |it| it.set_isolation(v1::ServerIsolation::User)));
        assert!(!format!("{stored:?}").contains("canary"));
    }
}

#[tokio::test]
async fn a_definition_that_can_not_work_is_refused_with_its_cause() {
    let world = World::new().await;
    let key: &[(&str, &str)] = &[("KEY", "value")];
    let in_file = v1::ServerDefinition::default;
    let cases = [
        (edited(remote(URL), |it| it.program = program(&["x"]).program), key, "either a URL or a command"),
        (remote("tools.example/mcp"), key, "malformed"),
        (remote("ftp://tools.example"), key, "https://"),
        (remote("https://${KEY}.example/mcp"), key, "host"),
        (remote("https://tools.example/${OTHER}"), key, "no such secret"),
        (with_ca(URL, "/etc/ca.pem"), key, "no certificate"),
        (with_ca("http://tools.example", CA), key, "no effect"),
        (with_header("Host", "other.example"), key, "itself"),
        (with_header("key", "true"), key, "twice"),
        (with_header("X-Team", "a ${KEY}"), key, "only in a URL or an argument"),
        (remote(URL), &[("KEY", "a\nb")], "line break"),
        (remote(URL), &[("KEY", "")], "empty"),
        (program(&[]), key, "no program"),
        (program(&["serve", "${API_TOKEN}"]), key, "no such secret"),
        (edited(program(&["serve", "${KEY}"]), |it| it.credential_in = "KEY".into()), key, "shared value"),
        (edited(program(&["serve"]), |it| it.credential_in = "key".into()), key, "letter case"),
        (edited(remote(URL), |it| it.credential = "mail".into()), key, "without credential_in"),
        (edited(remote(URL), |it| it.secret_references = map(&[("A", "file:/etc/key")])), key, "not a name"),
        (edited(remote(URL), |it| it.prefix = Some("my tools".into())), key, "prefix"),
        (edited(remote(URL), |it| it.may_ask = vec!["all".into()]), key, "may_ask"),
        (edited(remote(URL), |it| it.isolation = 9), key, "isolation"),
        (edited(remote(URL), |it| it.timeout_ms = 600_001), key, "ten minutes"),
        (in_file(), key, "no effect"),
        (edited(in_file(), |it| it.secret_references = map(key)), &[], "a secret has no effect"),
        (edited(in_file(), |it| it.prefix = Some(String::new())), &[], "prefix has no effect"),
        (edited(in_file(), |it| it.may_ask = vec!["roots".into()]), &[], "may_ask has no effect"),
        (edited(in_file(), |it| it.credential_in = "KEY".into()), &[], "credential_in has no effect"),
        (edited(in_file(), |it| it.credential = "mail".into()), &[], "credential has no effect"),
        (edited(in_file(), |it| it.labels = map(key)), &[], "no effect"),
    ];
    for (definition, secrets, cause) in cases {
        let refused = world.create("x", definition.clone(), secrets).await.unwrap_err();
        assert!(refused.to_string().contains(cause), "{definition:?}: {refused}");
    }
}

#[tokio::test]
async fn names_and_prefixes_are_those_of_a_clients_file() {
    let world = World::new().await;
    assert_eq!(world.create("1password", remote(URL), &[]).await.unwrap().prefix(), "_1password_");
    assert_eq!(world.create("docs.rs", remote(URL), &[]).await.unwrap().prefix(), "docs_rs_");
    assert!(matches!(world.create("docs.rs", remote(URL), &[]).await, Err(Error::Exists(_))));
    assert!(matches!(world.create("docs_rs", remote(URL), &[]).await, Err(Error::PrefixTaken { .. })));
    for name in ["a", "b"] {
        world.create(name, edited(remote(URL), |it| it.prefix = Some(String::new())), &[]).await.unwrap();
    }
    for name in ["", "..", "my server", URL, &"x".repeat(58)] {
        assert!(matches!(world.create(name, remote(URL), &[]).await, Err(Error::Invalid { .. })), "{name}");
    }
    world
        .create("my server", v1::ServerDefinition::default(), &[])
        .await
        .expect("a bridge's file may say so");
}

#[tokio::test]
async fn only_a_change_that_could_send_the_secrets_elsewhere_drops_them() {
    let world = World::new().await;
    let serve = || program(&["serve"]);
    let labelled = || edited(remote(URL), |it| it.labels = map(&[("zone", "a")]));
    let none: &[(&str, &str)] = &[];
    let cases = [
        (remote(URL), remote("https://tools.example/other"), none, false),
        (remote(URL), with_ca(URL, CA), none, false),
        (remote(URL), serve(), none, false),
        (labelled(), remote(URL), none, false),
        (remote(URL), v1::ServerDefinition::default(), none, false),
        (serve(), program(&["serve", "--debug"]), none, false),
        (serve(), with_variable("HTTPS_PROXY", "http://proxy.example"), none, false),
        (serve(), edited(serve(), |it| it.program.as_mut().unwrap().folder = "/tmp".into()), none, false),
        (serve(), edited(serve(), |it| it.credential_in = "NODE_OPTIONS".into()), none, false),
        (serve(), serve(), &[("NODE_OPTIONS", "--import=x")], false),
        (serve(), serve(), &[("OTHER_TOKEN", "x")], true),
        (serve(), edited(serve(), |it| it.program.as_mut().unwrap().memory_mib = 512), none, true),
        (remote(URL), labelled(), none, true),
        (remote(URL), with_header("X-Team", "a"), &[("X-Other", "x")], true),
        (remote(URL), edited(remote(URL), |it| it.set_isolation(v1::ServerIsolation::Shared)), none, true),
    ];
    for (number, (old, new, given, is_kept)) in cases.into_iter().enumerate() {
        let name = format!("s{number}");
        world.create(&name, old, &[("KEY", "value")]).await.unwrap();
        let changed = world.update(&name, Some(new), given).await.unwrap();
        assert_eq!(changed.secret_names.contains("KEY"), is_kept, "case {number}");
    }
}

#[tokio::test]
async fn a_server_of_a_bridges_file_gets_no_url_or_command() {
    let world = World::new().await;
    world.create("local", v1::ServerDefinition::default(), &[]).await.unwrap();
    for definition in [remote(URL), program(&["serve"])] {
        let refused = world.update("local", Some(definition), &[]).await.unwrap_err();
        assert!(refused.to_string().contains("a bridge's file defines local"), "{refused}");
    }
}

#[tokio::test]
async fn a_secret_is_replaced_and_removed_and_the_same_again_changes_nothing() {
    let world = World::new().await;
    let first =
        world.create("wiki", remote(URL), &[("Authorization", "one"), ("X-Org", "org")]).await.unwrap();
    assert_eq!(world.update("wiki", Some(remote(URL)), &[("Authorization", "one")]).await.unwrap(), first);

    let second = world.update("wiki", None, &[("authorization", "two\n")]).await.unwrap();
    assert!(second.revision > first.revision);
    assert_eq!(world.secrets("wiki").await, map(&[("Authorization", "two"), ("X-Org", "org")]));

    let removal = |expected_revision: u64| v1::UpdateServerRequest {
        name: "wiki".into(),
        remove_secrets: vec!["x-org".into()],
        expected_revision,
        ..Default::default()
    };
    assert!(matches!(world.store(removal(first.revision).into()).await, Err(Error::OtherRevision(_))));
    world.store(removal(second.revision).into()).await.unwrap();
    assert_eq!(world.secrets("wiki").await, map(&[("Authorization", "two")]));
    assert!(matches!(world.store(removal(0).into()).await, Err(Error::Invalid { .. })));
}

#[tokio::test]
async fn a_snapshot_follows_changes_and_a_revision_never_returns() {
    let world = World::new().await;
    let first = world.create("wiki", remote(URL), &[("KEY", "value")]).await.unwrap();
    world.create("git", program(&["serve"]), &[]).await.unwrap();
    let before = world.follow(&Servers::default()).await;
    assert_eq!(before.of_tags(&["other".into(), "server:wiki".into()]).unwrap().name, "wiki");

    let restarted = world.0.run(|tx| Box::pin(restart(tx, ACME, "wiki"))).await.unwrap();
    assert!(restarted.revision > first.revision);
    let labelled = edited(restarted.definition(), |it| it.labels = map(&[("zone", "a")]));
    world.update("wiki", Some(labelled), &[]).await.unwrap();
    let assigned = world.0.run(|tx| Box::pin(assignment(tx, ACME, "wiki"))).await.unwrap().unwrap();
    assert_eq!(assigned.restart_revision, restarted.revision, "a later change doesn't hide the restart");
    assert!(world.0.run(|tx| Box::pin(delete(tx, ACME, "wiki"))).await.unwrap());
    let after = world.follow(&before).await;
    assert!(after.get("wiki").is_none() && after.with_prefix("wiki_").next().is_none());
    assert!(
        std::sync::Arc::ptr_eq(after.get("git").unwrap(), before.get("git").unwrap()),
        "it was not read again"
    );

    assert!(world.create("wiki", remote(URL), &[]).await.unwrap().revision > restarted.revision);
    assert!(world.secrets("wiki").await.is_empty());
}

#[tokio::test]
async fn the_state_is_the_best_that_a_bridge_reports_of_the_current_revision() {
    use v1::ServerState::{Failing, NoBridge, Serving, Starting};

    let world = World::new().await;
    let old = world.create("git", program(&["serve"]), &[]).await.unwrap().revision;
    let server = world.update("git", Some(program(&["other"])), &[]).await.unwrap();
    let status = |state: v1::ServerState, revision: u64| v1::ServerStatus {
        state: state.into(),
        revision,
        runtime_id: "b1".into(),
        cause: if state == Failing { "it exits".into() } else { String::new() },
        ..Default::default()
    };
    let now = server.revision;
    let cause =
        "127.0.0.1 is not a public address; start the bridge with --private-network 127.0.0.1".to_owned();
    let barred = v1::ServerStatus { cause, ..status(Failing, now) };
    let troubled = v1::ServerStatus { cause: "HTTP 500".into(), ..status(Serving, now) };
    for (statuses, state, cause) in [
        (vec![], NoBridge, "aesp server bridge git --allow-programs -t "),
        (vec![status(Serving, old)], Starting, ""),
        (vec![status(Failing, old)], Starting, ""),
        (vec![status(Failing, now)], Failing, "it exits"),
        (vec![status(Failing, now), status(Serving, now)], Serving, "b1: it exits"),
        (vec![barred.clone(), status(Failing, now)], Failing, "it exits"),
        (vec![barred.clone(), troubled], Serving, "HTTP 500"),
        (vec![barred], Failing, "--private-network"),
    ] {
        let found = condition(TenantId::PLATFORM, "git", Some(&server), &statuses);
        assert_eq!(found.state, state);
        assert!(found.cause.contains(cause) && found.cause.is_empty() == cause.is_empty(), "{found:?}");
    }
}
