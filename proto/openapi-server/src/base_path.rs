//! Places an operation that has its own base URL.

use url::Url;

/// Returns the path that replaces that of the server's `url`, which stands for the document's base URLs `replaced`.
///
/// INVARIANT: a call leaves `url` only if that has the path of the document's first base URL, so a server for staging never calls production.
pub(crate) fn of(own: &[String], replaced: &[String], url: &Url) -> Option<String> {
    let bases: Vec<_> = replaced.iter().filter_map(|base| url.join(base).ok()).collect();
    for written in own {
        let rests = bases.iter().filter_map(|base| below(&base.join(written).ok()?, base));
        if let Some(rest) = rests.min_by_key(String::len) {
            return Some(format!("{}{rest}", trimmed(url)));
        }
    }
    let mut own: Vec<_> = own.iter().filter_map(|written| url.join(written).ok()).collect();
    own.retain(|one| one.origin() == url.origin());
    let is_documents = bases.first().is_some_and(|base| trimmed(base) == trimmed(url));
    let found = own.iter().find(|one| is_documents || below(one, url).is_some());
    found.map(|one| one.path().to_owned())
}

/// Returns a URL's path without a final slash.
pub(crate) fn trimmed(url: &Url) -> &str {
    url.path().trim_end_matches('/')
}

/// Returns what `url` adds to the path of `base`, if it is at or below it.
fn below(url: &Url, base: &Url) -> Option<String> {
    let rest = trimmed(url).strip_prefix(trimmed(base))?;
    (url.origin() == base.origin() && (rest.is_empty() || rest.starts_with('/'))).then(|| rest.to_owned())
}
