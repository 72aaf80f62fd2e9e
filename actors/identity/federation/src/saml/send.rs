//! Sends the Host's SAML messages to a provider through the browser, in a redirect URL or a form.

use std::collections::HashMap;

use aesp_identity::SourceName;
use aesp_proto::TenantId;
use aesp_saml::{Answer, Endpoint, Metadata, Question, redirect, unsigned};
use data_encoding::BASE64;

use super::{At, party};
use crate::{Error, Federation, Refusal};

/// A form that a browser sends to a provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Form {
    /// Where to.
    pub address: String,
    /// What is in it.
    pub fields: HashMap<String, String>,
}

/// What a message is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    Login,
    Logout,
    LoggedOut,
}

impl Purpose {
    /// Its name in the address of a form.
    fn name(self) -> &'static str {
        match self {
            Self::Login => "login",
            Self::Logout => "logout",
            Self::LoggedOut => "logged-out",
        }
    }

    fn named(name: &str) -> Option<Self> {
        [Self::Login, Self::Logout, Self::LoggedOut].into_iter().find(|purpose| purpose.name() == name)
    }

    /// Source: SAML Bindings §3.4.4, §3.5.4.
    fn parameter(self) -> &'static str {
        match self {
            Self::Login | Self::Logout => "SAMLRequest",
            Self::LoggedOut => "SAMLResponse",
        }
    }

    fn endpoint(self, known: &Metadata) -> Option<&Endpoint> {
        match self {
            Self::Login => known.login.as_ref(),
            Self::Logout => known.logout.as_ref(),
            Self::LoggedOut => known.logged_out.as_ref(),
        }
    }
}

impl Federation {
    /// Returns the form that an address of the Host's stands for, where a provider takes messages in forms only.
    ///
    /// # Errors
    /// [`Error::Refused`] if the Host gives no such address; as [`Federation::saml_metadata`].
    pub async fn saml_form(&self, tenant: TenantId, named: &SourceName, query: &str) -> Result<Form, Error> {
        let (client, _) = self.choose(tenant, Some(named)).await?;
        let known = self.known(&At::new(tenant, &client)?).await?;
        let mut fields: HashMap<_, _> = form_urlencoded::parse(query.as_bytes()).into_owned().collect();
        let purpose = fields.remove("for").and_then(|name| Purpose::named(&name)).ok_or(Refusal::Attempt)?;
        let endpoint = purpose.endpoint(&known).filter(|endpoint| endpoint.form).ok_or(Refusal::Attempt)?;
        fields.retain(|name, _| [purpose.parameter(), "RelayState"].contains(&name.as_str()));
        Ok(Form { address: endpoint.address.clone(), fields })
    }

    /// Returns the address by which a browser takes a message to a provider, signed if the Host has a key. A provider that takes forms only
    /// gets one from a page of the Host's, of which nothing is stored: its address has the message.
    pub(super) async fn sent(
        &self,
        at: &At<'_>,
        endpoint: &Endpoint,
        purpose: Purpose,
        id: &str,
        xml: &str,
        relay_state: Option<&str>,
    ) -> Result<String, Error> {
        if !endpoint.form {
            let own = at.party.credentials().await.map_err(|failure| at.client.unavailable(failure))?;
            return Ok(redirect(&endpoint.address, purpose.parameter(), xml, relay_state, own.first()));
        }
        let own = at.party.secrets().await.map_err(|failure| at.client.unavailable(failure))?;
        let message = match own.first() {
            Some(key) => self.signed(at, &unsigned(xml, id), key.expose()).await?,
            None => xml.to_owned(),
        };
        let mut query = form_urlencoded::Serializer::new(String::new());
        query.append_pair("for", purpose.name());
        query.append_pair(purpose.parameter(), &BASE64.encode(message.as_bytes()));
        if let Some(relay_state) = relay_state {
            query.append_pair("RelayState", relay_state);
        }
        Ok(format!("{}?{}", self.place(at, "/form"), query.finish()))
    }

    async fn signed(&self, at: &At<'_>, xml: &str, key: &str) -> Result<String, Error> {
        let answer = self.worker().ask(&Question::Sign { xml: xml.to_owned(), key: key.to_owned() }).await;
        match answer.map_err(|error| at.client.unavailable(party::failure(&error)))? {
            Answer::Signed(xml) => Ok(xml),
            _ => Err(at.garbled()),
        }
    }
}
