//! Outcomes of calls that are scanned. They are stored unmasked and sealed under erasable keys, and masked again for each reader.

use std::{
    collections::{BTreeSet, HashMap},
    sync::Arc,
};

use aesp_audit::Event;
use aesp_privacy::{Action, DataRows, Direction, LookUp, Plan, Scope, Unsealed, redacted, with_covered};
use aesp_proto::{Error, SessionId, TenantId, actions, v1::FunctionResult};
use aesp_session::{OutcomeRow, OutcomeState, Payload, outcome_place};
use bytes::Bytes;
use prost::Message;
use serde_json::{Value, json};

use crate::{
    Calls, View,
    admitted::session_invalid,
    captured,
    disclosure::Disclosure,
    protection::{Protection, remove_content},
};

/// What is sealed.
#[derive(Clone, PartialEq, Message)]
struct Kept {
    /// An encoded `FunctionResult`.
    #[prost(bytes = "bytes", tag = "1")]
    result: Bytes,
    /// [`Known::values`].
    #[prost(map = "string, string", tag = "2")]
    values: HashMap<String, String>,
    /// [`Known::look_up`] as JSON; empty for nobody.
    #[prost(bytes = "vec", tag = "3")]
    look_up: Vec<u8>,
    /// [`Known::unreversed`].
    #[prost(string, repeated, tag = "4")]
    unreversed: Vec<String>,
}

/// What masking a call's result needs to know of its arguments.
#[derive(Clone, Default)]
pub(crate) struct Known {
    /// The types of the values that were put into them, by value. The result may repeat them where no pattern finds them.
    values: HashMap<String, String>,
    /// Whom they identify.
    pub(crate) look_up: LookUp,
    /// The types of the tokens that the tool got as they were.
    unreversed: BTreeSet<String>,
}

impl Known {
    /// Adds the values of a later call, which answered this one's question.
    pub(crate) fn extend(&mut self, later: Self) {
        self.values.extend(later.values);
    }
}

impl Kept {
    fn new(result: Bytes, known: Known) -> Self {
        let look_up = if known.look_up == LookUp::default() {
            Vec::new()
        } else {
            serde_json::to_vec(&known.look_up).expect("a look-up is plain data")
        };
        Self { result, values: known.values, look_up, unreversed: Vec::from_iter(known.unreversed) }
    }

    fn into_parts(self) -> Result<(Bytes, Known), Error> {
        let look_up = if self.look_up.is_empty() {
            LookUp::default()
        } else {
            serde_json::from_slice(&self.look_up).map_err(Error::internal)?
        };
        let unreversed = self.unreversed.into_iter().collect();
        Ok((self.result, Known { values: self.values, look_up, unreversed }))
    }
}

/// A result as its outcome row keeps it, and the rows that must be stored with it.
pub(crate) struct SealedResult {
    pub(crate) payload: Payload,
    pub(crate) rows: DataRows,
}

impl Protection {
    pub(crate) fn known(&self) -> Known {
        let values = self.data.known.iter().map(|(data, value)| (value.clone(), data.name.clone())).collect();
        Known { values, look_up: self.data.look_up.clone(), unreversed: self.unreversed.clone() }
    }
}

impl Calls {
    /// Seals a call's result for its outcome row.
    pub(crate) async fn sealed(
        &self,
        protection: &mut Protection,
        event: &Event,
        invocation: &str,
        result: &FunctionResult,
    ) -> Result<SealedResult, Error> {
        let plain = Payload::of(result.encode_to_vec().into());
        let kept = plain.kept().map(|result| Kept::new(result.clone(), protection.known()).encode_to_vec());
        let place = outcome_place(protection.data.scope.session, invocation);
        let outcome = kept.as_deref().map(|plaintext| Unsealed { place: &place, plaintext });
        let prepared =
            self.privacy().prepare(&mut protection.data, event, protection.enforced, outcome).await?;
        let payload = match prepared.sealed {
            Some(sealed) => Payload::Sealed(sealed.into()),
            None => plain.kept().map_or(plain.clone(), |result| Payload::digest_of(result)),
        };
        Ok(SealedResult { payload, rows: prepared.rows })
    }

    /// Unseals the row's result. One that was erased stays sealed, also if a legal hold keeps it.
    pub(crate) async fn unseal(
        &self,
        tenant: TenantId,
        session: SessionId,
        row: &mut OutcomeRow,
    ) -> Result<Known, Error> {
        if row.is_kept_for_hold {
            return Ok(Known::default());
        }
        self.unseal_for_export(tenant, session, row).await
    }

    /// Unseals the row's result, unless one of its keys was destroyed.
    pub(crate) async fn unseal_for_export(
        &self,
        tenant: TenantId,
        session: SessionId,
        row: &mut OutcomeRow,
    ) -> Result<Known, Error> {
        let (OutcomeState::Recorded(outcome) | OutcomeState::Resolved(outcome)) = &mut row.state else {
            return Ok(Known::default());
        };
        let Payload::Sealed(sealed) = &outcome.payload else { return Ok(Known::default()) };
        let place = outcome_place(session, &row.invocation);
        let opened =
            self.store().run_borrowing(|tx| Box::pin(aesp_privacy::open(tx, tenant, &place, sealed)));
        let Some(opened) = opened.await? else { return Ok(Known::default()) };
        let (result, known) = Kept::decode(Bytes::from(opened)).map_err(Error::internal)?.into_parts()?;
        outcome.payload = Payload::Kept(result);
        Ok(known)
    }

    /// Masks a recorded result for a reader, and notes the findings in the event of that read.
    pub(crate) async fn masked_again(
        &self,
        who: Disclosure<'_>,
        named: &[aesp_proto::PrincipalId],
        known: Known,
        result: &FunctionResult,
        event: &mut Event,
    ) -> Result<FunctionResult, Error> {
        let mut protection = Protection::begin(who).await?;
        protection.data.named = named.to_vec();
        for (value, name) in &known.values {
            protection.data.was_restored(name, value);
        }
        protection.data.look_up = known.look_up;
        protection.unreversed = known.unreversed;
        let masked = protection.result(who, result).await;
        protection.annotate(event);
        let masked = masked?;
        self.privacy().keep(&mut protection.data, event, protection.enforced).await?;
        Ok(masked)
    }

    /// Completes the event of a result that came apart from its call, from a Runtime or an agent. Returns the result as its row keeps it.
    pub(crate) async fn reported(
        &self,
        view: &View,
        session: SessionId,
        row: &OutcomeRow,
        result: &FunctionResult,
        event: &mut Event,
    ) -> Result<Payload, Error> {
        let contract = view.catalog.find(&row.tool, Some(&row.version));
        let capture = self.capture_of_report(view, session, row).await?;
        if !view.scans(contract.map(Arc::as_ref)) {
            let content = event.details.result.clone().unwrap_or_default();
            captured::reported(event, view, row, capture, &content);
            return Ok(Payload::of(result.encode_to_vec().into()));
        }
        let tenant = view.tenant.id();
        let rules = view.tenant.config().privacy().rules()?;
        let info = self.sessions().find(tenant, session).await?.ok_or_else(session_invalid)?;
        let scope = Scope {
            tenant,
            session,
            account: info.on_behalf_of.unwrap_or(info.principal),
            tool: row.tool.clone(),
        };
        let mut protection = Protection::of(self.privacy().begin(scope, &rules).await?, rules, false);
        protection.data.named.clone_from(&row.subjects);
        if view.masks() {
            // The owners of a hidden value in it must be able to have it erased.
            protection.recall(self).await?;
        }
        let schema = contract.map(|compiled| compiled.contract().result());
        let noted = self.note_reported(&mut protection, row, result, schema).await;
        captured::reported(event, view, row, capture, &protection.captured.result);
        if noted.is_err() {
            remove_content(event);
        }
        match noted {
            Err(error) if error.is_retryable() => return Err(error),
            // A subject was erased meanwhile, or they are unknown, so that none of them could have it erased.
            Err(_) => return Ok(Payload::digest_of(&result.encode_to_vec())),
            Ok(()) => {}
        }
        protection.data.was_not_passed_on();
        // An agent has seen the whole result of a tool that it ran itself.
        if event.action != actions::TOOL_LOG_RESULT.as_str() {
            protection.data.was_not_shown();
        }
        let content = protection.annotate(event);
        let entropy = &self.access().entropy;
        let captured = contract
            .and_then(|compiled| protection.content_event(event, content, compiled.contract(), entropy));
        let sealed = self.sealed(&mut protection, event, &row.invocation, result).await?;
        self.privacy().store(&sealed.rows).await?;
        self.recorder().append(Vec::from_iter(captured)).await?;
        Ok(sealed.payload)
    }

    /// Finds whom a reported result concerns.
    async fn note_reported(
        &self,
        protection: &mut Protection,
        row: &OutcomeRow,
        result: &FunctionResult,
        schema: Option<&Value>,
    ) -> Result<(), Error> {
        let tokens = Vec::from_iter(row.tokens.iter().map(String::as_str));
        for restored in self.privacy().restore(&protection.data.scope, &tokens).await?.values() {
            protection.data.has_given(restored);
        }
        let error =
            result.error.as_ref().map(|error| Bytes::from(json!([error.message, error.r#type]).to_string()));
        // The content comes last: it is what may be captured.
        for (json, schema) in [(&error.unwrap_or_default(), None), (&result.content_json, schema)] {
            let findings = self.privacy().scan(&protection.rules, &mut protection.data, json, schema).await?;
            let actions = with_covered(&findings)
                .map(|finding| (finding.data_type.name.clone(), Action::Record))
                .collect();
            let plan = Plan {
                direction: Direction::Results,
                actions: &actions,
                enforce: false,
                schema,
                restore: &HashMap::new(),
            };
            protection.data.mask(json, &findings, plan)?;
            protection.captured.result = redacted(json, &findings);
        }
        Ok(())
    }
}
