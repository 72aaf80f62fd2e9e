//! Changes a tenant's providers, in the caller's transaction.

use aesp_identity::SourceName;
use aesp_proto::TenantId;
use aesp_storage::{Blind, Kind, Transaction};

use crate::{Error, Provider};

const MAX_PROVIDERS: usize = 32;

/// Makes a provider one that the tenant trusts, or gives it these settings.
///
/// The issuer of a name is for ever: what people are called there means nothing to another.
///
/// Whoever may do this has the Host read a secret and connect to an address: grant it to operators of the platform.
///
/// # Errors
/// [`Error::Invalid`]; if another provider has the issuer and the client already, tokens could not be distinguished. [`Error::TooMany`]; the
/// store's.
pub async fn put_provider(tx: &Transaction, tenant: TenantId, provider: &Provider) -> Result<(), Error> {
    provider.check()?;
    let others = list_providers(tx, tenant).await?;
    let (known, others): (Vec<_>, Vec<_>) = others.iter().partition(|other| other.name == provider.name);
    if known.iter().any(|known| known.issuer != provider.issuer) {
        let text = format!(
            "the provider {} has another issuer: add this one under a name of its own",
            provider.name
        );
        return Err(Error::Invalid(text));
    }
    // Entra ID has one name for what signs tokens and what signs assertions.
    let same = |other: &&Provider| {
        other.issuer == provider.issuer && other.saml.is_some() == provider.saml.is_some()
    };
    if others.iter().any(same) {
        return Err(Error::Invalid("another provider of the tenant has this issuer".into()));
    }
    if others.len() >= MAX_PROVIDERS {
        return Err(Error::TooMany);
    }
    let key = key_of(tx, tenant, &provider.name).await?;
    Ok(tx.put(tenant, &key, provider).await?)
}

/// Removes a provider: nobody comes in by it any more.
///
/// # Errors
/// [`Error::Unknown`]; the store's.
pub async fn remove_provider(tx: &Transaction, tenant: TenantId, name: &SourceName) -> Result<(), Error> {
    tx.use_reserve();
    let key = key_of(tx, tenant, name).await?;
    tx.get::<Provider>(tenant, &key).await?.ok_or(Error::Unknown)?;
    Ok(tx.delete::<Provider>(tenant, &key).await?)
}

/// Returns the tenant's providers by name.
///
/// # Errors
/// The store's.
pub async fn list_providers(tx: &Transaction, tenant: TenantId) -> Result<Vec<Provider>, Error> {
    let mut providers = tx.scan_all::<Provider>(tenant, vec![]).await?;
    providers.sort_by(|a, b| a.name.cmp(&b.name));
    Ok(providers)
}

async fn key_of(tx: &Transaction, tenant: TenantId, name: &SourceName) -> Result<Blind, Error> {
    Ok(tx.blind(tenant, Kind::IDENTITY_PROVIDER, name.as_str()).await?)
}
