//! Rounds costs to whole micro-units, and carries each remainder to the next like charge.
//!
//! Every charge is whole, so budgets, reports, statements and exports add the same numbers. A remainder lives in one node's memory, so it
//! costs a call no read and no commit. Losing one is an error of less than a micro-unit. It begins at a random point, so that those errors
//! favour neither side: a payer who makes one call at 0.4 in a node's life pays 1 in four cases of ten.

use std::hash::BuildHasher;

use aesp_proto::{Entropy, TenantId};
use dashmap::DashMap;

use crate::{Attribution, Micros, exact::Exact, quantity::ONE};

/// With more, all are forgotten. They take a few megabytes.
const MAX_REMAINDERS: usize = 250_000;

/// What a node has not charged yet, for each payer, tool and unit.
pub(crate) struct Remainders {
    /// In trillionths of a micro-unit, by a keyed hash of what the charges have in common.
    carried: DashMap<u64, i64>,
    entropy: Entropy,
}

impl Remainders {
    pub(crate) fn new(entropy: Entropy) -> Self {
        Self { carried: DashMap::new(), entropy }
    }

    /// Returns a cost rounded down, or rounded up if its remainder completes a micro-unit.
    pub(crate) fn round(&self, tenant: TenantId, to: &Attribution, unit: &str, cost: Exact) -> Micros {
        if cost.remainder() == 0 {
            return cost.floor();
        }
        // Most sessions are too short to complete a micro-unit, so a payer's sessions share a remainder.
        let Attribution { principal, user, session: _, tool, cost_center, project } = to;
        let key = self.carried.hasher().hash_one((tenant, principal, user, tool, cost_center, project, unit));
        if !self.carried.contains_key(&key) && self.carried.len() >= MAX_REMAINDERS {
            self.carried.clear();
        }
        let mut carried = self.carried.entry(key).or_insert_with(|| self.entropy.below(ONE as u64) as i64);
        let due = Exact(i128::from(*carried) + cost.remainder());
        *carried = due.remainder() as i64;
        cost.floor() + due.floor()
    }
}

#[cfg(test)]
mod tests {
    use aesp_proto::PrincipalId;
    use proptest::prelude::*;

    use super::*;

    fn payer(cost_center: usize) -> Attribution {
        Attribution {
            principal: PrincipalId::from_bytes([1; 16]),
            user: None,
            session: None,
            tool: "queue".into(),
            cost_center: cost_center.to_string(),
            project: String::new(),
        }
    }

    proptest! {
        #[test]
        fn each_payers_sum_stays_within_a_micro_unit_of_its_cost(
            seed in any::<u64>(),
            costs in prop::collection::vec((0..3_usize, 0..3 * ONE), 1..200),
        ) {
            let remainders = Remainders::new(Entropy::from_seed(seed));
            let mut owed = [0_i128; 3];
            for (who, cost) in costs {
                let cost = Exact(cost);
                let charged = remainders.round(TenantId::PLATFORM, &payer(who), "call", cost);
                prop_assert!((cost.floor()..=cost.ceil()).contains(&charged));
                owed[who] += cost.0 - charged * ONE;
                prop_assert!(owed[who].abs() < ONE);
            }
        }
    }

    #[test]
    fn payers_who_call_once_pay_the_price_on_average() {
        let remainders = Remainders::new(Entropy::from_seed(1));
        let call = |who| remainders.round(TenantId::PLATFORM, &payer(who), "call", Exact(ONE * 4 / 10));
        let charged: Micros = (0..10_000).map(call).sum();
        assert!((3_750..4_250).contains(&charged), "{charged}");
    }
}
