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

    pub(super) fn trim(self) -> Self {
        let rest = self.keep_end(self.text.trim_start());
        rest.take(rest.text.trim_end().len())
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
