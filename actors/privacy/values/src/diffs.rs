//! Finds the edges of a diff's hunks, and the passwords that have lost their keys there.

use std::{
    ops::{Range, RangeInclusive},
    sync::LazyLock,
};

use aesp_records::is_notice;
use regex::Regex;

use crate::{passwords, plausible};

/// Git cuts the line at 80 bytes, and then drops spaces and a split character.
pub const CUT_BYTES: RangeInclusive<usize> = 76..=80;
/// Git drops that too, so a padded row may be cut at any length.
pub const PADDING: &str = "  ";

/// A hunk's heading, the line that `grep` prints between its passages, or what may be a tool's notice that it has left lines out.
static GAPS: LazyLock<Regex> = LazyLock::new(|| {
    let notice = r"[.…\[(<-][^\r\n]*?(?i-u:truncated|omitted|hidden|skipped|more|snip)[^\r\n]*";
    Regex::new(&format!(r"\n(?:@@ -[0-9, +]+@@ ?([^\r\n]*)|--|({notice}))\r?\n"))
        .expect("the pattern is valid")
});

/// The `value` of a pair, with the marks of YAML, JSON or XML, or an indented word of a block.
static VALUE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"^[ +-]\s*(?:"?value"?: *["']?|<value>|  )([^\s"'<]+)(?:["'<]|$)"#)
        .expect("the pattern is valid")
});

/// Returns the runs of lines that follow each other in the original too, if a text has several.
pub fn passages(text: &str) -> Vec<Range<usize>> {
    let gaps = GAPS.captures_iter(text).filter(|gap| gap.get(2).is_none_or(|line| is_notice(line.as_str())));
    let mut ends: Vec<_> = gaps.map(|gap| gap.get_match()).flat_map(|gap| [gap.start(), gap.end()]).collect();
    if !ends.is_empty() {
        ends.push(text.len());
    }
    let mut start = 0;
    ends.into_iter().map(|end| std::mem::replace(&mut start, end)..end).collect()
}

/// Returns the lines in headings that git may have cut, each with the offset of the line below.
pub fn cut_lines(text: &str) -> impl Iterator<Item = (Range<usize>, usize)> {
    GAPS.captures_iter(text).filter_map(|gap| {
        let line =
            gap.get(1).filter(|line| CUT_BYTES.contains(&line.len()) || line.as_str().contains(PADDING))?;
        Some((line.range(), gap.get(0)?.end()))
    })
}

/// Returns the passwords of the URLs that are cut before their hosts.
pub fn cut_passwords(text: &str) -> impl Iterator<Item = Range<usize>> {
    cut_lines(text).filter_map(|(line, _)| {
        let (_, login) = text[line.clone()].rsplit_once("://")?;
        let (user, rest) = login.split_once(':')?;
        let password = rest.trim_end_matches('@');
        let is_open = ![user, password].iter().any(|part| part.contains(['/', '@', ' ', '"', '\'']));
        let is_port = !password.contains(char::is_alphabetic);
        let start = line.end - rest.len();
        (is_open && !is_port && plausible::password(password)).then_some(start..start + password.len())
    })
}

/// Returns what looks like a password in the passages that begin below a pair's name or a block's key.
pub fn nameless_values<'a>(
    text: &'a str,
    passages: &'a [Range<usize>],
) -> impl Iterator<Item = Range<usize>> {
    passages.iter().skip(1).filter_map(|passage| {
        let value = VALUE.captures(text[passage.clone()].lines().next()?)?.get(1)?;
        passwords::is_mixed(value.as_str())
            .then(|| passage.start + value.start()..passage.start + value.end())
    })
}
