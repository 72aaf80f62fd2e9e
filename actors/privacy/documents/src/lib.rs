//! Reads markup, contacts, calendars, mail, HL7, X12 and TOON as records with keys. `aesp-records` calls it beside its other readers.
//!
//! The public modules read the output of one program, or one kind of text, each.

pub mod blame;
mod cards;
pub mod escaped;
mod hl7;
mod lines;
mod mail;
mod markup;
pub mod multipart;
pub mod passwd;
pub mod php;
pub mod redis;
pub mod snapshot;
mod toon;
mod writer;
mod x12;

use std::ops::Range;

use aesp_record_model::{Input, Records};
use memchr::memchr3;

pub use self::cards::{is_card_property, keys_of_card_property};
use self::writer::Writer;

/// Adds the records that it finds. Returns the ranges that it has read, in order.
///
/// Each reader sees the whole part, because the formats nest: a card in an element, a mailbox in a card's note.
pub fn read<'t>(input: Input<'t, '_>, records: &mut Records<'t>) -> Vec<Range<usize>> {
    let part = &input.text.as_bytes()[input.start..];
    let mut writer = Writer::new(input, records);
    let range = input.start..input.text.len();
    x12::read(&mut writer, range.clone());
    if memchr3(b'<', b':', b'|', part).is_none() && memchr3(b';', b'^', b'\\', part).is_none() {
        return Vec::new();
    }
    toon::read(&mut writer, range.clone());
    markup::read(&mut writer, range.clone());
    cards::read(&mut writer, range.clone());
    mail::read(&mut writer, range.clone());
    hl7::read(&mut writer, range);
    writer.finish()
}
