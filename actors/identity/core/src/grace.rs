//! The grace period of replaced refresh tokens. Processes that share a login each refresh with the token that they last saw, so a token may
//! come again soon after it was replaced.
//!
//! No token is stored. A successor is derived from the token that it replaces and a random salt, and the row keeps the salt. So the holder
//! of a replaced token can be led to the current one, and the row alone leads nowhere.

use std::time::Duration;

use aesp_proto::Timestamp;
use aesp_storage::TenantKeys;
use aws_lc_rs::rand;
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use crate::{Error, RefreshToken, fingerprint::Fingerprint};

/// How many replaced tokens of one login are in their grace period at most. It bounds the row of a client that refreshes in a loop.
pub const MAX_REPLACED_TOKENS: usize = 32;

/// Who presents a refresh token. Only the client that replaced a token may present it again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RefreshClient {
    /// A caller that names no OAuth client, such as the CLI or an SDK.
    Api,
    /// The OAuth client of this id.
    OAuth(String),
    /// The console, with the token of its cookie.
    Console,
    /// The holder of a console login link.
    Link,
    /// The OAuth client of this id, with an authorisation code.
    Code(String),
}

impl RefreshClient {
    /// Returns whether the token has passed through a browser's address bar, and so has no grace period.
    pub(crate) fn is_single_use(&self) -> bool {
        matches!(self, Self::Link | Self::Code(_))
    }

    /// Returns what the row keeps of a client that has a grace period.
    fn fingerprint(&self, keys: &TenantKeys) -> Option<Fingerprint> {
        let name = match self {
            Self::Api => "api".to_owned(),
            Self::OAuth(id) => format!("oauth:{id}"),
            Self::Console => "console".to_owned(),
            Self::Link | Self::Code(_) => return None,
        };
        Some(Fingerprint::of_client(keys, &name))
    }
}

/// One use of a refresh token.
pub(crate) struct Presented<'a> {
    pub(crate) token: &'a RefreshToken,
    pub(crate) client: &'a RefreshClient,
    /// The tenant's grace period.
    pub(crate) period: Duration,
    pub(crate) now: Timestamp,
}

/// The latest replacements of a login's token: all by one client, oldest first, and without a gap up to the current token.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Grace {
    client: Option<Fingerprint>,
    replaced: Vec<Replacement>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Replacement {
    /// Of the token that was replaced.
    token: Fingerprint,
    salt: [u8; 16],
    at: Timestamp,
}

impl Grace {
    pub(crate) fn is_empty(&self) -> bool {
        self.replaced.is_empty()
    }

    /// Returns the successor of the current token, and begins the current token's grace period.
    pub(crate) fn replace(
        &mut self,
        keys: &TenantKeys,
        presented: &Presented<'_>,
    ) -> Result<RefreshToken, Error> {
        let mut salt = [0; 16];
        rand::fill(&mut salt).map_err(|_| Error::Cryptography("random bytes"))?;
        let replacement =
            Replacement { token: Fingerprint::of(keys, presented.token), salt, at: presented.now };
        let next = replacement.successor(keys, presented.token);

        let client = presented.client.fingerprint(keys);
        if !self.belongs_to(client.as_ref()) {
            // An earlier client must not be led to this client's token.
            self.replaced.clear();
        }
        if client.is_some() {
            self.replaced.push(replacement);
        }
        self.client = client;
        let ended = self.replaced.iter().take_while(|old| !old.is_in_grace(presented)).count();
        let surplus = self.replaced.len().saturating_sub(MAX_REPLACED_TOKENS);
        self.replaced.drain(..ended.max(surplus));
        Ok(next)
    }

    /// Returns the current token for a replaced one that is in its grace period.
    ///
    /// A process that is several steps behind catches up at once: the direct successor's own grace period would be over by its next refresh.
    pub(crate) fn catch_up(&self, keys: &TenantKeys, presented: &Presented<'_>) -> Option<RefreshToken> {
        if !self.belongs_to(presented.client.fingerprint(keys).as_ref()) {
            return None;
        }
        let fingerprint = Fingerprint::of(keys, presented.token);
        let first = self.replaced.iter().position(|old| old.token.matches(&fingerprint))?;
        if !self.replaced[first].is_in_grace(presented) {
            return None;
        }
        let mut token = presented.token.clone();
        for replacement in &self.replaced[first..] {
            token = replacement.successor(keys, &token);
        }
        Some(token)
    }

    fn belongs_to(&self, client: Option<&Fingerprint>) -> bool {
        match (&self.client, client) {
            (Some(own), Some(client)) => own.matches(client),
            _ => false,
        }
    }
}

impl Replacement {
    fn is_in_grace(&self, presented: &Presented<'_>) -> bool {
        presented.now.since(self.at) < presented.period
    }

    fn successor(&self, keys: &TenantKeys, token: &RefreshToken) -> RefreshToken {
        let input = Zeroizing::new([b"successor\0".as_slice(), &self.salt, token.secret().expose()].concat());
        let derived = Zeroizing::new(keys.digest(&input));
        RefreshToken::new(token.tenant(), token.id(), token.secret().successor(&derived))
    }
}
