//! Entitlements: tools and roles that a principal can hold, request or own. No I/O.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
};

use aesp_catalog::Contract;
use aesp_policy::{Grant, Role};
use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::Error;

/// The longest name of a tool or role.
const MAX_NAME_BYTES: usize = 64;
/// What the names of roles begin with that give one tool.
const PREFIX: &str = "use.";
/// What somebody does who uses a tool.
const INVOKE: &str = "tool.invoke";

/// A tool or role that somebody can have.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Entitlement {
    /// That it may call this tool.
    Tool(String),
    /// That it has this role.
    Role(String),
}

impl Entitlement {
    /// Reads what somebody names. Whether there is such a one, it does not say.
    ///
    /// # Errors
    /// [`Error::Invalid`].
    pub fn new(kind: &str, name: &str) -> Result<Self, Error> {
        let name = match name.len() {
            1..=MAX_NAME_BYTES => name.to_owned(),
            _ => return Err(Error::Invalid(format!("name has 1 to {MAX_NAME_BYTES} bytes"))),
        };
        match aesp_proto::choice::find(kind, &["tool", "role"]) {
            Some("tool") => Ok(Self::Tool(name)),
            Some("role") => Ok(Self::Role(name)),
            _ => Err(Error::Invalid("kind is tool or role".into())),
        }
    }

    /// Returns `tool` or `role`.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Tool(_) => "tool",
            Self::Role(_) => "role",
        }
    }

    /// Returns the name of the tool or role.
    #[must_use]
    pub fn name(&self) -> &str {
        let (Self::Tool(name) | Self::Role(name)) = self;
        name
    }

    /// Returns which of the roles give it, each with whether it gives anything else. `contract` is the tool's, if it has one in service.
    pub(crate) fn givers(&self, roles: &[Role], contract: Option<&Contract>) -> BTreeMap<String, bool> {
        let gives = |role: &&Role| match self {
            Self::Role(name) => role.name == *name,
            Self::Tool(name) => invokes(role, name, contract),
        };
        let gives_more = |role: &Role| match self {
            Self::Role(_) => false,
            Self::Tool(name) => !is_same(role, &role_of_tool(name)),
        };
        let found = roles.iter().filter(gives).map(|role| (role.name.clone(), gives_more(role)));
        let mut found: BTreeMap<_, _> = found.collect();
        // Whoever has a role that inherits it has it, too.
        while let Some(heir) = roles.iter().find(|role| {
            !found.contains_key(&role.name) && role.inherits.iter().any(|parent| found.contains_key(parent))
        }) {
            found.insert(heir.name.clone(), true);
        }
        found
    }
}

impl fmt::Display for Entitlement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.kind(), self.name())
    }
}

/// Returns whether a role itself, and not only what it inherits, grants calls of a tool.
#[must_use]
pub fn grants_tool(role: &Role, contract: &Contract) -> bool {
    invokes(role, contract.name(), Some(contract))
}

fn invokes(role: &Role, tool: &str, contract: Option<&Contract>) -> bool {
    role.permissions().iter().any(|one| one.action == INVOKE && covers(&one.resource, tool, contract))
}

fn covers(resource: &str, tool: &str, contract: Option<&Contract>) -> bool {
    match (resource.split_once(':'), contract) {
        (None, _) => resource == "*",
        (Some(("tool", name)), _) if !name.contains('@') && name.ends_with('*') => {
            tool.starts_with(name.trim_end_matches('*'))
        }
        // Who has any version of it has it.
        (Some(("tool", name)), _) => name.split('@').next() == Some(tool),
        (Some(("tag", tag)), Some(contract)) => contract.tags().iter().any(|one| one == tag),
        (Some(("classification", name)), Some(contract)) => contract.classification().as_str() == name,
        _ => false,
    }
}

/// Returns whether a name is like those of the roles that give one tool to who asked for it.
#[must_use]
pub fn is_role_of_tool(name: &str) -> bool {
    name.starts_with(PREFIX)
}

/// Returns the role that gives a tool and nothing else. It is made when somebody gets the tool for the first time.
pub(crate) fn role_of_tool(tool: &str) -> Role {
    let name = if PREFIX.len() + tool.len() <= MAX_NAME_BYTES {
        format!("{PREFIX}{tool}")
    } else {
        let beginning: String = tool.chars().take(40).collect();
        format!("{PREFIX}{beginning}.{}", &HEXLOWER.encode(&Sha256::digest(tool))[..16])
    };
    Role {
        name,
        description: format!("Calls {tool} and nothing else; for those who asked for it."),
        inherits: vec![],
        grants: vec![Grant { actions: vec![INVOKE.into()], resources: vec![format!("tool:{tool}")] }],
        prefixes: BTreeSet::new(),
        built_in: false,
    }
}

/// Returns whether two roles give the same under the same name.
pub(crate) fn is_same(a: &Role, b: &Role) -> bool {
    (&a.name, &a.inherits, &a.grants) == (&b.name, &b.inherits, &b.grants)
}

/// Returns the role's name and those of all that it inherits from, as far as they are known.
#[must_use]
pub(crate) fn included<'a>(roles: &'a [Role], name: &'a str) -> Vec<&'a str> {
    let mut all = vec![name];
    let mut next = 0;
    while let Some(heir) = all.get(next) {
        let parents =
            roles.iter().find(|role| role.name == **heir).into_iter().flat_map(|role| &role.inherits);
        let new: Vec<_> = parents.map(String::as_str).filter(|parent| !all.contains(parent)).collect();
        all.extend(new);
        next += 1;
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    fn role(name: &str, inherits: &[&str], resources: &[&str]) -> Role {
        let texts = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect();
        let grants = vec![Grant { actions: vec!["tool.*".into()], resources: texts(resources) }];
        Role {
            name: name.into(),
            description: String::new(),
            inherits: texts(inherits),
            grants,
            prefixes: BTreeSet::new(),
            built_in: false,
        }
    }

    #[test]
    fn a_prefix_gives_its_tools_unless_it_is_inert() {
        let roles = [
            role("live", &[], &["tool:pa*"]).with_prefixes(),
            role("every", &[], &["tool:*"]).with_prefixes(),
            role("other", &[], &["tool:pay_*"]).with_prefixes(),
            role("inert", &[], &["tool:pa*"]),
        ];
        let givers = Entitlement::Tool("pay".into()).givers(&roles, None);
        assert_eq!(givers, [("every".to_owned(), true), ("live".to_owned(), true)].into());
    }

    #[test]
    fn who_has_a_tool_has_a_role_that_gives_it_or_an_heir_of_one() {
        let roles = [
            role("all", &[], &["*"]),
            role("other", &[], &["tool:other"]),
            role("heir", &["child"], &["tool:other"]),
            role("child", &["use.pay"], &["tool:other"]),
            role_of_tool("pay"),
        ];
        let givers = Entitlement::Tool("pay".into()).givers(&roles, None);
        let expected = [("all", true), ("child", true), ("heir", true), ("use.pay", false)];
        assert_eq!(givers, expected.map(|(name, more)| (name.to_owned(), more)).into());
        let givers = Entitlement::Role("child".into()).givers(&roles, None);
        assert_eq!(givers, [("child".to_owned(), false), ("heir".to_owned(), true)].into());
        assert_eq!(included(&roles, "heir"), ["heir", "child", "use.pay"]);
    }

    #[test]
    fn every_tool_has_a_role_of_its_own() {
        let long = |last: char| format!("{}{last}", "x".repeat(63));
        for tool in ["pay".to_owned(), long('a'), long('b')] {
            let role = role_of_tool(&tool);
            role.check().expect("it can be created");
        }
        assert_ne!(role_of_tool(&long('a')).name, role_of_tool(&long('b')).name);
    }
}
