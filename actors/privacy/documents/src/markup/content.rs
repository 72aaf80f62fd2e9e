//! Turns the text of elements and attributes into keys and values.

use std::{borrow::Cow, ops::Range};

use aesp_record_model::{Container, Escapes, Form, Value, words::is_among};

use super::{
    kinds::Kind,
    tree::{Node, Tree},
};
use crate::{lines::filled_lines, writer::Writer};

/// A longer text is no heading or label.
pub(super) const MAX_KEY_BYTES: usize = 128;
/// How many values of a group are searched for a key that comes again.
const MAX_COMPARED: usize = 64;
const NO_BREAK_SPACES: [&str; 3] = ["&nbsp;", "&#160;", "&#xa0;"];
/// Words that show a description or a prompt.
const SENTENCE_WORDS: [&str; 14] =
    ["the", "a", "an", "this", "your", "to", "for", "is", "be", "not", "must", "enter", "please", "forgot"];

/// A run of characters without tags.
#[derive(Clone)]
pub(super) struct Piece {
    pub(super) span: Range<usize>,
    pub(super) escapes: Escapes,
}

impl Piece {
    pub(super) fn new(span: Range<usize>) -> Self {
        Self { span, escapes: Escapes::References }
    }

    pub(super) fn of(node: &Node<'_>) -> Self {
        let escapes = if node.kind == Kind::Cdata { Escapes::None } else { Escapes::References };
        Self { span: node.content.clone(), escapes }
    }
}

/// Returns an element's text, up to the first element that has a name of its own.
pub(super) fn own_text(tree: &Tree<'_>, index: usize) -> Vec<Piece> {
    let inside = &tree.nodes[index + 1..tree.nodes[index].after];
    let own = inside.iter().take_while(|node| node.kind != Kind::Data);
    own.filter(|node| node.kind.is_text()).map(Piece::of).collect()
}

/// Returns what a cell, term or definition shows, without the cells, terms, definitions and buttons inside it.
pub(super) fn shown_text(tree: &Tree<'_>, index: usize) -> Vec<Piece> {
    let mut pieces = Vec::new();
    let mut at = index + 1;
    while at < tree.nodes[index].after {
        let node = &tree.nodes[at];
        match node.kind {
            Kind::Text | Kind::Cdata => pieces.push(Piece::of(node)),
            Kind::Input if tree.attribute_text(node, "type") != Some("hidden") => {
                pieces.extend(input_value(tree, node));
            }
            _ => {}
        }
        let is_apart = node.is_cell() || matches!(node.kind, Kind::Term | Kind::Definition | Kind::Control);
        at = if is_apart { node.after } else { at + 1 };
    }
    pieces
}

/// Returns what was entered into an `<input>`. The value of a button or a check box is only its caption.
pub(super) fn input_value(tree: &Tree<'_>, node: &Node<'_>) -> Option<Piece> {
    let input_type = tree.attribute_text(node, "type").unwrap_or_default();
    if is_among(&["submit", "button", "reset", "image", "checkbox", "radio"], input_type) {
        return None;
    }
    Some(Piece::new(tree.attribute(node, "value")?.value.clone()))
}

/// Returns a range without the white space and no-break spaces around it.
pub(super) fn unpadded(text: &str, range: Range<usize>) -> Range<usize> {
    let mut rest = text[range.clone()].trim_start();
    while let Some(shorter) = NO_BREAK_SPACES.iter().find_map(|space| rest.strip_prefix(space)) {
        rest = shorter.trim_start();
    }
    let start = range.end - rest.len();
    rest = rest.trim_end();
    while let Some(shorter) = NO_BREAK_SPACES.iter().find_map(|space| rest.strip_suffix(space)) {
        rest = shorter.trim_end();
    }
    start..start + rest.len()
}

/// Returns the lines of a piece that hold anything.
pub(super) fn shown_lines<'a>(text: &'a str, piece: &Piece) -> impl Iterator<Item = Range<usize>> + use<'a> {
    filled_lines(text, piece.span.clone()).map(|line| unpadded(text, line)).filter(|line| !line.is_empty())
}

/// Returns the key that a heading or label spells.
pub(super) fn key_of<'t>(text: &'t str, pieces: &[Piece]) -> Option<Cow<'t, str>> {
    let mut key = Cow::Borrowed("");
    for line in pieces.iter().flat_map(|piece| shown_lines(text, piece)) {
        let words = text[line].trim_matches([':', '*', ' ']);
        if key.len() + words.len() > MAX_KEY_BYTES {
            return None;
        }
        if key.is_empty() {
            key = decoded(words);
        } else if !words.is_empty() {
            key = Cow::Owned(format!("{key} {}", decoded(words)));
        }
    }
    (!key.is_empty()).then_some(key)
}

/// Replaces the character references of a key.
fn decoded(key: &str) -> Cow<'_, str> {
    let Some((plain, rest)) = key.split_once('&') else { return Cow::Borrowed(key) };
    let mut decoded = String::from(plain);
    for part in rest.split('&') {
        match part.split_once(';').and_then(|(name, after)| Some((referenced(name)?, after))) {
            Some((character, after)) => {
                decoded.push(character);
                decoded.push_str(after);
            }
            None => decoded.extend(["&", part]),
        }
    }
    Cow::Owned(decoded)
}

/// Returns the character of a reference. A letter with an accent loses it.
fn referenced(name: &str) -> Option<char> {
    const ACCENTS: [&str; 7] = ["acute", "grave", "circ", "uml", "tilde", "cedil", "ring"];
    match name.as_bytes() {
        b"amp" => Some('&'),
        b"nbsp" => Some(' '),
        b"apos" | b"rsquo" => Some('\''),
        b"szlig" => Some('ß'),
        [b'#', b'x' | b'X', ..] => char::from_u32(u32::from_str_radix(&name[2..], 16).ok()?),
        [b'#', ..] => char::from_u32(name[1..].parse().ok()?),
        _ => name.chars().next().filter(|letter| ACCENTS.contains(&&name[letter.len_utf8()..])),
    }
}

/// Returns whether source code or a template stands in place of a value.
fn is_expression(value: &str) -> bool {
    let is_identifier =
        |name: &str| name.bytes().all(|byte| byte.is_ascii_alphabetic() || b"_./".contains(&byte));
    let begins_one = match value.as_bytes() {
        [b'{', b'"', ..] if value.contains("\":") => return false,
        [b'{', b'&', ..] if value.contains("&quot;:") => return false,
        [b'{', ..] => value.ends_with('}') || value.contains([' ', '(']),
        // The string that holds the markup ends here.
        [b'"' | b'\'' | b'`', rest @ ..] => rest.first().is_none_or(|next| b" +.,;:)&|%\r\n".contains(next)),
        [b'%', b's' | b'd' | b'v'] | [b'%', b'(', ..] | [b'$' | b'@' | b'\\', b'(', ..] => true,
        [b'$', ..] => is_identifier(&value[1..]),
        [b'@', ..] => value.contains(['/', '.']) && is_identifier(&value[1..]),
        _ => false,
    };
    let has =
        |opener: &str, closer: &str| value.split_once(opener).is_some_and(|(_, rest)| rest.contains(closer));
    let has_one =
        || has("${", "}") || has("#{", "}") || has("{{", "}}") || has("{%", "%}") || has("<%", "%>");
    let is_marked = begins_one || (value.contains(['{', '<']) && (has_one() || has("<?", "?>")));
    is_marked && !aesp_record_model::is_generated(value)
}

/// Returns whether a text only repeats its key, as the captions of a user interface do.
fn is_caption(key: &str, value: &str) -> bool {
    let mut key_letters = key.bytes().rev().filter(u8::is_ascii_alphabetic);
    let mut value_letters = value.bytes().rev().filter(|byte| !b" :".contains(byte));
    let is_repeated =
        |letter: u8| key_letters.next().is_some_and(|other| other.eq_ignore_ascii_case(&letter));
    value.len() >= 4 && value_letters.all(is_repeated)
}

/// Returns the form of a text that may as well describe its key as give its value.
pub(super) fn form_of(text: &str, pieces: &[Piece]) -> Form {
    let is_sentence = |piece: &Piece| {
        let words = text[piece.span.clone()].trim();
        // The names of houses and towns have `an` too.
        let ends_with_name =
            words.rsplit(' ').next().is_some_and(|last| last.starts_with(char::is_uppercase));
        let is_in_name = |word: &str| word == "A" || (word == "an" && ends_with_name);
        words.contains(' ')
            && words.split(' ').any(|word| !is_in_name(word) && is_among(&SENTENCE_WORDS, word))
    };
    if pieces.iter().any(is_sentence) { Form::Prose } else { Form::Data }
}

/// Returns a value for each line of some pieces, so that masks keep the tags, the line ends and the margins.
pub(super) fn values<'t>(text: &str, key: Cow<'t, str>, pieces: &[Piece], form: Form) -> Vec<Value<'t>> {
    let mut values = Vec::new();
    for piece in pieces {
        let whole = text[piece.span.clone()].trim();
        if is_expression(whole) || (is_caption(&key, whole) && !is_mail_link(text, piece)) {
            continue;
        }
        let escapes = piece.escapes;
        values.extend(shown_lines(text, piece).map(|span| Value {
            key: Some(key.clone()),
            span,
            form,
            escapes,
        }));
    }
    values
}

/// Returns whether a piece is the label of a link to an address, which shows that its record has one.
fn is_mail_link(text: &str, piece: &Piece) -> bool {
    let before =
        &text[text.ceil_char_boundary(piece.span.start.saturating_sub(MAX_KEY_BYTES))..piece.span.start];
    before.rsplit_once('<').is_some_and(|(_, tag)| tag.contains("mailto:"))
}

/// Writes values. Those that may have keys of their own inside are left for other readers too.
pub(super) fn write<'t>(writer: &mut Writer<'t, '_>, values: impl IntoIterator<Item = Value<'t>>) {
    for value in values {
        let is_word = !writer.text[value.span.clone()].contains([' ', '=', ':', ',']);
        if value.form == Form::Data && (is_word || value.key.as_ref().is_some_and(|key| writer.knows(key))) {
            writer.mark_read(value.span.clone());
        }
        writer.value(value);
    }
}

/// Labelled values that follow each other. A label that comes again begins the next record.
#[derive(Default)]
pub(super) struct Group<'t> {
    start: usize,
    values: Vec<Value<'t>>,
}

impl<'t> Group<'t> {
    /// Adds the values of a label that begins at `start`.
    pub(super) fn add(&mut self, writer: &mut Writer<'t, '_>, start: usize, values: Vec<Value<'t>>) {
        let Some(first) = values.first() else { return };
        let recent = self.values.iter().rev().take(MAX_COMPARED);
        if recent.skip_while(|value| value.key == first.key).any(|value| value.key == first.key) {
            self.flush(writer);
        }
        if self.values.is_empty() {
            self.start = start;
        }
        self.values.extend(values);
    }

    /// Writes the columns of a table. Their values alternate, so each has the whole table's span.
    pub(super) fn flush_columns(mut columns: Vec<Self>, writer: &mut Writer<'t, '_>) {
        columns.retain(|column| !column.values.is_empty());
        if columns.len() < 2 {
            return columns.iter_mut().for_each(|column| column.flush(writer));
        }
        let start = columns.iter().map(|column| column.start).min().unwrap_or_default();
        let end = columns
            .iter()
            .flat_map(|column| &column.values)
            .map(|value| value.span.end)
            .max()
            .unwrap_or(start);
        writer.open(None, Container::List, start);
        for column in columns {
            writer.open(None, Container::Record, start);
            write(writer, column.values);
            writer.close(end);
        }
        writer.close(end);
    }

    pub(super) fn flush(&mut self, writer: &mut Writer<'t, '_>) {
        let Some(end) = self.values.iter().map(|value| value.span.end).max() else { return };
        writer.open(None, Container::Record, self.start);
        write(writer, self.values.drain(..));
        writer.close(end);
    }
}
