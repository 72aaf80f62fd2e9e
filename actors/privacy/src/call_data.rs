//! The personal data of one call: masks its documents, and collects what has to be stored and recorded. Pure.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap, HashSet},
    fmt,
    sync::Arc,
};

use aesp_detect::{DataType, Detector, Finding, Place, TOKEN};
use aesp_proto::{Error, ErrorCode, PrincipalId, SessionId, TenantId};
use aesp_storage::TenantKeys;
use data_encoding::HEXLOWER;
use serde_json::Value;

use crate::{
    Action, Direction, Report, Restored,
    mask::{dictated, escaped, partial, splice},
    report::DETOKENIZE,
    schema::declared_names,
    subject::{Owners, normalised},
    tokens::{self, TokenId, short_digest, token_id},
};

/// How many different values one document may have tokenised.
const MAX_TOKENS: usize = 50_000;
/// A longer value is redacted instead: its row would not fit one value of the store.
const MAX_TOKEN_VALUE_BYTES: usize = 8_192;
/// How much the values behind tokens may add to a document: as much as arguments may have.
const MAX_RESTORED_BYTES: usize = 1 << 20;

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

/// What the Host knows of the personal data in one call.
#[derive(Clone)]
pub struct CallData {
    /// Whose call it is.
    pub scope: Scope,
    /// What was found and done.
    pub report: Report,
    /// The pseudonyms of the subjects whom the arguments name, as the contract says.
    pub named: Vec<PrincipalId>,
    /// Values that are findings wherever they come back: those that were put into the arguments.
    pub known: Vec<(Arc<DataType>, String)>,
    pub(crate) keys: Arc<TenantKeys>,
    /// What scans its documents.
    pub detector: Arc<Detector>,
    /// The owners of all values.
    pub(crate) subjects: BTreeSet<PrincipalId>,
    /// Tokens whose values aren't stored yet, by id and owners: their types and values.
    pub(crate) unsaved: BTreeMap<(TokenId, Vec<PrincipalId>), (String, String)>,
    /// The tokens that were reversed, by their values.
    restored: HashMap<String, String>,
}

impl CallData {
    pub(crate) fn new(scope: Scope, keys: Arc<TenantKeys>, detector: Arc<Detector>) -> Self {
        Self {
            scope,
            report: Report::default(),
            named: Vec::new(),
            known: Vec::new(),
            keys,
            detector,
            subjects: BTreeSet::new(),
            unsaved: BTreeMap::new(),
            restored: HashMap::new(),
        }
    }

    /// Notes a data subject whom the arguments name.
    ///
    /// # Errors
    /// `INVALID_REQUEST` if that is no identifier.
    pub fn name_subject(&mut self, identifier: &str) -> Result<(), Error> {
        let subject = crate::pseudonym(&self.keys, identifier)?;
        if !self.named.contains(&subject) {
            self.named.push(subject);
        }
        Ok(())
    }

    /// Notes a value that the tool got for a token. Wherever it comes back, it becomes that token again.
    pub fn was_restored(&mut self, data_type: &str, value: &str) {
        let Some(data) = self.detector.data_type(data_type) else { return };
        if !self.restored.contains_key(value) {
            let token = tokens::text(data_type, token_id(&self.keys, self.scope.session, data_type, value));
            self.known.push((Arc::clone(data), value.to_owned()));
            self.restored.insert(value.to_owned(), token);
        }
    }

    /// As [`CallData::was_restored`]. The call's outcome is then erased with the value's owners.
    pub fn has_given(&mut self, restored: &Restored) {
        self.was_restored(&restored.data_type, &restored.value);
        self.subjects.extend(&restored.owners);
    }

    /// Returns the tokens that were reversed.
    #[must_use]
    pub fn restored_tokens(&self) -> Vec<String> {
        self.restored.values().cloned().collect()
    }

    /// Returns the type of the value behind a token, if the text is a token of a known type.
    #[must_use]
    pub fn type_of_token(&self, token: &str) -> Option<Arc<DataType>> {
        self.detector.data_type(tokens::parse(token)?.0).cloned()
    }

    /// Tells whether tokens were made whose values aren't stored yet.
    #[must_use]
    pub fn has_unsaved_tokens(&self) -> bool {
        !self.unsaved.is_empty()
    }

    /// Returns a document masked by the plan, and notes its findings.
    ///
    /// # Errors
    /// `POLICY_VIOLATION` if the plan refuses a type that is there, or past the limit of tokens.
    pub fn mask(&mut self, raw: &[u8], findings: &[Finding], plan: Plan<'_>) -> Result<Vec<u8>, Error> {
        let keys = Arc::clone(&self.keys);
        let owners = Owners::new(&keys, findings);
        let has_names = findings.iter().any(|finding| finding.place == Place::Name);
        let structure = if has_names { declared_names(plan.schema) } else { HashSet::new() };
        let (mut refused, mut restored_bytes) = (BTreeSet::new(), 0);
        let masked = splice(raw, findings, |finding| {
            let data = &finding.data_type;
            if data.name == TOKEN {
                // Not in a name: a schema violation would quote it to the caller.
                let restored = plan.restore.get(&finding.value).filter(|_| finding.place != Place::Name)?;
                restored_bytes += restored.value.len();
                return (restored_bytes <= MAX_RESTORED_BYTES).then(|| self.restore(finding, restored))?;
            }
            if is_structure(finding, &structure) {
                return None;
            }
            let mut action = plan.actions.get(&data.name).copied().unwrap_or(Action::Refuse);
            if plan.direction == Direction::Results && self.restored.contains_key(&finding.value) {
                action = action.max(Action::Tokenize);
            }
            let owners = owners.of(finding);
            if finding.place != Place::Continuation {
                self.report.add(plan.direction, data, action.as_str(), &finding.pointer);
                self.subjects.extend(&owners);
            }
            if action == Action::Refuse {
                refused.insert(data.name.clone());
            }
            (plan.enforce && !action.passes()).then(|| self.replacement(finding, action, owners))
        });
        if restored_bytes > MAX_RESTORED_BYTES {
            return Err(Error::invalid(
                "the values behind the tokens are longer than the 1 MiB that arguments may have",
            ));
        }
        if plan.enforce && !refused.is_empty() {
            self.unsaved.clear();
            return Err(refusal(
                plan.direction,
                &format!("data of the type {}", Vec::from_iter(refused).join(", ")),
            )
            .remedy(
                "leave such data out, or ask an administrator of the tenant for the permission data.disclose",
            ));
        }
        if self.unsaved.len() > MAX_TOKENS {
            self.unsaved.clear();
            return Err(refusal(plan.direction, &format!("more than {MAX_TOKENS} values to tokenise"))
                .remedy("ask the tool for fewer records at a time"));
        }
        Ok(masked)
    }

    fn restore(&mut self, finding: &Finding, restored: &Restored) -> Option<String> {
        let data = self.detector.data_type(&restored.data_type)?;
        self.report.add(Direction::Arguments, data, DETOKENIZE, &finding.pointer);
        self.has_given(restored);
        Some(escaped(&restored.value, finding.depth))
    }

    fn replacement(&mut self, finding: &Finding, action: Action, mut owners: Vec<PrincipalId>) -> String {
        let (name, value) = (finding.data_type.name.as_str(), finding.value.as_str());
        if let Some(text) = dictated(finding) {
            return text.to_owned();
        }
        if action == Action::Tokenize && value.len() <= MAX_TOKEN_VALUE_BYTES {
            // A value that comes back has its rows, with the owners of the record that it was first seen in.
            if let Some(token) = self.restored.get(value) {
                return token.clone();
            }
            let id = token_id(&self.keys, self.scope.session, name, value);
            owners.extend(self.named.first().filter(|only| self.named.len() == 1 && !owners.contains(only)));
            self.unsaved.insert((id, owners), (name.to_owned(), value.to_owned()));
            return tokens::text(name, id);
        }
        let hashed = |value: &str| {
            let hash = short_digest(&self.keys, &[b"hash", name.as_bytes(), value.as_bytes()]);
            format!("[{name}:{}]", HEXLOWER.encode(&hash))
        };
        match (finding.place, action) {
            // Two members must not get the same name.
            (Place::Name, _) => hashed(value),
            (_, Action::Hash) => hashed(&normalised(value)),
            (_, Action::Partial) => partial(name, value),
            _ => format!("[{name}]"),
        }
    }
}

/// Tells whether a finding is a declared member's name, or the type of one of MCP's content blocks, that only happens to equal a value.
fn is_structure(finding: &Finding, names: &HashSet<String>) -> bool {
    let last = finding.pointer.rsplit('/').next().unwrap_or_default();
    match finding.place {
        Place::Name => finding.depth == 1 && names.contains(&last.replace("~1", "/").replace("~0", "~")),
        _ => last == "type" && ["text", "image", "audio", "resource"].contains(&finding.value.as_str()),
    }
}

fn refusal(direction: Direction, what: &str) -> Error {
    let message = match direction {
        Direction::Arguments => format!("the arguments have {what}, which this tool may not get"),
        Direction::Results => format!("the tool ran, but its answer is withheld: it has {what}"),
    };
    Error::new(ErrorCode::PolicyViolation, message)
}

/// Without the values.
impl fmt::Debug for CallData {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CallData").field("scope", &self.scope).finish_non_exhaustive()
    }
}
