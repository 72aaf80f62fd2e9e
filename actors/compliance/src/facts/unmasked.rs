//! Finds the calls whose results left unmasked, and the rules that would let others. The log has the calls that the inventory lacks.

use std::{collections::BTreeSet, time::Duration};

use aesp_audit::{Filter, fields};
use aesp_privacy::{Action, BINARY, Direction, Rules};
use aesp_proto::{Error, Timestamp, actions, v1::AuditEvent};
use serde::Deserialize;
use serde_json::Value;

use super::{Reader, masking::has_label};
use crate::{Fact, check::millis, log::time_of, profile::entries};

/// How long a value that the rules allowed counts against them, unless what allowed it is removed.
const REMEMBERED: Duration = Duration::from_secs(86_400);
const RULES: &str = "privacy.rules";
/// How many versions of the rules are searched for those of a call.
const VERSIONS: usize = 20;
/// How many calls with unmasked results one evaluation reads for a label.
const MOST_LEAKS: usize = 10_000;

/// An entry of an event's `result_findings`.
#[derive(Deserialize)]
struct Recorded {
    #[serde(rename = "type")]
    data_type: String,
    action: Action,
}

/// Returns whether the values passed without a record, which only the action `allow` and the allow-list permit.
fn was_allowed(event: &AuditEvent, label: &str, rules: &Rules) -> bool {
    if event.metadata.contains_key("masked") {
        return false;
    }
    let findings = event.metadata.get("result_findings").map_or("[]", String::as_str);
    let Ok(findings) = serde_json::from_str::<Vec<Recorded>>(findings) else { return false };
    let is_labelled =
        |name: &str| rules.detector().data_type(name).is_some_and(|data| has_label(data, label));
    !findings.iter().any(|one| one.action.passes() && is_labelled(&one.data_type))
}

fn describe(event: &AuditEvent, label: &str, rules: &Rules) -> String {
    let tool = aesp_audit::tool(&event.resource).unwrap_or("a stored result");
    let cause = if event.action == actions::TOOL_LOG_RESULT.as_str() {
        ", because the agent ran the tool itself"
    } else if was_allowed(event, label, rules) {
        ", because a rule or the allow-list lets it pass"
    } else {
        ""
    };
    format!("{label} from {tool} reached {} unmasked in {}{cause}", event.principal_id, event.event_id)
}

/// Returns the entries of the allow-list that can apply to the tool's data of this label.
fn allowances<'a>(written: &'a Value, tool: &str, label: &str, rules: &Rules) -> Vec<&'a Value> {
    let fits = |entry: &Value, list: &str, test: &dyn Fn(&str) -> bool| {
        let names = entries(entry, list);
        names.is_empty() || names.iter().filter_map(Value::as_str).any(test)
    };
    let is_tool = |name: &str| name.strip_suffix('*').map_or(name == tool, |prefix| tool.starts_with(prefix));
    let is_labelled = |name: &str| rules.detector().data_type(name).is_none_or(|data| has_label(data, label));
    let applies = |entry: &&Value| fits(entry, "tools", &is_tool) && fits(entry, "types", &is_labelled);
    entries(written, "allow").iter().filter(applies).collect()
}

/// Returns whether a pattern or pointer can apply to the tool's data of this label. An entry that only lists values lets no other pass.
pub(super) fn has_open_allowance(written: &Value, tool: &str, label: &str, rules: &Rules) -> bool {
    let is_open =
        |entry: &&Value| ["patterns", "pointers"].iter().any(|list| !entries(entry, list).is_empty());
    allowances(written, tool, label, rules).iter().any(is_open)
}

/// Returns whether the tool's binary content can pass without reaching the inventory.
fn allows_binary(written: &Value, tool: &str, rules: &Rules) -> bool {
    let Some(binary) = rules.detector().data_type(BINARY) else { return false };
    let listed = allowances(written, tool, "binary", rules);
    let mut types = listed.into_iter().flat_map(|entry| entries(entry, "types")).filter_map(Value::as_str);
    rules.action(binary, Direction::Results, tool) == Action::Allow
        || types.any(|name| name.eq_ignore_ascii_case(BINARY))
}

/// Returns what would let the tool's data of this label pass, whether or not it has returned any.
fn exemptions_of(written: &Value, tool: &str, label: &str, rules: &Rules) -> Vec<Fact> {
    let mut passing = Vec::new();
    for data in rules.detector().types().filter(|data| has_label(data, label)) {
        if rules.action_of_rule(data, Direction::Results, tool).is_some_and(Action::passes) {
            passing.push(data.name.as_str());
        }
    }
    let mut facts = Vec::new();
    if !passing.is_empty() {
        let types = passing.join(", ");
        facts.push(Fact::Unknown(format!("if {tool} returns such data, a rule lets it pass: {types}")));
    }
    if allows_binary(written, tool, rules) {
        facts.push(Fact::Unknown(format!("binary content from {tool} is allowed, and can't be scanned")));
    }
    if has_open_allowance(written, tool, label, rules) {
        let cause = "a pattern or pointer of the allow-list lets it pass where it matches";
        facts.push(Fact::Unknown(format!("if {tool} returns such data, {cause}")));
    }
    facts
}

/// The rules as they were written at the time of a call, and as they are now.
struct Written {
    /// None if that version wasn't found.
    then: Option<Value>,
    now: Value,
}

impl Written {
    /// Returns a fact unless what has allowed the event's data is gone. The event doesn't say which entry that was.
    fn still_allows(&self, event: &AuditEvent, label: &str, rules: &Rules) -> Option<Fact> {
        let tool = aesp_audit::tool(&event.resource).unwrap_or_default();
        let what = describe(event, label, rules);
        let mut labelled = rules.detector().types().filter(|data| has_label(data, label));
        let has_rule = labelled.any(|data| rules.action(data, Direction::Results, tool) == Action::Allow);
        let present = allowances(&self.now, tool, label, rules);
        let earlier = self.then.as_ref().map(|then| allowances(then, tool, label, rules));
        let all_remain =
            |earlier: &Vec<&Value>| !earlier.is_empty() && earlier.iter().all(|one| present.contains(one));
        if has_rule || self.then.as_ref() == Some(&self.now) || earlier.as_ref().is_some_and(all_remain) {
            return Some(Fact::Is(false, what));
        }
        (!present.is_empty()).then(|| Fact::Unknown(format!("{what}, and a remaining entry may still do so")))
    }
}

/// A version of the rules.
struct Version {
    since: Timestamp,
    written: Value,
}

/// Judges one leak of each kind. Leaks are of a kind if the same version of the rules allowed them for the same tool.
struct Leaks<'a> {
    label: &'a str,
    rules: &'a Rules,
    /// The newest first; never empty.
    versions: &'a [Version],
    judged: BTreeSet<(String, Option<usize>)>,
}

impl Leaks<'_> {
    /// Returns a fact if the leak is the first of its kind, and could happen again.
    fn judge(&mut self, event: &AuditEvent) -> Option<Fact> {
        if !was_allowed(event, self.label, self.rules) {
            return None;
        }
        let tool = aesp_audit::tool(&event.resource).unwrap_or_default();
        let version = self.versions.iter().position(|version| version.since < time_of(event));
        if !self.judged.insert((tool.to_owned(), version)) {
            return None;
        }
        let then = version.map(|index| self.versions[index].written.clone());
        let written = Written { then, now: self.versions[0].written.clone() };
        written.still_allows(event, self.label, self.rules)
    }
}

impl Reader<'_> {
    pub(super) async fn left_unmasked(&self, label: &str, rules: &Rules) -> Result<Vec<Fact>, Error> {
        let words = [fields::unmasked_word(label)].into();
        let filter = Filter { words, external: Some(false), ..Filter::default() };
        let ends = self.log().ends(&filter).await?;
        let lapse = |event: &AuditEvent| Fact::Lapse(time_of(event), describe(event, label, rules));
        let mut facts = Vec::from_iter(ends.iter().map(lapse));
        facts.extend(Box::pin(self.still_allowed(&filter, label, rules)).await?);
        Ok(facts)
    }

    /// Returns a fact for each kind of recent leak that the rules may still allow.
    async fn still_allowed(&self, filter: &Filter, label: &str, rules: &Rules) -> Result<Vec<Fact>, Error> {
        let remembered = Timestamp(self.now.0.saturating_sub_unsigned(millis(REMEMBERED)));
        let start = remembered.min(self.since);
        let versions = self.versions_of_rules(start).await?;
        let mut leaks = Leaks { label, rules, versions: &versions, judged: BTreeSet::new() };
        let mut facts = Vec::new();
        let mut cursor = String::new();
        let mut read = 0;
        while read < MOST_LEAKS {
            let page = self.log().page(filter, start, cursor).await?;
            facts.extend(page.events.iter().filter_map(|event| leaks.judge(event)));
            if page.next_cursor.is_empty() {
                return Ok(facts);
            }
            read += page.events.len();
            cursor = page.next_cursor;
        }
        // A rule that allows is named without a leak; an entry with values is not.
        if !entries(&versions[0].written, "allow").is_empty() {
            let what =
                format!("only the last {read} calls with unmasked {label} were held against the allow-list");
            facts.push(Fact::Unknown(what));
        }
        Ok(facts)
    }

    pub(super) fn exemptions(
        &self,
        written: &Value,
        unserved: &[&str],
        label: &str,
        rules: &Rules,
    ) -> Vec<Fact> {
        let mut tools = Vec::from_iter(self.view.catalog.defaults().map(|tool| tool.contract().name()));
        tools.extend_from_slice(unserved);
        tools.into_iter().flat_map(|tool| exemptions_of(written, tool, label, rules)).collect()
    }

    /// Returns today's rules as they are written.
    pub(super) async fn present_rules(&self) -> Result<Value, Error> {
        let mut versions = self.versions_of_rules(self.now).await?;
        Ok(versions.swap_remove(0).written)
    }

    /// Returns today's rules, followed by earlier ones if they have changed since `at`.
    async fn versions_of_rules(&self, at: Timestamp) -> Result<Vec<Version>, Error> {
        let tenant = self.view.tenant.id();
        let read = self.wiring.store.run(move |tx| {
            Box::pin(async move {
                let mut versions = vec![aesp_tenant::config_get(tx, tenant, RULES).await?];
                if versions[0].changed_at >= at {
                    versions.extend(aesp_tenant::config_history(tx, tenant, RULES, None, VERSIONS).await?);
                }
                Ok::<_, Error>(versions)
            })
        });
        let versions = read.await?;
        let parse = |version: &aesp_tenant::Value| Version {
            since: version.changed_at,
            written: serde_json::from_str(&version.value).unwrap_or_default(),
        };
        Ok(versions.iter().map(parse).collect())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_leak_counts_until_the_entry_that_allowed_it_is_gone() {
        let content = json!({ "pointers": ["/content"] });
        let other = json!({ "pointers": ["/id"] });
        let elsewhere = json!({ "pointers": ["/id"], "tools": ["another"] });
        let then = json!({ "presets": ["pci"], "allow": [content, other] });
        let judge = |allow: Value| {
            let now = json!({ "presets": ["pci", "gdpr"], "allow": allow });
            let rules = Rules::read(&now.to_string()).unwrap();
            Written { then: Some(then.clone()), now }.still_allows(&AuditEvent::default(), "pci", &rules)
        };
        assert!(matches!(judge(json!([content, other])), Some(Fact::Is(false, _))));
        assert!(matches!(judge(json!([other])), Some(Fact::Unknown(_))));
        assert_eq!(judge(json!([elsewhere])), None);
    }

    #[test]
    fn a_later_leak_of_another_kind_hides_none() {
        let card = json!({ "values": ["4111 1111 1111 1111"], "tools": ["pay"] });
        let removed = json!({ "pointers": ["/id"] });
        let versions = [
            Version { since: Timestamp(30), written: json!({ "presets": ["pci"], "allow": [card] }) },
            Version {
                since: Timestamp(20),
                written: json!({ "presets": ["pci"], "allow": [card, removed] }),
            },
            Version { since: Timestamp(10), written: json!({ "presets": ["pci"], "allow": [card] }) },
        ];
        let rules = Rules::read(&versions[0].written.to_string()).unwrap();
        let mut leaks = Leaks { label: "pci", rules: &rules, versions: &versions, judged: BTreeSet::new() };
        let mut judge = |tool: &str, timestamp_ms: i64, findings: Value| {
            let mut event =
                AuditEvent { resource: format!("tool:{tool}"), timestamp_ms, ..AuditEvent::default() };
            event.metadata.insert("result_findings".into(), findings.to_string());
            leaks.judge(&event)
        };
        assert_eq!(judge("pay", 26, json!([{ "type": "CREDIT_CARD", "action": "record" }])), None);
        assert_eq!(judge("say", 25, json!([])), None);
        assert!(matches!(judge("pay", 24, json!([])), Some(Fact::Unknown(_))));
        assert!(matches!(judge("pay", 15, json!([])), Some(Fact::Is(false, _))));
        assert_eq!(judge("pay", 14, json!([])), None, "a kind is named once");
    }

    #[test]
    fn what_would_let_a_tools_data_pass_is_named_before_any_has_left() {
        let found = |written: Value, tool: &str, label: &str| {
            let rules = Rules::read(&written.to_string()).unwrap();
            exemptions_of(&written, tool, label, &rules)
        };
        for label in ["pci", "phi", "pii"] {
            for (action, count) in [("allow", 1), ("record", 1), ("redact", 0)] {
                let written = json!({ "rules": [{ "labels": [label], "tools": ["say"], "action": action }] });
                let facts = found(written.clone(), "say", label);
                assert_eq!(facts.len(), count);
                assert!(facts.iter().all(|fact| matches!(fact, Fact::Unknown(line) if line.contains("say"))));
                assert!(found(written, "another", label).is_empty());
            }
        }
        assert_eq!(found(json!({ "allow": [{ "pointers": ["/content"] }] }), "say", "pci").len(), 1);
        assert!(found(json!({ "allow": [{ "values": ["help@example.org"] }] }), "say", "pii").is_empty());
    }

    #[test]
    fn data_that_left_without_a_passing_finding_were_allowed() {
        let rules = Rules::read("{}").unwrap();
        let allowed = |action: &str, data_type: &str| {
            let findings = json!([{ "type": data_type, "count": 1, "action": action, "pointers": [] }]);
            let mut event = AuditEvent::default();
            event.metadata.insert("result_findings".into(), findings.to_string());
            was_allowed(&event, "pci", &rules)
        };
        assert!(!allowed("record", "CREDIT_CARD"));
        assert!(allowed("tokenize", "CREDIT_CARD") && allowed("record", "EMAIL_ADDRESS"));
        assert!(was_allowed(&AuditEvent::default(), "pci", &rules));
    }

    #[test]
    fn binary_content_that_leaves_no_record_is_named() {
        for (written, count) in [
            (json!({ "rules": [{ "types": ["BINARY"], "action": "allow" }] }), 1),
            (json!({ "allow": [{ "types": ["BINARY"], "pointers": ["/content"] }] }), 1),
            (json!({ "rules": [{ "types": ["BINARY"], "action": "refuse" }] }), 0),
            (json!({ "presets": ["pci"] }), 0),
        ] {
            let rules = Rules::read(&written.to_string()).unwrap();
            assert_eq!(exemptions_of(&written, "say", "pci", &rules).len(), count, "{written}");
        }
    }
}
