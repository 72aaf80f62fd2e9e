//! The canonical encoding of an event: an `AuditLeaf` that contains an `AuditSealed` (proto/aesp/v1/audit.proto).
//!
//! It is written field by field, because the generated types own their strings, which would cost thirty copies per event.

use std::borrow::Cow;

use aesp_proto::{EventId, Id, IdKind, TenantId, Timestamp, WriterId};
use aesp_storage::{AuditKey, TenantKeys};
use prost::encoding::{WireType, encode_key, encode_varint};

use crate::{
    Details, Error, Event,
    fields::{TRACE_ID, VALUE_BYTES},
};

/// The format that this version writes.
pub(crate) const FORMAT: u32 = 1;
/// Bytes of a text that are kept; longer client input is cut, for a record must not fail on it.
const TEXT_BYTES: usize = 1024;
/// Fields and policy violations that are kept.
const ENTRIES: usize = 64;
/// Bytes of an encoded leaf: what a bundle of entries can say of its length (C2SP tlog-tiles), and below what the store takes as a value.
const LEAF_BYTES: usize = 65_535;

/// Where in its chain a leaf stands.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LeafContext {
    pub(crate) writer: WriterId,
    pub(crate) sequence: u64,
    pub(crate) timestamp: Timestamp,
}

/// Returns what the sealed part is bound to: event id | tenant id, 32 bytes.
pub(crate) fn sealed_aad(event: &EventId, tenant: &TenantId) -> [u8; 32] {
    let mut aad = [0; 32];
    aad[..16].copy_from_slice(event.as_bytes());
    aad[16..].copy_from_slice(tenant.as_bytes());
    aad
}

/// Returns the event's details, sealed under `key`. Its subject's fields are sealed under `subject_key` first, and left out without one.
///
/// # Errors
/// The store's when they can't be sealed.
pub(crate) fn seal(
    event: &Event,
    keys: &TenantKeys,
    key: &AuditKey,
    subject_key: Option<&AuditKey>,
) -> Result<Vec<u8>, Error> {
    let bound_to = sealed_aad(&event.id, &event.tenant);
    let mut outer = Message(plaintext(&event.details, |bytes| keys.digest(bytes)));
    if let Some(theirs) = &event.details.subject_fields
        && let Some(subject_key) = subject_key
    {
        let details = Details { fields: theirs.fields.clone(), ..Details::default() };
        let inner = plaintext(&details, |bytes| keys.digest(bytes));
        outer.bytes(12, subject_key.id());
        outer.bytes(13, &subject_key.seal(&bound_to, &inner)?);
    }
    Ok(key.seal(&bound_to, &outer.0)?)
}

/// Returns the `AuditLeaf` of the event. An event of one has no `count`.
///
/// # Errors
/// [`Error::EventTooLarge`] above the size of a leaf.
pub(crate) fn encode(
    event: &Event,
    place: LeafContext,
    sealed: &[u8],
    key_id: &[u8],
) -> Result<Vec<u8>, Error> {
    let mut leaf = Message(Vec::with_capacity(sealed.len() + 256));
    leaf.number(1, FORMAT.into());
    leaf.id(2, Some(event.id));
    leaf.id(3, Some(event.tenant));
    leaf.number(4, place.timestamp.0.cast_unsigned());
    leaf.number(5, event.kind as u64);
    leaf.text(6, &event.action);
    leaf.number(7, event.outcome as u64);
    leaf.id(8, event.principal);
    leaf.id(9, event.session);
    leaf.id(10, event.decision);
    leaf.number(11, event.revision.0);
    leaf.number(12, event.external.into());
    leaf.number(13, if event.count == 1 { 0 } else { event.count });
    leaf.id(14, event.on_behalf_of);
    leaf.bytes(15, sealed);
    leaf.id(16, Some(place.writer));
    leaf.number(17, place.sequence);
    leaf.bytes(18, key_id);
    if leaf.0.len() > LEAF_BYTES {
        return Err(Error::EventTooLarge { size_bytes: leaf.0.len(), limit_bytes: LEAF_BYTES });
    }
    Ok(leaf.0)
}

/// Returns the `AuditSealed` of the details, with `digest` in place of arguments and result.
pub(crate) fn plaintext<const N: usize>(details: &Details, digest: impl Fn(&[u8]) -> [u8; N]) -> Vec<u8> {
    let mut sealed = Message(Vec::with_capacity(1024));
    let mut field = Message(Vec::with_capacity(256));
    sealed.text(1, &details.resource);
    sealed.text(2, &details.source_ip);
    sealed.text(3, &details.user_agent);
    let trace = details.trace.map(|trace| (TRACE_ID.to_owned(), trace.to_string()));
    for (key, value) in details.fields.iter().take(ENTRIES).chain(&trace) {
        field.0.clear();
        field.text(1, key);
        field.bytes(2, cut(value, VALUE_BYTES).as_bytes());
        sealed.item(4, &field.0);
    }
    sealed.text(5, &details.reason);
    sealed.text(6, &details.correlation_id);
    sealed.text(7, &details.invocation_id);
    for policy in details.policy_violations.iter().take(ENTRIES) {
        sealed.item(8, cut(policy, TEXT_BYTES).as_bytes());
    }
    if details.risk_score != 0.0 {
        prost::encoding::double::encode(9, &details.risk_score, &mut sealed.0);
    }
    for (tag, content) in [(10, &details.arguments), (11, &details.result)] {
        if let Some(content) = content {
            sealed.bytes(tag, &digest(content));
        }
    }
    sealed.0
}

/// A message of Protocol Buffers as it is written: a field with the default value is left out.
struct Message(Vec<u8>);

impl Message {
    fn number(&mut self, tag: u32, value: u64) {
        if value != 0 {
            prost::encoding::uint64::encode(tag, &value, &mut self.0);
        }
    }

    fn id<K: IdKind>(&mut self, tag: u32, id: Option<Id<K>>) {
        if let Some(id) = id {
            self.item(tag, id.as_bytes());
        }
    }

    fn text(&mut self, tag: u32, text: &str) {
        self.bytes(tag, cut(text, TEXT_BYTES).as_bytes());
    }

    fn bytes(&mut self, tag: u32, bytes: &[u8]) {
        if !bytes.is_empty() {
            self.item(tag, bytes);
        }
    }

    /// Writes it even if it is empty, as one of a repeated field is.
    fn item(&mut self, tag: u32, bytes: &[u8]) {
        encode_key(tag, WireType::LengthDelimited, &mut self.0);
        encode_varint(bytes.len() as u64, &mut self.0);
        self.0.extend_from_slice(bytes);
    }
}

/// Cuts a text at a character so that it has at most `limit` bytes; a cut one ends in "…".
fn cut(text: &str, limit: usize) -> Cow<'_, str> {
    const MARK: char = '…';
    if text.len() <= limit {
        return text.into();
    }
    let mut kept = text[..text.floor_char_boundary(limit - MARK.len_utf8())].to_owned();
    kept.push(MARK);
    kept.into()
}
