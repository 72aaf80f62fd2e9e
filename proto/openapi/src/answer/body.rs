//! Chooses the content block for a body. Servers mislabel bodies, so its bytes count as much as its type.

use data_encoding::BASE64;
use http::{HeaderMap, header::CONTENT_TYPE};
use serde::Serialize;

use super::{Read, charset};
use crate::{BodyFormat, read::MediaType};

const BYTES: &str = "application/octet-stream";
/// An embedded resource needs a URI. That of the request may hold a credential.
const URI: &str = "aesp://answer";
/// The images that models take. A client may fail its whole conversation on another.
const IMAGES: [&str; 4] = ["image/png", "image/jpeg", "image/gif", "image/webp"];

#[derive(Serialize)]
#[serde(tag = "type", rename_all = "lowercase", rename_all_fields = "camelCase")]
pub(super) enum Block {
    Text { text: String },
    Image { data: String, mime_type: String },
    Audio { data: String, mime_type: String },
    Resource { resource: Resource },
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Resource {
    uri: &'static str,
    mime_type: String,
    blob: String,
}

pub(super) fn read(headers: &HeaderMap, bytes: &[u8], redact: &dyn Fn(&str) -> String) -> Read {
    if bytes.is_empty() {
        return Read::default();
    }
    let header = headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let media_type = MediaType::parse(header).filter(|media_type| !media_type.is_range());
    let format = media_type.as_ref().map_or(BodyFormat::Binary, MediaType::format);
    let essence = media_type.map_or(BYTES.to_owned(), |media_type| media_type.essence);
    let mut note = None;
    if matches!(format, BodyFormat::Json | BodyFormat::Text | BodyFormat::Form)
        || is_plain_text(&essence, bytes)
    {
        let decoded = charset::decode(header, bytes);
        note = decoded.note.map(str::to_owned);
        if let Some(text) = decoded.text {
            return Read { block: Some(Block::Text { text: redact(&text) }), note };
        }
    }
    Read { block: Some(binary(essence, bytes)), note }
}

/// Returns whether a body whose type isn't one of text is text all the same: a diff, a file as `application/octet-stream`, or an error
/// page in place of a picture.
fn is_plain_text(essence: &str, bytes: &[u8]) -> bool {
    let is_media =
        ["image/", "audio/", "video/", "application/pdf"].iter().any(|kind| essence.starts_with(kind));
    if is_media && !matches!(bytes.trim_ascii_start().first(), Some(b'{' | b'[' | b'<')) {
        return false;
    }
    let is_document = bytes.starts_with(b"%PDF-") || bytes.starts_with(b"{\\rtf");
    !is_document && !charset::has_controls(bytes) && str::from_utf8(bytes).is_ok()
}

fn binary(essence: String, bytes: &[u8]) -> Block {
    let data = BASE64.encode(bytes);
    let mime_type = if essence == "image/jpg" { "image/jpeg".to_owned() } else { essence };
    if IMAGES.contains(&mime_type.as_str()) {
        Block::Image { data, mime_type }
    } else if mime_type.starts_with("audio/") {
        Block::Audio { data, mime_type }
    } else {
        Block::Resource { resource: Resource { uri: URI, mime_type, blob: data } }
    }
}
