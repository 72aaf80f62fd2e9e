//! A Git remote in one spelling: its host and path, without scheme, login, port and `.git`.

use aesp_destination::{Destination, Kind};

use super::{
    fact::{Fact, source},
    link::Link,
    origin,
    path::Path,
};
use crate::{Seen, Source, Standing};

/// Source: GitLab's limit for a project's full path.
const MAX_PATH_BYTES: usize = 255;

/// Returns the remote in `git@host:path`. `after` is the text that follows the login.
pub(super) fn of_login(login: &Destination, after: &str) -> Option<String> {
    let host = if login.kind == Kind::Email { login.host()? } else { return None };
    let rest = after.strip_prefix(':')?;
    let is_in_path = |byte: &u8| byte.is_ascii_alphanumeric() || b"-_./~".contains(byte);
    let length = rest.bytes().take(MAX_PATH_BYTES).take_while(is_in_path).count();
    let path = rest[..length].trim_end_matches('.').trim_matches('/').to_lowercase();
    let is_remote = !path.is_empty() && (login.value.starts_with("git@") || path.ends_with(".git"));
    is_remote.then(|| [host, "/", path.trim_end_matches(".git")].concat())
}

/// Returns the remote in a link that can be nothing else.
pub(super) fn of_link(link: &Link) -> Option<String> {
    let (_, path) = link.page().split_once('/')?;
    let is_remote = link.user == "git" || path.ends_with(".git");
    is_remote.then(|| [link.host(), "/", path.trim_end_matches(".git")].concat())
}

/// Returns the result that gave a link's repository in another spelling.
pub(super) fn origin_of_link<'a>(seen: &Seen<'a>, link: &Link) -> Option<&'a Source> {
    match of_link(link) {
        Some(remote) => origin_of(seen, &remote),
        None => origin_of(seen, link.page()),
    }
}

/// Returns the result that gave a remote in any spelling, unless its repository is vouched for.
pub(super) fn origin_of<'a>(seen: &Seen<'a>, remote: &str) -> Option<&'a Source> {
    let (_, path) = remote.split_once('/')?;
    let standings = [Fact::Remote.standing(seen, remote), Fact::Page.standing(seen, remote)];
    if standings.contains(&Standing::Vouched) {
        return None;
    }
    let named_by = standings.into_iter().find_map(source)?;
    origin::of_repository(seen, &Path::new(path)).and(Some(named_by))
}
