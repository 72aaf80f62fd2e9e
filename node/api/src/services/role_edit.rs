//! Updates a role. An update amounts to creating a role and assigning it to every holder of the old one, so the rules for both apply.

use std::{collections::BTreeSet, sync::Arc};

use aesp_call::Granted;
use aesp_governance::Sort;
use aesp_policy::{Role, RoleEdit};
use aesp_proto::{Error, TenantId, actions, v1};
use aesp_storage::Transaction;
use serde_json::json;

use super::{
    Base, aside,
    base::Fields,
    governed,
    lock_out::{self, Change},
};

/// Changes a role, and returns it when it holds on every node.
pub(super) async fn update(
    base: &Base,
    granted: &Granted,
    asked: v1::UpdateRoleRequest,
) -> Result<Role, Error> {
    let tenant = granted.tenant();
    base.access.permit_tenant(granted.caller(), &actions::ROLE_CREATE, tenant).await?;
    base.access.permit_tenant(granted.caller(), &actions::ROLE_ASSIGN, tenant).await?;
    let warned = asked.even_if_locked_out;
    let edit = base.checked(granted, "role", read(asked)).await?;
    let view = base.views.get(tenant).await?;
    // If the view is behind, the transaction finds that the stored role is not `before`.
    let edit = Arc::new(match view.policy.role(&edit.after.name) {
        Some(stored) => edit.keeping_inert(stored),
        None => edit,
    });
    let updated = edit.after.clone();
    let resource = format!("role:{}", updated.name);
    let granted = &granted.clone().noting(difference(&edit));
    // Who gets a second role at this very moment has neither: the snapshot sees to that.
    let role = edit.after.clone();
    let now = base.clock.now();
    let then = aside::compute(move || {
        view.policy.check_edit(&role, now)?;
        view.policy.with_role(&role)
    });
    let then = base.checked(granted, &resource, then.await).await?;
    if !warned {
        let kept = lock_out::check(base, granted, Change::RoleEdit, move |_| Ok(then)).await;
        base.checked(granted, &resource, kept).await?;
    }
    let shown = Arc::clone(&edit);
    let changed = base.governed(
        granted,
        resource,
        move |tx| {
            let edit = Arc::clone(&shown);
            Box::pin(async move { wanted(tx, tenant, &edit).await })
        },
        move |tx| {
            let edit = Arc::clone(&edit);
            Box::pin(async move { Ok(edit.apply(tx, tenant).await?) })
        },
    );
    changed.await?;
    Ok(updated)
}

/// Says for the record which inherited roles and grants come and go.
fn difference(edit: &RoleEdit) -> Fields {
    let before = permissions_of(&edit.before);
    let after = permissions_of(&edit.after);
    let list = |names: BTreeSet<String>| names.into_iter().collect::<Vec<_>>().join("; ");
    vec![("added".to_owned(), list(&after - &before)), ("removed".to_owned(), list(&before - &after))]
}

fn permissions_of(role: &Role) -> BTreeSet<String> {
    let grants = role.grants.iter().map(|it| format!("{}={}", it.actions.join(","), it.resources.join(",")));
    role.inherits.iter().map(|parent| format!("role:{parent}")).chain(grants).collect()
}

fn read(asked: v1::UpdateRoleRequest) -> Result<RoleEdit, Error> {
    let missing = || Error::invalid("role or expected is missing");
    let before = asked.expected.ok_or_else(missing)?;
    let after = asked.role.ok_or_else(missing)?;
    // Its owners agreed to the tool, and to nothing else.
    if aesp_governance::is_role_of_tool(&after.name) {
        return Err(Error::invalid("a role use.TOOL gives that tool and can't be changed")
            .remedy("create a role of your own"));
    }
    let before = Role::from(before);
    let after = Role::from(after).canonical(Some(&before));
    Ok(RoleEdit { before, after })
}

/// Returns the approvals that the edit needs, each for exactly this edit.
async fn wanted(tx: &Transaction, tenant: TenantId, edit: &RoleEdit) -> Result<governed::Wanted, Error> {
    let concerned = edit.concerns(tx, tenant).await?;
    let guarded = aesp_governance::guarded_roles(tx, tenant, concerned).await?;
    let wanted = guarded.iter().map(|role| {
        let content = json!({ "before": edit.before, "after": edit.after, "concerns": role });
        governed::change(Sort::Role, role, format!("change of {} ({role})", edit.after.name), content)
    });
    Ok(wanted.collect())
}
