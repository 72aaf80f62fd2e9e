//! Encodes LDAP requests into a single buffer. ldap3 builds two trees for each request, and a buffer for every branch.
//!
//! Source: X.690 §8, RFC 4511 §5.1.

use bytes::BytesMut;
use ldap3::{
    asn1::{ASNTag, write},
    parse_filter,
};

pub(crate) const BOOLEAN: u8 = 0x01;
pub(crate) const INTEGER: u8 = 0x02;
pub(crate) const OCTETS: u8 = 0x04;
pub(crate) const ENUMERATED: u8 = 0x0a;
pub(crate) const SEQUENCE: u8 = 0x30;

/// Source: RFC 4511 §4.5.1.
pub(crate) const AND: u8 = 0xa0;
pub(crate) const OR: u8 = 0xa1;
pub(crate) const NOT: u8 = 0xa2;
pub(crate) const PRESENT: u8 = 0x87;
const EQUALS: u8 = 0xa3;

pub(crate) struct Encoder(Vec<u8>);

impl Encoder {
    pub(crate) fn new() -> Self {
        Self(Vec::with_capacity(1_024))
    }

    /// Writes an element around whatever `content` writes.
    pub(crate) fn within<T>(&mut self, tag: u8, content: impl FnOnce(&mut Self) -> T) -> T {
        self.0.extend_from_slice(&[tag, 0]);
        let start = self.0.len();
        let written = content(self);
        self.close(start);
        written
    }

    /// Puts the length before the content that begins at `start`.
    fn close(&mut self, start: usize) {
        let length = self.0.len() - start;
        if length < 0x80 {
            self.0[start - 1] = length as u8;
            return;
        }
        let digits = length.to_be_bytes();
        let digits = &digits[length.leading_zeros() as usize / 8..];
        self.0[start - 1] = 0x80 | digits.len() as u8;
        self.0.extend_from_slice(digits);
        self.0[start..].rotate_right(digits.len());
    }

    pub(crate) fn encoded(&mut self, bytes: &[u8]) {
        self.0.extend_from_slice(bytes);
    }

    pub(crate) fn value(&mut self, tag: u8, value: &[u8]) {
        self.within(tag, |out| out.encoded(value));
    }

    pub(crate) fn text(&mut self, text: &str) {
        self.value(OCTETS, text.as_bytes());
    }

    pub(crate) fn number(&mut self, tag: u8, number: u32) {
        let number = u64::from(number);
        // One zero stays, as the sign.
        let spare = (number.leading_zeros() as usize - 1) / 8;
        self.value(tag, &number.to_be_bytes()[spare..]);
    }

    /// Writes the filter `(attribute=value)`. The value travels behind its length, so nothing in it needs an escape.
    pub(crate) fn equals(&mut self, attribute: &str, value: &str) {
        self.within(EQUALS, |out| {
            out.text(attribute);
            out.text(value);
        });
    }

    /// Writes a filter; returns nothing if it can't be read.
    pub(crate) fn filter(&mut self, text: &str) -> Option<()> {
        let mut bytes = BytesMut::new();
        write::encode_into(&mut bytes, parse_filter(text).ok()?.into_structure()).ok()?;
        self.encoded(&bytes);
        Some(())
    }

    pub(crate) fn finish(self) -> Vec<u8> {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lengths_and_numbers_hold_where_they_get_another_digit() {
        for (length, head) in [(127, vec![4, 127]), (128, vec![4, 0x81, 128]), (256, vec![4, 0x82, 1, 0])] {
            let mut out = Encoder::new();
            out.text(&"x".repeat(length));
            assert_eq!(out.finish(), [head, vec![b'x'; length]].concat());
        }
        let mut out = Encoder::new();
        for number in [0, 127, 128, 32_768] {
            out.number(INTEGER, number);
        }
        assert_eq!(out.finish(), [2_u8, 1, 0, 2, 1, 127, 2, 2, 0, 128, 2, 3, 0, 128, 0]);
    }
}
