//! Finds the recipients of notifications about pending decisions.

use aesp_identity::Principal;
use aesp_policy::{Context as Circumstances, Request, Resource, authorize};
use aesp_proto::{Error, PrincipalId, Timestamp};

use super::Wiring;
use crate::{TenantView, email_address};

/// Returns those of the people who may do `action` in their tenant and can be written to, each with the address.
///
/// # Errors
/// Those of the store.
pub(crate) async fn recipients<'a>(
    wiring: &Wiring,
    view: &'a TenantView,
    action: &str,
    mut people: Vec<&'a Principal>,
    now: Timestamp,
) -> Result<Vec<(&'a Principal, String)>, Error> {
    people.retain(|one| may(wiring, view, one, action, now));
    let tenant = view.id;
    let ids = people.iter().map(|one| one.id).collect::<Vec<PrincipalId>>();
    let own = wiring.store.run(move |tx| {
        let ids = ids.clone();
        Box::pin(async move {
            let mut own = Vec::with_capacity(ids.len());
            for id in ids {
                own.push(aesp_identity::care_of(tx, tenant, id).await?.email);
            }
            Ok::<_, Error>(own)
        })
    });
    let known = people.into_iter().zip(own.await?);
    Ok(known.filter_map(|(one, own)| Some((one, email_address(one, own.as_ref())?.0))).collect())
}

/// Returns whether somebody may do such a thing at all, as far as that can be known beforehand.
fn may(wiring: &Wiring, view: &TenantView, principal: &Principal, action: &str, now: Timestamp) -> bool {
    let tenant = view.id;
    let question = Request {
        principal: principal.id,
        principal_kind: principal.kind.as_str_name(),
        tenant,
        on_behalf_of: None,
        action,
        resource: Resource::Tenant(tenant),
        context: Circumstances::at(now),
    };
    authorize(&view.policy, &wiring.entropy, &question).into_permit().is_ok()
}
