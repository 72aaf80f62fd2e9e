//! Tells the people who serve a record's person from her, where only a key's first word shows it: `patient`, `therapist_email`.

use std::sync::LazyLock;

use aesp_data_types::{
    keys::Role,
    rule::{is_among, list},
};
use aesp_values::mailbox::Mailbox;
use ahash::AHashMap;

use crate::{Detector, Finding, Qualifier, REPEATED, qualifier::hash};

/// These words also begin keys of a person's own, such as `driver_license`. So they aren't among the keys of third parties.
const WORDS: &str = "therapist|physio|physiotherapist|counsellor|counselor|psychologist|dentist|surgeon|clinician|practitioner|gp|midwife|\
    pharmacist|vet|provider|carer|caregiver|caseworker|keyworker|social|coach|trainer|instructor|tutor|mentor|lecturer|driver|courier|\
    technician|engineer|installer|inspector|cleaner|stylist|guide|landlord|broker|accountant|consultant|attorney|lawyer|solicitor|officer|\
    handler|adjuster|clerk|cashier|interviewer|coordinator|staff|deputy|substitute|hrbp|csm";

/// A row may have no address but theirs, and then goes with that.
const COMPANIONS: [&str; 9] =
    ["parent", "sponsor", "buddy", "referee", "reference", "witness", "host", "nominee", "relative"];

/// How much of a record's names is compared, so that time stays linear.
const MAX_NAME_BYTES: usize = 128;

static STAFF: LazyLock<Vec<Qualifier>> =
    LazyLock::new(|| list(WORDS).map(|word| first_word(Qualifier::of(&format!("{word} email")))).collect());

/// Returns whether a key of one word names such a person, or another who goes with a record's own.
pub(crate) fn is_word(key: &str) -> bool {
    STAFF.contains(&Qualifier::Prefix { word: hash(key), rest: 0 }) || is_among(&COMPANIONS, key)
}

/// Returns whether a name is that of a table of people: `customers`, `Employee`, `staff`.
#[must_use]
pub fn names_people(table: &str) -> bool {
    let detector = Detector::builtin();
    let singular = table.strip_suffix(['s', 'S']).unwrap_or(table);
    detector.rules.builtin.keys.read(singular.as_bytes()).role == Role::Person || is_word(singular)
}

fn first_word(qualifier: Qualifier) -> Qualifier {
    match qualifier {
        Qualifier::Prefix { word, .. } => Qualifier::Prefix { word, rest: 0 },
        other => other,
    }
}

fn is_of_staff(finding: &Finding) -> bool {
    finding.qualifier != Qualifier::None
        && matches!(finding.data_type.name.as_str(), "PERSON" | "EMAIL_ADDRESS" | "PHONE_NUMBER")
        && STAFF.contains(&first_word(finding.qualifier))
}

/// Makes them third parties in the records that have another name, unless their mail address spells that name.
pub(crate) fn assign(findings: &mut [Finding]) {
    if !findings.iter().any(is_of_staff) {
        return;
    }
    let mut names = AHashMap::<u32, String>::new();
    for finding in findings.iter().filter(|finding| !finding.is_third_party && !is_of_staff(finding)) {
        if finding.data_type.name == "PERSON" && finding.rule != REPEATED {
            let name = names.entry(finding.record).or_default();
            if name.len() < MAX_NAME_BYTES {
                name.extend([finding.value.as_str(), " "]);
            }
        }
    }
    for finding in findings.iter().filter(|finding| is_of_staff(finding)) {
        let spells =
            |name: &String| Mailbox::of(&finding.value).is_some_and(|own| own.beside(name).is_some());
        if names.get(&finding.record).is_some_and(spells) {
            names.remove(&finding.record);
        }
    }
    for finding in findings.iter_mut().filter(|finding| is_of_staff(finding)) {
        finding.is_third_party |= names.contains_key(&finding.record);
    }
}
