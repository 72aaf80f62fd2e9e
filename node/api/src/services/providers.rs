use aesp_federation::{Error as FederationError, Federation, Provider};
use aesp_identity::{Change, Principal, Provisioned, SourceName, provision};
use aesp_proto::{
    Error, PrincipalId, TenantId,
    v1::{
        IdentityProvider, ListIdentityProvidersRequest, ListIdentityProvidersResponse,
        PutIdentityProviderRequest, RemoveIdentityProviderRequest, RemoveIdentityProviderResponse,
        TestIdentityProviderRequest, TestIdentityProviderResponse, TokenStep,
        identity_provider_service_server,
    },
};
use tonic::{Request, Response, Status};

use super::{Base, enter};

/// How many people are logged out in one transaction.
const A_STEP: usize = 200;

/// The identity providers that tenants trust.
pub struct Providers {
    pub(super) base: Base,
    pub(super) federation: Federation,
}

/// How a login ends that is only tried.
#[derive(Debug)]
enum Tried {
    Done(Box<Provisioned>),
    Refused(aesp_identity::Error),
}

impl<E: Into<aesp_identity::Error>> From<E> for Tried {
    fn from(error: E) -> Self {
        Self::Refused(error.into())
    }
}

impl Providers {
    /// Returns who comes from a source.
    async fn people(&self, tenant: TenantId, source: &SourceName) -> Result<Vec<PrincipalId>, Error> {
        let view = self.base.views.get(tenant).await?;
        let people = view.identity.principals();
        let people = people.filter(|one| one.persons.iter().any(|person| person.source == *source));
        Ok(people.map(|one| one.id).collect())
    }

    /// Explains a token, up to what the Host knows of its user.
    async fn explain(
        &self,
        tenant: TenantId,
        name: &SourceName,
        token: &str,
    ) -> Result<Vec<TokenStep>, Error> {
        let (mut steps, arrival) = self.federation.explain(tenant, name, token).await?;
        let Some(arrival) = arrival else { return Ok(steps) };
        if !steps.iter().all(|step| step.passed) {
            return Ok(steps);
        }
        let now = self.base.clock.now();
        let entropy = self.base.entropy.clone();
        // The login's own steps, in a transaction that always fails, so that nothing of them is kept.
        let tried = self.base.store.run::<!, Tried, _>(move |tx| {
            let arrival = arrival.clone();
            let entropy = entropy.clone();
            Box::pin(async move {
                let (person, _) = arrival.weigh(tx, tenant, now).await?;
                Err(Tried::Done(Box::new(
                    provision(tx, tenant, &person, arrival.on_taken_name, &entropy, now).await?,
                )))
            })
        });
        let Err(tried) = tried.await;
        let (passed, detail) = match tried {
            Tried::Done(known) if known.change() == Change::Created => (
                known.principal().is_active(),
                format!("{} is created at the first login", known.principal().name),
            ),
            Tried::Done(known) => {
                let Principal { name, status, .. } = known.principal();
                let status = status.as_str_name().trim_start_matches("PRINCIPAL_").to_lowercase();
                (known.principal().is_active(), format!("{name} is known here, and {status}"))
            }
            Tried::Refused(aesp_identity::Error::Storage(error)) => return Err(error.into()),
            Tried::Refused(error) => (false, error.to_string()),
        };
        steps.push(TokenStep { step: "account".into(), passed, detail });
        Ok(steps)
    }
}

impl identity_provider_service_server::IdentityProviderService for Providers {
    async fn put_identity_provider(
        &self,
        request: Request<PutIdentityProviderRequest>,
    ) -> Result<Response<IdentityProvider>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let provider = Provider::try_from(entry.message.provider.unwrap_or_default());
        let provider = self.base.checked(&granted, "provider", provider).await?;
        let answer = (&provider).into();
        self.base
            .change(&granted, format!("provider:{}", provider.name), move |tx| {
                let provider = provider.clone();
                Box::pin(async move { Ok(aesp_federation::put_provider(tx, tenant, &provider).await?) })
            })
            .await?;
        Ok(Response::new(answer))
    }

    async fn remove_identity_provider(
        &self,
        request: Request<RemoveIdentityProviderRequest>,
    ) -> Result<Response<RemoveIdentityProviderResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let resource = format!("provider:{}", entry.message.name);
        let name = entry.message.name.parse::<SourceName>();
        let name = self.base.checked(&granted, &resource, name).await?;
        let removed = name.clone();
        self.base
            .change(&granted, resource.clone(), move |tx| {
                let name = removed.clone();
                Box::pin(async move { Ok(aesp_federation::remove_provider(tx, tenant, &name).await?) })
            })
            .await?;
        // After the removal: nobody has come in since.
        let people = self.people(tenant, &name).await?;
        for some in people.chunks(A_STEP) {
            let some = some.to_vec();
            let ended = self.base.commit(&granted, resource.clone(), move |tx| {
                let some = some.clone();
                Box::pin(async move {
                    for principal in some {
                        aesp_identity::revoke_all(tx, tenant, principal).await?;
                    }
                    Ok(())
                })
            });
            ended.await?;
        }
        self.base.shut_out(&granted, &name, "its identity provider was removed").await?;
        let principals = u32::try_from(people.len()).unwrap_or(u32::MAX);
        Ok(Response::new(RemoveIdentityProviderResponse { principals }))
    }

    async fn list_identity_providers(
        &self,
        request: Request<ListIdentityProvidersRequest>,
    ) -> Result<Response<ListIdentityProvidersResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let listed = self.base.read(&granted, "providers".into(), move |tx| {
            Box::pin(async move { Ok(aesp_federation::list_providers(tx, tenant).await?) })
        });
        let providers = listed.await?.iter().map(Into::into).collect();
        Ok(Response::new(ListIdentityProvidersResponse { providers }))
    }

    async fn test_identity_provider(
        &self,
        request: Request<TestIdentityProviderRequest>,
    ) -> Result<Response<TestIdentityProviderResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let resource = format!("provider:{}", entry.message.name);
        let name = entry.message.name.parse::<SourceName>();
        let name = self.base.checked(&granted, &resource, name).await?;
        self.base.read(&granted, resource, |_| Box::pin(async { Ok(()) })).await?;
        let mut answer = match self.federation.test(granted.tenant(), &name).await {
            Ok(found) => TestIdentityProviderResponse {
                keys: u32::try_from(found.keys).unwrap_or(u32::MAX),
                browser: found.browser,
                device: found.device,
                introspection: found.introspection,
                problem: String::new(),
                steps: Vec::new(),
            },
            // A caller who may run the test gets the details of the failure.
            Err(FederationError::Unavailable { failure, .. }) => {
                TestIdentityProviderResponse { problem: failure.to_string(), ..Default::default() }
            }
            Err(error) => return Err(Error::from(error).into()),
        };
        // Also if the provider doesn't know this Host as a client: one that only issues tokens needn't.
        let token = entry.message.token.trim();
        if !token.is_empty() {
            answer.steps = self.explain(granted.tenant(), &name, token).await?;
        }
        self.base.access.still(&granted).await?;
        Ok(Response::new(answer))
    }
}
