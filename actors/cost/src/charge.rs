//! A charge, as the audit log holds it.

use aesp_audit::{Event, fields};
use aesp_proto::{PrincipalId, SessionId, Timestamp};
use serde::{Deserialize, Serialize};

use crate::quantity::Quantity;

/// Who pays for a call.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Attribution {
    /// The caller; of a nested call, the caller of the outermost one.
    pub principal: PrincipalId,
    /// On whose behalf that principal acts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<PrincipalId>,
    /// The session.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub session: Option<SessionId>,
    /// The tool, or what was used outside the Host.
    pub tool: String,
    /// May be empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub cost_center: String,
    /// May be empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub project: String,
}

/// How a call ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Ended {
    /// The tool answered.
    Succeeded,
    /// The tool may have run, and the caller got no result.
    Failed,
    /// The Host refused the call.
    Refused,
    /// The caller got the recorded answer of an earlier call.
    Replayed,
}

impl Ended {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Succeeded => "succeeded",
            Self::Failed => "failed",
            Self::Refused => "refused",
            Self::Replayed => "replayed",
        }
    }
}

/// What is charged for one unit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Item {
    pub(crate) unit: String,
    /// The whole units.
    pub(crate) quantity: i64,
    /// The units with their fraction. Only usage from outside has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) quantity_decimal: Option<Quantity>,
    pub(crate) cost_micros: i64,
    /// What was used, if the cap is lower.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) uncapped: Option<u64>,
}

impl Item {
    pub(crate) fn exact_quantity(&self) -> Quantity {
        self.quantity_decimal.unwrap_or_else(|| Quantity::of(self.quantity))
    }
}

/// What one audit event is charged. docs/reference/audit-events.md has the format.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Charge {
    /// When the call began, which decides its prices and its period.
    pub(crate) at_ms: Timestamp,
    #[serde(flatten)]
    pub(crate) to: Attribution,
    pub(crate) ended: Ended,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) rate_card: Option<u32>,
    pub(crate) currency: String,
    pub(crate) cost_micros: i64,
    pub(crate) items: Vec<Item>,
}

impl Charge {
    /// Writes it into an event, before the other fields, of which the last may be cut off.
    pub fn annotate(&self, event: &mut Event) {
        let json = serde_json::to_string(self).expect("texts and numbers serialise");
        let own =
            [(fields::COST.to_owned(), self.cost_micros.to_string()), (fields::CHARGE.to_owned(), json)];
        event.details.fields.splice(0..0, own);
        // The open part of the leaf names the payer, so that a rebuild knows whose charges were erased.
        if event.principal != Some(self.to.principal) {
            event.on_behalf_of = Some(self.to.principal);
        }
    }

    pub(crate) fn of(event: &aesp_proto::v1::AuditEvent) -> Option<Self> {
        serde_json::from_str(fields::charge(event)?).ok()
    }
}
