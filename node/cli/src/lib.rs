//! The `aesp` command line, with one module per command.

mod access;
mod account;
mod activate;
mod alert;
mod approval;
mod audit;
mod audit_sink;
mod call;
mod compliance;
mod confirm;
mod connect;
mod cost;
mod credential;
mod dev;
mod directory;
mod emergency;
mod enrol;
mod expose;
mod help;
mod identity;
mod import;
mod incident;
mod login;
mod logout;
mod manual;
mod mcp;
mod next_patch;
mod platform_log;
mod policy;
mod privacy;
mod proof;
mod receipt;
mod role;
mod runtime;
mod server_entries;
mod session;
mod setup;
mod signed;
mod tag;
mod tenant;
mod tenant_config;
mod threat;
mod tool;
mod tool_page;
mod toolset;
mod update;
mod verbs;
mod verify;
mod version;
mod whoami;
mod witness;

use std::{path::PathBuf, process::ExitCode};

pub use aesp_node_command::server::{Addresses, Bound, Server};
use aesp_node_command::{
    cell, console, context, document, failure, file, named, names, page, profile, progress, remembered,
    render, when,
};
pub use aesp_node_server_file::{remote_servers, reread_remote_servers};
use clap::{CommandFactory, FromArgMatches, Parser, Subcommand, error::ErrorKind};

use self::{
    context::{Context, Global},
    failure::Failure,
};

const USAGE: u8 = 64;

/// The AESP Host: a control plane that authorises and records the tool calls of AI agents.
#[derive(Parser, Debug)]
#[command(name = "aesp", version, arg_required_else_help = true)]
struct Cli {
    #[command(flatten)]
    global: Global,
    /// Don't ask before a change that can't be undone.
    #[arg(long, short, global = true, help_heading = "Global options")]
    yes: bool,
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand, Debug)]
enum Command {
    /// Run a node until it is stopped, or join a cluster.
    Node(aesp_node_platform_cli::Node),
    /// Create a data directory with a store, keys, development certificates, the first administrator and a configuration.
    Init(aesp_node_platform_cli::Init),
    /// Run a temporary Host for development until Ctrl-C, with a tenant in DEVELOPMENT mode.
    Dev(dev::Dev),
    /// Put the MCP servers listed in a file behind the Host, and print the configuration for an MCP client.
    Setup(setup::Setup),
    /// Add, watch, upgrade and remove MCP servers.
    Server(aesp_node_servers::Command),
    /// Print the configuration for an MCP client, such as Claude Code, Cursor or VS Code.
    Connect(connect::Connect),
    /// Manage tenants: isolated customers or teams that share the Host.
    #[command(subcommand)]
    Tenant(tenant::Tenant),
    /// Manage tool contracts.
    #[command(subcommand)]
    Tool(tool::Tool),
    /// Manage toolsets: selections of tools, each with an MCP address of its own.
    #[command(subcommand)]
    Toolset(toolset::Toolset),
    /// Create draft contracts from ADM manifests or MCP servers; the same as `tool import`.
    #[command(subcommand)]
    Import(import::Import),
    /// Manage roles, which grant permissions to accounts.
    #[command(subcommand)]
    Role(role::Role),
    /// Request and review access to tools and roles, and manage their owners.
    #[command(subcommand)]
    Access(access::Access),
    /// Manage approval requests and workflows.
    #[command(subcommand)]
    Approval(approval::Approval),
    /// Manage emergency overrides (break-glass access).
    #[command(subcommand)]
    Override(emergency::Override),
    /// Manage Cedar policies, which apply in addition to roles.
    #[command(subcommand)]
    Policy(policy::Policy),
    /// Write a tenant's contracts, roles, assignments, policies, workflows, alert rules and quotas to files.
    Export(aesp_node_as_code::Export),
    /// Make a tenant match the files in a folder.
    Apply(aesp_node_as_code::Apply),
    /// Manage service accounts.
    #[command(subcommand)]
    Account(account::Account),
    /// Manage the identity providers through which users and programs log in to a tenant.
    #[command(subcommand)]
    Identity(identity::Identity),
    /// Manage your credentials for the services behind tools.
    #[command(subcommand)]
    Credential(credential::Credential),
    /// Connect your own account at an MCP server, and list or delete connections.
    Connection(aesp_node_servers::ConnectionCommand),
    /// Manage LDAP and Active Directory connections, which supply users and groups.
    #[command(subcommand)]
    Directory(directory::Directory),
    /// Manage agent sessions.
    #[command(subcommand)]
    Session(session::Session),
    /// Call a tool, or inspect, cancel or resolve a call.
    Call(call::Call),
    /// Search, export, verify and manage the audit log.
    #[command(subcommand)]
    Audit(audit::Audit),
    /// Manage alerts and the audit-log rules that raise them.
    #[command(subcommand)]
    Alert(alert::Alert),
    /// Find and mask personal data, manage consent, and answer data subjects.
    #[command(subcommand)]
    Privacy(privacy::Privacy),
    /// Price calls, set budgets, and report and bill what they cost.
    #[command(subcommand)]
    Cost(cost::Cost),
    /// Show risk scores, and contain threats.
    #[command(subcommand)]
    Threat(threat::Threat),
    /// Investigate the incidents that threat alerts open.
    #[command(subcommand)]
    Incident(incident::Incident),
    /// Check controls, apply profiles, and report to auditors.
    #[command(subcommand)]
    Compliance(compliance::Compliance),
    /// Manage Runtimes, the processes that run tools.
    #[command(subcommand)]
    Runtime(runtime::Runtime),
    /// Relay a stdio MCP client to the Host.
    #[command(subcommand)]
    Mcp(mcp::Mcp),
    /// Manage the nodes of the cluster.
    #[command(subcommand)]
    Cluster(aesp_node_platform_cli::Cluster),
    /// Manage backups of the store.
    #[command(subcommand)]
    Backup(aesp_node_platform_cli::Backup),
    /// Restore a backup into an empty directory, offline.
    Restore(aesp_node_platform_cli::Restore),
    /// Restore the latest backup into a scratch directory and verify it.
    Drill(aesp_node_platform_cli::Drill),
    /// Export or import the store, offline.
    #[command(subcommand)]
    Store(aesp_node_platform_cli::Store),
    /// Recover access when the administrator's key is lost.
    #[command(subcommand)]
    Admin(aesp_node_platform_cli::Admin),
    /// Manage encryption keys.
    #[command(subcommand)]
    Key(aesp_node_platform_cli::Key),
    /// Check or print a node's configuration.
    #[command(subcommand)]
    Config(aesp_node_platform_cli::Config),
    /// Check a node's set-up, from its files to its peers and backups, and say what to do. Changes nothing.
    Doctor,
    /// Manage certificates from your organisation's PKI or the development CA.
    #[command(subcommand)]
    Pki(aesp_node_platform_cli::Pki),
    /// Run an independent witness for other parties' logs.
    #[command(subcommand)]
    Witness(witness::Witness),
    /// Log in through an identity provider or save an API key, and save the connection settings.
    Login(login::Login),
    /// Log out and delete the saved credentials.
    Logout,
    /// Show your identity at the Host, and where your permissions come from.
    Whoami,
    /// Print the version of this build.
    Version,
    /// Print a completion script for a shell.
    Completions {
        /// The shell that the script is for.
        shell: clap_complete::Shell,
    },
    /// Print the man page, or write the pages of all commands.
    Man {
        /// The folder for the pages, such as /usr/local/share/man/man1.
        #[arg(long, short)]
        dir: Option<PathBuf>,
    },
}

/// Returns the definition of all commands.
fn command() -> clap::Command {
    let command = verbs::accept_get(any_case(Cli::command()));
    help::group_commands(help::hide_placeholder_defaults(command))
}

/// Accepts every enumerated value in any letter case, since tables print them in capitals.
fn any_case(command: clap::Command) -> clap::Command {
    let enumerated =
        |arg: &clap::Arg| arg.get_action().takes_values() && !arg.get_possible_values().is_empty();
    command
        .mut_args(|arg| if enumerated(&arg) { arg.ignore_case(true) } else { arg })
        .mut_subcommands(any_case)
}

/// Runs the command that the process was started with, as this build does.
pub fn main(server: Box<dyn Server>) -> ExitCode {
    let words: Vec<_> = std::env::args_os().collect();
    let matches = command().version(server.version()).try_get_matches_from(&words);
    let matches = matches.map_err(|error| verbs::explain(error, &words));
    let (cli, matches) = match matches.and_then(|matches| Ok((Cli::from_arg_matches(&matches)?, matches))) {
        Ok(parsed) => parsed,
        Err(error) => {
            // If printing fails, there is nowhere left to report that.
            drop(error.print());
            let asked = matches!(error.kind(), ErrorKind::DisplayHelp | ErrorKind::DisplayVersion);
            return if asked { ExitCode::SUCCESS } else { ExitCode::from(USAGE) };
        }
    };
    // Fails only when one is installed, which is then this one.
    drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
    let format = cli.global.output;
    let confirmed = if cli.yes { Ok(()) } else { confirm::ask(&matches) };
    let outcome = confirmed
        .and_then(|()| Ok(tokio::runtime::Builder::new_multi_thread().enable_all().build()?))
        .and_then(|runtime| runtime.block_on(Box::pin(run(cli, server))));
    aesp_storage::FdbEngine::end();
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(failure) => {
            failure.report(format);
            ExitCode::from(failure.exit_code())
        }
    }
}

async fn run(mut cli: Cli, server: Box<dyn Server>) -> Result<(), Failure> {
    if let Command::Identity(command) = &mut cli.command {
        command.claim_token(&mut cli.global);
    }
    let ctx = match cli.command {
        Command::Doctor => Context::for_local_host(cli.global, server)?,
        _ => Context::new(cli.global, server)?,
    };
    // The platform's accounts see the Runtimes of all tenants.
    let spans_tenants = matches!(cli.command, Command::Runtime(_));
    let outcome = match cli.command {
        Command::Node(command) => command.run(&ctx).await,
        Command::Init(command) => command.run(&ctx).await,
        Command::Dev(command) => Box::pin(command.run(&ctx)).await,
        Command::Setup(command) => Box::pin(command.run(&ctx)).await,
        Command::Server(command) => Box::pin(command.run(&ctx, cli.yes, server_entries::read)).await,
        Command::Connect(command) => command.run(&ctx),
        Command::Tenant(command) => command.run(&ctx).await,
        Command::Tool(command) => command.run(&ctx).await,
        Command::Toolset(command) => Box::pin(command.run(&ctx)).await,
        Command::Import(command) => command.run(&ctx).await,
        Command::Role(command) => command.run(&ctx).await,
        Command::Access(command) => command.run(&ctx).await,
        Command::Approval(command) => command.run(&ctx).await,
        Command::Override(command) => command.run(&ctx).await,
        Command::Policy(command) => command.run(&ctx).await,
        Command::Export(command) => command.run(&ctx).await,
        Command::Apply(command) => command.run(&ctx, cli.yes).await,
        Command::Account(command) => command.run(&ctx).await,
        Command::Identity(command) => command.run(&ctx).await,
        Command::Credential(command) => command.run(&ctx).await,
        Command::Connection(command) => Box::pin(command.run(&ctx)).await,
        Command::Directory(command) => command.run(&ctx).await,
        Command::Session(command) => command.run(&ctx).await,
        Command::Call(command) => command.run(&ctx).await,
        Command::Witness(command) => command.run(&ctx).await,
        Command::Audit(command) => command.run(&ctx).await,
        Command::Alert(command) => command.run(&ctx).await,
        Command::Privacy(command) => command.run(&ctx).await,
        Command::Threat(command) => Box::pin(command.run(&ctx)).await,
        Command::Incident(command) => Box::pin(command.run(&ctx)).await,
        Command::Compliance(command) => Box::pin(command.run(&ctx, cli.yes)).await,
        Command::Cost(command) => Box::pin(command.run(&ctx)).await,
        Command::Runtime(command) => command.run(&ctx).await,
        Command::Mcp(command) => Box::pin(command.run(&ctx)).await,
        Command::Cluster(command) => command.run(&ctx).await,
        Command::Backup(command) => command.run(&ctx).await,
        Command::Restore(command) => command.run(&ctx).await,
        Command::Drill(command) => command.run(&ctx).await,
        Command::Store(command) => command.run(&ctx).await,
        Command::Key(command) => command.run(&ctx).await,
        Command::Config(command) => command.run(&ctx).await,
        Command::Doctor => aesp_node_platform_cli::doctor::run(&ctx).await,
        Command::Admin(command) => command.run(&ctx).await,
        Command::Pki(command) => command.run(&ctx).await,
        Command::Login(command) => command.run(&ctx).await,
        Command::Logout => logout::run(&ctx).await,
        Command::Whoami => whoami::run(&ctx).await,
        Command::Version => version::run(&ctx),
        Command::Completions { shell } => manual::completions(&ctx, shell),
        Command::Man { dir } => manual::pages(&ctx, dir.as_deref()),
    };
    if !spans_tenants {
        Box::pin(ctx.warn_of_unchosen_tenant(outcome.as_ref().err())).await;
    }
    outcome.map_err(|failure| ctx.explain(failure))
}

#[cfg(test)]
mod tests;
