//! Records a call that is refused before it runs.

use aesp_audit::Refused;
use aesp_cost::Ended;
use aesp_proto::{
    Error, ErrorCode, actions,
    v1::{EventType, Outcome},
};
use tracing::warn;

use crate::{
    Caller, Calls, access::event_of, admitted::Admitted, captured, decided, ending::is_denial,
    request::CallRequest,
};

impl Calls {
    /// Records the refusal of a call, then hands it back; when the record fails, that is the answer instead.
    pub(crate) async fn refuse(&self, admitted: &Admitted, error: Error) -> Error {
        if let Err(unrecorded) = Box::pin(self.record_holding(admitted, &error)).await {
            return unrecorded;
        }
        let is_denied = is_denial(error.code());
        // A held call is no failure of its tool. It isn't charged as a refusal either, since it may yet run.
        let is_held = error.code() == ErrorCode::ApprovalRequired;
        let outcome = if is_denied || is_held { Outcome::Denied } else { Outcome::Failure };
        let mut event = self.event_of(admitted, EventType::ToolInvocation, actions::TOOL_INVOKE, outcome);
        decided::by_refusal(&mut event, &error);
        let request = &admitted.request;
        let tool = admitted.view.contract_for(&admitted.caller, request);
        if let Some(tool) = &tool {
            captured::classify(&mut event, tool.contract());
        }
        // Most tools have none recorded: their arguments are not read again.
        if let Some(tool) = tool
            && tool.contract().records_arguments()
            // If the scan was refused, it is not known what personal data they hold.
            && (!admitted.scanned || admitted.protection.as_ref().is_some_and(|protection| protection.is_complete))
            && let Ok(arguments) = tool.check_arguments(&request.arguments)
            && let Ok(visible) = tool.policy_arguments(&arguments)
        {
            decided::on_arguments(&mut event, tool.contract(), &visible);
        }
        event.details.reason = format!("{}: {}", error.code().as_str_name(), error.message());
        captured::arguments(&mut event, admitted);
        if let Some(protection) = &admitted.protection {
            let content = protection.annotate(&mut event);
            if !content.is_empty()
                && let Some(compiled) = self.contract_of(admitted)
            {
                let recording = self.record_unsent_content(protection, &event, content, compiled.contract());
                if let Err(cause) = Box::pin(recording).await {
                    warn!(%cause, "failed to record a refused call's captured content");
                }
            }
            self.privacy().count(&protection.data, protection.enforced);
        } else if admitted.scanned {
            event.details.resource = without_uri(&request.tool);
        }
        event.details.fields.extend(error.told("budget").map(|name| ("budget".to_owned(), name.to_owned())));
        if admitted.priced.is_some() && is_denied {
            return Box::pin(self.append_charged(admitted, Ended::Refused, event))
                .await
                .err()
                .unwrap_or(error);
        }
        match self.recorder().append(vec![event]).await {
            Ok(()) => error,
            // It discloses nothing, and the store's error would invite a new call.
            Err(_) if error.code() == ErrorCode::OutcomeUnknown => error,
            Err(unrecorded) => unrecorded.into(),
        }
    }

    /// As [`Calls::refuse`], for a call without a session. What is refused for load is only counted: a record of each would
    /// be more load.
    pub(crate) async fn refuse_unadmitted(
        &self,
        caller: &Caller,
        request: Option<&CallRequest>,
        error: Error,
    ) -> Error {
        let tenant = caller.tenant();
        let load = [ErrorCode::RateLimitExceeded, ErrorCode::QuotaExceeded, ErrorCode::ResourceUnavailable];
        if load.contains(&error.code()) {
            self.recorder().observe_refused(Refused {
                source_ip: caller.source().ip,
                action: actions::TOOL_INVOKE.into(),
                reason: error.code().as_str_name().into(),
                tenant: Some(tenant),
            });
            return error;
        }
        let outcome = if is_denial(error.code()) { Outcome::Denied } else { Outcome::Failure };
        let kind = EventType::ToolInvocation;
        let mut event =
            event_of(&self.access().entropy, caller, tenant, kind, &actions::TOOL_INVOKE, outcome);
        event.details.reason = format!("{}: {}", error.code().as_str_name(), error.message());
        if let Some(request) = request {
            let scans = self.views().peek(tenant).is_some_and(|view| view.scans(None));
            event.details.resource =
                if scans { without_uri(&request.tool) } else { format!("tool:{}", request.tool) };
            event.details.invocation_id = request.invocation.as_str().to_owned();
            event.details.fields.push(("session".into(), request.session.to_string()));
        }
        match self.recorder().append(vec![event]).await {
            Ok(()) => error,
            Err(unrecorded) => unrecorded.into(),
        }
    }
}

/// Names a call in a record when it was not scanned: of a resource's URI, which may hold personal data, only the scheme.
fn without_uri(tool: &str) -> String {
    tool.split_once(':').map_or_else(|| format!("tool:{tool}"), |(scheme, _)| format!("tool:{scheme}:…"))
}
