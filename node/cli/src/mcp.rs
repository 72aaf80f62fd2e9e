//! `aesp mcp`: connects stdio MCP clients to the Host.

mod endpoint;
mod relay;
mod session;

use std::{
    io::{self, BufRead},
    time::Duration,
};

use clap::{Args, Subcommand};
use reqwest::Url;
use tokio::{
    io::AsyncWriteExt,
    signal::unix::{SignalKind, signal},
    sync::mpsc,
    time::timeout,
};

use self::{endpoint::Endpoint, relay::Relay};
use super::{context::Context, failure::Failure};

const USUAL_ADDRESS: &str = "https://localhost:8443";
/// Lines that may wait in each direction.
const QUEUE: usize = 64;
/// How long the last answers may take to be written.
const FLUSH: Duration = Duration::from_secs(2);

/// For MCP clients.
#[derive(Subcommand, Debug)]
pub(crate) enum Mcp {
    /// Relay MCP between standard input/output and the Host, for clients that only support stdio or can't be given a CA certificate.
    Stdio(Stdio),
}

#[derive(Args, Debug)]
pub(crate) struct Stdio {
    /// The Host's MCP endpoint [default: /mcp at AESP_REST, or at https://localhost:8443].
    #[arg(long, value_name = "URL")]
    url: Option<String>,
}

impl Mcp {
    #[expect(clippy::disallowed_methods, reason = "the task ends with the command")]
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let Self::Stdio(Stdio { url }) = self;
        let url = address(url, std::env::var("AESP_REST").ok())?;
        let (output, lines) = mpsc::channel(QUEUE);
        let mut relay = Relay::new(Endpoint::new(ctx, url)?, output);
        let (mut terminate, mut interrupt) =
            (signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?);
        let mut writing = tokio::spawn(write(lines));
        let writes = tokio::select! {
            () = Box::pin(relay.run(read())) => true,
            _ = terminate.recv() => true,
            _ = interrupt.recv() => true,
            // The client has closed its end.
            _ = &mut writing => false,
        };
        relay.close().await;
        if writes {
            // A client that has stopped reading misses nothing.
            drop(timeout(FLUSH, writing).await);
        }
        Ok(())
    }
}

/// Returns the endpoint's address. One without a path is the Host's.
fn address(url: Option<String>, rest: Option<String>) -> Result<Url, Failure> {
    let rest = rest.filter(|rest| !rest.is_empty());
    let text = url
        .unwrap_or_else(|| format!("{}/mcp", rest.as_deref().unwrap_or(USUAL_ADDRESS).trim_end_matches('/')));
    let mut url = aesp_outbound::url(&text).ok_or_else(|| {
        Failure::usage(
            "--url or AESP_REST is not an https address without user and password",
            "give the Host's MCP endpoint, for example --url https://localhost:8443/mcp",
        )
    })?;
    if url.path() == "/" {
        url.set_path("/mcp");
    }
    Ok(url)
}

/// Reads the lines of standard input. A thread of its own does: the runtime would wait for a blocked read before the process ends.
fn read() -> mpsc::Receiver<Vec<u8>> {
    let (input, lines) = mpsc::channel(QUEUE);
    std::thread::spawn(move || {
        for line in io::stdin().lock().split(b'\n').map_while(Result::ok) {
            if input.blocking_send(line).is_err() {
                return;
            }
        }
    });
    lines
}

/// Writes each message as one line.
async fn write(mut messages: mpsc::Receiver<Vec<u8>>) -> io::Result<()> {
    let mut stdout = tokio::io::stdout();
    while let Some(mut line) = messages.recv().await {
        // In JSON these stand only between tokens.
        line.retain(|byte| !matches!(byte, b'\r' | b'\n'));
        line.push(b'\n');
        stdout.write_all(&line).await?;
        stdout.flush().await?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_comes_from_the_flag_or_the_rest_address() {
        for (url, rest, expected) in [
            (None, None, "https://localhost:8443/mcp"),
            (None, Some("https://a.example:1/"), "https://a.example:1/mcp"),
            (Some("HTTPS://b.example"), Some("https://a.example"), "https://b.example/mcp"),
            (Some("https://b.example/gateway"), None, "https://b.example/gateway"),
        ] {
            assert_eq!(address(url.map(str::to_owned), rest.map(str::to_owned)).unwrap().as_str(), expected);
        }
        assert!(
            address(Some("http://a.example/mcp".into()), None).is_err(),
            "the key would travel in the clear"
        );
    }
}
