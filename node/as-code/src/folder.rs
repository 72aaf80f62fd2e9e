//! The folder that holds a tenant's files.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use aesp_node_command::{failure::Failure, file};
use serde::de::DeserializeOwned;

/// The empty file that keeps a folder without objects in version control.
pub(crate) const KEEP: &str = ".keep";

/// Extensions of files that are meant to configure something.
const CONFIGURING: [&str; 5] = ["toml", "json", "cedar", "yaml", "yml"];

pub(crate) struct Folder {
    path: PathBuf,
    /// Whether what only one side has is removed: `--prune`.
    pub(crate) prunes: bool,
}

impl Folder {
    pub(crate) fn new(path: PathBuf, prunes: bool) -> Self {
        Self { path, prunes }
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Returns whether one of these files or folders exists.
    pub(crate) fn has(&self, entries: &[&str]) -> bool {
        entries.iter().any(|entry| self.path.join(entry).exists())
    }

    /// Refuses a folder with nothing to apply, or with a file that would be ignored.
    pub(crate) fn check(&self, known: &[&str]) -> Result<(), Failure> {
        let next = || format!("the folder may hold {}", known.join(", "));
        for path in list(&self.path)? {
            if !known.iter().any(|entry| path.ends_with(entry)) {
                return Err(Failure::usage("nothing reads it", next()).about(path.display()));
            }
        }
        if self.has(known) {
            return Ok(());
        }
        Err(Failure::usage("there is nothing to apply", next()).about(self.path.display()))
    }

    /// Returns those of these files that exist, and the files in those of these folders.
    pub(crate) fn files(&self, entries: &[&str]) -> Result<Vec<PathBuf>, Failure> {
        let mut found = Vec::new();
        for path in entries.iter().map(|entry| self.path.join(entry)).filter(|path| path.exists()) {
            if path.is_dir() { found.extend(list(&path)?) } else { found.push(path) }
        }
        Ok(found)
    }

    pub(crate) fn toml<T: DeserializeOwned>(&self, name: &str) -> Result<T, Failure> {
        file::parse(&self.path.join(name), |text| {
            toml::from_str(text).map_err(|error| {
                Failure::usage(error.to_string(), "docs/guides/configuration-as-code.md shows each file")
            })
        })
    }

    pub(crate) fn write(&self, name: &str, text: &str) -> Result<PathBuf, Failure> {
        let path = self.path.join(name);
        let written =
            fs::create_dir_all(path.parent().unwrap_or(&self.path)).and_then(|()| fs::write(&path, text));
        written.map_err(|error| failed("write", &path, &error))?;
        Ok(path)
    }
}

/// Returns the folders and configuration files in a folder, sorted, without hidden ones.
fn list(folder: &Path) -> Result<Vec<PathBuf>, Failure> {
    let entries = fs::read_dir(folder).and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
    let mut paths: Vec<PathBuf> = entries.map_err(|error| failed("read", folder, &error))?;
    paths.retain(|path| {
        let is_hidden = path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."));
        let configures =
            |kind: &std::ffi::OsStr| CONFIGURING.iter().any(|known| kind.eq_ignore_ascii_case(known));
        !is_hidden && (path.is_dir() || path.extension().is_some_and(configures))
    });
    paths.sort();
    Ok(paths)
}

fn failed(what: &str, path: &Path, error: &io::Error) -> Failure {
    Failure::usage(format!("can't {what} {}: {error}", path.display()), "name a folder that you may use")
}
