//! Records are read from a plain copy of a text, because colours, the NULs of UTF-16 and escaped letters would hide its cells and keys.

use aesp_decode::folding::Folded;
use aesp_records::{Event, Value};

/// Moves the events that were read from [`Folded::for_readers`] to the text.
pub(crate) fn restored<'t>(events: &[Event<'t>], plain: &Folded) -> Vec<Event<'t>> {
    let moved = |event: &Event<'t>| match event.clone() {
        Event::Open { key, container, start } => {
            Event::Open { key, container, start: plain.written_at(start) }
        }
        Event::Value(value) => Event::Value(Value { span: plain.written(value.span.clone()), ..value }),
        Event::Close { end } => Event::Close { end: plain.written_at(end) },
    };
    events.iter().map(moved).collect()
}
