//! Links with a secret in them that a reply quotes back to their sender. To anybody else such a link may give away an account.

use aesp_destination::Destination;

use super::{
    arguments::Arguments,
    fact::{self, Fact},
    link::Link,
    mention::Mention,
    output::{Assertion, Output},
    target::Target,
};
use crate::{Observation, Seen};

/// The most links of one message that are remembered or looked at.
const MAX_LINKS: usize = 100;

fn key(sender: &Destination, link: &Link) -> String {
    fact::pair(sender.key(), &link.destination.value)
}

fn with_query<'m>(mentions: impl Iterator<Item = &'m Mention>) -> impl Iterator<Item = &'m Link> {
    let links =
        mentions.filter_map(|mention| if let Mention::Link(link) = mention { Some(link) } else { None });
    links.filter(|link| link.parameters().next().is_some()).take(MAX_LINKS)
}

/// Remembers the links of a result that has only one sender.
pub(super) fn learn(output: &Output, observation: &mut Observation) {
    let mut senders = output.asserted.iter().filter_map(|assertion| match assertion {
        Assertion::Address(address) => Some(address),
        _ => None,
    });
    let Some(sender) = senders.next() else { return };
    if senders.all(|other| other == sender) {
        let links = with_query(output.written.iter());
        observation.asserted.extend(links.map(|link| Fact::Sent.key(&key(sender, link))));
    }
}

/// Returns the links with a query in a call's texts.
pub(super) fn quoted(arguments: &Arguments) -> Vec<&Link> {
    with_query(arguments.texts.iter().flat_map(|text| &text.mentions)).collect()
}

/// Returns whether each reader has sent each of the links.
pub(super) fn came_from(seen: &Seen<'_>, readers: &[&Target], links: &[Link]) -> bool {
    let has_sent = |reader: &Target, link| Fact::Sent.is_vouched(seen, &key(reader.destination(), link));
    !readers.is_empty() && readers.iter().all(|reader| links.iter().all(|link| has_sent(reader, link)))
}
