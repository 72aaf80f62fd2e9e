//! What a key says about whose its value is.

use aesp_data_types::{
    keys::{Key, Keys, MAX_KEY_BYTES, Role},
    rule::is_among,
};

/// What one person has several of, besides the values that have a type. They are singular, and end a key.
#[rustfmt::skip]
const DETAILS: [&str; 19] = [
    "billing", "shipping", "mailing", "delivery", "home", "work", "telecom", "identifier", "identitie", "profile", "detail", "method", "device",
    "passport", "wallet", "location", "credential", "contactpoint", "birth",
];

#[rustfmt::skip]
const ACTORS: [&str; 20] = [
    "author", "user", "username", "user_id", "userid", "login", "actor", "by", "who", "editor", "operator", "agent", "admin", "staff", "employee",
    "commenter", "writer", "modifier", "principal", "rep",
];

#[rustfmt::skip]
const CONTACTS: [&str; 9] = [
    "contact", "contacts", "contactinfo", "contactinformation", "contactchannels", "channels", "communication", "communications", "kontakte",
];

/// Who wrote a note about somebody else.
const WRITERS: [&str; 6] = ["author", "author_email", "authoremail", "writer", "editor", "rep"];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Relation {
    None,
    /// Something that the record's person has: `phones`, `billing`.
    Detail,
    /// `contacts`, which may be her numbers or her friends.
    Contacts,
    /// `answers`, which may be those of one form or of several people.
    Answers,
    /// `customer`
    Person,
    /// `customers`
    People,
    /// `manager`, `owner_email`
    ThirdParty,
    /// Somebody who made the record, and whom it may not be about: `author`, `user`.
    Actor,
}

impl Relation {
    /// `key` is the reading of `name`, or the key that the member inherits.
    pub(crate) fn of(keys: &Keys, key: Key<'_>, name: &str, is_list: bool) -> Self {
        if key.names_third_party() || (!key.is_field() && begins_with_third_party(keys, name)) {
            Self::ThirdParty
        } else if (key.is_field() && key.role != Role::Person) || is_detail(name) {
            Self::Detail
        } else if is_list && is_contacts(name) {
            Self::Contacts
        } else if is_list && name.eq_ignore_ascii_case("answers") {
            Self::Answers
        } else if key.role != Role::Person || is_among(&["contact", "contacts"], name) {
            Self::None
        } else if is_list || Self::is_plural(name) || name.eq_ignore_ascii_case("people") {
            Self::People
        } else {
            Self::Person
        }
    }

    /// Returns the relation of a member with one value, if it needs a part of its own.
    /// `is_about_another` says that its record has the id of somebody such as a customer.
    pub(crate) fn of_value(self, name: &str, is_about_another: bool) -> Option<Self> {
        match self {
            Self::ThirdParty => Some(self),
            _ if is_about_another && is_among(&WRITERS, name) => Some(Self::ThirdParty),
            _ => is_among(&ACTORS, name).then_some(Self::Actor),
        }
    }

    pub(crate) fn is_plural(name: &str) -> bool {
        name.ends_with(['s', 'S']) && !name.ends_with("ss") && !name.ends_with("SS")
    }
}

/// Reads `manager_info` and `ownerDetails`.
fn begins_with_third_party(keys: &Keys, name: &str) -> bool {
    let name = &name.as_bytes()[..name.len().min(MAX_KEY_BYTES)];
    let ends_word = |end: &usize| name[end - 1].is_ascii_alphabetic() && !name[*end].is_ascii_lowercase();
    (1..name.len()).filter(ends_word).any(|end| keys.read(&name[..end]).names_third_party())
}

fn is_contacts(name: &str) -> bool {
    is_among(&CONTACTS, &name.replace(['_', '-', ' '], ""))
}

fn is_detail(name: &str) -> bool {
    let singular = name.strip_suffix(['s', 'S']).unwrap_or(name).as_bytes();
    let ends_with = |word: &&str| {
        singular
            .len()
            .checked_sub(word.len())
            .is_some_and(|at| singular[at..].eq_ignore_ascii_case(word.as_bytes()))
    };
    DETAILS.iter().any(ends_with)
}
