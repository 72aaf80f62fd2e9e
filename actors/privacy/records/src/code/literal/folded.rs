//! The scalars of YAML's flow style and of `pprint` that go on in the next line.

use aesp_record_model::{
    Escapes,
    bytes::{after_spaces, run_end, window},
};

use super::{
    quoted::{Quoted, quoted},
    syntax::{KEY_WORDS, member, unquoted_end},
};

const MAX_FOLDED_BYTES: usize = 512;

/// Returns where the text of the next line begins, if a line ends at an offset and the next is indented and has no key.
fn continuation(bytes: &[u8], at: usize) -> Option<usize> {
    let line_break = at + usize::from(bytes.get(at) == Some(&b'\r'));
    let next = bytes[line_break..].starts_with(b"\n ").then(|| after_spaces(bytes, line_break + 1))?;
    member(bytes, next, KEY_WORDS).is_none().then_some(next)
}

/// Returns the end of a plain scalar whose first line ends at an offset.
pub(super) fn plain_end(bytes: &[u8], mut end: usize, opener: u8) -> usize {
    let is_text =
        |at: &usize| matches!(bytes.get(*at), Some(byte) if byte.is_ascii_alphanumeric() || !byte.is_ascii());
    while let Some(next) = continuation(bytes, end).filter(is_text) {
        end = unquoted_end(bytes, next, opener, opener == b'{');
    }
    end
}

/// Returns the whole of a string that isn't closed on its first line, if its quote ends a member soon.
pub(super) fn whole_string(bytes: &[u8], first: &Quoted) -> Option<Quoted> {
    let bytes = window(bytes, first.end, MAX_FOLDED_BYTES);
    let quote = bytes[first.inside.start - 1];
    let mut end = first.end;
    while bytes.get(end) != Some(&quote) {
        // An empty line stands for a line break.
        let last_break =
            run_end(bytes, end, |byte| b"\r\n".contains(&byte)).checked_sub(1).filter(|at| *at >= end)?;
        let next = after_spaces(bytes, last_break + 1);
        let is_closer = matches!(bytes[next..], [sign, b',' | b'}' | b']', ..] if sign == quote);
        // A program that escapes nothing doesn't indent the rest either.
        let is_raw =
            || quote == b'"' && !matches!(bytes.get(next), Some(b'[' | b'{' | b']' | b'}' | b'"') | None);
        let start = if is_closer {
            next
        } else {
            continuation(bytes, last_break).or_else(|| is_raw().then_some(next))?
        };
        end = run_end(bytes, start, |byte| byte != quote && !b"\r\n".contains(&byte));
    }
    let whole = Quoted { inside: first.inside.start..end, end: end + 1, escapes: Escapes::Backslash };
    matches!(bytes.get(end + 1), Some(b',' | b'}' | b']')).then_some(whole)
}

/// Returns an item with the parts that `pprint` has wrapped after a space. As items of their own, they would shift a row's cells.
pub(super) fn joined_item(bytes: &[u8], mut item: Quoted) -> Quoted {
    while matches!(bytes[item.inside.clone()], [.., b' '] | [.., b'\\', b'n'])
        && item.is_closed()
        && let Some(part) = continuation(bytes, item.end).and_then(|next| quoted(bytes, next))
    {
        item = Quoted { inside: item.inside.start..part.inside.end, ..part };
    }
    item
}
