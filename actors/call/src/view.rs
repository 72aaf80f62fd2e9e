use std::{
    collections::BTreeMap,
    sync::{Arc, OnceLock},
};

use aesp_catalog::Compiler;
use aesp_governance::TenantView;
use aesp_identity::Principal;
use aesp_policy::Subject;
use aesp_proto::{PrincipalId, Revision, TenantId, Timestamp};
use aesp_runtime::Revisions;
use aesp_storage::{Changes, Mark, Transaction};

use crate::{Error, own_name::JudgedTools};

/// Everything that decides a tenant's calls, as it stood at one revision. Immutable; shared by all calls in progress.
#[derive(Debug)]
pub struct View {
    /// Of the tenant's own permissions.
    pub revision: Revision,
    /// Of the platform's, whose catalogue and quotas reach into every tenant.
    pub platform_revision: Revision,
    /// Life-cycle state, quotas, configuration.
    pub tenant: Arc<aesp_tenant::Snapshot>,
    /// The contracts it is offered, compiled.
    pub catalog: Arc<aesp_catalog::Snapshot>,
    /// Its principals and what was revoked of theirs.
    pub identity: Arc<aesp_identity::Snapshot>,
    /// Its roles and policies.
    pub policy: Arc<aesp_policy::Snapshot>,
    /// Its emergency overrides.
    pub overrides: Arc<aesp_governance::Overrides>,
    /// The calls that its approvers rejected.
    pub rejections: aesp_governance::Rejections,
    /// Its prices and budgets.
    pub costs: aesp_cost::Snapshot,
    /// Its risk scores, and the actions against threats.
    pub threats: aesp_threat::Snapshot,
    /// Its MCP servers, without their secrets.
    pub servers: aesp_servers::Servers,
    /// Its stored toolsets. [`View::offer`] also knows those of servers.
    pub toolsets: aesp_toolsets::Toolsets,
    /// Whether it has a legal hold. Then every call keeps its outcome.
    pub(crate) has_legal_hold: bool,
    may_read_untrusted: OnceLock<bool>,
    pub(crate) judged_tools: JudgedTools,
    /// How far `costs`, `identity`, `policy`, `servers` and `toolsets` have followed their rows.
    mark: Mark,
}

/// What the store says of a view at one read version, so that its parts agree with each other: of contracts, principals, roles and
/// policies, of which there may be very many, only what has changed.
pub(crate) struct Read {
    revisions: Revisions,
    changes: Changes,
    tenant: aesp_tenant::Snapshot,
    catalog: aesp_catalog::Update,
    identity: aesp_identity::Update,
    policy: aesp_policy::Update,
    overrides: aesp_governance::Overrides,
    rejections: aesp_governance::Rejections,
    costs: aesp_cost::Update,
    threats: aesp_threat::Snapshot,
    servers: aesp_servers::Update,
    toolsets: aesp_toolsets::Update,
    has_legal_hold: bool,
}

/// Returns what other systems say of a principal, as policies may ask for it. Where two say different things, the first counts.
#[must_use]
pub fn subject(principal: &Principal) -> Subject {
    let mut attributes = BTreeMap::new();
    for (name, value) in principal.persons.iter().flat_map(|person| &person.attributes) {
        attributes.entry(name.clone()).or_insert_with(|| value.clone());
    }
    Subject { groups: principal.groups().collect(), attributes }
}

impl Read {
    /// Reads what leads from `last` and `catalog` to the view of now. Returns nothing if `catalog` has to catch up first.
    ///
    /// # Errors
    /// Those of the parts; a tenant without a row is [`Error::UnknownTenant`].
    pub(crate) async fn since(
        tx: &Transaction,
        tenant: TenantId,
        catalog: &aesp_catalog::Snapshot,
        last: Option<&View>,
    ) -> Result<Option<Self>, Error> {
        let own = match aesp_tenant::Snapshot::load(tx, tenant).await {
            Err(aesp_tenant::Error::NotFound) => return Err(Error::UnknownTenant),
            loaded => loaded?,
        };
        // What a deleted tenant had went with its keys.
        if own.row().status == aesp_tenant::Status::Deleted {
            return Err(Error::UnknownTenant);
        }
        let Some(catalog) = aesp_catalog::Update::read(tx, catalog).await? else { return Ok(None) };
        let changes = tx.changes_since(tenant, last.map(|last| last.mark)).await?;
        Ok(Some(Self {
            revisions: Revisions {
                tenant: tx.revision(tenant).await?,
                platform: tx.revision(TenantId::PLATFORM).await?,
            },
            tenant: own,
            catalog,
            identity: aesp_identity::Update::read(tx, &changes).await?,
            policy: aesp_policy::Update::read(tx, &changes).await?,
            overrides: aesp_governance::Overrides::load(tx, tenant).await?,
            rejections: Box::pin(aesp_governance::Rejections::load(tx, tenant)).await?,
            costs: Box::pin(aesp_cost::Update::read(tx, &changes)).await?,
            threats: Box::pin(aesp_threat::Snapshot::load(tx, tenant)).await?,
            servers: Box::pin(aesp_servers::Update::read(tx, &changes)).await?,
            toolsets: Box::pin(aesp_toolsets::Update::read(tx, &changes)).await?,
            has_legal_hold: Box::pin(aesp_privacy::has_hold(tx, tenant)).await?,
            changes,
        }))
    }

    /// Makes the view, from the same `last` and `catalog`. Computes, for seconds if a large tenant was read whole.
    ///
    /// # Errors
    /// [`Error::Policy`].
    pub(crate) fn into_view(
        self,
        catalog: &aesp_catalog::Snapshot,
        last: Option<&View>,
        compiler: &Compiler,
    ) -> Result<View, Error> {
        let tenant = self.changes.tenant();
        let (identity, policy) = match last {
            Some(last) if !self.changes.is_everything() => ((*last.identity).clone(), (*last.policy).clone()),
            _ => (aesp_identity::Snapshot::empty(tenant), aesp_policy::Snapshot::empty(tenant)),
        };
        let is_known = |principal: &&Principal| !principal.persons.is_empty();
        let subjects = self.identity.principals().map(|(id, now)| (id, now.filter(is_known).map(subject)));
        let policy =
            policy.updated(self.policy, subjects)?.in_environment(self.tenant.config().environment());
        let policy = policy.with_budget(self.tenant.config().budget_state());
        Ok(View {
            revision: self.revisions.tenant,
            platform_revision: self.revisions.platform,
            tenant: Arc::new(self.tenant),
            catalog: Arc::new(catalog.updated(self.catalog, compiler)),
            identity: Arc::new(identity.updated(self.identity)),
            policy: Arc::new(policy),
            overrides: Arc::new(self.overrides),
            rejections: self.rejections,
            costs: last
                .map_or_else(|| aesp_cost::Snapshot::empty(tenant), |last| last.costs.clone())
                .updated(self.costs),
            threats: self.threats,
            servers: last.map(|last| last.servers.clone()).unwrap_or_default().updated(self.servers),
            toolsets: last.map(|last| last.toolsets.clone()).unwrap_or_default().updated(self.toolsets),
            has_legal_hold: self.has_legal_hold,
            may_read_untrusted: OnceLock::new(),
            judged_tools: JudgedTools::default(),
            mark: self.changes.mark(),
        })
    }
}

impl View {
    /// Returns whether any of its tools is untrusted, or can be given a downloaded file.
    pub(crate) fn may_read_untrusted(&self) -> bool {
        *self.may_read_untrusted.get_or_init(|| {
            self.catalog.all().any(|tool| {
                let contract = tool.contract();
                contract.exposure().untrusted || aesp_threat::takes_files(contract.parameters())
            })
        })
    }

    /// Returns whether the principal has a built-in role of administrators, in whatever way and on whatever terms.
    #[must_use]
    pub fn is_administrator(&self, principal: PrincipalId, now: Timestamp) -> bool {
        self.policy
            .possible_roles_of(principal, now)
            .iter()
            .any(|role| role == "tenant-admin" || role == "platform-admin")
    }

    /// Returns the revisions of what it was loaded from.
    #[must_use]
    pub fn revisions(&self) -> Revisions {
        Revisions { tenant: self.revision, platform: self.platform_revision }
    }

    /// Returns whether nothing that `other` was loaded from has changed since.
    #[must_use]
    pub fn same_revisions(&self, other: &Self) -> bool {
        self.revision == other.revision && self.platform_revision == other.platform_revision
    }

    /// Returns whether nothing but contracts has changed between the two.
    #[must_use]
    pub fn same_but_for_contracts(&self, other: &Self) -> bool {
        let others =
            |view: &Self| (view.revision.0 + view.platform_revision.0).wrapping_sub(view.catalog.revisions());
        others(self) == others(other)
    }
}

impl From<&View> for TenantView {
    fn from(view: &View) -> Self {
        Self {
            id: view.tenant.id(),
            name: view.tenant.row().name.clone(),
            catalog: Arc::clone(&view.catalog),
            identity: Arc::clone(&view.identity),
            policy: Arc::clone(&view.policy),
            overrides: Arc::clone(&view.overrides),
        }
    }
}
