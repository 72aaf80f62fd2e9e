//! The roles that make an administrator or approver, as they are held now, each with its approval.

use std::{collections::BTreeMap, sync::Arc};

use aesp_governance::{Approval, Approver, Artifact, Sort};
use aesp_identity::Principal;
use aesp_policy::Assignment;
use aesp_proto::{Error, TenantId, Timestamp};
use aesp_storage::Transaction;
use futures::future::try_join_all;
use serde_json::json;

use super::{
    PAGE, Reader,
    authority::Authority,
    in_force::{InForce, granted},
};

/// What the approvers of an assignment saw.
struct Request<'a> {
    account: String,
    role: &'a str,
    expires_at: Option<Timestamp>,
    condition: Option<&'a str>,
}

impl Reader<'_> {
    pub(super) async fn held_roles(&self, authority: &Authority) -> Result<Vec<InForce>, Error> {
        let tenant = self.view.tenant.id();
        let store = &self.wiring.store;
        let now = self.now;
        let privileged = Arc::new(Vec::from_iter(authority.privileged_roles.iter().cloned()));
        let mut holders = BTreeMap::new();
        for holder in authority.administrators.iter().map(|one| &one.principal).chain(&authority.approvers) {
            holders.insert(holder.id, Arc::clone(holder));
        }
        let holders = Vec::from_iter(holders.into_values());
        let mut found = Vec::new();
        for some in holders.chunks(PAGE) {
            let some = some.to_vec();
            let roles = Arc::clone(&privileged);
            let read = store.run(move |tx| {
                let each = some.iter().cloned().map(|holder| of_account(tx, holder, Arc::clone(&roles), now));
                Box::pin(try_join_all(each))
            });
            found.extend(read.await?.into_iter().flatten());
        }
        let read = store.run(move |tx| Box::pin(of_groups(tx, tenant, Arc::clone(&privileged), now)));
        found.extend(read.await?);
        Ok(found)
    }
}

async fn of_account(
    tx: &Transaction,
    holder: Arc<Principal>,
    privileged: Arc<Vec<String>>,
    now: Timestamp,
) -> Result<Vec<InForce>, Error> {
    let mut found = Vec::new();
    for held in aesp_policy::list_assignments(tx, holder.tenant, holder.id).await? {
        if held.holds(now) && privileged.contains(&held.role) {
            let approval = approval_of(tx, &holder, &held).await?;
            let since = held.origin.map_or(holder.created_at, |origin| origin.at);
            let name = format!("the role {} of {}", held.role, holder.id);
            let interested = vec![Approver::Principal(holder.id)];
            found.push(InForce { name, approval, since: Some(since), interested });
        }
    }
    Ok(found)
}

/// An account gets a role by an assignment, when it is created, or by a request for access. The latest of these counts.
async fn approval_of(
    tx: &Transaction,
    holder: &Principal,
    held: &Assignment,
) -> Result<Option<Approval>, Error> {
    let mut found = Vec::new();
    for account in [holder.id.to_string(), format!("new account {}", holder.name.as_str())] {
        let condition = held.condition.as_deref();
        let request = Request { account, role: &held.role, expires_at: held.expires_at, condition };
        found.extend(request.approval(tx, holder.tenant).await?);
    }
    if let Some(id) = held.origin.and_then(|origin| origin.request) {
        match aesp_governance::get(tx, holder.tenant, id).await {
            Err(aesp_governance::Error::Unknown(_)) => {}
            approval => found.push(approval?),
        }
    }
    Ok(found.into_iter().max_by_key(|approval| approval.requested_at))
}

async fn of_groups(
    tx: &Transaction,
    tenant: TenantId,
    privileged: Arc<Vec<String>>,
    now: Timestamp,
) -> Result<Vec<InForce>, Error> {
    let mut found = Vec::new();
    for held in aesp_policy::list_group_assignments(tx, tenant).await? {
        if held.holds(now) && privileged.contains(&held.role) {
            let account = format!("group {}", held.group);
            let name = format!("the role {} of the {account}", held.role);
            let condition = held.condition.as_deref();
            let request = Request { account, role: &held.role, expires_at: held.expires_at, condition };
            let approval = request.approval(tx, tenant).await?;
            let interested = vec![Approver::Group(held.group.clone())];
            found.push(InForce { name, approval, since: None, interested });
        }
    }
    Ok(found)
}

impl Request<'_> {
    /// A workflow may ask about the role itself, or about one that it inherits from.
    async fn approval(&self, tx: &Transaction, tenant: TenantId) -> Result<Option<Approval>, Error> {
        let inherited = aesp_policy::with_inherited(tx, tenant, vec![self.role.to_owned()]).await?;
        for included in &inherited {
            let artifact = self.artifact(included);
            if let Some(approval) = granted(tx, tenant, &artifact).await? {
                return Ok(Some(approval));
            }
        }
        Ok(None)
    }

    fn artifact(&self, included: &str) -> Artifact {
        let expires_at_ms = self.expires_at.map_or(0, |end| end.0);
        let mut content =
            json!({ "account": self.account, "role": self.role, "expires_at_ms": expires_at_ms });
        if let Some(condition) = self.condition {
            content["condition"] = condition.into();
        }
        let mut id = format!("{} {}", self.account, self.role);
        if included != self.role {
            content["includes"] = included.into();
            id = format!("{id} ({included})");
        }
        Artifact::change(Sort::Role, included, id, content.to_string().as_bytes())
    }
}
