//! Writes the parts of a multipart body.
//!
//! Source: RFC 7578, RFC 2046 §5.1.1.

use data_encoding::HEXLOWER;
use serde_json::value::RawValue;
use sha2::{Digest, Sha256};

use super::{
    body::{Content, MAX_FORM_BYTES, from_base64},
    value::{Value, is_container, text},
};
use crate::read::MediaType;

/// Of the digest, which makes 40 characters. A boundary can have 70.
const BOUNDARY_BYTES: usize = 20;
const MAX_PARTS: usize = 10_000;

/// Each part's headers and content.
#[derive(Default)]
pub(super) struct Parts {
    parts: Vec<Vec<u8>>,
    bytes: usize,
}

impl Parts {
    /// Adds a scalar as text, or anything else as JSON.
    pub(super) fn push_value(
        &mut self,
        name: &str,
        media_type: Option<&str>,
        value: &RawValue,
    ) -> Result<(), String> {
        let media_type = if is_container(value) { Some("application/json") } else { media_type };
        self.push_text(name, media_type, &text(value)?)
    }

    pub(super) fn push_text(
        &mut self,
        name: &str,
        media_type: Option<&str>,
        text: &str,
    ) -> Result<(), String> {
        self.push(&format!("name={}", quoted(name)?), media_type, text.as_bytes())
    }

    /// Adds a file. It always has a file name, since servers take a part without one for text.
    pub(super) fn push_file(&mut self, name: &str, media_type: &str, file: &RawValue) -> Result<(), String> {
        let mut media_type = media_type.to_owned();
        let mut filename = name.to_owned();
        let mut content = file;
        if let Value::Object(members) = Value::read(file)? {
            for member in members {
                match member.name.as_str() {
                    "content" => content = member.value,
                    "filename" => filename = checked_filename(text(member.value)?)?,
                    "media_type" => media_type = checked_media_type(&text(member.value)?)?,
                    _ => {
                        return Err(
                            "has a file with other members than content, filename and media_type".to_owned()
                        );
                    }
                }
            }
        }
        let names = format!("name={}; filename={}", quoted(name)?, quoted(&filename)?);
        self.push(&names, Some(&media_type), &from_base64(content)?)
    }

    fn push(&mut self, names: &str, media_type: Option<&str>, content: &[u8]) -> Result<(), String> {
        let mut head = format!("Content-Disposition: form-data; {names}\r\n");
        if let Some(media_type) = media_type {
            head.extend(["Content-Type: ", media_type, "\r\n"]);
        }
        let part = [head.as_bytes(), b"\r\n", content].concat();
        self.bytes += part.len();
        if self.bytes > MAX_FORM_BYTES || self.parts.len() == MAX_PARTS {
            return Err(format!("makes more than {MAX_PARTS} parts or {} MiB", MAX_FORM_BYTES >> 20));
        }
        self.parts.push(part);
        Ok(())
    }

    /// The boundary is a digest of the parts, so nobody can write a part that contains it.
    pub(super) fn finish(self, media_type: &str) -> Content {
        let digest = self.parts.iter().fold(Sha256::new(), Digest::chain_update).finalize();
        let boundary = HEXLOWER.encode(&digest[..BOUNDARY_BYTES]);
        let delimiter = format!("--{boundary}\r\n");
        let mut bytes = Vec::with_capacity(self.bytes);
        for part in &self.parts {
            bytes.extend_from_slice(delimiter.as_bytes());
            bytes.extend_from_slice(part);
            bytes.extend_from_slice(b"\r\n");
        }
        bytes.extend_from_slice(format!("--{boundary}--\r\n").as_bytes());
        Content { media_type: format!("{media_type}; boundary={boundary}"), bytes }
    }
}

/// Servers disagree on how a quote is escaped, so there is no safe way to write one.
fn quoted(name: &str) -> Result<String, String> {
    if name.contains(|character: char| character.is_control() || matches!(character, '"' | '\\')) {
        return Err(
            "has a member or file whose name has a quote, a backslash or a control character".to_owned()
        );
    }
    Ok(format!("\"{name}\""))
}

fn checked_filename(name: String) -> Result<String, String> {
    if name.split('/').any(|part| matches!(part.trim(), "" | "." | "..")) {
        return Err("has a filename that is empty or absolute, or has . or .. as a folder".to_owned());
    }
    Ok(name)
}

fn checked_media_type(written: &str) -> Result<String, String> {
    match MediaType::parse(written) {
        Some(media_type) if !media_type.is_range() => Ok(written.trim().to_owned()),
        _ => Err("has a media_type that is none, such as image/png".to_owned()),
    }
}
