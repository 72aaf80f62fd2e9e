//! Finds the calls whose results left unmasked. The log has those that the inventory lacks, and the time of each.

use std::time::Duration;

use aesp_audit::{Filter, fields};
use aesp_privacy::{Action, Rules};
use aesp_proto::{Error, Timestamp, actions, v1::AuditEvent};
use serde::Deserialize;

use super::{Reader, masking::has_label};
use crate::{Fact, check::millis, log::time_of};

/// How long a value that the rules allowed counts against them, unless they are changed.
const REMEMBERED: Duration = Duration::from_secs(86_400);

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

impl Reader<'_> {
    pub(super) async fn left_unmasked(&self, label: &str, rules: &Rules) -> Result<Vec<Fact>, Error> {
        let log = self.log();
        let words = [fields::unmasked_word(label)].into();
        let filter = Filter { words, external: Some(false), ..Filter::default() };
        let remembered = Timestamp(self.now.0.saturating_sub_unsigned(millis(REMEMBERED)));
        let Some(last) = log.last(&filter, Some(remembered.min(self.since))).await? else {
            return Ok(Vec::new());
        };
        let mut facts = Vec::new();
        if time_of(&last) >= self.since {
            for event in log.ends(&filter).await? {
                facts.push(Fact::Lapse(time_of(&event), describe(&event, label, rules)));
            }
        }
        if was_allowed(&last, label, rules) && self.rules_changed_at().await? < time_of(&last) {
            facts.push(Fact::Is(false, describe(&last, label, rules)));
        }
        Ok(facts)
    }

    async fn rules_changed_at(&self) -> Result<Timestamp, Error> {
        let tenant = self.view.tenant.id();
        let read = self.wiring.store.run(move |tx| {
            Box::pin(
                async move { Ok::<_, Error>(aesp_tenant::config_get(tx, tenant, "privacy.rules").await?) },
            )
        });
        Ok(read.await?.changed_at)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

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
}
