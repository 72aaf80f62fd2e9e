//! Parses JSON or YAML into one kind of tree, within limits.

use std::{borrow::Cow, cell::Cell, fmt};

use serde::de::{
    self, DeserializeSeed, Deserializer, EnumAccess, MapAccess, SeqAccess, VariantAccess, Visitor,
};
use serde_json::{Map, Value, json};

use super::{
    flow_depth,
    text::{line, quoted},
};
use crate::MAX_DOCUMENT_BYTES;

/// The most values, with aliases written out.
const MAX_VALUES: usize = 2_000_000;
/// Aliases may add this much to eight times a document's length.
const ALIAS_BYTES: usize = 8 << 20;
/// What a value counts beside its text.
const VALUE_BYTES: usize = 8;
/// YAML is read whole before a value is counted, so its punctuation is counted first.
const MAX_YAML_PUNCTUATION: usize = 4_000_000;
/// Well above the 128 levels that the parsers take, because the bound may count brackets in text.
const MAX_FLOW_DEPTH: usize = 500;

/// Parses a document. The error continues the words "the document".
pub(crate) fn parse(bytes: &[u8]) -> Result<Value, String> {
    if bytes.len() > MAX_DOCUMENT_BYTES {
        return Err(format!("is longer than {} MiB", MAX_DOCUMENT_BYTES >> 20));
    }
    let text = decode(bytes)?;
    let text = text.trim_start_matches('\u{feff}');
    match text.trim_start().chars().next() {
        Some('<') => Err("is HTML or XML: give the JSON or YAML file that the page shows".to_owned()),
        // YAML may begin like JSON.
        Some('{') => json(text).or_else(|error| yaml(text).map_err(|_| error)),
        _ => yaml(text),
    }
}

fn decode(bytes: &[u8]) -> Result<Cow<'_, str>, String> {
    let unit: fn([u8; 2]) -> u16 = match bytes {
        [0xFF, 0xFE, ..] => u16::from_le_bytes,
        [0xFE, 0xFF, ..] => u16::from_be_bytes,
        _ => {
            let text = str::from_utf8(bytes).map(Cow::Borrowed);
            return text.map_err(|error| format!("is not UTF-8 at byte {}", error.valid_up_to()));
        }
    };
    let units = bytes.as_chunks().0.iter().copied().map(unit);
    let text: Result<String, _> = char::decode_utf16(units).collect();
    text.map(Cow::Owned).map_err(|error| format!("is not UTF-16: {error}"))
}

fn json(text: &str) -> Result<Value, String> {
    let room = Room::new(text);
    let mut reader = serde_json::Deserializer::from_str(text);
    let tree = Tree { room: &room, holds_paths: false, depth: 0 }.deserialize(&mut reader);
    let tree = tree.and_then(|tree| reader.end().map(|()| tree));
    tree.map_err(|error| format!("can't be read as JSON: {}", line(&error.to_string(), 500)))
}

fn yaml(text: &str) -> Result<Value, String> {
    if text.bytes().filter(|byte| b",:-?[{".contains(byte)).count() > MAX_YAML_PUNCTUATION {
        return Err("is too large for YAML: give it as JSON".to_owned());
    }
    if flow_depth::upper_bound(text) > MAX_FLOW_DEPTH {
        return Err(format!("has more than {MAX_FLOW_DEPTH} brackets that are open at once"));
    }
    let room = Room::new(text);
    let tree = Tree { room: &room, holds_paths: false, depth: 0 };
    let tree = tree.deserialize(yaml_serde::Deserializer::from_str(text));
    tree.map_err(|error| format!("can't be read as YAML: {}", line(&error.to_string(), 500)))
}

/// What the tree may still take.
struct Room {
    values: Cell<usize>,
    bytes: Cell<usize>,
}

impl Room {
    fn new(text: &str) -> Self {
        let bytes = (8 * text.len() + ALIAS_BYTES).min(2 * MAX_DOCUMENT_BYTES);
        Self { values: Cell::new(MAX_VALUES), bytes: Cell::new(bytes) }
    }

    fn take_value<E: de::Error>(&self) -> Result<(), E> {
        let left = self.values.get().checked_sub(1);
        self.values.set(left.ok_or_else(|| E::custom(format!("it has more than {MAX_VALUES} values")))?);
        self.take_bytes(VALUE_BYTES)
    }

    fn take_bytes<E: de::Error>(&self, bytes: usize) -> Result<(), E> {
        let left = self.bytes.get().checked_sub(bytes);
        self.bytes.set(left.ok_or_else(|| E::custom("its aliases repeat too much"))?);
        Ok(())
    }
}

/// Builds one value.
#[derive(Clone, Copy)]
struct Tree<'a> {
    room: &'a Room,
    /// Whether it is the document's `paths`.
    holds_paths: bool,
    depth: usize,
}

impl Tree<'_> {
    fn below(self, key: &str) -> Self {
        Self { room: self.room, holds_paths: self.depth == 0 && key == "paths", depth: self.depth + 1 }
    }
}

impl<'de> DeserializeSeed<'de> for Tree<'_> {
    type Value = Value;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Value, D::Error> {
        self.room.take_value::<D::Error>()?;
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Tree<'_> {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a value")
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_none<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_bool<E>(self, truth: bool) -> Result<Value, E> {
        Ok(truth.into())
    }

    fn visit_i64<E>(self, number: i64) -> Result<Value, E> {
        Ok(number.into())
    }

    fn visit_u64<E>(self, number: u64) -> Result<Value, E> {
        Ok(number.into())
    }

    /// An unquoted number this long is an identifier, whose digits must stay.
    fn visit_i128<E>(self, number: i128) -> Result<Value, E> {
        Ok(number.to_string().into())
    }

    fn visit_u128<E>(self, number: u128) -> Result<Value, E> {
        Ok(number.to_string().into())
    }

    /// YAML's `.inf` and `.nan` become null.
    fn visit_f64<E>(self, number: f64) -> Result<Value, E> {
        Ok(number.into())
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Value, E> {
        self.room.take_bytes::<E>(text.len())?;
        Ok(text.into())
    }

    /// A value with a tag of some tool, such as `!include`, stands for something outside the document.
    fn visit_enum<A: EnumAccess<'de>>(self, tagged: A) -> Result<Value, A::Error> {
        let (tag, value): (String, _) = tagged.variant()?;
        self.room.take_bytes::<A::Error>(tag.len())?;
        value.newtype_variant_seed(self.below(""))?;
        Ok(json!({ "$ref": format!("!{tag}") }))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut access: A) -> Result<Value, A::Error> {
        let mut items = Vec::new();
        while let Some(item) = access.next_element_seed(self.below(""))? {
            items.push(item);
        }
        Ok(items.into())
    }

    /// A repeated key has its last value, as in the tools that documents are written with. A repeated path would lose operations unseen.
    fn visit_map<A: MapAccess<'de>>(self, mut access: A) -> Result<Value, A::Error> {
        let mut members = Map::new();
        let mut merged = Vec::new();
        while let Some(key) = access.next_key::<String>()? {
            self.room.take_bytes::<A::Error>(key.len())?;
            if self.holds_paths && members.contains_key(&key) {
                return Err(de::Error::custom(format!("the path {} appears twice", quoted(&key))));
            }
            match access.next_value_seed(self.below(&key))? {
                Value::Array(all) if key == "<<" => merged.extend(all),
                one @ Value::Object(_) if key == "<<" => merged.push(one),
                value => {
                    members.insert(key, value);
                }
            }
        }
        // Source: <https://yaml.org/type/merge.html>. A mapping's own keys win, then those that are merged first.
        for mapping in merged {
            let Value::Object(mapping) = mapping else { continue };
            for (key, value) in mapping {
                members.entry(key).or_insert(value);
            }
        }
        Ok(members.into())
    }
}
