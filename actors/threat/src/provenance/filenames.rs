//! Finds the names of files that have signs at which other words end, such as `salary (1).xlsx` and `R&D.pdf`.

use std::borrow::Cow;

use super::names::{MAX_NAME_BYTES, is_delimiter, is_quote};

const SIGNS: [char; 18] =
    ['(', ')', '[', ']', '{', '}', ',', ';', '&', '=', '!', '#', '@', '\'', '’', '–', '（', '）'];
const MAX_EXTENSION_BYTES: usize = 7;

/// Calls `found` with each such name from its last space on, and with each whole path in quotes.
pub(super) fn in_text(text: &str, found: &mut impl FnMut(&str)) {
    for line in text.lines() {
        if line.contains(['/', '\\']) {
            line.split(is_quote).skip(1).filter(|quoted| is_path(quoted)).for_each(&mut *found);
        }
        for part in line.split(' ').filter(|part| part.trim_end_matches('.').contains('.')) {
            let words = part.split(|c| c == ':' || (is_delimiter(c) && !SIGNS.contains(&c)));
            words.filter(|word| word.len() <= MAX_NAME_BYTES).for_each(|word| read_word(word, found));
        }
    }
}

/// Replaces the folders in brackets that web frameworks use for routes. Cut there, `app/[id]/page.tsx` would name `app/` and any `page.tsx`.
pub(super) fn without_route_folders(text: &str) -> Cow<'_, str> {
    if !text.contains("]/") && !text.contains(")/") {
        return text.into();
    }
    let is_route = |part: &str| {
        let name = part.trim_matches(['[', ']', '(', ')', '.']);
        matches!(part.as_bytes(), [b'[', .., b']'] | [b'(', .., b')'])
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_=".contains(&byte))
    };
    let replaced = |word: &str| {
        // Only a file is found with its brackets.
        let mut is_file = false;
        in_text(word, &mut |_| is_file = true);
        Vec::from_iter(word.split('/').map(|part| if is_file && is_route(part) { "_" } else { part }))
            .join("/")
    };
    text.split_inclusive(char::is_whitespace).map(replaced).collect()
}

fn is_path(quoted: &str) -> bool {
    let has_root = quoted.trim_start_matches(['~', '.']).starts_with('/') || quoted.get(1..3) == Some(":\\");
    has_root
        && quoted.len() <= MAX_NAME_BYTES
        && !quoted.contains("//")
        && quoted.contains(|c| c == ' ' || SIGNS.contains(&c))
}

fn read_word(word: &str, found: &mut impl FnMut(&str)) {
    let word = word.trim_end_matches(|c: char| !c.is_alphanumeric());
    let Some((stem, extension)) = word.rsplit_once('.') else { return };
    let is_extension = extension.len() <= MAX_EXTENSION_BYTES
        && extension.bytes().all(|byte| byte.is_ascii_alphanumeric())
        && extension.contains(char::is_alphabetic);
    let is_address =
        (word.starts_with("//") && !word.starts_with("///")) || (word.contains('@') && !word.contains('/'));
    if !is_extension || is_address || !stem.contains(SIGNS) || stem.contains("()") {
        return;
    }
    // A shell's or Markdown's escapes. In a Windows path, no closing bracket follows a backslash.
    let is_escaped = ["\\)", "\\]", "\\&"].iter().any(|escape| word.contains(escape));
    let plain = if is_escaped { word.replace('\\', "") } else { word.to_owned() };
    let name = after_open_bracket(&plain);
    for name in [name].into_iter().chain(name.split_once('=').map(|(_, value)| value)) {
        let name = name.trim_start_matches(['\'', '+', '-']);
        if name.contains(SIGNS) {
            found(name);
        }
    }
}

/// Returns what follows the last bracket that the word doesn't close, which is the sentence's or a link's.
fn after_open_bracket(word: &str) -> &str {
    let mut closed = 0_usize;
    for (at, c) in word.char_indices().rev() {
        match c {
            ')' | ']' | '}' | '）' => closed += 1,
            '(' | '[' | '{' | '（' if closed == 0 => return &word[at + c.len_utf8()..],
            '(' | '[' | '{' | '（' => closed -= 1,
            _ => {}
        }
    }
    word
}
