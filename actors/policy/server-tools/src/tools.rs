//! Compares a server's reported list with its contracts.

use std::{
    collections::BTreeSet,
    hash::{DefaultHasher, Hash as _, Hasher as _},
    sync::Arc,
};

use aesp_audit::Recorder;
use aesp_catalog::{Histories, Listings, Plan, ServerVersion, Status, Step};
use aesp_proto::{Entropy, Error, ErrorCode, TenantId, v1};
use aesp_servers::Server;
use aesp_storage::Store;
use quick_cache::sync::Cache;
use tokio::sync::Semaphore;

use crate::{
    ToolList,
    choice::{self, Revision},
    progress::only_retires,
    rows::{self, Index},
};

/// How many servers' counts of changed tools are remembered.
const COUNTS: usize = 10_000;
/// So many lists are read or compared at once in the process; the others wait.
static TURNS: Semaphore = Semaphore::const_new(2);

/// Stores reported lists, and plans upgrades from them. Cheap to clone.
#[derive(Clone)]
pub struct ServerTools {
    pub(crate) store: Store,
    pub(crate) recorder: Recorder,
    pub(crate) entropy: Entropy,
    listings: Listings,
    changed: Arc<Cache<Compared, u32>>,
}

/// All that a remembered count of changed tools depends on.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Compared {
    tenant: TenantId,
    server: String,
    revision: u64,
    list: String,
    versions: u64,
}

/// What an upgrade leads to.
pub(crate) struct Current {
    pub(crate) server: Option<Server>,
    pub(crate) list: ToolList,
    /// The operations of a REST API that have no tool.
    pub(crate) skipped: Vec<v1::ImportRefusal>,
}

/// How many tools a server has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ToolCounts {
    /// With a version in service.
    pub active: u32,
    /// With a draft.
    pub draft: u32,
    /// In service, and an upgrade would change or retire them. Not those whose new version is served already.
    pub changed: u32,
}

impl ServerTools {
    /// Creates the handle.
    #[must_use]
    pub fn new(store: Store, listings: Listings, recorder: Recorder, entropy: Entropy) -> Self {
        Self { store, recorder, entropy, listings, changed: Arc::new(Cache::new(COUNTS)) }
    }

    /// Returns the server's drafts and versions in service.
    ///
    /// # Errors
    /// Those of the store.
    pub async fn contracts(&self, tenant: TenantId, name: &str) -> Result<Vec<ServerVersion>, Error> {
        let mut versions = self.listings.of_server(&self.store, tenant, name).await?;
        versions.retain(|version| version.status != Status::Retired);
        Ok(versions)
    }

    /// Returns the server's row, or nothing for a server that is known only by its contracts.
    ///
    /// # Errors
    /// `NOT_FOUND` if it has neither.
    pub async fn find(&self, tenant: TenantId, name: &str) -> Result<Option<Server>, Error> {
        let server = self.store.run_borrowing(|tx| Box::pin(aesp_servers::get(tx, tenant, name))).await?;
        if server.is_none() && self.contracts(tenant, name).await?.is_empty() {
            return Err(aesp_servers::Error::NotFound(name.to_owned()).into());
        }
        Ok(server)
    }

    /// Plans the upgrade that a request asks for, and returns the digest of the list that it used. `statuses` are the server's.
    ///
    /// # Errors
    /// `NOT_FOUND`; `STATE_CONFLICT` if there is no current list, or it is not the one that the request names;
    /// `INVALID_REQUEST` if the server excludes a tool that it doesn't list.
    pub async fn plan_upgrade(
        &self,
        tenant: TenantId,
        request: &v1::UpgradeServerRequest,
        statuses: &[v1::ServerStatus],
    ) -> Result<(Plan, String), Error> {
        let name = request.name.as_str();
        let Current { server, list, skipped } = Box::pin(self.current(tenant, request, statuses)).await?;
        let digest = list.digest().to_owned();
        if !request.tools_digest.is_empty() && request.tools_digest != digest {
            let error =
                Error::new(ErrorCode::StateConflict, format!("the tools of {name} have changed again"));
            return Err(error.remedy(format!("review them again: aesp server upgrade {name} --dry-run")));
        }
        let list = with_known_exclusions(list, server.as_ref()).await?;
        let plan = self.plan(tenant, name, server, list).await?;
        Ok((Plan { skipped, ..plan }, digest))
    }

    /// Returns the server's drafts and versions in service that its current list lacks, as `NAME@VERSION`. `statuses` are the server's.
    ///
    /// # Errors
    /// `NOT_FOUND`; `STATE_CONFLICT` if there is no current list.
    pub async fn unserved(
        &self,
        tenant: TenantId,
        name: &str,
        statuses: &[v1::ServerStatus],
    ) -> Result<BTreeSet<String>, Error> {
        let request = v1::UpgradeServerRequest { name: name.to_owned(), ..Default::default() };
        let Current { server, list, .. } = Box::pin(self.current(tenant, &request, statuses)).await?;
        let plan = Box::pin(self.plan(tenant, name, server, list)).await?;
        Ok(plan.unserved().map(|(tool, version)| format!("{tool}@{version}")).collect())
    }

    async fn current(
        &self,
        tenant: TenantId,
        request: &v1::UpgradeServerRequest,
        statuses: &[v1::ServerStatus],
    ) -> Result<Current, Error> {
        let name = request.name.as_str();
        let server = self.find(tenant, name).await?;
        if !request.tools_json.is_empty() && server.as_ref().is_some_and(|server| !server.is_in_file()) {
            return Err(Error::invalid("tools_json is only for a server of a bridge's file"));
        }
        let is_rest = server.as_ref().is_some_and(Server::is_rest);
        let is_preview = request.definition.is_some() || !request.openapi_document.is_empty();
        if is_preview && !(is_rest && request.dry_run) {
            return Err(Error::invalid(
                "definition and openapi_document are only for a dry run of a REST API",
            ));
        }
        if is_rest {
            return self.current_of_rest(tenant, request).await;
        }
        let list = if request.tools_json.is_empty() {
            let index = self.index(tenant, name).await?;
            let digest = choice::current(name, Revision::of(server.as_ref()), &index, statuses)?;
            self.list(tenant, name, &digest).await?.ok_or_else(|| choice::not_reported(name))?
        } else {
            let bytes = request.tools_json.clone();
            compute(move || ToolList::parse(&bytes)).await?
        };
        Ok(Current { server, list, skipped: Vec::new() })
    }

    /// Counts a server's tools. `statuses` are the server's.
    ///
    /// # Errors
    /// Those of the store.
    pub async fn counts(
        &self,
        tenant: TenantId,
        name: &str,
        server: Option<&Server>,
        statuses: &[v1::ServerStatus],
    ) -> Result<ToolCounts, Error> {
        let versions = self.contracts(tenant, name).await?;
        let names_with = |status| {
            let found = versions.iter().filter(|version| version.status == status);
            count(found.map(|version| &version.name).collect::<BTreeSet<_>>().len())
        };
        let counts =
            ToolCounts { active: names_with(Status::Active), draft: names_with(Status::Draft), changed: 0 };
        if counts.active == 0 {
            return Ok(counts);
        }
        let index = self.index(tenant, name).await?;
        // Only one bridge lists an OAuth server's tools at a time, so the last list counts.
        let statuses = if server.is_some_and(|server| server.oauth().is_some()) { &[] } else { statuses };
        let Ok(digest) = choice::current(name, Revision::of(server), &index, statuses) else {
            return Ok(counts);
        };
        let compared = Compared {
            tenant,
            server: name.to_owned(),
            revision: server.map_or(0, |server| server.revision),
            list: digest,
            versions: hash(&versions),
        };
        if let Some(changed) = self.changed.get(&compared) {
            return Ok(ToolCounts { changed, ..counts });
        }
        let Some(list) = self.list(tenant, name, &compared.list).await? else { return Ok(counts) };
        let plan = self.plan(tenant, name, server.cloned(), list).await?;
        let changed = count(plan.steps.iter().filter(|step| awaits_acceptance(step)).count());
        // Such a step depends on which version is the default, and that can change while `compared` stays.
        if !plan.steps.iter().any(|step| has_active_target(step, &versions)) {
            self.changed.insert(compared, changed);
        }
        Ok(ToolCounts { changed, ..counts })
    }

    pub(crate) async fn plan(
        &self,
        tenant: TenantId,
        name: &str,
        server: Option<Server>,
        list: ToolList,
    ) -> Result<Plan, Error> {
        let owned_name = name.to_owned();
        // A REST API has the same operations for every account.
        let personal = server.clone().filter(|server| server.has_personal_connections() && !server.is_rest());
        let (list, refused) = compute(move || list.drafted(tenant, &owned_name, server.as_ref())).await?;
        let stored = self.listings.of_server(&self.store, tenant, name).await?;
        let mut names = list.names.clone();
        names.extend(stored.into_iter().map(|version| version.name));
        let names = Vec::from_iter(names);
        let histories = Histories::read(&self.store, tenant, &names).await?;
        let mut plan = compute(move || Ok(Plan::new(&list, &histories))).await?;
        plan.refused.extend(refused);
        if let Some(server) = personal {
            plan.unseen = plan
                .steps
                .extract_if(.., |step| step.target.is_none() && server.selects(&step.name))
                .collect();
        }
        Ok(plan)
    }

    pub(crate) async fn index(&self, tenant: TenantId, name: &str) -> Result<Index, Error> {
        self.store.run_borrowing(|tx| Box::pin(Index::read(tx, tenant, name))).await
    }

    async fn list(&self, tenant: TenantId, name: &str, digest: &str) -> Result<Option<ToolList>, Error> {
        self.store.run_borrowing(|tx| Box::pin(rows::get(tx, tenant, name, digest))).await
    }
}

/// Returns whether the step is for a tool in service whose change nobody has accepted yet.
pub(crate) fn awaits_acceptance(step: &Step) -> bool {
    step.from.is_some() && !only_retires(step)
}

fn has_active_target(step: &Step, versions: &[ServerVersion]) -> bool {
    let Some(target) = &step.target else { return false };
    let mut active = versions.iter().filter(|one| one.status == Status::Active && one.name == step.name);
    active.any(|one| one.version == *target.contract.version())
}

/// Returns the list if it has every tool that the server excludes.
async fn with_known_exclusions(list: ToolList, server: Option<&Server>) -> Result<ToolList, Error> {
    let Some(server) = server else { return Ok(list) };
    let exclude = server.definition().exclude;
    if exclude.is_empty() {
        return Ok(list);
    }
    let name = server.name.clone();
    let prefix = server.prefix();
    compute(move || {
        list.check_excluded(&name, &prefix, &exclude)?;
        Ok(list)
    })
    .await
}

/// Runs `work` off the threads that serve calls.
pub async fn compute<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, Error> + Send + 'static,
) -> Result<T, Error> {
    let turn = TURNS.acquire().await.map_err(Error::internal)?;
    let done = tokio::task::spawn_blocking(move || {
        // Held here, because the work goes on when its caller leaves.
        let _turn = turn;
        work()
    });
    done.await.map_err(Error::internal)?
}

fn hash(versions: &[ServerVersion]) -> u64 {
    let mut hasher = DefaultHasher::new();
    versions.hash(&mut hasher);
    hasher.finish()
}

fn count(number: usize) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}
