//! Creates the platform's first administrator, and another when the way in is lost.

use std::time::Duration;

use aesp_identity::{CertificateIdentity, PrincipalName};
use aesp_node_config::{Config, Engine};
use aesp_policy::Terms;
use aesp_proto::{Clock as _, Entropy, ErrorCode, SystemClock, TenantId, v1::PrincipalType};
use aesp_storage::Store;

use crate::{keys, store::create_store};

/// Prepares a new store and makes the platform's first administrator; returns the API key's text, which is shown once.
///
/// # Errors
/// When the store can't be created or has an administrator already.
pub(crate) async fn first_administrator(config: &Config) -> anyhow::Result<String> {
    let store = create_store(config, keys::create(&config.keys).await?).await?;
    match store.initialise().await {
        Err(aesp_storage::Error::WrongMasterKey) if config.store.engine() == Some(Engine::Postgres) => {
            let message = format!(
                "the schema {} of {} has a store already",
                config.store.postgres.schema, config.store.path
            );
            let remedy = "name another schema in store.postgres.schema, or add a node to that store's cluster: aesp node join";
            return Err(aesp_proto::Error::new(ErrorCode::StateConflict, message).remedy(remedy).into());
        }
        initialised => initialised?,
    }
    make_administrator(&store).await
}

/// Creates the platform's first administrator in an open store, and returns its API key.
pub async fn make_administrator(store: &Store) -> anyhow::Result<String> {
    let taken = || aesp_proto::Error::from(aesp_identity::Error::AlreadyInitialised).into();
    create_first(store, None).await?.ok_or_else(taken)
}

/// Creates the configured store and its first administrator, who logs in with a certificate of this identity. Returns false, and changes
/// nothing, if the store has had an administrator. Several processes may do this at once.
///
/// # Errors
/// When the master key is missing or not the store's, or the store can't be opened.
pub async fn ensure_administrator(config: &Config, identity: &str) -> anyhow::Result<bool> {
    let identity = identity.parse().map_err(aesp_proto::Error::from)?;
    let store = create_store(config, keys::open(&config.keys).await?).await?;
    store.initialise().await?;
    Ok(create_first(&store, Some(identity)).await?.is_some())
}

/// Returns the new administrator's API key, or nothing if the platform has a principal already.
async fn create_first(
    store: &Store,
    identity: Option<CertificateIdentity>,
) -> anyhow::Result<Option<String>> {
    let entropy = Entropy::from_system();
    let platform = TenantId::PLATFORM;
    let created = store.run(move |tx| {
        let entropy = entropy.clone();
        let identity = identity.clone();
        Box::pin(async move {
            let name = "admin".parse()?;
            let now = SystemClock.now();
            let (admin, key) = match aesp_identity::create_first_administrator(tx, &name, &entropy, now).await
            {
                Err(aesp_identity::Error::AlreadyInitialised) => return Ok(None),
                other => other?,
            };
            aesp_tenant::create_platform(tx, now).await?;
            aesp_identity::ensure_signing_key(tx, &entropy, now).await?;
            aesp_policy::assign_role(tx, platform, admin.id, "platform-admin", Terms::default()).await?;
            if let Some(identity) = &identity {
                aesp_identity::bind_certificate(tx, platform, admin.id, identity).await?;
            }
            Ok::<_, aesp_proto::Error>(Some(key))
        })
    });
    Ok(created.await?.map(|key| key.reveal().to_string()))
}

/// Creates a further platform administrator, and returns its API key. It is a new account, so nothing that locks an old one applies.
///
/// # Errors
/// If the name is taken or not valid, or the master key is not the store's.
pub async fn add_administrator(store: &Store, name: &str) -> Result<String, aesp_proto::Error> {
    let name: PrincipalName = name.parse()?;
    let entropy = Entropy::from_system();
    let platform = TenantId::PLATFORM;
    let created = store.run(move |tx| {
        let entropy = entropy.clone();
        let name = name.clone();
        Box::pin(async move {
            let now = SystemClock.now();
            let admin =
                aesp_identity::create_principal(tx, platform, PrincipalType::User, &name, &entropy, now)
                    .await?;
            let (_, key) =
                aesp_identity::rotate_api_key(tx, platform, admin.id, Duration::ZERO, &entropy, now).await?;
            aesp_policy::assign_role(tx, platform, admin.id, "platform-admin", Terms::default()).await?;
            Ok::<_, aesp_proto::Error>(key)
        })
    });
    Ok(created.await?.reveal().to_string())
}
