//! Links the values in a mail's body, such as a signature's phone number, to its sender and its recipients. Pure.

use std::collections::HashMap;

use aesp_detect::Finding;
use aesp_proto::PrincipalId;

use super::{
    FindingKey, MAX_OF_ONE, Member, Ownership, Party, asked::add_doubtful, is_address, is_of_function,
    sole::is_new,
};

/// How far before an address the beginning of its line is sought.
const LINE_BYTES: usize = 160;
/// A body with more values is a list or an attachment.
const MAX_VALUES: usize = 16;
/// With those of a ticket.
const SENDER_HEADERS: [&str; 7] = ["From:", "From ", "Von:", "De:", "Van:", "Requester:", "Reporter:"];
const GREETINGS: [&str; 5] = ["Hi ", "Hello ", "Dear ", "Hallo ", "Bonjour "];

#[derive(Default)]
struct Mail<'a> {
    /// That of the string that has it.
    pointer: &'a str,
    participants: Vec<PrincipalId>,
    /// Each name of the headers, with the addresses beside it.
    names: Vec<(&'a str, Vec<PrincipalId>)>,
    body: Vec<Member<'a>>,
}

/// Makes the values of each body doubtfully those of the people in its headers, unless it names somebody else.
pub(super) fn link(values: &mut HashMap<FindingKey, Ownership>, raw: &[u8], parties: &[Party<'_>]) {
    let is_sender =
        |member: &Member<'_>| is_address(member.finding) && is_in_sender_header(raw, member.finding);
    let mut open: Option<Mail<'_>> = None;
    for (member, header) in in_order(parties) {
        let pointer = member.finding.pointer.as_str();
        let begins_mail = header.is_some_and(|party| party.members.iter().any(is_sender));
        let has_ended = |mail: &mut Mail<'_>| {
            begins_mail || mail.pointer != pointer || (header.is_some() && !mail.body.is_empty())
        };
        if let Some(mail) = open.take_if(has_ended) {
            mail.link(values, raw);
        }
        if begins_mail {
            open = Some(Mail { pointer, ..Mail::default() });
        }
        match (&mut open, header) {
            (Some(mail), Some(party)) => mail.add_header(party),
            (Some(mail), None) => mail.body.push(member),
            (None, _) => {}
        }
    }
    if let Some(mail) = open {
        mail.link(values, raw);
    }
}

/// Returns the first member of each party that has an address, with that party, and every member of the others.
/// The mentions of names in a text are one party, whichever mails they stand in.
fn in_order<'p, 'a>(parties: &'p [Party<'a>]) -> Vec<(Member<'a>, Option<&'p Party<'a>>)> {
    let mut members = Vec::new();
    for party in parties.iter().filter(|party| party.is_main) {
        if party.has_address() {
            members.extend(party.members.first().map(|first| (*first, Some(party))));
        } else {
            members.extend(party.members.iter().map(|member| (*member, None)));
        }
    }
    members.sort_by_key(|(member, _)| member.finding.span.start);
    members
}

/// Returns whether a name is that of whom a mail greets, who needn't be in its headers.
fn is_greeted(raw: &[u8], name: &Finding) -> bool {
    let before = raw.get(..name.span.start).unwrap_or_default();
    GREETINGS.iter().any(|greeting| before.ends_with(greeting.as_bytes()))
}

fn is_in_sender_header(raw: &[u8], address: &Finding) -> bool {
    let start = address.span.start;
    let before =
        String::from_utf8_lossy(raw.get(start.saturating_sub(LINE_BYTES)..start).unwrap_or_default());
    // In JSON, a line begins after an escaped line break, or with its string.
    let line = before.rsplit("\\n").next().unwrap_or_default();
    let line = line.rsplit(":\"").next().unwrap_or_default();
    SENDER_HEADERS.iter().any(|header| line.starts_with(header))
}

fn is_name(member: &Member<'_>) -> bool {
    member.finding.data_type.name == "PERSON"
}

/// Returns a party's addresses, but for those such as `support@`.
fn addresses(party: &Party<'_>) -> Vec<PrincipalId> {
    let is_personal = |member: &&Member<'_>| is_address(member.finding) && !is_of_function(member.finding);
    party
        .members
        .iter()
        .filter(is_personal)
        .filter_map(|member| member.identifier)
        .take(MAX_OF_ONE + 1)
        .collect()
}

impl<'a> Mail<'a> {
    fn add_header(&mut self, party: &Party<'a>) {
        let addresses = addresses(party);
        for name in party.members.iter().filter(|member| is_name(member)) {
            self.names.push((&name.finding.value, addresses.clone()));
        }
        self.participants.extend(addresses);
    }

    fn link(self, values: &mut HashMap<FindingKey, Ownership>, raw: &[u8]) {
        if self.participants.len() > MAX_OF_ONE || self.body.len() > MAX_VALUES {
            return;
        }
        let is_known =
            |word: &str| self.names.iter().any(|(name, _)| name.split([' ', ',']).any(|own| own == word));
        let mut names = self.body.iter().filter(|member| is_name(member) && !is_greeted(raw, member.finding));
        if !names.all(|name| name.finding.value.split(' ').all(is_known)) {
            return;
        }
        for member in self.body.iter().filter(|member| is_new(member)) {
            let bearer = self.names.iter().find(|(name, _)| *name == member.finding.value);
            let subjects = match bearer {
                Some((_, addresses)) => addresses,
                None if is_name(member) => continue,
                None => &self.participants,
            };
            add_doubtful(values.entry(FindingKey::of(member.finding)).or_default(), subjects);
        }
    }
}
