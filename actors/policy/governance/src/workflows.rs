//! Changes workflows and finds those that apply, in the caller's transaction.

use std::{
    collections::{BTreeSet, HashSet},
    time::Duration,
};

use aesp_proto::TenantId;
use aesp_storage::{Kind, Transaction};

use crate::{Artifact, Error, Sort, Stage, Workflow, access::administrators};

/// The name of the workflow that says who decides on the calls that threat detection holds.
pub const THREAT_WORKFLOW: &str = "threat";

/// How many workflows a tenant may have.
const MAX_WORKFLOWS: usize = 100;
/// How long a request waits and holds if its workflow says nothing.
const USUAL: Duration = Duration::from_secs(7 * 24 * 3_600);
const USUAL_OF_CALLS: Duration = Duration::from_secs(3_600);

/// What all workflows together demand for one thing.
#[derive(Debug)]
pub(crate) struct Demand {
    /// Their names.
    pub(crate) workflow: String,
    pub(crate) stages: Vec<Stage>,
    pub(crate) expires_after: Duration,
    /// Whether the security tests of a contract must have passed.
    pub(crate) tested: bool,
}

impl Demand {
    /// Returns what is demanded where no workflow says anything: that somebody agrees.
    pub(crate) fn anybody(sort: Sort, workflow: &str) -> Self {
        let workflow = workflow.to_owned();
        let stages = vec![Stage::anybody()];
        Self { workflow, stages, expires_after: usual(sort), tested: false }
    }

    /// Has others agree, too, who do not already.
    pub(crate) fn add(&mut self, more: Self) {
        let new = more.stages.into_iter().filter(|stage| !self.stages.contains(stage));
        self.stages.extend(new.collect::<Vec<_>>());
        self.expires_after = self.expires_after.min(more.expires_after);
        let known = || self.workflow.split(", ");
        let new = more.workflow.split(", ").filter(|name| !known().any(|known| known == *name));
        let names: Vec<_> = known().chain(new).filter(|name| !name.is_empty()).collect();
        self.workflow = names.join(", ");
    }

    /// Adds up what the workflows demand, each in its turn: a tenant's own take nothing from the platform's.
    fn of(workflows: Vec<Workflow>, artifact: &Artifact) -> Option<Self> {
        let demanding: Vec<_> = workflows.into_iter().filter(|workflow| workflow.demands(artifact)).collect();
        let stages = demanding.iter().flat_map(|workflow| &workflow.stages);
        let stages: Vec<_> = stages.filter(|stage| stage.when.holds(artifact)).cloned().collect();
        if stages.is_empty() {
            return None;
        }
        let names: Vec<_> = demanding.iter().map(|workflow| workflow.name.as_str()).collect();
        let lives = demanding.iter().filter_map(|workflow| workflow.expires_after);
        let expires_after = lives.min().unwrap_or(usual(artifact.sort));
        let tested = demanding.iter().any(|workflow| workflow.tested);
        Some(Self { workflow: names.join(", "), stages, expires_after, tested })
    }
}

fn usual(sort: Sort) -> Duration {
    if matches!(sort, Sort::Call | Sort::Override) { USUAL_OF_CALLS } else { USUAL }
}

/// Returns what is demanded for the artefact; nothing if it needs no approval. Of the tenant's own workflows only the one `named`, if
/// there is such a one.
pub(crate) async fn demanded(
    tx: &Transaction,
    tenant: TenantId,
    artifact: &Artifact,
    named: Option<&str>,
) -> Result<Option<Demand>, Error> {
    let mut workflows = everywhere(tx, tenant).await?;
    let mut own = tx.scan_all::<Workflow>(tenant, vec![]).await?;
    let is_named = |workflow: &Workflow| named == Some(workflow.name.as_str()) && workflow.demands(artifact);
    if own.iter().any(is_named) {
        own.retain(is_named);
    }
    workflows.extend(own);
    let somebody = || artifact.always.then(|| Demand::anybody(artifact.sort, ""));
    Ok(Demand::of(workflows, artifact).or_else(somebody))
}

/// Returns what is demanded for a call that threat detection holds: the platform's workflows, and the one named `threat` or else an
/// administrator. The tenant's other workflows are about other calls, so their approvers have no say.
pub(crate) async fn demanded_for_threat(
    tx: &Transaction,
    tenant: TenantId,
    artifact: &Artifact,
) -> Result<Demand, Error> {
    let mut workflows = everywhere(tx, tenant).await?;
    let key = tx.blind(tenant, Kind::APPROVAL_WORKFLOW, THREAT_WORKFLOW).await?;
    workflows.extend(tx.get::<Workflow>(tenant, &key).await?);
    let names_approvers = workflows.iter().any(|workflow| {
        let has_stage = workflow.stages.iter().any(|stage| stage.when.holds(artifact));
        workflow.name == THREAT_WORKFLOW && workflow.demands(artifact) && has_stage
    });
    let approvers = BTreeSet::from([administrators(tenant)]);
    let stage = Stage { name: "administrators".into(), approvers, ..Stage::anybody() };
    let by_default = Demand { stages: vec![stage], ..Demand::anybody(artifact.sort, THREAT_WORKFLOW) };
    let Some(mut demand) = Demand::of(workflows, artifact) else { return Ok(by_default) };
    if !names_approvers {
        demand.add(by_default);
    }
    Ok(demand)
}

/// Returns whether a workflow of the platform has a say in the artefact.
pub(crate) async fn is_demanded_by_platform(
    tx: &Transaction,
    tenant: TenantId,
    artifact: &Artifact,
) -> Result<bool, Error> {
    Ok(Demand::of(everywhere(tx, tenant).await?, artifact).is_some())
}

/// Returns those of the roles for which an approval is demanded; of several with the same stages only the first, so that nobody
/// is asked twice about one change.
///
/// # Errors
/// The store's.
pub async fn guarded_roles(
    tx: &Transaction,
    tenant: TenantId,
    mut roles: Vec<String>,
) -> Result<Vec<String>, Error> {
    let workflows = list_workflows(tx, tenant).await?;
    let mut seen = HashSet::new();
    roles.retain(|role| {
        let artifact = Artifact::change(Sort::Role, role.as_str(), role.as_str(), &[]);
        let mut stages: Vec<bool> = Vec::new();
        for (_, workflow) in &workflows {
            let demands = workflow.demands(&artifact);
            stages.extend(workflow.stages.iter().map(|stage| demands && stage.when.holds(&artifact)));
        }
        stages.contains(&true) && seen.insert(stages)
    });
    Ok(roles)
}

/// Returns the workflows that the platform demands of the tenant.
async fn everywhere(tx: &Transaction, tenant: TenantId) -> Result<Vec<Workflow>, Error> {
    if tenant == TenantId::PLATFORM {
        return Ok(Vec::new());
    }
    let mut workflows = tx.scan_all::<Workflow>(TenantId::PLATFORM, vec![]).await?;
    workflows.retain(|workflow| workflow.everywhere);
    Ok(workflows)
}

/// Stores a new workflow. It is demanded from the commit.
///
/// # Errors
/// [`Error::Invalid`], [`Error::Exists`], [`Error::TooMany`].
pub async fn create_workflow(
    tx: &Transaction,
    tenant: TenantId,
    workflow: &Workflow,
) -> Result<Workflow, Error> {
    check(tenant, workflow)?;
    let key = tx.blind(tenant, Kind::APPROVAL_WORKFLOW, &workflow.name).await?;
    if tx.get::<Workflow>(tenant, &key).await?.is_some() {
        return Err(Error::Exists(workflow.name.clone()));
    }
    if tx.scan_all::<Workflow>(tenant, vec![]).await?.len() >= MAX_WORKFLOWS {
        return Err(Error::Invalid(format!("a tenant has at most {MAX_WORKFLOWS} workflows")));
    }
    let stored = Workflow { version: 1, ..workflow.clone() };
    tx.put(tenant, &key, &stored).await?;
    Ok(stored)
}

/// Replaces a workflow whose version is the one given.
///
/// # Errors
/// [`Error::Invalid`], [`Error::Unknown`], [`Error::OtherVersion`].
pub async fn update_workflow(
    tx: &Transaction,
    tenant: TenantId,
    workflow: &Workflow,
) -> Result<Workflow, Error> {
    check(tenant, workflow)?;
    let key = tx.blind(tenant, Kind::APPROVAL_WORKFLOW, &workflow.name).await?;
    let held = tx.get::<Workflow>(tenant, &key).await?.ok_or(Error::Unknown("workflow"))?;
    if held.version != workflow.version {
        return Err(Error::OtherVersion(held.version));
    }
    let stored = Workflow { version: held.version + 1, ..workflow.clone() };
    tx.put(tenant, &key, &stored).await?;
    Ok(stored)
}

/// Removes a workflow.
///
/// # Errors
/// [`Error::Unknown`].
pub async fn delete_workflow(tx: &Transaction, tenant: TenantId, name: &str) -> Result<(), Error> {
    let key = tx.blind(tenant, Kind::APPROVAL_WORKFLOW, name).await?;
    if tx.get::<Workflow>(tenant, &key).await?.is_none() {
        return Err(Error::Unknown("workflow"));
    }
    Ok(tx.delete::<Workflow>(tenant, &key).await?)
}

/// Returns the workflows that hold in the tenant, each with its owner: the platform's first, then by name.
///
/// # Errors
/// [`Error::Store`].
pub async fn list_workflows(tx: &Transaction, tenant: TenantId) -> Result<Vec<(TenantId, Workflow)>, Error> {
    let platform = everywhere(tx, tenant).await?.into_iter().map(|workflow| (TenantId::PLATFORM, workflow));
    let own = tx.scan_all::<Workflow>(tenant, vec![]).await?.into_iter().map(|workflow| (tenant, workflow));
    let mut all: Vec<_> = platform.chain(own).collect();
    all.sort_by(|(a, x), (b, y)| (a, &x.name).cmp(&(b, &y.name)));
    Ok(all)
}

fn check(tenant: TenantId, workflow: &Workflow) -> Result<(), Error> {
    workflow.check()?;
    if workflow.everywhere && tenant != TenantId::PLATFORM {
        return Err(Error::Invalid("only the platform's workflows hold everywhere".into()));
    }
    Ok(())
}
