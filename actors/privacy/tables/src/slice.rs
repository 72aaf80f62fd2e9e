//! A piece of the text that knows its offset.

use std::ops::Range;

#[derive(Clone, Copy)]
pub(super) struct Slice<'t> {
    pub(super) text: &'t str,
    /// The offset in the whole text.
    pub(super) start: usize,
}

impl<'t> Slice<'t> {
    pub(super) fn new(whole: &'t str, span: Range<usize>) -> Self {
        Self { start: span.start, text: &whole[span] }
    }

    pub(super) fn end(self) -> usize {
        self.start + self.text.len()
    }

    pub(super) fn span(self) -> Range<usize> {
        self.start..self.end()
    }

    /// Returns what follows the first `bytes`.
    pub(super) fn skip(self, bytes: usize) -> Self {
        Self { text: &self.text[bytes..], start: self.start + bytes }
    }

    /// Returns the first `bytes`.
    pub(super) fn take(self, bytes: usize) -> Self {
        Self { text: &self.text[..bytes], start: self.start }
    }

    /// Returns the end that is as long as `rest`.
    pub(super) fn keep_end(self, rest: &str) -> Self {
        self.skip(self.text.len() - rest.len())
    }

    /// Removes spaces and a terminal's colours from both ends.
    pub(super) fn trim(self) -> Self {
        let mut text = self.text.trim_start();
        while let Some(rest) =
            text.strip_prefix("\x1b[").and_then(|rest| rest.trim_start_matches(is_colour).strip_prefix('m'))
        {
            text = rest.trim_start();
        }
        let start = self.keep_end(text);
        text = text.trim_end();
        while let Some(rest) =
            text.strip_suffix('m').and_then(|rest| rest.trim_end_matches(is_colour).strip_suffix("\x1b["))
        {
            text = rest.trim_end();
        }
        start.take(text.len())
    }

    /// Returns what stands between a prefix and a suffix.
    pub(super) fn between(self, prefix: &str, suffix: &str) -> Option<Self> {
        let inside = self.text.strip_prefix(prefix)?.strip_suffix(suffix)?;
        Some(self.skip(prefix.len()).take(inside.len()))
    }

    pub(super) fn without_byte_order_mark(self) -> Self {
        self.between("\u{feff}", "").unwrap_or(self)
    }
}

fn is_colour(c: char) -> bool {
    c.is_ascii_digit() || c == ';'
}
