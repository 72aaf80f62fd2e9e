//! Splits a query of SQL into tokens.

use std::ops::Range;

/// The words, strings and signs of a query, without its comments.
pub(crate) struct Tokens<'q> {
    pub(crate) query: &'q str,
    pub(crate) at: usize,
}

impl Iterator for Tokens<'_> {
    type Item = Range<usize>;

    fn next(&mut self) -> Option<Range<usize>> {
        loop {
            let rest = self.query[self.at..].trim_start();
            let start = self.query.len() - rest.len();
            let first = rest.chars().next()?;
            let through =
                |closer: &str| rest[1..].find(closer).map_or(rest.len(), |at| 1 + at + closer.len());
            let length = match rest.as_bytes() {
                [b'-', b'-', ..] => through("\n"),
                [b'/', b'*', ..] => through("*/"),
                [b'\'' | b'"' | b'`', ..] => through(&rest[..1]),
                [b'-' | b'#', b'>', b'>', ..] => 3,
                [b'-' | b'#', b'>', ..] | [b'|', b'|', ..] => 2,
                [b'[', ..] => through("]"),
                _ if is_in_name(first) => rest.find(|sign| !is_in_name(sign)).unwrap_or(rest.len()),
                _ => first.len_utf8(),
            };
            self.at = start + length;
            if !rest.starts_with("--") && !rest.starts_with("/*") {
                return Some(start..self.at);
            }
        }
    }
}

pub(crate) fn is_in_name(sign: char) -> bool {
    sign.is_alphanumeric() || sign == '_'
}
