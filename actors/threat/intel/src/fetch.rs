//! Gets a feed's document from a file, a URL or the pages of a TAXII collection.

use std::{error::Error, path::Path};

use aesp_keys::Secrets;
use aesp_outbound::{Answer, Http, LateSecret, credential};
use aesp_proto::Redactor;
use bytes::Bytes;
use data_encoding::BASE64;
use http::{
    HeaderValue, Request, Response,
    header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE},
};
use tokio::{fs::File, io::AsyncReadExt, task::spawn_blocking, time::sleep};
use url::Url;
use zeroize::Zeroizing;

use super::{FeedConfig, FeedKind, stix::Objects};

/// Of a file, a download or one page.
const DOCUMENT_BYTES: usize = 256 << 20;
/// Of all pages or events of one refresh.
pub(super) const REFRESH_BYTES: usize = 2 << 30;
const PAGES: usize = 100_000;
/// How often a later page is requested again after a `Retry-After`. Starting over would meet the same rate limit at the same page.
const PAGE_WAITS: u32 = 3;
const PAGE_OBJECTS: &str = "1000";
const TAXII: &str = "application/taxii+json";

/// Why a refresh failed, for the operator.
pub(super) type Failure = Box<dyn Error + Send + Sync>;

pub(super) async fn file(path: &Path) -> Result<Bytes, Failure> {
    let mut document = Vec::new();
    let read =
        async { File::open(path).await?.take(DOCUMENT_BYTES as u64 + 1).read_to_end(&mut document).await };
    if read.await.map_err(|error| format!("{}: {error}", path.display()))? > DOCUMENT_BYTES {
        return Err(format!("it has more than {DOCUMENT_BYTES} bytes").into());
    }
    Ok(document.into())
}

pub(super) struct Server {
    kind: FeedKind,
    url: Url,
    http: Http,
    user: String,
    secret: LateSecret,
}

impl Server {
    /// Returns nothing for a feed without a URL.
    pub(super) fn new(name: &str, config: &FeedConfig, secrets: &Secrets) -> Result<Option<Self>, String> {
        let Some(endpoint) = config.endpoint(name) else { return Ok(None) };
        Ok(Some(Self {
            kind: config.kind,
            url: aesp_outbound::operator_url(&endpoint.target).ok_or("its url is not permitted")?,
            http: Http::new(&endpoint)?.bounded(DOCUMENT_BYTES),
            user: config.user.clone(),
            secret: LateSecret::new(secrets.clone(), config.secret.clone()),
        }))
    }

    pub(super) fn path(&self) -> &str {
        self.url.path()
    }

    /// Returns whether it has asked to wait.
    pub(super) fn is_busy(&self) -> bool {
        self.http.retry_after().is_some()
    }

    /// Returns a redactor for the secrets of its requests, which any answer may quote.
    pub(super) async fn redactor(&self) -> Redactor {
        // A secret that can't be read wasn't sent.
        let authorization = self.authorization().await.ok().flatten();
        aesp_outbound::redactor(&self.url, authorization.as_ref())
    }

    pub(super) async fn document(&self) -> Result<Bytes, Failure> {
        self.document_at(self.path()).await
    }

    /// Gets another path of this server, with the same query.
    pub(super) async fn document_at(&self, path: &str) -> Result<Bytes, Failure> {
        let mut url = self.url.clone();
        url.set_path(path);
        // MISP's API chooses between pages and JSON by this header.
        let accept = if self.kind == FeedKind::Misp { "application/json" } else { "*/*" };
        Ok(self.get(&url, accept).await?.into_body())
    }

    /// Returns the indicators that were added after a time of the server's, or all, and the time at which the last was added.
    ///
    /// Source: TAXII 2.1 §3.5 and §5.4.
    pub(super) async fn collection(
        &self,
        mut after: Option<String>,
    ) -> Result<(Objects, Option<String>), Failure> {
        let mut first = self.url.clone();
        first.set_path(&format!(
            "{}/objects/",
            self.url.path().trim_end_matches('/').trim_end_matches("/objects")
        ));
        let is_absent = |name: &str| self.url.query_pairs().all(|(given, _)| given != name);
        let filters = [("match[type]", "indicator"), ("limit", PAGE_OBJECTS)];
        first.query_pairs_mut().extend_pairs(filters.iter().filter(|(name, _)| is_absent(name)));
        let mut previous = Bytes::new();
        let mut objects = Objects::default();
        let mut last = after.clone();
        let mut next = None;
        let mut bytes = 0;
        for number in 0..PAGES {
            let mut url = first.clone();
            if after.is_some() {
                url.query_pairs_mut()
                    .clear()
                    .extend_pairs(first.query_pairs().filter(|(name, _)| name != "added_after"));
            }
            let paging = [("added_after", after.clone()), ("next", next)];
            url.query_pairs_mut()
                .extend_pairs(paging.into_iter().filter_map(|(name, value)| Some((name, value?))));
            let waits = if number == 0 { 0 } else { PAGE_WAITS };
            let (head, body) = self.page(&url, waits).await?.into_parts();
            let header = |name: &str| head.headers.get(name).and_then(|value| value.to_str().ok());
            bytes += body.len();
            if bytes > REFRESH_BYTES {
                return Err(format!("its pages have more than {REFRESH_BYTES} bytes").into());
            }
            // Some servers keep one `next` for all pages, so only the content shows this.
            if std::mem::replace(&mut previous, body.clone()) == body {
                return Err("it sends the same page again; a cache may be ignoring the query".into());
            }
            let page;
            (page, objects) = spawn_blocking(move || (objects.add(&body), objects)).await?;
            let page = page?;
            if !page.is_stix && !header(CONTENT_TYPE.as_str()).is_some_and(|media| media.starts_with(TAXII)) {
                return Err("its answer is JSON, but not a TAXII 2.1 envelope".into());
            }
            last = header("x-taxii-date-added-last").map(str::to_owned).or(last);
            next = page.next;
            if !page.more {
                return Ok((objects, last));
            }
            // A server without `next` pages by time.
            if next.is_none() {
                if last == after {
                    return Err("it announces more objects, but neither `next` nor a later date".into());
                }
                after.clone_from(&last);
            }
        }
        Err(format!("it has more than {PAGES} pages").into())
    }

    async fn page(&self, url: &Url, mut waits: u32) -> Result<Response<Bytes>, Failure> {
        loop {
            let page = self.get(url, "application/taxii+json;version=2.1").await;
            match self.http.retry_after() {
                Some(wait) if page.is_err() && waits > 0 => sleep(wait).await,
                _ => return page,
            }
            waits -= 1;
        }
    }

    async fn authorization(&self) -> Result<Option<HeaderValue>, Failure> {
        let Some(secret) = self.secret.newest().await? else { return Ok(None) };
        let value = if !self.user.is_empty() {
            let pair = Zeroizing::new(format!("{}:{}", self.user, secret.expose()));
            credential("Basic", &Zeroizing::new(BASE64.encode(pair.as_bytes())))?
        } else if self.kind == FeedKind::Misp {
            // MISP takes its key without a scheme. Source: its `AppController::__loginByAuthKey`.
            let mut key = HeaderValue::from_str(secret.expose())?;
            key.set_sensitive(true);
            key
        } else {
            credential("Bearer", secret.expose())?
        };
        Ok(Some(value))
    }

    async fn get(&self, url: &Url, accept: &str) -> Result<Response<Bytes>, Failure> {
        let mut request = Request::get(url.as_str()).header(ACCEPT, accept);
        let authorization = self.authorization().await?;
        if let Some(value) = authorization {
            request = request.header(AUTHORIZATION, value);
        }
        let request = request.body(Bytes::new())?;
        let redactor = aesp_outbound::redactor(url, request.headers().get(AUTHORIZATION));
        let response = self.http.send(request).await?;
        let status = response.status();
        if !status.is_success() {
            let retry_after = aesp_outbound::retry_after(response.headers());
            let body = response.into_body().into();
            let answer =
                Answer { status, retry_after, content_type: String::new(), cookies: None, body, redactor };
            return Err(answer.failure().into());
        }
        Ok(response)
    }
}
