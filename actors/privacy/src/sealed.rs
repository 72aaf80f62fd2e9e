//! Data under several erasable keys at once: the number of keys (4 bytes), each key's name behind its length (1 byte), and the ciphertext.

use std::sync::Arc;

use aesp_proto::{Error, PrincipalId, TenantId};
use aesp_storage::{AuditKey, AuditKeyName, Transaction};
use data_encoding::BASE64_NOPAD;
use futures::future::try_join_all;
use serde::{Deserialize, Serialize};

/// Keys that are read at the same time.
pub(crate) const KEYS_AT_ONCE: usize = 500;

/// Seals data so that it is lost with any one of the keys. `place` says what and where it is.
pub(crate) fn seal(keys: &[Arc<AuditKey>], place: &[u8], plaintext: &[u8]) -> Result<Vec<u8>, Error> {
    let mut out = u32::try_from(keys.len()).map_err(Error::internal)?.to_be_bytes().to_vec();
    for key in keys {
        out.push(u8::try_from(key.id().len()).map_err(Error::internal)?);
        out.extend_from_slice(key.id());
    }
    out.extend(AuditKey::joint(keys)?.seal(place, plaintext)?);
    Ok(out)
}

/// Returns the names of the keys, and the ciphertext.
fn parts(sealed: &[u8]) -> Result<(Vec<&[u8]>, &[u8]), Error> {
    let damaged = || Error::internal("sealed data ends too early");
    let (count, mut rest) = sealed.split_first_chunk().ok_or_else(damaged)?;
    let mut names = Vec::new();
    for _ in 0..u32::from_be_bytes(*count) {
        let (length, more) = rest.split_first().ok_or_else(damaged)?;
        let name;
        (name, rest) = more.split_at_checked(usize::from(*length)).ok_or_else(damaged)?;
        names.push(name);
    }
    Ok((names, rest))
}

/// Returns sealed data, or nothing if one of its keys was destroyed.
///
/// # Errors
/// The store's, also for data that was changed or moved.
pub async fn open(
    tx: &Transaction,
    tenant: TenantId,
    place: &[u8],
    sealed: &[u8],
) -> Result<Option<Vec<u8>>, Error> {
    Ok(unseal(tx, tenant, place, sealed).await?.map(|unsealed| unsealed.plaintext))
}

struct Unsealed {
    keys: Vec<Arc<AuditKey>>,
    plaintext: Vec<u8>,
}

async fn unseal(
    tx: &Transaction,
    tenant: TenantId,
    place: &[u8],
    sealed: &[u8],
) -> Result<Option<Unsealed>, Error> {
    let (names, ciphertext) = parts(sealed)?;
    let Some(keys) = keys_of(tx, tenant, &names).await? else { return Ok(None) };
    let plaintext = AuditKey::joint(&keys)?.open(place, ciphertext)?;
    Ok(Some(Unsealed { keys, plaintext }))
}

/// Returns sealed data under `new`'s key in place of `old`'s, or nothing if one of its keys was destroyed.
pub(crate) async fn with_key_replaced(
    tx: &Transaction,
    tenant: TenantId,
    place: &[u8],
    sealed: &[u8],
    old: PrincipalId,
    new: PrincipalId,
) -> Result<Option<Vec<u8>>, Error> {
    let Some(Unsealed { mut keys, plaintext }) = unseal(tx, tenant, place, sealed).await? else {
        return Ok(None);
    };
    for key in &mut keys {
        if let Some((partition, Some(subject))) = AuditKeyName::of_event(key.id())
            && subject.principal == old
        {
            *key = tx.audit_sealer(tenant, partition.period, Some(new)).await?;
        }
    }
    seal(&keys, place, &plaintext).map(Some)
}

/// Returns sealed data under these subjects' keys too, or nothing if one of its keys was destroyed.
pub(crate) async fn with_keys_added(
    tx: &Transaction,
    tenant: TenantId,
    place: &[u8],
    sealed: &[u8],
    subjects: &[PrincipalId],
) -> Result<Option<Vec<u8>>, Error> {
    let Some(Unsealed { mut keys, plaintext }) = unseal(tx, tenant, place, sealed).await? else {
        return Ok(None);
    };
    let first = keys.first().and_then(|key| AuditKeyName::of_event(key.id()));
    let (partition, _) = first.ok_or_else(|| Error::internal("sealed data has no key of a period"))?;
    for subject in subjects {
        keys.push(tx.audit_sealer(tenant, partition.period, Some(*subject)).await?);
    }
    seal(&keys, place, &plaintext).map(Some)
}

/// Returns whether none of the keys of sealed data was destroyed.
pub(crate) async fn is_readable(tx: &Transaction, tenant: TenantId, sealed: &[u8]) -> Result<bool, Error> {
    let (names, _) = parts(sealed)?;
    Ok(keys_of(tx, tenant, &names).await?.is_some())
}

/// Returns the accounts and subjects whose keys seal the data.
pub(crate) fn owners(sealed: &[u8]) -> Result<Vec<PrincipalId>, Error> {
    let owner = |name: &[u8]| Some(AuditKeyName::of_event(name)?.1?.principal);
    Ok(parts(sealed)?.0.into_iter().filter_map(owner).collect())
}

/// Returns the keys of these names, or nothing if one was destroyed.
async fn keys_of(
    tx: &Transaction,
    tenant: TenantId,
    names: &[&[u8]],
) -> Result<Option<Vec<Arc<AuditKey>>>, Error> {
    let mut keys = Vec::with_capacity(names.len());
    for some in names.chunks(KEYS_AT_ONCE) {
        let found = try_join_all(some.iter().map(|name| tx.erasable_key(tenant, name))).await?;
        keys.extend(found.into_iter().flatten());
    }
    Ok((keys.len() == names.len()).then_some(keys))
}

/// A sealed value in a row.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Sealed(String);

impl Sealed {
    pub(crate) fn new(keys: &[Arc<AuditKey>], place: &[u8], value: &impl Serialize) -> Result<Self, Error> {
        let json = serde_json::to_vec(value).map_err(Error::internal)?;
        Ok(Self::from_bytes(&seal(keys, place, &json)?))
    }

    pub(crate) fn from_bytes(sealed: &[u8]) -> Self {
        Self(BASE64_NOPAD.encode(sealed))
    }

    pub(crate) async fn open<T: for<'de> Deserialize<'de>>(
        &self,
        tx: &Transaction,
        tenant: TenantId,
        place: &[u8],
    ) -> Result<Option<T>, Error> {
        let json = open(tx, tenant, place, &self.bytes()?).await?;
        // Not with the parser's error, which may quote the value.
        json.map(|json| {
            serde_json::from_slice(&json).map_err(|_| Error::internal("a sealed value is damaged"))
        })
        .transpose()
    }

    /// Returns the accounts and subjects whose keys seal it.
    pub(crate) fn owners(&self) -> Result<Vec<PrincipalId>, Error> {
        owners(&self.bytes()?)
    }

    pub(crate) fn bytes(&self) -> Result<Vec<u8>, Error> {
        BASE64_NOPAD.decode(self.0.as_bytes()).map_err(Error::internal)
    }
}
