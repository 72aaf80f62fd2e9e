//! Recognises by their surroundings the numbers and words that only look like evidence: parts of identifiers, constants, dumps.

use aesp_data_types::{
    keys::Role,
    rule::{Rule, is_among},
};
use aesp_decode::words::run_start;
use aesp_values::{
    surroundings::{AROUND_BYTES, Surrounded},
    versions::is_version,
};

use crate::text::Scan;

/// A less confident form doesn't count as a part of a longer word.
const DISTINCT: f32 = 0.6;
/// Context words that programs also use as names.
#[rustfmt::skip]
const AMBIGUOUS_WORDS: [&str; 21] = [
    "cell", "call", "calling", "tel", "ring", "dial", "contact", "mobile", "sms", "card", "cc", "pan", "sin", "vin", "pps", "aba", "routing",
    "dea", "avs", "born", "acct",
];

impl Scan<'_, '_> {
    /// Returns whether a match of a rule's pattern `alone` is something else.
    pub(crate) fn is_lookalike(&self, rule: &Rule, start: usize, end: usize) -> bool {
        let number = Surrounded {
            before: &self.bytes[start.saturating_sub(AROUND_BYTES)..start],
            value: &self.bytes[start..end],
            after: &self.bytes[end..self.bytes.len().min(end + AROUND_BYTES)],
        };
        match rule.row.name {
            "IP_ADDRESS" => {
                let names_version = |word: &[u8]| self.rules.keys.read(word).role == Role::Version;
                number.is_network() || is_version(self.text, start, end, names_version)
            }
            _ if self.is_in_identifier(rule, &number) => true,
            "CREDIT_CARD" => number.is_constant() || number.is_in_dump(),
            "PHONE_NUMBER" => {
                number.is_operand()
                    || number.is_in_series()
                    || (rule.row.confidence < DISTINCT && number.is_in_dump())
            }
            _ => false,
        }
    }

    /// Returns whether a value is joined to a word that is no file's name: `order_4111111111111111`, but not `scan_536-90-4399.pdf`.
    fn is_in_identifier(&self, rule: &Rule, number: &Surrounded<'_>) -> bool {
        let Surrounded { before, value, after } = *number;
        let word_end = run_start(before, before.len(), 2, |byte| byte == b'_');
        let follows_word =
            word_end < before.len() && before[..word_end].last().is_some_and(u8::is_ascii_alphanumeric);
        let follows_hyphen = matches!(before, [.., last, b'-'] if last.is_ascii_alphanumeric());
        let precedes_word = matches!(after, [b'_', next, ..] if next.is_ascii_alphanumeric());
        if !(follows_word || follows_hyphen || precedes_word) || matches!(value[0], b'+' | b'(') {
            return false;
        }
        if rule.row.confidence < DISTINCT {
            return true;
        }
        if number.is_in_file_name() {
            // Photo services name their files by several long numbers.
            let digits_before =
                word_end - run_start(before, word_end, AROUND_BYTES, |byte| byte.is_ascii_digit());
            return number.is_digits() && digits_before > "20260115".len();
        }
        let has_groups = value.iter().filter(|byte| !byte.is_ascii_alphanumeric()).count() >= 2;
        let is_distinct = has_groups || (rule.row.confidence > DISTINCT && !number.is_digits());
        let is_serial = follows_word && self.rules.keys.read(&before[..word_end]).role == Role::Serial;
        let is_constant = follows_word && number.before.windows(8).any(|word| word == b"#define ");
        follows_hyphen || !is_distinct || is_serial || is_constant
    }

    /// Returns whether a context word is a name in source code: `row.cell`, `Cell::new`, `call(…)`.
    pub(crate) fn is_name_in_code(&self, start: usize, end: usize) -> bool {
        let is_member = match self.bytes[..start] {
            [.., last, b'.'] => last.is_ascii_lowercase() && self.bytes[start].is_ascii_lowercase(),
            [.., b':', b':'] | [.., b'-', b'>'] | [.., b'$' | b'&'] => true,
            _ => false,
        };
        let after = &self.bytes[end..];
        let is_used = matches!(
            after,
            [b'(', ..]
                | [b'.', b'a'..=b'z', b'a'..=b'z', b'a'..=b'z', ..]
                | [b':', b':', ..]
                | [b' ', b'=', b' ', b'0'..=b'9', ..]
        );
        let is_key = matches!(after, [b'=' | b'"' | b'\'', ..] | [b':', b' ', ..]);
        (is_used || (is_member && !is_key)) && is_among(&AMBIGUOUS_WORDS, &self.text[start..end])
    }
}
