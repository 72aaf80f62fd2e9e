//! Takes the client's address from the load balancers that the configuration trusts.

use std::{
    net::{IpAddr, SocketAddr},
    sync::Arc,
};

use aesp_node_config::Listen;
use http::{HeaderName, HeaderValue, Request};
use ipnet::IpNet;
use proxy_header::{ParseConfig, ProxyHeader};
use tokio::{io::AsyncReadExt, net::TcpStream};

use super::{PeerInfo, forwarded_for};

const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");
/// The longest PROXY header, with its extensions.
const HEADER_BYTES: usize = 4096;

/// The trusted load balancers. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct Proxies {
    proxy_protocol: Arc<[IpNet]>,
    forwarded_for: Arc<[IpNet]>,
}

impl Proxies {
    /// Takes them from a validated configuration.
    pub fn new(listen: &Listen) -> Self {
        Self {
            proxy_protocol: listen.proxy_protocol_networks().into(),
            forwarded_for: listen.forwarded_for_networks().into(),
        }
    }

    /// Puts the client's address into the request's [`PeerInfo`], if a trusted proxy names it in `X-Forwarded-For`.
    pub fn with_client<B>(&self, mut request: Request<B>) -> Request<B> {
        let peer = request.extensions().get::<PeerInfo>().and_then(|peer| peer.remote);
        let Some(proxy) = peer.map(|peer| peer.ip()).filter(|peer| self.sends_forwarded_for(*peer)) else {
            return request;
        };
        let lines = request.headers().get_all(FORWARDED_FOR).iter().map(HeaderValue::as_bytes);
        let client = forwarded_for::client(proxy, lines, |address| self.sends_forwarded_for(address));
        request.extensions_mut().get_or_insert_default::<PeerInfo>().remote = Some((client, 0).into());
        request
    }

    pub(super) fn sends_proxy_header(&self, address: IpAddr) -> bool {
        contains(&self.proxy_protocol, address)
    }

    pub(super) fn sends_forwarded_for(&self, address: IpAddr) -> bool {
        contains(&self.forwarded_for, address)
    }
}

/// A listener on `[::]` sees IPv4 peers as IPv4-mapped addresses.
fn contains(networks: &[IpNet], address: IpAddr) -> bool {
    networks.iter().any(|network| network.contains(&address.to_canonical()))
}

/// Reads a PROXY header and no byte after it. Returns the client, or `proxy` if the header names none, as that of a health check does.
/// Returns `None` if the bytes are no header, break off or exceed [`HEADER_BYTES`].
///
/// Source: HAProxy's "The PROXY protocol, Versions 1 & 2", §2.
pub(super) async fn read_header(socket: &mut TcpStream, proxy: SocketAddr) -> Option<SocketAddr> {
    let mut buffer = vec![0; HEADER_BYTES];
    let mut taken = 0;
    while taken < HEADER_BYTES {
        let seen = taken + socket.peek(&mut buffer[taken..]).await.ok().filter(|bytes| *bytes > 0)?;
        let config = ParseConfig { include_tlvs: false, ..ParseConfig::default() };
        let (client, end) = match ProxyHeader::parse(&buffer[..seen], config) {
            Ok((header, end)) => (Some(header.proxied_address().map_or(proxy, |named| named.source)), end),
            Err(proxy_header::Error::BufferTooShort) => (None, seen),
            Err(_) => return None,
        };
        socket.read_exact(buffer.get_mut(taken..end)?).await.ok()?;
        if let Some(client) = client {
            return Some((client.ip().to_canonical(), client.port()).into());
        }
        taken = end;
    }
    None
}
