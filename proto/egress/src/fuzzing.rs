//! What the fuzzer feeds, and what must hold.

use crate::{HostPattern, request::Request};

/// Parses a program's request to its proxy. The target is printable, and a list covers it only by its own name.
///
/// # Panics
/// If that doesn't hold.
pub fn proxy_request(bytes: &[u8]) {
    let Some(request) = Request::parse(bytes) else { return };
    let target = request.target.to_string();
    assert!(target.bytes().all(|byte| byte.is_ascii_graphic()), "{target:?}");
    let listed: HostPattern = "api.example.com:443".parse().expect("is a pattern");
    let is_listed = matches!(target.as_str(), "api.example.com:443" | "api.example.com.:443");
    assert_eq!(listed.covers(&request.target), is_listed, "{target}");
    if let Some(head) = request.forwarded {
        assert_eq!(head.windows(4).position(|bytes| bytes == b"\r\n\r\n"), Some(head.len() - 4));
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_fuzz_corpus_passes() {
        let corpus = std::path::Path::new(env!("AESP_REPOSITORY")).join("tests/fuzz/corpus/proxy_request");
        for entry in std::fs::read_dir(corpus).unwrap() {
            super::proxy_request(&std::fs::read(entry.unwrap().path()).unwrap());
        }
    }
}
