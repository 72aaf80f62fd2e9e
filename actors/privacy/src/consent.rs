//! Consent records, by subject and purpose, sealed under the subject's key. Calls read them from the store, so no node has an old copy.

use std::collections::BTreeMap;

use aesp_proto::{
    Error, PrincipalId, TenantId, Timestamp,
    v1::{Consent, LegalBasis, PutConsentsResponse},
};
use aesp_storage::{Blind, Kind, Row, Scan, Transaction, encode};
use futures::future::try_join_all;
use serde::{Deserialize, Serialize};

use crate::{pseudonym, sealed::Sealed, subject::check_identifier};

/// The most records in one request.
pub const MAX_CONSENTS: usize = 200;
const MAX_PURPOSE_BYTES: usize = 48;
const MAX_SOURCE_BYTES: usize = 500;
/// How far a client's clock or time zone may run ahead.
const AHEAD: std::time::Duration = std::time::Duration::from_secs(24 * 3_600);

#[derive(Serialize, Deserialize)]
pub(crate) struct ConsentRow(Sealed);

impl Row for ConsentRow {
    const KIND: Kind = Kind::CONSENT;
    /// The subject and the purpose.
    type Key = (PrincipalId, Blind);
}

/// When a subject was last erased. An erasure that finds nothing destroys no key, so nothing else shows it.
#[derive(Serialize, Deserialize)]
struct LastErasure {
    at: Timestamp,
}

impl Row for LastErasure {
    const KIND: Kind = Kind::CONSENT;
    /// [`ERASED`] and the subject, so that it isn't among the subject's records.
    type Key = ([u8; 1], PrincipalId);
}

const ERASED: [u8; 1] = [0];

/// Times are in milliseconds, and 0 for none.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Record {
    subject: String,
    purpose: String,
    legal_basis: i32,
    source: String,
    granted_at: i64,
    expires_at: i64,
    withdrawn_at: i64,
    /// When it was stored. Older rows lack it.
    #[serde(default)]
    recorded_at: i64,
}

impl Record {
    fn read(consent: &Consent, now: Timestamp) -> Result<Self, Error> {
        let basis = LegalBasis::try_from(consent.legal_basis)
            .map_err(|_| Error::invalid("legal_basis is unknown"))?;
        if consent.source.len() > MAX_SOURCE_BYTES {
            return Err(Error::invalid(format!("source has at most {MAX_SOURCE_BYTES} bytes")));
        }
        let past = 0..=now.plus(AHEAD).0;
        if !past.contains(&consent.granted_at_ms)
            || !past.contains(&consent.withdrawn_at_ms)
            || consent.expires_at_ms < 0
        {
            return Err(Error::invalid("a grant or withdrawal lies in the future, or a time before 1970"));
        }
        let has_agreed_again = consent.granted_at_ms > consent.withdrawn_at_ms;
        Ok(Self {
            subject: consent.subject.trim().to_owned(),
            purpose: purpose(&consent.purpose)?,
            legal_basis: basis.max(LegalBasis::Consent).into(),
            source: consent.source.clone(),
            granted_at: consent.granted_at_ms,
            expires_at: consent.expires_at_ms,
            withdrawn_at: if has_agreed_again { 0 } else { consent.withdrawn_at_ms },
            recorded_at: now.0,
        })
    }

    /// Returns the latest date that it states, or 0.
    fn stated_date(&self) -> i64 {
        self.granted_at.max(self.withdrawn_at)
    }

    /// Returns the date that it states, or else when it was stored.
    fn date(&self) -> i64 {
        match self.stated_date() {
            0 => self.recorded_at,
            date => date,
        }
    }

    /// Returns whether it is the later of two records. A withdrawal wins a tie, and wins over a grant without a date, which may be from
    /// an old file. Of two grants with one date, the new one is a correction.
    fn supersedes(&self, stored: &Self) -> bool {
        match (self.withdrawn_at, stored.withdrawn_at) {
            (0, 0) => self.date() >= stored.date(),
            (_, 0) => self.stated_date() >= stored.stated_date(),
            _ => self.stated_date() > stored.stated_date(),
        }
    }

    /// Returns until when it permits calls.
    fn valid_until(&self) -> i64 {
        match (self.withdrawn_at, self.expires_at) {
            (0, 0) => i64::MAX,
            (0, expires_at) => expires_at,
            _ => 0,
        }
    }

    fn into_wire(self, now: Timestamp) -> Consent {
        Consent {
            valid: self.valid_until() > now.0,
            subject: self.subject,
            purpose: self.purpose,
            legal_basis: self.legal_basis,
            source: self.source,
            granted_at_ms: self.granted_at,
            expires_at_ms: self.expires_at,
            withdrawn_at_ms: self.withdrawn_at,
        }
    }
}

/// Checks a record as [`put_consents`] does.
///
/// # Errors
/// `INVALID_REQUEST`.
pub fn check_consent(consent: &Consent, now: Timestamp) -> Result<(), Error> {
    check_identifier(&consent.subject).and(Record::read(consent, now).map(drop))
}

/// Returns a purpose in the form in which it is compared.
///
/// # Errors
/// `INVALID_REQUEST`.
pub fn purpose(text: &str) -> Result<String, Error> {
    let text = text.trim();
    let is_allowed = |letter: char| letter.is_alphanumeric() || " -_.".contains(letter);
    if !(1..=MAX_PURPOSE_BYTES).contains(&text.len()) || !text.chars().all(is_allowed) {
        return Err(Error::invalid(format!(
            "a purpose has 1 to {MAX_PURPOSE_BYTES} letters, digits, spaces, -, _ or ."
        )));
    }
    Ok(text.to_lowercase())
}

async fn get(
    tx: &Transaction,
    tenant: TenantId,
    subject: PrincipalId,
    purpose: &str,
) -> Result<Option<Record>, Error> {
    let key = (subject, tx.blind(tenant, Kind::CONSENT, purpose).await?);
    match tx.get::<ConsentRow>(tenant, &key).await? {
        Some(ConsentRow(sealed)) => sealed.open(tx, tenant, &encode(&key)).await,
        None => Ok(None),
    }
}

async fn put(tx: &Transaction, tenant: TenantId, subject: PrincipalId, record: &Record) -> Result<(), Error> {
    let key = (subject, tx.blind(tenant, Kind::CONSENT, &record.purpose).await?);
    let sealed = Sealed::new(&[tx.subject_sealer(tenant, subject).await?], &encode(&key), record)?;
    Ok(tx.put_over_whole(tenant, &key, &ConsentRow(sealed)).await?)
}

async fn all(tx: &Transaction, tenant: TenantId, subject: PrincipalId) -> Result<Vec<Record>, Error> {
    let mut records = Vec::<Record>::new();
    for (key, ConsentRow(sealed)) in
        tx.scan(tenant, Scan { prefix: encode(&subject), ..Scan::default() }).await?
    {
        records.extend(sealed.open::<Record>(tx, tenant, &encode(&key)).await?);
    }
    records.sort_by(|one, other| one.purpose.cmp(&other.purpose));
    Ok(records)
}

/// Records an erasure, so that no earlier or undated grant is imported after it.
///
/// # Errors
/// The store's.
pub async fn note_erasure(
    tx: &Transaction,
    tenant: TenantId,
    subject: PrincipalId,
    at: Timestamp,
) -> Result<(), Error> {
    tx.use_reserve();
    Ok(tx.put(tenant, &(ERASED, subject), &LastErasure { at }).await?)
}

/// Returns when the subject was last erased, or 0. Of some erasures there are only the destroyed keys.
async fn erased_at(tx: &Transaction, tenant: TenantId, subject: PrincipalId) -> Result<i64, Error> {
    let noted = tx.get::<LastErasure>(tenant, &(ERASED, subject)).await?;
    let destroyed = tx.destroyed_subjects(tenant, subject).await?;
    let times = destroyed.iter().map(|(_, row)| row.at.0).chain(noted.map(|erasure| erasure.at.0));
    Ok(times.max().unwrap_or_default())
}

/// Returns a purpose for which one of the subjects has no legal basis.
///
/// # Errors
/// The store's.
pub async fn missing_basis<'a>(
    tx: &Transaction,
    tenant: TenantId,
    subjects: &[PrincipalId],
    purposes: &[&'a str],
    now: Timestamp,
) -> Result<Option<&'a str>, Error> {
    let mut each = Vec::new();
    for purpose in purposes {
        each.extend(subjects.iter().map(|subject| has_basis(tx, tenant, *subject, purpose, now)));
    }
    Ok(try_join_all(each)
        .await?
        .iter()
        .position(|has_basis| !has_basis)
        .map(|at| purposes[at / subjects.len()]))
}

/// Returns whether a subject's data may be processed for a purpose now.
pub(crate) async fn has_basis(
    tx: &Transaction,
    tenant: TenantId,
    subject: PrincipalId,
    wanted: &str,
    now: Timestamp,
) -> Result<bool, Error> {
    Ok(get(tx, tenant, subject, &purpose(wanted)?).await?.is_some_and(|record| record.valid_until() > now.0))
}

/// Returns a subject's records, by purpose.
///
/// # Errors
/// The store's.
pub async fn consents(
    tx: &Transaction,
    tenant: TenantId,
    subject: PrincipalId,
    now: Timestamp,
) -> Result<Vec<Consent>, Error> {
    Ok(all(tx, tenant, subject).await?.into_iter().map(|record| record.into_wire(now)).collect())
}

/// Stores records, and returns those that were stored with their subjects. Unless `reinstate` is set, a record replaces only an earlier one.
///
/// # Errors
/// `INVALID_REQUEST`, with the record's number in the detail `record`; the store's.
pub async fn put_consents(
    tx: &Transaction,
    tenant: TenantId,
    consents: &[Consent],
    reinstate: bool,
    now: Timestamp,
) -> Result<(PutConsentsResponse, Vec<(PrincipalId, Consent)>), Error> {
    if consents.len() > MAX_CONSENTS {
        return Err(Error::invalid(format!("a request has at most {MAX_CONSENTS} consent records")));
    }
    let keys = tx.tenant_keys(tenant).await?;
    let mut by_subject = BTreeMap::<PrincipalId, Vec<Record>>::new();
    for (number, consent) in (1..).zip(consents) {
        let read =
            pseudonym(&keys, &consent.subject).and_then(|subject| Ok((subject, Record::read(consent, now)?)));
        let (subject, record) = read.map_err(|error| error.detail("record", number))?;
        by_subject.entry(subject).or_default().push(record);
    }
    // One subject's records in turn, so that its key is drawn once.
    let each = by_subject.into_iter().map(|(subject, records)| async move {
        let mut stored = Vec::new();
        let mut weakened = false;
        let mut still_withdrawn = 0_u32;
        for mut record in records {
            if reinstate && record.stated_date() == 0 {
                record.granted_at = now.0;
            }
            let before = match get(tx, tenant, subject, &record.purpose).await? {
                Some(before) => before,
                // An erasure counts as a withdrawal.
                None => Record { withdrawn_at: erased_at(tx, tenant, subject).await?, ..Record::default() },
            };
            if reinstate || record.supersedes(&before) {
                weakened |= !before.purpose.is_empty() && record.valid_until() < before.valid_until();
                put(tx, tenant, subject, &record).await?;
                stored.push((subject, record.into_wire(now)));
            } else if before.withdrawn_at != 0 {
                still_withdrawn += 1;
            }
        }
        Ok::<_, Error>(Changes { stored, still_withdrawn, weakened })
    });
    let changes = try_join_all(each).await?;
    if changes.iter().any(|of_subject| of_subject.weakened) {
        tx.bump_revision(tenant).await?;
    }
    let still_withdrawn = changes.iter().map(|of_subject| of_subject.still_withdrawn).sum();
    let stored: Vec<_> = changes.into_iter().flat_map(|of_subject| of_subject.stored).collect();
    let count = u32::try_from(stored.len()).unwrap_or(u32::MAX);
    Ok((PutConsentsResponse { stored: count, still_withdrawn }, stored))
}

/// What became of one subject's records.
struct Changes {
    stored: Vec<(PrincipalId, Consent)>,
    still_withdrawn: u32,
    /// Whether a record permits less than the one that it replaced.
    weakened: bool,
}

/// Withdraws consent to one purpose, also before there is a record, or to all that have one. Running calls check again.
///
/// # Errors
/// `INVALID_REQUEST`; `NOT_FOUND` without a purpose and a record; the store's.
pub async fn withdraw(
    tx: &Transaction,
    tenant: TenantId,
    subject: PrincipalId,
    identifier: &str,
    only: &str,
    now: Timestamp,
) -> Result<(), Error> {
    tx.use_reserve();
    let records = if only.is_empty() {
        all(tx, tenant, subject).await?
    } else {
        let purpose = purpose(only)?;
        let found = get(tx, tenant, subject, &purpose).await?;
        let legal_basis = LegalBasis::Consent.into();
        vec![found.unwrap_or(Record {
            subject: identifier.to_owned(),
            purpose,
            legal_basis,
            ..Record::default()
        })]
    };
    if records.is_empty() {
        return Err(Error::new(aesp_proto::ErrorCode::NotFound, "the subject has no consent record")
            .remedy("check the spelling of the subject, or name the purpose to withdraw from"));
    }
    // Also one that was withdrawn before: the subject may have agreed again elsewhere since.
    for record in records {
        put(tx, tenant, subject, &Record { withdrawn_at: now.0, ..record }).await?;
    }
    tx.bump_revision(tenant).await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: i64 = 100;

    fn record(granted_at: i64, withdrawn_at: i64) -> Record {
        Record { granted_at, withdrawn_at, recorded_at: NOW, ..Record::default() }
    }

    #[test]
    fn the_later_record_wins_in_either_order() {
        for (case, winner, loser) in [
            ("a later grant", record(20, 0), record(10, 0)),
            ("a grant after a withdrawal", record(30, 0), record(10, 20)),
            ("a withdrawal after a grant", record(10, 30), record(20, 0)),
            ("a tie", record(0, 20), record(20, 0)),
            ("a later withdrawal", record(0, 30), record(10, 20)),
            ("a grant without a date", record(0, 0), record(NOW - 1, 0)),
            ("a withdrawal and a grant without a date", record(0, 20), record(0, 0)),
        ] {
            assert!(winner.supersedes(&loser), "{case}");
            assert!(!loser.supersedes(&winner), "{case}");
        }
    }

    #[test]
    fn the_later_of_one_records_dates_holds() {
        for (granted_at_ms, withdrawn_at_ms, is_valid) in [(30, 20, true), (20, 20, false), (10, 20, false)] {
            let purpose = "marketing".to_owned();
            let consent = Consent { purpose, granted_at_ms, withdrawn_at_ms, ..Consent::default() };
            let read = Record::read(&consent, Timestamp(NOW)).unwrap();
            assert_eq!(read.into_wire(Timestamp(NOW)).valid, is_valid, "{consent:?}");
        }
    }

    #[test]
    fn a_grant_with_the_same_date_corrects_the_stored_one() {
        assert!(Record { expires_at: 50, ..record(10, 0) }.supersedes(&record(10, 0)));
    }
}
