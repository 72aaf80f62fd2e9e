//! Device login flow: the user logs in on another device.

use std::time::Duration;

use aesp_identity::SourceName;
use aesp_outbound::{Cause, Failure, url};
use aesp_proto::TenantId;
use serde::Deserialize;
use serde_json::{Map, Value};

use super::{Arrival, Federation, browser::scope};
use crate::Error;

/// The shortest pause between two questions whether somebody has logged in on another device, if the provider names none.
const DEVICE_PAUSE: Duration = Duration::from_secs(5);

/// A login that goes on at another device.
#[derive(Clone, Debug, Deserialize)]
pub struct DeviceLogin {
    /// What to ask for the outcome with.
    pub device_code: String,
    /// What the person types there.
    pub user_code: String,
    /// Where.
    pub verification_uri: String,
    /// The same address with the code in it.
    #[serde(default)]
    pub verification_uri_complete: Option<String>,
    /// For how many seconds.
    pub expires_in: u64,
    /// How many seconds to wait between two questions.
    #[serde(default)]
    pub interval: Option<u64>,
}

/// What a login on another device has come to.
#[derive(Clone, Debug)]
pub enum Polled {
    /// The person is there.
    Arrived(Box<Arrival>),
    /// Ask again after this.
    Later(Duration),
}

impl Federation {
    /// Begins a login for a program without a browser.
    ///
    /// # Errors
    /// As [`Federation::begin`].
    ///
    /// Source: RFC 8628 §3.1.
    pub async fn begin_device(
        &self,
        tenant: TenantId,
        named: Option<&SourceName>,
    ) -> Result<(SourceName, DeviceLogin), Error> {
        let (client, _) = self.choose(tenant, named).await?;
        let known = client.known().await?;
        let endpoint = known.metadata.device_authorization_endpoint.as_deref();
        let endpoint = endpoint.ok_or(Error::NotOffered("logins on another device"))?;
        let answer = client.form(&known, endpoint, &[("scope", &scope(&client.provider))]).await?;
        let mut begun: Map<String, Value> = client.read_answer(answer)?;
        // Google's spelling, from before RFC 8628. Others send both.
        if let Some(address) = begun.remove("verification_url") {
            begun.entry("verification_uri").or_insert(address);
        }
        let garbled = |error| {
            client.unavailable(Failure::new(Cause::Garbled, format!("its answer can't be read: {error}")))
        };
        let begun: DeviceLogin = serde_json::from_value(begun.into()).map_err(garbled)?;
        if url(&begun.verification_uri).is_none() {
            let failure = Failure::new(Cause::Garbled, "it sends people to an address that may not be used");
            return Err(Error::Unavailable { provider: client.provider.name.to_string(), failure });
        }
        Ok((client.provider.name.clone(), begun))
    }

    /// Asks whether somebody has logged in on another device.
    ///
    /// # Errors
    /// As [`Federation::finish`].
    ///
    /// Source: RFC 8628 §3.4.
    pub async fn poll_device(
        &self,
        tenant: TenantId,
        named: &SourceName,
        device_code: &str,
    ) -> Result<Polled, Error> {
        let (client, _) = self.choose(tenant, Some(named)).await?;
        let known = client.known().await?;
        let fields =
            [("grant_type", "urn:ietf:params:oauth:grant-type:device_code"), ("device_code", device_code)];
        match self.exchanged(&client, &known, &fields, None).await {
            Err(Error::Declined(word)) if word == "authorization_pending" => Ok(Polled::Later(DEVICE_PAUSE)),
            Err(Error::Declined(word)) if word == "slow_down" => Ok(Polled::Later(DEVICE_PAUSE * 2)),
            outcome => self.counted(outcome).map(|arrival| Polled::Arrived(Box::new(arrival))),
        }
    }
}
