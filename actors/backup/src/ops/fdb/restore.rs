use std::{path::PathBuf, sync::Arc, time::Duration};

use aesp_proto::{Clock, Entropy, TenantId, Timestamp, chain};
use aesp_storage::{
    Commit, Engine, FdbEngine, FdbOptions, KeyProvider, Kind, Mutation, Range, Store, Transaction, row_key,
};
use tokio::time::Instant;

use super::{
    super::{
        Drilled, Error,
        census::{Census, everything},
        drill::{Found, Reached},
        logs::{self, Logs},
        restore::Step,
        shredded::Shredded,
    },
    agents::Agents,
    fdbrestore::{abort, restore_ranges},
    location::{Container, FdbLocation},
    times::{self, Times},
};
use crate::{
    Point, Scope,
    ops::Settings,
    restore_epoch::{self, Descent, NewEpoch, begin_epoch},
};

/// Agents that restore, where the section has none run.
const LEAST_AGENTS: u32 = 1;

/// Where a store is restored to.
#[derive(Clone, Debug)]
pub struct Destination {
    /// Of the cluster, which is locked for everybody meanwhile.
    pub cluster_file: PathBuf,
    /// Nothing may be under it.
    pub prefix: String,
}

/// What is restored, and where to.
#[derive(Clone, Copy, Debug)]
pub struct FdbWanted<'a> {
    /// The point in time.
    pub at: Point,
    /// The whole store, or one tenant.
    pub scope: Scope,
    /// The cluster and prefix that receive the rows.
    pub to: &'a Destination,
}

/// A store that a node may start on.
pub struct FdbOutcome {
    pub cluster: String,
    /// The backup that it was restored from.
    pub backup: String,
    pub version: u64,
    pub time: Timestamp,
    pub rows: u64,
    pub bytes: u64,
    /// The tenants whose keys were destroyed after the point, and were not brought back.
    pub destroyed: Vec<TenantId>,
    /// The tenants in which audit keys were destroyed after the point.
    pub erased_in: Vec<TenantId>,
    /// What after the point could not be read, so that keys destroyed there could not be found.
    pub unread_after: Option<String>,
    pub new_epoch: NewEpoch,
    pub logs: Logs,
}

/// A backup, and a version that it holds.
type Moment = (Container, u64);

/// Opens stores on FoundationDB.
struct Opener<'a> {
    fdb: &'a FdbOptions,
    provider: Arc<dyn KeyProvider>,
    clock: Arc<dyn Clock>,
    entropy: &'a Entropy,
}

impl Opener<'_> {
    async fn open(&self, to: &Destination) -> Result<Opened, Error> {
        let engine: Arc<dyn Engine> = Arc::new(engine(self.fdb, to).await?);
        let provider = Arc::clone(&self.provider);
        let store = Store::new(Arc::clone(&engine), provider, Arc::clone(&self.clock), self.entropy.clone());
        Ok(Opened { engine, store })
    }
}

/// A store at its destination.
struct Opened {
    engine: Arc<dyn Engine>,
    store: Store,
}

/// Has FoundationDB restore a store, verifies its audit logs and begins its restore epoch. Nodes are locked out until then.
///
/// # Errors
/// [`Error::PrefixInUse`], [`Error::NoBackup`], [`Error::Beyond`], those of FoundationDB's programs, or what is wrong with what
/// was restored. A store whose audit log does not verify stays for an investigation, and one with altered rows can serve: they
/// may have been so in every backup. Of all other failures nothing is left.
pub async fn restore(
    settings: &Settings,
    wanted: FdbWanted<'_>,
    provider: Arc<dyn KeyProvider>,
    clock: Arc<dyn Clock>,
    entropy: &Entropy,
    on_progress: &mut (dyn FnMut(Step) + Send),
) -> Result<FdbOutcome, Error> {
    let location = FdbLocation::of(settings)?;
    let fdb = settings.fdb.as_ref().ok_or(Error::Unconfigured)?;
    let opener = Opener { fdb, provider, clock, entropy };
    let opened = opener.open(wanted.to).await?;
    logs::attach_cold_archive(&opened.store, super::super::audit_archive(settings)?.as_ref());
    if !opened.store.run(|tx| Box::pin(claim(tx))).await? {
        return Err(in_use(wanted.to));
    }
    let restored =
        Box::pin(restore_claimed(settings, &location, wanted, &opened, &opener, on_progress)).await;
    let stays = matches!(restored, Ok(_) | Err(Error::Log { .. } | Error::Altered { .. }));
    if !stays && let Err(error) = clear_all(&*opened.engine).await {
        tracing::warn!(error = %chain(&error), "failed to remove the data of a failed restore");
    }
    restored
}

async fn restore_claimed(
    settings: &Settings,
    location: &FdbLocation,
    wanted: FdbWanted<'_>,
    opened: &Opened,
    opener: &Opener<'_>,
    on_progress: &mut (dyn FnMut(Step) + Send),
) -> Result<FdbOutcome, Error> {
    let FdbWanted { at, scope, to } = wanted;
    let count = settings.backup.as_ref().map_or(0, |section| section.fdb.agents).max(LEAST_AGENTS);
    let _agents = Agents::start(&location.tools, &to.cluster_file, count)?;
    let (point, ends) = find(location, at, to, opener).await?;
    let mut shredded = Shredded::default();
    let mut unread_after = None;
    for end in ends {
        // A store of its own, so that none of its keys is remembered.
        let later = opener.open(to).await?;
        let learnt = async {
            load(location, &end, scope, to, &later).await?;
            Ok::<_, Error>(shredded.learn(&later.store).await?)
        };
        match learnt.await {
            Ok(()) => {}
            Err(Error::Store(error)) if error.is_retryable() => return Err(error.into()),
            // An end that can't be read is why earlier points are restored.
            Err(error) => unread_after = Some(chain(&error)),
        }
    }
    load(location, &point, scope, to, opened).await?;

    let (container, version) = point;
    let Opened { engine, store } = opened;
    let removed = Box::pin(shredded.remove_from(store)).await?;
    let cluster = store.run(|tx| Box::pin(aesp_cluster::stored_id(tx))).await?.unwrap_or_default();
    let time = times::load(store).await?.time_of(version).unwrap_or(Timestamp(0));
    // Versions of another cluster mean nothing here.
    let (first, last) = times::keys();
    clear(&**engine, first, last).await?;
    let descent = Descent {
        cause: "restore",
        id: format!("{cluster}/{}/{version}", container.name),
        cluster: cluster.clone(),
        version,
        time,
    };
    let logs = logs::check(store, &*opener.clock, &mut |logs| on_progress(Step::Verifying(logs))).await?;
    let Census { rows, bytes, altered } = Census::of(store).await?;
    // Last: it lets nodes start, and a failure after it would remove a store that serves.
    let new_epoch =
        begin_epoch(store, Arc::clone(&opener.clock), opener.entropy, &descent, Duration::ZERO).await?;
    if altered > 0 {
        return Err(Error::Altered { backup: container.name, rows: altered });
    }
    Ok(FdbOutcome {
        cluster,
        backup: container.name,
        version,
        time,
        rows,
        bytes,
        destroyed: removed.deleted,
        erased_in: removed.erased_in,
        unread_after,
        new_epoch,
        logs,
    })
}

/// Restores the end of the backup into the cluster that the section names for drills, checks it, and removes it.
pub async fn drill(
    settings: &Settings,
    provider: Arc<dyn KeyProvider>,
    clock: Arc<dyn Clock>,
    entropy: &Entropy,
    on_progress: &mut (dyn FnMut(Step) + Send),
) -> Drilled {
    let at = clock.now();
    let started = Instant::now();
    let mut reached = Reached::default();
    let outcome = attempt(settings, provider, clock, entropy, on_progress).await.map(|outcome| {
        reached = Reached { end: Some(at.since(outcome.time)), version: outcome.version };
        Found { rows: outcome.rows, bytes: outcome.bytes, logs: outcome.logs }
    });
    Drilled::ended(at, started, reached, outcome)
}

async fn attempt(
    settings: &Settings,
    provider: Arc<dyn KeyProvider>,
    clock: Arc<dyn Clock>,
    entropy: &Entropy,
    on_progress: &mut (dyn FnMut(Step) + Send),
) -> Result<FdbOutcome, Error> {
    let section = settings.backup.as_ref().ok_or(Error::Unconfigured)?;
    let cluster_file = section.fdb.drill_cluster.clone().ok_or(Error::NoDrillCluster)?;
    let to = Destination { cluster_file, prefix: DRILL_PREFIX.into() };
    // A drill that was cut off has left the cluster locked, and rows in it.
    abort(&FdbLocation::of(settings)?, &to).await;
    let engine = engine(settings.fdb.as_ref().ok_or(Error::Unconfigured)?, &to).await?;
    clear_all(&engine).await?;
    let wanted = FdbWanted { at: Point::Latest, scope: Scope::Everything, to: &to };
    let restored = restore(settings, wanted, provider, clock, entropy, on_progress).await;
    let cleared = clear_all(&engine).await;
    let restored = restored?;
    cleared.map(|()| restored)
}

/// Under which drills restore. One at a time: the cluster is for nothing else.
const DRILL_PREFIX: &str = "aesp-drill";

async fn engine(fdb: &FdbOptions, to: &Destination) -> Result<FdbEngine, Error> {
    let options =
        FdbOptions { prefix: to.prefix.clone(), cluster_file: to.cluster_file.clone(), ..fdb.clone() };
    Ok(FdbEngine::open(options).await?)
}

fn in_use(to: &Destination) -> Error {
    Error::PrefixInUse { cluster_file: to.cluster_file.clone(), prefix: to.prefix.clone() }
}

/// Removes what lies between two keys, and leaves no name of a transaction as a store would.
async fn clear(engine: &dyn Engine, start: Vec<u8>, end: Vec<u8>) -> Result<(), Error> {
    let mutations = vec![Mutation::ClearRange { start, end }];
    engine.commit(Commit { mutations, ..Commit::default() }).await?;
    Ok(())
}

/// Locks nodes and other restores out of a prefix, and returns whether it was empty; if not, nothing is changed.
async fn claim(tx: &Transaction) -> Result<bool, aesp_storage::Error> {
    let empty = tx.range_raw(Range::new([0], everything().end).limit(1)).await?.is_empty();
    if empty {
        restore_epoch::lock_out_nodes(tx, "restore").await?;
    }
    Ok(empty)
}

/// Returns the keys that are restored. The row that locks nodes out is not the backup's but the one that stands there now.
fn ranges(scope: Scope) -> Vec<Range> {
    let around_epoch_row = |keys: Range| {
        let epoch_row = restore_epoch::key();
        let behind = [epoch_row.as_slice(), &[0]].concat();
        vec![Range::new(keys.start, epoch_row), Range::new(behind, keys.end)]
    };
    let Scope::Tenant(tenant) = scope else { return around_epoch_row(everything()) };
    let mut ranges = around_epoch_row(Range::prefix(TenantId::PLATFORM.as_bytes()));
    if tenant != TenantId::PLATFORM {
        ranges.push(Range::prefix(tenant.as_bytes()));
    }
    ranges
}

/// Puts the store of a version in the place of what the claimed destination holds.
async fn load(
    location: &FdbLocation,
    (container, version): &Moment,
    scope: Scope,
    to: &Destination,
    opened: &Opened,
) -> Result<(), Error> {
    // FoundationDB restores only to where nothing is.
    for keys in ranges(Scope::Everything) {
        clear(&*opened.engine, keys.start, keys.end).await?;
    }
    restore_ranges(location, container, *version, &ranges(scope), to).await?;
    // An emptied file is none of FoundationDB's errors, and what is empty would be initialised as a new store.
    let keys = row_key(TenantId::PLATFORM, Kind::TENANT_KEYS, &[]);
    if opened.engine.snapshot().await?.get(&keys).await?.is_none() {
        let what = format!("it holds no store at version {version}");
        return Err(Error::Damaged { backup: container.name.clone(), what });
    }
    Ok(opened.store.initialise().await?)
}

async fn clear_all(engine: &dyn Engine) -> Result<(), Error> {
    let all = everything();
    clear(engine, all.start, all.end).await
}

/// Finds the backup and the version that a point means, and the ends of backups that come after it.
async fn find(
    location: &FdbLocation,
    at: Point,
    to: &Destination,
    opener: &Opener<'_>,
) -> Result<(Moment, Vec<Moment>), Error> {
    let mut held = Vec::new();
    for container in location.containers().await?.into_iter().rev() {
        if let Some(range) = location.describe(&container).await?.range() {
            held.push((container, range));
        }
    }
    let Some((newest, (_, last))) = held.first().cloned() else {
        return Err(Error::NoBackup(location.target.clone()));
    };
    let version = match at {
        Point::Latest => return Ok(((newest, last), Vec::new())),
        Point::Version(version) => version.0,
        Point::Time(time) => {
            let times = match times_of_source(location, opener).await {
                Some(times) => times,
                None => times_of_backup(location, &newest, last, opener.fdb, to).await?,
            };
            times.version_at(time).ok_or(Error::BeforeMarks(time))?
        }
    };
    // A moment after the end of the last backup may be that of a commit that is not in it.
    let found = held.iter().find(|(_, (first, last))| (*first..=*last).contains(&version)).cloned();
    let versions = || held.iter().rev().map(|(_, range)| *range).collect();
    let (container, _) = found.ok_or_else(|| Error::Beyond { version, held: versions() })?;
    let point = (container, version);
    let ends = held.into_iter().map(|(container, (_, last))| (container, last));
    let later = ends.filter(|end| *end > point).collect();
    Ok((point, later))
}

/// Asks the store that the backup is of when its versions were, if it is still there.
async fn times_of_source(location: &FdbLocation, opener: &Opener<'_>) -> Option<Times> {
    let source = Destination { cluster_file: location.cluster_file.clone(), prefix: location.prefix.clone() };
    let opened = opener.open(&source).await;
    let times = match opened {
        Ok(opened) => times::load(&opened.store).await.ok()?,
        Err(error) => {
            tracing::info!(error = %chain(&error), "store unavailable; restoring its version times from the backup first");
            return None;
        }
    };
    (times != Times::default()).then_some(times)
}

/// Restores the part of a backup that says when its versions were, and reads it.
async fn times_of_backup(
    location: &FdbLocation,
    container: &Container,
    version: u64,
    fdb: &FdbOptions,
    to: &Destination,
) -> Result<Times, Error> {
    let (first, last) = times::keys();
    restore_ranges(location, container, version, &[Range::new(first, last)], to).await?;
    let engine = engine(fdb, to).await?;
    Ok(times::load_raw(&engine).await?)
}
