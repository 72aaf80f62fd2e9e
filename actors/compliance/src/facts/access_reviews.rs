//! Whether a completed review has covered each administrator.

use std::collections::BTreeMap;

use aesp_governance::Entitlement;
use aesp_proto::{Error, Timestamp};

use super::{PAGE, Reader, authority::Authority, page, pages};
use crate::Fact;

impl Reader<'_> {
    pub(super) async fn access_reviews(&self, authority: &Authority) -> Result<Vec<Fact>, Error> {
        let tenant = self.view.tenant.id();
        let reviews = pages(&self.wiring.store, move |tx, cursor| {
            Box::pin(async move {
                let rows = aesp_governance::list_reviews(tx, tenant, cursor.parse().ok(), PAGE).await?;
                Ok(page(rows, |one| one.id.to_string()))
            })
        });
        let mut completed = BTreeMap::<String, Timestamp>::new();
        for review in reviews.await? {
            let counts = review.counts;
            // A review of a role that nobody had ends at once, and says nothing of those who have it now.
            let is_telling = counts.confirmed + counts.revoked > 0;
            let is_complete = !review.was_cancelled() && counts.open + counts.reported == 0;
            if let (Entitlement::Role(role), Some((at, _))) = (review.plan.entitlement, review.ended)
                && is_telling
                && is_complete
            {
                let last = completed.entry(role).or_insert(at);
                *last = at.max(*last);
            }
        }
        let mut facts = Vec::from_iter(authority.gap.clone());
        let mut examined = BTreeMap::new();
        for administrator in &authority.administrators {
            let mut roles = self.view.policy.possible_roles_of(administrator.principal.id, self.now);
            roles.retain(|role| authority.administrative_roles.contains(role));
            let source = &administrator.source;
            match roles.into_iter().max_by_key(|role| completed.get(role).copied()) {
                None => facts.push(administrator.fact(false, &format!("no review can cover {source}"))),
                Some(role) if administrator.is_certain || completed.contains_key(&role) => {
                    let last = completed.get(&role).copied();
                    examined.insert(role, last);
                }
                Some(role) => {
                    facts.push(administrator.fact(false, &format!("the role {role} was never reviewed")))
                }
            }
        }
        let ages =
            examined.into_iter().map(|(role, at)| Fact::age(format!("last review of {role}"), at, self.now));
        facts.extend(ages);
        Ok(facts)
    }
}
