use aesp_node_command::failure::Failure;
use aesp_proto::{Clock, SystemClock, v1};
use serde::{Deserialize, Serialize};

use crate::{
    folder::Folder,
    kind::{Files, Kind, to_toml},
    tenant::Tenant,
};

const FILE: &str = "assignments.toml";

pub(super) struct Assignments;

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct AssignmentsFile {
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    assignment: Vec<Assignment>,
}

#[derive(Clone, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Assignment {
    role: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    account: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    group: String,
    #[serde(default, skip_serializing_if = "never", with = "crate::time")]
    expires_at: i64,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    when: String,
    /// Whether an access request granted it.
    #[serde(skip)]
    is_requested: bool,
}

fn never(ms: &i64) -> bool {
    *ms == 0
}

impl Kind for Assignments {
    type Object = Assignment;

    fn name(&self) -> &'static str {
        "assignment"
    }

    fn entries(&self) -> &'static [&'static str] {
        &[FILE]
    }

    async fn fetch(&self, tenant: &Tenant) -> Result<Vec<Assignment>, Failure> {
        let request = v1::ListGroupRolesRequest { tenant_id: tenant.id.clone() };
        let groups = tenant.client.authorization().list_group_roles(request).await?.into_inner().roles;
        let of_groups = groups.into_iter().map(|given| Assignment {
            role: given.role,
            account: String::new(),
            group: given.group,
            expires_at: given.expires_at_ms,
            when: given.condition,
            is_requested: false,
        });
        let mut all: Vec<_> = of_groups.collect();
        for principal in tenant.principals().await? {
            if principal.assignments.len() != principal.roles.len() {
                let message = "the node doesn't report the terms of assignments";
                return Err(Failure::local(message, "upgrade the nodes to this release"));
            }
            all.extend(principal.assignments.iter().cloned().map(|given| Assignment {
                role: given.role,
                account: principal.name.clone(),
                group: String::new(),
                expires_at: given.expires_at_ms,
                when: given.condition,
                is_requested: !given.access_request.is_empty(),
            }));
        }
        all.sort_by_cached_key(|assignment| self.key(assignment));
        Ok(all)
    }

    async fn read(&self, tenant: &Tenant, folder: &Folder) -> Result<Vec<Assignment>, Failure> {
        let mut all = folder.toml::<AssignmentsFile>(FILE)?.assignment;
        let accounts = tenant.accounts().await?;
        for one in &mut all {
            if one.account.is_empty() == one.group.is_empty() {
                let message = format!("an assignment of {:?} needs either account or group", one.role);
                return Err(
                    Failure::usage(message, "write one assignment for each account or group").about(FILE)
                );
            }
            if one.group.is_empty() {
                one.account = accounts.named_in(FILE, &one.account)?;
            }
        }
        Ok(all)
    }

    fn key(&self, one: &Assignment) -> String {
        let holder = if one.group.is_empty() { "account" } else { "group" };
        format!("{} to {holder} {}{}", one.role, one.account, one.group)
    }

    fn text(&self, one: &Assignment) -> String {
        to_toml(&AssignmentsFile { assignment: vec![one.clone()] })
    }

    fn files(&self, all: &[Assignment]) -> Files {
        vec![(FILE.to_owned(), to_toml(&AssignmentsFile { assignment: all.to_vec() }))]
    }

    fn is_managed(&self, one: &Assignment) -> bool {
        !one.is_requested && (never(&one.expires_at) || one.expires_at > SystemClock.now().0)
    }

    async fn put(&self, tenant: &Tenant, wanted: Assignment, _: Option<Assignment>) -> Result<(), Failure> {
        let Assignment {
            role, account: principal_id, group, expires_at: expires_at_ms, when: condition, ..
        } = wanted;
        let mut authorization = tenant.client.authorization();
        let tenant_id = tenant.id.clone();
        if group.is_empty() {
            let request = v1::AssignRoleRequest { tenant_id, principal_id, role, expires_at_ms, condition };
            authorization.assign_role(request).await?;
        } else {
            let request = v1::AssignGroupRoleRequest { tenant_id, group, role, expires_at_ms, condition };
            authorization.assign_group_role(request).await?;
        }
        Ok(())
    }

    async fn remove(&self, tenant: &Tenant, held: Assignment) -> Result<(), Failure> {
        let Assignment { role, account: principal_id, group, .. } = held;
        let mut authorization = tenant.client.authorization();
        let tenant_id = tenant.id.clone();
        if group.is_empty() {
            let request = v1::RevokeRoleRequest { tenant_id, principal_id, role, even_if_locked_out: false };
            authorization.revoke_role(request).await?;
        } else {
            let request = v1::RevokeGroupRoleRequest { tenant_id, group, role, even_if_locked_out: false };
            authorization.revoke_group_role(request).await?;
        }
        Ok(())
    }
}
