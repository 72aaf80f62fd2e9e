use serde::{Deserialize, Deserializer, de::IgnoredAny};
use serde_json::value::RawValue;

use crate::{Id, Refusal, upstream::well_formed};

/// The most messages in one batch.
const BATCH_MESSAGES: usize = 100;
/// Some writers put it first; a parser may ignore it (RFC 8259 §8.1).
const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

/// What a client sent, as far as the envelope says. The parameters are JSON; `{}` where there are none.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message<'a> {
    /// Wants an answer.
    Request {
        /// Names it among those that have none yet.
        id: Id,
        /// What is asked.
        method: String,
        /// About what.
        params: &'a str,
    },
    /// Wants none.
    Notification {
        /// What happened.
        method: String,
        /// To what.
        params: &'a str,
    },
    /// Answers a request of the server.
    Response {
        /// Which.
        id: Id,
        /// The answer, JSON; nothing where the client refuses.
        result: Option<&'a str>,
    },
}

#[derive(Deserialize)]
struct Envelope<'a> {
    jsonrpc: Option<String>,
    #[serde(borrow)]
    id: Option<&'a RawValue>,
    method: Option<String>,
    #[serde(borrow)]
    params: Option<&'a RawValue>,
    #[serde(borrow, default, deserialize_with = "present")]
    result: Option<&'a RawValue>,
    error: Option<IgnoredAny>,
}

/// All that is read of a message that can't be read whole.
#[derive(Deserialize)]
struct Identified {
    id: Id,
}

/// Distinguishes a null member from a missing one.
fn present<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<&'de RawValue>, D::Error> {
    <&RawValue>::deserialize(deserializer).map(Some)
}

fn trimmed(body: &[u8]) -> &[u8] {
    body.strip_prefix(BYTE_ORDER_MARK).unwrap_or(body).trim_ascii_start()
}

impl<'a> Message<'a> {
    /// Splits a batch into its messages; nothing if the body is no array.
    ///
    /// # Errors
    /// The refusal of a batch that is not JSON, is empty, or has more than 100 messages.
    ///
    /// Source: JSON-RPC 2.0 §6.
    pub fn batch(body: &'a [u8]) -> Result<Option<Vec<&'a str>>, Refusal> {
        let body = trimmed(body);
        if !body.starts_with(b"[") {
            return Ok(None);
        }
        let all: Vec<&RawValue> =
            serde_json::from_slice(body).map_err(|error| Refusal::unparsable(&error))?;
        if !(1..=BATCH_MESSAGES).contains(&all.len()) {
            return Err(Refusal::invalid_request(format!("a batch has 1 to {BATCH_MESSAGES} messages")));
        }
        Ok(Some(all.into_iter().map(RawValue::get).collect()))
    }

    /// Reads one message. An optional member that is `null` counts as absent.
    ///
    /// # Errors
    /// The refusal, with the id as far as it could be read.
    ///
    /// Source: JSON-RPC 2.0 §4; MCP allows no request whose id is null.
    pub fn parse(body: &'a [u8]) -> Result<Self, (Option<Id>, Refusal)> {
        let body = trimmed(body);
        let foreign = || Refusal::invalid_request("this is not a JSON-RPC message");
        if body.starts_with(b"[") {
            return Err((None, foreign()));
        }
        let envelope: Envelope<'a> = serde_json::from_slice(body).map_err(|error| {
            // Without its id the client would go on waiting for this request.
            let id = serde_json::from_str::<Identified>(&well_formed(body)).ok().map(|found| found.id);
            (id, if error.is_data() { foreign() } else { Refusal::unparsable(&error) })
        })?;
        let no_id = || (None, Refusal::invalid_request("a request has an id, which is a string or a number"));
        let id = envelope.id.map(|id| Id::new(id).ok_or_else(no_id)).transpose()?;
        if envelope.jsonrpc.as_deref() != Some("2.0") {
            return Err((id, Refusal::invalid_request("jsonrpc must be \"2.0\"")));
        }
        // Some languages write an empty map as an empty array.
        let params = envelope.params.map(RawValue::get).filter(|params| *params != "[]").unwrap_or("{}");
        match (envelope.method, id) {
            (Some(method), Some(id)) => Ok(Self::Request { id, method, params }),
            (Some(method), None) if method.starts_with("notifications/") => {
                Ok(Self::Notification { method, params })
            }
            (Some(_), None) => Err(no_id()),
            (None, Some(id)) if envelope.result.is_some() || envelope.error.is_some() => {
                let result = envelope.result.map(RawValue::get).filter(|result| *result != "null");
                Ok(Self::Response { id, result })
            }
            (None, id) => Err((id, Refusal::invalid_request("method is missing"))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kinds_of_messages_are_distinguished() {
        let parsed = |text: &'static str| Message::parse(text.as_bytes());
        let request = parsed(r#"{"jsonrpc":"2.0","id":"a","method":"ping"}"#);
        assert_eq!(request, Ok(Message::Request { id: Id::from("a"), method: "ping".into(), params: "{}" }));
        let notice =
            parsed(r#"{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId": 3}}"#);
        let params = r#"{"requestId": 3}"#;
        assert_eq!(notice, Ok(Message::Notification { method: "notifications/cancelled".into(), params }));
        let response = Message::Response { id: Id::from(1), result: Some("{}") };
        assert_eq!(parsed(r#"{"jsonrpc":"2.0","id":1,"result":{}}"#), Ok(response));
    }

    #[test]
    fn what_is_optional_may_be_null_or_empty() {
        for params in ["null", "[]"] {
            let text =
                format!("\u{feff}{{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"ping\",\"params\":{params}}}");
            let expected = Message::Request { id: 1.into(), method: "ping".into(), params: "{}" };
            assert_eq!(Message::parse(text.as_bytes()), Ok(expected));
        }
        let notice = Message::parse(br#"{"jsonrpc":"2.0","id":null,"method":"notifications/initialized"}"#);
        assert!(matches!(notice, Ok(Message::Notification { .. })));
        let refusal = Message::parse(br#"{"jsonrpc":"2.0","id":1,"result":null,"error":{}}"#);
        assert_eq!(refusal, Ok(Message::Response { id: 1.into(), result: None }));
    }

    #[test]
    fn an_id_goes_back_as_it_was_written() {
        for written in ["18446744073709551616", "1.0", "-0", r#""\ud800""#] {
            let text = format!(r#"{{"jsonrpc":"2.0","id":{written},"method":"ping"}}"#);
            let Ok(Message::Request { id, .. }) = Message::parse(text.as_bytes()) else { panic!("{text}") };
            assert_eq!(id.as_json(), written);
        }
    }

    #[test]
    fn ill_formed_unicode_is_refused_with_the_id() {
        for body in [
            &b"{\"jsonrpc\":\"2.0\",\"method\":\"ping\",\"params\":{\"a\":\"\xff\"},\"id\":7}"[..],
            br#"{"jsonrpc":"2.0","method":"\ud800","id":7}"#,
        ] {
            let (id, refusal) = Message::parse(body).unwrap_err();
            assert_eq!((id, refusal.code()), (Some(7.into()), -32_700));
        }
    }

    #[test]
    fn a_batch_is_split_within_bounds() {
        assert_eq!(Message::batch(b"{}"), Ok(None));
        assert_eq!(Message::batch(br#" [{"a": 1.50}, 2]"#), Ok(Some(vec![r#"{"a": 1.50}"#, "2"])));
        let long = format!("[{}]", ["{}"; BATCH_MESSAGES + 1].join(","));
        for (text, code) in [("[]", -32_600), (&long, -32_600), ("[{", -32_700)] {
            assert_eq!(Message::batch(text.as_bytes()).unwrap_err().code(), code);
        }
    }

    #[test]
    fn what_is_no_message_is_refused_with_the_id_that_it_has() {
        let refused = |text: &str| Message::parse(text.as_bytes()).expect_err(text);
        for text in ["", "{", "nonsense", r#"{"jsonrpc":"2.0","id":1,"method":"ping""#] {
            let (id, refusal) = refused(text);
            assert_eq!((id, refusal.code()), (None, -32_700), "{text}");
        }
        for text in [
            "[]",
            r#" [{"jsonrpc":"2.0","id":1,"method":"ping"}]"#,
            "1",
            r#"{"jsonrpc":"2.0","id":null,"method":"ping"}"#,
            r#"{"jsonrpc":"2.0","id":{},"method":"ping"}"#,
            r#"{"jsonrpc":"2.0","method":"tools/call"}"#,
            r#"{"jsonrpc":"2.0","id":1,"id":2,"method":"ping"}"#,
        ] {
            let (id, refusal) = refused(text);
            assert_eq!((id, refusal.code()), (None, -32_600), "{text}");
        }
        for text in [r#"{"jsonrpc":"1.0","id":7,"method":"ping"}"#, r#"{"id":7,"jsonrpc":"2.0"}"#] {
            assert_eq!(refused(text).0, Some(Id::from(7)), "{text}");
        }
    }
}
