//! Finds a second person in a row by its shape alone, whatever word names his role: `name, email, sponsor, sponsor_email`.

use ahash::{AHashMap, AHashSet};

use crate::{Finding, Qualifier, REPEATED};

/// What a record has shown so far of the person whom it begins with.
struct First<'f> {
    name: &'f str,
    prefix: Option<u32>,
    has_address: bool,
    has_number: bool,
    has_birth_date: bool,
}

/// A record, and the first word of some of its keys.
type Party = (u32, u32);

/// Makes the values under a prefix a third party's if it has a name and an e-mail address, and the record begins with somebody else
/// who has an identifier. The same goes for an address that is another row's own.
pub(crate) fn assign(findings: &mut [Finding]) {
    let is_prefixed_address = |finding: &Finding| is_address(finding) && prefix(finding).is_some();
    if !findings.iter().any(is_prefixed_address) {
        return;
    }
    let mut parties = second_parties(findings);
    parties.extend(with_others_addresses(findings));
    for finding in findings {
        finding.is_third_party |=
            prefix(finding).is_some_and(|word| parties.contains(&(finding.record, word)));
    }
}

fn second_parties(findings: &[Finding]) -> AHashSet<Party> {
    let own = || findings.iter().filter(|finding| !finding.is_third_party && finding.rule != REPEATED);
    let mut firsts = AHashMap::<u32, First<'_>>::new();
    let mut named = AHashSet::<Party>::new();
    for name in own().filter(|finding| finding.data_type.name == "PERSON") {
        let first = firsts.entry(name.record).or_insert_with(|| First::named(name));
        if let Some(word) = prefix(name)
            && first.prefix != Some(word)
            && !name.value.contains(first.name)
        {
            named.insert((name.record, word));
        }
    }
    for finding in own().filter(|finding| finding.qualifier == Qualifier::None) {
        if let Some(first) = firsts.get_mut(&finding.record) {
            first.add(finding);
        }
    }
    let parties = own()
        .filter(|finding| is_address(finding))
        .filter_map(|address| Some((address.record, prefix(address)?)));
    parties
        .filter(|party| named.contains(party) && firsts.get(&party.0).is_some_and(First::is_identified))
        .collect()
}

/// Returns the prefixes whose address stands under a plain key in another record, in the records that have their own: `deputy_email`.
fn with_others_addresses(findings: &[Finding]) -> Vec<Party> {
    let addresses = || findings.iter().filter(|finding| is_address(finding) && !finding.is_third_party);
    let plain = || addresses().filter(|address| address.qualifier == Qualifier::None);
    let known: AHashSet<&str> = plain().map(|address| address.value.as_str()).collect();
    let own: AHashSet<(u32, &str)> =
        plain().map(|address| (address.record, address.value.as_str())).collect();
    let has_own: AHashSet<u32> = plain().map(|address| address.record).collect();
    let is_others = |address: &&Finding| {
        let value = address.value.as_str();
        has_own.contains(&address.record) && known.contains(value) && !own.contains(&(address.record, value))
    };
    addresses().filter(is_others).filter_map(|address| Some((address.record, prefix(address)?))).collect()
}

impl<'f> First<'f> {
    fn named(name: &'f Finding) -> Self {
        Self {
            name: &name.value,
            prefix: prefix(name),
            has_address: false,
            has_number: false,
            has_birth_date: false,
        }
    }

    fn add(&mut self, finding: &Finding) {
        self.has_address |= is_address(finding);
        self.has_number |= finding.data_type.identifies && finding.data_type.name != "PHONE_NUMBER";
        self.has_birth_date |= finding.data_type.name == "DATE_OF_BIRTH";
    }

    /// A child's row has her parent's phone number.
    fn is_identified(&self) -> bool {
        self.has_address || (self.has_number && self.has_birth_date)
    }
}

fn is_address(finding: &Finding) -> bool {
    finding.data_type.name == "EMAIL_ADDRESS"
}

fn prefix(finding: &Finding) -> Option<u32> {
    match finding.qualifier {
        Qualifier::Prefix { word, .. } => Some(word),
        _ => None,
    }
}
