//! How a value was written in a file, so that a file that is written back keeps its bytes.
//!
//! A tool returns a JSON file as JSON inside a JSON string, and the detector decodes both levels. `"Ren\u00e9"` and `"René"` are then one
//! value, but the file must get back what it had. The same holds for `ada%40example.org` in a URL, and `O''Neil` in SQL.
//! A spelling is put back only into the kind of place that it came from.
//!
//! The detector also gives a value plain spaces, hyphens and digits. Those aren't escapes, so every place gets the ones that were read.

mod mail;
mod numbers;

use std::ops::Range;

use aesp_detect::{Finding, Outer, Place, Slot, escaped, exact_value, is_spelling};
use serde::{Deserialize, Serialize};

pub(crate) use self::{mail::Mail, numbers::quote_for_number};
use crate::Restored;

/// How far before a token the name of its member may end.
const LOOK_BACK_BYTES: usize = 1_024;
/// The properties of a vCard that show the format in a single line.
const CARD_PROPERTIES: [&str; 4] = ["ADR", "LABEL", "N", "FN"];
const QUOTE: &str = "\\\"";

/// A value with the escapes that it had in the tool's text.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Spelling {
    pub(crate) text: String,
    encoding: Encoding,
    /// The name of the slot that it stood in, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    slot: Option<String>,
    /// Whether it was a number, whose token got quotes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_number: bool,
    /// How far its first line was indented, if it had several in a block.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    indent: Option<usize>,
    /// The value with the characters that were read, if the token's value is their plain spelling.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) exact: Option<String>,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Encoding {
    /// JSON's escapes, inside this many strings.
    Json { depth: u8 },
    /// Percent-encoding, or the escapes or typesetting of any other text.
    Percent,
}

impl Spelling {
    fn new(text: String, encoding: Encoding) -> Self {
        Self { text, encoding, slot: None, is_number: false, indent: None, exact: None }
    }

    /// Returns the span of a number's token with its quotes, if it is a whole string in JSON, in a piece of it, or in Python's `repr`.
    pub(crate) fn quoted_number(&self, raw: &[u8], token: &Finding) -> Option<Range<usize>> {
        if !self.is_number || token.place != Place::Text {
            return None;
        }
        if let Some(span) = numbers::in_single_quotes(raw, token) {
            return Some(span);
        }
        let quote = escaped("\"", token.depth.saturating_sub(1).max(1));
        let before = raw[..token.span.start].strip_suffix(quote.as_bytes())?;
        let is_value = match before.trim_ascii_end().strip_suffix(b":") {
            Some(name) => name.trim_ascii_end().ends_with(quote.as_bytes()),
            None if token.depth > 1 => !before.ends_with(b"\\"),
            None => numbers::is_item(before, raw.get(token.span.end + quote.len()..)?),
        };
        let is_closed = raw[token.span.end..].starts_with(quote.as_bytes());
        (is_value && is_closed).then(|| before.len()..token.span.end + quote.len())
    }

    /// Returns how a finding was written, if that differs from its value or from how its slot would get that.
    pub(crate) fn of(raw: &[u8], finding: &Finding, slot: Option<Slot>) -> Option<Self> {
        if finding.place == Place::Number || quote_for_number(raw, finding).is_some() {
            return Some(Self { is_number: true, ..Self::new(finding.value.clone(), Encoding::Percent) });
        }
        let spelling =
            Self::with_escapes(raw, finding).or_else(|| Self::without_escapes(raw, finding, slot?))?;
        let exact = exact_in(raw, finding, slot);
        // Without escapes, it has one token in all places.
        let needs_no_slot = exact.as_ref() == Some(&spelling.text)
            && slot.is_none_or(|slot| slot.write(&spelling.text) == exact);
        let slot = if needs_no_slot { Some(Slot::Plain) } else { slot };
        let indent = match slot {
            Some(Slot::Block(indent)) if finding.value.contains('\n') => Some(indent),
            _ => None,
        };
        Some(Self { slot: slot.map(|slot| slot.name().to_owned()), indent, exact, ..spelling })
    }

    /// Returns the length of its texts.
    pub(crate) fn bytes(&self) -> usize {
        self.text.len() + self.exact.as_ref().map_or(0, String::len)
    }

    /// A file may lack escapes that the Host would add, as a password with `@` in a URL does.
    fn without_escapes(raw: &[u8], finding: &Finding, slot: Slot) -> Option<Self> {
        if slot == Slot::Plain || slot.write(&finding.value).as_ref() == Some(&finding.value) {
            return None;
        }
        let text = text_of(raw, finding)?;
        (text == finding.value).then_some(Self::new(text, Encoding::Percent))
    }

    fn with_escapes(raw: &[u8], finding: &Finding) -> Option<Self> {
        let written = std::str::from_utf8(&raw[finding.span.clone()]).ok()?;
        if written == finding.value {
            return None;
        }
        let decoded = text_of(raw, finding)?;
        if decoded != finding.value && !is_spelling(finding, &decoded) {
            // It is the part of a value that one chunk of a stream has.
            return None;
        }
        let text = unescaped(written)?;
        // In a piece of JSON, which is read as plain text, the text still has its escapes.
        let is_undecoded = text.contains('\\') && has_member_name(&raw[..finding.span.start]);
        if decoded != finding.value && text == decoded && !is_undecoded {
            return Some(Self::new(text, Encoding::Percent));
        }
        let encoding = Encoding::Json { depth: finding.depth };
        (text != finding.value || is_undecoded).then_some(Self::new(text, encoding))
    }

    /// Returns the name of the one kind of slot that it suits, unless that is plain text.
    pub(crate) fn own_slot(&self) -> Option<&str> {
        let name = self.slot.as_deref().filter(|name| *name != Slot::Plain.name())?;
        match self.encoding {
            Encoding::Json { depth } if depth > 1 || name == Slot::DoubleQuoted.name() => None,
            _ => Some(name),
        }
    }

    /// Returns whether a token stands in the kind of place that the value stood in.
    pub(crate) fn suits(&self, slot: Slot, token: &Finding, value: &str) -> bool {
        if let Some(indent) = self.indent {
            return slot == Slot::Block(indent);
        }
        if slot == Slot::SqlPiece && self.is_from_single_quotes_of_sql() {
            return true;
        }
        // An edit of a dump may have only a row, which doesn't show that it is SQL.
        if slot == Slot::Nested && self.slot.as_deref() == Some(Slot::JsonIn(Outer::Sql).name()) {
            return true;
        }
        if self.slot.as_deref().is_none_or(|name| name == slot.name()) {
            return true;
        }
        let levels = match (slot, token.depth) {
            (Slot::Plain, 2..) => token.depth - 1,
            (Slot::DoubleQuoted, 1) => 1,
            (Slot::JsonIn(Outer::DoubleQuotes) | Slot::Nested, 1) if !value.contains('\'') => 2,
            _ => return false,
        };
        matches!(self.encoding, Encoding::Json { .. }) && self.has_only_escapes_of_json(levels, value)
    }

    /// Returns whether no escape remains after so many strings of JSON. JSON in a cell also has the cell's.
    fn has_only_escapes_of_json(&self, levels: u8, value: &str) -> bool {
        const SIGNS: [char; 4] = ['\\', '\'', '"', ';'];
        let decoded = (0..levels).try_fold(self.text.clone(), |text, _| unescaped(&text));
        decoded.is_some_and(|text| text.matches(SIGNS).eq(value.matches(SIGNS)))
    }

    /// Returns whether the value came from a vCard, and its token stands in a line of one, as in an edit.
    pub(crate) fn suits_card_line(&self, raw: &[u8], token: &Finding) -> bool {
        self.slot.as_deref() == Some(Slot::Card.name()) && is_in_card_line(&raw[..token.span.start])
    }

    /// The stored name of a string of SQL doesn't say which its quotes were, but its escapes do.
    fn is_from_single_quotes_of_sql(&self) -> bool {
        let rest = self.text.replace("\\\\", "").replace("\\'", "").replace("''", "");
        let has_other_quotes = rest.contains('\'') || rest.contains("\"\"") || rest.contains("``");
        self.slot.as_deref() == Some(Slot::SqlString('\'').name()) && !has_other_quotes
    }

    /// Returns the text to put in place of a token, if the token stands as the value did: in a whole file, or in a piece of one.
    pub(crate) fn at(&self, raw: &[u8], token: &Finding) -> Option<String> {
        match self.encoding {
            Encoding::Json { depth } => {
                let is_in_piece = token.depth == 1 && has_member_name(&raw[..token.span.start]);
                (depth == 1 || token.depth == depth || is_in_piece).then(|| escaped(&self.text, 1))
            }
            Encoding::Percent => {
                let is_whole_argument = token.start == 0 && raw.get(token.span.end) == Some(&b'"');
                (!is_whole_argument).then(|| escaped(&self.text, token.depth))
            }
        }
    }
}

/// Returns a token's value without the indentation that its later lines had in their block.
pub(crate) fn unindented(restored: &Restored, slot: Slot, token: &Finding) -> String {
    let value = restored.exact_value();
    let known = restored.spelling.as_ref().and_then(|spelling| spelling.indent);
    let indent = match (slot, known) {
        // An edit of the block may begin at the token.
        (Slot::Plain | Slot::Edit, _) if token.depth <= 1 => return value.to_owned(),
        // A value from a stream has no known place, and most likely returns to its own.
        (_, Some(indent)) | (Slot::Block(indent), None) => indent,
        _ => return value.to_owned(),
    };
    let margin = " ".repeat(indent);
    let is_indented = value.lines().skip(1).all(|line| line.trim().is_empty() || line.starts_with(&margin));
    if is_indented { value.replace(&format!("\n{margin}"), "\n") } else { value.to_owned() }
}

/// Returns the last line of a JSON string's text, with its escapes.
fn last_line(before: &[u8]) -> String {
    let before = String::from_utf8_lossy(&before[before.len().saturating_sub(LOOK_BACK_BYTES)..]);
    let line = before.rsplit("\\n").next().unwrap_or_default();
    let opening = line.rmatch_indices('"').find(|(at, _)| !line[..*at].ends_with('\\'));
    line[opening.map_or(0, |(at, _)| at + 1)..].to_owned()
}

/// Returns whether a token stands in a comment, a heading or a mail's subject, which a line break would end.
pub(crate) fn is_in_single_line(raw: &[u8], token: &Finding) -> bool {
    let line = last_line(&raw[..token.span.start]);
    let line = line.trim_start_matches("\\t").trim_start();
    token.depth == 1 && ["# ", "// ", "-- ", "Subject: "].iter().any(|mark| line.starts_with(mark))
}

/// Returns whether the last line of a JSON string's text begins like `ADR;TYPE=home:` or `item1.ADR:`.
fn is_in_card_line(before: &[u8]) -> bool {
    let line = last_line(before);
    let line = line.rsplit('"').next().unwrap_or_default();
    let Some((head, value)) = line.split_once(':') else { return false };
    let grouped = head.split(';').next().unwrap_or_default();
    let property = grouped.rsplit('.').next().unwrap_or_default();
    CARD_PROPERTIES.contains(&property) && !value.starts_with(' ')
}

/// Returns a finding's value with the characters that were read, if they differ from it.
fn exact_in(raw: &[u8], finding: &Finding, slot: Option<Slot>) -> Option<String> {
    let is_data = match slot {
        Some(Slot::Cell(_)) => true,
        Some(
            Slot::Plain
            | Slot::QuotedCell(_)
            | Slot::SqlString(_)
            | Slot::SqlPiece
            | Slot::SingleQuoted
            | Slot::QuotedSetting
            | Slot::DoubleQuoted,
        ) => fills_quotes(raw, finding),
        _ => false,
    };
    exact_value(finding, &text_of(raw, finding)?, is_data)
}

fn fills_quotes(raw: &[u8], finding: &Finding) -> bool {
    let before = raw[..finding.span.start].last();
    let after = raw[finding.span.end..].iter().find(|byte| **byte != b'\\');
    matches!(before, Some(b'"' | b'\'')) && before == after
}

/// Returns a finding's text without the escapes of the JSON strings around it.
fn text_of(raw: &[u8], finding: &Finding) -> Option<String> {
    let written = std::str::from_utf8(&raw[finding.span.clone()]).ok()?;
    (0..finding.depth).try_fold(written.to_owned(), |text, _| unescaped(&text))
}

fn unescaped(text: &str) -> Option<String> {
    serde_json::from_str(&format!("\"{text}\"")).ok()
}

/// Returns whether the end of a JSON string's text has a member's name, as in `"name": "Dr. `.
fn has_member_name(before: &[u8]) -> bool {
    let before = String::from_utf8_lossy(&before[before.len().saturating_sub(LOOK_BACK_BYTES)..]);
    let mut after_quotes = before.rsplit(QUOTE).peekable();
    while let Some(text) = after_quotes.next() {
        if after_quotes.peek().is_some() && text.trim_start().starts_with(':') {
            return true;
        }
        // A quote without a backslash began the string.
        if text.contains('"') {
            return false;
        }
    }
    false
}
