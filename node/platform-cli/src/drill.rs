use std::{path::PathBuf, sync::Arc};

use aesp_backup::ops::{Drilled, Location, PostgresDrill, drill, drill_fdb, drill_postgres};
use aesp_node_config::{Config, Engine};
use aesp_node_ops::{open_store, postgres};
use aesp_postgres::PostgresEngine;
use aesp_proto::{Clock, Entropy, SystemClock, Timestamp};
use aesp_storage::KeyProvider;
use clap::Args;
use serde_json::json;

use super::{config, context::Context, failure::Failure, progress, restored};

/// Restore the latest backup into a scratch folder or cluster, check everything, and record how long it took and what would be
/// lost.
#[derive(Args, Debug)]
pub struct Drill {
    /// Where to restore to [default: backup.scratch_dir, or backup.fdb.drill_cluster for FoundationDB]. The restored data is removed
    /// afterwards.
    #[arg(long, value_name = "PATH")]
    scratch: Option<PathBuf>,
    /// Don't record the drill. Use this on a machine that has the archive and the keys, but not the store.
    #[arg(long)]
    no_record: bool,
    /// PostgreSQL only: the copy that you have restored with its tools. A URL, or a reference to one such as env:NAME.
    #[arg(long, value_name = "URL", conflicts_with = "scratch")]
    restored: Option<String>,
    /// When the restore of that copy began, such as 2026-11-26T14:00:00Z or 20m (ago). RPO and RTO count from then [default: now].
    #[arg(long, value_name = "TIME", value_parser = crate::when::past, requires = "restored")]
    started: Option<i64>,
}

impl Drill {
    /// Runs the command.
    pub async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut config = config::load(ctx, Vec::new())?;
        if config.store.engine() == Some(Engine::Postgres) {
            return Box::pin(self.run_postgres(ctx, &config)).await;
        }
        if self.restored.is_some() {
            return Err(Failure::usage("--restored is for a store on PostgreSQL", "leave it out"));
        }
        let key = aesp_node_ops::keys::open(&config.keys).await.map_err(anyhow::Error::from)?;
        let fdb = matches!(config.store.engine(), Some(Engine::Fdb(_)));
        let settings = config.backup_settings().map_err(anyhow::Error::from)?;
        let place = if fdb { None } else { Some(Location::of(&settings, Arc::clone(&key))?) };
        let store = if self.no_record { None } else { Some(recorded_in(&config, Arc::clone(&key)).await?) };
        let mut section = config.backup.clone().unwrap_or_default();
        let mut bar = progress::Steps::default();
        let clock: Arc<dyn Clock> = Arc::new(SystemClock);
        let entropy = Entropy::from_system();
        let on_progress = &mut |step| bar.show(step);
        let drilled = match place {
            Some(place) => {
                let scratch = self.scratch.unwrap_or(section.scratch_dir);
                drill(
                    &place,
                    &scratch,
                    config.store.lmdb_options(),
                    Arc::clone(&clock),
                    &entropy,
                    on_progress,
                )
                .await
            }
            None => {
                section.fdb.drill_cluster = self.scratch.or(section.fdb.drill_cluster);
                config.backup = config.backup.map(|_| section);
                drill_fdb(&settings, key, Arc::clone(&clock), &entropy, on_progress).await
            }
        };
        bar.finish();
        if let Some(store) = store {
            record(&drilled, store, clock, &entropy).await?;
        }
        show(ctx, drilled, !self.no_record)
    }

    async fn run_postgres(self, ctx: &Context, config: &Config) -> Result<(), Failure> {
        let Some(url) = &self.restored else {
            let next = "restore a backup into a scratch server, then: aesp drill --restored URL";
            return Err(Failure::usage("on PostgreSQL, a drill checks a copy that you have restored", next));
        };
        let now = SystemClock.now();
        let began = self.started.map_or(now, Timestamp);
        if began > now {
            return Err(Failure::usage(
                "--started is in the future",
                "give the time at which the restore began",
            ));
        }
        let key = aesp_node_ops::keys::open(&config.keys).await.map_err(anyhow::Error::from)?;
        let copy = Box::pin(restored::options(config, "--restored", url)).await?;
        let damage = Box::pin(restored::damage(&copy, "--restored")).await?;
        let mut live = None;
        if !self.no_record {
            let options = config.postgres_options().map_err(anyhow::Error::from)?;
            let engine = Box::pin(postgres::open(options.clone())).await?;
            live = Some(restored::database(config, &options.url, engine, &key)?);
        }
        let entropy = Entropy::from_system();
        let drilled = if let Some(error) = damage {
            Drilled::failed(began, error)
        } else {
            let engine = PostgresEngine::open_restored(copy.clone()).await.map_err(anyhow::Error::from)?;
            let copy = restored::database(config, &copy.url, engine, &key)?;
            let watch_for = restored::watch_time(config);
            let wanted = PostgresDrill { restored: &copy, live: live.as_ref(), began, watch_for };
            let mut bar = progress::Steps::default();
            let drilled =
                Box::pin(drill_postgres(wanted, &SystemClock, &entropy, &mut |step| bar.show(step))).await;
            bar.finish();
            drilled?
        };
        if let Some(live) = live {
            record(&drilled, live.store, Arc::new(SystemClock), &entropy).await?;
        }
        show(ctx, drilled, !self.no_record)
    }
}

/// Opens the store that nodes may be serving on.
async fn recorded_in(config: &Config, key: Arc<dyn KeyProvider>) -> Result<aesp_storage::Store, Failure> {
    let there = match config.store.engine() {
        Some(Engine::Lmdb(path)) => path.join("data.mdb").exists(),
        // Only opening the cluster shows whether it exists.
        Some(Engine::Fdb(_)) => true,
        _ => false,
    };
    if !there {
        let next = "run it where the store is, or give --no-record";
        return Err(Failure::local(
            format!("there is no store at {} to record the drill in", config.store.path),
            next,
        ));
    }
    let store = open_store(config, key).await?;
    store.initialise().await.map_err(anyhow::Error::from)?;
    Ok(store)
}

async fn record(
    drilled: &Drilled,
    store: aesp_storage::Store,
    clock: Arc<dyn Clock>,
    entropy: &Entropy,
) -> Result<(), Failure> {
    let options = aesp_audit::Options { writers: 1, ..aesp_audit::Options::default() };
    let started = aesp_audit::Recorder::start(store, clock, entropy.clone(), options).await;
    let (recorder, writers) = started.map_err(aesp_proto::Error::from)?;
    drilled.record(&recorder, entropy).await?;
    drop(recorder);
    writers.stop().await;
    Ok(())
}

fn show(ctx: &Context, drilled: Drilled, recorded: bool) -> Result<(), Failure> {
    if let Some(error) = drilled.error {
        return Err(error.into());
    }
    let found = drilled.found.ok_or_else(|| Failure::local("the drill found nothing", "report this"))?;
    ctx.console.value(&json!({
        "passed": true,
        "at_ms": drilled.row.at.0,
        "version": drilled.row.version,
        "rpo_ms": drilled.row.rpo_ms,
        "rto_ms": drilled.row.rto_ms,
        "rows": found.rows,
        "bytes": found.bytes,
        "tenants": found.logs.tenants,
        "events_verified": found.logs.events,
        "recorded": recorded,
    }))
}
