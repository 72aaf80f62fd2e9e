//! Links with a secret in them that go back to their sender in a reply, or to their site in a download.
//! To anybody else such a link may give away an account.

use aesp_destination::Destination;

use super::{
    added,
    arguments::Arguments,
    command,
    fact::{self, Fact},
    link::Link,
    mention::Mention,
    output::{Assertion, Output},
    role::Role,
    shell::{self, Step},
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

/// Returns whether a command only requests one of these links, as a result had it. A presigned link's signature then goes to its own site.
pub(super) fn is_requested(seen: &Seen<'_>, arguments: &Arguments, links: &[Link]) -> bool {
    let [link] = links else { return false };
    let Some(line) = arguments.only_command() else { return false };
    let is_request = |step: &Step| {
        let has_proxy = step.has_option("xe") || step.words.iter().any(|word| word.contains("proxy"));
        ["curl", "wget"].contains(&step.program()) && !has_proxy
    };
    let is_other_site =
        |mention: &Mention| matches!(mention, Mention::Link(other) if other.host() != link.host());
    let steps = shell::steps(line);
    added::is_unchanged(seen, link)
        && steps.iter().all(|step| is_request(step) || command::is_viewer(step))
        && !arguments.mentions(Role::Command).any(is_other_site)
}
