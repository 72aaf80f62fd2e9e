//! `aesp export`.

use std::{collections::BTreeSet, path::PathBuf};

use aesp_node_command::{console::Format, context::Context, failure::Failure};
use clap::Args;
use serde_json::json;

use crate::{
    folder::Folder,
    kinds::{is_required, kinds},
    left_out::{self, LeftOut},
    tenant::Tenant,
};

/// The options of `aesp export`.
#[derive(Args, Debug)]
pub struct Export {
    /// The folder for the files.
    #[arg(long, short)]
    dir: PathBuf,
    /// Delete the files of objects that the tenant doesn't have.
    #[arg(long)]
    prune: bool,
}

impl Export {
    /// Writes the tenant's files, and lists what they leave out.
    pub async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let tenant = Tenant::find(ctx).await?;
        let folder = Folder::new(self.dir, self.prune);
        let mut files = Vec::new();
        let mut stale = Vec::new();
        let mut left_out = Vec::new();
        for kind in kinds() {
            match kind.export(&tenant).await {
                Err(failure) if failure.is_denial() && !is_required(kind) => {
                    left_out.push(LeftOut::denied(kind.entries()[0]));
                }
                exported => {
                    files.extend(exported?);
                    stale.extend(folder.files(kind.entries())?);
                }
            }
        }
        left_out.extend(Box::pin(left_out::of_tenant(&tenant)).await?);
        let written: Vec<PathBuf> =
            files.iter().map(|(name, text)| folder.write(name, text)).collect::<Result<_, _>>()?;
        let is_written: BTreeSet<_> = written.iter().collect();
        stale.retain(|path| !is_written.contains(path));
        if self.prune {
            stale.iter().try_for_each(std::fs::remove_file)?;
        }
        if ctx.console.format == Format::Json {
            let stale_field = if self.prune { "deleted" } else { "stale" };
            return ctx
                .console
                .value(&json!({ "written": written, stale_field: stale, "left_out": left_out }));
        }
        for path in &stale {
            let fate = if self.prune { "deleted" } else { "not in the tenant; --prune deletes it" };
            ctx.console.note(&format!("{}: {fate}", path.display()))?;
        }
        for entry in &left_out {
            ctx.console.note(&format!("left out: {entry}"))?;
        }
        ctx.console.line(&format!("wrote {} files to {}", written.len(), folder.path().display()))
    }
}
