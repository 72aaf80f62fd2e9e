//! Judges a list of lines as one text. Notebooks keep a cell's source and output that way. A list of rows without a header, as
//! from a spreadsheet's API, is judged as the same text with tabs.

use std::{
    mem::{swap, take},
    ops::Range,
};

use aesp_data_types::keys::Keys;
use aesp_decode::json::{Leaf, Step, Visitor};
use aesp_labels::Labels;
use aesp_records::Vocabulary;
use aesp_scan::{Basis, Hit, rule_names};

use super::Evidence;
use crate::{Error, MAX_FINDINGS, parts::Part};

const DELIMITERS: [char; 4] = [',', ';', '\t', '|'];
const MAX_HEADER_BYTES: usize = 1_024;
/// How many names and values stand between the texts of two content blocks at most.
const MAX_LEAVES_BETWEEN: usize = 8;
/// A shorter piece of a key isn't sought elsewhere.
const MIN_CERTAIN_BYTES: usize = 16;

struct Line {
    leaf: usize,
    /// Its place in its list.
    index: usize,
    /// In the joined text, without the line break.
    span: Range<usize>,
    in_input: Range<usize>,
}

/// The latest strings of a list that are lines or cells.
#[derive(Default)]
pub(super) struct ListedLines {
    text: String,
    lines: Vec<Line>,
    /// The place of the latest row, if the strings are cells.
    row: Option<usize>,
    /// Whether the strings have lost their line breaks, as `splitlines()` leaves them.
    is_split: bool,
}

/// Returns whether the first of some strings shows that they are the lines of a private key or a table.
fn begins_lines(first: &str, keys: &Keys) -> bool {
    let is_header = || {
        first.len() <= MAX_HEADER_BYTES
            && first.contains(DELIMITERS)
            && first.split(DELIMITERS).any(|heading| keys.knows(heading.trim_matches([' ', '"'])))
    };
    first.starts_with("-----BEGIN ") || is_header()
}

impl Evidence<'_> {
    /// Notes a string if it is a line in a list.
    #[inline]
    pub(super) fn note_line(&mut self, string: &Leaf<'_>) -> Result<(), Error> {
        let Some(path) = string.path else { return Ok(()) };
        let index = match (path.step, path.parent.map(|parent| parent.step)) {
            (Step::Index(index), _) => index,
            // An SDK makes a content block of each string that a tool returns.
            (Step::Name("text"), Some(Step::Index(block))) => return self.note_split_line(string, block),
            (Step::Name(_), _) => return Ok(()),
        };
        match path.parent.map(|parent| parent.step) {
            Some(Step::Index(row)) if self.labels.is_empty() && !string.text.contains(['\n', '\t']) => {
                self.note_cell(string, row, index)
            }
            _ => self.note_item(string, index),
        }
    }

    fn note_cell(&mut self, string: &Leaf<'_>, row: usize, index: usize) -> Result<(), Error> {
        let latest = self.listed.row.zip(self.listed.lines.last().map(|cell| cell.index));
        let mut tabs = index;
        match latest {
            Some((same, column)) if same == row && column < index => tabs -= column,
            Some((earlier, _)) if earlier < row => self.listed.text.push('\n'),
            _ => self.judge_lines()?,
        }
        self.listed.row = Some(row);
        self.listed.text.extend(std::iter::repeat_n('\t', tabs));
        self.add_line(string, index, string.text);
        Ok(())
    }

    fn note_item(&mut self, string: &Leaf<'_>, index: usize) -> Result<(), Error> {
        let precedes = |last: &Line| last.leaf + 1 == self.leaves && last.index + 1 == index;
        let is_open = self.listed.text.ends_with('\n') && !self.listed.is_split;
        let continues = is_open && self.listed.lines.last().is_some_and(precedes);
        let content = string.text.trim_end_matches(['\n', '\r']);
        if !(continues || string.text.ends_with('\n')) || content.contains('\n') {
            return self.note_split_line(string, index);
        }
        if !continues {
            self.judge_lines()?;
        }
        self.add_line(string, index, content);
        Ok(())
    }

    fn note_split_line(&mut self, string: &Leaf<'_>, index: usize) -> Result<(), Error> {
        // An empty line isn't noted.
        let precedes = |last: &Line| last.index < index && self.leaves - last.leaf <= MAX_LEAVES_BETWEEN;
        let continues = self.listed.is_split && self.listed.lines.last().is_some_and(precedes);
        let may_begin = || index == 0 || string.text.starts_with('-');
        if !(continues || (may_begin() && begins_lines(string.text, &self.detector.rules.keys)))
            || string.text.contains('\n')
        {
            return Ok(());
        }
        if !continues {
            self.judge_lines()?;
        }
        self.listed.is_split = true;
        self.add_line(string, index, string.text);
        self.listed.text.push('\n');
        Ok(())
    }

    fn add_line(&mut self, string: &Leaf<'_>, index: usize, content: &str) {
        let start = self.listed.text.len();
        self.listed.text.push_str(string.text);
        self.listed.lines.push(Line {
            leaf: self.leaves,
            index,
            span: start..start + content.len(),
            in_input: string.in_input(0)..string.in_input(content.len()),
        });
    }

    /// Judges a text that was put together, within this document's budget.
    pub(super) fn judged_alone(&mut self, text: &str) -> Result<Box<Self>, Error> {
        let mut whole = Self::new(self.detector, None, 0, Labels::default());
        whole.is_inner_text = true;
        swap(&mut whole.budget, &mut self.budget);
        let mut root = whole.root();
        whole.leaf(&mut root, &Leaf::plain(text))?;
        whole.finish(&root);
        swap(&mut whole.budget, &mut self.budget);
        Ok(whole)
    }

    /// Adds what the noted lines show together. A hit is split at the ends of lines, so that masks keep the list's items.
    pub(super) fn judge_lines(&mut self) -> Result<(), Error> {
        let ListedLines { text, lines, row, .. } = take(&mut self.listed);
        if lines.len() < 2 {
            return Ok(());
        }
        let whole = self.judged_alone(&text)?;
        for (leaf, hit) in &whole.hits {
            let first = lines.partition_point(|line| line.span.end <= hit.start);
            let touched = &lines[first..lines.partition_point(|line| line.span.start < hit.end).max(first)];
            let is_whole = touched.len() == 1;
            // The line's own scan has found it.
            if (is_whole && hit.basis != Basis::Surroundings)
                || (row.is_some() && hit.rule != rule_names::COLUMN)
            {
                continue;
            }
            for line in touched.iter().filter(|line| !line.span.is_empty()) {
                let piece = hit.start.max(line.span.start)..hit.end.min(line.span.end);
                let start = piece.start - line.span.start;
                let end = piece.end - line.span.start;
                let decoded = whole.decoded(*leaf, piece.clone());
                if let Some(value) = decoded {
                    self.decoded.insert([line.leaf, start, end], value.into());
                }
                let is_telling = is_whole
                    || (hit.data_type.is_secret()
                        && piece.len() >= MIN_CERTAIN_BYTES
                        && !text[piece.clone()].contains(' '));
                let placed = Hit { start, end, is_certain: hit.is_certain && is_telling, ..*hit };
                self.keep(line.leaf, placed, decoded.unwrap_or(&text[piece]));
                self.parts.extend(row.is_none().then(|| Part::line(line.in_input.clone())));
            }
        }
        for (_, hit) in &whole.displaced {
            let Some(line) = lines.get(lines.partition_point(|line| line.span.end <= hit.start)) else {
                continue;
            };
            let start = hit.start.saturating_sub(line.span.start);
            let end = hit.end.min(line.span.end).saturating_sub(line.span.start);
            self.displaced.extend((start < end).then_some((line.leaf, Hit { start, end, ..*hit })));
        }
        if self.hits.len() > MAX_FINDINGS { Err(Error::TooManyFindings) } else { Ok(()) }
    }
}
