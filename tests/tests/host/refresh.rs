//! Processes that share a login refresh it at three nodes, through each endpoint.

use std::{collections::BTreeSet, fs};

use aesp_sdk::{Credentials, v1};
use aesp_tests::{Rest, Trio, command::json_of, until};
use anyhow::ensure;
use futures::future::join_all;
use reqwest::{Method, RequestBuilder, Response, Url, redirect::Policy};
use serde_json::{Value, json};

const REDIRECT: &str = "http://127.0.0.1/cb";
/// RFC 7636, appendix B.
const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";
const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";

#[derive(Debug)]
struct Tokens {
    access: String,
    refresh: String,
}

struct Cluster {
    trio: Trio,
    http: reqwest::Client,
}

impl Cluster {
    async fn new() -> Self {
        let trio = Trio::new().await.unwrap();
        let authority = reqwest::Certificate::from_pem(&fs::read(trio.site.ca()).unwrap()).unwrap();
        let http = reqwest::Client::builder().tls_certs_only([authority]).redirect(Policy::none());
        Self { trio, http: http.build().unwrap() }
    }

    fn url(&self, node: usize, path: &str) -> String {
        format!("https://localhost:{}{path}", self.trio.nodes[node].https().port())
    }

    async fn set(&self, key: &str, value: &str) {
        let request = v1::SetConfigValueRequest {
            tenant_id: self.trio.acme.id().into(),
            key: key.into(),
            value: value.into(),
            ..Default::default()
        };
        self.trio.administrator.configuration().set_config_value(request).await.unwrap();
    }

    async fn register(&self, name: &str) -> String {
        let client = json!({ "redirect_uris": [REDIRECT], "client_name": name });
        let answer = self.http.post(self.url(0, "/oauth/register")).json(&client).send().await.unwrap();
        answer.json::<Value>().await.unwrap()["client_id"].as_str().unwrap().to_owned()
    }

    /// Logs the agent in on the Host's page, and returns the authorisation code.
    async fn authorize(&self, client: &str) -> String {
        let query = [
            ("response_type", "code"),
            ("client_id", client),
            ("redirect_uri", REDIRECT),
            ("code_challenge", CHALLENGE),
            ("code_challenge_method", "S256"),
        ];
        let url = Url::parse_with_params(&self.url(0, "/oauth/authorize"), query).unwrap();
        let page = self.http.get(url.clone()).send().await.unwrap();
        let cookie = cookies(&page);
        let token = cookie.split_once('=').unwrap().1;
        let form =
            [("request", url.query().unwrap()), ("page", token), ("api_key", &self.trio.agent.api_key)];
        let sent = self.http.post(self.url(0, "/oauth/authorize")).header("cookie", &cookie).form(&form);
        let sent = sent.send().await.unwrap();
        let back = Url::parse(sent.headers()["location"].to_str().unwrap()).unwrap();
        back.query_pairs().find(|(name, _)| name == "code").unwrap().1.into_owned()
    }

    async fn token_endpoint(&self, node: usize, form: &[(&str, &str)]) -> Option<Tokens> {
        tokens_for(self.http.post(self.url(node, "/oauth/token")).form(form)).await
    }

    async fn redeem(&self, client: &str, code: &str) -> Option<Tokens> {
        let form = [
            ("grant_type", "authorization_code"),
            ("code", code),
            ("client_id", client),
            ("redirect_uri", REDIRECT),
            ("code_verifier", VERIFIER),
        ];
        self.token_endpoint(1, &form).await
    }

    async fn oauth_login(&self, client: &str) -> Tokens {
        self.redeem(client, &self.authorize(client).await).await.unwrap()
    }

    async fn refresh(&self, node: usize, client: &str, tokens: &Tokens) -> Option<Tokens> {
        let form =
            [("grant_type", "refresh_token"), ("refresh_token", &tokens.refresh), ("client_id", client)];
        self.token_endpoint(node, &form).await
    }

    async fn refresh_by_basic(&self, client: &str, tokens: &Tokens) -> Option<Tokens> {
        let form = [("grant_type", "refresh_token"), ("refresh_token", &tokens.refresh)];
        let request = self.http.post(self.url(0, "/oauth/token")).basic_auth(client, Some(""));
        tokens_for(request.form(&form)).await
    }

    async fn api_login(&self) -> Tokens {
        let request = v1::AuthenticateServiceAccountRequest { api_key: self.trio.agent.api_key.clone() };
        let answer = self.trio.administrator.authentication().authenticate_service_account(request).await;
        let tokens = answer.unwrap().into_inner();
        Tokens { access: tokens.access_token, refresh: tokens.refresh_token }
    }

    async fn refresh_by_grpc(&self, node: usize, tokens: &Tokens) -> Option<Tokens> {
        let client = self.trio.nodes[node].client(Credentials::Anonymous).unwrap();
        let request = v1::RefreshTokenRequest { refresh_token: tokens.refresh.clone() };
        let tokens = client.authentication().refresh_token(request).await.ok()?.into_inner();
        Some(Tokens { access: tokens.access_token, refresh: tokens.refresh_token })
    }

    /// Returns at how many nodes the access token works.
    async fn accepted_at(&self, tokens: &Tokens) -> usize {
        let mut count = 0;
        for node in &self.trio.nodes {
            let client = node.client(Credentials::Token(tokens.access.as_str().into())).unwrap();
            count += usize::from(client.authentication().who_am_i(v1::WhoAmIRequest {}).await.is_ok());
        }
        count
    }

    fn console(&self, node: usize, method: Method) -> RequestBuilder {
        self.http.request(method, self.url(node, "/console/session")).header("x-aesp-console", "1")
    }

    async fn open_link(&self, node: usize, link: &Tokens) -> Response {
        let body = json!({ "by": "link", "token": link.refresh });
        self.console(node, Method::POST).json(&body).send().await.unwrap()
    }

    async fn renew(&self, node: usize, cookie: &str) -> Response {
        let request = self.console(node, Method::PUT).header("cookie", cookie);
        request.json(&json!({ "idle_ms": 0 })).send().await.unwrap()
    }

    /// Returns the reasons of the tenant's refresh events of a type.
    async fn reasons(&self, kind: v1::EventType) -> Vec<String> {
        let query = v1::QueryEventsRequest {
            action: "authentication.refresh".into(),
            event_types: vec![kind.into()],
            ..Default::default()
        };
        self.trio.acme.events(query).await.unwrap().into_iter().map(|event| event.reason).collect()
    }

    async fn reuse_is_alerted(&self, reason: &str) {
        let alerted = until("the reuse is recorded and alerted", async || {
            let reasons = self.reasons(v1::EventType::SecurityAlert).await;
            ensure!(reasons.iter().any(|own| own.ends_with(reason)), "{reasons:?}");
            let mut list = self.trio.nodes[0].command();
            list.env("AESP_API_KEY", self.trio.site.administrator_key());
            list.args(["--tenant", "acme", "alert", "list"]);
            let alerts = json_of(list).await?.to_string();
            ensure!(alerts.contains("refresh-token-reuse"), "{alerts}");
            Ok(())
        });
        alerted.await.unwrap();
    }
}

/// Returns nothing for `invalid_grant`.
async fn tokens_for(request: RequestBuilder) -> Option<Tokens> {
    let answer: Value = request.send().await.unwrap().json().await.unwrap();
    if answer["error"] == "invalid_grant" {
        return None;
    }
    let text = |field: &str| answer[field].as_str().unwrap_or_else(|| panic!("{answer}")).to_owned();
    Some(Tokens { access: text("access_token"), refresh: text("refresh_token") })
}

fn cookies(response: &Response) -> String {
    let set = response.headers().get_all("set-cookie").iter();
    let pairs = set.map(|value| value.to_str().unwrap().split(';').next().unwrap());
    pairs.filter(|pair| !pair.ends_with('=')).collect::<Vec<_>>().join("; ")
}

#[tokio::test]
async fn processes_of_one_oauth_client_share_a_login() {
    let cluster = Cluster::new().await;
    let editor = cluster.register("editor").await;
    let first = cluster.oauth_login(&editor).await;
    let racing = join_all((0..12).map(|number| cluster.refresh(number % 3, &editor, &first))).await;
    let racing: Vec<Tokens> = racing.into_iter().map(Option::unwrap).collect();
    assert_eq!(racing.iter().map(|tokens| &tokens.refresh).collect::<BTreeSet<_>>().len(), 1);
    for tokens in &racing {
        assert_eq!(cluster.accepted_at(tokens).await, 3);
    }

    let third = cluster.refresh(1, &editor, &racing[0]).await.unwrap();
    assert_ne!(third.refresh, racing[0].refresh);
    let two_behind = cluster.refresh(2, &editor, &first).await.unwrap();
    assert_eq!(two_behind.refresh, third.refresh);
    assert!(cluster.reasons(v1::EventType::SecurityAlert).await.is_empty());

    let other = cluster.register("other").await;
    assert!(cluster.refresh(0, &other, &racing[0]).await.is_none());
    assert!(cluster.refresh(1, &editor, &third).await.is_none(), "the login has ended");
    assert_eq!(cluster.accepted_at(&two_behind).await, 0);
    cluster.reuse_is_alerted("its family was revoked").await;

    let first = cluster.oauth_login(&editor).await;
    cluster.refresh(0, &editor, &first).await.unwrap();
    assert!(cluster.refresh_by_grpc(1, &first).await.is_none(), "the API is another client");
}

#[tokio::test]
async fn another_client_is_refused_without_spending_the_token() {
    let cluster = Cluster::new().await;
    // Without a grace period, a token that a refusal had spent would not work again.
    cluster.set("logins.refresh_grace_seconds", "0").await;
    let editor = cluster.register("editor").await;
    let other = cluster.register("other").await;
    let mut tokens = cluster.oauth_login(&editor).await;
    for node in 0..3 {
        assert!(cluster.refresh(node, &other, &tokens).await.is_none());
        assert!(cluster.refresh_by_basic(&other, &tokens).await.is_none());
        assert_eq!(cluster.open_link(node, &tokens).await.status(), 401);
        assert_eq!(cluster.accepted_at(&tokens).await, 3);
        tokens = cluster.refresh(node, &editor, &tokens).await.unwrap();
    }

    let form = [("grant_type", "refresh_token"), ("refresh_token", &tokens.refresh)];
    let unnamed = cluster.token_endpoint(0, &form).await.expect("a request may omit the client's id");
    let unnamed = cluster.refresh_by_grpc(1, &unnamed).await.unwrap();
    assert!(cluster.refresh(2, &other, &unnamed).await.is_none(), "the login stays the editor's");
    assert!(cluster.refresh_by_basic(&editor, &unnamed).await.is_some());
}

#[tokio::test]
async fn a_login_without_a_client_goes_to_the_first_that_names_itself() {
    let cluster = Cluster::new().await;
    let first = cluster.api_login().await;
    let second = cluster.refresh(0, "urn:editor", &first).await.unwrap();
    assert!(cluster.refresh(1, "urn:other", &second).await.is_none());
    let third = cluster.refresh_by_basic("urn%3Aeditor", &second).await.unwrap();
    assert!(cluster.refresh_by_basic("urn:editor", &third).await.is_some());
}

#[tokio::test]
async fn late_reuse_ends_the_login_unless_the_tenant_keeps_it() {
    let cluster = Cluster::new().await;
    let editor = cluster.register("editor").await;
    cluster.set("logins.refresh_grace_seconds", "1").await;
    for (setting, nodes, reason) in
        [("KEEP_LOGIN", 3, "its login continues"), ("END_LOGIN", 0, "its family was revoked")]
    {
        cluster.set("logins.refresh_reuse", setting).await;
        let first = cluster.oauth_login(&editor).await;
        let second = cluster.refresh(0, &editor, &first).await.unwrap();
        let refused = until("the grace period ends", async || {
            ensure!(cluster.refresh(1, &editor, &first).await.is_none());
            Ok(())
        });
        refused.await.unwrap();
        cluster.reuse_is_alerted(reason).await;
        assert_eq!(cluster.accepted_at(&second).await, nodes, "{setting}");
        assert_eq!(cluster.refresh(2, &editor, &second).await.is_some(), nodes > 0, "{setting}");
    }
}

#[tokio::test]
async fn a_link_and_a_code_have_no_grace_period_whatever_the_tenant_sets() {
    let cluster = Cluster::new().await;
    cluster.set("logins.refresh_reuse", "KEEP_LOGIN").await;
    let link = cluster.api_login().await;
    assert_eq!(cluster.open_link(0, &link).await.status(), 200);
    assert!(cluster.refresh_by_grpc(1, &link).await.is_none());
    assert_eq!(cluster.open_link(2, &link).await.status(), 401);
    assert_eq!(cluster.accepted_at(&link).await, 0);

    let link = cluster.api_login().await;
    let taken = cluster.refresh_by_grpc(0, &link).await.unwrap();
    assert_eq!(cluster.open_link(1, &link).await.status(), 401);
    assert_eq!(cluster.accepted_at(&taken).await, 0);

    let editor = cluster.register("editor").await;
    let code = cluster.authorize(&editor).await;
    let tokens = cluster.redeem(&editor, &code).await.unwrap();
    assert!(cluster.redeem(&editor, &code).await.is_none());
    assert_eq!(cluster.accepted_at(&tokens).await, 0);
}

#[tokio::test]
async fn logout_revocation_and_the_idle_limit_win_over_the_grace_period() {
    let cluster = Cluster::new().await;
    let replaced = async || {
        let first = cluster.api_login().await;
        let second = cluster.refresh_by_grpc(0, &first).await.unwrap();
        assert_eq!(cluster.refresh_by_grpc(1, &first).await.unwrap().refresh, second.refresh);
        first
    };
    let mut authentication = cluster.trio.administrator.authentication();
    let first = replaced().await;
    authentication.logout(v1::LogoutRequest { refresh_token: first.refresh.clone() }).await.unwrap();
    assert!(cluster.refresh_by_grpc(2, &first).await.is_none());

    let first = replaced().await;
    let owner = cluster.trio.acme.account("owner", &["tenant-admin"]).await.unwrap();
    let owner = Rest::login(&cluster.trio.nodes[0], &owner).await.unwrap();
    let revoked = owner.post("/v1/auth/revoke", json!({ "principal_id": "assistant" })).await.unwrap();
    assert_eq!(revoked.status, 200);
    assert!(cluster.refresh_by_grpc(2, &first).await.is_none());

    let first = replaced().await;
    let used = tokio::time::Instant::now();
    cluster.set("logins.idle_seconds", "1").await;
    // Polling the Host would count as use.
    tokio::time::sleep_until(used + std::time::Duration::from_millis(1_100)).await;
    assert!(cluster.refresh_by_grpc(2, &first).await.is_none());
    assert!(cluster.reasons(v1::EventType::SecurityAlert).await.is_empty());
}

#[tokio::test]
async fn copies_of_a_profile_and_tabs_of_the_console_stay_logged_in() {
    let cluster = Cluster::new().await;
    let login = cluster.api_login().await;
    let expired =
        format!("[login]\naccess_token = ''\nrefresh_token = '{}'\nexpires_at_ms = 0\n", login.refresh);
    let mut stored = BTreeSet::new();
    for (number, node) in cluster.trio.nodes.iter().enumerate() {
        let profile = cluster.trio.site.folder().join(format!("copy-{number}.toml"));
        fs::write(&profile, &expired).unwrap();
        let mut whoami = node.command();
        whoami.arg("whoami").env("AESP_PROFILE", &profile);
        json_of(whoami).await.unwrap();
        let text = fs::read_to_string(&profile).unwrap();
        assert!(!text.contains(&login.refresh));
        stored.insert(text.lines().find(|line| line.starts_with("refresh_token")).unwrap().to_owned());
    }
    assert_eq!(stored.len(), 1);

    cluster.set("tokens.lifetime_seconds", "2").await;
    let cookie = cookies(&cluster.open_link(0, &cluster.api_login().await).await);
    let repeats = async || {
        let reasons = cluster.reasons(v1::EventType::Authentication).await;
        reasons.iter().filter(|reason| reason.contains("grace period")).count()
    };
    let before = repeats().await;
    let renewed = until("both tabs have refreshed with the same cookie", async || {
        let tabs = join_all([1, 2].map(|node| cluster.renew(node, &cookie))).await;
        assert!(tabs.iter().all(|tab| tab.status() == 200), "{tabs:?}");
        ensure!(repeats().await > before);
        Ok(tabs)
    });
    for tab in renewed.await.unwrap() {
        assert_eq!(cluster.renew(0, &cookies(&tab)).await.status(), 200);
    }
    assert!(cluster.reasons(v1::EventType::SecurityAlert).await.is_empty());
}
