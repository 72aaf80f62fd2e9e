//! The job that embeds new texts, probes a model that has failed, and drops idle indexes.

use std::{sync::Arc, time::Duration};

use aesp_outbound::{Cause, Failure};
use aesp_supervision::{Job, JobError, Jobs, Schedule};
use async_trait::async_trait;

use crate::{Embeddings, ToolIndex, embeddings::BATCH, state::Pending, tool_index::Cell};

const SCHEDULE: Schedule = Schedule::new("tool-index", Duration::from_secs(5)).optional();
const IDLE: Duration = Duration::from_secs(24 * 3_600);

struct Upkeep(ToolIndex);

impl ToolIndex {
    /// Starts the job `tool-index`.
    pub fn start(&self, jobs: &Jobs) {
        let index = self.clone();
        jobs.start(SCHEDULE, move || Upkeep(index.clone()));
    }

    fn cells_in_use(&self) -> Vec<Arc<Cell>> {
        self.0.tenants.retain(|_, used| used.at.elapsed() < IDLE);
        self.0.tenants.iter().map(|used| Arc::clone(&used.cell)).collect()
    }

    async fn count_pending(&self, cells: &[Arc<Cell>]) {
        let mut pending = 0;
        for cell in cells {
            pending += cell.state.lock().await.pending_count();
        }
        self.0.metrics.pending.set(i64::try_from(pending).unwrap_or(i64::MAX));
    }
}

#[async_trait]
impl Job for Upkeep {
    async fn run(&mut self) -> Result<(), JobError> {
        let Self(index) = &*self;
        let cells = index.cells_in_use();
        let Some(embeddings) = &index.0.embeddings else { return Ok(()) };
        index.count_pending(&cells).await;
        for cell in &cells {
            let embedded = embed_pending(embeddings, cell).await;
            cell.embedded.notify_waiters();
            embedded?;
        }
        index.count_pending(&cells).await;
        Ok(())
    }

    async fn woken(&mut self) {
        let Self(index) = &*self;
        index.0.wake.notified().await;
    }
}

async fn embed_pending(embeddings: &Embeddings, cell: &Cell) -> Result<(), Failure> {
    let mut after = None;
    loop {
        if embeddings.is_down() {
            embeddings.probe().await?;
        }
        let batch = cell.state.lock().await.pending_after(after, BATCH);
        let Some(last) = batch.last() else { return Ok(()) };
        after = Some(last.slot);
        if embed(embeddings, cell, &batch).await.is_err() {
            embeddings.probe().await?;
            embed_singly(embeddings, cell, &batch).await?;
        }
    }
}

/// A text that the model refuses loses only its own vector. One that fails in another way is tried again in the next run.
async fn embed_singly(embeddings: &Embeddings, cell: &Cell, batch: &[Pending]) -> Result<(), Failure> {
    for pending in batch {
        let Err(failure) = embed(embeddings, cell, std::slice::from_ref(pending)).await else { continue };
        embeddings.probe().await?;
        if failure.cause == Cause::Content {
            cell.state.lock().await.settle(pending, None);
        }
    }
    Ok(())
}

async fn embed(embeddings: &Embeddings, cell: &Cell, batch: &[Pending]) -> Result<(), Failure> {
    let texts: Vec<&str> = batch.iter().map(|pending| &*pending.text).collect();
    let vectors = embeddings.tools(&texts).await?;
    let mut state = cell.state.lock().await;
    for (pending, vector) in batch.iter().zip(vectors) {
        state.settle(pending, Some(vector));
    }
    Ok(())
}
