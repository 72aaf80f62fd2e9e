//! The files that a call hasn't found. Many tools succeed, and say so in their answer.

use std::collections::HashSet;

use serde_json::{Map, Value};

use super::path::Path;

/// A longer line is a file's content.
const MAX_REPORT_BYTES: usize = 2_048;
/// An object with more members is a file's content.
const MAX_REPORT_MEMBERS: usize = 6;

/// The last is how the MCP project's filesystem server reports any failure among several files.
const FAILURES: [&str; 11] = [
    "no such file",
    "not found",
    "not exist",
    "doesn't exist",
    "enoent",
    "access denied",
    "permission denied",
    "cannot access",
    "cannot find",
    "could not find",
    ": error - ",
];
const EMPTY_SEARCHES: [&str; 3] = ["no matches", "no files", "no results"];
/// How a report begins, if neither with the failure nor with the path.
const OPENINGS: [&str; 7] = ["error", "[errno", "failed", "file ", "path ", "directory ", "the file "];

/// What an answer reports as not read.
#[derive(Debug, Default)]
pub(super) struct Missing {
    /// The whole call has failed.
    is_all: bool,
    /// A search has found nothing.
    is_empty_search: bool,
    tails: HashSet<String>,
}

impl Missing {
    pub(super) fn has(&self, path: &Path) -> bool {
        // A search that finds nothing has still read its folder.
        let is_unfound = self.is_empty_search && path.name().contains('.');
        self.is_all || is_unfound || self.tails.contains(path.tail()) || self.tails.contains(path.name())
    }

    /// Reads the answer about one file. Only its first line can be a report, since the file may speak of errors too.
    pub(super) fn read_one(&mut self, text: &str) {
        let line = text.trim_start().lines().next().unwrap_or_default();
        let Some(report) = report(line) else { return };
        if starts_with_any(&report, &EMPTY_SEARCHES) {
            self.is_empty_search = true;
        } else if has_opening(&report) {
            self.is_all = true;
        } else {
            self.add_subject(&report);
        }
    }

    /// Reads the answer about several files.
    pub(super) fn read_several(&mut self, text: &str) {
        for report in text.lines().filter_map(report) {
            if has_opening(&report) {
                report.split_whitespace().for_each(|word| self.add(word));
            } else {
                self.add_subject(&report);
            }
        }
    }

    /// Reads an answer that is one report, or has a list of them.
    pub(super) fn read_json(&mut self, answer: &Value) {
        let Some(members) = answer.as_object() else { return self.read_entries(answer) };
        if members.len() <= MAX_REPORT_MEMBERS && is_failed_entry(members) {
            self.is_all = true;
        }
        members.values().for_each(|value| self.read_entries(value));
    }

    fn read_entries(&mut self, list: &Value) {
        let entries = list.as_array().into_iter().flatten().filter_map(Value::as_object);
        for entry in entries.filter(|entry| is_failed_entry(entry)) {
            entry.values().filter_map(Value::as_str).for_each(|text| self.add(text));
        }
    }

    /// Adds the path with which a report begins.
    fn add_subject(&mut self, report: &str) {
        for separator in [": ", " "] {
            if let Some((path, _)) = report.split_once(separator) {
                self.add(path);
            }
        }
    }

    fn add(&mut self, path: &str) {
        let path = Path::new(path.trim_end_matches(['.', ',', ':']).trim_matches(['\'', '"', '`']));
        self.tails.insert(path.tail().to_owned());
    }
}

/// Returns a line in lower case, if it says that something wasn't found or read.
pub(super) fn report(line: &str) -> Option<String> {
    if line.len() > MAX_REPORT_BYTES || !line.contains(' ') {
        return None;
    }
    let line = line.trim().to_lowercase();
    let is_report = has_failure(&line) || starts_with_any(&line, &EMPTY_SEARCHES);
    is_report.then_some(line)
}

/// Returns whether an object says that its file wasn't found or read.
pub(super) fn is_failed_entry(members: &Map<String, Value>) -> bool {
    let is_denied = |key: &&str| members.get(*key) == Some(&Value::Bool(false));
    let error = members.get("error").and_then(Value::as_str);
    ["exists", "found"].iter().any(is_denied) || error.is_some_and(|error| has_failure(&error.to_lowercase()))
}

fn has_failure(text: &str) -> bool {
    FAILURES.iter().any(|failure| text.contains(failure))
}

fn has_opening(report: &str) -> bool {
    let is_path =
        report.split_once(": ").is_some_and(|(start, _)| start.contains('.') && !start.contains(' '));
    !is_path && (starts_with_any(report, &OPENINGS) || starts_with_any(report, &FAILURES))
}

fn starts_with_any(text: &str, starts: &[&str]) -> bool {
    starts.iter().any(|start| text.starts_with(start))
}
