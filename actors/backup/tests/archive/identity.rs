//! Against a stub of what gives pods their credentials (AWS STS, the EKS Pod Identity agent, Entra ID) and of an object store with one file.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::fs;

use aesp_backup::{Credentials, Target};
use aesp_objects::Files;
use axum::{
    Router,
    extract::RawQuery,
    http::{HeaderMap, StatusCode},
    routing::{get, post},
};
use serde_json::json;
use tokio::net::TcpListener;

const POD_TOKEN: &str = "token-of-the-pod";
const LATER: &str = "2099-01-01T00:00:00Z";

fn answer(is_known: bool, body: String) -> Result<String, StatusCode> {
    if is_known { Ok(body) } else { Err(StatusCode::FORBIDDEN) }
}

async fn sts(RawQuery(query): RawQuery, body: String) -> Result<String, StatusCode> {
    let asked = query.unwrap_or(body);
    let credentials = format!(
        "<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>\
         <AccessKeyId>irsa</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken><Expiration>{LATER}</Expiration>\
         </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>"
    );
    answer(
        asked.contains(&format!("WebIdentityToken={POD_TOKEN}")) && asked.contains("RoleArn=backups"),
        credentials,
    )
}

async fn agent(headers: HeaderMap) -> Result<String, StatusCode> {
    let credentials =
        json!({ "AccessKeyId": "pod-identity", "SecretAccessKey": "s", "Token": "t", "Expiration": LATER });
    answer(headers["authorization"] == POD_TOKEN, credentials.to_string())
}

async fn entra(form: String) -> Result<String, StatusCode> {
    let token = json!({ "access_token": "workload", "expires_in": 3600 });
    answer(
        form.contains(&format!("client_assertion={POD_TOKEN}")) && form.contains("client_id=app"),
        token.to_string(),
    )
}

/// The file says who read it.
async fn file(headers: HeaderMap) -> ([(&'static str, &'static str); 2], String) {
    let about = [("etag", "\"1\""), ("last-modified", "Thu, 01 Jan 2026 00:00:00 GMT")];
    (about, headers["authorization"].to_str().unwrap().to_owned())
}

#[tokio::test]
async fn a_pod_reaches_the_object_store_as_its_cloud_identity() {
    let routes = Router::new()
        .route("/sts", post(sts))
        .route("/v1/credentials", get(agent))
        .route("/directory/oauth2/v2.0/token", post(entra))
        .route("/bucket/file", get(file));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let stub = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, routes).await.unwrap() });
    let token = tempfile::NamedTempFile::new().unwrap();
    fs::write(&token, POD_TOKEN).unwrap();
    let path = token.path().display().to_string();
    let irsa = vec![
        ("AWS_WEB_IDENTITY_TOKEN_FILE", path.clone()),
        ("AWS_ROLE_ARN", "backups".into()),
        ("AWS_ENDPOINT_URL_STS", format!("{stub}/sts")),
    ];
    let pod_identity = vec![
        ("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", path.clone()),
        ("AWS_CONTAINER_CREDENTIALS_FULL_URI", format!("{stub}/v1/credentials")),
    ];
    let workload = vec![
        ("AZURE_FEDERATED_TOKEN_FILE", path),
        ("AZURE_CLIENT_ID", "app".into()),
        ("AZURE_TENANT_ID", "directory".into()),
        ("AZURE_AUTHORITY_HOST", format!("{stub}/")),
    ];
    for (place, variables, expected) in [
        ("s3://bucket", irsa, "Credential=irsa/"),
        ("s3://bucket", pod_identity, "Credential=pod-identity/"),
        ("az://account/bucket", workload, "Bearer workload"),
    ] {
        let target = Target::parse(&format!("{place}?endpoint={stub}"), Credentials::default()).unwrap();
        let variable =
            move |name: &str| variables.iter().find(|(key, _)| *key == name).map(|(_, value)| value.clone());
        let read = Files::open(&target.with_environment(variable)).unwrap().read("file").await.unwrap();
        assert!(String::from_utf8_lossy(&read).contains(expected), "{expected}: {read:?}");
    }
}
