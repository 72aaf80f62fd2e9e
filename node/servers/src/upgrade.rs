//! `aesp server upgrade`: shows what has changed in a server's tools, and applies exactly that.

use std::{collections::BTreeSet, time::Duration};

use aesp_node_command::{confirm::confirm, console::Format, failure::Failure, page};
use aesp_proto::{printable_line, v1};
use aesp_servers::{shared_uris, shared_uris_warning};
use clap::Args;
use tokio::time::Instant;

use crate::{
    Scope,
    openapi::{OpenapiOptions, Revision, missing_stored_credential},
    role, wait,
};

/// How long a bridge may take to offer a REST API's new operations.
const OFFER_TIMEOUT: Duration = Duration::from_secs(60);
/// How the name of a dry run's refusal begins if a toolset or a policy stands in the upgrade's way.
const OBSTACLES: [&str; 2] = ["toolset ", "policy on "];

#[derive(Args, Debug)]
pub(crate) struct Upgrade {
    /// The server's name.
    name: String,
    /// Only show the changes.
    #[arg(long)]
    dry_run: bool,
    /// Create drafts for a review, and neither activate nor retire anything.
    #[arg(long, conflicts_with = "dry_run")]
    drafts: bool,
    /// Upgrade only if the server's tools still have this digest, from an earlier --dry-run.
    #[arg(long, value_parser = clap::builder::NonEmptyStringValueParser::new())]
    digest: Option<String>,
    #[command(flatten)]
    rest: OpenapiOptions,
}

impl Upgrade {
    pub(crate) async fn run(self, scope: &Scope<'_>, yes: bool) -> Result<(), Failure> {
        let console = scope.ctx.console;
        let name = &self.name;
        let wanted = v1::UpgradeServerRequest {
            drafts_only: self.drafts,
            tools_digest: self.digest.clone().unwrap_or_default(),
            ..request(scope, name)
        };
        let revision = Box::pin(self.rest.revision(scope, name)).await?;
        let plan = Box::pin(preview(scope, wanted.clone(), revision.as_ref())).await?;
        if let Some(warning) = Box::pin(missing_stored_credential(scope, name, revision.as_ref())).await {
            scope.ctx.warnings.show(&warning);
        }
        if self.dry_run {
            return self.finish_dry_run(scope, &plan, revision.is_some());
        }
        // A stored revision stops the changed tools, so it must not be followed by a refusal.
        if revision.is_some() && is_obstructed(&plan) {
            return Err(obstruction(&plan));
        }
        if !yes && !plan.changes.is_empty() {
            self.ask(plan.changes.len(), revision.is_some())?;
        }
        if let Some(revision) = revision {
            Box::pin(store(scope, revision)).await?;
        }
        if plan.changes.is_empty() {
            if console.format == Format::Json {
                console.one("UpgradeServerResponse", &plan)?;
            }
            return fail_for(&plan.refused);
        }
        // The server may have changed again while its changes were read.
        let request = v1::UpgradeServerRequest { tools_digest: plan.tools_digest, ..wanted };
        let answer = Box::pin(scope.upgrade(request)).await?;
        if console.format == Format::Json {
            console.one("UpgradeServerResponse", &answer)?;
        }
        if self.drafts {
            let show = scope.command("aesp tool show NAME VERSION");
            let upgrade = scope.command(&format!("aesp server upgrade {name}"));
            console.note(&format!("\nNext:  review the drafts ({show}), then activate them: {upgrade}"))?;
            return fail_for(&answer.refused);
        }
        let applied = answer.changes.iter().filter(|change| change.applied).count();
        console.note(&format!("\n{applied} of {} changes are in effect.", answer.changes.len()))?;
        Box::pin(warn_of_shared_uris(scope, &answer)).await;
        if answer.changes.iter().any(|change| change.applied && change.kind() == v1::ToolChangeKind::Added) {
            Box::pin(role::advise(scope, name)).await?;
        }
        fail_for(&unapplied(&answer))
    }

    /// Asks before anything that agents would notice. `is_revised` says that a REST API gets another document or choice.
    fn ask(&self, changes: usize, is_revised: bool) -> Result<(), Failure> {
        let name = &self.name;
        if !self.drafts {
            confirm(&format!("applies {changes} changes to the tools of {name}"))?;
        } else if is_revised {
            confirm(&format!("stops the changed tools of {name} until their drafts are activated"))?;
        }
        Ok(())
    }

    fn finish_dry_run(
        &self,
        scope: &Scope<'_>,
        plan: &v1::UpgradeServerResponse,
        is_revised: bool,
    ) -> Result<(), Failure> {
        let console = scope.ctx.console;
        if console.format == Format::Json {
            console.one("UpgradeServerResponse", plan)?;
        }
        if plan.changes.is_empty() {
            return Ok(());
        }
        let digest = &plan.tools_digest;
        let next = if is_obstructed(plan) {
            "do what the lines with \"refused\" say, and repeat the dry run".to_owned()
        } else if is_revised {
            format!("repeat the command with --digest {digest} in place of --dry-run")
        } else {
            scope.command(&format!("aesp server upgrade {} --digest {digest}", self.name))
        };
        console.note(&format!("\nNothing was changed. Next:  {next}"))
    }
}

/// Shows and returns what an upgrade would change, also with a revision that isn't stored yet.
async fn preview(
    scope: &Scope<'_>,
    mut request: v1::UpgradeServerRequest,
    revision: Option<&Revision>,
) -> Result<v1::UpgradeServerResponse, Failure> {
    request.dry_run = true;
    if let Some(revision) = revision {
        request.definition = Some(revision.definition.clone());
        request.openapi_document.clone_from(&revision.document);
    }
    let plan = Box::pin(scope.upgrade(request)).await?;
    if scope.ctx.console.format == Format::Table {
        scope.ctx.console.line(&describe(scope, &plan))?;
    }
    for warning in revision.map(|revision| revision.warnings(scope)).unwrap_or_default() {
        scope.ctx.warnings.show(&warning);
    }
    Ok(plan)
}

/// Stores a revision, and waits until a bridge offers it. The upgrade needs no bridge, so one that doesn't is only a warning.
async fn store(scope: &Scope<'_>, revision: Revision) -> Result<(), Failure> {
    let stored = revision.store(scope).await?;
    if let Err(failure) = wait::until_ready(scope, &stored, Instant::now(), OFFER_TIMEOUT).await {
        scope.ctx.warnings.show(failure.message());
    }
    Ok(())
}

impl Scope<'_> {
    /// Stores a file's server that was removed, and activates new versions of the tools in `list`. Returns what is not in effect.
    pub async fn restore(
        &self,
        entry: crate::Entry,
        list: &serde_json::Value,
    ) -> Result<Vec<String>, Failure> {
        let name = entry.name.clone();
        let stored = self.servers().await?.into_iter().find(|server| server.name == name).unwrap_or_default();
        if stored.active_tools > 0 {
            let next =
                format!("to change its tools: {}", self.command(&format!("aesp server upgrade {name}")));
            return Err(Failure::usage(format!("the server {name} is in service"), next));
        }
        if stored.definition.is_none() {
            self.create(entry).await?;
        }
        let tools_json = list.to_string().into_bytes();
        let request = v1::UpgradeServerRequest { tools_json, ..request(self, &name) };
        let answer = self.client.servers().upgrade_server(request).await?.into_inner();
        let line = |one: &v1::ImportRefusal| format!("the tool {} is not restored: {}", one.name, one.reason);
        Ok(unapplied(&answer).iter().map(line).collect())
    }
}

/// Returns the request that upgrades a server to whatever it has now.
pub(crate) fn request(scope: &Scope<'_>, name: &str) -> v1::UpgradeServerRequest {
    v1::UpgradeServerRequest { tenant_id: scope.tenant.clone(), name: name.to_owned(), ..Default::default() }
}

/// Returns the tools that were refused, and the changes that are not in effect.
pub(crate) fn unapplied(answer: &v1::UpgradeServerResponse) -> Vec<v1::ImportRefusal> {
    let changes = answer.changes.iter().filter(|change| !change.applied);
    let changes = changes.map(|one| v1::ImportRefusal { name: one.name.clone(), reason: one.reason.clone() });
    answer.refused.iter().cloned().chain(changes).collect()
}

/// Warns if a resource that was activated has the URI of another server's.
async fn warn_of_shared_uris(scope: &Scope<'_>, answer: &v1::UpgradeServerResponse) {
    let listed = page::all(async |page| {
        let request =
            v1::ListContractsRequest { tenant_id: scope.tenant.clone(), page, ..Default::default() };
        let listed = scope.client.catalog().list_contracts(request).await?.into_inner();
        Ok((listed.contracts, listed.next_cursor))
    });
    // The upgrade is made, and doesn't take the permission to list.
    let Ok(contracts) = listed.await else { return };
    let applied = answer.changes.iter().filter(|change| change.applied);
    let changed: BTreeSet<_> = applied.map(|change| change.name.as_str()).collect();
    let shared = shared_uris(&contracts, |name| changed.contains(name));
    if let Some(warning) = shared_uris_warning(&shared) {
        scope.ctx.warnings.show(&warning);
    }
}

fn is_obstacle(refusal: &v1::ImportRefusal) -> bool {
    OBSTACLES.iter().any(|start| refusal.name.starts_with(*start))
}

fn is_obstructed(plan: &v1::UpgradeServerResponse) -> bool {
    plan.refused.iter().any(is_obstacle)
}

fn obstruction(plan: &v1::UpgradeServerResponse) -> Failure {
    let obstacles = plan.refused.iter().filter(|one| is_obstacle(one));
    let lines: Vec<_> =
        obstacles.map(|one| printable_line(&format!("{}: {}", one.name, one.reason))).collect();
    let message = format!("the upgrade would be refused, so nothing was changed:\n  {}", lines.join("\n  "));
    let next =
        "follow what each line says, and repeat the command; to edit the new contracts first, add --drafts";
    Failure::local(message, next)
}

fn fail_for(refused: &[v1::ImportRefusal]) -> Result<(), Failure> {
    if refused.is_empty() {
        return Ok(());
    }
    let lines = refused.iter().map(|one| printable_line(&format!("{}: {}", one.name, one.reason)));
    let message = format!("some tools are not upgraded:\n  {}", lines.collect::<Vec<_>>().join("\n  "));
    Err(Failure::local(message, "follow what each line says, and repeat the command"))
}

fn describe(scope: &Scope<'_>, plan: &v1::UpgradeServerResponse) -> String {
    let mut lines = Vec::new();
    if !plan.listed_for.is_empty() {
        lines.push(format!(
            "listed with your own connection ({}); other accounts may see other tools",
            plan.listed_for
        ));
    }
    for change in &plan.changes {
        let v1::ToolChange { name, from_version, to_version, .. } = change;
        lines.push(match change.kind() {
            v1::ToolChangeKind::Added => format!("added    {name} {to_version}"),
            v1::ToolChangeKind::Removed => format!("removed  {name} {from_version}"),
            _ => format!("changed  {name} {from_version} -> {to_version}"),
        });
        lines.extend(change.differences.iter().map(|difference| format!("    {difference}")));
        if !change.reason.is_empty() {
            lines.push(format!("    ({})", change.reason));
        }
    }
    lines.extend(plan.refused.iter().map(|one| format!("refused  {}: {}", one.name, one.reason)));
    lines.extend(plan.skipped.iter().map(|one| format!("skipped  {}: {}", one.name, one.reason)));
    lines.extend(
        plan.retired.iter().map(|name| format!("retired  {name}: it stays so; --drafts makes a draft of it")),
    );
    for v1::ToolChange { name, from_version, .. } in &plan.unseen {
        let version = if from_version.is_empty() { "VERSION" } else { from_version.as_str() };
        let retire = scope.command(&format!("aesp tool retire {name} {version} --reason unused"));
        lines.push(format!(
            "unseen   {name}: your account doesn't see it, and it stays; to retire it for everybody: {retire}"
        ));
    }
    lines.push(format!("unchanged: {}", plan.unchanged));
    lines.iter().map(|line| printable_line(line)).collect::<Vec<_>>().join("\n")
}
