//! The personal data of one call: masks its documents, and collects what has to be stored and recorded. Pure.

mod allowed;
mod error_parts;
mod layers;
mod masking;
mod restoring;

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    fmt,
    sync::Arc,
};

use aesp_detect::{DataType, Detector, Finding, Place, Slot};
use aesp_proto::{Error, PrincipalId, SessionId, TenantId};
use aesp_storage::TenantKeys;
use data_encoding::HEXLOWER;
use serde_json::Value;

use crate::{
    Action, Direction, LookUp, Report, Restored, Rules,
    hidden::Hidden,
    mask::partial,
    owners::Ownership,
    placeholder::form_of_partial,
    recipients::Received,
    spelling::Spelling,
    subject::normalised,
    tokens::{self, TokenId, short_digest, spelled_token_id, token_id},
    unmasked::Unmasked,
};

/// A longer value is redacted instead: its row would not fit one value of the store.
const MAX_TOKEN_VALUE_BYTES: usize = 8_192;

/// Whose call it is.
#[derive(Clone, Debug)]
pub struct Scope {
    /// The tenant.
    pub tenant: TenantId,
    /// The session, in which alone its tokens are valid.
    pub session: SessionId,
    /// The caller, or the user for whom it acts.
    pub account: PrincipalId,
    /// The contract's name.
    pub tool: String,
}

/// What to do with one document.
#[derive(Clone, Copy)]
pub struct Plan<'a> {
    /// Where it goes.
    pub direction: Direction,
    /// By the name of the type. One that isn't there is refused.
    pub actions: &'a BTreeMap<String, Action>,
    /// Whether they are carried out, or only recorded.
    pub enforce: bool,
    /// The schema that it satisfies.
    pub schema: Option<&'a Value>,
    /// The values to put back, by token. Other tokens pass as they are.
    pub restore: &'a HashMap<String, Restored>,
}

/// Tokens whose values aren't stored yet, by id and owners.
pub(crate) type UnsavedTokens = BTreeMap<(TokenId, Vec<PrincipalId>), UnsavedToken>;

#[derive(Clone)]
pub(crate) struct UnsavedToken {
    pub(crate) data_type: String,
    pub(crate) value: String,
    pub(crate) spelling: Option<Spelling>,
    /// How many of the last subjects in its key only erase it.
    pub(crate) erasers: usize,
    /// How many of the first ones are certain.
    pub(crate) certain: usize,
    pub(crate) is_unassigned: bool,
    pub(crate) whole_name: Option<String>,
}

/// A token whose value the tool got.
#[derive(Clone)]
struct Reversed {
    token: String,
    owners: Vec<PrincipalId>,
}

/// What the Host knows of the personal data in one call.
#[derive(Clone)]
pub struct CallData {
    /// Whose call it is.
    pub scope: Scope,
    /// What was found and done.
    pub report: Report,
    /// The pseudonyms of the subjects whom the arguments name, as the contract says.
    pub named: Vec<PrincipalId>,
    /// Whom the arguments identify, unless they name subjects.
    pub look_up: LookUp,
    /// Values that are findings wherever they come back: those that were put into the arguments.
    pub known: Vec<(Arc<DataType>, String)>,
    pub(crate) keys: Arc<TenantKeys>,
    /// Separates the hashes of a preview from those of calls.
    pub(crate) hash_domain: &'static str,
    /// What scans its documents.
    pub detector: Arc<Detector>,
    /// The owners of all values.
    pub(crate) subjects: BTreeSet<PrincipalId>,
    /// Those of them whose records begin in the part of a document that the audit log captures.
    pub(crate) early_subjects: BTreeSet<PrincipalId>,
    /// The most owners that one value has. If these are all the subjects, the call is about one person.
    pub(crate) most_owners: usize,
    /// Whose data were passed on, until that is stored.
    pub(crate) received: BTreeSet<Received>,
    /// The members of the group that captured content is sealed for, each with the group, until they are stored.
    pub(crate) unsaved_members: Vec<(PrincipalId, PrincipalId)>,
    pub(crate) unsaved: UnsavedTokens,
    /// The forms of the placeholders in its results, until they are stored.
    pub(crate) unsaved_placeholders: BTreeSet<String>,
    /// What its session has hidden, once a result is to be masked.
    pub(crate) hidden: Option<Hidden>,
    /// The tokens that were reversed, by their values.
    restored: HashMap<String, Reversed>,
    /// The plain spellings of those values that the tool got with other characters.
    plain_spellings: HashMap<String, String>,
    /// The parts of those values, with their types, while an error is masked.
    pub(crate) parts: HashMap<String, Arc<DataType>>,
    unmasked: Unmasked,
    /// The identifiers that the allow-list took out of the document that is being masked.
    allowed: Vec<Finding>,
}

impl CallData {
    pub(crate) fn new(scope: Scope, keys: Arc<TenantKeys>, detector: Arc<Detector>) -> Self {
        Self {
            scope,
            report: Report::default(),
            named: Vec::new(),
            look_up: LookUp::default(),
            known: Vec::new(),
            keys,
            hash_domain: "hash",
            detector,
            subjects: BTreeSet::new(),
            early_subjects: BTreeSet::new(),
            most_owners: 0,
            received: BTreeSet::new(),
            unsaved_members: Vec::new(),
            unsaved: BTreeMap::new(),
            unsaved_placeholders: BTreeSet::new(),
            hidden: None,
            restored: HashMap::new(),
            plain_spellings: HashMap::new(),
            parts: HashMap::new(),
            unmasked: Unmasked::default(),
            allowed: Vec::new(),
        }
    }

    /// Notes a data subject whom the arguments name, in clear or by a token.
    ///
    /// # Errors
    /// `INVALID_REQUEST` if that is no identifier.
    pub fn name_subject(&mut self, identifier: &str, form: Action) -> Result<(), Error> {
        let identifier = self.plain_spellings.get(identifier).map_or(identifier, String::as_str);
        let subject = crate::pseudonym(&self.keys, identifier)?;
        if !self.named.contains(&subject) {
            self.named.push(subject);
        }
        let LookUp { aliases, joins_people, .. } = std::mem::take(&mut self.look_up);
        self.look_up = LookUp { aliases, joins_people, ..LookUp::default() };
        self.received.insert((subject, Direction::Arguments, form));
        Ok(())
    }

    /// Returns the value behind a token that this call has made, and that isn't stored yet.
    #[must_use]
    pub fn unsaved_value(&self, token: &str) -> Option<String> {
        let (_, id) = tokens::parse(token)?;
        self.unsaved.iter().find(|(key, _)| key.0 == id).map(|(_, unsaved)| unsaved.value.clone())
    }

    /// Notes that the data so far reached nobody, as those of a result that came after its call.
    pub fn was_not_passed_on(&mut self) {
        self.received.clear();
    }

    /// Notes that the results so far were only scanned, and that their caller has not seen them.
    pub fn was_not_shown(&mut self) {
        self.unmasked = Unmasked::default();
    }

    /// Returns the field of an audit event with the labels of what the caller got unmasked, if there is any.
    #[must_use]
    pub fn unmasked_field(&self) -> Option<(String, String)> {
        self.unmasked.field()
    }

    /// Notes a value that the tool got for a token. Wherever it comes back, it becomes that token again.
    pub fn was_restored(&mut self, data_type: &str, value: &str) {
        let token = tokens::text(data_type, token_id(&self.keys, self.scope.session, data_type, value));
        self.note_reversed(data_type, value, Reversed { token, owners: Vec::new() });
    }

    /// As [`CallData::was_restored`]. The call's outcome is then erased with the value's owners.
    pub fn has_given(&mut self, restored: &Restored) {
        let reversed = Reversed { token: restored.token.clone(), owners: restored.owners.clone() };
        self.note_reversed(&restored.data_type, &restored.value, reversed);
        if restored.exact_value() != restored.value {
            self.plain_spellings.insert(restored.exact_value().to_owned(), restored.value.clone());
        }
        self.note_token(restored);
        let received =
            restored.subjects.iter().map(|subject| (*subject, Direction::Arguments, Action::Record));
        self.received.extend(received);
    }

    /// Notes whom a token in the arguments concerns.
    pub(crate) fn note_token(&mut self, restored: &Restored) {
        self.subjects.extend(&restored.owners);
        self.early_subjects.extend(&restored.owners);
        self.most_owners = self.most_owners.max(restored.most_owners);
    }

    /// Notes whom a value concerns. The audit log captures its document up to the offset `captured_end`.
    fn note_owners(&mut self, finding: &Finding, owners: &Ownership, captured_end: usize) {
        let all = owners.all();
        let span = if finding.record_span.is_empty() { &finding.span } else { &finding.record_span };
        if span.start < captured_end {
            self.early_subjects.extend(&all);
        }
        self.subjects.extend(all);
        self.most_owners = self.most_owners.max(owners.owners.len());
    }

    fn note_reversed(&mut self, data_type: &str, value: &str, reversed: Reversed) {
        let Some(data) = self.detector.data_type(data_type) else { return };
        if !self.restored.contains_key(value) {
            self.known.push((Arc::clone(data), value.to_owned()));
            self.restored.insert(value.to_owned(), reversed);
        }
    }

    /// Returns the tokens that were reversed.
    #[must_use]
    pub fn restored_tokens(&self) -> Vec<String> {
        let tokens: BTreeSet<_> = self.restored.values().map(|reversed| reversed.token.clone()).collect();
        Vec::from_iter(tokens)
    }

    /// Returns the type of the value behind a token, if the text is a token of a known type.
    #[must_use]
    pub fn type_of_token(&self, token: &str) -> Option<Arc<DataType>> {
        self.detector.data_type(tokens::parse(token)?.0).cloned()
    }

    /// Returns whether tokens, placeholders or fingerprints were made that aren't stored yet.
    #[must_use]
    pub fn has_unsaved_rows(&self) -> bool {
        !self.unsaved.is_empty()
            || !self.unsaved_placeholders.is_empty()
            || self.hidden.as_ref().is_some_and(Hidden::has_unsaved)
    }

    /// Removes the findings that the rules' allow-list has for the tool. A value that the tool got for a token is never allowed. For plain
    /// text, `json` is empty.
    pub fn drop_allowed(&mut self, rules: &Rules, json: &[u8], findings: &mut Vec<Finding>) {
        let list = rules.allow_list(&self.scope.tool);
        let is_protected = |value: &str| self.restored.contains_key(value) || self.parts.contains_key(value);
        let allowed = list.apply(json, findings, is_protected);
        self.unmasked.begin(&list, &allowed);
        self.allowed = allowed::identifiers(allowed, findings);
    }

    fn token(&mut self, raw: &[u8], finding: &Finding, slot: Option<Slot>, mut owners: Ownership) -> String {
        let value = finding.value.as_str();
        let reversed = self.restored.get(value);
        // A value that comes back keeps its type, and the owners of the record that it was first seen in.
        let first_type = reversed.and_then(|reversed| Some(tokens::parse(&reversed.token)?.0));
        let data_type = first_type.unwrap_or(&finding.data_type.name).to_owned();
        let spelling =
            Spelling::of(raw, finding, slot).filter(|spelling| spelling.text.len() <= MAX_TOKEN_VALUE_BYTES);
        let plain = token_id(&self.keys, self.scope.session, &data_type, value);
        let id = spelling.as_ref().map_or(plain, |spelling| spelled_token_id(&self.keys, plain, spelling));
        let token = tokens::text(&data_type, id);
        if let Some(reversed) = reversed {
            if reversed.token == token {
                return token;
            }
            for owner in reversed.owners.iter().filter(|owner| **owner != self.scope.account) {
                owners.add_eraser(*owner);
            }
        }
        let erasers = owners.erasers.len();
        let unsaved = UnsavedToken {
            data_type,
            value: value.to_owned(),
            spelling,
            erasers,
            certain: owners.certain,
            is_unassigned: owners.is_unassigned,
            whole_name: owners.whole_name.take(),
        };
        self.unsaved.insert((id, owners.all()), unsaved);
        token
    }

    /// Returns a hash, a partial mask or a redaction, and notes the form of what the caller may send back.
    fn irreversible(&mut self, finding: &Finding, action: Action, direction: Direction) -> String {
        let name = finding.data_type.name.as_str();
        let value = finding.value.as_str();
        let hashed = |value: &str| {
            let parts = [self.hash_domain, name, value].map(str::as_bytes);
            let hash = short_digest(&self.keys, &parts);
            format!("[{name}:{}]", HEXLOWER.encode(&hash))
        };
        let mask = match (finding.place, action) {
            // Two members must not get the same name.
            (Place::Name, _) => return hashed(value),
            (_, Action::Hash) => return hashed(&normalised(value)),
            (_, Action::Partial) => partial(name, value),
            _ => format!("[{name}]"),
        };
        if direction == Direction::Results {
            let form = if action == Action::Partial { form_of_partial(&mask) } else { mask.clone() };
            self.unsaved_placeholders.insert(form);
        }
        mask
    }
}

/// Without the values.
impl fmt::Debug for CallData {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CallData").field("scope", &self.scope).finish_non_exhaustive()
    }
}
