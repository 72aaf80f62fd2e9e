//! Decides what an erasure does with the tokens that the subject's key doesn't seal. Pure.
//!
//! A token has a row for each record that had its value, and can be reversed while one of them opens. So a copy of the subject's value is
//! either removed or named in the certificate.

use std::collections::{BTreeMap, BTreeSet};

use aesp_detect::phones;
use aesp_proto::{HoldId, PrincipalId};
use aesp_storage::TenantKeys;
use serde::Serialize;

use super::joined;
use crate::{
    Holds,
    holds::HeldCopy,
    owners::{Link, Ownership},
    pasted::usual_spellings,
    people::{NameWords, is_name},
    phone::other_spelling,
    pseudonym,
    subject::normalised,
    tokens::{OpenToken, TokenKey},
};

/// Why an erasure leaves a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Reason {
    /// The value is also in a record with an identifier that the subject's records lack.
    OtherRecord,
    /// A hold on somebody else keeps it.
    LegalHold,
    /// The value was only in a record with another of the subject's identifiers.
    OtherIdentifier,
    /// The same, but that record has another name. So somebody else seems to share the identifier.
    SharedIdentifier,
    /// The value came in one of the subject's sessions, and is linked neither to the subject nor to another person.
    Unlinked,
}

/// Values of one type that are or may be an erased subject's, and whose tokens can still be reversed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Reversible {
    /// The name of their type.
    pub data_type: String,
    /// Why they stay.
    pub reason: Reason,
    /// How many different ones there are.
    pub values: usize,
}

/// What the subject's own tokens show.
#[derive(Default)]
pub(super) struct Values {
    /// The subject's values that identify.
    identifying: BTreeSet<PrincipalId>,
    /// The national and other forms of the phone numbers that are certainly the subject's.
    pub(super) other_forms: BTreeSet<PrincipalId>,
    /// The phone numbers without a country code that are certainly the subject's.
    pub(super) national_numbers: BTreeSet<String>,
    /// All of them, without their differences of spelling.
    plain: BTreeSet<String>,
    /// Those that may as well be somebody else's, spelled likewise. Their copies stay.
    pub(super) doubtful: BTreeSet<String>,
    /// What shows the subject's values in a joined one, spelled likewise.
    items: BTreeSet<String>,
    /// Those that are names.
    names: BTreeSet<String>,
    /// Everybody who owns one of them.
    owners: BTreeSet<PrincipalId>,
    /// E-mail addresses that the subject doesn't own. A mail's sender and recipient own its other values together.
    other_addresses: BTreeSet<PrincipalId>,
    /// The type of the identifier that names the subject, if that has a token.
    pub(super) subject_type: Option<String>,
}

impl Values {
    pub(super) fn add(&mut self, keys: &TenantKeys, subject: PrincipalId, token: &OpenToken) {
        let owners = &token.ownership.owners;
        if !owners.contains(&subject) {
            if token.ownership.link_to(subject) == Link::Doubtful {
                self.doubtful.insert(unspelled(&token.value));
            }
            if token.data_type == "EMAIL_ADDRESS" {
                self.other_addresses.extend(owners.first());
            }
            return;
        }
        self.owners.extend(owners);
        self.plain.insert(unspelled(&token.value));
        if is_name(&token.data_type) {
            self.names.insert(token.value.clone());
        }
        self.items.extend(joined::telling_item(token).map(unspelled));
        if let Some(identifier) = identifier_of(keys, token) {
            if identifier == subject {
                self.subject_type = Some(token.data_type.clone());
            }
            self.identifying.insert(identifier);
            let spellings = other_spelling(&token.value).into_iter().chain(phones::national(&token.value));
            let spellings = spellings.chain(in_other_case(token)).chain(usual_spellings(&token.value));
            let others = Vec::from_iter(spellings.filter_map(|spelling| pseudonym(keys, &spelling).ok()));
            self.identifying.extend(&others);
            if token.ownership.link_to(subject) == Link::Certain {
                self.other_forms.extend(others);
                if token.data_type == "PHONE_NUMBER" && !token.value.contains('+') {
                    self.national_numbers.insert(token.value.clone());
                }
            }
        }
    }

    /// Returns whether a value, without its differences of spelling, is one of the subject's.
    pub(super) fn has(&self, identifier: Option<PrincipalId>, value: &str) -> bool {
        match identifier {
            Some(identifier) => self.identifying.contains(&identifier),
            None => self.plain.contains(value),
        }
    }

    /// Returns whether a value is one of the subject's names, or a word of one.
    fn has_name(&self, value: &str) -> bool {
        self.names.iter().any(|name| name == value || name.split(' ').any(|word| word == value))
    }

    /// Returns whether a token's value joins one of the subject's with others.
    pub(super) fn are_joined_in(&self, token: &OpenToken) -> bool {
        let has = |item: &str| self.items.contains(&unspelled(item));
        // A query may join the parts of each name too.
        let has_all_words = |item: &str| is_name(&token.data_type) && item.split(' ').all(has);
        joined::items(token).into_iter().any(|item| has(item) || has_all_words(item))
    }

    /// Returns the identifiers of the subject's records.
    pub(super) fn identifiers(&self) -> BTreeSet<PrincipalId> {
        self.owners.difference(&self.other_addresses).chain(&self.identifying).copied().collect()
    }
}

/// Returns an IBAN in the other letter case, which is another identifier.
fn in_other_case(token: &OpenToken) -> Option<String> {
    let value = (token.data_type == "IBAN_CODE").then_some(&token.value)?;
    Some(if value.contains(char::is_lowercase) {
        value.to_ascii_uppercase()
    } else {
        value.to_ascii_lowercase()
    })
}

/// A row with one of the subject's values.
struct Duplicate {
    key: TokenKey,
    data_type: String,
    /// Without its differences of spelling.
    value: String,
    is_identifier: bool,
    held: Option<HeldCopy>,
    ownership: Ownership,
}

/// A value that is sealed only under the subject's other identifiers.
struct Further {
    data_type: String,
    value: String,
}

/// A held person who was in one of the subject's sessions.
pub(super) struct HeldPerson {
    pub(super) hold: HoldId,
    pub(super) person: PrincipalId,
    pub(super) values: Values,
}

/// What becomes of one session's copies.
#[derive(Default)]
pub(super) struct Sorted {
    pub(super) to_remove: Vec<TokenKey>,
    pub(super) held: Vec<HeldCopy>,
}

/// Sorts the tokens of one session after another into those that go and those that stay.
pub(super) struct Copies<'a> {
    keys: &'a TenantKeys,
    holds: &'a Holds,
    held_people: &'a [HeldPerson],
    values: &'a Values,
    identifiers: BTreeSet<PrincipalId>,
    /// Of the current session.
    duplicates: Vec<Duplicate>,
    /// The owners of the current session's names that aren't the subject's.
    with_other_name: BTreeSet<Vec<PrincipalId>>,
    /// Of the current session, by their owners.
    further: BTreeMap<Vec<PrincipalId>, Vec<Further>>,
    name: NameWords,
    left: BTreeMap<(String, Reason), BTreeSet<String>>,
}

impl<'a> Copies<'a> {
    pub(super) fn new(
        keys: &'a TenantKeys,
        holds: &'a Holds,
        held_people: &'a [HeldPerson],
        values: &'a Values,
    ) -> Self {
        Self {
            keys,
            holds,
            held_people,
            values,
            identifiers: values.identifiers(),
            duplicates: Vec::new(),
            with_other_name: BTreeSet::new(),
            further: BTreeMap::new(),
            name: NameWords::of(values.names.iter().map(String::as_str)),
            left: BTreeMap::new(),
        }
    }

    pub(super) fn add(&mut self, token: OpenToken) {
        let value = unspelled(&token.value);
        if token.sealers.contains(&self.holds.subject) {
            // Another's record may only mention her name.
            let is_linked = token.ownership.link_to(self.holds.subject) != Link::None
                || self.values.has_name(&token.value)
                || self.values.are_joined_in(&token);
            if is_linked && self.holds.hold_on(&token.sealers).is_some() {
                self.leave(token.data_type, Reason::LegalHold, value);
            }
            return;
        }
        let identifier = identifier_of(self.keys, &token);
        let is_subjects = self.values.has(identifier, &value) || self.values.are_joined_in(&token);
        let held = if is_subjects { self.held_copy(&token, identifier, &value) } else { None };
        let OpenToken { key, data_type, ownership, value: written, .. } = token;
        if is_subjects {
            let is_identifier = identifier.is_some();
            self.duplicates.push(Duplicate { key, data_type, value, is_identifier, held, ownership });
        } else if self.has_stranger(&ownership.owners) {
            if is_name(&data_type) {
                self.with_other_name.insert(ownership.owners);
            }
        } else if !ownership.owners.is_empty() {
            self.further.entry(ownership.owners).or_default().push(Further { data_type, value: written });
        }
    }

    /// Returns a copy as a hold keeps it, if the held person's erasure would take it.
    fn held_copy(&self, token: &OpenToken, identifier: Option<PrincipalId>, value: &str) -> Option<HeldCopy> {
        let has_copy =
            |held: &&HeldPerson| held.values.has(identifier, value) || held.values.are_joined_in(token);
        let sealer = self.holds.held.iter().find(|(_, person)| token.sealers.contains(person)).copied();
        let owner = || self.held_people.iter().find(has_copy).map(|held| (held.hold, held.person));
        let (hold, person) = sealer.or_else(owner)?;
        Some(HeldCopy { key: token.key, hold, person })
    }

    /// Decides about the copies in the session whose tokens were added.
    pub(super) fn end_session(&mut self) -> Sorted {
        let mut sorted = Sorted::default();
        for duplicate in std::mem::take(&mut self.duplicates) {
            if self.is_in_other_record(&duplicate) {
                self.leave(duplicate.data_type, Reason::OtherRecord, duplicate.value);
            } else if let Some(held) = duplicate.held {
                sorted.held.push(held);
                self.leave(duplicate.data_type, Reason::LegalHold, duplicate.value);
            } else {
                sorted.to_remove.push(duplicate.key);
            }
        }
        for record in std::mem::take(&mut self.further).into_values() {
            self.leave_record(record);
        }
        self.with_other_name.clear();
        sorted
    }

    pub(super) fn into_reversible(self) -> Vec<Reversible> {
        let mut reversible = Vec::new();
        for ((data_type, reason), values) in self.left {
            reversible.push(Reversible { data_type, reason, values: values.len() });
        }
        reversible
    }

    /// Many people share a surname. An identifier is somebody else's only in that person's record, and not for standing beside his.
    fn is_in_other_record(&self, duplicate: &Duplicate) -> bool {
        let Ownership { owners, certain, .. } = &duplicate.ownership;
        if !duplicate.is_identifier {
            return self.has_stranger(owners);
        }
        let certain_owners = owners.get(..*certain).unwrap_or_default();
        self.has_stranger(certain_owners) || self.with_other_name.contains(owners)
    }

    fn has_stranger(&self, owners: &[PrincipalId]) -> bool {
        owners.iter().any(|owner| !self.identifiers.contains(owner))
    }

    fn leave_record(&mut self, record: Vec<Further>) {
        let mut names = record.iter().filter(|one| is_name(&one.data_type));
        let is_shared = names.any(|name| self.name.excludes(&NameWords::of([name.value.as_str()])));
        let reason = if is_shared { Reason::SharedIdentifier } else { Reason::OtherIdentifier };
        for Further { data_type, value } in record {
            self.leave(data_type, reason, unspelled(&value));
        }
    }

    pub(super) fn leave(&mut self, data_type: String, reason: Reason, value: String) {
        self.left.entry((data_type, reason)).or_default().insert(value);
    }
}

/// Returns the pseudonym of a token's value, if that identifies: then it is one of its own owners.
pub(super) fn identifier_of(keys: &TenantKeys, token: &OpenToken) -> Option<PrincipalId> {
    let identifier = pseudonym(keys, &token.value).ok()?;
    token.ownership.owners.contains(&identifier).then_some(identifier)
}

/// Returns a value's letters and digits in lower case. One that has none stays whole.
pub(super) fn unspelled(value: &str) -> String {
    let value = normalised(value);
    let letters = value.chars().filter(|letter| letter.is_alphanumeric());
    let lower: String = letters.flat_map(char::to_lowercase).collect();
    if lower.is_empty() { value } else { lower }
}
