//! Prices calls, keeps them within budgets, and reports what they cost. Money is in whole millionths of the tenant's currency.
//!
//! # Metering
//!
//! A [`Quote`] holds a call's prices and the most that it can cost. Its [`Charge`] is a field of the call's own audit event, so it is
//! recorded exactly once and needs no commit of its own. The ledger is derived from the log: a follower rolls the charges up.
//! A cost that is not a whole number of millionths is rounded, and its remainder is carried to the next like charge.
//!
//! # Statements
//!
//! A month closes at an event in the log, and whatever concerns it afterwards is booked in the first open month. Its statement is a pure
//! function of its terms, its roll-ups and its corrections, so [`verify()`] can recompute it from an export. Reports take a closed month's
//! discounts and shares from its statement, and never from today's rules.
//!
//! # Budgets
//!
//! An **account** is one budget in one period, for one target. Nodes take **leases** on it in the store, and reserve from their lease in
//! memory. A call's commit adds its cost to its node's lease.
//!
//! **Invariant B1**: spend never passes a hard budget. Two checks in transactions uphold it, so it depends on no clock and no message:
//! a lease grows only while all leases together stay within the amount, and a charge commits only if its lease covers it.
//!
//! Before a node refuses, it recalls the unused part of the other nodes' leases, and takes back that of dead nodes. A dead node's spend is
//! in its lease, so nothing is lost. The reservation of a call with an intent is stored with the intent, because its result may come late.
//! Another attempt of that call takes it over, with that part of the lease.

mod account;
mod allocation;
mod billed;
mod budget;
mod built_in;
mod calendar;
mod caps;
mod card;
mod charge;
mod chargeback;
mod close;
mod closings;
mod correction;
mod costs;
mod discount;
mod exact;
pub mod export;
mod filter;
mod forecast;
mod held;
mod jobs;
mod lease;
mod ledger;
mod measure;
mod money;
mod moves;
mod number;
mod outlook;
mod platform;
mod projection;
mod quantity;
mod quote;
mod rate;
mod recommend;
mod remainder;
mod report;
mod reservation;
mod rollup;
mod schedule;
mod settings;
mod shares;
pub mod sheet;
mod snapshot;
mod statement;
mod sums;
#[cfg(test)]
mod tests;
mod usage;
mod verify;
mod warnings;

pub use budget::{Budget, budgets, delete_budget, put_budget};
pub use calendar::{Period, Span, Zone};
pub use caps::{check_caps, idle_rates};
pub use card::{add_card, cards, delete_card, stored_rates};
pub use charge::{Attribution, Charge, Ended};
pub use closings::statements;
pub use correction::{NewCorrection, Recorded, correction_copy};
pub use costs::{Costs, Recall, Wiring};
pub use filter::{Dimension, only_cost_centers};
pub use forecast::{Estimate, Forecast};
pub use held::Held;
pub use lease::Posting;
pub use ledger::{caught_up, rebuild};
pub use money::{Micros, decimal, parse_amount};
pub use moves::note_move;
pub use platform::{PlatformCaveats, currency_totals};
pub use quote::{Quote, Used};
pub use recommend::Inventory;
pub use report::{dimension, report_bound};
pub use reservation::{Covered, Reservation, Shortfall};
pub use settings::{Settings, TAGS, assign, label, set_settings};
pub use snapshot::{Snapshot, Update};
pub use statement::{STATEMENT, STATEMENT_V1};
pub use verify::{Unverified, Verified, verify};
pub use warnings::KnownNames;
