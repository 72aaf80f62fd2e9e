//! Short-lived rows for SAML logins: those waiting to be completed, and what has already been used, to prevent replay. Rows last minutes.
//! Keys begin with the expiry time, and each insert removes expired rows.

use std::{fmt, str::FromStr, time::Duration};

use aesp_identity::{Person, Proof, ProviderLogin, SourceName};
use aesp_proto::{Entropy, Id, TenantId, Timestamp, kind};
use aesp_saml::{KEPT, Refusal as Saml};
use aesp_storage::{Blind, Kind, Row, Transaction, encode};
use data_encoding::BASE64URL_NOPAD;
use serde::{Deserialize, Serialize};

use crate::{Error, Refusal};

/// How long a code is good for.
const LIFE: Duration = Duration::from_secs(300);

/// Ends a login, once.
#[derive(Clone, Debug)]
pub(crate) struct Code {
    ends: Timestamp,
    drawn: [u8; 16],
}

/// Somebody whom a provider has sent, and who has not ended the login yet.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Waiting {
    pub(crate) source: SourceName,
    /// The login, for whoever has begun it; empty if nobody has.
    pub(crate) state: String,
    pub(crate) person: Person,
    pub(crate) proof: Proof,
    /// When the provider said so.
    #[serde(default)]
    pub(crate) issued_at: Timestamp,
    /// When its login at the provider ends.
    pub(crate) ends_at: Timestamp,
    /// That login.
    pub(crate) came_of: Option<ProviderLogin>,
}

impl Row for Waiting {
    const KIND: Kind = Kind::SAML_ARRIVAL;
    type Key = (Timestamp, Blind);
}

/// A message that counted once.
#[derive(Debug, Serialize, Deserialize)]
struct Used {}

impl Row for Used {
    const KIND: Kind = Kind::SAML_USED;
    const SEALED: bool = false;
    type Key = (Timestamp, Blind);
}

impl Code {
    pub(crate) fn draw(entropy: &Entropy, now: Timestamp) -> Self {
        Self { ends: now.plus(LIFE), drawn: *Id::<kind::Request>::random(entropy).as_bytes() }
    }

    async fn key(&self, tx: &Transaction, tenant: TenantId) -> Result<(Timestamp, Blind), Error> {
        Ok((self.ends, tx.blind(tenant, Kind::SAML_ARRIVAL, &self.to_string()).await?))
    }
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&BASE64URL_NOPAD.encode(&[&self.ends.0.to_be_bytes()[..], &self.drawn].concat()))
    }
}

impl FromStr for Code {
    type Err = Refusal;

    fn from_str(text: &str) -> Result<Self, Refusal> {
        let bytes = BASE64URL_NOPAD.decode(text.trim().as_bytes()).map_err(|_| Refusal::Attempt)?;
        let (ends, drawn) = bytes.split_first_chunk().ok_or(Refusal::Attempt)?;
        let drawn = drawn.try_into().map_err(|_| Refusal::Attempt)?;
        Ok(Self { ends: Timestamp(i64::from_be_bytes(*ends)), drawn })
    }
}

/// Keeps somebody until the code is shown.
pub(crate) async fn keep(
    tx: &Transaction,
    tenant: TenantId,
    code: &Code,
    waiting: &Waiting,
    now: Timestamp,
) -> Result<(), Error> {
    tx.delete_before::<Waiting>(tenant, &encode(&now))?;
    Ok(tx.put(tenant, &code.key(tx, tenant).await?, waiting).await?)
}

/// Returns who waits for a code, once, to whoever has begun the login.
pub(crate) async fn take(
    tx: &Transaction,
    tenant: TenantId,
    code: &Code,
    source: &SourceName,
    state: &str,
    now: Timestamp,
) -> Result<Waiting, Error> {
    let key = code.key(tx, tenant).await?;
    let waiting = if now < code.ends { tx.get::<Waiting>(tenant, &key).await? } else { None };
    let waiting = waiting.filter(|waiting| waiting.source == *source && waiting.state == state);
    let waiting = waiting.ok_or(Refusal::Attempt)?;
    tx.delete::<Waiting>(tenant, &key).await?;
    Ok(waiting)
}

/// Returns where it is noted that a message has counted, unless it has.
pub(crate) async fn unused(
    tx: &Transaction,
    tenant: TenantId,
    source: &SourceName,
    id: &str,
    issued: Timestamp,
) -> Result<(Timestamp, Blind), Error> {
    // The same message was always issued at the same time.
    let name = tx.blind(tenant, Kind::SAML_USED, &format!("{source} {id}")).await?;
    let key = (issued.plus(KEPT), name);
    if tx.get::<Used>(tenant, &key).await?.is_some() {
        return Err(Refusal::Saml(Saml::Replayed).into());
    }
    Ok(key)
}

/// Has a message count, unless it did before.
pub(crate) async fn use_once(
    tx: &Transaction,
    tenant: TenantId,
    source: &SourceName,
    id: &str,
    issued: Timestamp,
    now: Timestamp,
) -> Result<(), Error> {
    let key = unused(tx, tenant, source, id, issued).await?;
    tx.delete_before::<Used>(tenant, &encode(&now))?;
    Ok(tx.put(tenant, &key, &Used {}).await?)
}
