//! Finds private keys and credentials of known formats, and distinguishes them from placeholders in documentation.

use std::sync::LazyLock;

use aesp_decode::words::{is_base64, is_letter_at, run_end, run_start};
use memchr::memmem;
use regex::bytes::Regex;

use crate::{
    hit::Basis,
    masks::is_masked,
    rule::{Rule, ascii},
    text::Scan,
};

/// What documentation writes in place of the random part.
const PLACEHOLDER_WORDS: [&str; 9] =
    ["example", "sample", "placeholder", "redacted", "dummy", "token", "secret", "your", "fake"];
/// So many equal or consecutive characters (`xxxxxx`, `123456`) were typed by someone.
const TYPED_RUN: usize = 6;
/// Presigned URLs name the id of their key in these parameters. They are made to be passed on, and the id opens nothing.
const PRESIGNED: [&[u8]; 4] = [b"credential=", b"credential%3d", b"accesskeyid=", b"accesskeyid%3d"];
/// A match with so much base64 beside it is part of an encoded file.
const ENCODED_BYTES: usize = 100;

/// The base64 of the shortest private key, Ed25519 in PKCS #8.
const KEY_CHARACTERS: usize = 64;
/// An example that ends in an ellipsis often shows the first lines, which are the key's type and public half.
const ELIDED_KEY_CHARACTERS: usize = 256;
/// How far after its label a key's body begins at most, behind PEM headers.
pub(crate) const BODY_OFFSET: usize = 200;
/// How long a line of a key's body is at least, but for the last.
pub(crate) const KEY_LINE_BYTES: usize = 40;
/// What follows an encoded label before the body does: the rest of its dashes, and a line break.
const ENCODED_DASHES: usize = 8;
/// So much base64 after an encoded label has the beginning of a body.
const ENCODED_BODY_CHARACTERS: usize = 16;
/// The widths at which programs wrap base64.
const WRAPPED_WIDTHS: [usize; 4] = [60, 64, 72, 76];
/// How much of a header's name may precede its last word, as `Proxy-` does.
const HEADER_NAME_BYTES: usize = 32;

static KEY_LINE: LazyLock<Regex> = LazyLock::new(|| ascii(&format!("[A-Za-z0-9+/]{{{KEY_LINE_BYTES},}}=*")));
static KEY_END: LazyLock<Regex> = LazyLock::new(|| ascii("^-----END [A-Z0-9 ]{0,40}-----"));
static LAST_LINE: LazyLock<Regex> = LazyLock::new(|| ascii(r"^(?:\r?\n|\\n)[A-Za-z0-9+/=]+"));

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

    /// Looks at the value of the HTTP header whose name lies between `start` and `after`. Returns the value's end.
    fn header(&mut self, rule: &'d Rule, start: usize, after: usize) -> usize {
        let name = run_start(self.bytes, start, HEADER_NAME_BYTES, |byte| {
            byte.is_ascii_alphabetic() || byte == b'-'
        });
        let quote = self.bytes[..name].last().copied().filter(|byte| b"\"'`".contains(byte));
        let end =
            run_end(self.bytes, after, |byte| !matches!(byte, b'\r' | b'\n' | b'\\') && Some(byte) != quote);
        self.value(rule, after, end, Basis::Surroundings);
        end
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

/// Returns where base64 ends, with its further lines and its padding.
fn encoded_end(text: &[u8], start: usize) -> usize {
    let mut line = start..run_end(text, start, is_base64);
    let width = line.len();
    while WRAPPED_WIDTHS.contains(&width)
        && line.len() == width
        && matches!(text.get(line.end), Some(b'\r' | b'\n'))
    {
        let next = run_end(text, line.end, |byte| byte.is_ascii_whitespace());
        let end = run_end(text, next, is_base64);
        if end == next || matches!(text.get(end), Some(b':' | b' ' | b'-' | b'_')) {
            break;
        }
        line = next..end;
    }
    run_end(text, line.end, |byte| byte == b'=')
}

fn is_mixed(text: &[u8]) -> bool {
    text.iter().any(u8::is_ascii_uppercase) && text.iter().any(u8::is_ascii_lowercase)
}

/// Returns the length of a PEM block after its label. Anything may stand between its lines: quotes, line numbers, the signs of a diff.
fn key_length(rest: &[u8]) -> Option<usize> {
    let body = &rest[..memmem::find(rest, b"-----").unwrap_or(rest.len())];
    let is_random = |line: &[u8]| is_mixed(line) && line.iter().any(u8::is_ascii_digit);
    let mut end = 0;
    let mut characters = 0;
    for line in KEY_LINE.find_iter(body) {
        if line.start() > end + BODY_OFFSET {
            break;
        }
        end = line.end();
        characters += if is_random(line.as_bytes()) { line.len() } else { 0 };
    }
    let shown = &body[..body.len().min(end + BODY_OFFSET)];
    let is_elided = ["...", "…"].iter().any(|ellipsis| memmem::find(shown, ellipsis.as_bytes()).is_some());
    if characters < if is_elided { ELIDED_KEY_CHARACTERS } else { KEY_CHARACTERS } {
        return None;
    }
    Some(match KEY_END.find(&rest[shown.len()..]) {
        Some(label) => shown.len() + label.end(),
        None => end + LAST_LINE.find(&body[end..]).map_or(0, |line| line.end()),
    })
}

/// Returns where the last lines of a key begin, if a text ends with them and lacks the key's first label.
fn key_tail(before: &[u8]) -> Option<usize> {
    let start = memmem::rfind(before, b"-----").unwrap_or(0);
    if before[..start].ends_with(b"PRIVATE KEY") || before[..start].ends_with(b"KEY BLOCK") {
        return None;
    }
    let lines = Vec::from_iter(KEY_LINE.find_iter(&before[start..]));
    let mut first = before.len();
    for line in lines.iter().rev() {
        if start + line.end() + BODY_OFFSET < first || !is_mixed(line.as_bytes()) {
            break;
        }
        first = start + line.start();
    }
    (first < before.len()).then_some(first)
}

fn is_placeholder(random: &[u8]) -> bool {
    let lower = random.to_ascii_lowercase();
    let steps_by = |run: &[u8], step: u8| run.windows(2).all(|pair| pair[1].wrapping_sub(pair[0]) == step);
    // A word in mixed case is there by chance.
    let is_typed =
        |word: &[u8]| word[1..].iter().all(u8::is_ascii_lowercase) || word.iter().all(u8::is_ascii_uppercase);
    let has = |word: &&str| memmem::find_iter(&lower, word).any(|at| is_typed(&random[at..at + word.len()]));
    PLACEHOLDER_WORDS.iter().any(has)
        || lower.windows(TYPED_RUN).any(|run| steps_by(run, 0) || steps_by(run, 1))
}

fn is_in_encoded_file(text: &[u8], start: usize, end: usize) -> bool {
    let sides = [text.get(start.wrapping_sub(ENCODED_BYTES)..start), text.get(end..end + ENCODED_BYTES)];
    let is_encoded = |part: &[u8]| part.iter().copied().all(is_base64);
    is_encoded(&text[start..end]) && sides.into_iter().flatten().any(is_encoded)
}

/// An AWS key id is only capitals and digits, so it also takes its surroundings to recognise one.
fn is_aws_key(text: &[u8], start: usize, end: usize) -> bool {
    let before = text[start.saturating_sub(16)..start].to_ascii_lowercase();
    // ASIAPACIFICSALES2024 is a word. Real ids are base32, which has neither 0, 1, 8 nor 9.
    let mut digits = text[start..end].iter().filter(|byte| byte.is_ascii_digit()).peekable();
    let is_word = text[start..].starts_with(b"ASIA")
        && (digits.peek().is_none() || digits.any(|digit| b"0189".contains(digit)));
    !is_word && !PRESIGNED.iter().any(|parameter| before.ends_with(parameter))
}
