mod arrival;
mod browser;
mod device;
mod explain;
mod logout;
mod probe;
mod token;

use std::sync::Arc;

use aesp_identity::SourceName;
use aesp_keys::Secrets;
use aesp_proto::{Clock, Entropy, TenantId, Timestamp};
use aesp_storage::{Store, TenantKeys};
use dashmap::DashMap;

pub use self::{
    arrival::Arrival,
    browser::{Answered, Begun},
    device::{DeviceLogin, Polled},
    logout::LoggedOut,
    probe::Tested,
};
use crate::{Error, Metrics, Provider, client::Client, store::list_providers};

/// What the component works with.
pub struct Wiring {
    /// Has the tenants' providers.
    pub store: Store,
    /// Where the clients' secrets are.
    pub secrets: Secrets,
    /// The source of the current time.
    pub clock: Arc<dyn Clock>,
    /// Draws the states of logins.
    pub entropy: Entropy,
    /// Counts.
    pub metrics: Metrics,
    /// Where browsers and providers reach this Host: `https://…`, without a slash at its end.
    pub address: String,
    /// Reads what SAML providers send.
    pub saml: aesp_saml::Worker,
}

/// The identity providers of all tenants, as this node speaks with them. Cheap to clone.
#[derive(Clone)]
pub struct Federation(Arc<Inner>);

struct Inner {
    wiring: Wiring,
    clients: DashMap<(TenantId, SourceName), Arc<Client>>,
}

impl Federation {
    /// Creates the component; no provider is asked yet.
    #[must_use]
    pub fn new(wiring: Wiring) -> Self {
        Self(Arc::new(Inner { wiring, clients: DashMap::new() }))
    }

    /// Reads the tenant's providers, and the keys that logins are tied together with.
    async fn providers(&self, tenant: TenantId) -> Result<(Vec<Provider>, Arc<TenantKeys>), Error> {
        let read = self.0.wiring.store.run(move |tx| {
            Box::pin(async move {
                Ok::<_, Error>((list_providers(tx, tenant).await?, tx.tenant_keys(tenant).await?))
            })
        });
        match read.await {
            // Nobody learns which tenants there are.
            Err(Error::Storage(aesp_storage::Error::KeyDestroyed { .. })) => Err(Error::Unknown),
            read => read,
        }
    }

    pub(crate) fn address(&self) -> &str {
        &self.0.wiring.address
    }

    pub(crate) fn store(&self) -> &Store {
        &self.0.wiring.store
    }

    pub(crate) fn entropy(&self) -> &Entropy {
        &self.0.wiring.entropy
    }

    pub(crate) fn worker(&self) -> &aesp_saml::Worker {
        &self.0.wiring.saml
    }

    pub(crate) fn now(&self) -> Timestamp {
        self.0.wiring.clock.now()
    }

    pub(crate) async fn choose(
        &self,
        tenant: TenantId,
        named: Option<&SourceName>,
    ) -> Result<(Arc<Client>, Arc<TenantKeys>), Error> {
        let (mut providers, keys) = self.providers(tenant).await?;
        providers.retain(|provider| named.is_none_or(|name| provider.name == *name));
        match (providers.pop(), providers.is_empty()) {
            (Some(provider), true) => Ok((self.client(tenant, provider)?, keys)),
            (Some(_), false) => Err(Error::Several),
            (None, _) => Err(Error::Unknown),
        }
    }

    /// Returns the client of a provider with these very settings.
    fn client(&self, tenant: TenantId, provider: Provider) -> Result<Arc<Client>, Error> {
        let place = (tenant, provider.name.clone());
        if let Some(client) = self.0.clients.get(&place).filter(|client| client.provider == provider) {
            return Ok(Arc::clone(&client));
        }
        let client = Arc::new(Client::new(provider, &self.0.wiring.secrets)?);
        self.0.clients.insert(place, Arc::clone(&client));
        Ok(client)
    }

    pub(crate) fn counted<T>(&self, outcome: Result<T, Error>) -> Result<T, Error> {
        self.0.wiring.metrics.login(outcome.as_ref().err());
        if let Err(Error::Refused(refusal)) = &outcome {
            tracing::info!(reason = refusal.name(), "a login by an identity provider was refused");
        }
        outcome
    }
}
