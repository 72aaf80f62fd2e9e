//! A token of the caller's own for a server, from the authorization server that the server trusts.
//!
//! Source: RFC 8693 §2.

use std::{collections::BTreeMap, time::Duration};

use aesp_proto::chain;
use secrecy::{ExposeSecret, SecretString};
use serde::Deserialize;
use tokio::time::Instant;

use crate::{Error, Late, McpEndpoint};

const GRANT: &str = "urn:ietf:params:oauth:grant-type:token-exchange";
const JWT: &str = "urn:ietf:params:oauth:token-type:jwt";
const EXCHANGE_TIMEOUT: Duration = Duration::from_secs(10);
const ANSWER_BYTES: usize = 64 << 10;
/// How long a token is taken to live of which the answer does not say it.
const UNSAID_SECONDS: u32 = 300;

/// Where and how the credential that comes with a call is exchanged.
#[derive(Clone, Debug, PartialEq)]
pub struct Exchange {
    /// The token endpoint, with the authority of its certificate and the headers that it wants.
    pub endpoint: McpEndpoint,
    /// Parameters of the request: `client_id`, `audience`, `resource`, `scope`; `subject_token_type` if that is no JWT.
    pub parameters: BTreeMap<String, String>,
    /// Those whose values are secrets: `client_secret`.
    pub secrets: Late,
}

#[derive(Default, Deserialize)]
struct Answer {
    access_token: Option<String>,
    expires_in: Option<u32>,
    error: Option<String>,
}

impl Exchange {
    /// Returns the token, and from when on no call should begin with it: after three quarters of its life.
    pub(crate) async fn token_for(&self, subject: &SecretString) -> Result<(SecretString, Instant), Error> {
        let failed = |reason: String| Error::Exchange { url: self.endpoint.name().to_owned(), reason };
        let broken = |error: reqwest::Error| failed(self.endpoint.with_remedy(chain(&error.without_url())));
        let secrets = self.secrets.read().await?;
        let mut form = BTreeMap::from([("subject_token_type", JWT)]);
        form.extend(self.parameters.iter().map(|(name, value)| (name.as_str(), value.as_str())));
        form.extend(secrets.iter().map(|(name, value)| (name.as_str(), value.expose_secret())));
        form.extend([("grant_type", GRANT), ("subject_token", subject.expose_secret())]);
        let client = self.endpoint.client()?;
        let mut request = client.post(self.endpoint.url().clone()).timeout(EXCHANGE_TIMEOUT).form(&form);
        let mut redactor = self.endpoint.redactor(&client);
        for secret in secrets.values().chain([subject]) {
            redactor.add(secret.expose_secret());
        }
        for (name, value) in self.endpoint.headers.read().await? {
            redactor.add(value.expose_secret());
            request = request.header(name, value.expose_secret());
        }
        let asked = Instant::now();
        let mut response = request.send().await.map_err(broken)?;
        let mut body = Vec::new();
        while let Some(part) = response.chunk().await.map_err(broken)? {
            body.extend_from_slice(&part);
            if body.len() > ANSWER_BYTES {
                return Err(failed("its answer is too long".into()));
            }
        }
        // The parse error is not reported, because it would quote the response.
        let answer: Answer = serde_json::from_slice(&body).unwrap_or_default();
        let status = response.status();
        let Some(token) = answer.access_token.filter(|token| status.is_success() && !token.is_empty()) else {
            return Err(failed(format!(
                "{status} {:.64}",
                redactor.redact(&answer.error.unwrap_or_default())
            )));
        };
        let life = Duration::from_secs(answer.expires_in.unwrap_or(UNSAID_SECONDS).into());
        Ok((token.into(), asked + life * 3 / 4))
    }
}
