use aesp_alerts::Status;

use crate::fixture::{World, config};

const RULES: &str = r#"
[[rules]]
name = "forced"
kind = "sequence"
steps = [{ events = { actions = ["door.knock"] }, count = 2 }, { events = { actions = ["door.open"] } }]
window = "1h"
group_by = ["network"]
labels = { threat = "true", authenticated = "true" }

[[rules]]
name = "crowd"
kind = "distinct"
distinct = "source_ip"
events = { actions = ["door.*"] }
count = 3
window = "1h"
"#;

#[tokio::test(flavor = "multi_thread")]
async fn each_new_owner_continues_a_correlation_and_the_last_records_it() {
    let world = World::new().await;
    let events = [("door.knock", "192.0.2.1"), ("door.knock", "192.0.2.2"), ("door.open", "192.0.2.3")];
    for (node, (action, address)) in (1..).zip(events) {
        let running = world.start(node, &config(Vec::new())).await;
        if node == 1 {
            world.apply(&running, RULES).await;
        }
        assert!(world.alerts(Status::Any).await.is_empty());
        world.log(action, address, 1).await;
        running.look().await;
    }
    let listed = world.alerts(Status::Firing).await;
    let fired = world.events("alert.fired").await;
    assert_eq!((listed.len(), fired.len()), (2, 2), "{listed:?}");
    let alert = &listed.iter().find(|one| one.alert.rule == "forced").unwrap().alert;
    let fields = &fired.iter().find(|event| event.metadata["alertname"] == "forced").unwrap().metadata;
    let found =
        ["alert_id", "severity", "network", "threat", "authenticated"].map(|name| fields[name].as_str());
    assert_eq!(found, [&*alert.id.to_string(), "medium", "192.0.2.0/24", "true", "false"]);
    assert!(fields["events"].ends_with(&format!(" {}", world.events("door.open").await[0].event_id)));
}
