//! Tokens for programs that know OAuth 2.0 and nothing of the Host: a client that others wrote, which also verifies them.

use aesp_sdk::v1;
use aesp_tests::{Trio, command::json_of, peers};
use serde_json::{Value, json};

/// What the node of `aesp init` says in its tokens.
const ISSUER: &str = "https://localhost:8443";

async fn client(trio: &Trio) -> anyhow::Result<Value> {
    let mut command = peers::oauth_client()?;
    let nodes = trio.nodes.iter().map(|node| format!("https://localhost:{}", node.https().port()));
    command
        .env("ISSUER", ISSUER)
        .env("HOSTS", nodes.collect::<Vec<_>>().join(","))
        .env("TENANT", trio.acme.id())
        .env("API_KEY", &trio.agent.api_key)
        .env("NODE_EXTRA_CA_CERTS", trio.site.ca());
    json_of(command).await
}

#[tokio::test]
async fn a_token_is_worth_nothing_without_its_key_and_says_what_the_tenant_wants_of_it() {
    if let Err(error) = peers::oauth_client() {
        return peers::skip(&error.to_string());
    }
    let trio = Trio::new().await.unwrap();
    let claims = json!({ "roles": "{roles}", "upn": "{name}@acme", "mail": "{email}" }).to_string();
    for (key, value) in
        [("tokens.claims", claims.as_str()), ("tokens.issuer", "TENANT"), ("tokens.lifetime_seconds", "120")]
    {
        let request = v1::SetConfigValueRequest {
            tenant_id: trio.acme.id().into(),
            key: key.into(),
            value: value.into(),
            ..Default::default()
        };
        trio.administrator.configuration().set_config_value(request).await.unwrap();
    }

    let response = client(&trio).await.unwrap();
    assert_eq!(response["token_type"], "dpop", "{response}");
    assert_eq!(
        response["statuses"],
        json!({
            "proven": 200,
            "replayed": 401,
            "at_each_node": [200, 200, 200],
            "another_key": [401, 401, 401],
            "stolen": [401, 401, 401],
        }),
        "{response}"
    );
    let claims = &response["claims"];
    assert_eq!(claims["iss"], format!("{ISSUER}/tenants/{}", trio.acme.id()));
    assert_eq!(claims["sub"], trio.agent.principal.principal_id.as_str());
    assert_eq!(
        (&claims["roles"], &claims["upn"], &claims["mail"]),
        (&json!(["caller", "agent"]), &json!("assistant@acme"), &Value::Null),
        "{claims}"
    );
    assert_eq!(claims["exp"].as_i64().unwrap() - claims["iat"].as_i64().unwrap(), 120);
}
