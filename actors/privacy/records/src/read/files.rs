//! Finds the files in a result that has several, each below its path: from MCP's `read_multiple_files`, `head` and `tail`.

use std::ops::Range;

use aesp_record_model::{
    Input,
    bytes::{line_end, window},
};

const MAX_TITLE_BYTES: usize = 1_024;
const MAX_EXTENSION_BYTES: usize = 10;
/// The line between two files of `read_multiple_files`.
const SEPARATOR: &str = "---\n";

/// Returns what stands above each file, if a text begins with such a title.
#[inline]
pub(super) fn titles(input: Input<'_, '_>) -> Vec<Range<usize>> {
    let head = window(input.text.as_bytes(), input.start, MAX_TITLE_BYTES);
    let end = line_end(head, input.start);
    if end == head.len() {
        return Vec::new();
    }
    let first = &input.text[input.start..end];
    if is_banner(first) || is_path_label(input, first) { all_titles(input) } else { Vec::new() }
}

fn all_titles(input: Input<'_, '_>) -> Vec<Range<usize>> {
    let mut titles = Vec::new();
    let mut start = input.start;
    let mut previous = "";
    for line in input.text[input.start..].split_inclusive('\n') {
        let end = start + line.len();
        let content = line.trim_ascii_end();
        if start == input.start || is_banner(content) {
            titles.push(start..end);
        } else if previous == SEPARATOR && is_path_label(input, content) {
            titles.push(start - SEPARATOR.len()..end);
        }
        previous = line;
        start = end;
    }
    if titles.len() > 1 || heads_only_file(input.text, &titles[0]) { titles } else { Vec::new() }
}

/// Returns whether a single title is a file's. A key of YAML may be a path too, but has its value indented.
fn heads_only_file(text: &str, title: &Range<usize>) -> bool {
    let line = text[title.clone()].trim_ascii_end();
    let is_absolute = line.starts_with('/') || line.get(1..3) == Some(":\\");
    is_banner(line) || (is_absolute && line.ends_with(':') && !text[title.end..].starts_with([' ', '\t']))
}

fn is_banner(line: &str) -> bool {
    line.starts_with("==> ") && line.ends_with(" <==")
}

/// Returns whether a line is `path:`, or says why that file couldn't be read.
fn is_path_label(input: Input<'_, '_>, line: &str) -> bool {
    let Some((path, rest)) = line.split_once(": ").or(line.strip_suffix(':').map(|path| (path, ""))) else {
        return false;
    };
    if !rest.is_empty() && !rest.starts_with("Error - ") {
        return false;
    }
    let is_extension = |extension: &str| {
        (1..=MAX_EXTENSION_BYTES).contains(&extension.len())
            && extension.bytes().all(|byte| byte.is_ascii_alphanumeric())
    };
    // `db.password:` is a key of YAML.
    let is_name = || {
        path.rsplit_once('.').is_some_and(|(_, extension)| is_extension(extension))
            && !input.vocabulary.knows(path)
    };
    path.contains(['/', '\\']) || is_name()
}
