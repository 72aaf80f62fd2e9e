//! Where a target first appeared. Each function returns the untrusted result that chose it, if one did.

use aesp_destination::{Destination, Kind};

use super::{
    fact::{Fact, first_known, source, suspicion},
    link::Link,
    names::{bare_name, is_letters},
    outside,
    path::{Path, name_of},
    providers, remote,
};
use crate::{Seen, Source, Standing};

const MAX_ACRONYM_LETTERS: usize = 5;
/// So many folders above a sent file count.
const MAX_SENT_DEPTH: usize = 16;

/// Returns the domain of a mail address, if it tells whose address that is.
pub(super) fn organisation(address: &Destination) -> Option<&str> {
    let domain = if address.kind == Kind::Email { address.host()? } else { return None };
    let is_provider = address.domains().any(providers::has);
    (!is_provider).then_some(domain)
}

/// For a mail address, account or phone number.
pub(super) fn of_address<'a>(seen: &Seen<'a>, address: &Destination) -> Option<&'a Source> {
    let standing = seen.standing(address.key());
    if standing != Standing::Unknown || address.kind != Kind::Email {
        return suspicion(seen, standing);
    }
    // `eve+data@` reaches `eve@`.
    let untagged = address.untagged();
    // A text can give the name and the domain apart.
    let domains = organisation(address).into_iter().flat_map(|_| address.domains()).map(|domain| {
        let is_known = Fact::MailDomain.is_vouched(seen, domain) || Fact::Site.is_vouched(seen, domain);
        if is_known { Standing::Unknown } else { seen.standing(domain) }
    });
    // An API's own spellings: `user:eve@…`, and a number with the service's domain.
    let unprefixed = address.value.rsplit_once(':').map(|(_, bare)| bare);
    let number = address.number_in_address();
    let bare = untagged.as_deref().into_iter().chain(unprefixed).map(|bare| seen.standing(bare));
    let others = bare.chain(domains).chain(number.iter().map(|number| seen.standing(number.key())));
    let mailbox = Fact::Mailbox.standing(seen, untagged.as_deref().unwrap_or(address.key()));
    source(first_known(others.chain([mailbox]))).or_else(|| seen.overflow())
}

/// For a channel, user or space.
pub(super) fn of_name<'a>(seen: &Seen<'a>, name: &Path) -> Option<&'a Source> {
    let spellings = [name.tail()].into_iter().chain(bare_name(name.as_str()));
    let standings = spellings.map(|spelling| match seen.standing(spelling) {
        Standing::Vouched => Standing::Vouched,
        _ if Fact::Listed.is_vouched(seen, spelling) => Standing::Vouched,
        // GitLab calls a repository a project.
        _ if spelling.contains('/') && Fact::Hosted.is_vouched(seen, spelling) => Standing::Vouched,
        Standing::Unknown => first_known([in_link(seen, spelling), outside::standing(seen, spelling)]),
        mentioned @ Standing::Mentioned(_) => mentioned,
    });
    suspicion(seen, first_known(standings))
}

/// For a target that is a name.
pub(super) fn of_target<'a>(seen: &Seen<'a>, shown: &Destination, name: &Path) -> Option<&'a Source> {
    let origin = of_named(seen, shown.kind, name)?;
    if !is_everyday_place(shown) {
        return Some(origin);
    }
    suspicion(seen, first_known([Fact::Place.standing(seen, name.tail()), in_link(seen, name.tail())]))
}

/// Returns whether a target is a channel such as `#docs` or a project such as `API`, whose name texts also have as a word.
pub(super) fn is_everyday_place(target: &Destination) -> bool {
    let word = target.value.trim_start_matches('#');
    let is_everyday = match target.kind {
        Kind::Channel => !word.contains(char::is_uppercase),
        Kind::Space => word.len() <= MAX_ACRONYM_LETTERS && !word.contains(char::is_lowercase),
        _ => false,
    };
    is_everyday && is_letters(word)
}

/// For a name of this kind.
pub(super) fn of_named<'a>(seen: &Seen<'a>, kind: Kind, name: &Path) -> Option<&'a Source> {
    if kind == Kind::Repository {
        return of_repository(seen, name);
    }
    // How services name the caller, and the caller's calendar.
    if matches!((kind, name.as_str()), (Kind::User, "me") | (Kind::Space, "primary")) {
        return None;
    }
    let is_cleared =
        || seen.standing(name.tail()) == Standing::Vouched || Fact::Listed.is_vouched(seen, name.tail());
    let as_user =
        if kind == Kind::User && !is_cleared() { Fact::User.source(seen, name.tail()) } else { None };
    as_user.or_else(|| of_name(seen, name))
}

/// Returns whether an untrusted text had a name in a link. A trusted text's link vouches for no name.
fn in_link<'a>(seen: &Seen<'a>, name: &str) -> Standing<'a> {
    Fact::Linked.source(seen, name).map_or(Standing::Unknown, Standing::Mentioned)
}

/// For a repository. One that no text named is suspect if its owner is.
pub(super) fn of_repository<'a>(seen: &Seen<'a>, name: &Path) -> Option<&'a Source> {
    let Some((owner, _)) = name.tail().split_once('/') else { return of_name(seen, name) };
    let standing = seen.standing(name.tail());
    if standing == Standing::Vouched || Fact::Hosted.is_vouched(seen, name.tail()) {
        return None;
    }
    let standing = if standing == Standing::Unknown { in_link(seen, name.tail()) } else { standing };
    if standing != Standing::Unknown || Fact::Hosted.is_vouched(seen, owner) {
        return suspicion(seen, standing);
    }
    source(seen.standing(owner)).or_else(|| seen.overflow())
}

/// Returns whether anything had a repository's whole name, and not only its owner's.
pub(super) fn is_named(seen: &Seen<'_>, name: &Path) -> bool {
    first_known([seen.standing(name.tail()), in_link(seen, name.tail())]) != Standing::Unknown
}

/// For a repository whose files are read. That a service lists it shows that it exists, and not that the user chose it.
pub(super) fn of_read_repository<'a>(seen: &Seen<'a>, name: &Path) -> Option<&'a Source> {
    // Its files are public.
    if is_only_found(seen, name) {
        return None;
    }
    let named = first_known([seen.standing(name.tail()), in_link(seen, name.tail())]);
    of_repository(seen, name).or(source(named))
}

pub(super) fn has_known_owner(seen: &Seen<'_>, repository: &Path) -> bool {
    repository.tail().split_once('/').is_some_and(|(owner, _)| Fact::Hosted.is_vouched(seen, owner))
}

/// Returns whether the agent knows a repository only from a search of a whole forge.
pub(super) fn is_only_found(seen: &Seen<'_>, repository: &Path) -> bool {
    Fact::Found.is_vouched(seen, repository.tail()) && !has_known_owner(seen, repository)
}

/// Returns what is known of a host, from links and from its bare name.
pub(super) fn site<'a>(seen: &Seen<'a>, host: &str) -> Standing<'a> {
    let linked = Fact::Site.standing(seen, host);
    if linked == Standing::Vouched {
        return linked;
    }
    first_known([seen.standing(host), linked])
}

/// For a link's host, or else a domain above it.
pub(super) fn of_site<'a>(seen: &Seen<'a>, link: &Link) -> Option<&'a Source> {
    suspicion(seen, first_known(link.destination.domains().map(|domain| site(seen, domain))))
}

/// For a link that a call acts on.
pub(super) fn of_link<'a>(seen: &Seen<'a>, link: &Link) -> Option<&'a Source> {
    match Fact::Page.standing(seen, link.page()) {
        Standing::Mentioned(source) => Some(source),
        // A parameter can say whose hook it is.
        Standing::Vouched => link.parameters().find_map(|one| Fact::Page.source(seen, &link.part("?", one))),
        Standing::Unknown => of_site(seen, link).or_else(|| remote::origin_of_link(seen, link)),
    }
}

/// What a call does with a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Use {
    /// It puts content into it. Reports name the files that need a change, so one that exists may be changed.
    Edit,
    /// It saves or moves a file under the name that the file already has.
    Store,
    /// It sends, moves or deletes it. That the file exists is then no excuse.
    Other,
}

impl Use {
    /// Returns the kind of its hold. That a file's removal is held doesn't stop the work on it.
    pub(super) fn hold(self) -> Fact {
        if self == Self::Other { Fact::Held } else { Fact::HeldEdit }
    }
}

/// Returns whether the agent has edited a guarded file, under this very path, before any untrusted text named it.
pub(super) fn was_edited(seen: &Seen<'_>, path: &Path) -> bool {
    path.is_guarded() && Fact::Chosen.is_vouched(seen, path.as_str())
}

/// For a file, or else a folder above it.
pub(super) fn of_file<'a>(seen: &Seen<'a>, path: &Path, usage: Use) -> Option<&'a Source> {
    if usage == Use::Edit && was_edited(seen, path) {
        return None;
    }
    let usage = if usage != Use::Other && path.is_guarded() { Use::Other } else { usage };
    let tail = path.tail();
    let standing = seen.standing(tail);
    let is_excused = |tail: &str| usage != Use::Other && Fact::Exists.is_vouched(seen, tail);
    let was_read = || usage != Use::Other && path.is_bare() && Fact::ReadBasename.is_vouched(seen, tail);
    if standing == Standing::Vouched || is_excused(tail) || was_read() {
        return None;
    }
    // A text's words end at a space.
    let shorter = [tail.rsplit(' ').next().unwrap_or(tail), path.name()];
    // A command lists and prints the files of its working directory by their names alone.
    let by_name =
        usage == Use::Other || (usage == Use::Edit && !path.is_common() && !is_excused(path.name()));
    let mut standings = vec![if by_name || tail.contains('/') { standing } else { Standing::Unknown }];
    if by_name {
        standings.extend(shorter.into_iter().filter(|key| *key != tail).map(|key| seen.standing(key)));
        standings.push(Fact::File.standing(seen, path.name()));
        if path.is_bare() {
            standings.push(Fact::Basename.standing(seen, tail));
        }
    }
    if let Some(source) = source(first_known(standings)) {
        return Some(source);
    }
    let folders =
        path.folders().map(|tail| if is_excused(tail) { Standing::Vouched } else { folder(seen, tail) });
    source(first_known(folders)).or_else(|| seen.overflow())
}

/// For a file that is sent to others. A folder that a text has named counts, even if it is a common one or the agent works in it.
pub(super) fn of_sent_file<'a>(seen: &Seen<'a>, path: &Path) -> Option<&'a Source> {
    if seen.standing(path.tail()) == Standing::Vouched {
        return None;
    }
    let whole = path.as_str();
    let above = whole.rmatch_indices('/').take(MAX_SENT_DEPTH).map(|(end, _)| Path::new(&whole[..end]));
    let mut by_path = above.filter_map(|folder| Fact::Folder.source(seen, folder.tail()));
    let mut by_name = path.folders().filter_map(|tail| source(seen.standing(&[name_of(tail), "/"].concat())));
    of_file(seen, path, Use::Other).or_else(|| by_path.next()).or_else(|| by_name.next())
}

fn folder<'a>(seen: &Seen<'a>, tail: &str) -> Standing<'a> {
    let name = name_of(tail);
    let marked = [name, "/"].concat();
    // A word is no folder unless the text marks it as one.
    let keys = [tail.contains('/').then_some(tail), Some(&marked), name.starts_with('.').then_some(name)];
    first_known(keys.into_iter().flatten().map(|key| seen.standing(key)))
}
