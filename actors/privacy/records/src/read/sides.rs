//! Joins the two readings of a diff. A record with a changed line is read once for each side, and both are about the same person.

use std::{collections::HashMap, ops::Range};

use aesp_record_model::{Event, Records};

/// The containers of one reading, in the order of their beginnings.
#[derive(Default)]
struct Side {
    spans: Vec<Range<usize>>,
    parents: Vec<Option<usize>>,
    /// Where each value begins, with its container.
    values: Vec<(usize, usize)>,
}

/// Adds the records of both sides. Two that share a value, and share none with a third, each get the lines of both.
pub(super) fn join<'t>(old: &Records<'t>, new: &Records<'t>, to: &mut Records<'t>) {
    let mut old_side = Side::of(old);
    let mut new_side = Side::of(new);
    for [before, after] in pairs(&old_side, &new_side) {
        let span = union(&old_side.spans[before], &new_side.spans[after]);
        old_side.widen(before, &span);
        new_side.widen(after, &span);
    }
    old_side.copy(old, to);
    new_side.copy(new, to);
}

fn union(one: &Range<usize>, other: &Range<usize>) -> Range<usize> {
    one.start.min(other.start)..one.end.max(other.end)
}

/// Returns the containers that share values only with each other.
fn pairs(old: &Side, new: &Side) -> Vec<[usize; 2]> {
    let mut containers = HashMap::<usize, usize>::new();
    for (start, container) in &old.values {
        containers.entry(*start).or_insert(*container);
    }
    let mut pairs = Vec::from_iter(
        new.values.iter().filter_map(|(start, after)| Some([containers.remove(start)?, *after])),
    );
    pairs.sort_unstable();
    pairs.dedup();
    let mut old_partners = vec![0_usize; old.spans.len()];
    let mut new_partners = vec![0_usize; new.spans.len()];
    for [before, after] in &pairs {
        old_partners[*before] += 1;
        new_partners[*after] += 1;
    }
    pairs.retain(|[before, after]| old_partners[*before] == 1 && new_partners[*after] == 1);
    pairs
}

impl Side {
    fn of(records: &Records<'_>) -> Self {
        let mut side = Self::default();
        let mut open = Vec::new();
        for event in records.events() {
            match event {
                Event::Open { start, .. } => {
                    side.parents.push(open.last().copied());
                    open.push(side.spans.len());
                    side.spans.push(*start..*start);
                }
                Event::Value(value) => {
                    side.values.extend(open.last().map(|container| (value.span.start, *container)))
                }
                Event::Close { end } => {
                    if let Some(container) = open.pop() {
                        side.spans[container].end = *end;
                    }
                }
            }
        }
        side
    }

    /// Has a container, and those around it, include a span.
    fn widen(&mut self, container: usize, span: &Range<usize>) {
        let mut next = Some(container);
        while let Some(container) = next {
            self.spans[container] = union(&self.spans[container], span);
            next = self.parents[container];
        }
    }

    fn copy<'t>(&self, from: &Records<'t>, to: &mut Records<'t>) {
        let mut spans = self.spans.iter();
        let mut ends = Vec::new();
        for event in from.events() {
            match event {
                Event::Open { key, container, start } => {
                    let span = spans.next().cloned().unwrap_or(*start..*start);
                    to.open(key.clone(), *container, span.start);
                    ends.push(span.end);
                }
                Event::Value(value) => to.value(value.clone()),
                Event::Close { end } => to.close(ends.pop().unwrap_or(*end)),
            }
        }
    }
}
