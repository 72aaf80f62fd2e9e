//! Sends an operation's request, and reads its answer.

use std::collections::{BTreeMap, HashMap};

use aesp_openapi::RequestError;
use aesp_openapi_server::{Access, Key, Route};
use aesp_proto::chain;
use aesp_sdk::CallContext;
use http::{
    HeaderMap, HeaderValue, Method, StatusCode,
    header::{LOCATION, USER_AGENT},
};
use reqwest::{Client, Request, Response, Url};

use super::secrets::Values;
use crate::{Error, McpEndpoint, fault::Fault, selection::Offered};

/// The longest answer, before and after its decompression.
pub(super) const MAX_ANSWER_BYTES: usize = 16 << 20;
const MAX_REDIRECTS: usize = 4;
/// Some APIs refuse a request without one.
const AGENT: &str = concat!("aesp-bridge/", env!("CARGO_PKG_VERSION"));

/// What all calls of one definition of a REST API share.
pub(crate) struct RestClient {
    pub(super) endpoint: McpEndpoint,
    /// It keeps no cookies, and follows no redirect by itself.
    pub(super) http: Client,
    /// By the names of their contracts.
    pub(super) operations: HashMap<String, Pinned>,
    pub(super) access: Access,
    /// The secrets that aren't sent as headers, by their names.
    pub(super) keys: BTreeMap<String, Key>,
    /// The header or key that gets a caller's own credential.
    pub(super) shown_in: Option<String>,
}

/// An operation, and the fingerprints of its tool.
pub(super) struct Pinned {
    pub(super) route: Route,
    pub(super) fingerprint: String,
    pub(super) shape: String,
}

/// An answer as it arrived.
pub(super) struct Received {
    pub(super) status: StatusCode,
    pub(super) headers: HeaderMap,
    pub(super) body: Vec<u8>,
}

impl Pinned {
    /// Returns the routes that are offered, by the names of their contracts.
    pub(super) fn all(routes: Vec<Route>, offers: &BTreeMap<String, Offered>) -> HashMap<String, Self> {
        let mut routes: HashMap<_, _> =
            routes.into_iter().map(|route| (route.operation.name.clone(), route)).collect();
        let mut all = HashMap::new();
        for (name, offered) in offers {
            let Some(route) = routes.remove(&offered.original) else { continue };
            let pinned =
                Self { route, fingerprint: offered.fingerprint.clone(), shape: offered.shape.clone() };
            all.insert(name.clone(), pinned);
        }
        all
    }
}

impl RestClient {
    /// Returns the definition's headers and keys, with the caller's own credential and token.
    pub(super) async fn values(&self, context: &CallContext) -> Result<Values, Error> {
        let mut values = Values::read(&self.endpoint.headers, &self.access).await?;
        if let (Some(name), Some(credential)) = (&self.shown_in, &context.credential) {
            values.add_own(name, credential);
        }
        if let Some(token) = &context.token {
            values.add_own("authorization", &token.secret);
        }
        Ok(values)
    }

    fn base_url(&self, route: &Route) -> Url {
        let mut base_url = self.endpoint.url().clone();
        if let Some(path) = &route.base_path {
            base_url.set_path(path);
        }
        base_url
    }

    /// Makes the request for a call's arguments, which are JSON.
    pub(super) fn request(
        &self,
        route: &Route,
        values: &Values,
        arguments: &str,
    ) -> Result<Request, RequestError> {
        let base_url = self.base_url(route);
        let mut made = route.operation.request(&base_url, &values.supplied(&self.keys), arguments)?;
        // INVARIANT: the secrets, and the operator's rules for destinations, are for the server's origin alone.
        if made.url.origin() != base_url.origin() {
            return Err(RequestError::Definition("has an operation that leaves its origin".to_owned()));
        }
        made.headers.entry(USER_AGENT).or_insert(HeaderValue::from_static(AGENT));
        let method = Method::from_bytes(made.method.as_str().as_bytes()).expect("it is a standard method");
        let request = self.http.request(method, made.url).headers(made.headers).body(made.body);
        request.build().map_err(|error| RequestError::Definition(chain(&error.without_url())))
    }

    /// Sends a request once. Only one that reads follows redirects, and only below its base URL: other services may share the origin.
    pub(super) async fn send(&self, route: &Route, mut request: Request) -> Result<Received, Fault> {
        let reads = [Method::GET, Method::HEAD].contains(request.method());
        let mut redirects = 0;
        loop {
            let again = if reads && redirects < MAX_REDIRECTS { request.try_clone() } else { None };
            let response = match self.http.execute(request).await {
                Ok(response) => response,
                // Only a call that got no connection at all is known not to have run.
                Err(error) if error.is_connect() && redirects == 0 => {
                    return Err(Fault::NotRun(self.cause(error)));
                }
                Err(error) => return Err(Fault::Broken(self.cause(error))),
            };
            let target = redirect(&response).filter(|url| is_below(url, &self.base_url(route)));
            let Some((mut next, url)) = again.zip(target) else {
                return self.read(response).await;
            };
            *next.url_mut() = url;
            request = next;
            redirects += 1;
        }
    }

    async fn read(&self, mut response: Response) -> Result<Received, Fault> {
        let mut body = Vec::new();
        while let Some(bytes) = response.chunk().await.map_err(|error| Fault::Broken(self.cause(error)))? {
            if body.len() + bytes.len() > MAX_ANSWER_BYTES {
                return Err(Fault::TooLong);
            }
            body.extend_from_slice(&bytes);
        }
        Ok(Received { status: response.status(), headers: std::mem::take(response.headers_mut()), body })
    }

    fn cause(&self, error: reqwest::Error) -> String {
        self.endpoint.with_remedy(chain(&error.without_url()))
    }
}

/// Returns where an answer redirects to.
fn redirect(response: &Response) -> Option<Url> {
    if !matches!(response.status().as_u16(), 301 | 302 | 303 | 307 | 308) {
        return None;
    }
    let location = response.headers().get(LOCATION)?.to_str().ok()?;
    response.url().join(location).ok()
}

fn is_below(url: &Url, base_url: &Url) -> bool {
    let rest = url.path().strip_prefix(base_url.path().trim_end_matches('/'));
    url.origin() == base_url.origin() && rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_redirect_stays_below_the_base_url() {
        let base_url = Url::parse("https://gateway.example/shop/").unwrap();
        let is_followed = |location: &str| is_below(&base_url.join(location).unwrap(), &base_url);
        for location in ["/shop", "/shop/orders/9?page=2", "orders"] {
            assert!(is_followed(location), "{location}");
        }
        for location in ["/shopping", "/shop/../hr", "//other.example/shop", "http://gateway.example/shop"] {
            assert!(!is_followed(location), "{location}");
        }
    }
}
