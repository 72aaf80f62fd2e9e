//! Browser login flow.

use aesp_identity::SourceName;
use aesp_outbound::url;
use aesp_proto::TenantId;

use super::{Arrival, Federation, Wiring};
use crate::{Error, Provider, Refusal, attempt::Attempt};

/// A login that goes on in a browser.
#[derive(Clone, Debug)]
pub struct Begun {
    /// At which provider.
    pub provider: SourceName,
    /// Where the browser goes.
    pub address: String,
    /// What the answer must bring back.
    pub state: String,
}

/// The answer of a provider to a login in a browser.
#[derive(Clone, Debug)]
pub struct Answered<'a> {
    /// Where it was sent, as at the beginning.
    pub redirect_uri: &'a str,
    /// What came back.
    pub state: &'a str,
    /// Good for one exchange.
    pub code: &'a str,
    /// Who says that it answers (RFC 9207); empty if nobody does.
    pub issuer: &'a str,
    /// The secret that the login was begun with.
    pub code_verifier: &'a str,
}

impl Federation {
    /// Begins a login in a browser that ends at `redirect_uri`, by the hand of whoever has the secret of `code_challenge`.
    ///
    /// # Errors
    /// [`Error::Unknown`], [`Error::Several`], [`Error::NotOffered`], [`Error::Unavailable`]; the store's.
    ///
    /// Source: RFC 6749 §4.1.1, RFC 7636, OpenID Connect Core §3.1.2.1.
    pub async fn begin(
        &self,
        tenant: TenantId,
        named: Option<&SourceName>,
        redirect_uri: &str,
        code_challenge: &str,
    ) -> Result<Begun, Error> {
        let (client, keys) = self.choose(tenant, named).await?;
        if client.party.is_some() {
            return self.begin_saml(tenant, &client, &keys, redirect_uri, code_challenge).await;
        }
        let known = client.known().await?;
        let endpoint = known.metadata.authorization_endpoint.as_deref();
        let endpoint = endpoint.ok_or(Error::NotOffered("logins in a browser"))?;
        let provider = &client.provider;
        let Wiring { entropy, clock, .. } = &self.0.wiring;
        let attempt = Attempt::begin(&keys, provider, redirect_uri, code_challenge, entropy, clock.now());
        let mut address = url(endpoint).ok_or(Error::NotOffered("logins in a browser"))?;
        address.query_pairs_mut().extend_pairs([
            ("response_type", "code"),
            ("client_id", provider.client_id.as_str()),
            ("redirect_uri", redirect_uri),
            ("scope", scope(provider).as_str()),
            ("state", attempt.state.as_str()),
            ("nonce", attempt.nonce.as_str()),
            ("code_challenge", attempt.challenge().as_str()),
            ("code_challenge_method", "S256"),
        ]);
        Ok(Begun { provider: provider.name.clone(), address: address.into(), state: attempt.state })
    }

    /// Ends a login in a browser with the provider's answer.
    ///
    /// # Errors
    /// As [`Federation::token`]; [`Error::Declined`].
    pub async fn finish(
        &self,
        tenant: TenantId,
        named: &SourceName,
        answered: Answered<'_>,
    ) -> Result<Arrival, Error> {
        self.counted(self.answered(tenant, named, answered).await)
    }

    async fn answered(
        &self,
        tenant: TenantId,
        named: &SourceName,
        answered: Answered<'_>,
    ) -> Result<Arrival, Error> {
        let (client, keys) = self.choose(tenant, Some(named)).await?;
        if client.party.is_some() {
            return self.finish_saml(tenant, &client, &keys, answered).await;
        }
        let provider = &client.provider;
        let now = self.0.wiring.clock.now();
        let attempt = Attempt::resume(
            &keys,
            provider,
            answered.redirect_uri,
            answered.code_verifier,
            answered.state,
            now,
        )?;
        let known = client.known().await?;
        // RFC 9207 §2.4: an answer of another provider that was mixed in.
        let expected =
            !answered.issuer.is_empty() || known.metadata.authorization_response_iss_parameter_supported;
        if expected && answered.issuer != provider.issuer {
            return Err(Refusal::Issuer.into());
        }
        let fields = [
            ("grant_type", "authorization_code"),
            ("code", answered.code),
            ("redirect_uri", answered.redirect_uri),
            ("code_verifier", attempt.verifier()),
        ];
        self.exchanged(&client, &known, &fields, Some(&attempt.nonce)).await
    }
}

pub(super) fn scope(provider: &Provider) -> String {
    let mut scopes = vec!["openid"];
    scopes.extend(provider.scopes.iter().map(String::as_str).filter(|scope| *scope != "openid"));
    scopes.join(" ")
}
