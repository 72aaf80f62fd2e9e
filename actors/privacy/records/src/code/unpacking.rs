//! Assignments to several names at once: `user, password = "a", "b"`, `const [user, password] = ["a", "b"]`.

use aesp_record_model::bytes::is_word_byte;

use super::{
    Language,
    tokens::{Kind, Tokens},
};

/// How long the names are at most, and how much of the values is looked at.
const NAMES_BYTES: usize = 256;
const VALUES_BYTES: usize = 1_024;
const KEYWORDS: [&str; 5] = ["var ", "const ", "let ", "local ", "if "];

/// The names that have no value yet, with commas between them.
#[derive(Clone, Copy, Default)]
pub(super) struct Targets<'t> {
    names: &'t str,
    /// Whether a type may follow a name, as in Go, and not precede it.
    has_trailing_types: bool,
}

impl<'t> Iterator for Targets<'t> {
    type Item = &'t str;

    fn next(&mut self) -> Option<&'t str> {
        if self.names.trim_ascii().is_empty() {
            return None;
        }
        let (target, rest) = self.names.split_once(',').unwrap_or((self.names, ""));
        self.names = rest;
        let mut words = target.split_ascii_whitespace();
        let path = if self.has_trailing_types { words.next() } else { words.next_back() };
        // The last part of `self.password`, `$password` or `config["password"]`.
        let mut parts =
            path.unwrap_or_default().rsplit(|sign: char| sign.is_ascii() && !is_word_byte(sign as u8));
        Some(parts.find(|part| !part.is_empty()).unwrap_or_default())
    }
}

/// An assignment whose names and values pair up by position.
pub(super) struct Unpacking<'t> {
    pub(super) targets: Targets<'t>,
    /// Whether one pair of brackets holds all values.
    pub(super) is_bracketed: bool,
}

impl<'t> Unpacking<'t> {
    /// Reads the assignment whose `=` is at an offset.
    pub(super) fn at(text: &'t str, equals: usize, language: Language) -> Option<Self> {
        let before = &text[text.ceil_char_boundary(equals.saturating_sub(NAMES_BYTES))..equals];
        let left = before.rsplit(['\n', ';', '{']).next()?;
        let is_declaration = left.ends_with(':');
        let left = left.trim_end_matches(':').trim_ascii();
        if !left.contains(',') {
            return None;
        }
        let targets = in_brackets(left).or_else(|| listed(left))?;
        let count = targets.count();
        let values =
            Values::read(&text[..text.floor_char_boundary(equals + VALUES_BYTES)], equals + 1, language)?;
        if count > 1 && values.count == 1 && values.begins_with_bracket {
            return Some(Self { targets, is_bracketed: true });
        }
        // JavaScript's `var a, b = "x", c;` declares three variables.
        let is_list_of_variables = targets.has_trailing_types && values.has_semicolon && !is_declaration;
        // A log has `failed, password="x", retrying`.
        let is_log = !before.ends_with([' ', ':']) && values.ends_with_word;
        let is_paired = count > 1 && count == values.count && !is_list_of_variables && !is_log;
        is_paired.then_some(Self { targets, is_bracketed: false })
    }
}

/// Returns whether a line assigns strings to several names.
pub(super) fn is_unpacking(line: &str) -> bool {
    memchr::memchr(b'=', line.as_bytes()).is_some_and(|equals| {
        line[equals..].contains(['"', '\'']) && Unpacking::at(line, equals, Language::Other).is_some()
    })
}

fn is_target(text: &str) -> bool {
    let is_path = text.bytes().all(|byte| is_word_byte(byte) || b".$@*->[]\"'".contains(&byte));
    is_path && !text.starts_with(|first: char| first.is_ascii_digit() || "\"'[-".contains(first))
}

/// Reads `(a, b)`, `[a, b]` and `list($a, $b)`, also before a type.
fn in_brackets(left: &str) -> Option<Targets<'_>> {
    let pattern = left.find("): ").or_else(|| left.find("]: ")).map_or(left, |at| &left[..=at]);
    let (before, names) = pattern.strip_suffix([')', ']'])?.split_once(['(', '['])?;
    // `def f(a, b) = …` defines a function.
    let is_applied = before.bytes().next_back().is_some_and(is_word_byte)
        && !["list", "let", "const", "var", "val", "my"].contains(&before);
    let is_pattern = !is_applied && !before.contains([',', ')', ']']);
    let has_targets = names.split(',').all(|name| name.split_ascii_whitespace().all(is_target));
    (is_pattern && has_targets).then_some(Targets { names, has_trailing_types: false })
}

/// Reads `a, b` and `var a, b string`.
fn listed(left: &str) -> Option<Targets<'_>> {
    let declared = KEYWORDS.iter().find_map(|keyword| left.strip_prefix(keyword));
    let names = declared.unwrap_or(left);
    let most_words = if declared.is_some() { 2 } else { 1 };
    let is_name = |name: &str| {
        let mut words = name.split_ascii_whitespace();
        (1..=most_words).contains(&words.clone().count()) && words.all(is_target)
    };
    names.split(',').all(is_name).then_some(Targets { names, has_trailing_types: declared.is_some() })
}

/// What follows the `=`, up to the statement's end.
#[derive(Default)]
struct Values {
    count: usize,
    begins_with_bracket: bool,
    ends_with_word: bool,
    has_semicolon: bool,
}

impl Values {
    /// Returns nothing if another assignment is among them.
    fn read(text: &str, start: usize, language: Language) -> Option<Self> {
        let mut values = Self::default();
        let mut depth = 0_usize;
        let mut expects_value = true;
        for token in Tokens::new(text, start, language) {
            let sign = if token.kind == Kind::Sign { &text[token.inside] } else { "" };
            match sign {
                "=" if depth == 0 => return None,
                ";" | ")" | "]" | "}" if depth == 0 => {
                    values.has_semicolon = sign == ";";
                    break;
                }
                "," if depth == 0 => expects_value = true,
                // SQL goes on with `WHERE`.
                _ if token.kind == Kind::Word
                    && depth == 0
                    && values.begins_with_bracket
                    && !expects_value
                    && language == Language::Sql =>
                {
                    break;
                }
                _ if token.kind == Kind::LineBreak && depth == 0 => break,
                _ if matches!(token.kind, Kind::Comment { .. }) => {}
                _ => {
                    values.begins_with_bracket |= values.count == 0 && matches!(sign, "(" | "[");
                    values.count += usize::from(std::mem::take(&mut expects_value));
                    values.ends_with_word = token.kind == Kind::Word;
                    depth += usize::from(matches!(sign, "(" | "[" | "{"));
                    depth -= usize::from(matches!(sign, ")" | "]" | "}"));
                }
            }
        }
        Some(values)
    }
}
