use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The name that stands for every tool that is not named.
const OTHERS: &str = "*";
const TEXT_BYTES: usize = 16_384;

/// How much of a tool's arguments and results the audit log keeps.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Capture {
    /// Their keyed digests.
    Digest,
    /// Also their shape and size, without any value.
    #[default]
    Summary,
    /// Also the content.
    Content,
}
aesp_proto::any_case!(Capture);

/// What a tenant chose, by the name of the tool.
#[derive(Debug, Default)]
pub(crate) struct Captures(BTreeMap<String, Capture>);

impl Captures {
    pub(crate) const EXPECTED: &str = "must be a JSON object of at most 16 KiB that gives names of tools, or \"*\", DIGEST, SUMMARY or CONTENT";

    pub(crate) fn read(text: &str) -> Option<Self> {
        let chosen: BTreeMap<String, Capture> = serde_json::from_str(text).ok()?;
        // What looks like a pattern would quietly fit nothing.
        let named = chosen.keys().all(|name| name == OTHERS || !name.contains(['*', '@']));
        (named && text.len() <= TEXT_BYTES).then_some(Self(chosen))
    }

    pub(crate) fn named_tools(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    pub(crate) fn has_content(&self) -> bool {
        self.0.values().any(|capture| *capture == Capture::Content)
    }

    pub(crate) fn of(&self, tool: &str) -> Capture {
        self.0.get(tool).or_else(|| self.0.get(OTHERS)).copied().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_choice_for_a_tool_goes_before_that_for_all() {
        let chosen = Captures::read(r#"{"*": "CONTENT", "pay": "DIGEST"}"#).unwrap();
        assert_eq!((chosen.of("pay"), chosen.of("echo")), (Capture::Digest, Capture::Content));
        assert_eq!(Captures::default().of("pay"), Capture::Summary);
        for bad in ["CONTENT", r#"{"pay": "ALL"}"#, r#"{"pay*": "DIGEST"}"#, r#"{"pay@1.0.0": "DIGEST"}"#] {
            assert!(Captures::read(bad).is_none(), "{bad}");
        }
    }
}
