use serde::Deserialize;

/// What a provider says of itself. Addresses that may not be used (see [`aesp_outbound::url`]) are refused, whatever the provider says.
///
/// Source: OpenID Connect Discovery §3, RFC 8414 §2.
#[derive(Clone, Debug, Deserialize, PartialEq, Eq)]
pub struct Metadata {
    issuer: String,
    /// The `iss` of its access tokens, where that is another. AD FS publishes it.
    #[serde(default)]
    pub access_token_issuer: Option<String>,
    /// Its keys.
    pub jwks_uri: String,
    /// Where people log in.
    #[serde(default)]
    pub authorization_endpoint: Option<String>,
    /// Where codes become tokens.
    #[serde(default)]
    pub token_endpoint: Option<String>,
    /// Where a program without a browser begins.
    #[serde(default)]
    pub device_authorization_endpoint: Option<String>,
    /// Where it says what an opaque token is worth.
    #[serde(default)]
    pub introspection_endpoint: Option<String>,
    /// Where it says more of a person.
    #[serde(default)]
    pub userinfo_endpoint: Option<String>,
    #[serde(default)]
    token_endpoint_auth_methods_supported: Vec<String>,
    #[serde(default)]
    code_challenge_methods_supported: Vec<String>,
    /// Whether its answers to logins name it: against mix-ups with others.
    #[serde(default)]
    pub authorization_response_iss_parameter_supported: bool,
}

impl Metadata {
    /// Reads the document of the provider with this issuer.
    ///
    /// # Errors
    /// What is wrong with it, for the operator.
    pub fn read(json: &[u8], issuer: &str) -> Result<Self, String> {
        let mut metadata: Self =
            serde_json::from_slice(json).map_err(|error| format!("its metadata can't be read: {error}"))?;
        if metadata.issuer != issuer {
            let reported = aesp_outbound::cut(metadata.issuer);
            return Err(format!(
                "its metadata is of the issuer {reported:?}; configure that one if it is meant"
            ));
        }
        // Issuers of Kubernetes have no logins, and fill this required field with a URN.
        metadata.authorization_endpoint.take_if(|address| address.starts_with("urn:"));
        let endpoints = [
            &metadata.authorization_endpoint,
            &metadata.token_endpoint,
            &metadata.device_authorization_endpoint,
            &metadata.introspection_endpoint,
            &metadata.userinfo_endpoint,
        ];
        let all = endpoints.into_iter().flatten().chain([&metadata.jwks_uri]);
        if let Some(wrong) = all.into_iter().find(|address| aesp_outbound::url(address).is_none()) {
            let wrong = aesp_outbound::cut(wrong.clone());
            return Err(format!("its metadata names an address that may not be used: {wrong:?}"));
        }
        let methods = &metadata.code_challenge_methods_supported;
        if !methods.is_empty() && !methods.iter().any(|method| method == "S256") {
            return Err("it does not support PKCE with S256".into());
        }
        Ok(metadata)
    }

    /// Returns whether the client's secret goes into the body of a request, because the provider takes it no other way.
    pub(crate) fn secret_in_body(&self) -> bool {
        let methods = &self.token_endpoint_auth_methods_supported;
        !methods.is_empty()
            && !methods.iter().any(|method| method == "client_secret_basic")
            && methods.iter().any(|method| method == "client_secret_post")
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_provider_speaks_for_itself_and_names_safe_addresses() {
        let issuer = "https://idp.example";
        let good = json!({ "issuer": issuer, "jwks_uri": "https://keys.example/jwks", "token_endpoint": "https://idp.example/token" });
        let read = |document: &serde_json::Value| Metadata::read(document.to_string().as_bytes(), issuer);
        assert!(read(&good).is_ok());
        for (name, value) in [
            ("issuer", json!("https://idp.example/")),
            ("issuer", json!("https://evil.example")),
            ("jwks_uri", json!("http://keys.example/jwks")),
            ("jwks_uri", json!("file:///etc/passwd")),
            ("token_endpoint", json!("https://user:secret@idp.example")),
            ("code_challenge_methods_supported", json!(["plain"])),
            ("jwks_uri", json!(7)),
        ] {
            let mut wrong = good.clone();
            wrong[name] = value.clone();
            assert!(read(&wrong).is_err(), "{name}: {value}");
        }
    }
}
