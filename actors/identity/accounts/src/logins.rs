//! Transactions that log federated users in and out.

use std::{net::IpAddr, sync::Arc};

use aesp_audit::{Details, Event};
use aesp_federation::{Arrival, LoggedOut};
use aesp_identity::{Change, Grant, ProviderLogin, RefreshTerms, RefreshToken};
use aesp_proto::{
    Action, Error, PrincipalId, TenantId, actions,
    v1::{EventType, Outcome},
};

use crate::Accounts;

/// The field of a federated login's event that says whether it had a second factor: `true` or `false`.
pub const SECOND_FACTOR: &str = "second_factor";

impl Accounts {
    /// Creates or updates the principal of a user whom a provider has authenticated, and begins its login, in one transaction with the
    /// audit events. The address that a correct password came `from` becomes a familiar one. The provider may shorten the `usual` terms.
    ///
    /// Returns the login or its refusal, and what changed about the principal. The caller must [apply](crate::Host::apply) a change
    /// before it answers.
    ///
    /// # Errors
    /// Why the user can't be provisioned; those of the audit log.
    pub async fn log_in(
        &self,
        tenant: TenantId,
        arrival: Arrival,
        usual: RefreshTerms,
        from: Option<IpAddr>,
        source: &Details,
    ) -> Result<(Result<Grant, Error>, Change), Error> {
        let now = self.clock.now();
        let entropy = self.entropy.clone();
        let host = Arc::clone(&self.host);
        let login = self.event(tenant, EventType::Authentication, actions::AUTHENTICATION_LOGIN, source);
        let provided =
            self.event(tenant, EventType::ConfigurationChange, actions::PRINCIPAL_PROVISION, source);
        let arrived = self.recorder.record_for(tenant, move |tx| {
            let arrival = arrival.clone();
            let entropy = entropy.clone();
            let host = Arc::clone(&host);
            let mut login = login.clone();
            let mut provided = provided.clone();
            Box::pin(async move {
                let (person, session) = arrival.weigh(tx, tenant, now).await?;
                let Arrival { proof, on_taken_name, came_of, key, .. } = arrival;
                login.details.fields.push((SECOND_FACTOR.into(), proof.has_second_factor().to_string()));
                let lifetime = RefreshTerms { idle: usual.idle.min(session), total: session, key };
                let known =
                    aesp_identity::provision_from(tx, tenant, &person, from, on_taken_name, &entropy, now)
                        .await?;
                let principal = known.principal();
                let groups: Vec<_> = principal.groups().collect();
                let grant = match host.separation_conflict(tx, tenant, principal.id, &groups).await? {
                    None => {
                        Ok(aesp_identity::login_person(tx, &known, proof, came_of, &entropy, now, lifetime)
                            .await?)
                    }
                    // What the provider says of the user is stored all the same.
                    Some((reason, refusal)) => {
                        login.outcome = Outcome::Denied;
                        login.details.reason = reason;
                        Err(refusal)
                    }
                };
                login.principal = Some(principal.id);
                login.details.resource = format!("provider:{}", person.source);
                let mut events = vec![login];
                if known.change() != Change::None {
                    provided.principal = Some(principal.id);
                    provided.details.resource = format!("principal:{}", principal.name);
                    provided.details.fields.push(("source".into(), person.source.to_string()));
                    events.push(provided);
                }
                Ok::<_, Error>(((grant, known.change()), events))
            })
        });
        arrived.await
    }

    /// Ends a login by its refresh token, on every node. Returns the login at a provider that it came from.
    ///
    /// # Errors
    /// If the token is invalid; those of the audit log.
    pub async fn log_out(
        &self,
        token: RefreshToken,
        source: &Details,
    ) -> Result<Option<ProviderLogin>, Error> {
        let tenant = token.tenant();
        let now = self.clock.now();
        let event = self.event(tenant, EventType::Authentication, actions::AUTHENTICATION_LOGOUT, source);
        let ended = self.recorder.record_for(tenant, move |tx| {
            let token = token.clone();
            let mut event = event.clone();
            Box::pin(async move {
                let (principal, came_of) = aesp_identity::revoke_refresh_token(tx, &token, now).await?;
                event.principal = Some(principal);
                Ok::<_, Error>((came_of, vec![event]))
            })
        });
        let came_of = ended.await?;
        self.host.apply(tenant).await?;
        Ok(came_of)
    }

    /// Revokes every login of a user who logged out at its provider. Returns its principal, whose sessions the caller must end.
    ///
    /// # Errors
    /// If the logout is a replay; those of the audit log.
    pub async fn log_out_everywhere(
        &self,
        tenant: TenantId,
        left: LoggedOut,
        source: &Details,
    ) -> Result<Option<PrincipalId>, Error> {
        let event = self.event(tenant, EventType::Authentication, actions::AUTHENTICATION_LOGOUT, source);
        let now = self.clock.now();
        let ended = self.recorder.record_for(tenant, move |tx| {
            let left = left.clone();
            let mut event = event.clone();
            Box::pin(async move {
                left.count(tx, tenant, now).await?;
                let known = aesp_identity::find_person(tx, tenant, &left.source, &left.external_id).await?;
                let Some(principal) = known.map(|principal| principal.id) else { return Ok((None, vec![])) };
                aesp_identity::revoke_all(tx, tenant, principal).await?;
                event.principal = Some(principal);
                event.details.resource = format!("provider:{}", left.source);
                Ok::<_, Error>((Some(principal), vec![event]))
            })
        });
        ended.await
    }

    fn event(&self, tenant: TenantId, kind: EventType, action: Action, source: &Details) -> Event {
        let mut event = Event::new(&self.entropy, tenant, kind, action, Outcome::Success);
        event.details = source.clone();
        event
    }
}
