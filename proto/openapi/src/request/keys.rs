//! Keeps an argument from writing a key that belongs to something else, in a query, the cookies or a form.

use std::collections::HashSet;

use serde_json::Value;
use url::form_urlencoded;

use super::{
    Call, Given,
    pairs::{Origin, Pair, pairs},
};
use crate::{Credential, Location, Serialization, Style};

/// Frameworks take these from any query or form: another method (Rails, Laravel), and a token (RFC 6750 §2.2 and §2.3).
const ALWAYS_TAKEN: [&str; 2] = ["_method", "access_token"];

/// Keys that are not one argument's to write.
pub(super) struct Taken {
    roots: HashSet<String>,
    /// Those that have brackets, in lower case.
    nested: HashSet<String>,
}

impl Taken {
    pub(super) fn new(names: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        let mut taken = Self { roots: HashSet::new(), nested: HashSet::new() };
        for name in names {
            let name = name.as_ref();
            taken.roots.insert(folded(root(name)));
            if name.ends_with(']') {
                taken.nested.insert(name.to_lowercase());
            }
        }
        taken
    }

    /// Returns whether a server could read a key as one of these, or as a member of one.
    pub(super) fn has(&self, key: &str) -> bool {
        let root = root(key);
        let before_dot = root.split('.').next().unwrap_or_default();
        self.roots.contains(&folded(root)) || self.roots.contains(&folded(before_dot))
    }

    /// Refuses a pair whose key the caller chose, if that is taken.
    pub(super) fn check(&self, pair: &Pair) -> Result<(), String> {
        if pair.key.is_empty() || pair.key.contains(char::is_control) {
            return Err("has a member whose name is empty or has a control character".to_owned());
        }
        let is_taken = match pair.origin {
            Origin::Name => false,
            Origin::Member => self.has(&pair.key),
            Origin::Brackets => {
                let key = pair.key.to_lowercase();
                key.match_indices(']').any(|(end, _)| self.nested.contains(&key[..=end]))
            }
        };
        if is_taken {
            return Err(
                "has a member that the API would read as another parameter or as a credential".to_owned()
            );
        }
        Ok(())
    }
}

/// Many servers read `a[]`, `a[b]` and `[a]` as the parameter `a`.
fn root(key: &str) -> &str {
    key.split(['[', ']']).map(str::trim).find(|part| !part.is_empty()).unwrap_or_default()
}

/// ASP.NET ignores letter case, and PHP reads a dot or space as an underscore.
fn folded(name: &str) -> String {
    name.to_lowercase().replace(['.', ' '], "_")
}

impl Call<'_> {
    /// Returns the pairs of a parameter in the query or the cookies.
    pub(super) fn pairs(&self, given: Given<'_>) -> Result<Vec<Pair>, String> {
        let parameter = given.parameter;
        if self.fixed_keys(parameter.location).contains(&parameter.name) {
            return Err("is set by the server's definition: leave it out".to_owned());
        }
        let pairs = pairs(&parameter.name, &parameter.serialization, given.value)?;
        if pairs.is_empty() && parameter.required {
            return Err("is empty, so nothing would be sent for it".to_owned());
        }
        if pairs.iter().any(|pair| pair.origin != Origin::Name) {
            let taken = self.taken_for(given);
            pairs.iter().try_for_each(|pair| taken.check(pair))?;
        }
        Ok(pairs)
    }

    /// Another object's members are keys too, unless this one declares the same.
    fn taken_for(&self, given: Given<'_>) -> Taken {
        let location = given.parameter.location;
        let own = self.declared_members(&given.parameter.argument);
        let mut names = self.reserved_keys(location);
        for other in &self.operation.parameters {
            if other.location == location && other.argument != given.parameter.argument {
                names.push(other.name.clone());
                if matches!(
                    other.serialization,
                    Serialization::Styled { style: Style::Form, explode: true, .. }
                ) {
                    names.extend(
                        self.declared_members(&other.argument).difference(&own).map(|&name| name.to_owned()),
                    );
                }
            }
        }
        Taken::new(names)
    }

    /// Returns the keys that have their values already.
    fn fixed_keys(&self, location: Location) -> Vec<String> {
        let mut keys: Vec<_> = self.supplied(location).map(|one| one.name.to_owned()).collect();
        if location == Location::Query {
            for query in [self.base_url.query().unwrap_or_default(), &self.operation.fixed_query] {
                keys.extend(form_urlencoded::parse(query.as_bytes()).map(|(key, _)| key.into_owned()));
            }
        } else {
            let cookies = self.supplied_cookie_headers().flat_map(|header| header.split(';'));
            keys.extend(cookies.filter_map(|cookie| Some(cookie.split_once('=')?.0.trim().to_owned())));
        }
        keys
    }

    /// Returns the keys that are fixed, or that a credential could have.
    pub(super) fn reserved_keys(&self, location: Location) -> Vec<String> {
        let mut keys = self.fixed_keys(location);
        keys.extend(ALWAYS_TAKEN.map(str::to_owned));
        for credential in self.operation.security.iter().flatten() {
            if let Credential::ApiKey { location: place, name } = credential
                && *place == location
            {
                keys.push(name.clone());
            }
        }
        keys
    }

    /// Returns the members that an argument's schema names.
    pub(super) fn declared_members(&self, argument: &str) -> HashSet<&str> {
        let root = &self.operation.input_schema;
        let mut names = HashSet::new();
        let mut followed = HashSet::new();
        let mut schemas = vec![&root["properties"][argument]];
        while let Some(schema) = schemas.pop() {
            let properties = schema["properties"].as_object().into_iter().flatten();
            names.extend(properties.map(|(name, _)| name.as_str()));
            let choices = ["allOf", "anyOf", "oneOf"].into_iter().map(|keyword| &schema[keyword]);
            schemas.extend(choices.filter_map(Value::as_array).flatten());
            if let Some(pointer) = schema["$ref"].as_str().and_then(|target| target.strip_prefix('#'))
                && followed.insert(pointer)
            {
                schemas.extend(root.pointer(pointer));
            }
        }
        names
    }
}
