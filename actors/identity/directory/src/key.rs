use std::fmt;

use data_encoding::BASE64_NOPAD;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

const BYTES: usize = 16;

/// What groups name their members by, in few bytes: there may be millions of memberships.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(crate) struct Key([u8; BYTES]);

impl Key {
    /// Returns the key of a name in its one spelling.
    pub(crate) fn of(name: &str) -> Self {
        let mut key = [0; BYTES];
        key.copy_from_slice(&Sha256::digest(name.as_bytes())[..BYTES]);
        Self(key)
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&BASE64_NOPAD.encode(&self.0))
    }
}

/// A set of keys. At rest it is one text.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub(crate) struct Keys(Vec<Key>);

impl Keys {
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Key> {
        self.0.iter()
    }

    /// Returns those that `other` does not have, in one pass over both.
    pub(crate) fn without<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = &'a Key> {
        let mut others = other.iter().peekable();
        self.iter().filter(move |key| {
            while others.next_if(|other| other < key).is_some() {}
            others.peek() != Some(key)
        })
    }
}

impl FromIterator<Key> for Keys {
    fn from_iter<I: IntoIterator<Item = Key>>(keys: I) -> Self {
        let mut keys: Vec<Key> = keys.into_iter().collect();
        keys.sort_unstable();
        keys.dedup();
        Self(keys)
    }
}

impl TryFrom<String> for Keys {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let bytes = BASE64_NOPAD.decode(text.as_bytes()).map_err(|_| "keys are not base 64")?;
        let (keys, rest) = bytes.as_chunks::<BYTES>();
        if rest.is_empty() { Ok(keys.iter().copied().map(Key).collect()) } else { Err("a key is cut") }
    }
}

impl From<Keys> for String {
    fn from(keys: Keys) -> Self {
        let bytes: Vec<u8> = keys.0.iter().flat_map(|key| key.0).collect();
        BASE64_NOPAD.encode(&bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_survive_the_store() {
        let keys: Keys = ["a", "b", "a"].into_iter().map(Key::of).collect();
        assert_eq!(keys.iter().count(), 2);
        let text = String::from(keys.clone());
        assert_eq!(Keys::try_from(text.clone()).unwrap(), keys);
        assert!(Keys::try_from(text[..8].to_owned()).is_err());
    }
}
