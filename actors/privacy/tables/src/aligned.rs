//! Tables that are aligned by spaces, as pandas, kubectl, PowerShell and `column` print them.

use aesp_record_model::{
    Vocabulary,
    headings::{heads_block, is_icon},
    words::has_digit,
};

use super::{
    Candidate,
    columns::Columns,
    lines::Lines,
    shape,
    slice::Slice,
    table::{Cell, Row, SAMPLE_ROWS, Table},
    two_lines,
    words::Measure,
};

/// How many lines that are no rows may stand between two rows.
const MAX_OTHER_LINES: usize = 2;
/// How pandas ends the header of a table whose further columns follow below.
const CONTINUED: &str = "  \\";
const PROMPTS: [&str; 4] = ["$ ", ">>> ", "sqlite> ", "mysql> "];

pub(super) fn read<'t>(candidate: &Candidate<'t, '_>) -> Option<Table<'t>> {
    let mut table = read_block(candidate, false)?;
    let mut header = candidate.line;
    let mut rest = candidate.rest.clone();
    // Short rows are filled up, which must not take more cells than the text has bytes.
    while header.text.ends_with(CONTINUED)
        && table.rows.len() * table.width() <= table.span().len()
        && let Some(line) =
            rest.find(|line| line.start >= table.span().end && !line.text.trim_ascii().is_empty())
        && let Some(block) =
            read_block(&Candidate { line, rest: rest.clone(), previous: "", above: None, ..*candidate }, true)
        && block.rows.iter().map(Row::first).eq(table.rows.iter().map(Row::first))
    {
        header = line;
        append_columns(&mut table, block);
    }
    Some(table)
}

/// Adds a block's columns, but for its index. A row then has no text of its own, as in a transposed table.
fn append_columns<'t>(table: &mut Table<'t>, block: Table<'t>) {
    let span = table.span().start..block.span().end;
    let width = table.width();
    for (row, more) in table.rows.iter_mut().zip(block.rows) {
        row.cells.resize(width, Cell::plain(table.header.cells[0].content.take(0)));
        row.cells.extend(more.cells.into_iter().skip(1));
        row.span = span.clone();
    }
    table.header.cells.extend(&block.header.cells[1..]);
    table.keys.extend(block.keys.into_iter().skip(1));
}

/// A block that `continues` a table needs no known key.
fn read_block<'t>(candidate: &Candidate<'t, '_>, continues: bool) -> Option<Table<'t>> {
    let line = candidate.line.between("", CONTINUED).unwrap_or(candidate.line);
    if !may_be_header(line.text, candidate.vocabulary) {
        return None;
    }
    let mut lines = candidate.rest.clone();
    let next = lines.peek()?;
    let has_types = is_types(next.text);
    let is_underlined = has_types || shape::is_rule(next.text);
    let rule = (is_underlined && next.text.trim().contains(' ')).then_some(next);
    if is_underlined {
        lines.next();
    }
    let index_name = lines.peek().filter(|next| {
        is_index_name(next.text, line.text) || is_index_of_pivot(next.text, line.text, candidate.vocabulary)
    });
    let has_known_index = index_name.is_some_and(|name| {
        name.text
            .split_ascii_whitespace()
            .chain([name.trim().text])
            .any(|key| shape::is_key(key, candidate.vocabulary))
    });
    if !(continues || rule.is_some() || has_known_index || is_promising(line, &lines, candidate)) {
        return None;
    }
    if index_name.is_some() {
        lines.next();
    }
    let is_blank = |line: &Slice<'_>| line.text.trim_ascii().is_empty();
    let block = lines.clone().take(SAMPLE_ROWS).skip_while(is_blank).take_while(|next| !is_blank(next));
    let block = block.enumerate().take_while(|(index, next)| {
        *index == 0 || !(is_banner(next.text) || heads_next(next.text, line.text, candidate.vocabulary))
    });
    let mut sample: Vec<_> = block
        .map(|(_, next)| next)
        .filter(|next| {
            let is_aligned =
                if has_types { !next.text.starts_with('#') } else { looks_aligned(next.text, line.text) };
            is_aligned && !shape::is_rule(next.text) && !is_sentence(next.text) && !heads_page(next.text)
        })
        .collect();
    // The text may be cut off amid a cell.
    if sample.len() > 1 {
        sample.pop_if(|last| last.end() == lines.text.len() && last.text.len() < line.text.len());
    }
    let mut columns = Columns::new(lines.text, line, rule, &sample);
    if let Some(names) = index_name {
        columns.split_index(names, &sample);
    }
    let mut header = columns.header(line);
    if let (Some(name), Some(corner)) = (index_name, header.cells.first_mut())
        && (corner.text().is_empty() || is_index_of_pivot(name.text, line.text, candidate.vocabulary))
    {
        *corner = Cell::plain(name.trim());
    }
    let is_block = candidate.line.text.ends_with(CONTINUED);
    let mut body = Body { table: Table::new(header), columns, is_block, vocabulary: candidate.vocabulary };
    body.table.is_drawn = rule.is_some();
    if !is_underlined && body.join_line_below(&lines) {
        lines.next();
    } else if let Some(above) = candidate.above {
        body.join_line_above(above);
    }
    let is_regular = body.read(lines.clone(), SAMPLE_ROWS);
    if !is_regular || !(continues || rule.is_some() || body.confirms_header()) {
        return None;
    }
    body.read(lines, usize::MAX);
    Some(body.table)
}

fn may_be_header(line: &str, vocabulary: &dyn Vocabulary) -> bool {
    let bytes = line.as_bytes();
    let text = line.trim_ascii();
    // The lines of an address may be equally long.
    let has_house_number = text.bytes().take("123 ".len()).find(|byte| !byte.is_ascii_digit()) == Some(b' ');
    let may_be_street =
        || has_house_number && !text.starts_with('0') && !has_gap(text) && !text.contains('_');
    text.starts_with(|c: char| c.is_alphanumeric() || matches!(c, '#' | '_' | '%') || is_icon(c))
        && !may_be_street()
        && !text.ends_with([',', ';', '{', '('])
        && (memchr::memchr3(b'\t', b'=', b':', bytes).is_none() || has_signs_in_headings(text, vocabulary))
}

/// Returns whether a line's colons and equals signs belong to headings such as `Time (hh:mm)`, and give no known key a value.
fn has_signs_in_headings(line: &str, vocabulary: &dyn Vocabulary) -> bool {
    if !(has_gap(line) || line.starts_with("Unnamed: ")) || line.contains('\t') {
        return false;
    }
    let is_key = |text: &str| shape::is_key(text, vocabulary);
    let phrases = phrases(line);
    if phrases.clone().all(|phrase| phrase.ends_with(':')) {
        return !phrases.clone().any(|phrase| heads_block(phrase.trim_end_matches(':')));
    }
    let is_pair = |phrase: &str| {
        phrase.split_once([':', '=']).is_some_and(|(key, _)| key.is_empty() || is_key(key.trim_end()))
    };
    let bare = phrases.clone().flat_map(|phrase| phrase.split(' ')).filter(|word| !word.contains([':', '=']));
    let has_keys = phrases.clone().any(|phrase| !phrase.contains([':', '=']) && is_key(phrase))
        || bare.filter(|word| is_key(word)).count() > 1;
    has_keys && !phrases.clone().any(is_pair)
}

/// Returns whether gaps part a header's headings, so that its commas and bars lie inside them: `Last name, first name   Born`.
pub(super) fn has_only_gaps(candidate: &Candidate<'_, '_>) -> bool {
    let header = candidate.line.text;
    let is_delimited =
        |phrase: &str| phrase.trim_matches([' ', ',', ';', '|', '"']).len() < phrase.trim_ascii().len();
    has_gap(header)
        && header.contains([',', ';', '|'])
        && !header.split("  ").any(is_delimited)
        && candidate.rest.peek().is_some_and(|next| has_gap(next.text))
}

/// Returns whether a line has the columns' types, as R prints them below the headings: `<chr> <dbl>`.
fn is_types(line: &str) -> bool {
    let is_type = |word: &str| word.starts_with('<') && word.ends_with('>') && !word.contains('/');
    line.starts_with(' ') && line.trim_ascii().contains(' ') && line.split_ascii_whitespace().all(is_type)
}

fn has_gap(line: &str) -> bool {
    line.trim_ascii().contains("  ")
}

fn is_sentence(line: &str) -> bool {
    line.trim_ascii_end().ends_with(['.', ':', '!', '?'])
        && !line.contains("  ")
        && !line.contains('@')
        && !has_digit(line)
        && shape::is_prose(line)
}

/// Returns whether a line ends like `PAGE 2`, and either follows a form feed or goes on with `of 3`.
fn heads_page(line: &str) -> bool {
    let last = line.trim_ascii().rsplit("  ").next().unwrap_or_default();
    let Some((word, number)) = last.split_once(' ') else { return false };
    word.eq_ignore_ascii_case("page")
        && number.starts_with(|first: char| first.is_ascii_digit())
        && (line.starts_with('\x0c') || number.to_ascii_lowercase().contains(" of "))
}

/// Returns whether a line ends a printed table: `(2 rows affected)`, `[2 rows x 3 columns]`, or a Series' name and type.
fn is_footer(line: &str) -> bool {
    let count = line.strip_prefix(['(', '[']).and_then(|rest| rest.split_once(" row"));
    count.is_some_and(|(number, _)| number.parse::<u64>().is_ok())
        || (line.starts_with("Name: ") && line.contains(", dtype: "))
}

/// Returns whether a line stands between the outputs of two commands: a prompt, or a title between rules.
fn is_banner(line: &str) -> bool {
    let is_title = ["==", "--- "].iter().any(|rule| line.starts_with(rule)) && line.ends_with(['=', '-']);
    (is_title || PROMPTS.iter().any(|prompt| line.starts_with(prompt))) && !has_gap(line)
}

/// Returns whether a line heads another table wherever it stands: it has only labels, and two are fields. In a table of fields and
/// their values, a row may have those too.
fn heads_next(line: &str, header: &str, vocabulary: &dyn Vocabulary) -> bool {
    // `Ann Street` ends like a key.
    let is_field = |phrase: &str| {
        let is_capitalised =
            phrase.split_once(' ').is_some_and(|(_, rest)| rest.contains(char::is_uppercase));
        !is_capitalised && shape::is_key(phrase, vocabulary) && vocabulary.is_field(phrase)
    };
    !has_digit(line)
        && phrases(line).all(shape::is_label)
        && phrases(line).filter(|phrase| is_field(phrase)).count() > 1
        && phrases(header).any(is_field)
        && !phrases(header).any(shape::is_value_heading)
}

/// Returns the parts of a line between its gaps.
fn phrases(line: &str) -> impl Iterator<Item = &str> + Clone {
    line.split("  ").map(str::trim_ascii).filter(|phrase| !phrase.is_empty())
}

/// Returns whether a line has a wide gap, or ends where the header does.
fn looks_aligned(line: &str, header: &str) -> bool {
    let ends_alike = |measure: Measure| measure.width(line) == measure.width(header);
    let is_ascii = line.is_ascii() && header.is_ascii();
    let is_indented_further = line.starts_with("  ") && !line.trim_ascii().contains(' ') && has_gap(header);
    has_gap(line)
        || is_indented_further
        || if is_ascii {
            line.trim_ascii_end().len() == header.trim_ascii_end().len()
        } else {
            Measure::ALL.into_iter().any(ends_alike)
        }
}

/// Returns whether a line has only the name that pandas prints above its index.
fn is_index_name(line: &str, header: &str) -> bool {
    let name = line.trim_ascii_end();
    let indent = header.len() - header.trim_ascii_start().len();
    name.len() < indent && name.starts_with(char::is_alphabetic) && shape::is_label(name)
}

/// Returns the same where the columns' own name stands above it, as in a pivot table. pandas pads the line to the header's width.
fn is_index_of_pivot(line: &str, header: &str, vocabulary: &dyn Vocabulary) -> bool {
    let name = line.trim_ascii_end();
    line.len() == header.len()
        && line.ends_with("   ")
        && name.starts_with(char::is_lowercase)
        && !has_gap(name)
        && shape::is_key(name, vocabulary)
}

/// Rejects prose, source code and tables without known keys, before anything is allocated.
fn is_promising(header: Slice<'_>, rest: &Lines<'_>, candidate: &Candidate<'_, '_>) -> bool {
    let Some(next) = rest.peek() else { return false };
    let is_delimited = next.text.starts_with('|') || (next.text.contains('\t') && !has_gap(next.text));
    if !(has_gap(header.text) || looks_aligned(next.text, header.text))
        || is_delimited
        || candidate.continues_code()
    {
        return false;
    }
    let names_key = |phrase: &str| {
        let is_known = |text: &str| shape::is_key(text, candidate.vocabulary);
        is_known(phrase)
            || shape::is_value_heading(phrase)
            || (phrase.contains(' ') && phrase.split(' ').any(is_known))
    };
    let begins_with_key = |line: Slice<'_>| {
        line.text
            .trim_ascii()
            .split_once("  ")
            .is_some_and(|(first, _)| shape::is_key(first, candidate.vocabulary))
    };
    // pandas numbers the columns of a transposed frame.
    let searched = if header.text.trim_ascii().starts_with('0') { SAMPLE_ROWS } else { 2 };
    phrases(header.text).any(names_key) || rest.clone().take(searched).any(begins_with_key)
}

/// Returns whether a line of one cell is a footer or a note rather than a value.
fn is_remark(text: &str) -> bool {
    text.starts_with(['(', '[', '#', '}'])
        || text.contains(':')
        || text.ends_with(['.', '!'])
        || shape::is_prose(text)
}

/// Returns whether a row of one cell is data at the end of a block.
fn ends_data(row: &Row<'_>, rest: &Lines<'_>) -> bool {
    row.filled().all(shape::is_data)
        && rest.peek().is_none_or(|next| next.text.trim_ascii().is_empty() || shape::is_rule(next.text))
}

struct Body<'t, 'v> {
    table: Table<'t>,
    columns: Columns<'t>,
    /// Whether further columns follow after an empty line.
    is_block: bool,
    vocabulary: &'v dyn Vocabulary,
}

impl<'t> Body<'t, '_> {
    /// Adds the next line to the keys, if the headings go on there. Returns whether they do.
    fn join_line_below(&mut self, lines: &Lines<'t>) -> bool {
        let Some(below) = lines.peek() else { return false };
        let lower = self.columns.place(below).row;
        let Some(keys) = two_lines::keys(&self.table.header, &lower, self.vocabulary) else { return false };
        self.table.keys = keys;
        true
    }

    /// Adds the line above the header to the keys, if the headings begin there.
    fn join_line_above(&mut self, above: Slice<'t>) {
        let upper = self.columns.place(above).row;
        if let Some(keys) = two_lines::keys(&upper, &self.table.header, self.vocabulary) {
            self.table.keys = keys;
        }
    }

    /// Reads the table's rows from its first on, until it has `limit`. Returns whether at least half of them fit the columns exactly.
    fn read(&mut self, mut lines: Lines<'t>, limit: usize) -> bool {
        self.table.rows.clear();
        let mut fragments = Vec::new();
        let mut regular = 0;
        let mut others = 0;
        let mut is_after_gap = false;
        let header = &lines.text[self.table.header.span.clone()];
        while self.table.rows.len() < limit
            && others <= MAX_OTHER_LINES
            && let Some(line) = lines.next()
        {
            let page = line.between("\x0c", "").filter(|_| !heads_page(line.text));
            let line = page.unwrap_or(line);
            if !is_after_gap && let Some(row) = self.continuation(line) {
                regular += 1;
                self.table.rows.push(row);
                continue;
            }
            if (shape::is_fence(line.text) && !has_gap(line.text)) || (self.is_block && line.text.is_empty())
            {
                break;
            }
            if line.text.trim_ascii().is_empty() || shape::is_rule(line.text) || is_banner(line.text) {
                is_after_gap = true;
                continue;
            }
            if is_footer(line.text) {
                break;
            }
            let placed = self.columns.place(line);
            let filled = placed.row.filled().count();
            let is_repeat = self.table.repeats_header(&placed.row);
            let is_header = (is_after_gap && self.is_next_header(&placed.row, &lines))
                || (!self.table.rows.is_empty() && heads_next(line.text, header, self.vocabulary));
            if !is_repeat && is_header {
                break;
            }
            let is_message = filled > 1 && !placed.is_complete && self.lacks_id(line.text);
            let is_row = !is_repeat && !is_message && !is_sentence(line.text) && !heads_page(line.text);
            // A new page may have other widths.
            let is_resumed = page.is_some() && placed.is_complete;
            let fits = placed.is_aligned || is_resumed || (!is_after_gap && has_gap(line.text));
            // A short row, or a cell's second line.
            let is_fragment =
                filled == 1 && placed.is_aligned && !is_after_gap && !placed.row.filled().any(is_remark);
            let is_whole =
                filled > 1 || (is_fragment && (line.text.contains("  ") || ends_data(&placed.row, &lines)));
            if is_row && fits && is_whole {
                regular += usize::from(placed.is_aligned || placed.is_complete);
                self.table.rows.append(&mut fragments);
                self.table.rows.push(placed.row);
                others = 0;
                is_after_gap = false;
            } else {
                others += 1;
                fragments.extend((is_row && is_fragment).then_some(placed.row));
            }
        }
        self.table.width() > 1 && regular > 0 && regular * 2 >= self.table.rows.len()
    }

    /// Returns a further line of a cell, whatever it says. Padding for the other columns stands beside it.
    fn continuation(&self, line: Slice<'t>) -> Option<Row<'t>> {
        let is_padded = line.text.starts_with("  ") || line.text.ends_with("  ");
        if !self.table.is_drawn || self.table.rows.is_empty() || !is_padded {
            return None;
        }
        let row = self.columns.place(line).row;
        let is_one_cell = row.filled().count() <= 1;
        is_one_cell.then_some(row)
    }

    /// Returns whether a line without gaps begins with a word, where the last row has its number: `Job finished`.
    fn lacks_id(&self, line: &str) -> bool {
        let is_numbered = |row: &Row<'_>| row.first().parse::<u64>().is_ok();
        let line = line.strip_prefix(' ').unwrap_or(line);
        line.starts_with(char::is_alphabetic)
            && !has_gap(line)
            && !has_digit(line.split(' ').next().unwrap_or_default())
            && self.table.rows.last().is_some_and(is_numbered)
    }

    fn is_next_header(&self, row: &Row<'_>, rest: &Lines<'_>) -> bool {
        let is_heading = |text: &str| shape::is_label(text) && !has_digit(text);
        // Where headings are underlined, capitals alone show none.
        let is_upper = |text: &str| {
            !self.table.is_drawn && text.contains(char::is_uppercase) && !text.contains(char::is_lowercase)
        };
        // Several headings of the next table may stand in one column of this one.
        let mut phrases = row.texts().skip(1).flat_map(|text| text.split("  "));
        row.filled().all(is_heading)
            && (phrases.any(|text| shape::is_key(text.trim_ascii(), self.vocabulary))
                || row.filled().all(is_upper)
                || rest
                    .peek()
                    .is_some_and(|next| shape::is_rule(next.text) && self.continuation(next).is_none()))
    }

    /// Returns whether the headings and the first rows show that the line is a header.
    fn confirms_header(&self) -> bool {
        let table = &self.table;
        let header = &table.header;
        let is_odd = |text: &&str| !shape::is_plain_heading(text) && !text.contains([':', '=', ',', '|']);
        let odd = header.filled().filter(is_odd).count();
        let is_statement = shape::is_keyword(header.first()) || shape::is_statement(header.first());
        let keys = header.count_keys(self.vocabulary);
        if odd > table.width() / 4 || is_statement || table.is_list_of_statements() {
            return false;
        }
        let is_upper = !header.texts().any(|text| text.contains(char::is_lowercase));
        let has_only_words = table.rows.iter().all(|row| {
            let is_word = |text: &str| !text.contains([' ', '_', '=', '(']) && !shape::is_type(text);
            row.count_keys(self.vocabulary) == 0 && row.texts().all(is_word)
        });
        let has_numbers = table.width() > 2
            && table.rows.iter().all(|row| row.texts().any(|text| text.parse::<u64>().is_ok()));
        let is_summary = table.rows.iter().take(2).map(Row::first).eq(["count", "unique"]);
        let is_listing = is_summary || has_numbers || (has_only_words && (is_upper || keys > 1));
        (keys > 0 && is_listing) || table.holds_data(self.vocabulary)
    }
}
