//! How a request names its toolset, and what it may ask for then.

use std::sync::Arc;

use aesp_proto::{Error, ErrorCode};
use http::{HeaderMap, HeaderName, HeaderValue};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode, utf8_percent_encode};

/// The header with the name of the toolset that a request goes through. A server's name may be any text, so it is percent-encoded.
pub const HEADER: HeaderName = HeaderName::from_static("aesp-toolset");

const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');
/// Longer than any name, so that one which is cut names no toolset.
const MAX_CHARACTERS: usize = 65;

/// What a request that names a toolset may ask for. A token that is bound to one can therefore do nothing else.
const ACTIONS: [&str; 12] = [
    "authentication.login",
    "authentication.logout",
    "authentication.refresh",
    "session.create",
    "session.destroy",
    "session.read",
    "session.renew",
    "tool.cancel",
    "tool.invoke",
    "tool.list",
    "tool.log_result",
    "tool.outcome",
];

/// Returns the value of [`HEADER`] that names a toolset.
#[must_use]
pub fn header_value(name: &str) -> HeaderValue {
    let encoded = utf8_percent_encode(name, ENCODED).to_string();
    HeaderValue::try_from(encoded).expect("percent-encoded text is visible ASCII")
}

/// Returns the toolset that a request names. An empty or malformed header names one that doesn't exist, so it never widens a request.
#[must_use]
pub fn named(headers: &HeaderMap) -> Option<Arc<str>> {
    Some(decode(headers.get(HEADER)?.as_bytes()).into())
}

/// Returns a toolset's name from its percent-encoded form in the header or in a path.
#[must_use]
pub fn decode(encoded: &[u8]) -> String {
    percent_decode(encoded).decode_utf8_lossy().chars().take(MAX_CHARACTERS).collect()
}

/// Refuses an action that a toolset doesn't serve.
pub(crate) fn check_action(action: &str) -> Result<(), Error> {
    if ACTIONS.contains(&action) {
        return Ok(());
    }
    Err(Error::new(ErrorCode::AuthorizationDenied, "a toolset serves only sessions, lists and calls")
        .remedy("leave out the header aesp-toolset, and use a token that is not bound to a toolset"))
}

#[cfg(test)]
mod tests {
    use aesp_proto::Operations;

    use super::*;

    #[test]
    fn any_name_survives_the_header_and_no_header_is_taken_for_none() {
        let read = |value: HeaderValue| named(&HeaderMap::from_iter([(HEADER, value)]));
        for name in ["support", " Büro 50% /x ", ""] {
            assert_eq!(read(header_value(name)).as_deref(), Some(name));
        }
        assert_eq!(read(HeaderValue::from_bytes(b"a\xff").unwrap()).as_deref(), Some("a\u{fffd}"));
        assert_eq!(named(&HeaderMap::new()), None);
    }

    #[test]
    fn only_agents_and_logins_are_served_through_a_toolset() {
        let operations = Operations::load();
        let services = ["AgentService", "EnterpriseAuthenticationService", "SamlService"];
        for (path, operation) in operations.iter() {
            if check_action(&operation.action).is_ok() {
                assert!(services.iter().any(|service| path.contains(service)), "{path}");
            }
        }
        for action in ACTIONS {
            assert!(operations.iter().any(|(_, operation)| operation.action == action), "{action}");
        }
    }
}
