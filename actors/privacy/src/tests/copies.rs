//! An erasure removes the copies of the subject's tokens, or its certificate names them.

use super::*;

const ADA: &str = "ada@example.org";
const PHONE: &str = "+44 20 7946 0958";
const HIS_PHONE: &str = "+44 20 7946 0959";
const IBAN: &str = "NL91ABNA0417164300";
const HIS_IBAN: &str = "DE89370400440532013000";

fn hers() -> Value {
    json!({ "full_name": "Ada Byron", "email": ADA, "phone": PHONE, "iban": IBAN })
}

fn his() -> Value {
    json!({ "full_name": "Bob Yeo", "email": "bob@example.org", "phone": HIS_PHONE, "iban": HIS_IBAN })
}

fn one(data_type: &str, reason: Reason) -> Reversible {
    Reversible { data_type: data_type.to_owned(), reason, values: 1 }
}

fn lists() -> [Value; 8] {
    [
        json!({ "phones": [PHONE, HIS_PHONE] }),
        json!({ "text": format!("SMS sent to {PHONE} and {HIS_PHONE}") }),
        json!({ "text": format!("Direct debits failed: {IBAN}, {HIS_IBAN}") }),
        json!({ "group_concat(iban)": format!("{HIS_IBAN},{IBAN}") }),
        json!({ "text": format!("Could not reach {PHONE} about {HIS_IBAN}") }),
        json!({ "email": "desk@example.org", "phones": [PHONE, HIS_PHONE] }),
        json!({ "emails": [ADA, "bob@example.org"], "phones": [PHONE, HIS_PHONE] }),
        json!({ "full_name": ["Ada Byron", "Bob Yeo"], "phones": [PHONE, HIS_PHONE] }),
    ]
}

#[tokio::test]
async fn a_list_keeps_none_of_her_values_and_takes_none_of_his_in_any_order() {
    for list in lists() {
        for is_list_first in [false, true] {
            let fixture = Fixture::new().await;
            if is_list_first {
                fixture.tokenized(SESSION, &list).await;
            }
            let her_tokens = fixture.tokenized(SESSION, &hers()).await;
            let his_tokens = fixture.tokenized(SESSION, &his()).await;
            if !is_list_first {
                fixture.tokenized(SESSION, &list).await;
            }
            let left = fixture.erase(ADA).await.unwrap().still_reversible;
            assert!(left.is_empty(), "{left:?} after {list}");
            for key in ["full_name", "email", "phone", "iban"] {
                assert!(!fixture.reverses(SESSION, &her_tokens[key]).await, "her {key} after {list}");
                assert!(fixture.reverses(SESSION, &his_tokens[key]).await, "his {key} after {list}");
            }
        }
    }
}

#[tokio::test]
async fn a_list_in_another_session_and_spelling_loses_only_her_number() {
    for spelling in [PHONE, "+442079460958", "+44 (0)20 7946 0958"] {
        let fixture = Fixture::new().await;
        let other = SessionId::from_bytes([3; 16]);
        let list = fixture.tokenized(other, &json!({ "phones": [spelling, HIS_PHONE] })).await;
        fixture.tokenized(SESSION, &hers()).await;
        fixture.erase(ADA).await.unwrap();
        assert!(!fixture.reverses(other, &list["phones"][0]).await, "{spelling}");
        assert!(fixture.reverses(other, &list["phones"][1]).await, "{spelling}");
    }
}

#[tokio::test]
async fn the_export_of_a_listed_number_lacks_the_others() {
    let fixture = Fixture::new().await;
    fixture.tokenized(SESSION, &json!({ "phones": [PHONE, HIS_PHONE] })).await;
    let subject = fixture.subject(PHONE).await;
    let found = fixture.store.run(move |tx| Box::pin(tokens_of(tx, TENANT, SESSION, subject, None))).await;
    let found = found.unwrap();
    let values = Vec::from_iter(found.certain.iter().chain(&found.doubtful).map(|one| one.value.as_str()));
    assert_eq!(values, [PHONE]);
}

#[tokio::test]
async fn a_number_in_somebody_elses_record_stays_and_is_named() {
    let certain = json!({ "email": "bob@example.org", "phone": PHONE });
    let doubtful =
        json!({ "full_name": "Bob Yeo", "email": "bob@example.org", "phones": [PHONE, HIS_PHONE] });
    for record in [certain, doubtful] {
        let fixture = Fixture::new().await;
        let tokens = fixture.tokenized(SESSION, &hers()).await;
        fixture.tokenized(SESSION, &record).await;
        let linked = fixture.erase(ADA).await.unwrap();
        assert_eq!(linked.still_reversible, [one("PHONE_NUMBER", Reason::OtherRecord)], "{record}");
        assert!(fixture.reverses(SESSION, &tokens["phone"]).await, "{record}");
    }
}

#[tokio::test]
async fn a_value_that_may_be_hers_or_his_stays_and_is_named() {
    let event = |attendee: &str| {
        let text = format!(
            "BEGIN:VEVENT\nORGANIZER:mailto:cy@example.org\nATTENDEE:mailto:{attendee}\nDESCRIPTION:Call {PHONE}\nEND:VEVENT\n"
        );
        json!({ "text": text })
    };
    for (is_certainly_his, left) in [(false, vec![one("PHONE_NUMBER", Reason::OtherRecord)]), (true, vec![])]
    {
        let fixture = Fixture::new().await;
        fixture.tokenized(SESSION, &event(ADA)).await;
        fixture.tokenized(SESSION, &event("bob@example.org")).await;
        if is_certainly_his {
            fixture.tokenized(SESSION, &json!({ "email": "bob@example.org", "phone": PHONE })).await;
        }
        assert_eq!(fixture.erase(ADA).await.unwrap().still_reversible, left);
    }
}

#[tokio::test]
async fn a_listed_number_that_a_hold_keeps_is_named() {
    let fixture = Fixture::new().await;
    let tokens = fixture.tokenized(SESSION, &hers()).await;
    fixture.tokenized(SESSION, &json!({ "text": format!("SMS sent to {PHONE} and {HIS_PHONE}") })).await;
    fixture.hold(HIS_PHONE).await;
    let linked = fixture.erase(ADA).await.unwrap();
    let his_number = one("PHONE_NUMBER", Reason::Unlinked);
    assert_eq!(linked.still_reversible, [one("PHONE_NUMBER", Reason::LegalHold), his_number]);
    assert!(fixture.reverses(SESSION, &tokens["phone"]).await);
}

#[tokio::test]
async fn the_certificate_and_the_warnings_name_what_can_still_be_reversed() {
    let fixture = Fixture::new().await;
    fixture.tokenized(SESSION, &json!({ "last_name": "Byron", "email": ADA, "phone": PHONE })).await;
    fixture.tokenized(SESSION, &json!({ "last_name": "Byron", "email": "bob@example.org" })).await;
    fixture.tokenized(SESSION, &json!({ "phone": PHONE, "dob": "1984-03-09" })).await;
    let linked = fixture.erase(ADA).await.unwrap();

    let holds = Holds::check(&fixture.store, TENANT, fixture.subject(ADA).await).await.unwrap();
    let erasure = &Erasure { holds, reason: "asked".into(), by: AGENT, at: fixture.clock.now() };
    let name = SubjectName { identifier: ADA.into(), token: None };
    let erased = &Erased {
        name,
        is_account: false,
        has_data: true,
        has_other_spelling: false,
        captures_content: true,
        linked,
        salt: [0; 16],
    };
    let statement =
        fixture.store.run_borrowing(move |tx| Box::pin(certificate(tx, erasure, erased, 1))).await.unwrap();
    let expected = json!([
        { "data_type": "DATE_OF_BIRTH", "reason": "other_identifier", "values": 1 },
        { "data_type": "PERSON", "reason": "other_record", "values": 1 },
    ]);
    assert_eq!(statement["still_reversible"], expected);
    let warnings = erasure_warnings(ADA, &statement);
    let [captured, birth, surname] = &warnings[..] else { panic!("{warnings:?}") };
    assert!(captured.starts_with("Captured content") && statement["remains"]["captured_content"].is_string());
    assert!(birth.contains("1 DATE_OF_BIRTH") && birth.contains("other identifiers"), "{birth}");
    assert!(surname.contains("1 PERSON") && surname.contains("without this identifier"), "{surname}");
}

#[tokio::test]
async fn her_number_goes_also_in_its_national_form() {
    let fixture = Fixture::new().await;
    fixture.tokenized(SESSION, &hers()).await;
    let national = fixture.tokenized(SESSION, &json!({ "phone": "020 7946 0958" })).await;
    assert_eq!(fixture.erase(ADA).await.unwrap().still_reversible, []);
    assert!(!fixture.reverses(SESSION, &national["phone"]).await);
}

#[tokio::test]
async fn a_value_that_joins_hers_with_others_goes() {
    let record =
        json!({ "first_name": "Ada", "last_name": "Byron", "email": ADA, "address": "12 Fore St, Truro" });
    for (key, value, has_hers) in [
        ("group_concat(address)", "9 Ash Road, Leeds,12 Fore St, Truro", true),
        ("group_concat(address)", "9 Ash Road, Leeds,112 Fore St, Truro", false),
        ("group_concat(last_name)", "Hosken,Byron,Yeo", true),
        ("group_concat(full_name)", "Bob Yeo,Ada Byron", true),
        ("group_concat(full_name)", "Bob Yeo / Ada Byron", true),
        ("group_concat(full_name)", "Bob Byron,Ada Yeo", false),
        ("full_name", "Byron, Bob", false),
    ] {
        let fixture = Fixture::new().await;
        let tokens = fixture.tokenized(SESSION, &json!({ key: value })).await;
        fixture.tokenized(SESSION, &record).await;
        fixture.erase(ADA).await.unwrap();
        assert_eq!(fixture.reverses(SESSION, &tokens[key]).await, !has_hers, "{value}");
    }
}

#[tokio::test]
async fn an_address_that_is_folded_in_a_diff_goes_with_its_record() {
    let diff = "@@ -0,0 +1,5 @@\n+BEGIN:VCALENDAR\n+BEGIN:VEVENT\n+ATTENDEE;CN=Ada Byron:mailto:ada@exam\n+ ple.org\n+END:VEVENT\n";
    let fixture = Fixture::new().await;
    let masked = fixture.tokenized(SESSION, &json!(diff)).await;
    let pieces = masked.as_str().unwrap().split_inclusive('>');
    let tokens = Vec::from_iter(pieces.filter_map(|piece| Some(json!(piece[piece.find('<')?..]))));
    assert_eq!(tokens.len(), 3, "{masked}");
    fixture.erase(ADA).await.unwrap();
    for token in tokens {
        assert!(!fixture.reverses(SESSION, &token).await, "{token}");
    }
}

#[tokio::test]
async fn another_name_beside_her_number_is_not_reported_as_hers() {
    for (name, reason) in [("Urs Stucki", Reason::SharedIdentifier), ("Byron, Ada", Reason::OtherIdentifier)]
    {
        let fixture = Fixture::new().await;
        fixture.tokenized(SESSION, &json!({ "full_name": name, "phone": PHONE })).await;
        fixture.tokenized(SESSION, &hers()).await;
        assert_eq!(fixture.erase(ADA).await.unwrap().still_reversible, [one("PERSON", reason)]);
    }
}

#[tokio::test]
async fn an_allowed_address_still_links_its_record() {
    let fixture = Fixture::new().await;
    let rules = json!({ "presets": ["gdpr"], "allow": [{ "patterns": [r"\S+@example\.org"] }] });
    let rules = Rules::read(&rules.to_string()).unwrap();
    let records = json!([{ "last_name": "Byron", "email": ADA }, { "last_name": "Yeoman", "email": "bob@example.org" }]);
    let json = bytes::Bytes::from(records.to_string());
    let mut data = fixture.call(SESSION).await;
    let findings = fixture.privacy.scan(&rules, &mut data, &json, None).await.unwrap();
    let actions = BTreeMap::from([("PERSON".to_owned(), Action::Tokenize)]);
    let restore = HashMap::new();
    let plan = Plan {
        direction: Direction::Results,
        actions: &actions,
        enforce: true,
        schema: None,
        restore: &restore,
    };
    let tokens = parsed(&data.mask(&json, &findings, plan).unwrap());
    let outcome = fixture.keep(&mut data).await;
    assert_eq!(tokens[0]["email"], ADA);

    fixture.erase(ADA).await.unwrap();
    assert!(!fixture.reverses(SESSION, &tokens[0]["last_name"]).await);
    assert!(fixture.reverses(SESSION, &tokens[1]["last_name"]).await);
    assert!(!fixture.opens(&outcome).await);
}
