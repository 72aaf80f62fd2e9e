//! One-time codes, the second factor for the Host's local accounts.

use aesp_call::Source;
use aesp_identity::{ApiKey, CodeLogin as Login};
use aesp_proto::{
    Error, ErrorCode, actions,
    v1::{
        CodeLogin, EnrollOneTimeCodesRequest, EnrollOneTimeCodesResponse, EventType, Outcome, TokenResponse,
    },
};

use super::{
    Entry,
    authentication::{Authentication, malformed},
};

impl Authentication {
    /// Logs an account in with its API key and a code. A wrong one is on record: whoever gave it has the key.
    pub(super) async fn by_code(&self, source: &Source, login: &CodeLogin) -> Result<TokenResponse, Error> {
        let key: ApiKey = login.api_key.parse().map_err(|_| malformed())?;
        let tenant = key.tenant();
        let now = self.base.clock.now();
        let entropy = self.base.entropy.clone();
        let terms = self.tokens.refresh_terms(source.shown.key());
        let event = |kind, outcome| self.event(source, tenant, kind, actions::AUTHENTICATION_LOGIN, outcome);
        let granted = event(EventType::Authentication, Outcome::Success);
        let refused = event(EventType::SecurityAlert, Outcome::Denied);
        let code = login.code.trim().to_owned();
        let outcome = self.base.recorder.record_for(tenant, move |tx| {
            let key = key.clone();
            let code = code.clone();
            let entropy = entropy.clone();
            let mut granted = granted.clone();
            let mut refused = refused.clone();
            Box::pin(async move {
                let login = aesp_identity::login_with_code(tx, &key, &code, &entropy, now, terms).await?;
                let event = match &login {
                    Login::Granted(grant) => {
                        granted.principal = Some(grant.principal.id);
                        granted.details.resource = "api key and one-time code".into();
                        granted
                    }
                    Login::Refused { principal, .. } => {
                        refused.principal = Some(*principal);
                        refused.details.reason = "the API key is right, the one-time code is not".into();
                        refused
                    }
                };
                Ok::<_, Error>((login, vec![event]))
            })
        });
        match self.noting_key_cause(source, tenant, outcome.await)? {
            Login::Granted(grant) => self.issue(&grant).await,
            Login::Refused { retry_after, .. } => {
                Err(Error::new(ErrorCode::InvalidCredentials, "the one-time code is wrong, or was used")
                    .retry_after(retry_after)
                    .remedy("wait for the next code, and check the clock of the device"))
            }
        }
    }

    /// Draws a secret for the caller, or makes its codes count.
    pub(super) async fn enroll(
        &self,
        entry: Entry<EnrollOneTimeCodesRequest>,
    ) -> Result<EnrollOneTimeCodesResponse, Error> {
        let granted = self.base.grant(&entry, "").await?;
        let tenant = granted.tenant();
        let principal = entry.caller.principal_id();
        let code = entry.message.code;
        let now = self.base.clock.now();
        let resource = format!("principal:{principal}");
        if !code.is_empty() {
            let confirmed = self.base.commit(&granted, resource, move |tx| {
                let code = code.clone();
                Box::pin(async move {
                    Ok(aesp_identity::confirm_codes(tx, tenant, principal, code.trim(), now).await?)
                })
            });
            confirmed.await?;
            return Ok(EnrollOneTimeCodesResponse { enrolled: true, ..Default::default() });
        }
        let secret = self.base.commit(&granted, resource, move |tx| {
            Box::pin(async move { Ok(aesp_identity::enroll_codes(tx, tenant, principal).await?) })
        });
        let secret = secret.await?;
        self.base.access.still(&granted).await?;
        let name = &entry.caller.principal().name;
        // As apps read it: https://github.com/google/google-authenticator/wiki/Key-Uri-Format
        let uri = format!("otpauth://totp/AESP:{name}?secret={}&issuer=AESP", secret.as_str());
        Ok(EnrollOneTimeCodesResponse { secret: secret.to_string(), uri, enrolled: false })
    }
}
