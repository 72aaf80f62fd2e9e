//! The check of what the nodes themselves report as failing.

use std::{
    net::{Ipv4Addr, SocketAddr},
    time::Duration,
};

use aesp_backup::ops::foreign_archive_remedy;
use aesp_outbound::{Endpoint, Http};
use aesp_proto::v1;
use aesp_sdk::Client;
use futures::future::join_all;
use tonic_health::pb::{
    HealthCheckRequest, health_check_response::ServingStatus, health_client::HealthClient,
};

use super::{
    check::{Check, Status},
    host::ask,
};

pub(super) const NAME: &str = "components";

const READINESS_TIMEOUT: Duration = Duration::from_secs(2);

/// Each component, with the command that tells more about it.
const COMPONENTS: [(&str, &str); 12] = [
    ("store", "restore access to the store, then: aesp doctor"),
    ("audit", "restore access to the store, then: aesp doctor"),
    ("actors", "read the node's log and restart it, then: aesp doctor"),
    ("cluster", "aesp cluster status"),
    ("peers", "aesp cluster status"),
    (
        "keys",
        "restore the node's access to its key provider, whose answer is in the node's log, then: aesp doctor",
    ),
    ("jobs", "aesp cluster status --jobs"),
    ("backup", "aesp backup status"),
    ("alerts", "aesp alert receivers test NAME"),
    ("witnesses", "aesp audit witnesses"),
    ("secrets", "make the secrets readable that the node's log names, then: aesp doctor"),
    ("services", "read the node's log and repair that service, then: aesp doctor"),
];

/// Judges the components of all nodes. Returns nothing if no node reports any.
pub(super) fn of_cluster(nodes: &[v1::ClusterNode]) -> Option<Check> {
    if nodes.iter().all(|node| node.components.is_empty()) {
        return None;
    }
    let mut problems = Vec::new();
    for node in nodes {
        if node.components.is_empty() {
            let finding = format!("not checked: {} did not report its components", node.name);
            problems.push(Check::new(NAME, Status::Skipped, finding, "on that node, run: aesp doctor"));
        }
        for v1::ComponentStatus { name, error } in node.components.iter().filter(|one| !one.error.is_empty())
        {
            problems.push(failed(name, format!("{name} fails on {}: {error}", node.name)));
        }
    }
    Some(Check::worst(problems, Check::ok(NAME, "no node reports a failure")))
}

/// Judges the components of the node that answers, by the gRPC health service, which needs no credentials and gives no reasons.
/// Those come from `metrics`, the listener of the node on this machine.
pub(super) async fn of_node(client: &Client, metrics: Option<SocketAddr>) -> Check {
    let statuses = join_all(COMPONENTS.map(|(name, _)| Box::pin(status(client, name)))).await;
    if statuses.iter().all(Option::is_none) {
        return Check::new(NAME, Status::Skipped, "not checked: no node reports any", "aesp cluster status");
    }
    let readiness = match metrics {
        Some(address) if statuses.contains(&Some(ServingStatus::NotServing)) => {
            Box::pin(readiness(address)).await.unwrap_or_default()
        }
        _ => String::new(),
    };
    let mut problems = Vec::new();
    for ((name, _), status) in COMPONENTS.into_iter().zip(statuses) {
        if status == Some(ServingStatus::NotServing) {
            problems.push(failed(name, finding(name, &readiness)));
        }
    }
    Check::worst(problems, Check::ok(NAME, "the node that answers reports no failure"))
}

/// Returns the text of `/readyz?verbose`, whatever its status.
async fn readiness(mut address: SocketAddr) -> Option<String> {
    if address.ip().is_unspecified() {
        address.set_ip(Ipv4Addr::LOCALHOST.into());
    }
    let url = format!("http://{address}/readyz?verbose");
    let client = Http::new(&Endpoint::new("readiness", url.as_str(), READINESS_TIMEOUT)).ok()?;
    let request = http::Request::get(url).body(Vec::<u8>::new().into()).ok()?;
    let answer = client.send(request).await.ok()?;
    Some(String::from_utf8_lossy(answer.body()).into_owned())
}

fn finding(component: &str, readiness: &str) -> String {
    let prefix = format!("[-] {component}: ");
    match readiness.lines().find_map(|line| line.strip_prefix(prefix.as_str())) {
        Some(cause) => format!("{component} fails: {cause}"),
        None => format!("{component} fails (/readyz?verbose says why)"),
    }
}

/// Returns nothing for a component that the node doesn't have.
async fn status(client: &Client, component: &str) -> Option<ServingStatus> {
    let mut health = HealthClient::new(client.channel());
    let request = HealthCheckRequest { service: format!("aesp.{component}") };
    ask(health.check(request)).await.ok().map(|answer| answer.status())
}

fn failed(component: &str, finding: String) -> Check {
    let mut drills = ["aesp drill", "aesp drill --restored URL"].into_iter();
    if component == "backup"
        && let Some(drill) = drills.find(|drill| finding.ends_with(*drill))
    {
        return Check::new(NAME, Status::Failed, finding, drill);
    }
    if let Some(remedy) = foreign_archive_remedy(&finding) {
        return Check::new(NAME, Status::Failed, finding, remedy);
    }
    let known = COMPONENTS.iter().find(|(name, _)| *name == component);
    Check::new(NAME, Status::Failed, finding, known.map_or("aesp cluster status", |(_, remedy)| *remedy))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn doctor_shows_the_cause_that_the_readiness_probe_has() {
        let readiness = "keys: refused\n[+] store\n[-] keys: the key provider refuses this node\n";
        assert_eq!(finding("keys", readiness), "keys fails: the key provider refuses this node");
        assert_eq!(finding("store", readiness), "store fails (/readyz?verbose says why)");
    }

    #[test]
    fn doctor_names_the_drill_that_the_store_takes() {
        for command in ["aesp drill", "aesp drill --restored URL"] {
            let check = failed("backup", format!("the last recovery drill failed; run: {command}"));
            assert_eq!(check.remedy, command);
        }
    }

    #[test]
    fn doctor_fails_on_any_component_of_any_node() {
        let node = |error: &str| v1::ClusterNode {
            name: "n2".into(),
            components: vec![v1::ComponentStatus { name: "of a later release".into(), error: error.into() }],
            ..Default::default()
        };
        assert_eq!(of_cluster(&[node("")]).unwrap().status, Status::Ok);
        assert!(of_cluster(&[v1::ClusterNode::default()]).is_none());
        let check = of_cluster(&[v1::ClusterNode::default(), node(""), node("it is down")]).unwrap();
        assert!(check.status == Status::Failed && check.finding.contains("on n2: it is down"), "{check:?}");
    }
}
