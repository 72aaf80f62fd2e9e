//! The checks that ask a running node.

use std::{net::SocketAddr, time::Duration};

use aesp_backup::ops::{WAL_ARCHIVE, WAL_LATE, foreign_archive_remedy};
use aesp_proto::{Clock, Error, ErrorCode, SystemClock, Timestamp, v1};
use aesp_sdk::{Client, Credentials};
use tonic::Response;

use super::{
    check::{Check, Status, expiry, roughly},
    cluster, components, identity, local, servers,
};
use crate::{
    config,
    context::Context,
    failure::{Failure, REACH_NODE},
};

const CONNECTION: &str = "connection";
const KEYS: &str = "key provider";
const CERTIFICATES: &str = "certificates in use";
const SINKS: &str = "audit sinks";
const BACKUP: &str = "backup";

const TIMEOUT: Duration = Duration::from_secs(30);
/// Sinks and backups follow the log within seconds; this far behind, something is wrong.
const LATE: Duration = Duration::from_mins(5);

pub(super) async fn checks(ctx: &Context) -> Vec<Check> {
    let (connection, client) = connect(ctx).await;
    let has_failed = connection.status == Status::Failed;
    let mut checks = vec![connection];
    let Some(client) = client else {
        // A node without its keys or its store authenticates nobody, but still reports its health.
        let unauthenticated =
            if has_failed { ctx.client_as(Credentials::Anonymous).ok() } else { anonymous(ctx) };
        checks.push(match unauthenticated {
            Some(client) => Box::pin(components::of_node(&client, metrics_address(ctx))).await,
            None => not_asked(components::NAME),
        });
        let rest = [KEYS, CERTIFICATES].into_iter().chain(cluster::NAMES).chain(identity::NAMES);
        checks.extend(rest.chain([servers::NAME, SINKS, BACKUP]).map(not_asked));
        return checks;
    };
    checks.push(Box::pin(keys(&client)).await);
    checks.push(Box::pin(certificates(&client)).await);
    checks.extend(Box::pin(cluster::checks(&client)).await);
    checks.extend(Box::pin(identity::checks(ctx, &client)).await);
    checks.extend(Box::pin(servers::checks(ctx, &client)).await);
    checks.extend(Box::pin(sinks(&client)).await);
    checks.push(Box::pin(backup(&client)).await);
    checks
}

fn not_asked(name: &str) -> Check {
    let remedy = "correct the connection, then: aesp doctor";
    Check::new(name, Status::Skipped, "not checked: no node can be asked", remedy)
}

/// Returns a client without credentials for the node whose files are here.
fn anonymous(ctx: &Context) -> Option<Client> {
    local::file(ctx)?;
    ctx.client_as(Credentials::Anonymous).ok()
}

/// Returns where the node whose files are here serves its probes.
fn metrics_address(ctx: &Context) -> Option<SocketAddr> {
    local::file(ctx)?;
    Some(config::load(ctx, Vec::new()).ok()?.listen.metrics)
}

/// Waits a bounded time for the answer to a request.
pub(super) async fn ask<T>(
    request: impl Future<Output = Result<Response<T>, tonic::Status>>,
) -> Result<T, Failure> {
    let late = |_| {
        Error::new(ErrorCode::ServiceUnavailable, format!("no answer in {}", roughly(TIMEOUT)))
            .remedy(REACH_NODE)
    };
    Ok(tokio::time::timeout(TIMEOUT, request).await.map_err(late)??.into_inner())
}

async fn connect(ctx: &Context) -> (Check, Option<Client>) {
    let profile = &ctx.profile;
    if profile.token.is_none() && profile.login.is_none() && profile.client_cert.is_none() {
        return (Box::pin(without_credentials(ctx)).await, None);
    }
    let connected = async {
        let client = ctx.client()?;
        let caller = ask(client.authentication().who_am_i(v1::WhoAmIRequest {})).await?;
        Ok::<_, Failure>((client, caller.principal.unwrap_or_default().name))
    };
    match connected.await {
        Ok((client, name)) => {
            (Check::ok(CONNECTION, format!("a node answers, and accepts {name}")), Some(client))
        }
        Err(failure) => (Check::of(CONNECTION, Status::Failed, &ctx.explain(failure), "aesp whoami"), None),
    }
}

/// Checks that the node whose files are here answers at all.
async fn without_credentials(ctx: &Context) -> Check {
    if let Some(client) = anonymous(ctx) {
        let mut authentication = client.authentication();
        if let Err(failure) = ask(authentication.get_signing_keys(v1::GetSigningKeysRequest {})).await {
            // Only a warning: the command also checks the files of a node before its first start.
            return Check::of(CONNECTION, Status::Warning, &failure, "aesp doctor");
        }
    }
    let finding = "not checked: there are no credentials for this Host";
    Check::new(CONNECTION, Status::Skipped, finding, "set AESP_API_KEY, or: aesp login")
}

async fn keys(client: &Client) -> Check {
    let status = match ask(client.keys().get_key_status(v1::GetKeyStatusRequest::default())).await {
        Ok(status) => status,
        Err(failure) => return Check::unanswered(KEYS, &failure, "aesp key status"),
    };
    let old = status.wrapped_under.iter().any(|version| !version.current && version.tenants > 0);
    if !status.trouble.is_empty() {
        Check::new(
            KEYS,
            Status::Failed,
            status.trouble,
            "restore access to the master key, then: aesp key status",
        )
    } else if status.lost_tenants > 0 {
        let finding =
            format!("tenants whose keys no version of the master key opens: {}", status.lost_tenants);
        Check::new(KEYS, Status::Failed, finding, "bring the older version back, then: aesp key rewrap")
    } else if old {
        let finding = "some tenants' keys are wrapped under an older version of the master key";
        Check::new(KEYS, Status::Warning, finding, "aesp key rewrap")
    } else {
        Check::ok(KEYS, format!("the node uses version {} of {}", status.current_version, status.master_key))
    }
}

async fn certificates(client: &Client) -> Check {
    let status = match ask(client.pki().get_pki_status(v1::GetPkiStatusRequest {})).await {
        Ok(status) => status,
        Err(failure) => return Check::unanswered(CERTIFICATES, &failure, "aesp pki status"),
    };
    let mut problems = Vec::new();
    let mut judge = |what: String, state: &str, end_ms: i64, trouble: &str, remedy: &str| {
        let status = match state {
            "good" if trouble.is_empty() => return,
            "good" | "ending" | "stale" => Status::Warning,
            _ => Status::Failed,
        };
        let end = if end_ms == 0 { "can't be used".into() } else { expiry(Timestamp(end_ms)) };
        let cause = if trouble.is_empty() { String::new() } else { format!(" ({trouble})") };
        problems.push(Check::new(CERTIFICATES, status, format!("{what} {end}{cause}"), remedy));
    };
    for node in &status.nodes {
        for one in &node.certificates {
            let remedy = match one.renewed_by.as_str() {
                "" => "replace the file, then: aesp pki status",
                _ => "aesp pki renew",
            };
            judge(
                format!("{} on {}", one.file, node.node),
                &one.state,
                one.not_after_ms,
                &one.trouble,
                remedy,
            );
        }
        for one in &node.revocation {
            let what = format!("{} {} on {}", one.kind, one.source, node.node);
            let remedy = "get a current revocation list, then: aesp pki status";
            judge(what, &one.state, one.next_update_ms, &one.trouble, remedy);
        }
    }
    let ends = status.nodes.iter().flat_map(|node| &node.certificates).map(|one| one.not_after_ms);
    let otherwise = match ends.min() {
        Some(end) => Check::ok(CERTIFICATES, format!("all are valid; the first {}", expiry(Timestamp(end)))),
        None => Check::new(
            CERTIFICATES,
            Status::Skipped,
            "not checked: no node has reported yet",
            "aesp pki status",
        ),
    };
    Check::worst(problems, otherwise)
}

/// Reads what the nodes report of their deliveries. No test event is sent.
async fn sinks(client: &Client) -> Vec<Check> {
    match ask(client.audit_sinks().list_audit_sinks(v1::ListAuditSinksRequest {})).await {
        Ok(answer) if answer.sinks.is_empty() => {
            vec![Check::new(SINKS, Status::Skipped, "none is configured", "")]
        }
        Ok(answer) => answer.sinks.iter().map(sink).collect(),
        Err(failure) => vec![Check::unanswered(SINKS, &failure, "aesp audit sink list")],
    }
}

fn sink(sink: &v1::AuditSink) -> Check {
    let name = format!("audit sink {}", sink.name);
    let lag = Duration::from_millis(sink.lag_ms);
    let row = |status, finding: String, command: &str| {
        Check::new(&name, status, finding, &format!("{command} {}", sink.name))
    };
    let delivered: u64 = sink.nodes.iter().map(|node| node.delivered).sum();
    let refused: u64 = sink.nodes.iter().map(|node| node.refused).sum();
    if !sink.trouble.is_empty() {
        row(
            Status::Failed,
            format!("{} takes no events: {}", sink.target, sink.trouble),
            "aesp audit sink status",
        )
    } else if lag > LATE {
        row(Status::Warning, format!("it is {} behind", roughly(lag)), "aesp audit sink status")
    } else if refused > 0 {
        row(
            Status::Warning,
            format!("events rejected since the nodes started: {refused}"),
            "aesp audit sink dead-letters",
        )
    } else if delivered == 0 {
        row(
            Status::Skipped,
            "not checked: it has had no event since the nodes started".into(),
            "aesp audit sink test",
        )
    } else {
        Check::ok(&name, format!("{} takes events, {} behind", sink.target, roughly(lag)))
    }
}

async fn backup(client: &Client) -> Check {
    match ask(client.backup().get_backup_status(v1::GetBackupStatusRequest {})).await {
        Ok(status) if status.target == WAL_ARCHIVE => on_postgres(&status, SystemClock.now()),
        Ok(status) => restorable(&status, SystemClock.now()),
        Err(failure) => without_backup_status(&failure),
    }
}

fn without_backup_status(failure: &Failure) -> Check {
    let command = "aesp backup status";
    // The error has no code of its own.
    if failure.message() == aesp_backup::ops::Error::Unconfigured.to_string() {
        return Check::of(BACKUP, Status::Warning, failure, command);
    }
    // The node has just answered, so what is unavailable is something that backups need.
    if failure.has_code(ErrorCode::ServiceUnavailable) {
        return Check::of(BACKUP, Status::Failed, failure, command);
    }
    Check::unanswered(BACKUP, failure, command)
}

fn restorable(status: &v1::BackupStatus, now: Timestamp) -> Check {
    // The archive's restore point is then another store's, and isn't shown.
    if let Some(remedy) = foreign_archive_remedy(&status.trouble) {
        return Check::new(BACKUP, Status::Failed, status.trouble.clone(), remedy);
    }
    let age = now.since(Timestamp(status.restorable_to_ms));
    let point = match status.restorable_to_ms {
        0 => format!("nothing can be restored from {} yet", status.target),
        _ => format!("{} restores to {} ago", status.target, roughly(age)),
    };
    if !status.trouble.is_empty() {
        Check::new(BACKUP, Status::Failed, format!("{}; {point}", status.trouble), "aesp backup status")
    } else if age > LATE {
        Check::new(BACKUP, Status::Warning, point, "aesp backup now --wait 5m")
    } else if status.drill_due {
        Check::new(BACKUP, Status::Warning, format!("{point}, but no recent drill has passed"), "aesp drill")
    } else {
        Check::ok(BACKUP, point)
    }
}

/// Only a drill shows that PostgreSQL's backups can be restored, with a WAL archive or without.
fn on_postgres(status: &v1::BackupStatus, now: Timestamp) -> Check {
    let age = now.since(Timestamp(status.restorable_to_ms));
    let is_archived = status.restorable_to_ms > 0;
    let archive = if is_archived {
        format!("PostgreSQL archived WAL {} ago", roughly(age))
    } else {
        "PostgreSQL reports no archived WAL".to_owned()
    };
    if !status.trouble.is_empty() {
        return Check::new(
            BACKUP,
            Status::Failed,
            status.trouble.clone(),
            "check the server's archive_command",
        );
    }
    if is_archived && age > WAL_LATE {
        return Check::new(
            BACKUP,
            Status::Warning,
            archive,
            "set the server's archive_timeout to 5min or less",
        );
    }
    match &status.last_drill {
        Some(drill) if !status.drill_due => {
            let drilled = roughly(now.since(Timestamp(drill.at_ms)));
            Check::ok(BACKUP, format!("{archive}; a drill passed {drilled} ago"))
        }
        _ => {
            let next = "restore a backup into a scratch server, then: aesp drill --restored URL";
            Check::new(BACKUP, Status::Warning, format!("{archive}; no recent drill has passed"), next)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn doctor_fails_on_a_bucket_that_refuses_or_throttles() {
        for cause in
            [aesp_backup::Error::Refused("403".into()), aesp_backup::Error::Unavailable("503".into())]
        {
            let error = Error::from(aesp_backup::ops::Error::Archive(cause));
            let check = without_backup_status(&Failure::from(error));
            assert!(check.status == Status::Failed && check.remedy.contains("bucket"), "{check:?}");
        }
    }

    #[test]
    fn doctor_says_how_a_replaced_store_gets_an_archive() {
        use aesp_backup::{ClusterId, Error as Archive, Version};
        let older = Archive::StoreBehind { archive: Version(9), store: Version(1) };
        let new = Archive::OtherCluster { expected: ClusterId("a".into()), found: ClusterId("b".into()) };
        for cause in [older, new] {
            let error = aesp_backup::ops::Error::Archive(cause);
            let trouble = aesp_proto::chain(&error);
            let component = v1::ComponentStatus { name: "backup".into(), error: trouble.clone() };
            let node = v1::ClusterNode { components: vec![component], ..Default::default() };
            for check in [
                components::of_cluster(&[node]).unwrap(),
                restorable(&v1::BackupStatus { trouble, ..Default::default() }, Timestamp(0)),
                without_backup_status(&Failure::from(Error::from(error))),
            ] {
                assert_eq!(check.status, Status::Failed);
                assert!(check.remedy.contains("empty location in backup.target"), "{check:?}");
                assert!(check.remedy.contains("store.path"), "{check:?}");
            }
        }
    }

    #[test]
    fn on_postgresql_only_a_drill_makes_backups_good() {
        let now = Timestamp(1_800_000_000_000);
        let drill = v1::Drill { at_ms: now.0 - 60_000, passed: true, ..Default::default() };
        let status = |restorable_to_ms, last_drill| {
            on_postgres(&v1::BackupStatus { restorable_to_ms, last_drill, ..Default::default() }, now).status
        };
        assert_eq!(status(now.0 - 400_000, None), Status::Warning);
        assert_eq!(status(now.0 - 400_000, Some(drill.clone())), Status::Ok);
        assert_eq!(status(0, Some(drill.clone())), Status::Ok);
        assert_eq!(status(now.0 - 7_200_000, Some(drill)), Status::Warning);
    }

    #[test]
    fn doctor_warns_of_an_old_or_missing_restore_point() {
        let now = Timestamp(1_800_000_000_000);
        let at =
            |restorable_to_ms| restorable(&v1::BackupStatus { restorable_to_ms, ..Default::default() }, now);
        assert_eq!(at(now.0 - 2_000).status, Status::Ok);
        assert_eq!(at(0).status, Status::Warning);
        let old = at(now.0 - 7_200_000);
        assert!(old.status == Status::Warning && old.finding.ends_with("2 hours ago"), "{old:?}");
    }
}
