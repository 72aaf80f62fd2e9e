//! Targets that are an object's keys, as in `"to": {"ann@example.com": "Ann"}`.

use aesp_destination::{Destination, Kind};

use super::{items::has_root, mail::mailboxes, role::Role};

/// OData's annotations, such as `user@odata.bind`, read as mail addresses.
const ANNOTATIONS: [&str; 2] = ["@odata.", "@microsoft.graph."];

/// Returns the role in which a key is read as a value, if it is more than a field's name. As a selector, it is no target.
pub(super) fn role(object: Role, key: &str) -> Option<Role> {
    if ANNOTATIONS.iter().any(|annotation| key.contains(annotation)) {
        return None;
    }
    match object {
        Role::Attachment | Role::Name(Kind::File) => return has_root(key).then_some(object),
        Role::Name(Kind::Channel) if key.starts_with('#') => return Some(object),
        _ => {}
    }
    let has_recipients = matches!(object, Role::Address | Role::Name(_) | Role::Owner);
    let is_mailbox = key.contains('@') && mailboxes(key).any(|one| one.address.is_some());
    let kind = if is_mailbox { Kind::Email } else { Destination::parse(key)?.kind };
    let is_target = match kind {
        Kind::Email | Kind::Account => has_recipients || object == Role::Other,
        Kind::Phone => has_recipients,
        _ if key.contains("://") => has_recipients,
        // A setting such as `log.level` reads as a host.
        _ if object == Role::Address => false,
        _ => return None,
    };
    Some(if is_target { object } else { Role::Selector })
}
