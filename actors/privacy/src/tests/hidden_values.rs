//! What a session's results had masked stays masked, and the limits on how much.

use super::*;
use crate::hidden::MAX_HIDDEN;

const SENTENCE: &str = "Ask Marit Oldenkamp";

fn customer() -> Value {
    json!({ "full_name": "Marit Oldenkamp", "email": "marit@example.org" })
}

/// Begins a call whose results are masked on the node that has `values`.
async fn call(
    fixture: &Fixture,
    session: SessionId,
    values: &HiddenValues,
    is_only_writer: bool,
) -> CallData {
    let mut data = fixture.call(session).await;
    fixture.privacy.recall(&mut data, values, is_only_writer).await.unwrap();
    data
}

async fn answer(fixture: &Fixture, values: &HiddenValues, result: &Value, action: Action) -> Value {
    let mut data = call(fixture, SESSION, values, true).await;
    let seen = parsed(&masked(&mut data, result, None, action));
    fixture.keep(&mut data).await;
    seen
}

fn is_found(data: &CallData, text: &str) -> bool {
    !data.detector.scan_text(text, &Hints::default()).unwrap().is_empty()
}

fn try_mask(data: &mut CallData, json: &[u8], findings: &[Finding]) -> Result<Vec<u8>, aesp_proto::Error> {
    let actions = data.detector.types().map(|data| (data.name.clone(), Action::Tokenize)).collect();
    let restore = HashMap::new();
    let plan = Plan {
        direction: Direction::Results,
        actions: &actions,
        enforce: true,
        schema: None,
        restore: &restore,
    };
    data.mask(json, findings, plan)
}

#[tokio::test]
async fn a_masked_value_gets_the_same_mask_without_its_key_also_on_another_node() {
    for action in MASKS {
        let fixture = Fixture::new().await;
        let owner = HiddenValues::default();
        let first = answer(&fixture, &owner, &customer(), action).await;
        let expected = format!("Ask {}", first["full_name"].as_str().unwrap());
        assert_eq!(answer(&fixture, &owner, &json!(SENTENCE), action).await, expected);
        assert_eq!(answer(&fixture, &HiddenValues::default(), &json!(SENTENCE), action).await, expected);
        let other_session =
            call(&fixture, SessionId::from_bytes([3; 16]), &HiddenValues::default(), true).await;
        assert!(!is_found(&other_session, SENTENCE));
    }
}

#[tokio::test]
async fn a_value_that_passed_is_not_remembered() {
    let fixture = Fixture::new().await;
    let values = HiddenValues::default();
    answer(&fixture, &values, &customer(), Action::Record).await;
    assert_eq!(answer(&fixture, &values, &json!(SENTENCE), Action::Redact).await, SENTENCE);
}

#[tokio::test]
async fn an_erasure_reaches_a_value_that_came_back_without_its_record() {
    let fixture = Fixture::new().await;
    answer(&fixture, &HiddenValues::default(), &customer(), Action::Tokenize).await;
    let mut data = call(&fixture, SESSION, &HiddenValues::default(), true).await;
    let later = json!([SENTENCE, "marit_oldenkamp.pdf"]);
    let seen = masked(&mut data, &later, None, Action::Tokenize);
    let outcome = fixture.keep(&mut data).await;
    assert_eq!(fixture.restored(SESSION, &seen).await.unwrap(), later);

    fixture.destroy(Some(fixture.subject("marit@example.org").await)).await;
    for text in parsed(&seen).as_array().unwrap() {
        assert!(fixture.restored(SESSION, text.to_string().as_bytes()).await.is_err(), "{text}");
    }
    assert!(!fixture.opens(&outcome).await);
}

#[tokio::test]
async fn a_hidden_value_stays_the_subjects_beside_another_address() {
    let fixture = Fixture::new().await;
    let values = HiddenValues::default();
    answer(&fixture, &values, &customer(), Action::Tokenize).await;
    let mut data = call(&fixture, SESSION, &values, true).await;
    masked(&mut data, &json!("MARIT OLDENKAMP is ill, says desk@example.org"), None, Action::Tokenize);

    let marit = fixture.subject("marit@example.org").await;
    let desk = fixture.subject("desk@example.org").await;
    assert!(data.received.contains(&(marit, Direction::Results, Action::Tokenize)));
    let ((_, subjects), name) = data.unsaved.iter().find(|(_, token)| token.data_type == "PERSON").unwrap();
    assert_eq!(*subjects, [marit, desk]);
    assert_eq!((name.certain, name.erasers), (0, 1));
}

#[tokio::test]
async fn an_erasure_reaches_values_that_join_only_the_subjects_own() {
    let fixture = Fixture::new().await;
    let values = HiddenValues::default();
    let customers = json!([
        { "first_name": "Marit", "last_name": "Oldenkamp", "email": "marit@example.org", "street": "8 Heron Lane" },
        { "first_name": "Tobias", "last_name": "Renner", "email": "tobias@example.org" },
    ]);
    answer(&fixture, &values, &customers, Action::Tokenize).await;
    let joined = json!({ "full_name": "Marit Oldenkamp", "address": "8 Heron Lane, Derby" });
    let hers = answer(&fixture, &values, &joined, Action::Tokenize).await;
    let mixed = answer(&fixture, &values, &json!({ "full_name": "Marit Renner" }), Action::Tokenize).await;

    fixture.destroy(Some(fixture.subject("marit@example.org").await)).await;
    for token in hers.as_object().unwrap().values() {
        assert!(fixture.restored(SESSION, token.to_string().as_bytes()).await.is_err(), "{token}");
    }
    assert!(fixture.restored(SESSION, mixed.to_string().as_bytes()).await.is_ok());
}

#[tokio::test]
async fn a_new_owner_reads_what_a_former_one_still_adds_until_the_purge() {
    let fixture = Fixture::new().await;
    let new_owner = HiddenValues::default();
    assert!(!is_found(&call(&fixture, SESSION, &new_owner, false).await, "Wint3r-Otter7"));
    // More than one transaction writes, or one page has.
    let accounts =
        Value::from_iter((0..5_100).map(|number| json!({ "password": format!("Wint3r-Otter{number}") })));
    answer(&fixture, &HiddenValues::default(), &accounts, Action::Redact).await;
    let data = call(&fixture, SESSION, &new_owner, true).await;
    assert_eq!(data.hidden.as_ref().unwrap().remembered().count(), 5_100);
    assert!(is_found(&data, "Wint3r-Otter7"));

    fixture.privacy.purge(TENANT, &|_, _| Box::pin(async { Ok(false) })).await.unwrap();
    assert!(!is_found(&call(&fixture, SESSION, &HiddenValues::default(), true).await, "Wint3r-Otter7"));
}

#[tokio::test]
async fn a_full_session_refuses_new_values_and_still_masks_the_old_ones() {
    let fixture = Fixture::new().await;
    let values = HiddenValues::default();
    let data = call(&fixture, SESSION, &values, true).await;
    let remembered = data.hidden.as_ref().unwrap().remembered();
    let mut filler = remembered.fingerprint("filler").unwrap();
    // Leaves room for one full name and its two words.
    for number in 3..MAX_HIDDEN {
        filler.exact = number as u64;
        remembered.insert(&filler, "PERSON");
    }
    let first = answer(&fixture, &values, &customer(), Action::Tokenize).await;
    assert_eq!(answer(&fixture, &values, &customer(), Action::Tokenize).await, first);

    let mut data = call(&fixture, SESSION, &values, true).await;
    let json = br#"{"full_name": "Tobias Renner"}"#;
    let findings = data.detector.scan(json, &Hints::default()).unwrap();
    let refusal = try_mask(&mut data, json, &findings).unwrap_err();
    assert!(refusal.message().contains("at most 250000"), "{refusal}");
    assert!(!data.has_unsaved_rows());
}

#[tokio::test]
async fn a_call_has_50_000_different_values_tokenised_however_many_customers_share_them() {
    let fixture = Fixture::new().await;
    let customer = |number| json!({ "last_name": "Byron", "email": format!("c{number}@example.org") });
    let json = Value::from_iter((0..50_000).map(customer)).to_string().into_bytes();
    let mut data = fixture.call(SESSION).await;
    let findings = data.detector.scan(&json, &Hints::default()).unwrap();
    let (most, last_customer) = findings.split_at(99_998);
    try_mask(&mut data, &json, most).unwrap();
    let refusal = try_mask(&mut data, &json, last_customer).unwrap_err();
    assert!(refusal.message().contains("more than 50000 different values"), "{refusal}");
}

#[tokio::test]
async fn the_allow_list_applies_to_its_tools_and_never_to_a_value_that_the_tool_got() {
    let fixture = Fixture::new().await;
    let rules = json!({ "allow": [
        { "patterns": [r".+@help\.example"], "types": ["email_address"], "tools": ["look*"] },
        { "values": ["ada@example.org"], "tools": ["mail"] },
    ] });
    let rules = Rules::read(&rules.to_string()).unwrap();
    let mut data = fixture.call(SESSION).await;
    data.was_restored("EMAIL_ADDRESS", "bob@help.example");
    let json: bytes::Bytes =
        json!(["desk@help.example", "bob@help.example", "ada@example.org"]).to_string().into();
    let findings = fixture.privacy.scan(&rules, &mut data, &json, None).await.unwrap();
    let values = Vec::from_iter(findings.iter().map(|finding| finding.value.as_str()));
    assert_eq!(values, ["bob@help.example", "ada@example.org"]);

    for (entry, why) in [
        (json!({ "tools": ["mail"] }), "allow 1: it has no values"),
        (json!({ "values": ["a"], "types": ["EMAIL"] }), "did you mean \"EMAIL_ADDRESS\""),
        (json!({ "value": "a" }), "unknown field"),
    ] {
        let refusal = Rules::read(&json!({ "allow": [entry] }).to_string()).unwrap_err();
        assert!(refusal.contains(why), "{refusal}");
    }
}

#[tokio::test]
async fn a_later_mention_on_another_node_leaves_a_value_the_subjects() {
    let fixture = Fixture::new().await;
    answer(&fixture, &HiddenValues::default(), &customer(), Action::Tokenize).await;
    fixture.privacy.0.written.clear();
    answer(&fixture, &HiddenValues::default(), &json!(SENTENCE), Action::Tokenize).await;

    let marit = fixture.subject("marit@example.org").await;
    let found = fixture.store.run(move |tx| Box::pin(tokens_of(tx, TENANT, SESSION, marit, None))).await;
    let found = found.unwrap();
    assert!(found.certain.iter().any(|one| one.value == "Marit Oldenkamp"));
    assert!(found.doubtful.is_empty());
}

#[tokio::test]
async fn an_erasure_reaches_a_later_row_with_the_parts_of_her_name() {
    let fixture = Fixture::new().await;
    let values = HiddenValues::default();
    answer(&fixture, &values, &customer(), Action::Tokenize).await;
    let rows = json!([
        { "last_name": "Oldenkamp", "first_name": "Marit", "dob": "1958-05-06" },
        { "last_name": "Vondrak", "first_name": "Casper", "dob": "1959-06-07" },
    ]);
    let seen = answer(&fixture, &values, &rows, Action::Tokenize).await;
    fixture.erase("marit@example.org").await.unwrap();
    for key in ["last_name", "first_name", "dob"] {
        let restored =
            async |row: usize| fixture.restored(SESSION, seen[row][key].to_string().as_bytes()).await;
        assert!(restored(0).await.is_err(), "{key}");
        assert_eq!(restored(1).await.unwrap(), rows[1][key]);
    }
}

#[tokio::test]
async fn an_erasure_reaches_her_invoice_beside_the_shops_account_but_not_a_namesakes() {
    for (street, is_hers) in [
        ("Lindenallee 12", true),
        ("Lindenallee 12, Celle", true),
        ("Bergweg 3", false),
        ("Bergweg 3, Celle", false),
    ] {
        let fixture = Fixture::new().await;
        let values = HiddenValues::default();
        let email = "marit@example.org";
        let row = json!({ "first_name": "Marit", "last_name": "Oldenkamp", "email": email, "street": "Lindenallee 12" });
        answer(&fixture, &values, &row, Action::Tokenize).await;
        let invoice =
            json!({ "full_name": "Marit Oldenkamp", "street": street, "iban": "DE02120300000000202051" });
        let tokens = answer(&fixture, &values, &invoice, Action::Tokenize).await;

        fixture.erase(email).await.unwrap();
        for key in ["full_name", "street"] {
            assert_eq!(fixture.reverses(SESSION, &tokens[key]).await, !is_hers, "{key} in {street}");
        }
        assert!(fixture.reverses(SESSION, &tokens["iban"]).await);
    }
}

#[tokio::test]
async fn an_erasure_reaches_her_date_of_birth_beside_her_number_in_another_form() {
    for (born, is_hers) in [("22 March 1981", true), ("5 May 2010", false)] {
        let fixture = Fixture::new().await;
        let values = HiddenValues::default();
        let row = json!({ "email": "marit@example.org", "phone": "+44 20 7946 0111", "dob": "1981-03-22" });
        answer(&fixture, &values, &row, Action::Tokenize).await;
        let note = json!({ "born": born, "tel": "020 7946 0111" });
        let tokens = answer(&fixture, &values, &note, Action::Tokenize).await;

        fixture.erase("marit@example.org").await.unwrap();
        assert_eq!(fixture.reverses(SESSION, &tokens["born"]).await, !is_hers, "{born}");
    }
}

#[tokio::test]
async fn half_of_a_double_surname_stays_hidden() {
    for record in
        [json!({ "full_name": "Marit Oldenkamp-Quarrie" }), json!({ "last_name": "Oldenkamp-Quarrie" })]
    {
        let fixture = Fixture::new().await;
        let values = HiddenValues::default();
        answer(&fixture, &values, &record, Action::Tokenize).await;
        assert!(is_found(&call(&fixture, SESSION, &values, true).await, "Quarrie called."), "{record}");
    }
}

#[tokio::test]
async fn a_row_is_its_patients_and_not_that_of_the_staff_whose_address_it_has() {
    const STAFF: &str = "th@clinic.example";
    for key in ["therapist_email", "driverEmail", "landlord_email"] {
        let fixture = Fixture::new().await;
        let values = HiddenValues::default();
        answer(&fixture, &values, &customer(), Action::Tokenize).await;
        let row = json!({ "patient": "Marit Oldenkamp", "dob": "1981-03-03", key: STAFF });
        let tokens = answer(&fixture, &values, &row, Action::Tokenize).await;

        fixture.erase(STAFF).await.unwrap();
        assert!(fixture.reverses(SESSION, &tokens["dob"]).await, "{key}");
        fixture.erase("marit@example.org").await.unwrap();
        assert!(!fixture.reverses(SESSION, &tokens["dob"]).await, "{key}");
    }
}

#[tokio::test]
async fn a_number_stays_hidden_with_zeros_for_its_plus() {
    let fixture = Fixture::new().await;
    let values = HiddenValues::default();
    answer(&fixture, &values, &json!({ "phone": "+49 171 5550999" }), Action::Tokenize).await;
    assert!(is_found(&call(&fixture, SESSION, &values, true).await, "see 00491715550999"));
}

#[tokio::test]
async fn a_value_stays_hidden_where_it_is_attached_or_joined() {
    for (file, text, value) in [
        ("DB_PASSWORD=Xk29fjq7Lm\n", "7z a -pXk29fjq7Lm b.7z", "Xk29"),
        ("first_name,last_name\nSarah,Brown\n", "ls /home/sarah.brown sarah_brown.pdf", "brown"),
    ] {
        let fixture = Fixture::new().await;
        let values = HiddenValues::default();
        for result in [json!([file, text]), json!(text)] {
            let seen = answer(&fixture, &values, &result, Action::Tokenize).await.to_string();
            assert!(!seen.contains(value), "{seen}");
        }
    }
}

#[tokio::test]
async fn a_postcode_stays_hidden_without_its_space_and_a_town_takes_no_verb_along() {
    let fixture = Fixture::new().await;
    let values = HiddenValues::default();
    let row = json!({ "last_name": "Garside", "postcode": "LS6 2QT", "city": "Reading" });
    answer(&fixture, &values, &row, Action::Redact).await;
    let seen =
        answer(&fixture, &values, &json!("Garside called. Reading about LS62QT"), Action::Redact).await;
    assert_eq!(seen, "[PERSON] called. Reading about [LOCATION]");
    let seen = answer(&fixture, &values, &json!("Garside, Apt. 4, Reading"), Action::Redact).await;
    assert_eq!(seen, "[PERSON], Apt. 4, [LOCATION]");
}

#[tokio::test]
async fn a_value_that_a_text_has_by_chance_stays() {
    let fixture = Fixture::new().await;
    let values = HiddenValues::default();
    let people = "last_name,dob,address\nBrown,2024-01-03,\"3, rue Victor Hugo\"\nGreen,,\"Via Roma, 12\"\nWhite,,\nPrice,,\nDay,,\n";
    answer(&fixture, &values, &json!(people), Action::Redact).await;
    for text in [
        "sku,color,price\nA1,Brown,3\nA2,Green,4\nA3,White,5\n",
        "Day,Price,Volume\n1,3.5,100\n2,3.6,200\n",
        "import enum\n\nclass Tone(enum.Enum):\n    A = \"Green\"\n    B = \"White\"\n    C = \"Brown\"\n",
        "day,sales\n2024-01-02,5\n2024-01-03,6\n2024-01-04,7\n",
        "2024-01-03T10:00:01Z started",
    ] {
        assert_eq!(answer(&fixture, &values, &json!(text), Action::Redact).await, text);
    }
    for (text, masked) in [
        ("who,orders\nBrown,3\nGreen,4\nWhite,5\n", "who,orders\n[PERSON],3\n[PERSON],4\n[PERSON],5\n"),
        ("since 2024-01-03T05:00:00Z", "since [DATE_OF_BIRTH]T05:00:00Z"),
        ("7,a@example.org,12\n8,b@example.org,3\n", "7,[EMAIL_ADDRESS],12\n8,[EMAIL_ADDRESS],3\n"),
    ] {
        assert_eq!(answer(&fixture, &values, &json!(text), Action::Redact).await, masked);
    }
}

#[tokio::test]
async fn an_erasure_reaches_her_other_spellings_beside_her_account_or_date_of_birth() {
    for (iban, dob, is_hers) in [
        ("NL91 ABNA 0417 1643 00", "9 July 1961", true),
        ("DE02120300000000202051", "8 July 1961", true),
        ("DE02120300000000202051", "9 July 1961", false),
    ] {
        let fixture = Fixture::new().await;
        let values = HiddenValues::default();
        let email = "hs@example.org";
        let row = json!({ "first_name": "Hedda", "last_name": "Solheim", "email": email, "dob": "1961-07-08", "iban": "NL91ABNA0417164300" });
        answer(&fixture, &values, &row, Action::Tokenize).await;
        let later = json!({ "full_name": "HEDDA SOLHEIM", "dob": dob, "iban": iban });
        let tokens = answer(&fixture, &values, &later, Action::Tokenize).await;

        fixture.erase(email).await.unwrap();
        for key in ["full_name", "dob"] {
            assert_eq!(fixture.reverses(SESSION, &tokens[key]).await, !is_hers, "{key} beside {iban}");
        }
    }
}

#[tokio::test]
async fn an_erasure_reaches_her_date_of_birth_with_a_short_year() {
    let fixture = Fixture::new().await;
    let values = HiddenValues::default();
    let email = "u7@example.org";
    answer(&fixture, &values, &json!({ "email": email, "dob": "1971-08-19" }), Action::Tokenize).await;
    let tokens = answer(&fixture, &values, &json!({ "note": "19/08/71" }), Action::Tokenize).await;
    assert!(fixture.reverses(SESSION, &tokens["note"]).await);

    fixture.erase(email).await.unwrap();
    assert!(!fixture.reverses(SESSION, &tokens["note"]).await);
}

#[tokio::test]
async fn an_erasure_reaches_a_later_record_with_her_name_and_her_national_number() {
    let fixture = Fixture::new().await;
    let values = HiddenValues::default();
    let customer = json!({ "name": "Ida Kolbe", "email": "ik@example.org", "phone": "+44 20 7946 0123" });
    answer(&fixture, &values, &customer, Action::Tokenize).await;
    let later = json!({ "name": "Ida Kolbe", "phone": "020 7946 0123", "dob": "1971-02-03" });
    let seen = answer(&fixture, &values, &later, Action::Tokenize).await;
    fixture.erase("ik@example.org").await.unwrap();
    assert!(fixture.restored(SESSION, seen["dob"].to_string().as_bytes()).await.is_err());
}

#[tokio::test]
async fn her_export_and_her_hold_cover_the_national_form_of_her_number_in_a_later_text() {
    let fixture = Fixture::new().await;
    let values = HiddenValues::default();
    let customer = json!({ "name": "Ida Kolbe", "email": "ik@example.org", "phone": "+44 20 7946 0123" });
    answer(&fixture, &values, &customer, Action::Tokenize).await;
    let ticket = json!({ "text": "Ticket 7: Ida Kolbe called from 020 7946 0123 about a refund." });
    let seen = answer(&fixture, &values, &ticket, Action::Tokenize).await;

    let subject = fixture.subject("ik@example.org").await;
    let found = fixture.store.run(move |tx| Box::pin(tokens_of(tx, TENANT, SESSION, subject, None))).await;
    let doubtful = Vec::from_iter(found.unwrap().doubtful.into_iter().map(|one| one.value));
    assert!(doubtful.iter().any(|value| value == "020 7946 0123"), "{doubtful:?}");

    fixture.hold("ik@example.org").await;
    assert!(fixture.erase("020 7946 0123").await.is_err());
    let restored = fixture.restored(SESSION, seen.to_string().as_bytes()).await.unwrap();
    assert_eq!(restored, ticket);
}

#[tokio::test]
async fn her_full_name_is_hers_also_if_others_had_its_parts_first() {
    let fixture = Fixture::new().await;
    let values = HiddenValues::default();
    let customers = json!([
        { "first_name": "Anna", "last_name": "Trewhella", "email": "b1@example.org", "manager": "Anna Polkinghorne" },
        { "first_name": "Jory", "last_name": "Polkinghorne", "email": "b2@example.org" },
        { "first_name": "Anna", "last_name": "Polkinghorne", "email": "b3@example.org" },
    ]);
    answer(&fixture, &values, &customers, Action::Tokenize).await;
    let order =
        answer(&fixture, &values, &json!({ "ship_name": "Polkinghorne, Anna" }), Action::Tokenize).await;

    fixture.erase("b2@example.org").await.unwrap();
    assert!(fixture.reverses(SESSION, &order["ship_name"]).await);
    fixture.erase("b3@example.org").await.unwrap();
    assert!(!fixture.reverses(SESSION, &order["ship_name"]).await);
}

#[tokio::test]
async fn her_name_is_erased_also_with_a_title_or_an_initial() {
    let fixture = Fixture::new().await;
    let values = HiddenValues::default();
    let row = json!({ "first_name": "Frank", "last_name": "Harris", "email": "frank@example.org" });
    answer(&fixture, &values, &row, Action::Tokenize).await;
    let mut tokens = Vec::new();
    for name in ["Mr Frank Harris", "Frank J. Harris", "Dr. Frank Harris"] {
        tokens.push(answer(&fixture, &values, &json!({ "customer_name": name }), Action::Tokenize).await);
    }
    fixture.erase("frank@example.org").await.unwrap();
    for (at, later) in tokens.iter().enumerate() {
        assert!(!fixture.reverses(SESSION, &later["customer_name"]).await, "{at}");
    }
}

#[tokio::test]
async fn her_folder_is_erased_though_a_file_in_it_has_her_address_after_a_date() {
    let fixture = Fixture::new().await;
    let values = HiddenValues::default();
    answer(&fixture, &values, &customer(), Action::Tokenize).await;
    let tree =
        json!([{ "name": "Oldenkamp, Marit", "children": [{ "name": "2024-01-05_marit@example.org.txt" }] }]);
    let tokens = answer(&fixture, &values, &tree, Action::Tokenize).await;
    fixture.erase("marit@example.org").await.unwrap();
    assert!(!fixture.reverses(SESSION, &tokens[0]["name"]).await);
}

#[tokio::test]
async fn another_name_in_a_sentence_about_her_doesnt_make_her_identifiers_shared() {
    let fixture = Fixture::new().await;
    let values = HiddenValues::default();
    let table = "name,email,phone\nMarit Oldenkamp,a@example.org,+49 171 5550123\nTobias Quennell,b@example.org,+49 160 7530945\n";
    let sentence = "Spoke to Marit Oldenkamp on +49 171 5550123 about Tobias Quennell's order.";
    for text in [table, sentence] {
        answer(&fixture, &values, &json!({ "text": text }), Action::Tokenize).await;
    }
    for identifier in ["a@example.org", "+49 171 5550123", "b@example.org"] {
        assert!(fixture.is_one_person(identifier, identifier).await, "{identifier}");
    }
}

#[tokio::test]
async fn an_export_names_the_tokens_of_the_identifiers_beside_her_name_and_date_of_birth() {
    let fixture = Fixture::new().await;
    let values = HiddenValues::default();
    let email = "hs@example.org";
    let row = json!({ "full_name": "Hedda Solheim", "email": email, "dob": "1961-07-08" });
    answer(&fixture, &values, &row, Action::Tokenize).await;
    let later = json!({ "full_name": "Hedda Solheim", "dob": "1961-07-08", "ssn": "536-90-4399", "phone": "415-555-0132" });
    let tokens = answer(&fixture, &values, &later, Action::Tokenize).await;

    let found = unlinked_values(&fixture.store, TENANT, fixture.subject(email).await).await.unwrap();
    let export = aesp_proto::v1::ExportDataSubjectResponse {
        values: vec![Default::default()],
        left_out: found.omissions(),
        ..Default::default()
    };
    let warnings = export_warnings(email, &export).join("\n");
    for key in ["ssn", "phone"] {
        assert!(warnings.contains(tokens[key].as_str().unwrap()), "{warnings}");
    }
}
