use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    str::FromStr,
};

use serde::{Deserialize, Serialize};

use crate::{Error, PrincipalName};

const MAX_SOURCE_BYTES: usize = 32;
const MAX_TEXT_BYTES: usize = 256;
const MAX_GROUPS: usize = 1_000;
const MAX_ATTRIBUTES: usize = 32;
const MAX_ATTRIBUTE_NAME_BYTES: usize = 64;

/// Another system that knows people: the name of a tenant's identity provider or directory, `^[a-z][a-z0-9-]{0,31}$`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct SourceName(String);

impl SourceName {
    /// Returns the text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for SourceName {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let allowed = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
        let well_formed = text.len() <= MAX_SOURCE_BYTES
            && text.starts_with(|c: char| c.is_ascii_lowercase())
            && text.bytes().all(allowed);
        if well_formed { Ok(Self(text.to_owned())) } else { Err(Error::InvalidSource) }
    }
}

impl TryFrom<String> for SourceName {
    type Error = Error;

    fn try_from(text: String) -> Result<Self, Error> {
        text.parse()
    }
}

impl From<SourceName> for String {
    fn from(name: SourceName) -> Self {
        name.0
    }
}

impl fmt::Display for SourceName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// A group as its source names it: 1 to 256 bytes without control characters, compared byte for byte.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct GroupName(String);

impl GroupName {
    /// Returns the text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for GroupName {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        if !text.is_empty() && is_text(text) { Ok(Self(text.to_owned())) } else { Err(Error::InvalidGroup) }
    }
}

impl TryFrom<String> for GroupName {
    type Error = Error;

    fn try_from(text: String) -> Result<Self, Error> {
        text.parse()
    }
}

impl From<GroupName> for String {
    fn from(name: GroupName) -> Self {
        name.0
    }
}

/// A group of a source, as roles and policies name it: `SOURCE:GROUP`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Group {
    /// Who knows it.
    pub source: SourceName,
    /// What it is called there.
    pub name: GroupName,
}

impl FromStr for Group {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        // Sources have no colon in their names; groups may have.
        let (source, name) = text.split_once(':').ok_or(Error::InvalidGroup)?;
        Ok(Self { source: source.parse()?, name: name.parse()? })
    }
}

impl fmt::Display for Group {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.source, self.name.0)
    }
}

/// A person, or a program, as another system knows it. What it says replaces whatever it said before.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Person {
    /// The system.
    pub source: SourceName,
    /// What the system calls it for ever, whatever its name becomes: `sub` of an issuer, `objectGUID`, `entryUUID`. 1 to 256 bytes.
    pub external_id: String,
    /// What it is to be called here; see [`PrincipalName::of_person`].
    pub name: PrincipalName,
    /// For people. At most 256 bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub display_name: Option<String>,
    /// At most 256 bytes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub email: Option<String>,
    /// The groups that it is in, nested ones resolved. At most 1,000.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub groups: BTreeSet<GroupName>,
    /// What policies may ask of it beside groups: at most 32, names of at most 64 bytes, values of at most 256.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub attributes: BTreeMap<String, String>,
    /// Whether it is a program that acts as itself, and nobody's.
    #[serde(default)]
    pub machine: bool,
    /// Whether the system lets it in.
    pub active: bool,
}

impl Person {
    /// Returns its groups as roles and policies name them.
    pub fn groups(&self) -> impl Iterator<Item = String> {
        self.groups.iter().map(|group| format!("{}:{}", self.source, group.0))
    }

    /// Returns whether both are the same person of the same system.
    pub(crate) fn is(&self, other: &Self) -> bool {
        self.source == other.source && self.external_id == other.external_id
    }

    /// Checks the bounds.
    pub(crate) fn check(&self) -> Result<(), Error> {
        let refuse = |what| Err(Error::InvalidPerson(what));
        if self.external_id.is_empty() || !is_text(&self.external_id) {
            return refuse("its id must have 1 to 256 bytes without control characters");
        }
        if ![&self.display_name, &self.email].into_iter().flatten().all(|text| is_text(text)) {
            return refuse(
                "its display name and address may have 256 bytes each, without control characters",
            );
        }
        if self.groups.len() > MAX_GROUPS {
            return refuse(
                "it is in more than 1,000 groups; have its source send only those that matter here",
            );
        }
        let bounded = |(name, value): (&String, &String)| {
            !name.is_empty() && name.len() <= MAX_ATTRIBUTE_NAME_BYTES && is_text(name) && is_text(value)
        };
        if self.attributes.len() > MAX_ATTRIBUTES || !self.attributes.iter().all(bounded) {
            return refuse("it may have 32 attributes, with names of 64 bytes and values of 256");
        }
        Ok(())
    }
}

fn is_text(text: &str) -> bool {
    text.len() <= MAX_TEXT_BYTES && !text.chars().any(char::is_control)
}
