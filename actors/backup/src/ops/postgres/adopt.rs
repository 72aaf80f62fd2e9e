//! Takes a database into use that PostgreSQL has restored, or promoted after it lost commits.

use std::{sync::Arc, time::Duration};

use aesp_proto::{Clock, Entropy, TenantId, Timestamp};

use super::Database;
use crate::{
    ops::{
        Error, Step,
        logs::{self, Logs},
        rows::forget_backups,
        shredded::{Removed, Shredded},
    },
    restore_epoch::{self, ADOPTION, Descent, NewEpoch, begin_epoch, lock_out_nodes},
};

const NO_LATER: &str = "no later state was given with --later";
const NOT_LATER: &str = "no database in --later has commits after the restore point";

/// What to adopt.
#[derive(Clone, Copy)]
pub struct Adoption<'a> {
    /// The database that nodes will serve on.
    pub restored: &'a Database,
    /// Later states of the same store. The keys that they record as destroyed are removed.
    pub later: &'a [Database],
    /// Whether to verify every audit log.
    pub verify: bool,
    /// How long the nodes' rows are watched: longer than a lease takes to be renewed.
    pub watch_for: Duration,
}

/// A database that nodes may start on.
#[derive(Debug)]
pub struct Adopted {
    /// The cluster's id.
    pub cluster: String,
    /// The version at which the database was found.
    pub version: u64,
    /// When that was committed, about.
    pub time: Timestamp,
    /// The tenants that were deleted, and whose keys were removed.
    pub destroyed: Vec<TenantId>,
    /// The tenants in which audit keys were destroyed.
    pub erased_in: Vec<TenantId>,
    /// The time of the last commit in the later states. Destructions after it are unknown.
    pub later_to: Option<Timestamp>,
    /// The restore epoch that has begun.
    pub new_epoch: NewEpoch,
    /// What was verified.
    pub logs: Logs,
}

impl Adopted {
    /// Returns why nothing is known of the destructions after the restore point, if that is so.
    ///
    /// A state that ends earlier is not refused: an old primary has lost commits even if nodes wrote to its successor afterwards.
    #[must_use]
    pub fn unread_after(&self) -> Option<&'static str> {
        match self.later_to {
            None => Some(NO_LATER),
            Some(end) if end <= self.time => Some(NOT_LATER),
            Some(_) => None,
        }
    }
}

/// Removes destroyed keys from a restored database, verifies its audit logs and begins its restore epoch. Run it again if it is cut off.
///
/// # Errors
/// If nodes serve on one of the databases, or it is not what it should be; nothing is changed then. After [`Error::Log`], nodes stay
/// locked out.
pub async fn adopt(
    adoption: Adoption<'_>,
    clock: Arc<dyn Clock>,
    entropy: &Entropy,
    on_progress: &mut (dyn FnMut(Step) + Send),
) -> Result<Adopted, Error> {
    let Adoption { restored, verify, watch_for, .. } = adoption;
    let store = &restored.store;
    let version = restored.version().await?;
    // An epoch would let nodes start on half of an import.
    match restore_epoch::check(store).await {
        Ok(()) | Err(restore_epoch::Error::Unadopted | restore_epoch::Error::Arriving { .. }) => {}
        Err(error) => return Err(error.into()),
    }
    let cluster = restored.cluster().await?;
    restored.ensure_unused(watch_for).await?;
    let shredded = Box::pin(destroyed_later(adoption, entropy)).await?;
    let mut later_to = None;
    for later in adoption.later {
        later_to = later_to.max(Some(later.last_commit_time().await?));
    }

    store.run(|tx| Box::pin(lock_out_nodes(tx, ADOPTION))).await?;
    store.run(|tx| Box::pin(forget_backups(tx))).await?;
    // Before any event is read, which would cache its key.
    let Removed { deleted, erased_in } = Box::pin(shredded.remove_from(store)).await?;
    let time = restored.last_commit_time().await?;
    let logs = if verify {
        Box::pin(logs::check(store, &*clock, &mut |logs| on_progress(Step::Verifying(logs)))).await?
    } else {
        Logs::default()
    };
    let id = format!("{ADOPTION}/{cluster}/{version}");
    let descent = Descent { cause: "restore", id, cluster: cluster.clone(), version, time };
    // Watched again: a node may have started just before it was locked out.
    let new_epoch = Box::pin(begin_epoch(store, clock, entropy, &descent, watch_for)).await?;
    Ok(Adopted { cluster, version, time, destroyed: deleted, erased_in, later_to, new_epoch, logs })
}

async fn destroyed_later(adoption: Adoption<'_>, entropy: &Entropy) -> Result<Shredded, Error> {
    let mut shredded = Shredded::default();
    for later in adoption.later {
        later.ensure_copy_of(adoption.restored, entropy).await?;
        later.ensure_unused(adoption.watch_for).await?;
        shredded.learn(&later.store).await?;
    }
    Ok(shredded)
}
