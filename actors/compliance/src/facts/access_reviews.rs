//! Whether a completed review has covered each administrator.

use std::{cmp::Reverse, collections::BTreeMap};

use aesp_governance::{AccessReview, Entitlement, Fate, ReviewItem, Who};
use aesp_proto::{Error, PrincipalId, ReviewId, Timestamp};

use super::{
    PAGE, Reader,
    accounts::Credentials,
    authority::{Authority, owners_at},
    page, pages,
};
use crate::Fact::{self, Is, Unknown};

/// The completed reviews of the roles that make an administrator, by role.
#[derive(Default)]
struct Reviewed {
    /// When the last one that counts ended.
    completed: BTreeMap<String, Timestamp>,
    /// The last one in which a holder's own account confirmed, if no later one counts.
    not_counted: BTreeMap<String, ReviewId>,
    /// The last one that counts, if one person answers for both a holder and the account that confirmed it.
    doubted: BTreeMap<String, ReviewId>,
}

fn is_complete(review: &AccessReview) -> bool {
    let counts = review.counts;
    // A review of a role that nobody had ends at once, and says nothing of those who have it now.
    let is_telling = counts.confirmed + counts.revoked > 0;
    is_telling && !review.was_cancelled() && counts.open + counts.reported == 0
}

impl Reader<'_> {
    pub(super) async fn access_reviews(
        &self,
        authority: &Authority,
        credentials: &Credentials,
    ) -> Result<Vec<Fact>, Error> {
        let Reviewed { completed, not_counted, doubted } = self.reviewed(authority, credentials).await?;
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
        for (role, review) in not_counted {
            if examined.get(&role).is_some_and(Option::is_none) {
                facts.push(Is(false, format!("{review} of {role}: was confirmed by a holder's own account")));
            }
        }
        for (role, review) in doubted.into_iter().filter(|(role, _)| examined.contains_key(role)) {
            facts.push(Unknown(format!(
                "{review} of {role}: was confirmed by the person who answers for a holder"
            )));
        }
        let ages =
            examined.into_iter().map(|(role, at)| Fact::age(format!("last review of {role}"), at, self.now));
        facts.extend(ages);
        Ok(facts)
    }

    async fn reviewed(&self, authority: &Authority, credentials: &Credentials) -> Result<Reviewed, Error> {
        let tenant = self.view.tenant.id();
        let reviews = pages(&self.wiring.store, move |tx, cursor| {
            Box::pin(async move {
                let rows = aesp_governance::list_reviews(tx, tenant, cursor.parse().ok(), PAGE).await?;
                Ok(page(rows, |one| one.id.to_string()))
            })
        });
        let mut reviews = reviews.await?;
        reviews.retain(is_complete);
        reviews.sort_by_key(|review| Reverse(review.ended.map(|(at, _)| at)));
        let mut reviewed = Reviewed::default();
        for review in reviews {
            let Entitlement::Role(role) = review.plan.entitlement else { continue };
            let Some((ended, _)) = review.ended else { continue };
            if !authority.administrative_roles.contains(&role) || reviewed.completed.contains_key(&role) {
                continue;
            }
            let items = self.review_items(review.id).await?;
            if items.iter().any(|item| self.is_self_confirmed(item)) {
                reviewed.not_counted.entry(role).or_insert(review.id);
            } else {
                if items.iter().any(|item| self.is_confirmed_by_same_person(item, credentials)) {
                    reviewed.doubted.insert(role.clone(), review.id);
                }
                reviewed.completed.insert(role, ended);
            }
        }
        Ok(reviewed)
    }

    async fn review_items(&self, review: ReviewId) -> Result<Vec<ReviewItem>, Error> {
        let tenant = self.view.tenant.id();
        let items = pages(&self.wiring.store, move |tx, cursor| {
            Box::pin(async move {
                let rows =
                    aesp_governance::review_items(tx, tenant, review, cursor.parse().ok(), PAGE).await?;
                Ok(page(rows, |one| one.number.to_string()))
            })
        });
        items.await
    }

    /// Whoever answers for a service account can get its key, and so confirms access of their own.
    fn is_confirmed_by_same_person(&self, item: &ReviewItem, credentials: &Credentials) -> bool {
        let Some(outcome) = &item.outcome else { return false };
        let Some(reviewer) = outcome.by else { return false };
        let Who::Principal(holder) = &item.holder.who else { return false };
        outcome.fate == Fate::Confirmed && self.is_same_person(reviewer, *holder, outcome.at, credentials)
    }

    /// Returns whether the holder, or a member of the holding group, owned the account that confirmed the access.
    fn is_self_confirmed(&self, item: &ReviewItem) -> bool {
        let Some(outcome) = &item.outcome else { return false };
        let Some(reviewer) = outcome.by else { return false };
        let identity = &self.view.identity;
        let is_holder = |owner: PrincipalId| match &item.holder.who {
            Who::Principal(holder) => *holder == owner,
            Who::Group(group) => {
                identity.principal(owner).is_some_and(|one| one.groups().any(|own| own == *group))
            }
        };
        outcome.fate == Fate::Confirmed
            && owners_at(identity, reviewer, outcome.at).into_iter().any(is_holder)
    }
}
