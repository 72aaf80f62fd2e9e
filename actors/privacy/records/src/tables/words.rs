//! The words of a line, with their places on the screen.

use std::ops::Range;

use super::slice::Slice;

/// How the program that aligned a table counted characters.
#[derive(Clone, Copy)]
pub(super) enum Measure {
    /// As a terminal shows them (Unicode Standard Annex 11, approximately).
    Screen,
    /// Each as one, as pandas and `format` do.
    Characters,
}

impl Measure {
    #[rustfmt::skip]
    pub(super) fn of(self, c: char) -> usize {
        if matches!(self, Self::Characters) {
            return 1;
        }
        match u32::from(c) {
            0x300..=0x36F | 0x200B..=0x200F | 0x3099..=0x309A | 0xFE00..=0xFE0F | 0xFEFF => 0,
            0x1100..=0x115F | 0x2E80..=0xA4CF | 0xAC00..=0xD7A3 | 0xF900..=0xFAFF | 0xFE30..=0xFE6F | 0xFF00..=0xFF60 | 0xFFE0..=0xFFE6
                | 0x2705 | 0x274C | 0x2B50 | 0x1F300..=0x1FAFF | 0x20000..=0x3FFFD => 2,
            _ => 1,
        }
    }

    pub(super) fn width(self, text: &str) -> usize {
        text.trim_ascii_end().chars().map(|c| self.of(c)).sum()
    }

    /// Returns the runs of characters between a line's spaces.
    pub(super) fn words(self, line: Slice<'_>) -> Vec<Word> {
        let mut words = Vec::new();
        let mut start = line.start;
        let mut left = 0;
        for text in line.text.split(' ') {
            let right = left + self.width(text);
            if !text.is_empty() {
                words.push(Word { start, end: start + text.len(), left, right });
            }
            start += text.len() + 1;
            left = right + 1;
        }
        words
    }
}

/// A word, or several that belong together.
#[derive(Clone, Copy)]
pub(super) struct Word {
    /// Its offsets in the text.
    pub(super) start: usize,
    pub(super) end: usize,
    /// Its first place on the screen, and the one after its last.
    pub(super) left: usize,
    pub(super) right: usize,
}

impl Word {
    pub(super) fn slice(self, text: &str) -> Slice<'_> {
        Slice::new(text, self.start..self.end)
    }

    /// Returns whether just one space stands between this word and the next.
    pub(super) fn touches(self, next: Self) -> bool {
        next.start == self.end + 1
    }

    pub(super) fn extend_to(&mut self, next: Self) {
        self.end = next.end;
        self.right = next.right;
    }
}

/// Returns the words that take some of these places.
pub(super) fn within(words: &[Word], places: Range<usize>) -> &[Word] {
    let words = &words[words.partition_point(|word| word.right <= places.start)..];
    &words[..words.partition_point(|word| word.left < places.end)]
}

/// Joins each word to the one before it if `belongs` says so.
pub(super) fn join(words: &[Word], belongs: impl Fn(Word, Word) -> bool) -> Vec<Word> {
    let mut joined: Vec<Word> = words.first().copied().into_iter().collect();
    for pair in words.windows(2) {
        match joined.last_mut() {
            Some(last) if belongs(pair[0], pair[1]) => last.extend_to(pair[1]),
            _ => joined.push(pair[1]),
        }
    }
    joined
}
