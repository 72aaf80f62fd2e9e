use std::{sync::Arc, time::Duration};

use aesp_audit::{Event, Refused};
use aesp_call::Source;
use aesp_identity::{Invitation, JoinState, RuntimeToken, Wanted, kind};
use aesp_node_ops::joining::fingerprint;
use aesp_node_tls as tls;
use aesp_outbound::Cause;
use aesp_pki::{Issued, Renewal, chain, jitter, key_pin};
use aesp_proto::{
    Action, Error, ErrorCode, TenantId, TokenId, actions,
    v1::{
        self, CreateRuntimeTokenRequest, CreateRuntimeTokenResponse, EnrolRuntimeRequest, EnrolledRuntime,
        EventType, ListRuntimeTokensRequest, ListRuntimeTokensResponse, Outcome,
        RenewRuntimeCertificateRequest, RevokeRuntimeTokenRequest, RevokeRuntimeTokenResponse,
        RuntimeCertificate,
    },
};
use aesp_runtime::Registration;
use aesp_storage::Transaction;

use super::{Entry, pki::Certificates};

const ENROL: Action = actions::RUNTIME_ENROL;
const RENEW: Action = actions::RUNTIME_RENEW;
const USUAL_LIFE: Duration = Duration::from_secs(15 * 60);
const LONGEST_LIFE: Duration = Duration::from_secs(24 * 3_600);

/// An attempt that came to nothing: a constant for records and labels, and what the machine hears.
struct Refusal {
    reason: &'static str,
    error: Error,
}

fn because<E: Into<Error>>(reason: &'static str) -> impl Fn(E) -> Refusal {
    move |error| Refusal { reason, error: error.into() }
}

/// Refuses an identity that an account has: whoever had a certificate of it would be taken for that account.
async fn check_is_no_accounts(tx: &Transaction, identity: &str) -> Result<(), Error> {
    if aesp_identity::certificate_principal(tx, identity).await?.is_none() {
        return Ok(());
    }
    let why = "the Runtime is registered with the identity of an account";
    Err(Error::new(ErrorCode::AuthorizationDenied, why)
        .remedy("revoke it, and register it with an identity of its own"))
}

impl Certificates {
    pub(super) async fn create_token(
        &self,
        entry: Entry<CreateRuntimeTokenRequest>,
    ) -> Result<CreateRuntimeTokenResponse, Error> {
        let context = &self.base;
        let granted = context.access.permit_tenant(&entry.caller, &entry.action, TenantId::PLATFORM).await?;
        let CreateRuntimeTokenRequest { runtime_id, ttl_seconds } = entry.message;
        let resource = format!("runtime:{runtime_id}");
        let life = match ttl_seconds {
            0 => USUAL_LIFE,
            seconds => Duration::from_secs(seconds.into()),
        };
        let life = if life > LONGEST_LIFE {
            Err(Error::invalid("ttl_seconds is above 86400").remedy("a join token lives for a day at most"))
        } else {
            Ok(life)
        };
        let life = context.checked(&granted, &resource, life).await?;
        let registration = context.checked(&granted, &resource, self.registered(&runtime_id)).await?;
        let authority = context.checked(&granted, &resource, self.authority().await).await?;

        let created_by = granted.caller().principal_id();
        let wanted = Wanted { node: Some(runtime_id.clone()), hosts: Vec::new(), created_by, life };
        let entropy = context.entropy.clone();
        let now = context.clock.now();
        let made = context.commit(&granted, resource, move |tx| {
            let wanted = wanted.clone();
            let entropy = entropy.clone();
            let registration = Arc::clone(&registration);
            Box::pin(async move {
                check_is_no_accounts(tx, &registration.certificate_identity).await?;
                let made: (RuntimeToken, Invitation) =
                    aesp_identity::create_join_token(tx, &wanted, &entropy, now).await?;
                Ok(made)
            })
        });
        let (token, invitation) = made.await?;
        Ok(CreateRuntimeTokenResponse {
            join_token: token.reveal().to_string(),
            token: Some(self.wire(token.id(), invitation)),
            ca_fingerprint: authority,
        })
    }

    pub(super) async fn list_tokens(
        &self,
        entry: Entry<ListRuntimeTokensRequest>,
    ) -> Result<ListRuntimeTokensResponse, Error> {
        let context = &self.base;
        let granted = context.access.permit_tenant(&entry.caller, &entry.action, TenantId::PLATFORM).await?;
        let found = context.read(&granted, "join-tokens of Runtimes".into(), |tx| {
            Box::pin(async move { Ok(aesp_identity::list_join_tokens::<kind::RuntimeToken>(tx).await?) })
        });
        let mut tokens: Vec<_> =
            found.await?.into_iter().map(|(id, invitation)| self.wire(id, invitation)).collect();
        tokens.sort_by_key(|token| std::cmp::Reverse(token.created_at_ms));
        Ok(ListRuntimeTokensResponse { tokens })
    }

    pub(super) async fn revoke_token(
        &self,
        entry: Entry<RevokeRuntimeTokenRequest>,
    ) -> Result<RevokeRuntimeTokenResponse, Error> {
        let context = &self.base;
        let granted = context.access.permit_tenant(&entry.caller, &entry.action, TenantId::PLATFORM).await?;
        let named = entry.message.token_id.parse::<TokenId>();
        let named = named.map_err(|_| Error::invalid("token_id is not the id of a token"));
        let id = context.checked(&granted, "join-token", named).await?;
        let revoked = context.commit(&granted, format!("join-token:{id}"), move |tx| {
            Box::pin(async move { Ok(aesp_identity::revoke_join_token::<kind::RuntimeToken>(tx, id).await?) })
        });
        revoked.await?;
        Ok(RevokeRuntimeTokenResponse {})
    }

    /// Issues a Runtime's first certificate. Refusals are counted, so that unauthenticated clients can't fill the log.
    pub(super) async fn enrol(
        &self,
        source: &Source,
        request: EnrolRuntimeRequest,
    ) -> Result<RuntimeCertificate, Error> {
        let enrolled = self.let_in(source, request).await;
        self.settle(source, ENROL, enrolled)
    }

    /// Gives a Runtime its next certificate.
    pub(super) async fn renew(
        &self,
        source: &Source,
        identity: &str,
        request: RenewRuntimeCertificateRequest,
    ) -> Result<RuntimeCertificate, Error> {
        let renewed = self.give_next(source, identity, request).await;
        self.settle(source, RENEW, renewed)
    }

    fn settle(
        &self,
        source: &Source,
        action: Action,
        outcome: Result<RuntimeCertificate, Refusal>,
    ) -> Result<RuntimeCertificate, Error> {
        let metrics = self.pki.metrics();
        match outcome {
            Ok(given) => {
                metrics.issued("issued");
                Ok(given)
            }
            Err(Refusal { reason, error }) => {
                metrics.issued(reason);
                self.base.recorder.observe_refused(Refused {
                    source_ip: source.ip,
                    action: action.into(),
                    reason: reason.into(),
                    tenant: None,
                });
                Err(error.correlated(&source.correlation_id))
            }
        }
    }

    async fn let_in(
        &self,
        source: &Source,
        request: EnrolRuntimeRequest,
    ) -> Result<RuntimeCertificate, Refusal> {
        let context = &self.base;
        let now = self.base.clock.now();
        self.admit(source)?;
        let EnrolRuntimeRequest { join_token, certificate_request } = request;
        let token: RuntimeToken =
            join_token.parse().map_err(aesp_identity::Error::from).map_err(because("malformed_token"))?;
        // A client without a valid token learns only that its token is invalid.
        let looked = token.clone();
        let found = context.store.run(move |tx| {
            let token = looked.clone();
            Box::pin(async move { aesp_identity::find_join_token(tx, &token, None, now).await })
        });
        let invitation = found.await.map_err(|error| {
            let reason = match &error {
                aesp_identity::Error::Join(refusal) => refusal.name(),
                _ => "store",
            };
            because(reason)(error)
        })?;
        let runtime_id = invitation.node.unwrap_or_default();
        let registration = self.registered(&runtime_id).map_err(because("not_registered"))?;
        let issued = self.issue(&registration, &certificate_request).await?;
        // Nothing that can fail comes after the commit: the token would be used up for nothing.
        let authorities = self.authorities().await?;

        let event = self.event(source, ENROL, &runtime_id, &issued);
        let enrolled = self.enrolled(&registration, &issued);
        let serial = issued.certificate.serial.clone();
        // Uses the token up and puts on record who has the certificate, in one commit: only then it is handed out.
        let used = context.recorder.record(move |tx| {
            let token = token.clone();
            let runtime_id = runtime_id.clone();
            let serial = serial.clone();
            let mut event = event.clone();
            let enrolled = enrolled.clone();
            Box::pin(async move {
                check_is_no_accounts(tx, &enrolled.identity).await?;
                let used = aesp_identity::use_join_token(tx, &token, &runtime_id, &serial, now).await?;
                aesp_pki::note_runtime(tx, enrolled).await?;
                event.details.fields.push(("token".into(), token.id().to_string()));
                event.details.fields.push(("invited_by".into(), used.created_by.to_string()));
                Ok::<_, Error>(((), vec![event]))
            })
        });
        used.await.map_err(|error: Error| {
            let reason = match error.code() {
                // Of two that come with one token at once, one is late.
                ErrorCode::StateConflict => "used_token",
                ErrorCode::AuthorizationDenied => "of_an_account",
                _ => "store",
            };
            because(reason)(error)
        })?;
        Ok(self.answer(&registration, issued, authorities))
    }

    async fn give_next(
        &self,
        source: &Source,
        identity: &str,
        request: RenewRuntimeCertificateRequest,
    ) -> Result<RuntimeCertificate, Refusal> {
        self.admit(source)?;
        let registration = self.base.views.registrations().of_identity(identity).ok_or_else(|| {
            let error =
                Error::new(ErrorCode::CertificateInvalid, "the certificate is registered for no Runtime");
            because("not_registered")(
                error.remedy("have an administrator register it: aesp runtime register"),
            )
        })?;
        let issued = self.issue(&registration, &request.certificate_request).await?;
        let authorities = self.authorities().await?;
        let event = self.event(source, RENEW, &registration.runtime_id, &issued);
        let enrolled = self.enrolled(&registration, &issued);
        let noted = self.base.recorder.record(move |tx| {
            let event = event.clone();
            let enrolled = enrolled.clone();
            Box::pin(async move {
                aesp_pki::note_runtime(tx, enrolled).await?;
                Ok::<_, Error>(((), vec![event]))
            })
        });
        noted.await.map_err(because::<Error>("store"))?;
        Ok(self.answer(&registration, issued, authorities))
    }

    fn admit(&self, source: &Source) -> Result<(), Refusal> {
        self.joins.admit(source.ip).map_err(because("rate_limited"))?;
        if self.cluster.lease().is_held() {
            return Ok(());
        }
        let error = Error::new(ErrorCode::ServiceUnavailable, "this node does not hold a cluster lease");
        Err(because("no_lease")(error.remedy("ask another node")))
    }

    /// Finds a Runtime that a certificate may be made for.
    fn registered(&self, runtime_id: &str) -> Result<Arc<Registration>, Error> {
        let registration = self.base.views.registrations().get(runtime_id).ok_or_else(|| {
            Error::new(ErrorCode::NotFound, "there is no such Runtime")
                .remedy("register it first: aesp runtime register; see who is: aesp runtime registrations")
        })?;
        if self.pki.is_of_a_node(&registration.certificate_identity) {
            return Err(Error::new(
                ErrorCode::StateConflict,
                "the Runtime is registered with the identity of a node",
            )
            .remedy("revoke it, and register it with an identity of its own"));
        }
        Ok(registration)
    }

    async fn issue(&self, registration: &Registration, request: &[u8]) -> Result<Issued, Refusal> {
        let unfit = |error: aesp_pki::BadRequest| {
            because("bad_request")(
                Error::invalid(error.to_string())
                    .remedy("send PKCS#10 in DER, signed with the Runtime's own key, without names"),
            )
        };
        let request =
            aesp_pki::Request::read(request).and_then(aesp_pki::Request::nameless).map_err(unfit)?;
        if !registration.allows_key(&key_pin(request.key())) {
            let text = "the key of the request is not one of those that the Runtime is pinned to";
            let error = Error::new(ErrorCode::CertificateInvalid, text).remedy(
                "ask for a certificate of a pinned key, or register the Runtime with others: aesp runtime register --key-pin",
            );
            return Err(because("not_pinned")(error));
        }
        let now = self.base.clock.now();
        let issued = self.pki.issue_for_runtime(request, &registration.certificate_identity, now).await;
        let issued = issued.map_err(|failure| {
            // What an issuer says is for operators.
            tracing::warn!(%failure, runtime_id = registration.runtime_id, "failed to issue a Runtime certificate");
            let unavailable = failure.cause != Cause::Refused && failure.cause != Cause::Garbled;
            let (code, reason) = if unavailable {
                (ErrorCode::ServiceUnavailable, "issuer_away")
            } else {
                (ErrorCode::ConfigurationError, "issuer_refused")
            };
            let error = Error::new(code, "the issuer did not issue a certificate")
                .remedy("try again in a moment; if that does not help, the node's log says why")
                .because(anyhow::anyhow!("{failure}"));
            because(reason)(error)
        })?;
        // One that the nodes would refuse helps nobody.
        let files = self.pki.tls().clone();
        let certificates = chain(issued.pem.as_bytes()).unwrap_or_default();
        let checked = tokio::task::spawn_blocking(move || tls::refusal(&files, &certificates, now)).await;
        match checked.map_err(Error::internal).and_then(|checked| checked.map_err(Error::internal)) {
            Ok(None) => Ok(issued),
            Ok(Some(why)) => {
                let error = format!("the nodes would refuse the new certificate: {why}");
                let error = Error::new(ErrorCode::ConfigurationError, error).remedy(
                    "have an operator add its authority to tls.client_ca, and its revocation list to pki.crls: docs/operations/pki.md",
                );
                Err(because("not_believed")(error))
            }
            Err(error) => Err(because("not_believed")(error)),
        }
    }

    fn enrolled(&self, registration: &Registration, issued: &Issued) -> EnrolledRuntime {
        EnrolledRuntime {
            runtime_id: registration.runtime_id.clone(),
            identity: registration.certificate_identity.clone(),
            serial: issued.certificate.serial.clone(),
            issuer: issued.certificate.issuer.clone(),
            issued_at_ms: self.base.clock.now().0,
            not_after_ms: issued.certificate.not_after.0,
            state: String::new(),
        }
    }

    fn event(&self, source: &Source, action: Action, runtime_id: &str, issued: &Issued) -> Event {
        let kind = EventType::Authentication;
        let mut event = Event::new(&self.base.entropy, TenantId::PLATFORM, kind, action, Outcome::Success);
        event.details.resource = format!("runtime:{runtime_id}");
        source.fill_details(&mut event.details);
        event.details.fields = vec![("serial".into(), issued.certificate.serial.clone())];
        event
    }

    /// Reads the certificate authorities that the nodes trust.
    async fn authorities(&self) -> Result<Vec<u8>, Refusal> {
        let gate = Arc::clone(&self.joins);
        let authorities = tokio::task::spawn_blocking(move || gate.authorities()).await;
        authorities.map_err(Error::internal).flatten().map_err(because("store"))
    }

    fn answer(
        &self,
        registration: &Registration,
        issued: Issued,
        authorities: Vec<u8>,
    ) -> RuntimeCertificate {
        let until = issued.certificate.not_after;
        let renewal = Renewal::new(self.base.clock.now(), until, jitter(&self.base.entropy));
        RuntimeCertificate {
            runtime_id: registration.runtime_id.clone(),
            identity: registration.certificate_identity.clone(),
            certificate_pem: issued.pem,
            serial: issued.certificate.serial,
            not_after_ms: until.0,
            renew_at_ms: renewal.next().0,
            authorities,
        }
    }

    /// Returns the fingerprint of the authority that the node's own certificate is from; empty if that is none of `tls.client_ca`.
    async fn authority(&self) -> Result<String, Error> {
        let files = self.pki.tls().clone();
        let found = tokio::task::spawn_blocking(move || {
            let read = |path: &std::path::Path| {
                chain(&zeroize::Zeroizing::new(std::fs::read(path)?))
                    .ok_or_else(|| std::io::Error::other("a certificate in it is damaged"))
            };
            let own = read(&files.certificate)?;
            let top = own.last().and_then(|der| aesp_pki::Certificate::read(der)).map(|top| top.issuer);
            let authorities = read(&files.client_ca)?;
            let own = authorities.iter().find(|der| {
                aesp_pki::Certificate::read(der).is_some_and(|authority| Some(authority.subject) == top)
            });
            Ok::<_, std::io::Error>(own.map(|der| fingerprint(der)).unwrap_or_default())
        });
        found.await.map_err(Error::internal)?.map_err(Error::internal)
    }

    fn wire(&self, id: TokenId, invitation: Invitation) -> v1::RuntimeToken {
        let open = invitation.is_open(self.base.clock.now());
        let (state, serial) = match invitation.state {
            JoinState::Open if open => ("open", String::new()),
            JoinState::Open => ("expired", String::new()),
            JoinState::Revoked => ("revoked", String::new()),
            JoinState::Used { serial, .. } => ("used", serial),
        };
        v1::RuntimeToken {
            token_id: id.to_string(),
            runtime_id: invitation.node.unwrap_or_default(),
            created_by: invitation.created_by.to_string(),
            created_at_ms: invitation.created_at.0,
            expires_at_ms: invitation.expires_at.0,
            state: state.into(),
            serial,
        }
    }
}
