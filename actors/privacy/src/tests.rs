use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
    time::Duration,
};

use aesp_audit::Event;
use aesp_proto::{
    Clock, Entropy, ErrorCode, ManualClock, PrincipalId, SessionId, SubjectRequestId, TenantId, Timestamp,
    v1::{Consent, EventType, OpenSubjectRequestRequest, Outcome, SubjectRequestKind},
};
use aesp_storage::{AuditKeyName, Destroyed, Store};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::{consent::has_basis, *};

mod copies;
mod covered;
mod edits;
mod encodings;
mod erasure;
mod hidden_values;
mod holds;
mod later_mentions;
mod look_up;
mod nested;
mod people;
mod preview;
mod tall_rows;
mod texts;
mod unlinked;
mod unmasked;
mod write_back;

const TENANT: TenantId = TenantId::from_bytes([7; 16]);
const AGENT: PrincipalId = PrincipalId::from_bytes([1; 16]);
const SESSION: SessionId = SessionId::from_bytes([2; 16]);
const DAY: Duration = Duration::from_secs(86_400);
const MASKS: [Action; 4] = [Action::Partial, Action::Hash, Action::Tokenize, Action::Redact];

struct Fixture {
    store: Store,
    clock: Arc<ManualClock>,
    privacy: Privacy,
    rules: Arc<Rules>,
}

impl Fixture {
    async fn new() -> Self {
        let store = Store::for_tests();
        let clock = Arc::new(ManualClock::new(Timestamp(1_800_000_000_000)));
        store.run(|tx| Box::pin(tx.create_tenant_keys(TENANT))).await.unwrap();
        let wiring = Wiring { store: store.clone(), clock: clock.clone(), names: None };
        let privacy = Privacy::new(wiring, &prometheus::Registry::new()).unwrap();
        Self { store, clock, privacy, rules: Rules::read("{}").unwrap() }
    }

    async fn call(&self, session: SessionId) -> CallData {
        let scope = Scope { tenant: TENANT, session, account: AGENT, tool: "lookup".into() };
        self.privacy.begin(scope, &self.rules).await.unwrap()
    }

    async fn keep(&self, data: &mut CallData) -> Vec<u8> {
        let event = Event::new(
            &Entropy::from_seed(1),
            TENANT,
            EventType::ToolInvocation,
            "tool.invoke",
            Outcome::Success,
        );
        let outcome = Unsealed { place: b"place", plaintext: b"outcome" };
        let prepared = self.privacy.prepare(data, &event, true, Some(outcome)).await.unwrap();
        self.privacy.store(&prepared.rows).await.unwrap();
        prepared.sealed.unwrap()
    }

    /// Returns the document with the values behind its tokens.
    async fn restored(&self, session: SessionId, json: &[u8]) -> Result<Value, aesp_proto::Error> {
        let mut data = self.call(session).await;
        let mut findings = data.detector.scan(json, &Hints::default()).unwrap();
        findings.retain(|finding| finding.data_type.name == TOKEN);
        let restore = self
            .privacy
            .restore(
                &data.scope,
                &Vec::from_iter(std::collections::BTreeSet::from_iter(
                    findings.iter().map(|found| found.value.as_str()),
                )),
            )
            .await?;
        let plan = Plan {
            direction: Direction::Arguments,
            actions: &BTreeMap::new(),
            enforce: true,
            schema: None,
            restore: &restore,
        };
        Ok(serde_json::from_slice(&data.mask(json, &findings, plan)?).unwrap())
    }

    async fn subject(&self, identifier: &str) -> PrincipalId {
        pseudonym(&self.call(SESSION).await.keys, identifier).unwrap()
    }

    /// Destroys the subject's key, or without one, every partition's.
    async fn destroy(&self, subject: Option<PrincipalId>) {
        let destroyed = self.store.run(move |tx| {
            Box::pin(async move {
                let names: Vec<_> = match subject {
                    Some(subject) => tx
                        .audit_subjects(TENANT, subject)
                        .await?
                        .into_iter()
                        .map(AuditKeyName::Subject)
                        .collect(),
                    None => {
                        tx.audit_partitions(TENANT).await?.into_iter().map(AuditKeyName::Partition).collect()
                    }
                };
                for name in names {
                    let why =
                        Destroyed { at: Timestamp(0), by: None, rule: String::new(), reason: String::new() };
                    tx.destroy_audit_key(TENANT, name, &why).await?;
                }
                tx.rename_tenant_keys(TENANT).await
            })
        });
        destroyed.await.unwrap();
    }

    async fn opens(&self, sealed: &[u8]) -> bool {
        self.store.run_borrowing(|tx| Box::pin(open(tx, TENANT, b"place", sealed))).await.unwrap().is_some()
    }

    async fn may(&self, subject: PrincipalId) -> bool {
        let now = self.clock.now();
        self.store.run(move |tx| Box::pin(has_basis(tx, TENANT, subject, "Marketing", now))).await.unwrap()
    }
}

fn masked(data: &mut CallData, document: &Value, schema: Option<&Value>, action: Action) -> Vec<u8> {
    let json = document.to_string().into_bytes();
    let findings = data.detector.scan(&json, &Hints { schema, known: &[] }).unwrap();
    let actions = with_covered(&findings).map(|finding| (finding.data_type.name.clone(), action)).collect();
    let plan = Plan {
        direction: Direction::Results,
        actions: &actions,
        enforce: true,
        schema,
        restore: &HashMap::new(),
    };
    data.mask(&json, &findings, plan).unwrap()
}

fn parsed(json: &[u8]) -> Value {
    serde_json::from_slice(json).unwrap()
}

fn customers() -> Value {
    json!([
        { "first_name": "Ada", "last_name": "Byron", "email": "ada@example.org", "card": "4111 1111 1111 1111" },
        { "first_name": "Bob", "last_name": "Byron", "email": "bob@example.org" },
    ])
}

fn block_on<T>(work: impl Future<Output = T>) -> T {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(work)
}

#[tokio::test]
async fn each_action_has_its_form_and_no_record_has_a_value() {
    let fixture = Fixture::new().await;
    let mut forms = Vec::new();
    for action in MASKS {
        let mut data = fixture.call(SESSION).await;
        let document =
            json!({ "card": "4111-1111-1111-1111", "ada@example.org": { "note": "mail bob@example.org" } });
        let text = String::from_utf8(masked(&mut data, &document, None, action)).unwrap();
        let recorded = format!("{:?} {data:?}", data.report.fields());
        for value in ["4111-", "ada@", "bob@"] {
            assert!(!text.contains(value) && !recorded.contains(value), "{text} {recorded}");
        }
        assert!(recorded.contains("/*/note") && recorded.contains("pci; pii"), "{recorded}");
        forms.push(parsed(text.as_bytes())["card"].as_str().unwrap().to_owned());
    }
    assert_eq!((forms[0].as_str(), forms[3].as_str()), ("************1111", "[CREDIT_CARD]"));
    assert!(forms[1].starts_with("[CREDIT_CARD:") && forms[2].starts_with("<CREDIT_CARD_"), "{forms:?}");
    // A hash joins records across sessions and spellings; a token does neither.
    let mut other = fixture.call(SessionId::from_bytes([3; 16])).await;
    assert_eq!(
        parsed(&masked(&mut other, &json!({ "card": "4111111111111111" }), None, Action::Hash))["card"],
        forms[1]
    );
    assert_ne!(
        parsed(&masked(&mut other, &json!({ "card": "4111-1111-1111-1111" }), None, Action::Tokenize))["card"],
        forms[2]
    );
    assert_eq!([partial("EMAIL_ADDRESS", "é\"a@bü.org"), partial("PERSON", "Ada")], ["***@b*.org", "****"]);
}

#[tokio::test]
async fn an_erasure_takes_one_customers_tokens_and_every_outcome_with_her_in_it() {
    let fixture = Fixture::new().await;
    let mut data = fixture.call(SESSION).await;
    let tokens = parsed(&masked(&mut data, &customers(), None, Action::Tokenize));
    let outcome = fixture.keep(&mut data).await;
    let back = async |token: &Value| fixture.restored(SESSION, token.to_string().as_bytes()).await;
    assert_eq!(back(&tokens).await.unwrap(), customers());
    let elsewhere = fixture.restored(SessionId::from_bytes([3; 16]), tokens.to_string().as_bytes()).await;
    assert_eq!(elsewhere.unwrap_err().code(), ErrorCode::InvalidRequest);
    let retyped = tokens[0]["card"].as_str().unwrap().replace("CREDIT_CARD", "EMAIL_ADDRESS");
    assert!(back(&retyped.into()).await.is_err(), "a tool that may have addresses would get a card");
    assert!(fixture.opens(&outcome).await);

    // Any identifier of the record will do, in any spelling.
    fixture.destroy(Some(fixture.subject("4111-1111-1111-1111").await)).await;
    for field in ["first_name", "email", "card"] {
        assert!(back(&tokens[0][field]).await.is_err(), "{field}");
    }
    assert_eq!(back(&tokens[1]).await.unwrap(), customers()[1], "he shares a surname with her");
    assert!(!fixture.opens(&outcome).await);

    // Read again, she is new data, under the same tokens.
    let mut data = fixture.call(SESSION).await;
    masked(&mut data, &customers(), None, Action::Tokenize);
    let outcome = fixture.keep(&mut data).await;
    assert_eq!(back(&tokens).await.unwrap(), customers());
    fixture.destroy(None).await;
    assert!(
        back(&tokens[1]["email"]).await.is_err() && !fixture.opens(&outcome).await,
        "retention has ended"
    );
}

#[tokio::test]
async fn a_value_that_the_tool_got_comes_back_as_its_token_whatever_the_rules_say() {
    let fixture = Fixture::new().await;
    let mut data = fixture.call(SESSION).await;
    let tokens = parsed(&masked(&mut data, &customers(), None, Action::Tokenize));
    fixture.keep(&mut data).await;
    let mut data = fixture.call(SESSION).await;
    data.was_restored("EMAIL_ADDRESS", "ada@example.org");
    let back =
        parsed(&masked(&mut data, &json!(["ada@example.org", "bob@example.org"]), None, Action::Record));
    assert_eq!(back, json!([tokens[0]["email"], "bob@example.org"]));
    let inflated = json!(vec![&tokens[0]["email"]; 70_000]).to_string();
    assert!(fixture.restored(SESSION, inflated.as_bytes()).await.unwrap_err().message().contains("1 MiB"));
}

#[tokio::test]
async fn the_purge_removes_what_sessions_that_are_gone_left_behind() {
    let fixture = Fixture::new().await;
    let kept = SessionId::from_bytes([3; 16]);
    let mut tokens = Vec::new();
    for session in [SESSION, kept] {
        let mut data = fixture.call(session).await;
        tokens.push(masked(&mut data, &customers(), None, Action::Tokenize));
        fixture.keep(&mut data).await;
    }
    let flows = async || {
        fixture.store.run(|tx| Box::pin(flows(tx, TENANT, "lookup", "", 100))).await.unwrap().flows.len()
    };
    assert_eq!(flows().await, 3);
    fixture.clock.advance(401 * DAY);
    fixture
        .privacy
        .purge(TENANT, &move |_, session| Box::pin(async move { Ok(session == kept) }))
        .await
        .unwrap();
    assert!(
        fixture.restored(SESSION, &tokens[0]).await.is_err()
            && fixture.restored(kept, &tokens[1]).await.is_ok()
    );
    let ada = fixture.subject("ADA@example.org").await;
    assert_eq!(
        fixture.store.run(move |tx| Box::pin(next_session(tx, TENANT, ada, None))).await.unwrap(),
        Some(kept)
    );
    assert_eq!(flows().await, 0);
}

#[tokio::test]
async fn consent_ends_by_expiry_and_withdrawal_and_an_old_record_does_not_bring_it_back() {
    let fixture = Fixture::new().await;
    let ada = fixture.subject("C-17").await;
    let store = &fixture.store;
    let start = fixture.clock.now();
    let put = async |granted_at: Timestamp, reinstate| {
        let subject = "C-17".into();
        let purpose = "marketing".into();
        let now = fixture.clock.now();
        let granted_at_ms = granted_at.0;
        let expires_at_ms = start.plus(10 * DAY).0;
        let consents = [Consent { subject, purpose, granted_at_ms, expires_at_ms, ..Consent::default() }];
        store
            .run_borrowing(|tx| Box::pin(put_consents(tx, TENANT, &consents, reinstate, now)))
            .await
            .unwrap()
            .0
            .stored
    };
    let withdraw = async || {
        fixture.clock.advance(DAY);
        let now = fixture.clock.now();
        store.run(move |tx| Box::pin(withdraw(tx, TENANT, ada, "C-17", "", now))).await.unwrap();
    };
    assert!(!fixture.may(ada).await);
    assert_eq!(put(start, false).await, 1);
    assert!(fixture.may(ada).await && !fixture.may(fixture.subject("c-17").await).await);
    withdraw().await;
    assert_eq!(
        (put(start, false).await, put(Timestamp(0), false).await, fixture.may(ada).await),
        (0, 0, false)
    );
    assert_eq!((put(start.plus(2 * DAY), false).await, fixture.may(ada).await), (1, true));
    withdraw().await;
    assert_eq!((put(start, true).await, fixture.may(ada).await), (1, true));
    fixture.destroy(None).await;
    assert!(fixture.may(ada).await, "no retention rule ends it");
    fixture.clock.advance(8 * DAY);
    assert!(!fixture.may(ada).await);
    withdraw().await;
    withdraw().await;
    assert_eq!(
        put(Timestamp(fixture.clock.now().0 - 1), false).await,
        0,
        "she agreed again, and withdrew again"
    );
}

#[tokio::test]
async fn a_request_is_reported_once_when_it_is_due_soon_and_once_when_it_is_overdue() {
    let fixture = Fixture::new().await;
    let entropy = Entropy::from_seed(1);
    let asked = OpenSubjectRequestRequest {
        subject: "C-17".into(),
        kind: SubjectRequestKind::Export.into(),
        ..Default::default()
    };
    let id = SubjectRequestId::random(&entropy);
    let subject = fixture.subject("C-17").await;
    let now = fixture.clock.now();
    fixture
        .store
        .run_borrowing(|tx| Box::pin(open_request(tx, TENANT, id, subject, &asked, now)))
        .await
        .unwrap();
    let mut reported = Vec::new();
    for day in 1..40 {
        let events =
            fixture.store.run_borrowing(|tx| Box::pin(reminders(tx, TENANT, &entropy, now.plus(day * DAY))));
        reported.extend(events.await.unwrap().into_iter().map(|event| (day, event.action)));
    }
    assert_eq!(reported, [(21, "privacy.request_due".into()), (29, "privacy.request_overdue".into())]);
}

#[test]
fn the_first_rule_that_matches_comes_before_the_presets() {
    let rules = json!({ "presets": ["gdpr", "hipaa"], "rules": [
        { "types": ["EMAIL_ADDRESS"], "tools": ["crm_*"], "direction": "results", "action": "partial" },
        { "labels": ["secret"], "direction": "arguments", "action": "refuse" },
    ] });
    let rules = Rules::read(&rules.to_string()).unwrap();
    let action = |name: &str, direction, tool| {
        rules.action(rules.detector().data_type(name).unwrap(), direction, tool)
    };
    assert_eq!(action("EMAIL_ADDRESS", Direction::Results, "crm_find"), Action::Partial);
    assert_eq!(action("EMAIL_ADDRESS", Direction::Results, "mail"), Action::Tokenize);
    assert_eq!(action("EMAIL_ADDRESS", Direction::Arguments, "crm_find"), Action::Record);
    assert_eq!(action(BINARY, Direction::Results, "mail"), Action::Refuse);
    for (rules, why) in [
        (json!({ "rules": [{ "types": ["EMAIL"], "action": "redact" }] }), "rule 1: there is no type"),
        (json!({ "rules": [{ "labels": ["personal"], "action": "redact" }] }), "no type has the label"),
        (json!({ "rules": [{ "tools": ["a*b"], "action": "redact" }] }), "prefix"),
        (json!({ "rules": [{ "action": "hide" }] }), "hide"),
        (json!({ "preset": ["gdpr"] }), "unknown field"),
    ] {
        let refusal = Rules::read(&rules.to_string()).unwrap_err();
        assert!(refusal.contains(why), "{refusal}");
    }
    assert_eq!(
        ["MASK:Tokenise", "redact", "mask:hide", "log it", "audit:p"].map(Action::of_obligation),
        [Some(Action::Tokenize), Some(Action::Redact), Some(Action::Refuse), None, None]
    );
}

/// A document with personal data, and a schema that describes it as narrowly as an author could.
fn described() -> impl Strategy<Value = (Value, Value)> {
    let text = prop_oneof![
        "[a-z]{1,8}@example\\.(org|com)",
        Just("4111111111111111".to_owned()),
        Just("call +1 415 555 2671 or write to ada@example.org".to_owned()),
        "[A-Z][a-z\"'\\\\é]{2,8}",
    ];
    let leaf = (text, 0..6_u8).prop_map(|(text, how)| {
        let length = text.chars().count();
        match how {
            0 => (json!(text), json!({ "enum": [text, "other"] })),
            1 => (json!(text), json!({ "type": "string", "minLength": length, "maxLength": length, "pattern": "^[^<\\[*]+$" })),
            2 => (json!(text), json!({ "oneOf": [{ "const": text }, { "type": "string", "pattern": "^[<\\[*]" }, { "type": "null" }] })),
            3 => (json!(text), json!({ "type": "string", "not": { "pattern": "[<\\[*]" } })),
            4 => (json!(4_111_111_111_111_111_u64), json!({ "type": "integer", "minimum": 1, "multipleOf": 1 })),
            _ => (json!(json!({ "last_name": text }).to_string()), json!({ "type": "string", "if": { "pattern": "PERSON" }, "then": false })),
        }
    });
    leaf.prop_recursive(3, 12, 3, |inner| {
        let name = prop::sample::select(vec!["email", "first_name", "card_number", "pattern", "ada@example.org", "bob@example.org"]);
        prop_oneof![
            prop::collection::vec(inner.clone(), 1..3).prop_map(|items| {
                let (values, schemas): (Vec<_>, Vec<_>) = items.into_iter().unzip();
                let unique = values.first() != values.get(1);
                (json!(values), json!({ "type": "array", "items": { "anyOf": schemas }, "uniqueItems": unique }))
            }),
            prop::collection::btree_map(name, inner, 1..4).prop_map(|members| {
                let value: BTreeMap<_, _> = members.iter().map(|(name, (value, _))| (*name, value)).collect();
                let (by_pattern, declared): (BTreeMap<_, _>, BTreeMap<_, _>) =
                    members.iter().map(|(name, (_, schema))| (*name, schema)).partition(|(name, _)| name.starts_with("bob"));
                let required = Vec::from_iter(declared.keys());
                let schema = json!({
                    "properties": declared, "required": required, "patternProperties": by_pattern, "additionalProperties": false,
                    "minProperties": members.len(), "propertyNames": { "pattern": "^[a-z]" },
                });
                (json!(value), schema)
            }),
        ]
    })
}

proptest! {
    #[test]
    fn a_masked_result_satisfies_the_schema_that_clients_are_shown((document, schema) in described(), action in prop::sample::select(&MASKS)) {
        prop_assert!(jsonschema::is_valid(&schema, &document));
        let mut data = block_on(async { Fixture::new().await.call(SESSION).await });
        let masked = parsed(&masked(&mut data, &document, Some(&schema), action));
        prop_assert!(jsonschema::is_valid(&relax_result(&schema), &masked), "{}", masked);
    }

    #[test]
    fn tokens_come_back_as_their_values_at_any_depth(name in "[A-Z][a-z\"'\\\\é ]{2,12}[a-z]", mail in "[a-f]{1,8}@example\\.org", depth in 0..3_usize) {
        let nest = |value: Value| (0..depth).fold(value, |value, _| json!({ "text": value.to_string() }));
        let record = json!({ "last_name": name, "note": format!("write to {mail}, please") });
        let back = block_on(async {
            let fixture = Fixture::new().await;
            let mut data = fixture.call(SESSION).await;
            let tokens = parsed(&masked(&mut data, &record, None, Action::Tokenize));
            assert!(!tokens.to_string().contains(&mail), "{tokens}");
            fixture.keep(&mut data).await;
            // As Go's encoder writes them.
            let sent = nest(tokens).to_string().replace('<', "\\u003c").replace('>', "\\u003e");
            fixture.restored(SESSION, sent.as_bytes()).await.unwrap()
        });
        prop_assert_eq!(back, nest(record));
    }

    #[test]
    fn a_stream_is_masked_the_same_however_it_is_cut(cuts in prop::collection::btree_set(1..120_usize, 0..40), action in prop::sample::select(&MASKS)) {
        let text = "Her card is 4111 1111 1111 1111. Write to ada@example.org,\nor pay to DE89 3704 0044 0532 0130 00 by Friday. That is all for today";
        let mut data = block_on(async { Fixture::new().await.call(SESSION).await });
        let whole = parsed(&masked(&mut data, &json!(text), None, action));
        let mut scanner = StreamScanner::new(Detector::builtin(), None, Vec::new());
        let mut scanned = Vec::new();
        let edges: Vec<_> = [0].into_iter().chain(cuts).chain([text.len()]).collect();
        for edge in edges.windows(2) {
            scanned.extend(scanner.push(json!({ "delta": text[edge[0]..edge[1]] }).to_string().into()).unwrap());
        }
        scanned.extend(scanner.finish().unwrap());
        prop_assert_eq!(scanned.len(), edges.len() - 1);
        let actions = data.detector.types().map(|data| (data.name.clone(), action)).collect();
        let plan = Plan { direction: Direction::Results, actions: &actions, enforce: true, schema: None, restore: &HashMap::new() };
        let parts = scanned.iter().map(|chunk| parsed(&data.mask(&chunk.json, &chunk.findings, plan).unwrap())["delta"].as_str().unwrap().to_owned());
        prop_assert_eq!(json!(parts.collect::<String>()), whole);
    }
}
