//! A name with an address.

use std::ops::Range;

use aesp_record_model::{Container, Encoding, Escapes, words::is_particle_in_name};

use crate::{
    lines::{filled_lines, trimmed},
    writer::Writer,
};

/// Encoded words take several times the bytes of the name that they spell.
const MAX_NAME_BYTES: usize = 512;
/// The addresses of a function. Their names are mostly those of products and companies.
#[rustfmt::skip]
const ROLES: [&str; 18] = [
    "noreply", "no-reply", "donotreply", "do-not-reply", "notifications", "info", "support", "help", "hello", "contact", "news",
    "newsletter", "billing", "security", "alerts", "team", "root", "mailer-daemon",
];

pub(super) struct Mailbox {
    pub(super) span: Range<usize>,
    pub(super) name: Option<Range<usize>>,
    /// It is empty if the address was cut off.
    pub(super) address: Option<Range<usize>>,
}

impl Mailbox {
    pub(super) fn write(&self, writer: &mut Writer<'_, '_>) {
        let text = writer.text;
        let address = self.address.clone().unwrap_or_default();
        writer.open(None, Container::Record, self.span.start);
        if let Some(name) = self.name.clone()
            && !names_function(&text[name.clone()], &text[address.clone()])
        {
            for line in filled_lines(text, name) {
                let escapes = if is_encoded(&text[line.clone()]) {
                    Escapes::Encoded(Encoding::Words)
                } else {
                    Escapes::Backslash
                };
                writer.field("full_name", line, escapes);
            }
        }
        writer.field("email", address, Escapes::None);
        writer.close(self.span.end);
    }
}

fn names_function(name: &str, address: &str) -> bool {
    let local = address.split('@').next().unwrap_or_default();
    let is_one_word = !name.contains(' ') && !is_encoded(name);
    ROLES.iter().any(|role| role.eq_ignore_ascii_case(local))
        && (is_one_word || name.split(' ').any(|word| word.eq_ignore_ascii_case(local)))
}

fn is_encoded(name: &str) -> bool {
    name.split_once("=?").is_some_and(|(_, rest)| rest.contains('?'))
}

/// Returns whether a word begins with a capital, or a letter of a script without case.
pub(super) fn is_capitalised(word: &str) -> bool {
    word.starts_with(|first: char| first.is_alphabetic() && !first.is_lowercase())
}

pub(super) fn is_address_byte(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'_' | b'-' | b'+' | b'%' | b'=' | 0x80..)
}

/// Returns the name in a display name: without quotes, a department in brackets, or the list that it came through.
pub(super) fn display_name(text: &str, range: Range<usize>) -> Option<Range<usize>> {
    let is_padding = |sign: char| sign.is_whitespace() || matches!(sign, '"' | '\'' | '\\' | '*');
    let whole = text[range.clone()].trim_start_matches(is_padding);
    let start = range.end - whole.len();
    let mut name = whole.trim_end_matches(is_padding);
    if name.len() > MAX_NAME_BYTES {
        return None;
    }
    if is_encoded(name) {
        return Some(start..start + name.len());
    }
    if name.ends_with(')') {
        name = name.rsplit_once(" (").map_or(name, |(name, _)| name);
    }
    for addition in [" via ", " | ", " - ", " [", " / "] {
        name = name.split_once(addition).map_or(name, |(name, _)| name);
    }
    name = name.trim_end_matches(is_padding);
    let words = name.split_whitespace().count();
    let is_phrase = words > 3
        && name.split(' ').any(|word| word.starts_with(char::is_lowercase) && !is_particle_in_name(word));
    let is_code =
        name.contains(['@', '=', '{', '}', '$', '%', '[', '<', ':', ';', '_']) || name.contains(" + ");
    let is_name = name.starts_with(char::is_alphabetic) && !is_phrase && !is_code;
    is_name.then(|| trimmed(text, start..start + name.len()))
}
