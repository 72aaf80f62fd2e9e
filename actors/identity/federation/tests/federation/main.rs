//! The component against a real OpenID provider (oidc-provider on Node.js) and a real SAML provider (samlp), started by the tests.
#![expect(clippy::unwrap_used, reason = "helpers of tests")]

mod faults;
mod forged;
mod logins;
mod saml;
mod vendors;

use std::sync::Arc;

use aesp_counterpart::{oidc, saml as saml_idp};
use aesp_federation::{Error, Federation, Metrics, Provider, Refusal, Wiring, put_provider};
use aesp_identity::SourceName;
use aesp_keys::Secrets;
use aesp_proto::{Entropy, SystemClock, TenantId};
use aesp_storage::Store;
use oidc::OidcProvider;

const TENANT: TenantId = TenantId::PLATFORM;

/// A provider, and a tenant that trusts it under the name `idp`.
struct World {
    idp: OidcProvider,
    store: Store,
    federation: Federation,
}

impl World {
    async fn new() -> Option<Self> {
        Self::with(|_| {}).await
    }

    /// Makes one, unless the provider is not installed.
    async fn with(change: fn(&mut Provider)) -> Option<Self> {
        if let Err(error) = oidc::package() {
            aesp_counterpart::skip(&error.to_string());
            return None;
        }
        let idp = OidcProvider::start().await.unwrap();
        let store = Store::for_tests();
        let federation = Federation::new(Wiring {
            store: store.clone(),
            secrets: Secrets::new(vec![]),
            clock: Arc::new(SystemClock),
            entropy: Entropy::from_system(),
            metrics: Metrics::register(&prometheus::Registry::new()).unwrap(),
            address: "https://host.example".into(),
            saml: aesp_saml::Worker::new("nowhere".into()),
        });
        let world = Self { idp, store, federation };
        world.trust("idp", change).await;
        Some(world)
    }

    /// Has the tenant trust the provider, under a name of its own.
    async fn trust(&self, name: &str, change: fn(&mut Provider)) {
        let secret = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(secret.path(), "s3cret").unwrap();
        let (_, path) = secret.keep().unwrap();
        let mut provider = Provider::new(name.parse().unwrap(), self.idp.issuer(), "aesp".into());
        provider.client_secret = Some(format!("file:{}", path.display()).parse().unwrap());
        provider.audiences.insert("urn:aesp".into());
        change(&mut provider);
        let put = self.store.run::<_, Error, _>(move |tx| {
            let provider = provider.clone();
            Box::pin(async move { put_provider(tx, TENANT, &provider).await })
        });
        put.await.unwrap();
    }
}

fn idp() -> SourceName {
    "idp".parse().unwrap()
}

fn refusal<T: std::fmt::Debug>(outcome: Result<T, Error>) -> Refusal {
    match outcome {
        Err(Error::Refused(refusal)) => refusal,
        other => panic!("{other:?}"),
    }
}
