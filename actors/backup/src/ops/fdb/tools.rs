use std::{
    ffi::{OsStr, OsString},
    path::{Path, PathBuf},
    process::Stdio,
    sync::Arc,
    time::Duration,
};

use aesp_storage::FdbTls;
use tokio::{process::Command, time::timeout};

use super::{super::Error, credentials::Credentials};
use crate::ops::BackupFdb;

/// FoundationDB's programs, and what they are given: nothing of this process's environment but `PATH`.
#[derive(Clone, Debug)]
pub(crate) struct Tools {
    programs: PathBuf,
    agent: PathBuf,
    agent_knobs: &'static [(&'static str, &'static str)],
    environment: Vec<(OsString, OsString)>,
    credentials: Option<Arc<Credentials>>,
}

/// The timeout of a command that only reads.
pub(super) const QUERY_TIMEOUT: Duration = Duration::from_secs(60);

/// The end of what a program said that is repeated.
const REPEATED_BYTES: usize = 600;

impl Tools {
    /// Takes the programs that the section names.
    ///
    /// # Errors
    /// [`Error::Program`] if one is not there.
    pub(super) fn of(
        section: &BackupFdb,
        tls: Option<&FdbTls>,
        credentials: Option<Credentials>,
    ) -> Result<Self, Error> {
        let mut environment = Vec::new();
        let mut give = |name: &str, value: &OsStr| environment.push((name.into(), value.to_owned()));
        if let Some(path) = std::env::var_os("PATH") {
            give("PATH", &path);
        }
        if let Some(tls) = tls {
            give("FDB_TLS_CERTIFICATE_FILE", tls.certificate.as_os_str());
            give("FDB_TLS_KEY_FILE", tls.key.as_os_str());
            give("FDB_TLS_CA_FILE", tls.ca.as_os_str());
            if let Some(rule) = &tls.verify_peers {
                give("FDB_TLS_VERIFY_PEERS", rule.as_ref());
            }
        }
        if let Some(credentials) = &credentials {
            give("FDB_BLOB_CREDENTIALS", credentials.path().as_os_str());
        }
        let tools = Self {
            programs: section.programs.clone(),
            agent: section.agent.clone(),
            agent_knobs: &[],
            environment,
            credentials: credentials.map(Arc::new),
        };
        let agent = (section.agents > 0).then_some(&tools.agent);
        for program in [&tools.path("fdbbackup"), &tools.path("fdbrestore")].into_iter().chain(agent) {
            std::fs::metadata(program).map_err(|source| Error::program(program, source))?;
        }
        Ok(tools)
    }

    #[cfg(test)]
    pub(super) fn unchecked(section: &BackupFdb) -> Self {
        Self {
            programs: section.programs.clone(),
            agent: section.agent.clone(),
            agent_knobs: &[],
            environment: Vec::new(),
            credentials: None,
        }
    }

    pub(super) fn with_agent_knobs(self, agent_knobs: &'static [(&'static str, &'static str)]) -> Self {
        Self { agent_knobs, ..self }
    }

    fn path(&self, program: &str) -> PathBuf {
        self.programs.join(program)
    }

    fn command(&self, program: &Path) -> Command {
        let mut command = Command::new(program);
        command.env_clear().envs(self.environment.iter().cloned()).stdin(Stdio::null()).kill_on_drop(true);
        command
    }

    /// Returns the command of an agent that works for a cluster.
    pub(super) fn agent(&self, cluster_file: &Path) -> Command {
        let mut command = self.command(&self.agent);
        command.arg("-C").arg(cluster_file).stdout(Stdio::null()).stderr(Stdio::null());
        for (knob, value) in self.agent_knobs {
            command.arg(knob).arg(value);
        }
        command
    }

    pub(super) fn agent_path(&self) -> &Path {
        &self.agent
    }

    /// Runs `fdbbackup` and returns what it prints.
    ///
    /// # Errors
    /// [`Error::Program`], [`Error::Silent`] or [`Error::Tool`]; that the credentials can't be read.
    pub(super) async fn backup<A: AsRef<OsStr>>(
        &self,
        arguments: impl IntoIterator<Item = A>,
    ) -> Result<String, Error> {
        self.run_program("fdbbackup", arguments, QUERY_TIMEOUT).await
    }

    /// Runs `fdbrestore` and returns what it prints.
    ///
    /// # Errors
    /// As [`backup`](Self::backup).
    pub(super) async fn restore<A: AsRef<OsStr>>(
        &self,
        arguments: impl IntoIterator<Item = A>,
        time_limit: Duration,
    ) -> Result<String, Error> {
        self.run_program("fdbrestore", arguments, time_limit).await
    }

    async fn run_program<A: AsRef<OsStr>>(
        &self,
        name: &'static str,
        arguments: impl IntoIterator<Item = A>,
        time_limit: Duration,
    ) -> Result<String, Error> {
        // For the agents as well: whoever runs some asks every few seconds how far they are.
        if let Some(credentials) = &self.credentials {
            credentials.refresh().await?;
        }
        let program = self.path(name);
        let mut command = self.command(&program);
        command.args(arguments);
        let run = timeout(time_limit, command.output()).await;
        let output = run.map_err(|_| Error::Silent { program: name, seconds: time_limit.as_secs() })?;
        let output = output.map_err(|source| Error::program(&program, source))?;
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let stdout = text(&output.stdout);
        if output.status.success() {
            return Ok(stdout);
        }
        // Some errors are printed to standard output.
        let errors = text(&output.stderr);
        let said = end(if errors.trim().is_empty() { &stdout } else { &errors }).to_owned();
        Err(Error::Tool { program: name, said, status: output.status.to_string() })
    }
}

/// Returns the end of a text, in whole characters.
fn end(text: &str) -> &str {
    let text = text.trim();
    let mut from = text.len().saturating_sub(REPEATED_BYTES);
    while !text.is_char_boundary(from) {
        from += 1;
    }
    &text[from..]
}

#[cfg(test)]
mod tests {
    use std::{fs, os::unix::fs::PermissionsExt};

    use super::*;

    /// Programs that are this shell script.
    fn tools(script: &str) -> (tempfile::TempDir, Tools) {
        let folder = tempfile::tempdir().unwrap();
        for name in ["fdbbackup", "fdbrestore"] {
            let path = folder.path().join(name);
            fs::write(&path, format!("#!/bin/sh\n{script}\n")).unwrap();
            fs::set_permissions(&path, fs::Permissions::from_mode(0o755)).unwrap();
        }
        let section = BackupFdb { programs: folder.path().into(), agents: 0, ..Default::default() };
        let tools = Tools::of(&section, None, Some(Credentials::File("/blob.json".into()))).unwrap();
        (folder, tools)
    }

    #[tokio::test]
    async fn a_program_hears_its_arguments_and_nothing_else() {
        let (_folder, tools) = tools("echo \"$1 $FDB_BLOB_CREDENTIALS $CARGO_PKG_NAME\"");
        assert_eq!(tools.backup(["status"]).await.unwrap(), "status /blob.json \n");
    }

    #[tokio::test]
    async fn what_a_program_complains_of_is_told() {
        let (_folder, failing) = tools("echo 'ERROR: no such tag' >&2; exit 3");
        let error = failing.backup(["status"]).await.unwrap_err().to_string();
        assert!(error.contains("fdbbackup") && error.contains("ERROR: no such tag"), "{error}");
        let (_folder, silent) = tools("sleep 60");
        let error = silent.restore(["wait"], Duration::from_millis(50)).await.unwrap_err();
        assert!(matches!(error, Error::Silent { program: "fdbrestore", .. }), "{error}");
    }

    #[test]
    fn a_program_that_is_not_there_is_named() {
        let section = BackupFdb { programs: "/nowhere".into(), ..Default::default() };
        let error = Tools::of(&section, None, None).unwrap_err().to_string();
        assert!(error.contains("/nowhere/fdbbackup"), "{error}");
        assert_eq!(end(&format!("{}ü", "x".repeat(REPEATED_BYTES - 1))).len(), REPEATED_BYTES);
    }
}
