//! Logins by a provider's token that the client has already.

use std::sync::Arc;

use aesp_identity::{ClientKey, SourceName, Statement};
use aesp_proto::{TenantId, Timestamp};

use super::{Arrival, Federation, arrival::time};
use crate::{
    Error, Refusal,
    claims::Claims,
    client::Client,
    verify::{Purpose, check_binding, issuer_of},
};

impl Federation {
    /// Finds out for whom a provider's token stands: an id token for this Host's client, or an access token for one of the audiences.
    ///
    /// `named` is needed for tokens that only their provider can read. `shown` is the client's certificate or key, which tokens may be
    /// bound to. The login lasts no longer than the token would be taken.
    ///
    /// # Errors
    /// [`Error::Refused`]; [`Error::Unknown`], the same for a tenant that does not exist; [`Error::Away`]; the store's.
    pub async fn token(
        &self,
        tenant: TenantId,
        token: &str,
        named: Option<&SourceName>,
        shown: Option<ClientKey>,
    ) -> Result<Arrival, Error> {
        let (providers, _) = self.providers(tenant).await?;
        let mut providers = providers.into_iter().filter(|provider| provider.saml.is_none());
        let provider = match (issuer_of(token), named) {
            (Ok(issuer), _) => providers.find(|provider| provider.issuer == issuer),
            (Err(_), Some(name)) => providers.find(|p| p.name == *name && p.introspect),
            (Err(refusal), None) => return self.counted(Err(refusal.into())),
        };
        let provider = provider.filter(|provider| named.is_none_or(|name| provider.name == *name));
        let Some(provider) = provider else { return self.counted(Err(Refusal::Issuer.into())) };
        let client = self.client(tenant, provider)?;
        let signed = issuer_of(token).is_ok();
        let claims = if signed {
            self.verified(&client, token, Purpose::Login { bound: shown }).await
        } else {
            self.introspected(&client, token, shown).await
        };
        self.counted(claims.and_then(|claims| {
            let (provider, now) = (&client.provider, self.now());
            let mut arrival = self.arrival(provider, &claims)?;
            // Nobody could tell a token without a date from one of before a logout, unless the provider has just been asked.
            let at = time(&claims, "iat")?.or((!signed).then_some(now)).ok_or(Refusal::Malformed)?;
            arrival.statement = Some(Statement { at, reusable: true });
            arrival.key = claims.get("cnf").and(shown);
            if let Some(end) = time(&claims, "exp")? {
                let end = Timestamp(end.0.saturating_add(provider.leeway_ms()));
                arrival.session = arrival.session.min(end.since(now));
            }
            Ok(arrival)
        }))
    }

    /// Source: RFC 7662 §2.
    async fn introspected(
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
