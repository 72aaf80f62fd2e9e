//! The shape of a delimited row, by which the other rows of its file are known without their header.

use std::ops::{Range, RangeInclusive};

use super::{
    headless::{cells_of_box, delimited_cells},
    slice::Slice,
};

/// Shorter rows have the shapes of too many other lines. So do the shortest, without a date or an e-mail address.
const WIDTHS: RangeInclusive<usize> = 3..=64;
const MAX_BYTES: usize = 2_048;
const DELIMITERS: [(u8, char); 4] = [(b',', 'c'), (b';', 's'), (b'\t', 't'), (b'|', 'b')];
/// A box's lines count as bars.
const BOX: char = 'b';
const WORDS: char = 'a';
const EMPTY: char = 'e';
/// The kinds of a cell that isn't empty.
const KINDS: [&str; 5] = ["a", "m", "d", "n", "x"];
const MAX_EMPTY_CELLS: usize = 2;

/// A line that may be a row.
#[derive(Debug)]
pub struct RowShape {
    /// A letter for its delimiter, and one for the kind of each cell. Hashes of it are stored, so the letters never change.
    pub letters: String,
    /// Its cells' bytes in the text, without quotes and padding.
    pub cells: Vec<Range<usize>>,
    has_link: bool,
}

impl RowShape {
    /// Reads a line, if it has enough cells and isn't a sentence.
    #[must_use]
    pub fn of(text: &str, line: Range<usize>) -> Option<Self> {
        let written = &text[line.clone()];
        if written.len() > MAX_BYTES {
            return None;
        }
        let line = Slice::new(text, line);
        if let Some(cells) = cells_of_box(text, line) {
            return Self::with_cells(text, BOX, cells);
        }
        let count = |delimiter: u8| memchr::memchr_iter(delimiter, written.as_bytes()).count();
        let (delimiter, letter) = DELIMITERS.into_iter().max_by_key(|(delimiter, _)| count(*delimiter))?;
        if count(delimiter) + 1 < *WIDTHS.start() || written.matches(", ").count() == count(delimiter) {
            return None;
        }
        Self::with_cells(text, letter, delimited_cells(text, line, delimiter))
    }

    fn with_cells(text: &str, letter: char, cells: Vec<Range<usize>>) -> Option<Self> {
        let texts = || cells.iter().map(|cell| &text[cell.clone()]);
        let letters: String = [letter].into_iter().chain(texts().map(kind)).collect();
        let has_link = texts().any(|cell| cell.contains("://"));
        let is_telling = cells.len() > *WIDTHS.start() || letters.contains(['d', 'm']);
        (WIDTHS.contains(&cells.len()) && is_telling).then_some(Self { letters, cells, has_link })
    }

    /// Returns whether it may be a header: it has no number, date, link or e-mail address.
    #[must_use]
    pub fn has_only_words(&self) -> bool {
        !self.has_link && self.letters.chars().skip(1).all(|kind| matches!(kind, WORDS | EMPTY))
    }

    /// Returns the letters that it may have with its empty cells filled, if it has one or two.
    #[must_use]
    pub fn when_filled(&self) -> Vec<String> {
        let empty = self.letters.matches(EMPTY).count();
        if !(1..=MAX_EMPTY_CELLS).contains(&empty) {
            return Vec::new();
        }
        let mut shapes = vec![self.letters.clone()];
        for _ in 0..empty {
            shapes =
                shapes.iter().flat_map(|shape| KINDS.map(|kind| shape.replacen(EMPTY, kind, 1))).collect();
        }
        shapes
    }

    /// Returns the letters that it would have without its last words, as most rows have no note. It needs an e-mail address.
    #[must_use]
    pub fn when_last_is_empty(&self) -> Option<String> {
        let others = self.letters.strip_suffix(WORDS).filter(|others| others.contains('m'))?;
        Some(format!("{others}{EMPTY}"))
    }

    /// Returns the letters that it would have with one number grouped in another way, as phone numbers are.
    pub fn when_regrouped(&self) -> impl Iterator<Item = String> {
        self.letters.match_indices(['n', 'x']).map(|(at, kind)| {
            [&self.letters[..at], if kind == "n" { "x" } else { "n" }, &self.letters[at + 1..]].concat()
        })
    }

    /// Returns whether another line has its delimiter and as many cells.
    #[must_use]
    pub fn fits(&self, other: &Self) -> bool {
        self.letters.len() == other.letters.len() && self.letters[..1] == other.letters[..1]
    }
}

fn kind(cell: &str) -> char {
    match cell.as_bytes() {
        [] => EMPTY,
        _ if cell.contains('@') && !cell.contains(' ') && cell.contains('.') => 'm',
        [b'0'..=b'9', _, _, _, b'-' | b'/', _, _, b'-' | b'/', ..] => 'd',
        _ if cell.contains(char::is_alphabetic) => WORDS,
        _ if cell.bytes().all(|byte| byte.is_ascii_digit()) => 'n',
        _ => 'x',
    }
}
