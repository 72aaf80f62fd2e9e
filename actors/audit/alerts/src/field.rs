//! The values of an event that rules group by, count and match.

use std::{
    borrow::Cow,
    net::{IpAddr, Ipv4Addr, Ipv6Addr},
};

use aesp_audit::tool;
use aesp_outbound::cut;
use aesp_proto::v1::AuditEvent;

/// A field that a rule groups events by.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Field {
    /// As it stands in the rule.
    pub(crate) name: String,
    /// As it is called in labels.
    pub(crate) label: String,
}

/// What stands before the name of an event's own field.
const OWN: &str = "field:";
/// Bytes of a value that count.
const VALUE_BYTES: usize = 200;
const FIELDS: [&str; 11] = [
    "principal",
    "session",
    "action",
    "outcome",
    "type",
    "resource",
    "tool",
    "source_ip",
    "network",
    "reason",
    "policy",
];

impl Field {
    /// Reads the name of a field.
    ///
    /// # Errors
    /// What would be right.
    pub(crate) fn parse(name: &str) -> Result<Self, String> {
        let name = aesp_proto::choice::find(name, &FIELDS).unwrap_or(name);
        let label = match name.strip_prefix(OWN) {
            Some(own) => own,
            None if FIELDS.contains(&name) => name,
            None => return Err(format!("`{name}` is none of {}, or field:NAME", FIELDS.join(", "))),
        };
        if !is_label(label) {
            return Err(format!("`{label}` is no name of letters, digits and `_`"));
        }
        Ok(Self { name: name.to_owned(), label: label.to_owned() })
    }

    /// Returns the value that the event has, bounded and without control characters; empty if it has none.
    pub(crate) fn of(&self, event: &AuditEvent) -> String {
        let value = cut(self.whole(event).unwrap_or_default().into_owned());
        value[..value.floor_char_boundary(VALUE_BYTES)].to_owned()
    }

    /// Returns whether it is one of the event's further fields. Only those can be present and empty.
    pub(crate) fn is_own(&self) -> bool {
        self.name.starts_with(OWN)
    }

    /// Returns the value as it is recorded, if the event has one.
    pub(crate) fn whole<'e>(&self, event: &'e AuditEvent) -> Option<Cow<'e, str>> {
        let value = match self.name.as_str() {
            "principal" => event.principal_id.as_str(),
            "session" => &event.session_id,
            "action" => &event.action,
            "outcome" => event.outcome().as_str_name().trim_start_matches("OUTCOME_"),
            "type" => event.event_type().as_str_name(),
            "resource" => &event.resource,
            "tool" => tool(&event.resource).unwrap_or_default(),
            "source_ip" => &event.source_ip,
            "network" => return Some(network(&event.source_ip)).filter(|network| !network.is_empty()),
            "reason" => &event.reason,
            "policy" => event.policy_violations.first().map(String::as_str).unwrap_or_default(),
            _ => return event.metadata.get(&self.label).map(|value| value.as_str().into()),
        };
        (!value.is_empty()).then(|| value.into())
    }
}

/// Returns whether a label may be called so.
///
/// Source: Prometheus, "Data model": label names.
pub(crate) fn is_label(name: &str) -> bool {
    let first = |c: char| c.is_ascii_alphabetic() || c == '_';
    name.len() <= 63
        && !name.starts_with("__")
        && name.starts_with(first)
        && name.chars().all(|c| first(c) || c.is_ascii_digit())
}

/// Returns the network of an address, written as aggregated refusals have it, so that both fall into one group.
fn network(source: &str) -> Cow<'_, str> {
    match source.parse::<IpAddr>().map(|address| address.to_canonical()) {
        Ok(IpAddr::V4(v4)) => format!("{}/24", Ipv4Addr::from_bits(v4.to_bits() & (u32::MAX << 8))).into(),
        Ok(IpAddr::V6(v6)) => format!("{}/64", Ipv6Addr::from_bits(v6.to_bits() & (u128::MAX << 64))).into(),
        Err(_) => source.into(),
    }
}

#[cfg(test)]
mod tests {
    use aesp_proto::v1::Outcome;

    use super::*;

    #[test]
    fn an_address_and_its_aggregated_refusals_have_one_network() {
        for (source, network) in [
            ("192.0.2.77", "192.0.2.0/24"),
            ("::ffff:192.0.2.77", "192.0.2.0/24"),
            ("192.0.2.0/24", "192.0.2.0/24"),
            ("2001:db8::2:1", "2001:db8::/64"),
            ("", ""),
        ] {
            let event = AuditEvent { source_ip: source.into(), ..AuditEvent::default() };
            assert_eq!(Field::parse("network").unwrap().of(&event), network);
        }
    }

    #[test]
    fn values_are_bounded_and_on_one_line() {
        let mut one = AuditEvent { outcome: Outcome::Denied.into(), ..AuditEvent::default() };
        one.resource = format!("tool:{}\n@1", "ä".repeat(500));
        let value = Field::parse("tool").unwrap().of(&one);
        assert!(value.len() <= VALUE_BYTES && !value.contains('\n') && value.starts_with('ä'));
        one.metadata.insert("node".into(), "n1".into());
        assert_eq!(Field::parse("field:node").unwrap().of(&one), "n1");
        assert_eq!(Field::parse("outcome").unwrap().of(&one), "DENIED");
    }
}
