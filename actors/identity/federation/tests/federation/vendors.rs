//! Against a stub of providers whose metadata or answers differ from the standards: Amazon EKS, AD FS and Google.
#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::sync::Arc;

use aesp_federation::{Error, Federation, Metrics, Provider, Refusal, Wiring, put_provider};
use aesp_keys::Secrets;
use aesp_proto::{Clock, Entropy, SystemClock};
use aesp_storage::Store;
use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair};
use axum::{Json, Router, routing::any};
use data_encoding::BASE64URL_NOPAD;
use serde_json::{Value, json};
use tokio::net::TcpListener;

use crate::{TENANT, idp, refusal};

const ACCESS_TOKEN_ISSUER: &str = "http://adfs.example/adfs/services/trust";

struct Stub {
    issuer: String,
    key: Ed25519KeyPair,
    federation: Federation,
}

impl Stub {
    /// Starts one whose issuer has this path and whose metadata has these fields too, and has the tenant trust it.
    async fn start(path: &str, mut metadata: Value) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let base = format!("http://{}", listener.local_addr().unwrap());
        let issuer = format!("{base}{path}");
        metadata["issuer"] = json!(issuer);
        metadata["jwks_uri"] = json!(format!("{base}/keys"));
        metadata["device_authorization_endpoint"] = json!(format!("{base}/device"));
        let [key, other] = [1, 2].map(|seed| Ed25519KeyPair::from_seed_unchecked(&[seed; 32]).unwrap());
        let jwk = |id: &str, key: &Ed25519KeyPair| json!({ "kty": "OKP", "crv": "Ed25519", "kid": id, "x": BASE64URL_NOPAD.encode(key.public_key().as_ref()) });
        let device = json!({ "device_code": "d", "user_code": "u", "verification_url": "https://www.google.com/device", "expires_in": 1800 });
        let mut routes = Router::new();
        for (path, page) in [
            (format!("{path}/.well-known/openid-configuration"), metadata),
            ("/keys".into(), json!({ "keys": [jwk("next", &other), jwk("thumbprint", &key)] })),
            ("/device".into(), device),
        ] {
            routes = routes.route(&path, any(move || std::future::ready(Json(page.clone()))));
        }
        tokio::spawn(async move { axum::serve(listener, routes).await.unwrap() });
        let store = Store::for_tests();
        let mut provider = Provider::new(idp(), issuer.clone(), "aesp".into());
        provider.audiences.insert("urn:aesp".into());
        let put = store.run::<_, Error, _>(move |tx| {
            let provider = provider.clone();
            Box::pin(async move { put_provider(tx, TENANT, &provider).await })
        });
        put.await.unwrap();
        let federation = Federation::new(Wiring {
            store,
            secrets: Secrets::new(vec![]),
            clock: Arc::new(SystemClock),
            entropy: Entropy::from_system(),
            metrics: Metrics::register(&prometheus::Registry::new()).unwrap(),
            address: "https://host.example".into(),
            saml: aesp_saml::Worker::new("nowhere".into()),
        });
        Self { issuer, key, federation }
    }

    /// Signs a token that names its key as AD FS does.
    fn token(&self, mut claims: Value) -> String {
        let now = SystemClock.now().0 / 1_000;
        claims["iat"] = json!(now);
        claims["exp"] = json!(now + 300);
        let part = |json: Value| BASE64URL_NOPAD.encode(json.to_string().as_bytes());
        let message = format!("{}.{}", part(json!({ "alg": "EdDSA", "x5t": "thumbprint" })), part(claims));
        format!("{message}.{}", BASE64URL_NOPAD.encode(self.key.sign(message.as_bytes()).as_ref()))
    }
}

#[tokio::test]
async fn a_pod_of_eks_logs_in_although_no_browser_can() {
    let stub = Stub::start(
        "/id/CLUSTER",
        json!({ "authorization_endpoint": "urn:kubernetes:programmatic_authorization" }),
    )
    .await;
    let token = stub.token(json!({ "iss": stub.issuer, "aud": ["aesp"], "sub": "system:serviceaccount:prod:agent", "kubernetes.io": {} }));
    assert!(stub.federation.token(TENANT, &token, None, None).await.unwrap().person.machine);
    let browser = stub.federation.begin(TENANT, None, "http://127.0.0.1/", "challenge").await;
    assert!(matches!(browser, Err(Error::NotOffered(_))), "{browser:?}");
}

#[tokio::test]
async fn access_tokens_of_ad_fs_have_an_issuer_and_a_date_of_their_own() {
    let stub = Stub::start("/adfs", json!({ "access_token_issuer": ACCESS_TOKEN_ISSUER })).await;
    let bring = async |issuer: &str| {
        let claims = json!({ "iss": issuer, "aud": "urn:aesp", "sub": "ann", "auth_time": "2024-09-03T06:58:14.661Z" });
        stub.federation.token(TENANT, &stub.token(claims), None, None).await
    };
    assert_eq!(bring(ACCESS_TOKEN_ISSUER).await.unwrap().proof.at.0, 1_725_346_694_000);
    assert_eq!(refusal(bring("http://other.example/adfs/services/trust").await), Refusal::Issuer);
}

#[tokio::test]
async fn google_names_the_page_for_a_device_code_otherwise() {
    let stub = Stub::start("", json!({})).await;
    let (_, device) = stub.federation.begin_device(TENANT, None).await.unwrap();
    assert_eq!(device.verification_uri, "https://www.google.com/device");
}
