//! The command line: one small file a verb.

mod access;
mod account;
mod activate;
mod alert;
mod approval;
mod audit;
mod audit_sink;
mod backup;
mod bridge;
mod call;
mod client_file;
mod cluster;
mod config;
mod console;
mod context;
mod contract;
mod credential;
mod dev;
mod directory;
mod drill;
mod emergency;
mod enrol;
mod expose;
mod failure;
mod file;
mod identity;
mod import;
mod init;
mod join;
mod keep;
mod key;
mod listeners;
mod login;
mod logout;
mod mcp;
mod node;
mod page;
mod pinned;
mod pki;
mod platform_log;
mod policy;
mod profile;
mod progress;
mod proof;
mod receipt;
mod remembered;
mod render;
mod restore;
mod role;
mod runtime;
mod server;
mod servers;
mod session;
mod setup;
mod store;
mod tenant;
mod tenant_config;
mod tool;
mod tool_page;
mod verify;
mod version;
mod whoami;
mod witness;

use std::process::ExitCode;

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand, error::ErrorKind};

pub use self::server::{Addresses, Bound, Server};
use self::{
    context::{Context, Global},
    failure::Failure,
};

const USAGE: u8 = 64;

/// The AESP Host: agents call tools, every call is checked and recorded.
#[derive(Parser, Debug)]
#[command(name = "aesp", version, disable_help_subcommand = true, arg_required_else_help = true)]
struct Cli {
    #[command(flatten)]
    global: Global,
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand, Debug)]
enum Command {
    /// Serve until told to stop; or join a cluster first.
    Node(node::Node),
    /// Make a data directory: store, keys, development certificates, first administrator, configuration.
    Init(init::Init),
    /// Serve a Host for development until Ctrl-C: everything is temporary, a tenant in DEVELOPMENT mode is ready.
    Dev(dev::Dev),
    /// Put the MCP servers of a file behind the Host, and print the configuration for an MCP client.
    Setup(setup::Setup),
    /// Customers or units that share the Host and never meet.
    #[command(subcommand)]
    Tenant(tenant::Tenant),
    /// Contracts of tools.
    #[command(subcommand)]
    Tool(tool::Tool),
    /// Make drafts of contracts from what others declare; the same as `tool import`.
    #[command(subcommand)]
    Import(import::Import),
    /// What accounts may do.
    #[command(subcommand)]
    Role(role::Role),
    /// Who has a tool or role, who answers for it, and how to get it.
    #[command(subcommand)]
    Access(access::Access),
    /// Requests that somebody must agree to, and who must.
    #[command(subcommand)]
    Approval(approval::Approval),
    /// Exceptions for emergencies.
    #[command(subcommand)]
    Override(emergency::Override),
    /// Cedar policies beside the roles.
    #[command(subcommand)]
    Policy(policy::Policy),
    /// Service accounts.
    #[command(subcommand)]
    Account(account::Account),
    /// Identity providers, whose people and programs a tenant lets in.
    #[command(subcommand)]
    Identity(identity::Identity),
    /// One's own credentials at what is behind the tools.
    #[command(subcommand)]
    Credential(credential::Credential),
    /// LDAP and Active Directory, which decide who exists and who belongs to what.
    #[command(subcommand)]
    Directory(directory::Directory),
    /// Sessions of agents.
    #[command(subcommand)]
    Session(session::Session),
    /// Call a tool, or look after a call.
    Call(call::Call),
    /// The record of everything.
    #[command(subcommand)]
    Audit(audit::Audit),
    /// Rules over the audit log, and the alerts that they give.
    #[command(subcommand)]
    Alert(alert::Alert),
    /// Processes that run tools.
    #[command(subcommand)]
    Runtime(runtime::Runtime),
    /// For MCP clients.
    #[command(subcommand)]
    Mcp(mcp::Mcp),
    /// The nodes of the cluster.
    #[command(subcommand)]
    Cluster(cluster::Cluster),
    /// Backups of the store.
    #[command(subcommand)]
    Backup(backup::Backup),
    /// Restore a backup into an empty folder, offline.
    Restore(restore::Restore),
    /// Restore the latest backup into a scratch folder and check it.
    Drill(drill::Drill),
    /// The store as a whole, offline.
    #[command(subcommand)]
    Store(store::Store),
    /// The keys that protect the data.
    #[command(subcommand)]
    Key(key::Key),
    /// The configuration of a node.
    #[command(subcommand)]
    Config(config::Config),
    /// Certificates: from the organisation's PKI, or the development authority.
    #[command(subcommand)]
    Pki(pki::Pki),
    /// An independent witness of others' logs.
    #[command(subcommand)]
    Witness(witness::Witness),
    /// Log in at the organisation's identity provider, or remember an API key; and how to reach the Host.
    Login(login::Login),
    /// End the login, and forget what it gave.
    Logout,
    /// Tell who one is at the Host, and why one may what one may.
    Whoami,
    /// Tell which build this is.
    Version,
}

/// Runs the command that the process was started with, as this build does.
#[must_use]
pub fn main(server: Box<dyn Server>) -> ExitCode {
    let matches = Cli::command().version(server.version()).try_get_matches();
    let cli = match matches.and_then(|matches| Cli::from_arg_matches(&matches)) {
        Ok(cli) => cli,
        Err(error) => {
            // With the terminal gone there is nobody left to tell.
            drop(error.print());
            let asked = matches!(error.kind(), ErrorKind::DisplayHelp | ErrorKind::DisplayVersion);
            return if asked { ExitCode::SUCCESS } else { ExitCode::from(USAGE) };
        }
    };
    // Fails only when one is installed, which is then this one.
    drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
    let format = cli.global.output;
    let outcome = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()
        .map_err(Failure::from)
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
    let ctx = Context::new(cli.global, server)?;
    match cli.command {
        Command::Node(command) => command.run(&ctx).await,
        Command::Init(command) => command.run(&ctx).await,
        Command::Dev(command) => Box::pin(command.run(&ctx)).await,
        Command::Setup(command) => Box::pin(command.run(&ctx)).await,
        Command::Tenant(command) => command.run(&ctx).await,
        Command::Tool(command) => command.run(&ctx).await,
        Command::Import(command) => command.run(&ctx).await,
        Command::Role(command) => command.run(&ctx).await,
        Command::Access(command) => command.run(&ctx).await,
        Command::Approval(command) => command.run(&ctx).await,
        Command::Override(command) => command.run(&ctx).await,
        Command::Policy(command) => command.run(&ctx).await,
        Command::Account(command) => command.run(&ctx).await,
        Command::Identity(command) => command.run(&ctx).await,
        Command::Credential(command) => command.run(&ctx).await,
        Command::Directory(command) => command.run(&ctx).await,
        Command::Session(command) => command.run(&ctx).await,
        Command::Call(command) => command.run(&ctx).await,
        Command::Witness(command) => command.run(&ctx).await,
        Command::Audit(command) => command.run(&ctx).await,
        Command::Alert(command) => command.run(&ctx).await,
        Command::Runtime(command) => command.run(&ctx).await,
        Command::Mcp(command) => Box::pin(command.run(&ctx)).await,
        Command::Cluster(command) => command.run(&ctx).await,
        Command::Backup(command) => command.run(&ctx).await,
        Command::Restore(command) => command.run(&ctx).await,
        Command::Drill(command) => command.run(&ctx).await,
        Command::Store(command) => command.run(&ctx).await,
        Command::Key(command) => command.run(&ctx).await,
        Command::Config(command) => command.run(&ctx),
        Command::Pki(command) => command.run(&ctx).await,
        Command::Login(command) => command.run(&ctx).await,
        Command::Logout => logout::run(&ctx).await,
        Command::Whoami => whoami::run(&ctx).await,
        Command::Version => version::run(&ctx),
    }
}

#[cfg(test)]
mod tests;
