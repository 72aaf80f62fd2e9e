//! Wire format of LDAP binds, searches and their responses.
//!
//! Source: RFC 4511 §4.

use ldap3::{
    LdapResult,
    asn1::{StructureTag, TagClass, Types},
    controls::{Control, RawControl},
};

use crate::{
    ber::parts,
    connection::{Filter, Search},
    encoder::{BOOLEAN, ENUMERATED, Encoder, INTEGER, OCTETS, SEQUENCE},
};

const VERSION: u32 = 3;
const BIND: u8 = 0x60;
const SEARCH: u8 = 0x63;
const SIMPLE: u8 = 0x80;
const SASL: u8 = 0xa3;
const CONTROLS: u8 = 0xa0;

const BIND_DONE: u64 = 1;
const ENTRY: u64 = 4;
const SEARCH_DONE: u64 = 5;
const REFERENCE: u64 = 19;
const INTERMEDIATE: u64 = 25;

/// What a server is asked. Not `Debug`: it may have a password.
pub(crate) struct Request {
    /// The operation and its controls.
    body: Vec<u8>,
    /// The kind of answer that ends it.
    pub(crate) done: u64,
}

impl Request {
    pub(crate) fn simple_bind(name: &str, password: &str, controls: &[RawControl]) -> Self {
        Self::bind(name, controls, |out| out.value(SIMPLE, password.as_bytes()))
    }

    /// Asks to be whom the connection's certificate names.
    pub(crate) fn external_bind() -> Self {
        Self::bind("", &[], |out| {
            out.within(SASL, |out| {
                out.text("EXTERNAL");
                out.text("");
            });
        })
    }

    fn bind(name: &str, controls: &[RawControl], proof: impl FnOnce(&mut Encoder)) -> Self {
        let mut out = Encoder::new();
        out.within(BIND, |out| {
            out.number(INTEGER, VERSION);
            out.text(name);
            proof(out);
        });
        Self::with_controls(out, controls, BIND_DONE)
    }

    /// Returns nothing if the filter can't be read.
    pub(crate) fn search(search: &Search<'_>) -> Option<Self> {
        let no_aliases = 0;
        let no_time_limit = 0;
        let with_values = [0];
        let mut out = Encoder::new();
        out.within(SEARCH, |out| {
            out.text(search.base);
            out.number(ENUMERATED, search.scope as u32);
            out.number(ENUMERATED, no_aliases);
            out.number(INTEGER, search.most.unsigned_abs());
            out.number(INTEGER, no_time_limit);
            out.value(BOOLEAN, &with_values);
            match search.filter {
                Filter::Text(text) => out.filter(text)?,
                Filter::Encoded(bytes) => out.encoded(bytes),
            }
            out.within(SEQUENCE, |out| search.attributes.iter().for_each(|name| out.text(name)));
            Some(())
        })?;
        Some(Self::with_controls(out, &search.controls, SEARCH_DONE))
    }

    fn with_controls(mut out: Encoder, controls: &[RawControl], done: u64) -> Self {
        if !controls.is_empty() {
            out.within(CONTROLS, |out| controls.iter().for_each(|control| write_control(out, control)));
        }
        Self { body: out.finish(), done }
    }

    pub(crate) fn encode(self, id: u32) -> Vec<u8> {
        let mut out = Encoder::new();
        out.within(SEQUENCE, |out| {
            out.number(INTEGER, id);
            out.encoded(&self.body);
        });
        out.finish()
    }
}

fn write_control(out: &mut Encoder, control: &RawControl) {
    out.within(SEQUENCE, |out| {
        out.text(&control.ctype);
        if control.crit {
            out.value(BOOLEAN, &[0xff]);
        }
        if let Some(value) = &control.val {
            out.value(OCTETS, value);
        }
    });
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
    let matched = text(parts.next()?)?;
    let text = text(parts.next()?)?;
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
