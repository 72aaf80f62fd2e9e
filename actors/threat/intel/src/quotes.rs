//! Tells a quoted cell of several lines from the rows between two stray quotes.

use super::{indicator::Indicator, text};

/// How a cell that is still quoted at the end of its first line ends.
pub(super) enum Ending {
    /// A quote ends it, after so many more lines.
    Closed { lines: usize },
    /// The next quote is in the middle of a cell, so the first one opened none.
    Stray,
    /// No quote follows.
    Never,
}

impl Ending {
    /// Source: RFC 4180 §2, by which a separator or the end of the line follows a closing quote.
    pub(super) fn among<'a>(later: impl Iterator<Item = &'a str>, delimiter: char) -> Self {
        for (position, line) in later.enumerate() {
            let unescaped = line.replace("\"\"", "");
            let Some((_, rest)) = unescaped.split_once('"') else { continue };
            let ends_cell = rest.trim().is_empty()
                || rest.starts_with(delimiter)
                || rest.trim_start_matches(' ').starts_with(delimiter);
            return if ends_cell { Self::Closed { lines: position + 1 } } else { Self::Stray };
        }
        Self::Never
    }
}

/// Returns the further lines of a quoted cell that look like rows, if most do: they have an indicator where its first line has one.
pub(super) fn hidden_rows<'a>(
    first: &str,
    further: impl Iterator<Item = &'a str>,
    delimiter: char,
) -> Vec<&'a str> {
    let is_value = |cell: &str| !cell.contains('"') && Indicator::parse(cell).is_some();
    let Some(column) = first.split(delimiter).position(|cell| is_value(cell.trim_matches(['"', ' ']))) else {
        return Vec::new();
    };
    let is_row =
        |line: &str| line.contains(delimiter) && line.split(delimiter).nth(column).is_some_and(is_value);
    let entries = further.filter(|line| text::is_entry(line));
    let (rows, others): (Vec<&str>, Vec<&str>) = entries.partition(|line| is_row(line));
    if rows.len() > others.len() { rows } else { Vec::new() }
}
