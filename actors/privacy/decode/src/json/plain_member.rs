//! Reads a member that is well-formed, and has no escapes and no container but an empty one. Most members are such.

use super::{
    Scalar,
    scalars::{number_length, plain_length, space_length},
};

pub(super) struct PlainMember<'a> {
    pub(super) name: &'a str,
    pub(super) value: Scalar<'a>,
    /// What follows its value.
    pub(super) rest: &'a str,
}

impl<'a> PlainMember<'a> {
    #[inline(always)]
    pub(super) fn at_start_of(text: &'a str) -> Option<Self> {
        let (name, rest) = string(without_space(text))?;
        let rest = without_space(after(rest, b"\":")?);
        let (value, rest) = match rest.as_bytes().first()? {
            b'"' => {
                let (text, rest) = string(rest)?;
                (Scalar::String(text), after(rest, b"\"")?)
            }
            b'n' => (Scalar::Null, after(rest, b"null")?),
            b'[' => (Scalar::Null, after(rest, b"[]")?),
            b'{' => (Scalar::Null, after(rest, b"{}")?),
            b't' => (Scalar::Boolean, after(rest, b"true")?),
            b'f' => (Scalar::Boolean, after(rest, b"false")?),
            _ => (Scalar::Number, rest.get(number_length(rest.as_bytes())?..)?),
        };
        Some(Self { name, value, rest })
    }

    /// Returns where the next member begins, if there is one.
    #[inline(always)]
    pub(super) fn after_comma(&self) -> Option<&'a str> {
        after(without_space(self.rest), b",")
    }
}

#[inline(always)]
fn without_space(text: &str) -> &str {
    match text.as_bytes().first() {
        Some(..=b' ') => &text[space_length(text.as_bytes())..],
        _ => text,
    }
}

/// As `strip_prefix`, which isn't inlined.
#[inline(always)]
fn after<'a, const BYTES: usize>(text: &'a str, prefix: &[u8; BYTES]) -> Option<&'a str> {
    if text.as_bytes().first_chunk() == Some(prefix) { text.get(BYTES..) } else { None }
}

/// Splits a string that begins a text where it ends, or has its first escape.
#[inline(always)]
fn string(text: &str) -> Option<(&str, &str)> {
    let content = after(text, b"\"")?;
    content.split_at_checked(plain_length(content.as_bytes()))
}
