use std::{
    fs,
    io::BufReader,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
};

use aesp_audit::{Against, PublicKey, Trust, write_tiles};
use aesp_proto::v1;
use clap::Args;
use serde_json::json;

use super::export;
use crate::{context::Context, failure::Failure, verify};

#[derive(Args, Debug)]
pub(crate) struct Tiles {
    /// The directory in which to write `checkpoint` and `tile/`.
    #[arg(long, short = 'd', value_name = "DIR")]
    directory: PathBuf,
    /// Build the tiles offline from this export of the whole log.
    #[arg(long, value_name = "FILE")]
    export: Option<PathBuf>,
    /// A public key that signs checkpoints, in hex or base64; may be repeated.
    #[arg(long = "log-key", value_name = "HEX", value_parser = verify::public_key)]
    log_keys: Vec<PublicKey>,
}

impl Tiles {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        if let Some(file) = &self.export {
            return self.write(ctx, file);
        }
        // An export has in the clear what the tiles have sealed: it never lies in the folder, which may be published.
        let private = tempfile::Builder::new().permissions(PermissionsExt::from_mode(0o700)).tempdir()?;
        let file = private.path().join("log.jsonl");
        let request = v1::ExportAuditLogsRequest { tenant_id: ctx.tenant(), ..Default::default() };
        export::with_proofs(ctx, request, &file, 0).await?;
        self.write(ctx, &file)
    }

    fn write(&self, ctx: &Context, file: &Path) -> Result<(), Failure> {
        let trust = Trust { keys: Vec::new(), log_keys: self.log_keys.clone() };
        let report = verify::check(file, &trust, Against::default())?;
        let Some((log_epoch, log)) = report.sealed.last_key_value().filter(|(_, log)| log.first == 0) else {
            let text = "the export has no checkpoint, or not the beginning of its log";
            return Err(Failure::local(text, "take one of the whole log, once something is sealed"));
        };
        write_tiles(BufReader::new(verify::open(file)?), *log_epoch, log, |name, bytes| {
            let path = self.directory.join(name);
            fs::create_dir_all(path.parent().unwrap_or(&self.directory))?;
            fs::write(path, bytes)
        })?;
        ctx.console.value(&json!({ "directory": self.directory, "origin": log.origin, "size": log.size }))
    }
}
