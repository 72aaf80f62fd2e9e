//! Finds the bytes at which a key may end, and so leaves ordinary text early.

use aesp_record_model::Input;

use super::{commands, heads::Head, markup};

/// The last byte of a full-width colon.
pub(super) const WIDE_COLON_END: u8 = 0x9a;
const MAP_NAME_BYTES: usize = 64;

/// Has no branches, so that a chunk is tested with vector instructions.
fn is_sign(byte: u8) -> bool {
    let ends_key = (byte == b':') | (byte == b'=') | (byte == WIDE_COLON_END);
    let is_in_command = (byte == b'-') | (byte == b'\'') | (byte == b'"') | (byte == b'Y');
    ends_key | is_in_command | (byte == b'\n')
}

/// Returns the offset of the next byte that may belong to a head.
pub(super) fn next(bytes: &[u8], from: usize) -> Option<usize> {
    let (chunks, _) = bytes[from..].as_chunks::<16>();
    let is_clear = |chunk: &&[u8; 16]| chunk.iter().fold(0, |any, byte| any | u8::from(is_sign(*byte))) == 0;
    let from = from + 16 * chunks.iter().take_while(is_clear).count();
    bytes[from..].iter().position(|byte| is_sign(*byte)).map(|skipped| from + skipped)
}

/// Returns the head that a sign belongs to, with the longest key that it can have.
pub(super) fn head<'t>(input: Input<'t, '_>, sign: usize) -> Option<Head<'t>> {
    match input.text.as_bytes()[sign] {
        b'-' => commands::option(input, sign),
        b'\'' | b'"' => {
            commands::quoted_sql_password(input, sign).or_else(|| commands::quoted_setting(input, sign))
        }
        b'Y' => commands::bare_sql_password(input, sign),
        b'\n' => commands::directive(Input { start: sign + 1, ..input }),
        // A link's number is found by its scheme. As a label, that would take the rest of the line into its record.
        b':' if input.text[..sign].ends_with("href=\"tel") => None,
        _ => Head::around(input, sign),
    }
}

/// Returns whether a text has a key that the caller knows. Most texts have none, and aren't read.
pub(crate) fn has_known_key(input: Input<'_, '_>) -> bool {
    let is_known = |head: Head<'_>| {
        head.is_known(input)
            || head.last_word().is_some_and(|word| word.is_known(input))
            || head.key.rsplit_once('.').is_some_and(|(prefix, _)| is_known_map(input, prefix))
    };
    let mut from = input.start;
    while let Some(sign) = next(input.text.as_bytes(), from) {
        let ends_line = input.text.as_bytes()[sign] == b'\n';
        if head(input, sign).is_some_and(is_known)
            // The keys of rows may be the cells of the first.
            || begins_row(input, sign)
            || is_known_argument(input, sign)
            || (ends_line && begins_known_map(input, sign + 1))
        {
            return true;
        }
        from = sign + 1;
    }
    commands::directive(input).is_some_and(is_known) || begins_known_map(input, input.start)
}

fn begins_row(input: Input<'_, '_>, at: usize) -> bool {
    let Some(item) = input.text.as_bytes()[at..].strip_prefix(b"- ") else { return false };
    let has_cells = || {
        markup::after(input.text, at, MAP_NAME_BYTES)
            .split(']')
            .next()
            .is_some_and(|cells| cells.contains(", "))
    };
    (item.starts_with(b"- ") || item.starts_with(b"  - ") || (item.starts_with(b"[") && has_cells()))
        && matches!(input.text[input.start..at].trim_end_matches(' ').as_bytes(), [] | [.., b'\n'])
}

/// Returns whether a known option begins at an offset, and is all of a list's item.
fn is_known_argument(input: Input<'_, '_>, at: usize) -> bool {
    if !matches!(input.text.as_bytes()[at..], [b'-', b'-', b'a'..=b'z', ..]) {
        return false;
    }
    let item = markup::after(input.text, at, MAP_NAME_BYTES).split(['\r', '\n', ',', '"', '\'']).next();
    item.and_then(commands::option_key).is_some_and(|key| input.vocabulary.knows(key))
}

/// Returns whether a section such as `[passwords]` begins at an offset. The keys of its entries may be any words.
fn begins_known_map(input: Input<'_, '_>, at: usize) -> bool {
    input.text.as_bytes().get(at) == Some(&b'[')
        && markup::after(input.text, at + 1, MAP_NAME_BYTES)
            .split_once(']')
            .is_some_and(|(name, _)| is_known_map(input, name))
}

fn is_known_map(input: Input<'_, '_>, path: &str) -> bool {
    path.rsplit('.').take(2).any(|name| name.ends_with(['s', 'S']) && input.vocabulary.knows(name))
}
