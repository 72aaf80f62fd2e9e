//! Parses the output of MCP servers: lines, server-sent events and JSON-RPC messages. Results are kept verbatim, so numbers keep their
//! digits. The request id is extracted even from an oversized or invalid message, so that the request fails immediately.

use std::borrow::Cow;

use serde::{Deserialize, Deserializer};
use serde_json::{Value, value::RawValue};

use crate::refusal::URL_ELICITATION_REQUIRED;

/// How much of a message's top level is kept to find its id.
const OUTLINE_BYTES: usize = 4_096;

/// A message of a server.
#[derive(Debug)]
pub enum Incoming {
    /// The answer to the request with this id.
    Response(u64, Result<Box<RawValue>, Failed>),
    /// A request, or a notification if it has no id.
    Request {
        /// What the answer must name.
        id: Option<Value>,
        /// The method.
        method: String,
        /// Its parameters.
        params: Option<Box<RawValue>>,
    },
}

/// Why a response has no result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Failed {
    /// A JSON-RPC error.
    Error {
        /// Its code.
        code: i64,
        /// Its message.
        message: String,
    },
    /// The error of 2025-11-25 that sends the user to URLs first.
    UrlRequired {
        /// Its message.
        message: String,
        /// The parameters of at least one elicitation, each with a `url`.
        elicitations: Vec<Value>,
    },
    /// The message is longer than the limit.
    TooLong,
    /// The message is not JSON: it may hold `NaN`, or a raw control character.
    NotJson,
}

impl Failed {
    /// Reads a JSON-RPC error object.
    #[must_use]
    pub fn of(error: &Value) -> Self {
        let code = error["code"].as_i64().unwrap_or_default();
        let message = error["message"].as_str().map_or_else(|| error.to_string(), str::to_owned);
        let mut elicitations = error["data"]["elicitations"].as_array().cloned().unwrap_or_default();
        elicitations.retain(|one| one["mode"] == "url" && one["url"].is_string());
        if code == i64::from(URL_ELICITATION_REQUIRED) && !elicitations.is_empty() {
            return Self::UrlRequired { message, elicitations };
        }
        Self::Error { code, message }
    }
}

#[derive(Deserialize)]
struct Envelope {
    id: Option<Value>,
    method: Option<String>,
    params: Option<Box<RawValue>>,
    #[serde(default, deserialize_with = "present")]
    result: Option<Box<RawValue>>,
    error: Option<Value>,
}

/// Distinguishes `null` from a missing member.
fn present<'de, D: Deserializer<'de>>(member: D) -> Result<Option<Box<RawValue>>, D::Error> {
    Box::deserialize(member).map(Some)
}

impl Envelope {
    fn request_id(&self) -> Option<u64> {
        if self.method.is_some() {
            return None;
        }
        let id = self.id.as_ref()?;
        id.as_u64().or_else(|| id.as_str()?.parse().ok())
    }

    fn into_message(self) -> Option<Incoming> {
        let answered = self.request_id();
        if let Some(method) = self.method {
            return Some(Incoming::Request { id: self.id, method, params: self.params });
        }
        let outcome = match self.error {
            Some(error) => Err(Failed::of(&error)),
            None => Ok(self.result?),
        };
        Some(Incoming::Response(answered?, outcome))
    }
}

/// The bytes of one message or batch, up to a limit.
#[derive(Debug)]
pub struct Frame {
    bytes: Vec<u8>,
    limit: usize,
    /// Takes over once the limit is passed.
    outline: Option<Outline>,
}

impl Frame {
    /// Starts a frame that holds at most `limit` bytes.
    #[must_use]
    pub fn new(limit: usize) -> Self {
        Self { bytes: Vec::new(), limit, outline: None }
    }

    /// Adds bytes.
    pub fn push(&mut self, bytes: &[u8]) {
        if self.outline.is_none() && self.bytes.len() + bytes.len() > self.limit {
            self.outline = Some(Outline::of(&std::mem::take(&mut self.bytes)));
        }
        match &mut self.outline {
            Some(outline) => outline.push(bytes),
            None => self.bytes.extend_from_slice(bytes),
        }
    }

    /// Returns what it holds, and starts again.
    #[must_use]
    pub fn take(&mut self) -> Self {
        std::mem::replace(self, Self::new(self.limit))
    }

    /// Returns it as text; empty if it is too long.
    #[must_use]
    pub fn text(&self) -> Cow<'_, str> {
        well_formed(&self.bytes)
    }

    /// Returns its messages. Anything else that a server prints is skipped, also in front of a response on the same line.
    #[must_use]
    pub fn messages(&self) -> Vec<Incoming> {
        if let Some(outline) = &self.outline {
            return outline.failed(Failed::TooLong);
        }
        let text = self.text();
        let text = text.trim_start_matches('\u{feff}');
        if text.trim_start().starts_with('[')
            && let Ok(batch) = serde_json::from_str::<Vec<Envelope>>(text)
        {
            return batch.into_iter().filter_map(Envelope::into_message).collect();
        }
        let Some((noise, json)) = text.find('{').map(|start| text.split_at(start)) else { return Vec::new() };
        let read = serde_json::from_str::<Envelope>(json).map(Envelope::into_message);
        match (read, noise.trim().is_empty()) {
            (Ok(message), true) => message.into_iter().collect(),
            // A server that logs the requests which it receives does not ask them.
            (Ok(Some(response @ Incoming::Response(..))), false) => vec![response],
            (Err(_), true) => Outline::of(json.as_bytes()).failed(Failed::NotJson),
            _ => Vec::new(),
        }
    }
}

/// The top level of a JSON object, with `0` in place of each array or object in it.
#[derive(Debug, Default)]
struct Outline {
    kept: Vec<u8>,
    depth: usize,
    quoted: bool,
    escaped: bool,
}

impl Outline {
    fn of(bytes: &[u8]) -> Self {
        let mut outline = Self::default();
        outline.push(bytes);
        outline
    }

    fn push(&mut self, bytes: &[u8]) {
        for &byte in bytes {
            let before = self.depth;
            match byte {
                _ if self.escaped => self.escaped = false,
                b'\\' if self.quoted => self.escaped = true,
                b'"' => self.quoted = !self.quoted,
                b'{' | b'[' if !self.quoted => self.depth += 1,
                b'}' | b']' if !self.quoted => self.depth = self.depth.saturating_sub(1),
                _ => {}
            }
            if before <= 1 && self.kept.len() < OUTLINE_BYTES {
                self.kept.push(if self.depth > 1 { b'0' } else { byte });
            }
        }
    }

    fn failed(&self, why: Failed) -> Vec<Incoming> {
        let id = serde_json::from_slice::<Envelope>(&self.kept).ok().and_then(|top| top.request_id());
        id.map(|id| Incoming::Response(id, Err(why))).into_iter().collect()
    }
}

/// Returns JSON text with U+FFFD in place of invalid UTF-8 and of escapes of unpaired surrogates. JavaScript writes those when it cuts a string
/// inside an emoji, and many clients can't read them.
#[must_use]
pub fn well_formed(json: &[u8]) -> Cow<'_, str> {
    // The lossy conversion reads byte by byte.
    let mut text = str::from_utf8(json).map_or_else(|_| String::from_utf8_lossy(json), Cow::Borrowed);
    let unit =
        |text: &str, at: usize| u16::from_str_radix(text.get(at..at + 6)?.strip_prefix("\\u")?, 16).ok();
    let mut at = 0;
    while let Some(found) = text.get(at..).and_then(|rest| rest.find('\\')) {
        at += found;
        at += match unit(&text, at) {
            Some(0xD800..=0xDBFF) if matches!(unit(&text, at + 6), Some(0xDC00..=0xDFFF)) => 12,
            Some(0xD800..=0xDFFF) => {
                text.to_mut().replace_range(at..at + 6, "\\ufffd");
                6
            }
            _ if text[at + 1..].starts_with('\\') => 2,
            _ => 1,
        };
    }
    text
}

/// Reads a stream of server-sent events.
///
/// Source: HTML Living Standard, §9.2.6.
#[derive(Debug)]
pub struct EventStream {
    /// The id of the last event, with which a broken stream is resumed.
    pub last_id: Option<String>,
    /// How long the server wants a client to wait before it reconnects.
    pub retry_ms: Option<u64>,
    /// The line so far, unless it is data.
    line: Vec<u8>,
    in_data: bool,
    after_return: bool,
    name: String,
    data: Option<Frame>,
    limit: usize,
}

impl EventStream {
    /// Starts a stream whose events hold at most `limit` bytes.
    #[must_use]
    pub fn new(limit: usize) -> Self {
        let line = Vec::new();
        let name = String::new();
        Self {
            last_id: None,
            retry_ms: None,
            line,
            in_data: false,
            after_return: false,
            name,
            data: None,
            limit,
        }
    }

    /// Adds bytes, and returns the name and data of each event that they complete.
    pub fn push(&mut self, bytes: &[u8]) -> Vec<(String, Frame)> {
        let mut events = Vec::new();
        for piece in bytes.split_inclusive(|byte| matches!(byte, b'\n' | b'\r')) {
            let end = piece.last().filter(|byte| matches!(byte, b'\n' | b'\r'));
            if std::mem::replace(&mut self.after_return, end == Some(&b'\r')) && piece == b"\n" {
                continue;
            }
            self.extend(&piece[..piece.len() - usize::from(end.is_some())]);
            if end.is_some() {
                events.extend(self.end_line());
            }
        }
        events
    }

    fn extend(&mut self, mut bytes: &[u8]) {
        while !self.in_data
            && let Some((byte, rest)) = bytes.split_first()
        {
            bytes = rest;
            if self.line.len() < OUTLINE_BYTES {
                self.line.push(*byte);
            }
            self.in_data = self.line == b"data:";
            if self.line == "\u{feff}".as_bytes() {
                self.line.clear();
            }
        }
        if self.in_data {
            self.data.get_or_insert_with(|| Frame::new(self.limit)).push(bytes);
        }
    }

    fn end_line(&mut self) -> Option<(String, Frame)> {
        let line = std::mem::take(&mut self.line);
        if line.is_empty() {
            let name = std::mem::take(&mut self.name);
            return self.data.take().map(|data| (name, data));
        }
        self.in_data = false;
        let line = String::from_utf8_lossy(&line);
        let (field, value) = line.split_once(':').unwrap_or((&line, ""));
        let value = value.strip_prefix(' ').unwrap_or(value);
        match field {
            "data" => self.data.as_mut()?.push(b"\n"),
            "event" => value.clone_into(&mut self.name),
            "id" => self.last_id = Some(value.to_owned()).filter(|id| !id.is_empty()),
            "retry" => self.retry_ms = value.parse().ok().or(self.retry_ms),
            _ => {}
        }
        None
    }
}

/// Reads bytes as a stream of events, whole and in pieces, and as one message. `make fuzz` feeds it.
///
/// # Panics
/// If the pieces give other messages than the whole.
#[cfg(any(test, fuzzing))]
pub fn fuzz(bytes: &[u8]) {
    let read = |piece: usize| {
        let mut stream = EventStream::new(200);
        let events: Vec<_> = bytes.chunks(piece).flat_map(|piece| stream.push(piece)).collect();
        let events: Vec<_> = events.iter().map(|(name, data)| (name, data.messages())).collect();
        format!("{events:?} {:?}", stream.last_id)
    };
    assert_eq!(read(usize::MAX), read(3));
    let mut frame = Frame::new(200);
    frame.push(bytes);
    drop(frame.messages());
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn responses(bytes: &[u8]) -> Vec<(u64, Result<String, Failed>)> {
        let mut frame = Frame::new(100);
        bytes.chunks(7).for_each(|piece| frame.push(piece));
        let response = |message| match message {
            Incoming::Response(id, outcome) => (id, outcome.map(|result| result.get().to_owned())),
            Incoming::Request { method, .. } => panic!("asks {method}"),
        };
        frame.messages().into_iter().map(response).collect()
    }

    #[test]
    fn a_result_keeps_its_digits_and_loses_what_is_not_unicode() {
        for (sent, read) in [
            (&b"[100000000000000000001, 0.70, 1e999]"[..], "[100000000000000000001, 0.70, 1e999]"),
            (br#""a\ud83d \ud83d\ude00 \ude00 \\ud83d""#, r#""a\ufffd \ud83d\ude00 \ufffd \\ud83d""#),
            (b"\"caf\xe9\"", "\"caf\u{fffd}\""),
            (b"null", "null"),
        ] {
            assert_eq!(
                responses(&[br#"{"id":1,"result":"#, sent, b"}"].concat()),
                [(1, Ok(read.to_owned()))]
            );
        }
    }

    #[test]
    fn a_response_that_can_not_be_read_still_ends_its_request() {
        let long =
            format!(r#"{{"result":{{"id":9,"text":"{}"}},"jsonrpc":"2.0","id":4}}"#, "}\\\"".repeat(99));
        assert_eq!(responses(long.as_bytes()), [(4, Err(Failed::TooLong))]);
        assert_eq!(responses(br#"{"id":"5","result":{"n":NaN}}"#), [(5, Err(Failed::NotJson))]);
    }

    #[test]
    fn noise_is_skipped() {
        assert_eq!(responses(br#"Loading... {"id":1,"result":1}"#), [(1, Ok("1".to_owned()))]);
        assert_eq!(responses(br#"[{"id":1,"result":1},{"id":2,"result":2}]"#).len(), 2);
        for noise in [r#"got {"id":1,"method":"ping"}"#, "[info] ready", r#"{"id":1,"level":"info"}"#, ""] {
            assert_eq!(responses(noise.as_bytes()), [], "{noise}");
        }
    }

    #[test]
    fn events_end_with_any_kind_of_line_break() {
        for end in ["\n", "\r\n", "\r"] {
            let text =
                "\u{feff}event: endpoint\n: hi\ndata: /a\n\nid: 7\nretry: 50\ndata:{\ndata: }\n\ndata: cut";
            let mut stream = EventStream::new(100);
            let events = stream.push(text.replace('\n', end).as_bytes());
            let events: Vec<_> =
                events.iter().map(|(name, data)| format!("{name}={}", data.text().trim())).collect();
            assert_eq!(events, ["endpoint=/a", "={\n }"]);
            assert_eq!((stream.last_id.as_deref(), stream.retry_ms), (Some("7"), Some(50)));
        }
    }

    #[test]
    fn the_committed_corpus_runs() {
        for entry in
            std::fs::read_dir(concat!(env!("AESP_REPOSITORY"), "/tests/fuzz/corpus/mcp_upstream")).unwrap()
        {
            fuzz(&std::fs::read(entry.unwrap().path()).unwrap());
        }
    }

    proptest! {
        #[test]
        fn pieces_read_as_the_whole(text in r#"(data:|id:|\r|\n|\{"id":1,"result":|\}|"|\\|\\ud83d|é){0,40}"#) {
            fuzz(text.as_bytes());
        }
    }
}
