use std::collections::{BTreeMap, BTreeSet, btree_map::Entry};

use aesp_catalog::Contract;
use aesp_node_command::{failure::Failure, file, render};
use aesp_policy::{NameKind, Reference};
use aesp_proto::{
    Error, ErrorCode,
    v1::{self, ContractStatus},
};
use serde_json::Value;

use crate::{
    contract::{ContractFile, draft_of},
    folder::{Folder, KEEP},
    kind::{Files, Kind},
    tenant::Tenant,
};

pub(super) const FOLDER: &str = "contracts";

/// What `tool show` prints of a stored version, and a file doesn't set.
const STORED: [&str; 9] = [
    "approval_status",
    "approved_by",
    "approved_at",
    "digest",
    "origin",
    "owner_tenant_id",
    "retire_at_ms",
    "successor",
    "share_percent",
];

pub(super) struct Contracts;

#[derive(Clone)]
pub(super) struct Version {
    /// Without the tenants that it is offered to.
    contract: Contract,
    /// By name; empty for the owner alone.
    offered_to: BTreeSet<String>,
    status: ContractStatus,
}

impl Version {
    fn has_content_of(&self, other: &Self) -> bool {
        self.contract.digest() == other.contract.digest() && self.offered_to == other.offered_to
    }

    fn wire(&self) -> v1::EnterpriseToolContract {
        let offered_to = self.offered_to.iter().cloned().collect();
        v1::EnterpriseToolContract { offered_to, ..self.contract.to_wire() }
    }
}

/// Reads drafts, and looks up each tenant's name once.
struct Reader<'a> {
    tenant: &'a Tenant,
    names: BTreeMap<String, String>,
    versions: Vec<Version>,
}

impl<'a> Reader<'a> {
    fn new(tenant: &'a Tenant) -> Self {
        Self { tenant, names: BTreeMap::new(), versions: Vec::new() }
    }

    async fn name(&mut self, id: &str) -> Result<String, Failure> {
        Ok(match self.names.entry(id.to_owned()) {
            Entry::Occupied(known) => known.get().clone(),
            Entry::Vacant(new) => new.insert(self.tenant.name(id).await?).clone(),
        })
    }

    async fn add(&mut self, draft: &v1::ContractDraft, status: ContractStatus) -> Result<(), Failure> {
        let contract = Contract::from_draft(draft, BTreeSet::new()).map_err(Error::from)?;
        let mut offered_to = BTreeSet::new();
        for id in &draft.offered_to {
            offered_to.insert(self.name(id).await?);
        }
        let owner = self.name(&self.tenant.id).await?;
        if offered_to == BTreeSet::from([owner]) {
            offered_to.clear();
        }
        self.versions.push(Version { contract, offered_to, status });
        Ok(())
    }

    fn sorted(mut self) -> Vec<Version> {
        self.versions
            .sort_by_cached_key(|one| (one.contract.name().to_owned(), one.contract.version().clone()));
        self.versions
    }
}

/// Warns if a resource that gets activated has the URI of another server's. The files don't say which of them it means.
async fn warn_of_shared_uris(tenant: &Tenant, wanted: &[Version]) -> Result<(), Failure> {
    let mut all = tenant.contracts().await?.to_vec();
    all.retain(|one| matches!(one.approval_status(), ContractStatus::Active | ContractStatus::Deprecated));
    let in_service: BTreeSet<_> =
        all.iter().map(|one| (one.name.clone(), one.contract_version.clone())).collect();
    let mut activated = BTreeSet::new();
    for version in wanted {
        let mut contract = version.wire();
        if !in_service.contains(&(contract.name.clone(), contract.contract_version.clone())) {
            contract.set_approval_status(ContractStatus::Active);
            activated.insert(contract.name.clone());
            all.push(contract);
        }
    }
    let shared = aesp_servers::shared_uris(&all, |name| activated.contains(name));
    tenant.warnings.borrow_mut().extend(aesp_servers::shared_uris_warning(&shared));
    Ok(())
}

impl Kind for Contracts {
    type Object = Version;

    fn name(&self) -> &'static str {
        "contract"
    }

    fn entries(&self) -> &'static [&'static str] {
        &[FOLDER]
    }

    async fn fetch(&self, tenant: &Tenant) -> Result<Vec<Version>, Failure> {
        let mut reader = Reader::new(tenant);
        for stored in tenant.contracts().await? {
            let added = reader.add(&draft_of(stored), stored.approval_status()).await;
            added.map_err(|failure| {
                failure.about(format!("contract {}@{}", stored.name, stored.contract_version))
            })?;
        }
        Ok(reader.sorted())
    }

    async fn read(&self, tenant: &Tenant, folder: &Folder) -> Result<Vec<Version>, Failure> {
        let mut reader = Reader::new(tenant);
        for path in folder.files(&[FOLDER])? {
            let draft = file::parse(&path, ContractFile::parse)?.into_draft();
            reader
                .add(&draft, ContractStatus::Active)
                .await
                .map_err(|failure| failure.about(path.display()))?;
        }
        warn_of_shared_uris(tenant, &reader.versions).await?;
        let named = reader.versions.iter().map(|one| v1::EnterpriseToolContract {
            name: one.contract.name().to_owned(),
            compliance_tags: one.contract.tags().to_vec(),
            ..Default::default()
        });
        tenant.contracts_in_files.borrow_mut().extend(named);
        Ok(reader.sorted())
    }

    fn defines(&self, one: &Version) -> Vec<Reference> {
        let tags = one.contract.tags().iter().map(|tag| Reference::new(NameKind::Tag, tag));
        let tool = Reference::new(NameKind::Tool, one.contract.name());
        let version =
            Reference::new(NameKind::ToolVersion, &format!("{}@{}", tool.name, one.contract.version()));
        tags.chain([tool, version]).collect()
    }

    fn key(&self, one: &Version) -> String {
        format!("{}@{}", one.contract.name(), one.contract.version())
    }

    fn text(&self, one: &Version) -> String {
        let mut value =
            render::to_json("EnterpriseToolContract", &one.wire()).expect("the message is part of aesp.v1");
        if let Value::Object(fields) = &mut value {
            let is_kept =
                |name: &str| ["parameters", "return_type", "chunk_schema", "cost_micros"].contains(&name);
            fields.retain(|name, field| {
                !STORED.contains(&name.as_str())
                    && !field.is_null()
                    && (is_kept(name) || !render::is_default(field))
            });
        }
        format!("{value:#}\n")
    }

    fn files(&self, all: &[Version]) -> Files {
        let files = all.iter().map(|one| (format!("{FOLDER}/{}.json", self.key(one)), self.text(one)));
        files.chain([(format!("{FOLDER}/{KEEP}"), String::new())]).collect()
    }

    fn is_managed(&self, one: &Version) -> bool {
        matches!(one.status, ContractStatus::Active | ContractStatus::Deprecated)
    }

    fn is_same(&self, wanted: &Version, held: &Version) -> bool {
        self.is_managed(held) && wanted.has_content_of(held)
    }

    async fn check(&self, tenant: &Tenant, wanted: &Version, held: Option<&Version>) -> Result<(), Failure> {
        if held.is_some_and(|held| held.status == ContractStatus::Retired)
            && let Some(server) = aesp_servers::names_in(wanted.contract.tags()).next()
        {
            let next = format!(
                "if an upgrade has replaced it, delete its file with aesp export --prune. If the server was removed: \
                 remove the files of the server's retired contracts and apply again; store any secrets with aesp server set; \
                 make new versions with aesp server upgrade {server} -t {}; then run aesp export --prune",
                tenant.id
            );
            return Err(Failure::usage(
                format!("this version is retired, and belongs to the server {server}"),
                next,
            ));
        }
        let message = match held.map(|held| held.status) {
            None | Some(ContractStatus::Draft) => return Ok(()),
            Some(ContractStatus::Retired) => {
                let next = "give the file a new contract_version, or delete it with aesp export --prune";
                return Err(Failure::usage("this version is retired", next));
            }
            Some(_) => "the file differs from the active version, which can't change",
        };
        Err(Failure::usage(message, "give the file a new contract_version"))
    }

    async fn put(&self, tenant: &Tenant, wanted: Version, held: Option<Version>) -> Result<(), Failure> {
        let mut catalog = tenant.client.catalog();
        let tenant_id = tenant.id.clone();
        let draft = draft_of(&wanted.wire());
        let name = draft.name.clone();
        let version = draft.version.clone();
        // A draft that waits for approval stays as it is.
        let stored = if held.is_some_and(|held| wanted.has_content_of(&held)) {
            let tenant_id = tenant_id.clone();
            let name = name.clone();
            let version = version.clone();
            catalog
                .get_contract(v1::GetContractRequest { tenant_id, name, version, allow_draft: true })
                .await?
        } else {
            let tenant_id = tenant_id.clone();
            let draft = Some(draft);
            catalog
                .create_contract(v1::CreateContractRequest { tenant_id, draft, replace_draft: true })
                .await?
        };
        let mut reader = Reader::new(tenant);
        reader.add(&draft_of(stored.get_ref()), ContractStatus::Draft).await?;
        if !reader.versions.iter().all(|stored| wanted.has_content_of(stored)) {
            return Err(Failure::local("the draft was changed meanwhile", "apply again"));
        }
        let expected_digest = stored.into_inner().digest;
        let request =
            v1::ActivateContractRequest { tenant_id, name, version, expected_digest, share_percent: 0 };
        catalog.activate_contract(request).await?;
        Ok(())
    }

    async fn remove(&self, tenant: &Tenant, held: Version) -> Result<(), Failure> {
        let request = v1::RetireContractRequest {
            tenant_id: tenant.id.clone(),
            name: held.contract.name().to_owned(),
            version: held.contract.version().to_string(),
            reason: "not in the applied files".into(),
        };
        match tenant.client.catalog().retire_contract(request).await.map_err(Failure::from) {
            // It is retired already, for example with its server.
            Err(failure) if failure.has_code(ErrorCode::StateConflict) => Ok(()),
            retired => retired.map(drop),
        }
    }
}
