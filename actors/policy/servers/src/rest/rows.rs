//! The rows of a REST API. They lie under their server's key, are written with it, and are compressed with gzip.

use std::fmt;

use aesp_proto::TenantId;
use aesp_storage::{Blind, Kind, Row, Transaction};
use serde::{Deserialize, Serialize};

use crate::{Error, check_name, get, server::key};

/// Kept for a later choice of operations, and for an export.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Document(#[serde(with = "base64")] pub(super) Vec<u8>);

impl Row for Document {
    const KIND: Kind = Kind::SERVER_DOCUMENT;
    type Key = Blind;
}

/// As bridges get them.
#[derive(Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Operations(#[serde(with = "base64")] pub(super) Vec<u8>);

impl Row for Operations {
    const KIND: Kind = Kind::SERVER_OPERATIONS;
    type Key = Blind;
}

pub(crate) struct Rows {
    pub(super) document: Document,
    pub(super) operations: Operations,
}

impl fmt::Debug for Rows {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Rows").finish_non_exhaustive()
    }
}

impl Rows {
    pub(super) fn new(document: Vec<u8>, operations: Vec<u8>) -> Self {
        Self { document: Document(document), operations: Operations(operations) }
    }

    pub(super) async fn read(tx: &Transaction, tenant: TenantId, key: &Blind) -> Result<Self, Error> {
        let document = tx.get::<Document>(tenant, key).await?.unwrap_or_default();
        let operations = tx.get::<Operations>(tenant, key).await?.unwrap_or_default();
        Ok(Self { document, operations })
    }

    pub(crate) async fn put(&self, tx: &Transaction, tenant: TenantId, key: &Blind) -> Result<(), Error> {
        tx.put(tenant, key, &self.document).await?;
        Ok(tx.put(tenant, key, &self.operations).await?)
    }
}

pub(crate) async fn operations(
    tx: &Transaction,
    tenant: TenantId,
    key: &Blind,
) -> Result<Vec<u8>, aesp_storage::Error> {
    Ok(tx.get::<Operations>(tenant, key).await?.unwrap_or_default().0)
}

pub(crate) async fn delete(tx: &Transaction, tenant: TenantId, key: &Blind) -> Result<(), Error> {
    tx.delete::<Document>(tenant, key).await?;
    tx.delete::<Operations>(tenant, key).await?;
    Ok(())
}

/// Returns a server's OpenAPI document, compressed with gzip; empty unless it is a REST API.
///
/// # Errors
/// [`Error::Invalid`], [`Error::NotFound`], [`Error::Store`].
pub async fn document(tx: &Transaction, tenant: TenantId, name: &str) -> Result<Vec<u8>, Error> {
    check_name(name)?;
    get(tx, tenant, name).await?.ok_or_else(|| Error::NotFound(name.to_owned()))?;
    let key = key(tx, tenant, name).await?;
    Ok(tx.get::<Document>(tenant, &key).await?.unwrap_or_default().0)
}

mod base64 {
    use data_encoding::BASE64;
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    pub(super) fn serialize<S: Serializer>(bytes: &[u8], out: S) -> Result<S::Ok, S::Error> {
        out.serialize_str(&BASE64.encode(bytes))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(input: D) -> Result<Vec<u8>, D::Error> {
        BASE64.decode(String::deserialize(input)?.as_bytes()).map_err(D::Error::custom)
    }
}
