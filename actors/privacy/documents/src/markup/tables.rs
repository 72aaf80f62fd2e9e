//! Reads the tables of HTML and of office documents, whether their headings stand above the values or beside them.

mod heading;
mod resumed;
mod spans;

use std::{borrow::Cow, mem::take};

use aesp_record_model::{Container, Form, Value, headings::undecorated};

use self::{resumed::Earlier, spans::Spans};
use super::{
    content::{self, Group, Piece},
    copies::with_copies,
    kinds::Kind,
    tree::Tree,
};
use crate::writer::Writer;

/// Further columns aren't read.
const MAX_COLUMNS: usize = 512;
const MAX_HEADING_WORDS: usize = 6;
const MAX_TITLE_ROWS: usize = 8;
/// How much of a table in a cell is searched for its text.
const MAX_NESTED_NODES: usize = 32;

struct Cell {
    index: usize,
    start: usize,
    column: usize,
    columns: usize,
    rows: usize,
    /// Whether it is a `<th>`, or stands in the `<thead>`.
    is_header: bool,
    pieces: Vec<Piece>,
}

struct Row {
    index: usize,
    cells: Vec<Cell>,
}

impl Row {
    fn is_header(&self) -> bool {
        self.cells.iter().any(|cell| cell.is_header)
            && self.cells.iter().all(|cell| cell.is_header || cell.pieces.is_empty())
    }
}

pub(super) fn read<'t>(writer: &mut Writer<'t, '_>, tree: &Tree<'t>) {
    if !(0..tree.nodes.len()).any(|index| is_row(tree, index)) {
        return;
    }
    // Any element can hold rows, as the start tag of their table may have been cut off.
    let mut table = Table { writer, tree, earlier: None };
    for (index, node) in tree.nodes.iter().enumerate() {
        if !node.is_row_group() {
            table.read(&rows(tree, index));
        }
    }
}

/// Outside HTML, a `<row>` without cells is a record whose children name its fields.
fn is_row(tree: &Tree<'_>, index: usize) -> bool {
    let node = &tree.nodes[index];
    node.kind == Kind::Row
        || (node.is_named(&["row", "table-row", "tr"])
            && tree.elements(index).any(|child| tree.nodes[child].is_cell()))
}

/// Returns the one cell with text in a cell's own table. Mails and reports nest tables for their layout.
fn only_inner_cell(tree: &Tree<'_>, cell: usize) -> Option<usize> {
    let inside = (cell + 1..tree.nodes[cell].after).take(MAX_NESTED_NODES);
    let has_text = |index: &usize| content::key_of(tree.text, &content::shown_text(tree, *index)).is_some();
    let mut filled = inside.filter(|index| tree.nodes[*index].is_cell()).filter(has_text);
    let only = filled.next()?;
    filled.next().is_none().then_some(only)
}

/// Returns how many columns a cell fills.
fn width(tree: &Tree<'_>, cell: usize) -> usize {
    let number = |index: usize, name| tree.attribute_text(&tree.nodes[index], name)?.parse::<u16>().ok();
    let child = |parent, name| tree.elements(parent).find(|child| tree.nodes[*child].is_named(&[name]));
    let columns = number(cell, "colspan")
        .or_else(|| number(cell, "number-columns-repeated"))
        .or_else(|| number(cell, "MergeAcross")?.checked_add(1))
        .or_else(|| number(child(child(cell, "tcPr")?, "gridSpan")?, "val"));
    usize::from(columns.unwrap_or(1).max(1))
}

/// Returns how many rows a cell fills. HTML's 0 stands for the rest of the row group.
fn height(tree: &Tree<'_>, cell: usize) -> usize {
    let number = |name| tree.attribute_text(&tree.nodes[cell], name)?.parse::<u16>().ok();
    let below = || number("MergeDown").or_else(|| number("morerows"))?.checked_add(1);
    match number("rowspan").or_else(below) {
        Some(0) => usize::from(u16::MAX),
        rows => usize::from(rows.unwrap_or(1)),
    }
}

fn rows(tree: &Tree<'_>, table: usize) -> Vec<Row> {
    let mut rows = Vec::new();
    let mut ungrouped = Vec::new();
    let mut add = |index: usize, is_in_head: bool, taken_until: &mut Vec<usize>| {
        if is_row(tree, index) {
            let cells = cells(tree, index, rows.len(), is_in_head, taken_until);
            rows.push(Row { index, cells });
        }
    };
    for child in tree.elements(table) {
        let node = &tree.nodes[child];
        if node.is_row_group() {
            // No cell reaches beyond its group.
            let mut taken_until = Vec::new();
            let is_head = node.is_named(&["thead", "table-header-rows"]);
            tree.elements(child).for_each(|row| add(row, is_head, &mut taken_until));
        } else {
            add(child, false, &mut ungrouped);
        }
    }
    rows
}

/// Places a row's cells. `taken_until` has, for each column, the number of the first row that no cell from above spans.
fn cells(
    tree: &Tree<'_>,
    row: usize,
    number: usize,
    is_in_head: bool,
    taken_until: &mut Vec<usize>,
) -> Vec<Cell> {
    let mut cells = Vec::new();
    let mut column = 0;
    for index in tree.elements(row).filter(|index| tree.nodes[*index].is_cell()) {
        let node = &tree.nodes[index];
        let span = |name| tree.attribute_text(node, name).and_then(|count| count.parse::<u16>().ok());
        // Excel leaves out empty cells, and numbers the next one from 1.
        if node.kind == Kind::Data {
            column = column.max(usize::from(span("Index").unwrap_or(0).saturating_sub(1)));
        }
        while taken_until.get(column).is_some_and(|until| *until > number) {
            column += 1;
        }
        if column >= MAX_COLUMNS {
            break;
        }
        let end = MAX_COLUMNS.min(column + width(tree, index));
        taken_until.resize(taken_until.len().max(end), 0);
        let rows = height(tree, index);
        taken_until[column..end].fill(number + rows);
        let is_header = is_in_head || node.kind == Kind::HeaderCell;
        let pieces = content::shown_text(tree, index);
        cells.push(Cell {
            index,
            start: node.span.start,
            column,
            columns: end - column,
            rows,
            is_header,
            pieces,
        });
        column = end;
    }
    cells
}

struct Table<'a, 't, 'r> {
    writer: &'a mut Writer<'t, 'r>,
    tree: &'a Tree<'t>,
    earlier: Option<Earlier<'t>>,
}

impl<'t> Table<'_, 't, '_> {
    fn read(&mut self, rows: &[Row]) {
        // Rows of one cell above wider ones are titles.
        let rows = &rows[rows.iter().position(|row| row.cells.len() > 1).unwrap_or(0)..];
        let Some((top, below)) = rows.split_first() else { return };
        if let Some(headings) = self.resumed_headings(top) {
            self.read_rows(top, headings, rows);
        } else if let Some(position) = self.lower_header(rows) {
            self.read_labelled(&rows[..position]);
            self.read_columns(&rows[position], &rows[position + 1..]);
        } else if self.heads_columns(top, below) && !self.is_form(rows) {
            self.read_columns(top, below);
        } else {
            self.read_labelled(rows);
        }
    }

    /// Returns the row of headings below rows that have only a title, merged headings, a label with its value, or a sheet's letters and numbers.
    fn lower_header(&self, rows: &[Row]) -> Option<usize> {
        let has_digit = |cell: &Cell| self.key(cell).is_some_and(|key| key.contains(char::is_numeric));
        let is_named = |cell: &&Cell| !has_digit(cell) && self.key(cell).is_some_and(|key| key.len() > 2);
        let has_groups = |row: &Row| !row.is_header() && row.cells.iter().any(|cell| cell.columns > 1);
        let is_full = |row: &Row| {
            row.cells.iter().filter(is_named).nth(1).is_some()
                && !self.is_labelled_value(row)
                && !has_groups(row)
        };
        let position = rows.iter().take(MAX_TITLE_ROWS + 1).position(is_full)?;
        let cells = &rows[position].cells;
        let has_keys = cells.windows(2).any(|pair| pair.iter().all(|cell| self.is_known(cell)));
        let has_keys_above = rows[..position]
            .iter()
            .any(|row| row.is_header() && row.cells.iter().any(|cell| self.is_known(cell)));
        (position > 0 && has_keys && !has_keys_above && !cells[1..].iter().any(has_digit)).then_some(position)
    }

    /// Returns whether a row of a wider sheet has only a label and its value.
    fn is_labelled_value(&self, row: &Row) -> bool {
        let has_two_texts = row.cells.iter().filter(|cell| self.key(cell).is_some()).count() == 2;
        has_two_texts
            && (self.ends_with_colon(&row.cells[0]) || (row.cells.len() > 2 && !self.is_known(&row.cells[1])))
    }

    fn key(&self, cell: &Cell) -> Option<Cow<'t, str>> {
        let heading = if cell.is_header { heading::key(self.writer, self.tree, cell.index) } else { None };
        heading.or_else(|| content::key_of(self.tree.text, &cell.pieces).map(undecorated))
    }

    fn is_known(&self, cell: &Cell) -> bool {
        self.key(cell).is_some_and(|key| {
            !key.contains('@') && key.split(' ').count() <= MAX_HEADING_WORDS && self.writer.knows(&key)
        })
    }

    fn ends_with_colon(&self, cell: &Cell) -> bool {
        let text = self.tree.text;
        cell.pieces.last().is_some_and(|last| text[content::unpadded(text, last.span.clone())].ends_with(':'))
    }

    /// Returns whether each row is a label and its value.
    fn is_form(&self, rows: &[Row]) -> bool {
        let text =
            |cell: &Cell| cell.pieces.first().map_or("", |piece| self.tree.text[piece.span.clone()].trim());
        let pair = |row: &Row| match &row.cells[..] {
            [label, value] => [text(label), text(value)],
            _ => ["", ""],
        };
        self.writer.is_form(&mut rows.iter().map(pair))
    }

    /// Returns whether the top row has the headings, and not the first column.
    fn heads_columns(&self, top: &Row, below: &[Row]) -> bool {
        let Some((corner, others)) = top.cells.split_first() else { return false };
        let firsts = || below.iter().filter(|row| row.cells.len() > 1).map(|row| &row.cells[0]);
        let across = others.iter().filter(|cell| self.is_known(cell)).count();
        let down = firsts().filter(|cell| self.is_known(cell)).count();
        if top.is_header() {
            let has_labels = others.len() == 1 || firsts().all(|cell| cell.is_header);
            return across > 0 || down == 0 || !has_labels;
        }
        if below.is_empty() || corner.is_header || self.ends_with_colon(corner) {
            return false;
        }
        let is_words = |cell: &Cell| {
            self.key(cell).is_none_or(|key| !key.contains(|sign: char| sign.is_ascii_digit() || sign == '@'))
        };
        let is_wide = top.cells.len() > 2 && top.cells.len() != 4;
        // The first column may have words such as `Customer` or `Email`, which are keys too.
        let has_key_as_value = others.iter().step_by(2).any(|cell| self.is_known(cell));
        let has_other_signs = across > 1 || !self.is_known(corner) || 2 * down <= firsts().count();
        across > down
            || (has_key_as_value && has_other_signs && others.iter().all(is_words))
            || (is_wide && across > 0)
            || (down == 0 && self.is_known(corner) && others.iter().all(is_words))
    }

    fn read_columns(&mut self, top: &Row, below: &[Row]) {
        let mut headings = Vec::new();
        self.add_headings(top, &mut headings);
        self.read_rows(top, headings, below);
    }

    /// Writes a list with a record for each row. Of several rows of headings the lowest counts.
    ///
    /// The rows that a person's cell spans are nested in the record of the first.
    fn read_rows(&mut self, top: &Row, mut headings: Vec<Option<Cow<'t, str>>>, below: &[Row]) {
        let tree = self.tree;
        let last = below.last().unwrap_or(top);
        let mut end = tree.nodes[top.index].span.end;
        self.writer.open(None, Container::List, tree.nodes[top.index].span.start);
        let mut below = below;
        let mut is_below_top = true;
        while let Some((row, rest)) = below.split_first() {
            below = rest;
            end = tree.nodes[row.index].span.end;
            // A cell across the whole table is a subtitle or a note.
            if matches!(&row.cells[..], [only] if only.columns > 1 && only.column == 0) {
                continue;
            }
            if row.is_header() && row.cells.iter().any(|cell| self.is_known(cell)) {
                self.add_headings(row, &mut headings);
                if take(&mut is_below_top) {
                    self.add_groups(top, &mut headings);
                }
                continue;
            }
            is_below_top = false;
            let count = Spans { table: self, headings: &headings }.count_continuing(row, rest);
            self.open_row(row, &headings);
            for continuing in &rest[..count] {
                end = tree.nodes[continuing.index].span.end;
                self.open_row(continuing, &headings);
                self.writer.close(end);
            }
            self.writer.close(end);
            below = &rest[count..];
        }
        self.writer.close(end);
        self.earlier = Some(Earlier::new(tree, headings, last));
    }

    /// Opens a row's record, and writes its cells. One that lies under several headings gets the first known one.
    fn open_row(&mut self, row: &Row, headings: &[Option<Cow<'t, str>>]) {
        let tree = self.tree;
        self.writer.open(None, Container::Record, tree.nodes[row.index].span.start);
        for cell in &row.cells {
            let mut above = headings.iter().skip(cell.column).take(cell.columns).flatten();
            let known = above.clone().find(|key| cell.columns > 1 && self.writer.knows(key));
            let key = known.or_else(|| above.next()).cloned().unwrap_or_default();
            let values = self.values(key, cell, Form::Data);
            content::write(self.writer, values);
        }
    }

    /// Returns what a cell shows. Under a known key, the copies in its attributes count too.
    fn values(&self, key: Cow<'t, str>, cell: &Cell, form: Form) -> Vec<Value<'t>> {
        if cell.pieces.iter().all(|piece| content::shown_lines(self.tree.text, piece).next().is_none())
            && let Some(inner) = only_inner_cell(self.tree, cell.index)
        {
            return content::values(self.tree.text, key, &content::shown_text(self.tree, inner), form);
        }
        let pieces = with_copies(self.tree, cell.index, &cell.pieces);
        let has_copies = pieces.len() > cell.pieces.len() && self.writer.knows(&key);
        content::values(self.tree.text, key, if has_copies { &pieces } else { &cell.pieces }, form)
    }

    fn add_headings(&self, row: &Row, headings: &mut Vec<Option<Cow<'t, str>>>) {
        for cell in &row.cells {
            let Some(key) = self.key(cell) else { continue };
            let end = cell.column + cell.columns;
            headings.resize(headings.len().max(end), None);
            // `Phone` above `Office` says more than `Office` does.
            let is_known = self.writer.knows(&key);
            for heading in &mut headings[cell.column..end] {
                if is_known || !heading.as_ref().is_some_and(|above| self.writer.knows(above)) {
                    *heading = Some(key.clone());
                }
            }
        }
    }

    /// Puts a heading that spans several columns before theirs, since it may say whose they are: `Next of kin` above `Phone`.
    fn add_groups(&self, top: &Row, headings: &mut [Option<Cow<'t, str>>]) {
        for cell in top.cells.iter().filter(|cell| cell.columns > 1) {
            let Some(group) = self.key(cell) else { continue };
            for heading in headings.iter_mut().skip(cell.column).take(cell.columns).flatten() {
                let joined = format!("{group} {heading}");
                if *heading != group && self.writer.knows(heading) && self.writer.knows(&joined) {
                    *heading = joined.into();
                }
            }
        }
    }

    /// Begins a record for each column of values with its heading, which may be a person's name.
    fn headed_groups(&mut self, top: &Row) -> Vec<Group<'t>> {
        let mut groups = Vec::new();
        if !top.is_header() {
            return groups;
        }
        for cell in top.cells.iter().skip(1) {
            let mut group = Group::default();
            if self.key(cell).is_some_and(|key| key.contains(' ')) {
                let values = content::values(self.tree.text, "heading".into(), &cell.pieces, Form::Data);
                group.add(self.writer, cell.start, values);
            }
            groups.push(group);
        }
        groups
    }

    /// Returns whether only the first column has labels, several known ones, and each other column has a date or a number.
    fn has_columns_of_values(&self, rows: &[Row]) -> bool {
        let is_label = |cell: &Cell| cell.is_header || self.ends_with_colon(cell) || self.is_known(cell);
        let keyed = || rows.iter().filter(|row| row.cells.len() > 2 && self.is_known(&row.cells[0]));
        let is_figure = |cell: &Cell| {
            let first = cell.pieces.first().map(|piece| self.tree.text[piece.span.clone()].trim());
            first.is_some_and(|text| text.starts_with(|sign: char| sign.is_ascii_digit() || sign == '+'))
        };
        keyed().nth(1).is_some()
            && keyed().any(|row| row.cells[1..].iter().all(is_figure))
            && !keyed().any(|row| row.cells[1..].iter().any(is_label))
    }

    /// Writes the cells that follow a label in their row. After a `<th>`, or in a table with a person in each column, each further column is a further record.
    fn read_labelled(&mut self, rows: &[Row]) {
        let text = self.tree.text;
        let mut groups = self.headed_groups(&rows[0]);
        let mut label: Option<(&Cell, Cow<'t, str>)> = None;
        let has_columns = self.has_columns_of_values(rows);
        for row in rows {
            // A label stays in force in the rows that it spans.
            let is_spanned =
                |heading: &Cell| row.cells.first().is_some_and(|first| first.column > heading.column);
            label.take_if(|(heading, _)| heading.rows == 1 || !is_spanned(heading));
            let mut distance = 0;
            for (position, cell) in row.cells.iter().enumerate() {
                let is_paired = (matches!(row.cells.len(), 2 | 4) && position.is_multiple_of(2))
                    || (has_columns && position == 0);
                if cell.is_header || self.ends_with_colon(cell) || (is_paired && self.is_known(cell)) {
                    // A colon in a cell of its own leaves the label before it in force.
                    if let Some(key) = self.key(cell) {
                        label = Some((cell, key));
                        distance = 0;
                    }
                } else if let Some((heading, key)) = &label
                    && (heading.is_header || has_columns || distance == 0)
                {
                    groups.resize_with(groups.len().max(distance + 1), Group::default);
                    let form = content::form_of(text, &cell.pieces);
                    let values = self.values(key.clone(), cell, form);
                    groups[distance].add(self.writer, heading.start, values);
                    distance += 1;
                }
            }
        }
        Group::flush_columns(groups, self.writer);
    }
}
