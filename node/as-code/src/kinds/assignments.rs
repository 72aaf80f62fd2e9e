use std::collections::BTreeMap;

use aesp_node_command::{failure::Failure, page, when};
use aesp_proto::{Clock, SystemClock, Timestamp, v1};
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
    #[serde(
        default,
        skip_serializing_if = "never",
        serialize_with = "write_time",
        deserialize_with = "read_time"
    )]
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

fn write_time<S: serde::Serializer>(ms: &i64, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&Timestamp(*ms).rfc3339().unwrap_or_else(|| ms.to_string()))
}

fn read_time<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<i64, D::Error> {
    let text = match toml::Value::deserialize(deserializer)? {
        toml::Value::String(text) => text,
        toml::Value::Datetime(time) => time.to_string(),
        other => other.to_string(),
    };
    when::absolute(&text).map_err(serde::de::Error::custom)
}

impl Tenant {
    /// Returns the principals that aren't revoked.
    async fn principals(&self) -> Result<Vec<v1::Principal>, Failure> {
        let all = page::all(async |page| {
            let request =
                v1::ListPrincipalsRequest { tenant_id: self.id.clone(), page, ..Default::default() };
            let listed = self.client.identity().list_principals(request).await?.into_inner();
            Ok((listed.principals, listed.next_cursor))
        });
        let mut all = all.await?;
        all.retain(|principal| principal.status() != v1::PrincipalStatus::PrincipalRevoked);
        Ok(all)
    }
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
            all.extend(principal.assignments.into_iter().map(|given| Assignment {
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
        let principals = tenant.principals().await?;
        let names: BTreeMap<_, _> = principals
            .iter()
            .flat_map(|one| [(&one.name, &one.name), (&one.principal_id, &one.name)])
            .collect();
        for one in &mut all {
            let refused = |message: String, next: &str| Failure::usage(message, next).about(FILE);
            if one.account.is_empty() == one.group.is_empty() {
                let message = format!("an assignment of {:?} needs either account or group", one.role);
                return Err(refused(message, "write one assignment for each account or group"));
            }
            if one.group.is_empty() {
                let missing = || {
                    let next = "create it first, or let the user log in once: aesp account create NAME";
                    refused(format!("there is no account {:?}", one.account), next)
                };
                let name = *names.get(&one.account).ok_or_else(missing)?;
                one.account.clone_from(name);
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
        let (mut authorization, tenant_id) = (tenant.client.authorization(), tenant.id.clone());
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
        let (mut authorization, tenant_id) = (tenant.client.authorization(), tenant.id.clone());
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
