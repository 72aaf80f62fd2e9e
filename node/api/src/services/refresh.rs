//! Refreshes a login under its tenant's settings, and records the outcome.

use std::time::Duration;

use aesp_audit::Event;
use aesp_call::Source;
use aesp_identity::{Audience, Grant, Refresh, RefreshClient, RefreshToken, Refusal, ReuseRules};
use aesp_proto::{
    Error, TenantId, actions,
    v1::{EventType, Outcome, TokenResponse},
};
use aesp_storage::Transaction;
use aesp_tenant::{LOGIN_IDLE, REFRESH_GRACE, REFRESH_REUSE, config_get};

use super::authentication::{Authentication, malformed, note_toolset};

impl Authentication {
    pub(super) async fn by_refresh(
        &self,
        source: &Source,
        text: &str,
        client: RefreshClient,
        audience: Audience,
    ) -> Result<TokenResponse, Error> {
        let token: RefreshToken = text.parse().map_err(|_| malformed())?;
        let tenant = token.tenant();
        let now = self.base.clock.now();
        let terms = self.tokens.refresh_terms(source.shown.held());
        let action = actions::AUTHENTICATION_REFRESH;
        let granted = self.event(source, tenant, EventType::Authentication, action, Outcome::Success);
        let alert = self.event(source, tenant, EventType::SecurityAlert, action, Outcome::Denied);
        let refreshed = self.base.recorder.record_for(tenant, move |tx| {
            let token = token.clone();
            let client = client.clone();
            let audience = audience.clone();
            let mut granted = granted.clone();
            let alert = alert.clone();
            Box::pin(async move {
                let rules = reuse_rules(tx, tenant).await?;
                let mut refreshed = aesp_identity::refresh(tx, &token, &client, now, terms, rules).await?;
                if let Refresh::Granted(grant) | Refresh::Repeated(grant) = &mut refreshed {
                    check_idle(tx, grant).await?;
                    grant.toolset = audience.within(grant.toolset.as_deref())?;
                    // A client gets its login with a code. After that, a resource narrows only the access token.
                    if matches!(client, RefreshClient::Code(_)) {
                        aesp_identity::bind_login(tx, grant).await?;
                    }
                    note_toolset(&mut granted, grant.toolset.as_deref());
                }
                let event = event_of(&refreshed, granted, alert);
                Ok::<_, Error>((refreshed, vec![event]))
            })
        });
        match refreshed.await? {
            Refresh::Granted(grant) | Refresh::Repeated(grant) => self.issue(&grant).await,
            Refresh::Reused(reuse) => {
                if reuse.ended {
                    self.base.propagation.apply(tenant).await?;
                }
                Err(reuse.refusal().into())
            }
        }
    }
}

async fn reuse_rules(tx: &Transaction, tenant: TenantId) -> Result<ReuseRules, Error> {
    if let Err(aesp_storage::Error::KeyDestroyed { .. }) = tx.tenant_keys(tenant).await {
        // An erased tenant's settings can't be read, and its tokens must be refused like any unknown token.
        return Ok(ReuseRules { grace: Duration::ZERO, ends_login: true });
    }
    let grace = seconds(tx, tenant, REFRESH_GRACE).await?;
    let on_reuse = config_get(tx, tenant, REFRESH_REUSE).await?.value;
    Ok(ReuseRules { grace, ends_login: on_reuse != "KEEP_LOGIN" })
}

async fn check_idle(tx: &Transaction, grant: &Grant) -> Result<(), Error> {
    let limit = seconds(tx, grant.principal.tenant, LOGIN_IDLE).await?;
    if !limit.is_zero() && grant.idle >= limit {
        return Err(aesp_identity::Error::Credentials(Refusal::Expired).into());
    }
    Ok(())
}

async fn seconds(tx: &Transaction, tenant: TenantId, key: &str) -> Result<Duration, Error> {
    let text = config_get(tx, tenant, key).await?.value;
    text.parse().map(Duration::from_secs).map_err(Error::internal)
}

/// Completes the event that fits the outcome.
fn event_of(refreshed: &Refresh, mut granted: Event, mut alert: Event) -> Event {
    match refreshed {
        Refresh::Granted(grant) => {
            granted.principal = Some(grant.principal.id);
            granted
        }
        Refresh::Repeated(grant) => {
            granted.principal = Some(grant.principal.id);
            granted.details.reason = "a refresh token was repeated within its grace period".into();
            granted
        }
        Refresh::Reused(reuse) => {
            let effect = if reuse.ended { "its family was revoked" } else { "its login continues" };
            alert.principal = Some(reuse.principal);
            alert.details.reason = format!("a refresh token was used twice; {effect}");
            alert
        }
    }
}
