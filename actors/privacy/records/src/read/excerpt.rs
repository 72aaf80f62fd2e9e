//! A copy of lines without their margins, so that no reader has to know diffs or line numbers.

use std::borrow::Cow;

use super::sections::Margin;
use crate::{Event, Key, Records, Value, model::Input};

pub(super) struct Excerpt {
    text: String,
    lines: Vec<Line>,
}

/// Where a line begins.
struct Line {
    in_excerpt: usize,
    in_original: usize,
}

impl Excerpt {
    pub(super) fn new(input: Input<'_, '_>, margin: Margin) -> Self {
        let mut text = String::with_capacity(input.text.len() - input.start);
        let mut lines = Vec::new();
        let mut start = input.start;
        for line in input.text[input.start..].split_inclusive('\n') {
            let length = margin.length(line).unwrap_or(0);
            lines.push(Line { in_excerpt: text.len(), in_original: start + length });
            text.push_str(&line[length..]);
            start += line.len();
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
                    let span = self.original(value.span.start)..self.original(value.span.end - 1) + 1;
                    to.value(Value {
                        key: owned(&value.key),
                        span,
                        form: value.form,
                        escapes: value.escapes,
                    });
                }
                Event::Close { end } => to.close(self.original(*end)),
            }
        }
    }

    fn original(&self, offset: usize) -> usize {
        // The first line begins at 0.
        let line = &self.lines[self.lines.partition_point(|line| line.in_excerpt <= offset) - 1];
        line.in_original + offset - line.in_excerpt
    }
}
