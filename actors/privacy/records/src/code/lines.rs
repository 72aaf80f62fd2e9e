//! Tells a line of source code from a line of data or prose, by how it begins and ends.

use aesp_record_model::bytes::{is_word_byte, run_end};

use super::{Language, aliases::is_named_string, source::takes_secret, unpacking::is_unpacking};

/// How much of a line's beginning is looked at.
const HEAD_BYTES: usize = 200;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Line {
    Code(Language),
    /// A comment that only programming languages have.
    Comment,
    /// A string at the beginning, as in JSON.
    Member,
    /// Data or prose.
    Data,
    /// As common in code as in data.
    Either,
}

const CODE: Line = Line::Code(Language::Other);

pub(super) fn classify(line: &str) -> Line {
    let line = line.trim_ascii();
    let head = &line[..line.floor_char_boundary(HEAD_BYTES)];
    let Some(&last) = line.as_bytes().last() else { return Line::Either };
    if is_unpacking(head)
        || opens_heredoc(head)
        || head.starts_with("fill_in ")
        || head.starts_with("ENV.fetch(")
    {
        return CODE;
    }
    let first = line.as_bytes()[0];
    if !first.is_ascii_alphabetic() && !matches!(first, b'_' | b'$') {
        return by_first_sign(head, last);
    }
    let (word, rest) = head.split_at(run_end(head.as_bytes(), 0, is_word_byte));
    // A row of a table, whatever its cells hold.
    if matches!(rest.as_bytes(), [b',' | b';' | b'|', b'!'..=b'~' | 0x80.., ..]) && !head.contains(" = ") {
        return Line::Data;
    }
    by_keyword(word, rest, last)
        .or_else(|| is_sql(word, rest).then_some(Line::Code(Language::Sql)))
        .or_else(|| by_statement(head, last))
        .unwrap_or_else(|| by_end(head, last))
}

/// Returns whether a line assigns a here-document, as Terraform's variables do: `key = <<EOT`.
fn opens_heredoc(line: &str) -> bool {
    let before = line.trim_end_matches(|sign: char| sign.is_ascii_uppercase());
    before.len() < line.len() && before.trim_end_matches('-').ends_with(" = <<")
}

/// Returns whether a line of code opens a type or a signature, whose members look like data: `lastName: PersonName`.
pub(super) fn opens_type(line: &str) -> bool {
    let mut words = line.split_ascii_whitespace().take(4);
    match line.trim_ascii_end().as_bytes().last() {
        Some(b'{') => words.any(|word| matches!(word, "type" | "input" | "interface" | "struct" | "class")),
        Some(b':' | b'(') => {
            words.any(|word| matches!(word, "class" | "def" | "fn" | "fun" | "func" | "function"))
        }
        _ => false,
    }
}

fn by_first_sign(line: &str, last: u8) -> Line {
    let begins = |starts: &[&str]| starts.iter().any(|start| line.starts_with(start));
    match line.as_bytes() {
        [b'#', b'!', b'/', ..] if line.contains("sh") => Line::Code(Language::Shell),
        [b'#', b'[', ..] | [b'#', b'!', b'[', ..] | [b'/', b'/', b'!', ..] => Line::Code(Language::Rust),
        [b'#', ..] if begins(&["#!/", "#include", "#define", "#if", "#endif", "#pragma"]) => CODE,
        [b'#', ..] if begins(&["# frozen_string_literal:", "# typed:"]) => CODE,
        [b'<', b'?', b'p', b'h', b'p', ..] => Line::Code(Language::Php),
        [b'/', b'/' | b'*', ..] | [b'"', b'"', b'"', ..] | [b'\'', b'\'', b'\'', ..] => Line::Comment,
        [b'#' | b'*', ..] | [b'-', b'-', b' ', ..] => Line::Either,
        [b'"' | b'\'' | b'(' | b'!', ..]
            if begins(&["\"use ", "'use ", "(function", "!function", "(() =>"]) =>
        {
            CODE
        }
        [b'\'', ..] if is_named_string(line) => Line::Code(Language::Sql),
        [b'"' | b'\'', ..] => Line::Member,
        [b'}', ..] if line.contains("else") || line.contains("catch") || line.ends_with(");") => CODE,
        [b'.' | b'@', b'A'..=b'z', ..] if matches!(last, b')' | b';' | b'(') && line.contains('(') => CODE,
        [b'}' | b')' | b']' | b'.' | b'@', ..] | [b'{' | b'[' | b'('] => Line::Either,
        _ if last == b',' => Line::Either,
        _ => Line::Data,
    }
}

fn by_keyword(word: &str, rest: &str, last: u8) -> Option<Line> {
    let after = rest.trim_ascii_start();
    let begins = |starts: &[&str]| starts.iter().any(|start| after.starts_with(start));
    let is_code = match word {
        "else" | "try" | "finally" | "except" if matches!(after, ":" | "{") => true,
        "fi" | "esac" if after.is_empty() => return Some(Line::Code(Language::Shell)),
        "pass" | "end" | "break" | "continue" | "return" if matches!(after, "" | ";") => {
            return Some(Line::Either);
        }
        _ if !rest.starts_with([' ', '(']) || after.starts_with(['=', ':']) => false,
        "if" | "elif" | "while" | "echo" | "set" | "local"
            if begins(&["[ ", "[[ ", "\"", "-e"]) && last != b':' =>
        {
            return Some(Line::Code(Language::Shell));
        }
        "fn" | "pub" | "impl" | "mod" | "trait" | "unsafe" | "use" if is_punctuated(after, last) => {
            return Some(Line::Code(if after.contains('\\') { Language::Php } else { Language::Rust }));
        }
        "my" | "our" if begins(&["$", "@", "%", "($"]) => true,
        "Dim" | "Const" | "Private" | "Public" if after.contains(" As ") && after.contains(" = ") => true,
        "DECLARE" | "declare" if begins(&["@"]) => return Some(Line::Code(Language::Sql)),
        "let" if begins(&["mut "]) => return Some(Line::Code(Language::Rust)),
        "export" => begins(&[
            "const ",
            "let ",
            "default ",
            "function",
            "class ",
            "async ",
            "type ",
            "interface ",
            "declare ",
            "abstract ",
            "enum ",
            "namespace ",
            "{",
            "*",
        ]),
        "public" | "private" | "internal" if declares_type(after) => true,
        // Ruby's.
        "module" | "include" | "extend" if is_constant_path(after, word == "module") => true,
        "get" | "post" | "put" | "patch" | "delete" | "match" if begins(&["\"/", "'/"]) => true,
        _ if word.contains('_') && matches!(rest.as_bytes(), [b' ', b':', b'a'..=b'z', ..]) => {
            !after.contains(char::is_numeric)
        }
        "class" if after.split_once(" < ").is_some_and(|(name, _)| is_constant_path(name, true)) => true,
        "data" | "case" | "sealed" if begins(&["class "]) => after.contains(['(', '{']),
        "resource" | "variable" | "provider" | "module" | "data" | "output" => {
            begins(&["\""]) && after.contains('{')
        }
        "declare" => {
            begins(&[
                "function ",
                "const ",
                "let ",
                "var ",
                "class ",
                "type ",
                "interface ",
                "module ",
                "namespace ",
            ]) && is_punctuated(after, last)
        }
        "input" | "extend" => {
            last == b'{' && (after.starts_with(char::is_uppercase) || begins(&["type ", "input "]))
        }
        "from" => after.contains(" import "),
        "import" | "package" | "require" | "def" | "class" | "return" | "raise" => {
            is_punctuated(after, last)
                || !after.contains(' ')
                || after.contains(['\'', '"'])
                || after.contains(" as ")
        }
        "let" | "const" | "var" | "val" | "function" | "func" | "fun" | "public" | "private"
        | "protected" | "static" | "final" | "void" | "int" | "char" | "struct" | "enum" | "interface"
        | "type" | "typedef" | "namespace" | "using" | "extern" | "async" | "await" | "if" | "elif"
        | "for" | "while" | "with" | "except" | "switch" | "match" | "throw" | "assert" | "yield" => {
            is_punctuated(after, last)
        }
        _ => false,
    };
    is_code.then_some(CODE)
}

/// Returns whether what follows a modifier declares a type: `class Buyer : Entity`.
fn declares_type(rest: &str) -> bool {
    let mut words = rest
        .split(' ')
        .skip_while(|word| matches!(*word, "static" | "sealed" | "abstract" | "partial" | "final"));
    matches!(words.next(), Some("class" | "interface" | "record" | "struct" | "enum"))
        && words.next().is_some_and(|name| name.starts_with(char::is_uppercase))
}

/// Returns whether a text is like `ActiveSupport::Concern`, or one such word if that is enough.
fn is_constant_path(text: &str, may_be_word: bool) -> bool {
    text.starts_with(char::is_uppercase)
        && (may_be_word || text.contains("::"))
        && text.bytes().all(|byte| is_word_byte(byte) || byte == b':')
}

/// Returns whether what follows a keyword is no sentence.
fn is_punctuated(rest: &str, last: u8) -> bool {
    let has_call = rest.as_bytes().windows(2).any(|pair| is_word_byte(pair[0]) && pair[1] == b'(');
    let is_short = rest.bytes().filter(|byte| *byte == b' ').count() < 5;
    matches!(last, b'{' | b'(' | b'[')
        || has_call
        || rest.contains(" = ")
        || (is_short && (matches!(last, b';' | b':' | b'}') || (last == b',' && rest.contains(':'))))
}

/// Returns whether a line is a clause of an `UPDATE` that has several lines.
fn is_update_clause(word: &str, rest: &str) -> bool {
    let column = rest.trim_start_matches([' ', '"', '`']);
    let has_column = rest.starts_with(' ') && column.starts_with(char::is_lowercase);
    match word {
        "UPDATE" => has_column && column.split(' ').nth(1).is_none(),
        "SET" if rest.is_empty() => true,
        "SET" | "AND" => has_column && (rest.contains(" = ") || rest.contains("='")),
        "set" => has_column && rest.contains(" = '"),
        _ => false,
    }
}

fn is_sql(word: &str, rest: &str) -> bool {
    if is_update_clause(word, rest) {
        return true;
    }
    if !(4..=7).contains(&word.len()) || !(rest.is_empty() || rest.starts_with(' ')) {
        return false;
    }
    let is_upper = word.bytes().all(|byte| byte.is_ascii_uppercase());
    let is = |keyword: &str| word.eq_ignore_ascii_case(keyword);
    let has = |keyword: &str| rest.split(' ').any(|other| other.eq_ignore_ascii_case(keyword));
    // A capitalised word also begins a sentence, which may have an aside in brackets.
    let is_punctuated = || {
        if word.starts_with(char::is_lowercase) {
            rest.contains(['_', '=', '*', ';', '('])
        } else {
            rest.ends_with([';', '('])
                || (has("into") && rest.contains('(') && (has("values") || rest.contains('_')))
        }
    };
    if is("select") || is("where") {
        return is_upper || (is_punctuated() && !rest.ends_with('.'));
    }
    if word == "Values" {
        return rest.starts_with(" (") && rest.ends_with(");");
    }
    let defines = ["create", "alter", "drop"].into_iter().any(is);
    let is_statement = (is("update") && has("set"))
        || (["insert", "replace", "upsert", "merge"].into_iter().any(is) && has("into"))
        || (is("delete") && has("from"))
        || (defines && ["table", "user", "role", "index", "view"].into_iter().any(has));
    is_statement && (is_upper || is_punctuated())
}

/// Returns the length of a path such as `self.user`, `$this->user` or `std::env`.
fn path_length(text: &str) -> usize {
    let bytes = text.as_bytes();
    let mut at = 0;
    loop {
        at = run_end(bytes, at, |byte| is_word_byte(byte) || matches!(byte, b'.' | b'$'));
        match bytes[at..] {
            [b':', b':', ..] | [b'-', b'>', ..] | [b'?', b'.', ..] => at += 2,
            [b'!', b'(' | b'[', ..] => return at + 1,
            _ => return at,
        }
    }
}

/// Returns whether a text begins with a call or a subscript. `Decimal('1')` and `datetime.date(…)` are also how data is printed.
fn is_call(text: &str) -> bool {
    let (path, rest) = text.split_at(path_length(text));
    let is_printed =
        matches!(path, "array" | "object" | "string" | "int" | "float" | "bool" | "map" | "dict_items")
            || path.starts_with("datetime.");
    let is_function = path
        .starts_with(|first: char| first.is_ascii_lowercase() || matches!(first, '_' | '$'))
        || (path.starts_with(char::is_uppercase) && path.contains(['.', ':']));
    let has_arguments = matches!(rest.as_bytes(), [b'(', ..] | [b'[', b'"' | b'\'', ..]);
    is_function && has_arguments && !is_printed
}

/// Judges calls, assignments and members.
fn by_statement(line: &str, last: u8) -> Option<Line> {
    let (path, rest) = line.split_at(path_length(line));
    let code = if path.starts_with('$') { Line::Code(Language::Php) } else { CODE };
    if takes_secret(line) {
        return Some(code);
    }
    if is_call(line) && b");,({:\"'".contains(&last) {
        return Some(if has_printed_argument(rest) { Line::Data } else { code });
    }
    let operator = rest.trim_ascii_start();
    let is_make_variable = !path.contains(char::is_lowercase) && !path.starts_with('$') && last != b';';
    if is_make_variable && operator.starts_with(":= ") {
        return Some(Line::Either);
    }
    let is_element = rest.starts_with('[') && rest.contains("] = ") && (path.contains('.') || path == "this");
    if is_element || [":= ", "+= ", "||= ", "<- "].iter().any(|sign| operator.starts_with(sign)) {
        return Some(code);
    }
    // A declaration of PL/SQL has its type before the sign.
    if last == b';' && rest.starts_with(' ') && operator.contains(" := '") {
        return Some(Line::Code(Language::Sql));
    }
    let value = operator.strip_prefix(['=', ':'])?.trim_ascii_start();
    let is_assignment = operator.starts_with('=');
    let is_spaced = operator.len() < rest.len();
    let is_member =
        ["self.", "this.", "$", "exports.", "module."].iter().any(|start| path.starts_with(start))
            || (is_spaced && path.starts_with('_'));
    let is_expression =
        (is_call(value) && b");,(]".contains(&last) && (is_spaced || rest.starts_with(": ") || last == b','))
            || ["await ", "new ", "lambda ", "function", "&str", "*mut "]
                .iter()
                .any(|start| value.starts_with(start) && is_spaced);
    // Python joins the strings in brackets.
    let opens_constant = value == "(" && !path.contains(char::is_lowercase);
    let opens_strings =
        is_assignment && is_spaced && (opens_constant || (value.starts_with("(\"") && last == b'"'));
    if is_expression
        || opens_strings
        || takes_secret(value)
        || (is_assignment && is_member && !path.starts_with("$env"))
    {
        return Some(code);
    }
    if value.ends_with("*/") {
        return Some(Line::Comment);
    }
    let value = value.trim_end_matches(';');
    let is_name = value.bytes().all(|byte| byte.is_ascii_alphabetic() || matches!(byte, b'_' | b'.'));
    let is_literal =
        value.starts_with(['"', '\'', '[', '{', '(']) || value.bytes().all(|byte| byte.is_ascii_digit());
    let is_open = matches!(last, b',' | b';' | b'(') && !value.contains([';', '=']);
    let is_constructor = value[path_length(value)..].starts_with('(');
    (is_open || (is_assignment && is_spaced && (is_name || is_literal || is_constructor)))
        .then_some(Line::Either)
}

/// Returns whether a call has an argument such as `password=hunter22` or `name=Ada`, which a log has and code doesn't.
fn has_printed_argument(arguments: &str) -> bool {
    !arguments.contains(['"', '\''])
        && arguments.split('=').skip(1).any(|rest| {
            let value = rest.split([',', ')']).next().unwrap_or_default();
            let is_random = value.starts_with(char::is_alphabetic) && value.len() >= 6 && value.contains(char::is_numeric);
            let is_name = matches!(value.as_bytes(), [b'A'..=b'Z', rest @ ..] if rest.len() > 1 && rest.iter().all(u8::is_ascii_lowercase));
            (is_random || is_name) && !value.contains(['_', '.', '(', '[']) && !matches!(value, "None" | "True" | "False")
        })
}

fn by_end(line: &str, last: u8) -> Line {
    let is_sized = matches!(line.as_bytes(), [.., b'0'..=b'9', b')', b' ', b'{']);
    let is_declaration =
        || line.split_once(" = ").is_some_and(|(left, _)| (1..4).contains(&left.matches(' ').count()));
    match last {
        b'{' if !is_sized && (line.ends_with(") {") || line.ends_with("=> {")) => CODE,
        b';' if line.ends_with(");") || is_declaration() => CODE,
        b'|' if line.contains(" do |") => CODE,
        b'{' | b'(' | b'[' => Line::Either,
        b',' | b';' if line.matches([',', ';']).count() == 1 && !line.contains('=') => Line::Either,
        _ => Line::Data,
    }
}
