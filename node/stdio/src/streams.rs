//! Connects the relay to standard input and output.

use std::{
    io::{self, BufRead},
    time::Duration,
};

use reqwest::Url;
use tokio::{
    io::AsyncWriteExt,
    signal::unix::{SignalKind, signal},
    sync::mpsc,
    time::timeout,
};

use crate::{Endpoint, relay::Relay};

/// Lines that may wait in each direction.
const QUEUE: usize = 64;
/// How long the last answers may take to be written.
const FLUSH: Duration = Duration::from_secs(2);

/// Relays until the client closes either stream, or a signal comes.
///
/// # Errors
/// If signals can't be received.
#[expect(clippy::disallowed_methods, reason = "the task ends with the command")]
pub async fn serve(endpoint: Endpoint) -> io::Result<()> {
    let (output, lines) = mpsc::channel(QUEUE);
    let mut relay = Relay::new(endpoint, output);
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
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

/// Returns the endpoint's address. One without a path is the Host's. Returns nothing if it may not be used.
#[must_use]
pub fn address(url: Option<String>, rest: &str) -> Option<Url> {
    let text = url.unwrap_or_else(|| format!("{}/mcp", rest.trim_end_matches('/')));
    let mut url = aesp_outbound::url(&text)?;
    if url.path() == "/" {
        url.set_path("/mcp");
    }
    Some(url)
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
            (None, "https://localhost:8443", "https://localhost:8443/mcp"),
            (None, "https://a.example:1/", "https://a.example:1/mcp"),
            (Some("HTTPS://b.example"), "https://a.example", "https://b.example/mcp"),
            (Some("https://b.example/gateway"), "https://a.example", "https://b.example/gateway"),
        ] {
            assert_eq!(address(url.map(str::to_owned), rest).unwrap().as_str(), expected);
        }
        assert!(
            address(Some("http://a.example/mcp".into()), "https://a.example").is_none(),
            "the key would travel in the clear"
        );
    }
}
