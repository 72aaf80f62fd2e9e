use std::{net::IpAddr, sync::Arc};

use aesp_audit::Recorder;
use aesp_cluster::Ownership;
use aesp_identity::{OnTakenName, Person, SourceName};
use aesp_keys::Secrets;
use aesp_outbound::Failure;
use aesp_proto::{Clock, Entropy, PrincipalId, TenantId};
use aesp_storage::Store;
use async_trait::async_trait;
use dashmap::DashMap;
use tokio::time::Instant;

use crate::{Directory, Error, Metrics, Server, login, operate, pool::Pool, username::Username};

/// What directories work with.
pub struct Wiring {
    /// The store.
    pub store: Store,
    /// Which tenants this node owns.
    pub ownership: Ownership,
    /// Where changes of people are put on record.
    pub recorder: Recorder,
    /// What time it is.
    pub clock: Arc<dyn Clock>,
    /// For ids.
    pub entropy: Entropy,
    /// Where the passwords of the Host's own accounts lie.
    pub secrets: Secrets,
    /// Where it is counted.
    pub metrics: Metrics,
}

/// Makes what a directory took from people hold on every node. Implemented where the nodes are known.
#[async_trait]
pub trait Settle: Send + Sync {
    /// Returns once revoked permissions are enforced for the tenant's users, and the deactivated ones have no sessions.
    async fn settle(&self, tenant: TenantId, deactivated: Vec<PrincipalId>) -> Result<(), aesp_proto::Error>;
}

/// The directories of all tenants, as this node reaches them. Cheap to clone.
#[derive(Clone)]
pub struct Directories(pub(crate) Arc<Inner>);

pub(crate) struct Inner {
    pub(crate) wiring: Wiring,
    pools: DashMap<(TenantId, SourceName), Arc<Pool>>,
}

/// Somebody whom a directory has let in.
#[derive(Clone, Debug)]
pub struct Vouched {
    /// Who it is, with its groups as they are now.
    pub person: Person,
    /// What becomes of a name that another has.
    pub on_taken_name: OnTakenName,
}

/// What a look at a directory showed.
#[derive(Debug)]
pub struct Report {
    /// Its servers, and what is wrong with them.
    pub servers: Vec<(Server, Option<Failure>)>,
    /// Whom it knows by the name that was asked for.
    pub person: Option<Person>,
}

impl Directories {
    /// Takes what it works with; connects to nothing yet.
    #[must_use]
    pub fn new(wiring: Wiring) -> Self {
        Self(Arc::new(Inner { wiring, pools: DashMap::new() }))
    }

    /// Has the directory that a name leads to say who somebody is. Wrong passwords count against the address that they are `from`.
    ///
    /// # Errors
    /// [`Error::Refused`]; [`Error::Busy`] and [`Error::Unavailable`] if it can't be asked; the store's.
    pub async fn log_in(
        &self,
        tenant: TenantId,
        username: &str,
        password: &str,
        from: Option<IpAddr>,
    ) -> Result<Vouched, Error> {
        let began = Instant::now();
        let vouched = self.vouch(tenant, username, password, from).await;
        let metrics = &self.0.wiring.metrics;
        metrics.login_seconds.observe(began.elapsed().as_secs_f64());
        let outcome = match &vouched {
            Ok(_) => "granted",
            Err(Error::Refused(_)) => "refused",
            Err(Error::Busy) => "busy",
            Err(_) => "away",
        };
        metrics.logins.with_label_values(&[outcome]).inc();
        vouched
    }

    async fn vouch(
        &self,
        tenant: TenantId,
        username: &str,
        password: &str,
        from: Option<IpAddr>,
    ) -> Result<Vouched, Error> {
        let username = Username::parse(username).map_err(Error::Refused)?;
        let listed = self.0.wiring.store.run(move |tx| Box::pin(operate::list(tx, tenant))).await;
        let directories = match listed {
            // An unauthenticated client that guesses tenants learns nothing.
            Err(error) if error.is_over() => Vec::new(),
            listed => listed?,
        };
        let directory = username.choose(&directories, |one| &one.settings).map_err(Error::Refused)?;
        let pool = self.pool(tenant, directory);
        let now = self.0.wiring.clock.now();
        let store = &self.0.wiring.store;
        let person =
            login::log_in(store, tenant, &pool, &directory.name, username, password, from, now).await?;
        Ok(Vouched { person, on_taken_name: directory.settings.taken_name.into() })
    }

    /// Tries each server of a directory as the Host's own account, and looks somebody up as a login would, without a password.
    ///
    /// # Errors
    /// [`Error::NotFound`]; [`Error::Invalid`] for a name that can't be one; [`Error::Unavailable`]; the store's.
    pub async fn test(&self, tenant: TenantId, name: &SourceName, username: &str) -> Result<Report, Error> {
        let named = name.clone();
        let found = self.0.wiring.store.run(move |tx| {
            let name = named.clone();
            Box::pin(async move { operate::find(tx, tenant, &name).await })
        });
        let directory = found.await?;
        let pool = self.pool(tenant, &directory);
        let servers = pool.try_each().await;
        let mut person = None;
        if !username.is_empty() && servers.iter().any(|(_, trouble)| trouble.is_none()) {
            let malformed = |_| Error::Invalid(r"write name, name@domain or DOMAIN\name".into());
            let username = Username::parse(username).map_err(malformed)?;
            if let Some(entry) = login::find(&pool, username).await? {
                person = Some(login::describe(&pool, name, &entry, self.0.wiring.clock.now()).await?);
            }
        }
        Ok(Report { servers, person })
    }

    /// Returns the connections to a directory under its settings as they are now.
    pub(crate) fn pool(&self, tenant: TenantId, directory: &Directory) -> Arc<Pool> {
        let key = (tenant, directory.name.clone());
        let mut kept = self.0.pools.entry(key).or_insert_with(|| Arc::new(self.connections(directory)));
        if *kept.settings != directory.settings {
            *kept = Arc::new(self.connections(directory));
        }
        Arc::clone(&kept)
    }

    fn connections(&self, directory: &Directory) -> Pool {
        Pool::new(directory.settings.clone(), self.0.wiring.secrets.clone())
    }
}

impl std::fmt::Debug for Directories {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Directories").field("reached", &self.0.pools.len()).finish_non_exhaustive()
    }
}
