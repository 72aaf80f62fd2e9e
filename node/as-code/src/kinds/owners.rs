use std::collections::{BTreeMap, BTreeSet};

use aesp_node_command::{failure::Failure, page};
use aesp_proto::v1;
use serde::{Deserialize, Serialize};

use crate::{
    folder::Folder,
    kind::{Files, Kind, to_toml},
    tenant::Tenant,
};

const FILE: &str = "owners.toml";
const PRINCIPAL: &str = "principal:";
const TOOL: &str = "tool";
const ROLE: &str = "role";

pub(super) struct Owners;

/// The owners by the name of what they own.
#[derive(Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
struct OwnersFile {
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    tools: BTreeMap<String, BTreeSet<String>>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    roles: BTreeMap<String, BTreeSet<String>>,
}

/// A tool or a role, and its owners with accounts by name.
#[derive(Clone)]
pub(super) struct Owned {
    kind: &'static str,
    name: String,
    owners: BTreeSet<String>,
}

fn text(all: &[Owned]) -> String {
    let mut file = OwnersFile::default();
    for owned in all.iter().cloned() {
        let table = if owned.kind == TOOL { &mut file.tools } else { &mut file.roles };
        table.insert(owned.name, owned.owners);
    }
    to_toml(&file)
}

impl Kind for Owners {
    type Object = Owned;

    fn name(&self) -> &'static str {
        "owners"
    }

    fn entries(&self) -> &'static [&'static str] {
        &[FILE]
    }

    async fn fetch(&self, tenant: &Tenant) -> Result<Vec<Owned>, Failure> {
        let listed = page::all(async |page| {
            let request = v1::ListOwnersRequest { tenant_id: tenant.id.clone(), page, ..Default::default() };
            let listed = tenant.client.access().list_owners(request).await?.into_inner();
            Ok((listed.resources, listed.next_cursor))
        });
        let resources = listed.await?;
        let accounts = tenant.accounts().await?;
        // A revoked account owns nothing, and can't be named again.
        let by_name = |owner: String| match owner.strip_prefix(PRINCIPAL) {
            Some(id) => accounts.find(id).map(|name| format!("{PRINCIPAL}{name}")),
            None => Some(owner),
        };
        let owned = resources.into_iter().map(|resource| Owned {
            kind: if resource.kind == TOOL { TOOL } else { ROLE },
            name: resource.name,
            owners: resource.owners.into_iter().filter_map(by_name).collect(),
        });
        Ok(owned.collect())
    }

    async fn read(&self, tenant: &Tenant, folder: &Folder) -> Result<Vec<Owned>, Failure> {
        let file: OwnersFile = folder.toml(FILE)?;
        let accounts = tenant.accounts().await?;
        let by_name = |owner: String| match owner.strip_prefix(PRINCIPAL) {
            Some(account) => accounts.named_in(FILE, account).map(|name| format!("{PRINCIPAL}{name}")),
            None => Ok(owner),
        };
        let mut all = Vec::new();
        for (kind, table) in [(TOOL, file.tools), (ROLE, file.roles)] {
            for (name, owners) in table {
                let owners = owners.into_iter().map(by_name).collect::<Result<_, _>>()?;
                all.push(Owned { kind, name, owners });
            }
        }
        Ok(all)
    }

    fn key(&self, owned: &Owned) -> String {
        format!("of {} {}", owned.kind, owned.name)
    }

    fn text(&self, owned: &Owned) -> String {
        text(std::slice::from_ref(owned))
    }

    fn files(&self, all: &[Owned]) -> Files {
        vec![(FILE.to_owned(), text(all))]
    }

    fn is_managed(&self, owned: &Owned) -> bool {
        let is_made_by_host = owned.kind == ROLE && aesp_governance::is_role_of_tool(&owned.name);
        !owned.owners.is_empty() && !is_made_by_host
    }

    async fn put(&self, tenant: &Tenant, wanted: Owned, _: Option<Owned>) -> Result<(), Failure> {
        let request = v1::SetOwnersRequest {
            tenant_id: tenant.id.clone(),
            kind: wanted.kind.into(),
            name: wanted.name,
            owners: wanted.owners.into_iter().collect(),
        };
        tenant.client.access().set_owners(request).await?;
        Ok(())
    }

    async fn remove(&self, tenant: &Tenant, held: Owned) -> Result<(), Failure> {
        self.put(tenant, Owned { owners: BTreeSet::new(), ..held }, None).await
    }
}
