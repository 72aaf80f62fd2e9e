//! Whose record a finding lies in.

use serde_json::json;

use aesp_detect::{Detector, Finding, Hints};

fn scan(json: &str) -> Vec<Finding> {
    Detector::builtin().scan(json.as_bytes(), &Hints::default()).unwrap()
}

/// Writes a letter for the record of each finding, in upper case for a third party's.
fn letters(findings: &[Finding]) -> String {
    let mut records = Vec::new();
    let mut letter = |finding: &Finding| {
        if !records.contains(&finding.record) {
            records.push(finding.record);
        }
        let index = records.iter().position(|record| *record == finding.record).unwrap();
        char::from(if finding.is_third_party { b'A' } else { b'a' } + u8::try_from(index).unwrap())
    };
    findings.iter().map(&mut letter).collect()
}

#[track_caller]
fn check(cases: &[(&str, &str)], as_json: impl Fn(&str) -> String) {
    let found = cases.iter().map(|(case, expected)| (case, expected, letters(&scan(&as_json(case)))));
    let wrong: Vec<_> =
        found.filter(|(_, expected, found)| found != *expected).map(|case| format!("{case:?}")).collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_record_has_its_lists_and_names_third_parties() {
    let cases = [
        (
            r#"{"email":"a@x.org","cards":[{"number":"5555555555554444"},{"number":"4111111111111111"}],"phones":["+44 20 7946 0958"]}"#,
            "aaaa",
        ),
        (
            r#"{"addresses":[{"street":"1 Elm Rd","zip":"14467"},{"street":"2 Oak Rd"}],"emails":[{"address":"a@x.org"}]}"#,
            "aaaa",
        ),
        (
            r#"{"email":"a@x.org","orders":[{"paid":"5555555555554444"},{"ship":{"street":"1 Elm Rd"}}]}"#,
            "aaa",
        ),
        (r#"{"customer":{"id":1,"email":"a@x.org"},"card":{"id":2,"number":"5555555555554444"}}"#, "aa"),
        (r#"[{"name":"surname","value":"Renner"},{"name":"email","value":"a@x.org"}]"#, "aa"),
        (r#"{"email":"a@x.org","surname":"Renner","owner_email":"b@x.org"}"#, "aaA"),
        (r#"{"manager":{"email":"b@x.org","phones":["5550132"]},"customer":{"email":"a@x.org"}}"#, "AAa"),
        (
            r#"{"ssn":"536-90-4399","emergency_contacts":[{"name":"Ilse Brandvold","phone":"5550132"}],"doctor_info":{"mail":"b@x.org"}}"#,
            "aAAA",
        ),
        (r#"{"owner":{"email":"a@x.org"},"iban":null,"assignee":{"email":"b@x.org"}}"#, "ab"),
        (
            r#"{"email":"a@x.org","accounts":[{"holder":"Ilse Brandvold"},{"holder":"Ilse Brandvold"}]}"#,
            "aaa",
        ),
        (r#"{"owner_name":"Ilse Brandvold","owner_email":"a@x.org"}"#, "aa"),
        (r#"{"surname":"Renner","orders":[{"id":1,"email":"a@x.org"},{"id":2,"email":"a@x.org"}]}"#, "aaa"),
        (r#"{"surname":"Renner","orders":[{"id":1,"email":"a@x.org"},{"id":2,"email":"b@x.org"}]}"#, "abc"),
    ];
    check(&cases, str::to_owned);
    check(&cases, |json| json!(format!("Found: {json}")).to_string());
    check(&cases, |json| json!(format!("12:30:01 INFO fetched {json} in 3 ms")).to_string());
}

#[test]
fn each_person_of_a_list_has_a_record() {
    let cases = [
        (
            r#"{"email":"w@x.org","customers":[{"phone":"5550132"},{"phone":"5550133","cards":["5555555555554444"]}]}"#,
            "abcc",
        ),
        (
            r#"{"email":"w@x.org","found":[{"email":"a@x.org","dob":"1984-03-09"},{"surname":"Renner"}]}"#,
            "abbc",
        ),
        (r#"{"email":"w@x.org","by_id":{"u1":{"email":"a@x.org"},"u2":{"email":"b@x.org"}}}"#, "abc"),
        (r#"{"email":"w@x.org","people":{"ada":{"phone":"5550132"},"bo":{"phone":"5550133"}}}"#, "abc"),
        (
            r#"{"cards":[{"number":"5555555555554444","zip":"14467"},{"number":"4111111111111111","zip":"14468"}]}"#,
            "aabb",
        ),
        (
            r#"{"columns":["email","surname","owner_email"],"rows":[["a@x.org","Renner","w@x.org"],["b@x.org","Quill"]]}"#,
            "aaAbb",
        ),
        (r#"{"email":{"0":"a@x.org","1":"b@x.org"},"address1":{"0":"1 Elm Rd","1":"2 Oak Rd"}}"#, "abab"),
        (
            r#"{"Items":[{"email":{"S":"a@x.org"},"surname":{"S":"Renner"}},{"email":{"S":"b@x.org"}}]}"#,
            "aab",
        ),
        (r#"{"email":"w@x.org","customer":{"email":"a@x.org","dob":"1984-03-09"}}"#, "abb"),
        (r#"{"to":["a@x.org","b@x.org"]}"#, "ab"),
    ];
    check(&cases, str::to_owned);
    check(&cases, |json| json!(format!("Found: {json}")).to_string());
    check(&cases, |json| json!(format!("12:30:01 INFO fetched {json} in 3 ms")).to_string());
}

#[test]
fn a_list_of_profiles_is_one_persons_unless_names_and_addresses_differ() {
    let profiles = |name: &str| {
        let profiles =
            json!([{"name": "Sarah Brack", "email": "s@x.org"}, {"name": name, "email": "j@x.org"}]);
        letters(&scan(&json!({"email": "s@x.org", "profiles": profiles}).to_string()))
    };
    assert_eq!(profiles("Sarah Brack"), "aaaaa");
    assert!(profiles("James Cleve").ends_with("cc"));

    let dump = "-- dump\n\
        INSERT INTO profiles (name,email) VALUES ('Sarah Brack','s@x.org'),('James Cleve','j@x.org');\n\
        INSERT INTO users (name,email) VALUES ('Ann Trew','a@x.org');";
    check(&[(dump, "aabbcc")], |text| json!(text).to_string());
}

#[test]
fn blocks_rows_and_cards_are_records() {
    let card = |name: &str| {
        format!("BEGIN:VCARD\r\nFN:{name} Quill\r\nEMAIL:{name}@x.org\r\nBDAY:1984-03-09\r\nEND:VCARD\r\n")
    };
    let cases = [
        ("name: Piet Haverkorn\nemail: a@x.org\ndob: 1971-01-05\n", "aaa"),
        (
            "Name: Piet Haverkorn\nEmail: a@x.org\nManager: Ilse Brandvold\n\nName: Tobias Renner\nEmail: b@x.org\n",
            "aaAbb",
        ),
        ("email,surname,created_by\na@x.org,Renner,w@x.org\nb@x.org,Quill,w@x.org\n", "aaAbbB"),
        ("customers:\n- email: a@x.org\n  phones:\n  - 555 0132\n- email: b@x.org\n", "aab"),
        (
            "<all><c><email>a@x.org</email><cards><card>5555555555554444</card></cards></c><c><email>b@x.org</email></c></all>",
            "aab",
        ),
        (
            "users:\n  - email: a@x.org\n    roles:\n      - admin\n  # - email: b@x.org\n  #   dob: 1971-01-05\n",
            "abc",
        ),
        (
            "<all><surname>Renner</surname><email>a@x.org</email><surname>Quill</surname><email>b@x.org</email></all>",
            "aabb",
        ),
        ("<c><email>a@x.org</email><email>b@x.org</email><surname>Renner</surname></c>", "aaa"),
        (
            "<c><phone>555 0132</phone><type>home</type><phone>555 0133</phone><type>work</type><email>a@x.org</email></c>",
            "aaa",
        ),
        (&(card("Ada") + &card("Bo")), "aaabbb"),
    ];
    check(&cases, |text| json!({ "content": [{ "type": "text", "text": text }] }).to_string());
    check(&[("dob: 1971-01-05\nphone: 555 0132\n", "aaa")], |text| {
        json!({ "email": "a@x.org", "notes": text }).to_string()
    });
}

#[test]
fn a_mailbox_is_one_persons_when_the_body_has_labelled_lines() {
    let mut wrong = Vec::new();
    for header in [
        "From: Ada Brill <ab@x.org>",
        "To: Ada Brill <ab@x.org>, Piet Haverkorn <ph@x.org>",
        "Cc: \"Brill, Ada\" <ab@x.org>",
        "Reply-To: Ada Brill (Sales) <ab@x.org>",
        "From: ab@x.org (Ada Brill)",
        "Signed-off-by: Ada Brill <ab@x.org>",
    ] {
        let mail = format!(
            "{header}\nSubject: my details\n\nHello,\n\nAddress: 8 Tor Road\nPhone: +44 20 7946 0444\n"
        );
        let findings = scan(&json!({ "text": mail }).to_string());
        let whose = |part: &str| {
            let found = findings.iter().find(|finding| finding.value.contains(part));
            found.map(|finding| (finding.record, finding.qualifier, finding.is_third_party))
        };
        if whose("Brill").is_none() || whose("Brill") != whose("ab@x.org") {
            wrong.push(format!("{header}: {:?}, {:?}", whose("Brill"), whose("ab@x.org")));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_record_has_its_bytes() {
    for (json, record) in [
        (r#"{"email":"a@x.org","more":{"n":1}}"#, r#"{"email":"a@x.org","more":{"n":1}}"#),
        (r#"{"a@x.org":{"n":1},"b@x.org":{"n":2}}"#, r#"{"n":1}"#),
        (r#"["[{\"é\":\"a@x.org\"},{\"é\":\"b@x.org\"}]"]"#, r#"{\"é\":\"a@x.org\"}"#),
        (r#""email,note\na@x.org,\"x\"\nb@x.org,y\n""#, r#"a@x.org,\"x\""#),
    ] {
        assert_eq!(&json[scan(json)[0].record_span.clone()], record);
    }
}

#[test]
fn a_section_that_an_identifier_names_is_that_persons_record() {
    let sections = [
        "ID:\n  last_name: NAME\n  dob: DATE\n",
        "\"ID\":\n  # checked\n  last_name: NAME\n  more:\n    dob: DATE\n",
        "- ID:\n    last_name: NAME\n    dob: DATE\n",
        "ID: {last_name: NAME, dob: DATE}\n",
        "[ID]\n; checked\nlast_name = NAME\ndob = DATE\n\n",
        "[users.\"ID\"]\nlast_name = \"NAME\"\ndob = \"DATE\"\n\n",
        "\"ID\" = { last_name = \"NAME\", dob = \"DATE\" }\n",
        "## ID\n\n- Last name: NAME\n- Date of birth: DATE\n\n",
        "## Customer (ID)\nLast name: NAME\n\n### More\n\nDate of birth: DATE\n",
        "{'ID': {'last_name': 'NAME', 'dob': 'DATE'}}\n",
    ];
    let mut texts = Vec::new();
    for section in sections {
        let filled = |id, name, date| section.replace("NAME", name).replace("DATE", date).replace("ID", id);
        for [one, other] in [["a@x.org", "b@x.org"], ["+442079460958", "+442079460959"]] {
            texts.push(filled(one, "Renner", "1970-01-09") + &filled(other, "Quill", "1980-02-03"));
        }
    }
    let mut cases = Vec::from_iter(texts.iter().map(|text| (text.as_str(), "aaabbb")));
    cases.push(("users:\n  a@x.org:\n    last_name: Renner\n  b@x.org:\n    dob: 1980-02-03\n", "aabb"));
    cases.push(("## a@x.org\nLast name: Renner\n## Others\nDate of birth: 1980-02-03\n", "aab"));
    check(&cases, |text| json!({ "content": [{ "type": "text", "text": text }] }).to_string());
}

#[test]
fn each_persons_section_is_a_record_in_any_order_of_keys() {
    let alice = "[alice]\nemail = \"a@x.org\"\nlast_name = \"Quandt\"\n";
    let others = [
        ("[bob]\nlast_name = \"Rosskamp\"\nemail = \"b@x.org\"\n", "aabb"),
        ("\n[bob]\nrole = admin\nlast_name = Rosskamp\nemail = b@x.org\n", "aabb"),
        ("[bob]\nphone = 555 0132\nlast_name = Rosskamp\n", "aabb"),
        ("[db]\npassword = Otter-81x\n[bob]\nlast_name = Rosskamp\nemail = b@x.org\n", "aabcc"),
        (
            "[bob]\nphone = 555 0132\nlast_name = Rosskamp\n[cy]\ndob = 1980-02-03\nemail = c@x.org\n",
            "aabbcc",
        ),
        ("[employment]\nssn = 536-90-4399\ndob = 1980-02-03\n", "aaaa"),
    ];
    check(&others, |other| json!({ "text": format!("{alice}{other}") }).to_string());
    let json =
        r#"{"alice":{"ssn":"536-90-4399","phone":"5550132"},"bob":{"phone":"5550133","ssn":"536-90-4398"}}"#;
    check(&[(json, "aabb")], str::to_owned);
}

#[test]
fn the_pairs_of_a_row_or_a_dictionary_are_one_record() {
    let field = |name: &str, value: &str| format!("<field name=\"{name}\">{value}</field>\n");
    let row = |name: &str, mail: &str| {
        let fields = [field("last_name", name), field("company", "Acme Ltd"), field("email", mail)];
        format!("<row>\n{}</row>\n", fields.concat())
    };
    let xml = format!("<resultset>\n{}{}</resultset>\n", row("Voss", "i@x.org"), row("Trew", "b@x.org"));
    let python = "[OrderedDict([('last_name', 'Voss'), ('email', 'i@x.org')]), \
        OrderedDict([('last_name', 'Trew'), ('email', 'b@x.org')])]";
    let cases = [(xml.as_str(), "aabb"), (&xml.replace('\n', ""), "aabb"), (python, "aabb")];
    check(&cases, |text| json!({ "text": text }).to_string());
}

#[test]
fn a_form_with_labels_is_one_record() {
    let form = "<form>\n<label>last_name</label><input type=\"text\" name=\"last_name\" value=\"Polglase\">\n\
        <label>email</label><input type=\"text\" name=\"email\" value=\"w7@post.de\">\n</form>\n";
    let bare = form.replace("<form>\n", "").replace("</form>\n", "");
    check(&[(form, "aa"), (&bare, "aa")], |text| json!(text).to_string());
}

#[test]
fn a_section_under_a_name_is_her_record_with_its_subsections() {
    let section = |name: &str, mail: &str| {
        format!(
            "## {name}\n\n- Email: {mail}\n\n- Born: 1981-01-02\n\n### Delivery\n\n- Street: 1 Elm Rd\n- Phone: +44 20 7946 0958\n\n"
        )
    };
    let two = section("Ann Trew", "a@x.org") + &section("Bob Nance", "b@x.org");
    let with_other = section("Ann Trew", "a@x.org")
        + "### Referred\n\n- Email: c@x.org\n\n## Office\n\n- Phone: +44 20 7946 0001\n";
    check(&[(&two, "aaaaabbbbb"), (&with_other, "aaaaabc")], |text| json!(text).to_string());
}

#[test]
fn a_block_of_contact_details_is_one_record() {
    let blocks = "Maria Sattler\n31 Heron Lane\nEly CB7 4AB\nw@x.org\n\nJohn Smith\nj@x.org\n+44 20 7946 0958\n\n+44 20 7946 0001\n";
    check(&[(blocks, "aaaabbbc")], |text| json!(text).to_string());
}

#[test]
fn a_card_and_a_bullet_are_one_record_with_their_lines() {
    let two =
        |entry: &str| entry.to_owned() + &entry.replace("Greta Sandoval", "John Smith").replace("g@", "j@");
    let labelled = two("Greta Sandoval\n12 Fore St\nTruro TR1 2AB\nEmail: g@x.org\n\n");
    let card =
        two("<div><h3>Greta Sandoval</h3>\n<p>Phone: +44 20 7946 0958</p>\n<p>Email: g@x.org</p></div>\n");
    let bullet = two("- Greta Sandoval <g@x.org>\n  - DOB: 1981-01-02\n");
    check(&[(&labelled, "aaaabbbb"), (&card, "aaabbb"), (&bullet, "aaabbb")], |text| json!(text).to_string());
}

#[test]
fn a_greeting_does_not_give_a_mail_to_its_addressee() {
    let head = "From: Alva Aldersey <a@x.org>\nTo: Boris Brackwater <b@x.org>\nSubject: hi\n\nHi Boris,\n\n";
    for body in ["My number is +44 20 7946 0958\n", "Thanks!\n\nAlva Aldersey\nPhone: +44 20 7946 0958\n"] {
        let findings = scan(&json!([head, body].concat()).to_string());
        let record = |value: &str| findings.iter().find(|finding| finding.value == value).unwrap().record;
        assert_ne!(record("+44 20 7946 0958"), record("b@x.org"), "{body}");
    }
}

#[test]
fn each_person_in_one_line_has_a_record_of_her_own() {
    for text in [
        "Attendees: Ysolde Marrack (v1@example.org); Caspian Voysey (v2@example.org);",
        r#"<r><c lastName="Marrack"><email>v1@example.org</email></c><c lastName="Voysey"><email>v2@example.org</email></c>"#,
    ] {
        let findings = Detector::builtin().scan_text(text, &Hints::default()).unwrap();
        let [name, address, other_name, other_address] = &findings[..] else { panic!("{text}") };
        assert_eq!((name.record, other_name.record), (address.record, other_address.record), "{text}");
        assert_ne!(name.record, other_name.record, "{text}");
    }
}

#[test]
fn the_only_person_in_a_records_strings_is_its_own() {
    let cases = [
        (
            r#"[{"email":"Ann Trew <a@x.org>","dob":"1980-02-03"},{"email":"Bob Hale <b@x.org>","dob":"1970-04-05"}]"#,
            "aaabbb",
        ),
        (
            r#"{"columns":["from","dob"],"rows":[["Ann Trew <a@x.org>","1980-02-03"],["Bob Hale <b@x.org>","1970-04-05"]]}"#,
            "aaabbb",
        ),
        (r#"[{"dob":"1980-02-03","from":"Ann Trew <a@x.org>","to":"Bob Hale <b@x.org>"}]"#, "abbcc"),
        (r#"[{"email":"c@x.org","note":"Ann Trew <a@x.org>"}]"#, "abb"),
    ];
    check(&cases, str::to_owned);
}

#[test]
fn a_sections_name_is_in_its_record() {
    let text = "[aoldenkamp]\nname = Ann Oldenkamp\nemail = l1@x.org\n\n[bquennell]\nname = Bob Quennell\nemail = l2@x.org\n";
    let yaml = "AOldenkamp:\n  name: Ann Oldenkamp\n  email: l1@x.org\nBQuennell:\n  name: Bob Quennell\n  email: l2@x.org\n";
    check(&[(text, "aaabbb"), (yaml, "aaabbb")], |text| json!(text).to_string());
}

#[test]
fn an_item_of_a_flattened_list_is_a_record() {
    let cases = [
        (
            r#"{"users[0].name":"Ann Trew","users[0].email":"a@x.org","users[1].name":"Bob Hale","users[1].email":"b@x.org"}"#,
            "aabb",
        ),
        (
            r#"{"email":"a@x.org","phones.0.number":"+44 20 7946 0958","phones.1.number":"+44 20 7946 0959"}"#,
            "aaa",
        ),
        (
            r#"{"email":"a@x.org","orders.0.card":"4111111111111111","orders.1.card":"5555555555554444"}"#,
            "aaa",
        ),
    ];
    check(&cases, str::to_owned);
}

#[test]
fn an_address_in_a_url_or_a_message_is_in_the_record_of_its_event() {
    let events = r#"[{"url":"/reset?email=a%40x.org","ip":"198.51.100.5"},{"msg":"user=b@x.org failed","ip":"198.51.100.6"}]"#;
    check(&[(events, "aabb")], str::to_owned);
}

#[test]
fn the_record_of_a_flattened_setting_has_all_its_lines() {
    for item in ["users.0.", "users[0]."] {
        let hers =
            format!("{item}diagnosis=asthma\n{item}last_name=Velkov\n{item}email=v@x.org\n{item}plan=gold");
        let his = hers.replace('0', "1").replace("v@", "w@");
        let json = json!(format!("{hers}\n{his}\n")).to_string();
        assert_eq!(json[scan(&json)[0].record_span.clone()], hers.replace('\n', "\\n"));
    }
}

#[test]
fn her_addresses_in_a_list_are_in_the_record_that_has_her_name() {
    let cases = [
        (r#""contacts":[{"email":"a@x.org"},{"phone":"+44 20 7946 0958"}]"#, "aaaa"),
        (r#""contacts":[{"type":"home","email":"a@x.org"},{"type":"work","email":"b@x.org"}]"#, "aaaa"),
        (r#""logins":[{"email":"a@x.org"},{"ip":"198.51.100.7"},{"email":"a@x.org"}]"#, "aaaaa"),
        (r#""orders":[{"email":"a@x.org"},{"email":"b@x.org"}]"#, "aabc"),
        (r#""contacts":[{"full_name":"Bob Hale","email":"b@x.org"},{"phone":"+44 20 7946 0958"}]"#, "aabba"),
        (r#""email":"a@x.org","contacts":[{"email":"b@x.org"},{"email":"c@x.org"}]"#, "aaabc"),
    ];
    check(&cases, |members| format!(r#"[{{"full_name":"Ann Trew","dob":"1980-01-02",{members}}}]"#));
}

#[test]
fn the_record_of_flattened_members_begins_with_its_first_key() {
    let hers = r#""user.0.id":1,"user.0.last_name":"Velkov","user.0.email":"v@x.org","user.0.plan":"gold""#;
    let his = hers.replace('0', "1").replace("v@", "w@");
    let json = format!("{{{hers},{his}}}");
    assert_eq!(&json[scan(&json)[0].record_span.clone()], hers);
}
