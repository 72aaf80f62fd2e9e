use std::{borrow::Cow, sync::Arc};

use aesp_audit::{Recorder, Refused};
use aesp_identity::{Claims, Principal, Refusal, Tokens};
use aesp_proto::{Clock, Error, ErrorCode, PrincipalId, TenantId};
use aesp_storage::Store;

use crate::{
    Views,
    caller::{Caller, Means, Shown, Source},
};

/// The audit reason of a token that was genuine and has expired. The rule `failed-authentications` leaves it out.
const EXPIRED: &str = "AUTHENTICATION_FAILED: the access token has expired";

/// Returns the refusal of a token that is used outside its toolset.
#[must_use]
pub fn bound_to_toolset() -> Error {
    Error::new(ErrorCode::InvalidCredentials, "the access token is good for one toolset only")
        .remedy("use it at that toolset's address, or log in for this one")
}

/// Turns a token or a certificate into a [`Caller`], or a counted refusal. Cheap to clone.
#[derive(Clone)]
pub struct Authenticator {
    pub(crate) store: Store,
    pub(crate) tokens: Arc<Tokens>,
    pub(crate) views: Views,
    pub(crate) recorder: Recorder,
    pub(crate) clock: Arc<dyn Clock>,
}

impl Authenticator {
    /// Creates the authenticator.
    #[must_use]
    pub fn new(
        store: Store,
        tokens: Arc<Tokens>,
        views: Views,
        recorder: Recorder,
        clock: Arc<dyn Clock>,
    ) -> Self {
        Self { store, tokens, views, recorder, clock }
    }

    /// Authenticates the bearer of `token`, which may need a key beside.
    ///
    /// # Errors
    /// `AUTHENTICATION_FAILED` or `INVALID_CREDENTIALS`, which say no more than the client needs.
    pub async fn by_token(&self, token: &str, source: Source) -> Result<Caller, Error> {
        let verified = self.tokens.verify(token, self.clock.now());
        if matches!(verified, Err(aesp_identity::Error::Token(Refusal::Expired))) {
            self.count(&source, "token".into(), EXPIRED);
            let error = Error::from(aesp_identity::Error::Token(Refusal::Expired));
            return Err(error.correlated(&source.correlation_id));
        }
        let result = self.check_token(token, verified, &source).await;
        let (principal, represented, claims) =
            result.map_err(|error| self.refused(error, &source, "token"))?;
        Ok(Caller { principal, means: Means::Token(claims), source: Arc::new(source), represented })
    }

    async fn check_token(
        &self,
        token: &str,
        verified: Result<Arc<Claims>, aesp_identity::Error>,
        source: &Source,
    ) -> Result<(Arc<Principal>, Option<Arc<Principal>>, Arc<Claims>), Error> {
        let claims = match verified {
            Err(aesp_identity::Error::Token(Refusal::UnknownKey)) => {
                Box::pin(self.learn_key_of(token)).await?;
                self.tokens.verify(token, self.clock.now())?
            }
            verified => verified?,
        };
        if claims.key.is_some() && source.shown != Shown::Elsewhere && claims.key != source.shown.held() {
            return Err(aesp_identity::Error::Token(Refusal::Bound).into());
        }
        if claims.toolset.is_some() && claims.toolset.as_deref() != source.toolset.as_deref() {
            return Err(bound_to_toolset());
        }
        let view = self.views.get(claims.tenant).await?;
        let principal = view.identity.check(&claims)?;
        let represented = claims.on_behalf_of.and_then(|one| view.identity.principal(one.principal));
        Ok((Arc::clone(principal), represented.cloned(), claims))
    }

    /// Returns the caller of a running call, whose token another node has verified. The token must not be revoked.
    pub(crate) async fn by_verified_claims(
        &self,
        claims: Arc<Claims>,
        source: Source,
    ) -> Result<Caller, Error> {
        let view = self.views.get(claims.tenant).await?;
        let principal = Arc::clone(view.identity.check(&claims)?);
        let represented = claims.on_behalf_of.and_then(|one| view.identity.principal(one.principal)).cloned();
        Ok(Caller { principal, means: Means::Token(claims), source: Arc::new(source), represented })
    }

    /// Loads the key of a token if another node has heard of a rotation sooner than this one. A made-up key costs one read.
    ///
    /// # Errors
    /// The store's.
    pub async fn learn_key_of(&self, token: &str) -> Result<(), Error> {
        let tokens = Arc::clone(&self.tokens);
        let token = token.to_owned();
        let behind = self.store.run(move |tx| {
            let tokens = Arc::clone(&tokens);
            let token = token.clone();
            Box::pin(async move { tokens.is_behind(tx, &token).await })
        });
        if behind.await? {
            // In a transaction of its own, which reads nothing before it is its turn.
            let tokens = Arc::clone(&self.tokens);
            let reloaded = self.store.run(move |tx| {
                let tokens = Arc::clone(&tokens);
                Box::pin(async move { tokens.reload(tx).await })
            });
            reloaded.await?;
        }
        Ok(())
    }

    /// Authenticates the holder of a verified client certificate.
    ///
    /// # Errors
    /// `CERTIFICATE_INVALID` when it is bound to no active principal.
    pub async fn by_certificate(&self, identity: &str, source: Source) -> Result<Caller, Error> {
        let result = self.check_certificate(identity).await;
        let principal = result.map_err(|error| self.refused(error, &source, "certificate"))?;
        let means = Means::Certificate(identity.into());
        let source = Arc::new(source);
        Ok(Caller { principal, means, source, represented: None })
    }

    async fn check_certificate(&self, identity: &str) -> Result<Arc<Principal>, Error> {
        let unbound = || {
            Error::new(ErrorCode::CertificateInvalid, "the certificate belongs to no account")
                .remedy("have an administrator bind it: aesp account bind-certificate")
        };
        let name = identity.to_owned();
        let bound = self
            .store
            .run(move |tx| {
                let name = name.clone();
                Box::pin(async move { aesp_identity::certificate_principal(tx, &name).await })
            })
            .await?;
        let (tenant, principal) = bound.ok_or_else(unbound)?;
        let view = self.views.get(tenant).await?;
        let principal = view.identity.active(principal).filter(|one| !one.has_ended(self.clock.now()));
        let principal = principal.ok_or_else(unbound)?;
        Ok(Arc::clone(principal))
    }

    /// Takes whoever brings a link for the one whom it was sent to. The caller of this function has checked the link's signature.
    ///
    /// # Errors
    /// `INVALID_CREDENTIALS` when the account is not active any more.
    pub async fn by_link(
        &self,
        tenant: TenantId,
        principal: PrincipalId,
        source: Source,
    ) -> Result<Caller, Error> {
        let result = self.check_link(tenant, principal).await;
        let principal = result.map_err(|error| self.refused(error, &source, "link"))?;
        Ok(Caller { principal, means: Means::Link, source: Arc::new(source), represented: None })
    }

    async fn check_link(&self, tenant: TenantId, principal: PrincipalId) -> Result<Arc<Principal>, Error> {
        let view = self.views.get(tenant).await?;
        let found = view.identity.active(principal).filter(|one| !one.has_ended(self.clock.now()));
        let gone =
            || Error::new(ErrorCode::InvalidCredentials, "the account that the link is for is not active");
        found.cloned().ok_or_else(gone)
    }

    /// Returns whether the caller is still who it was: its account active, its token not revoked, not expired.
    ///
    /// # Errors
    /// As at authentication.
    pub async fn recheck(&self, caller: &Caller) -> Result<(), Error> {
        let view = self.views.get(caller.tenant()).await?;
        match &caller.means {
            Means::Token(claims) => {
                // As at authentication, with the same allowance for clocks.
                claims.check_time(self.clock.now()).map_err(aesp_identity::Error::Token)?;
                view.identity.check(claims)?;
            }
            Means::Link => drop(self.check_link(caller.tenant(), caller.principal.id).await?),
            Means::Certificate(identity) => {
                let still = self.check_certificate(identity).await?;
                if still.id != caller.principal.id {
                    return Err(Error::new(ErrorCode::CertificateInvalid, "the certificate was rebound"));
                }
            }
        }
        Ok(())
    }

    /// Counts a refusal of an unauthenticated client; the recorder writes how many there were.
    pub fn refused(&self, error: Error, source: &Source, action: impl Into<Cow<'static, str>>) -> Error {
        self.count(source, action.into(), error.code().as_str_name());
        error.correlated(&source.correlation_id)
    }

    fn count(&self, source: &Source, action: Cow<'static, str>, reason: &'static str) {
        self.recorder.observe_refused(Refused {
            source_ip: source.ip,
            action,
            reason: reason.into(),
            tenant: None,
        });
    }
}
