//! The cells of a table in any notation, and the records that they make.

use std::{borrow::Cow, ops::Range};

use aesp_record_model::{
    Container, Escapes, Form, Records, Value, Vocabulary,
    headings::{completed, undecorated},
    words::{begins_with, has_digit, is_among},
};

use super::{
    grid::Grid,
    margin, numbered_pairs, paired, shape,
    slice::Slice,
    transposed::{self, Transposed},
};

/// How many rows a reader looks at before it accepts a header.
pub(super) const SAMPLE_ROWS: usize = 8;

#[derive(Clone, Copy)]
pub(super) struct Cell<'t> {
    /// Without quotes, markup and padding.
    pub(super) content: Slice<'t>,
    pub(super) escapes: Escapes,
}

impl<'t> Cell<'t> {
    pub(super) fn plain(content: Slice<'t>) -> Self {
        Self { content: content.trim(), escapes: Escapes::None }
    }

    pub(super) fn text(&self) -> &'t str {
        self.content.text
    }

    /// Returns the key that this cell gives as a heading.
    pub(super) fn key(&self) -> Cow<'t, str> {
        let text = self.text().trim_start_matches(['#', ' ']);
        // The name of an emoji ends with a colon too.
        let text =
            if text.contains(" :") && !text.ends_with(" :") { text } else { text.trim_end_matches(':') };
        let text = if text.contains('\\') { Cow::Owned(text.replace('\\', "")) } else { Cow::Borrowed(text) };
        let key = completed(&text).map_or_else(|| undecorated(text), Cow::Borrowed);
        if key.len() > shape::MAX_HEADING_BYTES { Cow::Borrowed("") } else { key }
    }

    /// Returns the content without what marks it as text: a spreadsheet's `'02134` and `="02134"`, or the quotes that a program prints.
    fn without_text_mark(&self) -> Slice<'t> {
        match self.text().as_bytes() {
            [quote @ (b'\'' | b'"'), inside @ .., last] if quote == last && !inside.contains(quote) => {
                self.content.skip(1).take(inside.len())
            }
            [b'\'', b'0'..=b'9' | b'+' | b'(', rest @ ..] if !rest.contains(&b'\'') => self.content.skip(1),
            // A postcode. `'t Hooft` and `'s-Gravenweg 12` keep theirs.
            [b'\'', b'A'..=b'Z', rest @ ..] if !rest.contains(&b'\'') && has_digit(self.text()) => {
                self.content.skip(1)
            }
            _ => self.content.between("=\"", "\"").unwrap_or(self.content),
        }
    }

    pub(super) fn emit(&self, key: Cow<'t, str>, records: &mut Records<'t>) {
        if !shape::is_null(self.text()) {
            let span = self.without_text_mark().span();
            records.value(Value { key: Some(key), span, form: Form::Data, escapes: self.escapes });
        }
    }
}

#[derive(Clone)]
pub(super) struct Row<'t> {
    pub(super) span: Range<usize>,
    /// By column.
    pub(super) cells: Vec<Cell<'t>>,
}

impl<'t> Row<'t> {
    pub(super) fn texts(&self) -> impl Iterator<Item = &'t str> {
        self.cells.iter().map(Cell::text)
    }

    pub(super) fn filled(&self) -> impl Iterator<Item = &'t str> {
        self.texts().filter(|text| !text.is_empty())
    }

    pub(super) fn first(&self) -> &'t str {
        self.texts().next().unwrap_or("")
    }

    /// Returns a row whose beginning is cut off, with its cells in the last columns.
    pub(super) fn aligned_to_end(&self, width: usize) -> Self {
        let empty = self.cells.first().map(|cell| Cell::plain(cell.content.take(0)));
        let missing = empty.into_iter().cycle().take(width.saturating_sub(self.cells.len()));
        Self { span: self.span.clone(), cells: missing.chain(self.cells.iter().copied()).collect() }
    }

    /// Returns a row of too many cells with the rest in its last column, where a password may have the delimiter.
    fn with_rest_joined(&self, text: &'t str, width: usize) -> Option<Self> {
        let [first, .., last] = self.cells.get(width.checked_sub(1)?..)? else { return None };
        let rest = text.get(first.content.span().start..last.content.span().end)?;
        if first.text().is_empty() || last.text().is_empty() || rest.contains(['"', ' ', '\n']) {
            return None;
        }
        let mut cells = self.cells[..width - 1].to_vec();
        cells.push(Cell::plain(Slice::new(text, first.content.span().start..last.content.span().end)));
        Some(Self { span: self.span.clone(), cells })
    }

    pub(super) fn count_keys(&self, vocabulary: &dyn Vocabulary) -> usize {
        self.texts().filter(|text| shape::is_key(text, vocabulary)).count()
    }

    /// Returns whether it has several known keys after its first cell, which may be a row's number, and no data.
    pub(super) fn has_headings(&self, vocabulary: &dyn Vocabulary) -> bool {
        let rest = || self.texts().skip(1).filter(|text| !text.is_empty());
        rest().all(|text| shape::is_label(text) && !has_digit(text))
            && rest().filter(|text| shape::is_key(text, vocabulary)).nth(1).is_some()
    }

    /// Adds the row as a record. A cell without a heading gets the empty key.
    pub(super) fn emit(&self, keys: &[Cow<'t, str>], records: &mut Records<'t>) {
        records.open(None, Container::Record, self.span.start);
        for (column, cell) in self.cells.iter().enumerate() {
            let key = keys.get(column).cloned().unwrap_or_default();
            if shape::is_null(cell.text()) {
                records.null(key, cell.content.span().start.clamp(self.span.start, self.span.end));
            } else {
                cell.emit(key, records);
            }
        }
        records.close(self.span.end);
    }
}

pub(super) struct Table<'t> {
    pub(super) header: Row<'t>,
    /// The key of each column.
    pub(super) keys: Vec<Cow<'t, str>>,
    pub(super) rows: Vec<Row<'t>>,
    /// Whether rules or borders show that this is a table, whatever its headings are.
    pub(super) is_drawn: bool,
}

impl<'t> Table<'t> {
    pub(super) fn new(header: Row<'t>) -> Self {
        let keys = header.cells.iter().map(Cell::key).collect();
        Self { header, keys, rows: Vec::new(), is_drawn: false }
    }

    pub(super) fn width(&self) -> usize {
        self.keys.len()
    }

    /// Returns its span without the lines between its rows that may have a label and a value.
    pub(super) fn runs(&self, text: &str) -> Vec<Range<usize>> {
        let mut runs = Vec::new();
        let mut run = self.span().start..self.header.span.end;
        for row in &self.rows {
            let between = text.get(run.end..row.span.start).unwrap_or_default();
            if between.contains([':', '=']) && between.contains(char::is_alphabetic) {
                runs.push(std::mem::replace(&mut run, row.span.clone()));
            }
            run.end = run.end.max(row.span.end);
        }
        runs.push(run);
        runs
    }

    pub(super) fn span(&self) -> Range<usize> {
        self.header.span.start..self.rows.last().unwrap_or(&self.header).span.end
    }

    /// Returns for each column whether the vocabulary knows its key.
    pub(super) fn known_columns(&self, vocabulary: &dyn Vocabulary) -> Vec<bool> {
        self.keys.iter().map(|key| !key.is_empty() && vocabulary.knows(key)).collect()
    }

    /// Takes the headings from one of the first rows, if the header has at most a title, as that of a converted sheet does.
    pub(super) fn lower_header(&mut self, vocabulary: &dyn Vocabulary) {
        let is_named = |text: &&str| !shape::is_unnamed(text);
        let describes_fields = self.header.texts().any(transposed::describes_fields);
        if self.header.texts().filter(is_named).count() > 1
            || self.header.count_keys(vocabulary) > 0
            || describes_fields
        {
            return;
        }
        let is_wide = |row: &Row<'_>| row.texts().filter(is_named).count() > 1;
        let Some(position) = self.rows.iter().take(SAMPLE_ROWS).position(is_wide) else { return };
        let row = &self.rows[position];
        // Of two cells, the first may be the key of the second.
        let first = usize::from(self.width() == 2);
        let has_key = row.texts().skip(first).any(|text| shape::is_key(text, vocabulary));
        // A field's description may end like a key: `password | The account's password`.
        let is_description = self.width() == 2 && row.texts().any(shape::is_prose);
        if has_key
            && !is_description
            && row.filled().all(shape::is_label)
            && position + 1 < self.rows.len()
            && Transposed::of(self, vocabulary).is_none()
            && margin::form_beside(self, vocabulary).is_none()
        {
            self.header = self.rows.remove(position);
            self.keys = self.header.cells.iter().map(Cell::key).collect();
            self.rows.drain(..position);
        }
    }

    /// Returns whether a row has headings, also where the header has none.
    pub(super) fn has_subheadings(&self, row: &Row<'_>, vocabulary: &dyn Vocabulary) -> bool {
        let mut columns = self.header.texts().zip(row.texts()).skip(1);
        let is_heading = |text: &str| shape::is_label(text) && !has_digit(text);
        columns.any(|(above, text)| above.is_empty() && !text.is_empty())
            && row.filled().all(is_heading)
            && row.count_keys(vocabulary) > 1
    }

    /// Adds the first row to the keys, if it has the headings below merged ones: `Name,` above `First,Last`. Returns whether it has.
    pub(super) fn join_subheadings(&mut self, vocabulary: &dyn Vocabulary) -> bool {
        let [row, _, ..] = &self.rows[..] else { return false };
        if !self.has_subheadings(row, vocabulary) {
            return false;
        }
        let mut merged = Cow::Borrowed("");
        for (key, cell) in self.keys.iter_mut().zip(self.rows.remove(0).cells) {
            if !key.is_empty() {
                merged.clone_from(key);
            }
            if !cell.text().is_empty() {
                let joined = format!("{merged} {}", cell.key());
                *key = if vocabulary.knows(&joined) { joined.into() } else { cell.key() };
            }
        }
        true
    }

    /// Returns whether each line, also the first, is a label and its value.
    pub(super) fn is_short_form(&self, vocabulary: &dyn Vocabulary) -> bool {
        let margin = margin::width(&self.header, &self.rows[..self.rows.len().min(SAMPLE_ROWS)]);
        let pair = |row: &Row<'t>| {
            let mut texts = row.texts().skip(margin);
            let label = texts.next().unwrap_or_default();
            let value = texts.next().unwrap_or_default();
            // A row with more cells has no label.
            [if texts.all(str::is_empty) { label } else { "" }, value]
        };
        // Markdown has no table without a header, so a form gets an empty one.
        let is_blank = self.is_drawn && self.header.texts().all(shape::is_unnamed);
        let header = (!is_blank).then_some(&self.header);
        let mut rows = header.into_iter().chain(&self.rows).map(pair).peekable();
        let has_label = rows.peek().is_some_and(|[label, _]| !label.is_empty());
        !self.rows.is_empty() && has_label && vocabulary.is_form(&mut rows)
    }

    /// Returns whether the headings say that cells are the names of fields. A row with keys then is no header.
    pub(super) fn names_fields(&self) -> bool {
        let has = |test: fn(&str) -> bool| self.keys.iter().any(|key| test(key));
        let is_described = has(shape::is_key_heading) && has(transposed::describes_fields);
        self.width() > 2 && !has(str::is_empty) && (has(shape::is_value_heading) || is_described)
    }

    /// Returns whether the first column has the names of fields, which the others translate, rename or describe.
    pub(super) fn describes_first_column(&self) -> bool {
        let [corner, others @ ..] = &self.keys[..] else { return false };
        let is_heading = |key: &str| !key.is_empty() && !has_digit(key) && !shape::is_value_heading(key);
        let is_mapping = is_among(&["source", "source_column", "source_field"], corner)
            && others.iter().any(|key| begins_with(key, "target") || begins_with(key, "dest"));
        let has_fields = is_among(&["key", "parameter", "field", "column", "attribute", "property"], corner);
        (is_mapping || has_fields) && others.iter().all(|key| is_heading(key))
    }

    pub(super) fn repeats_header(&self, row: &Row<'_>) -> bool {
        row.texts().eq(self.header.texts())
    }

    /// Returns whether the first row begins as the header does, as the lines of a log, a comment or a program do.
    pub(super) fn is_list_of_statements(&self) -> bool {
        let corner = self.header.first();
        !corner.is_empty() && self.rows.first().is_some_and(|row| row.first() == corner)
    }

    /// Returns whether at least half of the cells with known keys look like data.
    pub(super) fn holds_data(&self, vocabulary: &dyn Vocabulary) -> bool {
        let known = self.known_columns(vocabulary);
        let mut cells = 0;
        let mut data = 0;
        for (text, is_known) in self.rows.iter().flat_map(|row| row.texts().zip(&known)) {
            if *is_known && !shape::is_null(text) {
                cells += 1;
                data += usize::from(shape::is_value(text, vocabulary));
            }
        }
        (data > 0 && data * 2 >= cells)
            || self.has_filled_pair(vocabulary)
            || Transposed::of(self, vocabulary).is_some()
            || margin::form_beside(self, vocabulary).is_some()
    }

    /// Returns whether a row has a field's name under a heading such as `key`, and data under one such as `value`.
    pub(super) fn has_filled_pair(&self, vocabulary: &dyn Vocabulary) -> bool {
        let cell = |row: &Row<'t>, test: fn(&str) -> bool| {
            row.texts().zip(&self.keys).filter(|(_, key)| test(key)).map(|(text, _)| text).collect::<Vec<_>>()
        };
        let has_keys = |heading: &str| shape::is_key_heading(heading) || shape::is_type_heading(heading);
        self.rows.iter().take(SAMPLE_ROWS).any(|row| {
            cell(row, shape::is_value_heading).into_iter().any(shape::is_data)
                && cell(row, has_keys).into_iter().any(|text| shape::is_key(text, vocabulary))
        })
    }

    /// Returns whether several rows have a name, below a line that can only be a header. Rows with mail addresses need no header.
    fn lists_names(&self, vocabulary: &dyn Vocabulary) -> bool {
        let is_heading = |text: &str| shape::is_label(text) && !has_digit(text) && !vocabulary.is_name(text);
        let sample = || self.rows.iter().take(SAMPLE_ROWS);
        self.header.filled().all(is_heading)
            && !sample().flat_map(Row::texts).any(|text| text.contains('@'))
            && sample().filter(|row| row.texts().any(|text| vocabulary.is_name(text))).nth(1).is_some()
    }

    /// Adds the table's records. Returns `false` for a table that neither its notation nor its keys vouch for.
    pub(super) fn emit(&self, text: &'t str, vocabulary: &dyn Vocabulary, records: &mut Records<'t>) -> bool {
        if let Some(form) = margin::form_beside(self, vocabulary) {
            return form.emit(text, vocabulary, records);
        }
        if paired::is_form(self, vocabulary) {
            paired::emit(self, records);
            return true;
        }
        let known = self.known_columns(vocabulary);
        if let Some(grid) = Grid::of(self, vocabulary) {
            grid.emit(vocabulary, records);
            if !grid.leaves_keys(self, &known) {
                return true;
            }
        } else if let Some(transposed) = Transposed::of(self, vocabulary) {
            transposed.emit(text, vocabulary, records);
            if !transposed.leaves_keys(&known) {
                return true;
            }
        }
        let pairs = numbered_pairs::columns(&self.keys);
        if !(self.is_drawn
            || !pairs.is_empty()
            || known.contains(&true)
            || self.has_pairs(vocabulary)
            || self.lists_names(vocabulary))
        {
            return false;
        }
        let span = self.span();
        records.open(None, Container::List, span.start);
        let ends_with_secret = self.keys.last().is_some_and(|key| vocabulary.is_secret(key));
        for row in &self.rows {
            let joined = if ends_with_secret { row.with_rest_joined(text, self.width()) } else { None };
            let own =
                (!pairs.is_empty()).then(|| numbered_pairs::keys_of(row, &self.keys, &pairs, vocabulary));
            joined.as_ref().unwrap_or(row).emit(own.as_ref().unwrap_or(&self.keys), records);
        }
        records.close(span.end);
        true
    }

    /// Returns whether one column has the keys of another: `id,field,value`, or `contact_type` with a cell such as `mobile`.
    pub(super) fn has_pairs(&self, vocabulary: &dyn Vocabulary) -> bool {
        let has_field = |column: usize| {
            let mut cells = self.rows.iter().filter_map(|row| row.cells.get(column));
            cells.any(|cell| vocabulary.is_field(cell.text()))
        };
        let has_names = self.width() > 2
            && self.keys.iter().any(|key| shape::is_key_heading(key))
            && self.keys.iter().any(|key| shape::is_value_heading(key));
        has_names
            || self.keys.iter().enumerate().any(|(column, key)| {
                (shape::is_type_heading(key) || key.eq_ignore_ascii_case("label")) && has_field(column)
            })
    }
}
