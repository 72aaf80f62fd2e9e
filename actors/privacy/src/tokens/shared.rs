//! Whose a token is that several records have, as a surname's is. The call's other tokens tell.

use std::collections::{BTreeSet, HashMap};

use aesp_proto::{Error, PrincipalId, SessionId, TenantId};
use aesp_storage::{Scan, Transaction, encode};
use futures::future::try_join_all;

use super::{OpenToken, PAGE, Restored, TokenKey, TokenRow, open_row, parse};

/// A token concerns the people of so many records at most.
const MAX_RECORDS: usize = 16;

/// Returns the subjects whom a call's tokens certainly concern: the owners of those with one record, and each identifier's own.
pub(crate) fn certain_subjects(restored: &HashMap<String, Restored>) -> BTreeSet<PrincipalId> {
    let unshared = restored.values().filter(|one| !one.is_shared).flat_map(|one| &one.subjects);
    unshared.copied().chain(restored.values().filter_map(|one| one.identifier)).collect()
}

/// Gives a shared token the owners of its records about `certain` subjects. Without such a record, it concerns all who have its value.
pub(crate) async fn with_owners(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
    token: &Restored,
    certain: &BTreeSet<PrincipalId>,
) -> Result<Restored, Error> {
    let Some((_, id)) = parse(&token.token) else { return Ok(token.clone()) };
    let scan = Scan { prefix: encode(&(session, id)), after: None, limit: PAGE, reverse: false };
    let rows = likeliest(tx.scan::<TokenRow>(tenant, scan).await?, token, certain)?;
    let mut opening = Vec::new();
    for (key, row) in rows.into_iter().take(MAX_RECORDS) {
        opening.push(open_row(tx, tenant, key, row));
    }
    let mut records = Vec::from_iter(try_join_all(opening).await?.into_iter().flatten());
    let is_one_persons = is_one_persons(&records);
    if is_one_persons && records.iter().any(|record| record.ownership.erasers.is_empty()) {
        // Whoever only stood beside a mention of her value has no part in it.
        records
            .iter_mut()
            .for_each(|record| record.sealers.retain(|one| !record.ownership.erasers.contains(one)));
    }
    let mut owners = Vec::new();
    let mut subjects = Vec::new();
    let mut most_owners = 0;
    for record in records {
        most_owners = most_owners.max(record.ownership.owners.len());
        add_new(&mut owners, record.sealers);
        add_new(&mut subjects, record.ownership.owners);
    }
    if is_one_persons {
        most_owners = subjects.len();
    }
    if owners.is_empty() {
        return Ok(token.clone());
    }
    Ok(Restored { owners, subjects, most_owners, ..token.clone() })
}

/// Returns whether all records have the same first owner, which is an e-mail address if they have one.
fn is_one_persons(records: &[OpenToken]) -> bool {
    let mut firsts = records.iter().map(|record| record.ownership.owners.first());
    firsts.next().flatten().is_some_and(|first| firsts.all(|other| other == Some(first)))
}

/// How well a record's owners agree with the subjects of a call.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Agreement {
    None,
    /// Two people may have one phone number.
    Partial,
    Whole,
}

fn likeliest(
    rows: Vec<(TokenKey, TokenRow)>,
    token: &Restored,
    certain: &BTreeSet<PrincipalId>,
) -> Result<Vec<(TokenKey, TokenRow)>, Error> {
    let mut best = Agreement::None;
    let mut chosen = Vec::new();
    for (key, row) in rows {
        let mut others = row.owners()?;
        others.retain(|owner| Some(*owner) != token.identifier);
        let agreement = match others.iter().filter(|owner| certain.contains(owner)).count() {
            0 => Agreement::None,
            count if count < others.len() => Agreement::Partial,
            _ => Agreement::Whole,
        };
        if agreement > best {
            best = agreement;
            chosen.clear();
        }
        if agreement == best {
            chosen.push((key, row));
        }
    }
    // An identifier names its subject, whatever records it was in.
    if best == Agreement::None && token.identifier.is_some() {
        chosen.clear();
    }
    Ok(chosen)
}

fn add_new(known: &mut Vec<PrincipalId>, more: Vec<PrincipalId>) {
    for one in more {
        if !known.contains(&one) {
            known.push(one);
        }
    }
}
