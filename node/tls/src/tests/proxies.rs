use std::{net::SocketAddr, time::Duration};

use aesp_node_config::Listen;
use aesp_proto::actions;
use http::Request;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
};

use super::fixture::{Fixture, wait_until};
use crate::{PeerInfo, Proxies, action_of, flood::ORDINARY, proxies::read_header};

const V1: &[u8] = b"PROXY TCP4 192.0.2.1 10.0.0.1 4711 443\r\n";
/// The addresses and ports of [`V1`], as version 2 has them.
const ADDRESSES: [u8; 12] = [192, 0, 2, 1, 10, 0, 0, 1, 0x12, 0x67, 1, 0xbb];
const LONG: Duration = Duration::from_secs(60);

fn v2(command: u8, family: u8, rest: &[u8]) -> Vec<u8> {
    let length = u16::try_from(rest.len()).unwrap().to_be_bytes();
    [b"\r\n\r\n\0\r\nQUIT\n".as_slice(), &[command, family], &length, rest].concat()
}

fn local() -> Vec<u8> {
    v2(0x20, 0, &[])
}

fn trusting(proxy_protocol: &str, forwarded_for: &str) -> Proxies {
    let proxy_protocol_from = vec![proxy_protocol.into()];
    let forwarded_for_from = vec![forwarded_for.into()];
    Proxies::new(&Listen { proxy_protocol_from, forwarded_for_from, ..Listen::default() })
}

async fn behind_a_proxy(limit: usize, handshake_timeout: Duration) -> Fixture {
    Fixture::behind(trusting("127.0.0.0/8", "10.0.0.0/8"), limit, handshake_timeout).await
}

async fn send(host: &Fixture, bytes: &[u8]) -> TcpStream {
    let mut socket = TcpStream::connect(host.address).await.unwrap();
    socket.write_all(bytes).await.unwrap();
    socket
}

/// Waits for the next report, and returns it as `ADDRESS REASON`.
async fn reported(host: &Fixture) -> String {
    wait_until(|| !host.refusals.lock().unwrap().is_empty()).await;
    let source = host.sources.lock().unwrap().remove(0);
    format!("{source} {}", host.refusals.lock().unwrap().remove(0))
}

fn disconnected(host: &Fixture) -> u64 {
    host.metrics.handshakes.with_label_values(&["grpc", "disconnected"]).get()
}

#[tokio::test]
async fn the_header_of_either_version_names_the_client() {
    let mut host = behind_a_proxy(100, LONG).await;
    let with_extension = [ADDRESSES.as_slice(), b"\x04\0\x02ab"].concat();
    for (header, client) in [
        (V1.to_vec(), "192.0.2.1"),
        (b"PROXY TCP6 2001:db8::1 ::1 4711 443\r\n".to_vec(), "2001:db8::1"),
        (b"PROXY TCP6 ::ffff:192.0.2.1 ::1 4711 443\r\n".to_vec(), "192.0.2.1"),
        (b"PROXY UNKNOWN\r\n".to_vec(), "127.0.0.1"),
        (v2(0x21, 0x11, &with_extension), "192.0.2.1"),
        (v2(0x20, 0x11, &ADDRESSES), "127.0.0.1"),
        (local(), "127.0.0.1"),
    ] {
        let _open = host.shake_hands(send(&host, &header).await, None, "localhost").await.unwrap();
        assert_eq!(host.accepted().await.remote.unwrap().ip().to_string(), client);
    }
}

#[tokio::test]
async fn a_header_is_read_to_its_end_and_no_further_wherever_it_is_split() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    for header in [V1.to_vec(), v2(0x21, 0x11, &ADDRESSES)] {
        for split in 1..header.len() {
            let mut proxy = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
            let (mut socket, from) = listener.accept().await.unwrap();
            proxy.write_all(&header[..split]).await.unwrap();
            socket.readable().await.unwrap();
            let mut reading = Box::pin(read_header(&mut socket, from));
            assert!(futures::poll!(&mut reading).is_pending());
            proxy.write_all(&[&header[split..], b"!"].concat()).await.unwrap();
            assert_eq!(reading.await, "192.0.2.1:4711".parse().ok());
            assert_eq!(socket.read_u8().await.unwrap(), b'!');
        }
    }
}

#[tokio::test]
async fn a_proxy_without_a_whole_and_short_header_is_refused() {
    let host = behind_a_proxy(100, LONG).await;
    host.connect(None).await.expect_err("has no header");
    assert_eq!(reported(&host).await, "127.0.0.1 proxy_header");
    for bytes in [b"PROXY TCP4 nobody 10.0.0.1 1 2\r\n".to_vec(), v2(0x21, 0x11, &[0; 5_000])] {
        let _open = send(&host, &bytes).await;
        assert_eq!(reported(&host).await, "127.0.0.1 proxy_header");
    }
    drop(send(&host, &V1[..20]).await);
    assert_eq!(reported(&host).await, "127.0.0.1 proxy_header");

    let host = behind_a_proxy(100, Duration::from_millis(300)).await;
    let _stalled = send(&host, &V1[..20]).await;
    assert_eq!(reported(&host).await, "127.0.0.1 proxy_header");
}

#[tokio::test]
async fn a_header_from_anyone_else_is_not_tls() {
    let mut host = Fixture::behind(trusting("10.0.0.0/8", "127.0.0.1"), 100, LONG).await;
    let _forged = send(&host, V1).await;
    assert_eq!(reported(&host).await, "127.0.0.1 not_tls");
    let _open = host.connect(None).await.unwrap();
    assert!(host.accepted().await.remote.unwrap().ip().is_loopback());
}

#[tokio::test]
async fn health_checks_are_not_reported() {
    let direct = Fixture::start().await;
    let proxied = behind_a_proxy(100, LONG).await;
    drop(send(&direct, b"").await);
    for check in [b"".as_slice(), V1, &local()] {
        drop(send(&proxied, check).await);
    }
    wait_until(|| (disconnected(&direct), disconnected(&proxied)) == (1, 3)).await;
    assert!(direct.refusals.lock().unwrap().is_empty() && proxied.refusals.lock().unwrap().is_empty());
    drop(send(&direct, b"\x16").await);
    assert_eq!(reported(&direct).await, "127.0.0.1 disconnected");
}

#[tokio::test]
async fn refusals_name_the_client_and_not_its_proxy() {
    let host = behind_a_proxy(1, LONG).await;
    let _plain = send(&host, &[V1, b"GET / HTTP/1.1\r\n\r\n"].concat()).await;
    assert_eq!(reported(&host).await, "192.0.2.1 not_tls");
    let _only = host.shake_hands(send(&host, &local()).await, None, "localhost").await.unwrap();
    let _beyond = send(&host, V1).await;
    assert_eq!(reported(&host).await, "192.0.2.1 connection_limit");
    assert_eq!(action_of("connection_limit"), actions::CONNECTION_FLOOD);
    assert_eq!(action_of("not_tls"), actions::TLS_HANDSHAKE);
}

#[tokio::test]
async fn a_flood_is_reported_and_served_unless_it_is_a_proxy_that_connects() {
    let host = behind_a_proxy(100, LONG).await;
    for header in [b"PROXY TCP4 10.0.0.2 10.0.0.1 4711 443\r\n", V1] {
        for _ in 0..ORDINARY {
            let mut socket = send(&host, header).await;
            socket.shutdown().await.unwrap();
            socket.read_u8().await.expect_err("is closed");
        }
        assert!(host.refusals.lock().unwrap().is_empty());
        host.shake_hands(send(&host, header).await, None, "localhost").await.unwrap();
    }
    assert_eq!(reported(&host).await, "192.0.2.1 connection_rate");
    assert_eq!(action_of("connection_rate"), actions::CONNECTION_FLOOD);
}

#[test]
fn forwarded_for_counts_from_the_proxies_that_are_listed_for_it() {
    let client = |peer: &str| {
        let remote = Some(SocketAddr::new(peer.parse().unwrap(), 1));
        let request = Request::builder().extension(PeerInfo { remote, ..PeerInfo::default() });
        let request =
            request.header("X-Forwarded-For", "198.51.100.9").header("X-Forwarded-For", "192.0.2.1");
        let request = trusting("172.16.0.1", "10.0.0.0/8").with_client(request.body(()).unwrap());
        request.extensions().get::<PeerInfo>().unwrap().remote.unwrap().ip().to_string()
    };
    assert_eq!([client("10.0.0.1"), client("::ffff:10.0.0.1")], ["192.0.2.1"; 2]);
    assert_eq!([client("172.16.0.1"), client("203.0.113.5")], ["172.16.0.1", "203.0.113.5"]);
}
