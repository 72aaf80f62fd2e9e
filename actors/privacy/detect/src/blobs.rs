//! Opens the base64 blobs whose media type says that they are text, or says nothing while their content is plainly text.
//!
//! The opened document is the input with each such blob replaced by its text, as an ordinary JSON string. It is scanned like any other, so
//! keys, records and repeated values reach into a blob and out of it. [`splice`](crate::splice) encodes the masked texts again.
//! A part of a mail's source is opened in the same way, amid its string.

mod search;

use std::{borrow::Cow, fmt, ops::Range};

use aesp_decode::{
    base64::{self, Dialect},
    escapes,
    mime::Wrapping,
};
use aesp_records::Escapes;
use serde_json::Value;

use self::search::MediaType;
pub(crate) use self::search::{head_of_text_url, may_be_blob, may_name_blob};
use crate::{Error, Finding, evidence::Running};

/// A document whose text blobs are decoded.
pub struct Opened {
    pub(crate) json: Vec<u8>,
    /// In order.
    pub(crate) blobs: Vec<Blob>,
    /// Where the blobs begin that are said to be text, and can't be read. In order.
    unreadable: Vec<usize>,
}

pub(crate) struct Blob {
    /// Its base64 in the input.
    pub(crate) encoded: Range<usize>,
    /// Its text in the opened document.
    pub(crate) decoded: Range<usize>,
    /// How many JSON strings enclose it.
    depth: u8,
    dialect: Dialect,
    wrapping: Option<Wrapping>,
    /// What stands before its base64, if it is a `data:` URL.
    head: String,
}

/// What a string of an opened document is.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Content {
    /// A blob's text.
    Decoded,
    /// A value of the JSON in a blob.
    Inside,
    Unreadable,
    Other,
}

impl Opened {
    /// Opens a document, if it has a blob that is said to be text. A stream's running text is left as it is.
    pub(crate) fn of(
        json: &[u8],
        schema: Option<&Value>,
        running: &[Running],
    ) -> Result<Option<Self>, Error> {
        let mut opened = Self { json: Vec::new(), blobs: Vec::new(), unreadable: Vec::new() };
        let mut copied = 0;
        for found in search::text_blobs(json, schema, running)? {
            let Some((bytes, dialect)) = base64::decode(&found.text) else { continue };
            opened.json.extend_from_slice(&json[copied..found.span.start]);
            copied = found.span.start;
            let start = opened.json.len();
            // A key or a long word is valid base64 too, but not that of UTF-8.
            if found.may_be_plain && str::from_utf8(&bytes).is_err() {
                continue;
            }
            let is_said_to_be_text = found.media_type == MediaType::Text && !found.may_be_plain;
            if found.is_shallow()
                && let Some(text) = dialect.text(&bytes)
                && (is_said_to_be_text || is_plain(&text))
            {
                opened.json.extend_from_slice(escaped(&text, found.depth).as_bytes());
                copied = found.span.end;
                let decoded = start..opened.json.len();
                opened.blobs.push(Blob {
                    encoded: found.span,
                    decoded,
                    depth: found.depth,
                    dialect,
                    wrapping: found.wrapping,
                    head: found.head,
                });
            } else if is_said_to_be_text && found.is_surely_base64() {
                opened.unreadable.push(start);
            }
        }
        if opened.blobs.is_empty() && opened.unreadable.is_empty() {
            return Ok(None);
        }
        opened.json.extend_from_slice(&json[copied..]);
        Ok(Some(opened))
    }

    /// Returns what the string is whose text begins at an offset.
    pub(crate) fn content_at(&self, start: usize) -> Content {
        let next = self.blobs.partition_point(|blob| blob.decoded.end <= start);
        match self.blobs.get(next) {
            Some(blob) if blob.decoded.start == start => Content::Decoded,
            Some(blob) if blob.decoded.start < start => Content::Inside,
            _ if self.unreadable.binary_search(&start).is_ok() => Content::Unreadable,
            _ => Content::Other,
        }
    }
}

/// Returns whether a text has no control characters but those of text files, terminals and HL7's frames. PDF and RTF may be ASCII, but encode their text.
fn is_plain(text: &str) -> bool {
    // An archive has hundreds in each header.
    const MAX_STRAY_NULS: usize = 16;
    let is_control = |character: char| {
        character.is_control() && !matches!(character, '\0' | '\x07'..='\r' | '\x1a'..='\x1c')
    };
    text.trim_end_matches('\0').matches('\0').count() <= MAX_STRAY_NULS
        && !text.starts_with("%PDF-")
        && !text.starts_with("{\\rtf")
        && !text.contains(is_control)
}

/// Without the content.
impl fmt::Debug for Opened {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Opened").field("blobs", &self.blobs.len()).finish_non_exhaustive()
    }
}

impl Blob {
    /// Returns the base64 of a text that is written as the blob's is in the opened document.
    pub(crate) fn encode(&self, written: &[u8]) -> String {
        let mut text = String::from_utf8_lossy(written).into_owned();
        for _ in 0..self.depth {
            if let Some(decoded) = escapes::decode(&text, Escapes::Backslash) {
                text = decoded.text;
            }
        }
        let encoded = self.dialect.encode(&text);
        match self.wrapping {
            Some(wrapping) => escaped(&wrapping.apply(&encoded), self.depth),
            None => escaped(&self.head, self.depth) + &encoded,
        }
    }
}

/// Returns a text as it is written inside `depth` JSON strings.
#[must_use]
pub fn escaped(text: &str, depth: u8) -> String {
    (0..depth).fold(text.to_owned(), |text, _| {
        let quoted = Value::from(text).to_string();
        quoted[1..quoted.len() - 1].to_owned()
    })
}

/// Returns the bytes that the spans of an input's findings refer to: the input, with its text blobs decoded.
#[must_use]
pub fn as_scanned<'a>(input: &'a [u8], findings: &'a [Finding]) -> &'a [u8] {
    let opened = findings.first().and_then(|finding| finding.opened.as_deref());
    opened.map_or(input, |opened| &opened.json)
}

/// Returns a document with its text blobs decoded. What is no JSON stays as it is.
#[must_use]
pub fn with_blobs_decoded<'a>(json: &'a [u8], schema: Option<&Value>) -> Cow<'a, [u8]> {
    match Opened::of(json, schema, &[]) {
        Ok(Some(opened)) => opened.json.into(),
        Ok(None) | Err(_) => json.into(),
    }
}
