//! What a record says of the decision behind it.

use std::error::Error as _;

use aesp_audit::{
    Event,
    fields::{BETWEEN, PERMITTED_BY},
};
use aesp_catalog::Contract;
use aesp_policy::{Basis, Denied, Permit, PolicyArguments};
use aesp_proto::Error;

use crate::{Caller, admitted::Admitted};

/// The field of a call's record that has the arguments which policies may read, JSON of [`PolicyArguments`]: what is needed to decide
/// again. Redacted ones are left out.
pub const POLICY_ARGUMENTS: &str = "policy_arguments";
/// The field that says how deep a call was nested; absent of an agent's own.
pub const DEPTH: &str = "depth";
/// The field that says how the caller had logged in, JSON of [`aesp_identity::Proof`]; absent where there is none.
pub const AUTHENTICATION: &str = "authentication";
/// The same of the caller for whom a Runtime made a nested call.
pub const BEHALF_AUTHENTICATION: &str = "behalf_authentication";

/// Says what policies could read of the circumstances, and the record has nowhere else. Of most calls that is nothing.
pub(crate) fn on_circumstances(event: &mut Event, admitted: &Admitted) {
    if admitted.depth > 0 {
        event.details.fields.push((DEPTH.into(), admitted.depth.to_string()));
    }
    let behalf = admitted.behalf.as_ref().and_then(Caller::proof);
    for (name, proof) in [(AUTHENTICATION, admitted.caller.proof()), (BEHALF_AUTHENTICATION, behalf)] {
        if let Some(Ok(proof)) = proof.map(serde_json::to_string) {
            event.details.fields.push((name.into(), proof));
        }
    }
}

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
