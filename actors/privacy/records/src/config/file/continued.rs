//! The values that begin below their key, or go on in further lines.

use aesp_record_model::{Form, Value, words::is_among};

use super::{Reader, section};
use crate::config::{
    boundaries,
    entries::Context,
    heads::{Head, Sign},
    lines::{Kind, Line},
    markup, sentences,
};

/// A line of this length may have been folded by the program that wrote it.
const FOLDED_BYTES: usize = 72;
/// As in ZIP+4. A line with more has a phone number.
const MAX_LOCALITY_DIGITS: usize = 9;
/// The first words of lines of code and prompts that end in a colon.
const NOT_LABELS: [&str; 11] =
    ["if", "elif", "for", "while", "with", "class", "case", "def", "enter", "type", "retype"];

impl<'t> Reader<'t, '_> {
    /// Returns the next line, if it is only text.
    fn text_below(&self) -> Option<Line> {
        self.lines.clone().next().filter(|next| self.is_text(next))
    }

    fn is_text(&self, next: &Line) -> bool {
        let is_text =
            next.kind == Kind::Content && !next.is_item && !next.begins_file && !self.is_entry(next);
        let written = &self.input.text[next.content..next.end];
        let is_heading = section(written).is_some()
            || (self.numbered.is_some() && boundaries::numbered_heading(written) == self.numbered);
        is_text && !is_heading
    }

    /// Returns the value on the line below its key.
    pub(super) fn value_below(&mut self, line: &Line, head: &Head<'t>) -> Option<Value<'static>> {
        let first_word = head.key.split_once(' ').map_or("", |(word, _)| word);
        let is_label = head.key.split(' ').count() <= 4 && !is_among(&NOT_LABELS, first_word);
        if !is_label || !(head.is_known(self.input) || self.blocks.may_be_in_secret()) {
            return None;
        }
        let mut below = self.lines.clone();
        let is_inner_comment = |next: &Line| next.kind == Kind::Comment && next.indent > line.column();
        let next = below.find(|next| !is_inner_comment(next)).filter(|next| self.is_text(next))?;
        let is_indented = next.indent > line.column();
        if next.indent < line.indent || (head.sign != Sign::Colon && !is_indented) {
            return None;
        }
        while let Some(comment) = self.lines.next().filter(is_inner_comment) {
            self.scan(comment.start..comment.end);
        }
        let head = Head { value: next.content, sign: Sign::Colon, ..*head };
        let context = if is_indented { Context::Block } else { Context::Alone };
        let value = self.scalar(self.input.part(next.content..next.end), &head, context)?;
        Some(self.continued(&next, &head, value))
    }

    /// Extends a value over the lines that continue it.
    pub(super) fn continued(
        &mut self,
        first: &Line,
        head: &Head<'t>,
        mut value: Value<'static>,
    ) -> Value<'static> {
        let text = self.input.text;
        let column = value.span.start.saturating_sub(first.start);
        let mut last = *first;
        let is_bare =
            text.get(value.span.end..first.end).is_some_and(|rest| matches!(rest, "" | "," | " \\"));
        let is_street = is_street(head.key, &text[value.span.clone()]);
        while is_bare && let Some(next) = self.text_below() {
            let is_long = last.end - last.start >= FOLDED_BYTES;
            let is_folded = next.indent > first.column() && (is_long || next.indent == column);
            let is_aligned = column > 0 && column == first.indent && next.indent == column;
            let is_escaped = text[..last.end].ends_with('\\')
                && head.key.contains(char::is_lowercase)
                && head.sign != Sign::Colon;
            let is_address = is_street && (is_aligned || is_locality(&text[next.content..next.end]));
            let is_deeper = next.indent > first.column() || (is_aligned && !is_plural(head.key));
            let is_plain = is_deeper
                && (self.continues_plain_scalar(head, first, &next)
                    || self.continues_setting(head, is_street, &next));
            if !is_folded && !is_escaped && !is_address && !is_plain {
                break;
            }
            self.lines.next();
            self.scan(next.content..next.end);
            value = Value { span: value.span.start..next.end, form: Form::Data, ..value };
            last = next;
        }
        value
    }

    /// Returns whether a line continues a value as in YAML, and isn't a remark or code below a label.
    fn continues_plain_scalar(&self, head: &Head<'t>, first: &Line, next: &Line) -> bool {
        let is_yaml = head.key.starts_with(char::is_lowercase) || next.indent == first.column() + 2;
        let is_text = self.input.vocabulary.is_free_text(head.key)
            || !self.input.text[next.content..next.end].contains(['(', '{', '}', ';', '=', '<']);
        head.sign == Sign::Colon && is_yaml && is_text && !head.key.contains(' ') && head.is_known(self.input)
    }

    /// Returns whether a deeper line continues a value as in INI. Outside a section, only a street goes on.
    fn continues_setting(&self, head: &Head<'t>, is_street: bool, next: &Line) -> bool {
        let is_setting = self.blocks.is_in_section() || (is_street && head.sign != Sign::Colon);
        is_setting
            && !self.input.text[next.content..next.end].contains(['{', '}', '=', '<'])
            && head.is_known(self.input)
    }
}

fn is_plural(key: &str) -> bool {
    key.ends_with('s') && !key.ends_with("ss")
}

/// Returns whether a value is the first line of a postal address, which people write on several.
fn is_street(key: &str, value: &str) -> bool {
    let is_address = ["address", "adresse", "street"].iter().any(|word| markup::ends_with(key, word));
    is_address && value.contains(' ') && value.contains(|sign: char| sign.is_ascii_digit())
}

/// Returns whether a line is like `Leeds LS1 4AP` or `Flat 3`.
fn is_locality(line: &str) -> bool {
    let has_words = line.contains(' ') && line.contains(char::is_uppercase) && !sentences::is_sentence(line);
    line.len() <= 48
        && has_words
        && (1..=MAX_LOCALITY_DIGITS).contains(&line.bytes().filter(u8::is_ascii_digit).count())
        && !line.contains(['@', '+', ':', '='])
}
