//! Sends one LDAP request at a time, with the caller writing and reading the connection itself. Through ldap3 each message would pass two
//! more tasks and a socket pair, and a login takes more than a dozen messages. Only connections with persistent searches are driven by
//! ldap3.

use aesp_outbound::{Cause, Failure};
use futures::FutureExt as _;
use ldap3::{LdapResult, asn1::StructureTag};
use tokio::{
    io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt},
    task::coop::unconstrained,
};

use crate::{
    connection::garbled,
    message::{Answer, Request},
    wire::{self, broken},
};

/// Source: RFC 4511 §4.1.1.
const MAX_ID: u32 = 0x7fff_ffff;
/// What a message counts for at least: a short one takes more memory than it has bytes.
const MIN_COUNTED_BYTES: usize = 512;

pub(crate) struct Dialogue<S> {
    stream: S,
    last_id: u32,
}

impl<S: AsyncRead + AsyncWrite + Unpin> Dialogue<S> {
    pub(crate) fn new(stream: S) -> Self {
        Self { stream, last_id: 0 }
    }

    /// Returns the entries and the result. After a failure, or if it is given up, the dialogue is of no use.
    pub(crate) async fn ask(&mut self, request: Request) -> Result<(Vec<StructureTag>, LdapResult), Failure> {
        self.last_id = self.last_id % MAX_ID + 1;
        let done = request.done;
        let bytes = request.encode(self.last_id);
        self.stream.write_all(&bytes).await.map_err(broken)?;
        self.stream.flush().await.map_err(broken)?;
        let closed = || Failure::new(Cause::Unreachable, "it has closed the connection");
        let too_long = || Failure::new(Cause::Garbled, "its answer is too long");
        let mut entries = Vec::new();
        let mut room = wire::MAX_BYTES;
        loop {
            let message = wire::message(&mut self.stream).await.map_err(broken)?.ok_or_else(closed)?;
            // A server need not heed the limit of a search.
            room = room.checked_sub(message.len().max(MIN_COUNTED_BYTES)).ok_or_else(too_long)?;
            match Answer::read(&message).ok_or_else(garbled)? {
                // RFC 4511 §4.4.1: the notice of disconnection.
                (0, _) => return Err(closed()),
                // INVARIANT: the verdict on one password is never taken for that on another.
                (id, _) if id != self.last_id => return Err(garbled()),
                (_, Answer::Entry(entry)) => entries.push(entry),
                (_, Answer::Aside) => {}
                (_, Answer::Done(kind, result)) if kind == done => return Ok((entries, result)),
                (_, Answer::Done(..)) => return Err(garbled()),
            }
        }
    }

    /// Returns whether the server has left, or has spoken unasked, which it does only to say so.
    pub(crate) fn is_closed(&mut self) -> bool {
        unconstrained(self.stream.read_u8()).now_or_never().is_some()
    }

    pub(crate) fn into_stream(self) -> S {
        self.stream
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::duplex;

    use super::*;
    use crate::{
        Refusal, ber,
        verdict::{Verdict, verdict},
    };

    fn element(tag: u8, content: &[u8]) -> Vec<u8> {
        [&[tag, u8::try_from(content.len()).unwrap()][..], content].concat()
    }

    /// Returns what is made of such an answer to the first bind.
    async fn heard(id: u8, kind: u8, code: &[u8], controls: &[u8]) -> Option<Verdict> {
        let result = [element(0x0a, code), element(4, b""), element(4, b"")].concat();
        let answer = [element(2, &[id]), element(kind, &result), controls.to_vec()].concat();
        let (ours, mut server) = duplex(256);
        server.write_all(&element(0x30, &answer)).await.unwrap();
        let answered = Dialogue::new(ours).ask(Request::simple_bind("n", "p", &[])).await;
        let asked = wire::message(&mut server).await.unwrap().unwrap();
        assert_eq!(asked, b"\x30\x0e\x02\x01\x01\x60\x09\x02\x01\x03\x04\x01n\x80\x01p");
        answered.ok().map(|(_, result)| verdict(&result))
    }

    #[tokio::test]
    async fn only_a_plain_yes_to_this_very_bind_lets_in() {
        assert_eq!(heard(1, 0x61, &[0], &[]).await, Some(Verdict::Right));
        assert_eq!(heard(1, 0x61, &[49], &[]).await, Some(Verdict::Wrong(Refusal::WrongPassword)));
        assert_eq!(heard(2, 0x61, &[0], &[]).await, None, "to another request");
        assert_eq!(heard(1, 0x65, &[0], &[]).await, None, "to a search");
        assert_eq!(heard(1, 0x61, &[], &[]).await, None);
        assert_eq!(heard(1, 0x61, &[1, 0, 0, 0, 0], &[]).await, None);
        assert_eq!(heard(1, 0x61, &[0], &element(0xa0, &[0x30, 0])).await, None);
        let reset = [element(4, ber::PASSWORD_POLICY.as_bytes()), element(4, &[0x30, 3, 0x81, 1, 2])];
        let reset = element(0xa0, &element(0x30, &reset.concat()));
        assert_eq!(heard(1, 0x61, &[0], &reset).await, Some(Verdict::Wrong(Refusal::PasswordExpired)));
    }

    #[tokio::test]
    async fn an_answer_without_end_is_given_up() {
        let entry = element(0x30, &[element(2, &[1]), element(0x64, &element(4, b"n"))].concat());
        let answer = entry.repeat(wire::MAX_BYTES / MIN_COUNTED_BYTES + 1);
        let mut dialogue = Dialogue::new(tokio::io::join(answer.as_slice(), tokio::io::sink()));
        let failure = dialogue.ask(Request::external_bind()).await.unwrap_err();
        assert!(failure.why.contains("too long"), "{failure}");
    }

    #[tokio::test]
    async fn a_server_that_has_left_is_noticed_before_it_is_asked() {
        let (ours, server) = duplex(256);
        let mut dialogue = Dialogue::new(ours);
        assert!(!dialogue.is_closed());
        drop(server);
        assert!(dialogue.is_closed());
    }
}
