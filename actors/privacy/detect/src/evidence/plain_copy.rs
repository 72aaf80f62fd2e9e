//! Reads the records of a terminal's output, whose colours would hide its cells and keys from the readers, as the NULs of UTF-16 would.

use std::ops::Range;

use aesp_decode::folding::Folded;
use aesp_records::{Event, Value};

/// Returns a text without its control sequences, if it has real ones. Those that source code spells out are parts of its strings.
#[inline]
pub(crate) fn removed(text: &str) -> Option<Folded> {
    memchr::memchr2(0x1b, 0, text.as_bytes())?;
    Folded::without_controls(text)
}

/// Moves the events that were read from such a copy to the text.
pub(crate) fn restored<'t>(events: &[Event<'t>], plain: &Folded) -> Vec<Event<'t>> {
    let offset = |at: usize| plain.written(Range { start: at, end: at + 1 }).start;
    let moved = |event: &Event<'t>| match event.clone() {
        Event::Open { key, container, start } => Event::Open { key, container, start: offset(start) },
        Event::Value(value) => Event::Value(Value { span: plain.written(value.span.clone()), ..value }),
        Event::Close { end } => Event::Close { end: offset(end) },
    };
    events.iter().map(moved).collect()
}
