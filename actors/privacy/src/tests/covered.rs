//! Findings that cover others.

use super::*;

const NOTES: &str = "from pq@example.org, password=Zx81kkq9!";

/// Masks a result by a preset and rules, with types of the tenant that cover built-in ones.
async fn shown(
    fixture: &Fixture,
    preset: &str,
    rules: Value,
    document: Value,
) -> Result<Value, aesp_proto::Error> {
    let rules = with_types(preset, &rules);
    let scope = fixture.call(SESSION).await.scope;
    let mut data = fixture.privacy.begin(scope, &rules).await.unwrap();
    let json = document.to_string().into_bytes();
    let findings = data.detector.scan(&json, &Hints::default()).unwrap();
    let direction = Direction::Results;
    let types = with_covered(&findings).map(|finding| &finding.data_type);
    let actions = types.map(|one| (one.name.clone(), rules.action(one, direction, "lookup"))).collect();
    let plan = Plan { direction, actions: &actions, enforce: true, schema: None, restore: &HashMap::new() };
    let masked = data.mask(&json, &findings, plan)?;
    fixture.keep(&mut data).await;
    Ok(parsed(&masked))
}

fn with_types(preset: &str, rules: &Value) -> Arc<Rules> {
    let types = json!([
        { "name": "CLINICAL", "fields": ["notes"], "labels": ["phi"] },
        { "name": "PROJECT", "words": ["Mercer"], "labels": ["trade-secret"] },
        { "name": "ORDER_NO", "patterns": ["[0-9]{9,10}"], "labels": ["internal"] },
    ]);
    Rules::read(&json!({ "presets": [preset], "rules": rules, "types": types }).to_string()).unwrap()
}

#[tokio::test]
async fn a_finding_that_passes_exposes_none_that_is_masked() {
    let fixture = Fixture::new().await;
    let rules = json!([{ "labels": ["pii"], "action": "redact" }]);
    let record = json!({ "notes": NOTES, "last_name": "Mercer", "ssn": "536904399" });
    let expected = json!({
        "notes": "from [EMAIL_ADDRESS], password=[PASSWORD]", "last_name": "[PERSON]", "ssn": "[US_SSN]",
    });
    assert_eq!(shown(&fixture, "gdpr", rules, record).await.unwrap(), expected);
    let login = shown(&fixture, "pci", json!([]), json!({ "password": "Zx81kk@example.org" })).await;
    assert_eq!(login.unwrap(), json!({ "password": "[PASSWORD]" }));
}

#[tokio::test]
async fn a_refused_finding_refuses_whatever_covers_it() {
    let fixture = Fixture::new().await;
    for preset in ["gdpr", "hipaa"] {
        let rules = json!([{ "labels": ["secret"], "action": "refuse" }]);
        let refusal = shown(&fixture, preset, rules, json!({ "notes": NOTES })).await.unwrap_err();
        assert!(refusal.message().ends_with("the type PASSWORD"), "{refusal:?}");
    }
}

#[tokio::test]
async fn a_masked_cover_gets_the_strictest_action_of_what_it_covers() {
    let fixture = Fixture::new().await;
    let masked = shown(&fixture, "hipaa", json!([]), json!({ "notes": NOTES })).await;
    assert_eq!(masked.unwrap(), json!({ "notes": "[CLINICAL]" }));
}

#[tokio::test]
async fn an_identifier_links_the_finding_that_covers_it() {
    for record in [
        json!({ "notes": "from z@example.org" }),
        json!({ "email": "ada@example.org", "notes": "referred by z@example.org" }),
    ] {
        let fixture = Fixture::new().await;
        let tokens = shown(&fixture, "hipaa", json!([]), record.clone()).await.unwrap();
        assert!(token_in(tokens["notes"].as_str().unwrap()).is_some(), "{tokens}");
        let scope = fixture.call(SESSION).await.scope;
        let token = [tokens["notes"].as_str().unwrap()];
        assert!(fixture.privacy.restore(&scope, &token).await.is_ok());

        let json = record.to_string().into_bytes();
        let findings = with_types("hipaa", &json!([])).detector().scan(&json, &Hints::default()).unwrap();
        let keys = fixture.call(SESSION).await.keys;
        let subject = fixture.subject("z@example.org").await;
        let parts = parts_of(&keys, &json, &findings, subject, false, &LookUp::default());
        assert!(parts.certain.values.iter().any(|finding| finding.value == "z@example.org"));

        fixture.erase("z@example.org").await.unwrap();
        assert!(fixture.privacy.restore(&scope, &token).await.is_err());
    }
}
