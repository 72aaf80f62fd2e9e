//! Passes JSON through verbatim, because `serde_json::Value` would round long numbers.

use std::fmt;

use serde::{
    Deserialize, Deserializer, Serialize, Serializer,
    de::{MapAccess, Visitor},
};
use serde_json::value::{RawValue, to_raw_value};

/// A JSON object whose members keep their order and their text.
#[derive(Clone, Debug, Default)]
pub(crate) struct Object(Vec<(String, Box<RawValue>)>);

impl Object {
    /// Reads an object; nothing for any other text.
    pub(crate) fn parse(json: &str) -> Option<Self> {
        serde_json::from_str(json).ok()
    }

    /// Returns a member; `null` counts as absent.
    pub(crate) fn get(&self, name: &str) -> Option<&RawValue> {
        let found = self.0.iter().rev().find(|(known, _)| known == name);
        found.map(|(_, value)| &**value).filter(|value| value.get() != "null")
    }

    /// Returns a member, if it is a `T`.
    pub(crate) fn read<'a, T: Deserialize<'a>>(&'a self, name: &str) -> Option<T> {
        serde_json::from_str(self.get(name)?.get()).ok()
    }

    /// Replaces a member in its place, or appends it.
    pub(crate) fn set(&mut self, name: &str, value: impl Serialize) {
        match self.0.iter_mut().rev().find(|(known, _)| known == name) {
            Some((_, old)) => *old = raw(&value),
            None => self.0.push((name.to_owned(), raw(&value))),
        }
    }

    /// As [`set`](Self::set), if there is a value.
    pub(crate) fn set_some(&mut self, name: &str, value: Option<impl Serialize>) {
        if let Some(value) = value {
            self.set(name, value);
        }
    }

    /// As [`set`](Self::set), for chaining.
    pub(crate) fn with(mut self, name: &str, value: impl Serialize) -> Self {
        self.set(name, value);
        self
    }

    pub(crate) fn remove(&mut self, name: &str) {
        self.retain(|known| known != name);
    }

    pub(crate) fn retain(&mut self, keep: impl Fn(&str) -> bool) {
        self.0.retain(|(name, _)| keep(name));
    }

    /// Drops the members that are `null`, which strict clients refuse where a member is optional.
    pub(crate) fn without_nulls(mut self) -> Self {
        self.0.retain(|(_, value)| value.get() != "null");
        self
    }

    /// Changes a member, if it is an object.
    pub(crate) fn edit(&mut self, name: &str, change: impl FnOnce(&mut Self)) {
        if let Some(mut inner) = self.read::<Self>(name) {
            change(&mut inner);
            self.set(name, inner);
        }
    }

    /// Returns the names of the members.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|(name, _)| name.as_str())
    }
}

impl Serialize for Object {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(name, value)| (name, value)))
    }
}

impl<'de> Deserialize<'de> for Object {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Members)
    }
}

struct Members;

impl<'de> Visitor<'de> for Members {
    type Value = Object;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Object, A::Error> {
        let mut members = Vec::new();
        while let Some(member) = map.next_entry()? {
            members.push(member);
        }
        Ok(Object(members))
    }
}

/// Writes a value as JSON.
pub(crate) fn raw(value: &impl Serialize) -> Box<RawValue> {
    to_raw_value(value).expect("names are texts")
}

pub(crate) fn is_number(value: &RawValue) -> bool {
    value.get().starts_with(|first: char| first == '-' || first.is_ascii_digit())
}

/// Reads an optional member that is `null` as one that is absent.
pub(crate) fn or_default<'de, D, T>(deserializer: D) -> Result<T, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de> + Default,
{
    Option::deserialize(deserializer).map(Option::unwrap_or_default)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::upstream::well_formed;

    #[test]
    fn members_keep_their_order_and_digits() {
        let mut object =
            Object::parse(r#"{"z":100000000000000000001,"a":{"n":1.50,"m":0},"gone":null}"#).unwrap();
        object.edit("a", |inner| inner.remove("m"));
        let written = raw(&object.without_nulls().with("new", true));
        assert_eq!(written.get(), r#"{"z":100000000000000000001,"a":{"n":1.50},"new":true}"#);
    }

    #[test]
    fn only_ill_formed_unicode_is_replaced() {
        for (given, expected) in [
            (&br#""\ud83d\ude00 \u00e9 \\ud800""#[..], r#""\ud83d\ude00 \u00e9 \\ud800""#),
            (br#""\ud83d""#, r#""\ufffd""#),
            (br#""\uDE00\uD83D\ud83d\ude00""#, r#""\ufffd\ufffd\ud83d\ude00""#),
            (b"\"a\xff\\\"\"", "\"a\u{fffd}\\\"\""),
        ] {
            assert_eq!(well_formed(given), expected);
        }
    }

    proptest! {
        #[test]
        fn escapes_read_as_lossy_utf16(units in proptest::collection::vec(0xD7FEu16..0xE002, 0..8)) {
            let escaped: String = units.iter().map(|unit| format!("\\u{unit:04x}")).collect();
            let read: String = serde_json::from_str(&well_formed(format!("\"{escaped}\"").as_bytes())).unwrap();
            prop_assert_eq!(read, String::from_utf16_lossy(&units));
        }
    }
}
