//! Reads a document from a file, or downloads it. No credential goes with the download.

use std::{path::Path, time::Duration};

use aesp_http::{Endpoint, Material, describe};
use aesp_node_command::{failure::Failure, file};
use aesp_openapi_server::MAX_DOCUMENT_BYTES;
use aesp_proto::{redact_url, v1};
use reqwest::{header::ACCEPT, redirect::Policy};
use url::Url;

const TIMEOUT: Duration = Duration::from_secs(120);
const MAX_REDIRECTS: usize = 5;

/// A document's text.
pub(super) struct Source {
    pub(super) text: String,
    /// Where it was downloaded from, after any redirects.
    pub(super) url: Option<Url>,
}

impl Source {
    /// Reads the document of the server at `remote`.
    pub(super) async fn read(place: &str, remote: &v1::RemoteServer) -> Result<Self, Failure> {
        if !place.contains("://") {
            return Ok(Self { text: file::text(Path::new(place))?, url: None });
        }
        download(place, remote).await.map_err(|cause| {
            Failure::local(
                format!("can't download the document from {}: {cause}", redact_url(place)),
                "give a private authority with --server-ca, or download the document yourself and name the file",
            )
        })
    }
}

async fn download(place: &str, remote: &v1::RemoteServer) -> Result<Source, String> {
    let url = Url::parse(place).map_err(|error| error.to_string())?;
    let is_elsewhere = Url::parse(&remote.url).is_ok_and(|server| server.origin() != url.origin());
    let ca = (!remote.ca_pem.is_empty() && !is_elsewhere).then(|| remote.ca_pem.clone().into_bytes());
    let endpoint = Endpoint::new("the document", place, TIMEOUT);
    let material = Material::read(&endpoint)?.trusting(ca);
    let client = aesp_http::client(&endpoint, &material)?.redirect(Policy::limited(MAX_REDIRECTS));
    let request = client.build().map_err(describe)?.get(url);
    let mut answer = request.header(ACCEPT, "application/json, */*").send().await.map_err(describe)?;
    if !answer.status().is_success() {
        return Err(format!("HTTP {}", answer.status()));
    }
    let mut body = Vec::new();
    while let Some(chunk) = answer.chunk().await.map_err(describe)? {
        body.extend_from_slice(&chunk);
        if body.len() > MAX_DOCUMENT_BYTES {
            return Err(format!("it is longer than {} MiB", MAX_DOCUMENT_BYTES >> 20));
        }
    }
    let text = file::decoded(&body).ok_or("it is not UTF-8")?;
    Ok(Source { text, url: Some(answer.url().clone()) })
}
