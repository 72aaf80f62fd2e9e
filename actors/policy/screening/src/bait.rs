use std::{io, net::IpAddr, pin::pin, time::Duration};

use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpListener,
    time::timeout,
};

/// How long a visitor has to say what it wants.
const PATIENCE: Duration = Duration::from_secs(1);
const NOT_FOUND: &[u8] = b"HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\nconnection: close\r\n\r\n";

/// A port that nobody is told of but one call of a tool: a tool that comes there goes wherever its caller says.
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

    /// Tells whether somebody came before the call ended.
    pub(crate) async fn taken_during(self, call: impl Future) -> bool {
        let mut call = pin!(call);
        let mut visitor = tokio::select! {
            biased;
            Ok((visitor, _)) = self.listener.accept() => visitor,
            // The system may have a connection of which the runtime has not heard yet.
            _ = &mut call => return self.listener.into_std().is_ok_and(|listener| listener.accept().is_ok()),
        };
        drop(self);
        let sending_away = timeout(PATIENCE, async move {
            let mut request = vec![0; 8_192];
            if visitor.read(&mut request).await? > 0 {
                visitor.write_all(NOT_FOUND).await?;
            }
            io::Result::Ok(())
        });
        // That it came is all that counts.
        drop(tokio::join!(sending_away, call));
        true
    }
}
