//! Links the values in a mail's body, such as a signature's phone number, to its sender and its recipients. Pure.

use std::collections::HashMap;

use aesp_detect::Finding;
use aesp_proto::PrincipalId;
use aesp_values::mailbox::is_role_address;

use super::{
    FindingKey, MAX_OF_ONE, Member, Ownership, Party, asked::add_doubtful, is_address, sole::is_new,
};

/// How far before an address the beginning of its line is sought.
const LINE_BYTES: usize = 160;
/// A body with more values is a list or an attachment.
const MAX_VALUES: usize = 16;
const SENDER_HEADERS: [&str; 5] = ["From:", "From ", "Von:", "De:", "Van:"];

#[derive(Default)]
struct Mail<'a> {
    /// That of the string that has it.
    pointer: &'a str,
    participants: Vec<PrincipalId>,
    names: Vec<&'a str>,
    body: Vec<Member<'a>>,
}

/// Makes the values of each body doubtfully those of the people in its headers, unless it names somebody else.
pub(super) fn link(values: &mut HashMap<FindingKey, Ownership>, raw: &[u8], parties: &[Party<'_>]) {
    let is_sender =
        |member: &Member<'_>| is_address(member.finding) && is_in_sender_header(raw, member.finding);
    let mut in_order = Vec::from_iter(parties.iter().filter(|party| party.is_main));
    in_order.sort_by_key(|party| party.members.first().map(|first| first.finding.span.start));
    let mut open: Option<Mail<'_>> = None;
    for party in in_order {
        let Some(first) = party.members.first() else { continue };
        let pointer = first.finding.pointer.as_str();
        let begins_mail = party.members.iter().any(is_sender);
        let has_address = party.members.iter().any(|member| is_address(member.finding));
        let has_ended = |mail: &mut Mail<'_>| {
            begins_mail || mail.pointer != pointer || (has_address && !mail.body.is_empty())
        };
        if let Some(mail) = open.take_if(has_ended) {
            mail.link(values);
        }
        if begins_mail {
            open = Some(Mail { pointer, ..Mail::default() });
        }
        match &mut open {
            Some(mail) if has_address => mail.add_header(party),
            Some(mail) => mail.body.extend(&party.members),
            None => {}
        }
    }
    if let Some(mail) = open {
        mail.link(values);
    }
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

impl<'a> Mail<'a> {
    fn add_header(&mut self, party: &Party<'a>) {
        for member in &party.members {
            if is_name(member) {
                self.names.push(&member.finding.value);
            } else if is_address(member.finding) && !is_role_address(&member.finding.value) {
                self.participants.extend(member.identifier);
            }
        }
    }

    fn link(self, values: &mut HashMap<FindingKey, Ownership>) {
        if self.participants.len() > MAX_OF_ONE || self.body.len() > MAX_VALUES {
            return;
        }
        let is_known =
            |word: &str| self.names.iter().any(|name| name.split([' ', ',']).any(|own| own == word));
        let mut names = self.body.iter().filter(|member| is_name(member));
        if !names.all(|name| name.finding.value.split(' ').all(is_known)) {
            return;
        }
        for member in self.body.iter().filter(|member| is_new(member) && !is_name(member)) {
            add_doubtful(values.entry(FindingKey::of(member.finding)).or_default(), &self.participants);
        }
    }
}
