//! Gives the agent a role for each server. An account that exists gets only the roles of new servers, so that no revocation is undone.

use aesp_node_servers::{is_unchanged, role_for};
use aesp_proto::{ErrorCode, v1};
use aesp_sdk::Client;

use super::tools::History;
use crate::{failure::Failure, page};

/// The agent's account and the tenant's roles, as they were before the command ran.
pub(super) struct Access<'a> {
    client: &'a Client,
    tenant: &'a str,
    agent: &'a str,
    account: Option<v1::Principal>,
    roles: Vec<v1::Role>,
    /// The roles for an account that is still to be created.
    initial_roles: Vec<String>,
}

impl<'a> Access<'a> {
    pub(super) async fn read(client: &'a Client, tenant: &'a str, agent: &'a str) -> Result<Self, Failure> {
        let request = v1::GetPrincipalDetailsRequest { tenant_id: tenant.into(), principal_id: agent.into() };
        let account = match client.identity().get_principal_details(request).await.map_err(Failure::from) {
            Ok(found) => Some(found.into_inner()),
            Err(failure) if failure.has_code(ErrorCode::NotFound) => None,
            Err(failure) => return Err(failure),
        };
        let roles = page::all(async |page| {
            let request = v1::ListRolesRequest { tenant_id: tenant.into(), page };
            let listed = client.authorization().list_roles(request).await?.into_inner();
            Ok((listed.roles, listed.next_cursor))
        });
        let roles = roles.await?;
        Ok(Self { client, tenant, agent, account, roles, initial_roles: vec!["agent".to_owned()] })
    }

    /// Returns whether a server's role is as this command made it, and the account, if it exists, has it without an end or a condition.
    pub(super) fn has_whole_role(&self, server: &str) -> bool {
        let wanted = role_for(server);
        let is_whole = |one: &v1::RoleAssignment| {
            one.role == wanted.name && one.expires_at_ms == 0 && one.condition.is_empty()
        };
        self.roles.iter().any(|role| role.name == wanted.name && is_unchanged(role, &wanted))
            && self.account.as_ref().is_none_or(|account| account.assignments.iter().any(is_whole))
    }

    /// Returns the commands that create a server's role and give it to the agent.
    pub(super) fn commands_to_grant(&self, server: &str) -> String {
        let role = role_for(server).name;
        let create =
            format!("aesp role create {role} --grant tool.invoke=tag:server:{server} -t {}", self.tenant);
        format!("{create}, then {}", self.command_to_assign(&role))
    }

    fn command_to_assign(&self, role: &str) -> String {
        format!("aesp role assign {role} --to {} -t {}", self.agent, self.tenant)
    }

    /// Creates and assigns the roles of new servers. Returns what it left as it is.
    pub(super) async fn grant(
        &mut self,
        servers: &[&str],
        history: &History,
    ) -> Result<Vec<String>, Failure> {
        if self.account.as_ref().is_some_and(|one| one.status() != v1::PrincipalStatus::PrincipalActive) {
            let agent = self.agent;
            return Ok(vec![format!(
                "the account {agent} is revoked or disabled; name a new one with --agent"
            )]);
        }
        let mut left = Vec::new();
        for server in servers {
            left.extend(self.grant_server(server, history.has_server(server)).await?);
        }
        Ok(left)
    }

    async fn grant_server(&mut self, server: &str, is_known: bool) -> Result<Option<String>, Failure> {
        let wanted = role_for(server);
        let name = wanted.name.clone();
        let Some(stored) = self.roles.iter().find(|role| role.name == name) else {
            if is_known && self.account.is_some() {
                let grant = self.commands_to_grant(server);
                return Ok(Some(format!(
                    "the server {server} was imported before, and has no role {name}; to grant it: {grant}"
                )));
            }
            self.create_role(wanted).await?;
            return Ok(None);
        };
        if !is_unchanged(stored, &wanted) {
            if !is_known {
                return Err(Failure::local(
                    format!("the role {name} exists, and is not the one that this command makes"),
                    "rename the server in the file, or import it with aesp import mcp",
                ));
            }
            return Ok(Some(format!(
                "the role {name} was changed; this command neither resets nor assigns it"
            )));
        }
        match &self.account {
            Some(account) if account.roles.contains(&name) => Ok(None),
            Some(_) => {
                let assign = self.command_to_assign(&name);
                Ok(Some(format!("{} does not have the role {name}; to grant it: {assign}", self.agent)))
            }
            None => {
                self.initial_roles.push(name);
                Ok(None)
            }
        }
    }

    async fn create_role(&mut self, role: v1::Role) -> Result<(), Failure> {
        let mut authorization = self.client.authorization();
        let request = v1::CreateRoleRequest { tenant_id: self.tenant.into(), role: Some(role.clone()) };
        authorization.create_role(request).await?;
        if self.account.is_none() {
            self.initial_roles.push(role.name);
            return Ok(());
        }
        let request = v1::AssignRoleRequest {
            tenant_id: self.tenant.into(),
            principal_id: self.agent.into(),
            role: role.name,
            ..Default::default()
        };
        authorization.assign_role(request).await?;
        Ok(())
    }

    /// Creates the account unless it exists, and returns its API key.
    pub(super) async fn create_account(self) -> Result<Option<String>, Failure> {
        if self.account.is_some() {
            return Ok(None);
        }
        let request = v1::CreateServiceAccountRequest {
            tenant_id: self.tenant.into(),
            name: self.agent.into(),
            roles: self.initial_roles,
            ..Default::default()
        };
        Ok(Some(self.client.identity().create_service_account(request).await?.into_inner().api_key))
    }
}
