//! The files of policies and their tests.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use aesp_node_command::{failure::Failure, file};
use similar::TextDiff;

const POLICY: &str = "cedar";
const DEFINITION: &str = "json";
const TESTS: &str = "tests.toml";
/// How a file says which version it is; without it, each change is the next minor one.
const VERSION: &str = "// version:";

/// A policy as it is reviewed.
#[derive(Clone, Debug)]
pub struct File {
    /// The name of its file, without the extension.
    pub name: String,
    /// Cedar source, or a definition in JSON.
    pub text: String,
    /// Its tests in TOML; empty for none.
    pub tests: String,
}

impl File {
    /// Returns the version that the text says it is; empty if it says nothing.
    pub fn version(&self) -> String {
        if let Ok(definition) = serde_json::from_str::<serde_json::Value>(&self.text) {
            return definition["version"].as_str().unwrap_or_default().to_owned();
        }
        let said = self.text.lines().find_map(|line| line.strip_prefix(VERSION));
        said.unwrap_or_default().trim().to_owned()
    }

    /// Returns the names that the policy's file and that of its tests may have.
    pub fn names(&self) -> [String; 3] {
        [POLICY, DEFINITION, TESTS].map(|kind| format!("{}.{kind}", self.name))
    }

    /// Returns the policy's file and, if it has tests, theirs: each with its name.
    pub fn contents(&self) -> Vec<(String, String)> {
        let tests = (!self.tests.is_empty()).then_some((TESTS, &self.tests));
        let files = [(extension(&self.text), &self.text)].into_iter().chain(tests);
        files.map(|(kind, text)| (format!("{}.{kind}", self.name), text.clone())).collect()
    }

    /// Writes its files into a folder.
    pub fn write(&self, folder: &Path) -> Result<(), Failure> {
        fs::create_dir_all(folder).map_err(|error| failed("make", folder, &error))?;
        self.contents().into_iter().try_for_each(|(name, text)| {
            let path = folder.join(name);
            fs::write(&path, text).map_err(|error| failed("write", &path, &error))
        })
    }
}

/// Reads the policies of files, and of all that lie in folders, in the order of their names.
pub fn read(paths: &[PathBuf]) -> Result<Vec<File>, Failure> {
    let mut found = Vec::new();
    for path in paths {
        if !path.is_dir() {
            found.push(path.clone());
            continue;
        }
        for entry in fs::read_dir(path).map_err(|error| failed("read", path, &error))? {
            let file = entry.map_err(|error| failed("read", path, &error))?.path();
            if file.extension().is_some_and(|kind| kind == POLICY || kind == DEFINITION) {
                found.push(file);
            }
        }
    }
    found.sort();
    found.dedup();
    found.iter().map(|path| one(path)).collect()
}

fn extension(text: &str) -> &'static str {
    if aesp_policy::is_definition(text) { DEFINITION } else { POLICY }
}

fn one(path: &Path) -> Result<File, Failure> {
    let name = path.file_stem().and_then(|name| name.to_str()).unwrap_or_default().to_owned();
    let tests = path.with_file_name(format!("{name}.{TESTS}"));
    // A checkout with CRLF isn't a new version.
    let read = |path: &Path| file::text(path).map(|text| text.replace("\r\n", "\n"));
    let tests = if tests.exists() { read(&tests)? } else { String::new() };
    Ok(File { name, text: read(path)?, tests })
}

/// Returns what would change in force, as a unified diff; empty for nothing.
pub fn changes(name: &str, in_force: &str, file: &str) -> String {
    let before = file::comparable(in_force);
    let after = file::comparable(file);
    if before == after {
        return String::new();
    }
    let diff = TextDiff::from_lines(&before, &after);
    diff.unified_diff()
        .header(&format!("{name} in force"), &format!("{name}.{}", extension(file)))
        .to_string()
}

fn failed(what: &str, path: &Path, error: &io::Error) -> Failure {
    Failure::local(format!("can't {what} {}: {error}", path.display()), "name a folder that you may use")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_written_is_read_again_with_its_tests() {
        let folder = tempfile::tempdir().unwrap();
        let text = "// version: 1.2.0\nforbid(principal, action, resource);\n";
        let file = File { name: "no.mail".into(), text: text.into(), tests: "# none\n".into() };
        file.write(folder.path()).unwrap();
        let plain = File { name: "b".into(), text: "x".into(), tests: String::new() };
        plain.write(folder.path()).unwrap();
        let read = read(&[folder.path().to_owned()]).unwrap();
        let names: Vec<_> = read.iter().map(|file| (&*file.name, &*file.tests)).collect();
        assert_eq!(names, [("b", ""), ("no.mail", "# none\n")]);
        assert_eq!((read[1].version(), read[0].version()), ("1.2.0".into(), String::new()));
    }

    #[test]
    fn only_what_differs_is_a_change() {
        assert_eq!(changes("a", "x\n", "x\r\n\r\n"), "");
        let changed = changes("a", "x\ny\n", "x\nz\n");
        assert!(
            changed.contains("-y\n+z\n") && changed.starts_with("--- a in force\n+++ a.cedar\n"),
            "{changed}"
        );
    }
}
