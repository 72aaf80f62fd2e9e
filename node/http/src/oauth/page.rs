//! The login and logout pages.

use std::collections::HashMap;

use askama::Template;
use axum::{
    http::{HeaderValue, StatusCode, header},
    response::Response,
};

use crate::page::{Notice, page};

/// Allows the script of `send.html`, by its digest.
const SUBMIT_POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; script-src 'sha256-ePniVEkSivX/c7XWBGafqh8tSpiRrKiqYeqbG7N1TOE='; base-uri 'none'; \
                             frame-ancestors 'none'";

/// The page on which somebody logs in for a client.
#[derive(Template)]
#[template(path = "authorize.html")]
pub(super) struct Page<'a> {
    /// What the client calls itself; it may say anything.
    pub(super) client: &'a str,
    /// Where the login leads to.
    pub(super) redirect_uri: &'a str,
    /// The only toolset that the client wants to use; empty if it wants the whole Host.
    pub(super) toolset: &'a str,
    /// The client's whole request, to be sent again.
    pub(super) request: &'a str,
    /// Ties what is sent to this very page.
    pub(super) token: &'a str,
    /// What was wrong the last time.
    pub(super) problem: &'a str,
}

#[derive(Template)]
#[template(path = "arrived.html")]
struct Arrived<'a> {
    tenant: &'a str,
    provider: &'a str,
    code: &'a str,
}

#[derive(Template)]
#[template(path = "send.html")]
struct Form<'a> {
    provider: &'a str,
    address: &'a str,
    fields: &'a HashMap<String, String>,
}

/// Shows the user an error that can't be returned to the client.
pub(super) fn problem(text: &str) -> Response {
    page(StatusCode::BAD_REQUEST, &Notice { title: "This login can't go on", problem: text, lines: &[] })
}

/// Shows somebody who has come from an identity provider's own page how to go on.
pub(super) fn arrived(tenant: &str, provider: &str, code: &str) -> Response {
    page(StatusCode::OK, &Arrived { tenant, provider, code })
}

/// Has the browser send a form to an identity provider, by itself where it runs scripts.
pub(super) fn send(provider: &str, address: &str, fields: &HashMap<String, String>) -> Response {
    let mut response = page(StatusCode::OK, &Form { provider, address, fields });
    response.headers_mut().insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(SUBMIT_POLICY));
    response
}

/// Shows the user that their logins have ended.
pub(super) fn logged_out() -> Response {
    page(StatusCode::OK, &Notice { title: "You are logged out", problem: "", lines: &[] })
}

#[cfg(test)]
mod tests {
    use aws_lc_rs::digest::{SHA256, digest};
    use data_encoding::BASE64;
    use http_body_util::BodyExt as _;

    use super::*;
    use crate::page::POLICY;

    #[tokio::test]
    async fn a_form_goes_on_by_itself_and_holds_no_other_script() {
        let evil = "\"><script>alert('x')</script>";
        let response = send(evil, evil, &HashMap::from([(evil.into(), evil.into())]));
        let policy = response.headers()[header::CONTENT_SECURITY_POLICY].to_str().unwrap().to_owned();
        let body = response.into_body().collect().await.unwrap().to_bytes();
        let body = String::from_utf8(body.to_vec()).unwrap();
        assert_eq!(body.matches("<script").count(), 1, "{body}");
        let script = body.split_once("<script>").unwrap().1.split_once("</script>").unwrap().0;
        let digest = BASE64.encode(digest(&SHA256, script.as_bytes()).as_ref());
        assert!(policy.contains(&format!("script-src 'sha256-{digest}'")), "{policy}");
    }

    #[tokio::test]
    async fn what_a_client_says_of_itself_stays_text() {
        let evil = "\"><script>alert('x')</script>";
        let shown = Page {
            client: evil,
            redirect_uri: evil,
            toolset: evil,
            request: evil,
            token: "t",
            problem: evil,
        };
        let response = page(StatusCode::OK, &shown);
        assert_eq!(response.headers()[header::CONTENT_SECURITY_POLICY], POLICY);
        let body = response.into_body().collect().await.unwrap().to_bytes();
        let body = String::from_utf8(body.to_vec()).unwrap();
        assert!(!body.contains("<script") && body.contains("&#34;&#62;&#60;script&#62;"));
    }
}
