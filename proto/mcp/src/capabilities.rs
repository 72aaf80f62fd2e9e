use serde_json::{Map, Value, json};

use crate::{Abilities, apps, extension};

/// Their names in a session's metadata, beside those of [`Abilities`].
const URL: &str = "elicitation.url";
const URL_ONLY: &str = "elicitation.url-only";
const APPS: &str = "apps";

/// What a client has declared.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Capabilities {
    /// What it can be asked.
    pub asks: Abilities,
    /// Whether it can send its user to a URL.
    pub url_elicitation: bool,
    /// Whether that is its only mode of elicitation.
    pub url_only: bool,
    /// Whether it shows MCP Apps.
    pub apps: bool,
    /// Whether it has the tasks extension of 2026-07-28.
    pub tasks: bool,
}

impl Capabilities {
    pub(crate) fn of(declared: Option<&Map<String, Value>>) -> Self {
        let has = |outer: &str, inner: &str| {
            declared.and_then(|all| all.get(outer)).is_some_and(|outer| outer[inner].is_object())
        };
        let url_elicitation = has("elicitation", "url");
        Self {
            asks: Abilities::of(declared),
            url_elicitation,
            url_only: url_elicitation && !has("elicitation", "form"),
            apps: has("extensions", extension::APPS),
            tasks: has("extensions", extension::TASKS),
        }
    }

    /// Reads what [`to_text`](Self::to_text) wrote.
    #[must_use]
    pub fn from_text(text: &str) -> Self {
        let has = |name: &str| text.split(' ').any(|one| one == name);
        Self {
            asks: Abilities::from_text(text),
            url_elicitation: has(URL),
            url_only: has(URL_ONLY),
            apps: has(APPS),
            tasks: false,
        }
    }

    /// Returns the names of the capabilities, for a session to keep.
    #[must_use]
    pub fn to_text(self) -> String {
        let mut text = self.asks.to_text();
        for (name, declared) in [(URL, self.url_elicitation), (URL_ONLY, self.url_only), (APPS, self.apps)] {
            if declared {
                text.extend([" ", name]);
            }
        }
        text.trim().to_owned()
    }

    /// Returns what a bridge declares to a server that may ask this. Only 2026-07-28 has the `tasks` extension.
    #[must_use]
    pub fn of_bridge(may_ask: Abilities, tasks: bool) -> Value {
        let mut declared = may_ask.to_capabilities();
        if may_ask.elicitation {
            declared["elicitation"] = json!({ "form": {}, "url": {} });
        }
        declared["extensions"] = json!({ extension::APPS: { "mimeTypes": [apps::MEDIA_TYPE] } });
        if tasks {
            declared["extensions"][extension::TASKS] = json!({});
        }
        declared
    }

    /// Returns the mode of elicitation that these parameters need, if the client lacks it.
    pub(crate) fn missing_mode(self, params: &Value) -> Option<&'static str> {
        if params["mode"] == "url" {
            return (!self.url_elicitation).then_some("url");
        }
        self.url_only.then_some("form")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_session_keeps_what_its_client_declared() {
        let apps = json!({ extension::APPS: { "mimeTypes": [apps::MEDIA_TYPE] } });
        for declared in [
            json!({}),
            json!({"elicitation": {}, "roots": {}}),
            json!({"elicitation": {"url": {}}}),
            json!({"elicitation": {"url": {}, "form": {}}, "extensions": apps}),
        ] {
            let capabilities = Capabilities::of(declared.as_object());
            assert_eq!(Capabilities::from_text(&capabilities.to_text()), capabilities, "{declared}");
            assert_eq!(Abilities::from_text(&capabilities.to_text()), capabilities.asks);
        }
    }

    #[test]
    fn elicitation_without_modes_is_by_form() {
        let missing = |elicitation: Value| {
            let capabilities = Capabilities::of(json!({ "elicitation": elicitation }).as_object());
            [json!({}), json!({"mode": "url"})].map(|params| capabilities.missing_mode(&params))
        };
        assert_eq!(missing(json!({})), [None, Some("url")]);
        assert_eq!(missing(json!({"url": {}})), [Some("form"), None]);
        assert_eq!(missing(json!({"url": {}, "form": {}})), [None, None]);
    }
}
