//! The rows of LaTeX's `tabular`: `Last name & Date of birth \\`.

use super::{
    Candidate,
    slice::Slice,
    table::{Cell, Row, Table},
};

/// The commands that stand between rows.
const RULES: [&str; 7] =
    ["\\hline", "\\cline", "\\toprule", "\\midrule", "\\cmidrule", "\\addlinespace", "\\endhead"];

pub(super) fn read<'t>(candidate: &Candidate<'t, '_>) -> Option<Table<'t>> {
    // Most lines fail here.
    if !candidate.previous.starts_with('\\') {
        return None;
    }
    let header = row(candidate.line)?;
    if header.count_keys(candidate.vocabulary) == 0 {
        return None;
    }
    let mut table = Table::new(header);
    table.is_drawn = true;
    let lines = candidate.rest.clone().filter(|line| !is_between_rows(line.text));
    table.rows.extend(lines.map_while(row));
    (!table.rows.is_empty()).then_some(table)
}

fn is_between_rows(line: &str) -> bool {
    let line = line.trim_ascii();
    line.is_empty()
        || (!line.contains('&') && (line.starts_with('%') || RULES.iter().any(|rule| line.starts_with(rule))))
}

/// Reads a line of several cells. The last row of a table needs no `\\`.
fn row(line: Slice<'_>) -> Option<Row<'_>> {
    let content = line.take(line.text.find("\\\\").unwrap_or(line.text.len())).trim();
    let content = content.between("\\hline", "").unwrap_or(content);
    let mut cells = Vec::new();
    let mut start = 0;
    for (at, _) in content.text.match_indices('&').filter(|(at, _)| !content.text[..*at].ends_with('\\')) {
        cells.push(cell(content.take(at).skip(start)));
        start = at + 1;
    }
    cells.push(cell(content.skip(start)));
    (cells.len() > 1).then(|| Row { span: line.span(), cells })
}

/// Returns a cell without a command around it, such as `\textbf{…}` or `\multicolumn{1}{c}{…}`.
fn cell(written: Slice<'_>) -> Cell<'_> {
    let written = written.trim();
    let is_command =
        ["\\text", "\\emph", "\\multi", "\\thead"].iter().any(|name| written.text.starts_with(name));
    let argument = match written.text.rfind('{') {
        Some(brace) if is_command => written.skip(brace).between("{", "}"),
        _ => written.between("{\\bf ", "}"),
    };
    Cell::plain(argument.map_or(written, |inside| inside.take(inside.text.trim_end_matches('}').len())))
}
