//! Tells reviewers of access that they are waited for, ends reviews whose time is over, and begins the next ones: at the homes of their
//! tenants.

use std::{sync::Arc, time::Duration};

use aesp_alerts::Letter;
use aesp_audit::Event;
use aesp_call::View;
use aesp_cluster::Fence;
use aesp_governance::{AccessReview, Lapsed, ReviewItem, Unconfirmed, Who};
use aesp_proto::{
    Entropy, Error, PrincipalId, TenantId, Timestamp,
    v1::{EventType, Outcome},
};
use serde_json::json;
use tokio::time::{MissedTickBehavior, interval};
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use crate::{
    addressees::addressees,
    config::Approvals,
    notices::is_away,
    services::{Context, decisions::holds},
};

/// How often it is looked whether the time of a review is over.
const LOOK: Duration = Duration::from_secs(1);

/// What is done about reviews, each by a task of its own: a mail server that hangs must not keep access from being taken back.
#[derive(Clone, Copy)]
enum Duty {
    Remind,
    Lapse,
}

/// Begins, until `closing`.
pub(crate) fn start(context: &Context, settings: &Approvals, closing: &CancellationToken) {
    for duty in [Duty::Remind, Duty::Lapse] {
        let (context, settings) = (context.clone(), settings.clone());
        tokio::spawn(closing.clone().run_until_cancelled_owned(async move {
            let mut ticks = interval(LOOK);
            ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
            loop {
                ticks.tick().await;
                if let Err(error) = look(&context, &settings, duty).await {
                    warn!(%error, "reviews of access whose time may be over were not found; tried again soon");
                }
            }
        }));
    }
}

async fn look(context: &Context, settings: &Approvals, duty: Duty) -> Result<(), Error> {
    let now = context.clock.now();
    let due = context
        .store
        .run(move |tx| Box::pin(async move { Ok::<_, Error>(aesp_governance::due_reviews(tx, now).await?) }));
    for tenant in due.await? {
        // Another node is its home, and looks itself.
        let Ok(fence) = context.ownership.fence(tenant.as_bytes()) else { continue };
        // One tenant's trouble is not the others'.
        if let Err(error) = step(context, settings, duty, tenant, fence).await {
            warn!(%tenant, %error, "reviews of access were not gone on with; tried again soon");
        }
    }
    Ok(())
}

/// Does what is due at a tenant.
async fn step(
    context: &Context,
    settings: &Approvals,
    duty: Duty,
    tenant: TenantId,
    fence: Fence,
) -> Result<(), Error> {
    let view = match context.views.get(tenant).await {
        Ok(view) => view,
        // The tenant was deleted: with its keys nothing of its reviews can be read.
        Err(aesp_call::Error::UnknownTenant) => {
            let forgotten = context.store.run(move |tx| {
                Box::pin(async move {
                    fence.check(tx).await?;
                    Ok::<_, Error>(aesp_governance::forget_reviews(tx, tenant).await?)
                })
            });
            return forgotten.await;
        }
        Err(error) => return Err(error.into()),
    };
    match duty {
        Duty::Remind => remind(context, settings, &view, fence).await,
        Duty::Lapse => lapse(context, &view, fence).await,
    }
}

/// Ends the reviews whose time is over, and begins the next ones.
async fn lapse(context: &Context, view: &Arc<View>, fence: Fence) -> Result<(), Error> {
    let tenant = view.tenant.id();
    loop {
        let (now, entropy, view) = (context.clock.now(), context.entropy.clone(), view.clone());
        let step = context.recorder.record_for(tenant, move |tx| {
            let (entropy, view) = (entropy.clone(), view.clone());
            Box::pin(async move {
                fence.check(tx).await?;
                let alive = |who: PrincipalId| view.identity.active(who).is_some();
                let lapsed = aesp_governance::lapse_reviews(tx, tenant, &entropy, (&alive, now)).await?;
                let events = events(&entropy, tenant, &lapsed);
                Ok::<_, Error>((lapsed, events))
            })
        });
        let step = step.await?;
        if !step.items.is_empty() {
            info!(%tenant, accesses = step.items.len(), "accesses that nobody confirmed in time were decided on");
            // INVARIANT R1: from here on nothing begins on what was taken.
            context.apply(tenant).await?;
        }
        if !step.more {
            return Ok(());
        }
    }
}

/// Has the reviewers told who are waited for, on record, so that rules for alerts can tell others.
async fn remind(context: &Context, settings: &Approvals, view: &View, fence: Fence) -> Result<(), Error> {
    let (tenant, now) = (view.tenant.id(), context.clock.now());
    let waiting = context.store.run(move |tx| {
        Box::pin(async move { Ok::<_, Error>(aesp_governance::reminders(tx, tenant, now).await?) })
    });
    for review in waiting.await? {
        let told = tell(context, settings, view, &review, now).await?;
        let id = review.id;
        let events = told.map(|told| {
            let action = "review.remind";
            let mut event =
                Event::new(&context.entropy, tenant, EventType::SystemEvent, action, Outcome::Success);
            event.details.resource = format!("review:{id} of {}", review.plan.entitlement);
            event.details.fields =
                vec![("open".into(), review.counts.open.to_string()), ("told".into(), told.to_string())];
            event
        });
        let noted = context.recorder.record_for(tenant, move |tx| {
            let events = Vec::from_iter(events.clone());
            Box::pin(async move {
                fence.check(tx).await?;
                let told = !events.is_empty();
                Ok::<_, Error>((aesp_governance::note_reminded(tx, tenant, id, told, now).await?, events))
            })
        });
        noted.await?;
    }
    Ok(())
}

/// Writes to the reviewers, and returns to how many; nothing if none of the letters was taken.
async fn tell(
    context: &Context,
    settings: &Approvals,
    view: &View,
    review: &AccessReview,
    now: Timestamp,
) -> Result<Option<usize>, Error> {
    if settings.receiver.is_empty() {
        return Ok(Some(0));
    }
    let reviews = |one: &&aesp_identity::Principal| {
        one.is_active() && !review.plan.reviewers.is_disjoint(&holds(view, one.id, view.tenant.id(), now))
    };
    let people = view.identity.principals().map(|one| &**one).filter(reviews).collect();
    let people = addressees(context, view, "review.decide", people, now).await?;
    let (mut told, mut refused) = (0, false);
    for (person, address) in people {
        match context.alerts.write(&settings.receiver, &letter(view, review, address)).await {
            Ok(()) => told += 1,
            Err(failure) => {
                refused = true;
                warn!(tenant = %view.tenant.id(), review = %review.id, reviewer = %person.id, %failure, "a reviewer was not told");
                // Only while nobody knows are all written to again soon.
                if told == 0 && is_away(&failure) {
                    break;
                }
            }
        }
    }
    Ok((told > 0 || !refused).then_some(told))
}

fn letter(view: &View, review: &AccessReview, to: String) -> Letter {
    let (tenant, what) = (&view.tenant.row().name, &review.plan.entitlement);
    let (id, open) = (review.id, review.counts.open);
    let until = aesp_audit_formats::rfc3339(review.due_at().0);
    let then = match review.plan.unconfirmed {
        Unconfirmed::Revoke => "is taken back then",
        Unconfirmed::Report => "is reported then",
    };
    Letter {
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
            "tenant": view.tenant.id(), "review_id": id, "reviewed": what.to_string(),
            "description": review.plan.description, "open": open, "due_at": until,
        }),
    }
}

fn events(entropy: &Entropy, tenant: TenantId, step: &Lapsed) -> Vec<Event> {
    let event = |action: &str, review: &AccessReview| {
        let mut event = Event::new(entropy, tenant, EventType::SystemEvent, action, Outcome::Success);
        event.details.resource = format!("review:{} of {}", review.id, review.plan.entitlement);
        event
    };
    let items = step.items.iter().map(|(review, item)| {
        let mut event = event("review.lapse", review);
        event.kind = EventType::ConfigurationChange;
        event.details.fields = fields(item);
        event
    });
    let ended = step.ended.iter().map(|review| event("review.end", review));
    let begun = step.begun.iter().map(|review| event("review.repeat", review));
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
