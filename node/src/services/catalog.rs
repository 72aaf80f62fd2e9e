use std::collections::BTreeSet;

use aesp_call::{Granted, tenant_access_denied};
use aesp_catalog::{Contract, Deprecation, Import, Origin, StoredContract};
use aesp_governance::Entitlement;
use aesp_proto::{
    Error, TenantId, Timestamp,
    v1::{
        ActivateContractRequest, CheckContractRequest, ContractDraft, ContractReport, ContractStatus,
        CreateContractRequest, DeprecateContractRequest, EnterpriseToolContract, EventType,
        GetContractRequest, GetToolUsageRequest, GetToolUsageResponse, ImportAdmRequest, ImportMcpRequest,
        ImportRefusal, ImportResponse, ListContractsRequest, ListContractsResponse, RetireContractRequest,
        catalog_service_server,
    },
};
use tonic::{Request, Response, Status};

use super::{Context, access::owner_of, enter};

/// Tool contracts: drafts, activation, retirement.
pub(crate) struct Catalog(pub(crate) Context);

impl Catalog {
    /// Resolves the tenants that a contract is offered to. Only the platform offers to others than itself; who tries is refused
    /// on record.
    async fn offered(&self, granted: &Granted, named: &[String]) -> Result<BTreeSet<TenantId>, Error> {
        let owner = granted.tenant();
        let mut offered = BTreeSet::new();
        for name in named {
            let tenant = match self.0.tenant(granted.caller(), name).await {
                Ok(tenant) if tenant != owner && owner != TenantId::PLATFORM => Err(tenant_access_denied()),
                resolved => resolved,
            };
            offered.insert(self.0.denied(granted, "contract:offered_to", tenant).await?);
        }
        if offered.is_empty() {
            offered.insert(owner);
        }
        Ok(offered)
    }

    /// Returns what somebody answers for, to those who may know of owners.
    async fn owned_by(&self, granted: &Granted, named: &str) -> Result<BTreeSet<Entitlement>, Error> {
        let tenant = granted.tenant();
        let granted = self.0.access.permit_tenant(granted.caller(), "access.list", tenant).await?;
        let view = self.0.views.get(tenant).await?;
        let read = self.0.read(&granted, "owners".into(), move |tx| {
            Box::pin(async move { Ok(aesp_governance::list_owners(tx, tenant).await?) })
        });
        let known = read.await?;
        let who = owner_of(&view, named, self.0.clock.now())?;
        Ok(known.into_iter().filter(|row| !row.owners.is_disjoint(&who)).map(|row| row.entitlement).collect())
    }

    async fn import(
        &self,
        granted: Granted,
        imported: Import,
        offered_to: &[String],
        origin: Origin,
    ) -> Result<ImportResponse, Error> {
        let owner = granted.tenant();
        let offered = self.offered(&granted, offered_to).await?;
        let mut answer = ImportResponse { drafts: Vec::new(), refused: imported.refused, abridged: false };
        for draft in imported.drafts {
            let resource = format!("contract:{}@{}", draft.name, draft.version);
            let contract = match Contract::from_draft(&draft, offered.clone()) {
                Ok(contract) => contract,
                Err(error) => {
                    let reason = error.to_string();
                    answer.refused.push(ImportRefusal { name: draft.name, reason });
                    let kind = EventType::ConfigurationChange;
                    let events = granted.failed(kind, resource, &error.into());
                    self.0.recorder.append(events).await.map_err(Error::from)?;
                    continue;
                }
            };
            let stored = self.0.change(&granted, resource, move |tx| {
                let contract = contract.clone();
                Box::pin(async move { Ok(aesp_catalog::create_draft(tx, owner, &contract, origin).await?) })
            });
            match stored.await {
                Ok(stored) => answer.drafts.push(stored.to_wire(owner)),
                Err(error) if error.is_retryable() => return Err(error),
                Err(error) => {
                    answer
                        .refused
                        .push(ImportRefusal { name: draft.name, reason: error.message().to_owned() });
                }
            }
        }
        Ok(answer)
    }
}

/// Tells whether a search asks for the contract.
fn wanted(asked: &ListContractsRequest, owner: TenantId, stored: &StoredContract) -> bool {
    let contract = stored.contract();
    let text = asked.text.to_lowercase();
    let has = |place: &str| place.to_lowercase().contains(&text);
    let (class, of) = (&asked.security_classification, &asked.owner_tenant_id);
    (text.is_empty() || has(contract.name()) || has(contract.description()))
        && (asked.tag.is_empty() || contract.tags().contains(&asked.tag))
        && (class.is_empty() || contract.classification().as_str() == class)
        && (of.is_empty() || owner.to_string() == *of)
        && (asked.status() != ContractStatus::Deprecated || stored.deprecated.is_some())
}

impl catalog_service_server::CatalogService for Catalog {
    async fn create_contract(
        &self,
        request: Request<CreateContractRequest>,
    ) -> Result<Response<EnterpriseToolContract>, Status> {
        let entry = enter(request)?;
        let granted = self.0.grant(&entry, &entry.message.tenant_id).await?;
        let owner = granted.tenant();
        let draft = entry.message.draft.ok_or_else(|| Error::invalid("draft is missing"));
        let draft: ContractDraft = self.0.checked(&granted, "contract", draft).await?;
        let offered = self.offered(&granted, &draft.offered_to).await?;
        let named = format!("contract:{}@{}", draft.name, draft.version);
        let contract = self.0.checked(&granted, &named, Contract::from_draft(&draft, offered)).await?;
        let resource = format!("contract:{}@{}", contract.name(), contract.version());
        let stored = self.0.change(&granted, resource, move |tx| {
            let contract = contract.clone();
            Box::pin(async move {
                Ok(aesp_catalog::create_draft(tx, owner, &contract, Origin::Administrator).await?)
            })
        });
        Ok(Response::new(stored.await?.to_wire(owner)))
    }

    async fn activate_contract(
        &self,
        request: Request<ActivateContractRequest>,
    ) -> Result<Response<EnterpriseToolContract>, Status> {
        let entry = enter(request)?;
        let granted = self.0.grant(&entry, &entry.message.tenant_id).await?;
        let (owner, by, now) = (granted.tenant(), entry.caller.principal_id(), self.0.clock.now());
        let asked = entry.message;
        let resource = format!("contract:{}@{}", asked.name, asked.version);
        let visible =
            super::visibility::check_activation(&self.0, owner, (&asked.name, &asked.version)).await;
        self.0.checked(&granted, &resource, visible).await?;
        let named = (asked.name.clone(), asked.version.clone());
        let stored = self.0.governed(
            &granted,
            resource,
            move |tx| {
                let (name, version) = named.clone();
                Box::pin(async move { super::governed::contract(tx, owner, (&name, &version)).await })
            },
            move |tx| {
                let asked = asked.clone();
                Box::pin(async move {
                    let expected =
                        (!asked.expected_digest.is_empty()).then_some(asked.expected_digest.as_slice());
                    let which = (asked.name.as_str(), asked.version.as_str());
                    if asked.share_percent > 0 {
                        let percent = u8::try_from(asked.share_percent).unwrap_or(u8::MAX);
                        let said = (by, now);
                        return Ok(aesp_catalog::introduce(tx, owner, which, expected, percent, said).await?);
                    }
                    Ok(aesp_catalog::activate(tx, owner, which, expected, by, now).await?)
                })
            },
        );
        Ok(Response::new(stored.await?.to_wire(owner)))
    }

    async fn activate_contracts(
        &self,
        request: Request<aesp_proto::v1::ActivateContractsRequest>,
    ) -> Result<Response<aesp_proto::v1::ActivateContractsResponse>, Status> {
        let entry = enter(request)?;
        self.0.grant(&entry, &entry.message.tenant_id).await?;
        Err(Status::unimplemented("activate one contract at a time"))
    }

    async fn get_tool_usage(
        &self,
        request: Request<GetToolUsageRequest>,
    ) -> Result<Response<GetToolUsageResponse>, Status> {
        Ok(Response::new(self.0.tool_usage(enter(request)?).await?))
    }

    async fn check_contract(
        &self,
        request: Request<CheckContractRequest>,
    ) -> Result<Response<ContractReport>, Status> {
        Ok(Response::new(self.0.check_contract(enter(request)?).await?))
    }

    async fn deprecate_contract(
        &self,
        request: Request<DeprecateContractRequest>,
    ) -> Result<Response<EnterpriseToolContract>, Status> {
        let entry = enter(request)?;
        let granted = self.0.grant(&entry, &entry.message.tenant_id).await?;
        let (owner, now) = (granted.tenant(), self.0.clock.now());
        let asked = entry.message;
        let resource = format!("contract:{}@{}", asked.name, asked.version);
        let successor = super::optional(&asked.successor);
        let deprecation = successor.map(|successor| Deprecation {
            since: now,
            retire_at: (asked.retire_at_ms > 0).then_some(Timestamp(asked.retire_at_ms)),
            successor,
            reason: asked.reason.chars().take(500).collect(),
        });
        let deprecation = self.0.checked(&granted, &resource, deprecation).await?;
        let stored = self.0.change(&granted, resource, move |tx| {
            let (asked, deprecation) = (asked.clone(), deprecation.clone());
            Box::pin(async move {
                let which = (asked.name.as_str(), asked.version.as_str());
                Ok(aesp_catalog::deprecate(tx, owner, which, &deprecation).await?)
            })
        });
        Ok(Response::new(stored.await?.to_wire(owner)))
    }

    async fn retire_contract(
        &self,
        request: Request<RetireContractRequest>,
    ) -> Result<Response<EnterpriseToolContract>, Status> {
        let entry = enter(request)?;
        let granted = self.0.grant(&entry, &entry.message.tenant_id).await?;
        let owner = granted.tenant();
        let asked = entry.message;
        let stored =
            self.0.change(&granted, format!("contract:{}@{}", asked.name, asked.version), move |tx| {
                let asked = asked.clone();
                Box::pin(async move {
                    let which = (asked.name.as_str(), asked.version.as_str());
                    Ok(aesp_catalog::retire(tx, owner, which, &asked.reason).await?)
                })
            });
        Ok(Response::new(stored.await?.to_wire(owner)))
    }

    async fn get_contract(
        &self,
        request: Request<GetContractRequest>,
    ) -> Result<Response<EnterpriseToolContract>, Status> {
        let entry = enter(request)?;
        let granted = self.0.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let asked = entry.message;
        let read = self.0.read(&granted, format!("contract:{}", asked.name), move |tx| {
            let asked = asked.clone();
            Box::pin(async move {
                let version = (!asked.version.is_empty()).then_some(asked.version.as_str());
                Ok(aesp_catalog::get_contract(tx, tenant, &asked.name, version).await?)
            })
        });
        let (owner, stored) = read.await?;
        Ok(Response::new(stored.to_wire(owner)))
    }

    async fn list_contracts(
        &self,
        request: Request<ListContractsRequest>,
    ) -> Result<Response<ListContractsResponse>, Status> {
        use aesp_proto::v1::ContractStatus as Wire;
        let entry = enter(request)?;
        let granted = self.0.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let status = match entry.message.status() {
            Wire::Unspecified => None,
            Wire::Draft => Some(aesp_catalog::Status::Draft),
            Wire::Active => Some(aesp_catalog::Status::Active),
            Wire::Deprecated => Some(aesp_catalog::Status::Active),
            Wire::Retired => Some(aesp_catalog::Status::Retired),
        };
        let asked = entry.message;
        let page = asked.page.clone().unwrap_or_default();
        let skip: usize = if page.cursor.is_empty() { 0 } else { super::parse(&page.cursor)? };
        let limit = super::limit(&page);
        let read = self.0.read(&granted, "contracts".into(), move |tx| {
            Box::pin(async move { Ok(aesp_catalog::list_contracts(tx, tenant, status).await?) })
        });
        let mut all = read.await?;
        all.retain(|(owner, stored)| wanted(&asked, *owner, stored));
        if !asked.owner.is_empty() {
            let owned = self.owned_by(&granted, &asked.owner).await?;
            all.retain(|(_, stored)| owned.contains(&Entitlement::Tool(stored.name().to_owned())));
        }
        let more = all.len() > skip.saturating_add(limit);
        let shown = all.iter().skip(skip).take(limit).map(|(owner, stored)| stored.to_wire(*owner));
        Ok(Response::new(ListContractsResponse {
            contracts: shown.collect(),
            next_cursor: if more { (skip + limit).to_string() } else { String::new() },
        }))
    }

    async fn import_adm(
        &self,
        request: Request<ImportAdmRequest>,
    ) -> Result<Response<ImportResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.0.grant(&entry, &entry.message.tenant_id).await?;
        let asked = entry.message;
        let imported = aesp_catalog::import_adm(&asked.manifest_json, &asked.version);
        let imported = self.0.checked(&granted, "contracts", imported).await?;
        Ok(Response::new(self.import(granted, imported, &asked.offered_to, Origin::Adm).await?))
    }

    async fn import_mcp(
        &self,
        request: Request<ImportMcpRequest>,
    ) -> Result<Response<ImportResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.0.grant(&entry, &entry.message.tenant_id).await?;
        let asked = entry.message;
        let imported = aesp_catalog::import_mcp_with(&asked);
        let imported = self.0.checked(&granted, "contracts", imported).await?;
        Ok(Response::new(self.import(granted, imported, &asked.offered_to, Origin::Mcp).await?))
    }
}
