//! One property of a card or calendar, which may be folded over several lines.

use std::{iter::Peekable, ops::Range};

use aesp_record_model::{Encoding, Escapes, bytes::run_end, words::is_among};

use crate::lines::{Line, Lines, trimmed};

const MAX_NAME_BYTES: usize = 48;

/// Returns the name that a line begins with, without its group: `TEL` of `item1.TEL;TYPE=cell:…`.
pub(super) fn name(line: &str) -> Option<&str> {
    let head = &line.as_bytes()[..line.len().min(MAX_NAME_BYTES)];
    let end = run_end(head, 0, |byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'.'));
    if !matches!(head.get(end), Some(b':' | b';')) {
        return None;
    }
    line[..end].rsplit('.').next()
}

/// Where the part of a property on one line begins.
struct Fold {
    unfolded: usize,
    source: usize,
}

/// Its methods take and return ranges of the unfolded property, which [`Property::source`] translates.
pub(super) struct Property {
    unfolded: String,
    folds: Vec<Fold>,
    parameters: Vec<Range<usize>>,
    value_start: usize,
    /// Its lines in the text.
    pub(super) span: Range<usize>,
    is_quoted_printable: bool,
}

impl Property {
    /// Reads the property that begins with a line, and takes the lines that continue it.
    pub(super) fn unfold(text: &str, first: &Line, lines: &mut Peekable<Lines<'_>>) -> Self {
        let mut span = first.content.clone();
        let mut unfolded = String::from(&text[span.clone()]);
        let mut folds = vec![Fold { unfolded: 0, source: span.start }];
        let head = unfolded.split(':').next().unwrap_or_default();
        let is_quoted_printable = head.to_ascii_uppercase().contains("QUOTED-PRINTABLE");
        while let Some(next) = lines.peek() {
            let start = if is_quoted_printable
                && unfolded.ends_with('=')
                && !name(&text[next.content.clone()]).is_some_and(|name| name.eq_ignore_ascii_case("END"))
            {
                unfolded.pop();
                next.content.start
            } else if continues(text, first, next) {
                next.start + first.margin_bytes() + 1
            } else {
                break;
            };
            // A soft line break alone on its line leaves a fold without content.
            folds.pop_if(|last| last.unfolded >= unfolded.len());
            folds.push(Fold { unfolded: unfolded.len(), source: start });
            span.end = next.content.end;
            unfolded.push_str(&text[start..span.end]);
            lines.next();
        }
        let mut property =
            Self { unfolded, folds, parameters: Vec::new(), value_start: 0, span, is_quoted_printable };
        property.split_head();
        property
    }

    /// Finds the parameters and the value. A property that is cut off before its colon has no value.
    fn split_head(&mut self) {
        let bytes = self.unfolded.as_bytes();
        let mut start = 0;
        let mut end = bytes.len();
        let mut is_quoted = false;
        for (at, byte) in bytes.iter().enumerate() {
            match byte {
                b'"' => is_quoted = !is_quoted,
                b';' if !is_quoted => {
                    self.parameters.push(start..at);
                    start = at + 1;
                }
                b':' if !is_quoted => {
                    end = at;
                    break;
                }
                _ => {}
            }
        }
        self.parameters.push(start..end);
        self.value_start = bytes.len().min(end + 1);
    }

    pub(super) fn text(&self, part: Range<usize>) -> &str {
        &self.unfolded[part]
    }

    pub(super) fn value(&self) -> Range<usize> {
        self.value_start..self.unfolded.trim_end().len().max(self.value_start)
    }

    /// Returns a parameter's value without its quotes.
    pub(super) fn parameter(&self, name: &str) -> Option<Range<usize>> {
        self.parameters.iter().find_map(|part| {
            let (key, value) = self.unfolded[part.clone()].split_once('=')?;
            let value = value.trim_start_matches(['"', '\'']);
            let start = part.end - value.len();
            key.eq_ignore_ascii_case(name).then(|| start..start + value.trim_end_matches(['"', '\'']).len())
        })
    }

    /// Splits the value at the semicolons that aren't escaped.
    pub(super) fn components(&self) -> Vec<Range<usize>> {
        let value = self.value();
        let mut components = Vec::new();
        let mut start = value.start;
        let mut is_escaped = false;
        for at in value.clone() {
            let byte = self.unfolded.as_bytes()[at];
            if byte == b';' && !is_escaped {
                components.push(start..at);
                start = at + 1;
            }
            is_escaped = byte == b'\\' && !is_escaped;
        }
        components.push(start..value.end);
        components
    }

    /// Returns how a value of this property is written.
    pub(super) fn escapes(&self, value: &str) -> Escapes {
        // The usual decoding leaves these a backslash, with which a name reads as code.
        let has_rare_escape = ["\\N", "\\:", "\\\\"].iter().any(|escape| value.contains(escape));
        let is_place = name(&self.unfolded).is_some_and(|name| is_among(&["ADR", "LABEL"], name));
        if self.is_quoted_printable && value.contains('=') {
            Escapes::Encoded(Encoding::QuotedPrintable)
        } else if value.contains(['\r', '\n']) || (has_rare_escape && !is_place) {
            Escapes::Encoded(Encoding::Folded)
        } else {
            Escapes::Backslash
        }
    }

    /// Returns where a part stands in the text, unless it is blank.
    pub(super) fn source(&self, part: Range<usize>) -> Option<Range<usize>> {
        let part = trimmed(&self.unfolded, part);
        if part.is_empty() {
            return None;
        }
        let source = |at: usize| {
            let fold = &self.folds[self.folds.partition_point(|fold| fold.unfolded <= at) - 1];
            fold.source + at - fold.unfolded
        };
        Some(source(part.start)..source(part.end - 1) + 1)
    }
}

/// Returns whether a line has one space or tab more in its margin than the property's first.
fn continues(text: &str, first: &Line, next: &Line) -> bool {
    let margin = first.margin_bytes();
    if next.margin_bytes() <= margin || !matches!(text.as_bytes()[next.start + margin], b' ' | b'\t') {
        return false;
    }
    // A card inside an element or a string is often indented from its second line on.
    let is_property = name(&text[next.content.clone()]).is_some_and(|name| name == name.to_ascii_uppercase());
    next.margin_bytes() == margin + 1 || !is_property
}
