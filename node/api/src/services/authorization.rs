mod question;

use std::collections::HashMap;

use aesp_call::Calls;
use aesp_identity::Group;
use aesp_policy::{Parts, Role, Snapshot, StoredPolicy, Terms};
use aesp_proto::{
    Error, ErrorCode, TenantId, Timestamp, TokenId,
    v1::{
        self, AssignGroupRoleRequest, AssignRoleRequest, AssignRoleResponse, AuthorizeActionRequest,
        AuthorizeActionResponse, CheckPermissionRequest, CheckPermissionResponse, CreateRoleRequest,
        DeleteRoleRequest, DeleteRoleResponse, EvaluatePolicyRequest, GetUserPermissionsRequest,
        GetUserPermissionsResponse, GroupRole, ListGroupRolesRequest, ListGroupRolesResponse,
        ListRolesRequest, ListRolesResponse, RevokeGroupRoleRequest, RevokeRoleRequest, RevokeRoleResponse,
        enterprise_authorization_service_server,
    },
    warning,
};
use aesp_session::Sessions;
use tonic::{Request, Response, Status};

use super::{
    Base, enter, governed,
    lock_out::{self, Change},
    role_edit,
};

pub(super) use self::question::describe;

/// Roles, and what they decide.
pub struct Authorization {
    pub(super) base: Base,
    pub(super) calls: Calls,
    pub(super) sessions: Sessions,
}

impl Authorization {
    /// Refuses a role for a group if a member would have two that must not be together.
    async fn separated(&self, tenant: TenantId, group: &str, role: &str) -> Result<(), Error> {
        let view = self.base.views.get(tenant).await?;
        let now = self.base.clock.now();
        let mut members = view.identity.principals().filter(|one| one.groups().any(|own| own == group));
        match members.find_map(|member| view.policy.conflict_with(member.id, role, now)) {
            Some(conflict) => Err(aesp_policy::Error::from(conflict).into()),
            None => Ok(()),
        }
    }
}

fn terms(expires_at_ms: i64, condition: &str) -> Terms {
    Terms {
        expires_at: (expires_at_ms > 0).then_some(Timestamp(expires_at_ms)),
        condition: (!condition.trim().is_empty()).then(|| condition.to_owned()),
    }
}

impl enterprise_authorization_service_server::EnterpriseAuthorizationService for Authorization {
    async fn authorize_action(
        &self,
        request: Request<AuthorizeActionRequest>,
    ) -> Result<Response<AuthorizeActionResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        Ok(Response::new(self.asked(&granted, &entry.message).await?))
    }

    async fn check_permission(
        &self,
        request: Request<CheckPermissionRequest>,
    ) -> Result<Response<CheckPermissionResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let asked = AuthorizeActionRequest {
            principal_id: entry.message.principal_id.clone(),
            action: entry.message.permission.clone(),
            resource: entry.message.resource.clone(),
            ..AuthorizeActionRequest::default()
        };
        let answer = self.asked(&granted, &asked).await?;
        Ok(Response::new(CheckPermissionResponse {
            granted: answer.authorized,
            reason: answer.decision_reason,
        }))
    }

    async fn get_effective_permissions(
        &self,
        request: Request<GetUserPermissionsRequest>,
    ) -> Result<Response<GetUserPermissionsResponse>, Status> {
        Ok(Response::new(self.base.permissions(&enter(request)?).await?))
    }

    async fn evaluate_policy(
        &self,
        request: Request<EvaluatePolicyRequest>,
    ) -> Result<Response<AuthorizeActionResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let asked = entry.message.request.clone().unwrap_or_default();
        let (principal, view) = self.base.principal(&granted, &asked.principal_id).await?;
        let id = TokenId::random(&self.base.entropy);
        let text = entry.message.policy_text.clone();
        let stored = StoredPolicy::new(id, "evaluated", text, principal.id, self.base.clock.now());
        let policies = vec![stored.map_err(Error::from)?];
        let subjects = HashMap::from([(principal.id, aesp_call::subject(&principal))]);
        let parts = Parts { policies, subjects, ..Parts::default() };
        let policy = Snapshot::from_parts(principal.tenant, view.revision, parts).map_err(Error::from)?;
        let policy = policy.in_environment(view.policy.environment()).with_budget(view.policy.budget());
        let decision = self.decide(&policy, &view, &principal, &asked).await?;
        self.base.access.still(&granted).await?;
        Ok(Response::new(describe(decision)))
    }

    async fn create_role(&self, request: Request<CreateRoleRequest>) -> Result<Response<v1::Role>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let role = entry.message.role.ok_or_else(|| Error::invalid("role is missing"));
        let role = Role::from(self.base.checked(&granted, "role", role).await?).canonical(None);
        let stored = role.clone();
        self.base
            .change(&granted, format!("role:{}", role.name), move |tx| {
                let role = stored.clone();
                Box::pin(async move {
                    aesp_policy::create_role(tx, tenant, &role).await?;
                    Ok(())
                })
            })
            .await?;
        let warnings = self.base.role_warnings(tenant, &role).await;
        Ok(warning::respond(role.to_wire(tenant), &warnings))
    }

    async fn update_role(
        &self,
        request: Request<v1::UpdateRoleRequest>,
    ) -> Result<Response<v1::Role>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let role = Box::pin(role_edit::update(&self.base, &granted, entry.message)).await?;
        let warnings = self.base.role_warnings(granted.tenant(), &role).await;
        Ok(warning::respond(role.to_wire(granted.tenant()), &warnings))
    }

    async fn delete_role(
        &self,
        request: Request<DeleteRoleRequest>,
    ) -> Result<Response<DeleteRoleResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let name = entry.message.name;
        let now = self.base.clock.now();
        self.base
            .change(&granted, format!("role:{name}"), move |tx| {
                let name = name.clone();
                Box::pin(async move {
                    aesp_policy::delete_role(tx, tenant, &name, now).await?;
                    Ok(())
                })
            })
            .await?;
        Ok(Response::new(DeleteRoleResponse {}))
    }

    async fn list_roles(
        &self,
        request: Request<ListRolesRequest>,
    ) -> Result<Response<ListRolesResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        self.base.read(&granted, "roles".into(), |_| Box::pin(async { Ok(()) })).await?;
        let view = self.base.views.get(tenant).await.map_err(Error::from)?;
        let page = entry.message.page.unwrap_or_default();
        let mut roles: Vec<_> = view.policy.roles().iter().map(|role| role.to_wire(tenant)).collect();
        roles.sort_by(|a, b| a.name.cmp(&b.name));
        let mut rest = roles.into_iter().filter(|role| role.name > page.cursor);
        let roles: Vec<_> = rest.by_ref().take(super::limit(&page)).collect();
        let more = rest.next().is_some();
        let next_cursor = match roles.last() {
            Some(role) if more => role.name.clone(),
            _ => String::new(),
        };
        Ok(Response::new(ListRolesResponse { roles, next_cursor }))
    }

    async fn assign_role(
        &self,
        request: Request<AssignRoleRequest>,
    ) -> Result<Response<AssignRoleResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let asked = entry.message;
        let terms = terms(asked.expires_at_ms, &asked.condition);
        let resource = format!("principal:{} role:{}", asked.principal_id, asked.role);
        let wanted = asked.clone();
        self.base
            .governed(
                &granted,
                resource,
                move |tx| {
                    let asked = wanted.clone();
                    Box::pin(async move {
                        let id = aesp_identity::find(tx, tenant, &asked.principal_id).await?.id;
                        governed::roles(
                            tx,
                            tenant,
                            &id.to_string(),
                            &[asked.role],
                            asked.expires_at_ms,
                            &asked.condition,
                        )
                        .await
                    })
                },
                move |tx| {
                    let asked = asked.clone();
                    let terms = terms.clone();
                    Box::pin(async move {
                        let principal = aesp_identity::find(tx, tenant, &asked.principal_id).await?;
                        aesp_policy::assign_role(tx, tenant, principal.id, &asked.role, terms).await?;
                        let groups: Vec<_> = principal.groups().collect();
                        aesp_policy::check_separation(tx, tenant, principal.id, &groups).await?;
                        Ok(())
                    })
                },
            )
            .await?;
        Ok(Response::new(AssignRoleResponse {}))
    }

    async fn revoke_role(
        &self,
        request: Request<RevokeRoleRequest>,
    ) -> Result<Response<RevokeRoleResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let asked = entry.message;
        let resource = format!("principal:{} role:{}", asked.principal_id, asked.role);
        if !asked.even_if_locked_out && lock_out::is_author(&granted, &asked.principal_id) {
            let author = granted.caller().principal_id();
            let kept = lock_out::check(&self.base, &granted, Change::Revocation, |now| {
                Ok(now.without_assignment(author, &asked.role))
            })
            .await;
            self.base.checked(&granted, &resource, kept).await?;
        }
        let elsewhere = self.base.propagation.watch_calls(tenant, &asked.principal_id).await;
        let revoked = self.base.commit(&granted, resource, move |tx| {
            let asked = asked.clone();
            Box::pin(async move {
                let id = aesp_identity::find(tx, tenant, &asked.principal_id).await?.id;
                if !aesp_policy::revoke_role(tx, tenant, id, &asked.role).await? {
                    return Err(Error::new(ErrorCode::NotFound, "the principal does not have the role"));
                }
                Ok(id)
            })
        });
        // They hear of the new revision themselves, some before this does, and end where the right was lost.
        let running = self.calls.running(tenant);
        let principal = revoked.await?;
        self.base.propagation.apply(tenant).await?;
        let lost = self.calls.lost(running, principal).await + elsewhere.lost().await;
        Ok(Response::new(RevokeRoleResponse { cancelled_calls: u32::try_from(lost).unwrap_or(u32::MAX) }))
    }

    async fn assign_group_role(
        &self,
        request: Request<AssignGroupRoleRequest>,
    ) -> Result<Response<GroupRole>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let AssignGroupRoleRequest { group, role, expires_at_ms, condition, .. } = entry.message;
        let group = self.base.checked(&granted, "group", group.parse::<Group>()).await?.to_string();
        let separated = self.separated(tenant, &group, &role).await;
        self.base.checked(&granted, &format!("group:{group} role:{role}"), separated).await?;
        let terms = terms(expires_at_ms, &condition);
        let given = GroupRole { group, role, expires_at_ms, condition };
        let answer = given.clone();
        let wanted = given.clone();
        self.base
            .governed(
                &granted,
                format!("group:{} role:{}", given.group, given.role),
                move |tx| {
                    let GroupRole { group, role, expires_at_ms, condition } = wanted.clone();
                    Box::pin(async move {
                        governed::roles(
                            tx,
                            tenant,
                            &format!("group {group}"),
                            &[role],
                            expires_at_ms,
                            &condition,
                        )
                        .await
                    })
                },
                move |tx| {
                    let given = given.clone();
                    let terms = terms.clone();
                    Box::pin(async move {
                        aesp_policy::assign_group_role(tx, tenant, &given.group, &given.role, terms).await?;
                        Ok(())
                    })
                },
            )
            .await?;
        let warnings = self.base.group_warnings(tenant, &answer.group).await;
        Ok(warning::respond(answer, &warnings))
    }

    async fn revoke_group_role(
        &self,
        request: Request<RevokeGroupRoleRequest>,
    ) -> Result<Response<GroupRole>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let RevokeGroupRoleRequest { group, role, even_if_locked_out, .. } = entry.message;
        let resource = format!("group:{group} role:{role}");
        if !even_if_locked_out {
            let kept = lock_out::check(&self.base, &granted, Change::Revocation, |now| {
                Ok(now.without_group_assignment(&group, &role))
            })
            .await;
            self.base.checked(&granted, &resource, kept).await?;
        }
        let taken = GroupRole { group, role, ..GroupRole::default() };
        let answer = taken.clone();
        self.base
            .change(&granted, resource, move |tx| {
                let taken = taken.clone();
                Box::pin(async move {
                    if aesp_policy::revoke_group_role(tx, tenant, &taken.group, &taken.role).await? {
                        return Ok(());
                    }
                    Err(Error::new(ErrorCode::NotFound, "the group does not have the role")
                        .remedy("list what groups have: aesp role groups"))
                })
            })
            .await?;
        Ok(Response::new(answer))
    }

    async fn list_group_roles(
        &self,
        request: Request<ListGroupRolesRequest>,
    ) -> Result<Response<ListGroupRolesResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let given = self.base.read(&granted, "roles of groups".into(), move |tx| {
            Box::pin(async move { Ok(aesp_policy::list_group_assignments(tx, tenant).await?) })
        });
        let wire = |given: aesp_policy::GroupAssignment| GroupRole {
            group: given.group,
            role: given.role,
            expires_at_ms: given.expires_at.map_or(0, |end| end.0),
            condition: given.condition.unwrap_or_default(),
        };
        let roles = given.await?.into_iter().map(wire).collect();
        Ok(Response::new(ListGroupRolesResponse { roles }))
    }
}
