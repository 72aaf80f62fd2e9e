use std::path::PathBuf;

use aesp_proto::v1;
use clap::Subcommand;

use super::{context::Context, failure::Failure, file};

const COLUMNS: &[&str] = &["name", "stored_at_ms", "expires_at_ms"];

/// One's own credentials at what is behind the tools.
#[derive(Subcommand, Debug)]
pub(crate) enum Credential {
    /// Store a credential, replacing any with the same name. It can't be read back.
    Set {
        /// The credential's name, as used in tool contracts.
        name: String,
        /// The file that contains the secret; `-` for standard input. Surrounding whitespace is trimmed.
        #[arg(long, short, default_value = "-")]
        file: PathBuf,
        /// When the credential expires: a date, a time, or a duration from now such as 90d [default: unknown].
        #[arg(long, visible_alias = "expires-at", value_parser = crate::when::future, value_name = "TIME", default_value_t = 0)]
        expires_at_ms: i64,
    },
    /// List your credentials.
    List,
    /// Remove a credential.
    #[command(visible_alias = "delete")]
    Remove {
        /// The credential's name.
        name: String,
    },
}

impl Credential {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut credentials = ctx.client()?.credentials();
        match self {
            Self::Set { name, file, expires_at_ms } => {
                let secret = file::text(&file)?.trim().to_owned();
                let request = v1::PutCredentialRequest { name, secret, expires_at_ms };
                ctx.show("Credential", credentials.put_credential(request).await?)
            }
            Self::List => {
                let answer = credentials.list_credentials(v1::ListCredentialsRequest {}).await?;
                ctx.show_list("ListCredentialsResponse", answer, "credentials", COLUMNS)
            }
            Self::Remove { name } => {
                let request = v1::DeleteCredentialRequest { name };
                ctx.show("DeleteCredentialResponse", credentials.delete_credential(request).await?)
            }
        }
    }
}
