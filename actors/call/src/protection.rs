//! The personal data of a call that is scanned: masks its arguments, its result and its errors. [`events`] builds its audit events.

mod events;
mod unreversed;

use std::{
    collections::{BTreeSet, HashMap},
    sync::Arc,
};

use aesp_catalog::{Contract, Role};
use aesp_policy::Found;
use aesp_privacy::{
    Action, CallData, Captured, DataType, Direction, Finding, HiddenValues, Hints, Plan, Restored, Rules,
    TOKEN, flattened, partial, redacted, token_in, with_covered,
};
use aesp_proto::{
    Error, PrincipalId,
    v1::{FunctionResult, ResultStatus},
};
use bytes::Bytes;
use serde_json::{Value, json};

pub(crate) use self::events::remove_content;
use crate::{
    Calls,
    disclosure::Disclosure,
    request::{CallRequest, digest},
};

/// The tool's own state between a question and its answer. The Host has sealed it, so it must come back unchanged.
const STATE: &str = "/requestState";
const MAX_SUBJECTS: usize = 100;

/// A part of a call that goes to its tool.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Part {
    Arguments,
    Answers,
    Meta,
}

/// What a scanned call carries through its stages.
#[derive(Debug)]
pub(crate) struct Protection {
    pub(crate) data: CallData,
    pub(crate) rules: Arc<Rules>,
    /// Whether values are masked, or only recorded.
    pub(crate) enforced: bool,
    /// Whether the stage of the arguments has come to its end.
    pub(crate) is_complete: bool,
    pub(crate) released: Arc<Released>,
    /// What the audit log may capture.
    pub(crate) captured: Redacted,
    /// Whether it does capture content.
    pub(crate) captures_content: bool,
    /// Whether the arguments are known to concern no subject. The call's own events then keep them.
    has_anonymous_arguments: bool,
    /// Whom the captured arguments are erased with, if they concern somebody and name nobody.
    arguments_capture: Option<Captured>,
    /// What approvers see: the arguments with their tokens, and a part of the value behind each.
    pub(crate) for_approval: Option<(Bytes, HashMap<String, String>)>,
    /// Where tokens were reversed, the call's digest as it was sent. One of the real arguments would outlive an erasure, and can be guessed.
    pub(crate) digest: Option<[u8; 32]>,
    /// The types of the tokens that the tool gets in place of their values.
    pub(crate) unreversed: BTreeSet<String>,
    /// More fields for its events.
    pub(crate) notes: Vec<(String, String)>,
    /// What its session has hidden. A stream's scanner keeps the first that it gets, so the call does too.
    hidden: Option<Arc<HiddenValues>>,
    /// For a completion, a schema of its result in which the values have their argument's name for a key.
    completion_schema: Option<Arc<Value>>,
}

/// A call's payloads without the values that were found in them, as far as they were scanned.
#[derive(Debug, Default)]
pub(crate) struct Redacted {
    pub(crate) arguments: Vec<u8>,
    pub(crate) result: Vec<u8>,
    pub(crate) stream: Vec<u8>,
}

/// What the arguments give to the tool. It is decided again when permissions change.
#[derive(Debug, Default)]
pub(crate) struct Released {
    pub(crate) found: Found,
    /// Whom the contract's pointers name.
    pub(crate) subjects: Vec<PrincipalId>,
    /// The types in the arguments, each with what was done to it.
    pub(crate) written: Vec<(Arc<DataType>, Action)>,
    /// The types of the values that were put back for tokens.
    pub(crate) restored: Vec<Arc<DataType>>,
}

impl Protection {
    pub(crate) async fn begin(who: Disclosure<'_>) -> Result<Box<Self>, Error> {
        let rules = who.rules()?;
        let data = who.calls.privacy().begin(who.scope(), &rules).await?;
        Ok(Box::new(Self::of(data, rules, who.view.masks())))
    }

    pub(crate) fn of(data: CallData, rules: Arc<Rules>, enforced: bool) -> Self {
        Self {
            data,
            rules,
            enforced,
            is_complete: false,
            released: Arc::default(),
            captured: Redacted::default(),
            captures_content: false,
            has_anonymous_arguments: false,
            arguments_capture: None,
            for_approval: None,
            digest: None,
            unreversed: BTreeSet::new(),
            notes: Vec::new(),
            hidden: None,
            completion_schema: None,
        }
    }

    /// Has the next scans find what the session's earlier results had masked.
    pub(crate) async fn recall(&mut self, calls: &Calls) -> Result<(), Error> {
        let current = calls.sessions().hidden(self.data.scope.tenant, self.data.scope.session);
        let values = Arc::clone(self.hidden.get_or_insert_with(|| Arc::clone(&current.values)));
        let is_only_writer = current.is_only_writer && Arc::ptr_eq(&values, &current.values);
        Box::pin(calls.privacy().recall(&mut self.data, &values, is_only_writer)).await
    }

    /// Masks the arguments, the answers to the tool's questions, and `_meta`. With `restores`, puts back the values that the tool is entitled to.
    pub(crate) async fn arguments(
        &mut self,
        who: Disclosure<'_>,
        request: &mut CallRequest,
        restores: bool,
    ) -> Result<(), Error> {
        let mut released = Released::default();
        let sent = request.arguments.clone();
        let sent_inputs = request.inputs.clone();
        // Only an MCP server gets it.
        if who.contract.is_none_or(|compiled| compiled.imported().is_none()) {
            request.meta = Bytes::new();
        }
        for (document, part) in [
            (&mut request.arguments, Part::Arguments),
            (&mut request.inputs, Part::Answers),
            (&mut request.meta, Part::Meta),
        ] {
            // A reversed token changes the call's digest, which `_meta` must not.
            let restores = restores && part != Part::Meta;
            *document = self.outgoing(who, document, part, restores, &mut released).await?;
        }
        if let Some(compiled) = who.contract {
            if compiled.role() == Role::Completion {
                let asked: Value = serde_json::from_slice(&sent).unwrap_or_default();
                let schema = json!({ "properties": { "values": { "format": asked["argument"] } } });
                self.completion_schema = Some(Arc::new(schema));
            }
            let named = subjects_in(compiled.contract(), &request.arguments)?;
            self.name_subjects(who, named).await?;
            self.digest = (!self.data.known.is_empty()).then(|| {
                digest(
                    compiled.contract(),
                    &serde_json::from_slice(&sent).unwrap_or_default(),
                    &sent,
                    &sent_inputs,
                )
            });
        }
        released.found = who.found(&self.data.report, Some(Direction::Arguments));
        released.subjects.clone_from(&self.data.named);
        self.released = Arc::new(released);
        self.has_anonymous_arguments = !self.data.concerns_subjects();
        self.is_complete = true;
        Ok(())
    }

    /// Returns a part of the call as the tool is to get it.
    async fn outgoing(
        &mut self,
        who: Disclosure<'_>,
        sent: &Bytes,
        part: Part,
        restores: bool,
        released: &mut Released,
    ) -> Result<Bytes, Error> {
        let parameters = who.contract.map(|compiled| compiled.contract().parameters());
        let schema = if part == Part::Arguments { parameters } else { None };
        let Some(mut findings) = self.scan(who, sent, schema).await? else { return Ok(sent.clone()) };
        if schema.is_some() {
            self.captured.arguments = redacted(sent, &findings);
        } else if part == Part::Answers {
            findings.retain(|finding| finding.pointer != STATE);
        }
        let restore = if restores && self.enforced {
            self.restored(who, &findings, released).await?
        } else {
            HashMap::new()
        };
        if schema.is_some() {
            self.data.note_look_up(sent, &findings, &restore);
            self.note_unreversed(who, &unreversed_tokens(&findings, &restore)).await?;
        }
        let mut actions =
            who.actions(with_covered(&findings).map(|finding| &finding.data_type), Direction::Arguments)?;
        for (name, action) in &mut actions {
            let Some(data) = self.rules.detector().data_type(name) else { continue };
            // A tool that would get the value for the token gets it at once.
            if *action == Action::Tokenize && self.enforced && restores && who.restores(data).unwrap_or(false)
            {
                *action = Action::Record;
                released.restored.push(Arc::clone(data));
            } else {
                released
                    .written
                    .push((Arc::clone(data), if self.enforced { *action } else { Action::Record }));
            }
        }
        let plan = Plan {
            direction: Direction::Arguments,
            actions: &actions,
            enforce: self.enforced,
            schema,
            restore: &restore,
        };
        let outgoing =
            if findings.is_empty() { sent.clone() } else { self.data.mask(sent, &findings, plan)?.into() };
        who.check_placeholders(&self.data, sent, &outgoing).await?;
        if schema.is_some() && !restore.is_empty() {
            let shown =
                restore.iter().map(|(token, one)| (token.clone(), partial(&one.data_type, &one.value)));
            self.for_approval = Some((sent.clone(), shown.collect()));
        }
        Ok(outgoing)
    }

    /// Notes the tokens in the arguments that the tool gets as they are.
    async fn note_unreversed(&mut self, who: Disclosure<'_>, tokens: &[&str]) -> Result<(), Error> {
        if self.enforced && !self.rules.takes_placeholders(who.tool) {
            let types = tokens.iter().filter_map(|token| self.data.type_of_token(token));
            self.unreversed = types.map(|data| data.name.clone()).collect();
        }
        if self.captures_content {
            // Captured arguments are about the people behind their tokens too.
            who.calls.privacy().note_tokens(&mut self.data, tokens).await?;
        }
        Ok(())
    }

    /// Returns the values behind those tokens whose types the tool is entitled to.
    async fn restored(
        &self,
        who: Disclosure<'_>,
        findings: &[Finding],
        released: &mut Released,
    ) -> Result<HashMap<String, Restored>, Error> {
        let mut entitled = HashMap::new();
        let mut wanted = BTreeSet::new();
        for finding in findings.iter().filter(|finding| finding.data_type.name == TOKEN) {
            let Some(data) = self.data.type_of_token(&finding.value) else { continue };
            if !entitled.contains_key(&data.name) {
                let restores = who.restores(&data)?;
                entitled.insert(data.name.clone(), restores);
                released.restored.extend(restores.then(|| Arc::clone(&data)));
            }
            wanted.extend(entitled[&data.name].then_some(finding.value.as_str()));
        }
        who.calls.privacy().restore(&self.data.scope, &Vec::from_iter(wanted)).await
    }

    /// Notes the subjects whom the arguments name. A token that the tool gets as it is names the subject of its value.
    async fn name_subjects(&mut self, who: Disclosure<'_>, named: Vec<String>) -> Result<(), Error> {
        let mut stored = Vec::new();
        for identifier in named {
            let Some(token) = token_in(&identifier) else {
                let spelling = who.calls.privacy().subject_spelling(&self.data.scope, &identifier).await?;
                self.data.name_subject(&spelling, Action::Record)?;
                continue;
            };
            match self.data.unsaved_value(&token) {
                Some(value) => self.data.name_subject(&value, Action::Tokenize)?,
                None => stored.push(token),
            }
        }
        let wanted: Vec<&str> = stored.iter().map(String::as_str).collect();
        let restored = who.calls.privacy().restore(&self.data.scope, &wanted).await?;
        for one in stored.iter().filter_map(|token| restored.get(token)) {
            self.data.name_subject(&one.value, Action::Tokenize)?;
        }
        Ok(())
    }

    /// Returns a result, a question or an error as the caller may see it.
    pub(crate) async fn result(
        &mut self,
        who: Disclosure<'_>,
        result: &FunctionResult,
    ) -> Result<FunctionResult, Error> {
        if self.enforced {
            self.recall(who.calls).await?;
        }
        let asks = result.status() == ResultStatus::InputRequired;
        let schema = if asks { None } else { who.contract.map(|compiled| compiled.contract().result()) };
        let mut masked = result.clone();
        self.data.hide_parts_in_error(&result.content_json, result.error.is_some());
        let restored = self.data.known.len();
        let completion_schema = self.completion_schema.clone();
        let hints = completion_schema.as_deref().or(schema);
        if let Some(mut findings) = self.scan(who, &result.content_json, hints).await? {
            self.captured.result = redacted(&result.content_json, &findings);
            findings.retain(|finding| !asks || finding.pointer != STATE);
            masked.content_json = self.mask(who, &result.content_json, &findings, schema)?.into();
            if result.error.is_some() {
                // The message often repeats the content without the keys that gave its values away.
                let values =
                    flattened(findings).into_iter().filter(|finding| finding.data_type.name != TOKEN);
                self.data.known.extend(values.map(|finding| (finding.data_type, finding.value)));
            }
        }
        for text in masked.error.iter_mut().flat_map(|error| [&mut error.message, &mut error.r#type]) {
            let json = Bytes::from(Value::from(text.as_str()).to_string());
            if let Some(findings) = self.scan(who, &json, None).await? {
                *text = serde_json::from_slice(&self.mask(who, &json, &findings, None)?)
                    .map_err(Error::internal)?;
            }
        }
        self.data.known.truncate(restored);
        unreversed::explain(&mut masked, who.tool, &self.unreversed);
        Ok(masked)
    }

    /// Masks a scanned document on its way to the caller.
    pub(crate) fn mask(
        &mut self,
        who: Disclosure<'_>,
        json: &[u8],
        findings: &[Finding],
        schema: Option<&Value>,
    ) -> Result<Vec<u8>, Error> {
        let actions =
            who.actions(with_covered(findings).map(|finding| &finding.data_type), Direction::Results)?;
        let plan = Plan {
            direction: Direction::Results,
            actions: &actions,
            enforce: self.enforced,
            schema,
            restore: &HashMap::new(),
        };
        self.data.mask(json, findings, plan)
    }

    async fn scan(
        &mut self,
        who: Disclosure<'_>,
        json: &Bytes,
        schema: Option<&Value>,
    ) -> Result<Option<Vec<Finding>>, Error> {
        if json.is_empty() {
            return Ok(None);
        }
        match who.calls.privacy().scan(&self.rules, &mut self.data, json, schema).await {
            Ok(findings) => Ok(Some(findings)),
            Err(error) => self.tolerate(who, error).map(|()| None),
        }
    }

    /// Lets a call go on without its scan if nothing depends on that but the record.
    pub(crate) fn tolerate(&mut self, who: Disclosure<'_>, error: Error) -> Result<(), Error> {
        if self.enforced || who.view.policy.reads_labels() {
            return Err(error);
        }
        self.notes.retain(|(name, _)| name != "unscanned");
        self.notes.push(("unscanned".into(), error.message().to_owned()));
        Ok(())
    }

    /// Takes the values out of an error that quotes a contract's schema, which the list of tools shows masked.
    pub(crate) fn redact_error(&self, error: Error) -> Error {
        if !self.enforced {
            return error;
        }
        let mut details = error.to_details();
        for text in std::iter::once(&mut details.message).chain(details.details.values_mut()) {
            *text = self.without_values(text);
        }
        Error::from_details(details)
    }

    /// Returns whether a text from the arguments can't identify anybody: the call names no subject, and the text has no value to find.
    pub(crate) fn is_anonymous(&self, text: &str) -> bool {
        self.data.named.is_empty() && self.without_values(text) == text
    }

    fn without_values(&self, text: &str) -> String {
        let found = self.rules.detector().scan_text(text, &Hints { schema: None, known: &self.data.known });
        found
            .map(|found| String::from_utf8_lossy(&redacted(text.as_bytes(), &found)).into_owned())
            .unwrap_or_default()
    }
}

/// Returns the texts by which the arguments name data subjects.
fn subjects_in(contract: &Contract, arguments: &[u8]) -> Result<Vec<String>, Error> {
    let mut subjects = Vec::new();
    if contract.subject_pointers().next().is_none() {
        return Ok(subjects);
    }
    // Validation refuses what is no JSON.
    let arguments: Value = serde_json::from_slice(arguments).unwrap_or_default();
    for pointer in contract.subject_pointers() {
        let unfit = || {
            Error::invalid(format!(
                "the argument {pointer} names data subjects: a text, an integer, or a list of at most {MAX_SUBJECTS}"
            ))
        };
        let named = match arguments.pointer(pointer) {
            None | Some(Value::Null) => &[],
            Some(Value::Array(all)) if all.len() <= MAX_SUBJECTS => all.as_slice(),
            Some(one) => std::slice::from_ref(one),
        };
        for subject in named {
            match subject {
                Value::String(identifier) => subjects.push(identifier.clone()),
                Value::Number(number) if !number.is_f64() => subjects.push(number.to_string()),
                _ => return Err(unfit()),
            }
        }
    }
    Ok(subjects)
}

fn unreversed_tokens<'a>(findings: &'a [Finding], reversed: &HashMap<String, Restored>) -> Vec<&'a str> {
    let tokens = findings.iter().filter(|finding| finding.data_type.name == TOKEN);
    let mut tokens: Vec<&str> = tokens.map(|finding| finding.value.as_str()).collect();
    tokens.retain(|token| !reversed.contains_key(*token));
    tokens
}
