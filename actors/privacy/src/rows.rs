//! The rows that a call's personal data leave behind: tokens, subjects, recipients, placeholders and inventory entries.

use std::{
    collections::{BTreeSet, HashMap},
    sync::Arc,
};

use aesp_audit::{Event, period_in};
use aesp_proto::{Error, PrincipalId, Timestamp, actions};
use aesp_storage::{AuditKey, Row, Transaction, encode};
use futures::future::try_join_all;
use sha2::{Digest, Sha256};

use crate::{
    CallData, Privacy, Scope,
    call_data::UnsavedTokens,
    capture::GroupMember,
    hidden::HiddenRows,
    inventory::{self, DAY_MS},
    placeholder::PlaceholderRow,
    recipients::{self, RecipientKey, RecipientRow},
    sealed::{KEYS_AT_ONCE, Sealed, seal},
    spelling::Spelling,
    subject::{SessionSubject, SubjectSession},
    tokens::{TokenRow, short_digest},
};

/// An outcome that concerns more subjects isn't kept for repeats: each would need a key.
const MAX_OUTCOME_SUBJECTS: usize = 10_000;
pub(crate) const ROWS_AT_ONCE: usize = 500;
/// A token's row can have 66 kB if its value is longer than `SHORT_VALUE_BYTES`.
const LONG_ROWS_AT_ONCE: usize = 100;
const SHORT_VALUE_BYTES: usize = 1_024;
/// More rows are stored ahead of the call's commit, which other calls share.
const MAX_ROWS_IN_COMMIT: usize = 64;
/// Rows of recipients and groups are small, and are counted apart.
const MAX_SMALL_ROWS_IN_COMMIT: usize = 256;

/// A call's outcome, to be sealed under the keys of everyone whom it concerns.
#[derive(Clone, Copy)]
pub struct Unsealed<'a> {
    /// What and where it is. It opens only there.
    pub place: &'a [u8],
    /// The outcome.
    pub plaintext: &'a [u8],
}

/// What a call's data add to its commit.
pub struct Prepared {
    /// The rows to write.
    pub rows: DataRows,
    /// The sealed outcome; nothing if there was none, or it concerns too many subjects.
    pub sealed: Option<Vec<u8>>,
}

/// Rows that aren't stored yet. The call's tokens must not be passed on before they are.
#[derive(Clone)]
pub struct DataRows {
    scope: Scope,
    today: i64,
    rows: Vec<NewRow>,
    has_long_values: bool,
    hidden: Option<HiddenRows>,
}

#[derive(Clone)]
struct NewRow {
    /// What the node remembers of the row once it is written.
    digest: [u8; 32],
    content: Content,
}

#[derive(Clone)]
enum Content {
    Subject(PrincipalId),
    Token(<TokenRow as Row>::Key, TokenRow),
    Placeholder(<PlaceholderRow as Row>::Key),
    Flow(inventory::Flow),
    Recipient(RecipientKey, RecipientRow),
    Member(<GroupMember as Row>::Key),
}

/// The keys of a call's account and subjects.
struct SealingKeys {
    account: PrincipalId,
    keys: HashMap<PrincipalId, Arc<AuditKey>>,
}

impl SealingKeys {
    fn of<'a>(&'a self, owners: impl IntoIterator<Item = &'a PrincipalId>) -> Vec<Arc<AuditKey>> {
        let all = std::iter::once(&self.account).chain(owners);
        all.map(|owner| Arc::clone(&self.keys[owner])).collect()
    }
}

impl DataRows {
    /// Writes the rows. [`Privacy::mark_written`] follows if the transaction commits.
    ///
    /// # Errors
    /// The store's.
    pub async fn write(&self, tx: &Transaction) -> Result<(), Error> {
        if let Some(hidden) = &self.hidden {
            hidden.write(tx, &self.scope).await?;
        }
        self.write_some(tx, &self.rows).await
    }

    async fn write_some(&self, tx: &Transaction, rows: &[NewRow]) -> Result<(), Error> {
        let Scope { tenant, session, account, .. } = self.scope;
        for row in rows {
            match &row.content {
                Content::Subject(subject) => {
                    tx.put_over_whole(tenant, &(session, *subject), &SessionSubject).await?;
                    if *subject != account {
                        tx.put_over_whole(tenant, &(*subject, session), &SubjectSession).await?;
                    }
                }
                Content::Token(key, token) => tx.put_over_whole(tenant, key, token).await?,
                Content::Placeholder(key) => {
                    tx.put_over_whole(tenant, key, &PlaceholderRow { last_day: self.today }).await?;
                }
                Content::Flow(flow) => flow.write(tx, tenant).await?,
                Content::Recipient(key, recipient) => tx.put_over_whole(tenant, key, recipient).await?,
                Content::Member(key) => tx.put_over_whole(tenant, key, &GroupMember).await?,
            }
        }
        Ok(())
    }

    fn add(&mut self, identity: &[&[u8]], content: Content) {
        let mut hash = Sha256::new_with_prefix(self.scope.tenant.as_bytes());
        hash.update(self.today.to_be_bytes());
        hash.update(identity.join(&0));
        self.rows.push(NewRow { digest: hash.finalize().into(), content });
    }

    fn add_subject(&mut self, subject: PrincipalId, keys: &SealingKeys) {
        let session = self.scope.session;
        self.add(&[session.as_bytes(), keys.keys[&subject].id()], Content::Subject(subject));
    }

    /// With `keys`, a recipient is written again on the day of its subject's erasure.
    fn add_recipients(
        &mut self,
        data: &mut CallData,
        event: &Event,
        keys: Option<&SealingKeys>,
        now: Timestamp,
    ) {
        // Nothing has reached the tool yet.
        if event.action == actions::TOOL_INTENT.as_str() {
            return;
        }
        let all = std::mem::take(&mut data.received);
        let agent = event.principal.unwrap_or(data.scope.account);
        for received in all {
            let (key, row) = recipients::row(data, agent, received, now);
            let key_name = keys.and_then(|keys| keys.keys.get(&received.0)).map_or(&[][..], |key| key.id());
            self.add(&[encode(&key).as_slice(), key_name], Content::Recipient(key, row));
        }
    }

    fn fits_commit(&self) -> bool {
        let is_small = |row: &&NewRow| matches!(row.content, Content::Recipient(..) | Content::Member(_));
        let small = self.rows.iter().filter(is_small).count();
        !self.has_long_values
            && !self.hidden.as_ref().is_some_and(HiddenRows::are_many)
            && small <= MAX_SMALL_ROWS_IN_COMMIT
            && self.rows.len() - small <= MAX_ROWS_IN_COMMIT
    }

    fn add_tokens(
        &mut self,
        tokens: UnsavedTokens,
        data: &CallData,
        keys: &SealingKeys,
    ) -> Result<(), Error> {
        for ((id, owners), token) in tokens {
            let keys = keys.of(&owners);
            let mut key_names = Vec::from_iter(keys.iter().map(|key| key.id()));
            // A later mention must not replace the row that shows whose the value is.
            if token.certain == 0 {
                key_names.push(b"uncertain");
            }
            let key = (self.scope.session, id, short_digest(&data.keys, &key_names));
            let place = encode(&key);
            let spelled_bytes = token.spelling.as_ref().map_or(0, Spelling::bytes);
            let name_bytes = token.whole_name.as_ref().map_or(0, String::len);
            self.has_long_values |= token.value.len() + spelled_bytes + name_bytes > SHORT_VALUE_BYTES;
            let row = TokenRow {
                data_type: token.data_type,
                value: Sealed::new(&keys, &place, &token.value)?,
                spelling: token.spelling.map(|spelling| Sealed::new(&keys, &place, &spelling)).transpose()?,
                erasers: token.erasers,
                certain: token.certain,
                is_unassigned: token.is_unassigned,
                whole_name: token.whole_name.map(|name| Sealed::new(&keys, &place, &name)).transpose()?,
            };
            self.add(&[&place], Content::Token(key, row));
        }
        Ok(())
    }
}

impl Privacy {
    /// Returns the rows that the call's data add to its commit, and its outcome sealed. All is kept no longer than `event`, which has the
    /// call's classification. Rows that this node has written today are left out, and very many are stored at once.
    ///
    /// # Errors
    /// The store's. Then the tokens must not be passed on.
    pub async fn prepare(
        &self,
        data: &mut CallData,
        event: &Event,
        enforced: bool,
        outcome: Option<Unsealed<'_>>,
    ) -> Result<Prepared, Error> {
        let outcome = if data.subjects.len() <= MAX_OUTCOME_SUBJECTS { outcome } else { None };
        let tokens = std::mem::take(&mut data.unsaved);
        let account = data.scope.account;
        let now = self.0.clock.now();
        let today = now.0 / DAY_MS;
        let mut rows = DataRows {
            scope: data.scope.clone(),
            today,
            rows: Vec::new(),
            has_long_values: false,
            hidden: None,
        };
        let mut sealed = None;
        let mut sealing = None;
        if outcome.is_some() || !tokens.is_empty() {
            let mut subjects: BTreeSet<_> = tokens.keys().flat_map(|(_, owners)| owners).copied().collect();
            if outcome.is_some() {
                subjects.extend(data.subjects.iter().chain(&data.named));
            }
            subjects.remove(&account);
            let keys = self.sealing_keys(event, account, &subjects).await?;
            // Subjects come first, because the purge finds a session's tokens by them. Holds find a session by its account too.
            for subject in &subjects {
                rows.add_subject(*subject, &keys);
            }
            rows.add_subject(account, &keys);
            rows.add_tokens(tokens, data, &keys)?;
            if let Some(outcome) = outcome {
                sealed = Some(seal(&keys.of(&subjects), outcome.place, outcome.plaintext)?);
            }
            sealing = Some(keys);
        }
        rows.add_recipients(data, event, sealing.as_ref(), now);
        for key in std::mem::take(&mut data.unsaved_members) {
            rows.add(&[&encode(&key)], Content::Member(key));
        }
        rows.hidden = HiddenRows::take(data, event.id);
        if rows.hidden.is_some() {
            // The purge finds the session by this row.
            rows.add(&[data.scope.session.as_bytes(), b"hidden"], Content::Subject(account));
        }
        for form in std::mem::take(&mut data.unsaved_placeholders) {
            let key = PlaceholderRow::key(data, &form);
            rows.add(&[&encode(&key)], Content::Placeholder(key));
        }
        for flow in inventory::of_call(data, enforced, today) {
            let key = flow.key.clone();
            rows.add(&[&key], Content::Flow(flow));
        }
        rows.rows.retain(|row| self.0.written.get(&row.digest).is_none());
        if !rows.fits_commit() {
            self.store(&rows).await?;
            rows.rows.clear();
            rows.hidden = None;
        }
        Ok(Prepared { rows, sealed })
    }

    /// Stores the call's rows at once, for data that are passed on before the call's commit or without one.
    ///
    /// # Errors
    /// The store's. Then the tokens must not be passed on.
    pub async fn keep(&self, data: &mut CallData, event: &Event, enforced: bool) -> Result<(), Error> {
        let prepared = self.prepare(data, event, enforced, None).await?;
        self.store(&prepared.rows).await
    }

    /// Writes rows in transactions of their own.
    ///
    /// # Errors
    /// The store's.
    pub async fn store(&self, rows: &DataRows) -> Result<(), Error> {
        let at_once = if rows.has_long_values { LONG_ROWS_AT_ONCE } else { ROWS_AT_ONCE };
        for some in rows.rows.chunks(at_once) {
            self.0.store.run_borrowing(|tx| Box::pin(rows.write_some(tx, some))).await?;
        }
        if let Some(hidden) = &rows.hidden {
            hidden.store(&self.0.store, &rows.scope).await?;
        }
        self.mark_written(rows);
        Ok(())
    }

    /// Notes that the rows are durable, so that later calls don't write them again today.
    pub fn mark_written(&self, rows: &DataRows) {
        for row in &rows.rows {
            self.0.written.insert(row.digest, ());
        }
        if let Some(hidden) = &rows.hidden {
            hidden.mark_written();
        }
    }

    /// Returns the keys of the account and the subjects, in the event's partition. Draws those that are missing.
    async fn sealing_keys(
        &self,
        event: &Event,
        account: PrincipalId,
        subjects: &BTreeSet<PrincipalId>,
    ) -> Result<SealingKeys, Error> {
        let tenant = event.tenant;
        let now = self.0.clock.now();
        let owners: Vec<_> = std::iter::once(account).chain(subjects.iter().copied()).collect();
        let mut keys = HashMap::new();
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
        Ok(SealingKeys { account, keys })
    }
}
