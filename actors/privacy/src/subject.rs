//! Data subjects: their pseudonyms, which values of a document are theirs, and the sessions that concerned them.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use aesp_detect::{BINARY, Finding, Place, TOKEN};
use aesp_proto::{Error, PrincipalId, SessionId, TenantId};
use aesp_storage::{Kind, Row, Scan, TenantKeys, Transaction, encode};
use serde::{Deserialize, Serialize};
use unicode_normalization::UnicodeNormalization as _;

const MAX_IDENTIFIER_BYTES: usize = 256;
/// From so many digits on, separators are formatting. In a shorter number such as `12-3` they may be part of the identifier.
const FORMATTED_DIGITS: usize = 9;
/// A record with more identifiers is not about one person.
const IDENTIFIERS_OF_ONE: usize = 8;

/// That a session's calls concerned a subject. The session's purge finds its rows by these.
#[derive(Serialize, Deserialize)]
pub(crate) struct SessionSubject;

impl Row for SessionSubject {
    const KIND: Kind = Kind::SESSION_SUBJECT;
    type Key = (SessionId, PrincipalId);
}

/// The same, for the subject's export.
#[derive(Serialize, Deserialize)]
pub(crate) struct SubjectSession;

impl Row for SubjectSession {
    const KIND: Kind = Kind::SUBJECT_SESSION;
    type Key = (PrincipalId, SessionId);
}

/// Returns the pseudonym of the person with this identifier.
///
/// # Errors
/// `INVALID_REQUEST` for an empty or very long identifier.
pub fn pseudonym(keys: &TenantKeys, identifier: &str) -> Result<PrincipalId, Error> {
    check_identifier(identifier)?;
    Ok(PrincipalId::from_bytes(keys.blind(Kind::SUBJECT_SESSION, &normalised(identifier)).0))
}

pub(crate) fn check_identifier(identifier: &str) -> Result<(), Error> {
    if (1..=MAX_IDENTIFIER_BYTES).contains(&identifier.trim().len()) {
        return Ok(());
    }
    Err(Error::invalid(format!("a data subject's identifier has 1 to {MAX_IDENTIFIER_BYTES} bytes")))
}

/// Removes differences of spelling: how an accent is encoded, the case of an e-mail address, and the separators in a long number or an
/// IBAN. Other identifiers keep their case, because two customers' may differ in nothing else.
pub(crate) fn normalised(identifier: &str) -> String {
    let identifier: String = identifier.trim().nfc().collect();
    if identifier.contains('@') {
        return identifier.to_lowercase();
    }
    let compact: String = identifier.chars().filter(|letter| !" -.()+".contains(*letter)).collect();
    let digits = compact.bytes().filter(u8::is_ascii_digit).count();
    let is_iban = compact.len() >= 15
        && matches!(compact.as_bytes(), [b'A'..=b'Z', b'A'..=b'Z', b'0'..=b'9', b'0'..=b'9', ..]);
    if digits >= FORMATTED_DIGITS && (digits == compact.len() || is_iban) { compact } else { identifier }
}

/// Whose the values of a document are.
pub(crate) struct Owners<'a> {
    keys: &'a TenantKeys,
    /// The identifiers of each record that is about one person.
    records: HashMap<u32, Vec<PrincipalId>>,
}

impl<'a> Owners<'a> {
    pub(crate) fn new(keys: &'a TenantKeys, findings: &[Finding]) -> Self {
        let mut found = HashMap::<u32, BTreeMap<PrincipalId, &str>>::new();
        for finding in findings {
            if let Some(id) = own(keys, finding) {
                found.entry(finding.record).or_default().insert(id, &finding.data_type.name);
            }
        }
        // A sender and a recipient are two people; a home and a mobile number are one.
        found.retain(|_, ids| {
            ids.len() <= IDENTIFIERS_OF_ONE
                && ids.values().filter(|name| **name == "EMAIL_ADDRESS").count() <= 1
        });
        Self {
            keys,
            records: found.into_iter().map(|(record, ids)| (record, ids.into_keys().collect())).collect(),
        }
    }

    /// Returns the pseudonyms under which the owner of this value may be erased.
    pub(crate) fn of(&self, finding: &Finding) -> Vec<PrincipalId> {
        self.records.get(&finding.record).cloned().unwrap_or_else(|| Vec::from_iter(own(self.keys, finding)))
    }
}

fn own(keys: &TenantKeys, finding: &Finding) -> Option<PrincipalId> {
    finding.data_type.identifies.then(|| pseudonym(keys, &finding.value).ok()).flatten()
}

/// Returns those of a document's findings that are the subject's.
#[must_use]
pub fn values_of<'a>(keys: &TenantKeys, findings: &'a [Finding], subject: PrincipalId) -> Vec<&'a Finding> {
    let owners = Owners::new(keys, findings);
    let is_value = |finding: &&Finding| {
        finding.place != Place::Continuation && ![TOKEN, BINARY].contains(&finding.data_type.name.as_str())
    };
    findings.iter().filter(is_value).filter(|finding| owners.of(finding).contains(&subject)).collect()
}

/// Returns the result of a call that named the subject, without credentials. If it is about several people, the others' values are redacted.
#[must_use]
pub fn for_subject(
    keys: &TenantKeys,
    json: &[u8],
    mut findings: Vec<Finding>,
    subject: PrincipalId,
) -> Vec<u8> {
    let owners = Owners::new(keys, &findings);
    let identifiers = findings.iter().filter(|finding| finding.data_type.identifies);
    let people: BTreeSet<_> = identifiers.map(|finding| owners.of(finding)).collect();
    findings.retain(|finding| {
        finding.data_type.is_secret() || (people.len() > 1 && !owners.of(finding).contains(&subject))
    });
    crate::redacted(json, &findings)
}

/// Returns the next session whose calls concerned the subject.
///
/// # Errors
/// The store's.
pub async fn next_session(
    tx: &Transaction,
    tenant: TenantId,
    subject: PrincipalId,
    after: Option<SessionId>,
) -> Result<Option<SessionId>, Error> {
    let after = after.map(|session| encode(&(subject, session)));
    let scan = Scan { prefix: encode(&subject), after, limit: 1, reverse: false };
    Ok(tx.scan::<SubjectSession>(tenant, scan).await?.pop().map(|((_, session), _)| session))
}

#[cfg(test)]
mod tests {
    use super::normalised;

    #[test]
    fn an_accent_names_the_same_subject_however_it_is_encoded() {
        assert_eq!(normalised("Jose\u{301}@example.org"), normalised("jos\u{e9}@example.org"));
        assert_eq!(normalised("Mu\u{308}ller-7"), "M\u{fc}ller-7");
    }
}
