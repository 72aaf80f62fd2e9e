//! Tells approvers that somebody waits for them, from the homes of their tenants: each by a letter of its own, with links to decide by.

use std::{
    collections::{HashMap, HashSet},
    time::Duration,
};

use aesp_alerts::Letter;
use aesp_call::View;
use aesp_cluster::Fence;
use aesp_governance::{Approval, Link, Notice, Verdict};
use aesp_identity::Principal;
use aesp_outbound::{Cause, Failure};
use aesp_proto::{ApprovalId, Error, TenantId, Timestamp};
use serde_json::json;
use tokio::time::{Instant, MissedTickBehavior, interval};
use tokio_util::sync::CancellationToken;
use tracing::{info, warn};

use crate::{
    addressees::addressees,
    config::Approvals,
    services::{Context, decisions::holds},
};

/// How often it is looked whether somebody is to be told.
const LOOK: Duration = Duration::from_secs(1);
/// The pause after a letter was not taken.
const PAUSE: Duration = Duration::from_secs(30);
/// People who are told of one request.
const MOST: usize = 50;

/// Tells them.
struct Notifier {
    context: Context,
    settings: Approvals,
    /// What the addresses of links begin with.
    door: String,
    /// What is left alone for a while.
    later: HashMap<ApprovalId, Instant>,
}

/// Begins, until `closing`.
pub(crate) fn start(context: &Context, settings: &Approvals, closing: CancellationToken) {
    let door = context.tokens.issuer().trim_end_matches('/').to_owned();
    let (context, settings) = (context.clone(), settings.clone());
    let mut notifier = Notifier { context, settings, door, later: HashMap::new() };
    tokio::spawn(closing.run_until_cancelled_owned(async move {
        let mut ticks = interval(LOOK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            ticks.tick().await;
            if let Err(error) = notifier.look().await {
                warn!(%error, "the requests whose approvers are to be told were not found; tried again soon");
            }
        }
    }));
}

impl Notifier {
    async fn look(&mut self) -> Result<(), Error> {
        let found = self
            .context
            .store
            .run(|tx| Box::pin(async move { Ok::<_, Error>(aesp_governance::notices(tx).await?) }));
        let found = found.await?;
        let waiting: HashSet<_> = found.iter().map(|((_, id), _)| *id).collect();
        self.later.retain(|id, until| waiting.contains(id) && *until > Instant::now());
        for ((tenant, id), notice) in found {
            // Another node is its home, and tells them itself.
            let Ok(fence) = self.context.ownership.fence(tenant.as_bytes()) else { continue };
            if self.later.contains_key(&id) {
                continue;
            }
            match self.tell(tenant, fence, id, notice).await {
                Ok(true) => {}
                Ok(false) => drop(self.later.insert(id, Instant::now() + PAUSE)),
                Err(error) => {
                    self.later.insert(id, Instant::now() + PAUSE);
                    warn!(%tenant, approval = %id, %error, "approvers were not told; tried again later");
                }
            }
        }
        Ok(())
    }

    /// Tells everybody whose turn it is, and returns whether nobody is left.
    async fn tell(
        &self,
        tenant: TenantId,
        fence: Fence,
        id: ApprovalId,
        mut notice: Notice,
    ) -> Result<bool, Error> {
        let now = self.context.clock.now();
        let view = match self.context.views.get(tenant).await {
            Ok(view) => view,
            Err(aesp_call::Error::UnknownTenant) => {
                return self.settle(tenant, fence, id, notice, true).await;
            }
            Err(error) => return Err(error.into()),
        };
        if self.settings.receiver.is_empty() {
            return self.settle(tenant, fence, id, notice, true).await;
        }
        let read = self.context.store.run(move |tx| {
            Box::pin(async move {
                let approval = match aesp_governance::get(tx, tenant, id).await {
                    Err(aesp_governance::Error::Unknown(_)) => None,
                    found => Some(found?),
                };
                Ok::<_, Error>((approval, tx.tenant_keys(tenant).await?))
            })
        });
        let (Some(approval), keys) = read.await? else {
            return self.settle(tenant, fence, id, notice, true).await;
        };
        let mut left = false;
        for (person, address) in self.approvers(&view, &approval, now).await? {
            if notice.told.contains(&person.id) {
                continue;
            }
            let links = [Verdict::Approve, Verdict::Reject].map(|verdict| {
                let expires_at = now.plus(self.settings.link_life()).min(approval.expires_at);
                let stage = u16::try_from(approval.stage()).unwrap_or(u16::MAX);
                let link = Link { tenant, approval: id, approver: person.id, stage, verdict, expires_at };
                format!("{}/approvals/{}", self.door, link.sign(&keys))
            });
            let letter = letter(&view, &approval, address, &links);
            match self.context.alerts.write(&self.settings.receiver, &letter).await {
                Ok(()) => notice.told.push(person.id),
                // Nobody's mail is taken for want of one address.
                Err(failure) if failure.cause == Cause::Content => {
                    warn!(%tenant, approval = %id, approver = %person.id, %failure, "an approver can't be told");
                    notice.told.push(person.id);
                }
                Err(failure) => {
                    left = true;
                    warn!(%tenant, approval = %id, %failure, "an approver was not told yet; tried again later");
                    if is_away(&failure) {
                        break;
                    }
                }
            }
        }
        info!(%tenant, approval = %id, people = notice.told.len(), "approvers were told of a request");
        self.settle(tenant, fence, id, notice, !left).await
    }

    /// Notes who knows; returns whether nobody is left to be told.
    async fn settle(
        &self,
        tenant: TenantId,
        fence: Fence,
        id: ApprovalId,
        notice: Notice,
        all: bool,
    ) -> Result<bool, Error> {
        let noted = self.context.store.run(move |tx| {
            let notice = notice.clone();
            Box::pin(async move {
                fence.check(tx).await?;
                Ok::<_, Error>(aesp_governance::note_told(tx, tenant, id, &notice, all).await?)
            })
        });
        noted.await?;
        Ok(all)
    }

    /// Returns everybody whose turn it is, who may decide, and who can be written to.
    async fn approvers<'a>(
        &self,
        view: &'a View,
        approval: &Approval,
        now: Timestamp,
    ) -> Result<Vec<(&'a Principal, String)>, Error> {
        let tenant = view.tenant.id();
        let waits = |one: &&Principal| {
            one.is_active() && approval.awaits(one.id, &holds(view, one.id, tenant, now), now)
        };
        let people = view.identity.principals().map(|one| &**one).filter(waits).collect();
        let mut known = addressees(&self.context, view, "approval.decide", people, now).await?;
        known.truncate(MOST);
        Ok(known)
    }
}

/// Tells whether the next letter would wait as long, and in vain.
pub(crate) fn is_away(failure: &Failure) -> bool {
    matches!(failure.cause, Cause::Unreachable | Cause::Slow)
}

fn letter(view: &View, approval: &Approval, to: String, [approve, reject]: &[String; 2]) -> Letter {
    let tenant = &view.tenant.row().name;
    let (sort, thing) = (approval.artifact.sort, &approval.artifact.id);
    let requester =
        view.identity.principal(approval.requester).map(|one| one.name.to_string()).unwrap_or_default();
    let until = aesp_audit_formats::rfc3339(approval.expires_at.0);
    let why = if approval.justification.is_empty() { "nothing was said" } else { &approval.justification };
    let text = format!(
        "{requester} asks in {tenant} for the approval of this {sort}:\n\n    {thing}\n\nWhy: {why}\nUntil: {until}\n\n\
         Approve: {approve}\n\nReject: {reject}\n\n\
         Each link shows you what it is about, and asks you once more. The links are for you alone: do not pass this letter on.\n\
         aesp approval show {} shows the same.\n",
        approval.id
    );
    Letter {
        to,
        subject: format!("[AESP {tenant}] {requester} asks for your approval: {sort} {thing}"),
        text,
        document: json!({
            "tenant": view.tenant.id(), "approval_id": approval.id, "artifact_type": sort.to_string(),
            "artifact_id": thing, "requester": requester, "justification": approval.justification,
            "expires_at": until, "approve": approve, "reject": reject,
        }),
    }
}
