//! Users that an identity provider provisions, through the public tester of the protocol and as Entra ID does it.

use std::{env, path::PathBuf, time::Duration};

use aesp_sdk::{Credentials, ErrorCode, v1};
use aesp_tests::{Host, World, peers};
use anyhow::{Context, ensure};
use serde_json::{Value, json};
use tokio::{process::Command, time::timeout};

/// Runs the tester and prints what did not come out as it should.
const TESTER: &str = r#"
import collections, json, ssl, sys
from httpx2 import Client
from scim2_client.engines.httpx2 import SyncSCIMClient
from scim2_tester import check_server
base, key, ca = sys.argv[1:]
http = Client(base_url=base, headers={"Authorization": f"Bearer {key}"}, verify=ssl.create_default_context(cafile=ca), timeout=30)
results = check_server(SyncSCIMClient(http), seed=7)
bad = [f"{r.status.name} {r.id}: {r.reason}" for r in results if r.status.name in ("ERROR", "CRITICAL", "DEVIATION")]
print(json.dumps({"counts": collections.Counter(r.status.name for r in results), "bad": bad}))
"#;

fn python() -> anyhow::Result<PathBuf> {
    let bin = match env::var_os("AESP_SCIM_BIN") {
        Some(bin) => PathBuf::from(bin),
        None => PathBuf::from(env::var_os("HOME").context("HOME is not set")?).join(".cache/aesp/scim/bin"),
    };
    let path = bin.join("python");
    ensure!(
        path.is_file(),
        "{} is not there: run scripts/install-peers, or set AESP_SCIM_BIN",
        path.display()
    );
    Ok(path)
}

fn base(host: &Host) -> String {
    format!("https://localhost:{}/scim/v2", host.https().port())
}

#[tokio::test]
async fn the_public_tester_finds_nothing_wrong() {
    let python = match python() {
        Ok(python) => python,
        Err(error) => return peers::skip(&error.to_string()),
    };
    let world = World::new().await.unwrap();
    let account = world.acme.account("entra", &["provisioner"]).await.unwrap();
    let mut tester = Command::new(python);
    tester.args(["-c", TESTER, &base(&world.host), &account.api_key]).arg(world.host.ca()).kill_on_drop(true);
    // It sends more than 1,600 requests, one after another.
    let output = timeout(Duration::from_secs(120), tester.output()).await.expect("the tester ends").unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    let response: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{said}"));
    assert_eq!(response["bad"], json!([]), "{response:#}");
    assert!(response["counts"]["SUCCESS"].as_u64().unwrap() > 100, "{response}");
}

/// The endpoint as one service account uses it.
struct HttpsClient {
    base: String,
    http: reqwest::Client,
    key: String,
}

impl HttpsClient {
    fn new(world: &World, key: &str) -> Self {
        let ca = reqwest::Certificate::from_pem(&std::fs::read(world.host.ca()).unwrap()).unwrap();
        let http = reqwest::Client::builder().tls_certs_only([ca]).build().unwrap();
        Self { base: base(&world.host), http, key: key.to_owned() }
    }

    async fn ask(&self, method: &str, path: &str, body: &Value, if_match: &str) -> (u16, Value) {
        let request = self
            .http
            .request(method.parse().unwrap(), format!("{}/{path}", self.base))
            .bearer_auth(&self.key);
        let request = if if_match.is_empty() { request } else { request.header("if-match", if_match) };
        let request = if body.is_null() { request } else { request.body(body.to_string()) };
        let answer = request.send().await.unwrap();
        let status = answer.status().as_u16();
        (status, serde_json::from_slice(&answer.bytes().await.unwrap()).unwrap_or_default())
    }
}

#[tokio::test]
async fn an_identity_provider_reports_who_is_there_and_who_may_not_any_more() {
    let world = World::new().await.unwrap();
    let account = world.acme.account("entra", &["provisioner"]).await.unwrap();
    let scim = HttpsClient::new(&world, &account.api_key);
    let alice =
        json!({ "schemas": [], "userName": "alice@corp.example", "externalId": "o-1", "active": true });
    let (status, made) = scim.ask("POST", "Users", &alice, "").await;
    assert_eq!(status, 201, "{made}");
    let id = made["id"].as_str().unwrap();
    assert_eq!(scim.ask("POST", "Users", &alice, "").await.1["scimType"], "uniqueness");
    let group = json!({ "displayName": "agents", "members": [{ "value": id }] });
    assert_eq!(scim.ask("POST", "Groups", &group, "").await.0, 201);

    let principal = async || {
        let request = v1::GetPrincipalDetailsRequest {
            tenant_id: world.acme.id().into(),
            principal_id: "alice@corp.example".into(),
        };
        world.administrator.identity().get_principal_details(request).await.unwrap().into_inner()
    };
    let known = principal().await;
    assert_eq!(known.persons[0].groups, ["scim:agents"]);
    let found =
        scim.ask("GET", "Users?filter=userName%20eq%20%22ALICE@corp.example%22", &Value::Null, "").await.1;
    assert_eq!(
        (&found["totalResults"], &found["Resources"][0]["groups"][0]["display"]),
        (&json!(1), &json!("agents"))
    );

    // As Entra ID writes it; and not over what somebody else has changed.
    let disable = json!({ "Operations": [{ "op": "Replace", "path": "active", "value": "False" }] });
    assert_eq!(scim.ask("PATCH", &format!("Users/{id}"), &disable, "W/\"99\"").await.0, 412);
    let (status, changed) = scim.ask("PATCH", &format!("Users/{id}"), &disable, "").await;
    assert_eq!((status, &changed["active"]), (200, &json!(false)), "{changed}");
    assert_eq!(principal().await.status(), v1::PrincipalStatus::PrincipalDisabled);

    // Saying nothing of it lets nobody in again.
    let silent = json!({ "userName": "alice@corp.example", "externalId": "o-1", "title": "t" });
    assert_eq!(scim.ask("PUT", &format!("Users/{id}"), &silent, "").await.1["active"], false);
    let removal = json!({ "Operations": [{ "op": "remove", "path": "active" }] });
    assert_eq!(scim.ask("PATCH", &format!("Users/{id}"), &removal, "").await.1["active"], Value::Null);
    assert_eq!(principal().await.status(), v1::PrincipalStatus::PrincipalDisabled);

    // Removed, it stays out; provisioned again, it is the same.
    assert_eq!(scim.ask("DELETE", &format!("Users/{id}"), &Value::Null, "").await.0, 204);
    assert_eq!(scim.ask("GET", &format!("Users/{id}"), &Value::Null, "").await.0, 404);
    assert_eq!(scim.ask("POST", "Users", &alice, "").await.1["id"], made["id"]);
    let back = principal().await;
    assert_eq!(
        (back.status(), &back.principal_id),
        (v1::PrincipalStatus::PrincipalActive, &known.principal_id)
    );
    assert!(back.persons[0].groups.is_empty());

    // After a rename and after a removal the name is free, and who takes it is somebody else.
    let rename =
        json!({ "Operations": [{ "op": "replace", "path": "userName", "value": "ant@corp.example" }] });
    assert_eq!(scim.ask("PATCH", &format!("Users/{id}"), &rename, "").await.0, 200);
    let mut holders = vec![back.principal_id];
    for external_id in ["o-2", "o-3"] {
        let another = json!({ "userName": "alice@corp.example", "externalId": external_id });
        let (status, made) = scim.ask("POST", "Users", &another, "").await;
        assert_eq!(status, 201, "{made}");
        let holder = principal().await;
        assert!(
            holder.status() == v1::PrincipalStatus::PrincipalActive
                && !holders.contains(&holder.principal_id)
        );
        holders.push(holder.principal_id);
        let path = format!("Users/{}", made["id"].as_str().unwrap());
        assert_eq!(scim.ask("DELETE", &path, &Value::Null, "").await.0, 204);
    }
}

#[tokio::test]
async fn scim_refuses_bad_keys_missing_roles_and_other_tenants() {
    let world = World::new().await.unwrap();
    for (key, expected) in [("", 401), ("aesp_wrong", 401), (world.agent.api_key.as_str(), 403)] {
        let scim = HttpsClient::new(&world, key);
        let (status, body) = scim.ask("GET", "Users", &Value::Null, "").await;
        assert_eq!((status, &body["status"]), (expected, &json!(expected.to_string())), "{body}");
    }
    let other = aesp_tests::platform::create_tenant(&world.administrator, "globex").await.unwrap();
    let keys = [&world.acme, &other]
        .map(async |tenant| tenant.account("idp", &["provisioner"]).await.unwrap().api_key);
    let [ours, theirs] = keys;
    let ours = HttpsClient::new(&world, &ours.await);
    let theirs = HttpsClient::new(&world, &theirs.await);
    let made = ours.ask("POST", "Users", &json!({ "userName": "alice" }), "").await.1;
    let path = format!("Users/{}", made["id"].as_str().unwrap());
    assert_eq!(theirs.ask("GET", &path, &Value::Null, "").await.0, 404);
    assert_eq!(theirs.ask("DELETE", &path, &Value::Null, "").await.0, 404);
    assert_eq!(theirs.ask("GET", "Users", &Value::Null, "").await.1["totalResults"], 0);
    // Without a role that lets it.
    let client = world.host.client(Credentials::ApiKey(world.agent.api_key.as_str().into())).unwrap();
    let refused = client
        .scim()
        .write_scim(v1::ScimRequest { method: "DELETE".into(), path, ..Default::default() })
        .await;
    let refused = aesp_sdk::Error::from_status(&refused.unwrap_err());
    assert!(crate::support::DENIALS.contains(&refused.code()) || refused.code() == ErrorCode::RoleRequired);
}
