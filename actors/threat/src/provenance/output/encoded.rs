//! Decodes the text that services and mail programs encode. Each function takes time linear in its input, and none is recursive in
//! what it decodes.

use std::sync::LazyLock;

use data_encoding::{BASE64_NOPAD, HEXUPPER};
use regex::Regex;
use serde_json::Value;

/// Gmail's `data` and `raw`, GitHub's and GitLab's `content`, Microsoft Graph's `contentBytes`, and MCP's `blob`.
const BASE64_KEYS: [&str; 5] = ["data", "raw", "content", "contentBytes", "blob"];
const MEDIA: [&str; 3] = ["image", "audio", "video"];
/// Text in an old character set has fewer control characters than one in so many bytes. Compressed data has one in nine.
const BYTES_PER_CONTROL: usize = 20;

/// Source: RFC 2045 §6.7.
static QUOTED_PRINTABLE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"=\r?\n|=3D|=40").expect("the pattern is valid"));
/// Source: RFC 2045 §6.1.
static BASE64_HEADER: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?i-u)content-transfer-encoding: *base64").expect("the pattern is valid"));

/// Calls `found` with each text that a JSON document has in base64.
pub(super) fn in_json(value: &Value, found: &mut impl FnMut(&str)) {
    match value {
        Value::Array(items) => items.iter().for_each(|item| in_json(item, found)),
        Value::Object(members) => {
            for (key, member) in members {
                match member.as_str() {
                    Some(text) if BASE64_KEYS.contains(&key.as_str()) && !is_media(value) => {
                        base64(text).iter().for_each(|text| found(text));
                    }
                    Some(_) => {}
                    None => in_json(member, found),
                }
            }
        }
        _ => {}
    }
}

/// Calls `found` with each further reading of a text that may be the source of a mail or a calendar.
pub(super) fn in_text(text: &str, found: &mut impl FnMut(&str)) {
    if !text.contains('\n') {
        return;
    }
    if QUOTED_PRINTABLE.is_match(text) {
        found(&quoted_printable(text));
    }
    // Source: RFC 5545 §3.1 and §3.3.11. vCards are written in the same way.
    if text.contains("BEGIN:V") {
        let unfolded = text.replace("\r\n", "\n").replace("\n ", "").replace("\n\t", "");
        found(&unfolded.replace("\\n", "\n").replace("\\,", ",").replace("\\;", ";"));
    }
    in_mail(text, found);
}

/// Calls `found` with each text that the source of a mail has in base64.
pub(super) fn in_mail(source: &str, found: &mut impl FnMut(&str)) {
    for part in BASE64_HEADER.split(source).skip(1) {
        let lines = part.lines().skip(1).skip_while(|line| !line.is_empty()).skip(1);
        let body = String::from_iter(lines.take_while(|line| !line.is_empty() && !line.starts_with("--")));
        base64(&body).iter().for_each(|text| found(text));
    }
}

fn is_media(object: &Value) -> bool {
    let mut types = ["mimeType", "contentType"].into_iter().filter_map(|key| object[key].as_str());
    types.any(|name| MEDIA.iter().any(|medium| name.starts_with(medium)))
}

/// Decodes either alphabet, with or without padding and line breaks. Returns nothing for binary data.
pub(crate) fn base64(text: &str) -> Option<String> {
    let mut symbols = Vec::new();
    for byte in text.bytes() {
        match byte {
            b'\r' | b'\n' | b'=' => {}
            b'-' | b'+' => symbols.push(b'+'),
            b'_' | b'/' => symbols.push(b'/'),
            _ if byte.is_ascii_alphanumeric() => symbols.push(byte),
            _ => return None,
        }
    }
    let error = match String::from_utf8(BASE64_NOPAD.decode(&symbols).ok()?) {
        Ok(text) => return Some(text),
        Err(error) => error,
    };
    let bytes = error.as_bytes();
    let controls = bytes.iter().filter(|byte| byte.is_ascii_control() && !byte.is_ascii_whitespace()).count();
    (controls * BYTES_PER_CONTROL < bytes.len()).then(|| String::from_utf8_lossy(bytes).into_owned())
}

pub(crate) fn quoted_printable(text: &str) -> String {
    let joined = text.replace("=\r\n", "").replace("=\n", "");
    let mut parts = joined.as_bytes().split(|byte| *byte == b'=');
    let mut plain = parts.next().unwrap_or_default().to_vec();
    for part in parts {
        match part.get(..2).and_then(|digits| HEXUPPER.decode(digits).ok()) {
            Some(byte) => plain.extend(byte.iter().chain(&part[2..])),
            None => plain.extend(b"=".iter().chain(part)),
        }
    }
    String::from_utf8_lossy(&plain).into_owned()
}
