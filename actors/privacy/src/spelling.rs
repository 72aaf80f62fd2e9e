//! How a value was written in a JSON file, so that a file that is written back keeps its bytes.
//!
//! A tool returns such a file as JSON inside a JSON string, and the detector decodes both levels. `"Ren\u00e9"` and `"René"` are then one
//! value, but the file must get back what it had.

use aesp_detect::Finding;
use serde::{Deserialize, Serialize};

use crate::mask::escaped;

/// How far before a token the name of its member may end.
const LOOK_BACK_BYTES: usize = 1_024;
const QUOTE: &str = "\\\"";

/// A value with the escapes that it had in the tool's text.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Spelling {
    pub(crate) text: String,
    /// How many JSON strings enclosed it.
    depth: u8,
}

impl Spelling {
    /// Returns how a finding was written, if that differs from its value.
    pub(crate) fn of(raw: &[u8], finding: &Finding) -> Option<Self> {
        if finding.depth < 2 {
            return None;
        }
        let text = unescaped(std::str::from_utf8(&raw[finding.span.clone()]).ok()?)?;
        if text == finding.value {
            return None;
        }
        // A stream's chunk may have only a part of the value.
        let value = (1..finding.depth).try_fold(text.clone(), |text, _| unescaped(&text))?;
        (value == finding.value).then_some(Self { text, depth: finding.depth })
    }

    /// Returns the text to put in place of a token, if the token stands in JSON as the value did: in a whole file, or in a piece of one.
    pub(crate) fn at(&self, raw: &[u8], token: &Finding) -> Option<String> {
        let is_in_piece = token.depth == 1 && follows_member_name(&raw[..token.span.start]);
        (token.depth == self.depth || is_in_piece).then(|| escaped(&self.text, 1))
    }
}

fn unescaped(text: &str) -> Option<String> {
    serde_json::from_str(&format!("\"{text}\"")).ok()
}

/// Tells whether the text of a JSON string ends inside a member's value, as in `"name": "Dr. `.
fn follows_member_name(before: &[u8]) -> bool {
    let before = String::from_utf8_lossy(&before[before.len().saturating_sub(LOOK_BACK_BYTES)..]);
    let Some((head, value)) = before.rsplit_once(QUOTE) else { return false };
    let name = head.trim_end().strip_suffix(':');
    !value.contains('"') && name.is_some_and(|name| name.trim_end().ends_with(QUOTE))
}
