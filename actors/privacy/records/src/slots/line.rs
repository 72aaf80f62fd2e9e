//! Finds the slots that a value's own line shows, so that a piece of a file is read as the whole file is.

use std::ops::Range;

use super::{Gaps, Outer, Slot, json, raw::Prefix, yaml};

/// How many fields a line of a crontab has before its command.
const CRON_FIELDS: usize = 5;
/// How far before a value its tag begins at most.
const TAG_BYTES: usize = 512;
/// How far a block is indented at most. Each line of a value grows by that much.
const MAX_INDENT: usize = 128;
/// Programs that are often run without an option.
const PROGRAMS: [&str; 12] =
    ["echo", "printf", "grep", "cd", "ls", "cp", "mv", "rm", "mkdir", "curl", "git", "sudo"];

/// What shells and Dockerfiles write before an assignment.
const DECLARATIONS: [&str; 8] =
    ["export ", "declare -x ", "declare ", "readonly ", "local ", "env ", "ENV ", "ARG "];

/// How Perl and Kotlin declare a variable. Their double quotes expand `$`.
const INTERPOLATING: [&str; 5] = ["my $", "our $", "val ", "const val ", "private val "];

fn content(text: &str) -> &str {
    text.trim_start_matches(['\u{feff}', ' ', '\r', '\n'])
}

pub(super) fn is_card(text: &str) -> bool {
    ["BEGIN:VCARD", "BEGIN:VCALENDAR"]
        .iter()
        .any(|start| aesp_record_model::words::begins_with(content(text), start))
}

pub(super) fn assign(text: &str, gaps: &mut Gaps) {
    let is_card = is_card(text);
    let is_document = content(text).starts_with('<') && text.contains("</");
    let is_script = is_script(text);
    let mut yaml = yaml::Reader::default();
    let mut start = 0;
    for line in text.split_inclusive('\n') {
        let range = start..start + line.len();
        start = range.end;
        let node = yaml.node(line);
        if !gaps.has_unknown(&range) {
            continue;
        }
        if is_card {
            // Parameters have other rules.
            let value = if line.starts_with(' ') { 0 } else { line.find(':').unwrap_or(0) };
            gaps.assign(range.start + value..range.end, |_| Some(Slot::Card));
        } else if is_document || has_tags(line.trim()) {
            gaps.assign(range.clone(), |span| in_markup(text, span.start, is_document));
        } else if line.trim_start().starts_with('|') {
            gaps.assign(range.clone(), |_| Some(Slot::MarkdownCell));
        }
        let mut reader = Line::new(line.trim_end(), is_script);
        gaps.assign(range.clone(), |span| {
            let at = span.start - range.start;
            let slot = reader.slot(at..span.end - range.start);
            let is_unquoted = matches!(slot, Slot::Plain | Slot::Block(_) | Slot::Setting);
            let in_yaml = if is_unquoted { node.as_ref().and_then(|node| node.slot(at)) } else { None };
            Some(match in_yaml.unwrap_or(slot) {
                Slot::Plain | Slot::DoubleQuoted | Slot::SingleQuoted
                    if is_in_connection_string(&line[..at]) =>
                {
                    Slot::ConnectionString
                }
                slot => slot,
            })
        });
    }
}

fn is_in_connection_string(before: &str) -> bool {
    let is_in_key = |sign: char| sign.is_ascii_alphabetic() || sign == ' ';
    before.strip_suffix('=').is_some_and(|rest| rest.trim_end_matches(is_in_key).ends_with(';'))
}

fn is_script(text: &str) -> bool {
    let first = content(text).lines().next().unwrap_or_default();
    first.starts_with("#!") && first.split(' ').any(|word| word.ends_with("sh"))
}

fn has_tags(line: &str) -> bool {
    line.starts_with('<') && line.ends_with('>') && (line.contains("</") || line.contains("=\""))
}

/// Returns whether a text ends in a string of an event's handler: `onclick="greet('`. A browser decodes references before it reads that.
fn is_in_script_of_attribute(before: &str) -> bool {
    before.rsplit_once("=\"").is_some_and(|(tag, script)| {
        let name = tag.rsplit(char::is_whitespace).next().unwrap_or_default();
        let is_handler = ["on", "@", "v-on:", "x-on:"].iter().any(|prefix| name.starts_with(prefix));
        is_handler && !script.contains('"') && script.matches('\'').count() % 2 == 1
    })
}

fn in_markup(text: &str, at: usize, is_document: bool) -> Option<Slot> {
    let before = &text[text.ceil_char_boundary(at.saturating_sub(TAG_BYTES))..at];
    let is_open = |opener: &str, closer: &str| {
        before.rsplit_once(opener).is_some_and(|(_, rest)| !rest.contains(closer))
    };
    if is_open("<![CDATA[", "]]>") {
        return Some(Slot::Plain);
    }
    if is_open("<script", "</script") {
        return None;
    }
    if is_open("<", ">") {
        Some(if is_in_script_of_attribute(before) { Slot::Nested } else { Slot::Attribute })
    } else {
        (is_document || before.contains('>')).then_some(Slot::Element)
    }
}

/// Who reads a line.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    /// A shell.
    Command,
    /// A shell, or a reader of env files: `NAME=…`.
    Variable,
    /// Perhaps a shell, or a language that expands variables in double quotes: `name="…"`, `$name = "…"`.
    Assignment,
    Other,
}

impl Kind {
    fn of(line: &str) -> Self {
        let statement = line.trim_start().trim_start_matches("- ");
        let declared = DECLARATIONS.iter().find_map(|word| statement.strip_prefix(*word));
        let name = assigned_name(declared.unwrap_or(statement));
        let has_sigil = statement.strip_prefix('$').is_some_and(|rest| rest.starts_with(char::is_alphabetic));
        match name {
            _ if is_command(line) => Self::Command,
            Some(_) if declared.is_some() => Self::Command,
            // `PGPASSWORD=… psql -h db`
            Some(name) if !name.contains(char::is_lowercase) && statement.contains(" -") => Self::Command,
            Some(name) if !name.contains(char::is_lowercase) => Self::Variable,
            Some(_) if !statement.ends_with(',') => Self::Assignment,
            _ if has_sigil || INTERPOLATING.iter().any(|word| statement.starts_with(word)) => {
                Self::Assignment
            }
            _ if is_variable_of_make(line) => Self::Variable,
            _ => Self::Other,
        }
    }
}

fn is_variable_of_make(line: &str) -> bool {
    let mut words = line.split(' ').filter(|word| !word.is_empty());
    words.next().is_some_and(|name| name.bytes().all(|byte| matches!(byte, b'A'..=b'Z' | b'0'..=b'9' | b'_')))
        && matches!(words.next(), Some(":=" | "?=" | "+="))
}

/// Returns whether a backtick before a value opens a string of a program, and not code in Markdown.
fn opens_template(before: &str) -> bool {
    let near = &before[before.ceil_char_boundary(before.len().saturating_sub(TAG_BYTES))..];
    near.rsplit_once('`').is_some_and(|(code, _)| code.ends_with("= ") || code.ends_with(['(', '=']))
}

fn assigned_name(statement: &str) -> Option<&str> {
    let (name, _) = statement.split_once('=')?;
    let is_name = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    (is_name && !name.is_empty()).then_some(name)
}

/// A line, and the quotes that are open where it has been read to.
struct Line<'t> {
    text: &'t str,
    kind: Kind,
    /// A quote opens nothing if it is the last of its kind.
    last_single: usize,
    last_double: usize,
    at: usize,
    outer: Option<u8>,
    is_nested: bool,
    /// That of the last double quotes that were opened.
    prefix: Prefix,
}

impl<'t> Line<'t> {
    fn new(text: &'t str, is_script: bool) -> Self {
        Self {
            text,
            kind: if is_script { Kind::Command } else { Kind::of(text) },
            last_single: text.rfind('\'').unwrap_or(0),
            last_double: text.rfind('"').unwrap_or(0),
            at: 0,
            outer: None,
            is_nested: false,
            prefix: Prefix::None,
        }
    }

    /// Spans must ascend.
    fn slot(&mut self, span: Range<usize>) -> Slot {
        while self.at < span.start {
            self.step(span.start);
        }
        if (1..=MAX_INDENT).contains(&span.start)
            && self.kind != Kind::Command
            && self.text.bytes().take(span.start).all(|byte| byte == b' ')
        {
            return Slot::Block(span.start);
        }
        let expands = self.kind != Kind::Other;
        match self.outer {
            Some(b'"') if self.is_nested && expands => Slot::InCommandString,
            Some(b'\'') if json::begins_member(&self.text[..span.start], "\"") => self.json_slot(),
            Some(_) if self.is_nested => Slot::Nested,
            Some(b'\'') if self.is_quoted_setting(&span) => Slot::QuotedSetting,
            Some(b'\'') => Slot::SingleQuoted,
            Some(_) if self.prefix == Prefix::At => Slot::AtString,
            Some(_) if self.prefix != Prefix::None => Slot::RawString,
            Some(_) if expands => Slot::CommandString,
            Some(_) => Slot::DoubleQuoted,
            None if self.kind == Kind::Command => Slot::Command,
            None if self.kind == Kind::Variable => Slot::Variable,
            None if opens_template(&self.text[..span.start]) => Slot::Template,
            None if span.end == self.text.len() => setting(&self.text[..span.start]).unwrap_or(Slot::Plain),
            None if is_dotted_property(&self.text[..span.start]) => Slot::Property,
            None => Slot::Plain,
        }
    }

    fn is_quoted_setting(&self, span: &Range<usize>) -> bool {
        let key = self.text[..span.start].strip_suffix('\'');
        let rest = self.text.get(span.end..).and_then(|rest| rest.strip_prefix('\''));
        let ends_value =
            |rest: &str| rest.is_empty() || (rest.starts_with(' ') && rest.trim_start().starts_with('#'));
        rest.is_some_and(ends_value) && key.and_then(setting) == Some(Slot::Setting)
    }

    /// Returns the slot of a member's string in single quotes.
    fn json_slot(&self) -> Slot {
        let head = &self.text[..self.text.floor_char_boundary(TAG_BYTES)];
        let is_setting = head.split_once('\'').and_then(|(key, _)| setting(key)) == Some(Slot::Setting);
        match self.kind {
            Kind::Command | Kind::Variable => Slot::JsonIn(Outer::Shell),
            _ if is_setting && self.text.ends_with('\'') => Slot::JsonIn(Outer::Yaml),
            _ => Slot::Nested,
        }
    }

    /// A shell has no prefixes: `curl -d @"…"`.
    fn prefix_before(&self, quote: usize) -> Prefix {
        if self.kind == Kind::Command { Prefix::None } else { Prefix::of(&self.text[..quote]) }
    }

    /// Reads the next sign before the value that begins at `value`.
    fn step(&mut self, value: usize) {
        let bytes = self.text.as_bytes();
        let at = self.at;
        self.at += 1;
        let follows_word = bytes[..at].last().is_some_and(u8::is_ascii_alphanumeric);
        let is_apostrophe = follows_word && bytes.get(at + 1).is_some_and(u8::is_ascii_alphabetic);
        match (self.outer, &bytes[at..]) {
            (None, [b'"', ..]) if at < self.last_double => {
                self.outer = Some(b'"');
                self.prefix = self.prefix_before(at);
            }
            // A prefix may stand before the quote: `b'…'`, `-p'…'`.
            (None, [b'\'', ..])
                if at < self.last_single
                    && (!follows_word
                        || self.at == value
                        || matches!(bytes[self.at], b'{' | b'[')
                        || self.prefix_before(at) == Prefix::Raw) =>
            {
                self.outer = Some(b'\'');
            }
            (Some(b'"'), [b'"', b'"', ..]) if self.prefix == Prefix::At => self.at += 1,
            (Some(b'"'), [b'"', rest @ ..]) if self.prefix == Prefix::Fenced && !rest.starts_with(b"#") => {
                self.is_nested = !self.is_nested;
            }
            // A raw string may end with a backslash: `r"C:\", …`.
            (Some(b'"'), [b'\\', b'"', b',' | b')' | b';' | b' ' | b'#', ..])
                if self.prefix != Prefix::None => {}
            (Some(b'"'), [b'\\', next, ..]) => {
                self.is_nested ^= *next == b'"';
                self.at += 1;
            }
            (Some(b'\''), [b'\\' | b'\'', b'\'', ..]) => self.at += 1,
            (Some(_), [b'\'', ..]) if is_apostrophe => {}
            (Some(outer), [quote, ..]) if *quote == outer => {
                self.outer = None;
                self.is_nested = false;
            }
            (Some(_), [b'\'' | b'"', ..]) => self.is_nested = !self.is_nested && !follows_word,
            _ => {}
        }
    }
}

fn is_command(line: &str) -> bool {
    let words = line.split_ascii_whitespace();
    let is_time = |field: &&str| field.bytes().all(|byte| byte.is_ascii_digit() || b"*/,-".contains(&byte));
    let is_crontab = words.clone().take_while(is_time).count() == CRON_FIELDS;
    let lead =
        if is_crontab { CRON_FIELDS } else { usize::from(line.trim_ascii_start().starts_with("- run: ")) };
    let mut words = words.skip(lead).skip_while(|word| matches!(*word, "$" | "RUN" | "run:"));
    let Some(program) = words.next() else { return false };
    let is_program = program
        .starts_with(|first: char| first.is_ascii_lowercase() || matches!(first, '.' | '/'))
        && program.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-./".contains(&byte));
    let is_option = |word: &str| matches!(word.as_bytes(), [b'-', b'-', b'a'..=b'z', ..] | [b'-', b'a'..=b'z' | b'A'..=b'Z', ..]);
    let is_assignment = words.clone().next() == Some("=");
    is_program && !is_assignment && (PROGRAMS.contains(&program) || words.any(is_option))
}

/// Reads what stands before a value that ends its line. A label for people, such as `Address:`, is no setting.
pub(super) fn setting(before: &str) -> Option<Slot> {
    let head = before.trim().trim_start_matches("- ");
    let sign = head.chars().next_back().filter(|sign| matches!(sign, ':' | '='))?;
    // A property that is commented out may come back.
    let marks: &[char] = if sign == '=' { &['#', '!', ' '] } else { &[] };
    let key = head[..head.len() - 1].trim_end().trim_start_matches(marks);
    let is_key = key.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte));
    let is_label = key.starts_with(char::is_uppercase) && key.contains(char::is_lowercase);
    let slot = if sign == ':' { Slot::Setting } else { Slot::Property };
    (is_key && !key.is_empty() && !is_label).then_some(slot)
}

/// Returns whether a value follows a key such as `db.password=`, which is a property's whatever follows the value.
fn is_dotted_property(before: &str) -> bool {
    before.len() <= TAG_BYTES && before.contains('.') && setting(before) == Some(Slot::Property)
}
