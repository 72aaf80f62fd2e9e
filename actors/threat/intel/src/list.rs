//! Reads a feed of the kind `list`. Tables and JSON have their own readers; this one reads a value a line, hosts files, and the
//! rules of ad blockers.

use std::{mem::discriminant, net::IpAddr};

use super::{
    Column,
    entry::Entry,
    indicator::{Indicator, address},
    reading::Reading,
    records,
    set::ALWAYS,
    table::{self, Table},
    text::{self, DELIMITERS},
    urls, zone,
};

/// The lines from which the format is inferred.
const SAMPLE_LINES: usize = 100;
/// The options of an ad blocker's rule that don't narrow it to some requests of a page.
const WHOLE_SITE_OPTIONS: [&str; 4] = ["all", "document", "doc", "important"];

pub(super) fn read(document: &[u8], column: Option<&Column>, reading: &mut Reading) -> Result<(), String> {
    let text = text::plain(document)?;
    let sample = Vec::from_iter(text::entries(&text).take(SAMPLE_LINES));
    let Some(first) = sample.first() else {
        reading.is_only_comments = !text::lines(&text).any(table::is_heading_line);
        return Ok(());
    };
    if records::is_json(first) {
        return records::read(&text, column, reading);
    }
    if zone::is_zone(&sample) {
        return zone::read(&text, reading);
    }
    if column.is_none() && is_joined(&sample) && !text::lines(&text).any(table::is_heading_line) {
        let mut values = text::entries(&text).flat_map(words);
        return values.try_for_each(|value| reading.add(Entry::of(Indicator::parse(value)), &ALWAYS, &value));
    }
    let is_in_urls = |delimiter: char| {
        column.is_none()
            && urls::contain(&sample, delimiter)
            && !Table::new(&text, delimiter).has_clear_headings()
    };
    // A URL may contain a comma or semicolon, so it ends at one only in a table.
    let delimiter = table::delimiter(&sample).filter(|delimiter| !is_in_urls(*delimiter));
    let has_rules = holds_for_most(&sample, |line| host_names(line).is_some() || line.starts_with("||"));
    if column.is_some() || (delimiter.is_some() && !has_rules) {
        let table = Table::new(&text, delimiter.unwrap_or(' '));
        let columns = table.columns(column);
        let starts_with_value = holds_for_most(&sample, |line| first_indicator(line, delimiter).is_some())
            && !columns.as_ref().is_ok_and(|columns| columns.starts_with_others);
        if column.is_some() || table.has_headings() || !starts_with_value {
            let columns = columns?;
            if column.is_none() && !table.has_headings() && columns.span.is_none() {
                text::entries(&text).for_each(|line| reading.add_further(further_addresses(line), &line));
            }
            return table.read(&columns, reading);
        }
    }
    for line in text::entries(&text) {
        let mut add = |entry: Entry| reading.add(entry, &ALWAYS, &line);
        match host_names(line) {
            Some(names) => names.map(|name| Entry::of(Indicator::parse(name))).try_for_each(add)?,
            None => {
                add(entry(line, delimiter))?;
                reading.add_further(further_values(line, delimiter), &line);
            }
        }
    }
    Ok(())
}

/// Returns whether the values follow each other on one line, or on long lines, with nothing else between them.
fn is_joined(sample: &[&str]) -> bool {
    let first = Vec::from_iter(words(sample[0]).take(SAMPLE_LINES).map(Indicator::parse));
    let values = Vec::from_iter(first.iter().flatten());
    let is_one_kind = values.windows(2).all(|pair| discriminant(pair[0]) == discriminant(pair[1]));
    // Two addresses may bound a range, and a short row may name a reporter or a victim.
    let least = if sample.len() == 1 && is_one_kind { 3 } else { 6 };
    values.len() >= least && values.len() * 10 >= first.len() * 9 && host_names(sample[0]).is_none()
}

fn words(line: &str) -> impl Iterator<Item = &str> {
    line.split(is_separator).map(|word| word.trim_matches('"')).filter(|word| !word.is_empty())
}

/// Counts the addresses that directly follow a row's first.
fn further_addresses(line: &str) -> usize {
    words(line).take_while(|word| address(word).is_some()).skip(1).count()
}

fn holds_for_most(sample: &[&str], condition: impl Fn(&str) -> bool) -> bool {
    sample.iter().filter(|line| condition(line)).count() * 2 > sample.len()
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

fn entry(line: &str, delimiter: Option<char>) -> Entry {
    let first = first_indicator(line, delimiter);
    if first.is_none()
        && line.split_whitespace().skip(1).take(SAMPLE_LINES).any(|word| Indicator::parse(word).is_some())
    {
        return Entry::Skipped(
            "has a value that isn't its first word alone; if the lines are a table, set `column`",
        );
    }
    Entry::of(first)
}

fn first_indicator(line: &str, delimiter: Option<char>) -> Option<Indicator> {
    match line.strip_prefix("||") {
        Some(rule) => blocked_by(rule),
        None => Indicator::parse(first_column(line, delimiter)?.0),
    }
}

/// Counts the values that directly follow a line's indicator. They aren't used, because they may name its reporter or its victim.
fn further_values(line: &str, delimiter: Option<char>) -> usize {
    let Some((value, rest)) = first_column(line, delimiter).filter(|(_, rest)| !rest.is_empty()) else {
        return 0;
    };
    let Some(first) = Indicator::parse(value) else { return 0 };
    // A table's other cells describe the first, and a file's name follows its digest.
    let has_details = delimiter.is_some() || value.bytes().all(|byte| byte.is_ascii_hexdigit());
    let values = words(rest).map_while(Indicator::parse);
    values.take_while(|next| !has_details || discriminant(next) == discriminant(&first)).count()
}

fn is_separator(c: char) -> bool {
    c.is_whitespace() || DELIMITERS.contains(&c)
}

/// Returns the domain or URL of an ad blocker's rule, unless the rule has wildcards or blocks only some requests.
fn blocked_by(rule: &str) -> Option<Indicator> {
    let (pattern, options) = rule.rsplit_once('$').unwrap_or((rule, "all"));
    if !options.split(',').all(|option| WHOLE_SITE_OPTIONS.contains(&option)) {
        return None;
    }
    let pattern = pattern.trim_end_matches('|');
    if !pattern.contains('/') {
        return Indicator::parse(pattern.strip_suffix('^')?);
    }
    let url = pattern.trim_end_matches('^');
    if url.contains(['*', '^']) {
        return None;
    }
    // Without a scheme, `192.0.2.1/8` would be a network.
    Indicator::parse(&format!("http://{url}"))
}

/// Returns the value that a line starts with and the rest of the line, unless that changes its meaning.
fn first_column(line: &str, delimiter: Option<char>) -> Option<(&str, &str)> {
    let (value, rest) = match line.strip_prefix('"') {
        Some(quoted) => quoted.split_once('"')?,
        None => {
            let end = line.find(is_separator).unwrap_or(line.len());
            let is_url = line[..end].contains("//") || (end < line.len() && urls::has_path(&line[..end]));
            let url_end = || line.find(|c: char| c.is_whitespace() || Some(c) == delimiter);
            line.split_at(if is_url { url_end().unwrap_or(line.len()) } else { end })
        }
    };
    // In `URL, URL`, the comma is no part of the first.
    let value = if rest.starts_with(' ') { value.trim_end_matches(DELIMITERS) } else { value };
    let is_address = |text: &str| address(text).is_some();
    let second = rest.split(|c| is_separator(c) || "-\"".contains(c)).find(|field| !field.is_empty());
    let is_range = is_address(value) && second.is_some_and(is_address);
    // An error message may start with the name of its server.
    let is_sentence = rest.starts_with(' ')
        && rest.trim_start().starts_with(char::is_alphabetic)
        && matches!(Indicator::parse(value), Some(Indicator::Domain(_)));
    (!is_range && !is_sentence).then_some((value, rest))
}
