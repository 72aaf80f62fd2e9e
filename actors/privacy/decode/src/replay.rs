//! Shows a text's records to a visitor of JSON, so that every format is judged by the same code.

use std::slice::Iter;

use aesp_records::{Container, Escapes, Event, Key, Value};

use crate::{
    escapes,
    json::{Extent, Leaf, Member, Path, Shape, Step, Visitor, Written},
};

/// Visits the events that were read from a leaf's text. The outermost containers are the members of `scope`.
pub fn replay<V: Visitor>(
    events: &[Event<'_>],
    text: &Leaf<'_>,
    visitor: &mut V,
    scope: &mut V::Scope,
) -> Result<(), V::Error> {
    Replay { events: events.iter(), text, visitor }.members(scope).map(drop)
}

struct Replay<'a, 't, V> {
    events: Iter<'a, Event<'t>>,
    text: &'a Leaf<'a>,
    visitor: &'a mut V,
}

#[inline]
fn step<'k>(key: &'k Key<'_>, index: usize) -> Step<'k> {
    key.as_deref().map_or(Step::Index(index), Step::Name)
}

impl<V: Visitor> Replay<'_, '_, V> {
    /// Visits a container's members, and returns its end. Readers bound the nesting.
    fn members(&mut self, scope: &mut V::Scope) -> Result<usize, V::Error> {
        let mut index = 0;
        loop {
            match self.events.next() {
                None => return Ok(self.text.text.len()),
                Some(Event::Close { end }) => return Ok(*end),
                Some(Event::Value(value)) => self.value(scope, value, index)?,
                Some(Event::Open { key, container, start }) => {
                    let shape = if *container == Container::List { Shape::List } else { Shape::Record };
                    let member = Member { step: step(key, index), shape, is_boolean: false };
                    let mut inner = V::Scope::default();
                    self.visitor.enter(&mut inner, scope, &member);
                    let end = self.members(&mut inner)?;
                    let extent = Extent { first: *start, value: *start..end, within: Some(self.text) };
                    self.visitor.leave(&mut inner, scope, member, &extent);
                }
            }
            index += 1;
        }
    }

    fn value(&mut self, scope: &mut V::Scope, value: &Value<'_>, index: usize) -> Result<(), V::Error> {
        let member = Member { step: step(&value.key, index), shape: Shape::Scalar, is_boolean: false };
        let encoded = &self.text.text[value.span.clone()];
        let decoded = escapes::without_nuls(encoded).or_else(|| escapes::decode(encoded, value.escapes));
        let is_opaque = matches!(value.escapes, Escapes::Encoded(_) | Escapes::Hl7) && decoded.is_some();
        let leaf = Leaf {
            text: decoded.as_ref().map_or(encoded, |decoded| &decoded.text),
            start: value.span.start,
            shifts: decoded.as_ref().map_or(&[], |decoded| &decoded.shifts),
            path: Some(&Path { step: member.step, parent: None }),
            within: Some(self.text),
            written: Some(Written {
                form: value.form,
                end: value.span.end,
                escapes: value.escapes,
                is_opaque,
            }),
            ..*self.text
        };
        let mut inner = V::Scope::default();
        self.visitor.enter(&mut inner, scope, &member);
        self.visitor.leaf(&mut inner, &leaf)?;
        let extent = Extent { first: value.span.start, value: value.span.clone(), within: Some(self.text) };
        self.visitor.leave(&mut inner, scope, member, &extent);
        Ok(())
    }
}
