//! The call arguments that contracts expose to policies. Those exposed by default are extracted only for a decision's candidate policies,
//! and are not recorded.

mod blind;
mod extracted;
mod reads;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::Value;

pub use self::blind::BlindSpot;
pub(crate) use self::{
    extracted::Extracted,
    reads::{Folded, Reads},
};
use crate::{PolicyArguments, PolicyValue, needs::Needs};

/// The Cedar type of an argument that policies may read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum CedarType {
    /// Text.
    String,
    /// A 64-bit integer.
    Long,
    /// True or false.
    Boolean,
    /// A number with at most four decimal places.
    Decimal,
    /// A set of texts.
    #[serde(rename = "Set<String>")]
    StringSet,
}

impl CedarType {
    /// Every one.
    pub const ALL: [Self; 5] = [Self::String, Self::Long, Self::Boolean, Self::Decimal, Self::StringSet];

    /// Returns the name in contracts.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::String => "String",
            Self::Long => "Long",
            Self::Boolean => "Boolean",
            Self::Decimal => "Decimal",
            Self::StringSet => "Set<String>",
        }
    }

    /// Returns the member of `context.arguments` under which Cedar finds arguments of this type.
    #[must_use]
    pub fn holder(self) -> &'static str {
        match self {
            Self::String => "strings",
            Self::Long => "longs",
            Self::Boolean => "booleans",
            Self::Decimal => "decimals",
            Self::StringSet => "sets",
        }
    }

    pub(crate) fn need(self) -> Needs {
        match self {
            Self::String => Needs::STRINGS,
            Self::Long => Needs::LONGS,
            Self::Boolean => Needs::BOOLEANS,
            Self::Decimal => Needs::DECIMALS,
            Self::StringSet => Needs::SETS,
        }
    }

    /// Returns the value as this type, if it is exactly that.
    fn convert(self, value: &Value) -> Option<PolicyValue> {
        match self {
            Self::String => value.as_str().map(|text| PolicyValue::String(text.to_owned())),
            Self::Long => long(value).map(PolicyValue::Long),
            Self::Boolean => value.as_bool().map(PolicyValue::Bool),
            Self::Decimal => decimal(value).map(PolicyValue::Decimal),
            Self::StringSet => {
                let texts = value.as_array()?.iter().map(|item| item.as_str().map(str::to_owned));
                texts.collect::<Option<BTreeSet<_>>>().map(PolicyValue::Set)
            }
        }
    }
}

/// An argument that policies may read. Its fields are part of a contract's digest.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Visible {
    /// JSON pointer into the arguments.
    pub path: String,
    /// Its type for policies.
    pub cedar_type: CedarType,
    /// Whether its value is kept out of the audit log. It is then extracted only for the policies that read it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub redacted: bool,
}

/// The arguments of a call, with what its contract shows of them.
#[derive(Clone, Copy, Debug)]
pub struct CallArguments<'a> {
    /// All of them.
    pub json: &'a Value,
    /// Those that policies may read.
    pub visible: &'a [Visible],
}

impl<'a> CallArguments<'a> {
    /// Returns the visible arguments that are not redacted: those of every decision and record.
    ///
    /// # Errors
    /// The pointer of one that is not of its declared type.
    pub fn recorded(self) -> Result<PolicyArguments, &'a str> {
        let mut found = PolicyArguments::new();
        for Visible { path, cedar_type, .. } in self.visible.iter().filter(|visible| !visible.redacted) {
            if let Some(value) = self.json.pointer(path) {
                found.insert(path.clone(), cedar_type.convert(value).ok_or(path.as_str())?);
            }
        }
        Ok(found)
    }

    /// Returns an argument unless it is absent or null.
    fn given(self, pointer: &str) -> Option<&'a Value> {
        self.json.pointer(pointer).filter(|value| !value.is_null())
    }
}

fn shown_as(visible: &[Visible], pointer: &str) -> Option<CedarType> {
    visible.iter().find(|visible| visible.path == pointer).map(|visible| visible.cedar_type)
}

/// Returns the integer; JSON Schema counts 1.0 as one.
fn long(value: &Value) -> Option<i64> {
    value.as_i64().or_else(|| {
        let float = value.as_f64()?;
        // Beyond 2^53 a float does not say which integer it was.
        #[expect(clippy::cast_possible_truncation, reason = "integral and in range")]
        (float.fract() == 0.0 && float.abs() <= 9_007_199_254_740_992.0).then_some(float as i64)
    })
}

/// Returns the ten-thousandths; nothing if the number has more decimal places or is out of range.
fn decimal(value: &Value) -> Option<i64> {
    if let Some(whole) = value.as_i64() {
        return whole.checked_mul(10_000);
    }
    // The shortest decimal text of a float is the number that was meant.
    let text = value.as_f64()?.to_string();
    let (whole, fraction) = text.split_once('.').unwrap_or((&text, ""));
    if fraction.len() > 4 {
        return None;
    }
    format!("{whole}{fraction:0<4}").parse().ok()
}
