//! What a call's event says of the values that left unmasked.

use super::*;

const RESULT: &str = r#"{"help": "desk@help.example", "card": "4111 1111 1111 1111"}"#;

/// Masks the result by these rules, and returns the labels of what left unmasked.
async fn labels(rules: &Value, direction: Direction, enforce: bool) -> String {
    let fixture = Fixture::new().await;
    let rules = Rules::read(&rules.to_string()).unwrap();
    let mut data = fixture.call(SESSION).await;
    let json = bytes::Bytes::from_static(RESULT.as_bytes());
    let findings = fixture.privacy.scan(&rules, &mut data, &json, None).await.unwrap();
    let types = findings.iter().map(|finding| &finding.data_type);
    let actions = types.map(|one| (one.name.clone(), rules.action(one, direction, "lookup"))).collect();
    let plan = Plan { direction, actions: &actions, enforce, schema: None, restore: &HashMap::new() };
    drop(data.mask(&json, &findings, plan));
    data.unmasked_field().map(|(_, labels)| labels).unwrap_or_default()
}

#[tokio::test]
async fn every_way_past_the_mask_is_on_record() {
    let gdpr = |key: &str, entry: Value| json!({ "presets": ["gdpr"], key: [entry] });
    for (rules, expected) in [
        (json!({ "presets": ["gdpr"] }), ""),
        (json!({ "presets": ["pci"] }), "pii"),
        (json!({}), "pci; pii"),
        (gdpr("rules", json!({ "labels": ["pci"], "action": "allow" })), "pci; pii"),
        (gdpr("allow", json!({ "patterns": ["4111.*"] })), "pci; pii"),
        (gdpr("allow", json!({ "pointers": ["/help"] })), "pii"),
        (gdpr("allow", json!({ "values": ["desk@help.example"] })), ""),
        (gdpr("allow", json!({ "values": ["4111 1111 1111 1111"] })), "pci"),
        (json!({ "rules": [{ "labels": ["pci"], "action": "refuse" }] }), ""),
    ] {
        assert_eq!(labels(&rules, Direction::Results, true).await, expected, "{rules}");
    }
    assert_eq!(labels(&json!({ "presets": ["gdpr"] }), Direction::Results, false).await, "pci; pii");
    assert_eq!(labels(&json!({}), Direction::Arguments, true).await, "");
}
