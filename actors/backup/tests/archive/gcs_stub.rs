//! On a stub of Google Cloud Storage: the usual emulator, fake-gcs-server, takes no uploads by the XML API (its issue 331).
//!
//! Source: Cloud Storage XML API (PUT, GET and DELETE Object, List Objects, `x-goog-if-generation-match`); AIP-4111 (self-signed JWT).
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
};

use aesp_backup::{Credentials, Target};
use aesp_objects::Files;
use aws_lc_rs::{
    encoding::{AsDer, Pkcs8V1Der},
    rsa::{KeyPair, KeySize},
    signature::{KeyPair as _, RSA_PKCS1_2048_8192_SHA256, UnparsedPublicKey},
};
use axum::{
    Router,
    extract::{Path, Query, State},
    response::{IntoResponse, Response},
    routing::{any, get},
};
use bytes::Bytes;
use data_encoding::{BASE64, BASE64URL_NOPAD};
use http::{HeaderMap, Method, StatusCode};
use tokio::net::TcpListener;

use crate::{everything, fixture::Fixture};

/// So few that lists have several pages.
const PAGE: usize = 3;
const ABOUT: [(&str, &str); 3] =
    [("etag", "\"1\""), ("x-goog-generation", "1"), ("last-modified", "Thu, 01 Jan 2026 00:00:00 GMT")];

/// One bucket, which one service account may use.
struct Stub {
    public_key: Vec<u8>,
    objects: Mutex<BTreeMap<String, Bytes>>,
}

impl Stub {
    fn authenticate(&self, headers: &HeaderMap) -> Option<()> {
        let token = headers.get("authorization")?.to_str().ok()?.strip_prefix("Bearer ")?;
        let (signed, signature) = token.rsplit_once('.')?;
        let signature = BASE64URL_NOPAD.decode(signature.as_bytes()).ok()?;
        let key = UnparsedPublicKey::new(&RSA_PKCS1_2048_8192_SHA256, &self.public_key);
        key.verify(signed.as_bytes(), &signature).ok()
    }
}

async fn object(
    State(stub): State<Arc<Stub>>,
    Path(name): Path<String>,
    method: Method,
    headers: HeaderMap,
    body: Bytes,
) -> Result<Response, StatusCode> {
    stub.authenticate(&headers).ok_or(StatusCode::UNAUTHORIZED)?;
    let only_new = headers.get("x-goog-if-generation-match").is_some_and(|generation| generation == "0");
    let mut objects = stub.objects.lock().unwrap();
    match method.as_str() {
        "PUT" if only_new && objects.contains_key(&name) => Err(StatusCode::PRECONDITION_FAILED),
        "PUT" => {
            objects.insert(name, body);
            Ok(ABOUT.into_response())
        }
        "GET" => Ok((ABOUT, objects.get(&name).cloned().ok_or(StatusCode::NOT_FOUND)?).into_response()),
        "DELETE" => {
            objects.remove(&name).map(|_| StatusCode::NO_CONTENT.into_response()).ok_or(StatusCode::NOT_FOUND)
        }
        _ => Err(StatusCode::METHOD_NOT_ALLOWED),
    }
}

async fn list(
    State(stub): State<Arc<Stub>>,
    Query(query): Query<BTreeMap<String, String>>,
    headers: HeaderMap,
) -> Result<String, StatusCode> {
    stub.authenticate(&headers).ok_or(StatusCode::UNAUTHORIZED)?;
    let [prefix, from] =
        ["prefix", "continuation-token"].map(|name| query.get(name).cloned().unwrap_or_default());
    let objects = stub.objects.lock().unwrap();
    let mut found =
        objects.iter().filter(|(name, _)| name.starts_with(&prefix) && name.as_str() >= from.as_str());
    let mut parts = Vec::new();
    for (name, content) in found.by_ref().take(PAGE) {
        let size = content.len();
        let time = "<LastModified>2026-01-01T00:00:00.000Z</LastModified>";
        parts.push(format!("<Contents><Key>{name}</Key><Size>{size}</Size>{time}</Contents>"));
    }
    if let Some((next, _)) = found.next() {
        parts.push(format!("<NextContinuationToken>{next}</NextContinuationToken>"));
    }
    Ok(format!("<ListBucketResult><Name>backups</Name>{}</ListBucketResult>", parts.concat()))
}

fn target(port: u16, key: &KeyPair) -> Target {
    let der: Pkcs8V1Der<'static> = key.as_der().unwrap();
    let pem =
        format!("-----BEGIN PRIVATE KEY-----\n{}\n-----END PRIVATE KEY-----\n", BASE64.encode(der.as_ref()));
    let account =
        serde_json::json!({ "private_key": pem, "private_key_id": "1", "client_email": "aesp@example.org" });
    let credentials = Credentials { secret: Some(account.to_string().into()), ..Credentials::default() };
    Target::parse(&format!("gs://backups/a/b?endpoint=http://127.0.0.1:{port}"), credentials).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_archive_on_a_stub_of_gcs_gives_everything_back() {
    let [key, other] = [(); 2].map(|()| KeyPair::generate(KeySize::Rsa2048).unwrap());
    let stub = Arc::new(Stub { public_key: key.public_key().as_ref().to_vec(), objects: Mutex::default() });
    let routes = Router::new().route("/backups", get(list)).route("/backups/{*name}", any(object));
    let routes: Router = routes.with_state(stub);
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move { axum::serve(listener, routes).await });

    let fixture = Fixture::new().await;
    everything::comes_back(&fixture, &target(port, &key)).await;
    everything::is_refused(&fixture, &target(port, &other)).await;
    let files = Files::open(&target(port, &key)).unwrap();
    assert!(files.create("once", "one".into()).await.unwrap());
    assert!(!files.create("once", "another".into()).await.unwrap(), "nothing is written over");
}
