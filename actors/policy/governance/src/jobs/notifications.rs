//! Notifies each approver of pending requests, with approve and reject links. Runs on the tenant's owner node.
//!
//! A link is a decision signed by the Host. It is single-use without a stored row, because an approver can decide only once per stage.

use std::{collections::HashMap, time::Duration};

use aesp_alerts::DirectMessage;
use aesp_cluster::{Fence, Ownership};
use aesp_identity::Principal;
use aesp_outbound::{Cause, Failure};
use aesp_proto::{ApprovalId, Error, TenantId, Timestamp, actions};
use aesp_supervision::{JobError, Jobs, Schedule, TenantJob};
use async_trait::async_trait;
use serde_json::json;
use tokio::time::Instant;
use tracing::{info, warn};

use super::{Wiring, recipients::recipients};
use crate::{Approval, Link, Notice, TenantView, Verdict};

const SCHEDULE: Schedule = Schedule::new("approval-notifications", Duration::from_secs(1)).optional();
/// The backoff after a notification was not delivered.
const BACKOFF: Duration = Duration::from_secs(30);
/// The most people who are notified of one request.
const MOST: usize = 50;

struct Notifier {
    wiring: Wiring,
    /// The requests that wait in this run.
    waiting: HashMap<TenantId, Vec<(ApprovalId, Notice)>>,
    /// When requests whose notifications failed are tried again.
    later: HashMap<ApprovalId, Instant>,
}

pub(super) fn start(jobs: &Jobs, ownership: &Ownership, wiring: &Wiring) {
    let wiring = wiring.clone();
    let make = move || Notifier { wiring: wiring.clone(), waiting: HashMap::new(), later: HashMap::new() };
    jobs.per_tenant(SCHEDULE, ownership, make);
}

#[async_trait]
impl TenantJob for Notifier {
    async fn tenants(&mut self) -> Result<Vec<TenantId>, JobError> {
        let found = self.wiring.store.run(|tx| Box::pin(crate::notices(tx))).await?;
        self.later.retain(|_, until| *until > Instant::now());
        self.waiting.clear();
        for ((tenant, id), notice) in found.into_iter().filter(|((_, id), _)| !self.later.contains_key(id)) {
            self.waiting.entry(tenant).or_default().push((id, notice));
        }
        Ok(self.waiting.keys().copied().collect())
    }

    async fn run(&mut self, tenant: TenantId, fence: Fence) -> Result<(), JobError> {
        let mut done = Ok(());
        for (id, notice) in self.waiting.remove(&tenant).unwrap_or_default() {
            let all = self.notify(tenant, fence, id, notice).await;
            if !matches!(all, Ok(true)) {
                self.later.insert(id, Instant::now() + BACKOFF);
            }
            done = done.and(all.map(drop));
        }
        Ok(done?)
    }
}

impl Notifier {
    /// Notifies everybody whose turn it is, and returns whether nobody is left.
    async fn notify(
        &self,
        tenant: TenantId,
        fence: Fence,
        id: ApprovalId,
        mut notice: Notice,
    ) -> Result<bool, Error> {
        let now = self.wiring.clock.now();
        let Some(view) = self.wiring.views.get(tenant).await? else {
            return self.settle(tenant, fence, id, notice, true).await;
        };
        if self.wiring.receiver.is_empty() {
            return self.settle(tenant, fence, id, notice, true).await;
        }
        let read = self.wiring.store.run(move |tx| {
            Box::pin(async move {
                let approval = match crate::get(tx, tenant, id).await {
                    Err(crate::Error::Unknown(_)) => None,
                    found => Some(found?),
                };
                Ok::<_, Error>((approval, tx.tenant_keys(tenant).await?))
            })
        });
        let (Some(approval), keys) = read.await? else {
            return self.settle(tenant, fence, id, notice, true).await;
        };
        if approval.is_left_to_person(now) {
            return Ok(false);
        }
        let mut left = false;
        for (person, address) in self.approvers(&view, &approval, now).await? {
            if notice.notified.contains(&person.id) {
                continue;
            }
            let links = [Verdict::Approve, Verdict::Reject].map(|verdict| {
                let expires_at = now.plus(self.wiring.link_life).min(approval.expires_at);
                let stage = u16::try_from(approval.stage()).unwrap_or(u16::MAX);
                let link = Link { tenant, approval: id, approver: person.id, stage, verdict, expires_at };
                format!("{}/approvals/{}", self.wiring.base_url, link.sign(&keys))
            });
            let message = notification(&view, &approval, address, &links);
            match self.wiring.alerts.write(&self.wiring.receiver, &message).await {
                Ok(()) => notice.notified.push(person.id),
                // Nobody's mail is taken for want of one address.
                Err(failure) if failure.cause == Cause::Content => {
                    warn!(%tenant, approval = %id, approver = %person.id, %failure, "failed to notify approver; will not retry");
                    notice.notified.push(person.id);
                }
                Err(failure) => {
                    left = true;
                    warn!(%tenant, approval = %id, %failure, "failed to notify an approver; will retry");
                    if is_unavailable(&failure) {
                        break;
                    }
                }
            }
        }
        info!(%tenant, approval = %id, people = notice.notified.len(), "notified approvers of a request");
        self.settle(tenant, fence, id, notice, !left).await
    }

    /// Records who has been notified; returns whether nobody is left.
    async fn settle(
        &self,
        tenant: TenantId,
        fence: Fence,
        id: ApprovalId,
        notice: Notice,
        all: bool,
    ) -> Result<bool, Error> {
        let noted = self.wiring.store.run(move |tx| {
            let notice = notice.clone();
            Box::pin(async move {
                fence.check(tx).await?;
                Ok::<_, Error>(crate::note_notified(tx, tenant, id, &notice, all).await?)
            })
        });
        noted.await?;
        Ok(all)
    }

    /// Returns everybody whose turn it is, who may decide, and who can be written to.
    async fn approvers<'a>(
        &self,
        view: &'a TenantView,
        approval: &Approval,
        now: Timestamp,
    ) -> Result<Vec<(&'a Principal, String)>, Error> {
        let tenant = view.id;
        let waits = |one: &&Principal| {
            one.is_active() && approval.awaits(one.id, &view.approver_identities(one.id, tenant, now), now)
        };
        let people = view.identity.principals().map(|one| &**one).filter(waits).collect();
        let mut known = recipients(&self.wiring, view, &actions::APPROVAL_DECIDE, people, now).await?;
        known.truncate(MOST);
        Ok(known)
    }
}

/// Returns whether the receiver is unreachable or slow, so that the next notification would fail too.
pub(crate) fn is_unavailable(failure: &Failure) -> bool {
    matches!(failure.cause, Cause::Unreachable | Cause::Slow)
}

fn notification(
    view: &TenantView,
    approval: &Approval,
    to: String,
    [approve, reject]: &[String; 2],
) -> DirectMessage {
    let tenant = &view.name;
    let sort = approval.artifact.sort;
    let thing = &approval.artifact.id;
    let requester =
        view.identity.principal(approval.requester).map(|one| one.name.to_string()).unwrap_or_default();
    let until = aesp_audit_formats::rfc3339(approval.expires_at.0);
    let why = if approval.justification.is_empty() { "nothing was said" } else { &approval.justification };
    let text = format!(
        "{requester} asks in {tenant} for the approval of this {sort}:\n\n    {thing}\n\nWhy: {why}\nUntil: {until}\n\n\
         Approve: {approve}\n\nReject: {reject}\n\n\
         Each link shows you what it is about, and asks you once more. The links are for you alone: do not pass this message on.\n\
         aesp approval show {} shows the same.\n",
        approval.id
    );
    DirectMessage {
        to,
        subject: format!("[AESP {tenant}] {requester} asks for your approval: {sort} {thing}"),
        text,
        document: json!({
            "tenant": view.id, "approval_id": approval.id, "artifact_type": sort.to_string(),
            "artifact_id": thing, "requester": requester, "justification": approval.justification,
            "expires_at": until, "approve": approve, "reject": reject,
        }),
    }
}
