//! SAML 2.0 providers. To the client, a login works as with any other provider: it ends with a code that only the client that began it can
//! redeem. The Host issues that code itself. The browser, which has no secret of the login, first brings the provider's response to the
//! Host, which keeps the verified result sealed until the code is redeemed.

mod arrivals;
mod attempt;
mod claims;
mod logout;
mod party;
mod send;

use std::{sync::Arc, time::Duration};

use aesp_identity::{Proof, SourceName, Statement, TokenKind};
use aesp_outbound::{Cause, Failure};
use aesp_proto::{TenantId, Timestamp};
use aesp_saml::{
    Answer, Assertion, Expected, LoginRequest, Metadata, OwnMetadata, Question, Refusal as Saml, Trust, check,
};
use aesp_storage::TenantKeys;

pub(crate) use self::{arrivals::Code, attempt::Attempt, party::Party};
use self::{
    arrivals::{Waiting, keep, take, use_once},
    claims::claims,
    send::Purpose,
};
pub use self::{logout::Left, send::Form};
use crate::{Answered, Arrival, Begun, Error, Federation, Refusal, Tested, client::Client, newest::Known};

/// Where somebody goes on whom a provider has sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Taken {
    /// To whoever has begun the login, with this address.
    Back(String),
    /// Nobody has begun it: this code ends it, wherever the person shows it.
    Code(String),
}

/// A SAML provider of a tenant, with what belongs to it.
struct At<'a> {
    tenant: TenantId,
    client: &'a Client,
    party: &'a Party,
}

impl Federation {
    /// Returns what this Host says of itself to a SAML provider (XML).
    ///
    /// # Errors
    /// [`Error::Unknown`]; [`Error::NotOffered`] if the provider speaks no SAML; [`Error::Unavailable`] if the Host's keys can't be read.
    pub async fn saml_metadata(&self, tenant: TenantId, named: &SourceName) -> Result<String, Error> {
        let (client, _) = self.choose(tenant, Some(named)).await?;
        let at = At::new(tenant, &client)?;
        let login = self.place(&at, "");
        let logout = self.place(&at, "/logout");
        let keys = at.party.credentials().await.map_err(|failure| client.unavailable(failure))?;
        let entity_id = &client.provider.client_id;
        Ok(OwnMetadata { entity_id, login: &login, logout: &logout, keys: &keys }.to_xml())
    }

    /// Takes what a browser has brought from a SAML provider.
    ///
    /// # Errors
    /// [`Error::Refused`]; [`Error::Declined`]; as [`Federation::saml_metadata`].
    pub async fn take_response(
        &self,
        tenant: TenantId,
        named: &SourceName,
        message: &str,
        relay_state: &str,
    ) -> Result<Taken, Error> {
        let taken = self.taken(tenant, named, message, relay_state).await;
        // Whoever comes in is counted at the end of the login.
        taken.or_else(|error| self.counted(Err(error)))
    }

    /// Begins a login that ends at `redirect_uri`.
    pub(crate) async fn begin_saml(
        &self,
        tenant: TenantId,
        client: &Client,
        keys: &TenantKeys,
        redirect_uri: &str,
        challenge: &str,
    ) -> Result<Begun, Error> {
        let at = At::new(tenant, client)?;
        let known = self.known(&at).await?;
        let endpoint = known.login.as_ref().ok_or(Error::NotOffered("logins in a browser"))?;
        let own = at.party.credentials().await.map_err(|failure| client.unavailable(failure))?;
        if known.wants_signed && own.is_empty() {
            let why = "it wants signed requests: give it a key of the Host (--saml-key)";
            return Err(client.unavailable(Failure::new(Cause::Refused, why)));
        }
        let provider = &client.provider;
        let now = self.now();
        let attempt =
            Attempt::begin(keys, provider, self.address(), redirect_uri, challenge, self.entropy(), now)?;
        let answer_to = self.place(&at, "");
        let issuer = provider.client_id.as_str();
        let id = attempt.request.as_str();
        let destination = endpoint.address.as_str();
        let request = LoginRequest { id, at: now, issuer, destination, answer_to: &answer_to };
        let relay_state = Some(attempt.relay_state.as_str());
        let address = self.sent(&at, endpoint, Purpose::Login, id, &request.to_xml(), relay_state).await?;
        Ok(Begun { provider: provider.name.clone(), address, state: attempt.state })
    }

    /// Ends a login with the code that the Host gave when it took the provider's answer.
    pub(crate) async fn finish_saml(
        &self,
        tenant: TenantId,
        client: &Client,
        keys: &TenantKeys,
        answered: Answered<'_>,
    ) -> Result<Arrival, Error> {
        let at = At::new(tenant, client)?;
        let provider = &client.provider;
        let now = self.now();
        if !answered.state.is_empty() || !at.party.settings.idp_initiated {
            Attempt::resume(
                keys,
                provider,
                answered.redirect_uri,
                answered.code_verifier,
                answered.state,
                now,
            )?;
        }
        if !answered.issuer.is_empty() && answered.issuer != provider.issuer {
            return Err(Refusal::Issuer.into());
        }
        let code: Code = answered.code.parse()?;
        let name = provider.name.clone();
        let state = answered.state.to_owned();
        let taken = self.store().run::<_, Error, _>(move |tx| {
            let code = code.clone();
            let name = name.clone();
            let state = state.clone();
            Box::pin(async move { take(tx, tenant, &code, &name, &state, now).await })
        });
        let waiting = taken.await?;
        Ok(Arrival {
            person: waiting.person,
            former_id: None,
            proof: waiting.proof,
            on_taken_name: provider.on_taken_name,
            session: waiting.ends_at.since(now).min(Duration::from_secs(provider.session_seconds)),
            came_of: waiting.came_of,
            statement: Some(Statement {
                at: waiting.issued_at,
                reusable: false,
                kind: TokenKind::Id,
                has_groups: true,
                shared_for: Duration::ZERO,
            }),
            key: None,
        })
    }

    /// Asks a provider for what it says of itself, and reads the Host's own keys.
    pub(crate) async fn test_saml(&self, tenant: TenantId, client: &Client) -> Result<Tested, Error> {
        let at = At::new(tenant, client)?;
        let known = self.known(&at).await?;
        at.party.credentials().await.map_err(|failure| client.unavailable(failure))?;
        Ok(Tested {
            keys: known.certificates.len(),
            browser: known.login.is_some(),
            device: false,
            introspection: false,
        })
    }

    async fn taken(
        &self,
        tenant: TenantId,
        named: &SourceName,
        message: &str,
        relay_state: &str,
    ) -> Result<Taken, Error> {
        let (client, keys) = self.choose(tenant, Some(named)).await?;
        let at = At::new(tenant, &client)?;
        let provider = &client.provider;
        let now = self.now();
        let attempt = match Attempt::returned(&keys, provider, self.address(), relay_state, now) {
            Ok(attempt) => Some(attempt),
            // Providers send there what they like along with somebody who comes from their own page.
            Err(_) if at.party.settings.idp_initiated => None,
            Err(refusal) => return Err(refusal.into()),
        };
        let own = at.party.secrets().await.map_err(|failure| client.unavailable(failure))?;
        let ask = |trust| Question::Response {
            message: message.to_owned(),
            trust,
            keys: own.iter().map(|key| key.expose().to_owned()).collect(),
        };
        let response = match (self.ask(&at, ask).await?.0, &attempt) {
            (Answer::Response(response), _) => response,
            (Answer::Declined { status }, Some(attempt)) => {
                let pairs = [("error", "access_denied"), ("error_description", status.as_str())];
                return attempt.back(&pairs).map(Taken::Back);
            }
            (Answer::Declined { status }, None) => return Err(Error::Declined(status)),
            _ => return Err(at.garbled()),
        };
        let recipient = self.place(&at, "");
        let expected = Expected {
            issuer: &provider.issuer,
            audience: &provider.client_id,
            recipient: &recipient,
            request: attempt.as_ref().map(|attempt| attempt.request.as_str()),
            leeway: Duration::from_secs(provider.leeway_seconds),
            encrypted: at.party.settings.encrypted,
        };
        check(&response, &expected, now).map_err(Refusal::Saml)?;
        let assertion = response.assertion;
        let claims = claims(&assertion, at.party.settings.id_attribute.as_deref())?;
        let waiting = Waiting {
            source: provider.name.clone(),
            state: attempt.as_ref().map(|attempt| attempt.state.clone()).unwrap_or_default(),
            person: provider.mapping.person(&provider.name, &claims)?,
            proof: proof(&assertion, now),
            issued_at: Timestamp(assertion.issued_at),
            ends_at: assertion.session_ends_at.map_or(Timestamp(i64::MAX), Timestamp),
            came_of: logout::remembered(&provider.name, &assertion),
        };
        let code = Code::draw(self.entropy(), now);
        let kept = code.clone();
        let id = assertion.id;
        let issued = Timestamp(assertion.issued_at);
        let keeping = self.store().run::<_, Error, _>(move |tx| {
            let code = kept.clone();
            let id = id.clone();
            let waiting = waiting.clone();
            Box::pin(async move {
                use_once(tx, tenant, &waiting.source, &id, issued, now).await?;
                keep(tx, tenant, &code, &waiting, now).await
            })
        });
        keeping.await?;
        let code = code.to_string();
        match attempt {
            Some(attempt) => {
                attempt.back(&[("code", code.as_str()), ("iss", &provider.issuer)]).map(Taken::Back)
            }
            None => Ok(Taken::Code(code)),
        }
    }

    /// Has a message read that the provider is to have signed; with its newest keys, if none of those that are known has.
    async fn ask(
        &self,
        at: &At<'_>,
        question: impl Fn(Trust) -> Question + Send + Sync,
    ) -> Result<(Answer, Arc<Known<Metadata>>), Error> {
        let known = self.known(at).await?;
        let ask = async |known: &Metadata| {
            let algorithms = at.client.provider.saml_algorithms();
            let trust = Trust { certificates: known.certificates.clone(), algorithms };
            let answer = self.worker().ask(&question(trust)).await;
            answer.map_err(|error| at.client.unavailable(party::failure(&error)))
        };
        let (answer, known) = match ask(&known).await? {
            Answer::Refused(aesp_saml::Unreadable::Signature) => {
                let newer = self.newer(at, &known).await?;
                (ask(&newer).await?, newer)
            }
            answer => (answer, known),
        };
        match answer {
            Answer::Refused(unreadable) => Err(Refusal::Saml(Saml::Message(unreadable)).into()),
            answer => Ok((answer, known)),
        }
    }

    /// Returns what the provider says of itself and what holds, read again if that has ended.
    async fn known(&self, at: &At<'_>) -> Result<Arc<Known<Metadata>>, Error> {
        let known = at.party.known(at.client, self.worker()).await;
        let known = known.map_err(|failure| at.client.unavailable(failure))?;
        if self.has_ended(&known) { self.newer(at, &known).await } else { Ok(known) }
    }

    /// Reads again what the provider says of itself, and returns it if it holds.
    async fn newer(&self, at: &At<'_>, old: &Arc<Known<Metadata>>) -> Result<Arc<Known<Metadata>>, Error> {
        let newer = at.party.newer(at.client, self.worker(), Some(old)).await;
        let newer = newer.map_err(|failure| at.client.unavailable(failure))?;
        if self.has_ended(&newer) {
            return Err(at.client.unavailable(Failure::new(Cause::Garbled, "its metadata has expired")));
        }
        Ok(newer)
    }

    fn has_ended(&self, metadata: &Metadata) -> bool {
        metadata.valid_until.is_some_and(|until| Timestamp(until) <= self.now())
    }

    /// Returns where the provider sends browsers to.
    fn place(&self, at: &At<'_>, rest: &str) -> String {
        format!("{}/identity/{}/{}/saml{rest}", self.address(), at.tenant, at.client.provider.name)
    }
}

impl<'a> At<'a> {
    fn new(tenant: TenantId, client: &'a Client) -> Result<Self, Error> {
        let party = client.party.as_ref().ok_or(Error::NotOffered("SAML"))?;
        Ok(Self { tenant, client, party })
    }

    /// The worker answered another question.
    fn garbled(&self) -> Error {
        self.client.unavailable(Failure::new(Cause::Garbled, "the SAML worker is of another version"))
    }
}

fn proof(assertion: &Assertion, now: Timestamp) -> Proof {
    let at = assertion.authenticated_at.unwrap_or(0);
    let acr = assertion.context.clone().filter(|context| context.len() <= 256);
    Proof { at: Timestamp(at).min(now), acr, amr: Vec::new() }
}
