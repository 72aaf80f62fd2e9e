//! Approval workflows, access requests, access reviews and emergency overrides.
//!
//! A [`Workflow`] defines which [`Artifact`]s need approval, and who must approve in which stages. An [`Approval`] is a request with its
//! decisions: a pure value, bound to the digest of exactly what was requested. [`require`] consumes the approval in the transaction that
//! performs the action, so neither a node crash nor a retry can use it twice. Without an approval the action fails with
//! `APPROVAL_REQUIRED`, and the request is created in a separate transaction.
//!
//! An [`Entitlement`] is a tool or role that a principal can hold. It has owners, is requested with an [`AccessRequest`], and is granted in
//! the transaction of the last approval. An [`AccessReview`] checks whether each holder should keep it.
//!
//! An [`Override`] is an emergency exception: one user, a few actions, minutes, and a review that must be closed. Overrides are consulted
//! only after the authoriser has denied a request.

mod access;
mod approval;
mod artifact;
mod call_summary;
mod calls;
mod confirmation;
mod delegation;
mod emergency;
mod entitlement;
mod error;
mod holders;
pub mod jobs;
mod link;
mod notices;
mod outdated;
mod overrides;
mod owners;
mod rejections;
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
pub use approval::{Approval, Decider, NewVote, Status, Verdict, Vote};
pub use artifact::{Artifact, Sort};
pub use call_summary::{CallSummary, call_summary};
pub use calls::{HeldCall, call_approval, give_back, request_call, take_call};
pub use confirmation::{Choice, Confirmation, HeldTarget, confirm, settle_allowed};
pub use delegation::{Delegation, delegate, delegations, delegators};
pub use emergency::{Override, Review, Scope};
pub use entitlement::{Entitlement, grants_tool, is_role_of_tool};
pub use error::Error;
pub use holders::{Holder, Who, holders};
pub use link::Link;
pub use notices::{Notice, note_notified, notices};
pub use outdated::{Outdated, outdated_requests};
pub use overrides::{
    Emergency, Lapse, Overrides, are_overrides_due, begin_override, end_override, list_overrides,
    review_override, sweep_overrides,
};
pub use owners::{Owners, list_owners, set_owners};
pub use rejections::{Rejection, Rejections};
pub use reports::{ToolReport, keep_report, report_of};
pub use requests::{
    NewRequest, Wish, approvable_contract, content, contract, decide, get, history, is_approved,
    last_granted, open_requests, request, request_demanded, require, time_to_approve_ms,
};
pub use review::{AccessReview, Counts, Fate, Outcome, Plan, ReviewItem, Unconfirmed};
pub use reviews::{
    Alive, Lapsed, ReviewDecision, begin_review, cancel_review, decide_review, due_reviews, forget_reviews,
    get_review, lapse_reviews, list_reviews, note_reminded, reminders, review_items,
};
pub use sweep::{Happening, KEPT as APPROVALS_KEPT, is_due, sweep};
pub use view::{TenantView, TenantViews, email_address};
pub use workflow::{Approver, Condition, Stage, Workflow};
pub use workflows::{
    THREAT_WORKFLOW, create_workflow, delete_workflow, guarded_roles, list_workflows, update_workflow,
};
