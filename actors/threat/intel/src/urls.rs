//! Tells a list of URLs that contain a separator from a table without headings whose first column has URLs.

use std::net::IpAddr;

use super::{
    headings::{is_among, words},
    indicator::Indicator,
    text,
};

/// Words by which providers classify a URL.
const LABELS: &str = "adware block blocked botnet c2 critical exploit fraud high low malicious malware medium offline \
    online phish phishing ransomware scam spam suspicious trojan";
/// With one of these endings, what looks like a domain is the end of a path.
const EXTENSIONS: &str = "apk asp aspx bin cgi dll doc docx exe gif htm html jpeg jpg js jsp pdf php png sh shtml txt xls xlsx zip";

/// Returns whether the separator belongs to the URLs: fewer than a quarter of the lines that have it show cells.
pub(super) fn contain(sample: &[&str], delimiter: char) -> bool {
    let has_delimiter =
        |line: &&str| line.split_whitespace().next().is_some_and(|word| word.contains(delimiter));
    let lines = Vec::from_iter(sample.iter().copied().filter(has_delimiter));
    let rows = lines.iter().filter(|line| !is_one_url(line, delimiter)).count();
    rows * 4 < lines.len()
}

/// Returns whether a value is a URL that goes on after its host, with or without a scheme.
pub(super) fn has_path(value: &str) -> bool {
    let without_scheme = value.split_once("//").map_or(value, |(_, rest)| rest);
    without_scheme.contains(['/', '?']) && matches!(Indicator::parse(value), Some(Indicator::Exact(_)))
}

fn is_one_url(line: &str, delimiter: char) -> bool {
    let (url, note) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
    let Some((start, rest)) = url.split_once(delimiter) else { return false };
    !text::is_entry(note)
        && !url.contains('"')
        && has_path(start)
        && !start.ends_with('/')
        && !is_score_or_name(rest)
        && !rest.split(delimiter).any(is_cell)
}

/// Returns whether all that follows a separator is one number or word, such as a score or a malware family.
fn is_score_or_name(rest: &str) -> bool {
    let is_name = rest.len() > 2 && rest.chars().all(|c| c.is_alphanumeric() || c == '_' || c == '-');
    is_name || rest.parse::<f64>().is_ok()
}

/// Returns whether text after a separator is what tables have there: nothing, a time, a label or another indicator.
fn is_cell(part: &str) -> bool {
    if part.is_empty() || text::time(part).is_some() || part.parse::<IpAddr>().is_ok() {
        return true;
    }
    let words = words(part);
    let is_word = !part.contains(['/', '.', '=']);
    if is_word && words.iter().any(|word| is_among(word, LABELS)) {
        return true;
    }
    let is_file = !part.contains("://") && words.last().is_some_and(|last| is_among(last, EXTENSIONS));
    !is_file && part.contains(char::is_alphabetic) && Indicator::parse(part).is_some()
}
