use std::{io::ErrorKind, path::PathBuf, process::Stdio, sync::Arc, time::Duration};

use aesp_saml_protocol::{Answer, MAX_BYTES, Question};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    process::{Child, Command},
    sync::Semaphore,
    time::timeout,
};
use zeroize::Zeroizing;

use crate::Error;

/// How long one message may be read.
const TIME: Duration = Duration::from_secs(5);
/// How many are read at once, of untrusted messages and of what the Host needs itself: each takes a process.
const PLACES: usize = 4;
/// How long one waits for a place.
const SLOT_TIMEOUT: Duration = Duration::from_secs(2);
/// The most that is kept of what a failed worker says.
const WORDS_BYTES: u64 = 2_048;

/// Reads SAML messages in processes of their own: `aesp-saml`. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Worker(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    program: PathBuf,
    /// For what browsers bring.
    brought: Semaphore,
    /// For metadata and signatures, so that logins begin whatever unauthenticated clients send.
    own: Semaphore,
}

impl Worker {
    /// Names the program; it is started when there is something to read.
    #[must_use]
    pub fn new(program: PathBuf) -> Self {
        Self(Arc::new(Inner { program, brought: Semaphore::new(PLACES), own: Semaphore::new(PLACES) }))
    }

    /// Has a message read.
    ///
    /// # Errors
    /// [`Error`], which says nothing of the message.
    pub async fn ask(&self, question: &Question) -> Result<Answer, Error> {
        let failed = |why: &dyn ToString| Error::Failed(why.to_string());
        let places = match question {
            Question::Response { .. } | Question::Logout { .. } => &self.0.brought,
            Question::Metadata { .. } | Question::Sign { .. } => &self.0.own,
        };
        let place = timeout(SLOT_TIMEOUT, places.acquire()).await;
        let _place = place.map_err(|_| Error::Busy)?.map_err(|error| failed(&error))?;
        let asked = Zeroizing::new(serde_json::to_vec(question).map_err(|error| failed(&error))?);
        let mut command = Command::new(&self.0.program);
        command.env_clear().kill_on_drop(true);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let child = command.spawn().map_err(|error| match error.kind() {
            ErrorKind::NotFound => Error::Missing(self.0.program.clone()),
            _ => failed(&error),
        })?;
        let answered = timeout(TIME, talk(child, &asked)).await.map_err(|_| Error::Slow)?;
        let (answer, complaint) = answered.map_err(|error| failed(&error))?;
        serde_json::from_slice(&answer)
            .map_err(|_| Error::Failed(String::from_utf8_lossy(&complaint).trim().into()))
    }
}

/// Returns the worker's answer, and what it complained of.
async fn talk(mut child: Child, asked: &[u8]) -> std::io::Result<(Vec<u8>, Vec<u8>)> {
    let stdin = child.stdin.take();
    let stdout = child.stdout.take();
    let stderr = child.stderr.take();
    let mut answer = Vec::new();
    let mut complaint = Vec::new();
    let ask = async {
        if let Some(mut stdin) = stdin {
            // A worker that does not listen says why.
            drop(stdin.write_all(asked).await);
        }
    };
    let listen = async {
        match stdout {
            Some(stdout) => stdout.take(MAX_BYTES as u64).read_to_end(&mut answer).await,
            None => Ok(0),
        }
    };
    let listen_to_complaints = async {
        match stderr {
            Some(stderr) => stderr.take(WORDS_BYTES).read_to_end(&mut complaint).await,
            None => Ok(0),
        }
    };
    let ((), answered, complained) = futures::join!(ask, listen, listen_to_complaints);
    answered.and(complained)?;
    child.wait().await?;
    Ok((answer, complaint))
}
