//! Tells headings, data, prose and source code apart by their form.

use aesp_record_model::{
    Vocabulary,
    headings::{is_cast, is_icon},
    words::{has_digit, is_among},
};

/// A longer heading is no key.
pub(super) const MAX_HEADING_BYTES: usize = 256;
const MAX_KEY_WORDS: usize = 6;
const MAX_DATA_WORDS: usize = 8;

/// Returns whether a word begins a statement or clause that lists names.
#[rustfmt::skip]
pub(super) fn is_keyword(word: &str) -> bool {
    matches!(
        word,
        "SELECT" | "select" | "FROM" | "from" | "WHERE" | "where" | "RETURNING" | "returning" | "GRANT" | "DECLARE" | "import" | "export" | "use"
            | "using" | "return" | "yield" | "def" | "fn" | "func" | "function" | "let" | "var" | "const" | "local" | "global" | "nonlocal"
            | "del" | "for" | "if" | "case" | "assert" | "print" | "extends" | "implements" | "throws" | "#define" | "define" | "#include"
    )
}

/// Returns whether a text begins with such a word.
pub(super) fn is_statement(text: &str) -> bool {
    text.split_once(' ').is_some_and(|(word, _)| is_keyword(word))
}

/// Returns whether a word names a type of a programming language or a database.
#[rustfmt::skip]
pub(super) fn is_type(word: &str) -> bool {
    matches!(
        word,
        "string" | "String" | "str" | "char" | "varchar" | "VARCHAR" | "TEXT" | "int" | "INT" | "integer" | "INTEGER" | "int32" | "int64" | "i32"
            | "i64" | "u8" | "u32" | "u64" | "f32" | "f64" | "float" | "float64" | "double" | "bool" | "boolean" | "Boolean" | "void" | "object"
    )
}

/// Returns whether a word is common in sentences and rare in headings and values.
#[rustfmt::skip]
fn is_function_word(word: &str) -> bool {
    matches!(
        word,
        "the" | "The" | "a" | "an" | "and" | "or" | "but" | "is" | "are" | "was" | "were" | "be" | "has" | "have" | "will" | "can" | "must" | "not"
            | "we" | "We" | "you" | "You" | "your" | "Your" | "our" | "my" | "his" | "her" | "its" | "their" | "it" | "It" | "this" | "This"
            | "that" | "which" | "with" | "as" | "AS" | "if" | "If" | "then" | "please" | "Please" | "und" | "oder" | "et" | "ou"
    )
}

/// Returns whether a text reads as a part of a sentence.
pub fn is_prose(text: &str) -> bool {
    let mut count = 0;
    let mut last = "";
    let mut has_function_word = false;
    for word in text.split_ascii_whitespace() {
        count += 1;
        if count > MAX_DATA_WORDS {
            return true;
        }
        has_function_word |= is_function_word(word);
        last = word;
    }
    // A short word before a full stop is an abbreviation.
    let ends_sentence = last.len() > 4 && last.ends_with(['.', '!']) && last.starts_with(char::is_lowercase);
    count > 1 && (has_function_word || ends_sentence)
}

pub(super) fn has_balanced_brackets(text: &str) -> bool {
    let mut depth = 0_usize;
    for byte in text.bytes() {
        match byte {
            b'(' | b'[' | b'{' => depth += 1,
            b')' | b']' | b'}' if depth == 0 => return false,
            b')' | b']' | b'}' => depth -= 1,
            _ => {}
        }
    }
    depth == 0
}

/// Returns whether a text has only the characters of a heading.
pub(super) fn is_label(text: &str) -> bool {
    let is_foreign = |byte| matches!(byte, b'{' | b'}' | b'=' | b'<' | b'>' | b'"' | b'`' | b'@' | b':');
    (1..=MAX_HEADING_BYTES).contains(&text.len())
        && (!text.trim_end_matches(':').bytes().any(is_foreign)
            || is_cast(text)
            || is_part_of_mail_header(text))
        && !text.ends_with([';', ','])
        && has_balanced_brackets(text)
}

/// Returns whether a text is a heading in Outlook's export of mail: `From: (Name)`.
fn is_part_of_mail_header(text: &str) -> bool {
    matches!(text.split_once(": "), Some(("From" | "To" | "CC" | "BCC", "(Name)" | "(Address)" | "(Type)")))
}

/// Returns whether a text can be a heading where nothing but spaces and commas marks the table.
pub(super) fn is_plain_heading(text: &str) -> bool {
    let is_declaration = text.split_ascii_whitespace().any(is_type);
    is_label(text) && !is_declaration && (text.ends_with('?') || !is_prose(text))
}

/// Returns whether a cell is a key that the vocabulary knows.
pub(super) fn is_key(text: &str, vocabulary: &dyn Vocabulary) -> bool {
    text.starts_with(|c: char| c.is_alphabetic() || c == '_' || is_icon(c))
        && is_label(text)
        && text.split_ascii_whitespace().count() <= MAX_KEY_WORDS
        && vocabulary.knows(text.trim_end_matches(':'))
}

/// Returns whether a text is a name, a date, a number or an address rather than an identifier, an expression or a sentence.
pub(super) fn is_data(text: &str) -> bool {
    let is_call = text.as_bytes().windows(2).any(|pair| pair[0].is_ascii_alphabetic() && pair[1] == b'(');
    let is_code = is_call || text.contains(['{', '}', '=', ';', '<', '>', '[']) || text.contains("::");
    if is_code || !has_balanced_brackets(text) || is_type(text) || is_prose(text) || text.ends_with(':') {
        return false;
    }
    if text.find('@').is_some_and(|at| at > 0) {
        return true;
    }
    if text.contains('_') {
        return false;
    }
    let is_capitalised = |word: &str| word.starts_with(|c: char| c.is_alphabetic() && !c.is_lowercase());
    (text.len() > 3 && has_digit(text))
        || text.split_ascii_whitespace().next_back().is_some_and(is_capitalised)
}

/// Returns whether a cell is how programs print a missing value.
#[rustfmt::skip]
pub(super) fn is_null(text: &str) -> bool {
    matches!(
        text,
        "" | "NULL" | "null" | "(null)" | "[NULL]" | "<null>" | "\\N" | "None" | "<none>" | "nil" | "NaN" | "nan" | "NaT" | "NA" | "<NA>" | "N/A"
            | "n/a" | "#N/A" | "-" | "--" | "---" | "–" | "—" | "..." | "…"
    )
}

/// Returns whether a heading is what programs write for a column without one: `Unnamed: 1`, `Column2`, `B`.
pub(super) fn is_unnamed(heading: &str) -> bool {
    let word = heading.trim_end_matches(|c: char| c.is_ascii_digit() || " :_".contains(c));
    word.len() <= 1 || is_null(word) || is_among(&["unnamed", "column", "col", "__empty"], word)
}

/// Returns whether a line is a footer such as `(2 rows)`.
pub(super) fn is_row_count(line: &str) -> bool {
    line.strip_prefix(['(', '['])
        .is_some_and(|rest| rest.trim_start_matches(|c: char| c.is_ascii_digit()).starts_with(" row"))
}

pub(super) fn is_fence(line: &str) -> bool {
    let line = line.trim_ascii_start();
    line.starts_with("```") || line.starts_with("~~~")
}

pub(super) fn is_bar(c: char) -> bool {
    matches!(c, '|' | '│' | '┃' | '║' | '┆' | '┊')
}

pub(super) fn is_dash(c: char) -> bool {
    matches!(c, '-' | '=' | '─' | '━' | '═' | '╌' | '┄')
}

/// Returns whether a line is a horizontal rule.
pub(super) fn is_rule(line: &str) -> bool {
    let is_drawn = |c| matches!(c, '-' | '=' | '+' | '|' | ':' | ' ' | '\t' | '\u{2500}'..='\u{257f}');
    line.chars().all(is_drawn) && line.contains(is_dash)
}

/// Returns how many runs of dashes a rule has.
pub(super) fn count_dashed(rule: &str) -> usize {
    rule.split(|c| !is_dash(c)).filter(|run| !run.is_empty()).count()
}

/// Returns whether a cell is data, and isn't the name of another field.
pub fn is_value(text: &str, vocabulary: &dyn Vocabulary) -> bool {
    is_data(text) && (has_digit(text) || !is_key(text, vocabulary))
}

/// Returns whether a heading says that its cells are the values of the keys in another column.
#[rustfmt::skip]
pub(super) fn is_value_heading(heading: &str) -> bool {
    let last = heading.rsplit([' ', '_']).next().unwrap_or(heading);
    is_among(&["value", "values", "val", "wert", "valeur", "valor", "valore", "waarde", "值", "値"], last)
        || is_among(&["answer", "response", "data", "old", "new", "before", "after"], heading)
}

/// Returns whether a heading says that its cells are keys.
#[rustfmt::skip]
pub(super) fn is_key_heading(heading: &str) -> bool {
    let noun = match heading.rsplit_once([' ', '_']) {
        Some((noun, last)) if is_among(&["name", "key", "code"], last) => noun,
        _ => heading,
    };
    is_among(
        &["field", "key", "name", "property", "attribute", "attr", "setting", "parameter", "param", "variable", "option", "column", "config",
            "meta", "question", "feld", "champ"],
        noun,
    )
}

/// Returns whether a heading says that its cells are the kinds of the values beside them.
pub(super) fn is_type_heading(heading: &str) -> bool {
    heading.ends_with("Type")
        || heading.rsplit([' ', '_']).next().is_some_and(|last| is_among(&["type", "kind"], last))
}

/// Returns whether two words are usually one heading, as `Full Name` is.
#[rustfmt::skip]
pub(super) fn is_compound_heading(word: &str, next: &str) -> bool {
    let is_qualifier = is_among(&["first", "last", "full", "given", "family", "middle", "customer", "contact", "home", "street", "card"], word);
    let is_decorated = next == "*" || next.chars().all(is_icon) || word.chars().all(is_icon);
    is_decorated || (is_qualifier && is_among(&["name", "address", "number"], next)) || word.eq_ignore_ascii_case("of") || next.eq_ignore_ascii_case("of")
}

/// Returns whether a letter follows a digit, as in a password that ends like a key: `Gh27slqPw`.
pub(super) fn has_inner_digit(word: &str) -> bool {
    word.as_bytes().windows(2).any(|pair| pair[0].is_ascii_digit() && pair[1].is_ascii_alphabetic())
}
