//! `aesp export`.

use std::path::PathBuf;

use aesp_node_command::{console::Format, context::Context, failure::Failure};
use clap::Args;
use serde_json::json;

use crate::{folder::Folder, kinds::kinds, tenant::Tenant};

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
    /// Writes the tenant's files.
    pub async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let (tenant, folder) = (Tenant::find(ctx).await?, Folder::new(self.dir));
        let (mut files, mut stale) = (Vec::new(), Vec::new());
        for kind in kinds() {
            files.extend(kind.export(&tenant).await?);
            stale.extend(folder.files(kind.entries())?);
        }
        let written: Vec<PathBuf> =
            files.iter().map(|(name, text)| folder.write(name, text)).collect::<Result<_, _>>()?;
        let is_written: std::collections::BTreeSet<_> = written.iter().collect();
        stale.retain(|path| !is_written.contains(path));
        if self.prune {
            stale.iter().try_for_each(std::fs::remove_file)?;
        }
        if ctx.console.format == Format::Json {
            let stale_field = if self.prune { "deleted" } else { "stale" };
            return ctx.console.value(&json!({ "written": written, stale_field: stale }));
        }
        for path in &stale {
            let fate = if self.prune { "deleted" } else { "not in the tenant; --prune deletes it" };
            ctx.console.note(&format!("{}: {fate}", path.display()))?;
        }
        ctx.console.line(&format!("wrote {} files to {}", written.len(), folder.path().display()))
    }
}
