//! Binds, searches and their answers as they travel.
//!
//! Source: RFC 4511 §4.

use bytes::BytesMut;
use ldap3::{
    LdapResult,
    asn1::{ASNTag, Boolean, Enumerated, PL, Sequence, StructureTag, Tag, TagClass, Types, write},
    controls::{Control, RawControl},
    parse_filter,
};

use crate::{
    ber::{integer, octets, parts},
    connection::Search,
};

const VERSION: i64 = 3;
const BIND: u64 = 0;
const BIND_DONE: u64 = 1;
const SEARCH: u64 = 3;
const ENTRY: u64 = 4;
const SEARCH_DONE: u64 = 5;
const REFERENCE: u64 = 19;
const INTERMEDIATE: u64 = 25;

/// What a server is asked. Not `Debug`: it may have a password.
pub(crate) struct Request {
    operation: Tag,
    controls: Vec<RawControl>,
    /// The kind of answer that ends it.
    pub(crate) done: u64,
}

impl Request {
    pub(crate) fn simple_bind(name: &str, password: &str, controls: Vec<RawControl>) -> Self {
        let payload = PL::P(password.as_bytes().to_vec());
        Self::bind(
            name,
            Tag::StructureTag(StructureTag { class: TagClass::Context, id: 0, payload }),
            controls,
        )
    }

    /// Asks to be whom the connection's certificate names.
    pub(crate) fn external_bind() -> Self {
        Self::bind("", tagged(TagClass::Context, 3, vec![octets(b"EXTERNAL"), octets(b"")]), Vec::new())
    }

    fn bind(name: &str, proof: Tag, controls: Vec<RawControl>) -> Self {
        let inner = vec![integer(VERSION), octets(name.as_bytes()), proof];
        Self { operation: tagged(TagClass::Application, BIND, inner), controls, done: BIND_DONE }
    }

    /// Returns nothing if the filter can't be read.
    pub(crate) fn search(search: &Search<'_>) -> Option<Self> {
        let choice = |inner| Tag::Enumerated(Enumerated { inner, ..Default::default() });
        let (no_aliases, no_time_limit, names_only) = (choice(0), integer(0), boolean(false));
        let inner = vec![
            octets(search.base.as_bytes()),
            choice(search.scope as i64),
            no_aliases,
            integer(search.most.into()),
            no_time_limit,
            names_only,
            parse_filter(search.filter).ok()?,
            sequence(search.attributes.iter().map(|name| octets(name.as_bytes())).collect()),
        ];
        let operation = tagged(TagClass::Application, SEARCH, inner);
        Some(Self { operation, controls: search.controls.clone(), done: SEARCH_DONE })
    }

    pub(crate) fn encode(self, id: u32) -> BytesMut {
        let mut inner = vec![integer(id.into()), self.operation];
        if !self.controls.is_empty() {
            let controls = self.controls.iter().map(|control| {
                let mut inner = vec![octets(control.ctype.as_bytes())];
                inner.extend(control.crit.then(|| boolean(true)));
                inner.extend(control.val.as_deref().map(octets));
                sequence(inner)
            });
            inner.push(tagged(TagClass::Context, 0, controls.collect()));
        }
        let mut bytes = BytesMut::new();
        write::encode_into(&mut bytes, sequence(inner).into_structure())
            .expect("memory takes what is written");
        bytes
    }
}

fn tagged(class: TagClass, id: u64, inner: Vec<Tag>) -> Tag {
    Tag::Sequence(Sequence { id, class, inner })
}

fn sequence(inner: Vec<Tag>) -> Tag {
    tagged(TagClass::Universal, Types::Sequence as u64, inner)
}

fn boolean(inner: bool) -> Tag {
    Tag::Boolean(Boolean { inner, ..Default::default() })
}

/// One message of a server's answer.
pub(crate) enum Answer {
    Entry(StructureTag),
    /// A reference to another server, or a word in between.
    Aside,
    /// The last one, with its kind.
    Done(u64, LdapResult),
}

impl Answer {
    /// Reads a message, and the id of the request that it answers; nothing if it is none.
    pub(crate) fn read(message: &[u8]) -> Option<(u32, Self)> {
        let mut parts = parts(message)?.into_iter();
        let id = number(parts.next()?, Types::Integer)?;
        let operation = parts.next()?.match_class(TagClass::Application)?;
        let answer = match operation.id {
            ENTRY => Self::Entry(operation),
            REFERENCE | INTERMEDIATE => Self::Aside,
            kind => Self::Done(kind, result(operation, parts.next())?),
        };
        Some((id, answer))
    }
}

fn result(operation: StructureTag, controls: Option<StructureTag>) -> Option<LdapResult> {
    let mut parts = operation.expect_constructed()?.into_iter();
    let rc = number(parts.next()?, Types::Enumerated)?;
    let (matched, text) = (text(parts.next()?)?, text(parts.next()?)?);
    // One that can't be read is not left out: it may say that the password is good for nothing but its change.
    let controls = controls.map_or(Some(Vec::new()), StructureTag::expect_constructed)?;
    let ctrls = controls.into_iter().map(control).collect::<Option<_>>()?;
    Some(LdapResult { rc, matched, text, refs: Vec::new(), ctrls })
}

fn control(tag: StructureTag) -> Option<Control> {
    let mut parts = tag.expect_constructed()?.into_iter();
    let ctype = text(parts.next()?)?;
    let val = match parts.find(|part| part.id != Types::Boolean as u64) {
        Some(value) => Some(value.expect_primitive()?),
        None => None,
    };
    Some(Control(None, RawControl { ctype, crit: false, val }))
}

/// Neither no digits nor too many come out as zero, which is success.
fn number(tag: StructureTag, kind: Types) -> Option<u32> {
    let digits = tag.match_class(TagClass::Universal)?.match_id(kind as u64)?.expect_primitive()?;
    (1..=4)
        .contains(&digits.len())
        .then(|| digits.iter().fold(0_u32, |sum, digit| (sum << 8) | u32::from(*digit)))
}

fn text(tag: StructureTag) -> Option<String> {
    Some(String::from_utf8_lossy(&tag.expect_primitive()?).into_owned())
}
