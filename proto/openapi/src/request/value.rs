//! Reads an argument one level at a time, and turns it into text.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::value::RawValue;

use crate::{
    BodyFormat, Style,
    json::{self, Member},
    read::MediaType,
};

/// All but RFC 3986's unreserved characters.
pub(super) const ALL_RESERVED: &AsciiSet =
    &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// The top level of a value. Items and members that are `null` are left out, as in RFC 6570 §2.3.
pub(super) enum Value<'a> {
    /// A string's content, a number or Boolean as written, or the empty text for `null`.
    Scalar(String),
    Array(Vec<&'a RawValue>),
    Object(Vec<Member<'a>>),
}

impl<'a> Value<'a> {
    pub(super) fn read(value: &'a RawValue) -> Result<Self, String> {
        let text = value.get();
        let read = match text.bytes().next() {
            Some(b'"') => serde_json::from_str(text).ok().map(Self::Scalar),
            Some(b'[') => serde_json::from_str::<Vec<&RawValue>>(text).ok().map(|mut items| {
                items.retain(|item| !is_null(item));
                Self::Array(items)
            }),
            Some(b'{') => json::members(text).map(|mut members| {
                members.retain(|member| !is_null(member.value));
                Self::Object(members)
            }),
            _ if is_null(value) => Some(Self::Scalar(String::new())),
            _ => Some(Self::Scalar(text.to_owned())),
        };
        read.ok_or_else(|| "has an unpaired surrogate, which is no text".to_owned())
    }

    /// Returns the scalar, the items, or each member's name and value.
    pub(super) fn flattened(&self) -> Result<Vec<String>, String> {
        match self {
            Self::Scalar(text) => Ok(vec![text.clone()]),
            Self::Array(items) => items.iter().map(|item| scalar(item)).collect(),
            Self::Object(members) => {
                members.iter().flat_map(|member| [Ok(member.name.clone()), scalar(member.value)]).collect()
            }
        }
    }
}

fn scalar(value: &RawValue) -> Result<String, String> {
    match Value::read(value)? {
        Value::Scalar(text) => Ok(text),
        _ => Err("has an array or object inside it, which the API's style for it can't write".to_owned()),
    }
}

pub(super) fn is_null(value: &RawValue) -> bool {
    value.get() == "null"
}

/// Returns whether a schema, or one that it combines or refers to, has the type `integer`, as an optional integer does.
pub(super) fn names_integer(schema: &serde_json::Value, root: &serde_json::Value, depth: usize) -> bool {
    const MAX_DEPTH: usize = 3;
    const MAX_COMBINED: usize = 8;
    let listed = |keyword: &str| schema[keyword].as_array().into_iter().flatten().take(MAX_COMBINED);
    if schema["type"] == "integer" || listed("type").any(|name| name == "integer") {
        return true;
    }
    let target = schema["$ref"].as_str().and_then(|reference| root.pointer(reference.strip_prefix('#')?));
    let mut inner = listed("anyOf").chain(listed("allOf")).chain(target);
    depth < MAX_DEPTH && inner.any(|one| names_integer(one, root, depth + 1))
}

/// Turns `7.0` into `7`. Some clients hold every number as a float, and JSON Schema takes that for an integer.
pub(super) fn without_zero_fraction(value: &RawValue) -> &RawValue {
    match value.get().split_once('.') {
        Some((whole, fraction)) if fraction.bytes().all(|digit| digit == b'0') => {
            serde_json::from_str(whole).unwrap_or(value)
        }
        _ => value,
    }
}

/// Returns a scalar's text, or the JSON of an array or object.
pub(super) fn text(value: &RawValue) -> Result<String, String> {
    if is_container(value) { Ok(json::compact(value.get())) } else { scalar(value) }
}

pub(super) fn is_container(value: &RawValue) -> bool {
    value.get().starts_with(['[', '{'])
}

pub(super) fn is_json(media_type: &str) -> bool {
    MediaType::parse(media_type).is_some_and(|parsed| parsed.format() == BodyFormat::Json)
}

/// Returns a value as a document of a media type.
pub(super) fn content(media_type: &str, value: &RawValue) -> Result<String, String> {
    if is_json(media_type) { Ok(json::compact(value.get())) } else { text(value) }
}

pub(super) fn encoded(text: &str, set: &'static AsciiSet) -> String {
    utf8_percent_encode(text, set).to_string()
}

/// What separates the items of a list.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Delimiter {
    pub(super) plain: &'static str,
    pub(super) in_url: &'static str,
}

impl Delimiter {
    pub(super) const COMMA: Self = Self { plain: ",", in_url: "," };

    pub(super) fn of(style: Style) -> Self {
        match style {
            Style::SpaceDelimited => Self { plain: " ", in_url: "%20" },
            Style::TabDelimited => Self { plain: "\t", in_url: "%09" },
            Style::PipeDelimited => Self { plain: "|", in_url: "%7C" },
            Style::Simple | Style::Label | Style::Matrix | Style::Form | Style::DeepObject => Self::COMMA,
        }
    }

    /// Joins items where nothing is percent-encoded.
    pub(super) fn join(self, items: &[String]) -> Result<String, String> {
        self.check(items)?;
        Ok(items.join(self.plain))
    }

    /// Joins and percent-encodes items. Only the comma has one spelling between items and another inside them.
    pub(super) fn join_encoded(self, items: &[String], set: &'static AsciiSet) -> Result<String, String> {
        if self != Self::COMMA {
            self.check(items)?;
        }
        let items: Vec<_> = items.iter().map(|item| encoded(item, set).replace(',', "%2C")).collect();
        Ok(items.join(self.in_url))
    }

    fn check(self, items: &[String]) -> Result<(), String> {
        if items.iter().any(|item| item.contains(self.plain)) {
            return Err(format!(
                "has an item with {:?} in it, which the API would read as two items",
                self.plain
            ));
        }
        Ok(())
    }
}
