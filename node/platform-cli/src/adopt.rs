use std::sync::Arc;

use aesp_backup::ops::{Adopted, Adoption, adopt};
use aesp_node_config::{Config, Engine};
use aesp_proto::{Entropy, SystemClock};
use clap::Args;
use serde_json::json;

use super::{context::Context, failure::Failure, progress, restored};

/// Take a PostgreSQL database into use that was restored, or promoted after it lost commits. Stop all nodes first.
#[derive(Args, Debug)]
pub struct Adopt {
    /// A later state of the store, such as the old database, so that the keys destroyed since stay destroyed. A URL, or a reference to
    /// one such as env:NAME; may be repeated. Each is marked as replaced, so that no node serves on it.
    #[arg(long, value_name = "URL")]
    later: Vec<String>,
    /// Don't mark the databases of --later as replaced. Use it to adopt a scratch copy, on which no node will serve.
    #[arg(long, requires = "later")]
    keep_later: bool,
    /// Don't verify the audit logs, which reads every event.
    #[arg(long)]
    no_verify: bool,
}

impl Adopt {
    pub(crate) async fn run(self, ctx: &Context, config: &Config) -> Result<(), Failure> {
        if config.store.engine() != Some(Engine::Postgres) {
            let next =
                "name the restored database in store.path; other stores are restored with: aesp restore";
            return Err(Failure::usage("only a store on PostgreSQL is adopted", next));
        }
        if ctx.named_tenant.is_some() {
            return Err(Failure::usage("a database is adopted with all its tenants", "leave --tenant out"));
        }
        let key = aesp_node_ops::keys::open(&config.keys).await.map_err(anyhow::Error::from)?;
        let options = config.postgres_options().map_err(anyhow::Error::from)?;
        let options = Box::pin(restored::locate(&options, "store.path")).await?;
        let engine = Box::pin(restored::engine(&options, "store.path")).await?;
        engine.ensure_commits().await.map_err(anyhow::Error::from)?;
        let database = restored::database(config, &options.url, engine.clone(), &key)?;
        let mut later = Vec::new();
        let mut later_engines = Vec::new();
        for url in &self.later {
            let options = Box::pin(restored::options(config, "--later", url)).await?;
            let options = Box::pin(restored::locate(&options, "--later")).await?;
            let engine = Box::pin(restored::engine(&options, "--later")).await?;
            later.push(restored::database(config, &options.url, engine.clone(), &key)?);
            later_engines.push(engine);
        }
        let watch_for = restored::watch_time(config);
        let adoption = Adoption { restored: &database, later: &later, verify: !self.no_verify, watch_for };
        let mut bar = progress::Steps::default();
        let entropy = Entropy::from_system();
        let adopted =
            Box::pin(adopt(adoption, Arc::new(SystemClock), &entropy, &mut |step| bar.show(step))).await;
        bar.finish();
        let adopted = adopted?;
        // Only now: after a refusal or a failure, the nodes can go on with the old database.
        let mut replaced = Vec::new();
        if !self.keep_later {
            for (old, old_engine) in later.iter().zip(&later_engines) {
                old_engine.mark_replaced(&database.name).await.map_err(anyhow::Error::from)?;
                replaced.push(old.name.clone());
            }
        }
        engine.accept_history().await.map_err(anyhow::Error::from)?;
        Self::show(ctx, &database.name, &replaced, &adopted)
    }

    fn show(ctx: &Context, database: &str, replaced: &[String], adopted: &Adopted) -> Result<(), Failure> {
        ctx.console.value(&json!({
            "adopted": database,
            "replaced": replaced,
            "cluster_id": adopted.cluster,
            "version": adopted.version,
            "restored_to_ms": adopted.time.0,
            "keys_destroyed_since": adopted.destroyed.iter().map(ToString::to_string).collect::<Vec<_>>(),
            "audit_keys_destroyed_since": adopted.erased_in.iter().map(ToString::to_string).collect::<Vec<_>>(),
            "later_to_ms": adopted.later_to.map(|end| end.0),
            "unread_after": adopted.unread_after(),
            "log_epoch": adopted.new_epoch.log_epoch,
            "tenants": adopted.new_epoch.tenants,
            "events_verified": adopted.logs.events,
        }))?;
        super::restore::advise_of(
            ctx,
            "start the nodes, then take a base backup",
            adopted.unread_after().is_some(),
        )
    }
}
