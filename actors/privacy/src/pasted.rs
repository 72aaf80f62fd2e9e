//! An identifier as it was pasted: with a no-break space, another hyphen or an invisible character, or an IBAN in lower case.
//!
//! Findings have their plain spelling, so a name must have it too. Earlier releases kept a subject under the pasted one.

use std::borrow::Cow;

use aesp_detect::{Detector, Finding, Hints, plain_spelling};
use aesp_proto::{Error, TenantId, Timestamp};
use aesp_storage::Store;
use aesp_values::checksums;

use crate::{has_data, pseudonym, subject::normalised};

const MIN_IBAN_BYTES: usize = 15;
/// That of a Mexican CURP.
const MAX_NATIONAL_BYTES: usize = 18;

/// Returns an identifier's plain spelling, unless the Host has data only under the given one or a usual one.
pub(crate) async fn kept_spelling<'a>(
    store: &Store,
    tenant: TenantId,
    identifier: &'a str,
    now: Timestamp,
) -> Result<Cow<'a, str>, Error> {
    let plain = plain(identifier);
    let usual = usual_spellings(&plain);
    if plain == identifier && usual.is_empty() {
        return Ok(plain);
    }
    let keys = store.run(move |tx| Box::pin(tx.tenant_keys(tenant))).await?;
    for spelling in [identifier.to_owned(), plain.to_string()].into_iter().chain(usual) {
        if Box::pin(has_data(store, tenant, pseudonym(&keys, &spelling)?, now)).await? {
            return Ok(spelling.into());
        }
    }
    Ok(plain)
}

/// Returns how else tools write a national number with letters: `JK482190B` and `JK 48 21 90 B`.
///
/// Its form must show what it is. Two customers' ids may differ in nothing but a space or a letter's case.
pub(crate) fn usual_spellings(identifier: &str) -> Vec<String> {
    let compact = identifier.replace([' ', '-'], "").to_ascii_uppercase();
    let has_form = compact.len() <= MAX_NATIONAL_BYTES
        && compact.bytes().all(|byte| byte.is_ascii_alphanumeric())
        && compact.contains(char::is_alphabetic);
    if !has_form {
        return Vec::new();
    }
    let findings = Detector::builtin().scan_text(&compact, &Hints::default()).unwrap_or_default();
    let is_whole = |finding: &&Finding| finding.data_type.identifies && finding.value == compact;
    let Some(finding) = findings.iter().find(is_whole) else { return Vec::new() };
    let mut spellings = vec![compact.clone()];
    if finding.data_type.name == "UK_NINO" {
        let pairs = compact.as_bytes().chunks(2).map(String::from_utf8_lossy);
        spellings.push(Vec::from_iter(pairs).join(" "));
    }
    spellings.retain(|spelling| normalised(spelling) != normalised(identifier));
    spellings
}

pub(crate) fn plain(identifier: &str) -> Cow<'_, str> {
    let detector = Detector::builtin();
    let any_identifier = detector.data_type("EMAIL_ADDRESS");
    let plain = any_identifier.map_or(identifier.into(), |data_type| plain_spelling(data_type, identifier));
    let is_iban = plain.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b' ')
        && plain.bytes().filter(u8::is_ascii_alphanumeric).count() >= MIN_IBAN_BYTES
        && checksums::iban(&plain);
    if is_iban { plain.to_ascii_uppercase().into() } else { plain }
}

#[cfg(test)]
mod tests {
    use super::plain;

    #[test]
    fn a_pasted_identifier_has_the_spelling_of_its_findings() {
        for (pasted, typed) in [
            ("+44\u{a0}20\u{a0}7946\u{2011}0933", "+44 20 7946-0933"),
            ("\u{202a}+14155550132\u{202c}", "+14155550132"),
            ("ada@example.org\u{200b}", "ada@example.org"),
            ("de89 3704 0044 0532 0130 00", "DE89 3704 0044 0532 0130 00"),
            ("de88370400440532013000", "de88370400440532013000"),
            ("cus_a1", "cus_a1"),
        ] {
            assert_eq!(plain(pasted), typed);
        }
    }
}
