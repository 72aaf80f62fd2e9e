//! Finds PostgreSQL's programs, and runs them as a user that they accept.

use std::{
    env, fs,
    os::unix::fs::{PermissionsExt, chown},
    path::{Path, PathBuf},
    process::Stdio,
};

use anyhow::{Context, ensure};
use rustix::process::geteuid;
use tokio::process::Command;

use crate::soon;

/// The user and group `nobody`. PostgreSQL and PgBouncer refuse to run as root.
const NOBODY: u32 = 65_534;

/// Returns the folder that `AESP_POSTGRES_BIN` names, or that of Debian's newest server.
///
/// # Errors
/// When there is none.
pub fn program_folder() -> anyhow::Result<PathBuf> {
    if let Some(named) = env::var_os("AESP_POSTGRES_BIN") {
        return Ok(named.into());
    }
    let folder = |major: u32| PathBuf::from(format!("/usr/lib/postgresql/{major}/bin"));
    let found = (14..100).rev().map(folder).find(|folder| folder.join("postgres").is_file());
    found.context(
        "PostgreSQL 14 or later is not installed: run scripts/install-peers, or set AESP_POSTGRES_BIN",
    )
}

/// Returns a command that runs in `folder` as the server's user. It inherits none of the caller's `PG…` variables.
pub(super) fn command(program: &Path, folder: &Path) -> Command {
    let mut command = Command::new(program);
    command.env_clear().env("PATH", "/usr/bin:/bin").env("LC_ALL", "C");
    command.current_dir(folder).stdin(Stdio::null());
    if geteuid().is_root() {
        command.uid(NOBODY).gid(NOBODY);
    }
    command
}

/// Runs a command to its end, and returns what it printed, without the last line break.
pub(super) async fn output_of(mut command: Command) -> anyhow::Result<String> {
    let shown = format!("{:?}", command.as_std());
    let output = soon(&shown, Box::pin(command.kill_on_drop(true).output())).await?;
    let output = output.with_context(|| format!("can't start {shown}"))?;
    let said = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{shown}: {}: {}", output.status, said.trim());
    Ok(String::from_utf8_lossy(&output.stdout).trim_end().to_owned())
}

/// Makes a file or an empty folder the server's.
pub(super) fn give(path: &Path) -> anyhow::Result<()> {
    if geteuid().is_root() {
        chown(path, Some(NOBODY), Some(NOBODY))?;
    }
    Ok(())
}

/// Writes a file that only the server's user can read.
pub(super) fn write(path: &Path, contents: &str) -> anyhow::Result<()> {
    fs::write(path, contents)?;
    fs::set_permissions(path, fs::Permissions::from_mode(0o600))?;
    give(path)
}

/// Copies a folder to a path that doesn't exist yet. The copy is the server's.
pub(super) async fn copy(from: &Path, to: &Path) -> anyhow::Result<()> {
    let mut cp = Command::new("cp");
    cp.arg("-RT").arg(from).arg(to);
    output_of(cp).await?;
    if geteuid().is_root() {
        let mut own = Command::new("chown");
        own.arg("-R").arg(format!("{NOBODY}:{NOBODY}")).arg(to);
        output_of(own).await?;
    }
    Ok(())
}
