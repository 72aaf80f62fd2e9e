//! Decides how many words each cell has, in a row with more words than columns.
//!
//! Dates, e-mail addresses and numbers show where their columns begin. The other words are shared among the columns between those.

use aesp_record_model::{
    Vocabulary,
    words::{has_digit, is_particle},
};

use crate::table::Cell;

/// The format of a word that shows where a column begins.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Date,
    Mail,
    Number,
}

impl Kind {
    fn of_word(word: &str) -> Option<Self> {
        if word.contains('@') {
            return Some(Self::Mail);
        }
        // Only the words of a date are joined.
        if word.contains(' ') {
            return Some(Self::Date);
        }
        if !word.trim_start_matches(['+', '(']).starts_with(|first: char| first.is_ascii_digit()) {
            return None;
        }
        let is_date = word.matches(['-', '/', '.']).count() >= 2;
        Some(if is_date { Self::Date } else { Self::Number })
    }

    /// Returns the kind of a whole cell. A date has its year.
    pub(crate) fn of_cell(cell: &str) -> Option<Self> {
        let is_year =
            |digits: &str| digits.len() == 4 && (digits.starts_with("19") || digits.starts_with("20"));
        let has_year = cell.split(|sign: char| !sign.is_ascii_digit()).any(is_year);
        match cell.split(' ').count() {
            1 => Self::of_word(cell),
            3 if has_year && cell.contains(char::is_alphabetic) => Some(Self::Date),
            _ => None,
        }
    }

    pub(crate) fn of_heading(heading: &str) -> Option<Self> {
        let heading = heading.to_ascii_lowercase();
        if heading.contains("mail") {
            return Some(Self::Mail);
        }
        ["dob", "birth", "date"].iter().any(|word| heading.contains(word)).then_some(Self::Date)
    }
}

/// Returns whether a line has a word that is usually a whole cell.
pub(crate) fn has_date_or_mail(line: &str) -> bool {
    line.split(' ').any(|word| matches!(Kind::of_word(word), Some(Kind::Date | Kind::Mail)))
}

pub(super) struct Column {
    is_known: bool,
    /// The form of its cells' first word.
    kind: Option<Kind>,
}

impl Column {
    /// `intact` is its cell in a row that has one word for each column.
    pub(super) fn new(heading: &str, intact: Option<&Cell<'_>>, vocabulary: &dyn Vocabulary) -> Self {
        let kind = Kind::of_heading(heading).or_else(|| Kind::of_word(intact?.text()));
        Self { is_known: vocabulary.knows(heading), kind }
    }
}

/// Returns the number of words in each column. There are at least as many words as columns.
pub(super) fn of(words: &[Cell<'_>], columns: &[Column]) -> Vec<usize> {
    let mut counts = vec![1; columns.len()];
    let further = words.len() - columns.len();
    // The first column whose words aren't counted yet, and how many further words stand before it.
    let mut first = 0;
    let mut shift = 0;
    for (at, column) in columns.iter().enumerate().skip(1).filter(|(_, column)| column.kind.is_some()) {
        let begins_cell = |shift: &usize| Kind::of_word(words[at + shift].text()) == column.kind;
        let Some(next_shift) = (shift..=further).find(begins_cell) else { continue };
        share(&words[first + shift..at + next_shift], &columns[first..at], &mut counts[first..at]);
        first = at;
        shift = next_shift;
    }
    share(&words[first + shift..], &columns[first..], &mut counts[first..]);
    counts
}

/// Gives further words to the first known column that begins like a name, as far as they continue it, and the rest to the last column.
fn share(words: &[Cell<'_>], columns: &[Column], counts: &mut [usize]) {
    let mut further = words.len() - columns.len();
    let is_named = |(word, column): (&Cell<'_>, &Column)| column.is_known && is_name(word.text());
    if let Some(named) = words.iter().zip(columns).position(is_named) {
        let taken = further_in_name(&words[named..], &columns[named..]).min(further);
        counts[named] += taken;
        further -= taken;
    }
    counts[columns.len() - 1] += further;
}

/// Returns how many words after the first may belong to the name in the first column.
fn further_in_name(words: &[Cell<'_>], columns: &[Column]) -> usize {
    let length = words.iter().take_while(|word| is_name(word.text()) || is_particle(word.text())).count();
    let precedes_remark = words.get(length).is_some_and(|next| next.text().starts_with(char::is_lowercase));
    // A remark is in no known column, so each of those has one of the capitalised words.
    let cells = if precedes_remark { columns.iter().take_while(|column| column.is_known).count() } else { 1 };
    length.saturating_sub(cells)
}

fn is_name(word: &str) -> bool {
    word.starts_with(char::is_uppercase) && !has_digit(word) && !word.contains('@')
}
