//! Links a name that a result repeats without a key to the person whose name it is there: `Hi Bertil`, `referred by Ann Trew`. Pure.

use std::collections::HashMap;

use aesp_detect::{Finding, REMEMBERED, REPEATED};
use aesp_proto::PrincipalId;

use super::{FindingKey, Ownership};
use crate::people::is_name;

/// Has such a name erased with that person too, unless several people of the result have it.
pub(super) fn link(values: &mut HashMap<FindingKey, Ownership>, findings: &[Finding]) {
    let names = findings.iter().filter(|finding| is_name(&finding.data_type.name));
    let (mentions, keyed): (Vec<&Finding>, Vec<&Finding>) = names.partition(|name| name.rule == REPEATED);
    if mentions.is_empty() {
        return;
    }
    let mut bearers = HashMap::<&str, Option<Vec<PrincipalId>>>::new();
    for name in keyed.into_iter().filter(|name| name.rule != REMEMBERED) {
        let Some(Ownership { owners, .. }) = values.get(&FindingKey::of(name)) else { continue };
        for spelling in name.value.split(' ').chain([name.value.as_str()]) {
            let known = bearers.entry(spelling).or_insert_with(|| Some(owners.clone()));
            known.take_if(|known| known != owners);
        }
    }
    for mention in mentions {
        // Its record may have a full name in two fields.
        let by_words =
            || mention.value.split(' ').filter_map(|word| bearers.get(word)).find(|one| one.is_some());
        let Some(Some(owners)) = bearers.get(mention.value.as_str()).or_else(by_words) else { continue };
        let ownership = values.entry(FindingKey::of(mention)).or_default();
        for owner in owners {
            ownership.add_eraser(*owner);
        }
    }
}
