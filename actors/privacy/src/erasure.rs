//! What an erasure removes beside the subject's key, and its certificate.

use aesp_proto::{Error, PrincipalId, TenantId, Timestamp, v1::SubjectRequestKind};
use aesp_storage::{Transaction, encode};
use data_encoding::HEXLOWER;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::{
    close_requests_of,
    consent::ConsentRow,
    subject::{SubjectSession, normalised},
};

/// The format of an erasure certificate.
pub const CERTIFICATE: &str = "aesp-erasure-certificate-v1";

/// Removes the rows that name a subject, in the transaction that destroys its key. Returns the ids of the requests that this closes.
///
/// # Errors
/// The store's.
pub async fn forget(
    tx: &Transaction,
    tenant: TenantId,
    subject: PrincipalId,
    now: Timestamp,
) -> Result<Vec<String>, Error> {
    tx.delete_all::<ConsentRow>(tenant, &encode(&subject))?;
    tx.delete_all::<SubjectSession>(tenant, &encode(&subject))?;
    // Running calls lose the subject's consent.
    tx.bump_revision(tenant).await?;
    close_requests_of(tx, tenant, subject, SubjectRequestKind::Erase, now).await
}

/// Returns what a certificate states: every key of the subject that was destroyed. It names the subject by a salted hash, so the
/// certificate shows whom it is about only to those who know the identifier.
///
/// # Errors
/// The store's.
pub async fn certificate(
    tx: &Transaction,
    tenant: TenantId,
    subject: PrincipalId,
    identifier: &str,
    salt: [u8; 16],
    now: Timestamp,
) -> Result<Value, Error> {
    let destroyed = tx.destroyed_subjects(tenant, subject).await?.into_iter().map(|(key, row)| {
        json!({ "key_id": HEXLOWER.encode(&key.to_bytes()), "destroyed_at": row.at.rfc3339(), "by": row.by })
    });
    let salt = HEXLOWER.encode(&salt);
    Ok(json!({
        "tenant_id": tenant,
        "subject_id": subject,
        "subject_sha256": salted(&salt, identifier),
        "salt": salt,
        "issued_at": now.rfc3339(),
        "destroyed_keys": Vec::from_iter(destroyed),
    }))
}

/// Returns whether a certificate's statement is about the subject with this identifier.
#[must_use]
pub fn is_certificate_of(statement: &Value, identifier: &str) -> bool {
    statement["subject_id"] == identifier
        || statement["salt"]
            .as_str()
            .is_some_and(|salt| statement["subject_sha256"] == salted(salt, identifier))
}

fn salted(salt: &str, identifier: &str) -> String {
    HEXLOWER.encode(&Sha256::digest(format!("{salt}{}", normalised(identifier))))
}
