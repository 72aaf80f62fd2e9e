use std::{collections::HashMap, fmt, sync::Arc};

use aesp_catalog::Digest;
use aesp_proto::{Error, TenantId};
use aesp_tool_search::Vector;
use dashmap::DashMap;
use tokio::{
    sync::{Mutex, Notify, OwnedMutexGuard},
    time::{Instant, timeout},
};

use crate::{
    Embeddings, Matches, Metrics, Source, Viewer, Wording, entries::masked, query_limit::QueryLimit,
    state::State,
};

/// The longest query.
pub const MAX_QUERY_BYTES: usize = 2_000;
/// A listing leaves out what scores less than this share of the best match.
const LEAST_SHARE: f32 = 0.25;

/// The node's indexes, one for each tenant that searches. Cheap to clone.
#[derive(Clone)]
pub struct ToolIndex(pub(crate) Arc<Inner>);

pub(crate) struct Inner {
    pub(crate) tenants: DashMap<TenantId, Used>,
    pub(crate) embeddings: Option<Embeddings>,
    /// Wakes the job when there are new texts.
    pub(crate) wake: Notify,
    pub(crate) metrics: Metrics,
}

pub(crate) struct Used {
    pub(crate) cell: Arc<Cell>,
    pub(crate) at: Instant,
}

pub(crate) struct Cell {
    pub(crate) state: Arc<Mutex<State>>,
    /// Notified when the job has been through the pending texts.
    pub(crate) embedded: Notify,
    queries: QueryLimit,
}

impl ToolIndex {
    /// Creates it without any index. Call [`start`](Self::start) too.
    #[must_use]
    pub fn new(embeddings: Option<Embeddings>, metrics: Metrics) -> Self {
        Self(Arc::new(Inner { tenants: DashMap::new(), embeddings, wake: Notify::new(), metrics }))
    }

    /// Returns the texts that match a query: by its words, and by its meaning while the model answers.
    ///
    /// # Errors
    /// `INVALID_REQUEST` for an empty query, or one longer than [`MAX_QUERY_BYTES`].
    pub async fn search(&self, source: &Source, viewer: Viewer, query: &str) -> Result<Matches, Error> {
        if query.trim().is_empty() || query.len() > MAX_QUERY_BYTES {
            return Err(Error::invalid(format!("a query has 1 to {MAX_QUERY_BYTES} bytes of text"))
                .remedy("say in a few words what the tool should do"));
        }
        let cell = self.cell(source.tenant);
        let mut vector = None;
        if let Some(embeddings) = &self.0.embeddings {
            vector = Box::pin(self.embed(embeddings, &cell, source, query)).await?;
        }
        let mut state = self.follow(&cell, source).await?;
        let index = state.index();
        let hidden = state.hidden_from(viewer);
        drop(state);
        let ranking = match (&self.0.embeddings, &vector) {
            (None, _) => "words",
            (Some(_), None) => "fallback",
            (Some(_), Some(_)) => "meaning",
        };
        self.0.metrics.searches.with_label_values(&[ranking]).inc();
        let scores = index.score(query, vector.as_ref());
        Ok(Matches { index, scores, hidden })
    }

    /// Returns the place, from 0, of each version in service that matches a text well. It ranks by words alone, so that every node gives
    /// the same places for each page of a listing.
    ///
    /// # Errors
    /// An internal error if the index can't be built.
    pub async fn places(&self, source: &Source, text: &str) -> Result<HashMap<Digest, usize>, Error> {
        let mut places = HashMap::new();
        if text.trim().is_empty() || text.len() > MAX_QUERY_BYTES {
            return Ok(places);
        }
        let cell = self.cell(source.tenant);
        let index = self.follow(&cell, source).await?.index();
        let mut least = None;
        for hit in index.rank(&index.score(text, None), |_| true) {
            let Wording::Own(digest) = hit.key.wording else { continue };
            if hit.score < *least.get_or_insert(hit.score * LEAST_SHARE) {
                break;
            }
            let place = places.len();
            places.insert(digest, place);
        }
        Ok(places)
    }

    fn cell(&self, tenant: TenantId) -> Arc<Cell> {
        let now = Instant::now();
        let mut used = self.0.tenants.entry(tenant).or_insert_with(|| {
            let state = Arc::new(Mutex::new(State::new(self.0.embeddings.is_some())));
            let cell = Cell { state, embedded: Notify::new(), queries: QueryLimit::new(now) };
            Used { cell: Arc::new(cell), at: now }
        });
        used.at = now;
        Arc::clone(&used.cell)
    }

    /// Returns the state at exactly the source's revision.
    async fn follow(&self, cell: &Cell, source: &Source) -> Result<OwnedMutexGuard<State>, Error> {
        let mut state = Arc::clone(&cell.state).lock_owned().await;
        if state.is_at(source) {
            return Ok(state);
        }
        let source = source.clone();
        let inner = Arc::clone(&self.0);
        // Off the threads that serve calls. It also ends if the search is cancelled.
        let followed = tokio::task::spawn_blocking(move || {
            state.follow(&source);
            if state.pending_count() > 0 {
                inner.wake.notify_one();
            }
            state
        });
        followed.await.map_err(Error::internal)
    }

    /// Returns the query's vector, unless it would be of no use, the tenant is at its limit, or the model doesn't give it in time.
    async fn embed(
        &self,
        embeddings: &Embeddings,
        cell: &Cell,
        source: &Source,
        query: &str,
    ) -> Result<Option<Vector>, Error> {
        if embeddings.is_down() {
            return Ok(None);
        }
        let before = cell.state.lock().await.pending_count();
        let embedded = cell.embedded.notified();
        let after = self.follow(cell, source).await?.pending_count();
        // Only the search that has added texts waits for them. If that takes too long, it goes on with the vectors that there are.
        if after > before && timeout(embeddings.timeout(), embedded).await.is_err() {
            tracing::debug!(tenant = %source.tenant, "searching before all tools are embedded");
        }
        let has_vectors = cell.state.lock().await.has_vectors();
        if !has_vectors || embeddings.is_down() {
            return Ok(None);
        }
        let Some(_permit) = cell.queries.admit(Instant::now()) else { return Ok(None) };
        let text = match &source.masking {
            Some(rules) => masked(query, rules),
            None => Some(query.to_owned()),
        };
        let Some(text) = text else { return Ok(None) };
        let Some(vector) = embeddings.query(&text).await else { return Ok(None) };
        let is_comparable = cell.state.lock().await.accept_model_of(&vector);
        Ok(is_comparable.then_some(vector))
    }
}

impl fmt::Debug for ToolIndex {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ToolIndex").field("tenants", &self.0.tenants.len()).finish_non_exhaustive()
    }
}
