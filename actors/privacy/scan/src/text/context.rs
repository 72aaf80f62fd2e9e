//! Finds the number that a context word speaks of.

use aesp_data_types::rule::Rule;
use aesp_decode::words::{run_end, run_start};

use super::{BY_CONTEXT, IDENTIFIER_BYTES, Scan};
use crate::hit::Basis;

/// How far after its context word a value begins at most.
const CONTEXT_BYTES: usize = 40;
/// What may emphasise that value.
const INLINE_TAGS: [&str; 7] = ["<b>", "<strong>", "<i>", "<em>", "<u>", "<code>", "<span>"];

impl<'d> Scan<'d, '_> {
    /// Looks for a rule's shape as the first number after a context word, or right before it: `555 0132 (mobile)`.
    pub(super) fn near(&mut self, rule: &'d Rule, start: usize, end: usize) {
        let bytes = self.bytes;
        // In a file's name the number follows an underscore: `passport_C01X0047.jpg`.
        let is_joined =
            matches!(bytes[end..], [b'_', b'0'..=b'9' | b'+', ..] | [b'_', b'A'..=b'Z', b'0'..=b'9', ..]);
        let end = end + usize::from(is_joined);
        let after = &bytes[end..bytes.len().min(end + CONTEXT_BYTES)];
        let digit = after.iter().position(u8::is_ascii_digit);
        if let Some(gap) = digit.map(|digit| &after[..digit]).filter(|gap| !leaves_phrase(gap)) {
            let window = &bytes[end..bytes.len().min(end + gap.len() + IDENTIFIER_BYTES)];
            let is_in_query = matches!(bytes[..start], [.., b'?' | b'&']) && after.starts_with(b"=");
            let ends_value = |byte| (is_joined && byte == b'_') || (is_in_query && byte == b' ');
            let window = &window[..run_end(window, 0, |byte| !ends_value(byte))];
            let found = rule.shape().find_iter(window).find(|found| found.end() > gap.len());
            if let Some(found) = found.filter(|found| found.start() <= gap.len())
                && let Some(to) = self.checked(rule, rule.shape(), end + found.start(), end + found.end())
                && !ends_row(bytes, start, end + found.start())
            {
                return self.push(end + found.start(), to, rule, BY_CONTEXT, Basis::Surroundings);
            }
        }
        let to = run_start(bytes, start, 2, |byte| matches!(byte, b' ' | b'(' | b'-'));
        let is_label =
            matches!(after.first(), None | Some(b')' | b',' | b'.' | b';' | b'\n' | b'\r' | b'\\'));
        if is_label && bytes[..to].last().is_some_and(u8::is_ascii_digit) {
            let from = to.saturating_sub(CONTEXT_BYTES);
            if let Some(found) = rule.shape().find_iter(&bytes[from..to]).last()
                && self.checked(rule, rule.shape(), from + found.start(), from + found.end()) == Some(to)
            {
                self.push(from + found.start(), to, rule, BY_CONTEXT, Basis::Surroundings);
            }
        }
    }
}

/// Returns whether the text between a context word and a number ends the word's phrase: `'phone': None, 'order': `.
fn leaves_phrase(gap: &[u8]) -> bool {
    let gap = INLINE_TAGS.iter().find_map(|tag| gap.strip_suffix(tag.as_bytes())).unwrap_or(gap);
    let has = |bytes: &[u8], signs: &[u8]| bytes.iter().any(|byte| signs.contains(byte));
    let last_sign = gap.iter().rposition(|byte| b":=\n".contains(byte));
    let before_sign = gap[..last_sign.unwrap_or(0)].trim_ascii_end();
    let before_sign = before_sign.strip_suffix(b":").unwrap_or(before_sign);
    has(before_sign, b":=,;&\n") || has(gap, b"|/{}[]<>$_\t") || gap.ends_with(b",")
}

/// Returns whether a context word is all of a row's last cell, and a value begins the next row. No reader takes a table without known keys.
fn ends_row(bytes: &[u8], word: usize, value: usize) -> bool {
    let is_in_word = |byte: u8| byte.is_ascii_alphabetic() || matches!(byte, b'_' | b'"');
    let [.., delimiter @ (b',' | b';' | b'\t')] = bytes[..run_start(bytes, word, CONTEXT_BYTES, is_in_word)]
    else {
        return false;
    };
    let after_word = run_end(&bytes[..value], word, |byte| is_in_word(byte) || byte == b'\r');
    let mut row = bytes[value..].iter().take(IDENTIFIER_BYTES).take_while(|byte| **byte != b'\n');
    bytes.get(after_word) == Some(&b'\n') && row.any(|byte| *byte == delimiter)
}
