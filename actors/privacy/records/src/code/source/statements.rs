//! Recognises the statements that begin a record without a bracket.

use aesp_record_model::words::begins_with;

const CHANGES: [&str; 2] = ["update ", "delete from "];

/// Returns whether the first line changes a row, has a builder, or makes an object whose field the next line sets: `user = User()`, `user.email = …`.
pub(super) fn begins_record(text: &str) -> bool {
    let mut lines = text.lines().map(str::trim_ascii_start);
    let Some(line) = lines.next() else { return false };
    if CHANGES.iter().any(|verb| begins_with(line, verb)) || line.contains("uilder()") {
        return true;
    }
    let Some((target, _)) = line.split_once('=') else { return false };
    let Some(variable) = target.split_ascii_whitespace().rfind(|word| *word != ":") else { return false };
    let field = lines.next().and_then(|next| next.strip_prefix(variable));
    !variable.contains(['.', '>', '['])
        && field.is_some_and(|field| field.starts_with(['.', '[']) || field.starts_with("->"))
}
