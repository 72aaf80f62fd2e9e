use std::collections::{BTreeMap, BTreeSet};

use aesp_node_command::failure::Failure;
use aesp_proto::v1;
use serde::{Deserialize, Serialize};

use crate::{
    folder::Folder,
    kind::{Files, Kind, to_toml},
    tenant::Tenant,
};

const FILE: &str = "separations.toml";

pub(super) struct Separations;

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    roles: BTreeSet<String>,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    description: String,
}

fn text(separations: &[v1::Separation]) -> String {
    let mut entries = BTreeMap::new();
    for separation in separations.iter().cloned() {
        let roles = separation.roles.into_iter().collect();
        entries.insert(separation.name, Entry { roles, description: separation.description });
    }
    to_toml(&entries)
}

impl Kind for Separations {
    type Object = v1::Separation;

    fn name(&self) -> &'static str {
        "separation"
    }

    fn entries(&self) -> &'static [&'static str] {
        &[FILE]
    }

    async fn fetch(&self, tenant: &Tenant) -> Result<Vec<Self::Object>, Failure> {
        let request = v1::ListSeparationsRequest { tenant_id: tenant.id.clone() };
        Ok(tenant.client.separations().list_separations(request).await?.into_inner().separations)
    }

    async fn read(&self, _: &Tenant, folder: &Folder) -> Result<Vec<Self::Object>, Failure> {
        let mut all = Vec::new();
        for (name, entry) in folder.toml::<BTreeMap<String, Entry>>(FILE)? {
            let roles = entry.roles.into_iter().collect();
            all.push(v1::Separation { name, description: entry.description, roles });
        }
        Ok(all)
    }

    fn key(&self, separation: &Self::Object) -> String {
        separation.name.clone()
    }

    fn text(&self, separation: &Self::Object) -> String {
        text(std::slice::from_ref(separation))
    }

    fn files(&self, all: &[Self::Object]) -> Files {
        vec![(FILE.to_owned(), text(all))]
    }

    async fn put(
        &self,
        tenant: &Tenant,
        wanted: Self::Object,
        _: Option<Self::Object>,
    ) -> Result<(), Failure> {
        let request = v1::PutSeparationRequest { tenant_id: tenant.id.clone(), separation: Some(wanted) };
        tenant.client.separations().put_separation(request).await?;
        Ok(())
    }

    async fn remove(&self, tenant: &Tenant, held: Self::Object) -> Result<(), Failure> {
        let request = v1::DeleteSeparationRequest { tenant_id: tenant.id.clone(), name: held.name };
        tenant.client.separations().delete_separation(request).await?;
        Ok(())
    }
}
