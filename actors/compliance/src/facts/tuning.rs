//! Whether an alert rule that is on was tuned so far that it may never fire. No I/O.

use std::time::Duration;

use aesp_alerts::{Kind, Match, RuleForm};

use crate::Fact;

/// The rules that count failed logins. Each of the others is about something that matters the first time.
const COUNTING: [&str; 2] = ["failed-authentications", "credential-stuffing"];
/// Five times what those rules wait for by default.
const MOST_FAILED_LOGINS: u64 = 100;
const SHORTEST_WINDOW: Duration = Duration::from_secs(60);
const LONGEST_HOLD: Duration = Duration::from_secs(300);

/// Says so if the rule's count, window, delay or exception may keep it from firing.
pub(super) fn weakened(rule: &RuleForm) -> Option<Fact> {
    let count = rule.count.unwrap_or(1);
    let most = if COUNTING.contains(&rule.name.as_str()) { MOST_FAILED_LOGINS } else { 1 };
    let needs_time = count > 1 || !rule.hold.0.is_zero();
    let how = if count > most {
        format!("it waits for {count} events")
    } else if rule.hold.0 > LONGEST_HOLD {
        "it waits for more than five minutes".to_owned()
    } else if needs_time && rule.window.is_some_and(|window| window.0 < SHORTEST_WINDOW.max(rule.hold.0)) {
        "its window is too short".to_owned()
    } else if rule.events.except.as_deref().is_some_and(|except| !is_about_some_callers(except)) {
        "it leaves out events of every caller".to_owned()
    } else {
        return None;
    };
    Some(may_not_fire(rule, &how))
}

/// As [`weakened`], for a rule that is to fire on each finding of one kind, and that may be the tenant's own.
pub(super) fn misses_findings(rule: &RuleForm) -> Option<Fact> {
    let mut filters = Match { actions: Vec::new(), except: None, ..rule.events.clone() };
    filters.fields.remove("finding");
    if rule.kind != Kind::Threshold || filters != Match::default() {
        return Some(may_not_fire(rule, "it has further conditions"));
    }
    weakened(rule)
}

fn may_not_fire(rule: &RuleForm, how: &str) -> Fact {
    Fact::Unknown(format!("the alert {} may not fire: {how}", rule.name))
}

fn is_about_some_callers(events: &Match) -> bool {
    !events.principals.is_empty() || !events.sessions.is_empty() || !events.source_ips.is_empty()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_rule_that_is_on_may_be_tuned_out_of_use() {
        let logins = "failed-authentications";
        for (rule, is_weakened) in [
            (json!({ "name": "break-glass", "count": 1, "window": "1h" }), false),
            (json!({ "name": "break-glass", "count": 2, "window": "1h" }), true),
            (json!({ "name": "sink-failing", "for": "1m", "window": "7d" }), false),
            (json!({ "name": "sink-failing", "for": "1d", "window": "7d" }), true),
            (json!({ "name": "sink-failing", "for": "5m", "window": "2m" }), true),
            (json!({ "name": logins, "count": 50, "window": "5m" }), false),
            (json!({ "name": logins, "count": 5_000, "window": "5m" }), true),
            (json!({ "name": logins, "count": 20, "window": "1s" }), true),
            (json!({ "name": logins, "events": { "except": { "source_ips": ["192.0.2.1"] } } }), false),
            (json!({ "name": logins, "events": { "except": { "outcomes": ["DENIED"] } } }), true),
        ] {
            let form: RuleForm = serde_json::from_value(rule.clone()).unwrap();
            assert_eq!(weakened(&form).is_some(), is_weakened, "{rule}");
        }
    }

    #[test]
    fn a_rule_for_one_tool_misses_the_findings_of_the_others() {
        let events = json!({ "actions": ["threat.provenance"], "fields": { "finding": "destination" } });
        let mut rule: RuleForm = serde_json::from_value(json!({ "name": "own", "events": events })).unwrap();
        assert_eq!(misses_findings(&rule), None);
        rule.events.tools.push("send".into());
        assert!(misses_findings(&rule).is_some());
    }
}
