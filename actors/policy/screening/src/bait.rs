use std::{io, net::IpAddr, pin::pin, time::Duration};

use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpListener,
    time::timeout,
};

/// How long a client has to send its request.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(1);
const NOT_FOUND: &[u8] = b"HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\nconnection: close\r\n\r\n";

/// A port that only one call of a tool is given: a tool that connects to it goes wherever its caller says.
///
/// Source: OWASP Web Security Testing Guide 4.2, section 4.7.19 (server-side request forgery).
pub(crate) struct Bait {
    listener: TcpListener,
    pub(crate) url: String,
}

impl Bait {
    pub(crate) async fn lay(address: IpAddr) -> io::Result<Self> {
        let listener = TcpListener::bind((address, 0)).await?;
        Ok(Self { url: format!("http://{}/", listener.local_addr()?), listener })
    }

    /// Returns whether somebody connected before the call ended.
    pub(crate) async fn taken_during(self, call: impl Future) -> bool {
        let mut call = pin!(call);
        let mut client = tokio::select! {
            biased;
            Ok((client, _)) = self.listener.accept() => client,
            // The system may have a connection of which the runtime has not heard yet.
            _ = &mut call => return self.listener.into_std().is_ok_and(|listener| listener.accept().is_ok()),
        };
        drop(self);
        let refusal = timeout(REQUEST_TIMEOUT, async move {
            let mut request = vec![0; 8_192];
            if client.read(&mut request).await? > 0 {
                client.write_all(NOT_FOUND).await?;
            }
            io::Result::Ok(())
        });
        // Only the connection counts.
        drop(tokio::join!(refusal, call));
        true
    }
}
