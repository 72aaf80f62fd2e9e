use std::{
    fs::File,
    io::{self, BufRead, BufReader, Write},
    net::Ipv4Addr,
    path::Path,
    process::{ExitStatus, Stdio},
    sync::{Arc, Mutex, PoisonError},
    thread,
    time::Duration,
};

use anyhow::{Context, anyhow};
use rustix::{
    io::retry_on_intr,
    process::{Pid, Signal, WaitId, WaitIdOptions, kill_process_group, waitid},
};
use tokio::{
    net::TcpStream,
    process::{Child, Command},
    sync::watch,
    time::{sleep, timeout},
};

use crate::{DEADLINE, soon};

/// How long a server may take to start on a busy machine.
const STARTUP: Duration = Duration::from_secs(60);
const POLL: Duration = Duration::from_millis(50);
/// How much of the log a failure shows: enough for the line before a stack trace.
const TAIL_LINES: usize = 60;
const LINE_BYTES: usize = 600;

/// A child process in a group of its own, with its log. Dropping it kills the group, and nothing else; if the test is
/// failing, it also prints the end of the log.
pub struct Process {
    program: String,
    child: Child,
    pid: Pid,
    lines: watch::Receiver<usize>,
    log: Arc<Mutex<Vec<String>>>,
}

impl Process {
    /// Starts `command`; its standard output and standard error are kept, and appended to `log`.
    ///
    /// # Errors
    /// When it can't be started.
    pub fn start(mut command: Command, log: &Path) -> anyhow::Result<Self> {
        let mut file = File::options().create(true).append(true).open(log)?;
        let (output, writer) = io::pipe()?;
        command.stdin(Stdio::null()).stdout(writer.try_clone()?).stderr(writer).process_group(0);
        let program = command.as_std().get_program().to_string_lossy().into_owned();
        let child = command.spawn().with_context(|| format!("can't start {command:?}"))?;
        let pid = child.id().and_then(|id| Pid::from_raw(id.try_into().ok()?)).context("it ended at once")?;
        let kept = Arc::new(Mutex::new(Vec::new()));
        let (counter, lines) = watch::channel(0);
        let keep = Arc::clone(&kept);
        // A thread, so that the process never waits for a test that blocks its runtime.
        thread::spawn(move || {
            for line in BufReader::new(output).split(b'\n').map_while(Result::ok) {
                let line = String::from_utf8_lossy(&line).into_owned();
                // The log is a help; the process must not stop because of it.
                drop(writeln!(file, "{line}"));
                keep.lock().unwrap_or_else(PoisonError::into_inner).push(line);
                counter.send_modify(|count| *count += 1);
            }
        });
        Ok(Self { program, child, pid, lines, log: kept })
    }

    /// Returns the process id.
    #[must_use]
    pub fn id(&self) -> u32 {
        self.pid.as_raw_nonzero().get().unsigned_abs()
    }

    /// Returns what it said so far.
    #[must_use]
    pub fn log(&self) -> Vec<String> {
        self.log.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Waits for a line that `pick` makes something of.
    ///
    /// # Errors
    /// When the process ends or the deadline passes first; with what it said last.
    pub async fn line<T>(&mut self, what: &str, pick: impl Fn(&str) -> Option<T>) -> anyhow::Result<T> {
        let mut lines = self.lines.clone();
        let found = soon(what, async {
            loop {
                lines.borrow_and_update();
                if let Some(found) = self.log().iter().find_map(|line| pick(line)) {
                    return Some(found);
                }
                if lines.changed().await.is_err() {
                    return None;
                }
            }
        });
        let found = found.await.unwrap_or(None);
        found.with_context(|| format!("{what}: the process did not say so; {}", self.tail()))
    }

    /// Repeats `probe` until it succeeds.
    ///
    /// # Errors
    /// As soon as the process exits, or after a minute; with the probe's last error and the end of the log.
    pub async fn ready<T>(
        &self,
        what: &str,
        mut probe: impl AsyncFnMut() -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        let mut last = anyhow!("no answer");
        let probing = async {
            loop {
                match probe().await {
                    Ok(answer) => return answer,
                    Err(error) => last = error,
                }
                sleep(POLL).await;
            }
        };
        let why = tokio::select! {
            answer = Box::pin(probing) => return Ok(answer),
            why = self.exited() => why,
            () = sleep(STARTUP) => format!("not ready after {STARTUP:?}"),
        };
        Err(anyhow!("waiting until {what}: {why} (last attempt: {last:#}); {}", self.tail()))
    }

    /// Waits until a loopback port accepts connections.
    ///
    /// # Errors
    /// As [`Process::ready`].
    pub async fn listening(&self, port: u16) -> anyhow::Result<()> {
        let connect = async move || Ok(TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await.map(drop)?);
        self.ready(&format!("port {port} accepts connections"), connect).await
    }

    /// Checks that the process has not exited.
    ///
    /// # Errors
    /// When it has, with the end of the log.
    pub fn check_running(&self) -> anyhow::Result<()> {
        self.exit().map_or(Ok(()), |how| Err(anyhow!("{how}; {}", self.tail())))
    }

    /// Says how the process ended, if it has, without reaping it.
    fn exit(&self) -> Option<String> {
        let peek = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        // An error means that it was reaped already.
        let status = waitid(WaitId::Pid(self.pid), peek).transpose()?;
        Some(match status.ok().and_then(|status| status.exit_status()) {
            Some(code) => format!("the process exited with {code}"),
            None => "the process was killed".into(),
        })
    }

    /// Waits until the process has exited and its log is complete; says how it ended.
    async fn exited(&self) -> String {
        let how = loop {
            match self.exit() {
                Some(how) => break how,
                None => sleep(POLL).await,
            }
        };
        let mut lines = self.lines.clone();
        // The timeout is for children of it that keep the pipe open.
        let _complete =
            timeout(Duration::from_secs(2), async { while lines.changed().await.is_ok() {} }).await;
        how
    }

    fn tail(&self) -> String {
        let log = self.log();
        let last = &log[log.len().saturating_sub(TAIL_LINES)..];
        let last: Vec<_> = last.iter().map(|line| &line[..line.floor_char_boundary(LINE_BYTES)]).collect();
        format!("the log of {} ends with:\n{}", self.program, last.join("\n"))
    }

    fn signal(&self, signal: Signal) {
        // Gone already is fine.
        let _ = kill_process_group(self.pid, signal);
    }

    /// Asks it to stop, and waits until it has.
    ///
    /// # Errors
    /// When it does not end within the deadline.
    pub async fn stop(&mut self) -> anyhow::Result<ExitStatus> {
        self.stop_after(Duration::ZERO).await
    }

    /// As [`Process::stop`], for one that may finish its work for so long first.
    ///
    /// # Errors
    /// When it does not end within that time and the deadline.
    pub async fn stop_after(&mut self, drain: Duration) -> anyhow::Result<ExitStatus> {
        self.signal(Signal::TERM);
        let limit = drain + DEADLINE;
        let ended = timeout(limit, self.child.wait()).await;
        Ok(ended.with_context(|| format!("waited {limit:?} in vain: the process ends"))??)
    }

    /// Kills it with its whole group, as a crash would.
    ///
    /// # Errors
    /// When it does not end within the deadline.
    pub async fn kill(&mut self) -> anyhow::Result<ExitStatus> {
        self.end_with(Signal::KILL).await
    }

    /// Sends its group a signal that ends it, and waits until it has.
    pub(crate) async fn end_with(&mut self, signal: Signal) -> anyhow::Result<ExitStatus> {
        self.signal(signal);
        Ok(soon("the process is gone", self.child.wait()).await??)
    }

    /// Sends its group SIGQUIT, and blocks until it has ended.
    pub(crate) fn quit(&mut self) {
        if !self.has_ended() {
            self.signal(Signal::QUIT);
            let wait = || waitid(WaitId::Pid(self.pid), WaitIdOptions::EXITED | WaitIdOptions::NOWAIT);
            // An error means that it was reaped already.
            let _ended = retry_on_intr(wait);
        }
    }
}

impl Process {
    /// Stops it where it stands, with its whole group, until [`Process::thaw`].
    pub fn freeze(&self) {
        self.signal(Signal::STOP);
    }

    /// Lets it go on after [`Process::freeze`].
    pub fn thaw(&self) {
        self.signal(Signal::CONT);
    }

    /// Returns whether it has ended by itself or by a signal.
    pub fn has_ended(&mut self) -> bool {
        !matches!(self.child.try_wait(), Ok(None))
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // The log is deleted with the test's folder.
        if thread::panicking() {
            eprintln!("{}", self.tail());
        }
        // A group whose leader was reaped may have another owner by now.
        if matches!(self.child.try_wait(), Ok(None)) {
            self.signal(Signal::KILL);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::reserve_port;

    fn shell(script: &str, folder: &Path) -> Process {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        Process::start(command, &folder.join("log")).unwrap()
    }

    #[tokio::test]
    async fn an_early_exit_is_reported_with_its_code_and_both_outputs() {
        let folder = tempfile::tempdir().unwrap();
        let process = shell(r"printf 'starting \377\n'; echo 'address in use' >&2; exit 3", folder.path());
        let error = process.listening(reserve_port().unwrap()).await.unwrap_err().to_string();
        assert!(error.contains("the process exited with 3"), "{error}");
        assert!(error.ends_with("the log of sh ends with:\nstarting \u{fffd}\naddress in use"), "{error}");
    }

    #[tokio::test]
    async fn an_exit_ends_a_probe_that_hangs() {
        let folder = tempfile::tempdir().unwrap();
        let process = shell("kill -KILL $$", folder.path());
        let probe = async || std::future::pending::<anyhow::Result<()>>().await;
        let error = process.ready("it answers", probe).await.unwrap_err().to_string();
        assert!(error.starts_with("waiting until it answers: the process was killed"), "{error}");
    }
}
