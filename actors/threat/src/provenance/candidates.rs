//! What feeds are asked about a call: now, and by its audit event when an indicator arrives later.

use std::{collections::HashSet, net::IpAddr};

use aesp_destination::{Destination, Kind, embedded};

use super::{
    arguments::{Arguments, ReadAs, Text},
    mention::{Mention, mentions},
    role::Role,
};

/// The most hosts in one field of an audit event.
const MAX_HOSTS: usize = 20;

impl Arguments {
    /// Returns the addresses and digests in them, which a feed may list. Some may come twice.
    pub fn all(&self) -> impl Iterator<Item = &Destination> {
        let candidates = self.candidates.get_or_init(|| self.texts.iter().flat_map(candidates).collect());
        self.addresses().chain(self.other_addresses()).chain(candidates)
    }

    /// Returns the value of the audit field [`DESTINATIONS`](aesp_destination::DESTINATIONS).
    #[must_use]
    pub fn hosts(&self) -> String {
        field(self.addresses().filter_map(Destination::host))
    }

    /// Returns the value of the audit field [`INDIRECT_HOSTS`](aesp_destination::INDIRECT_HOSTS).
    #[must_use]
    pub fn indirect_hosts(&self) -> String {
        let mut reached = Vec::new();
        for text in &self.texts {
            let is_run = matches!(text.role, Role::Command | Role::Script);
            if is_run {
                let addresses = text.mentions.iter().filter(|mention| !may_be_file(mention));
                reached.extend(addresses.filter_map(Mention::destination).cloned());
            }
            if is_run || text.read_as == ReadAs::Addresses {
                embedded::read(&text.text, &mut reached);
            }
        }
        let direct: HashSet<&str> = self.addresses().filter_map(Destination::host).collect();
        field(reached.iter().filter_map(Destination::host).filter(|host| !direct.contains(host)))
    }
}

/// Returns what a string has besides its targets and mentions. So each is searched as a text is, whatever its key.
fn candidates(text: &Text) -> Vec<Destination> {
    let mut found = Vec::new();
    if text.read_as != ReadAs::Prose {
        mentions(&text.text, None, &mut |mention| found.extend(mention.destination().cloned()));
    }
    // The file `setup.zip` is no domain.
    if text.read_as == ReadAs::Names && !text.text.contains("://") {
        found.retain(|one| one.kind == Kind::Email || is_at_ip_address(one));
    }
    embedded::read(&text.text, &mut found);
    found
}

fn may_be_file(mention: &Mention) -> bool {
    matches!(mention, Mention::Address(one) if one.kind == Kind::Host && !is_at_ip_address(one))
}

fn is_at_ip_address(destination: &Destination) -> bool {
    destination.host().is_some_and(|host| host.parse::<IpAddr>().is_ok())
}

/// Returns the first distinct hosts, sorted.
fn field<'a>(hosts: impl Iterator<Item = &'a str>) -> String {
    let mut known = HashSet::new();
    let mut hosts = Vec::from_iter(hosts.filter(|host| known.insert(*host)).take(MAX_HOSTS));
    hosts.sort_unstable();
    hosts.join(" ")
}
