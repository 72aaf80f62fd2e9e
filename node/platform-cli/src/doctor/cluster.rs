//! The checks of the nodes, their clocks and their background jobs.

use std::{collections::BTreeSet, time::Duration};

use aesp_proto::{Clock, SystemClock, TenantId, Timestamp, v1};
use aesp_sdk::Client;

use super::{
    check::{Check, Status, roughly},
    components,
    host::ask,
};

const PEERS: &str = "peers";
const CLOCK: &str = "clock";
const JOBS: &str = "background jobs";
const SHOW_JOBS: &str = "aesp cluster status --jobs";
pub(super) const NAMES: [&str; 3] = [PEERS, CLOCK, JOBS];

/// A node stops serving when its clock is off by more than this.
const SKEW_LIMIT_MS: u64 = 1_000;
const OVERDUE_MS: u64 = 60_000;
/// From here on, the node itself counts a job as failing.
const HANGING_MS: u64 = 600_000;
/// For how long a node that died and did not return is reported.
const MISSED_FOR_MS: i64 = 24 * 3_600_000;

pub(super) async fn checks(client: &Client) -> Vec<Check> {
    let status = ask(client.cluster().get_cluster_status(v1::GetClusterStatusRequest {})).await;
    let reported = status.as_ref().ok().and_then(|status| components::of_cluster(&status.nodes));
    let mut checks = vec![match reported {
        Some(check) => check,
        None => components::of_node(client, None).await,
    }];
    checks.extend(match status {
        Ok(status) => {
            [peers(client, &status).await, clock(&status.nodes), jobs(&status.nodes, SystemClock.now())]
        }
        Err(failure) => NAMES.map(|name| Check::unanswered(name, &failure, "aesp cluster status")),
    });
    checks
}

async fn peers(client: &Client, status: &v1::ClusterStatus) -> Check {
    let mut problems = missing(client, &status.nodes).await;
    for node in &status.nodes {
        let (level, what) = if node.damaged {
            (Status::Failed, "has a damaged lease row".to_owned())
        } else if node.lease_age_ms > node.lease_ms {
            (Status::Failed, "has stopped renewing its lease".to_owned())
        } else if node.state != "serving" {
            (Status::Warning, format!("is {}", node.state))
        } else if node.incarnation != status.answered_by
            && (node.protocol.is_none() || node.alive == Some(false))
        {
            (Status::Failed, format!("can't be reached at {}", node.endpoint))
        } else {
            continue;
        };
        let remedy = "read that node's log, and see: aesp cluster status";
        problems.push(Check::new(PEERS, level, format!("{} {what}", node.name), remedy));
    }
    let names: Vec<_> = status.nodes.iter().map(|node| node.name.as_str()).collect();
    Check::worst(problems, Check::ok(PEERS, format!("serving: {}", names.join(", "))))
}

/// Finds nodes that died and have not returned. The cluster forgets them within seconds, so only the audit log knows.
async fn missing(client: &Client, nodes: &[v1::ClusterNode]) -> Vec<Check> {
    let now = SystemClock.now();
    let recent = async |action: &str| {
        let request = v1::QueryEventsRequest {
            tenant_id: TenantId::PLATFORM.to_string(),
            start_ms: now.0 - MISSED_FOR_MS,
            event_types: vec![v1::EventType::SystemEvent.into()],
            action: action.into(),
            newest_first: true,
            page: Some(v1::Page { limit: 1_000, cursor: String::new() }),
            ..Default::default()
        };
        ask(client.audit().query_events(request)).await.map(|answer| answer.events)
    };
    let (died, left) = match (recent("cluster.node_died").await, recent("cluster.node_left").await) {
        (Ok(died), Ok(left)) => (died, left),
        (Err(failure), _) | (_, Err(failure)) => {
            return vec![Check::unanswered(PEERS, &failure, "aesp cluster status")];
        }
    };
    let mut seen: BTreeSet<_> = nodes.iter().map(|node| &node.name).collect();
    let mut problems = Vec::new();
    for death in &died {
        let Some(name) = death.metadata.get("name") else { continue };
        // A node that an operator declares dead may be recorded as removed first.
        let follows = |event: &v1::AuditEvent| {
            event.timestamp_ms > death.timestamp_ms
                || event.metadata.get("node") == death.metadata.get("node")
        };
        let stopped = left.iter().any(|event| event.metadata.get("name") == Some(name) && follows(event));
        if seen.insert(name) && !stopped {
            let ago = roughly(now.since(Timestamp(death.timestamp_ms)));
            let remedy = format!(
                "start it on its machine with aesp node, or if it is retired: aesp cluster remove {name}"
            );
            problems.push(Check::new(
                PEERS,
                Status::Warning,
                format!("{name} died {ago} ago and is not back"),
                &remedy,
            ));
        }
    }
    problems
}

fn clock(nodes: &[v1::ClusterNode]) -> Check {
    if nodes.len() < 2 {
        return Check::new(
            CLOCK,
            Status::Skipped,
            "not checked: a single node has no clock to compare with",
            "",
        );
    }
    let skews = nodes.iter().filter_map(|node| Some((node.skew_ms?.unsigned_abs(), &node.name)));
    let Some((skew_ms, name)) = skews.max() else {
        return Check::new(
            CLOCK,
            Status::Skipped,
            "not checked: no skew is known yet",
            "aesp cluster status",
        );
    };
    if skew_ms <= SKEW_LIMIT_MS / 2 {
        return Check::ok(CLOCK, format!("the nodes are within {skew_ms} ms of their median"));
    }
    let status = if skew_ms > SKEW_LIMIT_MS { Status::Failed } else { Status::Warning };
    let finding = format!("{name} is {skew_ms} ms off the median; the limit is {SKEW_LIMIT_MS} ms");
    Check::new(CLOCK, status, finding, "synchronise its clock with NTP, then: aesp doctor")
}

fn jobs(nodes: &[v1::ClusterNode], now: Timestamp) -> Check {
    let mut problems = Vec::new();
    let mut report = |status, finding, remedy: &str| problems.push(Check::new(JOBS, status, finding, remedy));
    for node in nodes {
        if node.jobs.is_empty() {
            report(Status::Skipped, format!("not checked: {} did not report its jobs", node.name), SHOW_JOBS);
        }
        for job in &node.jobs {
            if !job.error.is_empty() {
                let tried = match job.failed_at_ms {
                    0 => String::new(),
                    at => format!(" when last tried, {} ago", roughly(now.since(Timestamp(at)))),
                };
                let finding = format!("{} failed on {}{tried}: {}", job.name, node.name, job.error);
                report(
                    Status::Failed,
                    finding,
                    &format!("if the cause is gone, its next run clears this; see: {SHOW_JOBS}"),
                );
            } else if job.lag_ms > OVERDUE_MS {
                let lag = roughly(Duration::from_millis(job.lag_ms));
                let status = if job.lag_ms > HANGING_MS { Status::Failed } else { Status::Warning };
                report(status, format!("{} is {lag} overdue on {}", job.name, node.name), SHOW_JOBS);
            }
        }
    }
    Check::worst(problems, Check::ok(JOBS, "none fails or is overdue"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn doctor_says_when_a_failing_job_was_last_tried() {
        let now = Timestamp(1_800_000_000_000);
        let finding = |failed_at_ms| {
            let job = v1::JobStatus {
                name: "cleanup".into(),
                error: "denied".into(),
                failed_at_ms,
                ..Default::default()
            };
            jobs(&[v1::ClusterNode { name: "n1".into(), jobs: vec![job], ..Default::default() }], now).finding
        };
        assert_eq!(finding(now.0 - 40_000), "cleanup failed on n1 when last tried, 40 seconds ago: denied");
        assert_eq!(finding(0), "cleanup failed on n1: denied");
    }

    #[test]
    fn doctor_judges_the_clock_that_is_furthest_off() {
        let node = |skew_ms| v1::ClusterNode { skew_ms, ..Default::default() };
        let with = |skew_ms| clock(&[node(Some(0)), node(Some(skew_ms))]).status;
        assert_eq!([20, 700, -1_500].map(with), [Status::Ok, Status::Warning, Status::Failed]);
        assert_eq!(clock(&[node(None), node(None)]).status, Status::Skipped);
    }
}
