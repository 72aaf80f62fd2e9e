//! Sends an operation's request, and reads its answer.

use std::collections::{BTreeMap, HashMap};

use aesp_openapi::RequestError;
use aesp_openapi_server::Route;
use aesp_proto::chain;
use http::{
    HeaderMap, HeaderValue, Method, StatusCode,
    header::{LOCATION, USER_AGENT},
};
use reqwest::{Client, Request, Response, Url};

use super::secrets::{Own, Values};
use crate::{McpEndpoint, fault::Fault, selection::Offered};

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
    pub(super) values: Values,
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
    /// Makes the request for a call's arguments, which are JSON.
    pub(super) fn request(
        &self,
        route: &Route,
        own: &[Own],
        arguments: &str,
    ) -> Result<Request, RequestError> {
        let mut base_url = self.endpoint.url().clone();
        if let Some(path) = &route.base_path {
            base_url.set_path(path);
        }
        let mut made = route.operation.request(&base_url, &self.values.supplied(own), arguments)?;
        // INVARIANT: the secrets, and the operator's rules for destinations, are for the server's origin alone.
        if made.url.origin() != base_url.origin() {
            return Err(RequestError::Definition("has an operation that leaves its origin".to_owned()));
        }
        made.headers.entry(USER_AGENT).or_insert(HeaderValue::from_static(AGENT));
        let method = Method::from_bytes(made.method.as_str().as_bytes()).expect("it is a standard method");
        let request = self.http.request(method, made.url).headers(made.headers).body(made.body);
        request.build().map_err(|error| RequestError::Definition(chain(&error.without_url())))
    }

    /// Sends a request once. Only one that reads follows redirects, and only within its origin.
    pub(super) async fn send(&self, mut request: Request) -> Result<Received, Fault> {
        let reads = [Method::GET, Method::HEAD].contains(request.method());
        let mut redirects = 0;
        loop {
            let again = if reads && redirects < MAX_REDIRECTS { request.try_clone() } else { None };
            let response = self.http.execute(request).await.map_err(|error| self.fault(error))?;
            let Some((mut next, url)) = again.zip(redirect(&response)) else {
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

    /// Only a request that got no connection is known not to have run.
    fn fault(&self, error: reqwest::Error) -> Fault {
        if error.is_connect() { Fault::NotRun(self.cause(error)) } else { Fault::Broken(self.cause(error)) }
    }

    fn cause(&self, error: reqwest::Error) -> String {
        self.endpoint.with_remedy(chain(&error.without_url()))
    }
}

/// Returns where an answer redirects to, if that is at the same origin.
fn redirect(response: &Response) -> Option<Url> {
    if !matches!(response.status().as_u16(), 301 | 302 | 303 | 307 | 308) {
        return None;
    }
    let location = response.headers().get(LOCATION)?.to_str().ok()?;
    response.url().join(location).ok().filter(|url| url.origin() == response.url().origin())
}
