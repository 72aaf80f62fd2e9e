use std::{
    env,
    fs::{self, File},
    io::{BufReader, BufWriter, Write},
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use aesp_backup::{
    ArchiveKey, ClusterId,
    logical::{self, Wrapping},
    ops::{attach_cold_archive, audit_archive, flush_offline},
};
use aesp_node_config::Config;
use aesp_node_ops::{
    init::{STORE_VARIABLE, administrator::ensure_administrator},
    postgres,
};
use aesp_postgres::SNAPSHOT_LIFE;
use aesp_proto::{
    Clock, Entropy, SystemClock, TenantId,
    v1::{EventType, Outcome},
};
use aesp_storage::{Engine, FdbEngine, FileKeyProvider, KeyProvider, LmdbEngine};
use clap::Subcommand;
use data_encoding::BASE64;
use serde_json::json;

use super::{adopt::Adopt, config, context::Context, failure::Failure, progress, restored};

/// For how long a snapshot of FoundationDB is read, which keeps it for 5 s.
const FDB_KEEPS: Duration = Duration::from_secs(3);

/// The store as a whole or one tenant of it, offline: which one and under which key, the node's configuration says.
#[derive(Subcommand, Debug)]
pub enum Store {
    /// Create the store and its first administrator, unless they exist. For containers whose configuration and keys are mounted.
    Init {
        /// The SPIFFE id or DNS name in the client certificate with which the administrator logs in.
        #[arg(long, value_name = "IDENTITY")]
        admin_identity: String,
    },
    /// Export the store, or the tenant given by --tenant, to one file that any storage engine can import. Values stay encrypted.
    Export {
        /// The output file, which must not exist.
        #[arg(long = "file", short = 'f', value_name = "FILE")]
        file: PathBuf,
        /// The master key of the destination store, if it differs.
        #[arg(long, value_name = "FILE")]
        for_key: Option<PathBuf>,
    },
    /// Import an export into an empty store of any engine, under the configured master key. To import one tenant into another
    /// cluster's store, stop that cluster's nodes and give the tenant's id with --tenant.
    Import {
        /// The export file.
        #[arg(long = "file", short = 'f', value_name = "FILE")]
        file: PathBuf,
        /// Only check that the file is complete, unmodified and made for the configured key.
        #[arg(long)]
        check: bool,
        /// A new name for the tenant, if its name is taken in the destination.
        #[arg(long, value_name = "NAME")]
        rename: Option<String>,
    },
    /// Take a PostgreSQL database into use that was restored, or promoted after it lost commits. Stop all nodes first.
    Adopt(Adopt),
}

impl Store {
    /// Runs the command.
    pub async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let config = config::load(ctx, Vec::new())?;
        match self {
            Self::Init { admin_identity } => {
                let created = Box::pin(ensure_administrator(&config, &admin_identity)).await?;
                ctx.console.value(&json!({ "created": created }))
            }
            Self::Adopt(adopt) => Box::pin(adopt.run(ctx, &config)).await,
            Self::Export { file, for_key } => export(ctx, &config, &file, for_key.as_deref()).await,
            Self::Import { file, check: true, .. } => check(ctx, &config, &file).await,
            Self::Import { file, check: false, rename } => match &ctx.named_tenant {
                Some(named) => {
                    let tenant = named.parse::<TenantId>().map_err(|_| {
                        let next = "for a whole Host, leave out --tenant and unset AESP_TENANT; aesp store import --check shows which tenant an export holds";
                        Failure::usage("an export identifies its tenant by id only", next)
                    })?;
                    import_tenant(ctx, &config, &file, tenant, rename).await
                }
                None if rename.is_some() => {
                    let next = "name the tenant with --tenant";
                    Err(Failure::usage("--rename is for the export of one tenant", next))
                }
                None => import(ctx, &config, &file).await,
            },
        }
    }
}

/// What a command expects at `store.path`.
#[derive(Clone, Copy)]
enum Expected {
    Store,
    Nothing,
}

/// Opens the engine, and returns for how long it keeps a snapshot.
async fn engine(config: &Config, expected: Expected) -> Result<(Arc<dyn Engine>, Option<Duration>), Failure> {
    use aesp_node_config::Engine as Configured;
    let failed = |error: aesp_storage::Error| Failure::from(anyhow::Error::from(error));
    match config.store.engine() {
        Some(Configured::Lmdb(path)) => {
            Ok((Arc::new(LmdbEngine::open(&path, config.store.lmdb_options()).await.map_err(failed)?), None))
        }
        Some(Configured::Fdb(path)) => {
            let opened = FdbEngine::open(config.store.fdb.options(&path)).await.map_err(failed)?;
            Ok((Arc::new(opened), Some(FDB_KEEPS)))
        }
        Some(Configured::Postgres) => {
            let options = config.postgres_options().map_err(failed)?;
            let opened = match expected {
                Expected::Store => Box::pin(postgres::open(options)).await?,
                Expected::Nothing => Box::pin(postgres::create(options)).await?,
            };
            Ok((Arc::new(opened), Some(SNAPSHOT_LIFE / 2)))
        }
        _ => Err(Failure::usage("a store in memory has nothing to export", "name another in store.path")),
    }
}

pub(super) fn store_on(engine: &Arc<dyn Engine>, key: &Arc<dyn KeyProvider>) -> aesp_storage::Store {
    let clock: Arc<dyn Clock> = Arc::new(SystemClock);
    aesp_storage::Store::new(Arc::clone(engine), Arc::clone(key), clock, Entropy::from_system())
}

/// Checks the master key. With two stores at hand, the store may be the wrong one and not the key, so the error names it.
async fn initialise(store: &aesp_storage::Store, config: &Config) -> Result<(), Failure> {
    let Err(error) = store.initialise().await else { return Ok(()) };
    let is_wrong_key = matches!(error, aesp_storage::Error::WrongMasterKey);
    let failure = Failure::from(anyhow::Error::from(error));
    if !is_wrong_key {
        return Err(failure);
    }
    if env::var_os(STORE_VARIABLE).is_none() {
        return Err(failure.about(&config.store.path));
    }
    let subject = format!("{} (from {STORE_VARIABLE})", config.store.path);
    let next =
        format!("if you meant another store, unset {STORE_VARIABLE}; otherwise name its key in [keys]");
    Err(failure.about(subject).with_next(&next))
}

async fn export(ctx: &Context, config: &Config, file: &Path, for_key: Option<&Path>) -> Result<(), Failure> {
    if file.exists() {
        return Err(Failure::usage(format!("{} is there already", file.display()), "name another --file"));
    }
    aesp_node_ops::ensure_store(config)?;
    let key = aesp_node_ops::keys::open(&config.keys).await.map_err(anyhow::Error::from)?;
    let target = match for_key {
        Some(path) => {
            let provider = FileKeyProvider::open(path).map_err(anyhow::Error::from)?;
            let description = provider.describe();
            Some(ArchiveKey { provider: Arc::new(provider), description })
        }
        None => None,
    };
    let wrapping = Wrapping { source: Arc::clone(&key), target, source_description: key.describe() };
    let (engine, kept) = engine(config, Expected::Store).await?;
    let store = store_on(&engine, &key);
    initialise(&store, config).await?;
    let cluster = store.run(|tx| Box::pin(aesp_cluster::stored_id(tx))).await.map_err(anyhow::Error::from)?;
    let tenant = match &ctx.named_tenant {
        Some(named) => Some(tenant_source(&store, named).await?),
        None => None,
    };
    if let Some(named) = &ctx.named_tenant
        && env::var("AESP_TENANT").is_ok_and(|variable| variable == *named)
    {
        ctx.console.note(&format!(
            "warning: AESP_TENANT limits this export to the tenant {named}; unset it to export the whole Host"
        ))?;
    }
    let what = tenant.as_ref().map_or_else(|| "store".to_owned(), |of| format!("tenant:{}", of.header.id));
    record(&store, "store.export", &what, file).await?;
    let draft = file.with_extension("part");
    let mut out = BufWriter::new(File::create(&draft)?);
    let bar = progress::bytes("exported", None);
    let on_progress = &mut |manifest: &logical::Manifest| bar.set_position(manifest.bytes);
    let cluster = ClusterId(cluster.unwrap_or_default());
    let source = logical::Source { engine: &engine, cluster, kept, tenant };
    let exported = logical::export(&source, &wrapping, &SystemClock, &mut out, on_progress).await;
    bar.finish_and_clear();
    let exported = match exported {
        Ok(exported) => exported,
        Err(error) => {
            // Of use to nobody; that it can't be removed is not what went wrong.
            drop(fs::remove_file(&draft));
            return Err(error.into());
        }
    };
    out.flush()?;
    out.into_inner().map_err(|error| Failure::from(error.into_error()))?.sync_all()?;
    fs::rename(&draft, file)?;
    show(ctx, file, &exported, &json!({}))
}

/// Reads what the export of a tenant holds besides its rows.
async fn tenant_source(store: &aesp_storage::Store, named: &str) -> Result<logical::TenantSource, Failure> {
    let name = named.to_owned();
    let read = store.run(move |tx| {
        let name = name.clone();
        Box::pin(async move {
            let Some(id) = aesp_tenant::resolve(tx, &name).await? else {
                return Err(aesp_proto::Error::from(aesp_tenant::Error::NotFound));
            };
            let packed = aesp_tenant::pack(tx, id).await?;
            let keys = aesp_audit::batch_keys(tx).await?;
            let audit_keys = keys.iter().map(|key| BASE64.encode(&key.0)).collect();
            let sealed = aesp_audit::checkpoints::last(tx, id).await?;
            let checkpoint = sealed.map(|sealed| sealed.note);
            let header =
                logical::TenantHeader { id, log_epoch: tx.log_epoch().await?, audit_keys, checkpoint };
            Ok(logical::TenantSource { header, packed })
        })
    });
    Ok(read.await?)
}

/// Puts on record what somebody took out of the store, or brought into it.
async fn record(store: &aesp_storage::Store, action: &str, what: &str, file: &Path) -> Result<(), Failure> {
    let mut event = event(EventType::DataAccess, action, what);
    event.details.fields = vec![("file".into(), file.display().to_string())];
    append(store, event).await
}

/// Returns the platform's audit event for an offline command that succeeded.
pub(super) fn event(kind: EventType, action: &str, resource: &str) -> aesp_audit::Event {
    let mut event =
        aesp_audit::Event::new(&Entropy::from_system(), TenantId::PLATFORM, kind, action, Outcome::Success);
    event.details.resource = resource.into();
    event
}

/// Records an event without a node.
pub(super) async fn append(store: &aesp_storage::Store, event: aesp_audit::Event) -> Result<(), Failure> {
    let options = aesp_audit::Options { writers: 1, ..aesp_audit::Options::default() };
    let started =
        aesp_audit::Recorder::start(store.clone(), Arc::new(SystemClock), Entropy::from_system(), options)
            .await;
    let (recorder, writers) = started.map_err(aesp_proto::Error::from)?;
    recorder.append(vec![event]).await.map_err(aesp_proto::Error::from)?;
    drop(recorder);
    writers.stop().await;
    Ok(())
}

/// Ships a change that was made without a node. If that fails, the change stands, so `answer` only gets a warning.
pub(super) async fn back_up(config: &Config, key: Arc<dyn KeyProvider>, answer: &mut serde_json::Value) {
    let flushed = async {
        let settings = config.backup_settings()?;
        flush_offline(&settings, key).await
    };
    if let Err(error) = Box::pin(flushed).await {
        answer["warning"] = format!("only a running node can back this change up; {error:#}").into();
    }
}

fn open(file: &Path) -> Result<BufReader<File>, Failure> {
    let opened = File::open(file).map(BufReader::new);
    opened.map_err(|error| {
        Failure::usage(format!("can't read {}: {error}", file.display()), "name an export with --file")
    })
}

async fn check(ctx: &Context, config: &Config, file: &Path) -> Result<(), Failure> {
    let key = aesp_node_ops::keys::open(&config.keys).await.map_err(anyhow::Error::from)?;
    let exported = logical::check(&mut open(file)?, &*key).await?;
    show(ctx, file, &exported, &json!({ "checked": true }))
}

async fn import(ctx: &Context, config: &Config, file: &Path) -> Result<(), Failure> {
    let mut input = open(file)?;
    let key = aesp_node_ops::keys::open(&config.keys).await.map_err(anyhow::Error::from)?;
    let (engine, _) = engine(config, Expected::Nothing).await?;
    let store = store_on(&engine, &key);
    attach_cold_archive(
        &store,
        audit_archive(&config.backup_settings().map_err(anyhow::Error::from)?)?.as_ref(),
    );
    let bar = progress::bytes("imported", None);
    let clock: Arc<dyn Clock> = Arc::new(SystemClock);
    let on_progress = &mut |rows| bar.set_position(rows);
    let imported =
        logical::import(&mut input, &store, &*key, clock, &Entropy::from_system(), on_progress).await;
    bar.finish_and_clear();
    let (exported, new_epoch) = imported?;
    let more = json!({ "imported_into": config.store.path, "log_epoch": new_epoch.log_epoch });
    show(ctx, file, &exported, &more)?;
    ctx.console.note("\nAll users must log in again. Next:  start the nodes on the imported store")
}

async fn import_tenant(
    ctx: &Context,
    config: &Config,
    file: &Path,
    tenant: TenantId,
    rename: Option<String>,
) -> Result<(), Failure> {
    let mut input = open(file)?;
    let key = aesp_node_ops::keys::open(&config.keys).await.map_err(anyhow::Error::from)?;
    let held = logical::check(&mut input, &*key).await?.header.tenant;
    if let Some(held) = held.filter(|held| held.id != tenant) {
        let next = format!("name it: --tenant {}", held.id);
        return Err(Failure::usage(format!("{} holds another tenant", file.display()), next));
    }
    let (engine, _) = engine(config, Expected::Store).await?;
    let store = store_on(&engine, &key);
    attach_cold_archive(
        &store,
        audit_archive(&config.backup_settings().map_err(anyhow::Error::from)?)?.as_ref(),
    );
    initialise(&store, config).await?;
    let bar = progress::bytes("imported", None);
    let on_progress = &mut |rows| bar.set_position(rows);
    let adopt: logical::Adopt<'_> = &|tx| {
        let rename = rename.clone();
        Box::pin(async move {
            aesp_tenant::unpack(tx, tenant, rename.as_deref()).await?;
            Ok(())
        })
    };
    let clock: Arc<dyn Clock> = Arc::new(SystemClock);
    let entropy = Entropy::from_system();
    let target = logical::TenantTarget {
        store: &store,
        provider: &*key,
        watch_for: restored::watch_time(config),
        adopt,
    };
    let imported = logical::import_tenant(&mut input, target, clock, &entropy, on_progress).await;
    bar.finish_and_clear();
    let (exported, arrived) = imported?;
    record(&store, "store.import", &format!("tenant:{tenant}"), file).await?;
    let mut more = json!({ "imported_into": config.store.path, "log_epoch": arrived.log_epoch });
    back_up(config, Arc::clone(&key), &mut more).await;
    show(ctx, file, &exported, &more)?;
    ctx.console.note(
        "\nIts principals must log in again. Next:  start the nodes; offer the platform's tools to it, bind its certificates and\n\
         register its Runtimes, which are the platform's. Once it works here, delete it from the old cluster",
    )
}

fn show(
    ctx: &Context,
    file: &Path,
    exported: &logical::Exported,
    more: &serde_json::Value,
) -> Result<(), Failure> {
    let mut value = json!({
        "file": file,
        "cluster_id": exported.header.cluster,
        "version": exported.header.version,
        "exported_at_ms": exported.header.exported_at.0,
        "key_provider": exported.header.key_provider,
        "rows": exported.manifest.rows,
        "bytes": exported.manifest.bytes,
        "tenants": exported.manifest.tenants,
        "tenant_id": exported.header.tenant.as_ref().map(|tenant| tenant.id.to_string()),
    });
    if let Some(value) = value.as_object_mut()
        && let Some(more) = more.as_object()
    {
        value.extend(more.clone());
    }
    ctx.console.value(&value)
}
