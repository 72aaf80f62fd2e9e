//! The headers and keys that a REST API's requests carry, and that its answers must not give away.

use std::collections::BTreeMap;

use aesp_openapi::{Location, Supplied};
use aesp_openapi_server::{Access, Key};
use aesp_proto::Redactor;
use secrecy::{ExposeSecret, SecretString};

use crate::{McpEndpoint, assigned::percent_encoded, bearer::spellings};

/// The definition's headers and secrets.
pub(super) struct Values {
    given: BTreeMap<String, SecretString>,
    keys: BTreeMap<String, Key>,
    /// Knows the secrets alone. A plain header's value, or a part of the base URL, is ordinary text in an answer.
    redactor: Redactor,
}

/// A header or key with the caller's own credential or token.
pub(super) struct Own {
    pub(super) name: String,
    pub(super) value: SecretString,
}

impl Values {
    pub(super) fn new(
        given: BTreeMap<String, SecretString>,
        access: &Access,
        keys: BTreeMap<String, Key>,
        endpoint: &McpEndpoint,
    ) -> Self {
        let mut redactor = Redactor::default();
        let named = given.iter().filter(|(name, _)| access.is_secret(name)).map(|(_, value)| value);
        for secret in named.chain(endpoint.headers.hidden()) {
            hide(&mut redactor, secret.expose_secret());
        }
        Self { given, keys, redactor }
    }

    /// Returns what one request carries. The caller's own values replace the server's of the same names.
    pub(super) fn supplied<'a>(&'a self, own: &'a [Own]) -> Vec<Supplied<'a>> {
        let is_replaced = |name: &str| own.iter().any(|own| own.name.eq_ignore_ascii_case(name));
        let shared = self.given.iter().filter(|(name, _)| !is_replaced(name));
        let all = shared.chain(own.iter().map(|own| (&own.name, &own.value)));
        all.map(|(name, value)| self.placed(name, value.expose_secret())).collect()
    }

    fn placed<'a>(&'a self, name: &'a str, value: &'a str) -> Supplied<'a> {
        match self.keys.get(name) {
            Some(Key::Query(name)) => Supplied { location: Location::Query, name, value },
            Some(Key::Cookie(name)) => Supplied { location: Location::Cookie, name, value },
            None => Supplied { location: Location::Header, name, value },
        }
    }

    /// Returns the redactor for the answer to one request.
    pub(super) fn redactor(&self, own: &[Own]) -> Redactor {
        let mut redactor = self.redactor.clone();
        for own in own {
            hide(&mut redactor, own.value.expose_secret());
        }
        redactor
    }
}

/// Adds a secret as JSON and links to further pages write it. Of `Bearer TOKEN` the token counts.
pub(super) fn hide(redactor: &mut Redactor, secret: &str) {
    redactor.add(secret);
    let token = secret.rsplit(' ').next().unwrap_or(secret);
    redactor.add(&percent_encoded(secret));
    redactor.add(&percent_encoded(token));
    for spelling in spellings(token) {
        redactor.add(&spelling);
    }
}

#[cfg(test)]
mod tests {
    use aesp_proto::v1;

    use super::*;

    fn values() -> Values {
        let headers = [("X-Version".to_owned(), "2026-01-01".to_owned())].into();
        let remote = v1::RemoteServer { headers, ..Default::default() };
        let definition = v1::ServerDefinition { remote: Some(remote), ..Default::default() };
        let secrets = ["API_KEY".to_owned(), "X-Token".to_owned()];
        let given = [("API_KEY", "canary/one&"), ("X-Token", "canary-two"), ("X-Version", "2026-01-01")];
        let given = given.into_iter().map(|(name, value)| (name.to_owned(), value.into())).collect();
        let keys = [("API_KEY".to_owned(), Key::Query("api_key".to_owned()))].into();
        let endpoint = McpEndpoint::new("https://shop.example/storefront").unwrap();
        Values::new(given, &Access::new(&definition, &secrets), keys, &endpoint)
    }

    fn own() -> [Own; 1] {
        [Own { name: "x-token".to_owned(), value: "canary-own".into() }]
    }

    #[test]
    fn each_value_goes_to_its_place_and_the_callers_own_replaces_the_servers() {
        let values = values();
        let own = own();
        let shown = |one: Supplied<'_>| format!("{} {}={}", one.location.as_str(), one.name, one.value);
        assert_eq!(
            values.supplied(&own).into_iter().map(shown).collect::<Vec<_>>(),
            ["query api_key=canary/one&", "header X-Version=2026-01-01", "header x-token=canary-own"]
        );
    }

    #[test]
    fn only_secrets_are_redacted_in_each_of_their_spellings() {
        let answer = r"/storefront 2026-01-01 ?api_key=canary%2Fone%26 canary\/one& canary-two canary-own";
        assert_eq!(
            values().redactor(&own()).redact(answer),
            "/storefront 2026-01-01 ?api_key=[redacted] [redacted] [redacted] [redacted]"
        );
    }
}
