//! Masks one document by a plan, and notes what becomes of each finding.

use std::{
    collections::{BTreeSet, HashSet},
    mem::take,
};

use aesp_audit::fields::VALUE_BYTES;
use aesp_detect::{Finding, Place, Slots, TOKEN, as_scanned, escaped, splice};
use aesp_proto::{Error, ErrorCode};

use super::{
    CallData, MAX_TOKEN_VALUE_BYTES, Plan,
    allowed::with_allowed,
    layers::{Layers, action_of},
    restoring::Restoring,
};
use crate::{
    Action, Direction, LookUp,
    hidden::{Hidden, MAX_HIDDEN},
    mask::{bytes_behind, dictated},
    owners::{Owners, Ownership, covers_crowd},
    recipients::Received,
    schema::declared_names,
    spelling::quote_for_number,
};

/// How many different values one call, or one part of a stream, may have tokenised.
const MAX_TOKENS: usize = 50_000;

/// One document, while its findings are noted.
struct Document<'a> {
    plan: Plan<'a>,
    owners: Owners,
    /// The offset up to which the audit log captures it.
    captured_end: usize,
    /// The names that its schema declares.
    structure: HashSet<String>,
    received: BTreeSet<Received>,
    refused: BTreeSet<String>,
}

impl CallData {
    /// Returns a document masked by the plan, and notes its findings.
    ///
    /// # Errors
    /// `POLICY_VIOLATION` if the plan refuses a type that is there, or past the limit of tokens or of hidden values.
    /// `INVALID_REQUEST` if the value behind a token can't be written in the token's place.
    pub fn mask(&mut self, raw: &[u8], findings: &[Finding], plan: Plan<'_>) -> Result<Vec<u8>, Error> {
        let allowed = take(&mut self.allowed);
        let all = with_allowed(findings, &allowed);
        let scanned = as_scanned(raw, &all);
        let has_names = findings.iter().any(|finding| finding.place == Place::Name);
        let mut document = Document {
            plan,
            owners: self.owners_of(scanned, &all, plan.direction),
            captured_end: bytes_behind(findings, VALUE_BYTES),
            structure: if has_names { declared_names(plan.schema) } else { HashSet::new() },
            received: BTreeSet::new(),
            refused: BTreeSet::new(),
        };
        let layers = Layers::of(findings, &|finding: &Finding| self.action_for(finding, plan));
        let slots = Slots::new(raw, &layers.whole);
        let mut restoring = Restoring::new(scanned, &slots, plan.restore);
        let widened = restoring.with_quotes(&layers.whole);
        let masked = splice(raw, &widened, |finding| {
            if finding.data_type.name == TOKEN {
                return restoring.replace(self, finding);
            }
            let action = action_of(finding, &|one: &Finding| self.action_for(one, plan));
            let owners = self.note(&mut document, finding, action)?;
            // No schema describes the JSON in a result's text, and a `0` that is written back would destroy the number.
            let is_result = plan.direction == Direction::Results;
            let quote = if is_result { quote_for_number(scanned, finding) } else { None };
            if quote.is_none()
                && let Some(text) = dictated(finding)
            {
                return Some(text.to_owned());
            }
            let fits_token = finding.value.len() <= MAX_TOKEN_VALUE_BYTES && !covers_crowd(finding);
            let text = if action == Action::Tokenize && fits_token {
                // A chunk of a stream has only a piece of the text.
                let slot = (!self.look_up.is_streamed).then(|| slots.of(finding));
                self.token(scanned, finding, slot, owners)
            } else {
                self.irreversible(finding, action, plan.direction)
            };
            let Some(quote) = quote else { return Some(text) };
            Some(escaped(&format!("{quote}{text}{quote}"), finding.depth))
        });
        restoring.finish()?;
        for (finding, action) in &layers.others {
            self.note(&mut document, finding, *action);
        }
        let shown = allowed.iter().flat_map(|identifier| document.owners.of(identifier).owners);
        document.received.extend(shown.map(|owner| (owner, plan.direction, Action::Record)));
        if plan.enforce
            && let Some(refusal) = self.why_refused(document.refused, plan.direction)
        {
            self.unsaved.clear();
            self.unsaved_placeholders.clear();
            if let Some(hidden) = &mut self.hidden {
                hidden.discard_unsaved();
            }
            return Err(refusal);
        }
        self.received.extend(document.received);
        self.unmasked.deliver(plan.direction);
        Ok(masked)
    }

    /// Notes what becomes of a finding. Returns whom it concerns, unless it stays as it is.
    fn note(&mut self, document: &mut Document<'_>, finding: &Finding, action: Action) -> Option<Ownership> {
        let plan = document.plan;
        let is_part = self.parts.contains_key(&finding.value);
        if is_structure(finding, &document.structure) || (is_part && finding.place == Place::Name) {
            return None;
        }
        let owners = self.ownership(&document.owners, finding);
        if finding.place != Place::Continuation {
            self.report.add(plan.direction, &finding.data_type, action.as_str(), finding);
            self.note_owners(finding, &owners, document.captured_end);
            let form = if plan.enforce { action } else { Action::Record };
            document.received.extend(owners.linked().map(|subject| (subject, plan.direction, form)));
        }
        if action == Action::Refuse {
            document.refused.insert(finding.data_type.name.clone());
        }
        if !plan.enforce || action.passes() {
            self.unmasked.note(plan.direction, finding);
            return None;
        }
        // A value has one type in the session's memory, which must be one that is masked.
        if plan.direction == Direction::Results && !is_part && !self.action_for(finding, plan).passes() {
            self.remember(finding, &owners);
        }
        Some(owners)
    }

    /// Returns whom a finding concerns. It is also erased with whatever it covers.
    fn ownership(&self, owners: &Owners, finding: &Finding) -> Ownership {
        let mut ownership = self.with_earlier_owners(finding, owners.of(finding));
        if owners.is_guess(finding, &ownership) {
            let earlier = self.with_earlier_owners(finding, Ownership::default());
            earlier.owners.into_iter().for_each(|owner| ownership.add_owner(owner));
        }
        for inner in &finding.covered {
            ownership.erase_with(&self.ownership(owners, inner));
        }
        owners.or_named_earlier(finding, owners.or_looked_up(ownership))
    }

    fn owners_of(&self, scanned: &[u8], findings: &[Finding], direction: Direction) -> Owners {
        let named = if let [only] = self.named[..] { Some(only) } else { None };
        let nobody = LookUp::default();
        let look_up = if direction == Direction::Results { &self.look_up } else { &nobody };
        let mut owners = Owners::new(&self.keys, scanned, findings, named, look_up);
        if let Some(hidden) = &self.hidden
            && hidden.has_owners()
        {
            owners.add_earlier(findings, hidden);
        }
        owners
    }

    /// Returns why the document that was just masked may not be passed on.
    fn why_refused(&self, refused_types: BTreeSet<String>, direction: Direction) -> Option<Error> {
        if !refused_types.is_empty() {
            let what = format!("data of the type {}", Vec::from_iter(refused_types).join(", "));
            let remedy =
                "leave such data out, or ask an administrator of the tenant for the permission data.disclose";
            return Some(refusal(direction, &what).remedy(remedy));
        }
        // One value has a row for each of its spellings and owners.
        let values = self.unsaved.values().map(|token| token.value.as_str());
        if self.unsaved.len() > MAX_TOKENS && values.collect::<HashSet<_>>().len() > MAX_TOKENS {
            let what = format!("more than {MAX_TOKENS} different values to tokenise");
            return Some(refusal(direction, &what).remedy("ask the tool for fewer records at a time"));
        }
        if self.hidden.as_ref().is_some_and(Hidden::is_over_limit) {
            let what = format!("new values to mask, and a session keeps at most {MAX_HIDDEN} hidden");
            let remedy = "go on in a new session; for an MCP client without sessions, end the account's default session";
            return Some(refusal(direction, &what).remedy(remedy));
        }
        None
    }

    /// Returns what the plan does with a finding. A value that the tool got for a token stays hidden, whatever the plan says.
    fn action_for(&self, finding: &Finding, plan: Plan<'_>) -> Action {
        let action = plan.actions.get(&finding.data_type.name).copied().unwrap_or(Action::Refuse);
        match plan.direction {
            Direction::Results if self.restored.contains_key(&finding.value) => action.max(Action::Tokenize),
            Direction::Results if self.parts.contains_key(&finding.value) => action.max(Action::Redact),
            Direction::Results | Direction::Arguments => action,
        }
    }
}

/// Returns whether a finding is a declared member's name, or the type of one of MCP's content blocks, that only happens to equal a value.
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
