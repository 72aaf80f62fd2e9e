//! Links a record to the person who had its full name, or its date of birth with its name or number, in an earlier result. Pure.

use std::collections::HashMap;

use aesp_detect::{Finding, REMEMBERED};
use aesp_proto::PrincipalId;
use aesp_values::names;

use super::{NAME_PARTS, Owners, Ownership, is_address, is_of_function};

/// How many lines of a postal address are compared.
const MAX_PLACES: usize = 8;
/// A record with more names isn't about one person.
const MAX_NAMES: usize = 8;
const ACCOUNTS: [&str; 3] = ["IBAN_CODE", "CREDIT_CARD", "US_BANK_NUMBER"];

/// Knows whose the values of earlier results are.
pub(crate) trait Earlier {
    /// Returns the owners that a value had when it was hidden.
    fn owners_of(&self, value: &str) -> Option<Ownership>;

    /// Returns the subjects of all the values that a finding joins, such as a first and a last name.
    fn owners_of_parts(&self, finding: &Finding) -> Option<Ownership>;
}

/// The person whom a record names.
pub(super) struct Named {
    pub(super) ownership: Ownership,
    /// Whether the record has her postal address, date of birth or number too, or nothing but an account. Its identifier may then be anybody's, as a shop's IBAN on her invoice is.
    pub(super) is_confirmed: bool,
}

#[derive(Default)]
struct Record<'a> {
    /// The parts of its name, in order.
    name: Vec<&'a Finding>,
    /// Its first names of any kind, also those that it only mentions.
    all_names: Vec<&'a str>,
    places: Vec<&'a str>,
    birth_date: Option<&'a str>,
    /// The first one.
    identifier: Option<&'a str>,
    /// Whose that is in this result.
    subjects: Vec<PrincipalId>,
    has_mail_address: bool,
    /// Whether it has an identifier that is no account or card. One person has many of those, so they show no second person.
    has_own_identifier: bool,
}

impl<'a> Record<'a> {
    fn add(&mut self, finding: &'a Finding, owners: &Owners) {
        if is_of_function(finding) {
            return;
        }
        if finding.data_type.name == "PERSON" && self.all_names.len() <= MAX_NAMES {
            self.all_names.push(&finding.value);
        }
        if finding.data_type.identifies && self.identifier.is_none() {
            self.identifier = Some(&finding.value);
            self.subjects = owners.of(finding).owners;
        }
        self.has_mail_address |= is_address(finding);
        self.has_own_identifier |=
            finding.data_type.identifies && !ACCOUNTS.contains(&finding.data_type.name.as_str());
        match finding.data_type.name.as_str() {
            // A name without a key may be a mere mention.
            "PERSON" if finding.rule != REMEMBERED && self.name.len() <= NAME_PARTS => {
                self.name.push(finding)
            }
            "DATE_OF_BIRTH" => self.birth_date = Some(&finding.value),
            "LOCATION" => {
                let lines = finding.value.split([',', '\n']).map(str::trim);
                let places = std::iter::once(finding.value.as_str())
                    .chain(lines.filter(|line| line.len() < finding.value.len()));
                let room = MAX_PLACES - self.places.len();
                self.places.extend(places.filter(|place| place.contains(' ')).take(room));
            }
            _ => {}
        }
    }

    fn named(&self, earlier: &impl Earlier) -> Option<Named> {
        let mut parts = Vec::from_iter(self.name.iter().map(|part| part.value.as_str()));
        let name = parts.join(" ");
        if self.has_mail_address || parts.len() > NAME_PARTS || !name.contains(' ') {
            return None;
        }
        parts.rotate_left(1);
        let joined = || if let [whole] = self.name[..] { earlier.owners_of_parts(whole) } else { None };
        let bare = names::bare(&name).unwrap_or(&name);
        let spellings =
            [Some(name.clone()), Some(parts.join(" ")), Some(bare.to_owned()), names::in_running_text(bare)];
        let ownership =
            spellings.iter().flatten().find_map(|spelling| earlier.owners_of(spelling)).or_else(joined)?;
        let is_hers = |detail: Ownership| detail.owners.iter().any(|owner| ownership.owners.contains(owner));
        // Her number may come back in another form.
        let details = self.places.iter().chain(&self.identifier);
        let is_confirmed = self.has_identifier_of(&ownership)
            || details.filter_map(|detail| earlier.owners_of(detail)).any(is_hers);
        let is_confirmed = is_confirmed || self.has_only_account();
        (is_confirmed || self.identifier.is_none()).then_some(Named { ownership, is_confirmed })
    }

    /// Returns whether nothing beside its name could show a namesake.
    fn has_only_account(&self) -> bool {
        self.identifier.is_some()
            && !self.has_own_identifier
            && self.places.is_empty()
            && self.birth_date.is_none()
    }

    /// Returns whether it has an identifier that the earlier record had too. One with a form of its own, such as an IBAN, isn't remembered.
    fn has_identifier_of(&self, earlier: &Ownership) -> bool {
        self.subjects.iter().any(|subject| earlier.owners.contains(subject))
    }

    /// Whoever's identifier stands beside her date of birth and no name but hers, the record is about her.
    fn with_her_birth_date(&self, earlier: &impl Earlier) -> Option<Named> {
        if !(1..=MAX_NAMES).contains(&self.all_names.len()) {
            return None;
        }
        let mut ownership = earlier.owners_of(self.birth_date?)?;
        for name in &self.all_names {
            let bearers = earlier.owners_of(name)?.owners;
            ownership.owners.retain(|owner| bearers.contains(owner));
        }
        (!ownership.owners.is_empty()).then_some(Named { ownership, is_confirmed: true })
    }

    /// A household shares its phone number, but not a date of birth.
    fn with_her_number(&self, earlier: &impl Earlier) -> Option<Named> {
        if self.has_mail_address {
            return None;
        }
        let mut ownership = earlier.owners_of(self.birth_date?)?;
        if self.has_identifier_of(&ownership) {
            return Some(Named { ownership, is_confirmed: true });
        }
        let number = earlier.owners_of(self.identifier?)?;
        ownership.owners.retain(|owner| number.owners.contains(owner));
        (!ownership.owners.is_empty()).then_some(Named { ownership, is_confirmed: true })
    }
}

/// Returns the people of such records, by the records' numbers.
pub(super) fn by_name(findings: &[Finding], owners: &Owners, earlier: &impl Earlier) -> HashMap<u32, Named> {
    let mut records = HashMap::<u32, Record<'_>>::new();
    for finding in findings.iter().filter(|finding| !finding.is_third_party) {
        records.entry(finding.record).or_default().add(finding, owners);
    }
    let person = |record: &Record<'_>| {
        let by_number = || record.with_her_number(earlier);
        record.with_her_birth_date(earlier).or_else(|| record.named(earlier)).or_else(by_number)
    };
    records.iter().filter_map(|(number, record)| Some((*number, person(record)?))).collect()
}
