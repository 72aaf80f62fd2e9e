//! `aesp admin`: the way back in when no administrator can log in.

use std::sync::Arc;

use aesp_node_ops::{init::administrator::add_administrator, keys, open_store};
use aesp_proto::{Clock, SystemClock, actions, v1::EventType};
use clap::Subcommand;
use serde_json::json;

use super::{config, context::Context, failure::Failure, store};

/// Recover access when the administrator's key is lost.
#[derive(Subcommand, Debug)]
pub enum Admin {
    /// Create a new platform administrator with the store and the master key. It is recorded, and raises an alert.
    Recover {
        /// The new account's name, which must be unused [default: admin-EPOCH_SECONDS].
        #[arg(long)]
        name: Option<String>,
    },
}

impl Admin {
    /// Runs the command.
    pub async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let Self::Recover { name } = self;
        let name = name.unwrap_or_else(|| format!("admin-{}", SystemClock.now().0 / 1_000));
        let config = config::load(ctx, Vec::new())?;
        let master_key = keys::open(&config.keys).await.map_err(anyhow::Error::from)?;
        let store = open_store(&config, Arc::clone(&master_key)).await?;
        store.initialise().await.map_err(anyhow::Error::from)?;
        let api_key = add_administrator(&store, &name).await?;
        // INVARIANT: nobody sees the key unless the event is recorded.
        let event =
            store::event(EventType::SecurityAlert, &actions::ADMIN_RECOVER, &format!("principal:{name}"));
        store::append(&store, event).await?;
        let mut answer = json!({ "name": name, "api_key": api_key });
        store::back_up(&config, master_key, &mut answer).await;
        ctx.console.value(&answer)?;
        ctx.console.note("The API key is not shown again: store it now. If the old key was lost, run aesp account revoke on its account.")
    }
}
