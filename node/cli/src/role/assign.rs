//! `aesp role assign`.

use aesp_proto::{Clock, SystemClock, v1};
use clap::Args;

use crate::{context::Context, failure::Failure, update};

#[derive(Args, Debug)]
pub(crate) struct Assign {
    /// The role's name.
    role: String,
    #[command(flatten)]
    to: Receiver,
    /// When the assignment expires: a date, a time, or a duration from now such as 90d; 0 for never.
    #[arg(long, visible_alias = "expires-at", value_parser = crate::when::future, value_name = "TIME")]
    expires_at_ms: Option<i64>,
    /// A Cedar condition that must be true for the role to apply, for example
    /// `context has sourceIp && context.sourceIp.isInRange(ip("10.0.0.0/8"))`; "" for none.
    #[arg(long = "when", value_name = "CONDITION")]
    condition: Option<String>,
}

#[derive(Args, Debug)]
#[group(required = true, multiple = false)]
struct Receiver {
    /// Name or id of the account.
    #[arg(long = "to", value_name = "ACCOUNT")]
    account: Option<String>,
    /// A group of an identity provider or directory. Members have the role as long as that source lists them in the group.
    #[arg(long, value_name = "SOURCE:GROUP")]
    group: Option<String>,
}

/// The expiry and condition of an assignment.
#[derive(Default)]
struct Terms {
    /// 0 for never.
    expires_at_ms: i64,
    condition: String,
}

impl Terms {
    fn has_ended(&self) -> bool {
        self.expires_at_ms != 0 && self.expires_at_ms <= SystemClock.now().0
    }
}

impl Assign {
    pub(super) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut kept = Terms::default();
        if self.expires_at_ms.is_none() || self.condition.is_none() {
            let read = self.stored(ctx).await;
            kept =
                update::readable(ctx, read, "the expiry and condition of an assignment")?.unwrap_or_default();
        }
        if kept.has_ended() {
            kept.expires_at_ms = 0;
        }
        if self.expires_at_ms.is_none() && kept.expires_at_ms != 0 {
            ctx.console.note("The assignment keeps its expiry; --expires-at 0 removes it.")?;
        }
        if self.condition.is_none() && !kept.condition.is_empty() {
            ctx.console.note("The assignment keeps its condition; --when '' removes it.")?;
        }
        let expires_at_ms = self.expires_at_ms.unwrap_or(kept.expires_at_ms);
        let condition = self.condition.unwrap_or(kept.condition);
        let tenant_id = ctx.tenant();
        let role = self.role;
        let mut authorization = ctx.client()?.authorization();
        if let Some(group) = self.to.group {
            let request = v1::AssignGroupRoleRequest { tenant_id, group, role, expires_at_ms, condition };
            return ctx.show("GroupRole", authorization.assign_group_role(request).await?);
        }
        let principal_id = self.to.account.unwrap_or_default();
        let request = v1::AssignRoleRequest { tenant_id, principal_id, role, expires_at_ms, condition };
        ctx.show("AssignRoleResponse", authorization.assign_role(request).await?)
    }

    /// Returns the terms on which the receiver has the role already.
    async fn stored(&self, ctx: &Context) -> Result<Option<Terms>, Failure> {
        let client = ctx.client()?;
        let tenant_id = ctx.tenant();
        if let Some(group) = &self.to.group {
            let listed =
                client.authorization().list_group_roles(v1::ListGroupRolesRequest { tenant_id }).await?;
            let mut all = listed.into_inner().roles.into_iter();
            let found = all.find(|given| given.role == self.role && given.group == *group);
            return Ok(
                found.map(|given| Terms { expires_at_ms: given.expires_at_ms, condition: given.condition })
            );
        }
        let principal_id = self.to.account.clone().unwrap_or_default();
        let request = v1::GetPrincipalDetailsRequest { tenant_id, principal_id };
        let principal = client.identity().get_principal_details(request).await?.into_inner();
        let found = principal.assignments.into_iter().find(|given| given.role == self.role);
        Ok(found.map(|given| Terms { expires_at_ms: given.expires_at_ms, condition: given.condition }))
    }
}
