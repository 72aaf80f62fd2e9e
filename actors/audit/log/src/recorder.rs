use std::{sync::Arc, time::Duration};

use aesp_proto::{Clock, Entropy, TenantId};
use aesp_storage::{Store, Transaction};
use aesp_supervision::Jobs;
use futures::{TryFutureExt, future::BoxFuture};
use tokio::sync::watch;

use crate::{
    Error, Event, Metrics, PublicKey, Receipt, Redaction, Refused, Statement, Writers,
    draft::Draft,
    flush::Flusher,
    key::NodeKey,
    queue::{Limits, Queue},
    queues::Queues,
    redaction::Redactor,
    refused::Refusals,
    unit::{Change, Drafts, Events, Known, Unit},
    writer::{ProcessId, Signer, Writer},
};

/// Bounds of the writers. The default is right but for tests.
#[derive(Clone, Debug)]
pub struct Options {
    /// How many writers there are, each with its share of the tenants.
    pub writers: usize,
    /// Units that may wait for one writer, over all its tenants.
    pub queue_units: usize,
    /// Units of one tenant that may wait.
    pub tenant_units: usize,
    /// Units in a commit.
    pub batch_units: usize,
    /// Bytes that a commit writes, after which no further unit is taken into it.
    pub batch_bytes: usize,
    /// How long a commit may take before all its units fail.
    pub commit_timeout: Duration,
    /// Sorts of refusals before authentication that are distinguished.
    pub refusal_sorts: usize,
    /// How often they are written.
    pub flush_every: Duration,
    /// Where it counts.
    pub metrics: Metrics,
    /// The jobs that the writers report with; none outside a node.
    pub jobs: Option<Jobs>,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            writers: 8,
            queue_units: 32_768,
            tenant_units: 16_384,
            batch_units: 1_024,
            batch_bytes: 800_000,
            commit_timeout: Duration::from_secs(5),
            refusal_sorts: 4_096,
            flush_every: Duration::from_secs(1),
            metrics: Metrics::default(),
            jobs: None,
        }
    }
}

/// Writes the audit log. Cheap to clone; the writers end when the last one is gone, or by [`Writers::stop`].
#[derive(Clone)]
pub struct Recorder {
    inner: Arc<Inner>,
    /// How many writers may take a tenant's changes.
    writers_per_tenant: usize,
}

/// How many commits of one tenant's independent changes may be on their way to a remote store.
const COMMITS_IN_FLIGHT: usize = 3;

struct Inner {
    store: Store,
    clock: Arc<dyn Clock>,
    queues: Arc<Queues>,
    refusals: Arc<Refusals>,
    redactor: Redactor,
    key: Arc<NodeKey>,
    metrics: Metrics,
    committed: watch::Sender<()>,
}

impl Recorder {
    /// Loads the audit key, or makes it in a store without one, and starts writers with chains of their own.
    ///
    /// # Errors
    /// The store's, or [`Error::Key`] if the stored key is damaged.
    pub async fn start(
        store: Store,
        clock: Arc<dyn Clock>,
        entropy: Entropy,
        options: Options,
    ) -> Result<(Self, Writers), Error> {
        let key = Arc::new(NodeKey::load_or_create(&store).await?);
        // It changes only while no node has the store.
        let log_epoch = store.run(|tx| Box::pin(async move { tx.log_epoch().await })).await?;
        let limits = Limits { total: options.queue_units, per_tenant: options.tenant_units };
        let queues = Arc::new(Queues::new(options.writers, limits));
        let refusals = Arc::new(Refusals::new(options.refusal_sorts));
        let committed = watch::Sender::new(());
        let metrics = options.metrics.clone();
        let flusher = Flusher {
            queues: Arc::clone(&queues),
            refusals: Arc::clone(&refusals),
            entropy: entropy.clone(),
            turn: Default::default(),
        };
        let process = ProcessId::random(&entropy);
        let write = |queue: &Arc<Queue>| {
            let store = store.clone();
            let clock = Arc::clone(&clock);
            let entropy = entropy.clone();
            let queue = Arc::clone(queue);
            let queues = Arc::clone(&queues);
            let signer = Signer { key: Arc::clone(&key), log_epoch, process };
            let options = options.clone();
            let committed = committed.clone();
            Writer::new(store, queue, queues, clock, entropy, signer, options, committed)
        };
        let writers = Writers::start(queues.iter().map(write).collect(), flusher, &options).await?;
        let redactor = Redactor::default();
        let inner = Inner { store, clock, queues, refusals, redactor, key, metrics, committed };
        Ok((Self { inner: Arc::new(inner), writers_per_tenant: 1 }, writers))
    }

    /// Has the free text of all later events redacted, also those of this recorder's clones. Only the first call counts.
    pub fn redact_with(&self, redaction: Box<dyn Redaction>) {
        self.inner.redactor.install(redaction);
    }

    /// Returns a text as the tenant's log may hold it. An event's reason and its usual fields of free text need no call. It is for a text
    /// that is cut afterwards, or that goes into another field.
    #[must_use]
    pub fn redact(&self, tenant: TenantId, text: &str) -> String {
        self.inner.redactor.text(tenant, text).unwrap_or_else(|| text.to_owned())
    }

    /// Returns a recorder for changes that share no row with another, and need no order. On a remote store they don't wait for the commit
    /// that is on its way, but take another writer. LMDB has one commit at a time, so there that would only make batches smaller.
    #[must_use]
    pub fn independent(&self) -> Self {
        let writers_per_tenant = if self.inner.store.is_remote() { COMMITS_IN_FLIGHT } else { 1 };
        Self { inner: Arc::clone(&self.inner), writers_per_tenant }
    }

    /// Runs `change` in a batch's transaction and appends its events in the same commit: both are durable when this
    /// returns. A change that fails fails alone. It may run several times, so it must be pure but for the transaction.
    /// A caller that stops waiting does not take its change back.
    ///
    /// # Errors
    /// The change's own; [`Error::Overloaded`], [`Error::Parked`] or [`Error::Stopped`] if it was not taken on;
    /// [`Error::NotCommitted`], [`Error::TimedOut`] or [`Error::Lost`] if the batch failed.
    pub async fn record<T, E, F>(&self, change: F) -> Result<T, E>
    where
        F: for<'t> Fn(&'t Transaction) -> BoxFuture<'t, Result<(T, Vec<Event>), E>> + Send + Sync + 'static,
        T: Send + 'static,
        E: From<Error> + Send + 'static,
    {
        self.record_for(TenantId::PLATFORM, change).await
    }

    /// Does as [`Recorder::record`], and queues the change as the tenant's: when more wait than fit in a commit, tenants
    /// take turns, and one tenant can't fill the queue. Everything that a tenant's caller triggers belongs here.
    ///
    /// # Errors
    /// Those of [`Recorder::record`].
    pub async fn record_for<T, E, F>(&self, tenant: TenantId, change: F) -> Result<T, E>
    where
        F: for<'t> Fn(&'t Transaction) -> BoxFuture<'t, Result<(T, Vec<Event>), E>> + Send + Sync + 'static,
        T: Send + 'static,
        E: From<Error> + Send + 'static,
    {
        let (change, outcome) = Change::new(Box::new(change), None, self.inner.redactor.clone());
        self.push(tenant, Arc::new(change))?;
        Ok(outcome.await.unwrap_or_else(|_| Err(Error::Lost.into()))?.0)
    }

    /// Does as [`Recorder::record_for`] with events that are known beforehand, which costs the writer less, and returns the receipt of
    /// the last as well.
    ///
    /// # Errors
    /// Those of [`Recorder::record`].
    pub async fn record_with_receipt<T, E, F>(
        &self,
        tenant: TenantId,
        events: Vec<Event>,
        change: F,
    ) -> Result<(T, Option<Receipt>), E>
    where
        F: for<'t> Fn(&'t Transaction) -> BoxFuture<'t, Result<T, E>> + Send + Sync + 'static,
        T: Send + 'static,
        E: From<Error> + Send + 'static,
    {
        self.record_known(tenant, events, |_| true, change).await
    }

    /// Does as [`Recorder::record_with_receipt`] for a change that may find an obstacle. Then it writes nothing and returns that, and its
    /// events are left out.
    ///
    /// # Errors
    /// Those of [`Recorder::record`].
    pub async fn record_unless<T, E, F>(
        &self,
        tenant: TenantId,
        events: Vec<Event>,
        change: F,
    ) -> Result<Option<T>, E>
    where
        F: for<'t> Fn(&'t Transaction) -> BoxFuture<'t, Result<Option<T>, E>> + Send + Sync + 'static,
        T: Send + 'static,
        E: From<Error> + Send + 'static,
    {
        Ok(self.record_known(tenant, events, Option::is_none, change).await?.0)
    }

    async fn record_known<T, E, F>(
        &self,
        tenant: TenantId,
        events: Vec<Event>,
        are_due: fn(&T) -> bool,
        change: F,
    ) -> Result<(T, Option<Receipt>), E>
    where
        F: for<'t> Fn(&'t Transaction) -> BoxFuture<'t, Result<T, E>> + Send + Sync + 'static,
        T: Send + 'static,
        E: From<Error> + Send + 'static,
    {
        let drafts = self.drafts(events);
        let (change, outcome) = Change::new(
            Box::new(move |tx| Box::pin(change(tx).map_ok(|value| (value, Vec::new())))),
            Some(Known { events: Arc::clone(&drafts), are_due }),
            self.inner.redactor.clone(),
        );
        self.push(tenant, Arc::new(change))?;
        outcome.await.unwrap_or_else(|_| Err(Error::Lost.into()))
    }

    /// Appends events that come with no other change; queued as those of the first event's tenant.
    ///
    /// # Errors
    /// Those of [`Recorder::record`], and [`Error::EventTooLarge`].
    pub async fn append(&self, events: Vec<Event>) -> Result<(), Error> {
        let Some(tenant) = events.first().map(|event| event.tenant) else { return Ok(()) };
        self.write(tenant, events).await?;
        Ok(())
    }

    /// Appends an event that comes with no other change, and returns its receipt.
    ///
    /// # Errors
    /// Those of [`Recorder::append`].
    pub async fn append_with_receipt(&self, event: Event) -> Result<Receipt, Error> {
        self.write(event.tenant, vec![event]).await?.ok_or(Error::Lost)
    }

    async fn write(&self, tenant: TenantId, events: Vec<Event>) -> Result<Option<Receipt>, Error> {
        let drafts = self.drafts(events);
        let (change, outcome) = Events::new(Arc::clone(&drafts));
        self.push(tenant, Arc::new(change))?;
        Ok(outcome.await.unwrap_or(Err(Error::Lost))?.1)
    }

    /// Counts a failure before authentication; about each second they are written, aggregated with exact counts. Never
    /// blocks and never fails.
    pub fn observe_refused(&self, refusal: Refused) {
        self.inner.metrics.refused_unauthenticated.inc();
        self.inner.refusals.observe(refusal);
    }

    /// Has the cause of a failure written in the same way, into the log of the tenant that was tried. The failure itself is counted apart.
    pub fn observe_cause(&self, refusal: Refused) {
        self.inner.refusals.observe(refusal);
    }

    /// Returns whether records are refused for the moment because the store did not take the last ones.
    #[must_use]
    pub fn is_parked(&self) -> bool {
        self.inner.queues.iter().any(|queue| queue.is_parked())
    }

    /// Returns a receiver that hears of every commit of this process's writers.
    #[must_use]
    pub fn commits(&self) -> watch::Receiver<()> {
        self.inner.committed.subscribe()
    }

    /// Returns the key that verifies this log.
    #[must_use]
    pub fn public_key(&self) -> PublicKey {
        self.inner.key.public()
    }

    /// Signs a statement with the key that signs this log's batches.
    #[must_use]
    pub fn sign(&self, format: &str, statement: serde_json::Value) -> Statement {
        Statement::sign(&self.inner.key, format, statement)
    }

    /// Redacts and seals the events. The caller keeps them until they are written, so that it frees them, too, and not the writer.
    fn drafts(&self, events: Vec<Event>) -> Drafts {
        let now = self.inner.clock.now();
        let seal = |mut draft: Draft| {
            draft.seal_ahead(&self.inner.store, now);
            draft
        };
        let redacted = events.into_iter().map(|event| self.inner.redactor.event(event));
        redacted.map(Draft::from).map(seal).collect()
    }

    fn push(&self, tenant: TenantId, unit: Arc<dyn Unit>) -> Result<(), Error> {
        self.inner.queues.soonest(tenant, self.writers_per_tenant).push(tenant, unit).inspect_err(|error| {
            let reason = match error {
                Error::Overloaded { .. } => "overloaded",
                Error::Parked { .. } => "parked",
                _ => "stopped",
            };
            self.inner.metrics.refused_units.with_label_values(&[reason]).inc();
        })
    }
}

impl Drop for Inner {
    fn drop(&mut self) {
        self.queues.close();
    }
}
