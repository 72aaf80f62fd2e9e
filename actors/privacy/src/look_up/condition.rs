//! Reads the condition around an identifier: `email = …` asks for that person, and `manager_email = …` or `email <> …` for others.

use std::sync::LazyLock;

use aesp_detect::{Finding, names_people, names_third_party};
use regex::Regex;

/// How much text is read on each side of an identifier.
const WINDOW_BYTES: usize = 2_048;
/// Words that may stand between a field and its value.
const OPERATORS: [&str; 14] = [
    "like", "ilike", "in", "is", "eq", "equals", "contains", "regex", "lower", "upper", "trim", "any", "n",
    "e",
];
const NEGATIONS: [&str; 9] =
    ["not", "ne", "neq", "nin", "not_in", "not_equals", "exclude", "except", "without"];
/// Roles that make a field somebody else's, beside those that the detector knows.
const ROLES: [&str; 8] = ["boss", "parent", "mentor", "sponsor", "partner", "referral", "inviter", "coach"];

/// What the tables hold whose rows are one person's, or nobody's. Any other table may have people: `pupils`, `dependents`.
#[rustfmt::skip]
const BELONGINGS: [&str; 28] = [
    "order", "invoice", "payment", "transaction", "subscription", "ticket", "booking", "shipment", "item", "line", "detail", "product", "plan",
    "address", "phone", "email", "card", "account", "profile", "note", "session", "event", "department", "role", "country", "city", "category",
    "status",
];

/// The tables after `FROM` or `JOIN`, with their aliases and the commas between them.
static TABLES: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(?i)\b(?:from|join)\s+((?:[\w."`]+(?:\s+(?:as\s+)?\w+)?\s*,\s*)*[\w."`]+)"#)
        .expect("the pattern is valid")
});

/// Returns whether a document selects by a finding's person, and not by somebody's relation to that person.
pub(super) fn selects_own(json: &[u8], finding: &Finding) -> bool {
    let span = &finding.span;
    let before = plain(&json[span.start.saturating_sub(WINDOW_BYTES)..span.start]);
    let after = plain(&json[span.end..json.len().min(span.end + WINDOW_BYTES)]);
    let operator = before.trim_end_matches([' ', '"', '\'', '(', '[', '%']);
    if ["!=", "!==", "!~", "<>"].iter().any(|sign| operator.ends_with(*sign)) {
        return false;
    }
    let field = words(&before).into_iter().rfind(|word| !is_one_of(word, &OPERATORS));
    if field.is_some_and(|field| is_one_of(field, &NEGATIONS) || is_of_another(field)) {
        return false;
    }
    let own_before = before.rsplit('"').next().unwrap_or_default();
    let own_after = after.split('"').next().unwrap_or_default();
    is_plain_query(own_before, own_after)
}

/// Returns `false` for a query of SQL whose rows may be other people's. Takes its text before and after the identifier.
fn is_plain_query(before: &str, after: &str) -> bool {
    let mut all = words(before);
    if !all.iter().any(|word| is_one_of(word, &["select"])) {
        return true;
    }
    let Some(first) = all.iter().position(|word| is_one_of(word, &["where", "on"])) else { return true };
    let comparison = before.rsplit(['=', '<', '>']).next().unwrap_or_default();
    let operator = before[..before.len() - comparison.len()].trim_end_matches('=');
    let is_direct = words(comparison).iter().all(|word| is_one_of(word, &OPERATORS));
    if is_direct && operator.ends_with(['<', '>', '!']) {
        return false;
    }
    all.extend(words(after));
    let conditions = &all[first..];
    let is_negated =
        conditions.windows(2).any(|pair| is_one_of(pair[0], &["not"]) && !is_one_of(pair[1], &["null"]));
    let is_widened = conditions.iter().any(|word| is_one_of(word, &["or", "union", "except"]));
    let is_joined = all.iter().any(|word| is_one_of(word, &["join"]))
        || conditions.iter().any(|word| is_one_of(word, &["select"]));
    let follows_role = is_joined && conditions.iter().any(|word| is_of_another(word));
    !(is_negated || is_widened || follows_role || differs_from_subquery(before))
}

/// Returns whether a query reads two tables that may have people, so that a row may have the columns of two persons.
pub(super) fn joins_people(query: &str) -> bool {
    let lists = TABLES.captures_iter(query).filter_map(|found| found.get(1));
    let entries = lists.flat_map(|list| list.as_str().split(','));
    let tables = entries.filter_map(|entry| words(entry).first()?.rsplit('.').next());
    tables.filter(|table| may_have_people(table)).nth(1).is_some()
}

fn may_have_people(table: &str) -> bool {
    let name = table.to_ascii_lowercase();
    let stem = name.strip_suffix("ies").map(|stem| format!("{stem}y"));
    let singulars = [Some(name.as_str()), name.strip_suffix('s'), name.strip_suffix("es"), stem.as_deref()];
    let is_belonging = |singular: &str| BELONGINGS.iter().any(|word| singular.ends_with(word));
    names_people(table) || !singulars.into_iter().flatten().any(is_belonging)
}

/// Returns whether a query has a condition such as `id <> (SELECT …`.
fn differs_from_subquery(query: &str) -> bool {
    query.match_indices('(').any(|(open, _)| {
        let operator = query[..open].trim_end();
        let inner = query[open + 1..].trim_start();
        ["<", ">", "!=", "<=", ">="].iter().any(|sign| operator.ends_with(sign))
            && inner.get(.."select".len()).is_some_and(|word| word.eq_ignore_ascii_case("select"))
    })
}

fn is_of_another(field: &str) -> bool {
    let lower = field.to_ascii_lowercase();
    let name = lower.rsplit('.').next().unwrap_or_default();
    let has_role = ROLES.iter().any(|role| name.starts_with(*role));
    // With a type at its end, any name is a key that the detector reads.
    has_role || name.contains("ed_by") || names_third_party(&format!("{}_email", field.replace('.', "_")))
}

/// Returns a piece of JSON without the escapes of queries. The double quotes that remain end its strings.
fn plain(json: &[u8]) -> String {
    let escapes = [
        ("\\\"", "'"),
        ("\\n", " "),
        ("\\r", " "),
        ("\\t", " "),
        ("\\u003c", "<"),
        ("\\u003e", ">"),
        ("\\u003d", "="),
        ("\\u0027", "'"),
    ];
    let text = String::from_utf8_lossy(json).into_owned();
    escapes.into_iter().fold(text, |text, (escape, sign)| text.replace(escape, sign))
}

fn words(text: &str) -> Vec<&str> {
    let parts = text.split(|sign: char| !sign.is_alphanumeric() && !matches!(sign, '_' | '.'));
    parts.map(|word| word.trim_matches('.')).filter(|word| !word.is_empty()).collect()
}

fn is_one_of(word: &str, list: &[&str]) -> bool {
    list.iter().any(|known| word.eq_ignore_ascii_case(known))
}
