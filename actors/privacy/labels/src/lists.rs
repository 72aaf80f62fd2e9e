//! What the items of a list say about each other: a first row may be headings, and two items may be a pair.

use std::{mem::take, rc::Rc};

use aesp_data_types::{
    keys::{Keys, Role},
    member_names::Uses,
};
use aesp_records::Form;
use aesp_values::{
    plausible::{has_digit, is_digits},
    source_code,
};

use crate::short_forms;
use crate::{LABELLED, Label, Labels, NAMING, Scope};

const MAX_COLUMNS: usize = 2_048;
/// How many rows above a sheet's headings may be empty, or hold a title or a label with its value.
pub(crate) const MAX_TITLE_ROWS: usize = 6;
const MAX_HEADING_DIGITS: usize = 2;
/// How many ids may stand before a pair in a row.
const MAX_IDS: usize = 3;

pub(crate) struct Pair<'d> {
    pub(crate) label: Label<'d>,
    /// The number of the value's member.
    pub(crate) value: usize,
}

#[derive(Default)]
pub(crate) struct Items<'d> {
    length: usize,
    /// How many items its first item has.
    pub(crate) width: usize,
    /// Its first items as labels. An item that can't be one is blank.
    labels: Vec<Label<'d>>,
    /// How many numbers it begins with.
    ids: usize,
    /// The number of the second item after those, if all up to it are scalars.
    second: Option<usize>,
    has_container: bool,
    first_row: Vec<Label<'d>>,
    /// The position of the row after it.
    second_row: usize,
    /// How many lists follow the first row.
    rows: usize,
    /// How many of them begin with a field's name.
    keyed_rows: usize,
    /// How many begin with any identifier.
    named_rows: usize,
    pairs: Vec<Pair<'d>>,
    /// Those of them that stand above the headings.
    pairs_above: usize,
    /// The two cells of its first rows, which may be a form's. A wider row has empty ones.
    short_rows: Vec<[String; 2]>,
    /// The lists that begin with a key, if the document has said that its lists are columns.
    columns: Vec<Pair<'d>>,
    /// The number of the last item, if it is a list of rows.
    nested_rows: Option<usize>,
    /// Whether it has turned out to be names with their values.
    pub(crate) are_pairs: bool,
}

fn is_identifier(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_lowercase())
        && text.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'_')
}

fn is_heading(label: &Label<'_>) -> bool {
    let text = &label.text;
    let digits = text.bytes().filter(u8::is_ascii_digit).count();
    text.contains(char::is_alphabetic)
        && !text.contains(['@', '=', '!'])
        && !text.starts_with('/')
        && digits <= if label.key.is_field() { MAX_HEADING_DIGITS } else { 0 }
}

/// Returns whether a label is a field's name. `Christopher Guest` only ends like one.
fn is_field(label: &Label<'_>) -> bool {
    label.key.is_field() && (label.key.role != Role::Person || !label.text.contains(' '))
}

/// Returns whether a sheet's row has one text at most, which is no key. A row of two cells may be a pair.
fn is_padded_title(row: &[Label<'_>]) -> bool {
    let texts = row.iter().filter(|label| !label.text.is_empty());
    row.len() > 2 && texts.count() <= 1 && !row.iter().any(|label| label.key.matters())
}

fn count_fields(row: &[Label<'_>]) -> usize {
    row.iter().filter(|label| is_field(label)).count()
}

/// Returns whether a sheet's row has merged cells that head groups of the columns below.
fn heads_groups(row: &[Label<'_>], below: &[Label<'_>]) -> bool {
    let has_merged = row.len() < below.len() || row.iter().any(|label| label.text.is_empty());
    has_merged
        && row.iter().all(|label| label.text.is_empty() || is_heading(label))
        && count_fields(row) < count_fields(below)
}

fn paired_columns(headings: &[Label<'_>]) -> Option<Rc<[Uses]>> {
    let uses = || headings.iter().map(|heading| Uses::of(&heading.text));
    let has = |wanted: Uses| uses().any(|uses| uses.has(wanted));
    (headings.iter().all(is_heading) && has(NAMING) && has(LABELLED)).then(|| uses().collect())
}

impl<'d> Items<'d> {
    pub(crate) fn is_empty(&self) -> bool {
        self.length == 0
    }

    /// Returns whether it needs to know its item at a position as a label.
    pub(crate) fn asks(&self, position: usize, may_be_headings: bool) -> bool {
        position < if may_be_headings { MAX_COLUMNS } else { self.ids + 2 }
    }

    pub(crate) fn take_labels(&mut self) -> Vec<Label<'d>> {
        take(&mut self.labels)
    }

    pub(crate) fn add(&mut self, item: &mut Scope<'d>, is_scalar: bool) {
        self.length += 1;
        if self.length == 1 {
            self.width = item.items.length;
        }
        self.has_container |= !is_scalar;
        let is_id = item.label.as_ref().is_some_and(|label| is_digits(&label.text));
        if is_id && self.length == self.ids + 1 && self.ids < MAX_IDS {
            self.ids += 1;
        }
        if self.length == self.ids + 2 && !self.has_container {
            self.second = Some(item.number);
        }
        self.nested_rows = item.items.is_list_of_rows().then_some(item.number);
        let first_cell = item.items.labels.first();
        if item.is_asked {
            // Python's database drivers describe a column by a tuple that begins with its name.
            self.labels.push(item.label.take().or_else(|| first_cell.cloned()).unwrap_or_default());
        }
        // A call's options are no row: `getByRole("button", { name: "Delete User" })`.
        if item.has_literal && item.items.has_container {
            return;
        }
        let Some(first_cell) = first_cell else { return };
        self.pairs.extend(item.items.pair());
        if self.short_rows.len() <= short_forms::MAX_ROWS {
            self.short_rows.push(item.items.two_cells());
        }
        let follows_title = self.length <= MAX_TITLE_ROWS + 1
            && self.rows == 0
            && (self.first_row.len() == 1 || is_padded_title(&self.first_row))
            && item.items.length > 1;
        let follows_labels = self.length <= MAX_TITLE_ROWS + 1
            && item.items.length > 2
            && item.items.labels.iter().all(is_heading)
            && count_fields(&item.items.labels) > 1
            && (self.first_row.iter().skip(2).all(|label| label.text.is_empty())
                || (self.rows == 0 && heads_groups(&self.first_row, &item.items.labels)));
        if follows_labels {
            self.rows = 0;
            self.keyed_rows = 0;
            self.named_rows = 0;
            self.pairs_above = self.pairs.len();
        }
        if self.second_row > 0 && !follows_title && !follows_labels {
            self.rows += 1;
            self.keyed_rows += usize::from(is_field(first_cell));
            // Rails logs these among a statement's parameters.
            let is_clause = matches!(first_cell.text.as_str(), "LIMIT" | "OFFSET");
            self.named_rows += usize::from(is_identifier(&first_cell.text) || is_clause);
        } else if item.items.rows == 0 {
            self.first_row = item.items.take_labels();
            self.second_row = self.length;
        }
    }

    /// Returns its first item, if that is a word and the second is a container.
    pub(crate) fn name_before_parameters(&self) -> Option<&str> {
        if !self.has_container || self.second.is_some() {
            return None;
        }
        Some(&self.labels.first()?.text)
    }

    fn two_cells(&self) -> [String; 2] {
        let text = |at: usize| self.labels.get(at).map(|label| label.text.to_string());
        if self.length > 2 { Default::default() } else { [0, 1].map(|at| text(at).unwrap_or_default()) }
    }

    /// Adds an item that is a column, and begins with its heading.
    pub(crate) fn add_column(&mut self, item: &Scope<'d>) {
        let heading = item.items.labels.first().filter(|first| first.key.matters() && is_heading(first));
        self.columns.extend(heading.map(|heading| Pair { label: heading.clone(), value: item.number }));
    }

    /// Notes each column's heading. Beside a column of personal data, `Name` and `City` are a person's.
    pub(crate) fn close_columns(&mut self, keys: &'d Keys, found: &mut Labels<'d>) {
        let is_about_people = self.columns.iter().any(|column| !column.label.key.rules.is_empty());
        for Pair { mut label, value } in self.columns.drain(..) {
            if is_about_people && label.key.rules.is_empty() && label.key.is_field() {
                label.key = keys.read(format!("customer {}", label.text).as_bytes());
            }
            found.add_table(vec![label], 1, [value]);
        }
    }

    /// Returns what each column is for, if these are headings of which one has the keys of another: `id`, `field`, `value`.
    pub(crate) fn paired_columns(&self) -> Option<Rc<[Uses]>> {
        if self.has_container { None } else { paired_columns(&self.labels) }
    }

    pub(crate) fn begins_with_paired_columns(&self) -> bool {
        paired_columns(&self.first_row).is_some()
    }

    pub(crate) fn is_list_of_rows(&self) -> bool {
        self.second_row > 0 && self.rows + 1 == self.length
    }

    /// Returns whether the list may be a row of so many columns, and is no other list of names.
    pub(crate) fn is_row(&self, columns: usize) -> bool {
        let are_names = self.labels.iter().all(|label| label.text.split('-').all(is_identifier))
            || self.labels.first().is_some_and(|first| is_field(first) && is_heading(first));
        self.length <= columns && 2 * self.length > columns && !are_names
    }

    pub(crate) fn are_headings(&self) -> bool {
        !self.has_container
            && self.labels.iter().all(is_heading)
            && self.labels.iter().any(is_field)
            && self.length > 1
            && self.lone_pair().is_none()
    }

    /// Returns the list as a key and its value, unless the value is another field's name or a type.
    fn pair(&self) -> Option<Pair<'d>> {
        let [label, value, ..] = self.labels.get(self.ids..)? else { return None };
        let member = self.second?;
        // In a table's row, `customer` and `phone` may be kinds of things.
        let is_telling =
            !label.text.contains(' ') && (label.text.contains(['_', '.']) || has_digit(&value.text));
        let is_pair = if self.ids == 0 { self.length == 2 } else { is_telling };
        if !is_pair {
            return None;
        }
        let is_name = (is_field(value) && is_heading(value))
            || source_code::is_name(&label.text, &value.text, Form::Data);
        (is_field(label) && is_heading(label) && !is_name)
            .then(|| Pair { label: label.clone(), value: member })
    }

    /// The same for a list that stands among no other pairs, and so may as well be two names.
    pub(crate) fn lone_pair(&self) -> Option<Pair<'d>> {
        let value = self.labels.get(self.ids + 1)?;
        if is_identifier(&value.text) { None } else { self.pair() }
    }

    /// Notes a list of lists as a table or as pairs. `member` is its own number.
    pub(crate) fn close(&mut self, keys: &Keys, member: usize, found: &mut Labels<'d>) {
        let mut rows = self.short_rows.iter().map(|[label, value]| [label.as_str(), value.as_str()]);
        if self.has_headings() && !short_forms::is_form(keys, &mut rows) {
            self.pairs.drain(..self.pairs_above).for_each(|pair| found.add_pair(pair.label, [pair.value]));
            let headings = take(&mut self.first_row);
            match self.nested_rows {
                Some(rows) if self.length == 2 => found.add_table(headings, 0, [rows]),
                _ => found.add_table(headings, self.second_row, [member]),
            }
        } else {
            let is_named =
                |pair: &Pair<'_>| is_identifier(&pair.label.text) && pair.label.key.role != Role::Person;
            self.are_pairs = self.named_rows == self.rows && self.pairs.iter().any(is_named);
            self.pairs.drain(..).for_each(|pair| found.add_pair(pair.label, [pair.value]));
        }
    }

    fn has_headings(&self) -> bool {
        let headings = self.first_row.iter().filter(|label| is_heading(label));
        // The first column may have words such as `Customer` or `Email`, which are keys too.
        let has_keys_across = match &self.first_row[..] {
            [first, second] => !is_field(first) && is_field(second),
            all => all.iter().skip(1).any(|label| is_field(label) && is_heading(label)),
        };
        let has_keys_down = 3 * self.keyed_rows >= self.rows;
        if self.rows == 0
            || (has_keys_down && !has_keys_across)
            || !headings.clone().any(|label| label.key.matters())
        {
            return false;
        }
        match &self.first_row[..] {
            [first, second] => {
                is_heading(first)
                    && is_heading(second)
                    && (second.key.matters() || self.named_rows < self.rows)
            }
            all => 2 * headings.count() > all.len() && !all.iter().any(|label| label.text.contains('@')),
        }
    }
}
