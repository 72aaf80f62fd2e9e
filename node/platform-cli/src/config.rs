use std::{path::PathBuf, sync::Arc};

use aesp_node_config::{self as config, DEFAULT_FILE, Sources};
use aesp_node_ops::{cluster::check_files, postgres};
use aesp_node_tls::Material;
use aesp_proto::SystemClock;
use aesp_storage::KeyProvider;
use clap::Subcommand;
use serde_json::json;

use super::{context::Context, failure::Failure};

/// Looked for when no file is named: of one's own, then as `aesp init` makes it.
const USUAL_FILES: [&str; 2] = ["aesp.toml", "aesp-data/aesp.toml"];

/// Check or print a node's configuration.
#[derive(Subcommand, Debug)]
pub enum Config {
    /// Check that a node can start: the configuration, certificates, master key and store.
    Check,
    /// Show the effective configuration, from the file and environment variables.
    Show,
    /// Print a configuration file with every default.
    Default,
}

impl Config {
    /// Runs the command.
    pub async fn run(self, ctx: &Context) -> Result<(), Failure> {
        match self {
            Self::Default => ctx.console.value(&DEFAULT_FILE.trim_end().into()),
            Self::Show => {
                let config = load(ctx, Vec::new())?;
                match toml::to_string(&config) {
                    Ok(text) if ctx.console.format == super::console::Format::Table => {
                        ctx.console.value(&text.trim_end().into())
                    }
                    _ => ctx.console.value(&json!(config)),
                }
            }
            Self::Check => {
                let config = load(ctx, Vec::new())?;
                let clock: Arc<dyn aesp_proto::Clock> = Arc::new(SystemClock);
                Material::load(&config.tls, &clock)?;
                let cluster =
                    if check_files(&config, &clock)? { "usable" } else { "none: the node is alone" };
                let store = Box::pin(check_store(&config)).await?;
                ctx.console.value(&json!({
                    "configuration": "valid",
                    "tls": "usable",
                    "cluster": cluster,
                    "master_key": "usable",
                    "store": store,
                }))
            }
        }
    }
}

/// Opens the master key and, with LMDB and PostgreSQL, reads the store with it. Returns what was found of the store.
async fn check_store(config: &config::Config) -> anyhow::Result<String> {
    let key = aesp_node_ops::keys::open(&config.keys).await?;
    let findings = match config.store.engine() {
        Some(config::Engine::Lmdb(_)) => {
            read_store(config, key).await?;
            Vec::new()
        }
        Some(config::Engine::Postgres) => postgres::inspect(config.postgres_options()?, key).await?.findings,
        _ => return Ok("not checked: the node opens it when it starts".into()),
    };
    if findings.is_empty() {
        return Ok("usable".into());
    }
    let warnings: Vec<_> = findings.iter().map(|one| format!("{} ({})", one.problem, one.remedy)).collect();
    Ok(format!("usable, but {}", warnings.join("; ")))
}

/// Opens the store, and decrypts the platform's keys with the master key.
pub(crate) async fn read_store(config: &config::Config, key: Arc<dyn KeyProvider>) -> anyhow::Result<()> {
    let store = aesp_node_ops::open_store(config, key).await?;
    Ok(aesp_node_ops::read_platform_keys(&store).await?)
}

/// Returns the configuration file of this machine's node: the named one, or a usual one that exists.
pub(crate) fn file(ctx: &Context) -> Option<PathBuf> {
    ctx.config.clone().or_else(|| USUAL_FILES.iter().map(PathBuf::from).find(|file| file.exists()))
}

/// Loads the configuration of this machine's node: the named file or the usual one, variables, flags.
pub(crate) fn load(ctx: &Context, flags: Vec<(String, String, String)>) -> Result<config::Config, Failure> {
    let environment = std::env::vars_os()
        .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)))
        .collect();
    let sources = Sources { file: file(ctx), environment, flags };
    Ok(config::load(&sources)?)
}
