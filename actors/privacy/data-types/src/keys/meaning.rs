//! What a key, and each known word of it, says about its value.

use std::sync::Arc;

use super::Stem;
use crate::{DataType, rule::Rule};

/// What a word says, other than the type of a value.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum Role {
    /// Nothing.
    #[default]
    None,
    /// Its `name` is a person's.
    Person,
    /// Its `name` is not a person's.
    Thing,
    /// Its digits are not a card or a phone number.
    Serial,
    /// Its dotted numbers are not an address.
    Version,
    /// Its `key` is a secret.
    Signer,
    /// It adds nothing to the word before it: `phone_number`.
    Filler,
}

/// The meaning of the words that end a key.
#[derive(Clone, Default)]
pub struct Field {
    /// The rules that judge its value.
    pub rules: Vec<Arc<Rule>>,
    /// Applies only in a person's record.
    pub weak: Option<Arc<Rule>>,
    /// What else it says.
    pub role: Role,
    /// What the members below it complete.
    pub stem: Option<Stem>,
    /// It names somebody else than its record's person.
    pub is_third_party: bool,
    /// It leaves no doubt about a key's meaning: alone (`surname`), or as a part of `customer_name` or `card_number`.
    pub is_certain: bool,
    /// Systems add it to the end of any key: `SSN__c`, `DB_PASSWORD_PROD`.
    pub is_suffix: bool,
    /// Systems add it to the beginning of any key: `u_city`.
    pub is_prefix: bool,
    /// It names a person, and may follow what it owns: `dob_patient`, `telefono_cliente`.
    pub may_follow: bool,
    /// It names a thing that may consist of people: `team`, `list`.
    pub is_group: bool,
}

impl Field {
    pub(super) fn has_type(&self) -> bool {
        !self.rules.is_empty() || self.weak.is_some()
    }

    /// Returns whether it counts only as all of a key. In `National ID Number`, the words before `ID Number` say more.
    pub(super) fn stands_alone(&self) -> bool {
        self.rules.is_empty() && self.weak.as_ref().is_some_and(|rule| rule.data_type.identifies)
    }
}

/// The meaning of a key.
#[derive(Clone, Copy, Default)]
pub struct Key<'d> {
    /// The rules that judge its value.
    pub rules: &'d [Arc<Rule>],
    /// Applies only in a person's record.
    pub weak: Option<&'d Rule>,
    /// What else it says.
    pub role: Role,
    /// What the members below it complete.
    pub stem: Option<Stem>,
    /// It names somebody else than its record's person.
    pub is_third_party: bool,
    /// Its value counts in any form.
    pub is_certain: bool,
    /// Its value may be how many records have the field: `with_phone`.
    pub may_count: bool,
    /// It ends with a field's plural: `phones`.
    pub is_plural: bool,
    /// It names a thing that may consist of people.
    pub is_group: bool,
    /// A query has combined its column with others or with strings, so the value's form says nothing.
    pub is_joined: bool,
}

impl Key<'_> {
    /// Returns whether the value, or the record under this key, is about somebody else than the person of the enclosing record: `manager`,
    /// `owner_email`.
    #[inline]
    pub fn names_third_party(&self) -> bool {
        self.is_third_party
    }

    /// Returns whether it gives its value a type.
    #[inline]
    pub fn is_field(&self) -> bool {
        !self.rules.is_empty() || self.weak.is_some()
    }

    /// Returns whether its value only looks like an identifier.
    #[inline]
    pub fn is_serial(&self) -> bool {
        matches!(self.role, Role::Serial | Role::Version)
    }

    /// Returns whether it changes what is found in its value.
    #[inline]
    pub fn matters(&self) -> bool {
        self.is_field() || self.is_serial()
    }

    /// Returns whether its value is an e-mail address.
    #[inline]
    pub fn is_mail(&self) -> bool {
        self.rules.iter().any(|rule| rule.row.name == "EMAIL_ADDRESS")
    }

    /// Returns whether its value is an identifier or the date of birth of its record's own person.
    #[inline]
    pub fn shows_person(&self) -> bool {
        let is_personal = |rule: &Arc<Rule>| rule.data_type.identifies || rule.row.name == "DATE_OF_BIRTH";
        self.rules.first().is_some_and(is_personal) && !self.is_third_party
    }

    /// Returns whether its value is, or may be, a person's name.
    #[inline]
    pub fn is_name(&self) -> bool {
        self.rules.first().map(Arc::as_ref).or(self.weak).is_some_and(|rule| rule.row.name == "PERSON")
    }

    /// Returns whether this key, as the parent's, settles a weak field: `customer.name` and `address.city` count, `product.name` doesn't.
    #[inline]
    pub fn settles(&self, weak: &Arc<DataType>) -> Option<bool> {
        let mut rules = self.rules.iter().map(Arc::as_ref).chain(self.weak);
        match self.role {
            Role::Person => Some(true),
            Role::Thing => Some(false),
            _ => rules.any(|rule| Arc::ptr_eq(&rule.data_type, weak)).then_some(true),
        }
    }
}
