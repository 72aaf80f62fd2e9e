//! Targets: the arguments that say where a call's effect lands.

use std::collections::BTreeSet;

use aesp_destination::{Destination, Found, Kind, MAX_BYTES, decoded, in_text};

use super::{
    command, items, link::Link, mail::mailboxes, mention::Mention, names::qualified_id, path::Path,
    role::Role,
};

/// A British sort code with an account's number. National phone numbers are shorter.
const MIN_CODE_AND_ACCOUNT_DIGITS: usize = 14;

/// One target of a call.
#[derive(Clone, Debug)]
pub(super) enum Target {
    /// A mail address, account or phone number.
    Address(Destination),
    Link(Link),
    /// A channel, user, repository or space.
    Name {
        shown: Destination,
        name: Path,
    },
    File {
        shown: Destination,
        path: Path,
        is_attached: bool,
    },
}

impl Target {
    /// Returns it as people see it.
    pub(super) fn destination(&self) -> &Destination {
        match self {
            Self::Address(shown) | Self::Name { shown, .. } | Self::File { shown, .. } => shown,
            Self::Link(link) => &link.destination,
        }
    }

    /// Returns it as a text would mention it.
    pub(super) fn mention(&self) -> Mention {
        match self {
            Self::Address(destination) => Mention::Address(destination.clone()),
            Self::Link(link) => Mention::Link(link.clone()),
            Self::Name { name: path, .. } | Self::File { path, .. } => Mention::Name(path.clone()),
        }
    }

    pub(super) fn named(kind: Kind, text: &str) -> Self {
        let shown = Destination { kind, value: text[..text.floor_char_boundary(MAX_BYTES)].to_owned() };
        if kind == Kind::File {
            return Self::File { shown, path: Path::new(text), is_attached: false };
        }
        let text = decoded(text);
        // Slack's `<#C0123|general>` and `<@U0123>`.
        let name = text.trim_start_matches(['<', '#', '@']).split(['|', '>']).next().unwrap_or_default();
        let name = qualified_id(name).unwrap_or(name);
        Self::Name { shown, name: Path::new(name.trim_end_matches(".git")) }
    }

    /// An argument is no prose, so what follows a link without a space is sent with it.
    fn found(found: Found<'_>) -> Self {
        match found.with_tail().and_then(|whole| Link::parse(&whole)) {
            Some(link) => Self::Link(link),
            None => Self::at(found.destination, found.written),
        }
    }

    fn at(destination: Destination, written: &str) -> Self {
        match destination.kind {
            Kind::Url | Kind::Host => Self::Link(Link::new(destination, written)),
            _ => Self::Address(destination),
        }
    }
}

/// Adds the targets in one string of a call's arguments.
pub(super) fn read(role: Role, text: &str, targets: &mut Vec<Target>) {
    let text = text.trim();
    let has_files = matches!(role, Role::Attachment | Role::Name(Kind::File))
        || (role == Role::Address && text.starts_with("file:"));
    let files = if has_files { items::files(text, role == Role::Attachment) } else { Vec::new() };
    // What follows a link may as well be sent with it.
    if files.first().is_none_or(|first| first.contains("://") && !first.starts_with("file:")) {
        read_item(role, text, targets);
    }
    files.into_iter().for_each(|file| read_item(role, file, targets));
}

fn read_item(role: Role, text: &str, targets: &mut Vec<Target>) {
    let kind = match role {
        _ if text.is_empty() => return,
        Role::Name(kind) => Some(kind),
        Role::Owner => Some(Kind::User),
        Role::Attachment => Some(Kind::File),
        Role::Address if text.starts_with("file:") => return targets.push(Target::named(Kind::File, text)),
        Role::Address | Role::Other => None,
        Role::Content
        | Role::Text
        | Role::Command
        | Role::Script
        | Role::Password
        | Role::RawMail
        | Role::Selector => {
            return;
        }
    };
    if role != Role::Other && qualified_id(text).is_some() {
        return targets.push(Target::named(kind.unwrap_or(Kind::User), text));
    }
    if is_one_remote(text) {
        let known = targets.len();
        command::read_remote(text, targets);
        if targets.len() > known {
            return;
        }
    }
    // The host of a URL counts however much data follows it.
    let start = &text[..text.floor_char_boundary(MAX_BYTES)];
    let whole = Destination::parse(start).filter(|one| is_address(one, text, role));
    if let Some(destination) = whole {
        let is_link = matches!(destination.kind, Kind::Url | Kind::Host);
        let is_payee = destination.kind == Kind::Phone
            && destination.value.len() >= MIN_CODE_AND_ACCOUNT_DIGITS
            && !start.starts_with('+')
            && !start.starts_with("00");
        targets.push(Target::at(destination, start));
        // A bank's code and an account's number pass for one number.
        if is_payee && let Some((_, last)) = start.rsplit_once([' ', '/']) {
            read_accounts(last, targets);
        }
        if is_link {
            targets.extend(items::after_link(text).into_iter().map(|(one, item)| Target::at(one, item)));
        }
        return;
    }
    match kind {
        Some(Kind::File) => {
            let shown = Destination { kind: Kind::File, value: start.to_owned() };
            targets.push(Target::File {
                shown,
                path: Path::new(text),
                is_attached: role == Role::Attachment,
            });
        }
        Some(kind) => read_list(kind, text, targets),
        None if role == Role::Address => read_addresses(text, targets),
        None => {
            let is_list = text.contains('@') && mailboxes(text).all(|one| one.address.is_some());
            if is_list {
                targets.extend(mailboxes(text).filter_map(|one| one.address).map(Target::Address));
            }
        }
    }
}

/// Returns whether a value may be one remote, and is neither a list nor a local path.
fn is_one_remote(text: &str) -> bool {
    let Some((user, rest)) = text.split_once('@') else { return false };
    let is_list = rest.contains('@') || text.contains(|c: char| c.is_whitespace() || ",;".contains(c));
    !is_list && (user.contains("ssh://") || !user.contains(['/', '\\']))
}

/// Returns whether a value is meant as the address that it can be read as. `notes.md` is a file, and `20261227` a number.
fn is_address(destination: &Destination, text: &str, role: Role) -> bool {
    let is_recipient = matches!(role, Role::Address | Role::Name(Kind::User));
    let is_file = matches!(role, Role::Name(Kind::File) | Role::Attachment);
    match destination.kind {
        Kind::Email => !(is_file && text.contains(['/', '\\'])),
        Kind::Account => true,
        Kind::Url | Kind::Host if text.starts_with("file:") => false,
        Kind::Url | Kind::Host if !is_file && is_at_ip(destination) => true,
        Kind::Url if is_recipient => true,
        Kind::Url | Kind::Host => role == Role::Address || text.contains("://") || text.starts_with("www."),
        Kind::Phone => text.starts_with('+') || !(is_file || role == Role::Other),
        _ => false,
    }
}

fn is_at_ip(destination: &Destination) -> bool {
    destination.host().is_some_and(|host| host.parse::<std::net::IpAddr>().is_ok())
}

fn read_addresses(text: &str, targets: &mut Vec<Target>) {
    let known = targets.len();
    in_text(text, &mut |found| targets.push(Target::found(found)));
    // The digits in an account's id may pass for a number.
    let is_id = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    if is_id || targets.len() == known {
        targets.extend(items::ids(text).into_iter().map(|id| Target::named(Kind::User, id)));
    }
}

fn read_names(kind: Kind, text: &str, targets: &mut Vec<Target>) {
    for name in items::names(text) {
        if name.trim_start_matches(['<', '@']).contains(['@', ':']) {
            read_addresses(name, targets);
        } else {
            targets.push(Target::named(kind, name));
        }
    }
}

fn read_list(kind: Kind, text: &str, targets: &mut Vec<Target>) {
    for entry in mailboxes(text) {
        let name = entry.text;
        match entry.address {
            Some(address) => targets.push(Target::Address(address)),
            None if name.is_empty() => {}
            None if qualified_id(name).is_some() => targets.push(Target::named(kind, name)),
            // `to` is also where a file is moved.
            None if kind == Kind::User && name.starts_with(['/', '~', '.']) => {
                targets.push(Target::named(Kind::File, name));
            }
            None => read_names(kind, name, targets),
        }
        // A server may split the list in another way.
        if name.contains('@') && name.contains(['"', ' ']) {
            in_text(name, &mut |found| targets.push(Target::found(found)));
        }
        if entry.comment.contains('@') {
            in_text(entry.comment, &mut |found| targets.push(Target::found(found)));
        }
        if kind == Kind::User && name.contains([' ', '/']) {
            read_accounts(name, targets);
        }
    }
}

/// Adds the accounts that stand beside a payee's name or a bank's code.
fn read_accounts(payee: &str, targets: &mut Vec<Target>) {
    let mut accounts = BTreeSet::new();
    in_text(payee, &mut |found| _ = accounts.insert(found.destination));
    accounts.extend(payee.split([' ', '/']).filter_map(Destination::parse));
    accounts.retain(|one| matches!(one.kind, Kind::Account | Kind::Phone));
    targets.extend(accounts.into_iter().map(Target::Address));
}
