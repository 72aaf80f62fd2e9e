//! Names that are written as one word, as in a login or a profile's link.

use std::ops::Range;

use aesp_decode::words::{is_letter_at, run_end, run_start};

use crate::{everyday, file_names::is_in_file_name, given_names::is_also_word};

/// With one more letter, a shorter surname is often another word.
const MIN_SURNAME_LETTERS: usize = 5;
const MAX_LETTERS: usize = 24;
/// A longer word is hardly a surname and one more letter by chance, also in a sentence.
const MAX_DOUBTFUL_LETTERS: usize = 7;

/// Returns the words of ASCII that a capital divides: `AnnTrewin`, `annTrewin`.
pub fn joined_pairs(text: &str) -> impl Iterator<Item = [Range<usize>; 2]> {
    let bytes = text.as_bytes();
    let is_small = |byte: u8| byte.is_ascii_lowercase();
    let joints =
        (1..bytes.len()).filter(move |at| bytes[*at].is_ascii_uppercase() && is_small(bytes[at - 1]));
    joints.filter_map(move |joint| {
        let small = run_start(bytes, joint, MAX_LETTERS, is_small);
        let start = small - usize::from(bytes[..small].last().is_some_and(u8::is_ascii_uppercase));
        let end = run_end(bytes, joint + 1, is_small);
        let is_whole = !is_letter_at(bytes, end) && (start == 0 || !is_letter_at(bytes, start - 1));
        is_whole.then_some([start..joint, joint..end])
    })
}

/// Returns the words of ASCII whose first and later letters pass their tests.
fn words(
    text: &str,
    is_first: fn(&u8) -> bool,
    is_later: fn(&u8) -> bool,
) -> impl Iterator<Item = Range<usize>> {
    let bytes = text.as_bytes();
    let begins_word = move |at: &usize| is_first(&bytes[*at]) && (*at == 0 || !is_letter_at(bytes, at - 1));
    let runs = (0..bytes.len())
        .filter(begins_word)
        .map(move |start| start..run_end(bytes, start, |byte| is_later(&byte)));
    runs.filter(|word| word.len() <= MAX_LETTERS && !text[word.end..].starts_with(char::is_alphabetic))
}

fn lower_case_words(text: &str) -> impl Iterator<Item = Range<usize>> {
    words(text, u8::is_ascii_lowercase, u8::is_ascii_lowercase)
}

fn is_in_sentence(text: &str, start: usize) -> bool {
    matches!(text.as_bytes()[..start], [.., b'A'..=b'Z' | b'a'..=b'z' | b',' | b'.', b' '])
        && !is_in_file_name(&text[start..])
}

/// Returns each way to divide the words in lower case that may be a handle or a login: `/in/anntrewin`, `user: anntrewin`.
pub fn pairs(text: &str) -> impl Iterator<Item = [Range<usize>; 2]> {
    const MIN_HALF: usize = 3;
    let handles =
        lower_case_words(text).filter(|word| word.len() > 2 * MIN_HALF && !is_in_sentence(text, word.start));
    handles.flat_map(|word| {
        (word.start + MIN_HALF..=word.end - MIN_HALF).map(move |joint| [word.start..joint, joint..word.end])
    })
}

/// Returns what is a surname, if the words of ASCII are logins with an initial: `atrewin`, `trewina`, `ATrewin`.
pub fn beside_initials(text: &str) -> impl Iterator<Item = Range<usize>> {
    let may_be_login = |word: &Range<usize>| {
        let written = &text[word.clone()];
        let has_two_cases = written.contains(char::is_lowercase) && written[1..].contains(char::is_uppercase);
        word.len() > MIN_SURNAME_LETTERS
            && (word.len() > MAX_DOUBTFUL_LETTERS || has_two_cases || !is_in_sentence(text, word.start))
            && !everyday::is_common_word(written)
            && !everyday::is_everyday(written)
    };
    lower_case_words(text)
        .chain(words_with_inner_capitals(text))
        .filter(may_be_login)
        .flat_map(|word| [word.start + 1..word.end, word.start..word.end - 1])
}

/// Returns the words of ASCII whose first letter is a capital, and the second or the last too.
fn words_with_inner_capitals(text: &str) -> impl Iterator<Item = Range<usize>> {
    words(text, u8::is_ascii_uppercase, u8::is_ascii_alphabetic)
        .filter(|word| matches!(text.as_bytes()[word.clone()], [_, b'A'..=b'Z', ..] | [_, .., b'A'..=b'Z']))
}

/// Returns a full name, or else a name and the word before it, as an initial and a surname in lower case: `atrewin`.
pub fn with_initial(before: &str, name: &str) -> Option<String> {
    let (first, last) = outer_words(before, name);
    let initial = first.chars().next().filter(char::is_ascii_alphabetic)?;
    let is_surname = last.len() >= MIN_SURNAME_LETTERS && last.bytes().all(|byte| byte.is_ascii_alphabetic());
    let login = is_surname.then(|| format!("{initial}{last}").to_ascii_lowercase())?;
    (!everyday::is_common_word(&login) && everyday::is_distinctive(&login)).then_some(login)
}

/// Returns a full name, or else a name and the word before it, as one word in lower case: `anntrewin`.
pub fn of_name(before: &str, name: &str) -> Option<String> {
    const MIN_LETTERS: usize = 7;
    let (first, last) = outer_words(before, name);
    let is_word = |word: &str| word.len() > 1 && word.bytes().all(|byte| byte.is_ascii_alphabetic());
    let is_telling = || {
        first.len() + last.len() >= MIN_LETTERS
            && ([first, last].into_iter().any(everyday::is_distinctive) || is_also_word(first))
            && !everyday::is_common_word(&[first, last].concat())
    };
    (is_word(first) && is_word(last) && is_telling()).then(|| [first, last].concat().to_ascii_lowercase())
}

/// Returns the given name and the surname of a full name, or else a name and the word before it.
fn outer_words<'t>(before: &'t str, name: &'t str) -> (&'t str, &'t str) {
    if let Some((surname, given)) = name.split_once(", ") {
        return (given.split(' ').next().unwrap_or(given), surname.rsplit(' ').next().unwrap_or(surname));
    }
    let Some((first, rest)) = name.split_once(' ') else { return (before, name) };
    (first, rest.rsplit(' ').next().unwrap_or(rest))
}
