//! Finds the programs that `scripts/install-peers` installs, and skips tests whose program is missing.

use std::{env, path::PathBuf};

/// Looks for a program in the folder that `variable` names, in `~/.cache/aesp/FOLDER/bin` and in the system's folders.
/// If it is missing, reports the test as skipped.
///
/// # Panics
/// As [`skip`], when it is missing in CI.
#[must_use]
pub fn program(variable: &str, folder: &str, name: &str) -> Option<PathBuf> {
    let named = env::var_os(variable).map(PathBuf::from);
    let own =
        env::var_os("HOME").map(|home| PathBuf::from(home).join(".cache/aesp").join(folder).join("bin"));
    let folders = named.into_iter().chain(own).chain(["/usr/bin", "/usr/sbin"].map(PathBuf::from));
    let found = folders.map(|folder| folder.join(name)).find(|program| program.is_file());
    if found.is_none() {
        skip(&format!("{name} is not installed: run scripts/install-peers, or set {variable}"));
    }
    found
}

/// Reports that a test is skipped because this machine lacks a program or a privilege.
///
/// # Panics
/// In CI (`CI=true`), which has everything that a test needs.
pub fn skip(reason: &str) {
    skip_where(env::var("CI").ok().as_deref(), reason);
}

fn skip_where(ci: Option<&str>, reason: &str) {
    assert!(ci != Some("true"), "skipped in CI: {reason}");
    println!("SKIPPED: {reason}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_developer_may_skip() {
        skip_where(None, "no such right");
        skip_where(Some(""), "no such right");
    }

    #[test]
    #[should_panic(expected = "skipped in CI: no such right")]
    fn nothing_is_skipped_in_ci() {
        skip_where(Some("true"), "no such right");
    }
}
