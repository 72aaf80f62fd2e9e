use std::{collections::BTreeSet, fmt, str::FromStr};

use serde::{
    Deserialize, Deserializer, Serialize,
    de::{Error as _, MapAccess, SeqAccess, Visitor},
};
use serde_json::{Map, Value};
use time::{OffsetDateTime, format_description::well_known::Rfc3339};

use crate::Refusal;

/// How deep the claims of a token may be nested.
const MAX_DEPTH: usize = 8;

/// What a token says. Each claim occurs once: of two readers, one might use the first and the other the last.
///
/// Source: RFC 7519 §4, RFC 8725 §2.
#[derive(Clone, Debug, PartialEq)]
pub struct Claims(Map<String, Value>);

/// Where in a token a claim stands: its name, or the way to it within others, as `realm_access.roles` or `/realm_access/roles`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct ClaimPath(String);

impl FromStr for ClaimPath {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if text.is_empty() || text.len() > 200 || text.chars().any(char::is_control) {
            return Err(
                "a claim is named with 1 to 200 bytes, or with a JSON pointer such as /realm_access/roles",
            );
        }
        Ok(Self(text.to_owned()))
    }
}

impl ClaimPath {
    /// Names a claim that this crate knows.
    pub(crate) fn known(name: &'static str) -> Self {
        Self(name.to_owned())
    }

    /// Returns whether the path is this claim, or leads into it.
    pub(crate) fn begins_at(&self, claim: &str) -> bool {
        match self.0.strip_prefix('/') {
            Some(pointer) => pointer.split('/').next().is_some_and(|first| unescaped(first) == claim),
            None => self.0.strip_prefix(claim).is_some_and(|rest| rest.is_empty() || rest.starts_with('.')),
        }
    }
}

/// Source: RFC 6901 §4.
fn unescaped(part: &str) -> String {
    part.replace("~1", "/").replace("~0", "~")
}

/// Follows dots into nested claims. A name that has dots itself comes first, as `https://example.com/roles` or `kubernetes.io`.
fn dotted<'c>(claims: &'c Map<String, Value>, path: &str) -> Option<&'c Value> {
    claims.get(path).or_else(|| {
        path.rmatch_indices('.')
            .find_map(|(at, _)| dotted(claims.get(&path[..at])?.as_object()?, &path[at + 1..]))
    })
}

impl TryFrom<String> for ClaimPath {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}

impl From<ClaimPath> for String {
    fn from(path: ClaimPath) -> Self {
        path.0
    }
}

impl fmt::Display for ClaimPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Claims {
    /// Reads claims as a token's are read.
    ///
    /// # Errors
    /// [`Refusal::Malformed`].
    #[cfg(test)]
    pub(crate) fn read(json: &[u8]) -> Result<Self, Refusal> {
        serde_json::from_slice(json).map_err(|_| Refusal::Malformed)
    }

    /// Takes what another protocol says of somebody, a text or a list of texts for each name.
    pub(crate) fn of(claims: Map<String, Value>) -> Self {
        Self(claims)
    }

    /// Returns a claim.
    pub(crate) fn get(&self, name: &str) -> Option<&Value> {
        self.0.get(name)
    }

    /// Returns a claim that is a text.
    pub(crate) fn text(&self, name: &str) -> Option<&str> {
        self.get(name)?.as_str()
    }

    /// Returns a time (RFC 7519 §2, `NumericDate`), in whole seconds.
    pub(crate) fn seconds(&self, name: &str) -> Result<Option<i64>, Refusal> {
        match self.get(name) {
            None => Ok(None),
            Some(value) => {
                #[expect(clippy::cast_possible_truncation, reason = "checked to be within it")]
                let fraction = || {
                    value
                        .as_f64()
                        .filter(|seconds| seconds.abs() < 1e15)
                        .map(|seconds| seconds.floor() as i64)
                };
                value.as_i64().or_else(fraction).map(Some).ok_or(Refusal::Malformed)
            }
        }
    }

    /// Returns when the user logged in. The access tokens of AD FS write that as a date.
    pub(crate) fn auth_time(&self) -> Result<Option<i64>, Refusal> {
        let Some(date) = self.text("auth_time") else { return self.seconds("auth_time") };
        let at = OffsetDateTime::parse(date, &Rfc3339).map_err(|_| Refusal::Malformed)?;
        Ok(Some(at.unix_timestamp()))
    }

    /// Returns the claim that a path leads to, unless it is null.
    pub(crate) fn find(&self, path: &ClaimPath) -> Option<&Value> {
        let value = match path.0.strip_prefix('/') {
            // Keycloak escapes a dot that is part of a name.
            None => self.get(&path.0).or_else(|| dotted(&self.0, &path.0.replace("\\.", ".")))?,
            Some(rest) => {
                let mut parts = rest.split('/');
                let first = self.0.get(&unescaped(parts.next()?))?;
                parts.try_fold(first, |value, part| value.get(unescaped(part)))?
            }
        };
        (!value.is_null()).then_some(value)
    }

    /// Returns the texts of a claim that is one or several. Numbers and truths are taken as they are written.
    pub(crate) fn texts(&self, path: &ClaimPath) -> Option<Vec<String>> {
        match self.find(path)? {
            Value::Array(items) => items.iter().map(text_of).collect(),
            one => text_of(one).map(|text| vec![text]),
        }
    }

    /// Returns whom the token is for (`aud`).
    pub(crate) fn audiences(&self) -> BTreeSet<String> {
        self.texts(&ClaimPath::known("aud")).unwrap_or_default().into_iter().collect()
    }

    /// Has an answer about a token that is nobody's but a program's name the program.
    ///
    /// Source: RFC 7662 §2.2: `sub` is there where somebody authorised the token.
    pub(crate) fn name_program(&mut self) {
        if let Some(client) = self.0.get("client_id").cloned() {
            self.0.entry("sub").or_insert(client);
        }
    }

    /// Adds what another answer of the provider says of the same person. What is there stays.
    pub(crate) fn add(&mut self, more: Self) {
        for (name, value) in more.0 {
            self.0.entry(name).or_insert(value);
        }
    }
}

fn text_of(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(number) => Some(number.to_string()),
        Value::Bool(truth) => Some(truth.to_string()),
        _ => None,
    }
}

impl<'de> Deserialize<'de> for Claims {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        match Strict::deserialize(deserializer)?.0 {
            Value::Object(claims) if claims.values().all(|claim| depth(claim) < MAX_DEPTH) => {
                Ok(Self(claims))
            }
            Value::Object(_) => Err(D::Error::custom("claims are nested too deeply")),
            _ => Err(D::Error::custom("claims are an object")),
        }
    }
}

fn depth(value: &Value) -> usize {
    match value {
        Value::Array(items) => 1 + items.iter().map(depth).max().unwrap_or_default(),
        Value::Object(members) => 1 + members.values().map(depth).max().unwrap_or_default(),
        _ => 1,
    }
}

/// A JSON value in which no object has two members of one name.
struct Strict(Value);

impl<'de> Deserialize<'de> for Strict {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(StrictVisitor).map(Self)
    }
}

struct StrictVisitor;

impl<'de> Visitor<'de> for StrictVisitor {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JSON without double names")
    }

    fn visit_bool<E>(self, value: bool) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_i64<E>(self, value: i64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_u64<E>(self, value: u64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_f64<E>(self, value: f64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_str<E>(self, value: &str) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Value, A::Error> {
        let mut out = Vec::new();
        while let Some(Strict(item)) = items.next_element()? {
            out.push(item);
        }
        Ok(Value::Array(out))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut members: A) -> Result<Value, A::Error> {
        let mut out = Map::new();
        while let Some((name, Strict(value))) = members.next_entry::<String, Strict>()? {
            if out.insert(name, value).is_some() {
                return Err(A::Error::custom("a name occurs twice"));
            }
        }
        Ok(Value::Object(out))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn claims(json: &str) -> Claims {
        Claims::read(json.as_bytes()).unwrap()
    }

    #[test]
    fn doubled_deep_and_other_json_is_refused() {
        let deep = format!("{{\"a\":{}1{}}}", "[".repeat(20), "]".repeat(20));
        let bottomless = "[".repeat(100_000);
        let wrong =
            [r#"{"sub":"a","sub":"b"}"#, r#"{"x":{"a":1,"a":1}}"#, "[]", "7", "{", "", &deep, &bottomless];
        for json in wrong {
            assert_eq!(Claims::read(json.as_bytes()), Err(Refusal::Malformed), "{json:.40}");
        }
    }

    #[test]
    fn claims_are_found_by_name_and_within_others() {
        let claims = claims(
            r#"{"groups":["a","b"],"https://x/roles":"r","realm_access":{"roles":["admin"],"a/b":7},"no":null,"odd":[{}]}"#,
        );
        let texts = |path: &str| claims.texts(&path.parse().unwrap());
        assert_eq!(texts("groups"), Some(vec!["a".into(), "b".into()]));
        assert_eq!(texts("https://x/roles"), Some(vec!["r".into()]));
        assert_eq!(texts("/realm_access/roles"), Some(vec!["admin".into()]));
        assert_eq!(texts("/realm_access/a~1b"), Some(vec!["7".into()]));
        assert_eq!(texts("realm_access.roles"), Some(vec!["admin".into()]));
        for absent in ["none", "realm_access.", "groups.a", "no", "odd", "/realm_access/none/x", "/"] {
            assert_eq!(texts(absent), None, "{absent}");
        }
    }

    #[test]
    fn dots_lead_into_claims_whose_names_have_dots() {
        let claims =
            claims(r#"{"a.b":"whole","a":{"b":"nested"},"resource_access":{"app.example":{"roles":"r"}}}"#);
        for (path, expected) in [
            ("a.b", "whole"),
            ("resource_access.app.example.roles", "r"),
            (r"resource_access.app\.example.roles", "r"),
        ] {
            assert_eq!(claims.texts(&path.parse().unwrap()), Some(vec![expected.into()]), "{path}");
        }
    }

    #[test]
    fn times_may_have_fractions_and_nothing_else() {
        let claims = claims(r#"{"exp":1800000000.9,"nbf":"1","iat":1e300,"auth_time":5}"#);
        assert_eq!(claims.seconds("exp"), Ok(Some(1_800_000_000)));
        assert_eq!(claims.seconds("auth_time"), Ok(Some(5)));
        assert_eq!(claims.seconds("none"), Ok(None));
        assert_eq!(
            (claims.seconds("nbf"), claims.seconds("iat")),
            (Err(Refusal::Malformed), Err(Refusal::Malformed))
        );
    }
}
