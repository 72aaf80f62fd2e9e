use std::time::Duration;

use aesp_proto::{Incarnation, Timestamp};
use serde::{Deserialize, Serialize};

use crate::{
    Refusal, TokenOptions,
    claims::{LEEWAY, from_seconds, to_seconds},
    key_set::Addressed,
};

/// How long a node's word holds: longer than a call may wait for a new owner, no longer than that needs.
const LIFETIME: Duration = Duration::from_secs(60);

/// A node's word about the certificate of a client that is connected to it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Voucher {
    iss: String,
    aud: String,
    /// The certificate's identity.
    sub: String,
    /// The node that saw it.
    gateway: Incarnation,
    nbf: u64,
    exp: u64,
}

impl Addressed for Voucher {
    fn audience(&self) -> &str {
        &self.aud
    }
}

impl Voucher {
    pub(crate) fn new(
        options: &TokenOptions,
        certificate: &str,
        gateway: Incarnation,
        now: Timestamp,
    ) -> Self {
        Self {
            iss: options.issuer.clone(),
            aud: options.audience.clone(),
            sub: certificate.to_owned(),
            gateway,
            nbf: to_seconds(now),
            exp: to_seconds(now.plus(LIFETIME)),
        }
    }

    /// Returns whether it is of a node of the Host of this name.
    pub(crate) fn is_from(&self, issuer: &str) -> bool {
        self.iss == issuer
    }

    /// Returns the certificate's identity, if the word is current and of the node that gave it.
    pub(crate) fn certificate(self, gateway: Incarnation, now: Timestamp) -> Result<String, Refusal> {
        if now >= from_seconds(self.exp).plus(LEEWAY) {
            return Err(Refusal::Expired);
        }
        if now.plus(LEEWAY) < from_seconds(self.nbf) {
            return Err(Refusal::NotYetValid);
        }
        if self.gateway != gateway {
            return Err(Refusal::Audience);
        }
        Ok(self.sub)
    }
}
