//! Finds a server's provider, and the client that the Host is there.

use aesp_oauth_client::{Client, Failure, Provider};
use aesp_proto::{Error, TenantId};
use aesp_servers::Server;
use aesp_storage::{Blind, Kind, Row, Transaction};
use serde::{Deserialize, Serialize};

use crate::{
    Connections, error,
    grant::{Source, configured_client},
    refusal::Refusal,
    rows::{has_epoch, server_key},
};

/// What the Host remembers of a server's provider, by the server's key.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ClientRow {
    pub(crate) epoch: u64,
    /// Empty if the row has only a refusal.
    issuer: String,
    /// Absent for a configured client.
    registration: Option<Registration>,
    #[serde(default)]
    pub(crate) refusal: Option<Refusal>,
}

impl ClientRow {
    pub(crate) fn empty(epoch: u64) -> Self {
        Self { epoch, issuer: String::new(), registration: None, refusal: None }
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Registration {
    client: Client,
    redirect_uri: String,
    /// The server's. A provider that has forgotten the client tells only the browser, so a restart of the server registers again.
    revision: u64,
}

impl Row for ClientRow {
    const KIND: Kind = Kind::CONNECTION_CLIENT;
    type Key = Blind;
}

/// What the store has for asking a server's provider.
#[derive(Clone, Debug)]
pub(crate) struct Setup {
    pub(crate) tenant: TenantId,
    pub(crate) key: Blind,
    pub(crate) server: Server,
    pub(crate) configured: Option<Client>,
    known: Option<ClientRow>,
}

impl Setup {
    pub(crate) async fn read(tx: &Transaction, tenant: TenantId, server: Server) -> Result<Self, Error> {
        let key = server_key(tx, tenant, &server.name).await?;
        let configured = configured_client(tx, tenant, &server).await?;
        let known = tx.get::<ClientRow>(tenant, &key).await?.filter(|known| has_epoch(&server, known.epoch));
        let known = known.filter(|known| !known.issuer.is_empty());
        Ok(Self { tenant, key, server, configured, known })
    }

    pub(crate) fn ca_pem(&self) -> &str {
        self.server.remote().map_or("", |remote| remote.ca_pem.as_str())
    }
}

/// Forgets a registration that the provider no longer knows, unless another has replaced it.
pub(crate) async fn forget_registration(
    tx: &Transaction,
    tenant: TenantId,
    server: Blind,
    client_id: &str,
) -> Result<(), Error> {
    let registration = tx.get::<ClientRow>(tenant, &server).await?.and_then(|known| known.registration);
    if registration.is_some_and(|registration| registration.client.id == client_id) {
        tx.delete::<ClientRow>(tenant, &server).await?;
    }
    Ok(())
}

impl Connections {
    /// Discovers the provider. It is never cached: logins are rare, and a server may move to another.
    pub(crate) async fn discover(&self, setup: &Setup) -> Result<Provider, Failure> {
        let (remote, settings) =
            error::oauth_of(&setup.server).map_err(|error| Failure::Unusable(error.to_string()))?;
        let oauth = self.0.oauth.trusting(&remote.ca_pem);
        let provider = if setup.server.is_rest() {
            Box::pin(oauth.discover_for_rest(&remote.url, settings)).await?
        } else {
            Box::pin(oauth.discover(&remote.url, settings)).await?
        };
        // INVARIANT: a server can't have a configured client's secret sent to another provider than the one that it named first.
        if setup.configured.is_some()
            && setup.known.as_ref().is_some_and(|known| known.issuer != provider.issuer)
        {
            return Err(Failure::Unusable(
                "it names another issuer than the one that its client_id was used at; if it has moved, set its OAuth issuer and client_id"
                    .into(),
            ));
        }
        Ok(provider)
    }

    /// Chooses the client: the configured one, else the Host's metadata document, else a registration.
    pub(crate) async fn source(
        &self,
        setup: &Setup,
        provider: Provider,
        scopes: &[String],
    ) -> Result<Source, Failure> {
        let client = match &setup.configured {
            Some(client) => {
                if setup.known.is_none() {
                    self.remember(setup, &provider, None).await?;
                }
                client.clone()
            }
            None => Box::pin(self.own_client(setup, &provider, scopes)).await?,
        };
        Ok(Source { provider, client, ca_pem: setup.ca_pem().to_owned() })
    }

    async fn own_client(
        &self,
        setup: &Setup,
        provider: &Provider,
        scopes: &[String],
    ) -> Result<Client, Failure> {
        let host = &self.0.host;
        let oauth = self.0.oauth.trusting(setup.ca_pem());
        if let Some(client) = oauth.client_by_document(provider, host).await {
            return Ok(client);
        }
        let redirect_uri = host.redirect_uri();
        let revision = setup.server.revision;
        if let Some(known) = &setup.known
            && let Some(registration) = &known.registration
            && known.issuer == provider.issuer
            && registration.redirect_uri == redirect_uri
            && registration.revision == revision
            && registration.client.serves(provider, scopes, self.now())
        {
            return Ok(registration.client.clone());
        }
        let client = oauth.register(provider, host, scopes).await?;
        self.remember(setup, provider, Some(Registration { client: client.clone(), redirect_uri, revision }))
            .await?;
        Ok(client)
    }

    /// Of two registrations at once the later stays. Both work, because each login keeps its own.
    async fn remember(
        &self,
        setup: &Setup,
        provider: &Provider,
        registration: Option<Registration>,
    ) -> Result<(), Failure> {
        let row = ClientRow {
            epoch: setup.server.connection_epoch,
            issuer: provider.issuer.clone(),
            registration,
            refusal: None,
        };
        let stored = self.store().run_borrowing(|tx| Box::pin(tx.put(setup.tenant, &setup.key, &row))).await;
        stored.map_err(|error| Failure::Unavailable(Error::from(error).to_string()))
    }
}
