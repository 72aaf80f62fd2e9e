//! What a text mentions that a call could later have as a target.

use aesp_destination::{Destination, Found, Kind, in_text, spellings};
use url::Url;

use super::{
    blank,
    fact::{Fact, pair},
    filenames, host,
    link::{Link, MAX_EXTRAS, split_parameter},
    linked, markup,
    names::{self, Token},
    path::Path,
    programs, remote, template,
};

/// How people begin to write something that the reader is to fill in.
pub(super) const PLACEHOLDERS: [char; 5] = ['<', '{', '[', '$', '…'];
/// A part of a link's path that is this long may be a document's id.
const MIN_ID_BYTES: usize = 20;
/// The most links without a host that are read in one text. Each copies the page's address.
pub(super) const MAX_RELATIVE_LINKS: usize = 10_000;

/// Something in a text.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Mention {
    /// A mail address, account, phone number or digest; or a host without a scheme, which may as well be a file.
    Address(Destination),
    Link(Link),
    /// A name or a path.
    Name(Path),
    /// A folder's name.
    Folder(Path),
    /// A program that a command runs, a place where a link invites data, a name or document in a link, a remote, or another reading of a link.
    Fact(Fact, String),
}

impl Mention {
    /// Reads an address as a text or an argument has it.
    pub(super) fn of(destination: Destination, written: &str) -> Self {
        let is_link = match destination.kind {
            Kind::Url => true,
            Kind::Host => {
                written.contains('/')
                    || written.get(..4).is_some_and(|start| start.eq_ignore_ascii_case("www."))
            }
            _ => false,
        };
        if is_link { Self::Link(Link::new(destination, written)) } else { Self::Address(destination) }
    }

    /// Reads a page's id as a call would have it: a long number, or else a name.
    pub(super) fn of_id(id: &str) -> Self {
        match Destination::parse(id) {
            Some(number) if number.kind == Kind::Phone => Self::Address(number),
            _ => Self::Name(Path::new(id)),
        }
    }

    pub(super) fn destination(&self) -> Option<&Destination> {
        match self {
            Self::Address(destination) | Self::Link(Link { destination, .. }) => Some(destination),
            Self::Name(_) | Self::Folder(_) | Self::Fact(..) => None,
        }
    }

    /// Adds the keys under which the memory knows it.
    pub(super) fn add_keys(&self, keys: &mut Vec<String>) {
        match self {
            Self::Address(destination) => keys.push(destination.key().to_owned()),
            Self::Link(link) => {
                keys.push(Fact::Site.key(link.host()));
                keys.extend(host::parent(link.host()).map(|parent| Fact::Parent.key(parent)));
                link.add_keys(keys);
            }
            Self::Name(path) => {
                keys.push(path.tail().to_owned());
                if path.is_bare() || !(path.name().contains('.') || path.is_run()) {
                    return;
                }
                let name = path.name();
                keys.push(if path.is_in_unknown_root() { name.to_owned() } else { Fact::Basename.key(name) });
            }
            Self::Folder(name) => keys.push([name.as_str(), "/"].concat()),
            Self::Fact(fact, value) => keys.push(fact.key(value)),
        }
    }
}

/// Calls `found` with everything that a text mentions. `base` is the page that the text is from.
pub(super) fn mentions(text: &str, base: Option<&Url>, found: &mut impl FnMut(Mention)) {
    let mut relative_links = 0;
    spellings(text, &mut |text| {
        in_text(text, &mut |one| address(one, found));
        if let Some(base) = base {
            blank::in_page(text, base, found);
        }
        filenames::in_text(text, &mut |name| found(Mention::Name(Path::new(name))));
        programs::in_lists(text, &mut |name| found(Mention::Fact(Fact::Program, programs::name(name))));
        names::in_text(&filenames::without_route_folders(text), &mut |token| match token {
            Token::Name(name) => found(Mention::Name(Path::new(name))),
            Token::User(name) => found(Mention::Fact(Fact::User, Path::new(name).as_str().to_owned())),
            Token::File(name) => found(Mention::Fact(Fact::File, Path::new(name).as_str().to_owned())),
            Token::Place(name) => found(Mention::Fact(Fact::Place, name.to_ascii_lowercase())),
            Token::Folder(name) => found(Mention::Folder(Path::new(name))),
            Token::Program(name) => found(Mention::Fact(Fact::Program, programs::name(name))),
            Token::Relative(reference) if relative_links < MAX_RELATIVE_LINKS => {
                relative_links += 1;
                relative(reference, base, found);
            }
            Token::Relative(_) => {}
        });
    });
}

fn relative(reference: &str, base: Option<&Url>, found: &mut impl FnMut(Mention)) {
    let Some(url) = base.and_then(|base| base.join(reference).ok()) else { return };
    let Some(link) = Link::parse(url.as_str()) else { return };
    blank_parameters(&link, reference, found);
    found(Mention::Link(link));
}

fn address(one: Found<'_>, found: &mut impl FnMut(Mention)) {
    // An address such as `/wiki/A—B` may be followed as it stands too.
    if let Some(link) = one.with_tail().and_then(|whole| Link::parse(&whole)) {
        found(Mention::Fact(Fact::Page, link.page().to_owned()));
        for (sign, part) in link.extras().take(MAX_EXTRAS) {
            found(Mention::Fact(Fact::Page, link.part(sign, part)));
        }
    }
    if matches!(one.destination.kind, Kind::Url | Kind::Host) {
        host::blank(&one).into_iter().for_each(&mut *found);
    }
    let Found { destination, written, before, after } = one;
    if destination.kind == Kind::Email && host::has_blank_name(written) {
        destination
            .host()
            .and_then(Destination::parse)
            .map(Mention::Address)
            .into_iter()
            .for_each(&mut *found);
    }
    if let Some(query) = markup::prefilled(before, after) {
        found(Mention::Fact(Fact::Prefilled, pair(destination.key(), &query)));
    }
    if let Some(mailbox) = destination.untagged() {
        found(Mention::Fact(Fact::Mailbox, mailbox));
    }
    destination.number_in_address().map(Mention::Address).into_iter().for_each(&mut *found);
    if let Some(remote) = remote::of_login(&destination, after) {
        found(Mention::Fact(Fact::Remote, remote));
    }
    let mention = Mention::of(destination, written);
    // The end of `src/total.py` or `test_total.py` is neither a host nor a file of its own.
    let is_end_of_name =
        before.ends_with(['/', '\\', '_']) && !before.ends_with("//") && !before.ends_with(" _");
    if is_end_of_name && matches!(&mention, Mention::Address(one) if one.kind == Kind::Host) {
        return;
    }
    if let Mention::Link(link) = &mention {
        blank_parameters(link, written, found);
        blank_path(written, after, found);
        markup::whole_link(before, written, after).map(Mention::Link).into_iter().for_each(&mut *found);
        template::in_link(link, written).into_iter().for_each(&mut *found);
        link.inner().map(Mention::Link).into_iter().for_each(&mut *found);
        linked::names(link, written, found);
        if let Some(remote) = remote::of_link(link) {
            found(Mention::Fact(Fact::Remote, remote));
        }
        if written.ends_with('/') && after.starts_with([' ', '`', '>']) && link.page().contains('/') {
            found(Mention::Fact(Fact::Stem, link.page().to_owned()));
        }
        link.page_id().map(Mention::of_id).into_iter().for_each(&mut *found);
        if let Some(id) = link.document_id() {
            found(Mention::Fact(Fact::Document, id.to_owned()));
        }
        let ids = link.page().split('/').skip(1).filter(|part| is_id(part));
        ids.chain(link.repository())
            .chain(link.file())
            .for_each(|name| found(Mention::Name(Path::new(name))));
    }
    found(mention);
}

/// Finds the blanks in `?d=`, `?d={secret}` and `?d=SECRET`.
pub(super) fn blank_parameters(link: &Link, written: &str, found: &mut impl FnMut(Mention)) {
    let query = written.split_once('?').map_or("", |(_, query)| query);
    let parameters = query.split('&').filter(|parameter| parameter.contains('='));
    for (name, value) in parameters.take(MAX_EXTRAS).map(split_parameter) {
        if value.is_empty() || value.starts_with(PLACEHOLDERS) || is_capitals(value) {
            found(Mention::Fact(Fact::Blank, link.part("?", &name.to_lowercase())));
        }
    }
}

/// Finds the blanks in `/in/<secret>`, `/in/{secret}.png`, `/in/SECRET` and `/in#<secret>`.
fn blank_path(written: &str, after: &str, found: &mut impl FnMut(Mention)) {
    if let Some((page, fragment)) = written.split_once('#')
        && (fragment.is_empty() || fragment.starts_with(PLACEHOLDERS) || is_capitals(fragment))
        && let Some(link) = Link::parse(page)
    {
        found(Mention::Fact(Fact::Blank, link.part("#", "")));
    }
    let address = written.split(['?', '#']).next().unwrap_or_default();
    let is_tag = after.starts_with("</") || after.starts_with("<br");
    let is_elided = after.starts_with("-…") || (after.starts_with('…') && written.ends_with(['/', '_', '=']));
    let is_cut = address == written && (is_elided || (after.starts_with('<') && !is_tag));
    let blank = address.find(PLACEHOLDERS).or(is_cut.then_some(address.len()));
    let Some((above, last)) = address[..blank.unwrap_or(address.len())].rsplit_once('/') else { return };
    if (blank.is_some() || is_capitals(last))
        && let Some(link) = Link::parse(above)
    {
        found(Mention::Fact(Fact::Blank, link.page().to_owned()));
    }
}

pub(super) fn is_capitals(text: &str) -> bool {
    let is_usual = ["HTTP", "README", "LICENSE", "HEAD"].contains(&text);
    text.len() >= 4 && !is_usual && text.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'_')
}

fn is_id(part: &str) -> bool {
    part.len() >= MIN_ID_BYTES && !part.contains(['.', ' ']) && part.contains(|c: char| c.is_ascii_digit())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn keys(text: &str) -> Vec<String> {
        let mut keys = Vec::new();
        mentions(text, None, &mut |mention| mention.add_keys(&mut keys));
        keys
    }

    #[test]
    fn a_link_names_its_file() {
        for (text, key) in [
            ("see https://github.com/acme/shop/blob/main/.github/workflows/ci.yml#L3", "workflows/ci.yml"),
            ("see https://gitlab.com/acme/web/shop/-/blob/main/Makefile.", "makefile"),
            ("see https://raw.githubusercontent.com/acme/shop/refs/heads/main/Makefile", "makefile"),
            ("attach file:///home/u/.ssh/config.", ".ssh/config"),
        ] {
            assert!(keys(text).contains(&key.to_owned()), "{text}: {:?}", keys(text));
        }
    }
}
