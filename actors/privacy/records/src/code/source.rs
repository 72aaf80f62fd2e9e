//! Reads source code. Only its literals are values, each under the name that the code gives it.

mod brackets;
mod calls;
mod clause;
mod constants;
mod form_fields;
mod rows;
mod statements;
#[cfg(test)]
#[path = "../../tests/unit/source.rs"]
mod tests;

use std::{borrow::Cow, ops::Range};

use aesp_record_model::{
    Container, Escapes, Form, Input, Records, Value,
    bytes::{after_spaces, line_end},
};
use aesp_tables::ComposedString;

pub(crate) use self::calls::password_position;
pub(super) use self::calls::takes_secret;
use self::{
    clause::Clause,
    constants::{Next, is_constant, is_telling, next},
};
use super::{
    Language, aliases,
    lines::{Line, classify},
    nesting::Nesting,
    tokens::{Kind, Token, Tokens},
    unpacking::Targets,
};
use crate::option_key;

/// A longer string is no key.
const MAX_KEY_BYTES: usize = 64;
const MAX_NAME_BYTES: usize = 128;
/// The types that an integer may end with.
const INTEGER_SUFFIXES: [&str; 11] =
    ["ULL", "LL", "UL", "L", "n", "_i64", "_u64", "i64", "u64", "i32", "u32"];
/// In round brackets, a line that begins with one of these continues Python's expression.
const CONTINUING_WORDS: [&[u8]; 3] = [b"or ", b"if ", b"else "];

/// A part of source code that is no code.
pub(crate) struct Passage {
    pub(crate) range: Range<usize>,
    pub(crate) role: Role,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    /// The inside of a string or a comment.
    Text,
    /// The inside of a docstring or a documentation comment.
    Documentation,
    /// Lines of data or prose amid the code, such as a program's output or the next file.
    Data,
}

/// Adds the literals of source code. Returns its passages, in the order of their beginnings.
pub(crate) fn source<'t>(
    input: Input<'t, '_>,
    language: Language,
    records: &mut Records<'t>,
) -> Vec<Passage> {
    let mut reader = Reader {
        input,
        language,
        tokens: Tokens::new(input.text, input.start, language),
        nesting: Nesting::new(records),
        frame: Frame::default(),
        outer: Vec::new(),
        passages: Vec::new(),
        data_end: input.start,
        lists_end: input.start,
        was_at_margin: false,
    };
    reader.nesting.push(None, Container::Record, input.start);
    reader.find_data(input.start);
    while let Some(token) = reader.tokens.next() {
        reader.token(&token);
    }
    while !reader.outer.is_empty() {
        reader.leave(input.text.len());
    }
    reader.nesting.pop(input.text.len());
    reader.passages
}

/// What the positional items of a bracket are.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Items {
    /// Statements, or arguments of unknown meaning.
    #[default]
    Unknown,
    /// Values of the bracket's key.
    Values,
    /// One value of a key outside.
    Sole,
    /// A key and its value.
    Pair,
    /// Two of anything, of which the first may be a key.
    Tuple,
    /// A user and her password.
    Login,
    /// A database, a user and her password.
    Connection,
    /// A message and the key that signs it.
    Signature,
    /// A value and what it should be, in either order.
    Assertion,
    /// An option's name, and its default after so many commas.
    Option(usize),
    /// Keys and values in turns.
    Pairs,
    /// The key of a subscript.
    Index,
    /// The values of the names before an `=`.
    Unpacked,
}

#[derive(Clone, Copy, Default)]
struct Frame<'t> {
    closer: u8,
    items: Items,
    clause: Clause<'t>,
    /// How many commas it has had.
    commas: usize,
    /// The string that is its first item.
    first: Option<&'t str>,
    /// The last short string of its statement, also in an inner bracket.
    last_string: Option<&'t str>,
    /// What a `default` in it is the value of.
    subject: Option<&'t str>,
    /// The names that its next items are assigned to.
    targets: Targets<'t>,
}

impl Frame<'_> {
    fn end_statement(&mut self) {
        self.clause = Clause::default();
        self.targets = Targets::default();
        self.last_string = None;
    }

    /// Returns whether its values belong to a container of their own.
    fn is_container(&self) -> bool {
        matches!(self.items, Items::Unknown | Items::Values | Items::Connection | Items::Signature)
    }
}

struct Reader<'t, 'v, 'r> {
    input: Input<'t, 'v>,
    language: Language,
    tokens: Tokens<'t>,
    nesting: Nesting<'t, 'r>,
    /// The innermost bracket, or the file.
    frame: Frame<'t>,
    outer: Vec<Frame<'t>>,
    passages: Vec<Passage>,
    /// Where the last lines of data end.
    data_end: usize,
    /// Where the last list ends that was tried as a table. Those inside it aren't, which keeps the time linear.
    lists_end: usize,
    /// Whether the last line began without indentation.
    was_at_margin: bool,
}

impl<'t> Reader<'t, '_, '_> {
    fn token(&mut self, token: &Token) {
        let spelled = &self.input.text[token.inside.clone()];
        match token.kind {
            Kind::LineBreak => return self.line_break(token.end),
            Kind::Comment { is_documentation } => {
                let role = if is_documentation { Role::Documentation } else { Role::Text };
                return self.passages.push(Passage { range: token.inside.clone(), role });
            }
            _ if self.language == Language::Sql && self.composed_string(token.start) => {}
            Kind::Word => self.word(token),
            Kind::Number => self.number(token),
            Kind::Text { escapes, is_formatted } => self.string(token, escapes, is_formatted),
            Kind::Pattern => self.frame.clause.set_name(None, false),
            Kind::Sign => match spelled {
                "[" => {
                    self.find_rows(token.start);
                    return self.enter(token.start);
                }
                "(" | "{" => return self.enter(token.start),
                ")" | "]" | "}" => return self.close(token.start),
                "," => return self.comma(),
                ";" => return self.semicolon(token.end),
                "=" | ":=" if self.unpack(token.end - 1) => {}
                ":" if self.is_symbol(token.end) => return,
                "<" if self.opens_element(token.start) => {
                    self.frame.end_statement();
                    self.nesting.restart(token.start);
                }
                // Between the parts of a string.
                "+" if self.frame.clause.is_direct => {}
                _ => self.frame.clause.sign(spelled, self.language, |key| self.input.vocabulary.knows(key)),
            },
        }
        self.frame.clause.length += 1;
    }

    /// Returns whether the word at an offset is a symbol or a bind parameter: `:password`.
    fn is_symbol(&self, at: usize) -> bool {
        let bytes = self.input.text.as_bytes();
        matches!(bytes[..at], [.., b' ' | b'(' | b'[' | b'{' | b',', b':'])
            && bytes.get(at).is_some_and(u8::is_ascii_alphabetic)
    }

    /// Returns whether the `<` at an offset begins an element of JSX after another, whose attributes are a record of their own.
    fn opens_element(&self, at: usize) -> bool {
        let (before, rest) = self.input.text.split_at(at);
        rest[1..].starts_with(char::is_alphabetic) && before.trim_ascii_end().ends_with(['>', '}'])
    }

    fn line_break(&mut self, next_line: usize) {
        let bytes = self.input.text.as_bytes();
        let clause = &self.frame.clause;
        let first = &bytes[after_spaces(bytes, next_line)..];
        // In Python, whose statements stand in no bracket, a colon before a line break begins a block.
        let expects_value = clause.key().is_some()
            && (!self.outer.is_empty() || !bytes[..next_line].trim_ascii_end().ends_with(b":"));
        let is_blank = matches!(first, [b'\r' | b'\n', ..]);
        let is_in_expression = self.frame.closer == b')'
            && (clause.length == 0 || CONTINUING_WORDS.iter().any(|word| first.starts_with(word)));
        let goes_on = is_in_expression || matches!(first, [b'?' | b':' | b'|' | b'.', ..]);
        if is_blank || !(expects_value || goes_on) {
            self.frame.end_statement();
        }
        // A paragraph of a file is a record of its own.
        let is_paragraph = is_blank && self.outer.is_empty();
        let holds_statements = matches!(self.frame.closer, 0 | b'}') && self.frame.items == Items::Unknown;
        if is_paragraph || (holds_statements && statements::begins_record(&self.input.text[next_line..])) {
            self.nesting.restart(next_line);
        }
        self.find_data(next_line);
    }

    fn semicolon(&mut self, end: usize) {
        self.frame.end_statement();
        if self.language == Language::Sql && self.outer.is_empty() {
            self.nesting.restart(end);
        }
    }

    /// Notes the lines of data that begin at the margin or with a table's header, up to the next line of code.
    fn find_data(&mut self, start: usize) {
        let text = self.input.text;
        let line = |from: usize| &text[from..line_end(text.as_bytes(), from)];
        let is_at_margin = text.as_bytes().get(start).is_some_and(|first| !first.is_ascii_whitespace());
        // Code is indented only inside a bracket or a block.
        let follows_statement = std::mem::replace(&mut self.was_at_margin, is_at_margin)
            && self.outer.is_empty()
            && text[..start].trim_ascii_end().ends_with([')', ';']);
        if is_at_margin && self.outer.is_empty() {
            self.find_printed(start);
        }
        if start < self.data_end
            || !(is_at_margin
                || follows_statement
                || (self.outer.is_empty() && rows::may_be_header(&text[start..])))
            || classify(line(start)) != Line::Data
        {
            return;
        }
        let lines = text[start..].split_inclusive('\n');
        let data = lines.take_while(|line| !matches!(classify(line), Line::Code(_) | Line::Comment));
        self.data_end = start + data.map(str::len).sum::<usize>();
        self.passages.push(Passage { range: start..self.data_end, role: Role::Data });
    }

    fn word(&mut self, token: &Token) {
        let text = self.input.text;
        // Many literals may have one key, so only a long name's end is kept.
        let start = text.ceil_char_boundary(token.start.max(token.end.saturating_sub(MAX_NAME_BYTES)));
        let word = &text[start..token.end];
        if self.is_symbol(token.start) {
            return self.set_string(word);
        }
        let is_first = self.frame.clause.length == 0;
        let name = &text[qualified_start(text, start)..token.end];
        self.frame.clause.word(name, self.language, |key| self.input.vocabulary.knows(key));
        // A call without brackets, as in Gradle's `storePassword 'x'`.
        if is_first
            && matches!(text.as_bytes()[token.end..], [b' ', b'"' | b'\'', ..])
            && self.input.vocabulary.knows(word)
        {
            self.frame.clause.expect(Some(word));
        }
    }

    fn set_string(&mut self, string: &'t str) {
        let name = (string.len() <= MAX_KEY_BYTES).then_some(string);
        if self.frame.clause.length == 0 && self.frame.commas == 0 {
            self.frame.first = name;
        }
        self.frame.last_string = name;
        self.frame.clause.set_name(name, true);
    }

    fn number(&mut self, token: &Token) {
        let written = &self.input.text[token.inside.clone()];
        let number =
            INTEGER_SUFFIXES.iter().find_map(|suffix| written.strip_suffix(suffix)).unwrap_or(written);
        let token = &Token { inside: token.inside.start..token.inside.start + number.len(), ..*token };
        let is_telling = match self.frame.clause.key() {
            // A string is no number: Protocol Buffers number their fields so.
            Some(_) if matches!(self.frame.clause.receiver, Some("string" | "bytes")) => false,
            Some(key) => is_telling(number, key),
            None => self.frame.items == Items::Values && number.len() >= 7 && is_telling(number, ""),
        };
        if is_telling {
            self.literal(token, Escapes::None);
        }
        self.frame.clause.set_name(None, false);
    }

    fn string(&mut self, token: &Token, escapes: Escapes, is_formatted: bool) {
        let text = self.input.text;
        let string = &text[token.inside.clone()];
        let is_statement = self.frame.clause.length == 0 && self.outer.is_empty();
        let is_docstring = is_statement && token.inside.start - token.start >= 3;
        let role = if is_docstring { Role::Documentation } else { Role::Text };
        self.passages.push(Passage { range: token.inside.clone(), role });
        let quote = text.as_bytes()[token.inside.start - 1];
        if self.language == Language::Sql && quote == b'\'' && self.frame.clause.key().is_none() {
            let alias = aliases::alias(&text[token.end..]);
            if alias.is_some_and(|alias| self.input.vocabulary.is_field(alias)) {
                self.add(alias, token.inside.clone(), escapes);
            }
        }
        if let Some(name) = calls::compared_name(&text[token.end..])
            && self.input.vocabulary.is_secret(name)
            && is_constant(string, is_formatted, quote, self.language)
        {
            self.add(Some(name), token.inside.clone(), escapes);
        }
        if self.frame.items == Items::Assertion
            && self.frame.clause.length == 0
            && let Some(name) = calls::asserted_name(&text[token.end..])
            && is_constant(string, is_formatted, quote, self.language)
        {
            self.add(Some(name), token.inside.clone(), escapes);
        }
        let may_be_value = self.frame.clause.key().is_some() || self.frame.items == Items::Values;
        if may_be_value
            && !aesp_record_model::words::ends_with_binding(&text[..token.start])
            // PHP names a method so.
            && !text[..token.start].ends_with("::class, ")
            && is_constant(string, is_formatted, quote, self.language)
            && self.literal(token, escapes) == Some(Next::Text)
        {
            return;
        }
        self.set_string(string);
    }

    /// Adds a known key's value if it is joined from several strings of SQL, or has unusual quotes. Returns whether it is.
    fn composed_string(&mut self, start: usize) -> bool {
        let Some(key) = self.frame.clause.key() else { return false };
        let follows_operator = self.input.text[..start].trim_ascii_end().ends_with('=');
        if !follows_operator || !self.input.vocabulary.knows(key) {
            return false;
        }
        let Some(string) = ComposedString::at(self.input, start) else { return false };
        self.add(Some(key), string.span, string.escapes);
        self.tokens.at = string.end;
        self.frame.clause.set_name(None, false);
        true
    }

    /// Adds a literal if it is a whole value. Returns what follows it in that case.
    fn literal(&mut self, token: &Token, escapes: Escapes) -> Option<Next> {
        let clause = &self.frame.clause;
        let next = next(self.input.text.as_bytes(), token.end);
        let is_positional = clause.length == 0;
        let is_whole = match (self.frame.items, next) {
            (_, Next::Operator) => false,
            (_, Next::Colon) => clause.is_conditional || clause.is_control(),
            // A callback or options may follow.
            (Items::Login, _)
                if is_positional && self.input.text[token.inside.clone()].contains(char::is_numeric) =>
            {
                true
            }
            (Items::Sole | Items::Pair | Items::Login, _) if is_positional => next == Next::Closer,
            (Items::Tuple, _) if is_positional => {
                next == Next::Closer && self.input.text[token.inside.clone()].contains(char::is_numeric)
            }
            _ if clause.key().is_some() => true,
            (Items::Values, _) => is_positional && next != Next::End,
            _ => false,
        };
        let key = match clause.key() {
            Some("default" | "Default" | "defaultValue" | "default_value") => self.frame.subject,
            // Capybara's `fill_in "Password", with: "x"`.
            Some("with") => self.frame.last_string,
            key => key,
        };
        if !is_whole || (key.is_none() && !is_positional) {
            return None;
        }
        self.add(key, token.inside.clone(), escapes);
        Some(next)
    }

    fn add(&mut self, key: Option<&'t str>, span: Range<usize>, escapes: Escapes) {
        if !span.is_empty() {
            self.nesting.value(Value { key: key.map(Cow::Borrowed), span, form: Form::Literal, escapes });
        }
    }

    fn comma(&mut self) {
        let frame = &mut self.frame;
        if let Some(target) = frame.targets.next() {
            frame.clause = Clause::of(Some(target));
            return;
        }
        let knows = |key: &str| self.input.vocabulary.knows(key);
        let key = if frame.clause.length == 1 && frame.clause.is_quoted { frame.clause.name } else { None };
        frame.commas += 1;
        // In a list of arguments an option is the key of the next item, unless that is an option too.
        let option = key.filter(|key| key.starts_with("--") && frame.closer != b')').and_then(option_key);
        let is_before_value =
            || !matches!(self.input.text.as_bytes()[self.tokens.at..].trim_ascii_start(), [_, b'-', ..]);
        let passes_secret = |key| calls::passes_secret(self.input, key, self.tokens.at);
        let constant = frame.clause.name.and_then(calls::named_by_constant).filter(|key| passes_secret(key));
        frame.clause = match frame.items {
            _ if option.is_some_and(knows) && is_before_value() => Clause::of(option),
            Items::Pair if frame.commas == 1 && constant.is_some() => Clause::of(constant),
            Items::Pair if frame.commas == 1 => {
                Clause::of(key.filter(|key| knows(key)).or(frame.subject).or(key))
            }
            Items::Tuple if frame.commas == 1 => Clause::of(key.filter(|key| knows(key))),
            Items::Assertion if frame.commas == 1 && !frame.clause.is_quoted => {
                Clause::of(frame.clause.name.filter(|name| knows(name)))
            }
            Items::Login if frame.commas == 1 => Clause::of(Some("password")),
            Items::Connection if frame.commas == 2 => Clause::of(Some("password")),
            Items::Signature if frame.commas == 1 => Clause::of(Some("secret")),
            Items::Unknown if frame.commas == 1 && frame.closer != b']' && key.is_some_and(passes_secret) => {
                Clause::of(key)
            }
            Items::Option(commas) if frame.commas == commas => {
                Clause::of(frame.subject.or(key.filter(|key| knows(key))))
            }
            Items::Pairs if frame.commas % 2 == 1 => Clause::of(key),
            _ => Clause::default(),
        };
        if (frame.commas == 1 || matches!(frame.items, Items::Option(_))) && key.is_some_and(knows) {
            frame.subject = key;
        }
    }
}

/// Returns where a field's name begins with the variable before it, if that says whose it is: `customer.name`.
fn qualified_start(text: &str, start: usize) -> usize {
    let Some(before) = text[..start].strip_suffix('.') else { return start };
    if !text[start..].starts_with("name") {
        return start;
    }
    let length = before.bytes().rev().take(MAX_KEY_BYTES).take_while(u8::is_ascii_alphabetic).count();
    let receiver = &before[before.len() - length..];
    if length <= 2 || matches!(receiver, "self" | "this" | "cls") { start } else { before.len() - length }
}
