//! Whatever the bounds of records are, the certificate and the export count the tokens that may be the subject's.

use aesp_proto::v1::ExportDataSubjectResponse;

use super::*;

const ADA: &str = "ada@example.org";
const PHONE: &str = "+44 20 7946 0958";

fn unlinked(data_type: &str, values: usize) -> Reversible {
    Reversible { data_type: data_type.to_owned(), reason: Reason::Unlinked, values }
}

/// Her record in three pieces, beside his whole one. Each piece is a result, so no reader can join them.
async fn with_pieces() -> Fixture {
    let fixture = Fixture::new().await;
    for piece in [
        json!({ "email": ADA }),
        json!({ "full_name": "Ada Byron" }),
        json!({ "phone": PHONE, "dob": "1984-03-09" }),
        json!({ "full_name": "Bob Yeo", "email": "bob@example.org", "phone": "+44 20 7946 0959" }),
    ] {
        fixture.tokenized(SESSION, &piece).await;
    }
    fixture.tokenized(SessionId::from_bytes([3; 16]), &json!({ "full_name": "Cy Trew" })).await;
    fixture
}

#[tokio::test]
async fn the_certificate_counts_the_pieces_of_her_record_and_says_when_they_expire() {
    let fixture = with_pieces().await;
    let linked = fixture.erase(ADA).await.unwrap();
    let expected = [unlinked("DATE_OF_BIRTH", 1), unlinked("PERSON", 1), unlinked("PHONE_NUMBER", 1)];
    assert_eq!(linked.still_reversible, expected);

    let holds = Holds::check(&fixture.store, TENANT, fixture.subject(ADA).await).await.unwrap();
    let erasure = &Erasure { holds, reason: "asked".into(), by: AGENT, at: fixture.clock.now() };
    let name = SubjectName { identifier: ADA.into(), token: None };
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
        fixture.store.run_borrowing(move |tx| Box::pin(certificate(tx, erasure, erased, 1))).await.unwrap();
    assert_eq!(statement["unlinked_tokens"]["session_ids"], json!([SESSION.to_string()]));
    let warnings = erasure_warnings(ADA, &statement);
    assert!(warnings[0].contains("1 PERSON") && warnings[0].contains("24 hours"), "{warnings:?}");
}

#[tokio::test]
async fn the_export_counts_them_and_warns() {
    let fixture = with_pieces().await;
    let found = unlinked_values(&fixture.store, TENANT, fixture.subject(ADA).await).await.unwrap();
    let left_out = found.omissions();
    let export =
        ExportDataSubjectResponse { left_out, values: vec![Default::default()], ..Default::default() };
    let warnings = export_warnings(ADA, &export);
    assert!(warnings[0].contains("1 DATE_OF_BIRTH, 1 PERSON, 1 PHONE_NUMBER"), "{warnings:?}");
}

#[tokio::test]
async fn a_subject_named_by_her_number_may_own_an_address() {
    let fixture = with_pieces().await;
    let linked = fixture.erase(PHONE).await.unwrap();
    assert_eq!(linked.still_reversible, [unlinked("EMAIL_ADDRESS", 1), unlinked("PERSON", 1)]);
}

#[tokio::test]
async fn the_values_of_a_record_with_too_many_people_are_counted() {
    let fixture = Fixture::new().await;
    let emails = Vec::from_iter((0..9).map(|number| format!("p{number}@example.org")));
    let phones = Vec::from_iter((0..2).map(|number| format!("+44 20 7946 095{number}")));
    fixture.tokenized(SESSION, &json!({ "emails": emails, "phones": phones })).await;
    let linked = fixture.erase("p1@example.org").await.unwrap();
    assert_eq!(linked.still_reversible, [unlinked("PHONE_NUMBER", 2)]);
}

#[tokio::test]
async fn whole_records_leave_nothing_to_count() {
    let fixture = Fixture::new().await;
    fixture.tokenized(SESSION, &customers()).await;
    let found = unlinked_values(&fixture.store, TENANT, fixture.subject(ADA).await).await.unwrap();
    assert!(found.omissions().is_empty() && found.sessions.is_empty(), "{found:?}");
}

#[tokio::test]
async fn an_event_s_description_goes_with_those_who_take_part() {
    let event = |attendee: &str, day: u8| {
        format!(
            "BEGIN:VEVENT\r\nORGANIZER:mailto:desk@example.org\r\nATTENDEE:mailto:{attendee}\r\n\
             DESCRIPTION:Date of birth: 1961-03-{day}\r\nEND:VEVENT\r\n"
        )
    };
    let calendar =
        format!("BEGIN:VCALENDAR\r\n{}{}END:VCALENDAR\r\n", event(ADA, 14), event("bob@example.org", 15));
    assert_eq!(
        left_after_her_erasure(&calendar).await,
        ["1961-03-15", "bob@example.org", "desk@example.org"]
    );
}

#[tokio::test]
async fn the_values_below_headings_go_with_the_only_address() {
    let form =
        format!("# Form\n\n## Email\n\n{ADA}\n\n## Last name\n\nByron\n\n## Date of birth\n\n1961-03-14\n");
    assert_eq!(left_after_her_erasure(&form).await, [""; 0]);
}

/// Returns the values of a text whose tokens can be reversed after Ada's erasure, in alphabetical order.
async fn left_after_her_erasure(text: &str) -> Vec<String> {
    let fixture = Fixture::new().await;
    let seen = fixture.tokenized(SESSION, &json!({ "text": text })).await;
    fixture.erase(ADA).await.unwrap();
    fixture.reversible_in(seen["text"].as_str().unwrap()).await
}

impl Fixture {
    /// Returns the values of a text's tokens that can still be reversed, in order.
    pub(super) async fn reversible_in(&self, seen: &str) -> Vec<String> {
        let mut left = std::collections::BTreeSet::new();
        for (start, _) in
            seen.match_indices('<').filter(|(at, _)| seen[at + 1..].starts_with(char::is_uppercase))
        {
            let token = seen[start..].split_inclusive('>').next().unwrap();
            let restored = self.restored(SESSION, json!(token).to_string().as_bytes()).await;
            left.extend(restored.ok().map(|value| value.as_str().unwrap().to_owned()));
        }
        Vec::from_iter(left)
    }
}

#[tokio::test]
async fn a_record_with_only_a_number_counts_also_if_her_address_has_no_token() {
    let fixture = Fixture::new().await;
    let mut data = fixture.call(SESSION).await;
    let arguments = json!({ "email": ADA }).to_string();
    let findings = data.detector.scan(arguments.as_bytes(), &Hints::default()).unwrap();
    data.note_look_up(arguments.as_bytes(), &findings, &HashMap::new());
    masked(&mut data, &json!({ "city": "Truro", "zip": "TR1 2AB" }), None, Action::Tokenize);
    fixture.keep(&mut data).await;
    fixture.tokenized(SESSION, &json!({ "user_id": 4, "full_name": "Ada Byron", "phone": PHONE })).await;

    let left = fixture.erase(ADA).await.unwrap().still_reversible;
    assert_eq!(left, [unlinked("PERSON", 1), unlinked("PHONE_NUMBER", 1)]);
}

#[tokio::test]
async fn an_address_that_was_changed_goes_with_the_new_one() {
    for line in [
        format!(
            "INFO email changed from {ADA} to new@example.org\nINFO mail from {ADA} to bob@example.org\n"
        ),
        format!("INFO email: new@example.org -> {ADA}\nINFO owner changed from {ADA} to bob@example.org\n"),
    ] {
        assert_eq!(left_after_her_erasure(&line).await, ["bob@example.org"], "{line}");
    }
}

#[tokio::test]
async fn the_export_names_her_identifier_of_a_tenants_type() {
    let fixture = Fixture::new().await;
    let types = json!([{ "name": "CUSTOMER_ID", "fields": ["customer_id"], "identifies": true }]);
    let rules = Rules::read(&json!({ "presets": ["gdpr"], "types": types }).to_string()).unwrap();
    let scope = fixture.call(SESSION).await.scope;
    let mut data = fixture.privacy.begin(scope, &rules).await.unwrap();
    let customers = json!([{ "customer_id": "C-27", "email": ADA }, { "email": "bob@example.org" }]);
    masked(&mut data, &customers, None, Action::Tokenize);
    fixture.keep(&mut data).await;

    let mut warnings = Vec::new();
    for subject in [ADA, "bob@example.org"] {
        let found = unlinked_values(&fixture.store, TENANT, fixture.subject(subject).await).await.unwrap();
        let values = vec![Default::default()];
        let export = ExportDataSubjectResponse { left_out: found.omissions(), values, ..Default::default() };
        warnings.push(export_warnings(subject, &export).concat());
    }
    assert!(warnings[0].contains("other identifiers: CUSTOMER_ID"), "{warnings:?}");
    assert_eq!(warnings[1], "");
}

#[tokio::test]
async fn the_next_element_or_object_in_her_line_is_another_person() {
    for line in [
        format!(
            r#"<rows><row email="{ADA}" dob="1981-03-14"/><row last_name="Quennell" dob="1975-11-02"/></rows>"#
        ),
        format!("[User{{email='{ADA}', dob='1981-03-14'}}, User{{last_name='Quennell', dob='1975-11-02'}}]"),
        format!(
            "<ul><li>last_name: Byron, email: {ADA}</li><li>last_name: Quennell, dob: 1975-11-02</li></ul>"
        ),
        format!(
            r#"<all><person email="{ADA}"><surname>Byron</surname></person><person><surname>Quennell</surname><dob>1975-11-02</dob></person></all>"#
        ),
        format!("[Row(email='{ADA}', dob='1981-03-14'), Row(last_name='Quennell', dob='1975-11-02')]"),
    ] {
        assert_eq!(left_after_her_erasure(&line).await, ["1975-11-02", "Quennell"], "{line}");
    }
}

#[tokio::test]
async fn each_item_of_a_list_in_one_line_is_a_record() {
    let list = format!("<ul><li>{ADA}, {PHONE}</li><li>bob@example.org, +44 20 7946 0959</li></ul>");
    assert_eq!(left_after_her_erasure(&list).await, ["+44 20 7946 0959", "bob@example.org"]);
}

#[tokio::test]
async fn a_line_that_begins_with_a_name_is_about_that_person_alone() {
    let lines = format!("Sarah Jones, email: {ADA}\nJohn Smith, tel: {PHONE}, DOB: 1970-01-02\n");
    assert_eq!(left_after_her_erasure(&lines).await, [PHONE, "1970-01-02", "John Smith"]);
    let list = format!("- Sarah Jones: {ADA}\n- John Smith: {PHONE}\n- Plumber, IBAN: NL91ABNA0417164300\n");
    assert_eq!(left_after_her_erasure(&list).await, [PHONE, "John Smith", "NL91ABNA0417164300"]);
}

#[tokio::test]
async fn her_card_goes_although_its_list_has_his_too() {
    let users =
        r#"[{"email":"ada@example.org","name":"Ada Ukena"},{"email":"mv@example.org","name":"Meint Voss"}]"#;
    let cards = r#"[{"number":"4242424242424242","holder":"Ada Ukena"},{"number":"5105105105105100","holder":"Meint Voss"}]"#;
    let left = left_after_her_erasure(&format!(r#"{{"users":{users},"cards":{cards}}}"#)).await;
    assert_eq!(left, ["5105105105105100", "Meint Voss", "mv@example.org"]);
}

#[tokio::test]
async fn a_patient_who_is_insured_herself_is_erased_below_her_next_of_kin() {
    let message = "MSH|^~\\&|A|B|C|D|20240101||ADT^A01|1|P|2.5\nPID|1||778802^^^H^MR||Claassen^Talea||19430304|F|||||^^^ada@example.org\n\
        NK1|1|Coordes^Wiard|SPO||4155550178\nIN1|1|X||||||||||||||Claassen^Talea|SEL|19430304\n";
    assert_eq!(left_after_her_erasure(message).await, ["4155550178", "Coordes", "Wiard"]);
}

#[tokio::test]
async fn a_number_in_a_note_about_a_customer_is_not_its_authors() {
    let note = format!("Her new number is {PHONE}");
    for text in [
        r#"[{"customer_id":1,"note":"NOTE","author":"dana@shop.example"}]"#,
        "[{'customerId': 1, 'author': 'dana@shop.example', 'note': 'NOTE'}]",
        "customer_id,note,author\n1,NOTE,dana@shop.example\n",
    ] {
        let fixture = Fixture::new().await;
        fixture.tokenized(SESSION, &json!({ "text": text.replace("NOTE", &note) })).await;
        fixture.tokenized(SESSION, &json!({ "id": 1, "email": ADA })).await;
        assert_eq!(fixture.erase(ADA).await.unwrap().still_reversible, [unlinked("PHONE_NUMBER", 1)]);
    }
}
