//! Counts the tokens that may be a subject's, although nothing links them to her. Pure.
//!
//! The bounds of a record are a guess. A wrong one leaves her name without an owner, or her phone number in a record of its own. So in a
//! session that had her, a value counts unless it is linked to her or to somebody who is known to be another person.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use aesp_detect::Detector;
use aesp_proto::{PrincipalId, SessionId, v1::SubjectOmission};
use aesp_storage::TenantKeys;
use aesp_values::mailbox::is_role_address;

use super::copies::{Reason, Reversible, Values, identifier_of, unspelled};
use crate::{
    owners::Link,
    tokens::{self, OpenToken},
};

/// When a token goes that no erasure takes.
pub(crate) const EXPIRY: &str = "24 hours after their session ends, unless a legal hold keeps them";
/// How the entry of an export's `left_out` begins.
pub(crate) const OMITTED: &str =
    "values that may be the subject's, but that the Host couldn't link to a person";
/// How the entries begin that name the subject's other identifiers.
pub(crate) const UNDER_OTHER_IDENTIFIERS: &str =
    "what is recorded only under the subject's other identifiers";
/// How many of their tokens an export names.
const MAX_NAMED_TOKENS: usize = 16;

/// The values in a subject's sessions that are linked neither to her nor to another person.
#[derive(Debug)]
pub struct Unlinked {
    /// How many there are of each type.
    pub values: Vec<Reversible>,
    /// The sessions that have any.
    pub sessions: Vec<SessionId>,
    /// The tenant's types of the subject's other identifiers. What is linked only to those isn't counted, and a client can't tell that they identify.
    tenant_types: BTreeSet<String>,
    /// A token for each identifier that stands in a record with her name or date of birth, but that her export lacks.
    further_identifiers: Vec<String>,
}

impl Unlinked {
    /// Returns the entries for an export's `left_out`.
    #[must_use]
    pub fn omissions(&self) -> Vec<SubjectOmission> {
        [self.counted(), self.under_tenants_types(), self.under_further_identifiers()]
            .into_iter()
            .flatten()
            .collect()
    }

    fn under_further_identifiers(&self) -> Option<SubjectOmission> {
        let tokens = &self.further_identifiers;
        let named = tokens[..tokens.len().min(MAX_NAMED_TOKENS)].join(", ");
        let more = match tokens.len().saturating_sub(MAX_NAMED_TOKENS) {
            0 => String::new(),
            count => format!(" and {count} more"),
        };
        (!tokens.is_empty()).then(|| SubjectOmission {
            what: format!("{UNDER_OTHER_IDENTIFIERS}, whose tokens are {named}{more}"),
            why: "they stand beside values of the subject, but may be a shop's or a relative's; a token names its identifier in an export, an erasure or a hold".into(),
        })
    }

    fn under_tenants_types(&self) -> Option<SubjectOmission> {
        let types = Vec::from_iter(self.tenant_types.iter().map(String::as_str));
        (!types.is_empty()).then(|| SubjectOmission {
            what: format!("{UNDER_OTHER_IDENTIFIERS}: {}", types.join(", ")),
            why: "a record or call that had only one of them is recorded under that one; export each that is this person's".into(),
        })
    }

    fn counted(&self) -> Option<SubjectOmission> {
        if self.values.is_empty() {
            return None;
        }
        let counts =
            Vec::from_iter(self.values.iter().map(|one| format!("{} {}", one.values, one.data_type)));
        let what = format!("{OMITTED}: {}", counts.join(", "));
        let why = format!(
            "they came in a session that had the subject or another identifier of the subject's records, and may as well be other people's; ask the tools for the subject's records. Their tokens expire {EXPIRY}"
        );
        Some(SubjectOmission { what, why })
    }
}

/// A row that isn't linked to the subject.
struct Candidate {
    data_type: String,
    /// Without its differences of spelling.
    value: String,
    /// Whom it is erased with.
    subjects: Vec<PrincipalId>,
    /// Whether its record can only be about one person.
    is_certain: bool,
}

/// A value that may be the subject's by one record, and another person's by another.
pub(super) struct Disputed {
    pub(super) data_type: String,
    /// Without its differences of spelling.
    pub(super) value: String,
}

/// Finds the unlinked values of one session after another.
pub(super) struct Survey<'a> {
    keys: &'a TenantKeys,
    subject: PrincipalId,
    values: &'a Values,
    identifiers: BTreeSet<PrincipalId>,
    /// Of the current session.
    candidates: Vec<Candidate>,
    /// The current session's other identifiers of the type of the subject's.
    other_people: HashSet<PrincipalId>,
    found: BTreeMap<String, BTreeSet<String>>,
    sessions: Vec<SessionId>,
    tenant_types: BTreeSet<String>,
    /// The subject's other identifiers, with a token of each unless her export has it.
    others: BTreeMap<PrincipalId, Option<String>>,
}

impl<'a> Survey<'a> {
    pub(super) fn new(keys: &'a TenantKeys, subject: PrincipalId, values: &'a Values) -> Self {
        Self {
            keys,
            subject,
            values,
            identifiers: values.identifiers(),
            candidates: Vec::new(),
            other_people: HashSet::new(),
            found: BTreeMap::new(),
            sessions: Vec::new(),
            tenant_types: BTreeSet::new(),
            others: BTreeMap::new(),
        }
    }

    pub(super) fn add(&mut self, token: &OpenToken) {
        // The `support@` below a letter shows no person.
        if token.ownership.certain == 0 && token.data_type == "EMAIL_ADDRESS" && is_role_address(&token.value)
        {
            return;
        }
        let identifier = identifier_of(self.keys, token);
        if self.values.subject_type.as_deref().unwrap_or("EMAIL_ADDRESS") == token.data_type {
            self.other_people.extend(identifier.filter(|one| !self.identifiers.contains(one)));
        }
        if let Some(other) = identifier.filter(|one| *one != self.subject && self.identifiers.contains(one)) {
            self.add_other_identifier(other, token);
        }
        let value = unspelled(&token.value);
        let owners = &token.ownership.owners;
        let is_in_her_records = !owners.is_empty() && owners.iter().all(|one| self.identifiers.contains(one));
        let is_copy = self.values.has(identifier, &value) || self.values.are_joined_in(token);
        if token.sealers.contains(&self.subject) || is_in_her_records || is_copy {
            return;
        }
        // Most secrets without an owner are those of a configuration file.
        let is_secret =
            || Detector::builtin().data_type(&token.data_type).is_some_and(|data| data.is_secret());
        if owners.is_empty() && is_secret() {
            return;
        }
        let data_type = token.data_type.clone();
        let subjects = token.ownership.all();
        let is_certain = token.ownership.certain > 0;
        self.candidates.push(Candidate { data_type, value, subjects, is_certain });
    }

    fn add_other_identifier(&mut self, identifier: PrincipalId, token: &OpenToken) {
        if Detector::builtin().data_type(&token.data_type).is_none() {
            self.tenant_types.insert(token.data_type.clone());
        }
        let is_exported = token.ownership.link_to(self.subject) != Link::None
            || self.values.has(Some(identifier), &token.value);
        if is_exported {
            self.others.insert(identifier, None);
        } else {
            let (_, id, _) = token.key;
            self.others.entry(identifier).or_insert_with(|| Some(tokens::text(&token.data_type, id)));
        }
    }

    /// Counts the session whose tokens were added. Returns the values that it leaves out, although they may be the subject's too.
    pub(super) fn end_session(&mut self, session: SessionId) -> Vec<Disputed> {
        let candidates = std::mem::take(&mut self.candidates);
        let (linked, mut unlinked): (Vec<_>, Vec<_>) =
            candidates.into_iter().partition(|candidate| self.is_anothers(candidate));
        let others_values: HashSet<&str> = linked.iter().map(|candidate| candidate.value.as_str()).collect();
        unlinked.retain(|candidate| !others_values.contains(candidate.value.as_str()));
        if !unlinked.is_empty() {
            self.sessions.push(session);
        }
        for candidate in unlinked {
            self.found.entry(candidate.data_type).or_default().insert(candidate.value);
        }
        self.other_people.clear();
        self.disputed(&linked)
    }

    /// Returns those of other people's values that are doubtfully the subject's, unless a record shows whose they are.
    fn disputed(&self, others: &[Candidate]) -> Vec<Disputed> {
        let settled: HashSet<&str> =
            others.iter().filter(|one| one.is_certain).map(|one| one.value.as_str()).collect();
        others
            .iter()
            .filter(|one| self.values.doubtful.contains(&one.value) && !settled.contains(one.value.as_str()))
            .map(|one| Disputed { data_type: one.data_type.clone(), value: one.value.clone() })
            .collect()
    }

    pub(super) fn finish(self) -> Unlinked {
        let mut values = Vec::new();
        for (data_type, found) in self.found {
            values.push(Reversible { data_type, reason: Reason::Unlinked, values: found.len() });
        }
        let mut further_identifiers = Vec::from_iter(self.others.into_values().flatten());
        further_identifiers.sort();
        Unlinked { values, sessions: self.sessions, tenant_types: self.tenant_types, further_identifiers }
    }

    /// A second address shows a second person, but a phone number beside no address may be hers. If the subject's identifier has no
    /// token, its type is unknown, and only an address does.
    fn is_anothers(&self, candidate: &Candidate) -> bool {
        candidate.subjects.iter().any(|one| self.other_people.contains(one))
    }
}
