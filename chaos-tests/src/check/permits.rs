//! Z1: no dispatch without a permit.

use std::collections::HashSet;

use super::{Index, Invariant, Violation};
use crate::{evidence::Evidence, tools::Tool};

pub(super) fn check(evidence: &Evidence, index: &Index<'_>) -> Vec<Violation> {
    let recorded: HashSet<_> =
        evidence.records.iter().filter(|record| record.is_fenced()).map(|record| &record.key).collect();
    let unpermitted = evidence.effects.iter().filter_map(|effect| {
        let key = &effect.key;
        let tool = effect.tool;
        let why = if tool != Tool::Look && evidence.history.readers.contains(&key.session) {
            "its caller may only look"
        } else if index.calls.get(key).is_none_or(|call| call.tool != tool) {
            "nobody asked for that"
        } else if tool == Tool::Pay && !recorded.contains(key) {
            "no permit is on record"
        } else {
            return None;
        };
        Some(format!("{key} ran {} ({}), though {why}", tool.name(), effect.dispatch))
    });
    unpermitted.map(|what| Violation::new(Invariant::Z1, what)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::sample::{effect, faultless, key, run};

    #[test]
    fn what_ran_without_a_right_a_request_or_a_record_is_found() {
        let mut forbidden = faultless();
        let mut unasked = faultless();
        let mut unrecorded = faultless();
        forbidden.history.readers.push("ses_1".into());
        unasked.effects.push(effect(Tool::Look, "c9", "dsp_9"));
        unrecorded.records.retain(|record| record.key != key("c3"));
        for (evidence, count, dispatch) in
            [(forbidden, 4, "dsp_1"), (unasked, 1, "dsp_9"), (unrecorded, 1, "dsp_4")]
        {
            let found = run(check, &evidence);
            assert_eq!(found.len(), count, "{found:?}");
            assert!(found[0].invariant == Invariant::Z1 && found[0].what.contains(dispatch), "{found:?}");
        }
    }
}
