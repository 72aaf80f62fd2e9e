//! Finds the data of a Kubernetes Secret in a diff, whose hunks seldom reach its `kind`.

use aesp_record_model::{Container, Escapes, Form, Records, Value};

const MIN_BYTES: usize = 8;
const ALPHABET: &[u8] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/// Adds the base64 below `data:` as secrets, if it encodes text or the file is named for secrets, and all below `stringData:`.
/// `before` ends with the diff's header.
pub(super) fn read<'t>(before: &str, hunks: &'t str, records: &mut Records<'t>) {
    let header = before.trim_ascii_end().rsplit('\n').next().unwrap_or_default();
    let is_named = header.starts_with("+++ ") && header.to_ascii_lowercase().contains("secret");
    let mut is_in_data = is_named;
    let mut is_in_strings = false;
    let mut end = 0;
    for line in hunks.split_inclusive('\n') {
        end += line.len();
        let content = line.trim_ascii();
        if line.starts_with(|first: char| first.is_ascii_alphabetic()) {
            is_in_strings = content == "stringData:";
            is_in_data = content == "data:" || is_in_strings;
        } else if is_in_data && let Some((_, written)) = content.split_once(": ") {
            let unquoted = written.trim_start_matches([' ', '"', '\'']);
            let value = unquoted.trim_end_matches(['"', '\'']);
            let start = end - (line.len() - line.trim_ascii_end().len()) - unquoted.len();
            let is_random = || {
                value.contains(char::is_uppercase)
                    && value.contains(|sign: char| sign.is_ascii_digit() || sign == '=')
            };
            let is_encoded =
                || decoded(value).is_some_and(|bytes| is_text(&bytes) || (is_named && is_random()));
            if (is_in_strings && !value.is_empty()) || is_encoded() {
                let span = start..start + value.len();
                records.open(None, Container::Record, start);
                records.value(Value {
                    key: Some("secret".into()),
                    span,
                    form: Form::Data,
                    escapes: Escapes::None,
                });
                records.close(start + value.len());
            }
        }
    }
}

fn decoded(value: &str) -> Option<Vec<u8>> {
    if value.len() < MIN_BYTES || !value.len().is_multiple_of(4) {
        return None;
    }
    let mut bytes = Vec::new();
    for group in value.trim_end_matches('=').as_bytes().chunks(4) {
        let mut bits = 0;
        for (index, digit) in group.iter().enumerate() {
            bits |= (memchr::memchr(*digit, ALPHABET)? as u32) << (18 - 6 * index);
        }
        bytes.extend(&bits.to_be_bytes()[1..group.len()]);
    }
    Some(bytes)
}

fn is_text(bytes: &[u8]) -> bool {
    bytes.iter().all(|byte| byte.is_ascii_graphic() || byte.is_ascii_whitespace())
}
