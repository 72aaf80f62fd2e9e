//! Records in the formats of text.

use aesp_detect::{Detector, Finding, Hints, is_spelling};
use serde_json::json;

use crate::marked::{check_marked, mask};

fn scan(text: &str) -> Vec<Finding> {
    Detector::builtin().scan_text(text, &Hints::default()).unwrap()
}

/// Checks each text as a tool returns it, inside a string.
#[track_caller]
fn check(cases: &[&str]) {
    check_marked(cases, |text| {
        let masked: serde_json::Value =
            serde_json::from_str(&mask(&json!({ "text": text }).to_string())).unwrap();
        masked["text"].as_str().unwrap().into()
    });
}

#[test]
fn damage_to_a_table_exposes_no_later_row() {
    let head = "first_name,last_name,dob,note\n";
    let first = "«PERSON Marit»,«PERSON Oldenkamp»,«DATE_OF_BIRTH 1984-03-09»";
    let last = "«PERSON Tobias»,«PERSON Renner»,«DATE_OF_BIRTH 1979-11-21»,fine\n";
    check(&[
        &format!("{head}{first},\"called twice\nwants a refund\"\n{last}"),
        &format!("{head}{first}\n{last}"),
        &format!("{head}{first},ok\n\n{last}"),
        &format!("\u{feff}{}{last}", head.replace("note", "Manager's note?")),
        &format!("{head}{first},ok\n{head}{last}"),
    ]);
}

#[test]
fn columns_are_judged_as_wholes() {
    check(&[
        "name,email\n«PERSON Marit Oldenkamp»,«EMAIL_ADDRESS m@post.example»\n«PERSON Tobias Renner»,\n«PERSON Ilse Brandvold»,\n",
        "| name | phone |\n|---|---|\n| «PERSON Marit Oldenkamp» | «PHONE_NUMBER 5550132» |\n| «PERSON Test User» | «PHONE_NUMBER 5550133» |\n",
        "[{'id': 1, 'name': '«PERSON Marit Oldenkamp»', 'email': '«EMAIL_ADDRESS m@post.example»'}, {'id': 2, 'name': '«PERSON Tobias Renner»', 'email': None}]",
        "{'columns': ['plan', 'surname'], 'rows': [(None, '«PERSON Oldenkamp»'), ('Gold', '«PERSON Renner»')]}",
        "columns: [id, surname]\nrows:\n- [1, «PERSON Renner»]\n- [2, «PERSON Quill»]\n",
        "Columns: ['id', 'surname']\nRows: [(1, '«PERSON Renner»'), (2, '«PERSON Quill»')]",
        "INFO got {\"name\": \"«PERSON Marit»\", \"phone\": \"«PHONE_NUMBER 5550132»\"}\nINFO got {\"name\": \"«PERSON Tobias»\"}\n",
        "order_id,total\n4111111111111111,12\n",
        "name,price\nDesk Lamp,12\nOffice Chair,80\n",
    ]);
}

#[test]
fn keys_pairs_and_wrappers_count_in_every_format() {
    check(&[
        "<user><password encrypted=\"false\">«PASSWORD Wint3r-Otter»</password><lastName lang=\"de\">«PERSON Oldenkamp»</lastName></user>",
        "<add key=\"DbPassword\" value=\"«PASSWORD Wint3r-Otter»\"/>",
        "<property><value>«PASSWORD Wint3r-Otter»</value><name>db.password</name></property>",
        "<field name=\"ssn\">«US_SSN 536904399»</field>",
        "env:\n  - name: DB_PASSWORD\n    value: «PASSWORD Wint3r-Otter»\n  - name: MODE\n    value: fast\n",
        "- key: db_password\n  value: «PASSWORD Wint3r-Otter»\n",
        "apiVersion: v1\ndata:\n  dsn: «SECRET b3R0ZXI=»\nkind: Secret\nmetadata:\n  name: db\n",
        "apiVersion: v1\nkind: Secret\nstringData:\n  dsn: «SECRET Wint3r-Otter»\n",
        "SMTP_PASS=«PASSWORD Wint3r-Otter»\n",
        "[[customers]]\nname = \"«PERSON Marit»\"\n[[products]]\nname = \"Lamp\"\n",
        "id,setting,value\n1,smtp_password,«PASSWORD Wint3r-Otter»\n2,mode,fast\n",
        "INSERT INTO people (id, surname) VALUES (1, '«PERSON O''Neil»'), (2, '«PERSON Renner»');",
        "id,email,extra\n1,«EMAIL_ADDRESS m@post.example»,\"{\"\"surname\"\": \"\"«PERSON Renner»\"\"}\"\n",
        "From: \"«PERSON Oldenkamp, Marit»\" <«EMAIL_ADDRESS marit@post.example»>\r\n",
        "BEGIN:VEVENT\r\nATTENDEE;CN=«PERSON Tobias Renner»;RSVP=TRUE:mailto:«EMAIL_ADDRESS tobias@post.example»\r\nEND:VEVENT\r\n",
        "BEGIN:VCARD\r\nN:«PERSON Oldenkamp»;«PERSON Marit»;;;\r\nTEL;TYPE=HOME,VOICE:«PHONE_NUMBER 4155550132»\r\n\
         ADR;TYPE=HOME:;;«LOCATION Lindenweg 14»;«LOCATION Potsdam»;;«LOCATION 14467»;\r\nBDAY:«DATE_OF_BIRTH 1984-03-09»\r\nEND:VCARD\r\n",
    ]);
}

#[test]
fn a_value_in_prose_ends_where_its_type_does() {
    check(&[
        "Seen today. Patient: «PERSON Marit Oldenkamp» came in early",
        "She gave DOB: «DATE_OF_BIRTH March 9, 1984» and left",
        "Then use password: «PASSWORD Wint3r-Otter», and log in",
        "The form says password: must be long",
        "Name: «PERSON Marit Oldenkamp»\nwrite to «EMAIL_ADDRESS m@post.example»",
        "Shipped with order_id: 4111111111111111 today",
    ]);
}

#[test]
fn source_code_is_unchanged() {
    check(&[
        "pub struct Region {\n    pub addr: *mut c_void,\n    pub next: *mut c_void,\n}\n\nfn prefix(addr: u32) -> u8 { 0 }\n",
        "const User = z.object({\n  firstName: z.string(),\n  title: z.string(),\n});\n",
        "def load(filename):\n    fname = filename\n    return open(filename).read()\n",
        "public void setFirstName(String firstName) {\n    this.firstName = firstName;\n    String lastName = request.getParameter(\"lastName\");\n}\n",
        "import os\n\ndef main():\n    user_name = \"root\"\n    return user_name\n",
        "import unittest\n\nclass Login(unittest.TestCase):\n    USER_NAME = \"CryptSHATestUser\"\n",
        "def open_database(url, password=None):\n    pass\n",
        "UPDATE users SET password = :password WHERE id = 1;\nSELECT first_name, last_name, email\nFROM users, orders, items\n",
        "import typing\n\ndef main():\n    fullname = \"typing.Any\"\n    client_name = \"Example Client\"\n",
        "fn main() {\n    // address: 127.0.0.1 (ignored)\n    // Prints: <Buffer 01 02 03 04 05>\n}\n",
        "See https://rfc.example/rfc5280#section-4.2.1.13 on kernel 5.15.153.1-standard.\n",
    ]);
}

#[test]
fn a_value_is_decoded_and_its_spelling_is_recognised() {
    for (text, written, value) in [
        ("INSERT INTO people (surname) VALUES ('O''Neil');", "O''Neil", "O'Neil"),
        ("<password>a&amp;b&lt;c9</password>", "a&amp;b&lt;c9", "a&b<c9"),
        (r#"app.json: {"body": "{\"password\": \"q\\\"Zx81\"}"}"#, r#"q\\\"Zx81"#, "q\"Zx81"),
        ("{'surname': 'O\\'Neil'}", "O\\'Neil", "O'Neil"),
        ("https://a.example/?full_name=Ren%C3%A9+Quill&p=2", "Ren%C3%A9+Quill", "René Quill"),
        ("https://a.example/?api_key=ab+cd%2Fef9&p=2", "ab+cd%2Fef9", "ab+cd/ef9"),
        (
            "From: =?UTF-8?Q?J=C3=BCrgen_Renner?= <j@post.example>\r\n",
            "=?UTF-8?Q?J=C3=BCrgen_Renner?=",
            "Jürgen Renner",
        ),
    ] {
        let found = &scan(text)[0];
        assert_eq!((&text[found.span.clone()], &*found.value), (written, value));
        assert!(is_spelling(found, written) && !is_spelling(found, &written[..4]), "{text}");
    }
}

#[test]
fn an_encoded_value_is_judged_decoded_and_masked_whole() {
    for (text, written, value) in [
        ("BEGIN:VCARD\r\nFN:Ilse Brand\r\n vold\r\nEND:VCARD\r\n", "Ilse Brand\r\n vold", "Ilse Brandvold"),
        (
            "BEGIN:VCARD\r\nEMAIL:ilse@po\r\n st.example\r\nEND:VCARD\r\n",
            "ilse@po\r\n st.example",
            "ilse@post.example",
        ),
        (
            "BEGIN:VCARD\r\nFN;ENCODING=QUOTED-PRINTABLE:J=C3=BCrgen =\r\nQuill\r\nEND:VCARD\r\n",
            "J=C3=BCrgen =\r\nQuill",
            "Jürgen Quill",
        ),
        (
            "To: =?utf-8?B?Wm/DqyBRdWlsbA==?= <z@post.example>\r\n",
            "=?utf-8?B?Wm/DqyBRdWlsbA==?=",
            "Zoë Quill",
        ),
    ] {
        let found = &scan(text)[0];
        assert_eq!((&text[found.span.clone()], &*found.value), (written, value));
    }
}

#[test]
fn colours_hide_no_cell_and_no_key() {
    check(&[
        "\x1b[1msurname\x1b[0m     \x1b[1mplan\x1b[0m\n\x1b[32m«PERSON Haverkorn»\x1b[0m   Gold\n«PERSON Quill»       \x1b[31mTin\x1b[0m\n",
        "| \x1b[36mid\x1b[39m | \x1b[36msurname\x1b[39m |\n|----|---------|\n| 1  | \x1b[33m«PERSON Quill»\x1b[39m   |\n",
        "\x1b[35m\x1b[K.env\x1b[m\x1b[K\x1b[36m\x1b[K:\x1b[m\x1b[KDB_\x1b[01;31m\x1b[KPASS\x1b[m\x1b[KWORD=«PASSWORD Heron-77x»\n",
        "id,\x1b[01;31m\x1b[Ksurname\x1b[m\x1b[K\n1,«PERSON Ha\x1b[01;31m\x1b[Kver\x1b[m\x1b[Kkorn»\n2,«PERSON Quill»\n",
        "Seen today. Patient: «PERSON Piet \x1b[31mHaverkorn»\x1b[0m came in early",
    ]);
}

#[test]
fn hl7_has_whole_phone_numbers_and_third_parties() {
    check(&["PID|1||||«PERSON Quill»^«PERSON Ada»||||||||^PRN^PH^^1^«LOCATION 415»^«PHONE_NUMBER 5550132»"]);
    let message = "PID|1||||Quill^Ada\rGT1|1||Haverkorn^Piet\rIN1|1|||||||||||||||Brandvold^Ilse\r";
    let are_third_parties: Vec<_> = scan(message).iter().map(|found| found.is_third_party).collect();
    assert_eq!(are_third_parties, [false, false, true, true, true, true]);
}

#[test]
fn headings_and_rows_may_be_printed_apart() {
    check(&[
        "['id', 'surname']\n[(1, '«PERSON Haverkorn»'), (2, '«PERSON Quill»')]\n",
        "('id', 'surname', 'plan')\n(1, '«PERSON Haverkorn»', 'Gold')\n(2, '«PERSON Quill»', None)\n",
        "['name', 'email']\n['«PERSON Piet Haverkorn»', '«EMAIL_ADDRESS p@post.example»']\n['«PERSON Ada Quill»', '']\n",
        "[\"id\", \"surname\"]\n[[1, \"«PERSON Haverkorn»\"], [2, \"«PERSON Quill»\"]]\n",
        "[\"id\", \"surname\"]\n[1, \"«PERSON Haverkorn»\"]\n[2, \"«PERSON Quill»\"]\n",
        "['id', 'surname', 'plan']\n['id', 'topic', 'body']\n",
    ]);
}

#[test]
fn ordinary_files_are_masked() {
    let card = "5555 5555 5555 4444".replace(' ', "\u{a0}");
    let iban = "GB82 WEST 1234 5698 7654 32".replace(' ', "\u{a0}");
    let phone = "+1\u{a0}(212)\u{a0}555\u{2011}0147";
    check(&[
        "given_name,surname,birthday,Opted in?\n«PERSON Piet»,«PERSON Haverkorn»,«DATE_OF_BIRTH 1971-01-05»,yes\n",
        "\u{feff}first_name,plan\n«PERSON Piet»,Gold\n",
        "Cc: «PERSON Piet Haverkorn» <«EMAIL_ADDRESS piet@post.example»>\r\n",
        "BEGIN:VCARD\r\nVERSION:3.0\r\nN:«PERSON Quill»;«PERSON Ada»;;;\r\nFN:«PERSON Ada Quill»\r\nEND:VCARD\r\n",
        "<ssn>«US_SSN 536904399»</ssn> <password>«PASSWORD Heron-77x»</password>",
        r#"{"SSN__c": "«US_SSN 536904399»", "Date_of_Birth__c": "«DATE_OF_BIRTH 1971-01-05»"}"#,
        r#"{"Item": {"ssn": {"S": "«US_SSN 536904399»"}, "password": {"S": "«PASSWORD Heron-77x»"}}}"#,
        r#"{"surname": "«PERSON Quill»", "address_line_1": "«LOCATION Oak Rd 2»"}"#,
        r#"[{"id": "password", "value": "«PASSWORD Heron-77x»"}, {"id": "theme", "value": "Dark"}]"#,
        &format!(
            r#"{{"card_number": "«CREDIT_CARD {card}»", "iban": "«IBAN_CODE {iban}»", "phone": "«PHONE_NUMBER {phone}»"}}"#
        ),
        &format!("card «CREDIT_CARD {card}», IBAN «IBAN_CODE {iban}», phone «PHONE_NUMBER {phone}»"),
    ]);
}
