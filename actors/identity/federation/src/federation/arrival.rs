//! Turns a provider's signed claims into an authenticated user.

use std::{sync::Arc, time::Duration};

use aesp_identity::{
    ClientKey, OnTakenName, Person, Proof, ProviderLogin, Statement, TokenKind, find_person,
};
use aesp_proto::{TenantId, Timestamp};
use aesp_storage::Transaction;

use super::Federation;
use crate::{
    Error, Provider, Refusal,
    claims::Claims,
    client::{Client, Known},
    mapping::proof,
    verify::{Purpose, verify},
};

/// Somebody for whom a provider vouches at this moment.
#[derive(Clone, Debug)]
pub struct Arrival {
    /// Who.
    pub person: Person,
    /// The token's `sub`, where another claim identifies the person: it may be known here by that from before.
    pub former_id: Option<String>,
    /// How it logged in there.
    pub proof: Proof,
    /// What becomes of it if another has its name.
    pub on_taken_name: OnTakenName,
    /// How long the login lasts at most.
    pub session: Duration,
    /// Its login at the provider, if that can be ended from here.
    pub came_of: Option<ProviderLogin>,
    /// When the provider said so; nothing if it was asked just now, as a directory is.
    pub statement: Option<Statement>,
    /// What the provider's token is bound to, and so the Host's tokens will be.
    pub key: Option<ClientKey>,
}

impl Arrival {
    /// Returns the person as it is known here, and for how long it may stay logged in.
    ///
    /// # Errors
    /// As [`Statement::weigh`].
    pub async fn weigh(
        &self,
        tx: &Transaction,
        tenant: TenantId,
        now: Timestamp,
    ) -> Result<(Person, Duration), aesp_identity::Error> {
        let mut person = self.person.clone();
        if let Some(former) = &self.former_id
            && find_person(tx, tenant, &person.source, &person.external_id).await?.is_none()
            && let Some(known) = find_person(tx, tenant, &person.source, former).await?
            // Where `sub` is a login, somebody could choose another's id as theirs.
            && known.persons.iter().any(|one| one.source == person.source && one.name == person.name)
        {
            person.external_id.clone_from(former);
        }
        let Some(statement) = self.statement else { return Ok((person, self.session)) };
        let (person, until) = statement.weigh(tx, tenant, person, now).await?;
        Ok((person, until.map_or(self.session, |until| self.session.min(until.since(now)))))
    }
}

impl Federation {
    /// Verifies a token; with the provider's newest keys, if its own is not among those that are known.
    pub(super) async fn verified(
        &self,
        client: &Arc<Client>,
        token: &str,
        purpose: Purpose<'_>,
    ) -> Result<Claims, Error> {
        let known = client.known().await?;
        let now = self.0.wiring.clock.now();
        let verify = |known: &Known| verify(token, &client.provider, &known.keys, purpose, now);
        match verify(&known) {
            Err(Refusal::UnknownKey) => Ok(verify(&*client.newer(Some(&known)).await?)?),
            verified => Ok(verified?),
        }
    }

    /// Exchanges what somebody brought from a provider for its id token, and reads that.
    pub(super) async fn exchanged(
        &self,
        client: &Arc<Client>,
        known: &Known,
        fields: &[(&str, &str)],
        nonce: Option<&str>,
    ) -> Result<Arrival, Error> {
        let given = client.tokens(known, fields).await?;
        let id_token = given.id_token.ok_or(Refusal::Malformed)?;
        let mut claims = self.verified(client, &id_token, Purpose::Answer { nonce }).await?;
        if let Some(access) = given.access_token
            && client.provider.userinfo
        {
            let more = client.userinfo(known, &access).await?;
            if more.text("sub") != claims.text("sub") {
                return Err(Refusal::Nobody.into());
            }
            claims.add(more);
        }
        self.arrival(&client.provider, &claims, TokenKind::Id)
    }

    pub(super) fn arrival(
        &self,
        provider: &Provider,
        claims: &Claims,
        kind: TokenKind,
    ) -> Result<Arrival, Error> {
        let person = provider.mapping.person(&provider.name, claims)?;
        let session = Duration::from_secs(provider.session_seconds);
        let statement = Statement {
            at: time(claims, "iat")?.unwrap_or(self.now()),
            reusable: false,
            kind,
            has_groups: claims.find(&provider.mapping.groups).is_some(),
            shared_for: session,
        };
        Ok(Arrival {
            former_id: claims.text("sub").filter(|id| *id != person.external_id).map(str::to_owned),
            person,
            proof: proof(claims, self.0.wiring.clock.now())?,
            on_taken_name: provider.on_taken_name,
            session,
            came_of: None,
            statement: Some(statement),
            key: None,
        })
    }
}

pub(super) fn time(claims: &Claims, name: &str) -> Result<Option<Timestamp>, Refusal> {
    Ok(claims.seconds(name)?.map(|seconds| Timestamp(seconds.saturating_mul(1_000))))
}
