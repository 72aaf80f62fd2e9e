//! Removes the outcomes that nobody can ask for any more.
//!
//! An MCP call without a key has an id that the Host generated, and its client learns that id only with the answer. Until the answer goes
//! out, a failure can make a node or the client ask again, so the outcome is stored like any other. After that it is removed, usually in the
//! commit of the tenant's next intent. The outcomes' pages then stay few, however long a session lives. Nothing is removed while the
//! tenant has a legal hold.

use aesp_catalog::{Effects, Risk};
use aesp_proto::{
    Error, TenantId,
    v1::{InvokeResponse, ResultStatus},
};
use aesp_storage::Transaction;
use dashmap::DashMap;
use futures::future::try_join_all;

use crate::{Calls, View, abandoned::CallKey};

/// The most outcomes that an intent removes, and that a transaction of the job does.
const WITH_AN_INTENT: usize = 4;
const AT_ONCE: usize = 500;

/// The calls whose outcomes are yet to be removed. One that is lost from here goes with its session.
#[derive(Default)]
pub(crate) struct Answered(DashMap<TenantId, Vec<CallKey>>);

impl Answered {
    /// Takes those that an intent of the tenant removes.
    pub(crate) fn take_few(&self, view: &View) -> Vec<CallKey> {
        if view.has_legal_hold {
            return Vec::new();
        }
        let Some(mut calls) = self.0.get_mut(&view.tenant.id()) else { return Vec::new() };
        let left = calls.len().saturating_sub(WITH_AN_INTENT);
        calls.split_off(left)
    }

    fn take_all(&self) -> Vec<(TenantId, Vec<CallKey>)> {
        let mut all = Vec::new();
        self.0.retain(|tenant, calls| {
            all.push((*tenant, std::mem::take(calls)));
            false
        });
        all
    }
}

pub(crate) async fn remove(tx: &Transaction, tenant: TenantId, calls: &[CallKey]) -> Result<(), Error> {
    let removals =
        calls.iter().map(|call| aesp_session::remove_outcome(tx, tenant, call.session, &call.invocation));
    try_join_all(removals).await?;
    Ok(())
}

impl Calls {
    /// Has a call's outcome removed, now that its answer goes out. A question stays, because its answer refers to it. So does a
    /// failure: the tool may have had its effect, and somebody will look.
    ///
    /// INVARIANT I1: the caller must have generated the call's id, returned it to nobody, and have no other attempt of it on the way.
    pub fn forget_outcome(&self, tenant: TenantId, session: &str, answer: &InvokeResponse) {
        let Some(result) = answer.result.as_ref().filter(|result| result.status() == ResultStatus::Success)
        else {
            return;
        };
        let Some(view) = self.views().peek(tenant).filter(|view| !view.has_legal_hold) else { return };
        let has_none = view.catalog.find(&result.name, None).is_some_and(|compiled| {
            compiled.contract().effects() == Effects::ReadOnly && compiled.contract().risk() != Risk::High
        });
        if !has_none && let Ok(session) = session.parse() {
            let call = CallKey { session, invocation: answer.invocation_id.clone() };
            self.answered().0.entry(tenant).or_default().push(call);
        }
    }

    /// Removes the outcomes that no intent has removed yet.
    ///
    /// # Errors
    /// The last of the store's; the other tenants' are still removed.
    pub async fn remove_answered(&self) -> Result<(), Error> {
        let mut outcome = Ok(());
        for (tenant, calls) in self.answered().take_all() {
            if self.views().peek(tenant).is_none_or(|view| view.has_legal_hold) {
                continue;
            }
            for calls in calls.chunks(AT_ONCE) {
                let removed = self.store().run_borrowing(|tx| Box::pin(remove(tx, tenant, calls))).await;
                outcome = removed.and(outcome);
            }
        }
        outcome
    }
}
