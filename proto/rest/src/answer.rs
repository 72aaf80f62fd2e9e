use bytes::Bytes;
use data_encoding::BASE64URL_NOPAD;
use http::{HeaderMap, HeaderValue, Response, StatusCode, Uri, header};
use prost_reflect::DynamicMessage;
use sha2::{Digest, Sha256};

use crate::{Api, Found};

/// An answer belongs to its caller alone, and is asked for again each time.
const READ: HeaderValue = HeaderValue::from_static("private, no-cache");
const DONE: HeaderValue = HeaderValue::from_static("no-store");
/// 16 bytes of a hash distinguish any two answers.
const TAG_BYTES: usize = 16;

impl Api {
    /// Returns the HTTP answer for what an RPC answered to the request with this address and these headers.
    ///
    /// What is read has an `ETag`, by which a client that has it already is not sent it again, and, if there is more, a `Link` to the next
    /// page.
    #[must_use]
    pub fn answer(
        &self,
        found: &Found<'_>,
        uri: &Uri,
        asked: &HeaderMap,
        message: &DynamicMessage,
    ) -> Response<Bytes> {
        let json = self.json(message);
        let body = json.to_string();
        let mut headers = HeaderMap::new();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
        headers.insert(header::CACHE_CONTROL, if found.route.is_read() { READ } else { DONE });
        let mut status = StatusCode::OK;
        if found.route.is_read() {
            let version = if found.route.is_versioned { json["version"].as_u64() } else { None };
            let version = version.map(|version| format!("{version}-")).unwrap_or_default();
            let hash = BASE64URL_NOPAD.encode(&Sha256::digest(&body)[..TAG_BYTES]);
            let tag = format!("\"{version}{hash}\"");
            if has_already(asked, &tag) {
                status = StatusCode::NOT_MODIFIED;
            }
            headers.extend(HeaderValue::from_str(&tag).ok().map(|tag| (header::ETAG, tag)));
            let next = json["next_cursor"].as_str().filter(|cursor| !cursor.is_empty());
            let next = next.and_then(|cursor| HeaderValue::from_str(&next_page(uri, cursor)).ok());
            headers.extend(next.map(|next| (header::LINK, next)));
        }
        let mut response = Response::new(if status == StatusCode::OK { body.into() } else { Bytes::new() });
        *response.status_mut() = status;
        *response.headers_mut() = headers;
        response
    }

    /// Returns the data of an event, and the cursor behind it, if the stream can be resumed.
    #[must_use]
    pub fn event(&self, message: &DynamicMessage) -> (String, Option<String>) {
        let json = self.json(message);
        let cursor = json["cursor"].as_str().filter(|cursor| !cursor.is_empty()).map(str::to_owned);
        (json.to_string(), cursor)
    }
}

/// Source: RFC 9110, `If-None-Match`, which compares weakly.
fn has_already(asked: &HeaderMap, tag: &str) -> bool {
    let lists = asked.get_all(header::IF_NONE_MATCH).into_iter().filter_map(|value| value.to_str().ok());
    let mut known = lists.flat_map(|list| list.split(',')).map(str::trim);
    known.any(|known| known == "*" || known.trim_start_matches("W/") == tag)
}

/// Source: RFC 8288.
fn next_page(uri: &Uri, cursor: &str) -> String {
    let before = form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes());
    let query = form_urlencoded::Serializer::new(String::new())
        .extend_pairs(before.filter(|(name, _)| name != "cursor"))
        .append_pair("cursor", cursor)
        .finish();
    format!("<{}?{query}>; rel=\"next\"", uri.path())
}

#[cfg(test)]
mod tests {
    use http::Method;

    use super::*;

    #[test]
    fn a_page_leads_to_the_next_and_is_not_sent_twice() {
        let api = Api::load();
        let uri: Uri = "/v1/tenants?limit=2&cursor=a".parse().unwrap();
        let found = api.find(&Method::GET, uri.path()).unwrap();
        let mut message = DynamicMessage::new(found.route.output());
        message.set_field_by_name("next_cursor", prost_reflect::Value::String("b&c".into()));
        let mut headers = HeaderMap::new();
        let first = api.answer(&found, &uri, &headers, &message);
        assert_eq!(first.headers()[header::LINK], "</v1/tenants?limit=2&cursor=b%26c>; rel=\"next\"");
        let body: serde_json::Value = serde_json::from_slice(first.body()).unwrap();
        assert_eq!(body, serde_json::json!({ "tenants": [], "next_cursor": "b&c" }));
        let tag = first.headers()[header::ETAG].clone();
        headers.insert(header::IF_NONE_MATCH, format!("\"x\", W/{}", tag.to_str().unwrap()).parse().unwrap());
        let second = api.answer(&found, &uri, &headers, &message);
        assert_eq!((second.status(), second.body().len()), (StatusCode::NOT_MODIFIED, 0));
        assert_eq!(second.headers()[header::ETAG], tag);
        message.set_field_by_name("next_cursor", prost_reflect::Value::String(String::new()));
        let last = api.answer(&found, &uri, &headers, &message);
        assert!(last.status() == StatusCode::OK && !last.headers().contains_key(header::LINK));
    }
}
