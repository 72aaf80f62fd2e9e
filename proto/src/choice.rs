//! The one parser of enumerated values. It ignores letter case, and takes `-` and `_` for the same.

use std::fmt;

use prost_reflect::{EnumDescriptor, EnumValueDescriptor};
use serde::de::{self, Deserializer, Visitor, value::StrDeserializer};

use crate::descriptors;

/// Returns whether `text` is a spelling of `name`.
#[must_use]
pub fn matches(text: &str, name: &str) -> bool {
    let fold = |byte: u8| if byte == b'-' { b'_' } else { byte.to_ascii_lowercase() };
    text.bytes().map(fold).eq(name.bytes().map(fold))
}

/// Returns the one of `names` that `text` spells.
#[must_use]
pub fn find<'a>(text: &str, names: &[&'a str]) -> Option<&'a str> {
    names.iter().copied().find(|name| matches(text, name))
}

/// Returns the value of a protobuf enum that `text` spells. A prefix that repeats the enum's name may be left out: `denied` is
/// `OUTCOME_DENIED`.
#[must_use]
pub fn value_of(names: &EnumDescriptor, text: &str) -> Option<EnumValueDescriptor> {
    let whole = names.values().find(|value| matches(text, value.name()));
    whole.or_else(|| names.values().find(|value| is_short_for(text, value.name(), names.name())))
}

/// Returns the value that `text` spells of the enum `aesp.v1.<enum_name>`, as [`value_of`] reads it.
#[must_use]
pub fn wire<E: TryFrom<i32>>(enum_name: &str, text: &str) -> Option<E> {
    let names = descriptors().get_enum_by_name(&format!("aesp.v1.{enum_name}"))?;
    E::try_from(value_of(&names, text)?.number()).ok()
}

fn is_short_for(text: &str, value_name: &str, enum_name: &str) -> bool {
    let enum_name = enum_name.to_ascii_uppercase();
    value_name.match_indices('_').any(|(at, _)| {
        matches(text, &value_name[at + 1..]) && enum_name.contains(&value_name[..at].replace('_', ""))
    })
}

/// Implements `Serialize` and `Deserialize` for an enum of unit variants, so that it is read in any letter case. The enum derives both
/// with `#[serde(remote = "Self")]`, which makes the derived code inherent functions.
#[macro_export]
macro_rules! any_case {
    ($name:ident) => {
        impl ::serde::Serialize for $name {
            fn serialize<S: ::serde::Serializer>(
                &self,
                writer: S,
            ) -> ::core::result::Result<S::Ok, S::Error> {
                $name::serialize(self, writer)
            }
        }

        impl<'de> ::serde::Deserialize<'de> for $name {
            fn deserialize<D: ::serde::Deserializer<'de>>(
                reader: D,
            ) -> ::core::result::Result<Self, D::Error> {
                $name::deserialize($crate::choice::AnyCase(reader))
            }
        }
    };
}

/// Reads the name of a unit variant in any letter case. [`any_case!`](crate::any_case) applies it.
#[derive(Debug)]
pub struct AnyCase<D>(pub D);

impl<'de, D: Deserializer<'de>> Deserializer<'de> for AnyCase<D> {
    type Error = D::Error;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, D::Error> {
        self.0.deserialize_any(visitor)
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _name: &'static str,
        variants: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, D::Error> {
        self.0.deserialize_str(VariantName { variants, visitor })
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 i128 u8 u16 u32 u64 u128 f32 f64 char str string bytes byte_buf option unit unit_struct
        newtype_struct seq tuple tuple_struct map struct identifier ignored_any
    }
}

struct VariantName<V> {
    variants: &'static [&'static str],
    visitor: V,
}

impl<'de, V: Visitor<'de>> Visitor<'de> for VariantName<V> {
    type Value = V::Value;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "one of {}", self.variants.join(", "))
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<V::Value, E> {
        let name = find(text, self.variants).unwrap_or(text);
        self.visitor.visit_enum(StrDeserializer::<E>::new(name))
    }
}

#[cfg(test)]
mod tests {
    use serde::{Deserialize, Serialize};

    use super::*;
    use crate::v1;

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    #[serde(remote = "Self", rename_all = "snake_case")]
    enum Mode {
        ReadOnly,
    }
    crate::any_case!(Mode);

    #[test]
    fn a_variant_is_read_in_any_case() {
        let read = |text| <Mode as Deserialize>::deserialize(StrDeserializer::<de::value::Error>::new(text));
        assert_eq!(read("READ-only"), Ok(Mode::ReadOnly));
        assert!(read("readonly").unwrap_err().to_string().contains("expected `read_only`"));
    }

    #[test]
    fn only_the_name_of_the_enum_may_be_left_out() {
        assert_eq!(wire("Outcome", "denied"), Some(v1::Outcome::Denied));
        assert_eq!(wire("Outcome", "Outcome_Denied"), Some(v1::Outcome::Denied));
        assert_eq!(wire::<v1::Effects>("Effects", "only"), None);
    }
}
