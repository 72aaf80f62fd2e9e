//! Reads one row of a table, or one JSON record, by the roles of its columns.

use std::fmt::Display;

use super::{
    columns::{Columns, Field},
    entry::Entry,
    headings::{Role, is_withdrawn},
    indicator::Indicator,
    reading::Reading,
    set::{ALWAYS, NEVER, Validity},
    text,
};

/// What providers write into a cell that has no value.
const PLACEHOLDERS: [&str; 6] = ["", "-", "n/a", "none", "null", "unknown"];
const AMBIGUOUS: Entry = Entry::Skipped("has several values that may be the indicator; set `column`");

/// A cell that may be the row's indicator.
struct Cell {
    position: usize,
    has_heading: bool,
    /// Whether its heading is `domain` or `host`. A `hostname` beside an address is usually its provider's name for it.
    is_under_domain: bool,
    shape: Shape,
    indicator: Option<Indicator>,
}

/// From the narrowest to the widest: a host serves many URLs, and an address many hosts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Shape {
    Digest,
    Url,
    Email,
    Name,
    Address,
    Unreadable,
}

/// Adds a row as one entry. `whole` is the row as the feed has it, and `valid` the validity of the records around it.
pub(super) fn read(
    row: &[Field<'_>],
    whole: &dyn Display,
    mut valid: Validity,
    columns: &Columns,
    reading: &mut Reading,
) -> Result<(), String> {
    let mut value = None;
    let mut kind = "";
    let mut cells = Vec::new();
    for (position, field) in row.iter().enumerate() {
        let content = field.text.trim();
        let role = columns.role(&field.name);
        valid.end = valid.end.min(end(role, content));
        match role {
            Role::Value => value = value.or(Some(content)),
            Role::Type if !is_withdrawn(content) => kind = content,
            Role::Typed | Role::Unknown => cells.extend(Cell::new(position, role, &field.name, content)),
            _ => {}
        }
    }
    let entry = match (&columns.span, value) {
        (Some(span), _) => span.read(row),
        (None, Some(value)) => Entry::of_record(kind, value),
        (None, None) => {
            remove_repeats(&mut cells);
            reading.add_further(unused_values(&cells), whole);
            choose(cells)
        }
    };
    reading.add(entry, &valid, whole)
}

/// Returns when a field ends the validity of its record.
pub(super) fn end(role: Role, content: &str) -> u32 {
    match role {
        Role::Status | Role::Type | Role::Active | Role::Revoked if is_withdrawn(content) => NEVER.end,
        Role::Active if text::flag(content) == Some(false) => NEVER.end,
        Role::Revoked if text::flag(content) == Some(true) => NEVER.end,
        // Some programs write the year 1 or 1970 for "never".
        Role::Expiry | Role::Revoked => text::time(content).filter(|end| *end > 0).unwrap_or(ALWAYS.end),
        _ => ALWAYS.end,
    }
}

impl Cell {
    fn new(position: usize, role: Role, heading: &str, content: &str) -> Option<Self> {
        if PLACEHOLDERS.iter().any(|placeholder| content.eq_ignore_ascii_case(placeholder)) {
            return None;
        }
        let indicator = Indicator::parse(content);
        let shape = match &indicator {
            None => Shape::Unreadable,
            Some(Indicator::Network(_)) => Shape::Address,
            Some(_) if content.contains('/') => Shape::Url,
            Some(Indicator::Exact(value)) if value.contains('@') => Shape::Email,
            Some(_) if content.bytes().all(|byte| byte.is_ascii_hexdigit()) => Shape::Digest,
            Some(_) => Shape::Name,
        };
        let is_under_domain = ["domain", "host"].iter().any(|name| heading.trim().eq_ignore_ascii_case(name));
        Some(Self { position, has_heading: role == Role::Typed, is_under_domain, shape, indicator })
    }

    fn site(&self) -> Option<String> {
        self.indicator.as_ref().map(Indicator::site)
    }

    /// Returns whether a later cell only adds detail to this one.
    fn outranks(&self, later: &Self) -> bool {
        if self.position == 0 {
            self.shape != later.shape
        } else {
            self.has_heading && self.shape < later.shape
        }
    }
}

/// Removes the cells that repeat the first one, as a `host` does if the server has only an address.
fn remove_repeats(cells: &mut Vec<Cell>) {
    let Some(first) = cells.first() else { return };
    let position = first.position;
    let indicator = first.indicator.clone();
    cells.retain(|cell| cell.position == position || indicator.is_none() || cell.indicator != indicator);
}

/// Counts the values that aren't used because an address, or a domain or URL of another site, comes first. They may be lists of their own.
fn unused_values(cells: &[Cell]) -> usize {
    let [first, rest @ ..] = cells else { return 0 };
    if rest.is_empty() || !rest.iter().all(|cell| first.outranks(cell)) {
        return 0;
    }
    let Some(site) = first.site() else { return 0 };
    let is_related = |cell: &Cell| cell.site().is_some_and(|other| site.ends_with(&other));
    let is_unused = |cell: &&Cell| match (first.shape, cell.shape) {
        (Shape::Name, Shape::Address) => true,
        (Shape::Name, Shape::Url) | (Shape::Url, Shape::Name) => cell.has_heading,
        (Shape::Address, Shape::Name) => cell.is_under_domain,
        _ => false,
    };
    if rest.iter().any(is_related) { 0 } else { rest.iter().filter(is_unused).count() }
}

/// Takes all digests, which name one file, and one of the other cells, or an address with its URL.
fn choose(cells: Vec<Cell>) -> Entry {
    // Without headings, what stands beside a digest may be a file name that looks like a domain.
    let is_only_digests = cells.iter().all(|cell| cell.shape == Shape::Digest);
    let (mut taken, mut others): (Vec<Cell>, Vec<Cell>) = cells
        .into_iter()
        .partition(|cell| cell.shape == Shape::Digest && (cell.has_heading || is_only_digests));
    // The host of a listed URL may be a shared site.
    if others.len() > 1
        && let Some(site) = others.iter().find(|cell| cell.shape == Shape::Url).and_then(Cell::site)
    {
        others.retain(|cell| cell.shape == Shape::Url || cell.site().as_ref() != Some(&site));
    }
    let mut others = others.into_iter();
    if let Some(first) = others.next() {
        if first.shape != Shape::Unreadable && !others.as_slice().iter().all(|later| first.outranks(later)) {
            return AMBIGUOUS;
        }
        // Calls name the URL, and not the address that serves it.
        if first.shape == Shape::Address {
            taken.extend(others.find(|later| later.has_heading && later.shape == Shape::Url));
        }
        taken.push(first);
    }
    Entry::of(taken.into_iter().filter_map(|cell| cell.indicator))
}
