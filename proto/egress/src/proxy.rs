//! The HTTP proxy through which a sandboxed program reaches the hosts on its list.

use std::{io, net::SocketAddr, sync::Arc, time::Duration};

use data_encoding::BASE64;
use percent_encoding::percent_decode_str;
use tokio::{
    io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader, copy_bidirectional},
    net::{TcpListener, TcpStream, lookup_host},
    task::JoinSet,
    time::{sleep, timeout},
};
use url::Url;

use crate::{Destinations, HostPattern, request::Request, target::Target};

/// The most connections of one program; further ones wait.
const CONNECTIONS: usize = 256;
const HEAD_BYTES: u64 = 64 << 10;
/// How long a request's head may take to arrive, and again its connection to open.
const OPEN_TIMEOUT: Duration = Duration::from_secs(30);
/// How long one of a host's addresses may take before the next is tried.
const ADDRESS_TIMEOUT: Duration = Duration::from_secs(5);
const ACCEPT_BACKOFF: Duration = Duration::from_millis(200);

type Stream = BufReader<TcpStream>;

/// The hosts that a program may reach. An empty list allows nothing. Cheap to clone.
#[derive(Clone, Debug)]
pub struct AllowedHosts {
    patterns: Arc<[HostPattern]>,
    destinations: Option<Arc<Destinations>>,
}

enum Failure {
    Refused(String),
    Unreachable(String),
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Self::Unreachable(error.to_string())
    }
}

impl AllowedHosts {
    /// Reads a list of [`HostPattern`]s.
    ///
    /// # Errors
    /// Which entry is wrong, and what it must be.
    pub fn parse(entries: &[String]) -> Result<Self, String> {
        let parse = |entry: &String| {
            entry
                .parse::<HostPattern>()
                .map_err(|expected| format!("{entry:?} in network must be {expected}"))
        };
        Ok(Self { patterns: entries.iter().map(parse).collect::<Result<_, _>>()?, destinations: None })
    }

    /// Also requires that `destinations` allows each host's address. That is for a list that a tenant wrote.
    #[must_use]
    pub fn within(self, destinations: &Destinations) -> Self {
        Self { destinations: Some(Arc::new(destinations.clone())), ..self }
    }

    /// Returns the entries.
    #[must_use]
    pub fn patterns(&self) -> &[HostPattern] {
        &self.patterns
    }

    /// Returns the environment variables that direct a program to its proxy.
    #[must_use]
    pub fn variables(&self, proxy: SocketAddr) -> Vec<(&'static str, String)> {
        // The program keeps its own loopback, unless the list names that of the proxy's machine.
        let names_loopback = self.patterns.iter().any(HostPattern::is_loopback);
        let direct = if names_loopback { "" } else { "localhost,127.0.0.1,::1" };
        let mut variables = vec![("NODE_USE_ENV_PROXY", "1".to_owned())];
        variables.extend(["NO_PROXY", "no_proxy"].map(|name| (name, direct.to_owned())));
        let names = ["HTTP_PROXY", "http_proxy", "HTTPS_PROXY", "https_proxy"];
        variables.extend(names.map(|name| (name, format!("http://{proxy}"))));
        variables
    }

    /// Serves a program's connections until the future is dropped, which closes them. `report` gets a line for each that is not made.
    pub async fn serve(&self, listener: TcpListener, report: impl Fn(&str)) {
        let mut connections = JoinSet::new();
        loop {
            tokio::select! {
                accepted = listener.accept(), if connections.len() < CONNECTIONS => match accepted {
                    Ok((program, _)) => drop(connections.spawn(self.clone().relay(program))),
                    Err(_) => sleep(ACCEPT_BACKOFF).await,
                },
                Some(ended) = connections.join_next() => {
                    if let Ok(Some(line)) = ended {
                        report(&line);
                    }
                }
            }
        }
    }

    /// Serves one connection. Returns why it was not made, if the program asked for one.
    async fn relay(self, program: TcpStream) -> Option<String> {
        program.set_nodelay(true).ok()?;
        let mut program = BufReader::new(program);
        let head = timeout(OPEN_TIMEOUT, read_head(&mut program)).await.ok()?.ok()?;
        let Some(request) = Request::parse(&head) else {
            let line = "refused a request that is neither CONNECT HOST:PORT nor for an http:// URL";
            return Some(answer(program, "400 Bad Request", line.to_owned()).await);
        };
        let target = &request.target;
        let opened = timeout(OPEN_TIMEOUT, self.open(&request)).await;
        let mut server = match opened.unwrap_or_else(|_| Err(Failure::Unreachable("no answer".to_owned()))) {
            Ok(server) => server,
            Err(Failure::Refused(reason)) => {
                let line = format!("refused a connection to {target}: {reason}");
                return Some(answer(program, "403 Forbidden", line).await);
            }
            Err(Failure::Unreachable(reason)) => {
                let line = format!("failed to connect to {target}: {reason}");
                return Some(answer(program, "502 Bad Gateway", line).await);
            }
        };
        match &request.forwarded {
            Some(head) => server.write_all(head).await.ok()?,
            None => program.write_all(b"HTTP/1.1 200 Connection established\r\n\r\n").await.ok()?,
        }
        // The program sees a broken connection itself.
        drop(copy_bidirectional(&mut program, &mut server).await);
        None
    }

    async fn open(&self, request: &Request) -> Result<Stream, Failure> {
        let target = &request.target;
        if !self.patterns.iter().any(|pattern| pattern.covers(target)) {
            return Err(Failure::Refused(format!(
                "add \"{target}\" to the server's network list to allow it"
            )));
        }
        if let Some(proxy) = aesp_http::proxy_for(&request.url).map_err(Failure::Unreachable)? {
            if let Some(destinations) = &self.destinations {
                destinations.check_proxied(target).map_err(Failure::Refused)?;
            }
            return tunnel(&proxy, target).await;
        }
        let mut addresses = lookup_host(target.to_string()).await?.collect();
        if let Some(destinations) = &self.destinations {
            addresses = destinations.keep_allowed(addresses).map_err(Failure::Refused)?;
        }
        Ok(connect(addresses).await?)
    }
}

async fn connect(addresses: Vec<SocketAddr>) -> io::Result<Stream> {
    let mut failure = io::Error::other("it has no address");
    for address in addresses {
        match timeout(ADDRESS_TIMEOUT, TcpStream::connect(address)).await {
            Ok(Ok(stream)) => return stream.set_nodelay(true).map(|()| BufReader::new(stream)),
            Ok(Err(error)) => failure = error,
            Err(elapsed) => failure = elapsed.into(),
        }
    }
    Err(failure)
}

/// Opens a connection through the environment's proxy.
async fn tunnel(proxy: &Url, target: &Target) -> Result<Stream, Failure> {
    let ("http", Some(address)) = (proxy.scheme(), Target::of(proxy)) else {
        return Err(Failure::Unreachable(
            "for a program, the environment's proxy must be http://".to_owned(),
        ));
    };
    let mut head = format!("CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n");
    if !proxy.username().is_empty() {
        let login = format!("{}:{}", proxy.username(), proxy.password().unwrap_or_default());
        let login: Vec<u8> = percent_decode_str(&login).collect();
        head.push_str(&format!("Proxy-Authorization: Basic {}\r\n", BASE64.encode(&login)));
    }
    head.push_str("\r\n");
    let addresses = lookup_host(address.to_string()).await?.collect();
    let mut stream = connect(addresses).await?;
    stream.write_all(head.as_bytes()).await?;
    let answer = read_head(&mut stream).await?;
    let status =
        String::from_utf8_lossy(&answer).split_whitespace().nth(1).and_then(|code| code.parse::<u16>().ok());
    match status.unwrap_or_default() {
        200..300 => Ok(stream),
        status => Err(Failure::Unreachable(format!("the environment's proxy answered with status {status}"))),
    }
}

/// Reads up to and including the empty line.
async fn read_head(stream: &mut Stream) -> io::Result<Vec<u8>> {
    let mut head = Vec::new();
    let mut limited = stream.take(HEAD_BYTES);
    while !head.ends_with(b"\n\r\n") && !head.ends_with(b"\n\n") {
        if limited.read_until(b'\n', &mut head).await? == 0 {
            return Err(io::Error::other("the HTTP head is incomplete or too long"));
        }
    }
    Ok(head)
}

/// Sends the program an error with the line as its body, and returns the line.
async fn answer(mut program: Stream, status: &str, line: String) -> String {
    let length = line.len();
    let response =
        format!("HTTP/1.1 {status}\r\nContent-Length: {length}\r\nConnection: close\r\n\r\n{line}");
    // The line is reported even if the program has gone.
    drop(program.write_all(response.as_bytes()).await);
    line
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Network;

    /// Sends a request to a proxy for these hosts, and returns all that comes back. `server` echoes what it gets.
    async fn through(hosts: &AllowedHosts, server: &TcpListener, request: String) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut program = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let echo = async {
            loop {
                let (mut reader, mut writer) = server.accept().await.unwrap().0.into_split();
                tokio::io::copy(&mut reader, &mut writer).await.unwrap();
            }
        };
        let exchange = async {
            program.write_all(request.as_bytes()).await.unwrap();
            program.shutdown().await.unwrap();
            let mut answer = String::new();
            program.read_to_string(&mut answer).await.unwrap();
            answer
        };
        tokio::select! {
            answer = exchange => answer,
            () = hosts.serve(listener, |_| ()) => unreachable!("serves until it is dropped"),
            () = echo => unreachable!("loops"),
        }
    }

    #[tokio::test]
    async fn only_listed_hosts_at_allowed_addresses_are_reached() {
        let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = server.local_addr().unwrap().port();
        let connect = |host: &str| format!("CONNECT {host}:{port} HTTP/1.1\r\n\r\nearly bytes");
        let listed = AllowedHosts::parse(&[format!("localhost:{port}")]).unwrap();
        assert!(
            through(&listed, &server, connect("localhost")).await.ends_with("established\r\n\r\nearly bytes")
        );
        let plain = format!("GET http://localhost:{port}/x HTTP/1.1\r\n\r\n");
        assert!(through(&listed, &server, plain).await.starts_with("GET /x HTTP/1.1\r\n"));
        assert!(through(&listed, &server, connect("127.0.0.1")).await.starts_with("HTTP/1.1 403"));
        let empty = AllowedHosts::parse(&[]).unwrap();
        assert!(through(&empty, &server, connect("localhost")).await.starts_with("HTTP/1.1 403"));

        let public = listed.clone().within(&Destinations::default());
        assert!(through(&public, &server, connect("localhost")).await.contains("--private-network"));
        let loopback =
            Destinations { private_networks: Network::LOOPBACK.to_vec(), ..Destinations::default() };
        assert!(
            through(&listed.within(&loopback), &server, connect("localhost")).await.ends_with("early bytes")
        );
    }

    #[tokio::test]
    async fn the_environments_proxy_gets_the_target_and_its_login() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let proxy = Url::parse(&format!("http://ann:p%40ss@{}", listener.local_addr().unwrap())).unwrap();
        let target = Target::of(&"https://api.example.com".parse().unwrap()).unwrap();
        let refusing = async {
            let mut stream = BufReader::new(listener.accept().await.unwrap().0);
            let head = read_head(&mut stream).await.unwrap();
            stream.write_all(b"HTTP/1.1 407 No\r\n\r\n").await.unwrap();
            String::from_utf8(head).unwrap()
        };
        let (head, opened) = tokio::join!(refusing, tunnel(&proxy, &target));
        assert!(
            head.starts_with("CONNECT api.example.com:443 ") && head.contains(&BASE64.encode(b"ann:p@ss"))
        );
        assert!(matches!(opened, Err(Failure::Unreachable(reason)) if reason.ends_with("407")));
    }
}
