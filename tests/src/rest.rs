//! A REST client that sends exactly what it is given, so that tests see what clients see.

use anyhow::Context;
use reqwest::{Client, Method, Response, StatusCode, header::HeaderMap};
use serde_json::{Value, json};

use crate::{Account, Host};

/// A client of the REST interface. Cheap to clone.
#[derive(Clone)]
pub struct Rest {
    http: Client,
    node: String,
    token: Option<String>,
}

/// What a node answered.
#[derive(Debug)]
pub struct Answer {
    /// The status.
    pub status: StatusCode,
    /// The headers.
    pub headers: HeaderMap,
    /// The JSON of the body; null where there is none.
    pub body: Value,
}

impl Rest {
    /// Goes to a node as nobody.
    ///
    /// # Errors
    /// When the authority can't be read.
    pub fn anonymous(host: &Host) -> anyhow::Result<Self> {
        let authority = reqwest::Certificate::from_pem(&std::fs::read(host.ca())?)?;
        let http = Client::builder().tls_certs_only([authority]).build()?;
        Ok(Self { http, node: address(host), token: None })
    }

    /// Logs in at a node with an API key.
    ///
    /// # Errors
    /// When the node refuses.
    pub async fn by_key(host: &Host, api_key: &str) -> anyhow::Result<Self> {
        let anonymous = Self::anonymous(host)?;
        let answer = anonymous.post("/v1/auth/token", json!({ "api_key": api_key })).await?;
        let token = answer.body["access_token"].as_str().with_context(|| format!("no token: {answer:?}"))?;
        Ok(Self { token: Some(token.to_owned()), ..anonymous })
    }

    /// Logs in at a node as an account.
    ///
    /// # Errors
    /// When the node refuses.
    pub async fn login(host: &Host, account: &Account) -> anyhow::Result<Self> {
        Self::by_key(host, &account.api_key).await
    }

    /// Returns the same client at another node.
    #[must_use]
    pub fn at(&self, host: &Host) -> Self {
        Self { node: address(host), ..self.clone() }
    }

    /// Begins a request with its credentials.
    pub fn request(&self, method: Method, path: &str) -> reqwest::RequestBuilder {
        let request = self.http.request(method, format!("{}{path}", self.node));
        match &self.token {
            Some(token) => request.bearer_auth(token),
            None => request,
        }
    }

    /// Reads.
    ///
    /// # Errors
    /// When the node can't be reached, or does not answer in JSON.
    pub async fn get(&self, path: &str) -> anyhow::Result<Answer> {
        Answer::read(self.request(Method::GET, path).send().await?).await
    }

    /// Posts JSON.
    ///
    /// # Errors
    /// As [`Rest::get`].
    pub async fn post(&self, path: &str, body: Value) -> anyhow::Result<Answer> {
        Answer::read(self.request(Method::POST, path).json(&body).send().await?).await
    }

    /// Opens a session and returns its path.
    ///
    /// # Errors
    /// When the node refuses.
    pub async fn session(&self) -> anyhow::Result<String> {
        let made = self.post("/v1/sessions", json!({})).await?;
        let id = made.body["session_id"].as_str().with_context(|| format!("no session: {made:?}"))?;
        Ok(format!("/v1/sessions/{id}"))
    }
}

impl Answer {
    /// Reads an answer to its end.
    ///
    /// # Errors
    /// When it breaks off or has a body that is no JSON.
    pub async fn read(response: Response) -> anyhow::Result<Self> {
        let status = response.status();
        let headers = response.headers().clone();
        let text = response.text().await?;
        let body = if text.is_empty() { Value::Null } else { serde_json::from_str(&text).context(text)? };
        Ok(Self { status, headers, body })
    }

    /// Returns a header, or nothing.
    #[must_use]
    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
    }
}

fn address(host: &Host) -> String {
    format!("https://localhost:{}", host.https().port())
}
