//! The words of a line, with their places on the screen.

use std::ops::Range;

use unicode_normalization::char::is_combining_mark;
use unicode_width::UnicodeWidthChar;

use super::slice::Slice;

/// How the program that aligned a table counted characters.
#[derive(Clone, Copy)]
pub(super) enum Measure {
    /// As a terminal shows them (Unicode Standard Annex 11).
    Screen,
    /// Each as one, as pandas and `format` do.
    Characters,
    /// As on the screen, but without the vowel signs that take room there, as Python's `wcwidth` does.
    Letters,
}

impl Measure {
    pub(super) const ALL: [Self; 3] = [Self::Screen, Self::Characters, Self::Letters];

    pub(super) fn of(self, c: char) -> usize {
        match self {
            _ if c.is_ascii() => 1,
            Self::Characters => 1,
            Self::Letters if is_combining_mark(c) => 0,
            Self::Screen | Self::Letters => c.width().unwrap_or(1),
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
