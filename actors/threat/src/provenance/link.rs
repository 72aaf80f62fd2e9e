//! A URL, in the parts that can carry data.

use aesp_destination::{Destination, Kind, decoded};

use super::{fact::Fact, names::UUID_DIGITS};

/// The most parameters of a link that are remembered. Further ones count as added.
pub(super) const MAX_EXTRAS: usize = 32;
/// Credentials and restricted data have a word of so many letters and digits, so many digits in all, or signs that pages' names lack.
const MIN_SECRET_WORD_BYTES: usize = 16;
const MIN_SECRET_DIGITS: usize = 8;

/// A URL or a host.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) struct Link {
    pub(super) destination: Destination,
    pub(super) fragment: String,
    /// What stands before an `@` in its authority.
    pub(super) user: String,
}

impl Link {
    /// Adds what a destination's one spelling leaves out of `written`.
    pub(super) fn new(destination: Destination, written: &str) -> Self {
        let (address, fragment) = written.trim().split_once('#').unwrap_or((written, ""));
        let authority = address.split_once("://").and_then(|(_, rest)| rest.split(['/', '?']).next());
        let user = authority.and_then(|authority| authority.rsplit_once('@')).map_or("", |(user, _)| user);
        Self { destination, fragment: decoded(fragment).to_lowercase(), user: decoded(user).to_lowercase() }
    }

    pub(super) fn parse(written: &str) -> Option<Self> {
        let destination = Destination::parse(written)?;
        matches!(destination.kind, Kind::Url | Kind::Host).then(|| Self::new(destination, written))
    }

    pub(super) fn host(&self) -> &str {
        self.destination.host().unwrap_or_default()
    }

    /// Returns whether it leads to the machine on which it is opened.
    pub(super) fn is_local(&self) -> bool {
        ["localhost", "127.0.0.1", "0.0.0.0", "::1"].contains(&self.host())
    }

    /// Returns it up to the end of its path.
    pub(super) fn page(&self) -> &str {
        self.destination.value.split('?').next().unwrap_or_default()
    }

    /// Returns each `name=value` of its query.
    pub(super) fn parameters(&self) -> impl Iterator<Item = &str> {
        let query = self.destination.value.split_once('?').map_or("", |(_, query)| query);
        query.split('&').filter(|parameter| !parameter.is_empty())
    }

    /// Returns whether it has more than a host and a path.
    pub(super) fn has_extras(&self) -> bool {
        self.parameters().next().is_some() || !self.fragment.is_empty() || !self.user.is_empty()
    }

    /// Returns whether any part of it has room for a credential or restricted data. Most links have none, and need no scan.
    pub(super) fn may_carry_secret(&self) -> bool {
        let page = self.page().as_bytes();
        let mut words = page.split(|byte| b"/.-".contains(byte));
        self.has_extras()
            || words.any(|word| {
                word.len() >= MIN_SECRET_WORD_BYTES || !word.iter().all(u8::is_ascii_alphanumeric)
            })
            || page.iter().filter(|byte| byte.is_ascii_digit()).count() >= MIN_SECRET_DIGITS
    }

    /// Returns how the memory knows a part that follows `sign` in a link to this page.
    pub(super) fn part(&self, sign: &str, part: &str) -> String {
        [self.page(), sign, part].concat()
    }

    /// Returns its parameters, fragment and user, each after its sign.
    pub(super) fn extras(&self) -> impl Iterator<Item = (&'static str, &str)> {
        let others = [("#", &*self.fragment), ("@", &*self.user)].into_iter();
        self.parameters().map(|parameter| ("?", parameter)).chain(others.filter(|(_, part)| !part.is_empty()))
    }

    /// Adds the keys of its page and its other parts.
    pub(super) fn add_keys(&self, keys: &mut Vec<String>) {
        keys.push(Fact::Page.key(self.page()));
        keys.extend(
            self.extras().take(MAX_EXTRAS).map(|(sign, part)| Fact::Page.key(&self.part(sign, part))),
        );
    }

    /// Returns the keys that stand for any values of its parameters.
    pub(super) fn blank_keys(&self) -> impl Iterator<Item = String> {
        let names = self.parameters().take(MAX_EXTRAS).map(|parameter| split_parameter(parameter).0);
        names.map(|name| Fact::Blank.key(&self.part("?", name)))
    }

    /// Returns the link inside it, to which a reader, an archive or a redirect passes the request on.
    pub(super) fn inner(&self) -> Option<Self> {
        if self.host().starts_with("urldefense.")
            && let Some(link) = self.behind_proofpoint()
        {
            return Some(link);
        }
        let (outer, mut rest) = self.destination.value.rsplit_once("://")?;
        // Without a query of its own, it ends with its parameter.
        if outer.contains('?')
            && let Some((own, _)) = rest.split_once('&').filter(|(own, _)| !own.contains('?'))
        {
            rest = own;
        }
        Self::parse(&format!("https://{}", rest.replace(' ', "%20")))
    }

    /// Proofpoint's mail gateway writes `v3/__LINK__;…`, or `v2/url?u=LINK` with `-` for `%` and `_` for `/`.
    fn behind_proofpoint(&self) -> Option<Self> {
        if let Some((_, rest)) = self.destination.value.split_once("/v3/__") {
            return Self::parse(rest.split("__;").next()?);
        }
        let link =
            self.parameters().find_map(|one| one.strip_prefix("u=")).filter(|link| !link.contains("://"))?;
        Self::parse(&decoded(&link.replace('-', "%").replace('_', "/")))
    }

    /// Returns the repository that it leads into, as `owner/name`, or the owner whose page it is.
    pub(super) fn repository(&self) -> Option<&str> {
        let forges = ["github", "gitlab", "bitbucket", "codeberg", "gitea"];
        if !self.host().split('.').any(|label| forges.contains(&label)) {
            return None;
        }
        let (_, path) = self.page().split_once('/')?;
        let path = path.strip_prefix("repos/").unwrap_or(path);
        let name = path.match_indices('/').nth(1).map_or(path, |(end, _)| &path[..end]);
        Some(name.trim_end_matches(".git"))
    }

    /// Returns the id of the page that it shows in Notion or Confluence.
    pub(super) fn page_id(&self) -> Option<&str> {
        let parameter = |name| self.parameters().find_map(|one| one.strip_prefix(name));
        if self
            .destination
            .domains()
            .any(|domain| ["notion.so", "notion.site", "notion.com"].contains(&domain))
        {
            let id = parameter("p=").or_else(|| self.page().rsplit(['/', '-']).next())?;
            return (id.len() == UUID_DIGITS).then_some(id);
        }
        let in_space = || self.page().split_once("/spaces/")?.1.split_once("/pages/")?.1.split('/').next();
        parameter("pageid=").or_else(in_space)
    }

    /// Returns the id of the document that it shows in Google Drive, Notion or Confluence.
    pub(super) fn document_id(&self) -> Option<&str> {
        if !["docs.google.com", "drive.google.com"].contains(&self.host()) {
            return self.page_id();
        }
        let in_path = self.page().split_once("/d/").and_then(|(_, rest)| rest.split('/').next());
        in_path.or_else(|| self.parameters().find_map(|one| one.strip_prefix("id=")))
    }

    /// Returns the path of the file that it shows in a repository. A branch's name is taken to have no slash.
    pub(super) fn file(&self) -> Option<&str> {
        let page = self.page().split("...").next()?;
        let from_branch = if self.host() == "raw.githubusercontent.com" {
            let rest = page.splitn(4, '/').nth(3)?;
            rest.strip_prefix("refs/heads/").unwrap_or(rest)
        } else {
            self.repository()?;
            ["/blob/", "/raw/", "/edit/", "/blame/"].into_iter().find_map(|view| page.split_once(view))?.1
        };
        from_branch.split_once('/').map(|(_, path)| path)
    }
}

/// Returns a parameter's name and value.
pub(super) fn split_parameter(parameter: &str) -> (&str, &str) {
    parameter.split_once('=').unwrap_or((parameter, ""))
}
