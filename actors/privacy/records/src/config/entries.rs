//! Reads a line that is one key and its value.

use aesp_record_model::{Input, Value, is_generated, words::is_symbol};

use super::{
    expressions,
    heads::{Head, Sign},
    inline::{self, Pair},
    markup, scalars, sentences,
};

/// How far into a line its sign stands at most.
const HEAD_BYTES: usize = 128;
/// What shells and Dockerfiles write before an assignment.
const COMMANDS: [&str; 11] = [
    "export ",
    "set ",
    "Set ",
    "SET ",
    "$Env:",
    "ENV ",
    "ARG ",
    "$env:",
    "declare -x ",
    "readonly ",
    "local ",
];
/// Programs that often follow an assignment: `PGPASSWORD=x psql`.
#[rustfmt::skip]
const PROGRAMS: [&str; 23] = [
    "psql", "pg_dump", "pg_restore", "mysql", "mysqldump", "npm", "npx", "yarn", "node", "python", "python3", "docker", "make", "cargo", "go", "java",
    "bundle", "curl", "sh", "bash", "aws", "terraform", "redis-cli",
];

/// Returns a line's content without a command such as `export`, and without quotes around all of it.
pub(super) fn statement<'t, 'v>(content: Input<'t, 'v>) -> Input<'t, 'v> {
    let text = &content.text[content.start..];
    let text = COMMANDS.iter().find_map(|command| text.strip_prefix(command)).unwrap_or(text);
    let end = content.text.len();
    let start = end - text.len();
    let is_quoted = |quote: char| {
        let inside = text.strip_prefix(quote).and_then(|rest| rest.strip_suffix(quote));
        inside.is_some_and(|inside| inside.contains('=') && !inside.contains(quote))
    };
    content.part(if is_quoted('"') || is_quoted('\'') { start + 1..end - 1 } else { start..end })
}

/// Returns the head that a statement begins with.
pub(super) fn head<'t>(statement: Input<'t, '_>) -> Option<Head<'t>> {
    let text = statement.text;
    let end = statement.start + markup::after(text, statement.start, HEAD_BYTES).len();
    let head = inline::find_head(statement.part(statement.start..end), None)?;
    let lead = &text[statement.start..head.start];
    let is_markup = |sign| is_symbol(sign) || matches!(sign, ' ' | '*' | '_' | '"' | '\'' | '`' | '[' | '$');
    let is_first =
        (lead == ":" && head.sign == Sign::Colon) || markup::trim_end_styles(lead).chars().all(is_markup);
    // In `"key=value" more`, the pair is inside a string.
    let is_in_string = lead.ends_with(['"', '\'', '`', '['])
        && !text[head.start..head.value].contains(['"', '\'', '`', ']']);
    let is_cut = head.value == end && end < text.len();
    (is_first && !is_in_string && !is_cut && head.sign != Sign::Space).then_some(head)
}

/// Returns whether further pairs stand beside the first of a line, rather than in its value.
pub(super) fn has_siblings<'t>(statement: Input<'t, '_>, head: &Head<'t>, context: Context) -> bool {
    let text = statement.text;
    let pair = Pair::read(statement, head);
    let Some(next) = pair.next else { return false };
    if comment_start(&text[pair.inside.start.min(next.start)..next.start]).is_some()
        || is_in_value(statement, head, &next, context)
    {
        return false;
    }
    let first_value = &text[pair.inside];
    if head.sign == Sign::TightEquals {
        // `DB_PASSWORD=a&b=c`
        let is_one_word = !text[head.value..next.start].contains([' ', '\t', '\\']);
        let is_one_setting = head.is_setting() && is_one_word && !next.is_setting();
        return !is_one_setting || next.is_known(statement);
    }
    !first_value.contains('=') && (next.sign == head.sign || next.is_known(statement))
}

/// Returns whether what reads as the next pair is a part of a secret or of free text: `password: a;pw=b`.
fn is_in_value(statement: Input<'_, '_>, head: &Head<'_>, next: &Head<'_>, context: Context) -> bool {
    let rest = &statement.text[head.value..];
    let vocabulary = statement.vocabulary;
    if rest.starts_with(['"', '\'']) || !(vocabulary.is_secret(head.key) || vocabulary.is_free_text(head.key))
    {
        return false;
    }
    let is_one_word = !rest[..comment_start(rest).unwrap_or(rest.len())].trim_end().contains([' ', '\t']);
    let is_in_file = context != Context::Alone;
    match head.sign {
        Sign::Colon | Sign::Equals => {
            is_one_word || (is_in_file && !head.is_label() && next.sign != head.sign)
        }
        _ if head.is_setting() => is_one_word && (is_in_file || !next.is_setting()),
        // More pairs are a query or a connection string.
        _ => is_one_word && is_in_file && rest.matches('=').count() < 2,
    }
}

/// Returns the offset of the comment after a value. The `#4` of a flat is none.
pub(super) fn comment_start(value: &str) -> Option<usize> {
    if value == "#" || value.starts_with("# ") {
        return Some(0);
    }
    let bytes = value.as_bytes();
    memchr::memchr2_iter(b'#', b';', bytes)
        .filter(|at| {
            value[..*at].ends_with([' ', '\t']) && !bytes.get(at + 1).is_some_and(u8::is_ascii_digit)
        })
        .find(|at| !super::house_numbers::has_hash_at(value, *at))
}

/// Removes YAML's anchors and tags from a value. Returns `None` if a tag makes it a reference, as `!Ref` and `!secret` do.
pub(super) fn without_properties(mut value: &str) -> Option<&str> {
    while let Some((word, rest)) = value.split_once(' ')
        && is_property(word)
    {
        if word.starts_with('!') && !word.starts_with("!!") && word != "!unsafe" {
            // A password may begin with `!` too.
            return word.contains(|sign: char| sign.is_ascii_digit()).then_some(value);
        }
        value = rest.trim_start();
    }
    Some(value)
}

/// Returns whether a word is an anchor or a tag.
pub(super) fn is_property(word: &str) -> bool {
    let name = word.trim_start_matches(['&', '!']);
    let is_name = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-/:.".contains(&byte));
    name.len() < word.len() && is_name && name.starts_with(char::is_alphabetic) && name != "mut"
}

/// What the lines around an entry say about it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Context {
    /// It stands alone, perhaps in prose.
    Alone,
    /// It has other entries beside it.
    Block,
    /// It is in a section of a configuration file.
    Section,
}

/// Returns the value without quotes that follows a head. It ends with the statement, unless that may be prose or a command.
pub(super) fn value(statement: Input<'_, '_>, head: &Head<'_>, context: Context) -> Option<Value<'static>> {
    let text = statement.text;
    let rest = &text[head.value..];
    if rest.contains(' ') && !rest.ends_with(',') && statement.vocabulary.is_free_text(head.key) {
        return free_text(rest, head);
    }
    let written = rest[..comment_start(rest).unwrap_or(rest.len())].trim_end();
    let written = written.strip_suffix(" \\").unwrap_or(written).trim_end();
    let span = head.value..head.value + written.len();
    if is_generated(written) && statement.vocabulary.is_secret(head.key) {
        return Some(Value { escapes: scalars::escapes_of(head, written), ..scalars::data(span) });
    }
    let line = statement.part(statement.start..span.end);
    if !is_whole(text, head, written, context) {
        return scalars::bare(line, head, span.end);
    }
    let is_alias = head.sign == Sign::Colon && written.starts_with("*id0");
    let is_description = head.sign == Sign::Colon && sentences::is_description(head.key, written);
    let is_setting = context == Context::Section && head.sign != Sign::Colon;
    let is_code = is_alias || expressions::is_code(line, head, span.clone(), is_setting);
    (!is_code && !is_description && !written.is_empty())
        .then(|| Value { escapes: scalars::escapes_of(head, written), ..scalars::data(span) })
}

/// Returns the rest of a line, however it reads. Only `# ` begins a comment there.
fn free_text(rest: &str, head: &Head<'_>) -> Option<Value<'static>> {
    let written = rest.split(" # ").next().unwrap_or_default().trim_end();
    let value = scalars::data(head.value..head.value + written.len());
    let is_value = !expressions::is_reference(written) && !written.starts_with("# ");
    is_value.then(|| Value { escapes: scalars::escapes_of(head, written), ..value })
}

/// Returns whether all the rest of a line is the value.
fn is_whole(text: &str, head: &Head<'_>, value: &str, context: Context) -> bool {
    let is_sentence = sentences::is_sentence(value);
    let is_file = context == Context::Section || head.is_setting();
    let has_markup =
        value.contains(" <") || value.contains("</") || value.contains('\x1b') || value.ends_with("\\n");
    let is_closed = if is_file { value.ends_with([']', '}']) } else { value.contains([']', '}']) };
    let is_bracketed = value.starts_with(['[', '{']) && is_closed && !scalars::has_scheme(value);
    if has_markup || is_bracketed || (!is_file && value.ends_with([',', ';'])) {
        return false;
    }
    match head.sign {
        Sign::TightEquals => !is_command(value) && (is_file || context == Context::Block || !is_sentence),
        Sign::Equals => context != Context::Alone || !is_sentence,
        _ if context == Context::Alone || is_sentence => false,
        _ if !head.is_label() || text[head.start..head.value].contains("  :") => true,
        // People add remarks to a value. Capital letters show where a name ends.
        _ => {
            let is_remark = value.ends_with(['.', ')', '*', '>', '\\']) || head.key.split(' ').count() > 2;
            let is_password =
                ["password", "passphrase", "passwort"].iter().any(|word| markup::ends_with(head.key, word));
            let may_be_name = !is_password && value.contains(' ') && value.starts_with(char::is_uppercase);
            !is_remark && !may_be_name
        }
    }
}

/// Returns whether a command follows the first word of a value.
fn is_command(value: &str) -> bool {
    let is_in_command = |word: &str| {
        let is_option = word.starts_with('-') && word.contains(char::is_alphabetic);
        is_option
            || word.starts_with("./")
            || word.starts_with("/usr/")
            || matches!(word, "&&" | "||" | "|")
            || PROGRAMS.contains(&word)
    };
    value.split(' ').skip(1).any(is_in_command)
}
