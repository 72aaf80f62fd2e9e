//! Exports an incident with the audit events of its time, once their proofs show that none is missing.

use std::{
    fs::{self, File},
    io::Write,
    os::unix::fs::DirBuilderExt,
    path::Path,
    time::Duration,
};

use aesp_audit::{Against, RangeReport, Trust};
use aesp_proto::{ErrorCode, v1};
use serde_json::json;

use crate::{context::Context, failure::Failure, progress, render, verify};

const EVENTS: &str = "events.jsonl";
/// Has the events until they are proven complete.
const DRAFT: &str = "unproven.part";
/// An entry's event is stamped when it commits, at most this much later.
const COMMIT_MS: i64 = 10_000;
/// How long a released call may take for its end to be exported.
const CALL_MS: i64 = 300_000;
/// Between the attempts; a minute in all.
const PAUSES_SECONDS: [u64; 8] = [1, 1, 1, 2, 5, 10, 20, 20];

/// Creates `folder` with the whole export, or leaves nothing.
pub(super) async fn export(
    ctx: &Context,
    incident: &v1::Incident,
    folder: &Path,
    before: Duration,
) -> Result<(), Failure> {
    fs::DirBuilder::new().mode(0o700).create(folder).map_err(|error| {
        Failure::usage(
            format!("can't create {}: {error}", folder.display()),
            "name a new folder in one that exists",
        )
    })?;
    // The first failure is the one to report.
    let proven =
        fill(ctx, incident, folder, before).await.inspect_err(|_| drop(fs::remove_dir_all(folder)))?;
    let events = folder.join(EVENTS);
    ctx.console.value(&json!({
        "folder": folder,
        "bytes": fs::metadata(&events)?.len(),
        "events": proven.events,
        "start_ms": proven.range.start.0,
        "end_ms": proven.range.end.map(|end| end.0),
    }))?;
    ctx.console.note(&format!("Check it offline: aesp audit verify {} --log-key KEY", events.display()))?;
    ctx.console.note("`aesp audit key status` shows the KEY.")
}

async fn fill(
    ctx: &Context,
    incident: &v1::Incident,
    folder: &Path,
    before: Duration,
) -> Result<RangeReport, Failure> {
    let last_ms = incident.findings.iter().map(|one| one.at_ms).fold(incident.updated_at_ms, i64::max);
    let decisions = incident.timeline.iter().filter(|entry| entry.kind == "approval");
    let decided_ms = decisions.map(|entry| entry.at_ms).max().unwrap_or_default();
    let last_ms = last_ms.max(decided_ms);
    let before_ms = i64::try_from(before.as_millis()).unwrap_or(i64::MAX);
    let request = v1::ExportAuditLogsRequest {
        tenant_id: ctx.tenant(),
        format: v1::AuditFormat::JsonLines.into(),
        start_ms: incident.opened_at_ms.saturating_sub(before_ms).max(1),
        end_ms: (last_ms + COMMIT_MS).max(decided_ms + CALL_MS),
        ..Default::default()
    };
    let draft = folder.join(DRAFT);
    let proven = download_until_proven(ctx, request, last_ms, &draft).await?;
    fs::rename(&draft, folder.join(EVENTS))?;
    fs::write(folder.join("incident.json"), format!("{:#}\n", render::to_json("Incident", incident)?))?;
    Ok(proven)
}

/// A range is proven complete by a sealed event of a later time. The record of each attempt is such an event for the next.
async fn download_until_proven(
    ctx: &Context,
    mut request: v1::ExportAuditLogsRequest,
    last_ms: i64,
    draft: &Path,
) -> Result<RangeReport, Failure> {
    let mut attempt = 0;
    loop {
        let cause = match download(ctx, request.clone(), draft).await {
            Ok(()) => {
                let report = verify::check(draft, &Trust::default(), Against::default())?;
                // The incident was read before, so all its events are older than this.
                request.end_ms = request.end_ms.min(report.exported_at.0.max(last_ms + 1));
                let range = report.range.ok_or_else(|| unproven("the Host sent no time range"))?;
                if range.not_proven.is_empty() {
                    return Ok(range);
                }
                let cause = format!("it does not show {}", range.not_proven.join("; nor "));
                if range.behind.is_some() && range.sealed_events == range.events {
                    return Err(unproven(&cause));
                }
                cause
            }
            // The log has no checkpoint yet.
            Err(failure) if failure.has_code(ErrorCode::ResourceUnavailable) => failure.message().to_owned(),
            Err(failure) => return Err(failure),
        };
        let Some(&seconds) = PAUSES_SECONDS.get(attempt) else {
            let next = "find out with aesp doctor why the audit log isn't sealed, and export again";
            return Err(unproven(&cause).with_next(next));
        };
        if attempt == 0 {
            ctx.console.note("Waiting up to a minute for the checkpoint that proves the export complete.")?;
        }
        tokio::time::sleep(Duration::from_secs(seconds)).await;
        attempt += 1;
    }
}

async fn download(ctx: &Context, request: v1::ExportAuditLogsRequest, path: &Path) -> Result<(), Failure> {
    let mut parts = ctx.client()?.audit().export_audit_logs(request).await?.into_inner();
    let mut file = File::create(path)?;
    let bar = progress::bytes("exported", None);
    while let Some(part) = parts.message().await? {
        file.write_all(&part.json_lines)?;
        bar.inc(part.json_lines.len() as u64);
    }
    bar.finish_and_clear();
    Ok(file.sync_all()?)
}

fn unproven(cause: &str) -> Failure {
    Failure::local(
        format!("nothing was exported, because the export can't be proven complete: {cause}"),
        "get the events that there are with aesp audit export --file FILE --start TIME --end TIME",
    )
}
