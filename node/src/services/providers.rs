use aesp_federation::{Error as FederationError, Provider};
use aesp_identity::SourceName;
use aesp_proto::{
    Error, PrincipalId, TenantId,
    v1::{
        IdentityProvider, ListIdentityProvidersRequest, ListIdentityProvidersResponse,
        PutIdentityProviderRequest, RemoveIdentityProviderRequest, RemoveIdentityProviderResponse,
        TestIdentityProviderRequest, TestIdentityProviderResponse, identity_provider_service_server,
    },
};
use tonic::{Request, Response, Status};

use super::{Context, enter};

/// How many people are logged out in one transaction.
const A_STEP: usize = 200;

/// The identity providers that tenants trust.
pub(crate) struct Providers(pub(crate) Context);

impl Providers {
    /// Returns who comes from a source.
    async fn people(&self, tenant: TenantId, source: &SourceName) -> Result<Vec<PrincipalId>, Error> {
        let view = self.0.views.get(tenant).await?;
        let people = view.identity.principals();
        let people = people.filter(|one| one.persons.iter().any(|person| person.source == *source));
        Ok(people.map(|one| one.id).collect())
    }
}

impl identity_provider_service_server::IdentityProviderService for Providers {
    async fn put_identity_provider(
        &self,
        request: Request<PutIdentityProviderRequest>,
    ) -> Result<Response<IdentityProvider>, Status> {
        let entry = enter(request)?;
        let granted = self.0.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let provider = Provider::try_from(entry.message.provider.unwrap_or_default());
        let provider = self.0.checked(&granted, "provider", provider).await?;
        let answer = (&provider).into();
        self.0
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
        let granted = self.0.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let resource = format!("provider:{}", entry.message.name);
        let name = entry.message.name.parse::<SourceName>();
        let name = self.0.checked(&granted, &resource, name).await?;
        let removed = name.clone();
        self.0
            .change(&granted, resource.clone(), move |tx| {
                let name = removed.clone();
                Box::pin(async move { Ok(aesp_federation::remove_provider(tx, tenant, &name).await?) })
            })
            .await?;
        // After the removal: nobody has come in since.
        let people = self.people(tenant, &name).await?;
        for some in people.chunks(A_STEP) {
            let some = some.to_vec();
            let ended = self.0.commit(&granted, resource.clone(), move |tx| {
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
        self.0.shut_out(&granted, &name, "its identity provider was removed").await?;
        let principals = u32::try_from(people.len()).unwrap_or(u32::MAX);
        Ok(Response::new(RemoveIdentityProviderResponse { principals }))
    }

    async fn list_identity_providers(
        &self,
        request: Request<ListIdentityProvidersRequest>,
    ) -> Result<Response<ListIdentityProvidersResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.0.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let listed = self.0.read(&granted, "providers".into(), move |tx| {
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
        let granted = self.0.grant(&entry, &entry.message.tenant_id).await?;
        let resource = format!("provider:{}", entry.message.name);
        let name = entry.message.name.parse::<SourceName>();
        let name = self.0.checked(&granted, &resource, name).await?;
        self.0.read(&granted, resource, |_| Box::pin(async { Ok(()) })).await?;
        let answer = match self.0.federation.test(granted.tenant(), &name).await {
            Ok(found) => TestIdentityProviderResponse {
                keys: u32::try_from(found.keys).unwrap_or(u32::MAX),
                browser: found.browser,
                device: found.device,
                introspection: found.introspection,
                problem: String::new(),
            },
            // Whoever may test is told what was seen.
            Err(FederationError::Away { failure, .. }) => {
                TestIdentityProviderResponse { problem: failure.to_string(), ..Default::default() }
            }
            Err(error) => return Err(Error::from(error).into()),
        };
        self.0.access.still(&granted).await?;
        Ok(Response::new(answer))
    }
}
