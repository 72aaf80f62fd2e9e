//! Describes an authorisation decision in its audit event.

use std::error::Error as _;

use aesp_audit::{
    Event,
    fields::{BETWEEN, PERMITTED_BY, POLICY_ARGUMENTS},
};
use aesp_catalog::Contract;
use aesp_policy::{Basis, Denied, Permit, PolicyArguments};
use aesp_proto::Error;

/// Says what policies could read of the arguments.
pub(crate) fn on_arguments(event: &mut Event, contract: &Contract, visible: &PolicyArguments) {
    if contract.records_arguments()
        && let Ok(visible) = serde_json::to_string(visible)
    {
        event.details.fields.push((POLICY_ARGUMENTS.into(), visible));
    }
}

/// Says what permitted it.
pub(crate) fn by_permit(event: &mut Event, permit: &Permit) {
    event.decision = Some(permit.decision());
    event.revision = permit.revision();
    if !permit.policies().is_empty() {
        event.details.fields.push((PERMITTED_BY.into(), permit.policies().join(BETWEEN)));
    }
    let obligations: Vec<&str> = permit.obligations().iter().map(|obligation| &*obligation.text).collect();
    if !obligations.is_empty() {
        event.details.fields.push(("obligations".into(), obligations.join("; ")));
    }
    add(event, permit.basis());
}

/// Says what refused it, if that was a decision.
pub(crate) fn by_refusal(event: &mut Event, refusal: &Error) {
    event.decision = refusal.decision_id().and_then(|id| id.parse().ok());
    let Some(denied) = refusal.source().and_then(|source| source.downcast_ref::<Denied>()) else { return };
    event.revision = denied.revision();
    let policies = denied.policies().iter().filter(|source| !source.starts_with("role:"));
    event.details.policy_violations = policies.map(ToString::to_string).collect();
    add(event, &denied.basis);
}

fn add(event: &mut Event, basis: &Basis) {
    if let Some(other) = basis.shadow {
        event.details.fields.push(("in_shadow".into(), other.as_str().to_owned()));
    }
    if !basis.errors.is_empty() {
        event.details.fields.push(("policy_errors".into(), basis.errors.join("; ")));
    }
}
