//! Finds the records that a few people share, each with a record of her own in it: an order with its `buyer` and its `seller`.

use std::collections::BTreeMap;

use super::{Belonging, ROOT, Relation, Tree};
use crate::SharedRecord;

/// More are a directory, whose keys are their names or ids.
const MAX_PARTIES: usize = 4;

/// Returns the shared record around each such person's node.
pub(super) fn by_party(tree: &Tree<'_>, belongings: &[Belonging]) -> BTreeMap<usize, SharedRecord> {
    let mut parties = BTreeMap::<usize, Vec<usize>>::new();
    for (index, node) in tree.nodes.iter().enumerate().skip(ROOT + 1) {
        let has_key = node.part.is_party
            || (node.part.position.is_none()
                && !matches!(node.part.relation, Relation::None | Relation::Contacts | Relation::Answers));
        let is_in_list = tree.nodes[node.parent].part.relation == Relation::People;
        if has_key && !is_in_list && belongings[index].head == index && belongings[index].row.is_none() {
            parties.entry(belongings[node.parent].head).or_default().push(index);
        }
    }
    let mut shared = BTreeMap::new();
    for (head, members) in parties.into_iter().filter(|(_, members)| members.len() <= MAX_PARTIES) {
        let Ok(record) = u32::try_from(head) else { continue };
        let span = &tree.nodes[head].part.span;
        shared
            .extend(members.into_iter().map(|member| (member, SharedRecord { record, span: span.clone() })));
    }
    shared
}
