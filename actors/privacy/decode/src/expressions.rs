//! Finds the columns whose values an expression of SQL shows: `cast(password as text)`, `'Dear ' || first_name`.
//!
//! A column counts unless the expression only tests it, measures it or calculates with it. So an unknown function shows its arguments.

use aesp_records::{SQL_TYPES, is_among, is_cast};

use crate::sql_tokens::{Tokens, is_in_name};

/// A longer expression isn't read.
pub const MAX_BYTES: usize = 1_024;
/// The functions by which a heading is known for an expression.
#[rustfmt::skip]
const FUNCTIONS: [&str; 56] = [
    "cast", "try_cast", "safe_cast", "convert", "coalesce", "ifnull", "isnull", "nullif", "nvl", "iif", "if", "lower", "upper", "initcap", "trim",
    "ltrim", "rtrim", "btrim", "substr", "substring", "left", "right", "lpad", "rpad", "replace", "concat", "concat_ws", "printf", "format",
    "quote", "min", "max", "any_value", "group_concat", "string_agg", "array_agg", "listagg", "date", "strftime", "to_char", "date_format", "distinct",
    "json_group_array", "json_group_object", "json_agg", "json_arrayagg", "jsonb_agg", "json_array", "first_value", "last_value", "nth_value",
    "lag", "lead", "first", "last", "arg_max",
];

/// These give each value a key of its own.
pub(crate) const OBJECTS: [&str; 6] = [
    "json_object",
    "jsonb_object",
    "json_build_object",
    "jsonb_build_object",
    "named_struct",
    "object_construct",
];
/// These take a document, and then paths with their values.
pub(crate) const SETTERS: [&str; 7] = [
    "json_set",
    "json_insert",
    "json_replace",
    "json_modify",
    "json_array_append",
    "jsonb_set",
    "jsonb_insert",
];
/// The brackets after these words show nothing of their columns.
#[rustfmt::skip]
const MEASURES: [&str; 33] = [
    "count", "sum", "total", "avg", "length", "len", "char_length", "octet_length", "instr", "strpos", "position", "locate", "charindex", "typeof",
    "json_type", "json_valid", "json_array_length", "age", "year", "month", "day", "extract", "date_part", "datediff", "date_diff", "timestampdiff",
    "julianday", "regexp_like", "starts_with", "over", "filter", "group", "exists",
];
/// These make one text or one object of their arguments. In such an object, a column may give any member's name or value.
#[rustfmt::skip]
const JOINING: [&str; 12] = [
    "concat", "concat_ws", "printf", "format", "json_group_object", "json_object_agg", "jsonb_object_agg", "json_objectagg", "row", "struct",
    "struct_pack", "map",
];
const TESTS: [&str; 13] =
    ["=", "<", ">", "~", "is", "like", "ilike", "glob", "regexp", "in", "between", "and", "or"];

/// Returns the names in a heading that is an expression, in order. Any other heading has none.
#[must_use]
#[inline]
pub fn shown_by_heading(heading: &[u8]) -> Shown<'_> {
    if heading.len() > MAX_BYTES || !heading.iter().any(|byte| matches!(byte, b'(' | b':' | b'|')) {
        return Shown::default();
    }
    str::from_utf8(heading).ok().filter(|text| is_expression(text)).map(Shown::by).unwrap_or_default()
}

fn is_expression(text: &str) -> bool {
    let is_call =
        text.ends_with(')') && text.split_once('(').is_some_and(|(name, _)| is_among(&FUNCTIONS, name));
    is_call || is_cast(text) || text.contains("||")
}

/// What an expression shows.
#[derive(Debug, Default)]
pub struct Shown<'q> {
    /// The names of its columns and of the members that it takes out of JSON, in order.
    pub columns: Vec<&'q str>,
    /// Whether it joins them to each other or to strings.
    pub is_joined: bool,
}

impl<'q> Shown<'q> {
    pub(crate) fn by(expression: &'q str) -> Self {
        let tokens = Tokens { query: expression, at: 0 };
        let words = Vec::from_iter(tokens.map(|token| &expression[token]));
        let mut reader = Reader::default();
        for (at, word) in words.iter().enumerate() {
            let previous = words[..at].last().copied().unwrap_or_default();
            reader.read(previous, word, words.get(at + 1).copied().unwrap_or_default());
        }
        while !reader.outer.is_empty() {
            reader.close();
        }
        reader.end_argument();
        reader.shown
    }
}

/// The whole expression, a pair of brackets, or a `CASE`. Its offsets are those of the columns that have been found.
#[derive(Clone, Copy, Default)]
struct Level {
    argument: usize,
    /// Where the last operand of a concatenation begins.
    operand: usize,
    is_test: bool,
    is_calculation: bool,
    /// Whether its remaining arguments show nothing.
    is_hidden: bool,
    is_subquery: bool,
    is_case: bool,
}

#[derive(Default)]
struct Reader<'q> {
    shown: Shown<'q>,
    level: Level,
    outer: Vec<Level>,
}

impl<'q> Reader<'q> {
    fn read(&mut self, previous: &str, word: &'q str, next: &str) {
        let is = |keyword: &str| word.eq_ignore_ascii_case(keyword);
        match word {
            "(" => self.open_brackets(previous),
            ")" => self.close(),
            "," => self.end_argument(),
            // DuckDB's literal of an object.
            "{" => self.shown.is_joined |= !self.level.is_hidden,
            // The sign of a named argument tests nothing.
            "=" if previous == ":" || next == ">" => {}
            ">" if previous == "=" => {}
            "||" | "+" => {
                self.end_operand();
                self.shown.is_joined |= !self.level.is_hidden && !self.level.is_test;
            }
            "-" | "*" | "/" | "%" => self.level.is_calculation = true,
            _ if is("case") => self.open(Level { is_case: true, is_test: true, ..Level::default() }),
            _ if is("end") && self.level.is_case => self.close(),
            _ if is("when") || is("then") || is("else") => {
                self.end_argument();
                self.level.is_test = is("when");
            }
            _ if is("select") => self.level.is_subquery = true,
            _ if is("order") || (is("from") && self.level.is_subquery) => {
                self.end_argument();
                self.level.is_hidden = true;
            }
            _ if is_among(&TESTS, word) => self.level.is_test = true,
            _ if self.level.is_hidden || matches!(next, "(" | ".") => {}
            _ => self.shown.columns.extend(name(previous, word)),
        }
    }

    fn open_brackets(&mut self, function: &str) {
        self.shown.is_joined |= is_among(&JOINING, function) && !self.level.is_hidden;
        let is_hidden = is_among(&MEASURES, function) || is_among(&OBJECTS, function);
        self.open(Level { is_hidden, is_test: is_among(&["if", "iif"], function), ..Level::default() });
    }

    fn open(&mut self, inner: Level) {
        let start = self.shown.columns.len();
        let is_hidden = inner.is_hidden || self.level.is_hidden;
        self.outer.push(self.level);
        self.level = Level { argument: start, operand: start, is_hidden, ..inner };
    }

    fn close(&mut self) {
        self.end_argument();
        self.level = self.outer.pop().unwrap_or(self.level);
    }

    fn end_operand(&mut self) {
        if std::mem::take(&mut self.level.is_calculation) {
            self.shown.columns.truncate(self.level.operand);
        }
        self.level.operand = self.shown.columns.len();
    }

    fn end_argument(&mut self) {
        self.end_operand();
        if std::mem::take(&mut self.level.is_test) {
            self.shown.columns.truncate(self.level.argument);
        }
        self.level.argument = self.shown.columns.len();
        self.level.operand = self.level.argument;
    }
}

/// Returns the column that a token names, or the member of JSON: `meta->>'dob'`, `json_extract(meta, '$.person.dob')`.
fn name<'q>(previous: &str, token: &'q str) -> Option<&'q str> {
    if let Some(string) = token.strip_prefix('\'') {
        let is_path = matches!(previous, "->" | "->>" | "#>" | "#>>") || string.starts_with("$.");
        let last = string.trim_end_matches(['\'', '}', '"']).rsplit(['.', ',', '{', '"']).next();
        return if is_path { last } else { None };
    }
    let is_word = token.starts_with(is_in_name) && !is_among(&SQL_TYPES, token);
    (is_word || token.starts_with(['"', '`', '['])).then(|| token.trim_matches(['"', '`', '[', ']']))
}
