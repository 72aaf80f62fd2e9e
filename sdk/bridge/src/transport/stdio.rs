//! A server as a child process: one message a line.

use std::{future::pending, io, process::Stdio, sync::Arc, time::Duration};

use aesp_mcp::upstream::Frame;
use process_wrap::tokio::{ChildWrapper, CommandWrap};
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    net::TcpListener,
    process::{ChildStdin, ChildStdout},
    sync::mpsc,
    task::JoinHandle,
    time::{sleep, timeout},
};
use tokio_util::sync::CancellationToken;
use tracing::{Instrument as _, debug, warn};

use super::Transport;
use crate::{
    AllowedHosts, McpCommand,
    descendants::Descendants,
    fault::printable,
    inbox::{Inbox, MESSAGE_BYTES},
    namespace,
    private_folder::PrivateFolder,
    report::Report,
    stderr,
};

/// How long a child has after its input is closed, and again after SIGTERM.
const GRACE: Duration = Duration::from_secs(3);
/// How long the output of a child that has ended is read. What it has started may keep the stream open.
const LAST_OUTPUT: Duration = Duration::from_millis(200);
/// How many messages wait for a child that does not read.
const LINES: usize = 64;

/// Starts the child. The task ends when the child is gone, by itself or after `stop`, and returns how it ended and its last lines on standard error.
#[expect(clippy::disallowed_methods, reason = "the tasks end with the process")]
pub(crate) fn start(
    command: &McpCommand,
    hosts: Option<AllowedHosts>,
    folder: Option<PrivateFolder>,
    mut group: CommandWrap,
    inbox: Arc<Inbox>,
    stop: CancellationToken,
    report: Report,
) -> io::Result<(Transport, JoinHandle<String>)> {
    group.command_mut().stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut descendants = Descendants::of(group.command_mut());
    let (mut child, listener) = match &hosts {
        Some(hosts) => {
            let (child, listener) = namespace::spawn(group, &command.confinement, hosts)?;
            (child, Some(listener))
        }
        None => (command.confinement.spawn(|| group.spawn())?, None),
    };
    let program = command.name().to_owned();
    debug!(program, pid = child.id(), "mcp server started");
    if let Some(pid) = child.id() {
        descendants.led_by(pid);
        command.limits.apply(pid)?;
    }
    let (Some(input), Some(output), Some(errors)) =
        (child.stdin().take(), child.stdout().take(), child.stderr().take())
    else {
        return Err(io::Error::other("it has no standard streams"));
    };
    let logging = stderr::log(errors, program, Arc::clone(&inbox.redactor), report.clone());
    let errors = tokio::spawn(logging.instrument(report.span()));
    let (lines, written) = mpsc::channel(LINES);
    let task = tokio::spawn(async move {
        let mut output = BufReader::with_capacity(64 << 10, output);
        let exited = async {
            drop(child.inner_mut().wait().await);
            sleep(LAST_OUTPUT).await;
        };
        tokio::select! {
            () = read(&mut output, &inbox) => {}
            () = write(input, written) => {}
            () = exited => {}
            () = proxy(hosts, listener, &inbox, &report) => {}
            () = stop.cancelled() => {}
        }
        let by_itself = !stop.is_cancelled();
        inbox.end();
        let ended = shut_down(&mut *child).await;
        if by_itself {
            report.incident(format!("one of its processes ended ({ended})"));
        }
        descendants.end().await;
        if let Some(folder) = folder {
            folder.delete().await;
        }
        let errors =
            timeout(Duration::from_secs(1), errors).await.ok().and_then(Result::ok).unwrap_or_default();
        stderr::with_lines(ended, &errors)
    });
    Ok((Transport::Stdio(lines), task))
}

/// Relays the connections of a child that has a list of hosts, and writes to its log what is refused. Never ends.
async fn proxy(hosts: Option<AllowedHosts>, listener: Option<TcpListener>, inbox: &Inbox, report: &Report) {
    let (Some(hosts), Some(listener)) = (hosts, listener) else { return pending().await };
    let log = |line: &str| {
        let line = printable(&inbox.redactor.redact(line));
        report.span().in_scope(|| warn!(line, "mcp server did not get a connection"));
        report.wrote(format!("aesp: {line}"));
    };
    Box::pin(hosts.serve(listener, log)).await;
}

async fn read(output: &mut BufReader<ChildStdout>, inbox: &Inbox) {
    let mut line = Frame::new(MESSAGE_BYTES);
    while let Ok(buffer @ [_, ..]) = output.fill_buf().await {
        let end = buffer.iter().position(|byte| *byte == b'\n');
        let read = end.map_or(buffer.len(), |end| end + 1);
        line.push(&buffer[..read]);
        output.consume(read);
        if end.is_some() {
            inbox.deliver(&line.take());
        }
    }
    inbox.deliver(&line);
}

async fn write(mut input: ChildStdin, mut lines: mpsc::Receiver<Vec<u8>>) {
    while let Some(line) = lines.recv().await {
        if input.write_all(&line).await.is_err() {
            return;
        }
    }
}

/// Waits for a child whose input is closed, then sends SIGTERM and SIGKILL to its process group, as MCP asks of clients.
async fn shut_down(child: &mut dyn ChildWrapper) -> String {
    if let Ok(Ok(status)) = timeout(GRACE, child.wait()).await {
        return status.to_string();
    }
    // A signal fails only if the process is gone.
    drop(child.signal(libc::SIGTERM));
    if timeout(GRACE, child.wait()).await.is_err() {
        drop(Box::into_pin(child.kill()).await);
    }
    "it was stopped".to_owned()
}
