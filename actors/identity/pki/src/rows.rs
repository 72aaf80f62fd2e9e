//! Platform-level rows in which nodes share certificate status. Names appear in keys only as blind indexes.

use std::time::Duration;

use aesp_proto::{
    TenantId, Timestamp,
    v1::{EnrolledRuntime, NodeCertificates},
};
use aesp_storage::{Blind, Error, Kind, Row, Transaction};
use data_encoding::BASE64;
use prost::Message;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

const PLATFORM: TenantId = TenantId::PLATFORM;
/// A node that has not reported for so long is gone.
const FORGOTTEN: Duration = Duration::from_secs(7 * 86_400);

/// What a node reported, as it is shown.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct NodeReport {
    /// When.
    at: Timestamp,
    /// What.
    #[serde(rename = "told", serialize_with = "encode", deserialize_with = "decode")]
    shown: NodeCertificates,
}

/// The newest certificate that a Runtime was given.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct RuntimeCertificate {
    /// What is shown of it; how it stands is said when it is shown.
    #[serde(rename = "told", serialize_with = "encode", deserialize_with = "decode")]
    shown: EnrolledRuntime,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Renewal {
    asked_at: Timestamp,
}

impl Row for NodeReport {
    const KIND: Kind = Kind::NODE_CERTIFICATES;
    type Key = Blind;
}

impl Row for RuntimeCertificate {
    const KIND: Kind = Kind::RUNTIME_CERTIFICATE;
    type Key = Blind;
}

impl Row for Renewal {
    const KIND: Kind = Kind::CERTIFICATE_RENEWAL;
    type Key = Blind;
}

/// The messages are made to be read by older and newer releases, which is what rows need.
fn encode<M: Message, S: Serializer>(message: &M, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&BASE64.encode(&message.encode_to_vec()))
}

fn decode<'de, M: Message + Default, D: Deserializer<'de>>(deserializer: D) -> Result<M, D::Error> {
    let text = String::deserialize(deserializer)?;
    let bytes = BASE64.decode(text.as_bytes()).map_err(de::Error::custom)?;
    M::decode(bytes.as_slice()).map_err(de::Error::custom)
}

/// Stores a node's report, replacing its previous one.
///
/// # Errors
/// The store's.
pub async fn put_report(tx: &Transaction, shown: NodeCertificates, at: Timestamp) -> Result<(), Error> {
    let key = tx.blind(PLATFORM, Kind::NODE_CERTIFICATES, &shown.node).await?;
    tx.put(PLATFORM, &key, &NodeReport { at, shown }).await
}

/// Returns the nodes' reports, and forgets those that have been silent for a week.
///
/// # Errors
/// The store's.
pub async fn reports(tx: &Transaction, now: Timestamp) -> Result<Vec<NodeCertificates>, Error> {
    let mut reports = tx.scan_all::<NodeReport>(PLATFORM, vec![]).await?;
    reports.retain(|report| now.since(report.at) < FORGOTTEN);
    let mut shown: Vec<_> = reports.into_iter().map(|report| report.shown).collect();
    shown.sort_by(|left, right| left.node.cmp(&right.node));
    Ok(shown)
}

/// Asks a node to renew its certificate before its time.
///
/// # Errors
/// The store's.
pub async fn ask_for_renewal(tx: &Transaction, node: &str, asked_at: Timestamp) -> Result<(), Error> {
    let key = tx.blind(PLATFORM, Kind::CERTIFICATE_RENEWAL, node).await?;
    tx.put(PLATFORM, &key, &Renewal { asked_at }).await
}

/// Returns when a node was last asked to renew its certificate.
///
/// # Errors
/// The store's.
pub async fn asked_for_renewal(tx: &Transaction, node: &str) -> Result<Option<Timestamp>, Error> {
    let key = tx.blind(PLATFORM, Kind::CERTIFICATE_RENEWAL, node).await?;
    Ok(tx.get::<Renewal>(PLATFORM, &key).await?.map(|row| row.asked_at))
}

/// Stores which certificate a Runtime was given, in the place of the one before.
///
/// # Errors
/// The store's.
pub async fn note_runtime(tx: &Transaction, shown: EnrolledRuntime) -> Result<(), Error> {
    let key = tx.blind(PLATFORM, Kind::RUNTIME_CERTIFICATE, &shown.runtime_id).await?;
    tx.put(PLATFORM, &key, &RuntimeCertificate { shown }).await
}

/// Returns the newest certificate of each Runtime.
///
/// # Errors
/// The store's.
pub async fn runtime_certificates(tx: &Transaction) -> Result<Vec<EnrolledRuntime>, Error> {
    let rows = tx.scan_all::<RuntimeCertificate>(PLATFORM, vec![]).await?;
    let mut shown: Vec<_> = rows.into_iter().map(|row| row.shown).collect();
    shown.sort_by(|left, right| left.runtime_id.cmp(&right.runtime_id));
    Ok(shown)
}
