//! Which version of a tool is called when none is named. The file lists the tools for which that isn't the highest one.

use std::collections::{BTreeMap, BTreeSet};

use aesp_node_command::{failure::Failure, file};
use aesp_proto::{
    ErrorCode,
    v1::{self, ContractStatus},
};
use semver::Version;

use super::contracts;
use crate::{
    contract::ContractFile,
    folder::Folder,
    kind::{Files, Kind, to_toml},
    tenant::Tenant,
};

const FILE: &str = "default-versions.toml";

pub(super) struct DefaultVersions;

/// A tool and its default version.
#[derive(Clone)]
pub(crate) struct Tool {
    pub(crate) name: String,
    /// Absent if the default was retired.
    pub(crate) version: Option<Version>,
    /// Those in service: in the tenant, or in the files.
    versions: BTreeSet<Version>,
}

impl Tool {
    fn is_exception(&self) -> bool {
        self.version.is_some() && self.version.as_ref() != self.versions.last()
    }
}

fn parse(version: &str) -> Result<Version, Failure> {
    Version::parse(version)
        .map_err(|_| Failure::usage(format!("{version:?} is not a version"), "write one such as 1.2.0"))
}

/// Returns the tenant's tools that have a version in service.
pub(crate) async fn of_tenant(tenant: &Tenant) -> Result<Vec<Tool>, Failure> {
    let mut in_service = BTreeMap::<&str, BTreeSet<Version>>::new();
    let mut with_retired = BTreeSet::new();
    for contract in tenant.contracts().await? {
        if matches!(contract.approval_status(), ContractStatus::Active | ContractStatus::Deprecated) {
            in_service.entry(&contract.name).or_default().insert(parse(&contract.contract_version)?);
        } else if contract.approval_status() == ContractStatus::Retired {
            with_retired.insert(contract.name.as_str());
        }
    }
    let mut tools = Vec::new();
    for (name, versions) in in_service {
        let has_only_version = versions.len() == 1 && !with_retired.contains(name);
        let version =
            if has_only_version { versions.last().cloned() } else { default_of(tenant, name).await? };
        tools.push(Tool { name: name.to_owned(), version, versions });
    }
    Ok(tools)
}

async fn default_of(tenant: &Tenant, name: &str) -> Result<Option<Version>, Failure> {
    let request =
        v1::GetContractRequest { tenant_id: tenant.id.clone(), name: name.into(), ..Default::default() };
    match tenant.client.catalog().get_contract(request).await.map_err(Failure::from) {
        Ok(found) => parse(&found.get_ref().contract_version).map(Some),
        Err(failure) if failure.has_code(ErrorCode::ToolNotFound) => Ok(None),
        Err(failure) => Err(failure),
    }
}

/// Returns the versions of each tool that the folder has contract files for.
fn in_files(folder: &Folder) -> Result<BTreeMap<String, BTreeSet<Version>>, Failure> {
    let mut tools = BTreeMap::<String, BTreeSet<Version>>::new();
    for path in folder.files(&[contracts::FOLDER])? {
        let draft = file::parse(&path, ContractFile::parse)?.into_draft();
        tools.entry(draft.name).or_default().insert(parse(&draft.version)?);
    }
    Ok(tools)
}

/// Returns the version that is the default once the contract files are applied, since activating a version makes it the default.
fn after_contracts<'a>(in_files: &'a BTreeSet<Version>, held: Option<&'a Tool>) -> Option<&'a Version> {
    let Some(held) = held else { return in_files.last() };
    in_files.difference(&held.versions).last().or(held.version.as_ref())
}

impl Kind for DefaultVersions {
    type Object = Tool;

    fn name(&self) -> &'static str {
        "default version"
    }

    fn entries(&self) -> &'static [&'static str] {
        &[FILE]
    }

    async fn fetch(&self, tenant: &Tenant) -> Result<Vec<Tool>, Failure> {
        of_tenant(tenant).await
    }

    /// Returns only the tools whose default would be another without a change.
    async fn read(&self, tenant: &Tenant, folder: &Folder) -> Result<Vec<Tool>, Failure> {
        let listed: BTreeMap<String, String> = folder.toml(FILE)?;
        let mut in_files = in_files(folder)?;
        for name in listed.keys() {
            in_files.entry(name.clone()).or_default();
        }
        let held = of_tenant(tenant).await?;
        let held: BTreeMap<_, _> = held.iter().map(|tool| (&tool.name, tool)).collect();
        let mut changed = Vec::new();
        for (name, versions) in in_files {
            let coming = after_contracts(&versions, held.get(&name).copied());
            // A version that the files don't know stays the default, unless it is about to be retired.
            let follows_files = coming.is_some_and(|coming| versions.contains(coming) || folder.prunes);
            let version = match listed.get(&name) {
                Some(version) => Some(parse(version).map_err(|failure| failure.about(FILE))?),
                None if follows_files => versions.last().cloned(),
                None => continue,
            };
            if version.as_ref() != coming {
                changed.push(Tool { name, version, versions });
            }
        }
        Ok(changed)
    }

    fn key(&self, tool: &Tool) -> String {
        tool.name.clone()
    }

    fn text(&self, tool: &Tool) -> String {
        to_toml(&BTreeMap::from_iter(tool.version.iter().map(|version| (&tool.name, version.to_string()))))
    }

    fn files(&self, all: &[Tool]) -> Files {
        let exceptions = all.iter().filter(|tool| tool.is_exception());
        vec![(FILE.to_owned(), exceptions.map(|tool| self.text(tool)).collect())]
    }

    fn is_same(&self, _: &Tool, _: &Tool) -> bool {
        false
    }

    fn is_removable(&self) -> bool {
        false
    }

    async fn check(&self, tenant: &Tenant, wanted: &Tool, _: Option<&Tool>) -> Result<(), Failure> {
        let Some(version) = &wanted.version else { return Ok(()) };
        let text = version.to_string();
        let stored = tenant
            .contracts()
            .await?
            .iter()
            .find(|one| one.name == wanted.name && one.contract_version == text);
        match stored.map(v1::EnterpriseToolContract::approval_status) {
            Some(ContractStatus::Deprecated) => Err(Failure::usage(
                format!("version {version} is deprecated, and activating it would end that"),
                format!("name another in {FILE}, or run aesp tool activate {} {version}", wanted.name),
            )),
            Some(ContractStatus::Active) => Ok(()),
            _ if wanted.versions.contains(version) => Ok(()),
            _ => Err(Failure::usage(
                format!("version {version} is neither in service nor in the files"),
                format!("correct {FILE}"),
            )),
        }
    }

    async fn put(&self, tenant: &Tenant, wanted: Tool, _: Option<Tool>) -> Result<(), Failure> {
        let Some(version) = wanted.version else { return Ok(()) };
        // The activation that would have displaced it may be waiting for an approval.
        if default_of(tenant, &wanted.name).await?.as_ref() == Some(&version) {
            return Ok(());
        }
        let request = v1::ActivateContractRequest {
            tenant_id: tenant.id.clone(),
            name: wanted.name,
            version: version.to_string(),
            ..Default::default()
        };
        tenant.client.catalog().activate_contract(request).await?;
        Ok(())
    }
}
