//! One line of a snapshot: `- role "name" [attribute]: text`.

use std::ops::Range;

use aesp_record_model::{Escapes, Form, Value};

pub(super) struct Node<'t> {
    pub(super) span: Range<usize>,
    pub(super) indent: usize,
    pub(super) role: &'t str,
    pub(super) name: Option<Value<'t>>,
    pub(super) text: Option<Value<'t>>,
}

impl<'t> Node<'t> {
    /// Reads the line that begins at the offset `start`.
    pub(super) fn read(line: &'t str, start: usize) -> Option<Self> {
        let line = line.trim_ascii_end();
        let end = start + line.len();
        let item = line.trim_ascii_start();
        let head = item.strip_prefix("- ")?;
        // YAML needs quotes around a name that has a colon.
        let head = head.strip_prefix('\'').unwrap_or(head);
        let mut rest = head.trim_start_matches(|letter: char| letter.is_ascii_lowercase());
        let role = &head[..head.len() - rest.len()];
        let name = rest.strip_prefix(' ').and_then(|rest| quoted(rest, end));
        if let Some(name) = &name {
            rest = &line[name.span.end + 1 - start..];
        }
        if role.is_empty() || !(rest.is_empty() || rest.starts_with([':', '\'']) || rest.starts_with(" [")) {
            return None;
        }
        let bare = |text: &str| value(end - text.len()..end, Escapes::None);
        let text = rest.split_once(": ").map(|(_, text)| quoted(text, end).unwrap_or_else(|| bare(text)));
        Some(Self { span: end - item.len()..end, indent: line.len() - item.len(), role, name, text })
    }

    pub(super) fn is_field(&self) -> bool {
        matches!(self.role, "textbox" | "searchbox" | "combobox" | "spinbutton")
    }

    /// Returns what a reader of the page sees.
    pub(super) fn content(&self) -> Option<&Value<'t>> {
        match self.role {
            "button" | "checkbox" | "img" => None,
            _ if self.is_field() => self.text.as_ref(),
            _ => self.text.as_ref().or(self.name.as_ref()),
        }
    }
}

/// Returns the string in double quotes at the beginning of a text that ends at the offset `end`.
fn quoted(text: &str, end: usize) -> Option<Value<'static>> {
    let inside = text.strip_prefix('"')?;
    let mut is_escaped = false;
    let length = inside.bytes().position(|byte| {
        let closes = byte == b'"' && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
        closes
    })?;
    let start = end - inside.len();
    Some(value(start..start + length, Escapes::Backslash))
}

fn value(span: Range<usize>, escapes: Escapes) -> Value<'static> {
    Value { key: None, span, form: Form::Data, escapes }
}
