//! Fuzz targets for malformed REST requests (`make fuzz`).

use std::sync::OnceLock;

use http::{HeaderMap, HeaderValue, Method, header};
use prost::Message;
use prost_reflect::{DynamicMessage, ReflectMessage as _};

use crate::{Api, Asked};

/// Reads the bytes as a request: a line with method and path, then the body.
///
/// # Panics
/// If a request that was accepted has a message that does not survive the wire, or JSON.
pub fn rest_request(bytes: &[u8]) {
    static API: OnceLock<Api> = OnceLock::new();
    let api = API.get_or_init(Api::load);
    let line = bytes.iter().position(|byte| *byte == b'\n').unwrap_or(bytes.len());
    let Ok(first) = std::str::from_utf8(&bytes[..line]) else { return };
    let body = bytes.get(line + 1..).unwrap_or_default();
    let Some((method, target)) = first.split_once(' ') else { return };
    let Ok(method) = method.parse::<Method>() else { return };
    let (path, query) = target.split_once('?').map_or((target, None), |(path, query)| (path, Some(query)));
    let Ok(found) = api.find(&method, path) else { return };
    let headers =
        HeaderMap::from_iter([(header::CONTENT_TYPE, HeaderValue::from_static("application/json"))]);
    let asked = Asked { query, headers: &headers, body, fresh_key: "fresh" };
    let Ok(message) = api.message(&found, &asked) else { return };

    let wire = message.encode_to_vec();
    let read = DynamicMessage::decode(message.descriptor(), wire.as_slice()).expect("a message is readable");
    let json = api.json(&read);
    let again = api.shapes.read(&message.descriptor(), json.clone()).expect("its JSON is as good");
    assert_eq!(api.json(&again), json, "one JSON for one message");
}

#[cfg(test)]
mod tests {
    /// The committed inputs, and everything that ever broke.
    #[test]
    fn the_corpus_does_no_harm() {
        let corpus =
            std::fs::read_dir(concat!(env!("AESP_REPOSITORY"), "/tests/fuzz/corpus/rest_request")).unwrap();
        let inputs: Vec<_> = corpus.map(|entry| std::fs::read(entry.unwrap().path()).unwrap()).collect();
        assert!(!inputs.is_empty());
        inputs.iter().for_each(|input| super::rest_request(input));
    }
}
