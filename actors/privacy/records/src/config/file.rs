//! Reads a text line by line: YAML, TOML, INI, env files, properties, LDIF, headers, and blocks of labels.

mod continued;
mod titled;

use std::{borrow::Cow, ops::Range};

use aesp_record_model::{Container, Event, Input, Records, Value, is_generated, titles};

use super::{
    blocks::Blocks,
    boundaries,
    entries::{self, Context},
    expressions,
    heads::{self, Head, Sign},
    inline,
    lines::{Kind, Line, Lines},
    quotes::Quoted,
    scalars, sentences,
};
use crate::code;

const SECTION_BYTES: usize = 128;
/// At so many blank lines, the rest of the text is searched for records that have them inside. More would make time quadratic.
const MAX_SEARCHES: usize = 3;

/// Adds the records of the lines that begin with a key. Returns the other lines, and the values, which may have pairs within them.
pub(super) fn read<'t>(
    input: Input<'t, '_>,
    literals: &[Range<usize>],
    records: &mut Records<'t>,
) -> Vec<Range<usize>> {
    let mut reader = Reader {
        input,
        lines: Lines::new(input),
        blocks: Blocks::new(records, input.vocabulary),
        unread: Vec::new(),
        follows_entry: false,
        is_directory: false,
        string_end: 0,
        quote_end: 0,
        collection_end: 0,
        title_level: 0,
        numbered: None,
        has_title: false,
        searches_left: MAX_SEARCHES,
    };
    let items = boundaries::items(input, literals);
    while let Some(line) = reader.lines.next() {
        if boundaries::is_in_item(&line, &items) {
            reader.blocks.close_record();
            reader.scan(line.start..line.end);
        } else {
            reader.line(line);
        }
    }
    reader.blocks.finish();
    reader.unread
}

struct Reader<'t, 'r> {
    input: Input<'t, 'r>,
    lines: Lines<'t>,
    blocks: Blocks<'t, 'r>,
    unread: Vec<Range<usize>>,
    /// Whether the line before has a key.
    follows_entry: bool,
    /// Whether the text is LDIF.
    is_directory: bool,
    /// The end of the last value of several lines. Its lines are read too, as they often hold another file.
    string_end: usize,
    /// The end of its closing quote, which may follow blank lines.
    quote_end: usize,
    /// The end of the last collection in brackets.
    collection_end: usize,
    /// The level of the Markdown heading that names the open record, or 0.
    title_level: usize,
    /// The words of the last numbered heading.
    numbered: Option<&'t str>,
    /// Whether any outermost record has had a line without a key above it.
    has_title: bool,
    searches_left: usize,
}

impl<'t, 'r> Reader<'t, 'r> {
    fn line(&mut self, mut line: Line) {
        if (line.content + 1..line.end).contains(&self.string_end) {
            line.end = self.string_end;
        }
        if line.kind == Kind::Blank && line.start < self.string_end.max(self.quote_end) {
            return;
        }
        if line.begins_file || line.kind == Kind::Separator || self.counts_on(&line) {
            self.blocks.separate();
        }
        if line.kind == Kind::Comment {
            self.heading(&line);
            self.blocks.end_item_before(&self.input.text[line.content..line.end]);
        }
        let is_read = line.kind == Kind::Content && self.content(&line);
        if is_read {
            self.blocks.end = self.blocks.end.max(line.end);
        } else if line.kind == Kind::Blank {
            self.blank();
        } else {
            self.end_before_title(&line);
            self.blocks.prose(&line);
            self.scan(line.start..line.end);
        }
        self.follows_entry = is_read || (self.follows_entry && line.kind == Kind::Comment);
    }

    fn blank(&mut self) {
        if let Some(first_key) = self.blocks.outermost_first_key()
            && self.searches_left > 0
        {
            self.searches_left -= 1;
            let is_of_next = |key: &str| self.blocks.is_of_next_record(key);
            if boundaries::is_amid_records(self.input, self.lines.clone(), first_key, is_of_next) {
                self.blocks.spaced_key = Some(first_key);
                self.searches_left = 0;
            }
        }
        self.blocks.blank(|key| boundaries::paragraph_has(self.input, self.lines.clone(), key));
    }

    /// Returns whether a line is the next of some numbered headings, with entries below it that aren't indented.
    fn counts_on(&mut self, line: &Line) -> bool {
        let text = self.input.text;
        let Some(words) = boundaries::numbered_heading(&text[line.content..line.end]) else { return false };
        let is_flush = |next: Line| next.indent == 0 && self.is_entry(&next);
        let is_heading =
            line.indent == 0 && self.title_level == 0 && self.lines.clone().next().is_some_and(is_flush);
        is_heading && self.numbered.replace(words) == Some(words)
    }

    /// Begins a record at a Markdown heading that names somebody, and ends it at the next heading that isn't below it.
    fn heading(&mut self, line: &Line) {
        let Some((level, text)) = titles::heading(&self.input.text[line.content..line.end]) else { return };
        let is_title = titles::is_title(level, text) && !self.blocks.is_in_section();
        if is_title || level <= self.title_level {
            self.blocks.separate();
            self.title_level = 0;
        }
        if is_title {
            self.blocks.enter(line, text);
            self.blocks.title(line, text, 0);
            self.title_level = level;
        }
    }

    /// Reads a record whose key is an identifier. Returns whether the line begins one.
    fn titled(&mut self, line: &Line) -> bool {
        let Some((key, rest)) = titles::entry(&self.input.text[line.content..line.end]) else { return false };
        if rest.starts_with('{') {
            self.blocks.enter(line, key);
            self.blocks.group(None, line.content);
            let head = Head { key, start: line.content, sign: Sign::Colon, value: line.end - rest.len() };
            return self.collection(&head, Some(key.into()), line);
        }
        let is_inside = |child: &Line| child.indent > line.column() && self.is_entry(child);
        if !self.child(line).as_ref().is_some_and(is_inside) {
            return false;
        }
        self.blocks.enter(line, key);
        self.blocks.group(None, line.content);
        self.blocks.title(line, key, line.column() + 1);
        true
    }

    /// Leaves a part of a line to the reader of pairs.
    fn scan(&mut self, range: Range<usize>) {
        // The shortest pair is like `a=b`.
        if range.len() >= 3 {
            self.unread.push(range);
        }
    }

    fn statement(&self, line: &Line) -> Input<'t, 'r> {
        entries::statement(self.input.part(line.content..line.end))
    }

    fn is_entry(&self, line: &Line) -> bool {
        line.kind == Kind::Content && entries::head(self.statement(line)).is_some()
    }

    fn context(&self) -> Context {
        if self.blocks.is_in_section() {
            Context::Section
        } else if self.follows_entry || self.lines.clone().next().is_some_and(|next| self.is_entry(&next)) {
            Context::Block
        } else {
            Context::Alone
        }
    }

    /// Reads a section's name, an entry or a list's item. Returns whether the line is one.
    fn content(&mut self, line: &Line) -> bool {
        if !line.is_item
            && let Some((name, is_list)) = section(&self.input.text[line.content..line.end])
        {
            self.blocks.section(line, name, is_list);
            return true;
        }
        self.blocks.dedent(line);
        if line.is_item && line.start < self.string_end && self.blocks.is_in_row() {
            return false;
        }
        let bullets = &self.input.text[line.start + line.indent..line.content];
        if bullets.strip_prefix("- ").is_some_and(|rest| rest.trim_start() == "- ") && self.blocks.row(line) {
            return self.content(&Line { indent: line.column() - "- ".len(), ..*line });
        }
        if self.titled(line) {
            return true;
        }
        let statement = self.statement(line);
        let Some(head) = entries::head(statement) else { return line.is_item && self.item(line) };
        let context = self.context();
        if is_collection(&statement.text[head.value..]) || !entries::has_siblings(statement, &head, context) {
            self.entry(line, statement, head, context);
            return true;
        }
        // A form may have several labels in a line. A log's lines are records of their own.
        if head.sign != Sign::Colon || context == Context::Alone {
            return false;
        }
        self.blocks.enter(line, head.key);
        self.blocks.group(None, line.content);
        let mut values = Vec::new();
        inline::collect(statement, 0, &mut values);
        values.into_iter().for_each(|value| self.blocks.value(value));
        true
    }

    fn item(&mut self, line: &Line) -> bool {
        // A list after a sentence holds no values of its last word.
        let Some(key) = self.blocks.list_key(line).filter(|key| !sentences::is_sentence(key)) else {
            return self.outermost_item(line);
        };
        let head = Head { key: &key, start: line.content, sign: Sign::Colon, value: line.content };
        if is_collection(&self.input.text[line.content..line.end]) && self.collection(&head, None, line) {
            return true;
        }
        match self.scalar(self.input.part(line.content..line.end), &head, Context::Block) {
            Some(value) => self.blocks.value(value),
            None => self.blocks.empty_cell(line.content),
        }
        true
    }

    /// Reads a row in brackets, or a mapping in braces whose further lines would pass for entries. Returns whether the line begins one.
    fn outermost_item(&mut self, line: &Line) -> bool {
        let item = &self.input.text[line.content..line.end];
        let is_row = item.starts_with('[') && item.contains(", ") && !item.contains("] ");
        let is_wrapped = item.starts_with('{') && !item.ends_with('}');
        if !(is_row || is_wrapped) || !is_collection(item) || !self.blocks.begin_item(line) {
            return false;
        }
        self.collection(
            &Head { key: "", start: line.content, sign: Sign::Colon, value: line.content },
            None,
            line,
        )
    }

    fn entry(&mut self, line: &Line, statement: Input<'t, 'r>, mut head: Head<'t>, context: Context) {
        self.blocks.enter(line, head.key);
        let key = self.key(&head);
        let mut rest = &statement.text[head.value..];
        if head.sign == Sign::Colon {
            let Some(value) = entries::without_properties(rest) else {
                return self.scan(head.value..line.end);
            };
            rest = value;
            head.value = statement.text.len() - rest.len();
        }
        let written = rest[..entries::comment_start(rest).unwrap_or(rest.len())].trim_end();
        if is_collection(written) && self.collection(&head, Some(key.clone()), line) {
            return;
        }
        let is_block_scalar = head.sign == Sign::Colon && is_block_indicator(written);
        let may_have_children = written.is_empty() || is_block_scalar || entries::is_property(written);
        let child = if may_have_children { self.child(line) } else { None };
        let value = match child {
            Some(_) if is_block_scalar => self.block_scalar(line, &key),
            Some(child) if child.is_item || self.is_entry(&child) => None,
            _ if is_block_scalar || head.names_control(statement.text) => None,
            _ if written.is_empty() => self.value_below(line, &head),
            _ => self.scalar(statement, &head, context).map(|value| self.continued(line, &head, value)),
        };
        if written.is_empty() {
            self.scan(head.value..statement.text.len());
        }
        let has_value = value.is_some();
        if let Some(value) = value {
            self.blocks.value(Value { key: Some(key.clone()), ..value });
        }
        if let Some(child) = child
            && head.sign == Sign::Colon
            && (is_block_scalar || !has_value)
        {
            self.blocks.nest(Some(key), line, &child);
        }
    }

    /// Returns the key of an entry, and opens the record of a dotted key's prefix.
    fn key(&mut self, head: &Head<'t>) -> Cow<'t, str> {
        let dotted = head.key.rsplit_once('.').filter(|(_, last)| {
            !head.is_label() && last.contains(char::is_alphabetic) && !last.contains('/')
        });
        self.blocks.group(dotted.map(|(prefix, _)| prefix), head.start);
        self.is_directory |= head.key == "dn";
        match (head.key, dotted) {
            // `api.key` says more than `key`.
            (_, Some((_, last))) if !head.is_known(self.input) => last.into(),
            ("cn", _) if self.is_directory => "name".into(),
            ("sn", _) if self.is_directory => "surname".into(),
            ("gn", _) if self.is_directory => "given name".into(),
            ("l", _) if self.is_directory => "city".into(),
            _ => head.name(),
        }
    }

    /// Reads YAML's flow collections, and TOML's arrays and inline tables. Returns whether the value is one.
    fn collection(&mut self, head: &Head<'_>, key: Option<Cow<'t, str>>, line: &Line) -> bool {
        if head.value < self.collection_end {
            return false;
        }
        let first_event = self.blocks.records.events().len();
        let input = Input { start: head.value, ..self.input };
        let Some(end) = code::literal(input, key.clone(), self.blocks.records) else { return false };
        // The key of an empty map still says what its record is, as `user: {}` does.
        if key.is_some() && input.text[head.value..end].trim_matches(['{', ' ']) == "}" {
            self.blocks.records.open(key, Container::Record, head.value);
            self.blocks.records.close(end);
        }
        self.collection_end = end;
        self.blocks.end = self.blocks.end.max(end);
        for event in &self.blocks.records.events()[first_event..] {
            if let Event::Value(value) = event {
                self.unread.push(value.span.clone());
            }
        }
        // The lines after a collection that was cut off may be entries.
        if input.text[..end].ends_with([']', '}']) {
            self.lines.skip_to(end);
        }
        self.scan(end..line.end);
        true
    }

    /// Returns the first line under a key.
    fn child(&self, parent: &Line) -> Option<Line> {
        let next = self.lines.clone().find(|line| !matches!(line.kind, Kind::Blank | Kind::Comment))?;
        let is_below = next.indent > parent.column() || (next.indent == parent.column() && next.is_item);
        (next.kind == Kind::Content && is_below && !next.begins_file).then_some(next)
    }

    /// Returns the value after a head, and leaves its inside and the rest of its line to the reader of pairs.
    fn scalar(
        &mut self,
        statement: Input<'t, 'r>,
        head: &Head<'_>,
        context: Context,
    ) -> Option<Value<'static>> {
        let text = statement.text;
        let Some(quoted) = Quoted::at(text, head.value).filter(|quoted| !quoted.begins_phrase(text)) else {
            self.scan(head.value..text.len());
            return entries::value(statement, head, context);
        };
        self.scan(quoted.inside.clone());
        self.scan(quoted.end..text.len());
        let is_outermost = head.value >= self.string_end;
        if !quoted.is_closed()
            && is_outermost
            && let Some(whole) = quoted.continued(self.input.text)
        {
            self.string_end = whole.inside.end;
            self.quote_end = whole.end;
            return whole.value(self.input.text);
        }
        if quoted.ends_string(text) { None } else { quoted.value(text) }
    }

    /// Returns the lines under `key: |` as one value.
    fn block_scalar(&mut self, parent: &Line, key: &str) -> Option<Value<'static>> {
        let matters = heads::is_known(self.input, key) || self.blocks.may_be_in_secret();
        if parent.end < self.string_end || !matters {
            return None;
        }
        let lines = self.lines.clone().filter(|line| line.kind != Kind::Blank);
        let mut lines = lines.take_while(|line| line.indent > parent.column());
        let first = lines.next()?;
        self.string_end = lines.last().unwrap_or(first).end;
        let span = first.start + first.indent..self.string_end;
        (!expressions::is_reference(&self.input.text[span.clone()])).then(|| scalars::data(span))
    }
}

/// Reads `[name]` and `[[name]]`. Returns the name, and whether it is that of a list.
fn section(line: &str) -> Option<(&str, bool)> {
    let inside = line.strip_prefix('[')?;
    let inside =
        inside[..entries::comment_start(inside).unwrap_or(inside.len())].trim_end().strip_suffix(']')?;
    let list = inside.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
    let name = list.unwrap_or(inside).trim();
    let is_name = name.len() <= SECTION_BYTES
        && (name.starts_with(char::is_alphabetic) || titles::has_identifier(name))
        && !name.contains([',', '=', '[', ']']);
    is_name.then_some((name, list.is_some()))
}

/// Returns whether a value begins with a bracket, and is no link, template or password.
fn is_collection(value: &str) -> bool {
    let has_items = value.ends_with([']', '}', '[', '{'])
        || value.contains(['"', '\''])
        || value.contains(", ")
        || value.ends_with(',');
    let is_password = || is_generated(value) && !value.ends_with([']', ',']) && !value.contains("\":");
    value.starts_with(['[', '{'])
        && has_items
        && !value.starts_with("{{")
        && !value.contains("](")
        && !is_password()
}

/// Returns whether a value is YAML's `|`, `>-` or the like.
pub(crate) fn is_block_indicator(value: &str) -> bool {
    value
        .strip_prefix(['|', '>'])
        .is_some_and(|rest| rest.len() <= 2 && rest.bytes().all(|byte| b"+-123456789".contains(&byte)))
}
