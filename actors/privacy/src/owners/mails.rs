//! Links the values in a mail's body, such as a signature's phone number, to its sender and its recipients. Pure.

use std::collections::HashMap;

use aesp_detect::Finding;
use aesp_proto::PrincipalId;

use super::{
    FindingKey, MAX_OF_ONE, Member, Ownership, Party, asked::add_doubtful, is_address, is_mention,
    is_of_function, sole::is_new,
};

/// How far before an address the beginning of its line is sought.
const LINE_BYTES: usize = 160;
/// A body with more values is a list or an attachment.
pub(super) const MAX_VALUES: usize = 16;
/// With those of a ticket.
const SENDER_HEADERS: [&str; 7] = ["From:", "From ", "Von:", "De:", "Van:", "Requester:", "Reporter:"];
/// What follows the address of a quoted reply's author, within so many bytes.
const WROTE: [&str; 4] = [" wrote:", " a écrit", " escribió", " ha scritto"];
const ATTRIBUTION_BYTES: usize = 32;
const GREETINGS: [&str; 5] = ["Hi ", "Hello ", "Dear ", "Hallo ", "Bonjour "];

#[derive(Default)]
struct Mail<'a> {
    /// That of the string that has it.
    pointer: &'a str,
    participants: Vec<PrincipalId>,
    /// Each name of the headers, with the addresses beside it.
    names: Vec<(&'a str, Vec<PrincipalId>)>,
    /// The values that aren't linked yet.
    body: Vec<Member<'a>>,
    /// How many values its body has had.
    values: usize,
}

/// Makes the values of each body doubtfully those of the people in its headers, unless it names somebody else.
pub(super) fn link(values: &mut HashMap<FindingKey, Ownership>, raw: &[u8], parties: &[Party<'_>]) {
    let is_sender =
        |member: &Member<'_>| is_address(member.finding) && is_in_sender_header(raw, member.finding);
    let mut open: Option<Mail<'_>> = None;
    for (member, header) in in_order(parties) {
        let pointer = member.finding.pointer.as_str();
        let begins_mail = header.is_some_and(|party| party.members.iter().any(is_sender));
        let sentence = header.filter(|party| !begins_mail && is_sentence(raw, party));
        let has_ended = |mail: &mut Mail<'_>| {
            let is_other_record = header.is_some() && sentence.is_none() && mail.values > 0;
            begins_mail || mail.pointer != pointer || is_other_record
        };
        if let Some(mut mail) = open.take_if(has_ended) {
            mail.link(values, raw);
        }
        if begins_mail {
            open = Some(Mail { pointer, ..Mail::default() });
        }
        let Some(mail) = &mut open else { continue };
        match (sentence, header) {
            (Some(party), _) => {
                if !mail.link_sentence(values, raw, party) {
                    open = None;
                }
            }
            (None, Some(party)) => mail.add_header(party),
            (None, None) => mail.add_value(member),
        }
    }
    if let Some(mut mail) = open {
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

/// Returns the part of its line that stands before an address.
pub(super) fn line_before(raw: &[u8], address: &Finding) -> String {
    let start = address.span.start;
    let before =
        String::from_utf8_lossy(raw.get(start.saturating_sub(LINE_BYTES)..start).unwrap_or_default());
    // In JSON, a line begins after an escaped line break, or with its string.
    let line = before.rsplit("\\n").next().unwrap_or_default();
    line.rsplit(":\"").next().unwrap_or_default().to_owned()
}

fn is_in_sender_header(raw: &[u8], address: &Finding) -> bool {
    let line = line_before(raw, address);
    SENDER_HEADERS.iter().any(|header| line.starts_with(header))
}

/// Returns whether a party's address stands among the words of a line that is no header.
fn is_sentence(raw: &[u8], party: &Party<'_>) -> bool {
    let Some(address) = party.members.iter().find(|member| is_address(member.finding)) else { return false };
    let line = line_before(raw, address.finding);
    let has_label = line.split(' ').next().is_some_and(|word| word.ends_with(':'));
    let is_folded = line.starts_with(' ') || line.starts_with("\\t");
    !has_label && !is_folded && (is_mention(raw, address.finding) || is_quoted_author(raw, party))
}

/// Returns whether a party is that of a line such as `On …, Ada Byron <ada@example.org> wrote:`.
fn is_quoted_author(raw: &[u8], party: &Party<'_>) -> bool {
    party.members.iter().filter(|member| is_address(member.finding)).any(|address| {
        let after = raw.get(address.finding.span.end..).unwrap_or_default();
        let after = String::from_utf8_lossy(&after[..after.len().min(ATTRIBUTION_BYTES)]);
        WROTE.iter().any(|verb| after.contains(verb))
    })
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
        for address in addresses {
            if self.participants.len() <= MAX_OF_ONE && !self.participants.contains(&address) {
                self.participants.push(address);
            }
        }
    }

    fn add_value(&mut self, member: Member<'a>) {
        self.body.push(member);
        self.values += 1;
    }

    /// Links the body up to a line that mentions an address, and that line's other values. Returns whether the mail goes on.
    fn link_sentence(
        &mut self,
        values: &mut HashMap<FindingKey, Ownership>,
        raw: &[u8],
        party: &Party<'a>,
    ) -> bool {
        self.link(values, raw);
        if is_quoted_author(raw, party) {
            self.add_header(party);
        }
        for member in party.members.iter().filter(|member| !is_address(member.finding)) {
            self.add_value(*member);
        }
        self.link(values, raw)
    }

    /// Links the values that were added since the last time. Returns whether they may be the participants'.
    fn link(&mut self, values: &mut HashMap<FindingKey, Ownership>, raw: &[u8]) -> bool {
        let body = std::mem::take(&mut self.body);
        if self.participants.len() > MAX_OF_ONE || self.values > MAX_VALUES {
            return false;
        }
        let is_known =
            |word: &str| self.names.iter().any(|(name, _)| name.split([' ', ',']).any(|own| own == word));
        let mut names = body.iter().filter(|member| is_name(member) && !is_greeted(raw, member.finding));
        if !names.all(|name| name.finding.value.split(' ').all(is_known)) {
            return false;
        }
        for member in body.iter().filter(|member| is_new(member)) {
            let bearer = self.names.iter().find(|(name, _)| *name == member.finding.value);
            let subjects = match bearer {
                Some((_, addresses)) => addresses,
                None if is_name(member) => continue,
                None => &self.participants,
            };
            add_doubtful(values.entry(FindingKey::of(member.finding)).or_default(), subjects);
        }
        true
    }
}
