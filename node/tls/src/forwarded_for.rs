//! Finds the client in `X-Forwarded-For`, to which each proxy appends the address that it got the request from.

use std::net::{IpAddr, SocketAddr};

/// Returns the rightmost address that is not trusted, counting `peer` as the last; all to the left of it may be forged. If the list
/// ends before one, or an entry is no address, it returns the last trusted proxy.
pub(crate) fn client<'a>(
    peer: IpAddr,
    lines: impl DoubleEndedIterator<Item = &'a [u8]>,
    is_trusted: impl Fn(IpAddr) -> bool,
) -> IpAddr {
    // As bytes: what a client put at the start of a line must not make its end unreadable.
    let entries = lines.rev().flat_map(|line| line.rsplit(|byte| *byte == b','));
    let mut entries = entries.map(<[u8]>::trim_ascii).filter(|entry| !entry.is_empty());
    let mut client = peer;
    while is_trusted(client)
        && let Some(before) = entries.next().and_then(address)
    {
        client = before;
    }
    client
}

/// Reads `192.0.2.1`, `192.0.2.1:80`, `2001:db8::1`, `[2001:db8::1]` or `[2001:db8::1]:80`.
fn address(entry: &[u8]) -> Option<IpAddr> {
    let text = str::from_utf8(entry).ok()?;
    let bare = text.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or(text);
    let address = bare.parse().or_else(|_| text.parse().map(|with_port: SocketAddr| with_port.ip()));
    address.ok().map(|address| address.to_canonical())
}

/// The fuzz target: nothing that a client sends changes the address that a proxy appended.
#[cfg(any(test, fuzzing))]
pub(crate) fn fuzz(bytes: &[u8]) {
    let proxy = IpAddr::from([10, 0, 0, 1]);
    let appended = IpAddr::from([192, 0, 2, 1]);
    let line = [bytes, b", 192.0.2.1"].concat();
    assert_eq!(client(proxy, line.split(|byte| *byte == b'\n'), |address| address == proxy), appended);
    let first = client(proxy, bytes.split(|byte| *byte == b'\n'), |_| true);
    assert_eq!(first, first.to_canonical());
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(peer: &str, lines: &[&str]) -> String {
        let is_trusted = |address: IpAddr| address.to_string().starts_with("10.");
        client(peer.parse().unwrap(), lines.iter().map(|line| line.as_bytes()), is_trusted).to_string()
    }

    #[test]
    fn the_client_is_the_rightmost_address_that_is_not_trusted() {
        for (lines, client) in [
            (&["192.0.2.1"][..], "192.0.2.1"),
            (&["198.51.100.9, 192.0.2.1,10.0.0.2"], "192.0.2.1"),
            (&["10.0.0.9", "198.51.100.9, 192.0.2.1", "10.0.0.3 ,\t10.0.0.2"], "192.0.2.1"),
            (&["192.0.2.1,, ", ""], "192.0.2.1"),
            (&["192.0.2.1:4711"], "192.0.2.1"),
            (&["2001:DB8::1"], "2001:db8::1"),
            (&["[2001:db8::1]"], "2001:db8::1"),
            (&["[2001:db8::1]:4711"], "2001:db8::1"),
            (&["::ffff:192.0.2.1, [::ffff:10.0.0.2]:80"], "192.0.2.1"),
            (&["10.0.0.3, 10.0.0.2"], "10.0.0.3"),
            (&["192.0.2.1, unknown, 10.0.0.2"], "10.0.0.2"),
            (&[], "10.0.0.1"),
        ] {
            assert_eq!(found("10.0.0.1", lines), client, "{lines:?}");
        }
    }

    #[test]
    fn the_header_of_an_untrusted_peer_is_ignored() {
        assert_eq!(found("192.0.2.1", &["10.0.0.2"]), "192.0.2.1");
    }

    #[test]
    fn the_fuzz_corpus_passes() {
        fuzz(b"\xff\xfe[\"");
        let corpus = std::path::Path::new(env!("AESP_REPOSITORY")).join("tests/fuzz/corpus/forwarded_for");
        for entry in std::fs::read_dir(corpus).unwrap() {
            fuzz(&std::fs::read(entry.unwrap().path()).unwrap());
        }
    }
}
