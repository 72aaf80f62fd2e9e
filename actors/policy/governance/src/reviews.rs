//! Stores access reviews, in the caller's transaction.

use std::time::Duration;

use aesp_proto::{Entropy, PrincipalId, ReviewId, TenantId, Timestamp};
use aesp_storage::{Kind, Row, Scan, Transaction, encode};
use serde::{Deserialize, Serialize};

use crate::{
    AccessReview, Decider, Error, Fate, Holder, Outcome, Plan, ReviewItem, Unconfirmed, Who,
    access::administrators, holders, owners::owners_of,
};

/// How many accesses one review is about, and how many reviews of a tenant are open.
const MAX_ITEMS: usize = 5_000;
const MAX_OPEN: usize = 100;
/// How long a review that has ended is kept for its report. What was decided is in the audit log.
const KEPT: Duration = Duration::from_secs(3 * 366 * 24 * 3_600);
/// Accesses that one transaction decides on when their time is over.
const STEP: usize = 200;
const MAX_TEXT_BYTES: usize = 1_000;

impl Row for AccessReview {
    const KIND: Kind = Kind::ACCESS_REVIEW;
    type Key = ReviewId;
}

impl Row for ReviewItem {
    const KIND: Kind = Kind::ACCESS_REVIEW_ITEM;
    type Key = (ReviewId, u32);
}

/// When something is to be done about the reviews of a tenant. It lies under the platform, where every owner node finds it.
#[derive(Debug, Serialize, Deserialize)]
struct DueRow {
    at: Timestamp,
}

impl Row for DueRow {
    const KIND: Kind = Kind::ACCESS_REVIEW_DUE;
    type Key = TenantId;
}

/// Which accounts there are: one that was revoked keeps its roles, and has nothing by them.
pub type Alive<'a> = &'a (dyn Fn(PrincipalId) -> bool + Send + Sync);

/// Begins a review of everybody who has the tool or role now. Without reviewers the owners are, or else the tenant's administrators.
///
/// # Errors
/// [`Error::Invalid`], [`Error::TooMany`]; [`Error::Catalog`] or [`Error::Policy`] if there is no such thing.
pub async fn begin_review(
    tx: &Transaction,
    tenant: TenantId,
    id: ReviewId,
    plan: &Plan,
    by: PrincipalId,
    alive: Alive<'_>,
    now: Timestamp,
) -> Result<AccessReview, Error> {
    let open = tx.scan_all::<AccessReview>(tenant, vec![]).await?;
    if open.iter().filter(|one| one.next_step_at().is_some()).count() >= MAX_OPEN {
        return Err(Error::TooMany(MAX_OPEN));
    }
    let review = begin(tx, tenant, id, plan.clone(), Some(by), None, alive, now).await?;
    note_due(tx, tenant, now).await?;
    Ok(review)
}

async fn begin(
    tx: &Transaction,
    tenant: TenantId,
    id: ReviewId,
    mut plan: Plan,
    by: Option<PrincipalId>,
    after: Option<ReviewId>,
    alive: Alive<'_>,
    now: Timestamp,
) -> Result<AccessReview, Error> {
    plan.check()?;
    if plan.reviewers.is_empty() {
        plan.reviewers = owners_of(tx, tenant, &plan.entitlement).await?;
    }
    if plan.reviewers.is_empty() {
        plan.reviewers.insert(administrators(tenant));
    }
    let found = holders(tx, tenant, &plan.entitlement, alive, now).await?;
    if found.len() > MAX_ITEMS {
        let text = format!("{} have it, and one review is about {MAX_ITEMS} at most", found.len());
        return Err(Error::Invalid(text));
    }
    let review = AccessReview::begin(id, plan, by, after, found.len(), now);
    for (number, holder) in (0..).zip(found) {
        tx.put(tenant, &(id, number), &ReviewItem { number, holder, outcome: None }).await?;
    }
    tx.put(tenant, &id, &review).await?;
    Ok(review)
}

/// A reviewer's decision on one access.
#[derive(Clone, Copy, Debug)]
pub struct ReviewDecision<'a> {
    /// The review.
    pub review: ReviewId,
    /// The number of the access in the review.
    pub number: u32,
    /// Whether the access stays. Otherwise it is revoked.
    pub confirms: bool,
    /// Why.
    pub reason: &'a str,
}

/// Confirms an access, or takes it back.
///
/// # Errors
/// [`Error::Unknown`], [`Error::ReviewOver`], [`Error::NotReviewer`], [`Error::Decided`], [`Error::OwnAccess`], [`Error::Invalid`].
pub async fn decide_review(
    tx: &Transaction,
    tenant: TenantId,
    decider: &Decider,
    decision: ReviewDecision<'_>,
    now: Timestamp,
) -> Result<(AccessReview, ReviewItem), Error> {
    let ReviewDecision { review: id, number, confirms, reason } = decision;
    if reason.trim().is_empty() || reason.len() > MAX_TEXT_BYTES {
        return Err(Error::Invalid("reason has 1 to 1000 bytes: an auditor will ask for it".into()));
    }
    let mut review = get_review(tx, tenant, id).await?;
    let item = tx.get::<ReviewItem>(tenant, &(id, number)).await?;
    let mut item = item.ok_or(Error::Unknown("access in the review"))?;
    review.check_decision(&item, decider, confirms, now)?;
    let fate = match held(tx, tenant, &item.holder, now).await? {
        None => Fate::Gone,
        Some(_) if confirms => Fate::Confirmed,
        Some(_) => {
            take(tx, tenant, &item.holder).await?;
            Fate::Revoked
        }
    };
    review
        .settle(&mut item, Outcome { fate, by: Some(decider.principal), at: now, reason: reason.to_owned() });
    put(tx, tenant, &review, &item).await?;
    if review.ended.is_some() {
        note_due(tx, tenant, now).await?;
    }
    Ok((review, item))
}

/// Ends a review before its time. What nobody confirmed stays as it is.
///
/// # Errors
/// [`Error::Unknown`], [`Error::ReviewOver`].
pub async fn cancel_review(
    tx: &Transaction,
    tenant: TenantId,
    id: ReviewId,
    by: PrincipalId,
    now: Timestamp,
) -> Result<AccessReview, Error> {
    let mut review = get_review(tx, tenant, id).await?;
    if review.next_step_at().is_none() {
        return Err(Error::ReviewOver);
    }
    review.ended = Some((now, Some(by)));
    tx.put(tenant, &id, &review).await?;
    note_due(tx, tenant, now).await?;
    Ok(review)
}

/// Returns a review.
///
/// # Errors
/// [`Error::Unknown`].
pub async fn get_review(tx: &Transaction, tenant: TenantId, id: ReviewId) -> Result<AccessReview, Error> {
    tx.get::<AccessReview>(tenant, &id).await?.ok_or(Error::Unknown("review"))
}

/// Returns up to `limit` reviews, the newest first.
///
/// # Errors
/// [`Error::Store`].
pub async fn list_reviews(
    tx: &Transaction,
    tenant: TenantId,
    before: Option<ReviewId>,
    limit: usize,
) -> Result<Vec<AccessReview>, Error> {
    let scan = Scan { after: before.map(|id| encode(&id)), limit, reverse: true, ..Scan::default() };
    Ok(tx.scan::<AccessReview>(tenant, scan).await?.into_iter().map(|(_, row)| row).collect())
}

/// Returns up to `limit` accesses that a review is about, by their numbers.
///
/// # Errors
/// [`Error::Store`].
pub async fn review_items(
    tx: &Transaction,
    tenant: TenantId,
    id: ReviewId,
    after: Option<u32>,
    limit: usize,
) -> Result<Vec<ReviewItem>, Error> {
    let after = after.map(|number| encode(&(id, number)));
    let scan = Scan { prefix: encode(&id), after, limit, ..Scan::default() };
    Ok(tx.scan::<ReviewItem>(tenant, scan).await?.into_iter().map(|(_, row)| row).collect())
}

/// Returns the tenants about whose reviews something is to be done at `now`.
///
/// # Errors
/// [`Error::Store`].
pub async fn due_reviews(tx: &Transaction, now: Timestamp) -> Result<Vec<TenantId>, Error> {
    let rows = tx.glance_all::<DueRow>(TenantId::PLATFORM).await?;
    let due = rows.into_iter().filter(|(_, found)| found.row.as_ref().map_or(true, |row| row.at <= now));
    Ok(due.map(|(tenant, _)| tenant).collect())
}

/// Returns the tenant's reviews whose reviewers are due a reminder at `now`.
///
/// # Errors
/// [`Error::Store`].
pub async fn reminders(
    tx: &Transaction,
    tenant: TenantId,
    now: Timestamp,
) -> Result<Vec<AccessReview>, Error> {
    let all = tx.scan_all::<AccessReview>(tenant, vec![]).await?.into_iter();
    Ok(all.filter(|one| one.remind_at().is_some_and(|at| at <= now)).collect())
}

/// Notes whether the reviewers were notified.
///
/// # Errors
/// [`Error::Unknown`].
pub async fn note_reminded(
    tx: &Transaction,
    tenant: TenantId,
    id: ReviewId,
    notified: bool,
    now: Timestamp,
) -> Result<(), Error> {
    let mut review = get_review(tx, tenant, id).await?;
    review.note_reminded(notified, now);
    tx.put(tenant, &id, &review).await?;
    note_due(tx, tenant, now).await
}

/// Forgets that a tenant has reviews, which is gone.
///
/// # Errors
/// [`Error::Store`].
pub async fn forget_reviews(tx: &Transaction, tenant: TenantId) -> Result<(), Error> {
    Ok(tx.delete::<DueRow>(TenantId::PLATFORM, &tenant).await?)
}

/// What time did to reviews, in one step.
#[derive(Debug, Default)]
pub struct Lapsed {
    /// Accesses that nobody had confirmed, each with its review.
    pub items: Vec<(AccessReview, ReviewItem)>,
    /// Reviews that ended.
    pub ended: Vec<AccessReview>,
    /// Repetitions that began.
    pub begun: Vec<AccessReview>,
    /// Whether there is more to do at once.
    pub more: bool,
}

/// Does what is due: takes back or reports what nobody confirmed in time, and begins the next review of a series.
///
/// INVARIANT: called under the fence of the tenant's owner node, so that nothing is taken twice.
///
/// # Errors
/// [`Error::Store`].
pub async fn lapse_reviews(
    tx: &Transaction,
    tenant: TenantId,
    entropy: &Entropy,
    alive: Alive<'_>,
    now: Timestamp,
) -> Result<Lapsed, Error> {
    tx.use_reserve();
    let mut done = Lapsed::default();
    for mut review in tx.scan_all::<AccessReview>(tenant, vec![]).await? {
        if review.next_step_at().is_none_or(|at| now < at) {
            if review.next_step_at().is_none() && review.begun_at.plus(KEPT) < now {
                tx.delete_all::<ReviewItem>(tenant, &encode(&review.id))?;
                tx.delete::<AccessReview>(tenant, &review.id).await?;
            }
            continue;
        }
        if review.ended.is_some() {
            review.repeated = true;
            tx.put(tenant, &review.id, &review).await?;
            let id = ReviewId::timed(now, entropy);
            let next = begin(tx, tenant, id, review.plan.clone(), None, Some(review.id), alive, now).await;
            match next {
                Ok(next) => done.begun.push(next),
                // The tool or role is gone, or too many have it: the series ends, and who reads the report sees no next one.
                Err(error) if !error.is_retryable() => done.ended.push(review),
                Err(error) => return Err(error),
            }
            // One a transaction: each writes a row for every access.
            done.more = true;
            return Ok(done);
        }
        let open = review_items(tx, tenant, review.id, None, MAX_ITEMS).await?.into_iter();
        for mut item in open.filter(|item| item.outcome.is_none()) {
            if done.items.len() == STEP {
                done.more = true;
                break;
            }
            let outcome = lapse(tx, tenant, &review, &item.holder, alive, now).await?;
            review.settle(&mut item, outcome);
            put(tx, tenant, &review, &item).await?;
            done.items.push((review.clone(), item));
        }
        if review.ended.is_some() {
            done.ended.push(review);
        }
        if done.more {
            return Ok(done);
        }
    }
    note_due(tx, tenant, now).await?;
    Ok(done)
}

/// Decides what nobody has decided in time.
async fn lapse(
    tx: &Transaction,
    tenant: TenantId,
    review: &AccessReview,
    holder: &Holder,
    alive: Alive<'_>,
    now: Timestamp,
) -> Result<Outcome, Error> {
    let outcome = |fate, reason: &str| Outcome { fate, by: None, at: now, reason: reason.to_owned() };
    let Some(given_at) = held(tx, tenant, holder, now).await? else {
        return Ok(outcome(Fate::Gone, "it had ended"));
    };
    if given_at.is_some_and(|at| at > review.begun_at) {
        return Ok(outcome(Fate::Gone, "it was given anew since the review began"));
    }
    if review.plan.unconfirmed == Unconfirmed::Report {
        return Ok(outcome(Fate::Reported, "nobody confirmed it"));
    }
    if holder.gives_more {
        let reason = format!(
            "nobody confirmed it; the role {} gives more, so time alone does not take it",
            holder.role
        );
        return Ok(outcome(Fate::Reported, &reason));
    }
    if is_last_administrator(tx, tenant, holder, alive, now).await? {
        return Ok(outcome(Fate::Reported, "nobody confirmed it, and nobody else administers the tenant"));
    }
    take(tx, tenant, holder).await?;
    Ok(outcome(Fate::Lapsed, "nobody confirmed it"))
}

/// Returns when the holder was given the role, if it has it still.
async fn held(
    tx: &Transaction,
    tenant: TenantId,
    holder: &Holder,
    now: Timestamp,
) -> Result<Option<Option<Timestamp>>, Error> {
    match &holder.who {
        Who::Principal(id) => {
            let held = aesp_policy::list_assignments(tx, tenant, *id).await?;
            let held = held.into_iter().find(|held| held.role == holder.role && held.holds(now));
            Ok(held.map(|held| held.origin.map(|origin| origin.at)))
        }
        Who::Group(group) => {
            let held = aesp_policy::list_group_assignments(tx, tenant).await?;
            let is_it =
                held.iter().any(|held| held.group == *group && held.role == holder.role && held.holds(now));
            Ok(is_it.then_some(None))
        }
    }
}

async fn take(tx: &Transaction, tenant: TenantId, holder: &Holder) -> Result<(), Error> {
    match &holder.who {
        Who::Principal(id) => aesp_policy::revoke_role(tx, tenant, *id, &holder.role).await?,
        Who::Group(group) => aesp_policy::revoke_group_role(tx, tenant, group, &holder.role).await?,
    };
    Ok(())
}

async fn is_last_administrator(
    tx: &Transaction,
    tenant: TenantId,
    holder: &Holder,
    alive: Alive<'_>,
    now: Timestamp,
) -> Result<bool, Error> {
    let role = &holder.role;
    if administrators(tenant) != crate::Approver::Role(role.clone()) {
        return Ok(false);
    }
    let own = aesp_policy::all_assignments(tx, tenant).await?.into_iter();
    let own = own.filter(|one| one.role == *role && one.holds(now) && alive(one.principal));
    let own = own.map(|one| Who::Principal(one.principal));
    let by_group = aesp_policy::list_group_assignments(tx, tenant).await?.into_iter();
    let by_group =
        by_group.filter(|one| one.role == *role && one.holds(now)).map(|one| Who::Group(one.group));
    Ok(own.chain(by_group).all(|who| who == holder.who))
}

async fn put(
    tx: &Transaction,
    tenant: TenantId,
    review: &AccessReview,
    item: &ReviewItem,
) -> Result<(), Error> {
    tx.put(tenant, &(review.id, item.number), item).await?;
    Ok(tx.put(tenant, &review.id, review).await?)
}

/// Notes when something is to be done about the tenant's reviews next.
async fn note_due(tx: &Transaction, tenant: TenantId, now: Timestamp) -> Result<(), Error> {
    let reviews = tx.scan_all::<AccessReview>(tenant, vec![]).await?;
    let reminders = reviews.iter().filter_map(AccessReview::remind_at);
    let steps = reviews.iter().filter_map(AccessReview::next_step_at).chain(reminders);
    let old = reviews.iter().filter(|one| one.next_step_at().is_none()).map(|one| one.begun_at.plus(KEPT));
    match steps.chain(old).min() {
        Some(at) => Ok(tx.put(TenantId::PLATFORM, &tenant, &DueRow { at: at.max(now) }).await?),
        None => forget_reviews(tx, tenant).await,
    }
}
