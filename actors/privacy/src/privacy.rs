//! The node's handle: scans documents, and returns the values behind tokens.

use std::{borrow::Cow, collections::HashMap, sync::Arc};

use aesp_detect::{DataType, Finding, Hints};
use aesp_metrics::Register;
use aesp_proto::{Clock, Error, ErrorCode};
use aesp_storage::Store;
use bytes::Bytes;
use futures::future::try_join_all;
use prometheus::{IntCounterVec, Registry};
use quick_cache::sync::Cache;
use serde_json::Value;

use crate::{
    CallData, NameModel, Restored, Rules, Scope, pasted,
    rows::ROWS_AT_ONCE,
    tokens::{self, shared},
};

/// A longer document is scanned where no other call waits for it.
const SHORT_BYTES: usize = 16 << 10;
/// As many as one result can have, so that a file which was read can be written back.
const MAX_RESTORED: usize = 50_000;
/// Each token that records share takes a page of rows.
const SHARED_AT_ONCE: usize = 20;
const WRITTEN_ROWS: usize = 200_000;

/// What [`Privacy`] works with.
pub struct Wiring {
    /// The store.
    pub store: Store,
    /// The wall clock.
    pub clock: Arc<dyn Clock>,
    /// Finds names in free text, if the operator runs a model.
    pub names: Option<NameModel>,
}

/// Scans calls and keeps their tokens. Cheap to clone.
#[derive(Clone)]
pub struct Privacy(pub(crate) Arc<Inner>);

pub(crate) struct Inner {
    pub(crate) store: Store,
    pub(crate) clock: Arc<dyn Clock>,
    names: Option<NameModel>,
    findings: IntCounterVec,
    /// The digests of rows that this node has written today, so that a call which brings nothing new writes nothing.
    pub(crate) written: Cache<[u8; 32], ()>,
}

impl Privacy {
    /// Creates the handle and registers its metric.
    ///
    /// # Errors
    /// If that is registered already.
    pub fn new(Wiring { store, clock, names }: Wiring, registry: &Registry) -> prometheus::Result<Self> {
        let findings = registry.counter_vec(
            "aesp_privacy_findings_total",
            "Personal data and credentials found in calls.",
            &["label", "direction", "action"],
        )?;
        Ok(Self(Arc::new(Inner { store, clock, names, findings, written: Cache::new(WRITTEN_ROWS) })))
    }

    /// Begins a call's data.
    ///
    /// # Errors
    /// The store's.
    pub async fn begin(&self, scope: Scope, rules: &Rules) -> Result<CallData, Error> {
        let store = &self.0.store;
        let tenant = scope.tenant;
        // Only keys that never change are used.
        let keys = match store.last_tenant_keys(tenant) {
            Some(keys) => keys,
            None => store.run(move |tx| Box::pin(tx.tenant_keys(tenant))).await?,
        };
        Ok(CallData::new(scope, keys, Arc::clone(rules.detector())))
    }

    /// Returns the names that the model finds in these documents, if the rules want that for the tool.
    ///
    /// # Errors
    /// `CONFIGURATION_ERROR` without a model, or the model's.
    pub async fn names(
        &self,
        rules: &Rules,
        tool: &str,
        documents: &[&[u8]],
    ) -> Result<Vec<(Arc<DataType>, String)>, Error> {
        if !rules.finds_names(tool) {
            return Ok(Vec::new());
        }
        let Some(person) = rules.detector().data_type("PERSON") else {
            return Ok(Vec::new());
        };
        let model = self.0.names.as_ref().ok_or_else(|| {
            Error::new(
                ErrorCode::ConfigurationError,
                "the tool's calls are to be scanned for names, and this node has no model",
            )
            .remedy("ask the operator to set privacy.names_endpoint, or take the tool out of name_tools")
        })?;
        let text = aesp_detect::texts(documents).map_err(|error| unscanned(&error))?.join("\n");
        Ok(model.names(&text).await?.into_iter().map(|name| (Arc::clone(person), name)).collect())
    }

    /// Scans a JSON document of the call, and leaves out what the rules allow.
    ///
    /// # Errors
    /// `POLICY_VIOLATION` if the scan can't be finished, or those of [`Privacy::names`].
    pub async fn scan(
        &self,
        rules: &Rules,
        data: &mut CallData,
        json: &Bytes,
        schema: Option<&Value>,
    ) -> Result<Vec<Finding>, Error> {
        let mut known = self.names(rules, &data.scope.tool, &[json]).await?;
        known.extend_from_slice(&data.known);
        known.extend(data.parts.iter().map(|(part, data_type)| (Arc::clone(data_type), part.clone())));
        let detector = data.look_up.detector(&data.detector);
        let found = if json.len() <= SHORT_BYTES {
            detector.scan(json, &Hints { schema, known: &known })
        } else {
            let json = json.clone();
            let schema = schema.cloned();
            let scan = move || detector.scan(&json, &Hints { schema: schema.as_ref(), known: &known });
            tokio::task::spawn_blocking(scan).await.map_err(Error::internal)?
        };
        let mut findings = found.map_err(|error| unscanned(&error))?;
        data.drop_allowed(rules, json, &mut findings);
        Ok(findings)
    }

    /// Returns the spelling under which the subject with this identifier is kept.
    ///
    /// # Errors
    /// `INVALID_REQUEST` for a very long identifier; the store's.
    pub async fn subject_spelling<'a>(
        &self,
        scope: &Scope,
        identifier: &'a str,
    ) -> Result<Cow<'a, str>, Error> {
        pasted::kept_spelling(&self.0.store, scope.tenant, identifier, self.0.clock.now()).await
    }

    /// Returns the values behind these tokens.
    ///
    /// # Errors
    /// `INVALID_REQUEST` for one that is not of this session, or was erased; the store's.
    pub async fn restore(&self, scope: &Scope, wanted: &[&str]) -> Result<HashMap<String, Restored>, Error> {
        if wanted.len() > MAX_RESTORED {
            return Err(Error::invalid(format!(
                "the arguments have more than {MAX_RESTORED} different tokens, which is too many for one call: edit a file in parts"
            ))
            .remedy("send only the part that changes, as an edit does, or split the call"));
        }
        let restored = self.restore_known(scope, wanted).await?;
        if let Some(token) = wanted.iter().find(|token| !restored.contains_key(**token)) {
            return Err(Error::invalid(format!(
                "the token {token} is not of this session, or its value was erased"
            ))
            .remedy("read the data again in this session, and pass the token exactly as it came")
            .detail("token", token));
        }
        Ok(restored)
    }

    /// Returns the values and owners of those tokens that the session has.
    async fn restore_known(
        &self,
        scope: &Scope,
        wanted: &[&str],
    ) -> Result<HashMap<String, Restored>, Error> {
        let tenant = scope.tenant;
        let session = scope.session;
        let mut restored = HashMap::new();
        let by_token = |one: Restored| (one.token.clone(), one);
        for some in wanted.chunks(ROWS_AT_ONCE) {
            let found = self.0.store.run_borrowing(|tx| {
                Box::pin(try_join_all(some.iter().map(|token| tokens::restore(tx, tenant, session, token))))
            });
            restored.extend(found.await?.into_iter().flatten().map(by_token));
        }
        let certain = &shared::certain_subjects(&restored);
        let ambiguous = Vec::from_iter(restored.values().filter(|one| one.is_shared).cloned());
        for some in ambiguous.chunks(SHARED_AT_ONCE) {
            let found = self.0.store.run_borrowing(|tx| {
                let reading = some.iter().map(|one| shared::with_owners(tx, tenant, session, one, certain));
                Box::pin(try_join_all(reading))
            });
            restored.extend(found.await?.into_iter().map(by_token));
        }
        Ok(restored)
    }

    /// Notes whom these tokens concern, which the tool gets as they are. Unknown ones concern nobody.
    ///
    /// # Errors
    /// The store's.
    pub async fn note_tokens(&self, data: &mut CallData, passed: &[&str]) -> Result<(), Error> {
        let passed = &passed[..passed.len().min(MAX_RESTORED)];
        for restored in self.restore_known(&data.scope, passed).await?.values() {
            data.note_token(restored);
        }
        Ok(())
    }

    /// Counts the findings of a call that has ended. A tenant's own labels count as `other`.
    pub fn count(&self, data: &CallData, enforced: bool) {
        for (direction, action, tally) in data.report.recorded() {
            let known = ["secret", "pci", "phi", "pii", "binary"];
            let label = known.into_iter().find(|known| tally.data.labels.iter().any(|label| label == known));
            let labels =
                [label.unwrap_or("other"), direction.as_str(), if enforced { action } else { "record" }];
            self.0.findings.with_label_values(&labels).inc_by(tally.count);
        }
    }
}

/// Returns the refusal of a document whose scan could not be finished.
#[must_use]
pub fn unscanned(error: &aesp_detect::Error) -> Error {
    Error::new(
        ErrorCode::PolicyViolation,
        format!("the data could not be scanned for personal data: {error}"),
    )
    .remedy("send, or ask the tool for, less data at a time")
}

impl std::fmt::Debug for Privacy {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Privacy")
    }
}
