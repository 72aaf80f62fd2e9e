//! The keys that tests know. The unit tests include this file too.

use super::Vocabulary;

/// A few keys.
pub(crate) struct Common;

impl Vocabulary for Common {
    fn knows(&self, key: &str) -> bool {
        let key = key.to_ascii_lowercase();
        let words =
            ["name", "mail", "phone", "dob", "birth", "ssn", "pass", "token", "secret", "address", "city"];
        words.iter().any(|word| key.contains(word))
    }
}
