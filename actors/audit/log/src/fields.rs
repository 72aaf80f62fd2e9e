//! Names of the event [fields](crate::Details::fields) that the log itself interprets.

use aesp_proto::{
    actions,
    v1::{AuditEvent, EventType, Outcome},
};

/// The [`TraceId`](crate::TraceId) of the request.
pub const TRACE_ID: &str = "trace_id";
/// The roles and policies that permitted it, with [`BETWEEN`] between them.
pub const PERMITTED_BY: &str = "permitted_by";
/// What stands between the entries of a list.
pub const BETWEEN: &str = "; ";
/// The arguments of a call, where its tenant chose to keep them.
pub const ARGUMENTS_CONTENT: &str = "arguments_content";
/// Its result, likewise.
pub const RESULT_CONTENT: &str = "result_content";
/// The parts of its stream, likewise, each followed by a line feed.
pub const STREAM_CONTENT: &str = "stream_content";
/// Bytes of a field's value that are kept; one that was cut ends in "…".
pub const VALUE_BYTES: usize = 4096;

/// Returns whether the words of a field can be searched for: not of those that are asked for by themselves, nor of content, which
/// would crowd out all others.
pub(crate) fn has_words(name: &str) -> bool {
    !matches!(
        name,
        TRACE_ID
            | PERMITTED_BY
            | ARGUMENTS_CONTENT
            | RESULT_CONTENT
            | STREAM_CONTENT
            | CHARGE
            | COST
            | RESULT_BYTES
            | RUN_MS
            | CREDENTIAL
    )
}

/// The field of a call's record that has the arguments which policies may read, JSON of `PolicyArguments`: what is needed to decide
/// again. Redacted ones are left out.
pub const POLICY_ARGUMENTS: &str = "policy_arguments";
/// The field that says how deep a call was nested; absent of an agent's own.
pub const DEPTH: &str = "depth";
/// The toolset that a request came through.
pub const TOOLSET: &str = "toolset";
/// The field that is [`CONSOLE`] if the request came with the console's login.
pub const VIA: &str = "via";
/// The value of [`VIA`].
pub const CONSOLE: &str = "console";
/// The field that says how the caller had logged in, JSON of `aesp_identity::Proof`; absent where there is none.
pub const AUTHENTICATION: &str = "authentication";
/// The same of the caller for whom a Runtime made a nested call.
pub const BEHALF_AUTHENTICATION: &str = "behalf_authentication";
/// The labels of the data in a call's arguments, with [`BETWEEN`] between them.
pub const ARGUMENT_LABELS: &str = "argument_labels";
/// The classification of the data in a call's arguments, where it is above the contract's.
pub const ARGUMENT_CLASSIFICATION: &str = "argument_classification";
/// The labels of the values that a scanned call's caller got unmasked, with [`BETWEEN`] between them.
pub const UNMASKED_LABELS: &str = "unmasked_labels";
/// The size of a call's result and of the parts of its stream.
pub const RESULT_BYTES: &str = "result_bytes";
/// How long Runtimes had a call, in milliseconds.
pub const RUN_MS: &str = "run_ms";
/// The id of the access token that a call came with.
pub const CREDENTIAL: &str = "credential";
/// What threat detection flagged a call for, with [`BETWEEN`] between them.
pub const THREAT_FLAGS: &str = "threat_flags";
/// The risk score that policies saw for the caller, 1 to 100; absent for 0.
pub const PRINCIPAL_RISK: &str = "principal_risk";
/// What an event is charged, as JSON.
pub const CHARGE: &str = "charge";
/// The total of that, in millionths of the tenant's currency.
pub const COST: &str = "cost_micros";
/// A credit, an adjustment or a volume discount, as JSON.
pub const CORRECTION: &str = "correction";
/// The month that an event has closed, as JSON. A later charge from before its end is billed in the next month.
pub const CLOSING: &str = "closing";
/// The month whose statement was issued, with its total, as JSON. It follows all that the statement has.
pub const ISSUED: &str = "issued";
/// In the platform's copy of an event: the tenant in which an operator acted.
pub const OTHER_TENANT: &str = "tenant";

/// Returns the word that finds the events with this label in [`UNMASKED_LABELS`]. No text has such a word, because of its colon.
#[must_use]
pub fn unmasked_word(label: &str) -> String {
    format!("unmasked:{label}")
}

/// Returns whether an event is one of the reads or previews by which the console fills its pages.
///
/// Any program can log in to the console. So this holds for no change, call, export, refusal or failure, for nothing that is done on
/// behalf of another or reported from outside, and for no read of sessions or of a person's data.
pub(crate) fn is_console_read(event: &AuditEvent) -> bool {
    let fills_a_page = match event.action.split_once('.') {
        Some(("consent" | "scim" | "session" | "tool", _)) => false,
        Some((_, "list" | "read")) => true,
        _ => matches!(
            event.action.as_str(),
            "audit.query"
                | "audit.prove"
                | "authorization.check"
                | "authorization.search"
                | "contract.usage"
                | "server.logs"
        ),
    };
    // These also name changes. Only their lists and dry runs have the type of a read.
    let has_reads = matches!(
        event.action.as_str(),
        "access.request" | "compliance.configure" | "server.create" | "server.upgrade"
    );
    (fills_a_page || has_reads)
        && event.event_type() == EventType::DataAccess
        && event.outcome() == Outcome::Success
        && !event.external
        && event.on_behalf_of.is_empty()
        && event.metadata.get(VIA).is_some_and(|via| via == CONSOLE)
}

/// Returns whether the Host's events of this action can have a charge.
#[must_use]
pub fn is_metered(action: &str) -> bool {
    matches!(
        action,
        "tool.invoke" | "tool.answer" | "tool.settle" | "tool.resolve" | "tool.log_result" | "cost.record"
    )
}

/// Returns an event's [`CHARGE`]. An event that a client has reported has none, whatever its fields say.
#[must_use]
pub fn charge(event: &AuditEvent) -> Option<&str> {
    let charge = event.metadata.get(CHARGE)?;
    (!event.external && is_metered(&event.action)).then_some(charge.as_str())
}

/// Returns an event's [`CORRECTION`]. An event that a client has reported has none, and neither has the platform's copy of a tenant's.
#[must_use]
pub fn correction(event: &AuditEvent) -> Option<&str> {
    let correction = event.metadata.get(CORRECTION)?;
    let is_own = !event.external && !event.metadata.contains_key(OTHER_TENANT);
    let can_have_one =
        [actions::COST_CORRECT, actions::COST_DISCOUNT].iter().any(|action| action.as_str() == event.action);
    (is_own && can_have_one).then_some(correction.as_str())
}

/// Returns an event's [`CLOSING`]. An event that a client has reported has none.
#[must_use]
pub fn closing(event: &AuditEvent) -> Option<&str> {
    let closing = event.metadata.get(CLOSING)?;
    (!event.external && event.action == "cost.close").then_some(closing.as_str())
}

/// Returns an event's [`ISSUED`]. An event that a client has reported has none.
#[must_use]
pub fn issued(event: &AuditEvent) -> Option<&str> {
    let issued = event.metadata.get(ISSUED)?;
    (!event.external && event.action == "cost.close").then_some(issued.as_str())
}
