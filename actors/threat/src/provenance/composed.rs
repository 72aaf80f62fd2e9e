//! A link that the agent has composed is no outsider's link as it stands, even if a tool prints it.

use std::collections::HashSet;

use super::{
    added, arguments::Arguments, command, fact::Fact, link::Link, mention::Mention, origin, role::Role,
};
use crate::{Observation, Seen};

/// The suspect hosts at which the agent may have composed the links in a call's result.
pub(super) struct Composed<'c> {
    /// Those to which the call itself has a link in a file's content, a script or a query.
    hosts: HashSet<&'c str>,
    /// Whether the result may show what earlier calls have written.
    shows_own_work: bool,
}

impl<'c> Composed<'c> {
    pub(super) fn of(seen: &Seen<'_>, arguments: &'c Arguments) -> Self {
        // What a site answers is its own.
        if arguments.only_command().is_some_and(command::only_fetches) {
            return Self { hosts: HashSet::new(), shows_own_work: false };
        }
        let mut hosts = HashSet::new();
        let mut runs = false;
        for text in &arguments.texts {
            let is_run = matches!(text.role, Role::Command | Role::Script);
            runs |= is_run;
            if is_run || text.role == Role::Selector || !arguments.sends() {
                let links = text.mentions.iter().filter_map(link_of);
                hosts.extend(links.filter(|link| origin::of_site(seen, link).is_some()).map(Link::host));
            }
        }
        for link in arguments.links() {
            hosts.remove(link.host());
        }
        Self { hosts, shows_own_work: runs || arguments.reads_files() }
    }

    pub(super) fn learn(&self, observation: &mut Observation) {
        observation.asserted.extend(self.hosts.iter().map(|host| Fact::Composed.key(host)));
    }

    /// Returns whether a mention is a link that adds data to a suspect place, and may be the agent's work.
    pub(super) fn has(&self, seen: &Seen<'_>, mention: &Mention) -> bool {
        let Some(link) = link_of(mention) else { return false };
        let is_own = self.hosts.contains(link.host())
            || (self.shows_own_work && Fact::Composed.is_vouched(seen, link.host()));
        is_own && added::origin(seen, link, false).is_some()
    }
}

fn link_of(mention: &Mention) -> Option<&Link> {
    match mention {
        Mention::Link(link) => Some(link),
        _ => None,
    }
}
