//! Stands between an engine and its server, and fails in the middle of a request.

use std::{future::pending, io, path::PathBuf};

use aesp_counterpart::{Postgres, postgres::url_of};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream, UnixStream},
    task::JoinSet,
};

/// The fault happens to each request that contains this.
pub(crate) const MARKER: &str = "the-fault-is-here";
/// The length of the message that ends a request of the extended protocol.
const SYNC_BYTES: usize = 5;

#[derive(Clone, Copy)]
pub(crate) enum Fault {
    /// The node freezes before it has sent Sync.
    FreezeBeforeSync,
    /// The node freezes before it reads the answer.
    FreezeBeforeAnswer,
    /// The connection ends when the server has answered.
    LoseAnswer,
}

pub(crate) struct Relay {
    pub(crate) url: String,
    _task: JoinSet<()>,
}

impl Relay {
    /// It uses the server's Unix socket, whose buffer a large answer fills.
    pub(crate) async fn start(server: &Postgres, fault: Fault) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("{}?sslmode=disable", url_of(&[listener.local_addr().unwrap()]));
        let socket = server.folder().join(format!(".s.PGSQL.{}", server.port()));
        let mut task = JoinSet::new();
        task.spawn(async move {
            let mut connections = JoinSet::new();
            while let Ok((node, _)) = listener.accept().await {
                connections.spawn(relay(node, socket.clone(), fault));
            }
        });
        Self { url, _task: task }
    }
}

async fn relay(mut node: TcpStream, socket: PathBuf, fault: Fault) -> io::Result<()> {
    node.set_nodelay(true)?;
    let mut server = UnixStream::connect(socket).await?;
    let mut request = Vec::with_capacity(1 << 16);
    let mut answer = Vec::with_capacity(1 << 16);
    while !request.windows(MARKER.len()).any(|part| part == MARKER.as_bytes()) {
        server.write_all(&request).await?;
        node.write_all(&answer).await?;
        request.clear();
        answer.clear();
        let count = tokio::select! {
            count = node.read_buf(&mut request) => count?,
            count = server.read_buf(&mut answer) => count?,
        };
        if count == 0 {
            return Ok(());
        }
    }
    if matches!(fault, Fault::FreezeBeforeSync) {
        request.truncate(request.len() - SYNC_BYTES);
    }
    server.write_all(&request).await?;
    match fault {
        Fault::FreezeBeforeSync | Fault::FreezeBeforeAnswer => pending().await,
        Fault::LoseAnswer => server.read_buf(&mut answer).await.map(drop),
    }
}
