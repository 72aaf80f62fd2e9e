//! A hold on one person keeps what she shares with another, and lets the rest of his data be erased.

use aesp_proto::{
    SubjectRequestId,
    v1::{OpenSubjectRequestRequest, SubjectRequestKind},
};
use aesp_retention::{Released, release_hold};

use super::*;

const ADA: &str = "ada@example.org";
const BOB: &str = "bob@example.org";

#[tokio::test]
async fn a_token_that_is_a_held_persons_too_stays_until_an_erasure_after_the_release() {
    let fixture = Fixture::new().await;
    let hers = fixture.tokenized(SESSION, &json!({ "email": ADA, "last_name": "Byron" })).await;
    let both = fixture.tokenized(SESSION, &json!({ "from": ADA, "to": BOB, "dob": "1984-03-09" })).await;
    let hold = fixture.hold(BOB).await;
    let ada = fixture.subject(ADA).await;
    let holds = Holds::check(&fixture.store, TENANT, ada).await.unwrap();
    assert_eq!(Vec::from_iter(holds.kept.hold_ids.clone()), [hold]);
    assert!(holds.check_nothing_kept().unwrap_err().message().contains(&hold.to_string()));

    let linked = fixture.erase(ADA).await.unwrap();
    let birth = Reversible { data_type: "DATE_OF_BIRTH".into(), reason: Reason::LegalHold, values: 1 };
    assert!(linked.still_reversible.contains(&birth), "{linked:?}");
    assert!(!fixture.reverses(SESSION, &hers["last_name"]).await);
    assert!(fixture.reverses(SESSION, &both["dob"]).await);

    let now = fixture.clock.now();
    fixture.forget(ada, true).await;
    fixture.erase(ADA).await.unwrap();
    assert!(fixture.reverses(SESSION, &both["dob"]).await);

    let released = Released { at: now, by: AGENT, reason: "settled".into() };
    let release =
        fixture.store.run(move |tx| Box::pin(release_hold(tx, TENANT, hold, released.clone(), false)));
    release.await.unwrap();
    assert_eq!(fixture.erase(ADA).await.unwrap().capture_keys, 1);
    assert!(!fixture.reverses(SESSION, &both["dob"]).await);
    assert!(fixture.reverses(SESSION, &both["to"]).await);
}

#[tokio::test]
async fn a_request_names_a_hold_until_the_erasure_after_its_release() {
    let fixture = Fixture::new().await;
    let store = &fixture.store;
    let now = fixture.clock.now();
    let ada = fixture.subject(ADA).await;
    let kind = SubjectRequestKind::Erase.into();
    let asked = &OpenSubjectRequestRequest { kind, subject: ADA.into(), ..Default::default() };
    let id = SubjectRequestId::from_bytes([4; 16]);
    store.run_borrowing(move |tx| Box::pin(open_request(tx, TENANT, id, ada, asked, now))).await.unwrap();
    let resolution = async || {
        let listed = store.run(move |tx| Box::pin(requests(tx, TENANT, None, "", 10, now))).await.unwrap();
        listed.requests[0].resolution.clone()
    };
    fixture.tokenized(SESSION, &json!({ "from": ADA, "to": BOB, "dob": "1984-03-09" })).await;
    let hold = fixture.hold(BOB).await;

    fixture.erase(ADA).await.unwrap();
    fixture.forget(ada, true).await;
    fixture.erase(ADA).await.unwrap();
    assert_eq!(resolution().await, "done, but for what a legal hold on somebody else kept");

    let released = Released { at: now, by: AGENT, reason: "settled".into() };
    store.run(move |tx| Box::pin(release_hold(tx, TENANT, hold, released.clone(), false))).await.unwrap();
    fixture.erase(ADA).await.unwrap();
    assert_eq!(resolution().await, "done; what a legal hold had kept was erased later");
}

#[tokio::test]
async fn an_account_that_got_a_held_persons_data_in_clear_is_not_erased() {
    let fixture = Fixture::new().await;
    let mut data = fixture.call(SESSION).await;
    masked(&mut data, &json!({ "email": ADA }), None, Action::Record);
    let entropy = Entropy::from_seed(1);
    let event = Event::new(&entropy, TENANT, EventType::ToolInvocation, "tool.invoke", Outcome::Success);
    fixture.privacy.keep(&mut data, &event, true).await.unwrap();
    let hold = fixture.hold(ADA).await;
    let refusal = Holds::check(&fixture.store, TENANT, AGENT).await.unwrap_err();
    assert!(refusal.message().contains(&hold.to_string()), "{refusal}");
    fixture.erase(BOB).await.unwrap();
}

#[tokio::test]
async fn a_hold_blocks_an_erasure_by_another_identifier_of_a_row_that_mentions_somebody() {
    let fixture = Fixture::new().await;
    let phone = "+44 7700 900504";
    let rows = json!([
        { "full_name": "Kerensa Bolitho", "email": ADA },
        { "full_name": "Denzil Roskilly", "email": BOB, "phone": phone, "notes": "Referred by Kerensa Bolitho" },
    ]);
    fixture.tokenized(SESSION, &rows).await;
    fixture.hold(BOB).await;
    let refusal = Holds::check(&fixture.store, TENANT, fixture.subject(phone).await).await.err().unwrap();
    assert_eq!(refusal.code(), ErrorCode::RetentionPolicyViolation);
    assert!(Holds::check(&fixture.store, TENANT, fixture.subject(ADA).await).await.is_ok());
}

#[tokio::test]
async fn a_hold_on_the_national_form_of_her_number_blocks_her_erasure() {
    let fixture = Fixture::new().await;
    let rows =
        json!([{ "email": ADA, "phone": "+49 171 5553001" }, { "email": BOB, "phone": "+49 171 5553002" }]);
    fixture.tokenized(SESSION, &rows).await;
    fixture.tokenized(SESSION, &json!({ "text": "missed call from 0171 5553001" })).await;
    fixture.hold("0171 5553001").await;
    let refusal = Holds::check(&fixture.store, TENANT, fixture.subject(ADA).await).await.err().unwrap();
    assert_eq!(refusal.code(), ErrorCode::RetentionPolicyViolation);
    assert!(Holds::check(&fixture.store, TENANT, fixture.subject(BOB).await).await.is_ok());
}

#[tokio::test]
async fn a_hold_on_her_blocks_the_erasure_of_her_numbers_national_form() {
    let fixture = Fixture::new().await;
    fixture.tokenized(SESSION, &json!({ "email": ADA, "phone": "+49 171 5553001" })).await;
    fixture
        .tokenized(SESSION, &json!({ "text": "missed calls from 0171 5553001\nand from 0171 5553002" }))
        .await;
    fixture.hold(ADA).await;
    let hers = fixture.subject("0171 5553001").await;
    let refusal = Holds::check(&fixture.store, TENANT, hers).await.err().unwrap();
    assert_eq!(refusal.code(), ErrorCode::RetentionPolicyViolation);
    assert!(Holds::check(&fixture.store, TENANT, fixture.subject("0171 5553002").await).await.is_ok());
}

#[tokio::test]
async fn her_name_in_a_held_persons_record_is_counted_as_still_reversible() {
    let fixture = Fixture::new().await;
    let rows = json!([
        { "first_name": "Morwenna", "last_name": "Pengelly", "email": ADA },
        { "first_name": "Jory", "last_name": "Hosken", "email": BOB, "notes": "referred by Morwenna Pengelly" },
    ]);
    fixture.tokenized(SESSION, &rows).await;
    fixture.hold(BOB).await;
    let names = Reversible { data_type: "PERSON".into(), reason: Reason::LegalHold, values: 2 };
    assert_eq!(fixture.erase(ADA).await.unwrap().still_reversible, [names]);
}

#[tokio::test]
async fn a_token_that_joins_her_name_with_a_held_persons_stays_until_an_erasure_after_the_release() {
    const KEY: &str = "group_concat(last_name)";
    let fixture = Fixture::new().await;
    let store = &fixture.store;
    let both = fixture.tokenized(SESSION, &json!({ KEY: "Byron,Yeoman" })).await;
    let records = json!([{ "email": ADA, "last_name": "Byron" }, { "email": BOB, "last_name": "Yeoman" }]);
    fixture.tokenized(SESSION, &records).await;
    let hold = fixture.hold(BOB).await;
    let ada = fixture.subject(ADA).await;
    let now = fixture.clock.now();
    for _ in 0..2 {
        let holds = Holds::check(store, TENANT, ada).await.unwrap();
        let mut erasure = Erasure { holds, reason: "asked".into(), by: AGENT, at: now };
        erasure.erase_linked(store).await.unwrap();
        assert_eq!(Vec::from_iter(erasure.holds.kept.hold_ids.clone()), [hold]);
        assert_eq!(erasure.holds.kept.tokens, 1);
        fixture.destroy(Some(ada)).await;
        store.run_borrowing(|tx| Box::pin(erasure.forget(tx, true))).await.unwrap();
        assert!(fixture.reverses(SESSION, &both[KEY]).await);
    }

    let released = Released { at: now, by: AGENT, reason: "settled".into() };
    store.run(move |tx| Box::pin(release_hold(tx, TENANT, hold, released.clone(), false))).await.unwrap();
    fixture.erase(ADA).await.unwrap();
    assert!(!fixture.reverses(SESSION, &both[KEY]).await);
}

#[tokio::test]
async fn a_hold_on_a_spelling_that_no_tool_returned_blocks_her_erasure() {
    for held in ["+44 7700 906751", "JK 48 21 90 B"] {
        let fixture = Fixture::new().await;
        let rows = json!([
            { "email": ADA, "phone": "07700 906751", "nino": "JK482190B" },
            { "email": BOB, "phone": "07700 906752", "nino": "JK482191B" },
        ]);
        fixture.tokenized(SESSION, &rows).await;
        fixture.hold(held).await;
        let refusal = Holds::check(&fixture.store, TENANT, fixture.subject(ADA).await).await.err().unwrap();
        assert_eq!(refusal.code(), ErrorCode::RetentionPolicyViolation, "{held}");
        assert!(Holds::check(&fixture.store, TENANT, fixture.subject(BOB).await).await.is_ok(), "{held}");
    }
}

#[tokio::test]
async fn a_national_number_names_her_with_or_without_spaces() {
    for (stored, named) in [("JK482190B", "jk 48 21 90 b"), ("JK 48 21 90 B", "JK482190B")] {
        let fixture = Fixture::new().await;
        fixture.tokenized(SESSION, &json!({ "email": ADA, "nino": stored })).await;
        let name = SubjectName::resolve(&fixture.store, TENANT, named, fixture.clock.now()).await.unwrap();
        assert_eq!(name.identifier, stored);
    }
}
