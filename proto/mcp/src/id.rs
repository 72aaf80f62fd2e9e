use std::hash::{Hash, Hasher};

use serde::{Deserialize, Deserializer, Serialize, de::Error as _};
use serde_json::value::RawValue;

use crate::json::{is_number, raw};

/// The id of a request, or a progress token: a string, or a number of any length. It goes back as the client wrote it.
#[derive(Clone, Debug, Serialize)]
#[serde(transparent)]
pub struct Id(Box<RawValue>);

impl Id {
    /// Takes a string or a number; nothing else is an id.
    pub(crate) fn new(value: &RawValue) -> Option<Self> {
        // Escapes are normalised, so that equal strings are equal ids.
        if let Ok(text) = serde_json::from_str::<String>(value.get()) {
            return Some(Self::from(text.as_str()));
        }
        (is_number(value) || value.get().starts_with('"')).then(|| Self(value.to_owned()))
    }

    /// Returns what JSON-RPC puts in the place of an id that could not be read.
    #[must_use]
    pub fn null() -> Self {
        Self(RawValue::NULL.to_owned())
    }

    /// Returns it as JSON.
    #[must_use]
    pub fn as_json(&self) -> &str {
        self.0.get()
    }

    /// Returns the string that it is, if it is one.
    #[must_use]
    pub fn text(&self) -> Option<String> {
        serde_json::from_str(self.as_json()).ok()
    }
}

impl From<i64> for Id {
    fn from(number: i64) -> Self {
        Self(raw(&number))
    }
}

impl From<&str> for Id {
    fn from(text: &str) -> Self {
        Self(raw(&text))
    }
}

impl PartialEq for Id {
    fn eq(&self, other: &Self) -> bool {
        self.as_json() == other.as_json()
    }
}

impl Eq for Id {}

impl Hash for Id {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.as_json().hash(state);
    }
}

impl<'de> Deserialize<'de> for Id {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let value = Box::<RawValue>::deserialize(deserializer)?;
        Self::new(&value).ok_or_else(|| D::Error::custom("expected a string or a number"))
    }
}
