//! What a shell command says about its targets and its output.

use super::target::Target;
use crate::destination::{Kind, in_text};

/// Everybody logs in to these as `git`, so the repository says whose a remote is.
const FORGE_LOGINS: [&str; 4] = ["git@github.com", "git@gitlab.com", "git@bitbucket.org", "git@codeberg.org"];

/// Adds the remotes that are written as `user@host:path`.
pub(super) fn read_remotes(command: &str, targets: &mut Vec<Target>) {
    for word in command.split(|c: char| c.is_whitespace() || "\"';&|()".contains(c)) {
        // A URL is judged as a link.
        let Some((login, path)) = word.split_once(':').filter(|(login, _)| login.contains('@')) else {
            continue;
        };
        if FORGE_LOGINS.contains(&login) {
            targets.push(Target::named(Kind::Repository, path.trim_matches('/')));
            continue;
        }
        in_text(login, &mut |found| {
            if found.destination.kind == Kind::Email {
                targets.push(Target::Address(found.destination));
            }
        });
    }
}
