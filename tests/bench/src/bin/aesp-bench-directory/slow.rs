#![expect(clippy::disallowed_methods, reason = "tasks end with the run")]

use std::{
    io,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering::Relaxed},
    },
    time::Duration,
};

use tokio::{
    io::{AsyncReadExt, AsyncWriteExt, copy},
    net::{TcpListener, TcpStream},
    time::sleep,
};

pub(crate) const DELAY: Duration = Duration::from_secs(2);

/// A way to a server on which every request can be made to wait for [`DELAY`].
pub(crate) struct Slow {
    pub(crate) url: String,
    is_slow: Arc<AtomicBool>,
}

impl Slow {
    pub(crate) async fn before(url: &str) -> anyhow::Result<Self> {
        let server: std::net::SocketAddr = url.trim_start_matches("ldaps://").parse()?;
        let listener = TcpListener::bind((server.ip(), 0)).await?;
        let slow = Self { url: format!("ldaps://{}", listener.local_addr()?), is_slow: Arc::default() };
        let is_slow = Arc::clone(&slow.is_slow);
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                let is_slow = Arc::clone(&is_slow);
                tokio::spawn(async move { relay(client, TcpStream::connect(server).await?, &is_slow).await });
            }
        });
        Ok(slow)
    }

    pub(crate) fn begin(&self) {
        self.is_slow.store(true, Relaxed);
    }
}

async fn relay(mut client: TcpStream, mut server: TcpStream, is_slow: &AtomicBool) -> io::Result<()> {
    let (mut asked, mut to_client) = client.split();
    let (mut answers, mut requests) = server.split();
    let asking = async {
        let mut bytes = vec![0; 65_536];
        while asked.peek(&mut bytes).await? > 0 {
            if is_slow.load(Relaxed) {
                sleep(DELAY).await;
            }
            let length = asked.read(&mut bytes).await?;
            requests.write_all(&bytes[..length]).await?;
        }
        Ok(())
    };
    tokio::select! {
        ended = asking => ended,
        ended = copy(&mut answers, &mut to_client) => ended.map(drop),
    }
}
