//! Reads lists of files.

use serde_json::Value;

use super::{Assertion, Reader, records::is_name_of};
use crate::provenance::{field::Scope, listed::Listing, missing, path::Path};

const MAX_FOLDER_BYTES: usize = 512;

impl Reader<'_> {
    /// Reads the answer to a call that names a folder. Returns whether it is a list of files.
    pub(super) fn listing(&mut self, text: &str, json: Option<&Value>) -> bool {
        let Some(folder) = self.arguments.files().next() else { return false };
        let lists = self.arguments.tool.lists;
        // A forge has one tool for files and folders. A file that looks like a list can only speak of paths below itself.
        let is_below = |entry: &Value| {
            let path = entry["path"].as_str().map(Path::new);
            path.is_some_and(|path| folder.as_str().is_empty() || path.is_within(folder))
        };
        match json {
            Some(Value::Array(entries)) if lists || entries.iter().all(is_below) => {
                self.entries(folder.name(), entries)
            }
            None if lists => {
                for line in text.lines() {
                    let name = ["[FILE] ", "[DIR] "].iter().find_map(|mark| line.strip_prefix(mark));
                    if name.is_none() && missing::report(line).is_some() {
                        self.text(line);
                        continue;
                    }
                    // A size may follow in a column of its own.
                    let columns = name.and_then(|name| name.split_once("  "));
                    let (name, size) = columns.unwrap_or((name.unwrap_or(line), ""));
                    self.entry(folder.tail(), name.trim());
                    self.text(size);
                }
            }
            _ => return false,
        }
        true
    }

    /// Reads entries that have a `path`, or a `name` and perhaps `children`.
    fn entries(&mut self, folder: &str, entries: &[Value]) {
        for entry in entries {
            let path = entry["path"].as_str();
            let Some(members) =
                entry.as_object().filter(|members| path.is_some() || members.contains_key("type"))
            else {
                self.value(self.scope, "", entry);
                continue;
            };
            if missing::is_failed_entry(members) {
                self.value(Scope::Written, "", entry);
                continue;
            }
            for (key, value) in members {
                match (&**key, value) {
                    ("path", Value::String(path)) => self.entry("", path),
                    ("name", Value::String(name)) if is_name_of(name, path) => {}
                    ("name", Value::String(name)) if path.is_none() => self.entry(folder, name),
                    ("children", Value::Array(children)) => {
                        self.entries(entry["name"].as_str().unwrap_or_default(), children);
                    }
                    _ => {
                        self.text(key);
                        self.value(Scope::Written, "", value);
                    }
                }
            }
        }
    }

    /// Reads a line that a command has printed.
    pub(super) fn listed_line(&mut self, listing: &Listing, line: &str) {
        let Some((paths, rest)) = listing.split(line) else { return self.free_text(line) };
        // A name can be an address.
        self.free_text(if paths[1].contains(['@', ':']) { line } else { rest });
        self.output.asserted.extend(paths.map(|path| Assertion::File(Path::new(&path))));
    }

    pub(super) fn entry(&mut self, folder: &str, name: &str) {
        let folder = &folder[..folder.floor_char_boundary(MAX_FOLDER_BYTES)];
        let is_whole = folder.is_empty() || name.starts_with(['/', '~']) || name.contains(":\\");
        let path = if is_whole { Path::new(name) } else { Path::new(&[folder, "/", name].concat()) };
        // A name can be a sentence.
        if name.contains([' ', '@', ':']) {
            self.text(name);
        }
        self.output.asserted.push(Assertion::File(path));
    }
}
