//! A login to the console, as its cookie holds it: sealed, so that no node stores it and every node can read it.

use std::time::Duration;

use aesp_oauth::Seal;
use aesp_proto::{Error, Timestamp};
use axum::http::{HeaderMap, HeaderValue};
use serde::{Deserialize, Serialize};

use crate::cookies::{cookie, set};

const PURPOSE: &str = "console";
const NAME: &str = "__Host-aesp-console";
/// Browsers keep 4,096 bytes of a cookie, and a token with many claims is longer.
const PART_BYTES: usize = 3_800;
const MAX_PARTS: usize = 4;

#[derive(Serialize, Deserialize)]
pub(super) struct Login {
    pub(super) access_token: String,
    pub(super) refresh_token: String,
    /// When half of the access token's life is over.
    pub(super) refresh_at: Timestamp,
    /// When the person last pressed a key or a button.
    pub(super) active_at: Timestamp,
    /// For how long it lasts after that.
    pub(super) idle: Duration,
    /// Whether it began here, at an identity provider or a directory. An agent can hold an API key or a refresh token, and get a cookie
    /// for either.
    #[serde(default)]
    pub(super) is_in_person: bool,
}

impl Login {
    pub(super) fn read(headers: &HeaderMap, seal: &Seal) -> Option<Self> {
        seal.open(PURPOSE, &text(headers))
    }

    pub(super) fn ends_at(&self) -> Timestamp {
        self.active_at.plus(self.idle)
    }

    /// Returns the access token as a value of `Authorization`.
    pub(super) fn bearer(&self) -> Result<HeaderValue, Error> {
        let mut bearer =
            HeaderValue::try_from(format!("Bearer {}", self.access_token)).map_err(Error::internal)?;
        bearer.set_sensitive(true);
        Ok(bearer)
    }

    /// Returns the headers that set the cookie.
    pub(super) fn write(&self, seal: &Seal) -> Result<HeaderMap, Error> {
        let sealed = seal.seal(PURPOSE, self);
        if sealed.len() > PART_BYTES * MAX_PARTS {
            return Err(Error::invalid("the access token is too long for a browser's cookies")
                .remedy("have the tenant put fewer claims into its tokens"));
        }
        Ok(headers(&sealed))
    }
}

/// Returns the headers that set the cookie to a text, and remove the parts that it doesn't need.
pub(super) fn headers(text: &str) -> HeaderMap {
    let mut headers = HeaderMap::new();
    let mut parts = text.as_bytes().chunks(PART_BYTES);
    for part in 0..MAX_PARTS {
        match parts.next() {
            Some(value) => set(&mut headers, &name(part), &String::from_utf8_lossy(value), "Strict"),
            None => set(&mut headers, &name(part), "", "Strict; Max-Age=0"),
        }
    }
    headers
}

fn name(part: usize) -> String {
    format!("{NAME}-{part}")
}

fn text(headers: &HeaderMap) -> String {
    (0..MAX_PARTS).map_while(|part| cookie(headers, &name(part))).collect()
}

#[cfg(test)]
mod tests {
    use axum::http::header;

    use super::*;

    #[test]
    fn a_long_text_comes_back_whole_from_cookies_that_a_browser_keeps() {
        for length in [0, 1, PART_BYTES, PART_BYTES + 1, PART_BYTES * MAX_PARTS] {
            let sent: String = ('a'..='z').cycle().take(length).collect();
            let mut brought = HeaderMap::new();
            for set in headers(&sent).values().map(|value| value.to_str().unwrap()) {
                assert!(set.len() <= 4_096);
                if !set.ends_with("Max-Age=0") {
                    brought.append(header::COOKIE, set.split(';').next().unwrap().parse().unwrap());
                }
            }
            assert_eq!(text(&brought), sent);
        }
    }
}
