//! Vouches for a value unless it is suspect in any of its spellings.

use aesp_destination::Destination;

use super::Learner;
use crate::{
    Standing,
    provenance::{
        added,
        fact::Fact,
        host,
        link::Link,
        origin::{self, Use},
        output::Assertion,
        path::Path,
        remote,
    },
};

impl Learner<'_, '_> {
    pub(super) fn vouch_claim(&mut self, claim: &Assertion) {
        match claim {
            Assertion::File(path) if self.lists_files() => self.assert_file(path),
            _ if self.may_quote_outsiders => {}
            Assertion::Address(address) => self.vouch_address(address),
            Assertion::Name(name) | Assertion::File(name) => self.vouch_name(name),
            Assertion::Repository(name) => self.vouch_repository(name),
            Assertion::Link(link) => self.vouch_link(link),
            Assertion::Copied { .. }
            | Assertion::Outside { .. }
            | Assertion::Unmarked(_)
            | Assertion::Author(_) => {}
        }
    }

    pub(super) fn vouch_address(&mut self, address: &Destination) {
        if origin::of_address(self.seen, address).is_some() {
            return;
        }
        let value = address.key();
        let is_chosen =
            self.seen.standing(value) == Standing::Unknown && !Fact::Copied.is_vouched(self.seen, value);
        let vouched = &mut self.observation.vouched;
        if is_chosen || Fact::Chosen.is_vouched(self.seen, value) {
            vouched.push(Fact::Chosen.key(value));
        }
        vouched.push(value.to_owned());
        vouched.extend(origin::organisation(address).map(|domain| Fact::MailDomain.key(domain)));
    }

    pub(super) fn vouch_link(&mut self, link: &Link) {
        if origin::of_site(self.seen, link).is_some() || added::origin(self.seen, link, false).is_some() {
            return;
        }
        let vouched = &mut self.observation.vouched;
        vouched.push(Fact::Site.key(link.host()));
        vouched.extend(host::parent(link.host()).map(|parent| Fact::Parent.key(parent)));
        if remote::origin_of_link(self.seen, link).is_some() {
            return;
        }
        link.add_keys(vouched);
        if link.has_extras() && Fact::Page.source(self.seen, link.page()).is_none() {
            vouched.extend(link.blank_keys());
        }
    }

    pub(super) fn vouch_target(&mut self, shown: &Destination, name: &Path) {
        if origin::of_target(self.seen, shown, name).is_some() {
            return;
        }
        self.observation.vouched.push(name.tail().to_owned());
        if origin::is_everyday_place(shown) {
            self.observation.vouched.push(Fact::Place.key(name.tail()));
        }
    }

    pub(super) fn vouch_remote(&mut self, name: &str) {
        if remote::origin_of(self.seen, name).is_none() {
            self.observation.vouched.push(Fact::Remote.key(name));
        }
    }

    pub(super) fn vouch_repository(&mut self, name: &Path) {
        let reads_search_hit = !self.arguments.changes() && origin::is_only_found(self.seen, name);
        if reads_search_hit || origin::of_repository(self.seen, name).is_some() {
            return;
        }
        if origin::of_read_repository(self.seen, name).is_none() {
            self.observation.vouched.push(name.tail().to_owned());
        }
        self.observation
            .vouched
            .extend(name.tail().split_once('/').map(|(owner, _)| Fact::Hosted.key(owner)));
    }

    pub(super) fn vouch_file(&mut self, path: &Path) {
        if origin::of_file(self.seen, path, self.usage()).is_none() {
            let folders = path.folders().filter(|tail| tail.contains('/'));
            self.observation.vouched.extend([path.tail()].into_iter().chain(folders).map(str::to_owned));
        }
    }

    pub(super) fn vouch_edits(&mut self, path: &Path) {
        if origin::of_file(self.seen, path, Use::Edit).is_none() {
            let key = if path.is_guarded() {
                Fact::Chosen.key(path.as_str())
            } else {
                Fact::Exists.key(path.tail())
            };
            self.observation.vouched.push(key);
            self.vouch_folders(path);
        }
    }

    pub(super) fn vouch_folders(&mut self, path: &Path) {
        if !path.is_guarded() && origin::of_file(self.seen, path, self.usage()).is_none() {
            self.observation
                .vouched
                .extend(path.folders().filter(|tail| tail.contains('/')).map(str::to_owned));
        }
    }

    /// Takes a name of an unknown kind.
    pub(super) fn vouch_name(&mut self, name: &Path) {
        let is_suspect = origin::of_file(self.seen, name, self.usage()).is_some()
            || [Fact::Linked, Fact::User].iter().any(|fact| fact.source(self.seen, name.tail()).is_some())
            || (name.tail().contains('/') && origin::of_repository(self.seen, name).is_some());
        if !is_suspect && !name.is_guarded() {
            self.observation.vouched.push(name.tail().to_owned());
        }
    }

    fn usage(&self) -> Use {
        if self.arguments.tool.downloads { Use::Store } else { Use::Other }
    }
}
