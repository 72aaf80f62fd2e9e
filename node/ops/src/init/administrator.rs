//! Creates the platform's first administrator.

use aesp_node_config::Config;
use aesp_policy::Terms;
use aesp_proto::{Clock as _, Entropy, SystemClock, TenantId};
use aesp_storage::Store;

use crate::{keys, open_store};

/// Prepares a new store and makes the platform's first administrator; returns the API key's text, which is shown once.
///
/// # Errors
/// When the store can't be created or has an administrator already.
pub(crate) async fn first_administrator(config: &Config) -> anyhow::Result<String> {
    let store = open_store(config, keys::create(&config.keys).await?).await?;
    store.initialise().await?;
    make_administrator(&store).await
}

/// Creates the platform's first administrator in an open store, and returns its API key.
pub async fn make_administrator(store: &Store) -> anyhow::Result<String> {
    let (clock, entropy) = (SystemClock, Entropy::from_system());
    let key = store
        .run(move |tx| {
            let entropy = entropy.clone();
            Box::pin(async move {
                let now = clock.now();
                let name = "admin".parse()?;
                let (admin, key) =
                    aesp_identity::create_first_administrator(tx, &name, &entropy, now).await?;
                aesp_tenant::create_platform(tx, now).await?;
                aesp_identity::ensure_signing_key(tx, &entropy, now).await?;
                aesp_policy::assign_role(
                    tx,
                    TenantId::PLATFORM,
                    admin.id,
                    "platform-admin",
                    Terms::default(),
                )
                .await?;
                Ok::<_, aesp_proto::Error>(key)
            })
        })
        .await?;
    Ok(key.reveal().to_string())
}
