//! Values that were hidden earlier are found without their keys.

use std::sync::Arc;

use serde_json::{Value, json};

use aesp_detect::{Detector, Hints, REMEMBERED, Remembered, StreamScanner, splice};

fn mask_with(detector: &Detector, json: &str, hints: &Hints<'_>) -> String {
    let findings = detector.scan(json.as_bytes(), hints).unwrap();
    let masked = splice(json.as_bytes(), &findings, |finding| Some(format!("[{}]", finding.data_type.name)));
    String::from_utf8(masked).unwrap()
}

/// Returns what needs memory of a document.
fn memory(document: &Value) -> Arc<Remembered> {
    let builtin = Detector::builtin();
    let remembered = Arc::new(Remembered::new([7; 16]));
    for finding in builtin.scan(document.to_string().as_bytes(), &Hints::default()).unwrap() {
        if builtin.needs_memory(&finding) {
            remembered.insert(&remembered.fingerprint(&finding.value).unwrap(), &finding.data_type.name);
        }
    }
    remembered
}

fn after(document: &Value) -> Arc<Detector> {
    Detector::builtin().remembering(memory(document))
}

fn customers() -> Arc<Detector> {
    after(&json!([
        { "full_name": "Zoë Quillon", "street": "12 Heron St.", "password": "!Wint3r-Otter", "phone": "4155550132" },
        { "last_name": "Renner", "zip": "78750", "email": "renner@example.org" },
        { "last_name": "Long" },
        { "full_name": "山田太郎" },
    ]))
}

#[test]
fn a_value_is_found_with_its_signs_escaped() {
    let cases: [(&str, &[&str]); 5] = [
        (r"Xk2\9fjq7z", &[r"Xk2\9fjq7z", r"Xk2\\9fjq7z", r"Xk2\\\\9fjq7z", "Xk2%5C9fjq7z"]),
        (r"Xk2\\n9fjq7z", &[r"Xk2\\\\n9fjq7z"]),
        ("Xk2\"9f'jq7z", &[r#"Xk2\"9f'jq7z"#, r#"Xk2"9f\'jq7z"#, r#"Xk2""9f'jq7z"#, "Xk2&quot;9f&#39;jq7z"]),
        ("Xk2!'9fjq7z", &["Xk2!''9fjq7z", r"Xk2\!\'9fjq7z"]),
        ("Xk2_9f|jq&7z", &[r"Xk2\_9f\|jq&amp;7z"]),
    ];
    for (password, spellings) in cases {
        let detector = after(&json!({ "password": password }));
        for spelling in spellings {
            let masked = mask_with(
                &detector,
                &json!(format!("[{{'p': '{spelling}'}}]")).to_string(),
                &Hints::default(),
            );
            assert_eq!(masked, r#""[{'p': '[PASSWORD]'}]""#, "{spelling}");
        }
    }
}

#[test]
fn stand_ins_and_identifiers_stay() {
    let detector = after(&json!("first_name,last_name\nHelga,Ostrowski\nTest,Customer\nDeleted,Order\n"));
    let code = "class Ostrowski(Model):\n    pass\n\ndef show(ostrowski_id):\n    return get_ostrowski(ostrowski_id)\n";
    let mask = |text: &str| mask_with(&detector, &json!(text).to_string(), &Hints::default());
    for text in [code, "The Customer has Deleted an Order"] {
        assert_eq!(mask(text), json!(text).to_string());
    }
    let with_name = |name: &str| format!("{code}# Ask {name}.\nopen('{name}_notes')\n");
    assert_eq!(mask(&with_name("Ostrowski")), json!(with_name("[PERSON]")).to_string());
}

#[test]
fn a_word_that_a_program_uses_as_an_identifier_stays_throughout() {
    let detector = after(&json!("first_name,last_name\nChelsea,Handler\nHelga,Ostrowski\n"));
    let mask = |text: &str| mask_with(&detector, &json!(text).to_string(), &Hints::default());
    let code = |name: &str| {
        format!(
            "import logging\n\ndef start(handler, source):\n    # Call the handler for Ms {name}, as {name} asked\n    both = handler, source\n    print('HANDLER_NAME')\n    return handler(source)\n"
        )
    };
    assert_eq!(mask(&code("Handler")), json!(code("[PERSON]")).to_string());
    assert_eq!(mask("The login is handler, not ostrowski."), r#""The login is [PERSON], not [PERSON].""#);
}

#[test]
fn a_value_is_found_in_sentences_and_file_names() {
    let detector = customers();
    for (text, expected) in [
        ("Ask Zoë Quillon's office", "Ask [PERSON]'s office"),
        ("cv/zoe_quillon-2024.pdf", "cv/[PERSON]-2024.pdf"),
        ("/files/ZOE\u{308}%20QUILLON", "/files/[PERSON]"),
        ("\u{1b}[31mZoë\u{1b}[0m\u{a0}Quillon", "\u{1b}[31m[PERSON]"),
        ("see one\\nRenner", "see one\\n[PERSON]"),
        ("scan_renner_2.jpg", "scan_[PERSON]_2.jpg"),
        ("at 12 Heron St. today", "at [LOCATION] today"),
        ("login with !Wint3r-Otter failed", "login with [PASSWORD] failed"),
        ("row 4155550132", "row [PHONE_NUMBER]"),
        ("昨日山田太郎さんが", "昨日[PERSON]さんが"),
    ] {
        let masked = mask_with(&detector, &json!(text).to_string(), &Hints::default());
        assert_eq!(masked, json!(expected).to_string());
    }
    let found = detector.scan(br#"{"Renner": 4155550132}"#, &Hints::default()).unwrap();
    assert_eq!(Vec::from_iter(found.iter().map(|finding| finding.rule)), [REMEMBERED; 2]);
}

#[test]
fn a_name_is_found_as_file_names_and_forms_write_it() {
    let detector = after(&json!([
        { "full_name": "Marit Oldenkamp" },
        { "full_name": "Jürgen Müller" },
        { "full_name": "Samuel Weiß" },
        { "first_name": "John", "last_name": "Smith" },
    ]));
    for (text, expected) in [
        ("cv/MaritOldenkamp.pdf", "cv/[PERSON].pdf"),
        ("maritoldenkamp.PDF", "[PERSON].PDF"),
        ("Marit_Oldenkamp2024.pdf", "[PERSON]2024.pdf"),
        (
            "[FILE] Oldenkamp_Marit.pdf\n[FILE] CVOldenkampMarit (2).docx",
            "[FILE] [PERSON].pdf\n[FILE] CV[PERSON] (2).docx",
        ),
        ("CV_Juergen_Mueller.pdf", "CV_[PERSON].pdf"),
        ("Weiss, Samuel.jpg", "[PERSON].jpg"),
        ("2024SmithOffer.pdf", "2024[PERSON]Offer.pdf"),
        ("paid to JOHN SMITH", "paid to [PERSON] [PERSON]"),
        ("smith, john", "[PERSON], [PERSON]"),
        (
            "JOHN = 1; Blacksmith.pdf; Smithy.pdf; MaritOldenkamp.run()",
            "JOHN = 1; Blacksmith.pdf; Smithy.pdf; MaritOldenkamp.run()",
        ),
    ] {
        let masked = mask_with(&detector, &json!(text).to_string(), &Hints::default());
        assert_eq!(masked, json!(expected).to_string());
    }
    let remembered = memory(&json!({ "full_name": "Jürgen Müller" }));
    assert_eq!(
        remembered.original("MuellerJuergen"),
        Some(remembered.fingerprint("Jürgen Müller").unwrap().loose)
    );
}

#[test]
fn a_comma_separates_the_words_of_a_name() {
    for name in ["Oldenkamp, Marit", "Oldenkamp,Marit", "Oldenkamp Marit"] {
        let record = json!({ "full_name": name });
        for (text, expected) in [
            ("see Oldenkamp Marit today", "see [PERSON] today"),
            ("see OLDENKAMP, MARIT, today", "see [PERSON], today"),
            ("hr/Oldenkamp_Marit.pdf", "hr/[PERSON].pdf"),
            ("hr/Marit Oldenkamp.pdf", "hr/[PERSON].pdf"),
        ] {
            let later = mask_with(&after(&record), &json!(text).to_string(), &Hints::default());
            assert_eq!(later, json!(expected).to_string(), "{name}");
            let first =
                mask_with(&Detector::builtin(), &json!([text, record]).to_string(), &Hints::default());
            assert_eq!(serde_json::from_str::<Value>(&first).unwrap()[0], expected, "{name}");
        }
        let remembered = memory(&record);
        for spelling in ["Oldenkamp_Marit", "Oldenkamp, Marit", "Marit Oldenkamp"] {
            assert_eq!(remembered.original(spelling), remembered.fingerprint(name).map(|own| own.loose));
        }
    }
    let detector = after(&json!({ "full_name": "Oldenkamp Marit", "phone": "39 98 12" }));
    for text in ["7,Oldenkamp\nMarit,8", "sizes 39, 98, 12", "7,39,98,12"] {
        assert!(detector.scan_text(text, &Hints::default()).unwrap().is_empty(), "{text}");
    }
}

#[test]
fn the_first_result_hides_the_spellings_that_later_ones_do() {
    let people = json!([
        { "first_name": "Marit", "last_name": "Oldenkamp", "dob": "1981-01-02", "phone": "020 7946 0001" },
        { "full_name": "Jürgen Müller", "phone": "0171 5550123", "note": "536-90-4399" },
        { "full_name": "Priya Raghunathan", "phone": "(415) 555-0132" },
    ]);
    let later = after(&people);
    for (text, expected) in [
        ("marit_oldenkamp.pdf", "[PERSON]_[PERSON].pdf"),
        ("MARIT OLDENKAMP", "[PERSON] [PERSON]"),
        ("https://example.org/in/priya-raghunathan-4b21a", "https://example.org/in/[PERSON]-4b21a"),
        ("to JURGEN%20MULLER, JÜRGEN MÜLLER", "to [PERSON], [PERSON]"),
        ("MuellerJuergen2024.pdf", "[PERSON]2024.pdf"),
        ("1981-01-02T00:00:00Z", "[DATE_OF_BIRTH]T00:00:00Z"),
        ("on 1981/01/02 or 19810102", "on [DATE_OF_BIRTH] or [DATE_OF_BIRTH]"),
        ("a 02079460001, b (020) 7946-0001", "a [PHONE_NUMBER], b [PHONE_NUMBER]"),
        ("0171/5550123 or 0171 / 555 01 23", "[PHONE_NUMBER] or [PHONE_NUMBER]"),
        ("4155550132 and 536904399", "[PHONE_NUMBER] and [US_SSN]"),
        ("902079460001 x02079460001 1981-01-021", "902079460001 x02079460001 1981-01-021"),
    ] {
        let first = mask_with(&Detector::builtin(), &json!([text, people]).to_string(), &Hints::default());
        assert_eq!(serde_json::from_str::<Value>(&first).unwrap()[0], expected);
        assert_eq!(
            mask_with(&later, &json!(text).to_string(), &Hints::default()),
            json!(expected).to_string()
        );
    }
    let remembered = memory(&people);
    assert_eq!(remembered.original("0171/5550123"), remembered.original("0171 5550123"));
}

#[test]
fn a_value_is_joined_only_of_remembered_ones() {
    let remembered =
        memory(&json!({ "first_name": "Marit", "last_name": "Oldenkamp", "street": "8 Heron Lane" }));
    for (document, pieces) in [
        (json!({ "full_name": "Oldenkamp, Marit" }), 2),
        (json!({ "full_name": "Marit Renner" }), 0),
        (json!({ "address": "8 Heron Lane, Derby" }), 1),
    ] {
        let findings = Detector::builtin().scan(document.to_string().as_bytes(), &Hints::default()).unwrap();
        assert_eq!(remembered.joined_in(&findings[0]).len(), pieces, "{document}");
    }
}

#[test]
fn everyday_words_short_numbers_and_parts_of_words_are_not() {
    let detector = customers();
    for text in ["Long ago", "78750 items", "Brenner Rennert", "renner.run()", "0.4155550132", "Zoë\nQuillon"]
    {
        assert!(detector.scan_text(text, &Hints::default()).unwrap().is_empty(), "{text}");
    }
}

#[test]
fn a_secret_that_is_a_word_or_an_identifier_needs_no_memory() {
    for secret in ["rabbitmq", "queue_worker", "queueWorker", "queue-worker", "Rabbitmq"] {
        let document = json!({ "password": secret, "image": format!("{secret}:3") });
        let masked = mask_with(&Detector::builtin(), &document.to_string(), &Hints::default());
        assert!(masked.contains("[PASSWORD]") && masked.contains(&format!("{secret}:3")), "{masked}");
        assert_eq!(memory(&document).count(), 0, "{secret}");
    }
    assert_eq!(memory(&json!({ "password": "qhzkwmvbtrplxncd" })).count(), 1);
}

#[test]
fn a_value_is_not_found_in_a_key() {
    let detector = after(&json!({ "password": "queue-worker2", "full_name": "Zoë Quillon" }));
    for (text, expected) in [
        ("QUEUE_WORKER2=on\n", "QUEUE_WORKER2=on\n"),
        (
            "services:\n  queue-worker2:\n    user: queue-worker2\n",
            "services:\n  queue-worker2:\n    user: [PASSWORD]\n",
        ),
        (r#"{"queue-worker2":"queue-worker2"}"#, r#"{"queue-worker2":"[PASSWORD]"}"#),
        ("refused queue-worker2: too short", "refused [PASSWORD]: too short"),
        ("Zoë Quillon: hello", "[PERSON]: hello"),
    ] {
        let masked = mask_with(&detector, &json!(text).to_string(), &Hints::default());
        assert_eq!(masked, json!(expected).to_string());
    }
}

#[test]
fn a_value_that_its_form_gives_away_needs_no_memory() {
    assert_eq!(
        memory(&json!({ "email": "ada@example.org", "card_number": "4111 1111 1111 1111" })).count(),
        0
    );
}

#[test]
fn a_stream_has_them_across_chunks() {
    let mut scanner = StreamScanner::new(customers(), None, Vec::new());
    let mut chunks = Vec::new();
    for text in ["Ask Zoë Qui", "llon today"] {
        chunks.extend(scanner.push(json!({ "text": text }).to_string().into()).unwrap());
    }
    chunks.extend(scanner.finish().unwrap());
    let values =
        Vec::from_iter(chunks.iter().flat_map(|chunk| &chunk.findings).map(|found| found.value.as_str()));
    assert_eq!(values, ["Zoë Quillon"; 2]);
}

#[test]
fn stored_fingerprints_keep_their_form_and_depend_on_the_key() {
    let of = |key| Remembered::new([key; 16]).fingerprint("Zoë Quill Jr.").unwrap();
    assert_eq!(
        serde_json::to_string(&of(7)).unwrap(),
        r#"{"exact":10488055121982567574,"loose":11714490100301903051,"first":3331178060704060334,"parts":3,"lead":0,"trail":1}"#
    );
    assert_ne!(of(7).loose, of(8).loose);
    assert!(Remembered::new([7; 16]).fingerprint(&"a ".repeat(65)).is_none());
}

#[test]
fn apostrophes_and_letters_are_found_in_their_other_spellings() {
    for (name, spellings) in [
        ("O'Callaghan", ["O''Callaghan", "O\\'Callaghan", "O’Callaghan"]),
        ("D’Arcangelo", ["D'Arcangelo", "D''Arcangelo", "D’ARCANGELO"]),
        ("Großmann", ["GROSSMANN", "Grossmann", "GROẞMANN"]),
        ("Kołodziej", ["Kolodziej", "KOŁODZIEJ", "kolodziej"]),
        ("Kjaergaard", ["Kjærgaard", "KJÆRGAARD", "KJAERGAARD"]),
        ("Đorđević", ["Dordevic", "ĐORĐEVIĆ", "Dordević"]),
    ] {
        let record = json!({ "last_name": name });
        let remembered = memory(&record);
        for spelling in spellings {
            let text = format!("seen (1,'{spelling}')");
            let masked = mask_with(&after(&record), &json!(text).to_string(), &Hints::default());
            assert_eq!(masked, "\"seen (1,'[PERSON]')\"", "{spelling}");
            let both = mask_with(&Detector::builtin(), &json!([record, text]).to_string(), &Hints::default());
            assert!(both.ends_with("'[PERSON]')\"]"), "{both}");
            assert_eq!(remembered.original(spelling), remembered.fingerprint(name).map(|own| own.loose));
        }
    }
}

#[test]
fn a_fingerprint_without_a_plain_spelling_still_matches() {
    let remembered = Arc::new(Remembered::new([7; 16]));
    let mut stored = json!(remembered.fingerprint("Großmann"));
    stored.as_object_mut().unwrap().remove("plain").unwrap();
    remembered.insert(&serde_json::from_value(stored).unwrap(), "PERSON");
    let detector = Detector::builtin().remembering(remembered);
    assert_eq!(mask_with(&detector, "\"to großmann\"", &Hints::default()), "\"to [PERSON]\"");
}

#[test]
fn a_value_that_is_found_again_joins_no_cells() {
    let detector = after(&json!({ "full_name": "Oldenkamp, Marit", "address": "12 Fore St, Truro" }));
    for (text, expected) in [
        ("7,12 Fore St,Truro,gold", "7,[LOCATION],[LOCATION],gold"),
        ("last_name  first_name\nOldenkamp  Marit\n", "last_name  first_name\n[PERSON]  [PERSON]\n"),
        (
            "full_name,last_name,first_name\n\"Trewin, Ann\",Trewin,Ann\n",
            "full_name,last_name,first_name\n\"[PERSON]\",[PERSON],[PERSON]\n",
        ),
        ("Ask Oldenkamp, Marit today", "Ask [PERSON] today"),
    ] {
        assert_eq!(
            mask_with(&detector, &json!(text).to_string(), &Hints::default()),
            json!(expected).to_string()
        );
    }
}

#[test]
fn a_value_is_found_across_the_borders_of_cells() {
    let detector = after(&json!({ "full_name": "Marit Oldenkamp", "address": "12 Fore St, Truro" }));
    for (text, expected) in [
        ("7,Marit,Oldenkamp,gold", "7,[PERSON],[PERSON],gold"),
        ("7,Marit,,Oldenkamp,gold", "7,[PERSON],,[PERSON],gold"),
        ("7\tMarit\tOldenkamp", "7\t[PERSON]\t[PERSON]"),
        ("| Marit | Oldenkamp |", "| [PERSON] | [PERSON] |"),
        (r#"7,"Marit","Oldenkamp",gold"#, r#"7,"[PERSON]","[PERSON]",gold"#),
        ("(7, 'Marit', 'Oldenkamp')", "(7, '[PERSON]', '[PERSON]')"),
        ("7;12 Fore St;Truro;gold", "7;[LOCATION];[LOCATION];gold"),
        ("7|12 Fore St|Truro|gold", "7|[LOCATION]|[LOCATION]|gold"),
        ("7\t12 Fore St\tTruro", "7\t[LOCATION]\t[LOCATION]"),
        ("Ask Marit&nbsp;Oldenkamp today", "Ask [PERSON] today"),
        ("Ask Marit \u{1b}[1;31mOldenkamp today", "Ask [PERSON] today"),
        ("7,Marit,gold,Oldenkamp", "7,Marit,gold,Oldenkamp"),
    ] {
        let masked = mask_with(&detector, &json!(text).to_string(), &Hints::default());
        assert_eq!(masked, json!(expected).to_string());
    }
}

#[test]
fn a_number_of_an_unusual_form_is_remembered() {
    let numbers = [
        ("account_number", "12-3456-7890123-00"),
        ("account_number", "19-2000145399/0800"),
        ("account_number", "1234.56.78903"),
        ("tax_id", "9181/5080/155"),
        ("tax_id", "143/815/08154"),
        ("mrn", "A/12/3456"),
    ];
    for (key, number) in numbers {
        let later = json!(format!("we saw {number} there")).to_string();
        let masked = mask_with(&after(&json!({ key: number })), &later, &Hints::default());
        assert!(!masked.contains(char::is_numeric), "{masked}");
    }
}

#[test]
fn a_hidden_postcode_leaves_an_equal_number_alone() {
    let detector = after(&json!({ "last_name": "Rao", "postcode": "110001", "phone": "4155550132" }));
    let masked = mask_with(&detector, r#"{"total":110001,"p":4155550132}"#, &Hints::default());
    assert_eq!(masked, r#"{"total":110001,"p":[PHONE_NUMBER]}"#);
}

#[test]
fn hidden_values_give_their_type_to_the_other_rows_of_an_aliased_column() {
    let detector = after(&json!("last_name,dob\nOstrowski,1981-03-04\nPolglase,1975-11-30\n"));
    let rows = |names: [&str; 3], dates: [&str; 3]| {
        let row = |(name, date)| json!({ "q": name, "d": date, "s": "Shipped", "t": "2026-01-02" });
        Value::from_iter(names.into_iter().zip(dates).map(row)).to_string()
    };
    let clear = rows(["Ostrowski", "Polglase", "Vosper"], ["1981-03-04", "1975-11-30", "1990-07-08"]);
    let masked = rows(["[PERSON]"; 3], ["[DATE_OF_BIRTH]"; 3]);
    assert_eq!(mask_with(&detector, &clear, &Hints::default()), masked);
    let printed = |json: &str| json!(json.replace('"', "'").replace(':', ": ")).to_string();
    assert_eq!(mask_with(&detector, &printed(&clear), &Hints::default()), printed(&masked));
    let one = rows(["Ostrowski", "Kettle", "Vosper"], ["1981-03-04", "2001-11-30", "1990-07-08"]);
    assert!(mask_with(&detector, &one, &Hints::default()).contains("Kettle"));
}

#[test]
fn a_name_in_capitals_and_a_street_stay_hidden_in_their_usual_spellings() {
    for (first, later, masked) in [
        ("last_name,plan\nOKORO,gold\n", "Mr Okoro rang.", "Mr [PERSON] rang."),
        ("full_name,plan\nMaria GARCIA,gold\n", "Mrs. Garcia left.", "Mrs. [PERSON] left."),
        (
            "street,plan\n418 Larkspur Avenue Apt 4B,gold\n",
            "Go to 418 Larkspur Avenue today.",
            "Go to [LOCATION] today.",
        ),
        ("street,plan\nLindenstraße 5,gold\n", "Zur Lindenstr. 5 fahren.", "Zur [LOCATION] fahren."),
        ("street,plan\nLindenstr. 5,gold\n", "Zur Lindenstraße 5 fahren.", "Zur [LOCATION] fahren."),
    ] {
        assert_eq!(crate::details::after(first)(later), masked);
    }
}

#[test]
fn a_document_is_searched_for_the_same_spellings_as_later_ones() {
    crate::marked::check_texts(&[
        "address,notes\n\"«LOCATION 31 Fore Street, Truro TR1 2AB»\",left at «LOCATION 31 Fore Street»\n",
        "last_name,notes\n«PERSON Adeyemi-Clarke»,Mrs «PERSON Adeyemi» rang\n",
        "last_name,address,notes\n«PERSON Voysey»,«LOCATION 880 Larkspur Avenue»,left at «LOCATION 880 Larkspur Ave»\n",
        "full_name,notes\n«PERSON Mark Price»,M. «PERSON Price» rang\n",
        "first_name,last_name,url\n«PERSON Mark»,«PERSON Young»,https://example.org/in/«PERSON mark-young»-12\n",
        "first_name,last_name,url\n«PERSON Wei»,«PERSON Chen»,https://example.org/in/«PERSON weichen»\n",
        "phone,notes\n«PHONE_NUMBER +44 7700 900321»,ref «PHONE_NUMBER 07700900321»\n",
    ]);
}
