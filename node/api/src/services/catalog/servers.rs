//! Changes all contracts of an MCP server at once: its first drafts, an upgrade, its removal.

use aesp_call::Granted;
use aesp_catalog::{Retirement, Stage, Step, Target, Transition};
use aesp_governance::{Sort, is_approved};
use aesp_proto::{
    Error,
    actions::{self, Action},
    v1::{
        ContractToActivate, DeleteServerResponse, ServerStatus, UpgradeServerRequest, UpgradeServerResponse,
    },
};
use aesp_server_tools::Progress;
use aesp_toolsets::Present;
use futures::{FutureExt as _, future::join_all};
use serde_json::json;

use super::{Catalog, batch::MAX_CHANGES, unoffered::kept_draft_warnings};
use crate::services::{governed, toolset_warnings};

/// The caller's permissions for the parts of an upgrade.
struct Grants {
    create: Granted,
    activate: Granted,
    retire: Granted,
}

impl Catalog {
    /// Returns the answer and its warnings.
    pub(crate) async fn upgrade_server(
        &self,
        granted: &Granted,
        asked: UpgradeServerRequest,
        statuses: Vec<ServerStatus>,
    ) -> Result<(UpgradeServerResponse, Vec<String>), Error> {
        let tenant = granted.tenant();
        let name = asked.name.as_str();
        let resource = aesp_servers::tag(name);
        let planned = self.base.server_tools.plan_upgrade(tenant, &asked, &statuses).boxed().await;
        let (plan, digest) = self.base.checked(granted, &resource, planned).await?;
        let checked = self.check_renames(tenant, &asked, plan).boxed().await;
        let (plan, mut warnings) = self.base.checked(granted, &resource, checked).await?;
        warnings.extend(kept_draft_warnings(&plan));
        let mut progress = Progress::new(plan, digest, asked.drafts_only);
        if asked.dry_run {
            self.base.was_read(granted, resource, None).await?;
            return Ok((progress.into_answer(), warnings));
        }
        let before = Present::from(&*self.base.views.get(tenant).await?);
        let create = self.permit_for(granted, actions::CONTRACT_CREATE, name).await?;
        let taken = if asked.drafts_only {
            self.store_drafts(&create, &mut progress).boxed().await
        } else {
            let activate = self.permit_for(granted, actions::CONTRACT_ACTIVATE, name).await?;
            let retire = self.permit_for(granted, actions::CONTRACT_RETIRE, name).await?;
            self.take_steps(&Grants { create, activate, retire }, name, &mut progress).boxed().await
        };
        // Also when it was interrupted: what is activated or retired must hold.
        if !progress.is_empty() {
            self.base.store.run(move |tx| Box::pin(aesp_catalog::note_import(tx, tenant))).await?;
            self.base.propagation.apply(tenant).await?;
        }
        self.base.checked(granted, &resource, taken).await?;
        self.base.recorder.append(granted.clone().noting(progress.fields()).changed(resource)).await?;
        let differences = toolset_warnings::since(&self.base, granted, before).await;
        Ok((progress.into_answer(), [differences, warnings].concat()))
    }

    async fn take_steps(&self, grants: &Grants, server: &str, progress: &mut Progress) -> Result<(), Error> {
        self.store_drafts(&grants.create, progress).await?;
        // Removals come first, because a renamed resource takes over the URI of its earlier name.
        let removals = progress.open(|step| step.target.is_none());
        self.retire_steps(&grants.retire, server, &removals, progress).await?;
        let steps = progress.open(|step| step.target.as_ref().is_some_and(|to| to.stage != Stage::Activated));
        let wanted: Vec<_> = steps.iter().filter_map(|step| step.target.as_ref()).map(to_activate).collect();
        let mut results = Vec::new();
        self.activate_batches(&grants.activate, &wanted, &mut results).await?;
        for result in results {
            progress.note(&result.name, result.error.map(Error::from_details).map_or(Ok(()), Err))?;
        }
        let replacements = progress.open(|step| step.target.is_some());
        self.retire_steps(&grants.retire, server, &replacements, progress).await
    }

    async fn store_drafts(&self, granted: &Granted, progress: &mut Progress) -> Result<(), Error> {
        let steps = progress.open(|step| step.target.is_some());
        for batch in steps.chunks(MAX_CHANGES) {
            self.base.access.still(granted).await?;
            let drafts: Vec<_> = batch.iter().map(|step| self.store_target(granted, step)).collect();
            for (step, outcome) in batch.iter().zip(join_all(drafts).await) {
                progress.note(&step.name, outcome)?;
            }
        }
        Ok(())
    }

    async fn store_target(&self, granted: &Granted, step: &Step) -> Result<(), Error> {
        let Some(Target { contract, stage: Stage::New(proposal) }) = step.target.clone() else {
            return Ok(());
        };
        let owner = granted.tenant();
        let resource = format!("contract:{}@{}", contract.name(), contract.version());
        let stored = self.base.commit(granted, resource, move |tx| {
            let contract = contract.clone();
            let proposal = proposal.clone();
            Box::pin(async move { Ok(aesp_catalog::create_proposed(tx, owner, &contract, &proposal).await?) })
        });
        stored.await.map(drop)
    }

    async fn retire_steps(
        &self,
        granted: &Granted,
        server: &str,
        steps: &[Step],
        progress: &mut Progress,
    ) -> Result<(), Error> {
        for batch in steps.chunks(MAX_CHANGES) {
            self.base.access.still(granted).await?;
            let retirements: Vec<_> =
                batch.iter().map(|step| self.retire_step(granted, server, step)).collect();
            for (step, outcome) in batch.iter().zip(join_all(retirements).await) {
                progress.note(&step.name, outcome)?;
            }
        }
        Ok(())
    }

    async fn retire_step(&self, granted: &Granted, server: &str, step: &Step) -> Result<(), Error> {
        let retirement = if step.target.is_some() { Retirement::Replaced } else { Retirement::Removed };
        for version in &step.retires {
            self.retire(granted, server, &step.name, version.to_string(), retirement).await?;
        }
        Ok(())
    }

    async fn retire(
        &self,
        granted: &Granted,
        server: &str,
        name: &str,
        version: String,
        retirement: Retirement,
    ) -> Result<(), Error> {
        let owner = granted.tenant();
        let resource = format!("contract:{name}@{version}");
        let server = server.to_owned();
        let name = name.to_owned();
        let retired = self.base.commit_noting(granted, &resource, move |tx| {
            let server = server.clone();
            let name = name.clone();
            let version = version.clone();
            Box::pin(async move {
                let transition = Transition::begin(tx, owner, &name, &version).await?;
                aesp_catalog::retire_of_server(tx, owner, &server, &name, &version, retirement).await?;
                Ok((transition.fields(tx).await?, ()))
            })
        });
        retired.boxed().await
    }

    pub(crate) async fn delete_server(
        &self,
        granted: &Granted,
        name: &str,
    ) -> Result<DeleteServerResponse, Error> {
        let found = self.base.server_tools.find(granted.tenant(), name).await;
        self.base.checked(granted, &aesp_servers::tag(name), found).await?;
        let retire = self.permit_for(granted, actions::CONTRACT_RETIRE, name).await?;
        let deleted = self.retire_and_delete(granted, &retire, name).boxed().await;
        // Also when it was interrupted: what is retired must hold.
        self.base.propagation.apply(granted.tenant()).await?;
        Ok(DeleteServerResponse { retired_versions: u32::try_from(deleted?).unwrap_or(u32::MAX) })
    }

    /// The definition goes after the contracts, because without it they would be served by a shared instance. Its removal takes the
    /// approval, so that a repeat after a failure needs no second one.
    async fn retire_and_delete(
        &self,
        granted: &Granted,
        retire: &Granted,
        name: &str,
    ) -> Result<usize, Error> {
        let tenant = granted.tenant();
        let now = self.base.clock.now();
        let content = json!({ "server": name, "removed": true });
        let (artifact, _) = governed::change(Sort::Server, name, name.to_owned(), content.clone());
        let artifact = &artifact;
        let approved = self.base.store.run_borrowing(|tx| Box::pin(is_approved(tx, tenant, artifact, now)));
        let retired = if approved.await? { self.retire_all(retire, name).await? } else { 0 };
        let server = name.to_owned();
        let wanted = governed::known(Sort::Server, name, content);
        let deleted = self.base.commit_governed(granted, aesp_servers::tag(name), wanted, move |tx| {
            let server = server.clone();
            Box::pin(async move {
                aesp_servers::delete(tx, tenant, &server).await?;
                aesp_server_tools::delete_lists(tx, tenant, &server).await
            })
        });
        deleted.await?;
        // A report may have made drafts meanwhile.
        Ok(retired + self.retire_all(retire, name).await?)
    }

    async fn retire_all(&self, granted: &Granted, server: &str) -> Result<usize, Error> {
        let versions = self.base.server_tools.contracts(granted.tenant(), server).await?;
        for batch in versions.chunks(MAX_CHANGES) {
            self.base.access.still(granted).await?;
            let mut retirements = Vec::new();
            for one in batch {
                retirements.push(self.retire(
                    granted,
                    server,
                    &one.name,
                    one.version.to_string(),
                    Retirement::Removed,
                ));
            }
            join_all(retirements).await.into_iter().collect::<Result<(), _>>()?;
        }
        Ok(versions.len())
    }

    /// Permits an action on contracts as well. Its records name the server.
    async fn permit_for(&self, granted: &Granted, action: Action, server: &str) -> Result<Granted, Error> {
        let also = self.base.access.permit_tenant(granted.caller(), &action, granted.tenant()).await?;
        Ok(also.noting(vec![("server".to_owned(), server.to_owned())]))
    }
}

fn to_activate(target: &Target) -> ContractToActivate {
    ContractToActivate {
        name: target.contract.name().to_owned(),
        version: target.contract.version().to_string(),
        expected_digest: target.contract.digest().as_bytes().to_vec(),
    }
}
