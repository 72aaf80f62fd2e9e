use std::time::Duration;

use aesp_proto::Timestamp;
use aws_lc_rs::digest::{SHA256, digest};
use data_encoding::BASE64URL_NOPAD;
use serde::{Deserialize, Serialize};

use crate::{AuthorizationRequest, Error, ErrorKind, Seal};

const PURPOSE: &str = "code";
/// How long a client may take to fetch its tokens.
const LIFE: Duration = Duration::from_secs(60);

/// An authorisation code: the refresh token of a login, sealed for the client that asked for it. It is good for once, because it is
/// redeemed without a grace period; and whoever uses it again ends the login.
///
/// Source: RFC 6749 §4.1.2 and §10.5.
#[derive(Serialize, Deserialize)]
pub struct Code {
    /// The token for which the client's tokens are had.
    #[serde(rename = "t")]
    pub refresh_token: String,
    /// The only toolset that the user has let the client use.
    #[serde(rename = "s", default, skip_serializing_if = "Option::is_none")]
    pub toolset: Option<String>,
    #[serde(rename = "c")]
    client: String,
    #[serde(rename = "r")]
    redirect_uri: String,
    #[serde(rename = "p")]
    challenge: String,
    #[serde(rename = "u")]
    until: Timestamp,
}

/// What a client shows for its tokens.
#[derive(Clone, Copy, Debug)]
pub struct Redemption<'a> {
    /// The code.
    pub code: &'a str,
    /// Who it is.
    pub client_id: &'a str,
    /// Where the code was sent to.
    pub redirect_uri: &'a str,
    /// What only who asked for the code knows.
    pub verifier: &'a str,
}

fn sha256(text: &str) -> String {
    BASE64URL_NOPAD.encode(digest(&SHA256, text.as_bytes()).as_ref())
}

impl Code {
    /// Makes the code for a login.
    #[must_use]
    pub fn issue(
        request: &AuthorizationRequest,
        refresh_token: String,
        seal: &Seal,
        now: Timestamp,
    ) -> String {
        let code = Self {
            refresh_token,
            toolset: request.toolset.clone(),
            client: sha256(&request.client_id),
            redirect_uri: request.redirect_uri.clone(),
            challenge: request.challenge.clone(),
            until: now.plus(LIFE),
        };
        seal.seal(PURPOSE, &code)
    }

    /// Opens a code for the client that asked for it.
    ///
    /// # Errors
    /// [`ErrorKind::InvalidGrant`], whatever is wrong.
    pub fn redeem(shown: Redemption<'_>, seal: &Seal, now: Timestamp) -> Result<Self, Error> {
        let code = seal.open::<Self>(PURPOSE, shown.code);
        let good = code.filter(|code| {
            now < code.until
                && code.client == sha256(shown.client_id)
                && code.redirect_uri == shown.redirect_uri
                && code.challenge == sha256(shown.verifier)
        });
        let refused =
            || Error::new(ErrorKind::InvalidGrant, "the code is not good for this client, or no longer");
        good.ok_or_else(refused)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::seal::tests::seal;

    const NOW: Timestamp = Timestamp(1_800_000_000_000);

    #[tokio::test]
    async fn a_code_is_good_for_who_asked_for_it_and_not_for_long() {
        let seal = seal().await;
        let request = AuthorizationRequest {
            client_id: "client".into(),
            client_name: String::new(),
            redirect_uri: "https://app.example/cb".into(),
            state: None,
            toolset: Some("support".into()),
            // RFC 7636, appendix B.
            challenge: "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM".into(),
        };
        let code = Code::issue(&request, "token".into(), &seal, NOW);
        let good = Redemption {
            code: &code,
            client_id: "client",
            redirect_uri: "https://app.example/cb",
            verifier: "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk",
        };
        let opened = Code::redeem(good, &seal, NOW).unwrap();
        assert_eq!(opened.refresh_token, "token");
        assert_eq!(opened.toolset, request.toolset);
        for (shown, at) in [
            (good, NOW.plus(LIFE)),
            (Redemption { client_id: "other", ..good }, NOW),
            (Redemption { redirect_uri: "https://app.example/", ..good }, NOW),
            (Redemption { verifier: "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM", ..good }, NOW),
            (Redemption { code: "made-up", ..good }, NOW),
        ] {
            assert_eq!(
                Code::redeem(shown, &seal, at).err().map(|error| error.kind),
                Some(ErrorKind::InvalidGrant)
            );
        }
    }
}
