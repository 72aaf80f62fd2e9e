//! Splits a hit of several lines, so that masking keeps what `diff`, `cat -n`, `grep` or a mail program put before each line.

use std::{cell::LazyCell, ops::Range};

use aesp_scan::Hit;
use aesp_values::plausible;

/// No shorter line of a value is sought elsewhere.
const MIN_CERTAIN_BYTES: usize = 8;

/// Replaces each hit that spans lines behind a margin by one for each line. The hits are in order and don't overlap.
pub(crate) fn split(text: &str, hits: &mut Vec<Hit<'_>>) {
    let spans_lines = |hit: &Hit<'_>| !hit.is_binary() && text[hit.start..hit.end].contains('\n');
    if !hits.iter().any(spans_lines) {
        return;
    }
    let has_hunk = LazyCell::new(|| text.contains("@@ -") || text.contains("```diff"));
    for hit in std::mem::take(hits) {
        let lines = spans_lines(&hit).then(|| contents(text, hit.start..hit.end, *has_hunk)).flatten();
        let Some(lines) = lines else {
            hits.push(hit);
            continue;
        };
        for Range { start, end } in lines {
            let is_telling = end - start >= MIN_CERTAIN_BYTES && plausible::has_digit(&text[start..end]);
            hits.push(Hit { start, end, is_certain: hit.is_certain && is_telling, ..hit });
        }
    }
}

/// Returns a span's part of each line, if all of its lines have a margin.
fn contents(text: &str, span: Range<usize>, has_hunk: bool) -> Option<Vec<Range<usize>>> {
    let first = text[..span.start].rfind('\n').map_or(0, |at| at + 1);
    let mut lines = Vec::new();
    let mut at = first;
    for line in text[first..span.end].split('\n') {
        lines.push(at..at + line.len());
        at += line.len() + 1;
    }
    let mut strip = |length: &dyn Fn(&str) -> Option<usize>| {
        let lengths: Option<Vec<_>> = lines.iter().map(|line| length(&text[line.clone()])).collect();
        let Some(lengths) = lengths.filter(|lengths| lines[0].start + lengths[0] <= span.start) else {
            return false;
        };
        lines.iter_mut().zip(lengths).for_each(|(line, length)| line.start += length);
        true
    };
    let path = text[first..span.start].split_once(':').map_or("", |(path, _)| path);
    let is_path = path.contains(char::is_alphabetic) && !path.contains(' ');
    let has_path =
        is_path && strip(&|line| line.strip_prefix(path)?.starts_with([':', '-']).then_some(path.len() + 1));
    let has_number = strip(&number_length);
    let has_quote = strip(&quote_length);
    let has_mark = strip(&|line| mark_length(line, has_hunk));
    if !(has_path || has_number || has_quote || has_mark) {
        return None;
    }
    lines[0].start = span.start;
    let trimmed = |line: Range<usize>| {
        let rest = text[line.clone()].trim_ascii_start();
        let start = line.end - rest.len();
        start..start + rest.trim_ascii_end().len()
    };
    Some(lines.into_iter().map(trimmed).filter(|line| !line.is_empty()).collect())
}

fn number_length(line: &str) -> Option<usize> {
    let number = line.trim_start_matches(' ');
    let rest = number.trim_start_matches(|sign: char| sign.is_ascii_digit());
    let content = rest.strip_prefix(['\t', ':', '-', '|', '→']).or(rest.strip_prefix(" |"))?;
    (rest.len() < number.len()).then_some(line.len() - content.len())
}

fn quote_length(line: &str) -> Option<usize> {
    let is_quoted = line.starts_with('>') || line.starts_with("< ") || line == "<";
    let rest = line.get(1..)?.trim_start_matches(['>', ' ']);
    is_quoted.then_some(line.len() - rest.len())
}

/// Outside a hunk, a space is indentation.
fn mark_length(line: &str, has_hunk: bool) -> Option<usize> {
    match line.as_bytes() {
        [b'+' | b'-', ..] => Some(1),
        _ if !has_hunk => None,
        [b' ', ..] => Some(1),
        [] | [b'\r'] | [b'\\', b' ', ..] => Some(line.len()),
        [b'@', b'@', b' ', ..] => Some(line.find(" @@ ").map_or(line.len(), |at| at + " @@ ".len())),
        _ => None,
    }
}
