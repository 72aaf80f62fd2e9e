//! Ports for servers that can't bind port 0 themselves, or that restart on the same address.
//!
//! A port drawn by binding port 0 and closing the socket can be given to someone else before the server binds it. These ports lie
//! outside the kernel's ephemeral range, and test processes lock them against each other.

use std::{
    fs,
    net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket},
    ops::{Range, RangeInclusive},
    os::{
        linux::net::SocketAddrExt,
        unix::net::{self, UnixDatagram},
    },
    sync::{Mutex, PoisonError},
};

use anyhow::Context;

/// Below Linux's default ephemeral range, and so is each port plus 10,000, which SeaweedFS takes for gRPC by default.
const PORTS: Range<u16> = 12_000..22_000;
/// Ports are locked in blocks, so that a long run needs few file descriptors.
const BLOCK: u16 = 20;

static RESERVED: Mutex<Reserved> = Mutex::new(Reserved::NONE);

/// Returns a loopback port, free for TCP and UDP, that no other test gets while this process lives.
///
/// # Errors
/// When all are taken.
pub fn reserve_port() -> anyhow::Result<u16> {
    RESERVED.lock().unwrap_or_else(PoisonError::into_inner).next()
}

/// Returns `127.0.0.1` with a port from [`reserve_port`].
///
/// # Errors
/// When all ports are taken.
pub fn reserve_address() -> anyhow::Result<SocketAddr> {
    Ok((Ipv4Addr::LOCALHOST, reserve_port()?).into())
}

/// The blocks that one process has locked.
struct Reserved {
    locks: Vec<UnixDatagram>,
    unused: Range<u16>,
}

impl Reserved {
    const NONE: Self = Self { locks: Vec::new(), unused: 0..0 };

    fn next(&mut self) -> anyhow::Result<u16> {
        loop {
            if let Some(port) = self.unused.find(|port| is_free(*port)) {
                return Ok(port);
            }
            let mut blocks = blocks(ephemeral_range().as_ref());
            // Each process begins elsewhere: the servers of a test that just ended may still be exiting.
            let first = std::process::id() as usize % blocks.len();
            blocks.rotate_left(first);
            let locked = blocks.into_iter().find_map(|start| Some((start, lock(start)?)));
            let (start, lock) = locked.with_context(|| format!("all ports in {PORTS:?} are taken"))?;
            self.locks.push(lock);
            self.unused = start..start + BLOCK;
        }
    }
}

/// Returns the first port of each block outside the ephemeral range; of every block if that range covers them all.
fn blocks(ephemeral: Option<&RangeInclusive<u16>>) -> Vec<u16> {
    let all = PORTS.step_by(BLOCK.into());
    let is_outside =
        |start: &u16| ephemeral.is_none_or(|range| start + BLOCK <= *range.start() || start > range.end());
    let outside: Vec<_> = all.clone().filter(is_outside).collect();
    if outside.is_empty() { all.collect() } else { outside }
}

fn ephemeral_range() -> Option<RangeInclusive<u16>> {
    let text = fs::read_to_string("/proc/sys/net/ipv4/ip_local_port_range").ok()?;
    let mut bounds = text.split_whitespace().map(str::parse);
    Some(bounds.next()?.ok()?..=bounds.next()?.ok()?)
}

/// Locks a block by binding an abstract socket. Like a port, its name belongs to the network namespace and is freed when the process ends.
fn lock(start: u16) -> Option<UnixDatagram> {
    let name = net::SocketAddr::from_abstract_name(format!("aesp-test-ports-{start}")).ok()?;
    UnixDatagram::bind_addr(&name).ok()
}

fn is_free(port: u16) -> bool {
    let address = (Ipv4Addr::LOCALHOST, port);
    TcpListener::bind(address).is_ok() && UdpSocket::bind(address).is_ok()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn two_holders_never_get_the_same_port() {
        let mut holders = [Reserved::NONE, Reserved::NONE];
        let ports: BTreeSet<_> = (0..200).map(|turn| holders[turn % 2].next().unwrap()).collect();
        assert_eq!(ports.len(), 200);
        assert!(ports.iter().all(|port| PORTS.contains(port)));
    }

    #[test]
    fn a_port_in_use_is_passed_over() {
        let mut reserved = Reserved::NONE;
        let taken = reserved.next().unwrap();
        let _listener = TcpListener::bind((Ipv4Addr::LOCALHOST, taken)).unwrap();
        reserved.unused.start = taken;
        assert_ne!(reserved.next().unwrap(), taken);
    }

    #[test]
    fn the_ephemeral_range_is_avoided_where_possible() {
        assert_eq!(blocks(Some(&(32_768..=60_999))).len(), 500);
        assert_eq!(blocks(Some(&(12_050..=21_970))), [12_000, 12_020, 21_980]);
        assert_eq!(blocks(Some(&(1_024..=65_535))).len(), 500);
    }
}
