use std::path::PathBuf;

use aesp_sdk::{Enrolment, Tls};
use clap::Args;
use serde_json::json;

use super::{context::Context, failure::Failure, file, pinned};

/// Get the certificate of a Runtime: --endpoint names a node, --token the join token.
#[derive(Args, Debug)]
pub(crate) struct Enrol {
    /// A dedicated directory for the Runtime's certificate and key.
    #[arg(long, value_name = "DIR")]
    dir: PathBuf,
    /// A file with the join token; `-` for standard input. Safer than --token: other users may see the command line.
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    /// The SHA-256 fingerprint of the CA certificate, from `aesp runtime join-token`. Use it instead of --ca.
    #[arg(long, value_name = "HEX", value_parser = pinned::fingerprint_text)]
    ca_fingerprint: Option<String>,
}

impl Enrol {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let given = match &self.token_file {
            Some(path) => Some(file::text(path)?.trim().to_owned()),
            None => ctx.profile.token.clone(),
        };
        let join_token = given.filter(|token| token.starts_with("aespe_")).ok_or_else(|| {
            Failure::usage(
                "there is no join token of a Runtime (aespe_…)",
                "create one: aesp runtime join-token; then give --token-file, or --token",
            )
        })?;
        let endpoints = ctx.endpoints()?;
        let trusted = match &self.ca_fingerprint {
            Some(fingerprint) => Tls::from_pem(&pinned::authority(&endpoints, fingerprint).await?)?,
            None => ctx.tls()?,
        };
        let enrolled = Enrolment::begin(&self.dir, trusted, endpoints, &join_token.into()).await?;
        ctx.console.value(&json!({
            "dir": self.dir,
            "runtime_id": enrolled.runtime_id(),
            "identity": enrolled.identity(),
            "not_after_ms": enrolled.not_after_ms(),
        }))?;
        ctx.console.note(&format!("\nNext:  aesp runtime mcp --enrolled {} -- SERVER …", self.dir.display()))
    }
}
