//! Reads a key that is split over nested objects: `"birth": {"date": …}`.

use super::{Key, Keys, MAX_KEY_BYTES};

/// A word that the name of a member below it completes to a field.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Stem {
    /// `bank.account`
    Bank,
    /// `birth.date`
    Birth,
    /// `contact.number`
    Contact,
    /// `insurance.number`
    Insurance,
    /// `postal.code`
    Postal,
    /// `tax.number`
    Tax,
}

impl Stem {
    fn word(self) -> &'static str {
        match self {
            Self::Bank => "bank",
            Self::Birth => "birth",
            Self::Contact => "contact",
            Self::Insurance => "insurance",
            Self::Postal => "postal",
            Self::Tax => "tax",
        }
    }
}

impl Keys {
    /// Returns the field that a stem and a member's name spell together.
    #[cold]
    pub fn read_below(&self, stem: Stem, name: &str) -> Option<Key<'_>> {
        // An `id` alone is the record's own.
        if name.len() > MAX_KEY_BYTES || name.eq_ignore_ascii_case("id") {
            return None;
        }
        let joined = [stem.word(), name].join(" ");
        let (_, is_whole) = self.field_ending(&joined)?;
        let key = self.read(joined.as_bytes());
        (is_whole && key.is_field()).then_some(key)
    }
}
