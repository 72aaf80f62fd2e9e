//! Finds mailboxes outside headers: in lists, strings, notices of copyright, and the line above a quoted reply.

use std::ops::Range;

use aesp_record_model::{
    bytes::run_end,
    log_words::is_log_word,
    words::{is_among, is_particle_in_name},
};
use memchr::memchr_iter;

use super::mailbox::{Mailbox, display_name, is_address_byte, is_capitalised};
use crate::writer::Writer;

/// How far before its address a name begins at most.
const MAX_NAME_BYTES: usize = 160;
const MAX_NAME_WORDS: usize = 5;
const OPENERS: [&str; 6] = ["<", "&lt;", "\\u003c", "<mailto:", "[mailto:", "&lt;<a href=\"mailto:"];
const CLOSERS: [&str; 6] = [">", "&gt;", "\\u003e", "<mailto:", "]", "\""];
const QUOTES: [&str; 3] = ["\\\"", "\"", "&quot;"];
/// What follows the author of a quoted reply.
const WROTE: [&str; 7] = ["wrote", "writes", "a écrit", "escribió", "escreveu", "ha scritto", "schrieb"];
/// Words that stand before a name, and may be capitalised.
#[rustfmt::skip]
const BEFORE_NAMES: [&str; 41] = [
    "am", "pm", "a.m.", "p.m.", "utc", "gmt", "cet", "cest", "est", "edt", "pst", "pdt", "uhr", "schrieb", "copyright", "author", "authors",
    "maintainer", "by", "from", "to", "cc", "and", "contact", "email", "e-mail", "mail", "ask", "call", "see", "send", "write", "please",
    "thanks", "dear", "hi", "hello", "regards", "id", "message-id", "msgid",
];

/// Writes each `Ada Byron <ada@example.org>` in a range.
pub(super) fn read(writer: &mut Writer<'_, '_>, range: Range<usize>) {
    let text = &writer.text[..range.end];
    let mut start = range.start;
    for sign in memchr_iter(b'@', &text.as_bytes()[range.clone()]).map(|at| range.start + at) {
        if sign >= start
            && let Some(mailbox) = mailbox_at(text, start, sign)
        {
            mailbox.write(writer);
            start = mailbox.span.end;
        }
    }
}

/// Writes the name in `On …, Ada Byron wrote:`, which has no address.
pub(super) fn read_attribution(writer: &mut Writer<'_, '_>, line: Range<usize>) {
    let text = writer.text;
    let Some(rest) = text[line.clone()].trim_end().strip_suffix(" wrote:") else { return };
    if rest.starts_with("On ")
        && rest.contains(|sign: char| sign.is_ascii_digit())
        && let Some(name) = trailing_name(text, line.start..line.start + rest.len(), true)
    {
        Mailbox { span: name.clone(), name: Some(name), address: None }.write(writer);
    }
}

/// Returns the mailbox around an `@`, which begins at `from` or later.
fn mailbox_at(text: &str, from: usize, sign: usize) -> Option<Mailbox> {
    let bytes = text.as_bytes();
    let mut start = sign - bytes[from..sign].iter().rev().take_while(|byte| is_address_byte(**byte)).count();
    if text[from..start].ends_with('\\') && text[start..].starts_with("u003c") {
        start += "u003c".len();
    }
    let end = run_end(bytes, sign + 1, is_address_byte);
    // Gmail breaks the line after the bracket.
    let before = text[from..start].trim_end_matches([' ', '>', '\r', '\n']);
    let phrase = OPENERS.iter().find_map(|opener| before.strip_suffix(opener))?.trim_end_matches([' ', '\t']);
    let closer = CLOSERS.iter().find(|closer| text[end..].starts_with(**closer));
    if start == sign || (closer.is_none() && end < text.len()) {
        return None;
    }
    let span_end = end + closer.map_or(0, |closer| closer.len());
    let after = text[span_end..].trim_start();
    let is_attribution = WROTE.iter().any(|verb| after.starts_with(verb));
    let phrase_end = from + phrase.len();
    let phrase = text.ceil_char_boundary(phrase_end.saturating_sub(MAX_NAME_BYTES).max(from))..phrase_end;
    let name = quoted_name(text, phrase.clone()).or_else(|| trailing_name(text, phrase, is_attribution))?;
    Some(Mailbox { span: name.start..span_end, name: Some(name), address: Some(start..end) })
}

/// Returns the name in the quotes that end a range.
fn quoted_name(text: &str, range: Range<usize>) -> Option<Range<usize>> {
    let phrase = &text[range.clone()];
    let quote = QUOTES.into_iter().find(|quote| phrase.ends_with(quote))?;
    let rest = &phrase[..phrase.len() - quote.len()];
    let (_, name) = rest.rsplit_once(quote)?;
    let end = range.start + rest.len();
    let is_name = !name.starts_with(' ') && !name.contains('\n');
    if is_name { display_name(text, end - name.len()..end) } else { None }
}

/// Returns the name that ends a range, if it is plain where it begins. In an attribution it may be one word, or in lower case.
fn trailing_name(text: &str, range: Range<usize>, is_attribution: bool) -> Option<Range<usize>> {
    let mut phrase = &text[range.clone()];
    if phrase.ends_with("?=") {
        let word = phrase.rsplit([' ', '"', '\n']).next()?;
        return display_name(text, range.end - word.len()..range.end);
    }
    if phrase.ends_with(')') {
        phrase = phrase.rsplit_once(" (")?.0;
    }
    let mut words = trailing_words(phrase, is_attribution)?;
    if words.count == 1
        && let Some(before) = phrase[..words.start].strip_suffix(", ")
        && let Some(surname) = trailing_words(before, false)
        && surname.count == 1
    {
        words = Words { start: surname.start, count: 2 };
    }
    let is_whole_string = phrase[..words.start].ends_with(['"', '\'']);
    let is_plain = words.count > 1 || is_attribution || is_whole_string;
    is_plain.then_some(range.start + words.start..range.start + phrase.len())
}

/// The words of a name at the end of a phrase.
struct Words {
    start: usize,
    /// How many they are, without particles.
    count: usize,
}

fn trailing_words(phrase: &str, in_any_case: bool) -> Option<Words> {
    let is_in_word = |sign: char| sign.is_alphabetic() || matches!(sign, '.' | '-' | '\'' | '’');
    let mut words = Words { start: phrase.len(), count: 0 };
    let mut rest = phrase;
    loop {
        let run = &rest[rest.trim_end_matches(is_in_word).len()..];
        let mut word = run.trim_start_matches(|sign: char| !sign.is_alphabetic());
        let before_run = &rest[..rest.len() - run.len()];
        if before_run.ends_with('\\') {
            word = word.strip_prefix(['n', 't']).unwrap_or(word);
        }
        let ends_sentence =
            words.count > 0 && word.len() > 5 && word.ends_with('.') && word.matches('.').count() == 1;
        let is_glued = before_run.ends_with(|last: char| last.is_ascii_digit() || matches!(last, '_' | '@'));
        if word.is_empty() || ends_sentence || is_glued || is_among(&BEFORE_NAMES, word) || is_log_word(word)
        {
            break;
        }
        rest = &rest[..rest.len() - word.len()];
        if is_capitalised(word) || in_any_case {
            words = Words { start: rest.len(), count: words.count + 1 };
        } else if !is_particle_in_name(word) || words.count == 0 {
            break;
        }
        let Some(shorter) = rest.strip_suffix(' ') else { break };
        rest = shorter;
    }
    (1..=MAX_NAME_WORDS).contains(&words.count).then_some(words)
}
