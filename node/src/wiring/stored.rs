//! Loads the keys that sign tokens.

use std::{sync::Arc, time::Duration};

use aesp_identity::{TokenOptions, Tokens};
use aesp_node_config::Config;
use aesp_proto::{Clock, Entropy};
use aesp_storage::Store;

pub(super) async fn load_tokens(
    store: &Store,
    config: &Config,
    clock: &dyn Clock,
    entropy: &Entropy,
) -> Result<Arc<Tokens>, aesp_identity::Error> {
    let now = clock.now();
    let entropy = entropy.clone();
    store
        .run(move |tx| {
            let entropy = entropy.clone();
            Box::pin(async move { aesp_identity::ensure_signing_key(tx, &entropy, now).await })
        })
        .await?;
    let options = TokenOptions {
        issuer: config.issuer(),
        former_issuer: config.former_issuer(),
        audience: config.tokens.audience.clone(),
        lifetime: Duration::from_secs(config.tokens.access_ttl_seconds.into()),
        refresh_lifetime: Duration::from_secs(config.tokens.refresh_ttl_seconds.into()),
        ..TokenOptions::default()
    };
    let tokens = store.run(move |tx| {
        let options = options.clone();
        Box::pin(async move { Tokens::load(tx, options).await })
    });
    Ok(Arc::new(tokens.await?))
}
