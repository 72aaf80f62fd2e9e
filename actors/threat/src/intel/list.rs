//! Reads plain lists as they are published: one value a line, the first column of a table, a hosts file, or domain rules of an ad blocker.

use std::{borrow::Cow, net::IpAddr};

use super::{
    indicator::Indicator,
    set::{ALWAYS, Set},
};

const DELIMITERS: [char; 4] = ['\t', ',', ';', '|'];
/// The lines from which the delimiter is inferred.
const SAMPLE_LINES: usize = 100;
/// So many lines may be titles and headers, however short the list is.
const HEADER_LINES: usize = 10;

pub(super) fn read(document: &[u8]) -> Result<Set, String> {
    let text = decode(document);
    match text.trim_start().chars().next() {
        None => return Err("it is empty; a list without indicators needs a comment line".to_owned()),
        Some('<') => return Err("it is HTML or XML, not a list".to_owned()),
        Some(_) => {}
    }
    let is_comment = |line: &str| line.starts_with(['#', ';', '!']) || line.starts_with("//");
    let is_blank = |line: &str| line.chars().all(|c| c == '"' || DELIMITERS.contains(&c));
    let lines = text.split(['\n', '\r']).map(|line| line.trim_start_matches('\u{feff}').trim());
    let lines = lines.filter(|line| !is_blank(line) && !is_comment(line));
    // A URL may contain a comma or semicolon, so it ends at one only in a table.
    let sample = Vec::from_iter(lines.clone().take(SAMPLE_LINES));
    let is_common =
        |delimiter: &char| sample.iter().filter(|line| line.contains(*delimiter)).count() * 2 > sample.len();
    let delimiter = DELIMITERS.into_iter().find(is_common);

    let mut set = Set::default();
    for line in lines {
        match host_names(line) {
            Some(mut names) => names.try_for_each(|name| set.add(Indicator::parse(name), ALWAYS))?,
            None => set.add(first_column(line, delimiter).and_then(Indicator::parse), ALWAYS)?,
        }
    }
    let usable = set.len();
    let skipped = set.skipped;
    if skipped > usable + HEADER_LINES || (usable == 0 && skipped > 0) {
        return Err(format!(
            "{skipped} of its {} entries don't start with a usable address, network, domain, URL or hash",
            usable + skipped
        ));
    }
    Ok(set.finish())
}

/// Decodes UTF-16 with a byte order mark, or else UTF-8.
pub(super) fn decode(document: &[u8]) -> Cow<'_, str> {
    let wide = |bytes: &[u8], unit: fn([u8; 2]) -> u16| {
        String::from_utf16_lossy(&Vec::from_iter(bytes.as_chunks().0.iter().copied().map(unit))).into()
    };
    match document {
        [0xff, 0xfe, rest @ ..] => wide(rest, u16::from_le_bytes),
        [0xfe, 0xff, rest @ ..] => wide(rest, u16::from_be_bytes),
        [0xef, 0xbb, 0xbf, rest @ ..] | rest => String::from_utf8_lossy(rest),
    }
}

/// Returns the blocked names of a line of a hosts file, without the machine's own.
fn host_names(line: &str) -> Option<impl Iterator<Item = &str>> {
    let (address, names) = line.split('#').next()?.trim_end().split_once(char::is_whitespace)?;
    let is_sink = match address.split('%').next()?.parse().ok()? {
        IpAddr::V4(address) => address.is_unspecified() || address.is_loopback() || address.is_broadcast(),
        IpAddr::V6(address) => {
            address.is_unspecified() || address.is_loopback() || address.octets()[0] >= 0xfe
        }
    };
    let is_own = |name: &str| !name.contains('.') || ["localhost.localdomain", "0.0.0.0"].contains(&name);
    is_sink.then(|| names.split_whitespace().filter(move |name| !is_own(name)))
}

/// Returns the value that a line starts with, unless the rest of the line changes its meaning.
fn first_column(line: &str, delimiter: Option<char>) -> Option<&str> {
    if let Some(rule) = line.strip_prefix("||") {
        return rule.strip_suffix('^').filter(|domain| !domain.contains('/'));
    }
    let is_separator = |c: char| c.is_whitespace() || DELIMITERS.contains(&c);
    let (value, rest) = match line.strip_prefix('"') {
        Some(quoted) => quoted.split_once('"')?,
        None => {
            let end = line.find(is_separator).unwrap_or(line.len());
            let is_url = line[..end].contains("//");
            let url_end = || line.find(|c: char| c.is_whitespace() || Some(c) == delimiter);
            line.split_at(if is_url { url_end().unwrap_or(line.len()) } else { end })
        }
    };
    let is_address = |text: &str| text.parse::<IpAddr>().is_ok();
    let second = rest.split(|c| is_separator(c) || "-\"".contains(c)).find(|field| !field.is_empty());
    let is_range = is_address(value) && second.is_some_and(is_address);
    // An error message may start with the name of its server.
    let is_sentence = rest.starts_with(' ')
        && rest.trim_start().starts_with(char::is_alphabetic)
        && matches!(Indicator::parse(value), Some(Indicator::Domain(_)));
    (!is_range && !is_sentence).then_some(value)
}
