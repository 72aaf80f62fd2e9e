//! Tells apart the records of "Field | Value" tables that stand one below the other, and were read as one table.

use std::{collections::HashSet, ops::Range};

use aesp_record_model::{Vocabulary, titles};

use super::{shape, table::Row};

/// The level of a gap without a heading. Markdown's deepest is 6.
const UNTITLED: usize = 7;
const SEPARATORS: [char; 5] = ['|', '│', ',', ';', '\t'];

/// Rows with no gap between them.
struct Run {
    rows: Range<usize>,
    /// The level of the highest heading above it.
    level: usize,
}

/// Returns the rows of each record. Unless a known key repeats, there is one.
///
/// A run joins the one above if it stands under a lower heading than others do, and has other keys.
pub(super) fn records(rows: &[&Row<'_>], text: &str, vocabulary: &dyn Vocabulary) -> Vec<Range<usize>> {
    let keys: Vec<_> = rows.iter().map(|row| known_key(row, vocabulary)).collect();
    let mut seen = HashSet::new();
    // Somebody's two phone numbers stand together.
    let repeats = keys.chunk_by(PartialEq::eq).filter_map(|same| same[0]).any(|key| !seen.insert(key));
    let runs = runs(rows, text);
    let has_namesakes = || {
        runs.iter()
            .skip(1)
            .any(|run| keys[run.rows.start].is_some() && keys[run.rows.start] == keys[run.rows.start - 1])
    };
    if !repeats && !has_namesakes() {
        return std::iter::once(0..rows.len()).collect();
    }
    let highest = runs.iter().skip(1).map(|run| run.level).min();
    let mut starts = Vec::new();
    seen.clear();
    for run in &runs {
        let own = &keys[run.rows.clone()];
        if starts.is_empty()
            || Some(run.level) == highest
            || own.iter().flatten().any(|key| seen.contains(key))
        {
            starts.push(run.rows.start);
            seen = HashSet::new();
        }
        seen.extend(own.iter().flatten());
        starts.extend(repeats_of_first(own).map(|at| run.rows.start + at));
    }
    starts.push(rows.len());
    starts.windows(2).map(|pair| pair[0]..pair[1]).collect()
}

fn known_key<'t>(row: &Row<'t>, vocabulary: &dyn Vocabulary) -> Option<&'t str> {
    shape::is_key(&row.cells.first()?.key(), vocabulary).then(|| row.first())
}

/// Returns where the first known key comes again after other keys.
fn repeats_of_first(keys: &[Option<&str>]) -> impl Iterator<Item = usize> {
    let first = keys.iter().position(Option::is_some).unwrap_or(keys.len());
    // A record may begin with rows that the vocabulary doesn't know, such as its id.
    let lead = move |at: usize| keys[..at].iter().rev().take(first).take_while(|key| key.is_none()).count();
    (first + 1..keys.len())
        .filter(move |at| keys[*at] == keys[first] && keys[at - 1] != keys[first])
        .map(move |at| at - lead(at))
}

fn runs(rows: &[&Row<'_>], text: &str) -> Vec<Run> {
    let mut runs = vec![Run { rows: 0..1, level: UNTITLED }];
    for at in 1..rows.len() {
        let gap = text.get(rows[at - 1].span.end..rows[at].span.start).unwrap_or_default();
        let lines =
            gap.split_inclusive('\n').skip(1).filter(|line| line.ends_with('\n')).map(str::trim_ascii);
        let has_gap =
            lines.clone().any(|line| line.is_empty() || is_title(line) || is_header(line.split(SEPARATORS)));
        if has_gap || is_title(rows[at].first()) || is_header(rows[at].texts()) {
            let levels = lines.filter_map(titles::heading).map(|(level, _)| level);
            runs.push(Run { rows: at..at + 1, level: levels.min().unwrap_or(UNTITLED) });
        } else if let Some(run) = runs.last_mut() {
            run.rows.end = at + 1;
        }
    }
    runs
}

fn is_title(line: &str) -> bool {
    titles::heading(line).is_some() || line.starts_with("-[ RECORD")
}

fn is_header<'t>(cells: impl Iterator<Item = &'t str>) -> bool {
    cells.map(str::trim_ascii).any(shape::is_value_heading)
}
