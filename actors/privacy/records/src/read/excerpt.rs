//! A copy of lines without their margins, so that no reader has to know diffs or line numbers.

use std::{borrow::Cow, ops::Range};

use aesp_record_model::{Event, Input, Key, Records, Value};

use super::sections::Margin;

pub(super) struct Excerpt {
    text: String,
    lines: Vec<Line>,
}

/// Where a line begins.
struct Line {
    in_excerpt: usize,
    in_original: usize,
    /// Whether the line before it was left out.
    follows_gap: bool,
}

impl Excerpt {
    /// Copies the lines but for those that begin with `left_out`, which are one side of a diff.
    pub(super) fn new(input: Input<'_, '_>, margin: Margin<'_>, left_out: Option<char>) -> Self {
        let mut follows_gap = false;
        let mut text = String::with_capacity(input.text.len() - input.start);
        let mut lines = Vec::new();
        let mut start = input.start;
        for line in input.text[input.start..].split_inclusive('\n') {
            let is_left_out = left_out.is_some_and(|sign| line.starts_with(sign));
            if !is_left_out {
                let length = margin.length(line).unwrap_or(0);
                lines.push(Line { in_excerpt: text.len(), in_original: start + length, follows_gap });
                text.push_str(&line[length..]);
            }
            follows_gap = is_left_out;
            start += line.len();
        }
        Self { text, lines }
    }

    /// Copies parts of a text, each as a line.
    pub(super) fn of_lines(original: &str, spans: &[Range<usize>]) -> Self {
        Self::of_pieces(original, spans, "\n")
    }

    /// Copies parts of a text, each with an ending.
    pub(super) fn of_pieces(original: &str, spans: &[Range<usize>], ending: &str) -> Self {
        let mut text = String::new();
        let mut lines = Vec::new();
        for span in spans {
            lines.push(Line { in_excerpt: text.len(), in_original: span.start, follows_gap: true });
            text.push_str(&original[span.clone()]);
            text.push_str(ending);
        }
        Self { text, lines }
    }

    pub(super) fn text(&self) -> &str {
        &self.text
    }

    /// Adds the excerpt's records, with the offsets of the original text.
    pub(super) fn copy(&self, from: &Records<'_>, to: &mut Records<'_>) {
        let owned = |key: &Key<'_>| key.as_deref().map(|key| Cow::Owned(key.to_owned()));
        for event in from.events() {
            match event {
                Event::Open { key, container, start } => {
                    to.open(owned(key), *container, self.original(*start))
                }
                Event::Value(value) => {
                    for piece in self.pieces(value.span.clone()) {
                        let span = self.original(piece.start)..self.original(piece.end - 1) + 1;
                        to.value(Value {
                            key: owned(&value.key),
                            span,
                            form: value.form,
                            escapes: value.escapes,
                        });
                    }
                }
                Event::Close { end } => to.close(self.original(*end)),
            }
        }
    }

    /// Splits a value where lines were left out, so that it doesn't cover them.
    fn pieces(&self, span: Range<usize>) -> Vec<Range<usize>> {
        let next = self.lines.partition_point(|line| line.in_excerpt <= span.start);
        let inside = self.lines[next..].iter().take_while(|line| line.in_excerpt < span.end);
        let mut pieces = Vec::new();
        let mut start = span.start;
        for line in inside.filter(|line| line.follows_gap) {
            pieces.push(start..start + self.text[start..line.in_excerpt].trim_ascii_end().len());
            start = line.in_excerpt;
        }
        pieces.push(start..span.end);
        pieces.retain(|piece| !piece.is_empty());
        pieces
    }

    fn original(&self, offset: usize) -> usize {
        // The first line begins at 0.
        let line = &self.lines[self.lines.partition_point(|line| line.in_excerpt <= offset) - 1];
        line.in_original + offset - line.in_excerpt
    }
}
