//! Checks that a grant's resource patterns can match something.

use semver::Version;

use crate::{enumerations::CLASSIFICATIONS, role::Extent};

const MAX_NAME_BYTES: usize = 64;

/// Returns whether a contract can have this name: a letter or underscore, then at most 63 letters, digits, underscores or hyphens.
#[must_use]
pub fn is_tool_name(name: &str) -> bool {
    let first = name.bytes().next().is_some_and(|b| b.is_ascii_alphabetic() || b == b'_');
    let rest = name.bytes().all(|b| b.is_ascii_alphanumeric() || b == b'_' || b == b'-');
    first && rest && name.len() <= MAX_NAME_BYTES
}

/// Returns the prefix of a resource `tool:PREFIX*`, if a tool's name can begin so.
pub(crate) fn prefix(resource: &str) -> Option<&str> {
    let prefix = resource.strip_prefix("tool:")?.strip_suffix('*')?;
    (prefix.is_empty() || is_tool_name(prefix)).then_some(prefix)
}

/// Returns why a resource is not what its author can have meant.
pub(crate) fn fault(extent: &Extent) -> Option<&'static str> {
    match extent {
        Extent::Tool(name) | Extent::Versions(name, _) if !is_tool_name(name) => Some(
            "a tool's name has at most 64 letters, digits, underscores or hyphens and doesn't begin with a digit or hyphen; \
             a prefix ends in one * and has no version, as in tool:git_*",
        ),
        Extent::Versions(_, like) if !is_version_pattern(like) => {
            Some("versions are written as 1.2.0, 1.2.* or 1.*")
        }
        Extent::Tag(name) | Extent::Data(name) if name.contains('*') => {
            Some("only names of tools and versions take a *")
        }
        Extent::Tag(name) if name.len() > MAX_NAME_BYTES || name.contains(char::is_control) => {
            Some("a tag has at most 64 bytes and no control characters")
        }
        Extent::Classification(name) if !CLASSIFICATIONS.contains(&name.as_str()) => {
            Some("a tool is PUBLIC, INTERNAL, CONFIDENTIAL or RESTRICTED")
        }
        _ => None,
    }
}

fn is_version_pattern(like: &str) -> bool {
    let Some((head, tail)) = like.split_once('*') else { return Version::parse(like).is_ok() };
    let begins = ["", "0", ".0", "0.0", ".0.0", "0.0.0"]
        .into_iter()
        .any(|rest| Version::parse(&format!("{head}{rest}")).is_ok());
    begins && tail.bytes().all(|b| b.is_ascii_alphanumeric() || b".-+*".contains(&b))
}
