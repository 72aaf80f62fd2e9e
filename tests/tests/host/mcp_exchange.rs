//! Callers' own tokens for an MCP server, by token exchange.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
};

use aesp_bridge::{BridgeOptions, Exchange, Late, McpEndpoint};
use aesp_tests::{Contract, McpClient, World};
use axum::{Router, http::StatusCode, routing::post};
use data_encoding::BASE64URL_NOPAD;
use reqwest::Url;
use rustls::{SignatureScheme, crypto::aws_lc_rs::default_provider};
use serde_json::{Value, json};

use crate::mcp_servers::{answering, bridge, calls};

const AUDIENCE: &str = "https://login.example";

/// Returns the claims of a token that the first of these keys signed.
fn verified(token: &str, keys: &Value) -> Value {
    let bytes = |text: &str| BASE64URL_NOPAD.decode(text.as_bytes()).unwrap();
    let (signed, signature) = token.rsplit_once('.').unwrap();
    let all = default_provider().signature_verification_algorithms.mapping;
    let (_, ed25519) = all.iter().find(|(scheme, _)| *scheme == SignatureScheme::ED25519).unwrap();
    let key = bytes(keys["keys"][0]["x"].as_str().unwrap());
    ed25519[0].verify_signature(&key, signed.as_bytes(), &bytes(signature)).unwrap();
    serde_json::from_slice(&bytes(signed.split_once('.').unwrap().1)).unwrap()
}

/// Starts a token endpoint that trusts the tenant and gives those whom it knows tokens of these life times. Returns what it was shown, too.
async fn token_endpoint(world: &World, known: BTreeMap<String, u32>) -> (Exchange, Arc<Mutex<Vec<String>>>) {
    let anybody = McpClient::new(&world.host, None, None).unwrap();
    let keys =
        anybody.request(reqwest::Method::GET, &anybody.url().replace("/mcp", "/.well-known/jwks.json"));
    let keys: Value = keys.send().await.unwrap().json().await.unwrap();
    let tenant = format!("/tenants/{}", world.acme.id());
    let shown = Arc::new(Mutex::new(Vec::new()));
    let noted = Arc::clone(&shown);
    let answer = move |body: String| async move {
        let form: BTreeMap<_, _> =
            Url::parse(&format!("form:?{body}")).unwrap().query_pairs().into_owned().collect();
        assert_eq!(form["grant_type"], "urn:ietf:params:oauth:grant-type:token-exchange");
        assert_eq!(form["subject_token_type"], "urn:ietf:params:oauth:token-type:jwt");
        assert_eq!([&form["client_id"], &form["client_secret"]], ["bridge", "s3cr3t"]);
        let claims = verified(&form["subject_token"], &keys);
        assert!(claims["iss"].as_str().unwrap().ends_with(&tenant) && claims["aud"] == AUDIENCE, "{claims}");
        assert_eq!(claims["exp"].as_i64().unwrap() - claims["iat"].as_i64().unwrap(), 600);
        let Some((subject, life)) = known.get_key_value(claims["sub"].as_str().unwrap()) else {
            return (StatusCode::BAD_REQUEST, json!({ "error": "invalid_request" }).to_string());
        };
        let mut noted = noted.lock().unwrap();
        noted.push(form["subject_token"].clone());
        let token = format!("{subject}-{}", noted.len());
        (StatusCode::OK, json!({ "access_token": token, "expires_in": life }).to_string())
    };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let exchange = Exchange {
        endpoint: McpEndpoint::new(&format!("http://{}/token", listener.local_addr().unwrap())).unwrap(),
        parameters: [("client_id".into(), "bridge".into())].into(),
        secrets: Late::new(|| async { Ok([("client_secret".into(), "s3cr3t".into())].into()) }),
    };
    tokio::spawn(axum::serve(listener, Router::new().route("/token", post(answer))).into_future());
    (exchange, shown)
}

#[tokio::test]
async fn a_server_gets_a_token_of_each_callers_own_that_nobody_stored() {
    let world = World::new().await.unwrap();
    world.acme.offer(Contract::new("read").with_credential(&format!("audience:{AUDIENCE}"))).await.unwrap();
    world.acme.offer(Contract::new("steal").with_credential("audience:aesp")).await.unwrap();
    let ada = world.acme.account("ada", &["caller"]).await.unwrap();
    let grace = world.acme.account("grace", &["caller"]).await.unwrap();
    let known = [(&ada, 3_600), (&grace, 0)].map(|(one, life)| (one.principal.principal_id.clone(), life));
    let (exchange, shown) = token_endpoint(&world, known.into()).await;
    let folder = tempfile::tempdir().unwrap();
    let says_its_token = r#"{"content": [{"type": "text", "text": os.environ.get("TOKEN", "none")}]}"#;
    let mut options = BridgeOptions::new(answering(folder.path(), "Reads.", says_its_token));
    options.shown_in = Some("TOKEN".into());
    options.exchange = Some(exchange);
    let _bridge = bridge(&world, vec![options]).await;

    let client = |token: &str| McpClient::new(&world.host, Some(token), None).unwrap();
    // A token is kept while it lives, but the Host's five minutes may end between two calls.
    for (account, different) in [(&ada, 1..=2), (&grace, 3..=3)] {
        let mut tokens = Vec::new();
        for _ in 0..3 {
            let token =
                calls(&client(&account.api_key), "read", json!({})).await["content"][0]["text"].take();
            assert!(token.as_str().unwrap().starts_with(&account.principal.principal_id), "{token}");
            tokens.push(token);
        }
        tokens.dedup();
        assert!(different.contains(&tokens.len()), "{tokens:?}");
    }
    let unknown = client(&world.agent.api_key).call("read", json!({}), json!({})).await.unwrap();
    assert!(unknown["isError"] == true && unknown.to_string().contains("did not run"), "{unknown}");

    let subject_token = shown.lock().unwrap()[0].clone();
    assert_eq!(client(&subject_token).send(1, "tools/list", json!({})).await.unwrap().status(), 401);
    let own =
        client(&ada.api_key).ask("tools/call", json!({ "name": "steal", "arguments": {} })).await.unwrap();
    assert!(own.to_string().contains("CONFIGURATION_ERROR"), "{own}");
}
