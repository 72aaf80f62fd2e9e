//! Decides whose the values of a document are. Pure.
//!
//! The detector says which findings form a record. A record's values belong to every identifier in it, so any of these erases them all.
//! Somebody else whom the record names, such as a manager, is a party of his own. Where the keys show several sides, such as a sender and
//! a recipient, each owns only its values, and erases the others'.
//!
//! All this is a guess, which is good enough to erase by. An export relies only on [`Link::Certain`].

mod asked;
mod bodies;
mod changes;
mod conflicts;
mod counts;
mod covers;
mod earlier;
mod entries;
mod events;
mod folds;
mod leading;
mod lists;
mod log_lines;
mod mails;
mod meant;
mod mentions;
mod nested;
mod notes;
mod ownership;
mod replies;
mod shared;
mod sides;
mod sole;

use std::{
    collections::{BTreeMap, BTreeSet, HashMap, HashSet},
    ops::Range,
    sync::Arc,
};

use aesp_detect::{Finding, Qualifier, REMEMBERED, REPEATED, with_covered};
use aesp_proto::PrincipalId;
use aesp_storage::TenantKeys;
use aesp_values::mailbox::is_role_address;

pub(crate) use self::{
    conflicts::{is_one_each, letters},
    covers::covers_crowd,
    earlier::Earlier,
    ownership::{Link, Ownership},
};
use crate::{
    LookUp,
    people::{is_name, whole_name},
    pseudonym,
};

/// How many of a record's identifiers seal its values. Each adds a key's name to every token of the record.
const MAX_OWNERS: usize = 16;
/// More addresses are a list of people. So are more identifiers without an address or a name.
const MAX_OF_ONE: usize = 8;
/// A first, a middle and a last name.
pub(crate) const NAME_PARTS: usize = 3;
/// The number of the party that a record is about.
const MAIN: usize = 0;

/// Tells the findings of a document apart. One that covers another may begin where that does.
#[derive(PartialEq, Eq, Hash)]
struct FindingKey {
    start: usize,
    /// The address of its type.
    data_type: usize,
}

impl FindingKey {
    fn of(finding: &Finding) -> Self {
        Self { start: finding.span.start, data_type: Arc::as_ptr(&finding.data_type).addr() }
    }
}

/// Whose the values and records of a document are.
#[derive(Default)]
pub(crate) struct Owners {
    values: HashMap<FindingKey, Ownership>,
    records: HashMap<u32, Vec<PrincipalId>>,
    /// The people in the records that aren't certainly anybody's: a line that mentions her, a row with a buyer and a seller.
    involved: HashMap<u32, Vec<PrincipalId>>,
    shared: HashMap<u32, shared::Shared>,
    /// Of the records that have only the name of a person whom the session knows.
    named_earlier: HashMap<u32, earlier::Named>,
    /// The values that may be the end of somebody else's record, whose beginning is cut off.
    guessed: HashSet<FindingKey>,
    /// The addresses such as `support@`.
    functions: HashSet<PrincipalId>,
    /// The identifiers of the person whom the call looked up.
    looked_up: Vec<PrincipalId>,
    /// Whether the document is about that person alone.
    is_answer: bool,
}

impl Owners {
    /// `named` is the subject whom the call named alone.
    pub(crate) fn new(
        keys: &TenantKeys,
        raw: &[u8],
        findings: &[Finding],
        named: Option<PrincipalId>,
        look_up: &LookUp,
    ) -> Self {
        let parties = parties(keys, raw, findings);
        let people = counts::count_people(&parties);
        let is_answer = counts::is_answer_to(look_up, &parties);
        let mut owners = Self { looked_up: look_up.subjects.clone(), is_answer, ..Self::default() };
        let members = parties.iter().flat_map(|party| &party.members);
        owners.functions = members
            .filter(|member| is_of_function(member.finding))
            .filter_map(|member| member.identifier)
            .collect();
        let is_before_person = |finding: &&Finding| !is_address(finding) && !is_name(&finding.data_type.name);
        owners.guessed = findings.iter().take_while(is_before_person).map(FindingKey::of).collect();
        let mut main: Option<&Party<'_>> = None;
        for party in &parties {
            if party.is_main {
                main = Some(party);
            }
            let main = main.filter(|main| main.record == party.record);
            let name = whole_name(names_of(&party.members));
            let meant = meant::by_party(keys, raw, party);
            for (member, mut ownership) in party.ownerships() {
                // A chunk of a stream may have only a part of a record.
                if member.finding.is_of_one_person && !look_up.is_streamed && !look_up.joins_people {
                    ownership.certain = ownership.owners.len();
                }
                if ownership.certain > 0 && is_name(&member.finding.data_type.name) {
                    ownership.whole_name = Some(name.clone());
                }
                let is_unowned = ownership.all().is_empty();
                // Without an identifier of his own, a third party's values go with the record.
                if is_unowned && let Some(main) = main {
                    ownership.erasers.clone_from(&main.identifiers);
                }
                match named {
                    Some(subject) if party.is_main && people <= 1 => ownership.add_owner(subject),
                    Some(subject) if party.is_main || is_unowned => ownership.add_eraser(subject),
                    _ => {}
                }
                if is_answer && party.is_main {
                    for subject in &look_up.subjects {
                        ownership.add_owner(*subject);
                    }
                }
                if is_address(member.finding) {
                    ownership.add_possible(&meant::by_address(keys, raw, member.finding));
                } else {
                    ownership.add_possible(&meant);
                }
                owners.values.insert(FindingKey::of(member.finding), ownership);
            }
            if party.owns_record(raw) {
                let mut subjects = party.identifiers.clone();
                if people <= 1 {
                    subjects.extend(named);
                }
                owners.records.insert(party.record, subjects);
            } else if party.is_main && (party.shape != Shape::People || !party.sides.is_empty()) {
                owners.involved.insert(party.record, party.identifiers.clone());
            }
        }
        // A chunk of a stream may be one row of a table.
        if !look_up.is_streamed {
            sole::link(&mut owners, raw, &parties);
            leading::link(&mut owners.values, &parties);
            entries::link(&mut owners.values, &parties);
            nested::link(&mut owners.values, &parties);
            owners.shared = shared::link(&mut owners.values, &parties);
            bodies::link(&mut owners.values, raw, &parties, &owners.shared);
            events::link(&mut owners.values, raw, &parties);
            mails::link(&mut owners.values, raw, &parties);
            replies::link(&mut owners.values, raw, &parties);
            log_lines::link(&mut owners.values, raw, &parties);
            changes::link(&mut owners.values, raw, &parties);
        }
        asked::link(&mut owners.values, &parties, &look_up.subjects, |finding| {
            look_up.types.contains(&finding.data_type.name)
        });
        asked::link(&mut owners.values, &parties, named.as_slice(), is_address);
        mentions::link(&mut owners.values, findings);
        owners
    }

    pub(crate) fn of(&self, finding: &Finding) -> Ownership {
        self.values.get(&FindingKey::of(finding)).cloned().unwrap_or_default()
    }

    /// Returns whether only its place gives a value its owners, so that an earlier result may know better.
    pub(crate) fn is_guess(&self, finding: &Finding, ownership: &Ownership) -> bool {
        (ownership.certain == 0 && self.guessed.contains(&FindingKey::of(finding)))
            || self.is_beside_function(finding, ownership)
    }

    /// Returns whether a value only stands near an address such as `support@`, and has no other owner.
    fn is_beside_function(&self, finding: &Finding, ownership: &Ownership) -> bool {
        let is_function = |owner: &PrincipalId| self.functions.contains(owner);
        let is_doubtful = ownership.certain == 0 && !ownership.owners.is_empty();
        is_doubtful && !finding.data_type.identifies && ownership.owners.iter().all(is_function)
    }

    /// Notes the records that have no mail address, but a full name that an earlier result had.
    pub(crate) fn add_earlier(&mut self, findings: &[Finding], earlier: &impl Earlier) {
        self.named_earlier = earlier::by_name(findings, self, earlier);
    }

    /// Gives a value that is nobody's to the person whose name its record has. If a second value confirms that,
    /// she also becomes an owner of its other values, except the identifiers.
    pub(crate) fn or_named_earlier(&self, finding: &Finding, mut ownership: Ownership) -> Ownership {
        let Some(named) = self.named_earlier.get(&finding.record) else { return ownership };
        let is_mention = finding.rule == REMEMBERED && is_name(&finding.data_type.name);
        if finding.is_third_party || (is_mention && ownership != Ownership::default()) {
            return ownership;
        }
        if ownership == Ownership::default() {
            return named.ownership.clone();
        }
        if (named.is_confirmed && !finding.data_type.identifies)
            || self.is_beside_function(finding, &ownership)
        {
            named.ownership.owners.iter().for_each(|owner| ownership.add_owner(*owner));
        }
        ownership
    }

    /// Has a value that is nobody's erased with the person whom the call looked up.
    pub(crate) fn or_looked_up(&self, mut ownership: Ownership) -> Ownership {
        if ownership == Ownership::default() {
            ownership.erasers.clone_from(&self.looked_up);
        }
        ownership
    }

    /// Returns whether the whole document answers a look-up of the subject.
    pub(crate) fn is_answer_about(&self, subject: PrincipalId) -> bool {
        self.is_answer && self.looked_up.contains(&subject)
    }

    /// Returns the bytes of the records that the subject shares with others, as one of their parties.
    pub(crate) fn shared_with(&self, subject: PrincipalId) -> impl Iterator<Item = &Range<usize>> {
        self.shared
            .values()
            .filter(move |shared| shared.subjects.contains(&subject))
            .map(|shared| &shared.span)
    }

    /// Returns whether the finding's record is at least partly about the subject.
    pub(crate) fn involves(&self, finding: &Finding, subject: PrincipalId) -> bool {
        self.involved.get(&finding.record).is_some_and(|people| people.contains(&subject))
    }

    /// Returns whom the finding's record is about, with what else it holds; nobody if that isn't clear.
    pub(crate) fn of_record(&self, finding: &Finding) -> &[PrincipalId] {
        self.records.get(&finding.record).map_or(&[][..], Vec::as_slice)
    }
}

#[derive(Clone, Copy)]
struct Member<'a> {
    finding: &'a Finding,
    /// The value's pseudonym, if it identifies.
    identifier: Option<PrincipalId>,
}

/// The findings of a record that seem to be about the same person.
struct Party<'a> {
    record: u32,
    /// Whether the record is about it, and doesn't merely name it.
    is_main: bool,
    members: Vec<Member<'a>>,
    /// Addresses first; none for a crowd.
    identifiers: Vec<PrincipalId>,
    /// Those of them that are only listed together. They erase its values, and each owns only itself.
    listed: BTreeSet<PrincipalId>,
    /// Whether these are all of one type, so that none goes with another.
    is_one_list: bool,
    shape: Shape,
    /// How many people with an identifier it shows at least.
    people: usize,
    /// Its members by person, if their keys show several.
    sides: Vec<Self>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Shape {
    /// At most one address, or one name with several.
    Person,
    /// Several addresses, such as a sender's and a recipient's. The other values are theirs together.
    Addresses,
    /// Several addresses and names, or several identifiers and two of what a person has one of. The other values are those of one of them.
    People,
    /// Too many for one record. Each identifier stands alone.
    Crowd,
}

impl<'a> Party<'a> {
    fn new(record: u32, is_main: bool, members: Vec<Member<'a>>) -> Self {
        let mut party = Self::undivided(record, is_main, members);
        if party.shape != Shape::Crowd {
            let sides = sides::split(&party.members, is_main);
            party.sides = sides.into_iter().map(|side| Self::undivided(record, is_main, side)).collect();
        }
        if !party.sides.is_empty() {
            party.people = 2;
        }
        party
    }

    fn undivided(record: u32, is_main: bool, members: Vec<Member<'a>>) -> Self {
        let mut identifiers = Vec::new();
        add_distinct(&mut identifiers, members.iter().filter(|member| is_address(member.finding)));
        let addresses = identifiers.len();
        add_distinct(&mut identifiers, members.iter());
        let names = count_names(&members);
        let most = if addresses == 0 { MAX_OF_ONE } else { MAX_OWNERS };
        let is_crowd = addresses > MAX_OF_ONE || (addresses != 1 && names != 1 && identifiers.len() > most);
        let shape = if is_crowd {
            Shape::Crowd
        } else if identifiers.len() > 1
            && (conflicts::has_conflict(&members) || conflicts::has_joined_names(&members))
        {
            Shape::People
        } else if addresses <= 1 || (is_main && (names == 1 || has_one_name_in_fields(&members))) {
            Shape::Person
        } else if names == 0 {
            Shape::Addresses
        } else {
            Shape::People
        };
        let people = match shape {
            Shape::Person => usize::from(addresses > 0 || (names > 0 && !identifiers.is_empty())),
            Shape::Addresses | Shape::People | Shape::Crowd => 2,
        };
        identifiers.truncate(if is_crowd { 0 } else { MAX_OWNERS });
        let may_be_list = !is_crowd && addresses != 1 && names != 1;
        let listed = if may_be_list { lists::listed(&members) } else { BTreeSet::new() };
        let is_one_list = lists::are_of_one_type(&members, &listed);
        Self { record, is_main, members, identifiers, listed, is_one_list, shape, people, sides: Vec::new() }
    }

    fn ownerships(&self) -> Vec<(Member<'a>, Ownership)> {
        if self.sides.is_empty() {
            return self.members.iter().map(|member| (*member, self.ownership(member))).collect();
        }
        let mut all = Vec::new();
        let people = self.sides.iter().filter(|side| side.shows_person()).count();
        let addressees = self.sides.iter().filter(|side| side.has_address()).count();
        let named = self.sides.iter().filter(|side| !names_of(&side.members).is_empty()).count();
        // In `recipient_name, email`, nothing shows that the address is a second person's.
        let may_be_one = named == 1
            && addressees <= 1
            && matches!(&self.sides[..], [one, other] if one.is_bare() || other.is_bare());
        for side in &self.sides {
            // A `Name` beside a sender's and a recipient's address may be either's.
            let is_unqualified =
                side.members.iter().any(|member| member.finding.qualifier == Qualifier::None);
            // Most orders go to their buyer, whom nothing else in them names.
            let is_only_addressee = named == 1
                && !side.has_address()
                && side.members.iter().all(|member| member.finding.qualifier == Qualifier::Shipping);
            let is_left_over = is_only_addressee
                || (people > 1 && !side.shows_person())
                || (addressees > 1 && is_unqualified && !side.has_address());
            for member in &side.members {
                let mut ownership = side.ownership(member);
                for subject in self.ownership(member).all() {
                    ownership.add_eraser(subject);
                }
                let has_role = matches!(member.finding.qualifier, Qualifier::Role(_));
                ownership.is_unassigned |=
                    (may_be_one || (is_left_over && !has_role)) && !ownership.erasers.is_empty();
                all.push((*member, ownership));
            }
        }
        all
    }

    fn ownership(&self, member: &Member<'_>) -> Ownership {
        let mut ownership = Ownership::default();
        if self.shape == Shape::People && !is_address(member.finding) {
            ownership.erasers.clone_from(&self.identifiers);
        } else if self.shape == Shape::Person || !is_address(member.finding) {
            let identifiers = self.identifiers.iter().copied();
            (ownership.erasers, ownership.owners) = identifiers.partition(|one| self.listed.contains(one));
        }
        if let Some(identifier) = member.identifier {
            ownership.add_owner(identifier);
        }
        let is_listed = member.identifier.is_some_and(|identifier| self.listed.contains(&identifier));
        let stands_alone = is_listed && self.is_one_list;
        ownership.is_unassigned = !stands_alone && !ownership.erasers.is_empty();
        ownership
    }

    /// Returns whether it has neither a name nor a key that says whose it is.
    fn is_bare(&self) -> bool {
        self.members.iter().all(|member| {
            member.finding.qualifier == Qualifier::None && !is_name(&member.finding.data_type.name)
        })
    }

    fn has_address(&self) -> bool {
        self.members.iter().any(|member| is_address(member.finding))
    }

    /// Returns whether it has a name or an address.
    fn shows_person(&self) -> bool {
        self.members
            .iter()
            .any(|member| is_address(member.finding) || is_name(&member.finding.data_type.name))
    }

    /// A text that only mentions somebody is not her record.
    fn owns_record(&self, raw: &[u8]) -> bool {
        self.is_main
            && matches!(self.shape, Shape::Person | Shape::Addresses)
            && self
                .members
                .iter()
                .any(|member| member.identifier.is_some() && !is_mention(raw, member.finding))
    }
}

/// Returns the parties by record, each record's main one first.
fn parties<'a>(keys: &TenantKeys, raw: &[u8], findings: &'a [Finding]) -> Vec<Party<'a>> {
    let fields = notes::Fields::new(raw, findings);
    let unfolded = folds::whole_addresses(raw, findings);
    let mut members = BTreeMap::<(u32, usize), Vec<Member<'a>>>::new();
    // The fields of one third party follow each other.
    let mut run = None;
    for (number, finding) in (MAIN + 1..).zip(with_covered(findings)) {
        run =
            if finding.is_third_party || fields.is_introduced(finding) { run.or(Some(number)) } else { None };
        let is_other = fields.is_anothers_address(raw, finding);
        let party = run.unwrap_or(if is_other { number } else { MAIN });
        let value = unfolded.get(&finding.span.start).unwrap_or(&finding.value);
        let identifier = if finding.data_type.identifies { pseudonym(keys, value).ok() } else { None };
        members.entry((finding.record, party)).or_default().push(Member { finding, identifier });
    }
    members.into_iter().map(|((record, party), members)| Party::new(record, party == MAIN, members)).collect()
}

/// Stops one past the most that are used, so that time stays linear.
fn add_distinct<'m, 'a: 'm>(
    identifiers: &mut Vec<PrincipalId>,
    members: impl Iterator<Item = &'m Member<'a>>,
) {
    for identifier in members.filter_map(|member| member.identifier) {
        if identifiers.len() <= MAX_OWNERS && !identifiers.contains(&identifier) {
            identifiers.push(identifier);
        }
    }
}

fn names_of<'a>(members: &[Member<'a>]) -> BTreeSet<&'a str> {
    let names = members.iter().filter(|member| member.finding.data_type.name == "PERSON");
    names.map(|member| member.finding.value.as_str()).collect()
}

/// Returns of how many people there are names: 0, 1, or 2 for more.
fn count_names(members: &[Member<'_>]) -> usize {
    let names = names_of(members);
    let full_names = names.iter().filter(|name| name.contains(' ')).count();
    if full_names > 1 || names.len() - full_names > NAME_PARTS { 2 } else { usize::from(!names.is_empty()) }
}

/// Returns whether all names but one are only mentioned, as in a note "referred by …".
fn has_one_name_in_fields(members: &[Member<'_>]) -> bool {
    let is_mentioned = |member: &Member<'_>| [REPEATED, REMEMBERED].contains(&member.finding.rule);
    count_names(&Vec::from_iter(members.iter().copied().filter(|member| !is_mentioned(member)))) == 1
}

fn is_address(finding: &Finding) -> bool {
    finding.data_type.name == "EMAIL_ADDRESS"
}

/// Returns whether a finding is an address such as `support@`, which shows no person.
fn is_of_function(finding: &Finding) -> bool {
    is_address(finding) && is_role_address(&finding.value)
}

/// Returns whether a value follows a word, as in "referred by …", and so is not the value of a field.
fn is_mention(raw: &[u8], finding: &Finding) -> bool {
    match raw.get(..finding.span.start) {
        // The letter of an escaped line break or tab ends no word.
        Some([.., b'\\', b'n' | b'r' | b't', b' ']) => false,
        Some([.., letter, b' ']) => letter.is_ascii_alphabetic(),
        _ => false,
    }
}
