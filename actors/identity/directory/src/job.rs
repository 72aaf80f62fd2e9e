use std::{collections::HashMap, sync::Arc, time::Duration};

use aesp_cluster::Fence;
use aesp_identity::SourceName;
use aesp_proto::TenantId;
use aesp_supervision::{Job, JobError, Jobs, Schedule};
use async_trait::async_trait;
use tokio_util::task::AbortOnDropHandle;
use tracing::warn;

use crate::{Directories, Directory, Error, Settle, operate, rows::TenantRow, worker::Worker};

/// How often tenant ownership and directory settings are polled.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The directories of a tenant that this node owns.
struct OwnedTenant {
    fence: Fence,
    /// The tenant's change counter and its number of directories at the last poll.
    known: Option<(u64, usize)>,
    workers: HashMap<SourceName, (Directory, AbortOnDropHandle<()>)>,
}

struct SyncJob {
    directories: Directories,
    settle: Arc<dyn Settle>,
    tenants: HashMap<TenantId, OwnedTenant>,
}

#[async_trait]
impl Job for SyncJob {
    async fn run(&mut self) -> Result<(), JobError> {
        let done = self.directories.poll(&self.settle, &mut self.tenants).await;
        let followed: usize = self.tenants.values().map(|owned| owned.workers.len()).sum();
        self.directories.0.wiring.metrics.followed.set(i64::try_from(followed).unwrap_or(i64::MAX));
        Ok(done?)
    }
}

impl Directories {
    /// Starts the job that synchronises the directories of the tenants that this node owns. It keeps one task for each directory, and
    /// starts it again when it has ended.
    pub fn start(&self, jobs: &Jobs, settle: Arc<dyn Settle>) {
        let directories = self.clone();
        jobs.start(Schedule::new("directory-sync", POLL_INTERVAL), move || SyncJob {
            directories: directories.clone(),
            settle: Arc::clone(&settle),
            tenants: HashMap::new(),
        });
    }

    /// Begins what is to be followed here, and ends what is not any more.
    #[expect(
        clippy::disallowed_methods,
        reason = "the job owns the task, and starts it again when it has ended"
    )]
    async fn poll(
        &self,
        settle: &Arc<dyn Settle>,
        tenants: &mut HashMap<TenantId, OwnedTenant>,
    ) -> Result<(), Error> {
        let wiring = &self.0.wiring;
        let found = wiring.store.run(|tx| Box::pin(tx.glance_all::<TenantRow>(TenantId::PLATFORM))).await?;
        let own = found.into_iter().filter_map(|(tenant, found)| {
            Some((tenant, (wiring.ownership.fence(tenant.as_bytes()).ok()?, found.row.ok()?.changes)))
        });
        let own: HashMap<TenantId, (Fence, u64)> = own.collect();
        tenants.retain(|tenant, owned| own.get(tenant).is_some_and(|(fence, _)| *fence == owned.fence));
        for (tenant, (fence, changes)) in own {
            let owned = tenants.entry(tenant).or_insert_with(|| OwnedTenant {
                fence,
                known: None,
                workers: HashMap::new(),
            });
            owned.workers.retain(|_, (_, worker)| !worker.is_finished());
            if owned.known == Some((changes, owned.workers.len())) {
                continue;
            }
            let listed = match wiring.store.run(move |tx| Box::pin(operate::list(tx, tenant))).await {
                // The tenant was deleted, with its keys.
                Err(error) if error.is_over() => Vec::new(),
                listed => listed?,
            };
            owned.known = Some((changes, listed.len()));
            owned.workers.retain(|_, (known, _)| listed.contains(known));
            for directory in listed {
                if !owned.workers.contains_key(&directory.name) {
                    let worker = AbortOnDropHandle::new(tokio::spawn(self.clone().follow(
                        Arc::clone(settle),
                        tenant,
                        fence,
                        directory.clone(),
                    )));
                    owned.workers.insert(directory.name.clone(), (directory, worker));
                }
            }
        }
        Ok(())
    }

    async fn follow(self, settle: Arc<dyn Settle>, tenant: TenantId, fence: Fence, directory: Directory) {
        let name = directory.name.clone();
        match Worker::run(self, settle, tenant, fence, directory).await {
            Err(error) if !error.is_over() => {
                warn!(%tenant, directory = %name, %error, "directory sync failed; will restart");
            }
            _ => {}
        }
    }
}
