//! Tables with bars between their columns: Markdown, and the boxes that database clients and terminal libraries draw.

use std::borrow::Cow;

use aesp_record_model::{Escapes, Vocabulary};

use super::{
    Candidate,
    lines::Lines,
    polars,
    realign::realign,
    shape,
    slice::Slice,
    table::{Cell, Row, Table},
    two_lines,
    words::Measure,
};

/// How many lines a cell with raw line breaks, or a header, has at most.
const MAX_CELL_LINES: usize = 8;
/// How many lines that are no rows may stand between two rows.
const MAX_OTHER_LINES: usize = 3;
/// The same in a box, with its rules and empty lines.
const MAX_STRAY_LINES: usize = 10;

pub(super) fn read<'t>(candidate: &Candidate<'t, '_>) -> Option<Table<'t>> {
    let line = candidate.line.trim();
    if !has_bar(line.text) || shape::is_rule(line.text) || opens_block(line.text) {
        return None;
    }
    let mut next = candidate.rest.peek()?.trim().text;
    let is_double_spaced = next.is_empty();
    if is_double_spaced {
        next = candidate.rest.clone().nth(1).filter(|line| shape::is_rule(line.text))?.trim().text;
    }
    let is_framed =
        |line: &str| line.len() > 3 && line.starts_with(shape::is_bar) && line.ends_with(shape::is_bar);
    // Polars prints a row of dashes between the headings and the types.
    let is_ruled = shape::is_rule(next)
        && !next.contains('┆')
        && (shape::count_dashed(next) > 1 || is_framed(line.text));
    // The line above a box may have a bar too, as a log's or a pipeline has.
    let has_edge = line.text.starts_with(shape::is_bar) || line.text.ends_with(shape::is_bar);
    if is_ruled && !has_edge && next.starts_with(['+', '┌', '╭', '╔', '╒', '┏']) {
        return None;
    }
    let is_asciidoc = candidate.previous == "|===" && line.text.starts_with('|') && next.starts_with('|');
    if !(is_ruled || is_asciidoc || (is_framed(line.text) && is_framed(next))) {
        return None;
    }
    let has_top = shape::is_rule(candidate.previous);
    let frame = Frame {
        header: candidate.line,
        is_double_spaced,
        outer_bars: if has_top { count_outer_bars(line.text) } else { 0 },
        has_border: is_framed(line.text) || (line.text.starts_with('|') && next.starts_with('|')),
        is_markdown: !has_top && line.text.contains('|') && !(is_ruled && next.contains('+')),
    };
    let mut header = frame.row(candidate.line, 0);
    if line.text.starts_with("||") && !next.starts_with("||") && !is_ruled {
        // Jira doubles the bars of a header.
        header.cells.retain(|cell| !cell.text().is_empty());
    }
    let mut table = Table::new(header);
    table.is_drawn = is_ruled || has_top;
    let mut lines = candidate.rest.clone();
    if is_double_spaced {
        lines.next();
    }
    if line.text.contains('┆') {
        polars::read_header_lines(&mut table, &mut lines, |line| frame.row(line, 0));
    }
    if !is_ruled {
        frame.read_header_lines(&mut table, &mut lines);
        frame.read_wrapped_headings(&mut table, &mut lines, candidate.vocabulary);
    }
    let first = lines.clone().take(2).find(|line| !shape::is_rule(line.text))?;
    let is_title = table.width() == 1 && has_top && frame.row(first, 0).cells.len() > 1;
    if is_title || !(table.is_drawn || table.header.filled().any(shape::is_label)) {
        return None;
    }
    frame.read_rows(&mut table, lines, candidate.vocabulary);
    if !frame.is_markdown {
        span_further_lines(&mut table.rows, candidate.rest.text);
    }
    table.lower_header(candidate.vocabulary);
    realign(&mut table, candidate.rest.text, candidate.vocabulary);
    (!table.rows.is_empty()).then_some(table)
}

/// Extends each row over its further lines, so that they lie in its record. `text` is the whole text.
fn span_further_lines(rows: &mut [Row<'_>], text: &str) {
    let has_rule_between = |pair: &[Row<'_>]| {
        let between = text.get(pair[0].span.end..pair[1].span.start).unwrap_or_default();
        between.lines().any(|line| is_rule(line) && shape::count_dashed(line) > 1)
    };
    let is_grid = rows.windows(2).any(has_rule_between);
    let mut first = 0;
    for at in 1..rows.len() {
        let line = &rows[at];
        let is_sparse = line.first().is_empty() && line.filled().count() * 2 <= line.cells.len();
        let is_in_same_box = is_grid && is_sparse && !has_rule_between(&rows[at - 1..=at]);
        if is_in_same_box
            || polars::is_further_line(line, text)
            || is_marked_as_further(&rows[at - 1], line, text)
        {
            rows[first].span.end = rows[at].span.end;
        } else {
            first = at;
        }
    }
}

/// Returns whether a line fills only the cells that psql has marked as continued or wrapped in the line above.
fn is_marked_as_further(above: &Row<'_>, line: &Row<'_>, text: &str) -> bool {
    let is_marked = |(upper, lower): (&Cell<'_>, &Cell<'_>)| {
        let after = text.get(upper.content.end()..above.span.end).unwrap_or_default();
        let is_wrapped = upper.text().ends_with(['.', '…']) && lower.text().starts_with(['.', '…']);
        is_wrapped || after.trim_start().starts_with(['+', '↵'])
    };
    let mut pairs = above.cells.iter().zip(&line.cells);
    pairs.clone().any(is_marked) && pairs.all(|pair| pair.1.text().is_empty() || is_marked(pair))
}

/// Returns whether a line's only bar begins a block of YAML.
fn opens_block(line: &str) -> bool {
    let head = line.trim_end_matches(['-', '+']).strip_suffix(" |");
    head.is_some_and(|head| !has_bar(head) && head.ends_with([':', '-']))
}

/// Returns how many boxes stand around a line's own, as the AWS CLI nests them.
fn count_outer_bars(line: &str) -> usize {
    let left = line.bytes().take_while(|byte| *byte == b'|').count();
    let right = line[left..].bytes().rev().take_while(|byte| *byte == b'|').count();
    left.min(right).saturating_sub(1)
}

/// Returns whether a line below the header is a rule, and not a row of dashes for missing values.
fn is_rule(line: &str) -> bool {
    shape::is_rule(line) && !line.contains(" - ")
}

fn has_bar(line: &str) -> bool {
    // The bars of box drawing begin with the byte 0xE2.
    memchr::memchr2(b'|', 0xE2, line.as_bytes()).is_some_and(|at| line[at..].contains(shape::is_bar))
}

/// How a table is drawn.
struct Frame<'t> {
    header: Slice<'t>,
    outer_bars: usize,
    /// Whether the header begins with a bar.
    has_border: bool,
    is_markdown: bool,
    /// Whether an empty line follows each line.
    is_double_spaced: bool,
}

impl<'t> Frame<'t> {
    /// Takes the further lines of a header: rich wraps its headings, and DuckDB prints the columns' types.
    fn read_header_lines(&self, table: &mut Table<'t>, lines: &mut Lines<'t>) {
        for _ in 0..MAX_CELL_LINES {
            let Some(line) = lines.peek().filter(|line| has_bar(line.text)) else { return };
            let row = self.row(line, table.width());
            let is_wrapped = line.text.contains('┃')
                && lines.clone().take(MAX_CELL_LINES).any(|line| line.text.contains('┡'));
            let is_types = row.texts().any(shape::is_type)
                && row.texts().all(|text| text.starts_with(char::is_lowercase));
            if is_wrapped {
                for (key, text) in table.keys.iter_mut().zip(row.texts()) {
                    if key.len() + text.len() < shape::MAX_HEADING_BYTES {
                        *key = Cow::Owned(format!("{key} {text}").trim().into());
                    }
                }
            } else if !(table.is_drawn && (is_types || row.texts().all(|text| text == "---"))) {
                return;
            }
            lines.next();
        }
    }

    /// Takes the next line, if the headings go on there.
    fn read_wrapped_headings(
        &self,
        table: &mut Table<'t>,
        lines: &mut Lines<'t>,
        vocabulary: &dyn Vocabulary,
    ) {
        let Some(line) = lines.peek().filter(|line| has_bar(line.text)) else { return };
        let lower = self.row(line, table.width());
        if lower.cells.len() == table.width()
            && let Some(keys) = two_lines::keys(&table.header, &lower, vocabulary)
        {
            table.keys = keys;
            lines.next();
        }
    }

    fn read_rows(&self, table: &mut Table<'t>, mut lines: Lines<'t>, vocabulary: &dyn Vocabulary) {
        loop {
            let known = table.rows.len();
            self.read_run(table, lines.clone());
            let Some(last) = table.rows[known..].last() else { return };
            while lines.peek().is_some_and(|line| line.start < last.span.end) {
                lines.next();
            }
            if !self.skip_to_row(&mut lines, vocabulary) {
                return;
            }
        }
    }

    /// Moves past the stray lines in a box, such as a note that lines are left out. Returns whether a row of the same box follows.
    fn skip_to_row(&self, lines: &mut Lines<'t>, vocabulary: &dyn Vocabulary) -> bool {
        let positions = |line: Slice<'t>| bars(line.text).map(|bar| bar.position);
        let reach = if self.has_border && !self.is_markdown { MAX_STRAY_LINES } else { 0 };
        for _ in 0..reach {
            let Some(line) = lines.peek() else { break };
            if line.text.trim_start().starts_with(['└', '╰', '╚', '╘', '┗']) {
                break;
            }
            let is_as_long = line.text.chars().count() == self.header.text.chars().count()
                && positions(line).count() == positions(self.header).count();
            if !is_rule(line.text.trim()) && (is_as_long || positions(line).eq(positions(self.header))) {
                return self.row(line, 0).count_keys(vocabulary) == 0 || line.text.contains(char::is_numeric);
            }
            lines.next();
        }
        false
    }

    /// Reads the rows up to the table's end, or to a stray line beside a rule.
    fn read_run(&self, table: &mut Table<'t>, mut lines: Lines<'t>) {
        let mut rules = 0;
        let mut others = 0;
        let mut is_after_gap = false;
        while others <= MAX_OTHER_LINES
            && let Some(line) = lines.next()
        {
            let text = line.text.trim();
            if self.is_double_spaced && lines.peek().is_some_and(|next| next.text.trim().is_empty()) {
                lines.next();
            }
            if is_rule(text) || (table.rows.is_empty() && shape::is_rule(text)) {
                rules += 1;
                if rules > 1 || is_after_gap || text.starts_with(['└', '╰', '╚', '╘', '┗']) {
                    return;
                }
                continue;
            }
            if !has_bar(text) {
                let is_below_border = rules > 0 && !table.rows.is_empty();
                if is_below_border || shape::is_fence(text) || shape::is_row_count(text) {
                    return;
                }
                others += usize::from(!text.is_empty());
                is_after_gap = true;
                continue;
            }
            let mut row = self.row(line, table.width());
            if table.repeats_header(&row) {
                others += 1;
                is_after_gap = false;
                rules = 0;
                continue;
            }
            let is_above_rule = lines
                .peek()
                .is_some_and(|next| is_rule(next.text) && shape::count_dashed(next.text) >= row.cells.len());
            let is_next_header = is_above_rule && (self.is_markdown || (is_after_gap && !self.has_border));
            let is_cut_off =
                self.has_border && !text.starts_with(shape::is_bar) && text.ends_with(shape::is_bar);
            if is_cut_off && is_after_gap && (2..=table.width()).contains(&row.cells.len()) {
                table.rows.push(row.aligned_to_end(table.width()));
                continue;
            }
            let is_alike =
                row.cells.len() == table.width() && (!self.has_border || text.starts_with(shape::is_bar));
            let is_next_box = self.outer_bars > 0 && rules > 0 && !table.rows.is_empty();
            let is_title = rules > 0 && row.cells.len() != table.width() && count_outer_bars(text) > 0;
            if is_next_box || is_title || (is_next_header && rules == 0) || (is_after_gap && !is_alike) {
                return;
            }
            if self.has_border && !text.ends_with(shape::is_bar) {
                self.continue_row(&mut row, &mut lines);
            }
            table.rows.push(row);
            is_after_gap = false;
            others = 0;
            rules = 0;
        }
    }

    /// Adds the further lines of a row whose cells have raw line breaks, as MySQL prints them.
    fn continue_row(&self, row: &mut Row<'t>, lines: &mut Lines<'t>) {
        let mut ahead = lines.clone();
        for _ in 0..MAX_CELL_LINES {
            let Some(line) = ahead.next() else { return };
            let text = line.text.trim();
            if text.starts_with(shape::is_bar) || shape::is_rule(text) {
                return;
            }
            if !has_bar(text) {
                continue;
            }
            let mut cells = self.row(line, 0).cells.into_iter();
            if let (Some(last), Some(end)) = (row.cells.last_mut(), cells.next()) {
                last.content = Slice::new(lines.text, last.content.start..end.content.end()).trim();
            }
            row.cells.extend(cells);
            row.span.end = line.end();
            *lines = ahead.clone();
            if text.ends_with(shape::is_bar) {
                return;
            }
        }
    }

    /// Splits a line of a table that has `width` columns, or an unknown number for 0.
    fn row(&self, line: Slice<'t>, width: usize) -> Row<'t> {
        let outer = self.outer_bars.min(count_outer_bars(line.trim().text));
        let line =
            if outer > 0 { line.trim().take(line.trim().text.len() - outer).skip(outer) } else { line };
        let mut cells = self.split(line, width, |_| true);
        if width > 0 && cells.len() > width && self.header.text.len() <= line.text.len() * 4 {
            // A cell holds a bar. Those between the columns stand below the header's.
            let above: Vec<_> = bars(self.header.text).map(|bar| bar.position).collect();
            let aligned = self.split(line, width, |bar| above.binary_search(&bar.position).is_ok());
            let below = bars(line.text).filter(|bar| above.binary_search(&bar.position).is_ok()).count();
            if aligned.len() == width && below == above.len() {
                cells = aligned;
            }
        }
        if width > 0 && cells.len() > width {
            // Or they have a space beside them, or one on each side.
            for least in [1, 2] {
                let padded = self.split(line, width, |bar| bar.padded_sides(line.text) >= least);
                if padded.len() == width {
                    cells = padded;
                    break;
                }
            }
        }
        Row { span: line.trim().span(), cells }
    }

    fn split(&self, line: Slice<'t>, width: usize, separates: impl Fn(&Bar) -> bool) -> Vec<Cell<'t>> {
        let mut cells = Vec::new();
        let mut start = 0;
        for bar in bars(line.text).filter(separates) {
            cells.push(self.cell(line.take(bar.start).skip(start)));
            start = bar.end;
        }
        cells.push(self.cell(line.skip(start)));
        let text = line.text.trim();
        let has_border = self.has_border || (width > 0 && cells.len() == width + 2);
        if has_border && text.starts_with(shape::is_bar) {
            cells.remove(0);
        }
        if has_border && text.ends_with(shape::is_bar) {
            cells.pop_if(|cell| cell.text().is_empty());
        }
        cells
    }

    fn cell(&self, padded: Slice<'t>) -> Cell<'t> {
        if !self.is_markdown {
            // psql marks a cell that continues on the next line.
            let continued = padded.between("", "↵").or_else(|| padded.between("", "+"));
            return Cell::plain(continued.unwrap_or(padded));
        }
        let mut content = padded.trim();
        for mark in ["**", "__", "~~", "*", "_", "``", "`"] {
            match content.between(mark, mark) {
                Some(inside) if !inside.text.is_empty() && !inside.text.contains(mark) => {
                    content = inside.trim()
                }
                _ => {}
            }
        }
        if let Some(link) = content.between("[", ")")
            && let Some(length) = link.text.find("](")
        {
            content = link.take(length);
        }
        let is_escaped = ["\\|", "\\_", "\\*"].iter().any(|escape| content.text.contains(escape));
        Cell { content, escapes: if is_escaped { Escapes::Backslash } else { Escapes::None } }
    }
}

struct Bar {
    start: usize,
    end: usize,
    /// Its place on the screen.
    position: usize,
}

impl Bar {
    /// Returns on how many sides it has a space. A border counts as having two.
    fn padded_sides(&self, line: &str) -> usize {
        let before = &line[..self.start];
        let after = &line[self.end..];
        if before.trim_ascii_end().is_empty() || after.trim_ascii_start().is_empty() {
            return 2;
        }
        usize::from(before.ends_with(' ')) + usize::from(after.starts_with(' '))
    }
}

/// Returns the bars of a line that no backslash escapes.
fn bars(line: &str) -> impl Iterator<Item = Bar> {
    let is_drawn = line.contains(|c| c != '|' && shape::is_bar(c));
    let mut position = 0;
    line.char_indices().filter_map(move |(start, c)| {
        position += Measure::Screen.of(c);
        let is_text = c == '|' && (is_drawn || line[..start].ends_with('\\'));
        (shape::is_bar(c) && !is_text).then_some(Bar { start, end: start + c.len_utf8(), position })
    })
}
