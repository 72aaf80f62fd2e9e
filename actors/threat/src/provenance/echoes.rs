//! What a result only repeats: the call's own arguments, and the entries that its service lists.

use std::collections::HashSet;

use aesp_destination::Destination;

use super::{
    arguments::Arguments,
    fact::Fact,
    mention::{self, Mention},
    origin,
    output::{Assertion, Output},
    path::Path,
    role::Role,
    search::Search,
    target::Target,
};
use crate::Seen;

/// What a call has sent. A tool that repeats it neither vouches for it nor makes it an outsider's.
pub(super) struct Echoes {
    pub(super) mentions: HashSet<Mention>,
    /// The keys of its addresses, since a tool may repeat a number in another form.
    addresses: HashSet<String>,
    /// The words of its short texts, such as a search's terms.
    pub(super) words: HashSet<String>,
}

impl Echoes {
    pub(super) fn of(seen: &Seen<'_>, arguments: &Arguments) -> Self {
        // The user didn't name a search's hit, so its own texts may be the first to.
        let is_hit = |target: &&Target| matches!(target, Target::Name { name, .. } if origin::is_only_found(seen, name));
        let targets = arguments.targets.iter().filter(|target| !is_hit(target));
        let mut mentions = HashSet::from_iter(targets.map(Target::mention));
        mentions.extend(arguments.files().map(|path| Mention::Name(Path::new(path.name()))));
        mentions.extend(arguments.texts.iter().flat_map(|text| &text.mentions).cloned());
        for address in arguments.texts.iter().filter(|text| text.role == Role::Address) {
            mention::mentions(&address.text, None, &mut |part| _ = mentions.insert(part));
        }
        let short = arguments.texts.iter().filter(|text| text.text.len() <= 1_024);
        let words =
            short.flat_map(|text| text.text.split(|c: char| !c.is_alphanumeric() && !"-_.".contains(c)));
        let addresses = mentions.iter().filter_map(|mention| match mention {
            Mention::Address(address) => Some(address.key().to_owned()),
            _ => None,
        });
        let addresses = addresses.collect();
        Self { mentions, addresses, words: words.map(|word| Path::new(word).as_str().to_owned()).collect() }
    }

    pub(super) fn has(&self, mention: &Mention) -> bool {
        match mention {
            Mention::Address(address) => self.has_address(address),
            _ => self.mentions.contains(mention),
        }
    }

    pub(super) fn has_address(&self, address: &Destination) -> bool {
        self.addresses.contains(address.key())
    }

    pub(super) fn has_part_of(&self, name: &Path) -> bool {
        name.as_str().split('/').any(|part| self.words.contains(part))
    }
}

/// The repositories or documents that a service lists. Its links to them are no outsider's choice of what to read.
pub(super) struct Entries<'o> {
    repositories: HashSet<&'o str>,
    are_documents: bool,
}

impl<'o> Entries<'o> {
    pub(super) fn of(arguments: &Arguments, output: &'o Output, search: &Search<'_, '_>) -> Self {
        let tool = arguments.tool;
        let listed = if tool.lists && tool.has_repositories { &output.asserted[..] } else { &[] };
        let repositories = listed.iter().filter_map(|assertion| match assertion {
            Assertion::Repository(name) if !search.is_strangers(name) => Some(name.tail()),
            _ => None,
        });
        Self { repositories: repositories.collect(), are_documents: tool.finds_documents() }
    }

    pub(super) fn has(&self, mention: &Mention) -> bool {
        match mention {
            Mention::Name(name) => self.repositories.contains(name.tail()),
            Mention::Fact(Fact::Linked, name) => self.repositories.contains(name.as_str()),
            Mention::Fact(Fact::Document, _) => self.are_documents,
            _ => false,
        }
    }
}
