//! `aesp apply`.

use std::path::PathBuf;

use aesp_node_command::{confirm::confirm, console::Format, context::Context, failure::Failure, progress};
use aesp_proto::ErrorCode;
use clap::Args;
use serde_json::{Value, json};

use crate::{
    folder::Folder,
    kind::{Action, Change, Kind},
    kinds::{Servers, Workflows, kinds},
    tenant::Tenant,
    warnings::HeldWarnings,
};

/// The options of `aesp apply`.
#[derive(Args, Debug)]
pub struct Apply {
    /// The folder with the files, as aesp export writes it.
    #[arg(long, short)]
    dir: PathBuf,
    /// Show the differences and change nothing.
    #[arg(long)]
    dry_run: bool,
    /// Also remove what the files don't list. A kind of object without its file or folder is left alone.
    #[arg(long)]
    prune: bool,
}

impl Apply {
    /// Makes the tenant match the files. `is_confirmed` skips the question before removals.
    pub async fn run(self, ctx: &Context, is_confirmed: bool) -> Result<(), Failure> {
        let folder = Folder::new(self.dir, self.prune);
        folder.check(&kinds().iter().flat_map(|kind| kind.entries()).copied().collect::<Vec<_>>())?;
        let warnings = HeldWarnings::default();
        let mut tenant = Tenant::find(ctx).await?;
        tenant.client = warnings.attach(tenant.client);
        tenant.is_dry_run = self.dry_run;
        let mut changes = Vec::new();
        for kind in kinds().into_iter().filter(|kind| folder.has(kind.entries())) {
            changes.extend(kind.plan(&tenant, &folder).await?);
        }
        tenant.warnings.take().iter().for_each(|warning| ctx.warnings.show(warning));
        let defined: Vec<_> = changes.iter().flat_map(|change| change.defines.clone()).collect();
        let (mut removals, mut changes): (Vec<_>, Vec<_>) =
            changes.into_iter().partition(|change| change.action == Action::Remove);
        // What was created last is removed first, but workflows stay until they have seen every other removal.
        removals.reverse();
        removals.sort_by_key(|change| change.kind == Workflows.name());
        // A server goes before its contracts: retired singly, they would stay out of service if it were added again.
        removals.sort_by_key(|change| change.kind != Servers.name());
        let unlisted: Vec<String> = removals.iter().map(Change::title).collect();
        if self.prune {
            if !self.dry_run && !is_confirmed && !removals.is_empty() {
                confirm(&format!("removes {}", unlisted.join(", ")))?;
            }
            changes.extend(removals);
        }
        changes.sort_by_key(|change| change.can_lock_out);
        let unlisted = if self.prune { Vec::new() } else { unlisted };
        let (rows, outcome) = if self.dry_run {
            (changes.iter().map(|change| row(change, "planned")).collect(), Ok(()))
        } else {
            // The changes give the warnings of the checks again, with the object's name.
            warnings.take();
            make(changes).await
        };
        warnings.show(ctx, &defined);
        tenant.warnings.take().iter().for_each(|warning| ctx.warnings.show(warning));
        report(ctx, &rows, &unlisted, self.dry_run)?;
        outcome
    }
}

fn row(change: &Change<'_>, result: &str) -> Value {
    json!({
        "action": change.action.as_str(),
        "kind": change.kind,
        "name": change.name,
        "result": result,
        "difference": change.difference,
    })
}

/// Makes the changes until one fails. One that waits for approval holds up only the removals, so that a run files all its requests.
async fn make(changes: Vec<Change<'_>>) -> (Vec<Value>, Result<(), Failure>) {
    let bar = progress::items("applying", changes.len());
    let mut rows = Vec::new();
    let mut waiting = None;
    let mut failure = None;
    for mut change in changes {
        let result = if failure.is_some() || (waiting.is_some() && change.action == Action::Remove) {
            "not attempted".to_owned()
        } else {
            match change.make.as_mut().await {
                Ok(()) => "done".to_owned(),
                Err(error) if error.has_code(ErrorCode::ApprovalRequired) => {
                    let result = error.message().to_owned();
                    waiting.get_or_insert(error.about(change.title()));
                    result
                }
                Err(error) => {
                    failure = Some(error.about(change.title()));
                    "failed".to_owned()
                }
            }
        };
        rows.push(row(&change, &result));
        bar.inc(1);
    }
    (rows, failure.or(waiting).map_or(Ok(()), Err))
}

fn report(ctx: &Context, rows: &[Value], unlisted: &[String], dry_run: bool) -> Result<(), Failure> {
    let console = ctx.console;
    if console.format == Format::Json {
        return console.value(&json!({ "changes": rows, "unlisted": unlisted }));
    }
    if dry_run {
        rows.iter().try_for_each(|row| console.value(&row["difference"]))?;
    }
    if rows.is_empty() {
        console.line("nothing to change")?;
    } else {
        console.table(rows, &["action", "kind", "name", "result"])?;
    }
    unlisted
        .iter()
        .try_for_each(|title| console.note(&format!("{title}: not in the files; --prune removes it")))
}
