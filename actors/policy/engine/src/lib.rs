//! Who may do what: roles and Cedar policies of a tenant, decided through one [`authorize`] that denies by default.
//!
//! A [`Snapshot`] holds all rights of a tenant at one revision. Roles' grants become Cedar permits, policies stand beside
//! them, and an index by scope gives the evaluator only those that can apply. The vocabulary of policies is [`SCHEMA`].
//! Conditions are evaluated by engines: Cedar, CEL, or a remote decision point ([`Inquiries`]).

mod arguments;
mod assignments;
mod authorize;
mod builtin;
mod cache;
mod canary;
mod cases;
mod complexity;
mod condition;
mod decision;
mod definition;
mod engine;
mod entities;
mod error;
mod groups;
mod history;
mod index;
mod lifecycle;
mod lint;
mod managed;
mod needs;
mod obstacles;
mod pattern;
mod question;
mod request;
mod role;
mod role_edit;
mod roles;
mod rows;
mod schema;
mod separation;
mod snapshot;
mod tally;
mod template;
mod tested;
mod text;
mod wire;

#[cfg(test)]
mod tests;

pub use arguments::{BlindSpot, CallArguments, CedarType, Visible};
pub use assignments::{
    Terms, all_assignments, assign_role, list_assignments, note_origin, revoke_role, set_roles,
};
pub use authorize::{authorize, authorize_both};
pub use canary::Canary;
pub use cases::{Contracts, run_tests, run_tests_against};
pub use decision::{Basis, Decision, Demand, Denied, Obligation, Pending, Permit, StepUp, Verdict};
pub use definition::is_definition;
pub use engine::{Deadline, Inquiries, Inquiry, Remote};
pub use error::Error;
pub use groups::{GroupAssignment, Subject, assign_group_role, list_group_assignments, revoke_group_role};
pub use history::{Act, CallName, Full, History, Window};
pub use lifecycle::{
    Proposal, activate_policy, create_policy, delete_policy, find_policy, get_version, list_policies,
    list_versions, note_simulation, propose_policy, roll_back_policy,
};
pub use lint::{Finding, Flaw, Known};
pub use managed::{Change, Policy, PolicyVersion, Stage, Step};
pub use obstacles::obstacles;
pub use pattern::is_tool_name;
pub use question::{OwnedAuthentication, OwnedResource, Question, Tool};
pub use request::{Authentication, Context, Data, PolicyArguments, PolicyValue, Request, Resource};
pub use role::{Grant, Role};
pub use role_edit::RoleEdit;
pub use roles::{create_role, delete_role, list_roles, with_inherited};
pub use rows::{Assignment, Origin, StoredCanary, StoredPolicy, has_lenient_policies};
pub use schema::SCHEMA;
pub use semver::Version;
pub use separation::{Conflict, Separation, check_separation, delete_separation, put_separation};
pub use snapshot::{Parts, Snapshot, Update};
pub use tested::Tested;
pub use text::validate as validate_policy;
