//! Finds a person's values in those items of her lists that name somebody else in passing: her card in an order with a `recipient_name`.

use ahash::AHashSet;

use super::{Belonging, Person, Relation, Tree};
use crate::{Finding, Qualifier};

/// Returns for each finding the record around its own, if it may be that record's person's. `enclosing` has the findings' nodes.
pub(super) fn of(
    tree: &Tree<'_>,
    belongings: &[Belonging],
    enclosing: &[usize],
    findings: &[Finding],
) -> Vec<Option<u32>> {
    let is_named = |person: Person<'_>| person.mail.or(person.name).is_some();
    // Whom each record names itself, as far as the keys say.
    let mut named = AHashSet::new();
    for (finding, node) in findings.iter().zip(enclosing) {
        let head = belongings[*node].head;
        if is_named(Person::of(finding)) && (*node == head || finding.qualifier != Qualifier::None) {
            named.insert((head, party(finding.qualifier)));
        }
    }
    let outer_record = |(finding, node): (&Finding, &usize)| {
        let Belonging { head, row, is_third_party, .. } = belongings[*node];
        let item = &tree.nodes[head];
        let outer = belongings[item.parent].head;
        let is_in_her_list = outer != head
            && row.is_none()
            && tree.relation(item) == Relation::None
            && tree.nodes[outer].person.mail.is_some();
        let is_anothers = is_third_party
            || is_named(Person::of(finding))
            || (*node != head && is_named(tree.nodes[*node].person))
            || [Qualifier::None, finding.qualifier]
                .into_iter()
                .any(|one| named.contains(&(head, party(one))));
        if is_in_her_list && !is_anothers { u32::try_from(outer).ok() } else { None }
    };
    findings.iter().zip(enclosing).map(outer_record).collect()
}

/// Returns what the keys of one party have in common.
fn party(qualifier: Qualifier) -> Qualifier {
    match qualifier {
        Qualifier::Prefix { word, .. } => Qualifier::Prefix { word, rest: 0 },
        other => other,
    }
}
