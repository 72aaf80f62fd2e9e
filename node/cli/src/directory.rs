use std::path::{Path, PathBuf};

use aesp_proto::v1;
use clap::Subcommand;

use super::{context::Context, failure::Failure, file};

const COLUMNS: &[&str] =
    &["name", "kind", "mode", "current_at_ms", "users", "groups", "people", "held", "trouble"];

/// LDAP and Active Directory, which decide who exists and who belongs to what.
#[derive(Subcommand, Debug)]
pub(crate) enum Directory {
    /// Add a directory, or replace its settings with those of the file. Its CA certificates stay unless others are named.
    #[command(visible_alias = "set")]
    Add {
        /// The directory's name. Roles and policies refer to its groups as NAME:GROUP.
        name: String,
        /// The settings file, TOML; `-` for standard input.
        #[arg(long, short)]
        file: PathBuf,
        /// The CA certificates for verifying the directory's servers, PEM.
        #[arg(long = "trust", value_name = "FILE")]
        trusted: Option<PathBuf>,
        /// Also drop the stored CA certificates. Unless others are named, the system's are trusted then.
        #[arg(long)]
        replace: bool,
    },
    /// List directories and their sync status.
    List,
    /// Test a directory's servers, and look up a user as a login would.
    Test {
        /// The directory's name.
        name: String,
        /// name, name@domain or DOMAIN\name.
        #[arg(default_value = "")]
        username: String,
    },
    /// Run a full sync of a directory.
    Sync {
        /// The directory's name.
        name: String,
        /// Apply held-back changes that remove access from many users at once.
        #[arg(long)]
        accept: bool,
    },
    /// Remove a directory. Its users lose access.
    #[command(visible_alias = "delete")]
    Remove {
        /// The directory's name.
        name: String,
    },
}

/// Reads CA certificates. The Host takes an empty text for "trust the system's CAs", so an empty file is refused here.
fn authorities(path: &Path) -> Result<String, Failure> {
    let pem = file::text(path)?;
    if aesp_pki::chain(pem.as_bytes()).is_some_and(|chain| !chain.is_empty()) {
        return Ok(pem);
    }
    let error = aesp_node_tls::Error::of_pem(path, pem.as_bytes(), "certificate in PEM");
    Err(Failure::usage(error.to_string(), "give a PEM file with BEGIN CERTIFICATE"))
}

impl Directory {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let tenant_id = ctx.tenant();
        let mut directories = ctx.client()?.directories();
        match self {
            Self::Add { name, file, trusted, replace } => {
                let settings = file::text(&file)?;
                let ca_pem = trusted.as_deref().map(authorities).transpose()?.unwrap_or_default();
                let request =
                    v1::ApplyDirectoryRequest { tenant_id, name, settings, ca_pem, keep_ca: !replace };
                let answer = directories.apply_directory(request).await;
                ctx.show("Directory", answer.map_err(|status| Failure::of_upload(status, &file))?)
            }
            Self::List => {
                let answer = directories.list_directories(v1::ListDirectoriesRequest { tenant_id }).await?;
                ctx.show_list("ListDirectoriesResponse", answer, "directories", COLUMNS)
            }
            Self::Test { name, username } => {
                let request = v1::TestDirectoryRequest { tenant_id, name, username: username.clone() };
                let answer = directories.test_directory(request).await?;
                let report = answer.get_ref().clone();
                ctx.show("TestDirectoryResponse", answer)?;
                if let Some(server) = report.servers.iter().find(|server| !server.trouble.is_empty()) {
                    let message = format!("{}: {}", server.address, server.trouble);
                    return Err(Failure::local(
                        message,
                        "docs/guides/directory.md says what to do for each cause",
                    ));
                }
                if !username.is_empty() && report.person.is_none() {
                    let next = "check its user_base, user_filter and name_attribute";
                    return Err(Failure::local(
                        format!("{username} matches no user, or more than one"),
                        next,
                    ));
                }
                Ok(())
            }
            Self::Sync { name, accept } => {
                let request = v1::SyncDirectoryRequest { tenant_id, name, accept };
                ctx.show("Directory", directories.sync_directory(request).await?)
            }
            Self::Remove { name } => {
                let request = v1::RemoveDirectoryRequest { tenant_id, name };
                ctx.show("RemoveDirectoryResponse", directories.remove_directory(request).await?)
            }
        }
    }
}
