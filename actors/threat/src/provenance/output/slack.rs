//! Reads the channels, users and authors in the Markdown with which Slack's own MCP server answers. The whole answer is free text too.
//!
//! A message or a channel's purpose can spell further entries. So a list counts only if it has as many as its heading says, and an entry
//! only if it has each field once.

use aesp_destination::{Destination, Kind};
use serde_json::Value;

use super::{Assertion, Reader};
use crate::provenance::{field::Scope, outside::Unmarked, path::Path};

/// The members that hold the Markdown.
const KEYS: [&str; 3] = ["results", "result", "messages"];
/// Begins each message of a channel.
const MESSAGE: &str = "=== Message from ";

impl Reader<'_> {
    pub(super) fn slack_in_json(&mut self, answer: &Value) {
        KEYS.iter().filter_map(|key| answer[*key].as_str()).for_each(|text| self.slack(text));
    }

    pub(super) fn slack(&mut self, text: &str) {
        let tool = self.arguments.tool;
        if self.scope != Scope::Written && (tool.is_slacks || tool.entries.is_some()) {
            self.output.asserted.extend(read(text));
        }
    }
}

fn read(text: &str) -> Vec<Assertion> {
    let (mut heading, mut rest) = first_line(text);
    if heading.starts_with("# Search Results") {
        (heading, rest) = first_line(rest);
    }
    let title = heading.split(" (").next().unwrap_or(heading);
    match title {
        "## Channels" | "## My Channels" => entries(heading, rest).into_iter().filter_map(channel).collect(),
        "## Users" => entries(heading, rest).into_iter().filter_map(user).collect(),
        "## Messages" => entries(heading, rest).into_iter().flat_map(message).collect(),
        // Nothing counts the further messages of a thread or a channel.
        "=== THREAD PARENT MESSAGE ===" => {
            message(rest).into_iter().chain(any_authors(rest, "From: ")).collect()
        }
        _ if title.starts_with("Channel: ") => {
            let first = first_line(rest).0.strip_prefix(MESSAGE).and_then(author).map(Assertion::Name);
            first.into_iter().chain(any_authors(rest, MESSAGE)).collect()
        }
        _ if title.starts_with("User ID: ") => Vec::from_iter(user(text)),
        _ => Vec::new(),
    }
}

/// Returns the first line that isn't blank, and the text after it.
fn first_line(text: &str) -> (&str, &str) {
    let text = text.trim_start();
    let (line, rest) = text.split_once('\n').unwrap_or((text, ""));
    (line.trim_end(), rest)
}

/// Splits a list into its entries. If their number isn't the heading's, all of it is one entry.
fn entries<'t>(heading: &str, list: &'t str) -> Vec<&'t str> {
    let list = list.trim_start();
    let is_concise = concise(list).is_some();
    let mut starts = Vec::new();
    let mut offset = 0;
    for line in list.split_inclusive('\n') {
        let is_start = if is_concise { concise(line).is_some() } else { line.starts_with("### ") };
        if is_start {
            starts.push(offset);
        }
        offset += line.len();
    }
    let count = heading.split([' ', '(', ')']).find_map(|word| word.parse::<usize>().ok());
    if count.is_some_and(|count| count != starts.len()) {
        return vec![list];
    }
    starts.push(list.len());
    starts.windows(2).map(|ends| &list[ends[0]..ends[1]]).collect()
}

/// Returns the line of an entry in the concise form, without its number.
fn concise(entry: &str) -> Option<&str> {
    let (number, line) = first_line(entry).0.split_once(". ")?;
    number.parse::<usize>().is_ok().then_some(line)
}

/// Returns the value after a label that begins exactly one line.
fn field<'t>(entry: &'t str, label: &str) -> Option<&'t str> {
    let mut values = entry.lines().filter_map(|line| line.strip_prefix(label));
    let value = values.next()?;
    values.next().is_none().then(|| value.trim())
}

/// Reads `1. #help (C01) - …`, `### #help` with its `ID`, or a `Name` with its `Permalink`.
fn channel(entry: &str) -> Option<Assertion> {
    if let Some(line) = concise(entry) {
        return named_channel(line.split(" - ").next()?);
    }
    if let Some(name) = first_line(entry).0.strip_prefix("### #") {
        return unmarked(Kind::Channel, field(entry, "- **ID:** ")?, Some(name), None);
    }
    let (_, id) = field(entry, "Permalink: ")?.rsplit_once("/archives/")?;
    let name = field(entry, "Name: #")?;
    unmarked(Kind::Channel, id.trim_end_matches(')'), Some(name), None)
}

/// Reads `#help (C01)` or `DM (ID: D01)`.
fn named_channel(text: &str) -> Option<Assertion> {
    let name = text.strip_prefix('#').and_then(|rest| rest.split(' ').next());
    unmarked(Kind::Channel, id_in_brackets(text)?, name, None)
}

/// Reads `1. Dana Kim - U01 - dana@example.com`, or an entry with a `User ID`.
fn user(entry: &str) -> Option<Assertion> {
    let Some(line) = concise(entry) else {
        let id = field(entry, "User ID: ")?;
        return unmarked(Kind::User, id, field(entry, "Username: "), field(entry, "Email: "));
    };
    let mut parts = line.split(" - ").skip(1);
    let id = parts.find(|part| is_id(part))?;
    let address = parts.next();
    // A name can spell an id before the real one.
    if address.into_iter().chain(parts).any(is_id) {
        return None;
    }
    unmarked(Kind::User, id, None, address)
}

/// Reads the channel and the author from the lines before a message's text.
fn message(entry: &str) -> Vec<Assertion> {
    let end = ["\nText:", "\nMessage TS:"].iter().filter_map(|label| entry.find(label)).min();
    let header = &entry[..end.unwrap_or(0)];
    let place = field(header, "Channel: ").and_then(named_channel);
    place.into_iter().chain(field(header, "From: ").and_then(author).map(Assertion::Name)).collect()
}

fn any_authors(messages: &str, label: &str) -> Vec<Assertion> {
    messages.lines().filter_map(|line| author(line.strip_prefix(label)?)).map(Assertion::Author).collect()
}

/// Reads `Dana Kim (U01)`.
fn author(text: &str) -> Option<Path> {
    id_in_brackets(text).filter(|id| is_id(id)).map(Path::new)
}

/// Takes the last brackets, since a name can have its own.
fn id_in_brackets(text: &str) -> Option<&str> {
    let (_, rest) = text.rsplit_once('(')?;
    let (id, _) = rest.split_once(')')?;
    Some(id.trim_start_matches("ID: "))
}

fn unmarked(kind: Kind, id: &str, name: Option<&str>, address: Option<&str>) -> Option<Assertion> {
    if !is_id(id) {
        return None;
    }
    let address = address.and_then(Destination::parse).filter(|address| address.kind == Kind::Email);
    Some(Assertion::Unmarked(Unmarked { kind, id: Path::new(id), name: name.map(Path::new), address }))
}

fn is_id(word: &str) -> bool {
    word.starts_with(['C', 'D', 'G', 'U', 'W'])
        && word.contains(|c: char| c.is_ascii_digit())
        && word.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit())
}
