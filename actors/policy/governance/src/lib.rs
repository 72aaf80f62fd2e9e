//! Who must agree before something holds.
//!
//! A [`Workflow`] says for which [`Artifact`]s it is demanded, and who must agree in which stages. An [`Approval`] is a request with
//! the decisions on it: pure, and bound to the digest of exactly what was asked for. [`require`] stands in the transaction that does
//! the thing: it takes the approval there, once, so that neither a node's death nor a second try makes two of one.
//!
//! What somebody can have, a tool or a role, is an [`Entitlement`]. It has owners, is asked for ([`AccessRequest`]) and given in the
//! transaction that takes the last agreement, and an [`AccessReview`] asks of everybody who has it whether that is still right.
//!
//! An [`Override`] is an exception for an emergency: one person, a few actions, minutes, and a review that must be closed.

mod access;
mod approval;
mod artifact;
mod calls;
mod delegation;
mod emergency;
mod entitlement;
mod error;
mod holders;
pub mod jobs;
mod link;
mod notices;
mod overrides;
mod owners;
mod reports;
mod requests;
mod review;
mod reviews;
mod rows;
mod sweep;
#[cfg(test)]
mod tests;
mod view;
mod wire;
mod workflow;
mod workflows;

pub use access::{AccessRequest, access_request, grant_access, request_access};
pub use approval::{Approval, Decider, Status, Verdict, Vote};
pub use artifact::{Artifact, Sort};
pub use calls::{call_approval, give_back, request_call, take_call};
pub use delegation::{Delegation, delegate, delegators};
pub use emergency::{Override, Review, Scope};
pub use entitlement::{Entitlement, grants_tool, is_role_of_tool};
pub use error::Error;
pub use holders::{Holder, Who, holders};
pub use link::Link;
pub use notices::{Notice, note_told, notices};
pub use overrides::{
    Emergency, Lapse, Overrides, are_overrides_due, begin_override, end_override, list_overrides,
    review_override, sweep_overrides,
};
pub use owners::{Owners, list_owners, set_owners};
pub use reports::{ToolReport, keep_report, report_of};
pub use requests::{
    Wish, content, contract, decide, get, history, open_requests, request, request_demanded, require,
    time_to_approve_ms,
};
pub use review::{AccessReview, Counts, Fate, Outcome, Plan, ReviewItem, Unconfirmed};
pub use reviews::{
    Alive, Lapsed, begin_review, cancel_review, decide_review, due_reviews, forget_reviews, get_review,
    lapse_reviews, list_reviews, note_reminded, reminders, review_items,
};
pub use sweep::{Happening, is_due, sweep};
pub use view::{TenantView, TenantViews, email_address};
pub use workflow::{Approver, Condition, Stage, Workflow};
pub use workflows::{create_workflow, delete_workflow, guarded_roles, list_workflows, update_workflow};
