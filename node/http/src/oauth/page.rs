//! The login and logout pages.

use std::collections::HashMap;

use axum::{
    http::{HeaderValue, StatusCode, header},
    response::Response,
};

use crate::page::{escape, page};

/// The one script of all pages, by its digest in the page's policy.
const SUBMIT: &str = "document.forms[0].submit()";
const SUBMIT_POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; script-src 'sha256-ePniVEkSivX/c7XWBGafqh8tSpiRrKiqYeqbG7N1TOE='; base-uri 'none'; \
                             frame-ancestors 'none'";

/// What the page says.
pub(super) struct Page<'a> {
    /// What the client calls itself; it may say anything.
    pub(super) client: &'a str,
    /// Where the login leads to.
    pub(super) redirect_uri: &'a str,
    /// The client's whole request, to be sent again.
    pub(super) request: &'a str,
    /// Ties what is sent to this very page.
    pub(super) token: &'a str,
    /// What was wrong the last time.
    pub(super) problem: &'a str,
}

impl Page<'_> {
    pub(super) fn show(&self) -> Response {
        let client = if self.client.is_empty() { "A program without a name" } else { self.client };
        let problem = match self.problem {
            "" => String::new(),
            problem => format!("<p class=\"problem\" role=\"alert\">{}</p>", escape(problem)),
        };
        let hidden = format!(
            "<input type=\"hidden\" name=\"request\" value=\"{}\"><input type=\"hidden\" name=\"page\" value=\"{}\">",
            escape(self.request),
            escape(self.token)
        );
        let body = format!(
            "<h1>{} wants to act as you</h1>\
             <p>It calls tools through this Host with your permissions, until you end it. You will be sent to <code>{}</code>. \
             Go on only if you have just started this login yourself.</p>{problem}\
             <form method=\"post\" action=\"/oauth/authorize\">{hidden}<fieldset><legend>Your organisation</legend>\
             <label for=\"tenant\">Its name here</label><input id=\"tenant\" name=\"tenant\" autocomplete=\"organization\" required>\
             <label for=\"provider\">Identity provider, if it has several</label><input id=\"provider\" name=\"provider\">\
             <button>Log in there</button></fieldset></form>\
             <form method=\"post\" action=\"/oauth/authorize\">{hidden}<fieldset><legend>An account of this Host</legend>\
             <label for=\"api_key\">API key</label>\
             <input id=\"api_key\" name=\"api_key\" type=\"password\" autocomplete=\"current-password\" required>\
             <button>Log in</button></fieldset></form>",
            escape(client),
            escape(self.redirect_uri),
        );
        page(StatusCode::OK, &body)
    }
}

/// Shows what can't be told to the client.
pub(super) fn problem(text: &str) -> Response {
    let body =
        format!("<h1>This login can't go on</h1><p class=\"problem\" role=\"alert\">{}</p>", escape(text));
    page(StatusCode::BAD_REQUEST, &body)
}

/// Shows somebody who has come from an identity provider's own page how to go on.
pub(super) fn arrived(tenant: &str, provider: &str, code: &str) -> Response {
    let command = format!("aesp login --tenant {tenant} --provider {provider} --arrived {code}");
    let body = format!(
        "<h1>You are logged in at {}</h1><p>Go on in the terminal with this command, within five minutes. Whoever has it is you: give it to \
         nobody, and close this window if you did not come here by yourself.</p><p><code>{}</code></p>",
        escape(provider),
        escape(&command)
    );
    page(StatusCode::OK, &body)
}

/// Has the browser send a form to an identity provider, by itself where it runs scripts.
pub(super) fn send(provider: &str, address: &str, fields: &HashMap<String, String>) -> Response {
    let fields = fields.iter().map(|(name, value)| {
        format!("<input type=\"hidden\" name=\"{}\" value=\"{}\">", escape(name), escape(value))
    });
    let body = format!(
        "<h1>On to {}</h1><form method=\"post\" action=\"{}\">{}<button>Go on</button></form><script>{SUBMIT}</script>",
        escape(provider),
        escape(address),
        fields.collect::<String>(),
    );
    let mut response = page(StatusCode::OK, &body);
    response.headers_mut().insert(header::CONTENT_SECURITY_POLICY, HeaderValue::from_static(SUBMIT_POLICY));
    response
}

/// Tells somebody that its logins have ended.
pub(super) fn logged_out() -> Response {
    page(StatusCode::OK, "<h1>You are logged out</h1>")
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
        let digest = BASE64.encode(digest(&SHA256, SUBMIT.as_bytes()).as_ref());
        let policy = response.headers()[header::CONTENT_SECURITY_POLICY].to_str().unwrap();
        assert!(policy.contains(&format!("script-src 'sha256-{digest}'")), "{policy}");
        let body = response.into_body().collect().await.unwrap().to_bytes();
        let body = String::from_utf8(body.to_vec()).unwrap();
        assert_eq!(body.matches("<script").count(), 1, "{body}");
    }

    #[tokio::test]
    async fn what_a_client_says_of_itself_stays_text() {
        let evil = "\"><script>alert('x')</script>";
        let page = Page { client: evil, redirect_uri: evil, request: evil, token: "t", problem: evil };
        let response = page.show();
        assert_eq!(response.headers()[header::CONTENT_SECURITY_POLICY], POLICY);
        let body = response.into_body().collect().await.unwrap().to_bytes();
        let body = String::from_utf8(body.to_vec()).unwrap();
        assert!(!body.contains("<script") && body.contains("&quot;&gt;&lt;script&gt;"));
    }
}
