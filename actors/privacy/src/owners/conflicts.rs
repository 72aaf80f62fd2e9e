//! Notices that a record is about several people, whatever its layout. Pure.

use std::collections::HashMap;

use aesp_detect::Finding;

use super::{Member, is_address, names_of};

/// The types of which a person has one value.
#[rustfmt::skip]
const ONE_EACH: [&str; 29] = [
    "DATE_OF_BIRTH", "NATIONAL_ID", "US_SSN", "US_ITIN", "UK_NINO", "UK_NHS", "CA_SIN", "AU_TFN", "IN_AADHAAR", "IN_PAN", "BR_CPF", "MX_CURP",
    "ES_NIF", "ES_NIE", "IT_FISCAL_CODE", "FR_NIR", "DE_TAX_ID", "NL_BSN", "BE_NATIONAL_NUMBER", "PL_PESEL", "SE_PERSONNUMMER",
    "FI_PERSONAL_IDENTITY_CODE", "NO_BIRTH_NUMBER", "IE_PPSN", "CH_AHV", "SG_NRIC_FIN", "CN_RESIDENT_ID", "ZA_ID_NUMBER", "KR_RRN",
];

pub(crate) fn is_one_each(data_type: &str) -> bool {
    ONE_EACH.contains(&data_type)
}

/// Returns whether there are two different surnames, dates of birth, or national numbers of one type.
pub(super) fn has_conflict(members: &[Member<'_>]) -> bool {
    let mut firsts = HashMap::<&str, &Finding>::new();
    members.iter().any(|member| {
        let finding = member.finding;
        let name = finding.data_type.name.as_str();
        if !finding.is_surname && !is_one_each(name) {
            return false;
        }
        let first = *firsts.entry(name).or_insert(finding);
        !letters(&first.value).eq(letters(&finding.value))
    })
}

/// Returns whether a value joins a name for each of several addresses, as `group_concat` does: `Byron,Hosken`.
pub(super) fn has_joined_names(members: &[Member<'_>]) -> bool {
    let addresses = members.iter().filter(|member| is_address(member.finding)).count();
    // `Byron, Ada` is one name.
    let is_list = |name: &str| !name.contains(", ") || name.split(", ").all(|item| item.contains(' '));
    let is_joined = |name: &str| is_list(name) && name.split(',').count() == addresses;
    addresses > 1 && names_of(members).into_iter().any(is_joined)
}

/// Returns what the spellings of a value have in common.
pub(crate) fn letters(value: &str) -> impl Iterator<Item = char> {
    value.chars().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase)
}
