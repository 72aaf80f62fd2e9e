//! Tells a mailbox that is a row's cell from one amid text: `Ann Trew <ann@example.org>`. Only the first says whom the row is about.

use std::{cell::OnceCell, ops::Range};

use ahash::AHashSet;

use super::Node;
use crate::one_person::{Field, Path};

/// How many bytes a value's quote has at most, with its escape.
const MAX_QUOTE_BYTES: usize = 2;

pub(super) struct Mailboxes<'f> {
    fields: &'f [Field],
    /// The spans of their values, once a mailbox has needed them.
    cells: OnceCell<AHashSet<Range<usize>>>,
}

impl<'f> Mailboxes<'f> {
    pub(super) fn new(fields: &'f [Field]) -> Self {
        Self { fields, cells: OnceCell::new() }
    }

    /// Returns whether a node is a mailbox with all the findings of its row. An object of JSON may hold a whole document, so there
    /// it must fill a member.
    pub(super) fn is_only_cell(&self, node: &Node<'_>, row: &Node<'_>) -> bool {
        let is_mailbox = node.findings == 2 && node.person.mail.is_some() && node.person.name.is_some();
        if !is_mailbox || row.findings > node.findings {
            return false;
        }
        if row.part.is_read {
            return true;
        }
        let cells = self.cells.get_or_init(|| {
            // A mailbox's own field for its name reaches to its end.
            let own = Path::of("full_name");
            self.fields.iter().filter_map(|field| field.span_of_member_other_than(own)).collect()
        });
        let span = &node.part.span;
        (0..=MAX_QUOTE_BYTES)
            .any(|quote| cells.contains(&(span.start.saturating_sub(quote)..span.end + quote)))
    }
}
