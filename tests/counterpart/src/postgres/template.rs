//! Makes data directories. `initdb` runs once for each version, and later servers start from a copy of its result.

use std::{
    env,
    fs::{self, File},
    path::PathBuf,
};

use anyhow::Context;

use super::{
    DATABASE, PASSWORD, Postgres, USER,
    programs::{copy, output_of},
};

/// Raise it with each change to [`initialise`].
const REVISION: u32 = 1;

/// Copies the template to the server's data directory. Makes the template if there is none.
pub(super) async fn instantiate(server: &Postgres) -> anyhow::Result<()> {
    let mut version = server.command("postgres");
    version.arg("--version");
    let version = output_of(version).await?.replace(|letter: char| !letter.is_ascii_alphanumeric(), "-");
    let templates = templates()?;
    let template = templates.join(format!("{REVISION}-{version}"));
    if template.is_dir() {
        return copy(&template, &server.data()).await;
    }
    initialise(server).await?;
    fs::create_dir_all(&templates)?;
    let staging = tempfile::tempdir_in(&templates)?;
    let staged = staging.path().join("data");
    copy(&server.data(), &staged).await?;
    match fs::rename(&staged, &template) {
        // Another test was faster.
        Err(_) if template.is_dir() => Ok(()),
        renamed => Ok(renamed?),
    }
}

/// Runs `initdb`, and creates the role and its database.
pub(super) async fn initialise(server: &Postgres) -> anyhow::Result<()> {
    let mut initdb = server.command("initdb");
    initdb.args(["--no-sync", "--username=postgres", "--auth=trust", "--encoding=UTF8", "--locale=C"]);
    output_of(initdb).await?;
    let script = server.folder().join("create.sql");
    let role = format!("CREATE ROLE {USER} LOGIN PASSWORD '{PASSWORD}'");
    fs::write(&script, format!("{role}\nCREATE DATABASE {DATABASE} OWNER {USER}\n"))?;
    let mut single = server.command("postgres");
    single.args(["--single", "-F", "-c", "exit_on_error=on", "postgres"]).stdin(File::open(script)?);
    output_of(single).await?;
    Ok(())
}

fn templates() -> anyhow::Result<PathBuf> {
    let home = env::var_os("HOME").map(|home| PathBuf::from(home).join(".cache/aesp"));
    let peers = env::var_os("AESP_PEERS_DIR").map(PathBuf::from).or(home);
    Ok(peers.context("PostgreSQL's template needs a folder: set HOME or AESP_PEERS_DIR")?.join("postgres"))
}
