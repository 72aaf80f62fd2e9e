//! B1: spend stays within a hard budget, and every account of it agrees.

use std::collections::HashMap;

use super::{Index, Invariant, Violation};
use crate::{evidence::Evidence, history::CallKey, workload::Books};

pub(super) fn check(evidence: &Evidence, _: &Index<'_>) -> Vec<Violation> {
    let Some(Books { budget, reported, exported }) = evidence.books else { return Vec::new() };
    let mut charges: HashMap<&CallKey, Vec<i64>> = HashMap::new();
    for record in evidence.records.iter().filter(|record| record.cost_micros != 0) {
        charges.entry(&record.key).or_default().push(record.cost_micros);
    }
    let logged: i64 = charges.values().flatten().sum();
    let mut found = Vec::new();
    if logged > budget.amount {
        found.push(format!("the audit log charges {logged} to a budget of {}", budget.amount));
    }
    for (name, total) in
        [("the budget", budget.spent), ("the usage report", reported), ("the FOCUS export", exported)]
    {
        if total != logged {
            found.push(format!("{name} counts {total}, and the audit log {logged}"));
        }
    }
    for call in &evidence.history.calls {
        let price = call.tool.price_micros();
        let charged = charges.get(&call.key).map_or(&[][..], Vec::as_slice);
        // One whose client saw no success may have succeeded all the same.
        let may_be_free = price == 0 || !call.end.is_success();
        let is_right = charged == [price] || (charged.is_empty() && may_be_free);
        if !is_right {
            found.push(format!(
                "{} ({}) costs {price}, and was charged {charged:?}",
                call.key,
                call.end.name()
            ));
        }
    }
    found.into_iter().map(|what| Violation::new(Invariant::B1, what)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        check::sample::{faultless, run},
        tools::Tool,
        workload::Standing,
    };

    #[test]
    fn overspending_a_wrong_total_and_a_missing_or_second_charge_are_found() {
        let [pay, put] = Tool::PRICED.map(Tool::price_micros);
        let spent = 2 * pay + put;
        for (costs, amount, exported, expected) in [
            ([0, pay, put, pay], spent, spent, 0),
            ([0, pay, put, pay], spent - 1, spent, 1),
            ([0, pay, put, pay], spent, spent + 1, 1),
            ([pay, pay, put, 0], spent, spent, 2),
        ] {
            let mut evidence = faultless();
            for (record, cost) in evidence.records.iter_mut().zip(costs) {
                record.cost_micros = cost;
            }
            evidence.books =
                Some(Books { budget: Standing { amount, spent, held: 0 }, reported: spent, exported });
            let found = run(check, &evidence);
            assert_eq!(found.len(), expected, "{found:?}");
        }
    }
}
