//! The lines of a diff that have one value each: settings, members and the items of lists.

use std::ops::Range;

use crate::passwords;

const MAX_LINE_BYTES: usize = 512;
/// So many passwords side by side need no other evidence.
const MIN_PASSWORDS: usize = 3;

/// A line such as `+  billing = "…"`.
pub struct Setting<'t> {
    /// Whether the diff adds or removes it.
    pub is_changed: bool,
    /// How far it is indented.
    pub indent: usize,
    /// Without quotes. An item has none.
    pub key: &'t str,
    /// The bytes of its value, without quotes.
    pub value: Range<usize>,
}

/// Returns the settings in a passage of a diff.
pub fn in_passage<'t>(text: &'t str, passage: &Range<usize>) -> Vec<Setting<'t>> {
    let mut next = passage.start;
    let lines = text[passage.clone()].split_inclusive('\n').map(|line| {
        let start = next;
        next += line.len();
        (start, line.trim_ascii_end())
    });
    lines.filter_map(|(start, line)| setting(start, line)).collect()
}

fn setting(start: usize, line: &str) -> Option<Setting<'_>> {
    let indented = line.strip_prefix([' ', '+', '-']).filter(|rest| rest.len() <= MAX_LINE_BYTES)?;
    let content = indented.trim_start();
    let (key, rest) = match content.strip_prefix("- ") {
        Some(item) => pair(item).unwrap_or(("", item)),
        None => pair(content).or_else(|| content.starts_with(['"', '\'']).then_some(("", content)))?,
    };
    let written = rest.trim_start();
    let value_start = start + line.len() - written.len();
    let written = written.strip_suffix(',').unwrap_or(written);
    let inside = ['"', '\''].into_iter().find_map(|quote| written.strip_prefix(quote)?.strip_suffix(quote));
    let value = match inside {
        Some(inside) => value_start + 1..value_start + 1 + inside.len(),
        None => value_start..value_start + written.len(),
    };
    let indent = indented.len() - content.len();
    (!value.is_empty()).then(|| Setting { is_changed: !line.starts_with(' '), indent, key, value })
}

fn pair(content: &str) -> Option<(&str, &str)> {
    let (key, rest) = content.split_once([':', '='])?;
    let key = key.trim_end().trim_matches(['"', '\'']);
    let is_name = key.chars().all(|sign| sign.is_alphanumeric() || "_-.@/".contains(sign));
    is_name.then_some((key, rest))
}

/// Returns the values that are passwords by their characters, if most of a passage's settings have one.
pub fn passwords_in(text: &str, passage: &Range<usize>) -> Vec<Range<usize>> {
    let is_strong = |value: &str| {
        let has = |test: fn(&u8) -> bool| value.as_bytes().iter().any(test);
        has(u8::is_ascii_digit)
            && has(u8::is_ascii_uppercase)
            && has(|byte| b"!#$%&*?".contains(byte))
            && passwords::is_mixed(value)
    };
    let settings = in_passage(text, passage);
    let count = settings.len();
    let values = settings.into_iter().map(|setting| setting.value);
    let mixed = Vec::from_iter(values.filter(|value| passwords::is_mixed(&text[value.clone()])));
    let strong = mixed.iter().filter(|value| is_strong(&text[(*value).clone()])).count();
    if strong >= MIN_PASSWORDS && 2 * strong >= count { mixed } else { Vec::new() }
}
