//! Contacts (vCard 2.1 to 4) and the people of calendars (iCalendar).
//!
//! Sources: RFC 6350, RFC 5545.

mod property;

use std::ops::Range;

use aesp_record_model::Container;
use memchr::memchr2;

use self::property::Property;
use crate::{lines::lines, writer::Writer};

/// The keys of the components of `N`.
const NAME: [Option<&str>; 3] = [Some("last_name"), Some("first_name"), Some("middle_name")];
/// The keys of the components of `ADR`: box, flat, street, city, region and postal code.
const ADDRESS: [Option<&str>; 6] =
    [Some("street"), Some("street"), Some("street"), Some("city"), None, Some("postal_code")];

/// What a property says.
#[derive(Clone, Copy)]
enum Meaning {
    Begin,
    End,
    /// One value with this key.
    Whole(&'static str),
    /// Components between semicolons.
    Components(&'static [Option<&'static str>]),
    /// A name, and after a comma a firm or a number.
    Contact,
    /// Somebody who takes part in an event.
    Participant,
}

const PROPERTIES: [(&str, Meaning); 31] = [
    ("BEGIN", Meaning::Begin),
    ("END", Meaning::End),
    ("N", Meaning::Components(&NAME)),
    ("ADR", Meaning::Components(&ADDRESS)),
    ("FN", Meaning::Whole("full_name")),
    ("NICKNAME", Meaning::Whole("preferred_name")),
    ("BDAY", Meaning::Whole("date_of_birth")),
    ("TEL", Meaning::Whole("phone")),
    ("EMAIL", Meaning::Whole("email")),
    ("LABEL", Meaning::Whole("street")),
    // Under this key a street counts, and a room doesn't.
    ("LOCATION", Meaning::Whole("delivery")),
    ("BIRTHPLACE", Meaning::Whole("city")),
    ("SORT-STRING", Meaning::Whole("last_name")),
    ("X-MAIDENNAME", Meaning::Whole("maiden_name")),
    ("X-PHONETIC-FIRST-NAME", Meaning::Whole("first_name")),
    ("X-PHONETIC-LAST-NAME", Meaning::Whole("last_name")),
    // It may also be a URI.
    ("RELATED", Meaning::Whole("spouse")),
    ("X-ABRELATEDNAMES", Meaning::Whole("spouse_full_name")),
    ("X-SPOUSE", Meaning::Whole("spouse_full_name")),
    ("X-MS-SPOUSE", Meaning::Whole("spouse_full_name")),
    ("X-EVOLUTION-SPOUSE", Meaning::Whole("spouse_full_name")),
    ("X-KADDRESSBOOK-X-SPOUSESNAME", Meaning::Whole("spouse_full_name")),
    ("X-ASSISTANT", Meaning::Whole("assistant_full_name")),
    ("X-MS-ASSISTANT", Meaning::Whole("assistant_full_name")),
    ("X-EVOLUTION-ASSISTANT", Meaning::Whole("assistant_full_name")),
    ("X-MS-CHILD", Meaning::Whole("child_full_name")),
    ("X-MS-TEL", Meaning::Whole("phone")),
    ("CONTACT", Meaning::Contact),
    ("ATTENDEE", Meaning::Participant),
    ("ORGANIZER", Meaning::Participant),
    ("X-MS-OLK-SENDER", Meaning::Participant),
];

/// Returns whether a line is a property of a card or a calendar. Its semicolons part no cells.
#[must_use]
pub fn is_card_property(line: &str) -> bool {
    let is_known = |name| PROPERTIES.iter().any(|(known, _)| *known == name);
    let is_no_label = |(head, value): (&str, &str)| {
        head.contains('=') || !(head.contains([',', ' ']) || value.starts_with(' '))
    };
    property::name(line).is_some_and(is_known) && line.split_once(':').is_some_and(is_no_label)
}

/// Returns the key of a property's value, or one for each of its components.
#[must_use]
pub fn keys_of_card_property(name: &str) -> Vec<Option<&'static str>> {
    match PROPERTIES.iter().find(|(known, _)| known.eq_ignore_ascii_case(name)) {
        Some((_, Meaning::Whole(key))) => vec![Some(key)],
        Some((_, Meaning::Components(keys))) => keys.to_vec(),
        _ => Vec::new(),
    }
}

pub(super) fn read(writer: &mut Writer<'_, '_>, range: Range<usize>) {
    let text = writer.text;
    if memchr2(b':', b';', &text.as_bytes()[range.clone()]).is_none() {
        return;
    }
    let mut cards = Cards { writer, is_inside: false, record_end: None };
    let mut lines = lines(text, range).peekable();
    while let Some(line) = lines.next() {
        let Some(name) = property::name(&text[line.content.clone()]) else { continue };
        let known = PROPERTIES.iter().find(|(known, _)| known.eq_ignore_ascii_case(name));
        let Some((standard_name, meaning)) = known else { continue };
        // Outside a card, only the standard's spelling tells a property from a label.
        if cards.is_inside || name == *standard_name || matches!(meaning, Meaning::Begin) {
            cards.add(&Property::unfold(text, &line, &mut lines), *meaning);
        }
    }
    cards.close();
}

struct Cards<'a, 't, 'r> {
    writer: &'a mut Writer<'t, 'r>,
    /// Whether a card has begun. A part of a file has properties without one.
    is_inside: bool,
    /// Where the last property of the open record ends.
    record_end: Option<usize>,
}

impl Cards<'_, '_, '_> {
    fn add(&mut self, property: &Property, meaning: Meaning) {
        let span = property.span.clone();
        match meaning {
            Meaning::Begin | Meaning::End
                if !property.text(property.value()).eq_ignore_ascii_case("VCARD") =>
            {
                return;
            }
            Meaning::Begin => {
                self.close();
                self.is_inside = true;
                self.extend_record(span.clone());
            }
            Meaning::End => {
                self.extend_record(span.clone());
                self.close();
                self.is_inside = false;
            }
            _ if !self.is_inside && !is_distinct(property, meaning) => return,
            Meaning::Whole(key) => {
                self.extend_record(span.clone());
                self.write(property, key, without_scheme(property, property.value()));
            }
            Meaning::Components(keys) => {
                self.extend_record(span.clone());
                self.components(property, keys);
            }
            Meaning::Contact => return self.contact(property),
            Meaning::Participant => self.participant(property),
        }
        if self.is_inside || !matches!(meaning, Meaning::Whole(_)) {
            self.writer.mark_read(span);
        }
    }

    fn extend_record(&mut self, span: Range<usize>) {
        if self.record_end.replace(span.end).is_none() {
            self.writer.open(None, Container::Record, span.start);
        }
    }

    fn close(&mut self) {
        if let Some(end) = self.record_end.take() {
            self.writer.close(end);
        }
    }

    fn write(&mut self, property: &Property, key: &'static str, part: Range<usize>) {
        if let Some(span) = property.source(part) {
            let escapes = property.escapes(&self.writer.text[span.clone()]);
            self.writer.field(key, span, escapes);
        }
    }

    fn components(&mut self, property: &Property, keys: &[Option<&'static str>]) {
        for (parameter, key) in [("LABEL", "street"), ("SORT-AS", "full_name")] {
            if let Some(part) = property.parameter(parameter) {
                self.write(property, key, part);
            }
        }
        for (key, part) in keys.iter().zip(property.components()) {
            if let Some(key) = key {
                self.write(property, key, part);
            }
        }
    }

    fn contact(&mut self, property: &Property) {
        let value = property.value();
        let name = property.text(value.clone()).split(['\\', ',', ';', '<', '(']).next().unwrap_or_default();
        self.close();
        self.writer.open(None, Container::Record, property.span.start);
        self.write(property, "contact", value.start..value.start + name.len());
        self.writer.close(property.span.end);
    }

    fn participant(&mut self, property: &Property) {
        self.close();
        self.writer.open(None, Container::Record, property.span.start);
        let user_type = property.parameter("CUTYPE").map(|part| property.text(part));
        let is_person = !user_type
            .is_some_and(|kind| aesp_record_model::words::is_among(&["room", "resource", "group"], kind));
        if let Some(name) = property.parameter("CN") {
            if property.text(name.clone()).contains('@') {
                self.write(property, "email", name);
            } else if is_person {
                self.write(property, "full_name", name);
            }
        }
        if let Some(address) = property.parameter("EMAIL") {
            self.write(property, "email", address);
        }
        let value = without_scheme(property, property.value());
        if property.text(value.clone()).contains('@') {
            self.write(property, "email", value);
        } else if property.text(property.value()).starts_with("tel:") {
            self.write(property, "phone", value);
        }
        self.writer.close(property.span.end);
    }
}

/// Returns whether a property is recognisable without its card. Coverage reports have lines such as `FN:12,main`.
fn is_distinct(property: &Property, meaning: Meaning) -> bool {
    let value = property.text(property.value());
    match meaning {
        Meaning::Components(_) => property.components().len() > 1 && !value.starts_with(' '),
        Meaning::Whole("full_name") => value.starts_with(|first: char| first.is_alphabetic() || first == '='),
        Meaning::Whole("street") => property.parameter("TYPE").is_some(),
        _ => !value.starts_with(' '),
    }
}

fn without_scheme(property: &Property, value: Range<usize>) -> Range<usize> {
    match property.text(value.clone()).split_once(':') {
        Some((scheme, _)) if scheme.eq_ignore_ascii_case("tel") || scheme.eq_ignore_ascii_case("mailto") => {
            value.start + scheme.len() + 1..value.end
        }
        _ => value,
    }
}
