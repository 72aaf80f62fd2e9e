use data_encoding::BASE64;

use crate::{Refusal, Revision, extension, json::Object};

/// How the `User-Agent` of `aesp mcp stdio` begins, in every release.
pub const RELAY_USER_AGENT: &str = "aesp-mcp-stdio/";

/// What the headers of an HTTP request say of its message. Values that are not ASCII are not there.
#[derive(Clone, Copy, Debug, Default)]
pub struct Headers<'a> {
    /// `MCP-Protocol-Version`.
    pub version: Option<&'a str>,
    /// `Mcp-Method`.
    pub method: Option<&'a str>,
    /// `Mcp-Name`.
    pub name: Option<&'a str>,
    /// `Mcp-Session-Id`.
    pub session: Option<&'a str>,
}

/// The headers that a client must repeat from a request of 2026-07-28, beside the method.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Routing {
    /// `MCP-Protocol-Version`.
    pub version: String,
    /// `Mcp-Name`, encoded where a header can't hold it.
    pub name: Option<String>,
}

impl Routing {
    /// Reads them from a request; nothing if it names no revision, as those in a session don't.
    ///
    /// Source: MCP 2026-07-28, Streamable HTTP, "Request Metadata".
    #[must_use]
    pub fn of(method: &str, params: &str) -> Option<Self> {
        let params = Object::parse(params)?;
        let version: String = params.read::<Object>("_meta")?.read(extension::VERSION)?;
        if Revision::parse(&version).is_some_and(Revision::has_sessions) {
            return None;
        }
        let name: Option<String> = match method {
            "tools/call" | "prompts/get" => params.read("name"),
            "resources/read" => params.read("uri"),
            "tasks/get" | "tasks/update" | "tasks/cancel" => params.read("taskId"),
            _ => None,
        };
        Some(Self { version, name: name.map(encoded) })
    }
}

impl Headers<'_> {
    /// Returns the revision that the version header names. Without one it is 2025-03-26, whose clients send none.
    ///
    /// # Errors
    /// The refusal of a revision that is not spoken.
    ///
    /// Source: MCP 2025-06-18, Transports, "Protocol Version Header".
    pub fn revision(&self) -> Result<Revision, Refusal> {
        let Some(version) = self.version else { return Ok(Revision::Batching) };
        Revision::parse(version).ok_or_else(|| Refusal::unknown_revision(version))
    }

    /// Checks that somebody who routes by the headers reads the same as somebody who reads the message.
    ///
    /// Source: MCP 2026-07-28, Streamable HTTP, "Server Validation".
    pub(crate) fn agree(&self, method: &str, name: Option<&str>) -> Result<(), Refusal> {
        match self.method {
            Some(shown) if shown == method => {}
            Some(_) => return Err(Refusal::other_headers("Mcp-Method is not the method of the message")),
            None => return Err(Refusal::other_headers("the header Mcp-Method is missing")),
        }
        let Some(name) = name else { return Ok(()) };
        match self.name.map(decoded) {
            Some(Some(shown)) if shown == name => Ok(()),
            Some(_) => Err(Refusal::other_headers("Mcp-Name is not the name in the message")),
            None => Err(Refusal::other_headers("the header Mcp-Name is missing")),
        }
    }
}

fn encoded(value: String) -> String {
    let plain = value.bytes().all(|byte| byte.is_ascii_graphic()) && !value.starts_with("=?base64?");
    if plain { value } else { format!("=?base64?{}?=", BASE64.encode(value.as_bytes())) }
}

/// Reads a value that may be in the form for what no header can hold.
fn decoded(value: &str) -> Option<String> {
    match value.strip_prefix("=?base64?").and_then(|rest| rest.strip_suffix("?=")) {
        Some(encoded) => {
            BASE64.decode(encoded.as_bytes()).ok().and_then(|bytes| String::from_utf8(bytes).ok())
        }
        None => Some(value.to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn examples_of_the_specification_are_read() {
        for (value, text) in [
            ("us-west1", "us-west1"),
            ("=?base64?SGVsbG8sIOS4lueVjA==?=", "Hello, 世界"),
            ("=?base64?IHBhZGRlZCA=?=", " padded "),
            ("=?base64?PT9iYXNlNjQ/bGl0ZXJhbD89?=", "=?base64?literal?="),
        ] {
            assert_eq!(decoded(value).as_deref(), Some(text));
        }
        assert_eq!(decoded("=?base64?no base 64?="), None);
    }

    proptest! {
        #[test]
        fn what_a_client_repeats_agrees(name in ".{1,20}") {
            let params = serde_json::json!({"name": name, "_meta": {extension::VERSION: "2026-07-28"}});
            let routing = Routing::of("tools/call", &params.to_string()).unwrap();
            let headers = Headers { method: Some("tools/call"), name: routing.name.as_deref(), ..Headers::default() };
            prop_assert!(headers.name.unwrap().is_ascii() && headers.agree("tools/call", Some(&name)).is_ok());
        }

        #[test]
        fn only_the_same_name_agrees(name in ".{1,20}", other in ".{1,20}") {
            let encoded = format!("=?base64?{}?=", BASE64.encode(name.as_bytes()));
            let headers = Headers { method: Some("tools/call"), name: Some(&encoded), ..Headers::default() };
            prop_assert!(headers.agree("tools/call", Some(&name)).is_ok());
            prop_assert!(headers.agree("tools/list", Some(&name)).is_err());
            prop_assert_eq!(headers.agree("tools/call", Some(&other)).is_ok(), name == other);
        }
    }
}
