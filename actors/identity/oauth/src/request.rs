use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use url::{Url, form_urlencoded};

use crate::{Error, ErrorKind, Registration};

const MAX_VALUE_BYTES: usize = 8 * 1024;

/// The parameters of a request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Parameters {
    single: BTreeMap<String, String>,
    /// The one parameter that may be repeated (RFC 8707 §2).
    resources: Vec<String>,
}

impl Parameters {
    /// Reads a query or a form.
    ///
    /// # Errors
    /// [`ErrorKind::InvalidRequest`] if a parameter comes twice or is longer than 8 kB.
    ///
    /// Source: RFC 6749 §3.1.
    pub fn read(text: &str) -> Result<Self, Error> {
        let mut read = Self::default();
        for (name, value) in form_urlencoded::parse(text.as_bytes()) {
            let refused = |what: &str| Err(Error::new(ErrorKind::InvalidRequest, what));
            if value.len() > MAX_VALUE_BYTES {
                return refused("a parameter is longer than 8 kB");
            }
            if name == "resource" {
                read.resources.extend((!value.is_empty()).then(|| value.into_owned()));
            } else if read.single.insert(name.into_owned(), value.into_owned()).is_some() {
                return refused("a parameter is repeated");
            }
        }
        Ok(read)
    }

    /// Returns the values of `resource` that are not empty.
    #[must_use]
    pub fn resources(&self) -> &[String] {
        &self.resources
    }

    /// Returns a parameter; an empty one is none.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<&str> {
        self.single.get(name).map(String::as_str).filter(|value| !value.is_empty())
    }

    /// Returns a parameter that must be there.
    ///
    /// # Errors
    /// [`ErrorKind::InvalidRequest`].
    pub fn need(&self, name: &str) -> Result<&str, Error> {
        self.get(name).ok_or_else(|| Error::new(ErrorKind::InvalidRequest, format!("{name} is missing")))
    }
}

/// A client's wish to act for whoever logs in.
///
/// Source: RFC 6749 §4.1.1, RFC 7636 §4.3, RFC 8707 §2.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuthorizationRequest {
    /// The client.
    pub client_id: String,
    /// What the client calls itself.
    pub client_name: String,
    /// Where the code goes.
    pub redirect_uri: String,
    /// What the client wants back with it.
    pub state: Option<String>,
    /// The only toolset that it wants to use.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub toolset: Option<String>,
    /// The digest of what the client will show for the code.
    pub(crate) challenge: String,
}

impl AuthorizationRequest {
    /// Reads a request of the client that its `client_id` names. `toolset` is what its resources name, or why they are refused.
    ///
    /// # Errors
    /// Why not, and, once it is certain that the client is known and takes its answers there, where to say so.
    pub fn read(
        parameters: &Parameters,
        client: Registration,
        toolset: Result<Option<String>, Error>,
    ) -> Result<Self, (Error, Option<Self>)> {
        let unsent = |error| (error, None);
        let client_id = parameters.need("client_id").map_err(unsent)?;
        let redirect_uri = parameters.need("redirect_uri").map_err(unsent)?;
        if !client.takes(redirect_uri) {
            let why = "the client did not register this redirect_uri";
            return Err((Error::new(ErrorKind::InvalidRequest, why), None));
        }
        let request = Self {
            client_id: client_id.to_owned(),
            client_name: client.name,
            redirect_uri: redirect_uri.to_owned(),
            state: parameters.get("state").map(str::to_owned),
            toolset: None,
            challenge: parameters.get("code_challenge").unwrap_or_default().to_owned(),
        };
        let refused = |kind, why: &str| Err((Error::new(kind, why), Some(request.clone())));
        if parameters.get("response_type") != Some("code") {
            return refused(ErrorKind::UnsupportedResponseType, "response_type must be code");
        }
        // 32 bytes in base64url.
        if request.challenge.len() != 43 || parameters.get("code_challenge_method") != Some("S256") {
            return refused(ErrorKind::InvalidRequest, "PKCE with code_challenge_method S256 is required");
        }
        match toolset {
            Ok(toolset) => Ok(Self { toolset, ..request }),
            Err(error) => Err((error, Some(request))),
        }
    }

    /// Returns where the browser takes a code.
    ///
    /// Source: RFC 6749 §4.1.2, RFC 9207 §2.
    #[must_use]
    pub fn answer(&self, issuer: &str, code: &str) -> String {
        self.back(&[("code", code), ("iss", issuer)])
    }

    /// Returns where the browser takes a refusal.
    #[must_use]
    pub fn refuse(&self, issuer: &str, error: &Error) -> String {
        self.back(&[("error", error.kind.name()), ("error_description", &error.description), ("iss", issuer)])
    }

    fn back(&self, pairs: &[(&str, &str)]) -> String {
        let mut address = Url::parse(&self.redirect_uri).expect("an address that the client registered");
        let mut query = address.query_pairs_mut();
        query.extend_pairs(pairs);
        if let Some(state) = &self.state {
            query.append_pair("state", state);
        }
        drop(query);
        address.into()
    }
}

#[cfg(test)]
mod tests {
    use aesp_proto::Timestamp;

    use super::*;
    use crate::{RegistrationRequest, seal::tests::seal};

    const BACK: &str = "http://127.0.0.1:7/cb?own=1";

    #[tokio::test]
    async fn a_request_is_answered_where_the_client_takes_answers() {
        let seal = seal().await;
        let registration =
            RegistrationRequest { redirect_uris: vec![BACK.into()], client_name: "agent".into() };
        let registration = Registration::new(registration, Timestamp(0)).unwrap();
        let client = registration.id(&seal);
        let challenge = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";
        let good = [
            ("client_id", &*client),
            ("redirect_uri", BACK),
            ("response_type", "code"),
            ("code_challenge", challenge),
            ("code_challenge_method", "S256"),
            ("state", "a&b"),
            ("resource", "https://host.example/mcp/support"),
        ];
        let read = |name: &str, value: &str| {
            let pairs = good.iter().map(|(key, old)| (*key, if *key == name { value } else { *old }));
            let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish();
            let parameters = Parameters::read(&query).unwrap();
            let toolset = if name == "resource" {
                Err(Error::new(ErrorKind::InvalidTarget, "the resource is not of this Host"))
            } else {
                Ok(Some("support".to_owned()))
            };
            AuthorizationRequest::read(&parameters, registration.clone(), toolset)
        };
        let request = read("", "").unwrap();
        assert_eq!(request.toolset.as_deref(), Some("support"));
        let back = request.answer("https://host.example", "c0de");
        assert_eq!(back, "http://127.0.0.1:7/cb?own=1&code=c0de&iss=https%3A%2F%2Fhost.example&state=a%26b");
        for (name, value, kind, sent) in [
            ("client_id", "", ErrorKind::InvalidRequest, false),
            ("redirect_uri", "https://evil.example/", ErrorKind::InvalidRequest, false),
            ("response_type", "token", ErrorKind::UnsupportedResponseType, true),
            ("code_challenge", "", ErrorKind::InvalidRequest, true),
            ("code_challenge_method", "plain", ErrorKind::InvalidRequest, true),
            ("resource", "https://other.example/mcp", ErrorKind::InvalidTarget, true),
        ] {
            let (error, back) = read(name, value).unwrap_err();
            assert_eq!((error.kind, back.is_some()), (kind, sent), "{name}={value}");
            if let Some(back) = back {
                assert!(
                    back.refuse("https://host.example", &error).contains(&format!("error={}", kind.name()))
                );
            }
        }
    }

    #[test]
    fn parameters_come_once() {
        assert_eq!(Parameters::read("a=1&b=&c=%26").unwrap().get("c"), Some("&"));
        assert_eq!(Parameters::read("a=1&b=").unwrap().get("b"), None);
        assert!(Parameters::read("a=1&a=2").is_err());
        assert_eq!(Parameters::read("resource=1&resource=&resource=2").unwrap().resources(), ["1", "2"]);
        assert!(Parameters::read(&format!("a={}", "x".repeat(MAX_VALUE_BYTES + 1))).is_err());
    }
}
