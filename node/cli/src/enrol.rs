use std::{
    fs,
    path::{Path, PathBuf},
};

use aesp_node_platform_cli::pinned;
use aesp_sdk::{Enrolment, Tls};
use aws_lc_rs::digest::{SHA256, digest};
use clap::Args;
use data_encoding::HEXLOWER;
use serde_json::json;

use super::{context::Context, failure::Failure, file};

/// The file with the digest of the join token that a directory's certificate came from.
const USED_TOKEN: &str = "join-token.sha256";

/// Get the certificate of a Runtime: --endpoint names a node, --token the join token.
#[derive(Args, Debug)]
pub(crate) struct Enrol {
    /// A dedicated directory for the Runtime's certificate and key.
    #[arg(long, value_name = "DIR")]
    dir: PathBuf,
    #[command(flatten)]
    join: JoinFlags,
}

#[derive(Args, Debug)]
pub(crate) struct JoinFlags {
    /// A file with the join token; `-` for standard input. Safer than --token: other users may see the command line.
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    /// The SHA-256 fingerprint of the CA certificate, from `aesp runtime join-token`. Use it instead of --ca.
    #[arg(long, value_name = "HEX", value_parser = pinned::fingerprint_text)]
    ca_fingerprint: Option<String>,
}

impl Enrol {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let token = self.join.token(ctx)?.ok_or_else(no_token)?;
        let enrolled = self.join.enrol(ctx, &self.dir, &token).await?;
        ctx.console.value(&json!({
            "dir": self.dir,
            "runtime_id": enrolled.runtime_id(),
            "identity": enrolled.identity(),
            "not_after_ms": enrolled.not_after_ms(),
        }))?;
        ctx.console.note(&format!("\nNext:  aesp runtime mcp --enrolled {} -- SERVER …", self.dir.display()))
    }
}

impl JoinFlags {
    pub(crate) fn is_given(&self) -> bool {
        self.token_file.is_some() || self.ca_fingerprint.is_some()
    }

    /// Returns the directory's certificate, and gets one first if there is a join token that the directory has not used.
    pub(crate) async fn enrol_once(&self, ctx: &Context, dir: &Path) -> Result<Enrolment, Failure> {
        let earlier = match Enrolment::open(dir) {
            Ok(earlier) => earlier,
            Err(error) => {
                return match self.token(ctx)? {
                    Some(token) => self.enrol(ctx, dir, &token).await,
                    None if self.is_given() => Err(no_token()),
                    None => Err(error.into()),
                };
            }
        };
        // A token's file may be deleted once it is used.
        let Ok(Some(token)) = self.token(ctx) else { return Ok(earlier) };
        if fs::read_to_string(dir.join(USED_TOKEN)).is_ok_and(|used| used == digest_of(&token)) {
            return Ok(earlier);
        }
        match self.enrol_beside(ctx, dir, &token).await {
            Ok((new_dir, new)) => replace(dir, &earlier, &new_dir, &new),
            Err(failure) => {
                tracing::warn!(
                    reason = failure.message(),
                    "the join token gave no certificate, so the earlier one is used"
                );
                Ok(earlier)
            }
        }
    }

    fn token(&self, ctx: &Context) -> Result<Option<String>, Failure> {
        let given = match &self.token_file {
            Some(path) => Some(file::text(path)?.trim().to_owned()),
            None => ctx.profile.token.clone(),
        };
        Ok(given.filter(|token| token.starts_with("aespe_")))
    }

    async fn enrol(&self, ctx: &Context, dir: &Path, token: &str) -> Result<Enrolment, Failure> {
        let endpoints = ctx.endpoints()?;
        let trusted = match &self.ca_fingerprint {
            Some(fingerprint) => Tls::from_pem(&pinned::authority(&endpoints, fingerprint).await?)?,
            None => ctx.tls()?,
        };
        let enrolled = Enrolment::begin(dir, trusted, endpoints, &token.into()).await?;
        fs::write(dir.join(USED_TOKEN), digest_of(token))?;
        Ok(enrolled)
    }

    /// Enrols in a new directory within `dir`, which is removed if that fails.
    async fn enrol_beside(
        &self,
        ctx: &Context,
        dir: &Path,
        token: &str,
    ) -> Result<(PathBuf, Enrolment), Failure> {
        let new_dir = tempfile::Builder::new().prefix("new-").tempdir_in(dir)?;
        let enrolled = self.enrol(ctx, new_dir.path(), token).await?;
        Ok((new_dir.keep(), enrolled))
    }
}

/// Puts a Runtime's new certificate in place of its earlier one, which may have expired. Another Runtime's key is never overwritten.
fn replace(dir: &Path, earlier: &Enrolment, new_dir: &Path, new: &Enrolment) -> Result<Enrolment, Failure> {
    if new.runtime_id() != earlier.runtime_id() {
        let message = format!(
            "{} has the certificate of the Runtime {}, and the join token was for {}",
            dir.display(),
            earlier.runtime_id(),
            new.runtime_id()
        );
        let next =
            format!("move {} to a directory of its own, and name that with --enrolled", new_dir.display());
        return Err(Failure::usage(message, next));
    }
    for entry in fs::read_dir(new_dir)? {
        let entry = entry?;
        fs::rename(entry.path(), dir.join(entry.file_name()))?;
    }
    fs::remove_dir(new_dir)?;
    Ok(Enrolment::open(dir)?)
}

fn digest_of(token: &str) -> String {
    HEXLOWER.encode(digest(&SHA256, token.as_bytes()).as_ref())
}

fn no_token() -> Failure {
    Failure::usage(
        "there is no join token of a Runtime (aespe_…)",
        "create one: aesp runtime join-token; then give --token-file, or --token",
    )
}
