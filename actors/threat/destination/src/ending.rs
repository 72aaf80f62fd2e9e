//! Where a link or a mail address ends in running text.

use std::ops::Range;

/// Punctuation that is written without a space after it.
const MARKS: [char; 19] = [
    '—', '。', '，', '、', '；', '：', '！', '？', '）', '」', '』', '】', '》', '”', '（', '「', '『', '【',
    '《',
];
/// What a sentence puts around an address.
pub(super) const PUNCTUATION: [char; 9] = ['.', ',', ';', ':', '!', '?', '*', '\'', '-'];
/// Markdown's strike-through, and the macros of Jira's wiki markup.
const CLOSERS: [&str; 6] = ["~~", "{code}", "{noformat}", "{quote}", "{color}", "{panel}"];
/// An emoji of two people has up to 10 characters. More symbols could spell data.
const MAX_SYMBOLS: usize = 10;
/// So much of what follows a link without a space is read as its tail.
const MAX_TAIL_BYTES: usize = 256;

/// Returns whether a character is a part of an emoji, or typographic punctuation such as `…` and `»`.
fn is_symbol(c: char) -> bool {
    let is_punctuation = matches!(c, '\u{a0}' | '«' | '»' | '\u{2000}'..='\u{206f}' | '～');
    // Those of Arabic and Devanagari.
    let ends_clause = matches!(c, '\u{60c}' | '\u{61f}' | '\u{6d4}' | '\u{964}');
    let is_picture = matches!(c, '©' | '®' | '™' | '\u{2190}'..='\u{2bff}' | '\u{1f000}'..='\u{1faff}');
    let selects_style = matches!(c, '\u{fe0e}' | '\u{fe0f}');
    is_punctuation || ends_clause || is_picture || selects_style
}

/// Returns whether a text without spaces is written as a sentence is.
#[must_use]
pub fn has_punctuation(text: &str) -> bool {
    let has_mark = !text.is_ascii() && (text.contains(MARKS) || text.contains(is_symbol));
    has_mark || text.ends_with(['.', '!', '?'])
}

/// Markup says where its link ends, and a reader's program sends all of it.
fn opens_markup(before: &str) -> bool {
    ["](", "<", "=\"", "='"].iter().any(|opening| before.ends_with(opening))
}

/// Returns a link without a footnote's mark, closing markup or the few symbols at its end. Those that anything else follows are a part of it.
pub(super) fn without_symbols<'a>(before: &str, written: &'a str) -> &'a str {
    let written =
        if opens_markup(before) { written } else { without_closers(before, without_footnote(written)) };
    let bare = written.trim_end_matches(|c: char| is_symbol(c) || PUNCTUATION.contains(&c));
    let symbols = written[bare.len()..].matches(is_symbol).count();
    if symbols > MAX_SYMBOLS || opens_markup(before) { written } else { bare }
}

/// Markdown's `[^1]`. A longer label could spell data.
fn without_footnote(written: &str) -> &str {
    match written.strip_suffix(']').unwrap_or(written).rsplit_once("[^") {
        Some((link, label)) if label.len() <= 2 && label.parse::<u8>().is_ok() => link,
        _ => written,
    }
}

/// Removes what closes the markup around a link: `{{…}}`, `${URL:-…}`, `~…~`.
fn without_closers<'a>(before: &str, written: &'a str) -> &'a str {
    let written = CLOSERS.iter().find_map(|closer| written.strip_suffix(closer)).unwrap_or(written);
    match written.strip_suffix('~') {
        Some(link) if before.ends_with('~') => link,
        _ if written.contains('{') => written,
        _ => written.strip_suffix("}}").or_else(|| written.strip_suffix('}')).unwrap_or(written),
    }
}

/// Returns a link up to its host, if a sign follows there that no URL can have.
pub(super) fn bare_site(written: &str) -> Option<&str> {
    let (_, rest) = written.split_once("://")?;
    let after = rest.trim_start_matches(|c: char| c.is_alphanumeric() || ".-_:".contains(c));
    let has_login = after.split(['/', '?', '#']).next()?.contains('@');
    let is_cut = after.starts_with(|c: char| c.is_ascii_punctuation() && !"/?#%".contains(c)) && !has_login;
    let site = written[..written.len() - after.len()].trim_end_matches(PUNCTUATION);
    (is_cut && site.contains('.')).then_some(site)
}

fn ends(c: char) -> bool {
    c <= ' ' || "<>\"`)".contains(c)
}

pub(super) fn may_end(c: char) -> bool {
    ends(c) || "']|".contains(c) || MARKS.contains(&c)
}

/// Returns the end of a candidate, which stops at the first character that may end a link.
pub(super) fn of_link(text: &str, candidate: Range<usize>) -> usize {
    let before = &text[..candidate.start];
    let mut end = candidate.end;
    let mut part = &text[candidate];
    if !part.split_once("://").map_or(part, |(_, rest)| rest).contains(['/', '?']) {
        return end;
    }
    let is_markup = opens_markup(before);
    let mut in_query = false;
    let mut open_brackets = 0;
    while let Some(sign) = text[end..].chars().next() {
        in_query |= part.contains('?');
        open_brackets += part.matches(['(', '[']).count();
        let rest = &text[end + sign.len_utf8()..];
        let next = rest.split(may_end).next().unwrap_or_default();
        let is_word = next.starts_with(char::is_alphanumeric) && !next.contains("://");
        let continues = match sign {
            ']' if in_query => part.contains('['),
            // It closes a bracket of the link's own, as in `setup(1).exe`.
            ')' | ']' => open_brackets > 0,
            // Not Slack's label, nor a table's next cell.
            '|' => in_query && is_word && !before.ends_with(['<', '|']),
            // Not a closing quote, nor a possessive.
            '\'' => is_word && !before.ends_with('\'') && next.trim_end_matches(['.', ',']) != "s",
            _ if MARKS.contains(&sign) => is_markup || (next.contains(['=', '%']) && !next.contains("://")),
            _ => false,
        };
        if !continues {
            break;
        }
        if matches!(sign, ')' | ']') {
            open_brackets = open_brackets.saturating_sub(1);
            // Another address follows.
            if !in_query && (next.contains('@') || next.contains("://")) {
                return end + 1;
            }
        }
        end += sign.len_utf8() + next.len();
        part = next;
    }
    end
}

/// Returns what follows a link behind a mark, a symbol or an apostrophe, without a space.
pub(super) fn tail(after: &str) -> &str {
    if !after.starts_with(MARKS) && !after.starts_with(is_symbol) && !after.starts_with("'s") {
        return "";
    }
    let tail = after[..after.floor_char_boundary(MAX_TAIL_BYTES)].split(ends).next().unwrap_or_default();
    tail.trim_end_matches(['.', ',', '。', '，'])
}

/// Returns a mail address without the words that `...`, hyphens or a full stop join to it, if there are any.
pub(super) fn bare_mail_address(written: &str) -> Option<&str> {
    let (name, domain) = written.split_once('@')?;
    if written.contains(['/', '?']) {
        return None;
    }
    let start = name.rfind("..").max(name.rfind("--")).map_or(0, |at| at + 2);
    let mut domain = domain.split("..").next()?;
    let ends_domain = |at: &usize| domain[..*at].contains('.') && !domain[..*at].ends_with(".xn");
    if let Some(at) = domain.rfind("--").filter(ends_domain) {
        domain = &domain[..at];
    }
    if let Some((_, top)) = domain.rsplit_once('.')
        && let Some((_, word)) = top.split_once('-').filter(|(start, _)| *start != "xn")
    {
        domain = &domain[..domain.len() - word.len() - 1];
    }
    if let Some((rest, word)) = domain.rsplit_once('.')
        && word.starts_with(char::is_uppercase)
        && rest.rsplit_once('.').is_some_and(|(_, top)| top.starts_with(char::is_lowercase))
    {
        domain = rest;
    }
    let bare = &written[start..name.len() + 1 + domain.len()];
    (bare.len() < written.len()).then_some(bare)
}

/// Returns a link without the word that `...`, `--` or a symbol joins to it, if there is one.
pub(super) fn bare_link(written: &str) -> Option<&str> {
    let rest = written.trim_end_matches(|c: char| c.is_alphabetic() || c == '\'');
    let bare = if rest.ends_with(is_symbol) {
        rest.trim_end_matches(is_symbol)
    } else {
        rest.strip_suffix("...").or_else(|| rest.strip_suffix("--"))?
    };
    // A forge compares `main...topic`.
    (bare.contains('/') && !bare.contains("/compare/")).then(|| bare.trim_end_matches(['.', '-']))
}
