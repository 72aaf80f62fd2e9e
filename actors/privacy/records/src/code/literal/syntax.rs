//! Recognises keys, brackets and unquoted values. Only an unquoted value is read beyond a bounded distance.

use std::ops::Range;

use aesp_record_model::bytes::{after_spaces, closer_of, is_word_byte, run_end, window};

use super::quoted::quoted;

const LOOKAHEAD_BYTES: usize = 160;
/// How many words an unquoted key has at most.
pub(super) const KEY_WORDS: usize = 4;

/// A key with its sign.
pub(super) struct Member {
    /// `None` for the index of a PHP array.
    pub(super) key: Option<Range<usize>>,
    /// The offset after the sign.
    pub(super) end: usize,
}

/// Reads `"key":`, `key=`, `:key =>`, `[key] =>` and the like.
pub(super) fn member(bytes: &[u8], at: usize, words: usize) -> Option<Member> {
    let bytes = window(bytes, at, LOOKAHEAD_BYTES);
    if let Some(string) = quoted(bytes, at) {
        return Some(Member { end: sign_end(bytes, string.end)?, key: Some(string.inside) });
    }
    match *bytes.get(at)? {
        b'[' => bracketed_member(bytes, at),
        b'0'..=b'9' => {
            let digits_end = run_end(bytes, at, |byte| byte.is_ascii_digit());
            let end = sign_end(bytes, digits_end)?;
            match bytes[end - 1..] {
                [b'>', ..] => Some(Member { key: None, end }),
                [b':', b' ', b'{' | b'[' | b'(' | b'"' | b'\'', ..] | [b'=', b'{', ..] => {
                    Some(Member { key: Some(at..digits_end), end })
                }
                _ => None,
            }
        }
        b':' => {
            let end = word_end(bytes, at + 1)?;
            // Vue binds an expression so.
            if bytes[end..].starts_with(b"=\"") {
                return None;
            }
            // Clojure has no sign.
            let space = (bytes.get(end) == Some(&b' ')).then_some(end);
            Some(Member { key: Some(at + 1..end), end: sign_end(bytes, end).or(space)? })
        }
        b'@' | b'$' | b'.' => unquoted_member(bytes, at + 1, 1),
        _ => unquoted_member(bytes, at, words),
    }
}

fn unquoted_member(bytes: &[u8], at: usize, words: usize) -> Option<Member> {
    let mut from = at;
    for _ in 0..words {
        let key_end = word_end(bytes, from)?;
        if let Some(end) = sign_end(bytes, key_end) {
            return Some(Member { key: Some(at..key_end), end });
        }
        if bytes.get(key_end) != Some(&b' ') {
            break;
        }
        from = key_end + 1;
    }
    None
}

/// Reads the keys of PHP's `print_r` and `var_dump`, and Lua's.
fn bracketed_member(bytes: &[u8], at: usize) -> Option<Member> {
    let close = run_end(bytes, at + 1, |byte| !b"[]{(,\n".contains(&byte));
    if bytes.get(close) != Some(&b']') {
        return None;
    }
    let end = sign_end(bytes, close + 1)?;
    let start = run_end(bytes, at + 1, |byte| matches!(byte, b'"' | b'\''));
    // A visibility may follow the name: `[name:protected]`.
    let key = start..run_end(bytes, start, |byte| !b"\"':]".contains(&byte));
    let is_index = bytes[key.clone()].iter().all(u8::is_ascii_digit);
    (bytes[end - 1] != b':').then_some(Member { key: (!is_index).then_some(key), end })
}

fn word_end(bytes: &[u8], at: usize) -> Option<usize> {
    let first = *bytes.get(at)?;
    let is_word = is_word_byte(first) && !first.is_ascii_digit();
    is_word.then(|| run_end(bytes, at, |byte| is_word_byte(byte) || matches!(byte, b'.' | b'-')))
}

fn sign_end(bytes: &[u8], key_end: usize) -> Option<usize> {
    let at = after_spaces(bytes, key_end);
    match bytes[at..] {
        [b':', b':', ..] | [b':', b'/', b'/', ..] | [b'=', b'=', ..] => None,
        [b'=' | b'-', b'>', ..] => Some(at + 2),
        // `:a :b` are two symbols.
        [b':', next, ..] if at > key_end && next.is_ascii_alphabetic() => None,
        [b':' | b'=', ..] => Some(at + 1),
        _ => None,
    }
}

/// Returns the offset after white space, which may be escaped as `\n`.
pub(super) fn after_blanks(bytes: &[u8], mut at: usize) -> usize {
    loop {
        match bytes[at..] {
            [b' ' | b'\t' | b'\r' | b'\n', ..] => at += 1,
            [b'\\', b'n' | b'r' | b't', ..] => at += 2,
            _ => return at,
        }
    }
}

/// An opening bracket, with the name of a type before it if there is one.
pub(super) struct Bracket {
    pub(super) name: Range<usize>,
    pub(super) opener: u8,
    /// Where its content begins.
    pub(super) inside: usize,
}

/// Reads `{`, `User(`, `User {`, `Map(2) {`, `Array (`, `<User ` and the like.
pub(super) fn bracket(bytes: &[u8], at: usize) -> Option<Bracket> {
    let bytes = window(bytes, at, LOOKAHEAD_BYTES);
    let is_name_byte = |byte: u8| byte.is_ascii_alphanumeric() || b"_.:$@&*%#\\".contains(&byte);
    let start = if bytes[at..].starts_with(b"new ") { at + 4 } else { at };
    let name = start..run_end(bytes, start, is_name_byte);
    let spelled = &bytes[name.clone()];
    if matches!(spelled, b"" | b"#") && bytes.get(name.end) == Some(&b'<') {
        return angle_bracket(bytes, name.end + 1, spelled == b"#");
    }
    let spaced = after_spaces(bytes, name.end);
    let opener = match bytes[spaced..] {
        _ if spelled == b"$" || spelled.first().is_some_and(u8::is_ascii_digit) => return None,
        _ if spelled.eq_ignore_ascii_case(b"array") && spaced > name.end => after_blanks(bytes, spaced),
        [b'\r' | b'\n', ..] if spelled == b"Array" => after_blanks(bytes, spaced),
        [b'O', b'b', b'j', b'e', b'c', b't', ..] => after_blanks(bytes, spaced + 6),
        [b'{', ..] => spaced,
        [b'(', ..] if !spelled.is_empty() => after_size(bytes, name.end).unwrap_or(name.end),
        _ => name.end,
    };
    let byte = *bytes.get(opener)?;
    b"([{".contains(&byte).then_some(Bracket { name, opener: byte, inside: opener + 1 })
}

/// Returns the offset of the brace in `Map(2) {` or `object(User)#1 (2) {`.
fn after_size(bytes: &[u8], at: usize) -> Option<usize> {
    let end = run_end(window(bytes, at, 48), at, |byte| is_word_byte(byte) || b"()#\\ ".contains(&byte));
    matches!(bytes[at..end], [.., b'0'..=b'9', b')', b' ']).then_some(end)
}

/// Reads the type after a `<`. Most tags of markup are in lower case, and aren't taken for one.
fn angle_bracket(bytes: &[u8], at: usize, is_ruby: bool) -> Option<Bracket> {
    let end = run_end(bytes, at, |byte| byte.is_ascii_alphanumeric() || b"_.:".contains(&byte));
    let name = &bytes[at..end];
    let is_type = is_ruby || name.first()?.is_ascii_uppercase() || name.contains(&b'.');
    let inside = match bytes.get(end)? {
        b'(' => end,
        // Django's `<Customer: Ada Byron>` is a key with its value.
        b' ' if name.ends_with(b":") => at,
        b' ' => end,
        _ => return None,
    };
    is_type.then_some(Bracket { name: at..end, opener: b'<', inside })
}

/// Returns whether a bracket begins as data does, and not as an aside in prose, a placeholder or an area code.
pub(super) fn holds_data(bytes: &[u8], outer: &Bracket) -> bool {
    let bytes = window(bytes, outer.inside, 2 * LOOKAHEAD_BYTES);
    let at = after_blanks(bytes, outer.inside);
    let is_block = outer.opener != b'<' && bytes[outer.inside..at].contains(&b'\n');
    match bytes[at..] {
        [] => false,
        [b'{', ..] if outer.opener == b'{' && at == outer.inside => quoted(bytes, at + 1).is_some(),
        [b'/', b'/' | b'*', ..] => outer.opener == b'{' || is_block,
        _ if is_mask(bytes, outer.inside) => false,
        _ => {
            is_block
                || quoted(bytes, at).is_some()
                || member(bytes, at, KEY_WORDS).is_some()
                || bracket(bytes, at).is_some()
                || begins_row(bytes, at)
        }
    }
}

/// Returns whether a brace's name is a field's, as in the text format of Protocol Buffers: `birth_date {`.
pub(super) fn names_block(text: &str, bracket: &Bracket) -> bool {
    let name = &text[bracket.name.clone()];
    let is_field = name.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_');
    is_field && (name.contains("birth") || name == "dob") && bracket.opener == b'{'
}

/// Returns the block whose name and a space end a range.
pub(super) fn block_before(text: &str, range: Range<usize>) -> Option<Bracket> {
    if !text[range.end..].starts_with('{') {
        return None;
    }
    let before = text[range.clone()].strip_suffix(' ')?;
    let name = before.bytes().rev().take_while(|byte| is_word_byte(*byte)).count();
    bracket(text.as_bytes(), range.start + before.len() - name).filter(|block| names_block(text, block))
}

/// Returns whether a number or null is followed by more items.
fn begins_row(bytes: &[u8], at: usize) -> bool {
    let end = run_end(bytes, at, |byte| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'-'));
    let is_scalar = matches!(
        bytes[at..end],
        [b'0'..=b'9' | b'-', ..] | [b'N' | b'n', b'o' | b'u', _, _] | [b'T' | b't', b'r', b'u', b'e']
    );
    (is_scalar || bytes[at..end].eq_ignore_ascii_case(b"false")) && bytes.get(end) == Some(&b',')
}

/// Returns whether the inside of a mask such as `[PERSON]` or `[PERSON:0123abcd]` begins at an offset.
pub(super) fn is_mask(bytes: &[u8], at: usize) -> bool {
    let name_end = run_end(bytes, at, |byte| byte.is_ascii_uppercase() || byte == b'_');
    let end = run_end(bytes, name_end, |byte| byte.is_ascii_hexdigit() || byte == b':');
    name_end > at + 1 && bytes.get(end) == Some(&b']') && matches!(end - name_end, 0 | 17)
}

/// Returns where an unquoted value ends inside a bracket. A member's value may hold commas, as an address does.
pub(super) fn unquoted_end(bytes: &[u8], start: usize, opener: u8, has_key: bool) -> usize {
    let closer = closer_of(opener);
    let mut depth = 0_usize;
    for at in start..bytes.len() {
        let is_end = match bytes[at..] {
            [b'\n' | b'\r', ..] | [b'\\', b'n', b' ' | b'}' | b'\\', ..] => true,
            [b',' | b';', ..] => !has_key || ends_member(bytes, at + 1, closer),
            [b' ' | b'\t', b' ' | b'\t', ..] => false,
            [b' ', b'/', b'/' | b'*', b' ', ..] | [b' ', b'#', b' ', b'A'..=b'z', ..] => true,
            [b' ' | b'\t', ..] if member(bytes, at + 1, 1).is_some() => true,
            [b' ' | b'\t', b'"' | b'\'' | b'[', ..] | [b'{' | b'}', ..] if !has_key => at > start,
            [byte, ..] if byte == closer && depth == 0 => true,
            [byte, ..] => {
                depth = depth + usize::from(byte == opener) - usize::from(byte == closer);
                false
            }
            [] => true,
        };
        if is_end {
            return at;
        }
    }
    bytes.len()
}

/// Returns whether what follows a comma is no part of the value before it.
fn ends_member(bytes: &[u8], after_comma: usize, closer: u8) -> bool {
    let at = after_spaces(bytes, after_comma);
    bytes.get(at).is_none_or(|byte| *byte == closer || b"\r\n\"'\\{/#".contains(byte))
        || bytes[at..].starts_with(b"...")
        || member(bytes, at, KEY_WORDS).is_some()
}
