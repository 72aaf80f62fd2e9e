//! Finds out whether one identifier, such as a household's phone number, is in the records of several people.

use std::collections::{BTreeMap, BTreeSet};

use aesp_proto::{Error, ErrorCode, PrincipalId, SessionId, TenantId};
use aesp_storage::{Store, Transaction, encode};
use aesp_values::places::names_firm;

use crate::{
    owners::{NAME_PARTS, is_one_each, letters},
    subject::sessions_of,
    tokens,
};

/// How many different records are compared, and how many names of each.
const MAX_COMPARED: usize = 200;
/// How many parts of a whole name are stored, and how long each may be.
const MAX_STORED_PARTS: usize = 5;
const MAX_PART_BYTES: usize = 100;

pub(crate) fn is_name(data_type: &str) -> bool {
    data_type == "PERSON"
}

/// Joins the names of one record. Their tokens alone don't show which first name goes with which surname.
pub(crate) fn whole_name(parts: BTreeSet<&str>) -> String {
    let short = parts.into_iter().filter(|part| part.len() <= MAX_PART_BYTES);
    Vec::from_iter(short.take(MAX_STORED_PARTS)).join(" ")
}

/// The words of a person's name, in lower case and without initials.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct NameWords(BTreeSet<String>);

impl NameWords {
    pub(crate) fn of<'a>(parts: impl IntoIterator<Item = &'a str>) -> Self {
        // A file that was read in the wrong character set has U+FFFD, or signs such as the `¼` of `MÃ¼ller`, for its letters.
        let is_in_word = |sign: char| sign.is_alphabetic() || matches!(sign, '\u{fffd}' | '¡'..='¿');
        let words = parts.into_iter().flat_map(|part| part.split(move |sign| !is_in_word(sign)));
        Self(words.filter(|word| word.chars().count() > 1).map(str::to_lowercase).collect())
    }

    pub(crate) fn is_full(&self) -> bool {
        self.0.len() > 1
    }

    /// Returns whether both are full names, and neither is a shorter form of the other.
    pub(crate) fn differs_from(&self, other: &Self) -> bool {
        self.is_full() && other.is_full() && !self.0.is_subset(&other.0) && !other.0.is_subset(&self.0)
    }

    /// Returns whether this is a full name, of which another is neither a part nor a longer form.
    pub(crate) fn excludes(&self, other: &Self) -> bool {
        let own = self.as_compared_with(other);
        let theirs = other.as_compared_with(self);
        own.is_full() && !own.0.is_subset(&theirs.0) && !theirs.0.is_subset(&own.0)
    }

    /// Returns whether they differ by more than accents, and as far as a shared identifier of this kind requires.
    fn is_other_person(&self, other: &Self, may_have_changed: bool) -> bool {
        let own = self.as_compared_with(other);
        let theirs = other.as_compared_with(self);
        // With the same e-mail address, a name may have changed in part.
        own.differs_from(&theirs) && (!may_have_changed || own.0.is_disjoint(&theirs.0))
    }

    /// Where one has accents, only consonants count: `Müller` is also written `Muller` and `Mueller`.
    fn as_compared_with(&self, other: &Self) -> Self {
        if self.0.iter().chain(&other.0).all(|word| word.is_ascii()) {
            return self.clone();
        }
        Self(self.0.iter().map(String::as_str).map(consonants).collect())
    }
}

/// A word without ASCII consonants, as in another script, stays whole.
fn consonants(word: &str) -> String {
    let kept: String =
        word.chars().filter(|letter| letter.is_ascii() && !"aeiou".contains(*letter)).collect();
    if kept.is_empty() { word.to_owned() } else { kept }
}

/// Returns the year of a date, if it has four digits and stands apart.
fn year_of(date: &str) -> Option<String> {
    date.split(|letter: char| !letter.is_ascii_digit()).find(|digits| digits.len() == 4).map(str::to_owned)
}

/// Returns whether two of these whole names are different people's.
fn are_names_of_several<'a>(names: impl IntoIterator<Item = &'a String>, has_same_address: bool) -> bool {
    let names: Vec<NameWords> =
        names.into_iter().take(MAX_COMPARED).map(|name| NameWords::of([name.as_str()])).collect();
    names.iter().any(|name| names.iter().any(|other| name.is_other_person(other, has_same_address)))
}

/// Returns whether two of these names differ.
pub(crate) fn has_different_names<'a>(names: impl IntoIterator<Item = &'a str>) -> bool {
    let names: Vec<NameWords> =
        names.into_iter().take(MAX_COMPARED).map(|name| NameWords::of([name])).collect();
    names.iter().any(|name| names.iter().any(|other| name.differs_from(other)))
}

/// What the tokens with the same owners show. Erased ones count too, or erasing one person would expose the other.
#[derive(Default)]
struct Record {
    has_address: bool,
    /// Whether that is certainly its person's. One in running text may be anybody's.
    has_own_address: bool,
    names: BTreeSet<String>,
    /// Of the records that can only be about one person, as are the years and the numbers.
    whole_names: BTreeSet<String>,
    birth_years: BTreeSet<String>,
    /// The types and values of its national numbers.
    numbers: BTreeSet<(String, String)>,
    /// The years of the other records.
    doubtful_years: BTreeSet<String>,
    is_readable: bool,
}

/// By their owners, of which an e-mail address is the first.
type Records = BTreeMap<Vec<PrincipalId>, Record>;

struct Person<'a> {
    identifiers: &'a [PrincipalId],
    address: Option<PrincipalId>,
    has_own_address: bool,
    name: NameWords,
    /// Whether a record that can only be about one person had a name. An invoice has its sender's too.
    has_own_name: bool,
    birth_year: Option<&'a String>,
    is_readable: bool,
}

impl Record {
    fn only_birth_year(&self) -> Option<&String> {
        let mut years = self.birth_years.union(&self.doubtful_years);
        let first = years.next();
        if years.next().is_none() { first } else { None }
    }
}

impl Person<'_> {
    fn has_address_of(&self, other: &Self) -> bool {
        other.address.is_some_and(|address| self.identifiers.contains(&address))
    }

    fn differs_from(&self, other: &Self) -> bool {
        if self.has_address_of(other) || other.has_address_of(self) {
            let is_of_other_age =
                self.birth_year.zip(other.birth_year).is_some_and(|(own, theirs)| own != theirs);
            // The answer to a look-up by her address may be about her child.
            self.address.is_some()
                && other.address.is_some()
                && (is_of_other_age || (self.has_own_name && other.has_own_name))
                && self.name.is_other_person(&other.name, !is_of_other_age)
        } else if self.name.is_full() && other.name.is_full() {
            self.name.differs_from(&other.name)
        } else {
            // An erasure has taken the other's name.
            let outlives_other = self.name.is_full() && !other.is_readable;
            (self.has_own_address && other.has_own_address)
                || (outlives_other && self.address.is_some() && other.address.is_some())
        }
    }
}

/// Checks that the subject's tokens are one person's. A subject that is `named` by its id isn't checked: that is how one overrides this.
///
/// # Errors
/// `STATE_CONFLICT` if they seem to be several people's; the store's.
pub async fn check_one_person(
    store: &Store,
    tenant: TenantId,
    subject: PrincipalId,
    named: &str,
) -> Result<(), Error> {
    if named.trim().parse::<PrincipalId>().is_ok() {
        return Ok(());
    }
    let mut records = Records::new();
    for session in sessions_of(store, tenant, subject).await? {
        let mut after = None;
        loop {
            let read = store
                .run_borrowing(move |tx| Box::pin(read_records(tx, tenant, session, subject, after.clone())))
                .await;
            let (found, next) = read?;
            for (owners, part) in found {
                let record = records.entry(owners).or_default();
                record.has_address |= part.has_address;
                record.has_own_address |= part.has_own_address;
                record.is_readable |= part.is_readable;
                record.names.extend(part.names);
                record.whole_names.extend(part.whole_names);
                record.birth_years.extend(part.birth_years);
                record.numbers.extend(part.numbers);
                record.doubtful_years.extend(part.doubtful_years);
            }
            after = next;
            if after.is_none() {
                break;
            }
        }
    }
    if !are_several_people(&records) {
        return Ok(());
    }
    let message = "this identifier is in records with different names or e-mail addresses, so several people seem to share it";
    let other = if named.contains('@') { "phone number" } else { "e-mail address" };
    Err(Error::new(ErrorCode::StateConflict, message).remedy(format!(
        "name the person by an identifier that is theirs alone, such as their own {other}; if these are spellings of one name, or to \
         cover all of these records, whoever they are about, give the subject id {subject}"
    )))
}

/// Reads one page of a session's tokens, and returns where the next begins.
async fn read_records(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
    subject: PrincipalId,
    after: Option<Vec<u8>>,
) -> Result<(Records, Option<Vec<u8>>), Error> {
    let page = tokens::page(tx, tenant, session, after).await?;
    let mut records = Records::new();
    for (key, row) in &page.rows {
        let owners = row.owners()?;
        if !owners.contains(&subject) {
            continue;
        }
        let value = row.value.open::<String>(tx, tenant, &encode(key)).await?;
        let record = records.entry(owners).or_default();
        record.has_address |= row.data_type == "EMAIL_ADDRESS";
        record.has_own_address |= row.data_type == "EMAIL_ADDRESS" && row.certain > 0;
        record.is_readable |= value.is_some();
        // Her invoices may name her firm as the customer.
        if is_name(&row.data_type) && value.as_deref().is_some_and(names_firm) {
            continue;
        }
        if is_name(&row.data_type) {
            record.names.extend(value.as_deref().map(str::to_lowercase));
        }
        if row.data_type == "DATE_OF_BIRTH" {
            let years = if row.certain > 0 { &mut record.birth_years } else { &mut record.doubtful_years };
            years.extend(value.as_deref().and_then(year_of));
        } else if row.certain > 0 && is_one_each(&row.data_type) {
            record
                .numbers
                .extend(value.as_deref().map(|number| (row.data_type.clone(), letters(number).collect())));
        }
        if let Some(sealed) = &row.whole_name {
            let name = sealed.open::<String>(tx, tenant, &encode(key)).await?;
            record.whole_names.extend(name);
        }
    }
    Ok((records, page.next))
}

/// Relatives may share a surname and an e-mail address, and then only their years of birth or national numbers tell them apart.
fn have_other_names_and_details(records: &Records) -> bool {
    let years: BTreeSet<&String> = records.values().flat_map(|record| &record.birth_years).collect();
    let numbers = BTreeSet::from_iter(records.values().flat_map(|record| &record.numbers));
    let types = BTreeSet::from_iter(numbers.iter().map(|(data_type, _)| data_type));
    let names: BTreeSet<&String> = records.values().flat_map(|record| &record.whole_names).collect();
    (years.len() > 1 || numbers.len() > types.len()) && are_names_of_several(names, false)
}

fn are_several_people(records: &Records) -> bool {
    if have_other_names_and_details(records) {
        return true;
    }
    let mut people = Vec::new();
    for (owners, record) in records.iter().take(MAX_COMPARED) {
        if are_names_of_several(&record.whole_names, record.has_address) {
            return true;
        }
        let names = record.names.iter().map(String::as_str);
        // Records that have no other identifier have the same owners, so only their names tell them apart.
        let parts = names.clone().filter(|name| !name.contains(' ')).count();
        if owners.len() == 1
            && !record.has_address
            && (parts > NAME_PARTS || has_different_names(names.clone()))
        {
            return true;
        }
        people.push(Person {
            identifiers: owners,
            address: if record.has_address { owners.first().copied() } else { None },
            has_own_address: record.has_own_address,
            name: NameWords::of(names),
            has_own_name: !record.whole_names.is_empty(),
            birth_year: record.only_birth_year(),
            is_readable: record.is_readable,
        });
    }
    people.iter().any(|person| person.is_readable && people.iter().any(|other| person.differs_from(other)))
}
