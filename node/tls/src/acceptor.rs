use std::{
    io,
    net::{IpAddr, SocketAddr},
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use aesp_pki::Responders;
use aesp_proto::Clock;
use tokio::{
    net::{TcpListener, TcpStream},
    sync::{OwnedSemaphorePermit, Semaphore, mpsc},
    time::{Instant, timeout_at},
};
use tokio_rustls::{TlsAcceptor, server::TlsStream};
use tokio_stream::wrappers::ReceiverStream;

use super::{
    Connections, Live, Metrics, NamedBy, PeerIdentity, PeerInfo, Protocol, Proxies,
    connection::Connection,
    connections::Shown,
    flood::Rates,
    proxies::read_header,
    refusal::{self, CONNECTION_LIMIT, CONNECTION_RATE, DISCONNECTED},
};

/// Hears of every refused handshake and every connection of a flood: the client's address and a constant reason, such as `expired`.
/// [`action_of`](crate::action_of) gives the audit action.
pub type RefusalObserver = Arc<dyn Fn(IpAddr, &'static str) + Send + Sync>;

/// Accepted connections that the server has not taken yet.
const BACKLOG: usize = 128;
/// How long the acceptor waits when the system has no descriptors left.
const EXHAUSTED_PAUSE: Duration = Duration::from_millis(100);
/// Connections beyond the limit whose PROXY header is still read, so that their refusal names the client and not the proxy.
const SPARE: usize = 64;

/// What a socket holds while it is open.
enum Slot {
    Regular(OwnedSemaphorePermit),
    Spare { _permit: OwnedSemaphorePermit },
}

/// Turns sockets into [`Connection`]s: within the limit of connections, each handshake within its time.
#[derive(Clone)]
pub struct Acceptor {
    /// What is spoken behind TLS.
    pub protocol: Protocol,
    /// The current certificates.
    pub live: Arc<Live>,
    /// Where accepted connections are registered.
    pub connections: Connections,
    /// Checks validity periods.
    pub clock: Arc<dyn Clock>,
    /// Bounds the open connections.
    pub limit: Arc<Semaphore>,
    /// How long a handshake may take, with the PROXY header before it.
    pub handshake_timeout: Duration,
    /// The load balancers that report the client's address.
    pub proxies: Proxies,
    /// Counts handshakes.
    pub metrics: Metrics,
    /// Is called for each refused handshake.
    pub refused: RefusalObserver,
    /// Asked about client certificates, if that is wanted.
    pub responders: Option<Arc<Responders>>,
}

impl Acceptor {
    /// Accepts until the returned stream is dropped; then the socket is closed.
    #[expect(clippy::disallowed_methods, reason = "the node ends if its listener's stream does")]
    pub fn incoming(self, listener: TcpListener) -> ReceiverStream<io::Result<Connection>> {
        let (accepted, incoming) = mpsc::channel(BACKLOG);
        tokio::spawn(async move {
            tokio::select! {
                () = accepted.closed() => {}
                () = self.accept(listener, &accepted) => {}
            }
        });
        ReceiverStream::new(incoming)
    }

    #[expect(clippy::disallowed_methods, reason = "one handshake")]
    async fn accept(&self, listener: TcpListener, accepted: &mpsc::Sender<io::Result<Connection>>) {
        let rates = Arc::new(Mutex::new(Rates::default()));
        let spare = Arc::new(Semaphore::new(SPARE));
        loop {
            let (socket, remote) = match listener.accept().await {
                Ok(connection) => connection,
                Err(error) => {
                    tracing::warn!(%error, listener = self.protocol.name(), "could not accept a connection");
                    tokio::time::sleep(EXHAUSTED_PAUSE).await;
                    continue;
                }
            };
            let slot = match self.limit.clone().try_acquire_owned() {
                Ok(permit) => Some(Slot::Regular(permit)),
                Err(_) if self.proxies.sends_proxy_header(remote.ip()) => {
                    spare.clone().try_acquire_owned().ok().map(|_permit| Slot::Spare { _permit })
                }
                Err(_) => None,
            };
            let Some(slot) = slot else {
                self.refuse(remote, CONNECTION_LIMIT);
                continue;
            };
            let acceptor = self.clone();
            let accepted = accepted.clone();
            let rates = rates.clone();
            tokio::spawn(async move {
                if let Some(connection) = acceptor.open(socket, remote, slot, &rates).await {
                    // Dropped when the server has stopped taking connections.
                    drop(accepted.send(Ok(connection)).await);
                }
            });
        }
    }

    /// Finds the client's address and shakes hands, both within one timeout. Reports what fails.
    async fn open(
        &self,
        mut socket: TcpStream,
        mut remote: SocketAddr,
        slot: Slot,
        rates: &Mutex<Rates>,
    ) -> Option<Connection> {
        let deadline = Instant::now() + self.handshake_timeout;
        // Never optional: a client behind a proxy that sends none could send its own.
        if self.proxies.sends_proxy_header(remote.ip()) {
            self.first_byte(&socket, remote, deadline).await?;
            let client = timeout_at(deadline, read_header(&mut socket, remote)).await.ok().flatten();
            let Some(client) = client else {
                self.refuse(remote, "proxy_header");
                return None;
            };
            remote = client;
        }
        let Slot::Regular(permit) = slot else {
            self.refuse(remote, CONNECTION_LIMIT);
            return None;
        };
        // A proxy that terminates TLS connects for all its clients.
        if !self.proxies.sends_forwarded_for(remote.ip())
            && rates.lock().unwrap_or_else(PoisonError::into_inner).is_flood(self.clock.now(), remote.ip())
        {
            (self.refused)(remote.ip(), CONNECTION_RATE);
        }
        self.first_byte(&socket, remote, deadline).await?;
        let connection = self.handshake(socket, remote, permit, deadline).await;
        connection.map_err(|reason| self.refuse(remote, reason)).ok()
    }

    /// Waits until the peer sends something. One that closes instead is a TCP health check: counted, but not reported.
    async fn first_byte(&self, socket: &TcpStream, remote: SocketAddr, deadline: Instant) -> Option<()> {
        match timeout_at(deadline, socket.peek(&mut [0])).await {
            Ok(Ok(1..)) => return Some(()),
            Ok(_) => self.count(DISCONNECTED),
            Err(_) => self.refuse(remote, "handshake_timeout"),
        }
        None
    }

    async fn handshake(
        &self,
        socket: TcpStream,
        remote: SocketAddr,
        permit: OwnedSemaphorePermit,
        deadline: Instant,
    ) -> Result<Connection, &'static str> {
        // Latency only; the handshake finds out whether the socket works.
        socket.set_nodelay(true).ok();
        let material = self.live.load();
        let tls = TlsAcceptor::from(self.protocol.config(&material));
        let stream = timeout_at(deadline, tls.accept(socket))
            .await
            .map_err(|_| "handshake_timeout")?
            .map_err(|error| refusal::reason(&error))?;
        let shown = shown(&stream, &material.named_by)?;
        if let Some(responders) = &self.responders
            && let Some(shown) = &shown
        {
            responders.check(&shown.chain).await?;
        }
        let registered = self.connections.register(shown.clone());
        // INVARIANT: registered first, then compared: a reload in between is seen here or sees the connection.
        let newest = self.live.load();
        if !Arc::ptr_eq(&material, &newest)
            && let Some(reason) = shown.as_ref().and_then(|s| s.refusal(&*newest.verifier, self.clock.now()))
        {
            return Err(reason);
        }
        self.count("accepted");
        let peer = PeerInfo::new(remote, shown.map(|s| s.identity));
        let gauge = self.metrics.connections.with_label_values(&[self.protocol.name()]);
        Ok(Connection::new(stream, peer, registered, permit, gauge))
    }

    fn refuse(&self, remote: SocketAddr, reason: &'static str) {
        tracing::debug!(%remote, reason, listener = self.protocol.name(), "connection refused");
        self.count(reason);
        (self.refused)(remote.ip(), reason);
    }

    fn count(&self, outcome: &str) {
        self.metrics.handshakes.with_label_values(&[self.protocol.name(), outcome]).inc();
    }
}

fn shown(stream: &TlsStream<TcpStream>, by: &[NamedBy]) -> Result<Option<Shown>, &'static str> {
    let Some(chain) = stream.get_ref().1.peer_certificates() else { return Ok(None) };
    let end_entity = chain.first().ok_or("bad_certificate")?;
    let identity = PeerIdentity::parse_by(end_entity, by).map_err(|_| "nameless_certificate")?;
    let chain = chain.iter().map(|certificate| certificate.clone().into_owned()).collect();
    Ok(Some(Shown { identity: Arc::new(identity), chain }))
}
