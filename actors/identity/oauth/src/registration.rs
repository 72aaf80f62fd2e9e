use aesp_proto::Timestamp;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Value, json};
use url::{Host, Url};

use crate::{Error, ErrorKind, Seal};

const PURPOSE: &str = "client";
const MAX_URIS: usize = 10;
const MAX_URI_BYTES: usize = 500;
const MAX_NAME_CHARACTERS: usize = 100;

/// What a client says of itself to be known.
///
/// Source: RFC 7591 §2.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
pub struct RegistrationRequest {
    /// Where it takes its codes.
    pub redirect_uris: Vec<String>,
    /// What people know it as.
    #[serde(deserialize_with = "or_empty")]
    pub client_name: String,
}

fn or_empty<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    Option::deserialize(deserializer).map(Option::unwrap_or_default)
}

/// A client that is known. It has no secret: PKCE ties a code to whoever asked for it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Registration {
    /// What it says that it is called; nobody has checked that.
    #[serde(rename = "n")]
    pub name: String,
    #[serde(rename = "r")]
    redirect_uris: Vec<String>,
    #[serde(rename = "t")]
    at: Timestamp,
}

impl Registration {
    /// Registers a client.
    ///
    /// # Errors
    /// [`ErrorKind::InvalidRedirectUri`] unless it has 1 to 10 addresses that codes may be sent to: `https`, `http` of the machine that the
    /// client runs on, or a scheme of its own.
    ///
    /// Source: RFC 8252 §7, RFC 9700 §4.1.3.
    pub fn new(request: RegistrationRequest, now: Timestamp) -> Result<Self, Error> {
        let refused = |why: &str| Err(Error::new(ErrorKind::InvalidRedirectUri, why));
        if request.redirect_uris.is_empty() || request.redirect_uris.len() > MAX_URIS {
            return refused("name 1 to 10 redirect_uris");
        }
        if !request.redirect_uris.iter().all(|uri| parse(uri).is_some()) {
            return refused(
                "a redirect uri is https, http of this machine, or of a scheme of the client's own, without a fragment",
            );
        }
        let visible = request.client_name.chars().filter(|c| !c.is_control());
        let name: String = visible.take(MAX_NAME_CHARACTERS).collect();
        Ok(Self { name, redirect_uris: request.redirect_uris, at: now })
    }

    /// Returns the client's id, which is all that there is of the registration.
    #[must_use]
    pub fn id(&self, seal: &Seal) -> String {
        seal.seal(PURPOSE, self)
    }

    /// Finds a client by its id.
    ///
    /// # Errors
    /// [`ErrorKind::InvalidClient`] if it was not registered here.
    pub fn find(id: &str, seal: &Seal) -> Result<Self, Error> {
        let unknown = || {
            Error::new(ErrorKind::InvalidClient, "there is no such client; register it: POST /oauth/register")
        };
        seal.open(PURPOSE, id).ok_or_else(unknown)
    }

    /// Returns whether codes may be sent to this address: one that was registered, on any port where it is of the client's own machine.
    ///
    /// Source: RFC 8252 §7.3.
    #[must_use]
    pub fn takes(&self, redirect_uri: &str) -> bool {
        let portless = |uri: &str| {
            let mut uri = parse(uri)?;
            if uri.scheme() == "http" {
                uri.set_port(None).ok()?;
            }
            Some(uri)
        };
        let Some(asked) = portless(redirect_uri) else { return false };
        self.redirect_uris
            .iter()
            .any(|known| known == redirect_uri || portless(known).as_ref() == Some(&asked))
    }

    /// Returns what the client is answered.
    ///
    /// Source: RFC 7591 §3.2.1.
    #[must_use]
    pub fn to_json(&self, seal: &Seal) -> Value {
        json!({
            "client_id": self.id(seal),
            "client_id_issued_at": self.at.0 / 1_000,
            "client_name": self.name,
            "redirect_uris": self.redirect_uris,
            "grant_types": ["authorization_code", "refresh_token"],
            "response_types": ["code"],
            "token_endpoint_auth_method": "none",
        })
    }
}

/// Reads an address that codes may be sent to.
fn parse(uri: &str) -> Option<Url> {
    let url = Url::parse(uri).ok().filter(|url| url.fragment().is_none() && uri.len() <= MAX_URI_BYTES)?;
    let here = match url.host() {
        Some(Host::Ipv4(address)) => address.is_loopback(),
        Some(Host::Ipv6(address)) => address.is_loopback(),
        Some(Host::Domain(name)) => name == "localhost",
        None => false,
    };
    let may = match url.scheme() {
        "https" => url.host().is_some(),
        "http" => here,
        // What a browser runs, shows or fetches by itself.
        "javascript" | "vbscript" | "data" | "blob" | "about" | "file" | "ftp" | "ws" | "wss" => false,
        // Of an app's own: `com.example.app:/path` (RFC 8252 §7.1), or with an authority.
        _ => !url.cannot_be_a_base(),
    };
    (may && url.username().is_empty() && url.password().is_none()).then_some(url)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::seal::tests::seal;

    fn registered(uris: &[&str]) -> Result<Registration, Error> {
        let redirect_uris = uris.iter().map(|uri| (*uri).to_owned()).collect();
        let request = RegistrationRequest { redirect_uris, client_name: "An agent\u{1b}[2J".into() };
        Registration::new(request, Timestamp(1_800_000_000_000))
    }

    #[tokio::test]
    async fn a_registration_is_its_own_id() {
        let seal = seal().await;
        let client =
            registered(&["http://127.0.0.1:5/cb", "cursor://anysphere/cb", "https://app.example/cb"])
                .unwrap();
        assert_eq!(client.name, "An agent[2J");
        assert_eq!(Registration::find(&client.id(&seal), &seal).unwrap(), client);
        assert_eq!(Registration::find("made-up", &seal).unwrap_err().kind, ErrorKind::InvalidClient);
        for (uri, taken) in [
            ("http://127.0.0.1:5/cb", true),
            ("http://127.0.0.1:60000/cb", true),
            ("http://127.0.0.1:5/other", false),
            ("http://localhost:5/cb", false),
            ("cursor://anysphere/cb", true),
            ("https://app.example/cb", true),
            ("https://app.example:444/cb", false),
            ("https://app.example/cb?x=1", false),
            ("https://app.example.evil/cb", false),
        ] {
            assert_eq!(client.takes(uri), taken, "{uri}");
        }
    }

    #[test]
    fn native_apps_are_redirected_as_rfc_8252_says() {
        let client =
            registered(&["com.example.app:/cb", "HTTP://[::1]/cb", "http://LocalHost:1/cb"]).unwrap();
        for uri in ["com.example.app:/cb", "COM.example.app:/cb", "http://[::1]:5/cb", "http://localhost/cb"]
        {
            assert!(client.takes(uri), "{uri}");
        }
        assert!(!client.takes("com.example.app://cb") && !client.takes("com.example.other:/cb"));
        let unnamed = r#"{"redirect_uris":["com.example.app:/cb"],"client_name":null,"scope":null}"#;
        assert_eq!(serde_json::from_str::<RegistrationRequest>(unnamed).unwrap().client_name, "");
    }

    #[test]
    fn addresses_that_would_leak_a_code_are_refused() {
        for uri in [
            "http://app.example/cb",
            "https://app.example/cb#x",
            "https://user:pass@app.example/",
            "javascript:alert(1)",
            "javascript://x/%0aalert(1)",
            "data:text/html,x",
            "file:///etc/passwd",
            "javascript:/x",
            "localhost:3000/cb",
            "not an address",
            "",
        ] {
            assert_eq!(
                registered(&[uri]).map_err(|error| error.kind),
                Err(ErrorKind::InvalidRedirectUri),
                "{uri}"
            );
        }
        assert!(registered(&[]).is_err());
        assert!(registered(&["https://a.example"; 11]).is_err());
    }
}
