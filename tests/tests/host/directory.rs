//! People of an organisation's directory at three nodes: what it takes from them they lose everywhere, in running calls too.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::{fs, time::Duration};

use aesp_sdk::{CallResult, Client, Credentials, Error, ErrorCode, Session, v1};
use aesp_tests::{
    HOUR, Host, McpClient, Rest, Trio, balanced,
    command::json_of,
    ldap::{Ldap, PASSWORD, domain_group, domain_user, group, person},
    peers, soon, until,
};
use anyhow::ensure;
use serde_json::json;
use tokio::{task::JoinHandle, time::Instant};

use crate::{
    mcp_login::Browser,
    support::{DENIALS, Gate, refused},
};

/// How long a change in a directory may take to hold everywhere.
const SOON: Duration = Duration::from_secs(5);

/// Three nodes, a directory of the tenant `acme`, and a tool at which calls wait. Whoever is in the group `agents` may call it.
struct Site {
    trio: Trio,
    gate: Gate,
    _workers: Vec<aesp_tests::Worker>,
}

impl Site {
    async fn new(ldap: &Ldap) -> Self {
        let trio = Trio::for_failover(Vec::new()).await.unwrap();
        let gate = Gate::new();
        let workers = trio.workers(|runtime| gate.echo(runtime)).await.unwrap();
        let file = trio.site.folder().join("corp.toml");
        fs::write(&file, ldap.settings().unwrap()).unwrap();
        let mut add = trio.nodes[0].command();
        add.env("AESP_API_KEY", trio.site.administrator_key()).args([
            "--tenant",
            "acme",
            "directory",
            "add",
            "corp",
        ]);
        add.arg("-f").arg(&file).arg("--trust").arg(ldap.ca());
        let added = json_of(add).await.unwrap();
        assert_eq!(added["version"], 1, "{added}");
        let request = v1::AssignGroupRoleRequest {
            tenant_id: trio.acme.id().into(),
            group: "corp:agents".into(),
            role: "caller".into(),
            ..Default::default()
        };
        trio.administrator.authorization().assign_group_role(request).await.unwrap();
        let site = Self { trio, gate, _workers: workers };
        site.followed().await;
        site
    }

    /// Waits until everything in the directory is known.
    async fn followed(&self) {
        let request = v1::ListDirectoriesRequest { tenant_id: self.trio.acme.id().into() };
        until("the directory is followed", async || {
            let listed = self.trio.administrator.directories().list_directories(request.clone()).await?;
            let directory = listed.into_inner().directories.remove(0);
            ensure!(
                directory.users >= 2 && directory.current_at_ms > 0 && directory.trouble.is_empty(),
                "{directory:?}"
            );
            Ok(())
        })
        .await
        .unwrap();
    }

    async fn log_in(&self, node: &Host, username: &str) -> Result<Client, Error> {
        let login = v1::UsernamePassword { username: username.into(), password: PASSWORD.into() };
        let request = v1::AuthenticateUserRequest {
            tenant_id: self.trio.acme.id().into(),
            method: Some(v1::authenticate_user_request::Method::UsernamePassword(login)),
            ..Default::default()
        };
        let anybody = node.administrator().unwrap();
        let answer = anybody.authentication().authenticate_user(request).await;
        let token = answer.map_err(|status| Error::from_status(&status))?.into_inner().access_token;
        Ok(node.client(Credentials::Token(token.as_str().into())).unwrap())
    }

    /// Starts a call that waits in the tool.
    async fn waiting(&self, session: &Session) -> JoinHandle<Result<CallResult, Error>> {
        let running = session.call("echo", json!({ "text": "slow" }));
        let running = tokio::spawn(async move { running.await });
        self.gate.arrival().await;
        running
    }

    /// Changes the directory, and returns how long it took until a running call ended and nobody starts another for this person at any node.
    async fn ends(&self, ldap: &Ldap, change: &str, session: &Session) -> Duration {
        let running = self.waiting(session).await;
        let began = Instant::now();
        ldap.change(change).await.unwrap();
        let mut codes =
            [DENIALS.as_slice(), &[ErrorCode::Cancelled, ErrorCode::AuthenticationFailed]].concat();
        codes.extend([ErrorCode::InvalidCredentials, ErrorCode::SessionInvalid]);
        refused(soon("the call ends", running).await.unwrap().unwrap(), &codes);
        refused(session.call("echo", json!({ "text": "again" })).await, &codes);
        began.elapsed()
    }
}

/// What a test does to a directory, whichever it is.
struct Changes {
    leave: String,
    disable: String,
}

async fn loses_everywhere(ldap: &Ldap, changes: Changes) {
    let mut site = Site::new(ldap).await;
    let alice = site.log_in(&site.trio.nodes[0], "alice").await.unwrap().session(HOUR).await.unwrap();
    let bob = site.log_in(&site.trio.nodes[1], "bob").await.unwrap().session(HOUR).await.unwrap();
    let left = site.ends(ldap, &changes.leave, &alice).await;
    assert!(left < SOON, "{left:?}");

    // The node that follows the directory is killed; bob's session is another's.
    let owner = site.trio.owner_node().await.unwrap();
    let other = (owner + 1) % 3;
    let elsewhere = site.log_in(&site.trio.nodes[other], "bob").await.unwrap();
    site.trio.nodes[owner].process().kill().await.unwrap();
    let session = until("a session", async || Ok(elsewhere.session(HOUR).await?)).await.unwrap();
    let disabled = site.ends(ldap, &changes.disable, &session).await;
    assert!(disabled < SOON, "{disabled:?}");
    refused(
        site.log_in(&site.trio.nodes[other], "bob").await.map(drop),
        &[ErrorCode::AccountLocked, ErrorCode::InvalidCredentials],
    );
    drop(bob);
    site.trio.nodes[owner].restart().await.unwrap();
    balanced(&site.trio.administrator, 3).await.unwrap();
}

#[tokio::test]
async fn who_leaves_a_group_of_openldap_or_is_disabled_loses_the_right_on_three_nodes() {
    let entries = [person("alice"), person("bob"), group("agents", &["uid=alice", "uid=bob"])];
    let ldap = match Ldap::open(&entries.concat()).await {
        Ok(ldap) => ldap,
        Err(error) => return peers::skip(&error.to_string()),
    };
    let changes = Changes {
        leave: "dn: cn=agents,ou=groups,dc=ex,dc=test\nchangetype: modify\ndelete: member\nmember: uid=alice,ou=people,dc=ex,dc=test\n".into(),
        disable: "dn: uid=bob,ou=people,dc=ex,dc=test\nchangetype: modify\nadd: pwdAccountLockedTime\npwdAccountLockedTime: 000001010000Z\n".into(),
    };
    loses_everywhere(&ldap, changes).await;
}

#[tokio::test]
async fn who_leaves_a_group_of_active_directory_or_is_disabled_loses_the_right_on_three_nodes() {
    let ldap = match Ldap::active_directory().await {
        Ok(ldap) => ldap,
        Err(error) => return peers::skip(&error.to_string()),
    };
    let entries = [domain_user("alice"), domain_user("bob"), domain_group("agents", &["alice", "bob"])];
    ldap.change(&entries.concat()).await.unwrap();
    let changes = Changes {
        leave: "dn: CN=agents,CN=Users,DC=ad,DC=test\nchangetype: modify\ndelete: member\nmember: CN=alice,CN=Users,DC=ad,DC=test\n".into(),
        disable: "dn: CN=bob,CN=Users,DC=ad,DC=test\nchangetype: modify\nreplace: userAccountControl\nuserAccountControl: 514\n".into(),
    };
    loses_everywhere(&ldap, changes).await;
}

#[tokio::test]
async fn a_person_logs_in_to_the_console_and_to_an_mcp_client_with_a_password() {
    let ldap = match Ldap::open(&(person("ann") + &person("bob") + &group("agents", &["uid=ann"]))).await {
        Ok(ldap) => ldap,
        Err(error) => return peers::skip(&error.to_string()),
    };
    let site = Site::new(&ldap).await;
    let post = |node: usize, path| {
        let browser = Rest::anonymous(&site.trio.nodes[node]).unwrap();
        browser.request(reqwest::Method::POST, path).header("x-aesp-console", "1")
    };
    let log_in = async |password| {
        let login = json!({ "by": "password", "tenant": "acme", "username": "ann", "password": password });
        post(0, "/console/session").json(&login).send().await.unwrap()
    };
    assert_eq!(log_in("wrong").await.status(), 401);
    let answer = log_in(PASSWORD).await;
    let (cookie, _) = answer.headers()["set-cookie"].to_str().unwrap().split_once(';').unwrap();
    let me = post(1, "/v1/rpc/EnterpriseAuthenticationService/WhoAmI").header("cookie", cookie);
    let me: serde_json::Value = me.json(&json!({})).send().await.unwrap().json().await.unwrap();
    assert_eq!(me["principal"]["persons"][0]["name"], "ann", "{me}");

    let browser = Browser::new(&site.trio.nodes[0]);
    let back = "com.example.app:/cb";
    let client = browser.register(json!({ "redirect_uris": [back] })).await;
    let form = |password| [("tenant", "acme"), ("username", "ann"), ("password", password)];
    assert_eq!(browser.token(&client, back, &form("wrong")).await, None);
    let token = browser.token(&client, back, &form(PASSWORD)).await.unwrap();
    let client = McpClient::new(&site.trio.nodes[1], Some(&token), None).unwrap();
    assert_eq!(client.ask("tools/list", json!({})).await.unwrap()["result"]["tools"][0]["name"], "echo");
}

#[tokio::test]
async fn a_person_is_shown_whole_and_all_are_shut_out_with_their_directory() {
    // More than one transaction shuts out.
    let names: Vec<String> = (0..210).map(|number| format!("p{number}")).collect();
    let entries: String = names.iter().map(|name| person(name)).collect();
    let ldap = match Ldap::open(&(entries + &group("agents", &["uid=p0"]))).await {
        Ok(ldap) => ldap,
        Err(error) => return peers::skip(&error.to_string()),
    };
    let site = Site::new(&ldap).await;
    let node = &site.trio.nodes[0];
    let tenant_id = site.trio.acme.id().to_owned();
    let session = site.log_in(node, "p0").await.unwrap().session(HOUR).await.unwrap();
    let boss = site.trio.acme.account("boss", &["tenant-admin"]).await.unwrap().client(node).unwrap();
    let show = async |name: &str| {
        let request =
            v1::GetPrincipalDetailsRequest { tenant_id: tenant_id.clone(), principal_id: name.into() };
        boss.identity().get_principal_details(request).await.unwrap().into_inner()
    };
    let shown = show("p0").await;
    assert!(
        shown.role_origins.iter().any(|one| one.role == "caller" && one.group == "corp:agents"),
        "{shown:?}"
    );
    assert!(shown.last_seen_at_ms >= shown.created_at_ms && shown.api_keys.is_empty(), "{shown:?}");
    assert_eq!(shown.session_ids, [session.id()]);
    assert!(matches!(show("boss").await.api_keys[..], [ref key] if key.last_used_at_ms >= key.created_at_ms));

    for some in names.chunks(30) {
        futures::future::try_join_all(some.iter().map(|name| site.log_in(node, name))).await.unwrap();
    }
    let request = v1::RemoveDirectoryRequest { tenant_id: tenant_id.clone(), name: "corp".into() };
    site.trio.administrator.directories().remove_directory(request).await.unwrap();
    for name in &names {
        let shown = show(name).await;
        assert!(!shown.persons[0].active && shown.session_ids.is_empty(), "{shown:?}");
    }
}

/// Keeps the measuring program working. It fails if a call does, in a storm of logins or beside a directory that takes 2 s an answer.
#[tokio::test]
async fn calls_go_on_beside_a_storm_of_logins_and_a_slow_directory() {
    if let Err(error) = Ldap::open("").await {
        return peers::skip(&error.to_string());
    }
    let out = tempfile::tempdir().unwrap();
    let mut bench = tokio::process::Command::new(
        aesp_tests::program_beside("aesp-bench-directory", "cargo build -p aesp-bench").unwrap(),
    );
    bench.args("--users 600 --groups 120 --members 2000 --people 100 --seconds 1 --out".split(' '));
    let ended = bench.arg(out.path()).output().await.unwrap();
    assert!(ended.status.success(), "{ended:?}");
    let report = fs::read(out.path().join("bench-directory.json")).unwrap();
    let report: serde_json::Value = serde_json::from_slice(&report).unwrap();
    let figure = |name: &str| report["figures"][name].as_f64().unwrap();
    assert!(figure("logins at a slow directory, s") >= 6.0, "{report}");
    assert!(figure("calls beside the slow directory, p99 ms") < 2_000.0, "{report}");
}

#[tokio::test]
async fn a_directory_that_is_added_again_keeps_its_ca_until_it_is_replaced() {
    let ldap = match Ldap::open(&person("alice")).await {
        Ok(ldap) => ldap,
        Err(error) => return peers::skip(&error.to_string()),
    };
    let world = aesp_tests::World::new().await.unwrap();
    let terminal = crate::terminal::Terminal::of(&world);
    terminal.write("corp.toml", &ldap.settings().unwrap());
    let is_trusted = async || {
        let request = v1::TestDirectoryRequest {
            tenant_id: world.acme.id().into(),
            name: "corp".into(),
            ..Default::default()
        };
        let tested = world.host.administrator().unwrap().directories().test_directory(request).await.unwrap();
        tested.get_ref().servers[0].trouble.is_empty()
    };
    terminal.run(&format!("directory add corp -f corp.toml --trust {}", ldap.ca().display())).await;
    terminal.run("directory add corp -f corp.toml").await;
    assert!(is_trusted().await);
    terminal.run("directory add corp -f corp.toml --replace").await;
    assert!(!is_trusted().await);
}
