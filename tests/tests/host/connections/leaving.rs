//! Each way of leaving ends a connection and revokes its tokens, a refused client raises an alert, and no token is ever written in clear.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex},
};

use aesp_sdk::{Client, ErrorCode, v1};
use aesp_tests::{Account, HOUR, HostOptions, World, command::json_of, until};
use anyhow::{Context, ensure};
use axum::{
    Json, Router,
    extract::State,
    http::{HeaderMap, Method, StatusCode, Uri},
    response::{IntoResponse, Response},
};
use reqwest::Url;
use serde_json::{Value, json};
use tokio::net::TcpListener;

use crate::{canary::search_site, support::aesp_for};

const NAME: &str = "notes";
/// Every token, code and client secret here begins with it.
const CANARY: &str = "canary-";

type Revoked = Arc<Mutex<BTreeSet<String>>>;

/// A Host with a server that quotes its callers' tokens, as does its provider.
struct Office {
    world: World,
    origin: String,
    revoked: Revoked,
    officer: Client,
}

#[tokio::test]
async fn whoever_leaves_has_their_tokens_revoked_and_none_is_written_anywhere() {
    let mut office = Box::pin(Office::new()).await;
    Box::pin(office.accounts_leave()).await;
    Box::pin(office.the_server_moves_and_goes()).await;
    let shown = Box::pin(office.quoted_tokens()).await;
    assert!(!shown.contains(CANARY), "{shown}");
    Box::pin(office.a_refused_client_raises_an_alert()).await;

    office.user("zoe").await;
    let request =
        v1::DeleteTenantRequest { tenant_id: office.world.acme.id().into(), confirm_name: "acme".into() };
    office.world.administrator.tenants().delete_tenant(request).await.unwrap();
    office.is_revoked("zoe").await;

    office.world.host.process().stop().await.unwrap();
    let mut searched = 0;
    search_site(
        office.world.host.site(),
        &[("a token or a client's secret", CANARY.to_owned())],
        &mut searched,
    );
    assert!(searched > 10_000, "only {searched} bytes were there to search");
}

impl Office {
    #[expect(clippy::disallowed_methods, reason = "the server ends with the test")]
    async fn new() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let origin = format!("http://{}", listener.local_addr().unwrap());
        let revoked = Revoked::default();
        tokio::spawn(
            axum::serve(listener, Router::new().fallback(answer).with_state(Arc::clone(&revoked)))
                .into_future(),
        );
        let options =
            HostOptions { set: vec!["bridge.private_networks=127.0.0.1".into()], ..Default::default() };
        let world = World::with(options).await.unwrap();
        let officer = world.acme.account("officer", &["tenant-admin", "auditor"]).await.unwrap();
        let officer = officer.client(&world.host).unwrap();
        let office = Self { world, origin, revoked, officer };
        office.add_server().await;
        office
    }

    fn definition(&self, path: &str) -> Option<v1::ServerDefinition> {
        let origin = &self.origin;
        let oauth = v1::ServerOauth {
            client_id: "host".into(),
            authorization_endpoint: format!("{origin}/authorize"),
            token_endpoint: format!("{origin}/token"),
            revocation_endpoint: format!("{origin}/revoke"),
            ..Default::default()
        };
        let remote =
            v1::RemoteServer { url: format!("{origin}{path}"), oauth: Some(oauth), ..Default::default() };
        Some(v1::ServerDefinition { remote: Some(remote), ..Default::default() })
    }

    async fn add_server(&self) {
        let secrets = [("oauth:client_secret".to_owned(), format!("{CANARY}client"))].into();
        let definition = self.definition("/mcp");
        let request =
            v1::CreateServerRequest { name: NAME.into(), definition, secrets, ..Default::default() };
        self.officer.servers().create_server(request).await.unwrap();
        connect(&self.officer, "officer").await;
        let upgraded = until("a bridge lists the tools", async || {
            let request = v1::UpgradeServerRequest { name: NAME.into(), ..Default::default() };
            Ok(self.officer.servers().upgrade_server(request).await?)
        });
        upgraded.await.unwrap();
    }

    async fn user(&self, name: &str) -> Account {
        let account = self.world.acme.account(name, &["caller"]).await.unwrap();
        connect(&account.client(&self.world.host).unwrap(), name).await;
        let called = until("the server is offered", async || Ok(self.call(&account, "whoami").await?));
        called.await.unwrap();
        account
    }

    async fn call(&self, account: &Account, tool: &str) -> Result<Value, aesp_sdk::Error> {
        let session = account.client(&self.world.host).unwrap().session(HOUR).await?;
        session.call(format!("{NAME}_{tool}"), json!({})).await?.into_content()
    }

    async fn must_connect(&self, account: &Account) {
        let refused = until("the server is offered", async || {
            let error = self.call(account, "whoami").await.expect_err("the connection has ended");
            ensure!(error.code() == ErrorCode::ConnectionRequired, "{error}");
            Ok(())
        });
        refused.await.unwrap();
    }

    async fn is_revoked(&self, name: &str) {
        let tokens = ["access", "refresh"].map(|kind| format!("{CANARY}{kind}-{name}"));
        let revoked = until("the tokens are revoked", async || {
            let revoked = self.revoked.lock().unwrap().clone();
            ensure!(tokens.iter().all(|token| revoked.contains(token)), "only {revoked:?}");
            Ok(())
        });
        revoked.await.unwrap();
    }

    async fn accounts_leave(&self) {
        self.user("ann").await;
        let request = v1::RevokeServiceAccountRequest { principal_id: "ann".into(), ..Default::default() };
        self.officer.identity().revoke_service_account(request).await.unwrap();
        self.is_revoked("ann").await;

        let bob = self.user("bob").await;
        let subject = bob.principal.principal_id.clone();
        let request = v1::ExportDataSubjectRequest { subject: subject.clone(), ..Default::default() };
        let export = self.officer.privacy().export_data_subject(request).await.unwrap().into_inner();
        assert_eq!(export.connections[0].server, NAME);
        assert!(!format!("{export:?}").contains(CANARY), "{export:?}");
        let request =
            v1::EraseDataSubjectRequest { subject, reason: "on request".into(), ..Default::default() };
        self.officer.privacy().erase_data_subject(request).await.unwrap();
        self.must_connect(&bob).await;
        self.is_revoked("bob").await;

        let cyd = self.user("cyd").await;
        let request = v1::EraseSubjectRequest {
            principal_id: "cyd".into(),
            reason: "on request".into(),
            ..Default::default()
        };
        self.officer.retention().erase_subject(request).await.unwrap();
        self.must_connect(&cyd).await;
        self.is_revoked("cyd").await;
    }

    async fn the_server_moves_and_goes(&self) {
        let dan = self.user("dan").await;
        let request = v1::UpdateServerRequest {
            name: NAME.into(),
            definition: self.definition("/moved"),
            ..Default::default()
        };
        self.officer.servers().update_server(request).await.unwrap();
        self.must_connect(&dan).await;
        self.is_revoked("dan").await;

        let eve = self.user("eve").await;
        let request = v1::DeleteServerRequest { name: NAME.into(), ..Default::default() };
        self.officer.servers().delete_server(request).await.unwrap();
        self.add_server().await;
        self.must_connect(&eve).await;
        self.is_revoked("eve").await;
    }

    /// Has the server and the provider quote tokens. Returns all that callers and administrators then see.
    async fn quoted_tokens(&self) -> String {
        let fay = self.user("fay").await;
        let mut shown = String::new();
        for tool in ["whoami", "crashes", "rejects"] {
            shown += &format!("{:?}\n", self.call(&fay, tool).await);
        }
        let request = v1::ListConnectionsRequest { all: true, ..Default::default() };
        let listed = self.officer.connections().list_connections(request).await.unwrap().into_inner();
        assert!(
            listed.connections.iter().any(|connection| connection.cause.contains("invalid_grant")),
            "{listed:?}"
        );
        let servers = self
            .officer
            .servers()
            .list_servers(v1::ListServersRequest::default())
            .await
            .unwrap()
            .into_inner();
        let events = self.world.acme.events(v1::QueryEventsRequest::default()).await.unwrap();
        for action in ["connection.end", "connection.expire", "connection.revoke"] {
            assert!(events.iter().any(|event| event.action == action), "{action} is missing");
        }
        let log = String::from_utf8(self.world.acme.export().await.unwrap()).unwrap();
        format!("{shown}{listed:?}\n{servers:?}\n{events:?}\n{log}")
    }

    async fn a_refused_client_raises_an_alert(&self) {
        let gus = self.user("gus").await;
        self.call(&gus, "rejects").await.unwrap_err();
        let fired = until("the alert fires", async || {
            let listed = self.officer.alerts().list_alerts(v1::ListAlertsRequest::default()).await?;
            let is_it = |alert: &v1::Alert| {
                alert.rule == "server-failing" && alert.labels["cause"].contains("invalid_client")
            };
            listed.into_inner().alerts.into_iter().find(is_it).context("there is none")
        });
        let id = fired.await.unwrap().alert_id;
        let shown = json_of(aesp_for(&self.world, &["alert", "show", &id])).await.unwrap();
        assert_eq!(shown["labels"]["resource"], format!("server:{NAME}"), "{shown}");
        assert!(!shown.to_string().contains(CANARY), "{shown}");

        // The provider accepts the client for this login.
        self.user("hal").await;
        let resolved = until("the alert ends", async || {
            let request = v1::GetAlertRequest { alert_id: id.clone(), ..Default::default() };
            let alert = self.officer.alerts().get_alert(request).await?.into_inner();
            ensure!(alert.status == "resolved", "{alert:?}");
            Ok(())
        });
        resolved.await.unwrap();
    }
}

/// Does what the Host's page and the provider do.
async fn connect(client: &Client, account: &str) {
    let request = v1::OpenConnectionRequest { server: NAME.into(), ..Default::default() };
    let url = client.connections().open_connection(request).await.unwrap().into_inner().url;
    let request =
        v1::AuthorizeConnectionRequest { link: url.rsplit('/').next().unwrap().into(), dry_run: false };
    let login = client.connections().authorize_connection(request).await.unwrap().into_inner();
    let url = Url::parse(&login.authorization_url).unwrap();
    let (_, state) = url.query_pairs().find(|(name, _)| name == "state").unwrap();
    let code = format!("{CANARY}code-{account}");
    let request = v1::CompleteConnectionRequest { state: state.into(), code, ..Default::default() };
    client.connections().complete_connection(request).await.unwrap();
}

async fn answer(
    State(revoked): State<Revoked>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: String,
) -> Response {
    let as_query = Url::parse(&format!("http://127.0.0.1/?{body}")).unwrap();
    let form: BTreeMap<String, String> = as_query.query_pairs().into_owned().collect();
    match (uri.path(), form.get("code")) {
        ("/token", Some(code)) => {
            let tokens = json!({ "access_token": code.replace("code", "access"), "refresh_token": code.replace("code", "refresh") });
            Json(tokens).into_response()
        }
        ("/token", None) => {
            let error =
                if form["refresh_token"].ends_with("-gus") { "invalid_client" } else { "invalid_grant" };
            (StatusCode::BAD_REQUEST, Json(json!({ "error": error, "error_description": body })))
                .into_response()
        }
        ("/revoke", _) => {
            revoked.lock().unwrap().insert(form["token"].clone());
            StatusCode::OK.into_response()
        }
        ("/mcp" | "/moved", _) if method == Method::POST => {
            serve(&headers, &serde_json::from_str(&body).unwrap())
        }
        ("/mcp" | "/moved", _) => StatusCode::METHOD_NOT_ALLOWED.into_response(),
        _ => StatusCode::NOT_FOUND.into_response(),
    }
}

fn serve(headers: &HeaderMap, request: &Value) -> Response {
    let token = headers.get("authorization").map_or("", |value| value.to_str().unwrap());
    if token.is_empty() || request["params"]["name"] == "rejects" {
        let challenge = format!("Bearer error_description=\"{token}\"");
        return (StatusCode::UNAUTHORIZED, [("www-authenticate", challenge)], token.to_owned())
            .into_response();
    }
    let Some(id) = request.get("id") else { return StatusCode::ACCEPTED.into_response() };
    let tool = |name: &str| json!({ "name": name, "inputSchema": { "type": "object" } });
    let result = match request["method"].as_str().unwrap() {
        "initialize" => json!({ "protocolVersion": "2025-11-25", "capabilities": { "tools": {} } }),
        "tools/list" => json!({ "tools": [tool("whoami"), tool("crashes"), tool("rejects")] }),
        "tools/call" if request["params"]["name"] == "whoami" => {
            json!({ "content": [{ "type": "text", "text": token }] })
        }
        "tools/call" => return (StatusCode::INTERNAL_SERVER_ERROR, token.to_owned()).into_response(),
        _ => {
            return Json(
                json!({ "jsonrpc": "2.0", "id": id, "error": { "code": -32_601, "message": token } }),
            )
            .into_response();
        }
    };
    Json(json!({ "jsonrpc": "2.0", "id": id, "result": result })).into_response()
}
