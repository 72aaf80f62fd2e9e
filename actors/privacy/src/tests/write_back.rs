use super::*;

impl Fixture {
    /// Returns a file's text as an agent reads it.
    pub(super) async fn read(&self, file: &str, action: Action) -> String {
        let mut data = self.call(SESSION).await;
        let seen = parsed(&masked(&mut data, &json!({ "text": file }), None, action));
        self.keep(&mut data).await;
        seen["text"].as_str().unwrap().to_owned()
    }

    pub(super) async fn write(&self, text: &str) -> Value {
        self.restored(SESSION, json!({ "text": text }).to_string().as_bytes()).await.unwrap()["text"].take()
    }

    /// Looks for a placeholder in what the agent sends in a later session.
    async fn placeholder_in(&self, text: &str) -> Option<Placeholder> {
        let data = self.call(SessionId::from_bytes([9; 16])).await;
        let sent = json!({ "text": text }).to_string().into_bytes();
        self.privacy.returned_placeholder(&data, &sent, &sent).await.unwrap()
    }
}

#[tokio::test]
async fn a_file_comes_back_byte_for_byte() {
    let fixture = Fixture::new().await;
    for file in [
        "DEBUG=false\r\nADMIN=marit@post.example\r\nDB_PASSWORD=Wint3r\\Otter\r\n",
        r#"{"last_name": "Ren\u00e9e", "password": "Wint3r\/\"Otter\\9"}"#,
        r#"[{"last_name": "Renée"}, {"last_name": "Ren\u00E9e"}, {"last_name": "Ren\u00e9e"}]"#,
        r#"{"marit@post.example": {"plan": "gold"}}"#,
        "https://shop.example/leave?email=marit%2Bnews%40post.example&x=1",
        "INSERT INTO people (last_name) VALUES ('O''Renner');",
        "<password>Wint3r&amp;Otter</password>",
        "postgres://app:Wint3r@Otter@db/crm",
        "last_name,address,plan\nRenner,Otter Rd 7, Leeds,gold\nRenner,\"Otter Rd 7, Leeds\",gold\n",
        "db:\n  password: 'Wint3r''Otter'\n",
        r#"{"link": "mailto:marit%40post.example"}"#,
        r#"{"inner": "{\"password\": \"Wint3r\\\"Otter\"}"}"#,
    ] {
        let seen = fixture.read(file, Action::Tokenize).await;
        assert!(!["Otter", "Ren", "marit"].iter().any(|value| seen.contains(value)), "{seen}");
        assert_eq!(fixture.write(&seen).await, file);
    }
}

#[tokio::test]
async fn a_line_of_a_vcard_keeps_its_escapes() {
    let fixture = Fixture::new().await;
    let line = r"ADR;TYPE=home:;;1 Long Rd\, Flat 2;Leeds;;LS1 4AP;UK";
    let card = format!("BEGIN:VCARD\nVERSION:3.0\nFN:Ann Trew\n{line}\nEND:VCARD\n");
    let seen = fixture.read(&card, Action::Tokenize).await;
    let masked_line = seen.lines().find(|line| line.starts_with("ADR")).unwrap();
    assert!(!masked_line.contains("Long Rd"), "{seen}");
    assert_eq!(fixture.write(masked_line).await, line);
}

#[tokio::test]
async fn a_piece_of_a_json_file_gets_its_escapes_and_an_argument_the_plain_value() {
    let fixture = Fixture::new().await;
    let seen = fixture.read(r#"{"last_name": "Ren\u00e9e"}"#, Action::Tokenize).await;
    let token = parsed(seen.as_bytes())["last_name"].as_str().unwrap().to_owned();
    assert_eq!(
        fixture.write(&format!(r#"  "last_name": "{token}","#)).await,
        r#"  "last_name": "Ren\u00e9e","#
    );
    assert_eq!(fixture.write(&token).await, "Renée");
    assert_eq!(fixture.write(&format!(r#"Say "hello {token}""#)).await, r#"Say "hello Renée""#);
}

#[tokio::test]
async fn escapes_survive_when_only_the_read_or_only_the_written_text_is_json() {
    let fixture = Fixture::new().await;
    for file in [r#"{"password": "Zx81\\k\u00fc!k9"}"#, r#"{"body": "{\"password\": \"q\\\"Zx81!kk\"}"}"#] {
        let seen = fixture.read(&format!("app.json:\n{file}"), Action::Tokenize).await;
        assert_eq!(fixture.write(seen.trim_start_matches("app.json:\n")).await, file);

        let seen = fixture.read(file, Action::Tokenize).await;
        assert!(!seen.contains("Zx81"), "{seen}");
        assert_eq!(fixture.write(&format!("// comment\n{seen}")).await, format!("// comment\n{file}"));
    }
}

#[tokio::test]
async fn an_address_from_a_url_is_decoded_where_it_is_a_whole_argument() {
    let fixture = Fixture::new().await;
    let seen = fixture.read("mailto:marit%2Bnews%40post.example", Action::Tokenize).await;
    let token = seen.strip_prefix("mailto:").unwrap();
    assert_eq!(fixture.write(token).await, "marit+news@post.example");
}

#[tokio::test]
async fn a_value_is_written_as_its_new_place_requires() {
    let fixture = Fixture::new().await;
    let seen =
        fixture.read(r#"{"last_name": "O'Driscoll", "street": "Elm Rd 7, Leeds"}"#, Action::Tokenize).await;
    let seen = parsed(seen.as_bytes());
    let name = seen["last_name"].as_str().unwrap();
    let street = seen["street"].as_str().unwrap();
    assert_eq!(
        fixture.write(&format!("who,where\n{name},{street}\n")).await,
        "who,where\nO'Driscoll,\"Elm Rd 7, Leeds\"\n"
    );
    assert_eq!(
        fixture.write(&format!("SELECT * FROM people WHERE last_name = '{name}'")).await,
        "SELECT * FROM people WHERE last_name = 'O''Driscoll'"
    );
    assert_eq!(
        fixture.write(&format!("Dear {name}, of {street}")).await,
        "Dear O'Driscoll, of Elm Rd 7, Leeds"
    );

    let sent = json!({ "text": format!("id,address\n1,c/o {street}\n") }).to_string();
    let refusal = fixture.restored(SESSION, sent.as_bytes()).await.unwrap_err();
    assert_eq!(refusal.code(), ErrorCode::InvalidRequest);
    assert!(refusal.message().contains("a cell without quotes") && !refusal.message().contains("Leeds"));
}

#[tokio::test]
async fn the_escapes_of_one_format_are_not_carried_into_another() {
    let fixture = Fixture::new().await;
    let seen = fixture.read("INSERT INTO people (last_name) VALUES ('O''Driscoll');", Action::Tokenize).await;
    let token = seen.split('\'').nth(1).unwrap();
    assert_eq!(fixture.write(&format!("id,name\n1,{token}\n")).await, "id,name\n1,O'Driscoll\n");
    assert_eq!(fixture.write(&format!("Dear Ms {token}")).await, "Dear Ms O'Driscoll");
}

#[tokio::test]
async fn an_error_shows_no_part_of_a_restored_value() {
    let fixture = Fixture::new().await;
    for (text, has_failed, expected) in [
        ("near \"Driscoll\": syntax", true, "near \"[PERSON]\": syntax"),
        (
            "Database error: no column driscoll in 'Drisc...'",
            false,
            "Database error: no column [PERSON] in '[PERSON]...'",
        ),
        ("Driscoll Road is closed", false, "Driscoll Road is closed"),
    ] {
        let mut data = fixture.call(SESSION).await;
        data.was_restored("PERSON", "Text O'Driscoll");
        let result = json!({ "content": [{ "type": "text", "text": text }], "isError": false });
        let json = bytes::Bytes::from(result.to_string());
        data.hide_parts_in_error(&json, has_failed);
        let findings = fixture.privacy.scan(&fixture.rules, &mut data, &json, None).await.unwrap();
        let plan = Plan {
            direction: Direction::Results,
            actions: &BTreeMap::from([("PERSON".to_owned(), Action::Record)]),
            enforce: true,
            schema: None,
            restore: &HashMap::new(),
        };
        let seen = parsed(&data.mask(&json, &findings, plan).unwrap());
        assert_eq!(seen["content"], json!([{ "type": "text", "text": expected }]));
    }
}

#[tokio::test]
async fn every_placeholder_that_was_given_is_recognised() {
    for action in MASKS {
        for file in [
            "ADMIN=marit@post.example.",
            "DB_PASSWORD=Wint3r-Otter",
            "password: Otter7",
            "**4111 1111 1111 1111**",
        ] {
            let fixture = Fixture::new().await;
            let seen = fixture.read(file, action).await;
            assert_ne!(seen, file);
            assert!(fixture.placeholder_in(&seen).await.is_some(), "{seen}");
            let markdown =
                seen.replace('_', r"\_").replace('*', r"\*").replace('[', r"\[").replace(']', r"\]");
            assert!(fixture.placeholder_in(&markdown).await.is_some(), "{markdown}");
        }
    }
}

#[tokio::test]
async fn a_token_is_recognised_without_its_brackets() {
    let fixture = Fixture::new().await;
    let token = fixture.read("marit@post.example", Action::Tokenize).await;
    let bare = token.trim_matches(['<', '>']);
    for text in [
        bare.to_owned(),
        format!("&lt;{bare}&gt;"),
        format!("%3C{bare}%3E"),
        token.to_lowercase(),
        token.to_uppercase(),
    ] {
        assert_eq!(fixture.placeholder_in(&text).await, Some(Placeholder::Token("EMAIL_ADDRESS".into())));
    }
}

#[tokio::test]
async fn text_that_only_looks_like_a_placeholder_passes() {
    let fixture = Fixture::new().await;
    let template = "[DATABASE]\nlogin with [EMAIL_ADDRESS] and ****\n/********************/ ***1111";
    assert_eq!(fixture.placeholder_in(template).await, None);
    let seen = fixture.read("DB_PASSWORD=Wint3r-Otter", Action::Redact).await;
    fixture.read("5555 5555 5555 4444", Action::Partial).await;
    assert_eq!(fixture.placeholder_in(template).await, None);

    fixture.clock.advance(30 * DAY);
    assert_eq!(fixture.placeholder_in(&seen).await, Some(Placeholder::Mask("[PASSWORD]".into())));
    fixture.clock.advance(DAY);
    assert_eq!(fixture.placeholder_in(&seen).await, None);
}

#[tokio::test]
async fn a_file_in_a_text_blob_comes_back_byte_for_byte() {
    let fixture = Fixture::new().await;
    for file in
        ["ADMIN=marit@post.example\r\nDB_PASSWORD=Wint3r\\Otter\r\n", r#"{"last_name": "Ren\u00e9e"}"#]
    {
        let blob = data_encoding::BASE64.encode(file.as_bytes());
        let resource = json!({ "uri": "file:///a", "mimeType": "text/plain", "blob": blob });
        let mut data = fixture.call(SESSION).await;
        let seen = masked(&mut data, &resource, None, Action::Tokenize);
        fixture.keep(&mut data).await;
        let text = String::from_utf8_lossy(&with_blobs_decoded(&seen, None)).into_owned();
        assert!(
            text.contains('<') && !["Otter", "Ren", "marit"].iter().any(|value| text.contains(value)),
            "{text}"
        );
        assert_eq!(fixture.restored(SESSION, &seen).await.unwrap(), resource);
    }
}

#[tokio::test]
async fn a_number_in_a_json_file_comes_back_or_is_refused() {
    let fixture = Fixture::new().await;
    let file = r#"{"email":"marit@post.example","phone":34612345678,"zip": 28013}"#;
    let seen = fixture.read(file, Action::Tokenize).await;
    assert!(!seen.contains("34612345678"), "{seen}");
    assert_eq!(fixture.write(&seen).await, file);
    let token = parsed(seen.as_bytes())["zip"].as_str().unwrap().to_owned();
    assert_eq!(fixture.write(&format!(r#"  "zip": "{token}","#)).await, r#"  "zip": 28013,"#);
    assert_eq!(fixture.write(&token).await, "28013");
    for action in MASKS {
        let seen = fixture.read(r#"{"phone":34612345678}"#, action).await;
        assert!(fixture.placeholder_in(&seen).await.is_some(), "{seen}");
    }
}

#[tokio::test]
async fn the_escapes_of_a_properties_file_stay_in_it() {
    let fixture = Fixture::new().await;
    let file = "db.user=app\ndb.password=Xk9\\:b\\=c7Q\n";
    let seen = fixture.read(file, Action::Tokenize).await;
    assert_eq!(fixture.write(&seen).await, file);
    let token = seen.trim_end().rsplit('=').next().unwrap();
    for template in [r#"{"password": "§"}"#, "db:\n  password: §\n", "§"] {
        assert_eq!(fixture.write(&template.replace('§', token)).await, template.replace('§', "Xk9:b=c7Q"));
    }
}

#[tokio::test]
async fn a_block_of_yaml_takes_the_indentation_of_its_new_place() {
    let fixture = Fixture::new().await;
    let file =
        "user:\n  email: on@post.example\n  address: |\n    4 Fern Close\n    Derby DE1 1AA\n  plan: a\n";
    let seen = fixture.read(file, Action::Tokenize).await;
    assert!(!seen.contains("Derby"), "{seen}");
    assert_eq!(fixture.write(&seen).await, file);
    let nested = |text: &str| format!("users:\n  {}\n", text.trim_end().replace('\n', "\n  "));
    assert_eq!(fixture.write(&nested(&seen)).await, nested(file));
}

#[tokio::test]
async fn a_row_of_an_insert_gets_its_own_quotes_back() {
    let fixture = Fixture::new().await;
    let rows = "(1,'O''Neil','on@post.example'),\n(2,'Bly','bl@post.example');\n";
    let file = format!("INSERT INTO c (id,last_name,email) VALUES\n{rows}");
    let seen = fixture.read(&file, Action::Tokenize).await;
    let (_, seen_rows) = seen.split_once('\n').unwrap();
    assert_eq!(fixture.write(seen_rows).await, rows);
    let row = seen_rows.lines().next().unwrap();
    assert_eq!(fixture.write(row).await, "(1,'O''Neil','on@post.example'),");

    let python = json!({ "text": format!("name = '{}'", row.split('\'').nth(1).unwrap()) }).to_string();
    assert!(fixture.restored(SESSION, python.as_bytes()).await.is_err());
}

/// Returns the first token in a text.
fn first_token(text: &str) -> &str {
    let end = text.find('>').unwrap();
    &text[text[..end].rfind('<').unwrap()..=end]
}

#[tokio::test]
async fn every_place_gets_the_characters_that_were_read() {
    for (file, value) in [
        (r"[{'full_name': '山田\u3000太郎'}]", "山田\u{3000}太郎"),
        (r"[{'first_name': 'علی\u200cرضا'}]", "علی\u{200c}رضا"),
        (r"[{'full_name': 'Ann\xa0Trew'}]", "Ann\u{a0}Trew"),
        ("[{'street_address': '12–14 Fore St'}]", "12–14 Fore St"),
        ("[{'phone': '０３－１２３４－５６７８'}]", "０３－１２３４－５６７８"),
        ("[{'street_address': '7 Elm &amp; Oak St'}]", "7 Elm &amp; Oak St"),
        ("{\"full_name\": \"山田\u{3000}太郎\"}", "山田\u{3000}太郎"),
        (r#"{"full_name": "山田\u3000太郎"}"#, "山田\u{3000}太郎"),
    ] {
        let fixture = Fixture::new().await;
        let seen = fixture.read(file, Action::Tokenize).await;
        assert_eq!(fixture.write(&seen).await, file);
        for place in ["§", "SELECT id FROM p WHERE x = '§'", "Dear §, hello", "id,x\n1,§\n"] {
            let written = fixture.write(&place.replace('§', first_token(&seen))).await;
            assert_eq!(written, place.replace('§', value), "{file}");
        }
    }
}

#[tokio::test]
async fn a_typeset_value_has_one_token_and_gets_the_escapes_of_its_place() {
    let fixture = Fixture::new().await;
    let seen = fixture.read("{\"full_name\": \"Ann\u{a0}O'Neil\"}", Action::Tokenize).await;
    let token = first_token(&seen);
    assert_eq!(
        first_token(&fixture.read("full_name,plan\nAnn\u{a0}O'Neil,a\n", Action::Tokenize).await),
        token
    );
    assert_ne!(first_token(&fixture.read(r#"{"full_name": "Ann O'Neil"}"#, Action::Tokenize).await), token);
    for (place, value) in
        [(r#" "full_name": "§","#, "Ann\u{a0}O'Neil"), ("UPDATE p SET x = '§'", "Ann\u{a0}O''Neil")]
    {
        assert_eq!(fixture.write(&place.replace('§', token)).await, place.replace('§', value));
    }
    let seen = fixture.read("<full_name>Bo&nbsp;Trew</full_name>", Action::Tokenize).await;
    let token = first_token(seen.trim_start_matches("<full_name>"));
    assert_eq!(fixture.write(token).await, "Bo\u{a0}Trew");
}

#[tokio::test]
async fn a_typeset_number_names_the_subject_of_its_plain_spelling() {
    let fixture = Fixture::new().await;
    let typeset = "+44\u{a0}20\u{a0}7946\u{a0}0958";
    let seen = fixture.tokenized(SESSION, &json!({ "phone": typeset })).await;
    let token = seen["phone"].as_str().unwrap();
    let mut data = fixture.call(SESSION).await;
    let restored = fixture.privacy.restore(&data.scope, &[token]).await.unwrap();
    data.has_given(&restored[token]);
    data.name_subject(typeset, Action::Record).unwrap();
    assert_eq!(data.named, [fixture.subject("+44 20 7946 0958").await]);
}

#[tokio::test]
async fn a_number_after_a_quoted_key_is_masked_in_quotes_and_comes_back_without() {
    let fixture = Fixture::new().await;
    for (file, expected) in [
        ("[{'phone': 4155550132}]", "[{'phone': '§'}]"),
        ("[{'phone': '4155550132'}]", "[{'phone': '§'}]"),
        ("  \"phone\": 4155550132,\n  \"x\": 1\n},", "  \"phone\": \"§\",\n  \"x\": 1\n},"),
        ("phone: 4155550132\nplan: a\n", "phone: §\nplan: a\n"),
    ] {
        let seen = fixture.read(file, Action::Tokenize).await;
        assert_eq!(seen, expected.replace('§', first_token(&seen)));
        assert_eq!(fixture.write(&seen).await, file);
    }
    assert_eq!(
        fixture.read("[{'phone': 4155550132}]", Action::Redact).await,
        "[{'phone': '[PHONE_NUMBER]'}]"
    );
}

#[tokio::test]
async fn a_value_from_json_in_a_cell_loses_the_escapes_of_the_cell() {
    let fixture = Fixture::new().await;
    for (printed, name) in [(r"M\\u00fcller", "Müller"), (r"O\'Neil", "O'Neil")] {
        let rows = format!(r#"[{{'meta': '{{"last_name": "{printed}"}}'}}]"#);
        let seen = fixture.read(&rows, Action::Tokenize).await;
        assert_eq!(fixture.write(&seen).await, rows);
        let cell = seen.split('\'').nth(3).unwrap();
        let json = format!(r#"{{"last_name": "{name}"}}"#);
        assert_eq!(fixture.write(cell).await, json);
        let statement = format!("UPDATE c SET meta='{}'", json.replace('\'', "''"));
        assert_eq!(fixture.write(&format!("UPDATE c SET meta='{cell}'")).await, statement);
    }
}

#[tokio::test]
async fn a_file_keeps_its_bytes_whatever_was_read_before() {
    let fixture = Fixture::new().await;
    for notes in ["ok", r#"27\\" screen"#] {
        let file = format!(r#"b'[{{"notes": "{notes}", "last_name": "O\'Quigley"}}]'"#);
        let seen = fixture.read(&file, Action::Tokenize).await;
        assert!(!seen.contains("Quigley"), "{seen}");
        assert_eq!(fixture.write(&seen).await, file);
    }
}

#[tokio::test]
async fn an_edit_of_nothing_but_a_token_takes_no_value_that_may_need_escapes() {
    let fixture = Fixture::new().await;
    let edit = async |address: &str| {
        let seen = fixture.read(&format!("address,plan\n\"{address}\",gold\n"), Action::Tokenize).await;
        fixture.restored(SESSION, json!({ "newText": first_token(&seen) }).to_string().as_bytes()).await
    };
    assert_eq!(edit("1 High St").await.unwrap()["newText"], "1 High St");
    let refusal = edit("1 High St, Bath").await.unwrap_err().to_string();
    assert!(refusal.contains("an edit that has nothing but the token"), "{refusal}");
}

#[tokio::test]
async fn an_old_text_needs_more_than_a_token() {
    let fixture = Fixture::new().await;
    let seen = fixture.read("team,first_name\nMarketing,Mark\n", Action::Tokenize).await;
    let token = first_token(&seen);
    let edit =
        async |old: &str| fixture.restored(SESSION, json!({ "oldText": old }).to_string().as_bytes()).await;
    let refusal = edit(token).await.unwrap_err().to_string();
    assert!(refusal.contains("may change the wrong place"), "{refusal}");
    assert_eq!(edit(&format!("Marketing,{token}")).await.unwrap()["oldText"], "Marketing,Mark");
}

#[tokio::test]
async fn the_encodings_of_mail_stay_in_mails() {
    let fixture = Fixture::new().await;
    for mail in [
        "From: =?UTF-8?Q?Ren=C3=A9e_Sch=C3=A4fer?= <rs@post.example>\nSubject: Refund\n\nHello\n",
        "Content-Transfer-Encoding: quoted-printable\n\nFull name: Ren=C3=A9e Sch=C3=A4fer\n",
    ] {
        let seen = fixture.read(mail, Action::Tokenize).await;
        let token = first_token(&seen);
        assert_eq!(fixture.write(&seen).await, mail);
        assert_eq!(
            fixture.write(&format!("Dear {token},\nthank you")).await,
            "Dear Renée Schäfer,\nthank you"
        );
        assert_eq!(fixture.write(&format!("customer: {token}\n")).await, "customer: Renée Schäfer\n");
    }
}

#[tokio::test]
async fn a_mail_in_base64_comes_back_byte_for_byte() {
    let fixture = Fixture::new().await;
    let mail = "Content-Type: text/plain\nContent-Transfer-Encoding: base64\n\n\
        TmFtZTogQW5uIFRyZXcKRW1haWw6IGFubi50cmV3QGV4YW1wbGUub3JnClNTTjogNTM2LTkwLTQz\nOTkK\n";
    let seen = fixture.read(mail, Action::Tokenize).await;
    assert!(!seen.contains("QW5uIFRyZXc"), "{seen}");
    assert_eq!(fixture.write(&seen).await, mail);
}

#[tokio::test]
async fn an_edit_of_a_folded_line_has_the_bytes_of_the_file() {
    let fixture = Fixture::new().await;
    let line = "ATTENDEE;PARTSTAT=ACCEPTED;CN=Zofia K\r\n aczmarek:mailto:zk91@post.example";
    let event = format!("BEGIN:VCALENDAR\r\nBEGIN:VEVENT\r\n{line}\r\nEND:VEVENT\r\nEND:VCALENDAR\r\n");
    let seen = fixture.read(&event, Action::Tokenize).await;
    let edit = |line: &str| json!({ "oldText": line, "newText": line.replace("ACCEPTED", "DECLINED") });
    let sent = edit(seen.lines().nth(2).unwrap()).to_string();
    assert_eq!(fixture.restored(SESSION, sent.as_bytes()).await.unwrap(), edit(line));
}

#[tokio::test]
async fn a_password_is_refused_where_a_program_would_expand_it() {
    let fixture = Fixture::new().await;
    let seen = fixture.read(r"password: Xy7$k9\Lm2", Action::Tokenize).await;
    for line in [
        "const pw = `TOKEN`;",
        "my $password = \"TOKEN\";",
        "val password = \"TOKEN\"",
        "DB_PASSWORD := TOKEN",
    ] {
        let sent = json!({ "text": line.replace("TOKEN", first_token(&seen)) }).to_string();
        assert!(fixture.restored(SESSION, sent.as_bytes()).await.is_err(), "{line}");
    }
}

#[tokio::test]
async fn the_escapes_of_python_stay_out_of_yaml() {
    let fixture = Fixture::new().await;
    let seen = fixture.read(r"[{'password': 'Xk2\\9sLq'}]", Action::Tokenize).await;
    let sent = json!({ "text": format!("password: '{}'\n", first_token(&seen)) }).to_string();
    assert!(fixture.restored(SESSION, sent.as_bytes()).await.is_err());
}

#[tokio::test]
async fn a_refusal_suggests_only_quotes_that_take_the_value() {
    let fixture = Fixture::new().await;
    for (password, remedy) in
        [("Xy7$k9Lm2", "single quotes"), ("Xy7'k9Lm2", "double quotes"), ("Xy7'k9$Lm2", "of its own")]
    {
        let seen = fixture.read(&format!("password: \"{password}\""), Action::Tokenize).await;
        let sent = json!({ "text": format!("mysql -u app -p{} crm", first_token(&seen)) }).to_string();
        let refusal = fixture.restored(SESSION, sent.as_bytes()).await.unwrap_err();
        assert!(format!("{refusal:?}").contains(remedy), "{refusal:?}");
    }
}

#[tokio::test]
async fn a_piece_of_a_line_is_written_as_the_name_of_its_file_requires() {
    let fixture = Fixture::new().await;
    let seen = fixture.read("address,plan\n\"4 Quay St, \"\"A&B\"\"\",gold\n", Action::Tokenize).await;
    let edit = async |path: &str| {
        let edits = json!([{ "oldText": "todo", "newText": format!("send to {}", first_token(&seen)) }]);
        let sent = json!({ "path": path, "edits": edits }).to_string();
        Some(fixture.restored(SESSION, sent.as_bytes()).await.ok()?["edits"][0]["newText"].take())
    };
    assert_eq!(edit("/a/orders.csv").await, None);
    assert_eq!(edit("/a/orders.json").await.unwrap(), r#"send to 4 Quay St, \"A&B\""#);
    assert_eq!(edit("/a/orders.xml").await.unwrap(), r#"send to 4 Quay St, "A&amp;B""#);
    assert_eq!(edit("/a/orders.txt").await.unwrap(), r#"send to 4 Quay St, "A&B""#);
}

#[tokio::test]
async fn a_piece_that_may_lie_in_a_string_takes_no_quote() {
    let fixture = Fixture::new().await;
    let edit = async |name: &str, path: &str, lead: &str| {
        let seen = fixture.read(&format!("last_name,plan\n{name},gold\n"), Action::Tokenize).await;
        let edits =
            json!([{ "oldText": "Dear friend", "newText": format!("{lead}Dear {}", first_token(&seen)) }]);
        let sent = json!({ "path": path, "edits": edits }).to_string();
        Some(fixture.restored(SESSION, sent.as_bytes()).await.ok()?["edits"][0]["newText"].take())
    };
    for path in ["/a/mail.py", "/a/seed.sql", "/a/mail.yaml"] {
        assert_eq!(edit("O'Brien", path, "").await, None, "{path}");
        assert_eq!(edit("Velkov", path, "").await.unwrap(), "Dear Velkov");
    }
    assert_eq!(edit("O'Brien", "/a/mail.py", "x = 1 # ").await.unwrap(), "x = 1 # Dear O'Brien");
    assert_eq!(edit("O'Brien", "/a/mail.md", "").await.unwrap(), "Dear O'Brien");
}

#[tokio::test]
async fn a_whole_cell_of_a_table_with_one_column_gets_its_quotes() {
    let fixture = Fixture::new().await;
    let seen = fixture.read("address,plan\n\"4 Quay St, Truro\",gold\n", Action::Tokenize).await;
    let sent =
        json!({ "path": "/a/one.csv", "content": format!("street\n{}\n", first_token(&seen)) }).to_string();
    let written = fixture.restored(SESSION, sent.as_bytes()).await.unwrap();
    assert_eq!(written["content"], "street\n\"4 Quay St, Truro\"\n");
}

#[tokio::test]
async fn a_dollar_sign_of_an_env_file_is_not_written_where_a_script_would_read_it() {
    let fixture = Fixture::new().await;
    for (file, line) in
        [("DB_PASSWORD=\"Fe$rn2027x\"\n", "echo \"§\""), ("DB_PASSWORD=Fe$rn2027x\n", "export PW=§")]
    {
        let token = first_token(&fixture.read(file, Action::Tokenize).await).to_owned();
        let write = async |path: &str, line: &str| {
            let sent =
                json!({ "path": path, "content": format!("{}\n", line.replace('§', &token)) }).to_string();
            fixture.restored(SESSION, sent.as_bytes()).await
        };
        assert!(write("/a/run.sh", line).await.is_err(), "{line}");
        assert_eq!(write("/a/run.sh", "export PW='§'").await.unwrap()["content"], "export PW='Fe$rn2027x'\n");
        assert_eq!(write("/a/.env", &file.trim().replace("Fe$rn2027x", "§")).await.unwrap()["content"], file);
    }
}

#[tokio::test]
async fn a_string_in_the_handler_of_an_event_takes_no_quote() {
    let fixture = Fixture::new().await;
    let seen = fixture.read("last_name,plan\nO'Doherty,gold\n", Action::Tokenize).await;
    let write = async |attribute: &str| {
        let content = format!("<html>\n<a {}>x</a>\n</html>\n", attribute.replace('§', first_token(&seen)));
        fixture.restored(SESSION, json!({ "content": content }).to_string().as_bytes()).await
    };
    assert!(write("onclick=\"greet('§')\"").await.is_err());
    assert!(write("title=\"for '§'\"").await.is_ok());
}

#[tokio::test]
async fn a_token_that_lost_a_digit_is_still_a_placeholder() {
    let fixture = Fixture::new().await;
    assert!(fixture.placeholder_in("<PERSON_a39268c9edf4ac5>").await.is_some());
}
