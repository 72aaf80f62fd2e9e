use std::{sync::Arc, time::Duration};

use aesp_identity::{ClientKey, OnTakenName, Person, Proof, ProviderLogin, SourceName, Statement};
use aesp_keys::Secrets;
use aesp_outbound::{Cause, Failure, url};
use aesp_proto::{Clock, Entropy, TenantId, Timestamp};
use aesp_storage::{Store, TenantKeys};
use dashmap::DashMap;
use serde::Deserialize;

use crate::{
    Error, Metrics, Provider, Refusal,
    attempt::Attempt,
    claims::Claims,
    client::{Client, Known},
    mapping::proof,
    store::list_providers,
    verify::{Purpose, check_binding, issuer_of, verify},
};

/// The shortest pause between two questions whether somebody has logged in on another device, if the provider names none.
const DEVICE_PAUSE: Duration = Duration::from_secs(5);

/// What the component works with.
pub struct Wiring {
    /// Has the tenants' providers.
    pub store: Store,
    /// Where the clients' secrets are.
    pub secrets: Secrets,
    /// Tells the time.
    pub clock: Arc<dyn Clock>,
    /// Draws the states of logins.
    pub entropy: Entropy,
    /// Counts.
    pub metrics: Metrics,
    /// Where browsers and providers reach this Host: `https://…`, without a slash at its end.
    pub address: String,
    /// Reads what SAML providers send.
    pub saml: aesp_saml::Worker,
}

/// The identity providers of all tenants, as this node speaks with them. Cheap to clone.
#[derive(Clone)]
pub struct Federation(Arc<Inner>);

struct Inner {
    wiring: Wiring,
    clients: DashMap<(TenantId, SourceName), Arc<Client>>,
}

/// Somebody for whom a provider vouches at this moment.
#[derive(Clone, Debug)]
pub struct Arrival {
    /// Who.
    pub person: Person,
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

/// A login that goes on at another device.
#[derive(Clone, Debug, Deserialize)]
pub struct DeviceLogin {
    /// What to ask for the outcome with.
    pub device_code: String,
    /// What the person types there.
    pub user_code: String,
    /// Where.
    pub verification_uri: String,
    /// The same address with the code in it.
    #[serde(default)]
    pub verification_uri_complete: Option<String>,
    /// For how many seconds.
    pub expires_in: u64,
    /// How many seconds to wait between two questions.
    #[serde(default)]
    pub interval: Option<u64>,
}

/// What a login on another device has come to.
#[derive(Clone, Debug)]
pub enum Polled {
    /// The person is there.
    Arrived(Box<Arrival>),
    /// Ask again after this.
    Later(Duration),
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

/// Who has logged out at a provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoggedOut {
    /// The provider.
    pub source: SourceName,
    /// What it calls the person.
    pub external_id: String,
    /// The message that says so, and when it was made. It counts once.
    pub(crate) message: (String, Timestamp),
}

impl Federation {
    /// Creates the component; no provider is asked yet.
    #[must_use]
    pub fn new(wiring: Wiring) -> Self {
        Self(Arc::new(Inner { wiring, clients: DashMap::new() }))
    }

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

    /// Begins a login in a browser that ends at `redirect_uri`, by the hand of whoever has the secret of `code_challenge`.
    ///
    /// # Errors
    /// [`Error::Unknown`], [`Error::Several`], [`Error::NotOffered`], [`Error::Away`]; the store's.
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
            return self.begin_saml(tenant, &client, &keys, (redirect_uri, code_challenge)).await;
        }
        let known = client.known().await?;
        let endpoint = known.metadata.authorization_endpoint.as_deref();
        let endpoint = endpoint.ok_or(Error::NotOffered("logins in a browser"))?;
        let provider = &client.provider;
        let Wiring { entropy, clock, .. } = &self.0.wiring;
        let attempt = Attempt::begin(&keys, provider, (redirect_uri, code_challenge), entropy, clock.now());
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
        let (provider, now) = (&client.provider, self.0.wiring.clock.now());
        let attempt = Attempt::resume(
            &keys,
            provider,
            (answered.redirect_uri, answered.code_verifier),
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

    /// Begins a login for a program without a browser.
    ///
    /// # Errors
    /// As [`Federation::begin`].
    ///
    /// Source: RFC 8628 §3.1.
    pub async fn begin_device(
        &self,
        tenant: TenantId,
        named: Option<&SourceName>,
    ) -> Result<(SourceName, DeviceLogin), Error> {
        let (client, _) = self.choose(tenant, named).await?;
        let known = client.known().await?;
        let endpoint = known.metadata.device_authorization_endpoint.as_deref();
        let endpoint = endpoint.ok_or(Error::NotOffered("logins on another device"))?;
        let answer = client.form(&known, endpoint, &[("scope", &scope(&client.provider))]).await?;
        let begun: DeviceLogin = client.read_answer(answer)?;
        if url(&begun.verification_uri).is_none() {
            let failure = Failure::new(Cause::Garbled, "it sends people to an address that may not be used");
            return Err(Error::Away { provider: client.provider.name.to_string(), failure });
        }
        Ok((client.provider.name.clone(), begun))
    }

    /// Asks whether somebody has logged in on another device.
    ///
    /// # Errors
    /// As [`Federation::finish`].
    ///
    /// Source: RFC 8628 §3.4.
    pub async fn poll_device(
        &self,
        tenant: TenantId,
        named: &SourceName,
        device_code: &str,
    ) -> Result<Polled, Error> {
        let (client, _) = self.choose(tenant, Some(named)).await?;
        let known = client.known().await?;
        let fields =
            [("grant_type", "urn:ietf:params:oauth:grant-type:device_code"), ("device_code", device_code)];
        match self.exchanged(&client, &known, &fields, None).await {
            Err(Error::Declined(word)) if word == "authorization_pending" => Ok(Polled::Later(DEVICE_PAUSE)),
            Err(Error::Declined(word)) if word == "slow_down" => Ok(Polled::Later(DEVICE_PAUSE * 2)),
            outcome => self.counted(outcome).map(|arrival| Polled::Arrived(Box::new(arrival))),
        }
    }

    /// Finds out who has logged out at a provider, by its own word.
    ///
    /// # Errors
    /// As [`Federation::token`].
    ///
    /// Source: OpenID Connect Back-Channel Logout §2.6.
    pub async fn logout(
        &self,
        tenant: TenantId,
        named: &SourceName,
        token: &str,
    ) -> Result<LoggedOut, Error> {
        let (client, _) = self.choose(tenant, Some(named)).await?;
        let claims = self.verified(&client, token, Purpose::Logout).await?;
        let external_id = claims.text("sub").ok_or(Refusal::Nobody)?.to_owned();
        let id = claims.text("jti").ok_or(Refusal::Malformed)?.to_owned();
        let issued = time(&claims, "iat")?.ok_or(Refusal::Malformed)?;
        Ok(LoggedOut { source: named.clone(), external_id, message: (id, issued) })
    }

    /// Asks a provider for what it says of itself, whatever is known of it already.
    ///
    /// # Errors
    /// [`Error::Unknown`]; [`Error::Away`] with what was seen; the store's.
    pub async fn test(&self, tenant: TenantId, named: &SourceName) -> Result<Tested, Error> {
        let (client, _) = self.choose(tenant, Some(named)).await?;
        let fresh = Client::new(client.provider.clone(), &self.0.wiring.secrets)?;
        if fresh.party.is_some() {
            return self.test_saml(tenant, &fresh).await;
        }
        let known = fresh.newer(None).await?;
        // With a secret that the provider does not know every login would fail at its end.
        let checked = fresh.tokens(&known, &[("grant_type", "authorization_code"), ("code", "none")]).await;
        match checked {
            Ok(_) | Err(Error::Declined(_) | Error::NotOffered(_)) => {}
            Err(error) => return Err(error),
        }
        let metadata = &known.metadata;
        Ok(Tested {
            keys: known.keys.count(),
            browser: metadata.authorization_endpoint.is_some(),
            device: metadata.device_authorization_endpoint.is_some(),
            introspection: metadata.introspection_endpoint.is_some(),
        })
    }

    /// Reads the tenant's providers, and the keys that logins are tied together with.
    async fn providers(&self, tenant: TenantId) -> Result<(Vec<Provider>, Arc<TenantKeys>), Error> {
        let read = self.0.wiring.store.run(move |tx| {
            Box::pin(async move {
                Ok::<_, Error>((list_providers(tx, tenant).await?, tx.tenant_keys(tenant).await?))
            })
        });
        match read.await {
            // Nobody learns which tenants there are.
            Err(Error::Storage(aesp_storage::Error::KeyDestroyed { .. })) => Err(Error::Unknown),
            read => read,
        }
    }

    pub(crate) fn address(&self) -> &str {
        &self.0.wiring.address
    }

    pub(crate) fn store(&self) -> &Store {
        &self.0.wiring.store
    }

    pub(crate) fn entropy(&self) -> &Entropy {
        &self.0.wiring.entropy
    }

    pub(crate) fn worker(&self) -> &aesp_saml::Worker {
        &self.0.wiring.saml
    }

    pub(crate) fn now(&self) -> Timestamp {
        self.0.wiring.clock.now()
    }

    pub(crate) async fn choose(
        &self,
        tenant: TenantId,
        named: Option<&SourceName>,
    ) -> Result<(Arc<Client>, Arc<TenantKeys>), Error> {
        let (mut providers, keys) = self.providers(tenant).await?;
        providers.retain(|provider| named.is_none_or(|name| provider.name == *name));
        match (providers.pop(), providers.is_empty()) {
            (Some(provider), true) => Ok((self.client(tenant, provider)?, keys)),
            (Some(_), false) => Err(Error::Several),
            (None, _) => Err(Error::Unknown),
        }
    }

    /// Returns the client of a provider with these very settings.
    fn client(&self, tenant: TenantId, provider: Provider) -> Result<Arc<Client>, Error> {
        let place = (tenant, provider.name.clone());
        if let Some(client) = self.0.clients.get(&place).filter(|client| client.provider == provider) {
            return Ok(Arc::clone(&client));
        }
        let client = Arc::new(Client::new(provider, &self.0.wiring.secrets)?);
        self.0.clients.insert(place, Arc::clone(&client));
        Ok(client)
    }

    /// Verifies a token; with the provider's newest keys, if its own is not among those that are known.
    async fn verified(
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

    /// Exchanges what somebody brought from a provider for its id token, and reads that.
    async fn exchanged(
        &self,
        client: &Arc<Client>,
        known: &Known,
        fields: &[(&str, &str)],
        nonce: Option<&str>,
    ) -> Result<Arrival, Error> {
        let given = client.tokens(known, fields).await?;
        let id_token = given.id_token.ok_or(Refusal::Malformed)?;
        let mut claims = self.verified(client, &id_token, Purpose::Answer { nonce }).await?;
        if let Some(access) = given.access_token.filter(|_| client.provider.userinfo) {
            let more = client.userinfo(known, &access).await?;
            if more.text("sub") != claims.text("sub") {
                return Err(Refusal::Nobody.into());
            }
            claims.add(more);
        }
        self.arrival(&client.provider, &claims)
    }

    fn arrival(&self, provider: &Provider, claims: &Claims) -> Result<Arrival, Error> {
        Ok(Arrival {
            person: provider.mapping.person(&provider.name, claims)?,
            proof: proof(claims, self.0.wiring.clock.now())?,
            on_taken_name: provider.on_taken_name,
            session: Duration::from_secs(provider.session_seconds),
            came_of: None,
            statement: Some(Statement { at: time(claims, "iat")?.unwrap_or(self.now()), reusable: false }),
            key: None,
        })
    }

    pub(crate) fn counted<T>(&self, outcome: Result<T, Error>) -> Result<T, Error> {
        self.0.wiring.metrics.login(outcome.as_ref().err());
        if let Err(Error::Refused(refusal)) = &outcome {
            tracing::info!(reason = refusal.name(), "a login by an identity provider was refused");
        }
        outcome
    }
}

/// What a provider was found to offer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tested {
    /// How many keys it signs with.
    pub keys: usize,
    /// Whether people can log in with a browser.
    pub browser: bool,
    /// Whether they can log in on another device.
    pub device: bool,
    /// Whether it says what opaque tokens are worth.
    pub introspection: bool,
}

fn time(claims: &Claims, name: &str) -> Result<Option<Timestamp>, Refusal> {
    Ok(claims.seconds(name)?.map(|seconds| Timestamp(seconds.saturating_mul(1_000))))
}

fn scope(provider: &Provider) -> String {
    let mut scopes = vec!["openid"];
    scopes.extend(provider.scopes.iter().map(String::as_str).filter(|scope| *scope != "openid"));
    scopes.join(" ")
}
