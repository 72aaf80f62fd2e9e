//! Reminds access reviewers, closes overdue reviews and starts the next ones. Runs on the tenant's owner node.
//!
//! Due dates are stored at platform level, so an owner node finds them without loading its tenants. Unconfirmed access is revoked in a
//! fenced transaction, together with the review's row.

use std::time::Duration;

use aesp_alerts::DirectMessage;
use aesp_audit::Event;
use aesp_cluster::{Fence, Ownership};
use aesp_proto::{
    Action, Entropy, Error, PrincipalId, TenantId, Timestamp, actions,
    v1::{EventType, Outcome},
};
use aesp_supervision::{JobError, Jobs, Schedule, TenantJob};
use async_trait::async_trait;
use serde_json::json;
use tracing::{info, warn};

use super::{Wiring, notifications::is_unavailable, recipients::recipients};
use crate::{AccessReview, Lapsed, ReviewItem, TenantView, Unconfirmed, Who};

const PERIOD: Duration = Duration::from_secs(1);

/// Each is a job of its own: a mail server that hangs must not keep access from being revoked.
#[derive(Clone, Copy)]
enum Task {
    Remind,
    Lapse,
}

pub(super) fn start(jobs: &Jobs, ownership: &Ownership, wiring: &Wiring) {
    for (name, task) in [("review-reminders", Task::Remind), ("review-expiry", Task::Lapse)] {
        let wiring = wiring.clone();
        jobs.per_tenant(Schedule::new(name, PERIOD), ownership, move || Reviews {
            wiring: wiring.clone(),
            task,
        });
    }
}

struct Reviews {
    wiring: Wiring,
    task: Task,
}

#[async_trait]
impl TenantJob for Reviews {
    async fn tenants(&mut self) -> Result<Vec<TenantId>, JobError> {
        let now = self.wiring.clock.now();
        let due = self.wiring.store.run(move |tx| Box::pin(crate::due_reviews(tx, now)));
        Ok(due.await?.into_iter().collect())
    }

    async fn run(&mut self, tenant: TenantId, fence: Fence) -> Result<(), JobError> {
        let wiring = &self.wiring;
        let Some(view) = wiring.views.get(tenant).await? else {
            // The tenant was deleted: without its keys nothing of its reviews can be read.
            let forgotten = wiring.store.run(move |tx| {
                Box::pin(async move {
                    fence.check(tx).await?;
                    Ok::<_, Error>(crate::forget_reviews(tx, tenant).await?)
                })
            });
            return Ok(forgotten.await?);
        };
        match self.task {
            Task::Remind => Ok(remind(wiring, &view, fence).await?),
            Task::Lapse => Ok(lapse(wiring, &view, fence).await?),
        }
    }
}

/// Ends the reviews whose time is over, and begins the next ones.
async fn lapse(wiring: &Wiring, view: &TenantView, fence: Fence) -> Result<(), Error> {
    let tenant = view.id;
    loop {
        let now = wiring.clock.now();
        let entropy = wiring.entropy.clone();
        let view = view.clone();
        let step = wiring.recorder.record_for(tenant, move |tx| {
            let entropy = entropy.clone();
            let view = view.clone();
            Box::pin(async move {
                fence.check(tx).await?;
                let alive = |who: PrincipalId| view.identity.active(who).is_some();
                let lapsed = crate::lapse_reviews(tx, tenant, &entropy, &alive, now).await?;
                let events = events(&entropy, tenant, &lapsed);
                Ok::<_, Error>((lapsed, events))
            })
        });
        let step = step.await?;
        if !step.items.is_empty() {
            info!(%tenant, accesses = step.items.len(), "processed unconfirmed access of overdue reviews");
            // INVARIANT R1: from here on nothing begins on what was taken.
            wiring.views.apply(tenant).await?;
        }
        if !step.more {
            return Ok(());
        }
    }
}

/// Reminds the reviewers of open reviews, and records an audit event so that alert rules can notify others.
async fn remind(wiring: &Wiring, view: &TenantView, fence: Fence) -> Result<(), Error> {
    let tenant = view.id;
    let now = wiring.clock.now();
    let waiting = wiring
        .store
        .run(move |tx| Box::pin(async move { Ok::<_, Error>(crate::reminders(tx, tenant, now).await?) }));
    for review in waiting.await? {
        let notified = notify(wiring, view, &review, now).await?;
        let id = review.id;
        let events = notified.map(|notified| {
            let action = actions::REVIEW_REMIND;
            let mut event =
                Event::new(&wiring.entropy, tenant, EventType::SystemEvent, action, Outcome::Success);
            event.details.resource = format!("review:{id} of {}", review.plan.entitlement);
            event.details.fields =
                vec![("open".into(), review.counts.open.to_string()), ("told".into(), notified.to_string())];
            event
        });
        let noted = wiring.recorder.record_for(tenant, move |tx| {
            let events = Vec::from_iter(events.clone());
            Box::pin(async move {
                fence.check(tx).await?;
                let notified = !events.is_empty();
                Ok::<_, Error>((crate::note_reminded(tx, tenant, id, notified, now).await?, events))
            })
        });
        noted.await?;
    }
    Ok(())
}

/// Notifies the reviewers and returns how many; `None` if every delivery failed.
async fn notify(
    wiring: &Wiring,
    view: &TenantView,
    review: &AccessReview,
    now: Timestamp,
) -> Result<Option<usize>, Error> {
    if wiring.receiver.is_empty() {
        return Ok(Some(0));
    }
    let reviews = |one: &&aesp_identity::Principal| {
        one.is_active() && !review.plan.reviewers.is_disjoint(&view.approver_identities(one.id, view.id, now))
    };
    let people = view.identity.principals().map(|one| &**one).filter(reviews).collect();
    let people = recipients(wiring, view, &actions::REVIEW_DECIDE, people, now).await?;
    let mut notified = 0;
    let mut refused = false;
    for (person, address) in people {
        match wiring.alerts.write(&wiring.receiver, &notification(view, review, address)).await {
            Ok(()) => notified += 1,
            Err(failure) => {
                refused = true;
                warn!(tenant = %view.id, review = %review.id, reviewer = %person.id, %failure, "failed to notify reviewer");
                // Everybody is retried soon only if nobody has been notified, so stop early only then.
                if notified == 0 && is_unavailable(&failure) {
                    break;
                }
            }
        }
    }
    Ok((notified > 0 || !refused).then_some(notified))
}

fn notification(view: &TenantView, review: &AccessReview, to: String) -> DirectMessage {
    let tenant = &view.name;
    let what = &review.plan.entitlement;
    let id = review.id;
    let open = review.counts.open;
    let until = aesp_audit_formats::rfc3339(review.due_at().0);
    let then = match review.plan.unconfirmed {
        Unconfirmed::Revoke => "is taken back then",
        Unconfirmed::Report => "is reported then",
    };
    DirectMessage {
        to,
        subject: format!("[AESP {tenant}] review until {until}: who still needs {what}?"),
        text: format!(
            "{open} have {what} in {tenant}, and nobody has said yet whether they still need it.\n\n{}\n\n\
             Until: {until}. What nobody has confirmed {then}.\n\n\
             aesp access review show {id} --open\naesp access review confirm {id} ITEM --reason TEXT\n\
             aesp access review revoke {id} ITEM --reason TEXT\n",
            review.plan.description
        ),
        document: json!({
            "tenant": view.id, "review_id": id, "reviewed": what.to_string(),
            "description": review.plan.description, "open": open, "due_at": until,
        }),
    }
}

fn events(entropy: &Entropy, tenant: TenantId, step: &Lapsed) -> Vec<Event> {
    let event = |action: Action, review: &AccessReview| {
        let mut event = Event::new(entropy, tenant, EventType::SystemEvent, action, Outcome::Success);
        event.details.resource = format!("review:{} of {}", review.id, review.plan.entitlement);
        event
    };
    let items = step.items.iter().map(|(review, item)| {
        let mut event = event(actions::REVIEW_LAPSE, review);
        event.kind = EventType::ConfigurationChange;
        event.details.fields = fields(item);
        event
    });
    let ended = step.ended.iter().map(|review| event(actions::REVIEW_END, review));
    let begun = step.begun.iter().map(|review| event(actions::REVIEW_REPEAT, review));
    items.chain(ended).chain(begun).collect()
}

fn fields(item: &ReviewItem) -> Vec<(String, String)> {
    let who = match &item.holder.who {
        Who::Principal(id) => ("principal".to_owned(), id.to_string()),
        Who::Group(group) => ("group".to_owned(), group.clone()),
    };
    let mut fields = vec![who, ("role".into(), item.holder.role.clone())];
    if let Some(outcome) = &item.outcome {
        fields.extend([
            ("fate".into(), outcome.fate.as_str().into()),
            ("reason".into(), outcome.reason.clone()),
        ]);
    }
    fields
}
