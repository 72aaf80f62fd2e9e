//! Values that are joined, split or laid out in less common ways.

use crate::marked::{check_marked, check_texts, mask};

#[test]
fn a_couples_name_is_one_finding() {
    check_texts(&[
        "name,email\n«PERSON Ann & Bob Polglase»,«EMAIL_ADDRESS ab@example.org»\n«PERSON Mr & Mrs J Rosevear»,«EMAIL_ADDRESS r@example.org»\n",
        "<c><firstName>«PERSON Ann &amp; Bob»</firstName><lastName>«PERSON Smith/Loring»</lastName></c>",
        "Name: «PERSON Ann & Bob Carlyon»\nEmail: «EMAIL_ADDRESS cc@example.org»\n",
        "Patient: «PERSON Ann and Bob Carlyon» came in",
        "Patient: «PERSON Ann Carlyon» and her son came in",
        "Customer: «PERSON Uta und Jens Renner»",
        "first_name,n\n«PERSON Ann + Bob»,1\n",
        "<owner_name>Smith &amp; Sons Ltd</owner_name><owner_name>Smith &amp; Sons</owner_name>",
    ]);
}

#[test]
fn a_list_of_lines_is_one_text() {
    check_marked(
        &[
            r#"{"text/plain":["  first_name last_name         dob\n","0    «PERSON Isolde»   «PERSON Kettering»  «DATE_OF_BIRTH 1980-01-01»\n","1     «PERSON Jasper»     «PERSON Mowbray»  «DATE_OF_BIRTH 1981-01-01»"]}"#,
            r#"{"text/html":["<table>\n","<tr>\n","<th></th>\n","<th>last_name</th>\n","</tr>\n","<tr>\n","<th>0</th>\n","<td>«PERSON Mowbray»</td>\n","</tr>\n","</table>"]}"#,
            r#"{"source":["import os\n","\n","def load(row):\n","    last_name = row.last_name\n","    return last_name"]}"#,
            r#"{"a":["last_name,n\n"],"b":["Mowbray,1\n"]}"#,
        ],
        mask,
    );
}

#[test]
fn the_parts_of_a_birth_date_are_found() {
    check_marked(
        &[
            r#"{"dob":{"day":«0 14»,"month":«0 3»,"year":«0 1980»},"paid":{"day":14,"month":3,"year":1980}}"#,
            r#"{"birthDate":{"month":"«DATE_OF_BIRTH March»"},"note":"due in March"}"#,
        ],
        mask,
    );
    check_texts(&[
        "<dob><day>«DATE_OF_BIRTH 14»</day><month>«DATE_OF_BIRTH 3»</month><year>«DATE_OF_BIRTH 1980»</year></dob>",
        "id,birth_day,birth_month,birth_year\n7,«DATE_OF_BIRTH 14»,«DATE_OF_BIRTH 3»,«DATE_OF_BIRTH 1980»\n",
    ]);
}

#[test]
fn selected_and_derived_rows_have_their_columns() {
    check_texts(&[
        "INSERT INTO t (id,first_name,dob) SELECT 3,'«PERSON Moira»','«DATE_OF_BIRTH 1970-01-09»' WHERE NOT EXISTS (SELECT 1 FROM t WHERE id=3);",
        "insert into t (id, last_name) select 1, '«PERSON Ruthven»' as n from dual union all select 2, '«PERSON Stroud»';",
        "MERGE INTO t USING (VALUES (1, '«PERSON Ruthven»'), (2, '«PERSON Stroud»')) AS s (id, last_name) ON t.id = s.id;",
        "WITH a(id, last_name) AS (VALUES (1, '«PERSON Ruthven»')), b (first_name) AS (VALUES ('«PERSON Moira»')) SELECT 1;",
        "INSERT INTO t (first_name, last_name) SELECT \"Vorname\", upper(\"Zuname\") FROM old WHERE kind IN ('Staff', 'Guest');",
    ]);
}

#[test]
fn an_office_tables_first_row_is_its_header() {
    for [row, cell, text] in [
        ["Row", "Cell", "Data"],
        ["table:table-row", "table:table-cell", "text:p"],
        ["w:tr", "w:tc", "w:t"],
        ["row", "entry", "para"],
    ] {
        let line = |values: [&str; 2]| {
            let cells = values.map(|value| format!("<{cell}><{text}>{value}</{text}></{cell}>"));
            format!("<{row}>{}</{row}>", cells.concat())
        };
        let header = line(["Last name", "Date of birth"]);
        let person = line(["«PERSON Stroud»", "«DATE_OF_BIRTH 1980-02-02»"]);
        check_texts(&[&format!("<Table>{header}{person}</Table>")]);
    }
    check_texts(&[
        "<Table><Row><Cell>Unit</Cell><Cell>Last name</Cell></Row><Row><Cell ss:Index=\"2\">«PERSON Stroud»</Cell></Row></Table>",
    ]);
}

#[test]
fn json_in_a_cell_may_have_escaped_quotes() {
    check_texts(&[
        "id,payload\n1,\"{\"\"password\"\": \"\"«PASSWORD a\\\"\"b9!Zq78»\"\"}\"\n",
        "payload,last_name\n\"{\"\"password\"\": \"\"«PASSWORD a\\\"\"b9!Zq78»\"\", \"\"n\"\": 1}\",«PERSON Stroud»\n",
    ]);
}

#[test]
fn a_fhir_identifier_has_the_type_of_its_code() {
    let coded = |code: &str| {
        format!(
            r#""type":{{"coding":[{{"system":"http://terminology.hl7.org/CodeSystem/v2-0203","code":"{code}"}}]}}"#
        )
    };
    for (code, value) in [
        ("MR", "«MEDICAL_RECORD_NUMBER 88231907»"),
        ("SS", "«US_SSN 536904399»"),
        ("DL", "«US_DRIVER_LICENSE S99912345»"),
        ("PPN", "«PASSPORT_NUMBER X12345678X»"),
        ("PLAC", "88231907"),
    ] {
        let before =
            format!(r#"{{"identifier":[{{{},"system":"urn:oid:1.2.36","value":"{value}"}}]}}"#, coded(code));
        let after = format!(r#"{{"identifier":[{{"value":"{value}",{}}}]}}"#, coded(code));
        check_marked(&[&before, &after], mask);
        check_texts(&[&before]);
    }
}

#[test]
fn one_clients_output_ends_where_the_next_begins() {
    let mysql = "*** 1. row ***\n  id: 1\n dob: «DATE_OF_BIRTH 1980-01-02»\n";
    let psql = "-[ RECORD 1 ]---\nid         | 1\nfirst_name | «PERSON Casimir»\nbirth_date | «DATE_OF_BIRTH 1979-05-06»\n";
    let boxed = "+----+-----------+\n| id | last_name |\n+----+-----------+\n|  1 | «PERSON Dunmore»   |\n+----+-----------+\n";
    check_texts(&[&[mysql, psql].concat(), &[psql, mysql].concat(), &[mysql, boxed].concat()]);
}

#[test]
fn types_in_declarations_are_no_values() {
    check_texts(&[
        "export declare function sign(payload: JWTPayload, privateKey: SignatureKey): string;\n",
        "declare function sign(payload: JWTPayload, privateKey: SignatureKey): string;\n",
        "import rust_openssl\n\nMLKEM768X25519PrivateKey = rust_openssl.hpke.MLKEM768X25519PrivateKey\n",
        "type User {\n  firstName: String!\n  lastName: PersonName\n  password: Password!\n  birthDate: Date\n  address: PostalAddress\n}\n",
        "input SignUp {\n  firstName: GivenName!\n  lastName: PersonName\n  password: Password!\n  address: PostalAddress\n}\n",
        "user {\n  lastName: «PERSON Dunmore»\n  password: «PASSWORD Wint3r.Otter»\n}\n",
    ]);
}

#[test]
fn a_heading_s_number_has_several_spellings() {
    for end in [" Number", " No", " #", "#"] {
        check_texts(&[
            &format!(
                "Account{end},Acct{end},SS{end},DL{end}\n\
                 «US_BANK_NUMBER 99812234»,«US_BANK_NUMBER 99812235»,«US_SSN 536904399»,«US_DRIVER_LICENSE S12345678»\n"
            ),
            &format!("Account{end}: «US_BANK_NUMBER 99812234»\n"),
        ]);
    }
}

#[test]
fn rows_of_json_need_no_header() {
    let rows = r#"{"values":[[1,"«PERSON Sarah»","«PERSON Polglase»","«EMAIL_ADDRESS sarah.polglase@acme.com»","«DATE_OF_BIRTH 1981-01-02»","Gold"],
        [2,"«PERSON David»","«PERSON Osei»","«EMAIL_ADDRESS david.osei@acme.com»","«DATE_OF_BIRTH 1983-01-02»","Gold"]]}"#;
    let as_text = serde_json::json!({ "text": rows }).to_string();
    check_marked(&[rows, &as_text, r#"[["Desk Lamp","2001-01-02"],["Oak Chair","2002-01-02"]]"#], mask);
}

#[test]
fn labels_may_stand_above_their_values() {
    check_texts(&[
        "Last name\n«PERSON Polglase»\nDate of birth\n«DATE_OF_BIRTH 02/01/1981»\nCity\n«LOCATION Truro»\nPlan\nGold\n",
        "last_name\n«PERSON Smith»\n«PERSON Street»\n«PERSON Jones»\n",
    ]);
}

#[test]
fn an_app_password_needs_no_digit() {
    check_marked(
        &[
            r#"{"pass":"«PASSWORD xkqvbnrtzmwplhdc»"}"#,
            r#"{"pass":"«PASSWORD xkqv bnrt zmwp lhdc»"}"#,
            r#"{"pass":"optimization"}"#,
        ],
        mask,
    );
}

#[test]
fn the_records_of_more_services_are_read() {
    check_marked(
        &[
            r#"{"emergency_contact":"«PERSON Mary Jones» «PHONE_NUMBER 07700 900125»"}"#,
            r#"{"owner":"on call «PHONE_NUMBER 07700 900125»"}"#,
            r#"{"Name":"prod/db","SecretString":"«SECRET q8Zr4vNw2LxT7pKd9HsB»"}"#,
            r#"{"name":"«PERSON Marit Oldenkamp»","type":"person","person":{"email":"«EMAIL_ADDRESS m@k.org»"}}"#,
            r#"{"CustomerRef":{"value":"1","name":"«PERSON John Smith»"},"ItemRef":{"value":"2","name":"Rock Fountain"}}"#,
        ],
        mask,
    );
}

#[test]
fn a_table_of_asciidoc_has_a_header() {
    check_texts(&[
        "|===\n| last_name | address\n| «PERSON Trew» | «LOCATION 784 Monica Lakes, New Gregory»\n|===\n",
    ]);
}

#[test]
fn marks_above_and_beside_letters_shift_no_column() {
    check_texts(&[
        "id  last_name      phone  address                           dob         plan\n3   «PERSON มนรัตน์ เธียรายัน»         «LOCATION 60/2 ถ.นุชแนวนุ่ม อำเภอเฉลิมพระเกียรติ»  «DATE_OF_BIRTH 1950-05-20»  gold\n",
        "id  last_name  phone  address           dob         plan\n3   «PERSON रानी शर्मा»            «LOCATION 9/2 काशी आचार्य, मोकामा»  «DATE_OF_BIRTH 1950-05-20»  gold\n",
    ]);
}
