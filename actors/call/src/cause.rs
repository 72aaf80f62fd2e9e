//! Why a call is flagged, and the reason that its caller and its approvers get. No I/O.

use std::collections::BTreeSet;

use aesp_threat::Flag;
use serde::{Deserialize, Serialize};

/// The most targets of one call that its request and its findings name.
pub(crate) const MAX_TARGETS: usize = 100;
/// The most causes in a sentence. An error travels in headers.
const MAX_IN_SENTENCE: usize = 3;
const MAX_NAME_BYTES: usize = 120;

/// One flag of a call.
#[derive(Debug)]
pub(crate) struct Cause {
    pub(crate) flag: &'static str,
    /// Has no value of the call.
    pub(crate) reason: String,
    pub(crate) target: Option<Target>,
}

/// A suspect target.
#[derive(Debug)]
pub(crate) struct Target {
    pub(crate) value: String,
    source_tool: String,
}

/// A suspect target, as a request for approval shows it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShownTarget {
    /// Its value; nothing if the agent knows only a token for it.
    pub target: Option<String>,
    /// The tool whose result named it.
    pub source_tool: String,
}

/// Returns the suspect target that a flag is about, if it is about one.
pub(crate) fn target_of(flag: &Flag) -> Option<&str> {
    let destination = flag.destination.as_ref()?;
    (flag.finding == "destination").then_some(destination.value.as_str())
}

impl From<Flag> for Cause {
    fn from(flag: Flag) -> Self {
        let source_tool = flag.source.tool.clone();
        let target = target_of(&flag).map(|value| Target { value: value.to_owned(), source_tool });
        Self { flag: flag.finding, reason: flag.reason, target }
    }
}

impl Target {
    /// Returns its value, cut to fit a line.
    pub(crate) fn name(&self) -> String {
        if self.value.len() <= MAX_NAME_BYTES {
            return self.value.clone();
        }
        format!("{}…", &self.value[..self.value.floor_char_boundary(MAX_NAME_BYTES)])
    }
}

/// Returns the causes as one sentence. An outsider chose the targets, so they are quoted and escaped.
pub(crate) fn sentence(causes: &[&Cause], names_targets: bool) -> String {
    let mut ordered = causes.to_vec();
    // The graver ones come first, so that many targets can't hide them.
    ordered.sort_by_key(|cause| cause.target.is_some());
    let mut known = BTreeSet::new();
    let mut parts = Vec::new();
    for cause in ordered {
        let part = match &cause.target {
            Some(target) if names_targets => format!("{} ({:?})", cause.reason, target.name()),
            _ => cause.reason.clone(),
        };
        if known.insert(part.clone()) {
            parts.push(part);
        }
    }
    if parts.len() > MAX_IN_SENTENCE {
        let more = format!("and {} more", parts.len() - MAX_IN_SENTENCE);
        parts.truncate(MAX_IN_SENTENCE);
        parts.push(more);
    }
    parts.join("; ")
}

/// Returns the targets for a request. If that has the arguments `with_tokens`, it must not get the values behind them.
pub(crate) fn shown_targets(causes: &[Cause], with_tokens: Option<&[u8]>) -> Vec<ShownTarget> {
    let visible = with_tokens.map(|json| String::from_utf8_lossy(json).to_lowercase());
    let targets = causes.iter().filter_map(|cause| cause.target.as_ref()).take(MAX_TARGETS);
    let show = |target: &Target| {
        let is_visible = visible.as_ref().is_none_or(|text| text.contains(&target.value.to_lowercase()));
        ShownTarget {
            target: is_visible.then(|| target.value.clone()),
            source_tool: target.source_tool.clone(),
        }
    };
    targets.map(show).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn to(value: &str) -> Cause {
        let target = Target { value: value.into(), source_tool: "inbox".into() };
        Cause { flag: "destination", reason: "planted".into(), target: Some(target) }
    }

    #[test]
    fn a_sentence_is_short_and_names_targets_only_where_records_may() {
        let listed = Cause { flag: "indicator", reason: "listed".into(), target: None };
        let causes = [to("a\"\n\u{202e}"), to(&"é".repeat(5_000)), to("c"), to("d"), listed];
        let causes = Vec::from_iter(&causes);
        let long = "é".repeat(MAX_NAME_BYTES / 2);
        let expected = format!(r#"listed; planted ("a\"\n\u{{202e}}"); planted ("{long}…"); and 2 more"#);
        assert_eq!(sentence(&causes, true), expected);
        assert_eq!(sentence(&causes, false), "listed; planted");
    }

    #[test]
    fn a_request_has_no_value_from_behind_a_token() {
        let causes = [to("eve@evil.example"), to("evil.example/drop")];
        let shown = |json: Option<&[u8]>| {
            Vec::from_iter(shown_targets(&causes, json).iter().map(|one| one.target.is_some()))
        };
        assert_eq!(shown(None), [true, true]);
        let with_tokens = r#"{"to": "[EMAIL:1]", "body": "https://Evil.example/drop"}"#;
        assert_eq!(shown(Some(with_tokens.as_bytes())), [false, true]);
    }
}
