//! Tokens that work only at one toolset, by every grant.

use aesp_sdk::{Credentials, Error, ErrorCode, v1};
use aesp_tests::{Host, Rest, World};
use reqwest::{Client, Method, Url, redirect::Policy};
use serde_json::{Value, json};

use super::{client, run, url};

/// RFC 7636, appendix B.
const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";
const BACK: &str = "http://127.0.0.1/cb";
const EXCHANGE: &str = "urn:ietf:params:oauth:grant-type:token-exchange";

const TEAM: &str = "/mcp/team";
/// The statuses at `TEAM`, at another toolset and at `/mcp`.
const BOUND: [u16; 3] = [200, 401, 401];
const UNBOUND: [u16; 3] = [200; 3];

fn browser(host: &Host) -> Client {
    let authority = reqwest::Certificate::from_pem(&std::fs::read(host.ca()).unwrap()).unwrap();
    Client::builder().tls_certs_only([authority]).redirect(Policy::none()).build().unwrap()
}

/// Asks the token endpoint, with the resource at `path` unless that is empty.
async fn tokens(host: &Host, path: &str, form: &[(&str, &str)]) -> Value {
    let resource = url(host, path);
    let mut form = form.to_vec();
    if !path.is_empty() {
        form.push(("resource", resource.as_str()));
    }
    browser(host).post(url(host, "/oauth/token")).form(&form).send().await.unwrap().json().await.unwrap()
}

#[track_caller]
fn text<'a>(answer: &'a Value, name: &str) -> &'a str {
    answer[name].as_str().unwrap_or_else(|| panic!("there is no {name}: {answer}"))
}

/// Returns an access token of the key's account for the resource at `path`.
pub(super) async fn token_for(host: &Host, api_key: &str, path: &str) -> String {
    let answer =
        tokens(host, path, &[("grant_type", "client_credentials"), ("client_secret", api_key)]).await;
    text(&answer, "access_token").to_owned()
}

async fn statuses(host: &Host, token: &str) -> Vec<u16> {
    let mut statuses = Vec::new();
    for path in [TEAM, "/mcp/other", "/mcp"] {
        let response = client(host, path, token).send(1, "tools/list", json!({})).await.unwrap();
        statuses.push(response.status().as_u16());
    }
    statuses
}

/// Registers a client, and logs the agent in for the resource at `path`. Returns the client's id, the page's text and the code.
async fn authorize(world: &World, path: &str) -> [String; 3] {
    let host = &world.host;
    let http = browser(host);
    let registered = http.post(url(host, "/oauth/register")).json(&json!({ "redirect_uris": [BACK] }));
    let registered: Value = registered.send().await.unwrap().json().await.unwrap();
    let client_id = text(&registered, "client_id");
    let resource = url(host, path);
    let mut address = Url::parse(&url(host, "/oauth/authorize")).unwrap();
    address.query_pairs_mut().extend_pairs([
        ("response_type", "code"),
        ("client_id", client_id),
        ("redirect_uri", BACK),
        ("code_challenge", CHALLENGE),
        ("code_challenge_method", "S256"),
        ("resource", resource.as_str()),
    ]);
    let page = http.get(address.clone()).send().await.unwrap();
    let cookie = page.headers()["set-cookie"].to_str().unwrap().split(';').next().unwrap().to_owned();
    let form = [
        ("request", address.query().unwrap()),
        ("page", cookie.split_once('=').unwrap().1),
        ("api_key", world.agent.api_key.as_str()),
    ];
    let sent = http.post(url(host, "/oauth/authorize")).header("cookie", &cookie).form(&form);
    let sent = sent.send().await.unwrap();
    let back = Url::parse(sent.headers()["location"].to_str().unwrap()).unwrap();
    let (_, code) = back.query_pairs().find(|(name, _)| name == "code").unwrap();
    [client_id.to_owned(), page.text().await.unwrap(), code.into_owned()]
}

async fn redeem(host: &Host, path: &str, client_id: &str, code: &str) -> Value {
    let form = [
        ("grant_type", "authorization_code"),
        ("code", code),
        ("client_id", client_id),
        ("redirect_uri", BACK),
        ("code_verifier", VERIFIER),
    ];
    tokens(host, path, &form).await
}

async fn refresh(host: &Host, path: &str, earlier: &Value) -> Value {
    tokens(host, path, &[("grant_type", "refresh_token"), ("refresh_token", text(earlier, "refresh_token"))])
        .await
}

/// Asserts that a client without credentials is sent to the address's own metadata, whether or not there is such a toolset.
async fn names_its_metadata(host: &Host, path: &str) {
    let http = browser(host);
    let response = http.post(url(host, path)).json(&json!({})).send().await.unwrap();
    assert_eq!(response.status(), 401, "{path}");
    let address = url(host, &format!("/.well-known/oauth-protected-resource{path}"));
    assert_eq!(response.headers()["www-authenticate"], format!("Bearer resource_metadata=\"{address}\""));
    let metadata: Value = http.get(address).send().await.unwrap().json().await.unwrap();
    assert_eq!(metadata["resource"], url(host, path));
}

/// Asserts that naming the token's toolset in the header opens no other endpoint.
async fn is_refused_beside_mcp(host: &Host, token: &str) {
    let rest = Rest::anonymous(host).unwrap();
    let grpc = host.client(Credentials::Token(token.into())).unwrap();
    for toolset in [None, Some("team")] {
        let mut over_rest = rest.request(Method::POST, "/v1/sessions").bearer_auth(token).json(&json!({}));
        let mut over_grpc = tonic::Request::new(v1::CreateSessionRequest::default());
        if let Some(toolset) = toolset {
            over_rest = over_rest.header("aesp-toolset", toolset);
            over_grpc.metadata_mut().insert("aesp-toolset", toolset.parse().unwrap());
        }
        assert_eq!(over_rest.send().await.unwrap().status(), 401, "{toolset:?}");
        let status = grpc.agent().create_session(over_grpc).await.unwrap_err();
        assert_eq!(Error::from_status(&status).code(), ErrorCode::InvalidCredentials, "{toolset:?}");
    }
    let at_mcp = client(host, "/mcp", token).post().header("aesp-toolset", "team").json(&json!({}));
    assert_eq!(at_mcp.send().await.unwrap().status(), 400);
}

#[tokio::test]
async fn a_toolsets_token_works_only_there_and_buys_no_wider_one() {
    let world = World::new().await.unwrap();
    let host = &world.host;
    let key = world.agent.api_key.as_str();
    run(host, "toolset create team --tool echo").await;
    run(host, "toolset create other --tool echo").await;
    for path in [TEAM, "/mcp/team/", "/mcp/missing"] {
        names_its_metadata(host, path).await;
    }
    assert_eq!(statuses(host, key).await, UNBOUND);
    assert_eq!(statuses(host, &token_for(host, key, "/mcp").await).await, UNBOUND);
    let bound = token_for(host, key, TEAM).await;
    assert_eq!(statuses(host, &bound).await, BOUND);
    is_refused_beside_mcp(host, &bound).await;
    for (resource, expected) in [("urn:example:host", UNBOUND), ("https://proxy.example/mcp/team", BOUND)] {
        let form = [("grant_type", "client_credentials"), ("client_secret", key), ("resource", resource)];
        let answer = tokens(host, "", &form).await;
        assert_eq!(statuses(host, text(&answer, "access_token")).await, expected, "{resource}");
    }

    // A refused request uses up neither the code nor the refresh token.
    let [client_id, page, code] = authorize(&world, TEAM).await;
    assert!(page.contains("only the tools of the toolset <code>team</code>"), "{page}");
    assert_eq!(redeem(host, "/mcp", &client_id, &code).await["error"], "invalid_target");
    let mut login = redeem(host, "", &client_id, &code).await;
    assert_eq!(statuses(host, text(&login, "access_token")).await, BOUND);
    for wider in ["/mcp", "/mcp/other"] {
        assert_eq!(refresh(host, wider, &login).await["error"], "invalid_target", "{wider}");
    }
    for path in [TEAM, ""] {
        login = refresh(host, path, &login).await;
        assert_eq!(statuses(host, text(&login, "access_token")).await, BOUND, "{path}");
    }
    let request = v1::RefreshTokenRequest { refresh_token: text(&login, "refresh_token").to_owned() };
    let by_rpc = world.administrator.authentication().refresh_token(request).await.unwrap().into_inner();
    assert_eq!(statuses(host, &by_rpc.access_token).await, BOUND);

    // A login for the whole Host can have a token for one toolset, and stays what it is.
    let [client_id, _, code] = authorize(&world, "/mcp").await;
    let narrowed = refresh(host, TEAM, &redeem(host, "/mcp", &client_id, &code).await).await;
    assert_eq!(statuses(host, text(&narrowed, "access_token")).await, BOUND);
    assert_eq!(statuses(host, text(&refresh(host, "", &narrowed).await, "access_token")).await, UNBOUND);

    let person = world.acme.account("person", &["caller"]).await.unwrap();
    let wide_subject = token_for(host, &person.api_key, "").await;
    let bound_subject = token_for(host, &person.api_key, TEAM).await;
    for (subject, path) in [(wide_subject.as_str(), TEAM), (bound_subject.as_str(), "")] {
        let form = [("grant_type", EXCHANGE), ("client_secret", key), ("subject_token", subject)];
        assert_eq!(
            statuses(host, text(&tokens(host, path, &form).await, "access_token")).await,
            BOUND,
            "{path}"
        );
    }
    let form = [("grant_type", EXCHANGE), ("client_secret", key), ("subject_token", bound_subject.as_str())];
    assert_eq!(tokens(host, "/mcp", &form).await["error"], "invalid_target");
    let form =
        [("grant_type", EXCHANGE), ("actor_token", bound.as_str()), ("subject_token", wide_subject.as_str())];
    assert_eq!(tokens(host, "", &form).await["error"], "invalid_grant");
}
