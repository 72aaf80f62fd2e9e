//! A whole mail in one argument, as the Gmail API takes it.

use std::{collections::HashSet, sync::LazyLock};

use data_encoding::{BASE64_NOPAD, BASE64URL_NOPAD};
use regex::Regex;

use super::{
    mail::{self, Header},
    output::encoded,
    words::Vocabulary,
};

/// Source: RFC 2046 §5.1.1.
static BOUNDARY: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(?i-u:boundary)=(?:"([^"\n]+)"|([^ ;\n]+))"#).expect("the pattern is valid")
});
/// Headers that programs fill with random numbers, which may pass for a card's.
static GENERATED: Vocabulary =
    Vocabulary::new("message-id in-reply-to references thread-index content-type content-id");

/// A text that the mail's reader gets.
pub(super) struct Readable {
    pub(super) text: String,
    /// The source has it in base64 or quoted-printable.
    pub(super) is_encoded: bool,
}

/// Returns the mail's source. An argument that isn't base64 is taken as it is.
pub(super) fn source(argument: &str) -> String {
    let joined = argument.trim().replace(['\r', '\n'], "");
    let symbols = joined.trim_end_matches('=').as_bytes();
    match BASE64URL_NOPAD.decode(symbols).or_else(|_| BASE64_NOPAD.decode(symbols)) {
        Ok(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
        Err(_) => argument.to_owned(),
    }
}

/// Returns the headers and the body of each part of a source, without binary attachments.
pub(super) fn readable(source: &str) -> Vec<Readable> {
    let source = source.replace("\r\n", "\n");
    let mut found = Vec::new();
    for part in parts(&source) {
        let (headers, body) = mail::split_headers(part);
        let written = headers.iter().filter(|header| !GENERATED.has(header.name));
        let head = String::from_iter(written.map(|header| format!("{}: {}\n", header.name, header.value)));
        found.push(Readable { text: head, is_encoded: false });
        found.extend(decoded(&headers, body));
    }
    found
}

fn parts(source: &str) -> Vec<&str> {
    let declared = BOUNDARY.captures_iter(source).filter_map(|found| found.get(1).or(found.get(2)));
    let boundaries: HashSet<&str> = declared.map(|boundary| boundary.as_str()).collect();
    let is_boundary = |name: &str| {
        boundaries.contains(name) || name.strip_suffix("--").is_some_and(|name| boundaries.contains(name))
    };
    let mut parts = Vec::new();
    let mut start = 0;
    let mut end = 0;
    for line in source.split_inclusive('\n') {
        if line.trim_end().strip_prefix("--").is_some_and(is_boundary) {
            parts.push(&source[start..end]);
            start = end + line.len();
        }
        end += line.len();
    }
    parts.push(&source[start..]);
    parts
}

fn decoded(headers: &[Header<'_>], body: &str) -> Option<Readable> {
    let encoding = headers.iter().find(|header| header.is("content-transfer-encoding"));
    let text = match encoding.map(|header| header.value.to_ascii_lowercase()).as_deref() {
        Some("base64") => encoded::base64(body)?,
        Some("quoted-printable") => encoded::quoted_printable(body),
        _ => return Some(Readable { text: body.to_owned(), is_encoded: false }),
    };
    Some(Readable { text, is_encoded: true })
}
