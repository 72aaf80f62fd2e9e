//! Finds private keys and credentials of known formats.

use aesp_data_types::rule::Rule;
use aesp_decode::words::{is_base64, is_letter_at, run_end, run_start};
use aesp_values::{
    credentials::{is_aws_key, is_in_encoded_file, is_placeholder},
    masks::is_masked,
    private_keys::{KEY_CHARACTERS, encoded_end, is_mixed, key_length, key_tail},
};

use crate::{hit::Basis, text::Scan};

/// What follows an encoded label before the body does: the rest of its dashes, and a line break.
const ENCODED_DASHES: usize = 8;
/// So much base64 after an encoded label has the beginning of a body.
const ENCODED_BODY_CHARACTERS: usize = 16;
/// How much is read of a key without labels, so that time stays linear. One of 8,192 bits is shorter.
const BARE_KEY_BYTES: usize = 8_192;
/// How much of a header's name may precede its last word, as `Proxy-` does.
const HEADER_NAME_BYTES: usize = 32;
/// How much is read after a phrase such as `lives at`.
const PHRASE_BYTES: usize = 256;

impl<'d> Scan<'d, '_> {
    /// Tries a rule whose prefix lies between `start` and `after`. Returns the end of what was read.
    ///
    /// The pattern's group `v` is the finding and `r` its random part. They default to the match, and to what follows the prefix.
    pub(crate) fn credential(&mut self, rule: &'d Rule, start: usize, after: usize) -> usize {
        let bytes = self.bytes;
        if rule.row.parts.is_some() {
            return self.header(rule, start, after);
        }
        let rest = &self.bytes[start..];
        let Some(found) = rule.alone().find(rest) else {
            return run_end(bytes, after, |byte| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-'));
        };
        if rule.row.name == "PRIVATE_KEY" && rest.starts_with(b"IBA") {
            return self.bare_key(rule, start).unwrap_or(after);
        }
        if rule.row.name == "PRIVATE_KEY" && bytes[start] != b'-' {
            return self.encoded_key(rule, start, start + found.end());
        }
        if rest.starts_with(b"-----END ") {
            if let Some(from) = key_tail(&bytes[..start]) {
                self.push(from, start + found.end(), rule, rule.row.confidence, Basis::Form);
            }
            return start + found.end();
        }
        let groups = (rule.alone().captures_len() > 1).then(|| rule.alone().captures(rest)).flatten();
        let group = |name| groups.as_ref()?.name(name);
        let value = group("v").unwrap_or(found);
        let random =
            group("r").or(group("v")).map_or(&found.as_bytes()[after - start..], |part| part.as_bytes());
        let from = start + value.start();
        let to = start + value.end();
        let end = match rule.row.name {
            "PRIVATE_KEY" => key_length(&bytes[to..]).map(|length| to + length),
            "AWS_ACCESS_KEY" if !is_aws_key(bytes, from, to) => None,
            "IBAN_CODE" => self.text.get(from..to).filter(|value| (rule.row.check)(value)).map(|_| to),
            _ if is_letter_at(bytes, to) || is_placeholder(random) || is_in_encoded_file(bytes, from, to) => {
                None
            }
            _ => self
                .text
                .get(from..to)
                .filter(|value| (rule.row.check)(value) && !is_masked(value))
                .map(|_| to),
        };
        if let Some(end) = end {
            let basis = if from > start { Basis::Surroundings } else { Basis::Form };
            self.push(from, end, rule, rule.row.confidence, basis);
        }
        start + found.end()
    }

    /// Looks at the value of the HTTP header or phrase that lies between `start` and `after`. Returns the end of what was read.
    fn header(&mut self, rule: &'d Rule, start: usize, after: usize) -> usize {
        let name = run_start(self.bytes, start, HEADER_NAME_BYTES, |byte| {
            byte.is_ascii_alphabetic() || byte == b'-'
        });
        let quote = self.bytes[..name].last().copied().filter(|byte| b"\"'`".contains(byte));
        let is_secret = rule.data_type.is_secret();
        let limit =
            if is_secret { self.bytes.len() } else { self.text.floor_char_boundary(after + PHRASE_BYTES) };
        let is_in_value = |byte| !matches!(byte, b'\r' | b'\n' | b'\\') && Some(byte) != quote;
        let end = run_end(&self.bytes[..limit], after, is_in_value);
        self.value(rule, after, end, Basis::Surroundings);
        // A line of prose may have several addresses.
        if is_secret { end } else { after }
    }

    /// Looks at the body of a key without its label, whose version begins at an offset. Returns the end of what was read.
    fn bare_key(&mut self, rule: &'d Rule, version: usize) -> Option<usize> {
        let start =
            version.checked_sub("MIIEvQ".len()).filter(|start| self.bytes[*start..].starts_with(b"MII"))?;
        let body = &self.bytes[start..self.text.floor_char_boundary(start + BARE_KEY_BYTES)];
        let end = start + key_length(body)?;
        self.push(start, end, rule, rule.row.confidence, Basis::Form);
        Some(end)
    }

    /// Looks at the base64 around the encoded label of a PEM block, which lies between `start` and `after`. Returns its end.
    fn encoded_key(&mut self, rule: &'d Rule, start: usize, after: usize) -> usize {
        let from = run_start(self.bytes, start, start, is_base64);
        let end = encoded_end(self.bytes, from);
        let rest = &self.bytes[after..end];
        let has_body = rest.len() >= ENCODED_BODY_CHARACTERS && is_mixed(&rest[ENCODED_DASHES..]);
        // The label may be the one that ends the block.
        if has_body || start - from >= KEY_CHARACTERS {
            self.push(from, end, rule, rule.row.confidence, Basis::Form);
        }
        end
    }
}
