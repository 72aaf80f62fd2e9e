use std::{collections::HashMap, sync::Arc, time::Duration};

use aesp_cluster::Fence;
use aesp_identity::SourceName;
use aesp_proto::TenantId;
use aesp_supervision::{Job, JobError, Jobs, Schedule};
use async_trait::async_trait;
use tokio_util::task::AbortOnDropHandle;
use tracing::warn;

use crate::{Directories, Directory, Error, Settle, operate, rows::TenantRow, worker::Worker};

/// How often it is looked whose home this node is, and what was said of directories.
const LOOK: Duration = Duration::from_millis(500);

/// The directories of a tenant whose home this is.
struct OwnedTenant {
    fence: Fence,
    /// What was said of them, and how many there were then.
    known: Option<(u64, usize)>,
    lanes: HashMap<SourceName, (Directory, AbortOnDropHandle<()>)>,
}

struct SyncJob {
    directories: Directories,
    settle: Arc<dyn Settle>,
    homes: HashMap<TenantId, OwnedTenant>,
}

#[async_trait]
impl Job for SyncJob {
    async fn run(&mut self) -> Result<(), JobError> {
        let done = self.directories.look(&self.settle, &mut self.homes).await;
        let followed: usize = self.homes.values().map(|home| home.lanes.len()).sum();
        self.directories.0.wiring.metrics.followed.set(i64::try_from(followed).unwrap_or(i64::MAX));
        Ok(done?)
    }
}

impl Directories {
    /// Starts the job that synchronises the directories of the tenants that this node owns. It keeps one task for each directory, and
    /// starts it again when it has ended.
    pub fn start(&self, jobs: &Jobs, settle: Arc<dyn Settle>) {
        let directories = self.clone();
        jobs.start(Schedule::new("directory-sync", LOOK), move || SyncJob {
            directories: directories.clone(),
            settle: Arc::clone(&settle),
            homes: HashMap::new(),
        });
    }

    /// Begins what is to be followed here, and ends what is not any more.
    #[expect(
        clippy::disallowed_methods,
        reason = "the job owns the task, and starts it again when it has ended"
    )]
    async fn look(
        &self,
        settle: &Arc<dyn Settle>,
        homes: &mut HashMap<TenantId, OwnedTenant>,
    ) -> Result<(), Error> {
        let wiring = &self.0.wiring;
        let found = wiring.store.run(|tx| Box::pin(tx.glance_all::<TenantRow>(TenantId::PLATFORM))).await?;
        let own = found.into_iter().filter_map(|(tenant, found)| {
            Some((tenant, (wiring.ownership.fence(tenant.as_bytes()).ok()?, found.row.ok()?.changes)))
        });
        let own: HashMap<TenantId, (Fence, u64)> = own.collect();
        homes.retain(|tenant, home| own.get(tenant).is_some_and(|(fence, _)| *fence == home.fence));
        for (tenant, (fence, changes)) in own {
            let home = homes.entry(tenant).or_insert_with(|| OwnedTenant {
                fence,
                known: None,
                lanes: HashMap::new(),
            });
            home.lanes.retain(|_, (_, lane)| !lane.is_finished());
            if home.known == Some((changes, home.lanes.len())) {
                continue;
            }
            let listed = match wiring.store.run(move |tx| Box::pin(operate::list(tx, tenant))).await {
                // The tenant was deleted, with its keys.
                Err(error) if error.is_over() => Vec::new(),
                listed => listed?,
            };
            home.known = Some((changes, listed.len()));
            home.lanes.retain(|_, (known, _)| listed.contains(known));
            for directory in listed {
                if !home.lanes.contains_key(&directory.name) {
                    let lane = AbortOnDropHandle::new(tokio::spawn(self.clone().follow(
                        Arc::clone(settle),
                        (tenant, fence),
                        directory.clone(),
                    )));
                    home.lanes.insert(directory.name.clone(), (directory, lane));
                }
            }
        }
        Ok(())
    }

    async fn follow(self, settle: Arc<dyn Settle>, (tenant, fence): (TenantId, Fence), directory: Directory) {
        let name = directory.name.clone();
        match Worker::run(self, settle, (tenant, fence), directory).await {
            Err(error) if !error.is_over() => {
                warn!(%tenant, directory = %name, %error, "directory sync failed; will restart");
            }
            _ => {}
        }
    }
}
