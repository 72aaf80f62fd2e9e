//! Records with several parties, identifiers that people share, and subjects of whom only a request is known.

use super::*;

const ADA: &str = "ada@example.org";
const PHONE: &str = "+44 20 7946 0958";
const IBAN: &str = "NL91ABNA0417164300";
const OTHER_IBAN: &str = "DE89370400440532013000";

#[tokio::test]
async fn an_export_has_only_her_side_of_a_record_and_an_erasure_reaches_both() {
    let fixture = Fixture::new().await;
    let transfer = json!({ "sender_name": "Ada Byron", "sender_iban": IBAN, "recipient_name": "Piet Haverkorn", "recipient_iban": OTHER_IBAN });
    let table = format!(
        "sender_name,sender_iban,recipient_name,recipient_iban\nAda Byron,{IBAN},Piet Haverkorn,{OTHER_IBAN}\n"
    );
    let gift = json!({ "buyer_email": ADA, "recipient_name": "Piet Haverkorn", "recipient_phone": PHONE });
    let stay = json!({ "host_email": ADA, "guest_email": "piet@example.org", "guest_phone": PHONE });
    for (record, hers) in [(&transfer, IBAN), (&json!({ "text": table }), IBAN), (&gift, ADA), (&stay, ADA)] {
        let export = fixture.exported(record, hers, false).await.to_string();
        assert!(export.contains(hers), "{export}");
        for his in ["Haverkorn", OTHER_IBAN, PHONE, "piet@"] {
            assert!(!export.contains(his), "{his} is in {export}");
        }
    }
    assert_eq!(fixture.exported(&transfer, IBAN, false).await[0]["sender_name"], "Ada Byron");
    let tokens = fixture.tokenized(SESSION, &transfer).await;
    fixture.erase(IBAN).await.unwrap();
    assert!(!fixture.reverses(SESSION, &tokens["recipient_name"]).await);
}

#[tokio::test]
async fn numbered_people_keep_their_own_addresses() {
    let fixture = Fixture::new().await;
    let parents = json!({ "parent1_last_name": "Byron", "parent1_email": ADA, "parent2_last_name": "Hosken", "parent2_email": "piet@example.org" });
    let tokens = fixture.tokenized(SESSION, &parents).await;
    fixture.erase(ADA).await.unwrap();
    assert!(!fixture.reverses(SESSION, &tokens["parent1_last_name"]).await);
    assert!(fixture.reverses(SESSION, &tokens["parent2_email"]).await);
}

#[tokio::test]
async fn her_own_entry_in_a_list_of_people_is_erased_with_her_and_a_namesakes_is_not() {
    let passenger = |name: &str, born: &str, passport: &str| json!({ "full_name": name, "date_of_birth": born, "passport_number": passport });
    let passengers = [
        passenger("BYRON ADA", "1984-03-09", "533380006"),
        passenger("Piet Haverkorn", "1979-11-02", "533380117"),
        passenger("Ada Byron", "2015-06-21", "533380228"),
    ];
    let booking =
        json!({ "full_name": "Ada Byron", "email": ADA, "dob": "1984-03-09", "passengers": passengers });
    let fixture = Fixture::new().await;
    let tokens = fixture.tokenized(SESSION, &booking).await;
    assert!(fixture.is_one_person(ADA, ADA).await);
    fixture.erase(ADA).await.unwrap();
    for (place, is_hers) in [true, false, false].into_iter().enumerate() {
        let passport = &tokens["passengers"][place]["passport_number"];
        assert_eq!(fixture.reverses(SESSION, passport).await, !is_hers, "{place}");
    }
}

#[tokio::test]
async fn people_in_an_aggregate_keep_their_own_addresses() {
    let fixture = Fixture::new().await;
    let his = fixture.tokenized(SESSION, &json!({ "email": "piet@example.org" })).await;
    let both = json!({ "group_concat(last_name)": "Byron,Hosken", "group_concat(email)": format!("{ADA},piet@example.org") });
    fixture.tokenized(SESSION, &both).await;
    fixture.erase(ADA).await.unwrap();
    assert!(fixture.reverses(SESSION, &his["email"]).await);
}

#[tokio::test]
async fn one_persons_prefixed_keys_stay_hers() {
    let fixture = Fixture::new().await;
    let order = json!({ "customer_email": ADA, "first_name": "Ada", "last_name": "Byron", "ship_name": "Ada Byron", "ship_phone": PHONE });
    let phones = json!({ "email": ADA, "home_phone": PHONE, "daytime_phone": "+44 20 7946 0959" });
    for record in [order, phones] {
        assert_eq!(fixture.exported(&record, ADA, false).await, json!([record]));
    }
}

impl Fixture {
    pub(super) async fn is_one_person(&self, identifier: &str, named: &str) -> bool {
        check_one_person(&self.store, TENANT, self.subject(identifier).await, named).await.is_ok()
    }
}

#[tokio::test]
async fn a_shared_identifier_is_refused_while_it_has_somebodys_record() {
    let fixture = Fixture::new().await;
    let ada = json!({ "first_name": "Ada", "last_name": "Byron", "email": ADA, "phone": PHONE });
    let bob =
        json!({ "first_name": "Bob", "last_name": "Byron", "email": "bob@example.org", "phone": PHONE });
    fixture.tokenized(SESSION, &ada).await;
    fixture.tokenized(SESSION, &json!({ "last_name": "Byron", "phone": PHONE })).await;
    assert!(fixture.is_one_person(PHONE, PHONE).await);
    fixture.tokenized(SessionId::from_bytes([3; 16]), &bob).await;
    assert!(!fixture.is_one_person(PHONE, PHONE).await);
    assert!(fixture.is_one_person(ADA, ADA).await);
    assert!(fixture.is_one_person(PHONE, &fixture.subject(PHONE).await.to_string()).await);
    fixture.erase(ADA).await.unwrap();
    assert!(!fixture.is_one_person(PHONE, PHONE).await);
    fixture.erase("bob@example.org").await.unwrap();
    assert!(fixture.is_one_person(PHONE, PHONE).await);
}

#[tokio::test]
async fn an_office_number_stays_refused_after_one_colleagues_erasure() {
    let fixture = Fixture::new().await;
    let file = format!(
        "first_name,last_name,email,phone,fax\nAda,Byron,{ADA},{PHONE},+44 20 7946 0801\nBob,Trew,bob@example.org,{PHONE},+44 20 7946 0802\n"
    );
    fixture.tokenized(SESSION, &json!({ "text": file })).await;
    fixture.erase(ADA).await.unwrap();
    assert!(!fixture.is_one_person(PHONE, PHONE).await);
}

#[tokio::test]
async fn a_household_is_refused_and_the_spellings_of_one_name_are_not() {
    let parts = "first_name,last_name";
    for (columns, first, second, shared, is_one) in [
        ("name", "Karen Abbot", "Liam Abbot", PHONE, false),
        (parts, "Karen,Abbot", "Liam,Abbot", PHONE, false),
        ("name", "Karen Abbot", "Liam Brook", ADA, false),
        (parts, "Karen,Abbot", "Liam,Brook", ADA, false),
        ("name,dob", "Karen Abbot,1971-03-04", "Liam Abbot,1972-03-04", ADA, false),
        ("name,dob", "Robert Abbot,1971-03-04", "Bob Abbot,04/03/1971", ADA, true),
        ("name", "Karen Abbot", "Karen Brook", ADA, true),
        ("name", "Jürgen Müller", "Juergen Mueller", ADA, true),
        (parts, "Jürgen,Abbot", "Juergen,Abbot", PHONE, true),
        (parts, "Karen,Abbot", "KAREN,ABBOT", PHONE, true),
        (parts, "Mary Ann,Van Dyke", "Mary,Van Dyke", ADA, true),
    ] {
        let fixture = Fixture::new().await;
        let key = if shared == ADA { "email" } else { "phone" };
        let file = format!("{columns},{key}\n{first},{shared}\n{second},{shared}\n");
        fixture.tokenized(SESSION, &json!({ "text": file })).await;
        assert_eq!(fixture.is_one_person(shared, shared).await, is_one, "{file}");
        let id = fixture.subject(shared).await.to_string();
        assert!(fixture.is_one_person(shared, &id).await, "{file}");
    }
}

#[tokio::test]
async fn a_request_alone_is_no_data() {
    let fixture = Fixture::new().await;
    let now = fixture.clock.now();
    let ada = fixture.subject(ADA).await;
    let asked = OpenSubjectRequestRequest {
        subject: ADA.into(),
        kind: SubjectRequestKind::Erase.into(),
        ..OpenSubjectRequestRequest::default()
    };
    let asked = &asked;
    let id = SubjectRequestId::from_bytes([4; 16]);
    fixture
        .store
        .run_borrowing(move |tx| Box::pin(open_request(tx, TENANT, id, ada, asked, now)))
        .await
        .unwrap();
    assert!(!has_data(&fixture.store, TENANT, ada, now).await.unwrap());
    fixture.tokenized(SESSION, &json!({ "email": ADA })).await;
    assert!(has_data(&fixture.store, TENANT, ada, now).await.unwrap());
}

impl Fixture {
    /// Returns the certain and the doubtful values that Ada's export has of a file.
    async fn adas_values(&self, file: &str) -> [Vec<String>; 2] {
        let data = self.call(SESSION).await;
        let json = json!({ "text": file }).to_string().into_bytes();
        let findings = data.detector.scan(&json, &Hints::default()).unwrap();
        let parts =
            parts_of(&data.keys, &json, &findings, self.subject(ADA).await, false, &LookUp::default());
        assert!(parts.certain.content_json.is_none(), "{file}");
        let texts = |part: SubjectPart<'_>| {
            part.values.iter().map(|finding| finding.value.clone()).collect::<Vec<_>>()
        };
        [texts(parts.certain), texts(parts.doubtful)]
    }
}

#[tokio::test]
async fn the_billing_fields_of_a_gift_are_the_buyers() {
    let file =
        format!("Email,Billing Name,Billing Phone,Shipping Name\n{ADA},Ada Byron,{PHONE},Ben Carlyon\n");
    let [_, doubtful] = Fixture::new().await.adas_values(&file).await;
    assert_eq!(doubtful, ["Ada Byron", PHONE, "Ben Carlyon"]);
}

#[tokio::test]
async fn people_are_told_apart_by_their_id_or_their_column() {
    for file in [
        "row_id,user_id,field,value\n1,1,last_name,Byron\n2,2,last_name,Yeo\n3,1,email,ada@example.org\n4,2,email,yeo@example.org\n",
        "[{'user_id': 1, 'meta_key': 'last_name', 'meta_value': 'Byron'}, {'user_id': 1, 'meta_key': 'email', 'meta_value': 'ada@example.org'}, \
         {'user_id': 2, 'meta_key': 'last_name', 'meta_value': 'Yeo'}, {'user_id': 2, 'meta_key': 'email', 'meta_value': 'yeo@example.org'}]",
        "Field,A,B\nLast name,Byron,Yeo\nEmail,ada@example.org,yeo@example.org\n",
        "field,value\nlast_name,Byron\nemail,ada@example.org\nlast_name,Yeo\nemail,yeo@example.org\n",
    ] {
        let fixture = Fixture::new().await;
        let mut values = fixture.adas_values(file).await.concat();
        values.sort();
        assert_eq!(values, ["Byron", ADA], "{file}");
        let seen = fixture.tokenized(SESSION, &json!({ "text": file })).await;
        fixture.erase(ADA).await.unwrap();
        let text = seen["text"].as_str().unwrap();
        let mut reversed = Vec::new();
        for (start, _) in text.match_indices("<PERSON_") {
            let token = text[start..].split_inclusive('>').next().unwrap();
            reversed.push(fixture.reverses(SESSION, &json!(token)).await);
        }
        assert_eq!(reversed, [false, true], "{file}");
    }
}

#[tokio::test]
async fn a_record_with_two_surnames_or_birth_dates_is_not_one_persons() {
    let fixture = Fixture::new().await;
    for (field, hers, his) in [("last_name", "Byron", "Yeo"), ("dob", "1984-03-09", "1979-11-02")] {
        let file = format!("field,value\nemail,{ADA}\n{field},{hers}\n{field},{his}\n");
        let [certain, doubtful] = fixture.adas_values(&file).await;
        assert_eq!(certain, [ADA], "{file}");
        assert_eq!(doubtful, [hers, his], "{file}");
    }
}

#[tokio::test]
async fn a_token_is_certainly_hers_only_from_a_record_of_one_person() {
    let fixture = Fixture::new().await;
    fixture.tokenized(SESSION, &json!({ "email": ADA, "last_name": "Byron" })).await;
    fixture.tokenized(SESSION, &json!({ "sponsor_email": ADA, "last_name": "Yeo" })).await;
    let ada = fixture.subject(ADA).await;
    let found = fixture.store.run(move |tx| Box::pin(tokens_of(tx, TENANT, SESSION, ada, None))).await;
    let SubjectTokens { certain, doubtful, .. } = found.unwrap();
    // Each record has stored her address.
    let mut certain = Vec::from_iter(certain.into_iter().map(|one| one.value));
    certain.sort();
    assert_eq!(certain, ["Byron", ADA, ADA]);
    assert_eq!(Vec::from_iter(doubtful.into_iter().map(|one| one.value)), ["Yeo"]);
}

#[tokio::test]
async fn the_sections_of_a_document_about_her_alone_are_reviewed_and_erased() {
    let sections = format!(
        "# Profile\n\n## Personal\nFull name: Ada Byron\nDate of birth: 1984-03-09\n\n## Contact\nEmail: {ADA}\n\n## Bank\nIBAN: {IBAN}\n"
    );
    let paragraphs =
        format!("Full name: Ada Byron\nDate of birth: 1984-03-09\n\nEmail: {ADA}\n\nIBAN: {IBAN}\n");
    for file in [sections, paragraphs] {
        let fixture = Fixture::new().await;
        let seen = fixture.tokenized(SESSION, &json!({ "text": file })).await;
        let ada = fixture.subject(ADA).await;
        let found = fixture.store.run(move |tx| Box::pin(tokens_of(tx, TENANT, SESSION, ada, None))).await;
        let found = found.unwrap();
        for value in ["Ada Byron", "1984-03-09"] {
            assert!(found.doubtful.iter().any(|one| one.value == value), "{value} of {file}");
        }
        // Without a heading between them, it is in the record of her address.
        assert!(found.certain.iter().chain(&found.doubtful).any(|one| one.value == IBAN), "{file}");
        fixture.erase(ADA).await.unwrap();
        let text = seen["text"].as_str().unwrap();
        for (start, _) in text.match_indices('<') {
            let token = text[start..].split_inclusive('>').next().unwrap();
            assert!(!fixture.reverses(SESSION, &json!(token)).await, "{token} of {file}");
        }
    }
}

#[tokio::test]
async fn a_row_without_an_identifier_is_not_hers() {
    let fixture = Fixture::new().await;
    let rows = json!([{ "first_name": "Ada", "email": ADA }, { "first_name": "Piet", "email": null }]);
    let tokens = fixture.tokenized(SESSION, &rows).await;
    fixture.erase(ADA).await.unwrap();
    assert!(fixture.reverses(SESSION, &tokens[1]["first_name"]).await);
}

impl Fixture {
    /// Returns the certain and the doubtful content that Ada's export has of a file.
    async fn adas_content(&self, file: &str) -> [String; 2] {
        let data = self.call(SESSION).await;
        let result = json!({ "content": [{ "type": "text", "text": file }], "structuredContent": { "content": file } });
        let json = result.to_string().into_bytes();
        let findings = data.detector.scan(&json, &Hints::default()).unwrap();
        let parts =
            parts_of(&data.keys, &json, &findings, self.subject(ADA).await, false, &LookUp::default());
        [parts.certain.content_json, parts.doubtful.content_json]
            .map(|content| String::from_utf8(content.unwrap_or_default()).unwrap())
    }
}

#[tokio::test]
async fn a_flattened_record_keeps_its_first_key_and_anothers_leaves_valid_json() {
    let fixture = Fixture::new().await;
    let file = r#"{"user.0.id":1,"user.0.email":"ada@example.org","user.1.id":2,"user.1.email":"bob@example.org","user.1.plan":"tin"}"#;
    let [certain, doubtful] = fixture.adas_content(file).await;
    assert!([certain, doubtful].concat().contains("user.0.id"));

    let data = fixture.call(SESSION).await;
    let findings = data.detector.scan(file.as_bytes(), &Hints::default()).unwrap();
    let ada = fixture.subject(ADA).await;
    let parts = parts_of(&data.keys, file.as_bytes(), &findings, ada, true, &LookUp::default());
    let whole: Value = serde_json::from_slice(&parts.doubtful.content_json.unwrap()).unwrap();
    assert_eq!(whole, json!({ "user.0.id": 1, "user.0.email": ADA, "user.1.id": null }));
}

#[tokio::test]
async fn rows_without_findings_are_not_hers() {
    let fixture = Fixture::new().await;
    for file in [
        r#"{"id":[1,2],"email":["ada@example.org",null],"diagnosis":["asthma","gout"]}"#,
        r#"{"email":{"0":"ada@example.org","1":null},"diagnosis":{"0":"asthma","1":"gout"}}"#,
        "user_id,meta_key,meta_value\n1,email,ada@example.org\n1,diagnosis,asthma\n2,diagnosis,gout\n",
    ] {
        let [certain, _] = fixture.adas_content(file).await;
        assert!(!certain.contains("gout"), "{certain}");
    }
    let [certain, _] = fixture.adas_content("id,email,diagnosis\n1,ada@example.org,asthma\n2,,gout\n").await;
    assert!(certain.contains("asthma") && !certain.contains("gout"), "{certain}");
}

#[tokio::test]
async fn her_calendar_event_is_reviewed() {
    let fixture = Fixture::new().await;
    let file = "BEGIN:VCALENDAR\nBEGIN:VEVENT\nSUMMARY:Physiotherapy\nATTENDEE;CN=Ada Byron:mailto:ada@example.org\nEND:VEVENT\n\
        BEGIN:VEVENT\nSUMMARY:Dentist\nATTENDEE;CN=Bob Yeo:mailto:yeo@example.org\nEND:VEVENT\nEND:VCALENDAR\n";
    let [certain, doubtful] = fixture.adas_content(file).await;
    assert!(!certain.contains("Physiotherapy"), "{certain}");
    assert!(doubtful.contains("Physiotherapy") && !doubtful.contains("Dentist"), "{doubtful}");
}

#[tokio::test]
async fn a_phone_number_is_found_with_and_without_its_trunk_zero() {
    let with_zero = "+44 (0)20 7946 0958";
    for (stored, named) in [(with_zero, PHONE), (PHONE, with_zero)] {
        let fixture = Fixture::new().await;
        let now = fixture.clock.now();
        let own = fixture.subject(named).await;
        let other = fixture.subject(stored).await;
        assert_eq!(known_pseudonym(&fixture.store, TENANT, named, now).await.unwrap(), own);
        fixture.tokenized(SESSION, &json!({ "phone": stored })).await;
        assert_eq!(known_pseudonym(&fixture.store, TENANT, named, now).await.unwrap(), other);
        assert_eq!(other_pseudonym(&fixture.store, TENANT, named, other).await.unwrap(), Some(own));
        fixture.tokenized(SESSION, &json!({ "phone": named })).await;
        assert_eq!(known_pseudonym(&fixture.store, TENANT, named, now).await.unwrap(), own);
    }
}

#[tokio::test]
async fn a_number_that_may_be_either_persons_is_reviewed() {
    let his = "bob@example.org,+44 20 7946 0959";
    for file in [
        format!(
            "parent1_name,parent1_email,parent1_phone,parent2_name,parent2_email,parent2_phone\nAda Byron,{ADA},{PHONE},Bob Yeo,{his}\n"
        ),
        format!(
            "From Email Address,To Email Address,Name,Phone\n{ADA},sales@example.com,Ada Byron,{PHONE}\n"
        ),
        format!("parent1_email,parent1_phone,parent2_email,parent2_phone\n{ADA},{PHONE},{his}\n"),
        format!(
            "sender_name,sender_email,recipient_name,recipient_email,phone\nAda Byron,{ADA},Bob Yeo,bob@example.org,{PHONE}\n"
        ),
    ] {
        let fixture = Fixture::new().await;
        fixture.tokenized(SESSION, &json!({ "text": file })).await;
        let ada = fixture.subject(ADA).await;
        let found = fixture.store.run(move |tx| Box::pin(tokens_of(tx, TENANT, SESSION, ada, None))).await;
        let doubtful = found.unwrap().doubtful;
        assert!(doubtful.iter().any(|one| one.value == PHONE), "{file}");
        assert!(doubtful.iter().all(|one| one.value != "bob@example.org"), "{file}");
    }
}

#[tokio::test]
async fn a_shared_token_concerns_the_person_whom_the_other_tokens_name() {
    const BEN: &str = "ben@example.org";
    let fixture = Fixture::new().await;
    let family = json!([ADA, BEN].map(|email| json!({ "email": email, "last_name": "Smitham" })));
    let tokens = fixture.tokenized(SESSION, &family).await;
    let token = |row: usize, key: &str| tokens[row][key].as_str().unwrap();
    let concerned = async |passed: &[&str]| {
        let mut data = fixture.call(SESSION).await;
        fixture.privacy.note_tokens(&mut data, passed).await.unwrap();
        data.subjects.remove(&AGENT);
        (Vec::from_iter(data.subjects), data.most_owners)
    };
    let mut both = vec![fixture.subject(ADA).await, fixture.subject(BEN).await];
    let surname = token(0, "last_name");
    for (row, subject) in both.iter().enumerate() {
        assert_eq!(concerned(&[token(row, "email"), surname]).await, (vec![*subject], 1));
    }
    both.sort();
    assert_eq!(concerned(&[surname]).await, (both, 1));
}

#[tokio::test]
async fn a_row_that_joins_full_names_is_nobodys_record() {
    let fixture = Fixture::new().await;
    let team = json!({ "full_name": "Ada Byron, Piet Haverkorn", "emails": [ADA, "piet@example.org"] });
    let tokens = fixture.tokenized(SESSION, &team).await;
    fixture.erase(ADA).await.unwrap();
    assert!(!fixture.reverses(SESSION, &tokens["full_name"]).await);
    assert!(fixture.reverses(SESSION, &tokens["emails"][1]).await);
}

#[tokio::test]
async fn the_body_of_her_mail_to_a_function_is_erased_with_her() {
    let fixture = Fixture::new().await;
    let mail =
        format!("From: Ada Byron <{ADA}>\nTo: support@shop.example\nSubject: Refund\n\nPhone: {PHONE}\n");
    let seen = fixture.tokenized(SESSION, &json!({ "text": mail })).await;
    let phone = json!(seen["text"].as_str().unwrap().rsplit(' ').next().unwrap().trim());
    assert!(fixture.reverses(SESSION, &phone).await);
    fixture.erase(ADA).await.unwrap();
    assert!(!fixture.reverses(SESSION, &phone).await);
}

#[tokio::test]
async fn an_address_in_running_text_makes_no_number_shared() {
    let fixture = Fixture::new().await;
    fixture.tokenized(SESSION, &json!({ "last_name": "Byron", "email": ADA, "phone": PHONE })).await;
    fixture
        .tokenized(SESSION, &json!({ "text": format!("Call from {PHONE}, forwarded to piet@example.org") }))
        .await;
    assert!(fixture.is_one_person(PHONE, PHONE).await);
    fixture.tokenized(SESSION, &json!({ "email": "bob@example.org", "phone": PHONE })).await;
    assert!(!fixture.is_one_person(PHONE, PHONE).await);
}

#[tokio::test]
async fn a_parent_and_a_child_with_one_address_and_numbers_of_their_own_are_two_people() {
    for heading in ["mrn", "patient_id"] {
        let fixture = Fixture::new().await;
        let rows =
            format!("8800101,Runa,Tollefsen,1980-01-07,{ADA}\n8800102,Eskil,Tollefsen,2015-04-08,{ADA}\n");
        fixture
            .tokenized(
                SESSION,
                &json!({ "text": format!("{heading},first_name,last_name,dob,email\n{rows}") }),
            )
            .await;
        assert!(!fixture.is_one_person(ADA, ADA).await, "{heading}");
    }
}

#[tokio::test]
async fn a_key_that_names_an_identifiers_type_shows_no_second_person() {
    let fixture = Fixture::new().await;
    for heading in ["mrn", "insurance_id", "medical_record_number", "drivers_license"] {
        let data = fixture.call(SESSION).await;
        let text = format!("last_name,dob,email,{heading}\nByron,1980-01-07,{ADA},A8800101\n");
        let json = json!({ "text": text }).to_string().into_bytes();
        let findings = data.detector.scan(&json, &Hints::default()).unwrap();
        let parts =
            parts_of(&data.keys, &json, &findings, fixture.subject(ADA).await, false, &LookUp::default());
        assert_eq!(parts.certain.values.len(), 4, "{heading}");
    }
}

#[tokio::test]
async fn a_customers_or_an_employees_name_beside_plain_keys_is_hers() {
    let fixture = Fixture::new().await;
    for (heading, certain) in [("Employee Name", 3), ("customer", 3), ("student_name", 1)] {
        let data = fixture.call(SESSION).await;
        let json = json!({ "text": format!("{heading},Email,DOB\nAda Byron,{ADA},1980-01-07\n") })
            .to_string()
            .into_bytes();
        let findings = data.detector.scan(&json, &Hints::default()).unwrap();
        let parts =
            parts_of(&data.keys, &json, &findings, fixture.subject(ADA).await, false, &LookUp::default());
        assert_eq!(parts.certain.values.len(), certain, "{heading}");
    }
}

#[tokio::test]
async fn a_providers_erasure_leaves_her_patients_values() {
    let fixture = Fixture::new().await;
    let row = json!({ "patient_name": "Abel Knox", "mrn": "3664411", "provider": "Dr Lotte Jansen", "provider_email": "ljansen@clinic.example" });
    let tokens = fixture.tokenized(SESSION, &row).await;
    fixture.erase("ljansen@clinic.example").await.unwrap();
    assert!(!fixture.reverses(SESSION, &tokens["provider"]).await);
    assert!(fixture.reverses(SESSION, &tokens["patient_name"]).await);
    assert!(fixture.reverses(SESSION, &tokens["mrn"]).await);
}

#[tokio::test]
async fn a_second_person_with_a_name_and_an_address_is_erased_alone_whatever_his_role() {
    for [name, address] in [["sponsor", "sponsor_email"], ["onboarder_name", "onboarder_email"]] {
        let fixture = Fixture::new().await;
        let text = format!(
            "name,dob,email,{name},{address}\nAda Byron,1980-02-03,{ADA},Laura Jansen,lj@example.org\n"
        );
        let tokens = fixture.tokenized(SESSION, &json!({ "text": text })).await;
        let cells = Vec::from_iter(tokens["text"].as_str().unwrap().lines().nth(1).unwrap().split(','));
        fixture.erase("lj@example.org").await.unwrap();
        for (column, cell) in cells.into_iter().enumerate() {
            assert_eq!(fixture.reverses(SESSION, &json!(cell)).await, column < 3, "{name} {column}");
        }
    }
}

#[tokio::test]
async fn her_address_in_a_files_name_is_erased_with_her() {
    let fixture = Fixture::new().await;
    let listing = json!({ "text": format!("invoice_2026-03_{ADA}.pdf") });
    let tokens = fixture.tokenized(SESSION, &listing).await;
    let token = json!(tokens["text"].as_str().unwrap().trim_end_matches(".pdf"));
    assert!(fixture.reverses(SESSION, &token).await);
    fixture.erase(ADA).await.unwrap();
    assert!(!fixture.reverses(SESSION, &token).await);
}

#[tokio::test]
async fn her_mistyped_address_is_exported_and_erased_with_its_record() {
    for typed in ["ada(at)example.org", "ada [at] example.org", "ada @example.org", "ada.example.org"] {
        let fixture = Fixture::new().await;
        let record = json!({ "dob": "1980-02-03", "email": typed });
        assert_eq!(fixture.adas_values(&record.to_string()).await[1], ["1980-02-03", typed]);
        let tokens = fixture.tokenized(SESSION, &record).await;
        fixture.erase(ADA).await.unwrap();
        assert!(!fixture.reverses(SESSION, &tokens["email"]).await, "{typed}");
        assert!(!fixture.reverses(SESSION, &tokens["dob"]).await, "{typed}");
    }
}

#[tokio::test]
async fn her_address_in_a_files_name_is_exported_with_its_recipient() {
    let fixture = Fixture::new().await;
    let file = format!("invoice_{ADA}.pdf");
    assert_eq!(fixture.adas_values(&file).await[1], [format!("invoice_{ADA}")]);
    fixture.tokenized(SESSION, &json!({ "text": file })).await;
    let ada = fixture.subject(ADA).await;
    let now = fixture.clock.now();
    let found = fixture.store.run(move |tx| Box::pin(recipients(tx, TENANT, ada, now))).await.unwrap();
    assert_eq!(found.len(), 1);
}

#[tokio::test]
async fn her_name_in_the_note_of_another_row_is_erased_with_her() {
    let fixture = Fixture::new().await;
    let rows = json!([
        { "full_name": "Ada Byron", "email": ADA, "note": "" },
        { "full_name": "Bob Yeo", "email": "bob@example.org", "note": "referred by Ada Byron" },
    ]);
    let tokens = fixture.tokenized(SESSION, &rows).await;
    assert_eq!(fixture.erase(ADA).await.unwrap().still_reversible, []);
    assert!(!fixture.reverses(SESSION, &tokens[0]["full_name"]).await);
    assert!(fixture.reverses(SESSION, &tokens[1]["full_name"]).await);
}

#[tokio::test]
async fn a_name_that_is_repeated_outside_its_record_takes_no_other_persons_values() {
    let ticket = |name: &str, address: &str, street: &str| {
        format!("## Ticket\n\n{name} <{address}> wrote:\n\n> Address: {street}\n\nAnswered {name} today.\n\n")
    };
    let event = |name: &str, address: &str, street: &str| {
        format!(
            "BEGIN:VEVENT\nSUMMARY:Visit {name}\nLOCATION:{street}\nATTENDEE;CN={name}:mailto:{address}\nEND:VEVENT\n"
        )
    };
    let mail = |name: &str, address: &str, street: &str| {
        format!(
            "From {address} Mon Jan  4 10:00:00 2027\nFrom: {name} <{address}>\nTo: support@shop.example\n\nAddress: {street}\n\nRegards,\n{name}\n\n"
        )
    };
    let people = [["Ada Byron", ADA, "1 Heron Way"], ["Cosima Thrale", "c7@example.org", "8 Linnet Close"]];
    let texts = [
        people.map(|[name, address, street]| ticket(name, address, street)).concat(),
        format!(
            "BEGIN:VCALENDAR\n{}END:VCALENDAR\n",
            people.map(|[name, address, street]| event(name, address, street)).concat()
        ),
        people.map(|[name, address, street]| mail(name, address, street)).concat(),
    ];
    for text in texts {
        let fixture = Fixture::new().await;
        let result = json!({ "content": [{ "type": "text", "text": text }], "structuredContent": { "content": text } });
        fixture.tokenized(SESSION, &result).await;
        for ([_, address, _], [_, _, others_street]) in [(people[0], people[1]), (people[1], people[0])] {
            let values = exported(&fixture, address).await;
            assert!(!values.contains(&others_street.to_owned()), "{address} has {values:?} of {text}");
        }
    }
}

#[tokio::test]
async fn a_blank_line_amid_each_entry_gives_nobody_the_next_ones_name() {
    for between in ["", "\n", "-----\n"] {
        let entry = |name: &str, email: &str| {
            format!("Name: {name}\nDate of birth: 1981-03-14\n\nEmail: {email}\n{between}")
        };
        let text = entry("Ada Byron", ADA) + &entry("Piet Haverkorn", "piet@example.org");
        let fixture = Fixture::new().await;
        let seen = fixture.tokenized(SESSION, &json!({ "text": text })).await;
        let names = seen["text"].as_str().unwrap().lines().filter_map(|line| line.strip_prefix("Name: "));
        let names = Vec::from_iter(names.map(Value::from));

        fixture.erase(ADA).await.unwrap();
        assert!(!fixture.reverses(SESSION, &names[0]).await, "{between:?}");
        assert!(fixture.reverses(SESSION, &names[1]).await, "{between:?}");
    }
}

/// Returns the values that an export has for a subject, also those to review.
async fn exported(fixture: &Fixture, identifier: &str) -> Vec<String> {
    let subject = fixture.subject(identifier).await;
    let found = fixture.store.run(move |tx| Box::pin(tokens_of(tx, TENANT, SESSION, subject, None)));
    let found = found.await.unwrap();
    found.certain.into_iter().chain(found.doubtful).map(|one| one.value).collect()
}

#[tokio::test]
async fn a_mails_body_goes_with_its_sender_unless_it_names_somebody_else() {
    const IBAN: &str = "GB29NWBK60161331926819";
    for (body, is_hers) in [("Hi Fergus,\nmy", true), ("Customer: Piet Haverkorn\n\nHis", false)] {
        let text = format!(
            "From: Ada Byron <{ADA}>\nTo: Fergus Blythe <fergus@acme.example>\nSubject: Move\n\n{body} IBAN: {IBAN}\n\nAda Byron\n"
        );
        let fixture = Fixture::new().await;
        fixture.tokenized(SESSION, &json!({ "text": text })).await;
        assert_eq!(exported(&fixture, ADA).await.contains(&IBAN.to_owned()), is_hers, "{body}");
    }
}

#[tokio::test]
async fn a_drivers_own_row_stays_hers() {
    let fixture = Fixture::new().await;
    let row = json!({ "first_name": "Ada", "last_name": "Byron", "driver_email": ADA });
    fixture.tokenized(SESSION, &row).await;
    assert!(exported(&fixture, ADA).await.contains(&"Byron".to_owned()));
}

#[tokio::test]
async fn an_invoice_is_not_the_shops_although_it_is_read_before_her_record() {
    let fixture = Fixture::new().await;
    let text =
        "Acme Ltd\nbilling@acme.example\n\nInvoice 12\n\nBill to:\nAda Byron\n9 Yew Road\nYork YO1 7HH\n";
    fixture.tokenized(SESSION, &json!({ "text": text })).await;
    let row = fixture
        .tokenized(SESSION, &json!({ "name": "Ada Byron", "email": ADA, "street": "9 Yew Road" }))
        .await;
    assert_eq!(exported(&fixture, "billing@acme.example").await, ["billing@acme.example"]);

    fixture.erase(ADA).await.unwrap();
    assert!(!fixture.reverses(SESSION, &row["name"]).await);
    assert!(!fixture.reverses(SESSION, &row["street"]).await);
}

#[tokio::test]
async fn an_address_in_the_note_of_a_row_without_one_takes_nothing_of_that_row() {
    let his = format!("Ben Ashby,,1970-02-02,referred by {ADA}\n");
    for rows in [format!("Ada Byron,{ADA},1984-03-09,\n{his}"), his.clone()] {
        let fixture = Fixture::new().await;
        fixture.tokenized(SESSION, &json!({ "text": format!("Name,Email,DOB,Notes\n{rows}") })).await;
        assert!(fixture.is_one_person(ADA, ADA).await, "{rows}");
        assert!(!exported(&fixture, ADA).await.contains(&"1970-02-02".to_owned()), "{rows}");
    }
}

#[tokio::test]
async fn a_name_that_lost_its_accents_is_the_same_persons() {
    let fixture = Fixture::new().await;
    for (first, last) in [("Jürgen", "Müller"), ("J\u{fffd}rgen", "M\u{fffd}ller"), ("JÃ¼rgen", "MÃ¼ller")]
    {
        fixture.tokenized(SESSION, &json!({ "first_name": first, "last_name": last, "email": ADA })).await;
    }
    assert!(fixture.is_one_person(ADA, ADA).await);
}

#[tokio::test]
async fn an_order_with_two_parties_is_reviewed_without_the_other() {
    let fixture = Fixture::new().await;
    for file in [
        r#"{"customer":{"name":"Ada Byron","email":"ada@example.org"},"seller":{"name":"Piet Haverkorn","email":"piet@example.org","rating":"poor"},"note":"fragile"}"#,
        "note: fragile\ncustomer:\n  name: Ada Byron\n  email: ada@example.org\nseller:\n  name: Piet Haverkorn\n  email: piet@example.org\n  rating: poor\n",
        "<order><customer><name>Ada Byron</name><email>ada@example.org</email></customer><seller><name>Piet Haverkorn</name><email>piet@example.org</email><rating>poor</rating></seller><note>fragile</note></order>",
    ] {
        let [certain, doubtful] = fixture.adas_content(file).await;
        assert!(!certain.contains("fragile") && doubtful.contains("fragile"), "{certain} {doubtful}");
        assert!(!["Piet", "piet", "poor"].iter().any(|word| doubtful.contains(word)), "{doubtful}");
    }
}

#[tokio::test]
async fn a_name_beside_two_roles_is_reviewed_whatever_the_key_of_its_number() {
    let fixture = Fixture::new().await;
    let payment = json!({ "last_name": "Byron", "payer_email": ADA, "receiver_email": "tom@example.org", "contact_phone": PHONE });
    let export = fixture.exported(&payment, ADA, false).await.to_string();
    assert!(export.contains("Byron") && export.contains(PHONE) && !export.contains("tom@"), "{export}");
}

#[tokio::test]
async fn her_firm_on_an_invoice_is_no_second_person() {
    for (customer, is_one) in
        [("Fern Logistics BV", true), ("Blue Heron Studios", true), ("Piet Haverkorn", false)]
    {
        let fixture = Fixture::new().await;
        fixture.tokenized(SESSION, &json!({ "first_name": "Ada", "last_name": "Byron", "email": ADA })).await;
        fixture.tokenized(SESSION, &json!({ "customer_name": customer, "customer_email": ADA })).await;
        let checked = check_one_person(&fixture.store, TENANT, fixture.subject(ADA).await, ADA).await;
        assert_eq!(checked.is_ok(), is_one, "{customer}");
    }
}

#[tokio::test]
async fn a_name_that_a_list_passed_on_goes_with_the_address_for_replies() {
    let from = "From: \"'Ada Byron' via Sales\" <sales@acme.example>";
    for (text, is_hers) in [
        (format!("{from}\nReply-To: {ADA}\nSubject: Move\n\nHello\n"), true),
        (format!("Reply-To: {ADA}\r\n{from}\r\nSubject: Move\r\n\r\nHello\r\n"), true),
        (format!("{from}\nTo: bob@example.org\n\nFrom: cy@example.org\nReply-To: {ADA}\n\nHello\n"), false),
    ] {
        let fixture = Fixture::new().await;
        fixture.tokenized(SESSION, &json!({ "text": text })).await;
        assert_eq!(exported(&fixture, ADA).await.contains(&"Ada Byron".to_owned()), is_hers, "{text}");
    }
}

#[tokio::test]
async fn a_row_with_one_name_is_exported_whatever_its_headings_say() {
    for headings in [
        "Name,Phone,Email to send the receipt to",
        "Name,Best number to reach you,Email",
        "Name,Phone (ok to text),Email",
        "Recipient Name,Recipient Phone,Email",
        "payee_name,phone,payee_email",
    ] {
        let fixture = Fixture::new().await;
        let text = format!("{headings}\nAda Byron,+44 20 7946 0958,{ADA}\n");
        fixture.tokenized(SESSION, &json!({ "text": text })).await;
        assert_eq!(exported(&fixture, ADA).await.len(), 3, "{headings}");
    }
}

#[tokio::test]
async fn her_further_address_is_hers_also_in_a_row_without_her_name() {
    for (key, is_hers) in
        [("recovery_email", true), ("email2", true), ("unconfirmed_email", true), ("invited_email", false)]
    {
        let fixture = Fixture::new().await;
        let tokens =
            fixture.tokenized(SESSION, &json!([{ "id": 1, "email": ADA, key: "ab@work.example" }])).await;
        assert_eq!(exported(&fixture, ADA).await.contains(&"ab@work.example".to_owned()), is_hers, "{key}");
        fixture.erase(ADA).await.unwrap();
        assert_eq!(fixture.reverses(SESSION, &tokens[0][key]).await, !is_hers, "{key}");
    }
}

#[tokio::test]
async fn a_line_that_mentions_only_her_and_a_row_with_two_sides_are_exported_for_review() {
    let fixture = Fixture::new().await;
    for (text, hers) in [
        (
            format!(
                "10:11:12 ERROR payment failed for {ADA}\n10:11:13 ERROR refund failed for piet@example.org\n"
            ),
            "payment failed",
        ),
        (
            format!("id,note\n1,parcel promised to {ADA}\n2,refund promised to piet@example.org\n"),
            "parcel promised",
        ),
        (
            format!(
                "buyer_name,buyer_email,seller_name,seller_email,item\nAda Byron,{ADA},Piet Haverkorn,piet@example.org,lamp\n"
            ),
            "lamp",
        ),
    ] {
        let export = fixture.exported(&json!({ "text": text }), ADA, false).await.to_string();
        assert!(export.contains(hers), "{export}");
        for his in ["refund", "Haverkorn", "piet@"] {
            assert!(!export.contains(his), "{his} is in {export}");
        }
    }
}

#[tokio::test]
async fn her_address_under_a_role_in_a_colleagues_row_is_not_his() {
    for role in ["deputy", "delegate", "invited_by"] {
        let fixture = Fixture::new().await;
        let staff = json!([
            { "name": "Ada Byron", "email": ADA },
            { "name": "Piet Haverkorn", "email": "ph7@example.org", format!("{role}_email"): ADA },
        ]);
        let tokens = fixture.tokenized(SESSION, &staff).await;
        assert!(fixture.is_one_person(ADA, ADA).await, "{role}");
        fixture.erase(ADA).await.unwrap();
        assert!(fixture.reverses(SESSION, &tokens[1]["name"]).await, "{role}");
    }
}

#[tokio::test]
async fn a_row_that_has_her_only_as_a_mailbox_is_exported_whole() {
    let fixture = Fixture::new().await;
    let data = fixture.call(SESSION).await;
    let table = format!(
        "id,email,condition\n1,Ada Byron <{ADA}>,asthma\n2,Piet Haverkorn <piet@example.org>,diabetes\n"
    );
    let tickets = json!([
        { "from": format!("Ada Byron <{ADA}>"), "subject": "asthma" },
        { "from": "Piet Haverkorn <piet@example.org>", "subject": "diabetes" },
    ]);
    let report = format!("id,condition\n1,diabetes\n\nexported by Ada Byron <{ADA}>\n");
    let report = json!({ "content": [{ "type": "text", "text": report }] });
    for (document, is_hers) in [(json!({ "text": table }), true), (tickets, true), (report, false)] {
        let json = document.to_string().into_bytes();
        let findings = data.detector.scan(&json, &Hints::default()).unwrap();
        let parts =
            parts_of(&data.keys, &json, &findings, fixture.subject(ADA).await, false, &LookUp::default());
        let records = [parts.certain, parts.doubtful].map(|part| part.content_json.unwrap_or_default());
        let export = String::from_utf8(records.concat()).unwrap();
        assert!(export.contains("asthma") == is_hers && !export.contains("diabetes"), "{export}");
    }
}

#[tokio::test]
async fn the_columns_below_a_relatives_heading_in_html_are_not_hers() {
    let fixture = Fixture::new().await;
    let text = format!(
        "<table><tr><th colspan=2>Employee</th><th colspan=2>Next of kin</th></tr><tr><th>Name</th><th>Email</th><th>Phone</th>\
         <th>Address</th></tr><tr><td>Ada Byron</td><td>{ADA}</td><td>{PHONE}</td><td>93 Elm Grove</td></tr></table>"
    );
    fixture.tokenized(SESSION, &json!({ "text": text })).await;
    let values = exported(&fixture, ADA).await;
    assert!(values.contains(&"Ada Byron".to_owned()) && !values.contains(&PHONE.to_owned()), "{values:?}");
}

#[tokio::test]
async fn the_answers_of_one_form_are_erased_together() {
    let response = |address: &str, phone: &str| json!({ "answers": [{ "type": "email", "email": address }, { "type": "phone_number", "phone_number": phone }] });
    let fixture = Fixture::new().await;
    let responses = json!([response(ADA, PHONE), response("piet@example.org", "+44 20 7946 0111")]);
    let tokens = fixture.tokenized(SESSION, &responses).await;
    fixture.erase(ADA).await.unwrap();
    assert!(!fixture.reverses(SESSION, &tokens[0]["answers"][1]["phone_number"]).await);
    assert!(fixture.reverses(SESSION, &tokens[1]["answers"][1]["phone_number"]).await);
}

#[tokio::test]
async fn her_record_has_both_sides_of_its_first_or_last_line_and_ends_at_the_next_number() {
    for (text, hers) in [
        (
            format!(
                "@@ -1,5 +1,5 @@\n-- email: {ADA}\n+- email: new@example.org\n   name: Ada Byron\n - email: piet@example.org\n"
            ),
            "Ada Byron",
        ),
        (
            format!(
                "@@ -1,4 +1,4 @@\n - email: {ADA}\n-  street: 14 Marlow Crescent\n+  street: 3 Kiln Yard\n - email: piet@example.org\n"
            ),
            "3 Kiln Yard",
        ),
        (
            format!(
                "CONTACT_EMAIL_3={ADA}\nCONTACT_DOB_3=1984-03-12\nCONTACT_NAME_4=Piet Haverkorn\nCONTACT_EMAIL_4=piet@example.org\n"
            ),
            "1984-03-12",
        ),
    ] {
        let fixture = Fixture::new().await;
        fixture.tokenized(SESSION, &json!({ "text": text })).await;
        let values = exported(&fixture, ADA).await;
        assert!(values.contains(&hers.to_owned()), "{values:?}");
        assert!(!values.iter().any(|value| value.to_lowercase().contains("piet")), "{values:?}");
    }
}

#[tokio::test]
async fn a_name_that_may_be_a_second_persons_doesnt_show_her_address_to_be_shared() {
    let fixture = Fixture::new().await;
    fixture.tokenized(SESSION, &json!({ "name": "Ada Byron", "email": ADA, "phone": PHONE })).await;
    fixture
        .tokenized(
            SESSION,
            &json!({ "user_email": ADA, "action": "view", "customer_name": "Piet Haverkorn" }),
        )
        .await;
    assert!(fixture.is_one_person(ADA, ADA).await);
}

#[tokio::test]
async fn a_couple_with_one_address_and_two_national_numbers_are_two_people() {
    for (second, is_one) in [("Liam Abbot,536-90-4398", false), ("Karen Lowe,536904399", true)] {
        let fixture = Fixture::new().await;
        let table = format!("full_name,ssn,email\nKaren Abbot,536-90-4399,{ADA}\n{second},{ADA}\n");
        fixture.tokenized(SESSION, &json!({ "text": table })).await;
        assert_eq!(fixture.is_one_person(ADA, ADA).await, is_one, "{second}");
    }
}

#[tokio::test]
async fn an_emergency_contact_below_a_heading_does_not_get_the_patients_values() {
    let details = "Name: Rosalind Quigley\nDOB: 1962-03-14\n";
    for (form, is_marked) in [
        (format!("## Patient\n{details}## Emergency contact\nEmail: {ADA}\n"), true),
        (
            format!(
                "<p>Name: Rosalind Quigley</p><p>DOB: 1962-03-14</p><h2>Next of kin</h2><p>Email: {ADA}</p>"
            ),
            true,
        ),
        (format!("{details}Next of kin:\nRelationship: daughter\nEmail: {ADA}\n"), false),
        (format!("{details}## Bookkeeping\nEmail: {ADA}\n"), false),
    ] {
        let [certain, doubtful] = Fixture::new().await.adas_values(&form).await;
        assert!(certain.iter().all(|value| value == ADA), "{form}: {certain:?}");
        assert_eq!(doubtful.iter().any(|value| value == "1962-03-14"), !is_marked, "{form}: {doubtful:?}");
    }
}
