use std::{path::PathBuf, sync::Arc, time::Duration};

use aesp_backup::{
    Point, Scope, Version,
    ops::{Destination, FdbWanted, Location, Wanted, restore, restore_fdb},
};
use aesp_node_config::{Config, Engine};
use aesp_proto::{Entropy, SystemClock, TenantId, Timestamp};
use clap::Args;
use data_encoding::HEXLOWER;
use serde_json::json;
use tokio::time::Instant;

use super::{config, context::Context, failure::Failure, progress};

/// Restore a backup into an empty store, offline. Which archive and which keys, the node's configuration says.
#[derive(Args, Debug)]
pub struct Restore {
    /// The point to restore to: `latest`, a time such as 2026-11-26T14:03:05.250Z or 90m (ago), or a version. A number is a version.
    #[arg(long, value_parser = point)]
    at: Point,
    /// The new store. For LMDB, a new or empty directory. For FoundationDB, a cluster file; that cluster is locked during the restore
    /// [default for FoundationDB: the one in store.path].
    #[arg(long, value_name = "PATH")]
    into: Option<PathBuf>,
    /// FoundationDB only: the key prefix of the new store, which must be unused [default: store.fdb.prefix].
    #[arg(long)]
    prefix: Option<String>,
}

fn point(text: &str) -> Result<Point, String> {
    if text == "latest" {
        return Ok(Point::Latest);
    }
    if let Ok(version) = text.parse() {
        return Ok(Point::Version(Version(version)));
    }
    let at = crate::when::past(text)
        .map_err(|forms| format!("for a time, {forms}; or write latest, or a version"))?;
    Ok(Point::Time(Timestamp(at)))
}

impl Restore {
    /// Runs the command.
    pub async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let scope = match &ctx.named_tenant {
            None => Scope::Everything,
            Some(named) => Scope::Tenant(named.parse::<TenantId>().map_err(|_| {
                let next = "aesp tenant list shows ids; without --tenant everything is restored";
                Failure::usage("a restore needs the tenant's id, not its name", next)
            })?),
        };
        let config = config::load(ctx, Vec::new())?;
        if config.store.engine() == Some(Engine::Postgres) {
            let next =
                "restore the database with PostgreSQL's tools, name it in store.path, then: aesp store adopt";
            return Err(Failure::usage("the Host takes no backups of a store on PostgreSQL", next));
        }
        if let Some(Engine::Fdb(cluster_file)) = config.store.engine() {
            return self.run_fdb(ctx, &config, scope, cluster_file).await;
        }
        if self.prefix.is_some() {
            return Err(Failure::usage("a store on lmdb has no prefix", "leave --prefix out"));
        }
        let into = self.into.ok_or_else(|| {
            Failure::usage("a restore needs a folder", "name one that is not there yet with --into")
        })?;
        let place = Location::of(
            &config.backup_settings().map_err(anyhow::Error::from)?,
            aesp_node_ops::keys::open(&config.keys).await.map_err(anyhow::Error::from)?,
        )?;
        let wanted = Wanted { at: self.at, scope, into: &into, options: config.store.lmdb_options() };
        let started = Instant::now();
        let mut bar = progress::Steps::default();
        let clock = Arc::new(SystemClock);
        let entropy = Entropy::from_system();
        let outcome = restore(&place, wanted, clock, &entropy, &mut |step| bar.show(step)).await;
        bar.finish();
        let outcome = outcome?;
        let restored = &outcome.restored;
        let took = started.elapsed();
        ctx.console.value(&json!({
            "restored": into,
            "scope": name_of(scope),
            "cluster_id": outcome.cluster,
            "version": restored.version.0,
            "restored_to_ms": restored.time.0,
            "backup_id": restored.snapshot.to_string(),
            "commits": restored.commits,
            "rows": restored.rows,
            "bytes": restored.bytes,
            "digest": HEXLOWER.encode(&restored.digest),
            "keys_destroyed_since": restored.destroyed.iter().map(ToString::to_string).collect::<Vec<_>>(),
            "audit_keys_destroyed_since": outcome.erased_in.iter().map(ToString::to_string).collect::<Vec<_>>(),
            "unread_after": restored.unread_after,
            "log_epoch": outcome.new_epoch.log_epoch,
            "tenants": outcome.logs.tenants,
            "events_verified": outcome.logs.events,
            "took_ms": u64::try_from(took.as_millis()).unwrap_or(u64::MAX),
            "bytes_per_second": per_second(restored.bytes, took),
        }))?;
        let store = format!("store.path = \"lmdb:{}\"", std::path::absolute(&into)?.display());
        advise(ctx, scope, &store, restored.unread_after.is_some())
    }

    async fn run_fdb(
        self,
        ctx: &Context,
        config: &Config,
        scope: Scope,
        own: PathBuf,
    ) -> Result<(), Failure> {
        let to = Destination {
            cluster_file: self.into.unwrap_or(own),
            prefix: self.prefix.unwrap_or_else(|| config.store.fdb.prefix.clone()),
        };
        let settings = config.backup_settings().map_err(anyhow::Error::from)?;
        let provider = aesp_node_ops::keys::open(&config.keys).await.map_err(anyhow::Error::from)?;
        let started = Instant::now();
        let mut bar = progress::Steps::default();
        let clock = Arc::new(SystemClock);
        let entropy = Entropy::from_system();
        let wanted = FdbWanted { at: self.at, scope, to: &to };
        let restored =
            restore_fdb(&settings, wanted, provider, clock, &entropy, &mut |step| bar.show(step)).await;
        bar.finish();
        let outcome = restored?;
        let took = started.elapsed();
        ctx.console.value(&json!({
            "restored": to.cluster_file,
            "prefix": to.prefix,
            "scope": name_of(scope),
            "cluster_id": outcome.cluster,
            "version": outcome.version,
            "restored_to_ms": outcome.time.0,
            "backup_id": outcome.backup,
            "rows": outcome.rows,
            "bytes": outcome.bytes,
            "keys_destroyed_since": outcome.destroyed.iter().map(ToString::to_string).collect::<Vec<_>>(),
            "audit_keys_destroyed_since": outcome.erased_in.iter().map(ToString::to_string).collect::<Vec<_>>(),
            "unread_after": outcome.unread_after,
            "log_epoch": outcome.new_epoch.log_epoch,
            "tenants": outcome.logs.tenants,
            "events_verified": outcome.logs.events,
            "took_ms": u64::try_from(took.as_millis()).unwrap_or(u64::MAX),
            "bytes_per_second": per_second(outcome.bytes, took),
        }))?;
        let store = format!(
            "store.path = \"fdb:{}\" and store.fdb.prefix = \"{}\"",
            std::path::absolute(&to.cluster_file)?.display(),
            to.prefix
        );
        advise(ctx, scope, &store, outcome.unread_after.is_some())
    }
}

fn name_of(scope: Scope) -> String {
    match scope {
        Scope::Everything => "everything".to_owned(),
        Scope::Tenant(tenant) => tenant.to_string(),
    }
}

/// Says what to do with the store that these settings name.
fn advise(ctx: &Context, scope: Scope, store: &str, unread: bool) -> Result<(), Failure> {
    let next = match scope {
        Scope::Everything => format!("set {store}, start the nodes, then aesp backup now"),
        Scope::Tenant(tenant) => {
            format!("with {store}: aesp store export --tenant {tenant}; see docs/operations/backup.md")
        }
    };
    advise_of(ctx, &next, unread)
}

/// Says what a restore has undone, and what to do next.
pub(super) fn advise_of(ctx: &Context, next: &str, unread: bool) -> Result<(), Failure> {
    if unread {
        ctx.console.note("\nKeys that were destroyed after that moment may be back (unread_after): delete and erase again.")?;
    }
    ctx.console.note(&format!(
        "\nAll users must log in again. API keys and passwords are as they were at that moment: revoke again what was revoked since.\n\
         Next:  {next}",
    ))
}

fn per_second(bytes: u64, took: Duration) -> u64 {
    let ms = u64::try_from(took.as_millis()).unwrap_or(u64::MAX).max(1);
    bytes.saturating_mul(1_000) / ms
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn points_are_read_as_people_write_them() {
        assert_eq!(point("latest"), Ok(Point::Latest));
        assert_eq!(point("4711"), Ok(Point::Version(Version(4_711))));
        assert_eq!(point("1970-01-01T00:00:01.250Z"), Ok(Point::Time(Timestamp(1_250))));
        assert_eq!(point("1970-01-01T02:00:01+02:00"), Ok(Point::Time(Timestamp(1_000))));
        for wrong in ["", "yesterday", "2026-11-31", "-1"] {
            assert!(point(wrong).is_err(), "{wrong}");
        }
    }
}
