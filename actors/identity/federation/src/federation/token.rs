//! Login with a provider token that the client already has.

use std::sync::Arc;

use aesp_identity::{ClientKey, SourceName, Statement, TokenKind};
use aesp_proto::{TenantId, Timestamp};

use super::{Arrival, Federation, arrival::time};
use crate::{
    Error, Provider, Refusal,
    claims::Claims,
    client::Client,
    verify::{Purpose, check_binding, issuer_of, kind},
};

impl Federation {
    /// Finds out for whom a provider's token stands: an id token for this Host's client, or an access token for one of the audiences.
    ///
    /// `named` is needed for tokens that only their provider can read. `shown` is the client's certificate or key, which tokens may be
    /// bound to. The login lasts no longer than the token would be taken.
    ///
    /// # Errors
    /// [`Error::Refused`]; [`Error::Unknown`], the same for a tenant that does not exist; [`Error::Unavailable`]; the store's.
    pub async fn token(
        &self,
        tenant: TenantId,
        token: &str,
        named: Option<&SourceName>,
        shown: Option<ClientKey>,
    ) -> Result<Arrival, Error> {
        let (providers, _) = self.providers(tenant).await?;
        let is_meant =
            |provider: &Provider| provider.saml.is_none() && named.is_none_or(|name| provider.name == *name);
        let mut providers: Vec<_> = providers.into_iter().filter(is_meant).collect();
        let issuer = issuer_of(token);
        let signed = issuer.is_ok();
        let found = match (&issuer, named) {
            (Ok(issuer), _) => self.issuing(tenant, providers, issuer).await,
            (Err(_), Some(_)) => {
                providers.pop().filter(|one| one.introspect).map(|one| self.client(tenant, one)).transpose()
            }
            (Err(refusal), None) => Err((*refusal).into()),
        };
        let client = match found.and_then(|found| Ok(found.ok_or(Refusal::Issuer)?)) {
            Ok(client) => client,
            Err(error) => return self.counted(Err(error)),
        };
        let claims = match &issuer {
            // Whichever issuer it is, it was found to be this provider's.
            Ok(issuer) => {
                self.verified(&client, token, Purpose::Login { bound: shown, access_issuer: Some(issuer) })
                    .await
            }
            Err(_) => self.introspected(&client, token, shown).await,
        };
        self.counted(claims.and_then(|claims| {
            let provider = &client.provider;
            let now = self.now();
            let mut arrival = self.arrival(
                provider,
                &claims,
                if signed { kind(&claims, provider) } else { TokenKind::Access },
            )?;
            // A token without a date may have been issued before a logout, unless the provider has just been asked.
            let at = time(&claims, "iat")?.or((!signed).then_some(now)).ok_or(Refusal::Malformed)?;
            arrival.statement =
                arrival.statement.map(|statement| Statement { at, reusable: true, ..statement });
            arrival.key = claims.get("cnf").and(shown);
            if let Some(end) = time(&claims, "exp")? {
                let end = Timestamp(end.0.saturating_add(provider.leeway_ms()));
                arrival.session = arrival.session.min(end.since(now));
            }
            Ok(arrival)
        }))
    }

    /// Finds the provider whose tokens name this issuer.
    async fn issuing(
        &self,
        tenant: TenantId,
        mut providers: Vec<Provider>,
        issuer: &str,
    ) -> Result<Option<Arc<Client>>, Error> {
        if let Some(at) = providers.iter().position(|provider| provider.is_issuer(issuer)) {
            return self.client(tenant, providers.swap_remove(at)).map(Some);
        }
        let mut outage = None;
        for provider in providers.into_iter().filter(Provider::is_adfs) {
            let client = self.client(tenant, provider)?;
            match client.known().await {
                Ok(known) if known.metadata.access_token_issuer.as_deref() == Some(issuer) => {
                    return Ok(Some(client));
                }
                Ok(_) => {}
                Err(error) => outage = Some(error),
            }
        }
        outage.map_or(Ok(None), Err)
    }

    /// Source: RFC 7662 §2.
    pub(super) async fn introspected(
        &self,
        client: &Arc<Client>,
        token: &str,
        shown: Option<ClientKey>,
    ) -> Result<Claims, Error> {
        let known = client.known().await?;
        let endpoint = known.metadata.introspection_endpoint.as_deref();
        let endpoint = endpoint.ok_or(Error::NotOffered("introspection"))?;
        let answer = client.form(&known, endpoint, &[("token", token)]).await?;
        let mut claims: Claims = client.read_answer(answer)?;
        claims.name_program();
        if claims.get("active").and_then(serde_json::Value::as_bool) != Some(true) {
            return Err(Refusal::Inactive.into());
        }
        let audiences = claims.audiences();
        let provider = &client.provider;
        if !audiences.contains(&provider.client_id) && audiences.is_disjoint(&provider.audiences) {
            return Err(Refusal::Audience.into());
        }
        check_binding(&claims, shown)?;
        Ok(claims)
    }
}
