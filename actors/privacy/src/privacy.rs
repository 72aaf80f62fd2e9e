//! The node's handle: scans documents, and stores what a call's data leave behind.

use std::{
    collections::{BTreeSet, HashMap},
    sync::Arc,
};

use aesp_audit::{Event, period_in};
use aesp_detect::{DataType, Finding, Hints};
use aesp_proto::{Clock, Error, ErrorCode, PrincipalId};
use aesp_storage::{AuditKey, Store, Transaction, encode};
use bytes::Bytes;
use futures::future::try_join_all;
use prometheus::{IntCounterVec, Opts, Registry};
use quick_cache::sync::Cache;
use serde_json::Value;
use sha2::{Digest, Sha256};

use crate::{
    CallData, NameModel, Restored, Rules, Scope,
    inventory::{self, DAY_MS},
    sealed::{KEYS_AT_ONCE, Sealed, seal},
    subject::{SessionSubject, SubjectSession},
    tokens::{self, TokenRow, short_digest},
};

/// A longer document is scanned where no other call waits for it.
const SHORT_BYTES: usize = 16 << 10;
/// An outcome that concerns more subjects isn't kept for repeats: each would need a key.
const MAX_OUTCOME_SUBJECTS: usize = 10_000;
/// A call's intent lists them, and has to fit one value of the store.
const MAX_RESTORED: usize = 1_000;
const ROWS_AT_ONCE: usize = 500;
/// A token's row can have 66 kB if its value is longer than `SHORT_VALUE_BYTES`.
const LONG_ROWS_AT_ONCE: usize = 100;
const SHORT_VALUE_BYTES: usize = 1_024;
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
    /// The digests of rows that this node has written today, so that a call which brings nothing new commits nothing.
    written: Cache<[u8; 32], ()>,
}

/// A row that a call leaves behind.
enum Left {
    Subject(PrincipalId),
    Token(<TokenRow as aesp_storage::Row>::Key, TokenRow),
    Flow(inventory::Flow),
}

impl Privacy {
    /// Creates the handle and registers its metric.
    ///
    /// # Errors
    /// If that is registered already.
    pub fn new(Wiring { store, clock, names }: Wiring, registry: &Registry) -> prometheus::Result<Self> {
        let about = Opts::new("aesp_privacy_findings_total", "Personal data and credentials found in calls.");
        let findings = IntCounterVec::new(about, &["label", "direction", "action"])?;
        registry.register(Box::new(findings.clone()))?;
        Ok(Self(Arc::new(Inner { store, clock, names, findings, written: Cache::new(WRITTEN_ROWS) })))
    }

    /// Begins a call's data.
    ///
    /// # Errors
    /// The store's.
    pub async fn begin(&self, scope: Scope, rules: &Rules) -> Result<CallData, Error> {
        let (store, tenant) = (&self.0.store, scope.tenant);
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
        let Some(person) = rules.detector().data_type("PERSON").filter(|_| rules.finds_names(tool)) else {
            return Ok(Vec::new());
        };
        let model = self.0.names.as_ref().ok_or_else(|| {
            Error::new(
                ErrorCode::ConfigurationError,
                "the tool's calls are to be scanned for names, and this node has no model",
            )
            .remedy("ask the operator to set privacy.names_endpoint, or take the tool out of name_tools")
        })?;
        // The chunks of a stream continue each other; the strings of a document don't.
        let texts = documents.iter().map(|json| aesp_detect::texts(json).map(|texts| texts.join("\n")));
        let text = texts.collect::<Result<String, _>>().map_err(|error| unscanned(&error))?;
        Ok(model.names(&text).await?.into_iter().map(|name| (Arc::clone(person), name)).collect())
    }

    /// Scans a JSON document of the call.
    ///
    /// # Errors
    /// `POLICY_VIOLATION` if the scan can't be finished, or those of [`Privacy::names`].
    pub async fn scan(
        &self,
        rules: &Rules,
        data: &CallData,
        json: &Bytes,
        schema: Option<&Value>,
    ) -> Result<Vec<Finding>, Error> {
        let mut known = self.names(rules, &data.scope.tool, &[json]).await?;
        known.extend_from_slice(&data.known);
        let found = if json.len() <= SHORT_BYTES {
            data.detector.scan(json, &Hints { schema, known: &known })
        } else {
            let (detector, json, schema) = (Arc::clone(&data.detector), json.clone(), schema.cloned());
            let scan = move || detector.scan(&json, &Hints { schema: schema.as_ref(), known: &known });
            tokio::task::spawn_blocking(scan).await.map_err(Error::internal)?
        };
        found.map_err(|error| unscanned(&error))
    }

    /// Returns the values behind these tokens.
    ///
    /// # Errors
    /// `INVALID_REQUEST` for one that is not of this session, or was erased; the store's.
    pub async fn restore(&self, scope: &Scope, wanted: &[&str]) -> Result<HashMap<String, Restored>, Error> {
        if wanted.len() > MAX_RESTORED {
            return Err(Error::invalid(format!(
                "the arguments have more than {MAX_RESTORED} different tokens"
            )));
        }
        let (tenant, session, mut restored) = (scope.tenant, scope.session, HashMap::new());
        for some in wanted.chunks(ROWS_AT_ONCE) {
            let found = self.0.store.run_borrowing(|tx| {
                Box::pin(try_join_all(some.iter().map(|token| tokens::restore(tx, tenant, session, token))))
            });
            for (token, value) in some.iter().zip(found.await?) {
                let unknown = || {
                    Error::invalid(format!(
                        "the token {token} is not of this session, or its value was erased"
                    ))
                    .remedy("read the data again in this session, and pass the token exactly as it came")
                };
                restored.insert((*token).to_owned(), value.ok_or_else(unknown)?);
            }
        }
        Ok(restored)
    }

    /// Stores the call's new tokens, and notes its subjects and types. Returns `outcome`, a place and its bytes, sealed; nothing if it
    /// concerns too many subjects. All is kept no longer than `event`, which has the call's classification.
    ///
    /// # Errors
    /// The store's. Then the tokens must not be passed on.
    pub async fn keep(
        &self,
        data: &mut CallData,
        event: &Event,
        enforced: bool,
        outcome: Option<(&[u8], &[u8])>,
    ) -> Result<Option<Vec<u8>>, Error> {
        let outcome = outcome.filter(|_| data.subjects.len() <= MAX_OUTCOME_SUBJECTS);
        let (scope, unsaved) = (&data.scope, std::mem::take(&mut data.unsaved));
        let mut subjects: BTreeSet<_> = unsaved.keys().flat_map(|(_, owners)| owners).copied().collect();
        if outcome.is_some() {
            subjects.extend(data.subjects.iter().chain(&data.named));
        }
        subjects.remove(&scope.account);
        let keys = self.sealers(event, scope.account, &subjects).await?;
        let of = |owners: &[PrincipalId]| -> Vec<Arc<AuditKey>> {
            std::iter::once(&scope.account).chain(owners).map(|owner| Arc::clone(&keys[owner])).collect()
        };

        let (today, mut rows) = (self.0.clock.now().0 / DAY_MS, Vec::new());
        let name = |what: &[&[u8]]| -> Option<[u8; 32]> {
            let name = Sha256::digest(
                [scope.tenant.as_bytes().as_slice(), &today.to_be_bytes(), &what.join(&0)].concat(),
            );
            Some(name.into()).filter(|name| self.0.written.get(name).is_none())
        };
        // The account's row leads the purge to a session whose tokens have no subject. Subjects come first for the same reason.
        for subject in subjects.iter().chain((!unsaved.is_empty()).then_some(&scope.account)) {
            rows.extend(
                name(&[scope.session.as_bytes(), keys[subject].id()])
                    .map(|name| (name, Left::Subject(*subject))),
            );
        }
        let are_short = unsaved.values().all(|(_, value)| value.len() <= SHORT_VALUE_BYTES);
        for ((id, owners), (data_type, value)) in unsaved {
            let keys = of(&owners);
            let key = (
                scope.session,
                id,
                short_digest(&data.keys, &Vec::from_iter(keys.iter().map(|key| key.id()))),
            );
            if let Some(name) = name(&[&encode(&key)]) {
                rows.push((
                    name,
                    Left::Token(
                        key,
                        TokenRow { data_type, value: Sealed::new(&keys, &encode(&key), &value)? },
                    ),
                ));
            }
        }
        for flow in inventory::of_call(data, enforced, today) {
            rows.extend(name(&[&flow.key]).map(|name| (name, Left::Flow(flow))));
        }
        for some in rows.chunks(if are_short { ROWS_AT_ONCE } else { LONG_ROWS_AT_ONCE }) {
            self.0.store.run_borrowing(|tx| Box::pin(write(tx, scope, some))).await?;
            some.iter().for_each(|(name, _)| self.0.written.insert(*name, ()));
        }
        outcome.map(|(place, bytes)| seal(&of(&Vec::from_iter(subjects)), place, bytes)).transpose()
    }

    /// Returns the keys of the account and the subjects, in the event's partition. Draws those that are missing.
    async fn sealers(
        &self,
        event: &Event,
        account: PrincipalId,
        subjects: &BTreeSet<PrincipalId>,
    ) -> Result<HashMap<PrincipalId, Arc<AuditKey>>, Error> {
        let (tenant, now, mut keys) = (event.tenant, self.0.clock.now(), HashMap::new());
        let owners: Vec<_> = std::iter::once(account).chain(subjects.iter().copied()).collect();
        for some in owners.chunks(KEYS_AT_ONCE) {
            let found = self.0.store.run_borrowing(|tx| {
                Box::pin(async move {
                    let period = period_in(tx, event, now).await?;
                    // Alone, so that a new partition's key is drawn once.
                    tx.audit_sealer(tenant, period, None).await?;
                    try_join_all(some.iter().map(|owner| tx.audit_sealer(tenant, period, Some(*owner)))).await
                })
            });
            keys.extend(some.iter().copied().zip(found.await?));
        }
        Ok(keys)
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

async fn write(tx: &Transaction, scope: &Scope, rows: &[([u8; 32], Left)]) -> Result<(), Error> {
    let (tenant, session) = (scope.tenant, scope.session);
    for (_, row) in rows {
        match row {
            Left::Subject(subject) => {
                tx.put_over_whole(tenant, &(session, *subject), &SessionSubject).await?;
                if *subject != scope.account {
                    tx.put_over_whole(tenant, &(*subject, session), &SubjectSession).await?;
                }
            }
            Left::Token(key, row) => tx.put_over_whole(tenant, key, row).await?,
            Left::Flow(flow) => flow.write(tx, tenant).await?,
        }
    }
    Ok(())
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
