//! Reads a result: what its service asserts, and what its writers mention.

pub(super) mod encoded;
mod listing;
mod receipt;
mod records;
mod slack;

use std::collections::HashSet;

use aesp_destination::Destination;
use serde_json::Value;
use url::Url;

use super::{
    answer::Answer,
    arguments::Arguments,
    command, document, download,
    field::Scope,
    fingerprint::Fingerprints,
    link::Link,
    listed::Listing,
    mail::{self, Part},
    mention::{MAX_RELATIVE_LINKS, Mention, mentions},
    missing::Missing,
    outside::Unmarked,
    path::Path,
    role::Role,
    table,
};

/// A longer address of a page is not used for its relative links, each of which would copy it.
const MAX_BASE_BYTES: usize = 512;

/// Something that a service asserts.
#[derive(Debug)]
pub(super) enum Assertion {
    /// A sender's address, or an invoice's account.
    Address(Destination),
    /// The name or id of a channel, user or space.
    Name(Path),
    Repository(Path),
    Link(Link),
    File(Path),
    /// A message went to this address too. Its senders are known once all of it is read.
    Copied {
        address: Destination,
        senders: Vec<Destination>,
    },
    /// A channel or user that outsiders control has this name and id.
    Outside {
        name: Path,
        id: Path,
    },
    Unmarked(Unmarked),
    /// A message has this author, unless another message has forged the line that says so.
    Author(Path),
}

/// What a result, or a part of a stream, shows.
#[derive(Debug, Default)]
pub struct Output {
    pub(super) asserted: Vec<Assertion>,
    /// What it would assert if it were known to be a record, and no document that looks like one.
    pub(super) claimed: Vec<Assertion>,
    /// What its free text mentions.
    pub(super) written: HashSet<Mention>,
    /// The names that a tool reports for what it has made.
    pub(super) made: Vec<Path>,
    /// The names under which the call may have saved outsiders' files.
    pub(super) downloads: Vec<Path>,
    /// Whether the call has read its files, so that those exist that aren't `missing`.
    pub(super) has_read_files: bool,
    pub(super) missing: Missing,
    /// Whether it is a folder's list of files.
    pub(super) is_listing: bool,
    /// Whether its command has found all the files that it prints.
    pub(super) has_printed_files: bool,
    /// The repositories that Git has shown as the working copy's remotes, or that the call has made.
    pub(super) remotes: Vec<Path>,
    /// The repositories that it says aren't public.
    pub(super) private_repositories: HashSet<Path>,
    /// Whether it has accounts as a forge describes them.
    pub(super) has_forge_accounts: bool,
    /// Of the files or documents that it has read.
    pub(super) fingerprints: Fingerprints,
}

impl Output {
    /// Reads the result of a call that has succeeded, or a part of its stream. What is no JSON is free text.
    #[must_use]
    pub fn read(json: &[u8], arguments: &Arguments) -> Self {
        let mut reader = Reader::new(arguments);
        reader.output.has_read_files = arguments.reads_files();
        reader.shows_remotes = arguments.only_command().is_some_and(command::shows_remotes);
        let status = arguments.tool.shows_status.then_some("git status");
        reader.listing = arguments.only_command().or(status).and_then(Listing::of);
        // A shell tool succeeds even if its command fails.
        reader.output.has_printed_files =
            !arguments.printed.is_empty() && !String::from_utf8_lossy(json).contains("No such file");
        if !arguments.documents.is_empty() {
            reader.output.fingerprints = document::content(json);
        }
        reader.read(json);
        reader.output
    }

    /// Reads the content or the message of a failure. It asserts nothing.
    #[must_use]
    pub fn read_failure(json: &[u8], arguments: &Arguments) -> Self {
        let mut reader = Reader { scope: Scope::Written, ..Reader::new(arguments) };
        reader.read(json);
        reader.output
    }
}

struct Reader<'a> {
    arguments: &'a Arguments,
    /// Of the whole result.
    scope: Scope,
    /// The page that the result is.
    base: Option<Url>,
    shows_remotes: bool,
    listing: Option<Listing>,
    output: Output,
}

impl<'a> Reader<'a> {
    fn new(arguments: &'a Arguments) -> Self {
        let tool = arguments.tool;
        let has_link = arguments.links().next().is_some();
        let reads_file =
            (arguments.reads() || tool.parses) && !tool.lists && arguments.files().next().is_some();
        let runs_command = arguments.commands().next().is_some();
        let is_written =
            has_link || reads_file || runs_command || tool.browses || tool.answer == Answer::Content;
        let scope = if is_written { Scope::Written } else { tool.entries.unwrap_or(Scope::Record) };
        let base = arguments
            .texts
            .iter()
            .filter(|text| text.role == Role::Address)
            .find_map(|text| page(&text.text))
            .or_else(|| super::snapshot::base(arguments));
        Self { arguments, scope, base, shows_remotes: false, listing: None, output: Output::default() }
    }

    fn read(&mut self, json: &[u8]) {
        let Ok(mut result) = serde_json::from_slice::<Value>(json) else {
            return self.text(&String::from_utf8_lossy(json));
        };
        self.json(&result);
        let is_block = |block: &Value| block["type"].is_string();
        let blocks = match result.get_mut("content") {
            Some(Value::Array(blocks)) if blocks.iter().all(is_block) => std::mem::take(blocks),
            _ => Vec::new(),
        };
        let structured = result.as_object_mut().and_then(|members| members.remove("structuredContent"));
        let mut first_text = None;
        for block in &blocks {
            match (block["type"].as_str(), block["text"].as_str()) {
                (Some("text"), Some(text)) => {
                    self.block(text, first_text);
                    first_text.get_or_insert(text.trim_start());
                }
                (Some("image" | "audio"), None) => {}
                _ => self.value(Scope::Written, "", block),
            }
        }
        // Servers wrap a text in an object to have it in both places.
        let is_copy = |structured: &Value| {
            let only = structured.as_object().filter(|members| members.len() == 1);
            let text = only.and_then(|members| members.values().next()).filter(|text| text.is_string());
            text.is_some_and(|text| blocks.iter().any(|block| block["text"] == *text))
        };
        for value in structured.iter().filter(|structured| !is_copy(structured)).chain([&result]) {
            match value.as_str() {
                Some(text) => self.rendering(text),
                None => {
                    self.find_missing("", Some(value));
                    self.slack_in_json(value);
                    self.new_record(value);
                    self.value(self.scope, "", value);
                }
            }
        }
    }

    /// Reads what may be in any member of a result.
    fn json(&mut self, json: &Value) {
        encoded::in_json(json, &mut |text| self.content(text));
        if self.arguments.tool.fetches_files {
            download::read_names(json, &mut self.output.downloads);
        }
    }

    /// Reads a block of text. What follows the `first` block of a mail is its body, unless both are records.
    fn block(&mut self, text: &str, first: Option<&str>) {
        let tool = self.arguments.tool;
        let is_mail = tool.has_mail && !tool.lists && self.scope != Scope::Written;
        let is_body = first.is_some_and(|first| !(looks_like_json(first) && looks_like_json(text)));
        if !(is_mail && is_body) {
            return self.rendering(text);
        }
        encoded::in_mail(text, &mut |text| self.add_mentions(text));
        self.text(text);
    }

    /// Reads a text that the tool itself has put together. JSON or headers any deeper are what somebody wrote.
    fn rendering(&mut self, text: &str) {
        let tool = self.arguments.tool;
        let json = looks_like_json(text).then(|| serde_json::from_str::<Value>(text).ok()).flatten();
        if let Some(json) = &json {
            self.json(json);
        }
        self.find_missing(text, json.as_ref());
        if self.output.has_read_files && self.listing(text, json.as_ref()) {
            self.output.is_listing = true;
            return;
        }
        if self.scope == Scope::Written {
            // A browser says where a click has led.
            if let Some((_, rest)) = text.split_once("Page URL: ") {
                self.base = rest.lines().next().and_then(page).or(self.base.take());
            }
            self.screenshot(text);
            self.text(text);
            return json.iter().for_each(|page| self.remove_own_id(page));
        }
        if let Some(records) = json.or_else(|| wrapped_json(text)).or_else(|| table::read(text)) {
            self.slack_in_json(&records);
            self.new_record(&records);
            return self.value(self.scope, "", &records);
        }
        self.slack(text);
        self.receipt(text);
        if !tool.prints_mail {
            return self.text(text);
        }
        // The header that names the encoding is read apart from the body.
        encoded::in_mail(text, &mut |text| self.add_mentions(text));
        let mut first_assertion = self.output.asserted.len();
        mail::read(text, tool.lists, &mut |part| match part {
            Part::EndOfHeaders => {
                self.name_senders(first_assertion);
                first_assertion = self.output.asserted.len();
            }
            Part::Header(header) => self.header(header),
            Part::DoubtfulSender(list) => self.recipients(list),
            Part::Text(text) => self.text(text),
        });
    }

    fn find_missing(&mut self, text: &str, json: Option<&Value>) {
        if !self.output.has_read_files {
            return;
        }
        let missing = &mut self.output.missing;
        match json {
            Some(json) => missing.read_json(json),
            None if self.arguments.files().nth(1).is_some() => missing.read_several(text),
            None => missing.read_one(text),
        }
    }

    /// A wiki gives a page with its id, which no writer chose. That vouches for nothing, since the page may only look like a record.
    fn remove_own_id(&mut self, page: &Value) {
        let tool = self.arguments.tool;
        let id = page["id"].as_str().or_else(|| page["metadata"]["id"].as_str());
        if let Some(id) = id
            && tool.has_pages
            && !tool.browses
            && self.arguments.links().next().is_none()
        {
            self.output.written.remove(&Mention::of_id(id));
        }
    }

    fn text(&mut self, text: &str) {
        let sent = &self.arguments.texts;
        if text.is_empty() || sent.iter().take(16).any(|sent| sent.text == text) {
            return;
        }
        self.add_fingerprints(text);
        if let Some(command) = self.arguments.only_command() {
            self.output.made.extend(command::own_folders(command, text));
        }
        if self.shows_remotes {
            self.output.remotes.extend(text.lines().filter_map(command::shown_remote));
            text.lines().for_each(|line| self.forge_link(line));
        }
        match self.listing.take() {
            Some(listing) => {
                text.lines().for_each(|line| self.listed_line(&listing, line));
                self.listing = Some(listing);
            }
            None => self.free_text(text),
        }
    }

    /// Reads a text that was in base64. It asserts nothing.
    fn content(&mut self, text: &str) {
        self.add_fingerprints(text);
        self.free_text(text);
    }

    fn add_fingerprints(&mut self, text: &str) {
        let is_file = self.output.has_read_files || !self.arguments.printed.is_empty();
        if is_file && self.scope == Scope::Written {
            self.output.fingerprints.add(text);
        }
    }

    fn free_text(&mut self, text: &str) {
        self.add_mentions(text);
        encoded::in_text(text, &mut |text| self.add_mentions(text));
    }

    fn add_mentions(&mut self, text: &str) {
        let base = if self.output.written.len() < MAX_RELATIVE_LINKS { self.base.as_ref() } else { None };
        mentions(text, base, &mut |mention| {
            self.output.written.insert(mention);
        });
    }
}

fn looks_like_json(text: &str) -> bool {
    text.trim_start().starts_with(['{', '['])
}

/// Reads a text that is wholly JSON in a code fence, or JSON Lines.
fn wrapped_json(text: &str) -> Option<Value> {
    let text = text.trim();
    if let Some(fenced) = text.strip_prefix("```") {
        return serde_json::from_str(fenced.trim_start_matches("json").strip_suffix("```")?).ok();
    }
    let record = |line: &str| serde_json::from_str(line).ok().filter(Value::is_object);
    text.starts_with('{').then(|| text.lines().filter(|line| !line.is_empty()).map(record).collect())?
}

fn page(address: &str) -> Option<Url> {
    let page = address.trim().split(['?', '#']).next().filter(|page| page.len() <= MAX_BASE_BYTES)?;
    Url::parse(page).ok()
}
