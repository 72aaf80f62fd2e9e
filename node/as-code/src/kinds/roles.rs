use std::collections::{BTreeMap, BTreeSet};

use aesp_node_command::failure::Failure;
use aesp_policy::{NameKind, Reference};
use aesp_proto::{TenantId, v1};
use serde::{Deserialize, Serialize};

use crate::{
    folder::Folder,
    kind::{Files, Kind, to_toml},
    tenant::Tenant,
};

const FILE: &str = "roles.toml";

pub(super) struct Roles;

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct RolesFile {
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    role: Vec<Role>,
}

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct Role {
    name: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    description: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    inherits: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    grants: Vec<Grant>,
}

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct Grant {
    actions: Vec<String>,
    resources: Vec<String>,
}

fn text(roles: &[v1::Role]) -> String {
    let role = roles.iter().cloned().map(|v1::Role { name, description, inherits, grants, .. }| {
        let grants = grants.into_iter().map(|v1::Grant { actions, resources }| Grant { actions, resources });
        Role { name, description, inherits, grants: grants.collect() }
    });
    to_toml(&RolesFile { role: role.collect() })
}

/// Puts each role after those that it inherits. Roles in a cycle stay as they are, and the Host refuses them.
fn parents_first(mut roles: Vec<v1::Role>) -> Vec<v1::Role> {
    let mut ordered = Vec::new();
    while !roles.is_empty() {
        let open: BTreeSet<String> = roles.iter().map(|role| role.name.clone()).collect();
        let before = ordered.len();
        ordered
            .extend(roles.extract_if(.., |role| !role.inherits.iter().any(|parent| open.contains(parent))));
        if ordered.len() == before {
            ordered.append(&mut roles);
        }
    }
    ordered
}

impl Kind for Roles {
    type Object = v1::Role;

    fn name(&self) -> &'static str {
        "role"
    }

    fn entries(&self) -> &'static [&'static str] {
        &[FILE]
    }

    async fn fetch(&self, tenant: &Tenant) -> Result<Vec<v1::Role>, Failure> {
        Ok(parents_first(crate::role::all(&tenant.client, &tenant.id).await?))
    }

    async fn read(&self, _: &Tenant, folder: &Folder) -> Result<Vec<v1::Role>, Failure> {
        let roles = folder.toml::<RolesFile>(FILE)?.role.into_iter();
        let wire = roles.map(|Role { name, description, inherits, grants }| {
            let grants =
                grants.into_iter().map(|Grant { actions, resources }| crate::role::grant(actions, resources));
            v1::Role { name, description, inherits, grants: grants.collect(), ..Default::default() }
        });
        Ok(parents_first(wire.collect()))
    }

    fn defines(&self, role: &v1::Role) -> Vec<Reference> {
        vec![Reference::new(NameKind::Role, &role.name)]
    }

    fn key(&self, role: &v1::Role) -> String {
        role.name.clone()
    }

    fn text(&self, role: &v1::Role) -> String {
        text(std::slice::from_ref(role))
    }

    fn files(&self, roles: &[v1::Role]) -> Files {
        // A resource that grants nothing where it is stored would grant something in a new role.
        let by_name: BTreeMap<_, _> = roles.iter().map(|role| (&role.name, without_inert(role))).collect();
        vec![(FILE.to_owned(), text(&by_name.into_values().collect::<Vec<_>>()))]
    }

    /// The Host makes the built-in roles, and one for each tool that an access request granted.
    fn is_managed(&self, role: &v1::Role) -> bool {
        !role.built_in && !aesp_governance::is_role_of_tool(&role.name)
    }

    fn is_same(&self, wanted: &v1::Role, held: &v1::Role) -> bool {
        let canonical = aesp_policy::Role::from(wanted.clone()).canonical(None).to_wire(TenantId::PLATFORM);
        self.text(wanted) == self.text(held) || self.text(&canonical) == self.text(&without_inert(held))
    }

    async fn put(&self, tenant: &Tenant, wanted: v1::Role, held: Option<v1::Role>) -> Result<(), Failure> {
        let mut authorization = tenant.client.authorization();
        let tenant_id = tenant.id.clone();
        let role = Some(wanted);
        if held.is_some() {
            let request =
                v1::UpdateRoleRequest { tenant_id, role, expected: held, even_if_locked_out: false };
            authorization.update_role(request).await?;
        } else {
            authorization.create_role(v1::CreateRoleRequest { tenant_id, role }).await?;
        }
        Ok(())
    }

    async fn remove(&self, tenant: &Tenant, held: v1::Role) -> Result<(), Failure> {
        let request = v1::DeleteRoleRequest { tenant_id: tenant.id.clone(), name: held.name };
        tenant.client.authorization().delete_role(request).await?;
        Ok(())
    }
}

fn without_inert(role: &v1::Role) -> v1::Role {
    let mut plain = role.clone();
    for grant in &mut plain.grants {
        grant.resources.retain(|resource| !role.inert_resources.contains(resource));
    }
    plain.grants.retain(|grant| !grant.resources.is_empty());
    plain
}
