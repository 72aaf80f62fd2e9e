//! Passes a secret to FoundationDB's programs, which accept it only from a file and read that for each new connection.

use std::{
    fmt,
    fs::File,
    io::{self, Write},
    os::fd::{AsRawFd, OwnedFd},
    path::PathBuf,
    sync::{Mutex, MutexGuard, PoisonError},
};

use aesp_outbound::LateSecret;
use rustix::{
    fs::{MemfdFlags, memfd_create},
    io::{DupFlags, dup3},
};
use serde::{Deserialize, de::IgnoredAny};

use super::super::{Error, archive::read_secret};

const KEY: &str = "backup.credentials";

/// What opens the blob store.
#[derive(Debug)]
pub(super) enum Credentials {
    /// The operator's own file.
    File(PathBuf),
    /// A secret by reference.
    Referenced(Box<Referenced>),
}

/// A secret in a file without a name: it lies on no disk, and ends with this process.
pub(super) struct Referenced {
    secret: LateSecret,
    file: Mutex<OwnedFd>,
}

/// What FoundationDB expects of the file. It passes over any other without a word.
#[derive(Deserialize)]
struct Accounts {
    #[serde(rename = "accounts")]
    _accounts: IgnoredAny,
}

impl Credentials {
    /// Makes the file, which is empty until [`refresh`](Self::refresh).
    ///
    /// # Errors
    /// [`Error::Folder`] if the system gives none.
    pub(super) fn referenced(secret: LateSecret) -> Result<Self, Error> {
        let file = Mutex::new(in_memory(b"").map_err(unusable)?);
        Ok(Self::Referenced(Box::new(Referenced { secret, file })))
    }

    /// Returns where the programs of this user read them, for as long as this lives.
    pub(super) fn path(&self) -> PathBuf {
        match self {
            Self::File(path) => path.clone(),
            Self::Referenced(secret) => {
                format!("/proc/{}/fd/{}", std::process::id(), secret.file().as_raw_fd()).into()
            }
        }
    }

    /// Puts the newest value of a secret into its file.
    ///
    /// # Errors
    /// That it can't be read, or is not of FoundationDB's form; the file stays as it was.
    pub(super) async fn refresh(&self) -> Result<(), Error> {
        let Self::Referenced(referenced) = self else { return Ok(()) };
        let text = read_secret(KEY, &referenced.secret).await?;
        // The parser's own words may repeat the secret.
        if serde_json::from_str::<Accounts>(text.expose()).is_err() {
            let expected = r#"it is not {"accounts": {"ID@HOST": {"secret": "…"}}}"#;
            return Err(crate::Error::Target(format!("{KEY}: {expected}")).into());
        }
        let newest = in_memory(text.expose().as_bytes()).map_err(unusable)?;
        // Another file takes the number in one step, so that an agent never reads half of one.
        dup3(newest, &mut referenced.file(), DupFlags::CLOEXEC).map_err(|error| unusable(error.into()))
    }
}

impl Referenced {
    fn file(&self) -> MutexGuard<'_, OwnedFd> {
        self.file.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl fmt::Debug for Referenced {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Referenced")
    }
}

fn in_memory(content: &[u8]) -> io::Result<OwnedFd> {
    let mut file = File::from(memfd_create(KEY, MemfdFlags::CLOEXEC)?);
    file.write_all(content)?;
    Ok(file.into())
}

fn unusable(source: io::Error) -> Error {
    Error::Folder { path: "/proc/self/fd".into(), source }
}

#[cfg(test)]
mod tests {
    use std::{fs, process::Command, time::Duration};

    use aesp_keys::{SecretRef, Secrets};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn another_program_reads_the_newest_good_secret_under_one_path() {
        let source = tempfile::NamedTempFile::new().unwrap();
        let secret = LateSecret::new(Secrets::new(Vec::new()), Some(SecretRef::File(source.path().into())));
        let credentials = Credentials::referenced(secret).unwrap();
        let path = credentials.path();
        let one = r#"{"accounts":{"a@h":{"secret":"the first"}}}"#;
        let two = r#"{"accounts":{}}"#;
        for (written, read) in [(one, one), (r#""canary""#, one), (two, two)] {
            fs::write(source.path(), written).unwrap();
            tokio::time::sleep(Duration::from_secs(130)).await;
            let refreshed = credentials.refresh().await;
            assert_eq!(refreshed.is_ok(), written == read);
            assert!(!format!("{refreshed:?}").contains("canary"));
            assert_eq!(Command::new("cat").arg(&path).output().unwrap().stdout, read.as_bytes());
        }
    }
}
