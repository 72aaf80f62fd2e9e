//! Whose the values of a record are, and what an erasure, an export and a hold make of that.

use aesp_proto::HoldId;
use aesp_retention::{HoldScope, NewHold, place_hold};

use super::*;

const PHONE: &str = "+44 20 7946 0958";

impl Fixture {
    /// Returns a result's tokens, once they are stored.
    pub(super) async fn tokenized(&self, session: SessionId, document: &Value) -> Value {
        let mut data = self.call(session).await;
        let tokens = parsed(&masked(&mut data, document, None, Action::Tokenize));
        self.keep(&mut data).await;
        tokens
    }

    pub(super) async fn reverses(&self, session: SessionId, token: &Value) -> bool {
        assert!(token.as_str().is_some_and(|token| token_in(token).is_some()), "{token} is no token");
        self.restored(session, token.to_string().as_bytes()).await.is_ok()
    }

    pub(super) async fn erase(&self, identifier: &str) -> Result<Linked, aesp_proto::Error> {
        let subject = self.subject(identifier).await;
        let holds = Holds::check(&self.store, TENANT, subject).await?;
        let mut erasure = Erasure { holds, reason: "asked".into(), by: AGENT, at: self.clock.now() };
        let linked = erasure.erase_linked(&self.store).await?;
        self.destroy(Some(subject)).await;
        Ok(linked)
    }

    pub(super) async fn forget(&self, subject: PrincipalId, has_data: bool) {
        let holds = Holds::check(&self.store, TENANT, subject).await.unwrap();
        let erasure = &Erasure { holds, reason: "asked".into(), by: AGENT, at: self.clock.now() };
        self.store.run_borrowing(move |tx| Box::pin(erasure.forget(tx, has_data))).await.unwrap();
    }

    pub(super) async fn hold(&self, identifier: &str) -> HoldId {
        let id = HoldId::from_bytes([5; 16]);
        let scope = HoldScope { principal: Some(self.subject(identifier).await), from: None, to: None };
        let new =
            NewHold { scope, reason: "case".into(), at: self.clock.now(), by: AGENT, of_platform: false };
        self.store.run(move |tx| Box::pin(place_hold(tx, TENANT, id, new.clone()))).await.unwrap();
        id
    }

    /// Returns what an export has of a result for review.
    pub(super) async fn exported(&self, document: &Value, identifier: &str, is_named: bool) -> Value {
        let data = self.call(SESSION).await;
        let json = document.to_string().into_bytes();
        let findings = data.detector.scan(&json, &Hints::default()).unwrap();
        let subject = self.subject(identifier).await;
        let parts = parts_of(&data.keys, &json, &findings, subject, is_named, &LookUp::default());
        parsed(&parts.doubtful.content_json.unwrap())
    }
}

#[tokio::test]
async fn somebody_whom_a_record_names_is_erased_apart_from_it() {
    let record =
        json!({ "email": "ada@example.org", "last_name": "Byron", "owner_email": "sales@example.com" });
    for (erased, is_hers) in [("ada@example.org", true), ("sales@example.com", false)] {
        let fixture = Fixture::new().await;
        let tokens = fixture.tokenized(SESSION, &record).await;
        fixture.erase(erased).await.unwrap();
        assert_eq!(fixture.reverses(SESSION, &tokens["last_name"]).await, !is_hers, "{erased}");
        assert_eq!(fixture.reverses(SESSION, &tokens["owner_email"]).await, is_hers, "{erased}");
    }
}

#[tokio::test]
async fn a_record_with_two_addresses_or_many_phones_keeps_its_owner() {
    let fixture = Fixture::new().await;
    let phones = Vec::from_iter((10..40).map(|end| format!("+44 20 7946 09{end}")));
    let many = fixture.tokenized(SESSION, &json!({ "email": "ada@example.org", "phones": phones })).await;
    let two = json!({ "from": "ada@example.org", "to": "bob@example.org", "dob": "1984-03-09" });
    let two = fixture.tokenized(SESSION, &two).await;
    fixture.erase("ada@example.org").await.unwrap();
    for token in [&many["phones"][0], &many["phones"][29], &two["dob"]] {
        assert!(!fixture.reverses(SESSION, token).await, "{token}");
    }
    assert!(fixture.reverses(SESSION, &two["to"]).await);
}

#[tokio::test]
async fn her_value_goes_also_where_a_later_call_had_it_alone() {
    let fixture = Fixture::new().await;
    let later = SessionId::from_bytes([3; 16]);
    fixture
        .tokenized(SESSION, &json!({ "email": "ada@example.org", "last_name": "Byron", "phone": PHONE }))
        .await;
    let name = fixture.tokenized(SESSION, &json!({ "last_name": "Byron" })).await;
    let phone = fixture.tokenized(later, &json!({ "phone": PHONE })).await;
    assert_eq!(fixture.erase("ada@example.org").await.unwrap().token_copies, 2);
    assert!(!fixture.reverses(SESSION, &name["last_name"]).await);
    assert!(!fixture.reverses(later, &phone["phone"]).await);
}

#[tokio::test]
async fn captured_content_goes_with_any_of_its_subjects_unless_another_is_held() {
    for is_held in [false, true] {
        let fixture = Fixture::new().await;
        let mut data = fixture.call(SESSION).await;
        masked(&mut data, &customers(), None, Action::Redact);
        let group = data.capture().unwrap().subject;
        fixture.keep(&mut data).await;
        fixture.store.run(move |tx| Box::pin(tx.subject_sealer(TENANT, group))).await.unwrap();
        if is_held {
            fixture.hold("ada@example.org").await;
        }
        assert_eq!(fixture.erase("bob@example.org").await.unwrap().capture_keys, usize::from(!is_held));
        let keys = fixture.store.run(move |tx| Box::pin(tx.audit_subjects(TENANT, group))).await.unwrap();
        assert_eq!(keys.len(), usize::from(is_held));
    }
}

#[tokio::test]
async fn captured_content_of_a_long_list_goes_with_those_in_its_beginning() {
    let fixture = Fixture::new().await;
    let mut data = fixture.call(SESSION).await;
    let people =
        Value::from_iter((0..1_100).map(|number| json!({ "email": format!("p{number}@example.org") })));
    masked(&mut data, &people, None, Action::Redact);
    let group = fixture.privacy.capture_alone(&data).await.unwrap().unwrap().subject;
    fixture.store.run(move |tx| Box::pin(tx.subject_sealer(TENANT, group))).await.unwrap();
    // A redacted record has 28 bytes, so the log's 4,096 end in the 147th.
    assert_eq!(fixture.erase("p150@example.org").await.unwrap().capture_keys, 0);
    assert_eq!(fixture.erase("p145@example.org").await.unwrap().capture_keys, 1);
}

#[tokio::test]
async fn an_erasure_reaches_more_groups_than_one_transaction_has() {
    let fixture = Fixture::new().await;
    let groups = capture::GROUPS_AT_ONCE + 1;
    for number in 0..groups {
        let mut data = fixture.call(SESSION).await;
        let pair = json!([{ "email": "ada@example.org" }, { "email": format!("p{number}@example.org") }]);
        masked(&mut data, &pair, None, Action::Redact);
        let group = fixture.privacy.capture_alone(&data).await.unwrap().unwrap().subject;
        fixture.store.run(move |tx| Box::pin(tx.subject_sealer(TENANT, group))).await.unwrap();
    }
    assert_eq!(fixture.erase("p0@example.org").await.unwrap().capture_keys, 1);
    fixture.hold("p0@example.org").await;
    assert_eq!(fixture.erase("ada@example.org").await.unwrap().capture_keys, groups - 1);
}

#[tokio::test]
async fn a_hold_keeps_the_sessions_that_concerned_its_subject() {
    let fixture = Fixture::new().await;
    let other = SessionId::from_bytes([3; 16]);
    fixture.tokenized(SESSION, &customers()[0]).await;
    fixture.tokenized(other, &customers()[1]).await;
    fixture.hold("ada@example.org").await;
    let now = fixture.clock.now();
    for (id, expected) in [(SESSION, true), (other, false)] {
        let session =
            EndedSession { id, principal: AGENT, on_behalf_of: None, created_at: now, ended_at: now };
        let is_held = fixture.store.run(move |tx| Box::pin(is_session_held(tx, TENANT, session))).await;
        assert_eq!(is_held.unwrap(), expected);
    }
    let by_card = fixture.erase("4111111111111111").await.unwrap_err();
    assert_eq!(by_card.code(), ErrorCode::RetentionPolicyViolation);
    fixture.erase("bob@example.org").await.unwrap();
}

#[tokio::test]
async fn an_export_has_her_whole_record_and_nothing_of_others() {
    let fixture = Fixture::new().await;
    let ada = json!({ "email": "ada@example.org", "notes": "moved in May", "password": "Wint3r-Otter", "owner_email": "sales@example.com" });
    let bob = json!({ "email": "bob@example.org", "notes": "in arrears" });
    let hers = json!({ "email": "ada@example.org", "notes": "moved in May", "password": "[PASSWORD]", "owner_email": "[EMAIL_ADDRESS]" });
    let list = json!([ada, bob]);
    assert_eq!(fixture.exported(&list, "ada@example.org", true).await, json!([hers, null]));
    for result in [json!({ "text": list.to_string() }), list] {
        assert_eq!(fixture.exported(&result, "ada@example.org", false).await, json!([hers]));
    }
    assert_eq!(fixture.exported(&customers()[0], "C-17", true).await, customers()[0]);
    let text = json!({ "type": "text", "text": customers()[0].to_string() });
    let twice = json!({ "content": [text], "structuredContent": customers()[0] });
    assert_eq!(fixture.exported(&twice, "C-17", true).await, twice);
}

#[tokio::test]
async fn recipients_have_their_first_and_last_day() {
    let fixture = Fixture::new().await;
    let first = fixture.clock.now();
    fixture.tokenized(SESSION, &customers()).await;
    fixture.clock.advance(40 * DAY);
    fixture.tokenized(SESSION, &customers()).await;
    let now = fixture.clock.now();
    let bob = fixture.subject("bob@example.org").await;
    let found = fixture.store.run(move |tx| Box::pin(recipients(tx, TENANT, bob, now))).await.unwrap();
    let [one] = &found[..] else { panic!("{found:?}") };
    assert_eq!([&one.tool, &one.direction, &one.form], ["lookup", "results", "tokenize"]);
    assert_eq!([one.first_at_ms, one.last_at_ms], [first.0, now.0]);
    fixture.forget(bob, true).await;
    assert!(
        fixture.store.run(move |tx| Box::pin(recipients(tx, TENANT, bob, now))).await.unwrap().is_empty()
    );
}

#[tokio::test]
async fn a_result_too_large_for_repeats_records_its_recipients() {
    let fixture = Fixture::new().await;
    let people =
        Vec::from_iter((0..10_001).map(|number| json!({ "email": format!("u{number}@example.org") })));
    let mut data = fixture.call(SESSION).await;
    masked(&mut data, &json!(people), None, Action::Redact);
    let event = Event::new(
        &Entropy::from_seed(1),
        TENANT,
        EventType::ToolInvocation,
        "tool.invoke",
        Outcome::Success,
    );
    fixture.privacy.keep(&mut data, &event, true).await.unwrap();
    let now = fixture.clock.now();
    let one = fixture.subject("u77@example.org").await;
    let found = fixture.store.run(move |tx| Box::pin(recipients(tx, TENANT, one, now))).await.unwrap();
    assert_eq!(found.len(), 1);
}

#[tokio::test]
async fn a_token_names_its_subject_until_she_is_erased() {
    let fixture = Fixture::new().await;
    fixture.tokenized(SESSION, &customers()[1]).await;
    let tokens = fixture.tokenized(SessionId::from_bytes([3; 16]), &customers()[0]).await;
    let token = tokens["email"].as_str().unwrap();
    for named in [token, token.trim_matches(['<', '>'])] {
        let name = SubjectName::resolve(&fixture.store, TENANT, named, fixture.clock.now()).await.unwrap();
        assert_eq!(name.identifier, "ada@example.org");
    }
    let in_session = |session: [u8; 16]| format!("{token}@{}", SessionId::from_bytes(session));
    let name = SubjectName::resolve(&fixture.store, TENANT, &in_session([3; 16]), fixture.clock.now())
        .await
        .unwrap();
    assert_eq!((name.identifier.as_str(), name.token.as_deref()), ("ada@example.org", Some(token)));
    assert!(
        SubjectName::resolve(&fixture.store, TENANT, &in_session([2; 16]), fixture.clock.now())
            .await
            .is_err()
    );
    fixture.erase("ada@example.org").await.unwrap();
    for (named, cause) in [(token, "was erased"), ("<EMAIL_ADDRESS_0123>", "mistyped")] {
        let refusal =
            SubjectName::resolve(&fixture.store, TENANT, named, fixture.clock.now()).await.unwrap_err();
        assert!(refusal.message().contains(cause), "{refusal}");
    }
    assert_eq!(token_in("CUSTOMER_0123456789abcdef"), None);
}

#[tokio::test]
async fn a_hold_that_would_protect_nothing_is_refused() {
    let fixture = Fixture::new().await;
    let tokens =
        fixture.tokenized(SESSION, &json!({ "last_name": "Byron", "email": "ada@example.org" })).await;
    for (named, can_be_held) in [
        (tokens["last_name"].as_str().unwrap(), false),
        ("Ada Byron <ada@example.org>", false),
        ("mailto:ada@example.org", false),
        ("tel:+442079460958", false),
        ("ada@example.org.", false),
        ("[EMAIL_ADDRESS:89b2a2363a8f9e3d]", false),
        ("Ada Byron", false),
        (tokens["email"].as_str().unwrap(), true),
        ("not.seen.yet@example.org", true),
        (PHONE, true),
    ] {
        let name = SubjectName::resolve(&fixture.store, TENANT, named, fixture.clock.now()).await.unwrap();
        let subject = fixture.subject(&name.identifier).await;
        let checked = name.check_can_be_held(&fixture.store, TENANT, subject).await;
        assert_eq!(checked.is_ok(), can_be_held, "{named}");
        let checked = name.check_identifies(&fixture.store, TENANT, subject, fixture.clock.now()).await;
        assert_eq!(checked.is_ok(), can_be_held || named == "Ada Byron", "{named}");
    }
}

#[tokio::test]
async fn an_unknown_identifier_with_brackets_or_quotes_can_be_exported_and_erased() {
    let fixture = Fixture::new().await;
    for named in ["customers[17]", "[17]", "\"C-17\"", "C*17"] {
        let name = SubjectName::resolve(&fixture.store, TENANT, named, fixture.clock.now()).await.unwrap();
        let subject = fixture.subject(&name.identifier).await;
        let checked = name.check_identifies(&fixture.store, TENANT, subject, fixture.clock.now()).await;
        assert!(checked.is_ok(), "{named}");
    }
}

#[tokio::test]
async fn an_export_request_that_an_erasure_overtakes_is_named_and_closed_as_such() {
    let fixture = Fixture::new().await;
    let store = &fixture.store;
    let now = fixture.clock.now();
    let address = "ada@example.org";
    let ada = fixture.subject(address).await;
    let kind = SubjectRequestKind::Export;
    let asked = OpenSubjectRequestRequest {
        subject: address.into(),
        kind: kind.into(),
        ..OpenSubjectRequestRequest::default()
    };
    let asked = &asked;
    let id = SubjectRequestId::from_bytes([4; 16]);
    store.run_borrowing(move |tx| Box::pin(open_request(tx, TENANT, id, ada, asked, now))).await.unwrap();
    fixture.tokenized(SESSION, &json!({ "email": address })).await;
    let linked = fixture.erase(address).await.unwrap();

    let holds = Holds::check(store, TENANT, ada).await.unwrap();
    let erasure = &Erasure { holds, reason: "asked".into(), by: AGENT, at: now };
    let name = SubjectName { identifier: address.into(), token: None };
    let erased = &Erased {
        name,
        is_account: false,
        has_data: true,
        has_other_spelling: false,
        captures_content: false,
        linked,
        salt: [0; 16],
    };
    let statement =
        store.run_borrowing(move |tx| Box::pin(certificate(tx, erasure, erased, 1))).await.unwrap();
    assert!(statement["remains"]["contracts"].is_string(), "{statement}");
    let warnings = erasure_warnings(address, &statement);
    assert!(warnings.iter().any(|warning| warning.contains(&id.to_string())), "{warnings:?}");

    store.run(move |tx| Box::pin(close_requests_of(tx, TENANT, ada, kind, false, now))).await.unwrap();
    let listed = store.run(move |tx| Box::pin(requests(tx, TENANT, None, "", 10, now))).await.unwrap();
    assert!(listed.requests[0].resolution.contains("erased before the export"), "{listed:?}");
}

#[tokio::test]
async fn an_erasure_that_found_nothing_outranks_earlier_and_undated_grants() {
    let fixture = Fixture::new().await;
    let store = &fixture.store;
    let ada = fixture.subject("C-17").await;
    let now = fixture.clock.now();
    store.run(move |tx| Box::pin(note_erasure(tx, TENANT, ada, now))).await.unwrap();
    fixture.forget(ada, false).await;
    assert!(!has_data(store, TENANT, ada, now).await.unwrap());
    for (granted_at_ms, is_valid) in [(0, false), (now.0 - 1, false), (now.0 + 1, true)] {
        let subject = "C-17".into();
        let purpose = "marketing".into();
        let consents = &[Consent { subject, purpose, granted_at_ms, ..Consent::default() }];
        store
            .run_borrowing(move |tx| Box::pin(put_consents(tx, TENANT, consents, false, now)))
            .await
            .unwrap();
        assert_eq!(fixture.may(ada).await, is_valid, "{granted_at_ms}");
    }
}

#[tokio::test]
async fn a_pasted_spelling_stays_the_subject_that_was_stored_under_it() {
    let fixture = Fixture::new().await;
    let now = fixture.clock.now();
    let pasted = "+44\u{a0}20\u{a0}7946\u{a0}0933";
    let resolved =
        async || SubjectName::resolve(&fixture.store, TENANT, pasted, now).await.unwrap().identifier;
    assert_eq!(resolved().await, "+44 20 7946 0933");

    let consent = [Consent { subject: pasted.into(), purpose: "marketing".into(), ..Consent::default() }];
    let stored = fixture.store.run_borrowing(|tx| Box::pin(put_consents(tx, TENANT, &consent, true, now)));
    stored.await.unwrap();
    assert_eq!(resolved().await, pasted);
}
