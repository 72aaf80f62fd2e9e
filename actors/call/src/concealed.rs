//! In a toolset in search mode, refuses a tool that the caller can't find as one that doesn't exist. The record has the real reason.

use std::sync::Arc;

use aesp_catalog::{Compiled, Kind};
use aesp_mcp::wrapper::not_found;
use aesp_policy::{Context, History, Inquiries, Remote};
use aesp_proto::{Error, ErrorCode};

use crate::{
    Calls,
    admitted::{Admitted, Refusal, RefusedCall},
    approval::APPROVAL_ID,
};

impl Calls {
    /// As [`Calls::refuse`], for a call that got no permit.
    pub(crate) async fn refuse_unpermitted(&self, refused: Refusal) -> Error {
        let RefusedCall { admitted, error } = *refused;
        let code = error.code();
        let conceals = Box::pin(self.conceals(&admitted, &error)).await;
        let answer = Box::pin(self.refuse(&admitted, error)).await;
        // Another code means that the record has failed, which happens to an unknown tool too.
        if conceals && answer.code() == code { not_found() } else { answer }
    }

    async fn conceals(&self, admitted: &Admitted, error: &Error) -> bool {
        let Admitted { view, caller, request, .. } = admitted;
        // A Runtime hasn't searched, and needs the reason.
        if admitted.behalf.is_some() || !view.is_searched_by(caller) || follows_a_grant(error) {
            return false;
        }
        let Some(tool) = view.contract_for(caller, request) else { return true };
        if tool.contract().kind() != Kind::Tool || view.catalog.completes(tool.contract().name()) {
            return false;
        }
        if error.code() == ErrorCode::ToolNotFound {
            return true;
        }
        // What only the session's history forbids may have been found before, so its refusal keeps the policy's reason.
        if self.is_listed_after(admitted, &History::default(), tool).await {
            return false;
        }
        match self.past_of(&view.policy, caller.tenant(), admitted.session.id).await {
            Ok(Some(past)) => !self.is_listed_after(admitted, &past, tool).await,
            Ok(None) | Err(_) => true,
        }
    }

    async fn is_listed_after(&self, admitted: &Admitted, history: &History, tool: &Arc<Compiled>) -> bool {
        let Admitted { view, caller, .. } = admitted;
        let inquiries = Inquiries::default();
        let context = Context {
            history: Some(history),
            remote: Remote::Asked(&inquiries),
            ..self.access().context(caller, Some(admitted.session.id))
        };
        let decide = || self.may_call(view, caller, context.clone(), tool);
        self.consult(&view.policy, &inquiries, || {
            decide();
        })
        .await;
        decide()
    }
}

/// Returns whether only a caller who is granted the call gets this refusal. A grant may depend on arguments, which a search doesn't have.
fn follows_a_grant(error: &Error) -> bool {
    error.told(APPROVAL_ID).is_some()
        || matches!(error.code(), ErrorCode::MfaRequired | ErrorCode::ComplianceViolation)
}
