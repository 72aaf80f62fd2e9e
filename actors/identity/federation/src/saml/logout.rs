//! Single logout: a logout at the provider or at the Host applies to both.
//!
//! Source: SAML Profiles §4.4.

use std::time::Duration;

use aesp_identity::{ProviderLogin, SourceName};
use aesp_proto::{Id, TenantId, Timestamp, kind};
use aesp_saml::{
    Answer, Assertion, LoggedOut as Done, Logout, LogoutAnswer, LogoutRequest, Message, Metadata, NameId,
    Question, Sent,
};
use aesp_storage::{TenantKeys, Transaction};
use serde::{Deserialize, Serialize};

use super::{
    At, Purpose,
    arrivals::{unused, use_once},
    attempt::{check_logout_request, logout_request},
};
use crate::{Error, Federation, LoggedOut, Refusal};

/// What a provider has said about a logout.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Left {
    /// It has logged somebody out, and hears at this address, if it has one, that so has the Host.
    There(LoggedOut, Option<String>),
    /// It has done so, too, with somebody who logged out here.
    Here,
}

/// What a provider calls a login.
#[derive(Serialize, Deserialize)]
struct Reference {
    name_id: NameId,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    session: Option<String>,
}

/// Returns what it takes to end the login at the provider that an assertion is of.
pub(super) fn remembered(source: &SourceName, assertion: &Assertion) -> Option<ProviderLogin> {
    let reference = Reference { name_id: assertion.name_id.clone()?, session: assertion.session.clone() };
    let reference = serde_json::to_string(&reference).expect("texts are JSON");
    Some(ProviderLogin { source: source.clone(), reference })
}

impl LoggedOut {
    /// Has the provider's word count, once: what it stated of the person before lets nobody in any more.
    /// It belongs into the transaction that ends the logins: if that fails, a browser may bring it again.
    ///
    /// # Errors
    /// [`Error::Refused`] if it has counted before; the store's.
    pub async fn count(&self, tx: &Transaction, tenant: TenantId, now: Timestamp) -> Result<(), Error> {
        let (id, issued) = &self.message;
        use_once(tx, tenant, &self.source, id, *issued, now).await?;
        Ok(aesp_identity::void_statements(tx, tenant, &self.source, &self.external_id, *issued).await?)
    }
}

impl Federation {
    /// Takes what a SAML provider says about a logout, by its signed word. That somebody has logged out there counts with
    /// [`LoggedOut::count`].
    ///
    /// # Errors
    /// [`Error::Declined`] if it has not ended all that somebody wanted ended; as [`Federation::take_response`].
    pub async fn take_logout(
        &self,
        tenant: TenantId,
        named: &SourceName,
        message: Message,
        relay_state: Option<&str>,
    ) -> Result<Left, Error> {
        let (client, keys) = self.choose(tenant, Some(named)).await?;
        let at = At::new(tenant, &client)?;
        let ask = |trust| Question::Logout { message: message.clone(), trust };
        match self.ask(&at, ask).await? {
            (Answer::Logout(logout), known) => self.left_there(&at, logout, &known, relay_state).await,
            (Answer::LoggedOut(done), _) => self.left_here(&at, &keys, done),
            _ => Err(at.garbled()),
        }
    }

    /// Returns the address by which a browser ends a login at its provider; nothing if that offers none, or the Host has no key to sign with.
    ///
    /// # Errors
    /// [`Error::Unknown`] if the tenant trusts the provider no more; as [`Federation::saml_metadata`].
    pub async fn end_login(&self, tenant: TenantId, login: &ProviderLogin) -> Result<Option<String>, Error> {
        let (client, keys) = self.choose(tenant, Some(&login.source)).await?;
        let at = At::new(tenant, &client)?;
        let reference: Reference = serde_json::from_str(&login.reference).map_err(|_| at.garbled())?;
        let known = self.known(&at).await?;
        // No provider accepts a logout that is not signed (Profiles §4.4.4.1).
        if at.party.settings.keys.is_empty() {
            return Ok(None);
        }
        let Some(endpoint) = known.logout.as_ref() else {
            return Ok(None);
        };
        let now = self.now();
        let id = logout_request(&keys, &client.provider, self.entropy(), now)?;
        let request = LogoutRequest {
            id: &id,
            at: now,
            issuer: &client.provider.client_id,
            destination: &endpoint.address,
            name_id: &reference.name_id,
            session: reference.session.as_deref(),
        };
        self.sent(&at, endpoint, Purpose::Logout, &id, &request.to_xml(), None).await.map(Some)
    }

    async fn left_there(
        &self,
        at: &At<'_>,
        logout: Logout,
        known: &Metadata,
        relay_state: Option<&str>,
    ) -> Result<Left, Error> {
        if at.party.settings.id_attribute.is_some() {
            return Err(Error::NotOffered("single logout where an attribute identifies users"));
        }
        self.check_sent(at, (&logout).into())?;
        let provider = &at.client.provider;
        let now = self.now();
        let tenant = at.tenant;
        let name = provider.name.clone();
        let id = logout.id.clone();
        let issued = Timestamp(logout.issued_at);
        let looked = self.store().run::<_, Error, _>(move |tx| {
            let name = name.clone();
            let id = id.clone();
            Box::pin(async move { unused(tx, tenant, &name, &id, issued).await })
        });
        looked.await?;
        let answered = match &known.logged_out {
            Some(endpoint) => {
                let id = format!("_{}", Id::<kind::Request>::random(self.entropy()));
                let request = logout.id.as_str();
                let issuer = provider.client_id.as_str();
                let destination = endpoint.address.as_str();
                let xml = LogoutAnswer { id: &id, request, at: now, issuer, destination }.to_xml();
                Some(self.sent(at, endpoint, Purpose::LoggedOut, &id, &xml, relay_state).await?)
            }
            None => None,
        };
        let left = LoggedOut {
            source: provider.name.clone(),
            external_id: logout.name_id.value,
            message: (logout.id, issued),
        };
        Ok(Left::There(left, answered))
    }

    fn left_here(&self, at: &At<'_>, keys: &TenantKeys, done: Done) -> Result<Left, Error> {
        self.check_sent(at, (&done).into())?;
        let request = done.in_response_to.as_deref().unwrap_or_default();
        check_logout_request(keys, &at.client.provider, request, self.now())?;
        done.problem.map_or(Ok(Left::Here), |problem| Err(Error::Declined(problem)))
    }

    fn check_sent(&self, at: &At<'_>, sent: Sent<'_>) -> Result<(), Error> {
        let provider = &at.client.provider;
        let leeway = Duration::from_secs(provider.leeway_seconds);
        let checked = sent.check(&provider.issuer, &self.place(at, "/logout"), leeway, self.now());
        Ok(checked.map_err(Refusal::Saml)?)
    }
}
