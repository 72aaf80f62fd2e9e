//! The files that a patch changes: a unified diff, or the format of `apply_patch`.

use super::origin::Use;

/// The first line in the format of `apply_patch`.
const BEGINNING: &str = "*** Begin Patch";
const NO_FILE: &str = "/dev/null";

/// Returns whether an argument is a patch to apply, and not a text that quotes one.
pub(super) fn is_argument(key: &str, text: &str) -> bool {
    ["patch", "patch_text", "patchText"].contains(&key) || (key == "input" && text.starts_with(BEGINNING))
}

/// Returns each file, with what is done to it.
pub(super) fn files(patch: &str) -> Vec<(&str, Use)> {
    let mut files = Vec::new();
    let mut previous = "";
    for line in patch.lines() {
        files.extend(in_heading(line).or_else(|| in_unified_header(previous, line)));
        previous = line;
    }
    files
}

fn in_heading(line: &str) -> Option<(&str, Use)> {
    match line.strip_prefix("*** ")?.trim_end().split_once(": ")? {
        ("Add File" | "Update File" | "Move to", path) => Some((path, Use::Edit)),
        ("Delete File", path) => Some((path, Use::Other)),
        _ => None,
    }
}

fn in_unified_header<'p>(first: &'p str, second: &'p str) -> Option<(&'p str, Use)> {
    let old = bare_path(first.strip_prefix("--- ")?, "a/");
    let new = bare_path(second.strip_prefix("+++ ")?, "b/");
    Some(if new == NO_FILE { (old, Use::Other) } else { (new, Use::Edit) })
}

/// A time may follow the path, after a tab.
fn bare_path<'p>(field: &'p str, git_prefix: &str) -> &'p str {
    let path = field.split('\t').next().unwrap_or(field).trim_matches('"');
    path.strip_prefix(git_prefix).unwrap_or(path)
}
