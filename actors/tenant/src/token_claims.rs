//! Custom claims that a tenant adds to its access tokens.

use std::collections::BTreeMap;

use serde_json::{Map, Value};

const MAX_CLAIMS: usize = 16;
const MAX_NAME_BYTES: usize = 64;
/// What the Host itself says in a token, or what has a meaning for everybody who takes one (RFC 7519, 7800, 8693, 9068).
const RESERVED: [&str; 19] = [
    "acr",
    "act",
    "amr",
    "aud",
    "auth_time",
    "azp",
    "client_id",
    "cnf",
    "exp",
    "fam",
    "gen",
    "iat",
    "iss",
    "jti",
    "may_act",
    "nbf",
    "sid",
    "sub",
    "tid",
];

/// Claims by name, each a text with places for what is known of the principal: `{"groups": "{groups}", "unit": "{attribute:unit}"}`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TokenClaims(BTreeMap<String, Vec<Part>>);

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Text(String),
    ClaimSource(ClaimSource),
}

/// What of a principal a claim can say.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClaimSource {
    /// `{name}`: what it is called here.
    Name,
    /// `{display_name}`
    DisplayName,
    /// `{email}`
    Email,
    /// `{groups}`: all of them, `SOURCE:GROUP`.
    Groups,
    /// `{roles}`: all of them.
    Roles,
    /// `{attribute:NAME}`, as its identity provider or directory has it.
    Attribute(String),
}

impl ClaimSource {
    fn named(name: &str) -> Option<Self> {
        Some(match name {
            "name" => Self::Name,
            "display_name" => Self::DisplayName,
            "email" => Self::Email,
            "groups" => Self::Groups,
            "roles" => Self::Roles,
            _ => Self::Attribute(name.strip_prefix("attribute:").filter(|name| !name.is_empty())?.to_owned()),
        })
    }

    fn is_list(&self) -> bool {
        matches!(self, Self::Groups | Self::Roles)
    }
}

impl TokenClaims {
    /// Reads them from JSON.
    ///
    /// # Errors
    /// What they must be.
    pub fn read(text: &str) -> Result<Self, &'static str> {
        let claims: BTreeMap<String, String> =
            serde_json::from_str(text).map_err(|_| "a JSON object of claims, each with a text")?;
        if claims.len() > MAX_CLAIMS {
            return Err("at most 16 claims");
        }
        let read = claims.into_iter().map(|(name, template)| {
            if name.is_empty() || name.len() > MAX_NAME_BYTES || RESERVED.contains(&name.as_str()) {
                return Err(
                    "claims of 1 to 64 bytes, other than those that the Host sets, such as sub and aud",
                );
            }
            Ok((name, parts(&template)?))
        });
        read.collect::<Result<_, _>>().map(Self)
    }

    /// Returns whether there are none.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the claims about a principal that `known` describes. Where something that a claim needs is not known, there is no such claim.
    ///
    /// A place for many, alone, makes a list; within a text they stand side by side.
    #[must_use]
    pub fn fill(&self, known: impl Fn(&ClaimSource) -> Vec<String>) -> Map<String, Value> {
        let filled = self.0.iter().filter_map(|(name, parts)| {
            if let [Part::ClaimSource(place)] = parts.as_slice()
                && place.is_list()
            {
                return Some((name.clone(), known(place).into()));
            }
            let texts = parts.iter().map(|part| match part {
                Part::Text(text) => Some(text.clone()),
                Part::ClaimSource(place) => Some(known(place).join(" ")).filter(|text| !text.is_empty()),
            });
            Some((name.clone(), texts.collect::<Option<String>>()?.into()))
        });
        filled.collect()
    }
}

fn parts(template: &str) -> Result<Vec<Part>, &'static str> {
    const PLACES: &str =
        "texts with the placeholders {name}, {display_name}, {email}, {groups}, {roles} and {attribute:NAME}";
    let mut parts = Vec::new();
    let mut rest = template;
    while let Some((before, after)) = rest.split_once('{') {
        let (name, after) = after.split_once('}').ok_or(PLACES)?;
        if !before.is_empty() {
            parts.push(Part::Text(before.to_owned()));
        }
        parts.push(Part::ClaimSource(ClaimSource::named(name).ok_or(PLACES)?));
        rest = after;
    }
    if !rest.is_empty() {
        parts.push(Part::Text(rest.to_owned()));
    }
    if parts.is_empty() { Err(PLACES) } else { Ok(parts) }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn claims_say_what_is_known() {
        let claims = TokenClaims::read(
            r#"{"groups":"{groups}","upn":"{name}@acme","unit":"{attribute:unit}","scope":"use {roles}","tier":"gold"}"#,
        );
        let filled = claims.unwrap().fill(|place| match place {
            ClaimSource::Name => vec!["ann".into()],
            ClaimSource::Roles => vec!["reader".into(), "caller".into()],
            _ => vec![],
        });
        let expected =
            json!({ "groups": [], "upn": "ann@acme", "scope": "use reader caller", "tier": "gold" });
        assert_eq!(Value::Object(filled), expected);
    }

    #[test]
    fn what_nobody_could_rely_on_is_refused() {
        for text in [
            "",
            "[]",
            r#"{"a":1}"#,
            r#"{"sub":"root"}"#,
            r#"{"cnf":"x"}"#,
            r#"{"a":""}"#,
            r#"{"a":"{password}"}"#,
            r#"{"a":"{name"}"#,
            r#"{"a":"{attribute:}"}"#,
        ] {
            assert!(TokenClaims::read(text).is_err(), "{text}");
        }
        assert!(TokenClaims::read("{}").unwrap().is_empty());
    }
}
