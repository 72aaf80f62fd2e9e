//! Classifies an HTTP response for the sender.

use std::time::Duration;

use aesp_proto::Redactor;
use reqwest::{
    StatusCode,
    header::{HeaderMap, HeaderValue, RETRY_AFTER, SET_COOKIE},
};

use crate::{Cause, Failure};

/// What was answered.
#[derive(Debug)]
pub struct Answer {
    /// The status.
    pub status: StatusCode,
    /// When they want to be asked again.
    pub retry_after: Option<Duration>,
    /// What the body is said to be; empty if nothing is said.
    pub content_type: String,
    /// The cookies that it set, as the `cookie` header that returns them.
    pub cookies: Option<HeaderValue>,
    /// The body, bounded.
    pub body: Vec<u8>,
    /// Knows the secrets of the request, which the body of an error may quote.
    pub redactor: Redactor,
}

impl Answer {
    /// Returns the body of a success.
    ///
    /// # Errors
    /// What any other status means. A refusal of the content is distinguished from a refusal of this Host.
    pub fn success(self) -> Result<Vec<u8>, Failure> {
        let status = self.status;
        if status.is_success() {
            return Ok(self.body);
        }
        Err(self.failure())
    }

    /// Returns what a status that is no success means.
    #[must_use]
    pub fn failure(self) -> Failure {
        let status = self.status;
        let words = self.redactor.redact(&String::from_utf8_lossy(&self.body));
        let words = words.trim();
        let why = if words.is_empty() || status.is_redirection() {
            format!("HTTP status {}", status.as_u16())
        } else {
            format!("HTTP status {}: {words}", status.as_u16())
        };
        Failure::new(cause(status), why).after(self.retry_after)
    }
}

fn cause(status: StatusCode) -> Cause {
    match status.as_u16() {
        300..=399 => Cause::Redirected,
        400 | 413 | 422 => Cause::Content,
        408 | 425 | 429 | 500.. => Cause::Busy,
        _ => Cause::Refused,
    }
}

/// Reads when they want to be asked again: RFC 9110 §10.2.3, in seconds. Its other form, a date, is not needed by anybody here.
pub(crate) fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let text = headers.get(RETRY_AFTER)?.to_str().ok()?;
    text.trim().parse().ok().map(Duration::from_secs)
}

/// Source: RFC 6265 §5.2, §5.4.
pub(crate) fn cookies(headers: &HeaderMap) -> Option<HeaderValue> {
    let set = headers.get_all(SET_COOKIE).iter().filter_map(|value| value.to_str().ok()?.split(';').next());
    let pairs: Vec<&str> = set.map(str::trim).filter(|pair| pair.contains('=')).collect();
    let mut value = HeaderValue::from_str(&pairs.join("; ")).ok().filter(|value| !value.is_empty())?;
    value.set_sensitive(true);
    Some(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn statuses_say_who_is_to_act() {
        for (status, expected) in [
            (301, Cause::Redirected),
            (307, Cause::Redirected),
            (400, Cause::Content),
            (413, Cause::Content),
            (401, Cause::Refused),
            (403, Cause::Refused),
            (404, Cause::Refused),
            (410, Cause::Refused),
            (429, Cause::Busy),
            (500, Cause::Busy),
            (503, Cause::Busy),
            (507, Cause::Busy),
            (999, Cause::Busy),
        ] {
            assert_eq!(cause(StatusCode::from_u16(status).unwrap()), expected, "{status}");
        }
    }

    #[test]
    fn a_pause_that_is_asked_for_is_read() {
        let after = |text: &'static str| {
            let mut headers = HeaderMap::new();
            headers.insert(RETRY_AFTER, text.parse().unwrap());
            retry_after(&headers)
        };
        assert_eq!(after("7"), Some(Duration::from_secs(7)));
        assert_eq!(after("Fri, 31 Dec 1999 23:59:59 GMT"), None);
        assert_eq!(after("-1"), None);
    }
}
