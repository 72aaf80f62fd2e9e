//! New indicators against what the log has seen.

use std::time::Duration;

use aesp_audit::Event;
use aesp_cluster::{Fence, Ownership};
use aesp_proto::{
    Clock, EventId, Incarnation, PrincipalId,
    v1::{EventType, Outcome},
};
use aesp_storage::Scan;
use aesp_supervision::TenantJob;
use proptest::prelude::*;

use super::*;
use crate::{
    past::Past,
    sightings::{Bucket, PER_ROW, Sighting, step},
};

const TENANT: TenantId = TenantId::from_bytes([7; 16]);
const AGENT: PrincipalId = PrincipalId::from_bytes([1; 16]);
const DAY: Duration = Duration::from_secs(86_400);

impl World {
    async fn with_tenant() -> Self {
        let world = Self::new().await;
        world.wiring.store.run(|tx| Box::pin(tx.create_tenant_keys(TENANT))).await.unwrap();
        world
    }

    async fn take_over(&self, node: u64) -> Fence {
        let epochs = self.wiring.store.run(move |tx| Box::pin(tx.claim_shards(node))).await.unwrap();
        Ownership::all(Incarnation(node), &epochs).fence(TENANT.as_bytes()).unwrap()
    }

    fn call(&self, source: &str, destinations: &str) -> Event {
        let mut event = Event::new(
            &self.wiring.entropy,
            TENANT,
            EventType::ToolInvocation,
            "tool.invoke",
            Outcome::Success,
        );
        event.principal = Some(AGENT);
        event.details.source_ip = source.to_owned();
        event.details.fields.push((aesp_destination::DESTINATIONS.to_owned(), destinations.to_owned()));
        event
    }

    async fn follow(&self, fence: Fence, events: Vec<Event>) {
        self.wiring.recorder.append(events).await.unwrap();
        let now = self.clock.now();
        while self.wiring.store.run(move |tx| Box::pin(step(tx, TENANT, fence, now))).await.unwrap() {}
    }

    /// Returns the job of a node that has just read this list.
    async fn past(&self, list: &str) -> Past {
        let mut node = self.node(&self.list(list)).await;
        refresh(&mut node).await.unwrap();
        Past::new(node.intel(), self.wiring.clone())
    }

    async fn matches(&self) -> Vec<String> {
        let events = self.events(TENANT, "threat.indicator").await;
        let past = events.iter().filter(|event| event.metadata.contains_key("past"));
        let mut all = Vec::from_iter(
            past.map(|event| format!("{} {}", event.metadata["match"], event.metadata["indicator"])),
        );
        all.sort();
        all
    }
}

#[tokio::test]
async fn a_new_indicator_is_matched_against_the_past_once_also_across_failover() {
    let world = World::with_tenant().await;
    let fence = world.take_over(1).await;
    let calls = vec![
        world.call("192.0.2.9", "a.evil.example"),
        world.call("192.0.2.9", "good.example a.evil.example"),
    ];
    let last = calls[1].id.to_string();
    world.follow(fence, calls).await;
    let mut node = world.node(&world.list("other.example")).await;
    let mut past = Past::new(node.intel(), world.wiring.clone());
    for (list, expected) in [("other.example", 0), ("evil.example\n192.0.2.0/24", 2)] {
        world.list(list);
        refresh(&mut node).await.unwrap();
        past.run(TENANT, fence).await.unwrap();
        assert_eq!(world.matches().await.len(), expected);
    }
    for event in world.events(TENANT, "threat.indicator").await {
        assert_eq!((&*event.metadata["feed"], &event.metadata["source_event"]), ("bad", &last));
        assert_eq!(event.principal_id, AGENT.to_string());
    }

    let list = "evil.example\n192.0.2.0/24\n192.0.0.0/16";
    let new_fence = world.take_over(2).await;
    assert!(world.past(list).await.run(TENANT, fence).await.is_err());
    world.follow(new_fence, vec![world.call("192.0.2.9", "a.evil.example")]).await;
    world.past(list).await.run(TENANT, new_fence).await.unwrap();
    assert_eq!(
        world.matches().await,
        ["destination evil.example", "source 192.0.0.0/16", "source 192.0.2.0/24"]
    );
}

#[tokio::test]
async fn a_match_says_how_to_find_the_other_accounts_that_went_there() {
    let world = World::with_tenant().await;
    let fence = world.take_over(1).await;
    let mut earlier = world.call("192.0.2.9", "evil.example");
    earlier.principal = Some(PrincipalId::from_bytes([2; 16]));
    world.follow(fence, vec![earlier, world.call("192.0.2.9", "evil.example bad.example")]).await;
    world.past("evil.example\nbad.example").await.run(TENANT, fence).await.unwrap();
    let events = world.events(TENANT, "threat.indicator").await;
    assert_eq!(events.len(), 2);
    for event in events {
        let names_others = event.reason.ends_with("aesp audit search --start 30d --text evil.example");
        assert_eq!(names_others, event.metadata["indicator"] == "evil.example", "{}", event.reason);
    }
}

#[tokio::test]
async fn the_host_of_a_command_matches_with_the_tool_of_its_last_call() {
    let world = World::with_tenant().await;
    let fence = world.take_over(1).await;
    for tool in ["fetch", "shell"] {
        let mut call = world.call("", "");
        call.details.resource = format!("tool:{tool}@1.0.0");
        call.details.fields.push((aesp_destination::INDIRECT_HOSTS.to_owned(), "evil.example".to_owned()));
        world.follow(fence, vec![call]).await;
    }
    world.past("evil.example").await.run(TENANT, fence).await.unwrap();
    assert_eq!(world.matches().await, ["destination evil.example"]);
    assert_eq!(world.events(TENANT, "threat.indicator").await[0].metadata["tool"], "shell");
}

#[tokio::test]
async fn flagged_calls_clients_reports_and_failed_logins_blame_nobody_again() {
    let world = World::with_tenant().await;
    let fence = world.take_over(1).await;
    let mut flag = Event { action: "threat.indicator".into(), ..world.call("", "") };
    flag.details.fields = [("match", "destination"), ("indicator", "flagged.example")]
        .map(|(a, b)| (a.into(), b.into()))
        .into();
    let reported = Event { external: true, ..world.call("", "reported.example") };
    let login =
        Event { kind: EventType::Authentication, outcome: Outcome::Failure, ..world.call("192.0.2.9", "") };
    world.follow(fence, vec![flag, world.call("", "flagged.example"), reported, login]).await;
    world.past("flagged.example\nreported.example\n192.0.2.9").await.run(TENANT, fence).await.unwrap();
    assert_eq!(world.matches().await, ["source 192.0.2.9"]);
    assert_eq!(world.events(TENANT, "threat.indicator").await[1].principal_id, "");
}

#[tokio::test]
async fn every_sighting_of_a_long_log_is_kept_for_thirty_days() {
    let world = World::with_tenant().await;
    let fence = world.take_over(1).await;
    let hosts = |call: u32| Vec::from_iter((0..20).map(|n| format!("h{call}-{n}.evil.example"))).join(" ");
    world.follow(fence, (0..30).map(|call| world.call("", &hosts(call))).collect()).await;
    world.clock.advance(DAY * 29);
    world.past("evil.example").await.run(TENANT, fence).await.unwrap();
    assert_eq!(world.matches().await.len(), 600);

    world.clock.advance(DAY * 2);
    world.past("h1-1.evil.example").await.run(TENANT, fence).await.unwrap();
    assert_eq!(world.matches().await.len(), 600);
    let rows = world.wiring.store.run(|tx| Box::pin(tx.scan::<Bucket>(TENANT, Scan::default())));
    assert!(rows.await.unwrap().is_empty());
}

proptest! {
    #[test]
    fn a_row_keeps_the_values_that_were_seen_last(values in prop::collection::vec(0..40_u8, 0..200)) {
        let mut row = Bucket::default();
        let mut expected = Vec::new();
        for (at, value) in (0..).map(Timestamp).zip(values.iter().map(u8::to_string)) {
            let seen = Sighting { has_others: false, value: value.clone(), event: EventId::from_bytes([0; 16]), principal: None, at, tool: None, reported: Vec::new() };
            prop_assert_eq!(row.note(seen), !expected.contains(&value));
            expected.retain(|other| *other != value);
            expected.insert(0, value);
            expected.truncate(PER_ROW);
        }
        let mut kept = Vec::from_iter(row.0.into_iter().map(|seen| seen.value));
        kept.sort();
        expected.sort();
        prop_assert_eq!(kept, expected);
    }
}
