//! The subcommands of `aesp server`.

use std::path::Path;

use aesp_node_command::{context::Context, failure::Failure, page::Page};
use aesp_proto::v1;
use clap::Subcommand;

use crate::{Entries, Scope, add::Add, bridge::Bridge, role_for, set, show, upgrade::Upgrade};

/// Add, watch, upgrade and remove MCP servers.
#[derive(Debug, clap::Args)]
#[group(skip)]
#[command(subcommand_required = true, arg_required_else_help = true)]
pub struct Command {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Add a server by its URL, its command, a client's file or an OpenAPI document, and wait for its tools.
    #[command(visible_alias = "create")]
    Add(Box<Add>),
    /// List the servers, with their states and why they fail.
    List(Page),
    /// Show a server's definition, and its state at each bridge.
    Show {
        /// The server's name.
        name: String,
    },
    /// Change a server. Omitted options stay unchanged, but a changed URL or command drops the secrets.
    #[command(visible_alias = "update")]
    Set(Box<set::Set>),
    /// Show how a server's tools have changed, and activate new versions of them.
    Upgrade(Upgrade),
    /// End a server's processes and sessions, and start it again.
    Restart {
        /// The server's name.
        name: String,
    },
    /// Print the last lines of a server's standard error.
    Logs {
        /// The server's name.
        name: String,
    },
    /// Retire all of a server's tools, and delete its definition and secrets.
    #[command(visible_alias = "delete")]
    Remove {
        /// The server's name.
        name: String,
    },
    /// Register a bridge for the tenant's servers, and print the command that enrols and starts it.
    Bridge(Bridge),
}

impl Command {
    /// Runs the command. `read_file` reads a client's file, and `yes` skips the questions.
    pub async fn run(
        self,
        ctx: &Context,
        yes: bool,
        read_file: impl AsyncFnOnce(&Path) -> Result<Entries, Failure>,
    ) -> Result<(), Failure> {
        match self.verb {
            Verb::Add(add) => Box::pin(add.run(ctx, read_file)).await,
            Verb::Bridge(bridge) => Box::pin(bridge.run(ctx)).await,
            Verb::List(page) => show::list(&Scope::open(ctx).await?, page).await,
            Verb::Show { name } => show::show(&Scope::open(ctx).await?, &name).await,
            Verb::Logs { name } => show::logs(&Scope::open(ctx).await?, name).await,
            Verb::Set(set) => Box::pin(set.run(&Scope::open(ctx).await?)).await,
            Verb::Restart { name } => Box::pin(set::restart(&Scope::open(ctx).await?, name)).await,
            Verb::Upgrade(upgrade) => Box::pin(upgrade.run(&Scope::open(ctx).await?, yes)).await,
            Verb::Remove { name } => Box::pin(remove(&Scope::open(ctx).await?, name)).await,
        }
    }
}

/// Returns whether a server has connections that can't be revoked, as far as the caller may list them.
async fn has_irrevocable(scope: &Scope<'_>, name: &str) -> bool {
    let request = v1::ListConnectionsRequest {
        tenant_id: scope.tenant.clone(),
        server: name.into(),
        all: true,
        ..Default::default()
    };
    let listed = scope.client.connections().list_connections(request).await;
    listed.is_ok_and(|listed| listed.get_ref().connections.iter().any(|connection| connection.irrevocable))
}

async fn remove(scope: &Scope<'_>, name: String) -> Result<(), Failure> {
    let role = role_for(&name).name;
    // The removal doesn't take the permission to read.
    let server = scope.server(&name).await.unwrap_or_default();
    let grants_stay = crate::oauth_of(&server).is_some() && Box::pin(has_irrevocable(scope, &name)).await;
    let request = v1::DeleteServerRequest { tenant_id: scope.tenant.clone(), name: name.clone() };
    let answer = scope.client.servers().delete_server(request).await?;
    scope.ctx.show("DeleteServerResponse", answer)?;
    if grants_stay {
        scope.ctx.warnings.show(&format!(
            "the provider of {name} has no revocation endpoint, so its grants stay valid; revoke them there"
        ));
    }
    for status in server.statuses.iter().filter(|status| status.revision == 0) {
        let bridge = &status.runtime_id;
        scope.ctx.warnings.show(&format!(
            "the bridge {bridge} runs {name} until you take its entry out of that bridge's file"
        ));
    }
    let delete = scope.command(&format!("aesp role delete {role}"));
    scope
        .ctx
        .console
        .note(&format!("\nRoles stay, and would grant a later server of this name. If unused:  {delete}"))
}
