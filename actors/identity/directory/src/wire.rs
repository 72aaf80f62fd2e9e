//! Transport to an LDAP server: always TLS, with each message's length and depth checked before ldap3 parses it. ldap3 parses recursively
//! and trusts declared lengths, and a compromised server must not be able to crash the node.

use std::{io, sync::Arc};

use aesp_outbound::{Cause, Failure};
use ldap3::asn1::{StructureTag, parse_tag, parse_uint};
use rustls::{ClientConfig, pki_types::ServerName};
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWriteExt, copy, split},
    net::{TcpStream, UnixStream},
};
use tokio_rustls::{TlsConnector, client::TlsStream};

use crate::Server;

/// The longest message; a group with half a million members has less.
pub(crate) const MAX_BYTES: usize = 64 << 20;
/// Holds most answers to a login without growing.
const USUAL_BYTES: usize = 512;
/// What lies within what; a search has less than ten.
const MAX_DEPTH: usize = 32;
/// Has a server begin TLS.
///
/// Source: RFC 4511 §4.14.1.
const START_TLS: &[u8] = b"\x30\x1d\x02\x01\x01\x77\x18\x80\x161.3.6.1.4.1.1466.20037";

pub(crate) type Stream = TlsStream<TcpStream>;

/// Connects to a server.
pub(crate) async fn connect(server: &Server, tls: ClientConfig) -> Result<Stream, Failure> {
    let (host, port) = server.host_and_port();
    let mut stream = TcpStream::connect((host, port)).await.map_err(broken)?;
    // Requests are small, and several may be on their way.
    stream.set_nodelay(true).map_err(broken)?;
    if server.starts_tls() {
        stream.write_all(START_TLS).await.map_err(broken)?;
        // Not a byte more than the answer: what follows it in the open is nobody's.
        let answer = message(&mut stream).await.map_err(broken)?;
        if !answer.is_some_and(|answer| is_success(&answer)) {
            return Err(Failure::new(Cause::Refused, "it does not begin TLS"));
        }
    }
    let name = ServerName::try_from(host.to_owned())
        .map_err(|error| Failure::new(Cause::Refused, error.to_string()))?;
    TlsConnector::from(Arc::new(tls)).connect(name, stream).await.map_err(broken)
}

/// Returns an end for the library, at which the server's messages come out once they are found harmless.
#[expect(clippy::disallowed_methods, reason = "the task ends with the connection")]
pub(crate) fn screened(stream: Stream) -> Result<std::os::unix::net::UnixStream, Failure> {
    let (ours, theirs) = UnixStream::pair().map_err(broken)?;
    tokio::spawn(relay(stream, theirs));
    ours.into_std().map_err(broken)
}

/// Says what an error of the connection means to an operator.
pub(crate) fn broken(error: io::Error) -> Failure {
    // A certificate that is not trusted, say, does not mend itself.
    let refused = error.get_ref().is_some_and(|inner| inner.is::<rustls::Error>());
    Failure::new(if refused { Cause::Refused } else { Cause::Unreachable }, error.to_string())
}

/// Passes requests on as they are, and answers one by one, until either side ends.
async fn relay(server: Stream, client: UnixStream) {
    let (mut answers, mut requests) = split(server);
    let (mut asked, mut to_client) = client.into_split();
    let answering = async {
        while let Some(message) = message(&mut answers).await? {
            to_client.write_all(&message).await?;
        }
        Ok::<_, io::Error>(())
    };
    let ended = tokio::select! {
        ended = copy(&mut asked, &mut requests) => ended.map(drop),
        ended = answering => ended,
    };
    if let Err(error) = ended {
        tracing::debug!(%error, "a connection to a directory broke");
    }
}

/// Reads one message; nothing at the end.
pub(crate) async fn message(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<Option<Vec<u8>>> {
    let wrong = |why: &str| io::Error::new(io::ErrorKind::InvalidData, why.to_owned());
    let mut message = Vec::with_capacity(USUAL_BYTES);
    message.extend_from_slice(&[0_u8; 2]);
    if stream.read(&mut message[..1]).await? == 0 {
        return Ok(None);
    }
    stream.read_exact(&mut message[1..]).await?;
    let mut length = usize::from(message[1]);
    if length > 0x7f {
        let bytes = length - 0x80;
        if !(1..=8).contains(&bytes) {
            return Err(wrong("a message has no length"));
        }
        message.resize(2 + bytes, 0);
        stream.read_exact(&mut message[2..]).await?;
        length = message[2..]
            .iter()
            .fold(0_usize, |sum, byte| sum.saturating_mul(256).saturating_add((*byte).into()));
    }
    if length > MAX_BYTES {
        return Err(wrong("a message is too long"));
    }
    let start = message.len();
    // As it comes: what it claims is not reserved.
    let taken = stream.take(length as u64).read_to_end(&mut message).await?;
    if taken < length {
        return Err(io::ErrorKind::UnexpectedEof.into());
    }
    debug_assert_eq!(message.len(), start + length);
    if is_harmless(&message) {
        Ok(Some(message))
    } else {
        Err(wrong("a message is deeper than any should be, or cut"))
    }
}

/// Returns whether everything within a message ends within what it is in, and nothing lies too deep.
pub(crate) fn is_harmless(message: &[u8]) -> bool {
    let mut at = 0;
    let mut ends = Vec::with_capacity(MAX_DEPTH);
    ends.push(message.len());
    while let Some(end) = ends.last().copied() {
        if at == end {
            ends.pop();
            continue;
        }
        let Some((constructed, start, inner_end)) = element(message, at) else { return false };
        if inner_end > end || ends.len() > MAX_DEPTH {
            return false;
        }
        if constructed {
            ends.push(inner_end);
            at = start;
        } else {
            at = inner_end;
        }
    }
    true
}

/// Returns whether an element has others within, and where its content starts and ends.
fn element(message: &[u8], at: usize) -> Option<(bool, usize, usize)> {
    let [tag, length] = *message.get(at..)?.first_chunk::<2>()?;
    let mut start = at + 2;
    let mut bytes = usize::from(length);
    if length > 0x7f {
        let count = bytes - 0x80;
        let digits = message.get(start..start + count).filter(|digits| digits.len() <= 8)?;
        bytes =
            digits.iter().fold(0_usize, |sum, byte| sum.saturating_mul(256).saturating_add((*byte).into()));
        start += count;
    }
    Some((tag & 0x20 != 0, start, start.checked_add(bytes)?))
}

/// Returns whether an answer says that a request succeeded.
fn is_success(answer: &[u8]) -> bool {
    let read = || {
        let parts = parse_tag(answer).ok()?.1.expect_constructed()?;
        let code = parts.into_iter().nth(1).and_then(StructureTag::expect_constructed)?.into_iter().next()?;
        parse_uint(&code.expect_primitive()?).ok().map(|(_, code)| code)
    };
    read() == Some(0)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn messages_that_are_too_deep_or_truncated_are_detected() {
        assert!(is_harmless(START_TLS));
        assert!(!is_harmless(&START_TLS[..START_TLS.len() - 1]));
        let nested = |depth: usize| {
            (0..depth).fold(Vec::new(), |inner: Vec<u8>, _| {
                let length = u16::try_from(inner.len()).unwrap().to_be_bytes();
                [&[0x30, 0x82], &length[..], &inner].concat()
            })
        };
        assert!(is_harmless(&nested(20)) && !is_harmless(&nested(100)) && !is_harmless(&nested(10_000)));
    }

    #[tokio::test]
    async fn messages_come_one_by_one_and_whole() {
        let two = [START_TLS, START_TLS].concat();
        let mut stream = two.as_slice();
        assert_eq!(message(&mut stream).await.unwrap().unwrap(), START_TLS);
        assert_eq!(stream.len(), START_TLS.len(), "nothing more was taken");
        assert!(
            message(&mut stream).await.unwrap().is_some() && message(&mut stream).await.unwrap().is_none()
        );
        assert!(message(&mut &START_TLS[..9]).await.is_err());
        assert!(message(&mut &b"\x30\x84\xff\xff\xff\xff"[..]).await.is_err());
    }

    proptest! {
        #[test]
        fn any_bytes_are_looked_at_without_harm(bytes in prop::collection::vec(any::<u8>(), 0..64)) {
            if is_harmless(&bytes) && !bytes.is_empty() {
                prop_assert!(parse_tag(&bytes).is_ok());
            }
        }
    }
}
