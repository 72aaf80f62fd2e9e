//! The jobs that drop a node's idle replicas, and delete faded records from the store.

use std::time::Duration;

use aesp_cluster::{Fence, Ownership};
use aesp_metrics::Register;
use aesp_proto::TenantId;
use aesp_storage::Error;
use aesp_supervision::{Job, JobError, Jobs, Schedule, TenantJob};
use async_trait::async_trait;
use prometheus::{IntGauge, Registry};

use super::{Memories, rows};

const TRIM: Schedule = Schedule::new("provenance-cache", Duration::from_secs(60)).optional();
const EXPIRY: Schedule = Schedule::new("provenance-expiry", Duration::from_secs(600)).optional();

#[derive(Clone)]
struct Trim {
    memories: Memories,
    values: IntGauge,
}

pub(super) struct Expiry(pub(super) Memories);

impl Memories {
    /// Starts the jobs.
    ///
    /// # Errors
    /// If their metric is registered already.
    pub fn start(&self, jobs: &Jobs, ownership: &Ownership, registry: &Registry) -> prometheus::Result<()> {
        let values = registry.gauge(
            "aesp_threat_provenance_cached_values",
            "The size of this node's cache of what principals have seen, in values.",
        )?;
        let trim = Trim { memories: self.clone(), values };
        jobs.start(TRIM, move || trim.clone());
        let memories = self.clone();
        jobs.per_tenant(EXPIRY, ownership, move || Expiry(memories.clone()));
        Ok(())
    }
}

#[async_trait]
impl Job for Trim {
    async fn run(&mut self) -> Result<(), JobError> {
        let node = &self.memories.0;
        let weight = node.replicas.trim(node.clock.now());
        self.values.set(i64::try_from(weight).unwrap_or(i64::MAX));
        Ok(())
    }
}

#[async_trait]
impl TenantJob for Expiry {
    async fn tenants(&mut self) -> Result<Vec<TenantId>, JobError> {
        let Memories(node) = &self.0;
        Ok(node.store.tenants_with_rows().await?)
    }

    /// Needs no keys, so it also deletes the records of a deleted tenant.
    async fn run(&mut self, tenant: TenantId, fence: Fence) -> Result<(), JobError> {
        let Memories(node) = &self.0;
        let now = node.clock.now();
        let mut from: Option<Vec<u8>> = None;
        loop {
            let step = node.store.run(move |tx| {
                let from = from.clone();
                Box::pin(async move {
                    fence.check(tx).await?;
                    let next = rows::expire(tx, tenant, from.as_deref(), now).await?;
                    Ok::<_, Error>(next)
                })
            });
            from = step.await?;
            if from.is_none() {
                return Ok(());
            }
        }
    }
}
