use std::time::Duration;

use aesp_proto::Timestamp;
use serde::{Deserialize, Serialize};

use crate::{AuthorizationRequest, Error, ErrorKind, Seal};

const PURPOSE: &str = "pending";
/// As long as a login at an identity provider may take.
const LIFE: Duration = Duration::from_secs(600);

/// A client's request while the user logs in at the organisation's identity provider. It travels in a cookie of that browser, so
/// that nobody else's login can be its answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pending {
    /// What the client wants; none for a login to the console.
    pub request: Option<AuthorizationRequest>,
    /// Whose identity provider it is, by name or id.
    pub tenant: String,
    /// Which.
    pub provider: String,
    /// What the provider's answer must bring.
    pub state: String,
    /// The secret that the login was begun with.
    pub code_verifier: String,
}

#[derive(Serialize, Deserialize)]
struct Dated {
    until: Timestamp,
    pending: Pending,
}

impl Pending {
    /// Returns the cookie's value.
    #[must_use]
    pub fn seal(self, seal: &Seal, now: Timestamp) -> String {
        seal.seal(PURPOSE, &Dated { until: now.plus(LIFE), pending: self })
    }

    /// Takes up what a browser brings back with the answer that has this state.
    ///
    /// # Errors
    /// [`ErrorKind::InvalidRequest`] if that is another's answer, or comes too late.
    pub fn open(text: &str, state: &str, seal: &Seal, now: Timestamp) -> Result<Self, Error> {
        let dated = seal.open::<Dated>(PURPOSE, text).filter(|dated| now < dated.until);
        let pending = dated.map(|dated| dated.pending).filter(|pending| pending.state == state);
        pending.ok_or_else(|| {
            Error::new(ErrorKind::InvalidRequest, "this login was not begun in this browser, or too long ago")
        })
    }
}
