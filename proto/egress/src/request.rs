//! Parses what a program asks of its proxy.
//!
//! Source: RFC 9112 §3.2.2 (absolute form) and §3.2.3 (`CONNECT`).

use url::{Position, Url};

use crate::target::Target;

/// Headers that are for the proxy, or that it writes itself.
const DROPPED: [&str; 5] = ["host", "connection", "keep-alive", "proxy-connection", "proxy-authorization"];

#[derive(Debug)]
pub(crate) struct Request {
    pub(crate) target: Target,
    /// `https://` for a tunnel.
    pub(crate) url: Url,
    /// The head to send to the server; absent for a tunnel.
    pub(crate) forwarded: Option<Vec<u8>>,
}

impl Request {
    /// Parses a request line and its headers.
    pub(crate) fn parse(head: &[u8]) -> Option<Self> {
        let mut lines = head.split(|byte| *byte == b'\n').map(<[u8]>::trim_ascii_end);
        let words: Vec<&str> = str::from_utf8(lines.next()?).ok()?.split(' ').collect();
        let [method, location, version @ ("HTTP/1.0" | "HTTP/1.1")] = words[..] else { return None };
        if method == "CONNECT" {
            return Self::tunnel(location);
        }
        let is_method = !method.is_empty() && method.bytes().all(|byte| byte.is_ascii_graphic());
        let url = Url::parse(location).ok().filter(|url| is_method && url.scheme() == "http")?;
        let path = &url[Position::BeforePath..Position::AfterQuery];
        let host = &url[Position::BeforeHost..Position::AfterPort];
        // One request a connection: the program's next one may be for another host.
        let mut forwarded =
            format!("{method} {path} {version}\r\nHost: {host}\r\nConnection: close\r\n").into_bytes();
        for line in lines.take_while(|line| !line.is_empty()) {
            let name = line.split(|byte| *byte == b':').next()?;
            if !DROPPED.iter().any(|dropped| name.eq_ignore_ascii_case(dropped.as_bytes())) {
                forwarded.extend_from_slice(line);
                forwarded.extend_from_slice(b"\r\n");
            }
        }
        forwarded.extend_from_slice(b"\r\n");
        Some(Self { target: Target::of(&url)?, url, forwarded: Some(forwarded) })
    }

    fn tunnel(authority: &str) -> Option<Self> {
        let (host, port) = authority.rsplit_once(':')?;
        let target = Target { host: url::Host::parse(host).ok()?, port: port.parse().ok()? };
        let url = Url::parse(&format!("https://{target}")).ok()?;
        Some(Self { target: Target::of(&url)?, url, forwarded: None })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tunnel_names_a_host_and_a_port() {
        for (authority, target) in [
            ("API.example.com:443", "api.example.com:443"),
            ("[::1]:80", "[::1]:80"),
            ("0x7f.1:1", "127.0.0.1:1"),
        ] {
            let request = Request::parse(format!("CONNECT {authority} HTTP/1.1\r\n\r\n").as_bytes()).unwrap();
            assert_eq!(request.target.to_string(), target);
            assert!(request.forwarded.is_none());
        }
        for line in [
            "",
            "CONNECT a.example HTTP/1.1",
            "CONNECT a@b:1 HTTP/1.1",
            "CONNECT a/b:1 HTTP/1.1",
            "GET / HTTP/1.1",
            "GET ftp://a/ HTTP/1.1",
        ] {
            assert!(Request::parse(line.as_bytes()).is_none(), "{line}");
        }
    }

    #[test]
    fn a_plain_request_goes_to_the_host_of_its_url() {
        let head = b"POST http://a.example:81/x?y HTTP/1.1\r\nhost: b.example\r\nProxy-Connection: keep-alive\r\nContent-Length: 2\r\n\r\n";
        let forwarded = Request::parse(head).unwrap().forwarded.unwrap();
        assert_eq!(
            forwarded,
            b"POST /x?y HTTP/1.1\r\nHost: a.example:81\r\nConnection: close\r\nContent-Length: 2\r\n\r\n"
        );
    }
}
