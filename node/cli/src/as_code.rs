//! `aesp export` and `aesp apply`: a tenant's configuration as files.
//!
//! A subsystem adds its objects by implementing [`Kind`] and adding it to [`kinds`].

mod alert_rules;
mod assignments;
mod budgets;
mod contracts;
mod folder;
mod kind;
mod policies;
mod quotas;
mod roles;
mod workflows;

use std::path::PathBuf;

use aesp_proto::{ErrorCode, v1};
use aesp_sdk::Client;
use clap::Args;
use serde_json::{Value, json};

use self::{
    folder::Folder,
    kind::{Action, AnyKind, Change, Kind},
};
use super::{confirm, console::Format, context::Context, failure::Failure, progress};

#[derive(Args, Debug)]
pub(crate) struct Export {
    /// The folder for the files.
    #[arg(long, short)]
    dir: PathBuf,
    /// Delete the files of objects that the tenant doesn't have.
    #[arg(long)]
    prune: bool,
}

#[derive(Args, Debug)]
pub(crate) struct Apply {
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

/// The tenant that the files describe.
struct Tenant {
    client: Client,
    id: String,
    quotas: v1::Quotas,
}

impl Tenant {
    async fn find(ctx: &Context) -> Result<Self, Failure> {
        let client = ctx.client()?;
        let request = v1::GetTenantRequest { tenant_id: ctx.tenant() };
        let found = client.tenants().get_tenant(request).await?.into_inner();
        Ok(Self { client, id: found.tenant_id, quotas: found.quotas.unwrap_or_default() })
    }

    /// Returns the name of a principal or tenant, or the text itself if it isn't an id that the caller may read.
    async fn name(&self, id: &str) -> Result<String, Failure> {
        let request = v1::GetNamesRequest { tenant_id: self.id.clone(), ids: vec![id.to_owned()] };
        let mut names = self.client.authentication().get_names(request).await?.into_inner().names;
        Ok(names.remove(id).unwrap_or_else(|| id.to_owned()))
    }
}

/// Returns the kinds in the order in which they are applied: what restricts comes before what grants, and workflows come last so that they
/// don't hold up the folder that introduces them.
fn kinds() -> [&'static dyn AnyKind; 9] {
    [
        &quotas::Quotas,
        &alert_rules::AlertRules,
        &policies::GUARD_RAILS,
        &policies::POLICIES,
        &roles::Roles,
        &contracts::Contracts,
        &budgets::Budgets,
        &assignments::Assignments,
        &workflows::Workflows,
    ]
}

impl Export {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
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

impl Apply {
    pub(crate) async fn run(self, ctx: &Context, is_confirmed: bool) -> Result<(), Failure> {
        let folder = Folder::new(self.dir);
        folder.check(&kinds().iter().flat_map(|kind| kind.entries()).copied().collect::<Vec<_>>())?;
        let tenant = Tenant::find(ctx).await?;
        let mut changes = Vec::new();
        for kind in kinds().into_iter().filter(|kind| folder.has(kind.entries())) {
            changes.extend(kind.plan(&tenant, &folder).await?);
        }
        let (mut removals, mut changes): (Vec<_>, Vec<_>) =
            changes.into_iter().partition(|change| change.action == Action::Remove);
        // What was created last is removed first, but workflows stay until they have seen every other removal.
        removals.reverse();
        removals.sort_by_key(|change| change.kind == workflows::Workflows.name());
        let unlisted: Vec<String> = removals.iter().map(Change::title).collect();
        if self.prune {
            if !self.dry_run && !is_confirmed && !removals.is_empty() {
                confirm::confirm(&format!("removes {}", unlisted.join(", ")))?;
            }
            changes.extend(removals);
        }
        let unlisted = if self.prune { Vec::new() } else { unlisted };
        let (rows, outcome) = if self.dry_run {
            (changes.iter().map(|change| row(change, "planned")).collect(), Ok(()))
        } else {
            make(changes).await
        };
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
    let (mut rows, mut waiting, mut failure) = (Vec::new(), None, None);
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
