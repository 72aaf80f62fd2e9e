//! BER values of LDAP controls that ldap3 does not support, or parses with panics.

use std::collections::HashSet;

use bytes::BytesMut;
use ldap3::{
    asn1::{
        ASNTag, Integer, OctetString, PL, Sequence, StructureTag, Tag, TagClass, parse_tag, parse_uint, write,
    },
    controls::RawControl,
};

/// Source: draft-behera-ldap-password-policy.
pub(crate) const PASSWORD_POLICY: &str = "1.3.6.1.4.1.42.2.27.8.5.1";
/// Source: RFC 2696.
pub(crate) const PAGED_RESULTS: &str = "1.2.840.113556.1.4.319";
/// Source: RFC 4533 §2.2, §2.3.
pub(crate) const SYNC_REQUEST: &str = "1.3.6.1.4.1.4203.1.9.1.1";
pub(crate) const SYNC_STATE: &str = "1.3.6.1.4.1.4203.1.9.1.2";
const SYNC_INFO: &[u8] = b"1.3.6.1.4.1.4203.1.9.1.4";
/// Sources: MS-ADTS 3.1.1.3.4.1.3 (directory synchronisation), .9 (notification), .5 (extended names).
pub(crate) const DIRSYNC: &str = "1.2.840.113556.1.4.841";
const NOTIFICATION: &str = "1.2.840.113556.1.4.528";
pub(crate) const EXTENDED_DN: &str = "1.2.840.113556.1.4.529";

/// Returns a control without a value.
fn bare(oid: &str, critical: bool) -> RawControl {
    RawControl { ctype: oid.into(), crit: critical, val: None }
}

/// Asks a server to say why it refuses a password.
pub(crate) fn password_policy() -> RawControl {
    bare(PASSWORD_POLICY, false)
}

/// Keeps a search open that reports every change.
pub(crate) fn notification() -> RawControl {
    bare(NOTIFICATION, true)
}

/// Has names come with the ids of what they name.
pub(crate) fn extended_names() -> RawControl {
    // 1: ids as text.
    valued(EXTENDED_DN, vec![integer(1)])
}

/// Asks for a page of results after `cookie`.
pub(crate) fn page(size: i32, cookie: &[u8]) -> RawControl {
    valued(PAGED_RESULTS, vec![integer(size.into()), octets(cookie)])
}

/// Asks what has changed since `cookie`.
pub(crate) fn changes_since(cookie: &[u8]) -> RawControl {
    valued(DIRSYNC, vec![integer(0), integer(0), octets(cookie)])
}

fn valued(oid: &str, inner: Vec<Tag>) -> RawControl {
    let mut value = BytesMut::new();
    let sequence = Tag::Sequence(Sequence { inner, ..Default::default() }).into_structure();
    write::encode_into(&mut value, sequence).expect("memory takes what is written");
    RawControl { ctype: oid.into(), crit: true, val: Some(value.to_vec()) }
}

pub(crate) fn integer(value: i64) -> Tag {
    Tag::Integer(Integer { inner: value, ..Default::default() })
}

pub(crate) fn octets(bytes: &[u8]) -> Tag {
    Tag::OctetString(OctetString { inner: bytes.to_vec(), ..Default::default() })
}

/// Returns the parts of a sequence.
pub(crate) fn parts(value: &[u8]) -> Option<Vec<StructureTag>> {
    parse_tag(value).ok()?.1.expect_constructed()
}

fn number(tag: StructureTag) -> Option<u64> {
    let bytes = tag.expect_primitive()?;
    if bytes.len() > 8 { None } else { parse_uint(&bytes).ok().map(|(_, number)| number) }
}

/// Returns the cookie of the next page; empty after the last.
pub(crate) fn next_page(value: &[u8]) -> Option<Vec<u8>> {
    parts(value)?.into_iter().nth(1)?.expect_primitive()
}

/// Returns whether there are more changes now, and the cookie from which to read them.
pub(crate) fn next_changes(value: &[u8]) -> Option<(bool, Vec<u8>)> {
    let mut parts = parts(value)?.into_iter();
    let more = number(parts.next()?)? != 0;
    Some((more, parts.nth(1)?.expect_primitive()?))
}

/// Returns the number of the reason for which a password is refused, or is good for nothing but its change.
pub(crate) fn policy_error(value: &[u8]) -> Option<u64> {
    let error = parts(value)?.into_iter().find(|part| part.class == TagClass::Context && part.id == 1)?;
    number(error)
}

/// What a server says of an entry beside the entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SyncState {
    pub(crate) state: EntryState,
    pub(crate) id: Vec<u8>,
    pub(crate) cookie: Option<Vec<u8>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EntryState {
    /// As it was when the cookie was given.
    Present,
    /// Added or modified.
    Changed,
    Deleted,
}

/// Source: RFC 4533 §2.3.
pub(crate) fn sync_state(value: &[u8]) -> Option<SyncState> {
    let mut parts = parts(value)?.into_iter();
    let state = match number(parts.next()?)? {
        0 => EntryState::Present,
        1 | 2 => EntryState::Changed,
        3 => EntryState::Deleted,
        _ => return None,
    };
    let id = parts.next()?.expect_primitive()?;
    Some(SyncState { state, id, cookie: parts.next().and_then(StructureTag::expect_primitive) })
}

/// What a server says between entries.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum SyncInfo {
    NewCookie(Vec<u8>),
    /// A phase of the refresh is over. After a `whole` one, what was not named is gone; after the `last`, changes are reported as they happen.
    Phase {
        cookie: Option<Vec<u8>>,
        whole: bool,
        last: bool,
    },
    /// These are gone, or are as they were.
    Ids {
        cookie: Option<Vec<u8>>,
        deleted: bool,
        ids: HashSet<Vec<u8>>,
    },
}

/// Source: RFC 4533 §2.5.
pub(crate) fn sync_info(message: StructureTag) -> Option<SyncInfo> {
    let mut name = None;
    let mut value = None;
    for part in message.expect_constructed()? {
        match part.id {
            0 => name = part.expect_primitive(),
            1 => value = part.expect_primitive(),
            _ => {}
        }
    }
    if name?.as_slice() != SYNC_INFO {
        return None;
    }
    let choice = parse_tag(&value?).ok()?.1;
    let parts = match (choice.id, choice.payload) {
        (0, PL::P(cookie)) => return Some(SyncInfo::NewCookie(cookie)),
        (1..=3, PL::C(parts)) => parts,
        _ => return None,
    };
    let mut cookie = None;
    let mut flag = None;
    let mut ids = HashSet::new();
    for part in parts {
        match part.payload {
            // A boolean, an octet string, a set.
            PL::P(bytes) if part.id == 1 => flag = Some(bytes.first().is_some_and(|byte| *byte != 0)),
            PL::P(bytes) => cookie = Some(bytes),
            PL::C(set) => ids = set.into_iter().map(StructureTag::expect_primitive).collect::<Option<_>>()?,
        }
    }
    Some(match choice.id {
        1 => SyncInfo::Phase { cookie, whole: false, last: flag.unwrap_or(true) },
        2 => SyncInfo::Phase { cookie, whole: true, last: flag.unwrap_or(true) },
        _ => SyncInfo::Ids { cookie, deleted: flag.unwrap_or(false), ids },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn value(control: RawControl) -> Vec<u8> {
        control.val.unwrap()
    }

    #[test]
    fn values_are_read_as_they_are_written() {
        assert_eq!(next_page(&value(page(500, b"next"))).unwrap(), b"next");
        let control = valued(DIRSYNC, vec![integer(1), integer(0), octets(b"c")]);
        assert_eq!(next_changes(&value(control)).unwrap(), (true, b"c".to_vec()));
        // As OpenLDAP sends it for an account that is locked, and one whose password was reset.
        assert_eq!(policy_error(&[0x30, 3, 0x81, 1, 1]), Some(1));
        assert_eq!(policy_error(&[0x30, 3, 0x81, 1, 2]), Some(2));
        assert_eq!(policy_error(&[0x30, 0]), None);
    }

    #[test]
    fn what_makes_no_sense_is_nothing() {
        for bytes in [&[][..], &[0x30], &[0x30, 5, 1], &[4, 1, 1], &[0x30, 3, 2, 1, 9]] {
            assert_eq!(next_page(bytes), None);
            assert_eq!(next_changes(bytes), None);
            assert_eq!(sync_state(bytes), None);
            assert_eq!(policy_error(bytes), None);
        }
    }
}
