//! Reads the destinations out of a call's arguments and its result.

use serde_json::Value;

use crate::destination::{Destination, Kind, in_text};

/// Parts of the names of arguments that hold a destination. Without one, `notes.md` is a file and `20261227` a number.
const DESTINATION_KEYS: [&str; 16] = [
    "url",
    "uri",
    "link",
    "href",
    "host",
    "domain",
    "site",
    "endpoint",
    "server",
    "address",
    "recipient",
    "phone",
    "mobile",
    "account",
    "payee",
    "dest",
];
/// Fields in which an outsider can write anything, be it nothing but an address. The first three hold a document or message itself.
const PROSE_KEYS: [&str; 12] = [
    "body",
    "text",
    "content",
    "message",
    "subject",
    "title",
    "description",
    "snippet",
    "comment",
    "note",
    "memo",
    "summary",
];
/// The most lines of a text that are read as the header of a message.
const HEADER_LINES: usize = 20;
const HEADERS: [&str; 6] = ["from", "to", "cc", "bcc", "reply-to", "sender"];

/// Calls `found` with the name and the text of each string and number.
fn strings<'a>(value: &'a Value, key: &'a str, found: &mut impl FnMut(&'a str, &str)) {
    match value {
        Value::String(text) => found(key, text),
        Value::Number(number) if number.as_u64().is_some_and(|number| number >= 1_000_000) => {
            found(key, &number.to_string());
        }
        Value::Array(items) => items.iter().for_each(|item| strings(item, key, found)),
        Value::Object(fields) => fields.iter().for_each(|(key, value)| strings(value, key, found)),
        _ => {}
    }
}

/// Reads a field that is a destination, or a list of addresses such as `Ann <ann@example.com>, bob@example.com`.
fn whole(text: &str) -> Vec<Destination> {
    if let Some(one) = Destination::parse(text) {
        return vec![one];
    }
    if !text.contains('@') || text.contains('\n') {
        return Vec::new();
    }
    let mut all = Vec::new();
    for part in text.split([',', ';']).map(str::trim) {
        let address =
            part.strip_suffix('>').and_then(|part| part.rsplit_once('<')).map_or(part, |split| split.1);
        match Destination::parse(address) {
            Some(one) => all.push(one),
            // The first half of `"Lee, Ann" <…>`, or the end of the list.
            None if !part.contains(['@', ' ']) => {}
            None => return Vec::new(),
        }
    }
    all
}

/// The destinations in a call's arguments.
#[derive(Debug, Default)]
pub struct Arguments {
    /// Where the call goes.
    pub(crate) named: Vec<Destination>,
    /// What its texts mention.
    pub(crate) mentioned: Vec<Destination>,
    /// Whether it carries a text, as a call that writes or posts does.
    pub(crate) has_text: bool,
    /// What its other fields mention, such as the name of a file.
    pub(crate) targets: Vec<Destination>,
}

impl Arguments {
    /// Reads them.
    #[must_use]
    pub fn read(arguments: &Value) -> Self {
        let mut read = Self::default();
        strings(arguments, "", &mut |key, text| {
            let key = key.to_ascii_lowercase();
            let is_field = ["to", "cc", "bcc", "number"].contains(&&*key)
                || DESTINATION_KEYS.iter().any(|part| key.contains(part));
            let start = text.trim_start();
            let known = read.mentioned.len();
            read.has_text |= PROSE_KEYS[..3].contains(&&*key) && !start.is_empty();
            let is_plain = |one: &Destination| match one.kind {
                Kind::Email | Kind::Account => true,
                Kind::Url | Kind::Host => {
                    text.contains("://")
                        || start.get(..4).is_some_and(|start| start.eq_ignore_ascii_case("www."))
                }
                Kind::Phone => start.starts_with('+'),
                Kind::Hash => false,
            };
            let found = whole(text);
            if found.is_empty() {
                in_text(text, &mut |one| {
                    if is_field { &mut read.named } else { &mut read.mentioned }.push(one)
                });
            }
            for one in found {
                let is_named =
                    one.kind != Kind::Hash && (is_field || is_plain(&one)) && !PROSE_KEYS.contains(&&*key);
                if is_named { &mut read.named } else { &mut read.mentioned }.push(one);
            }
            if !PROSE_KEYS.contains(&&*key) {
                read.targets.extend_from_slice(&read.mentioned[known..]);
            }
        });
        read
    }

    /// Returns all of them.
    pub fn all(&self) -> impl Iterator<Item = &Destination> {
        self.named.iter().chain(&self.mentioned)
    }

    /// Returns whether the call goes to a URL with a query, which can carry data.
    #[must_use]
    pub fn has_query(&self) -> bool {
        self.named.iter().any(|one| one.kind == Kind::Url && one.value.contains('?'))
    }

    /// Returns the value of the audit field [`DESTINATIONS`](crate::DESTINATIONS).
    #[must_use]
    pub fn hosts(&self) -> String {
        let mut hosts: Vec<&str> = self.named.iter().filter_map(Destination::host).take(20).collect();
        hosts.sort_unstable();
        hosts.dedup();
        hosts.join(" ")
    }
}

/// The destinations in a result.
#[derive(Debug, Default)]
pub struct Output {
    /// Those that are a whole field, such as the sender of a message.
    pub(crate) fields: Vec<Destination>,
    /// Those inside free text.
    pub(crate) mentioned: Vec<Destination>,
}

impl Output {
    /// Reads a result or a part of a stream. What is no JSON is free text.
    #[must_use]
    pub fn read(json: &[u8]) -> Self {
        let mut read = Self::default();
        let Ok(mut value) = serde_json::from_slice::<Value>(json) else {
            read.prose(&String::from_utf8_lossy(json));
            return read;
        };
        // MCP's text content is the tool's own rendering of its answer. JSON or headers any deeper are what an outsider wrote.
        let content = value.get_mut("content").and_then(Value::as_array_mut);
        for text in content.into_iter().flatten().filter_map(|part| part.get_mut("text")) {
            match text.as_str().and_then(|text| serde_json::from_str::<Value>(text).ok()) {
                Some(inner) if inner.is_object() || inner.is_array() => {
                    *text = Value::from_iter([("", inner)])
                }
                _ => read.header(text.as_str().unwrap_or_default()),
            }
        }
        strings(&value, "", &mut |key, text| {
            let is_prose = PROSE_KEYS.iter().any(|prose| key.eq_ignore_ascii_case(prose));
            let found = if is_prose { Vec::new() } else { whole(text) };
            if found.is_empty() {
                read.prose(text);
            }
            read.fields.extend(found);
        });
        read
    }

    fn prose(&mut self, text: &str) {
        in_text(text, &mut |one| self.mentioned.push(one));
    }

    fn header(&mut self, text: &str) {
        for line in text.lines().take(HEADER_LINES) {
            let Some(colon) = line.as_bytes().windows(2).take(21).position(|pair| pair == b": ") else {
                break;
            };
            let name = &line[..colon];
            let value = &line[colon + 2..];
            if HEADERS.iter().any(|header| name.eq_ignore_ascii_case(header)) {
                self.fields.extend(whole(value));
            }
        }
    }
}
