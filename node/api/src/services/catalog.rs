mod activation;
mod batch;
mod import;
mod renames;
mod servers;
mod unoffered;

use std::{
    collections::{BTreeSet, HashMap},
    sync::Arc,
};

use aesp_analysis::Analyser;
use aesp_call::{Calls, Granted, tenant_access_denied};
use aesp_catalog::{Contract, Deprecation, Filter, Origin, Transition};
use aesp_governance::Entitlement;
use aesp_proto::{
    Error, TenantId, Timestamp, actions,
    v1::{
        ActivateContractRequest, ActivateContractsRequest, ActivateContractsResponse, CheckContractRequest,
        ContractDraft, ContractReport, ContractStatus, ContractToActivate, CreateContractRequest,
        DeprecateContractRequest, EnterpriseToolContract, GetContractRequest, GetToolUsageRequest,
        GetToolUsageResponse, ImportAdmRequest, ImportMcpRequest, ImportResponse, ListContractsRequest,
        ListContractsResponse, RetireContractRequest, catalog_service_server,
    },
    warning,
};
use aesp_runtime::Runtimes;
use aesp_session::Sessions;
use tonic::{Request, Response, Status};

use super::{Base, access::owner_of, aside, enter, outages::failing_servers, toolset_warnings};

/// Tool contracts: drafts, activation, retirement.
pub struct Catalog {
    pub(super) base: Base,
    pub(super) analyser: Analyser,
    pub(super) sessions: Sessions,
    pub(super) calls: Calls,
    pub(super) security_tests: Arc<aesp_screening::Settings>,
    pub(super) runtimes: Runtimes,
}

impl Catalog {
    /// Resolves the tenants that a contract is offered to. Only the platform offers to others than itself; who tries is refused
    /// on record.
    async fn offered(&self, granted: &Granted, named: &[String]) -> Result<BTreeSet<TenantId>, Error> {
        let owner = granted.tenant();
        let mut offered = BTreeSet::new();
        for name in named {
            let tenant = match self.base.tenant(granted.caller(), name).await {
                Ok(tenant) if tenant != owner && owner != TenantId::PLATFORM => Err(tenant_access_denied()),
                resolved => resolved,
            };
            offered.insert(self.base.denied(granted, "contract:offered_to", tenant).await?);
        }
        if offered.is_empty() {
            offered.insert(owner);
        }
        Ok(offered)
    }

    /// Returns the contracts that are in service in the tenant and that no Runtime offers or whose server fails, as `NAME@VERSION`.
    async fn unserved(
        &self,
        tenant: TenantId,
        contracts: &[EnterpriseToolContract],
    ) -> Result<Vec<String>, Error> {
        let view = self.base.views.get(tenant).await?;
        let failing = failing_servers(&self.runtimes, &view).await;
        let failing_tags: BTreeSet<String> = failing.iter().map(|name| format!("server:{name}")).collect();
        let served: BTreeSet<String> = self.runtimes.fulfilled(tenant).into_iter().collect();
        let tenant_id = tenant.to_string();
        let reference = |one: &EnterpriseToolContract| format!("{}@{}", one.name, one.contract_version);
        let unserved = contracts
            .iter()
            .filter(|one| {
                matches!(one.approval_status(), ContractStatus::Active | ContractStatus::Deprecated)
            })
            .filter(|one| one.offered_to.is_empty() || one.offered_to.contains(&tenant_id))
            .filter(|one| {
                !served.contains(&reference(one))
                    || one.compliance_tags.iter().any(|tag| failing_tags.contains(tag))
            });
        Ok(unserved.map(reference).collect())
    }

    /// Returns the tools that somebody answers for, to those who may know of owners.
    async fn owned_by(&self, granted: &Granted, named: &str) -> Result<BTreeSet<String>, Error> {
        let tenant = granted.tenant();
        let granted = self.base.access.permit_tenant(granted.caller(), &actions::ACCESS_LIST, tenant).await?;
        let view = self.base.views.get(tenant).await?;
        let read = self.base.read(&granted, "owners".into(), move |tx| {
            Box::pin(async move { Ok(aesp_governance::list_owners(tx, tenant).await?) })
        });
        let known = read.await?;
        let who = owner_of(&view, named, self.base.clock.now())?;
        let owned = known.into_iter().filter(|row| !row.owners.is_disjoint(&who));
        let tools = owned.filter_map(|row| match row.entitlement {
            Entitlement::Tool(name) => Some(name),
            Entitlement::Role(_) => None,
        });
        Ok(tools.collect())
    }
}

impl catalog_service_server::CatalogService for Catalog {
    async fn create_contract(
        &self,
        request: Request<CreateContractRequest>,
    ) -> Result<Response<EnterpriseToolContract>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let owner = granted.tenant();
        let draft = entry.message.draft.ok_or_else(|| Error::invalid("draft is missing"));
        let draft: ContractDraft = self.base.checked(&granted, "contract", draft).await?;
        let offered = self.offered(&granted, &draft.offered_to).await?;
        let named = format!("contract:{}@{}", draft.name, draft.version);
        let contract = self.base.checked(&granted, &named, Contract::from_draft(&draft, offered)).await?;
        let resource = format!("contract:{}@{}", contract.name(), contract.version());
        let replace = entry.message.replace_draft;
        // A draft decides nothing, so no node has to be waited for.
        let stored = self.base.commit_noting(&granted, &resource, move |tx| {
            let contract = contract.clone();
            let origin = Origin::Administrator;
            Box::pin(async move {
                let (stored, replaced) = if replace {
                    aesp_catalog::replace_draft(tx, owner, &contract, origin).await?
                } else {
                    (aesp_catalog::create_draft(tx, owner, &contract, origin).await?, None)
                };
                let fields = replaced.map(|digest| ("replaced_digest".to_owned(), digest.to_string()));
                Ok((fields.into_iter().collect(), stored))
            })
        });
        Ok(Response::new(stored.await?.to_wire(owner)))
    }

    async fn activate_contract(
        &self,
        request: Request<ActivateContractRequest>,
    ) -> Result<Response<EnterpriseToolContract>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let ActivateContractRequest { name, version, expected_digest, share_percent, .. } = entry.message;
        let names = vec![name.clone()];
        let versions = BTreeSet::from([format!("{name}@{version}")]);
        let before = toolset_warnings::present(&self.base, granted.tenant()).await?;
        let wanted = ContractToActivate { name, version, expected_digest };
        let stored = self.activate(&granted, wanted, share_percent).await?;
        self.base.propagation.apply(granted.tenant()).await?;
        let mut warnings = Box::pin(self.unoffered_warnings(granted.tenant(), &versions)).await;
        warnings.extend(toolset_warnings::of_activation(&self.base, before, names).await);
        Ok(warning::respond(stored.to_wire(granted.tenant()), &warnings))
    }

    async fn activate_contracts(
        &self,
        request: Request<ActivateContractsRequest>,
    ) -> Result<Response<ActivateContractsResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let before = toolset_warnings::present(&self.base, granted.tenant()).await?;
        let activated = self.activate_all(&granted, entry.message.contracts).await?;
        let names: Vec<String> = activated.results.iter().map(|result| result.name.clone()).collect();
        let succeeded = activated.results.iter().filter(|result| result.error.is_none());
        let versions: BTreeSet<String> =
            succeeded.map(|result| format!("{}@{}", result.name, result.version)).collect();
        let mut warnings = Box::pin(self.unoffered_warnings(granted.tenant(), &versions)).await;
        warnings.extend(toolset_warnings::of_activation(&self.base, before, names).await);
        Ok(warning::respond(activated, &warnings))
    }

    async fn get_tool_usage(
        &self,
        request: Request<GetToolUsageRequest>,
    ) -> Result<Response<GetToolUsageResponse>, Status> {
        Ok(Response::new(self.tool_usage(enter(request)?).await?))
    }

    async fn check_contract(
        &self,
        request: Request<CheckContractRequest>,
    ) -> Result<Response<ContractReport>, Status> {
        Ok(Response::new(self.check_contract(enter(request)?).await?))
    }

    async fn deprecate_contract(
        &self,
        request: Request<DeprecateContractRequest>,
    ) -> Result<Response<EnterpriseToolContract>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let owner = granted.tenant();
        let now = self.base.clock.now();
        let asked = entry.message;
        let resource = format!("contract:{}@{}", asked.name, asked.version);
        let successor = super::optional(&asked.successor);
        let deprecation = successor.map(|successor| Deprecation {
            since: now,
            retire_at: (asked.retire_at_ms > 0).then_some(Timestamp(asked.retire_at_ms)),
            successor,
            reason: asked.reason.chars().take(500).collect(),
        });
        let deprecation = self.base.checked(&granted, &resource, deprecation).await?;
        let stored = self.base.commit_noting(&granted, &resource, move |tx| {
            let asked = asked.clone();
            let deprecation = deprecation.clone();
            Box::pin(async move {
                let transition = Transition::begin(tx, owner, &asked.name, &asked.version).await?;
                let stored =
                    aesp_catalog::deprecate(tx, owner, &asked.name, &asked.version, &deprecation).await?;
                Ok((transition.fields(tx).await?, stored))
            })
        });
        let stored = Box::pin(stored).await?;
        self.base.propagation.apply(owner).await?;
        Ok(Response::new(stored.to_wire(owner)))
    }

    async fn retire_contract(
        &self,
        request: Request<RetireContractRequest>,
    ) -> Result<Response<EnterpriseToolContract>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let owner = granted.tenant();
        let asked = entry.message;
        let resource = format!("contract:{}@{}", asked.name, asked.version);
        let before = toolset_warnings::present(&self.base, owner).await?;
        let stored = self.base.commit_noting(&granted, &resource, move |tx| {
            let asked = asked.clone();
            Box::pin(async move {
                let transition = Transition::begin(tx, owner, &asked.name, &asked.version).await?;
                let stored =
                    aesp_catalog::retire(tx, owner, &asked.name, &asked.version, &asked.reason).await?;
                Ok((transition.fields(tx).await?, stored))
            })
        });
        let stored = Box::pin(stored).await?;
        self.base.propagation.apply(owner).await?;
        let warnings = toolset_warnings::since(&self.base, &granted, before).await;
        Ok(warning::respond(stored.to_wire(owner), &warnings))
    }

    async fn get_contract(
        &self,
        request: Request<GetContractRequest>,
    ) -> Result<Response<EnterpriseToolContract>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let asked = entry.message;
        let read = self.base.read(&granted, format!("contract:{}", asked.name), move |tx| {
            let asked = asked.clone();
            Box::pin(async move {
                let version = (!asked.version.is_empty()).then_some(asked.version.as_str());
                match aesp_catalog::get_contract(tx, tenant, &asked.name, version).await {
                    Err(aesp_catalog::Error::NotFound) if asked.allow_draft && version.is_none() => {
                        Ok((tenant, aesp_catalog::highest_draft(tx, tenant, &asked.name).await?))
                    }
                    found => Ok(found?),
                }
            })
        });
        let (owner, stored) = read.await?;
        Ok(Response::new(stored.to_wire(owner)))
    }

    async fn list_contracts(
        &self,
        request: Request<ListContractsRequest>,
    ) -> Result<Response<ListContractsResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let asked = entry.message;
        let page = asked.page.unwrap_or_default();
        let after = super::optional(&page.cursor)?;
        let status =
            ContractStatus::try_from(asked.status).map_err(|_| Error::invalid("status is not known"))?;
        // The index has only the contracts in service.
        let is_ranked =
            !asked.text.is_empty() && !matches!(status, ContractStatus::Draft | ContractStatus::Retired);
        let ranked = if is_ranked {
            Box::pin(self.calls.rank_contracts(granted.tenant(), &asked.text)).await?
        } else {
            HashMap::new()
        };
        let filter = Filter {
            status,
            ranked,
            name_prefix: asked.name_prefix,
            text: asked.text,
            tag: asked.tag,
            classification: asked.security_classification,
            owner: asked.owner_tenant_id,
            names: if asked.owner.is_empty() {
                None
            } else {
                Some(self.owned_by(&granted, &asked.owner).await?)
            },
        };
        let listed =
            self.base.listings.page(&self.base.store, granted.tenant(), filter, after, super::limit(&page));
        let listed = Box::pin(listed).await.map_err(Error::from);
        self.base.was_read(&granted, "contracts".into(), listed.as_ref().err().map(Error::code)).await?;
        let mut listed = listed?;
        listed.unserved = Box::pin(self.unserved(granted.tenant(), &listed.contracts)).await?;
        Ok(Response::new(listed))
    }

    async fn import_adm(
        &self,
        request: Request<ImportAdmRequest>,
    ) -> Result<Response<ImportResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let asked = entry.message;
        let offered_to = asked.offered_to.clone();
        let imported =
            aside::compute(move || Ok(aesp_catalog::import_adm(&asked.manifest_json, &asked.version)))
                .await?;
        let imported = self.base.checked(&granted, "contracts", imported).await?;
        Ok(Response::new(self.import(granted, imported, &offered_to, Origin::Adm).await?))
    }

    async fn import_mcp(
        &self,
        request: Request<ImportMcpRequest>,
    ) -> Result<Response<ImportResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let asked = entry.message;
        let offered_to = asked.offered_to.clone();
        let imported = aside::compute(move || Ok(aesp_catalog::import_mcp_with(&asked))).await?;
        let imported = self.base.checked(&granted, "contracts", imported).await?;
        Ok(Response::new(self.import(granted, imported, &offered_to, Origin::Mcp).await?))
    }
}
