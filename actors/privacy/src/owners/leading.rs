//! Links a row's plain fields to the person whom it begins with, although her keys name a role: `teacher_name, teacher_email, dob`. Pure.

use std::collections::HashMap;

use super::{FindingKey, Ownership, Party, Shape, asked::add_doubtful, is_address, names_of, sole::is_new};

/// Makes them doubtfully hers, if the rest of the row names nobody. The parties are in the order of their records.
pub(super) fn link(values: &mut HashMap<FindingKey, Ownership>, parties: &[Party<'_>]) {
    let start = |party: &Party<'_>| party.members.first().map(|first| first.finding.span.start);
    for record in parties.chunk_by(|one, next| one.record == next.record) {
        let [main, first, ..] = record else { continue };
        let leads = start(first) < start(main) && first.shape == Shape::Person && first.has_address();
        if !main.is_main
            || !leads
            || names_of(&first.members).is_empty()
            || !names_of(&main.members).is_empty()
        {
            continue;
        }
        for member in main.members.iter().filter(|member| is_new(member) && !is_address(member.finding)) {
            add_doubtful(values.entry(FindingKey::of(member.finding)).or_default(), &first.identifiers);
        }
    }
}
