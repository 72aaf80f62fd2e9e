//! OAuth clients whose id is the HTTPS URL of their metadata document.
//!
//! Source: MCP 2026-07-28, Authorization, "Client ID Metadata Documents".

use aesp_proto::Timestamp;
use serde::Deserialize;
use url::Url;

use crate::{Error, ErrorKind, Registration, RegistrationRequest};

const MAX_ADDRESS_BYTES: usize = 500;

#[derive(Deserialize)]
struct Document {
    client_id: String,
    client_name: String,
    redirect_uris: Vec<String>,
    token_endpoint_auth_method: Option<String>,
}

/// Returns whether a client id is meant as an address. Those that registration gives have no colon.
#[must_use]
pub fn names_document(client_id: &str) -> bool {
    client_id.contains(':')
}

/// Returns the address that a client id is.
///
/// # Errors
/// [`ErrorKind::InvalidClient`] unless it is `https` with a path, and without user, fragment, or anything that a parser rewrites, such as `..`.
pub fn document_address(client_id: &str) -> Result<Url, Error> {
    let sound = |url: &Url| {
        let plain = url.username().is_empty() && url.password().is_none() && url.fragment().is_none();
        url.scheme() == "https" && url.path() != "/" && plain && url.as_str().eq_ignore_ascii_case(client_id)
    };
    let url = Url::parse(client_id).ok().filter(|url| client_id.len() <= MAX_ADDRESS_BYTES && sound(url));
    let why = "a client_id that is an address is https, has a path, and has no user, fragment, dot segment or default port";
    url.ok_or_else(|| Error::new(ErrorKind::InvalidClient, why))
}

impl Registration {
    /// Reads the document that was fetched from `client_id`. The client's name gets the host that vouches for it.
    ///
    /// # Errors
    /// Why the document describes no client that can log in here.
    pub fn from_document(client_id: &str, json: &[u8]) -> Result<Self, Error> {
        let refused =
            |why: &str| Error::new(ErrorKind::InvalidClient, format!("the client's metadata document {why}"));
        let address = document_address(client_id)?;
        let document: Document =
            serde_json::from_slice(json.strip_prefix(b"\xef\xbb\xbf").unwrap_or(json))
                .map_err(|_| refused("is not a JSON object with client_id, client_name and redirect_uris"))?;
        if document.client_id != client_id {
            return Err(refused("has another client_id than its address"));
        }
        // A client that expects to be authenticated must not be let in without.
        if document.token_endpoint_auth_method.is_some_and(|method| method != "none") {
            return Err(refused(
                "has another token_endpoint_auth_method than none, which alone is supported",
            ));
        }
        let request =
            RegistrationRequest { redirect_uris: document.redirect_uris, client_name: document.client_name };
        let mut client = Self::new(request, Timestamp(0))?;
        client.name = format!("{} ({})", client.name, address.authority());
        Ok(client)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    const ID: &str = "https://app.example/client.json";

    #[test]
    fn only_plain_https_addresses_are_client_ids() {
        assert_eq!(document_address(ID).unwrap().as_str(), ID);
        for id in [
            "http://app.example/client.json",
            "https://app.example",
            "https://app.example/",
            "https://app.example/a/../client.json",
            "https://app.example/a/%2e%2e/client.json",
            "https://user@app.example/client.json",
            "https://app.example/client.json#a",
            "https://app.example\\@other.example/client.json",
        ] {
            assert!(names_document(id) && document_address(id).is_err(), "{id}");
        }
    }

    #[test]
    fn a_document_names_itself_and_where_codes_go() {
        let read = |name: &str, value: Value| {
            let mut document =
                json!({"client_id": ID, "client_name": "App", "redirect_uris": ["http://127.0.0.1/cb"]});
            document[name] = value;
            Registration::from_document(ID, document.to_string().as_bytes())
        };
        let client = read("token_endpoint_auth_method", Value::Null).unwrap();
        assert_eq!(client.name, "App (app.example)");
        assert!(client.takes("http://127.0.0.1:7/cb") && !client.takes("https://app.example/cb"));
        for (name, value) in [
            ("client_id", json!("https://other.example/client.json")),
            ("client_name", Value::Null),
            ("redirect_uris", json!(["http://app.example/cb"])),
            ("token_endpoint_auth_method", json!("private_key_jwt")),
        ] {
            assert!(read(name, value).is_err(), "{name}");
        }
    }
}
