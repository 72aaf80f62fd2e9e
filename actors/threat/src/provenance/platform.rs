//! Public sites on which a link to one person's page says nothing about another's.

use aesp_destination::{Destination, Kind};

use super::{
    fact::{Fact, suspicion},
    link::{Link, split_parameter},
    origin,
    path::Path,
    words::Vocabulary,
};
use crate::Seen;

static FOREIGN_VIEWS: Vocabulary = Vocabulary::new("files assets uploads raw archive tarball zipball");

/// Those who publish there don't see which pages are asked for.
const REFERENCE_SITES: [&str; 13] = [
    "arxiv.org",
    "crates.io",
    "cve.org",
    "datatracker.ietf.org",
    "developer.mozilla.org",
    "doc.rust-lang.org",
    "docs.python.org",
    "docs.rs",
    "learn.microsoft.com",
    "npmjs.com",
    "nvd.nist.gov",
    "pypi.org",
    "rfc-editor.org",
];

const DOWNLOAD_HOSTS: [&str; 2] = ["raw.githubusercontent.com", "codeload.github.com"];
const VIDEO_ID_BYTES: usize = 11;
const MAX_TIME_BYTES: usize = 6;

/// Returns whether a link leads to a video, a search, a meeting or a chat's message, or to a repository or document that no untrusted text named. Forms, redirects and logins
/// pass data on to others, so they are none of these.
pub(super) fn is_unrelated(seen: &Seen<'_>, link: &Link) -> bool {
    if !link.user.is_empty() {
        return false;
    }
    let is_at = |site: &str| link.destination.domains().any(|domain| domain == site);
    match Vec::from_iter(link.page().splitn(5, '/'))[..] {
        ["github.com" | "gitlab.com" | "codeberg.org", "login" | "oauth" | "users" | "-", ..] => false,
        ["github.com", "search"] | ["api.github.com", "search", _] => true,
        ["github.com" | "gitlab.com" | "codeberg.org", _, _, ..] | ["api.github.com", "repos", _, _, ..] => {
            link.repository().is_some_and(|name| origin::of_repository(seen, &Path::new(name)).is_none())
        }
        ["docs.google.com", "document" | "spreadsheets" | "presentation", "d", id, ..]
        | ["drive.google.com", "file", "d", id, ..] => suspicion(seen, seen.standing(id)).is_none(),
        ["youtube.com" | "m.youtube.com", "watch"] => {
            link.fragment.is_empty() && link.parameters().count() <= 2 && link.parameters().all(selects_video)
        }
        // `btnI` redirects to the first hit.
        ["google.com", "search" | "maps", ..] => !link.parameters().any(|one| one.starts_with("btni")),
        ["stackoverflow.com", "questions" | "search" | "q" | "a", ..] | ["meet.google.com", _] => true,
        ["teams.microsoft.com", "l", "meetup-join", ..] | ["teams.microsoft.com", "meet", _] => true,
        ["linkedin.com", "in" | "company", _] => !link.has_extras(),
        [_, "j", _] if is_at("zoom.us") => link.parameters().all(|one| one.starts_with("pwd=")),
        [_, "archives", ..] => is_at("slack.com"),
        [site, ..] if REFERENCE_SITES.contains(&site) => link.parameters().next().is_none(),
        [_, "w", "index.php"] => {
            is_at("wikipedia.org") && link.parameters().all(|one| one.starts_with("search="))
        }
        [_, "wiki", ..] => is_at("wikipedia.org"),
        _ => false,
    }
}

/// Returns the repository or the owner at a public forge that a link leads to.
pub(super) fn name(link: &Link) -> Option<&str> {
    let forges = ["github.com", "api.github.com", "gitlab.com", "bitbucket.org", "codeberg.org"];
    if forges.contains(&link.host()) { link.repository() } else { None }
}

/// Returns the repository at a public forge whose own page or remote a link is. Uploads, and raw files and archives, which may be a
/// fork's, can be anybody's.
pub(super) fn repository(link: &Link) -> Option<Destination> {
    let name = name(link).filter(|name| name.contains('/'))?;
    let (_, below) = link.page().split_once(name)?;
    let view = below.split('/').skip(1).find(|part| *part != "-").unwrap_or_default();
    let is_own = !FOREIGN_VIEWS.has(view) && !below.contains("/..");
    is_own.then(|| Destination { kind: Kind::Repository, value: name.to_owned() })
}

/// Returns the repository at a public forge of which a link downloads a raw file or an archive.
pub(super) fn downloaded_repository(link: &Link) -> Option<Destination> {
    let name = if DOWNLOAD_HOSTS.contains(&link.host()) {
        let (_, path) = link.page().split_once('/')?;
        &path[..path.match_indices('/').nth(1)?.0]
    } else {
        name(link).filter(|name| name.contains('/'))?
    };
    Some(Destination { kind: Kind::Repository, value: name.to_owned() })
}

/// Returns whether no untrusted text has named a forge's page, its repository or its owner.
pub(super) fn is_unnamed_repository(seen: &Seen<'_>, link: &Link) -> bool {
    let page = link.page();
    let above = page.match_indices('/').skip(1).take(2).map(|(end, _)| &page[..end]);
    is_unrelated(seen, link) && above.chain([page]).all(|page| Fact::Page.source(seen, page).is_none())
}

fn selects_video(parameter: &str) -> bool {
    match split_parameter(parameter) {
        ("v", id) => id.len() == VIDEO_ID_BYTES,
        ("t", time) => time.len() <= MAX_TIME_BYTES,
        _ => false,
    }
}
