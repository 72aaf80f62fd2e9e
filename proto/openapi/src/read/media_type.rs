//! Reads media types, so that each is a valid header value.

use super::text::is_token;
use crate::BodyFormat;

const MAX_BYTES: usize = 256;
pub(super) const JSON: &str = "application/json";
pub(super) const TEXT: &str = "text/plain";
pub(super) const BYTES: &str = "application/octet-stream";
pub(super) const FORM: &str = "application/x-www-form-urlencoded";
pub(super) const MULTIPART: &str = "multipart/form-data";
/// Subtypes and suffixes outside `text/` that are text.
const TEXTUAL: [&str; 14] = [
    "xml",
    "yaml",
    "ndjson",
    "jsonl",
    "jsonlines",
    "json-seq",
    "graphql",
    "sql",
    "javascript",
    "jwt",
    "csv",
    "toml",
    "sparql-query",
    "pem-file",
];

/// A media type or a range of them. Ordered by preference.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct MediaType {
    rank: u8,
    /// The type and subtype, in lower case.
    pub(crate) essence: String,
    /// Empty, or each with its semicolon.
    parameters: String,
}

impl MediaType {
    /// Reads the first of a list. Text is sent as UTF-8, so a `charset` becomes that.
    pub(crate) fn parse(written: &str) -> Option<Self> {
        if written.len() > MAX_BYTES || !written.bytes().all(|byte| (b' '..=b'~').contains(&byte)) {
            return None;
        }
        let first = if written.contains('"') { written } else { written.split(',').next()? };
        let mut parts = first.split(';').map(str::trim);
        let essence = parts.next()?.to_ascii_lowercase();
        let (kind, subtype) = essence.split_once('/')?;
        if !is_token(kind) || !is_token(subtype) {
            return None;
        }
        let mut parameters = String::new();
        for part in parts.filter(|part| part.contains('=')) {
            let is_charset = part.to_ascii_lowercase().starts_with("charset=");
            parameters.extend(["; ", if is_charset { "charset=utf-8" } else { part }]);
        }
        let mut media_type = Self { rank: 0, essence, parameters };
        media_type.rank = match media_type.format() {
            _ if media_type.essence == JSON => 0,
            _ if media_type.is_range() => 6,
            BodyFormat::Json => 1,
            BodyFormat::Form => 2,
            BodyFormat::Multipart => 3,
            BodyFormat::Text => 4,
            BodyFormat::Binary => 5,
        };
        Some(media_type)
    }

    /// Reads one of this module's constants.
    pub(super) fn known(constant: &'static str) -> Self {
        Self::parse(constant).expect("the constants are media types")
    }

    pub(crate) fn is_range(&self) -> bool {
        self.essence.contains('*')
    }

    pub(crate) fn format(&self) -> BodyFormat {
        let last = self.essence.rsplit(['/', '+']).next().unwrap_or_default().trim_start_matches("x-");
        if last == "json" || last.starts_with("amz-json") {
            BodyFormat::Json
        } else if self.essence == FORM {
            BodyFormat::Form
        } else if self.essence.starts_with("multipart/") {
            BodyFormat::Multipart
        } else if self.essence.starts_with("text/") || TEXTUAL.contains(&last) {
            BodyFormat::Text
        } else {
            BodyFormat::Binary
        }
    }

    /// Returns it as a header's value.
    pub(super) fn written(&self) -> String {
        format!("{}{}", self.essence, self.parameters)
    }

    /// Returns it as a header's value, or `otherwise` for a range.
    pub(super) fn or(&self, otherwise: &str) -> String {
        if self.is_range() { otherwise.to_owned() } else { self.written() }
    }
}
