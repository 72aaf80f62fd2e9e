//! Values that their neighbours give away, where their keys don't.

use std::sync::Arc;

use aesp_detect::{Detector, Hints, Remembered};
use serde_json::json;

use crate::{
    marked::{check_marked, check_texts, mask},
    masked,
};

#[test]
fn an_address_is_masked_with_all_its_lines() {
    check_texts(&[
        "Billing address:\n«PERSON John Smith»\n«LOCATION 123 Main Street»\n«LOCATION Boston, MA 02134»\nThank you\n",
        "Bill To:\n«PERSON John Smith»\n«LOCATION Flat 2»\n«LOCATION 12 Fore St»\n«LOCATION Truro TR1 2AB»\n\nTotal: 5\n",
        "Lieferadresse: «PERSON Jana Renner»\r\n«LOCATION Hauptstraße 5»\r\n«LOCATION 10115 Berlin»\r\n",
        "Customer: «PERSON John Smith»\nWants 2 more chairs\nby Friday\n",
    ]);
}

#[test]
fn a_street_counts_beside_a_person_under_any_heading() {
    check_texts(&[
        "Order,Ship To\n7,\"«LOCATION 12 Fore St, Truro TR1 2AB»\"\n",
        "Email,Lives at,Item\n«EMAIL_ADDRESS a@x.example»,«LOCATION Keizersgracht 12»,2 USB Cables\n",
        "7,«PERSON Alma Reyes»,«EMAIL_ADDRESS areyes@x.example»,«LOCATION 9 Ash Road»\n",
        "Name,Where\nCorner Bakery,9 Ash Road\n",
    ]);
    check_marked(&[r#"{"address":{"suite":"«LOCATION Apt. 556»"},"suite":"Smoke"}"#], mask);
}

#[test]
fn an_expiry_counts_beside_a_card() {
    check_texts(&[
        "card_number,Expiration Date\n«CREDIT_CARD 4111111111111111»,«CARD_EXPIRY 12/29»\n",
        "Card: «CREDIT_CARD 4111111111111111»\nExpiry: «CARD_EXPIRY 03/2029»\n",
        "email,expiry\n«EMAIL_ADDRESS a@x.example»,12/29\n",
    ]);
    check_marked(&[r#"{"exp":"«CARD_EXPIRY 12/29»","pan":"«CREDIT_CARD 4111111111111111»"}"#; 2], mask);
}

#[test]
fn a_name_needs_no_identifier_if_it_reads_as_a_persons() {
    check_texts(&[
        "patient_id,name,diagnosis\n1,«PERSON Marit Oldenkamp»,asthma\n",
        "[{'name': '«PERSON John Smith»'}, {'name': '«PERSON Marit Oldenkamp»'}]",
        "customer_id,name\n1,Website Redesign\n2,Spring Campaign\n",
        "- name: Send Report\n  mail:\n    to: «EMAIL_ADDRESS a@x.example»\n- name: Restart Nginx\n  service: {name: nginx}\n",
    ]);
}

#[test]
fn a_header_is_found_below_what_looks_like_pairs() {
    for above in ["Details,,Values\n", "Metric,Value,\nTotal,5,\n,,\n"] {
        check_texts(&[
            &format!("{above}last_name,dob,total\n«PERSON Oldenkamp»,«DATE_OF_BIRTH 1981-01-02»,5\n"),
            &format!("{above}last_name,plan,total\n«PERSON Oldenkamp»,gold,5\n"),
        ]);
    }
}

#[test]
fn all_values_that_a_query_has_joined_are_masked() {
    for (key, value) in [("dob", "1982-05-06"), ("last_name", "Oldenkamp"), ("zip_code", "02134")] {
        for count in [2, 4, 20, 200] {
            let text = format!("[{{'group_concat({key})': '{}'}}]", vec![value; count].join(","));
            assert!(!mask(&json!(text).to_string()).contains(value), "{count} of {key}");
        }
    }
    check_texts(&[
        "[{'dob': '«DATE_OF_BIRTH 1982-05-06»,«DATE_OF_BIRTH 1970-11-12»,«DATE_OF_BIRTH 1990-01-30»,«DATE_OF_BIRTH 1991-02-03»'}]",
    ]);
}

/// Returns for each finding whether it is in the first one's record.
fn in_first_record(document: &serde_json::Value) -> Vec<bool> {
    let findings = Detector::builtin().scan(document.to_string().as_bytes(), &Hints::default()).unwrap();
    findings.iter().map(|finding| finding.record == findings[0].record).collect()
}

#[test]
fn a_name_that_heads_a_record_belongs_to_it() {
    let text = "# Team\n\n## John Smith\n- Email: js@x.example\n\n## Marit Renner\n\n- Plan: gold\n- Email: mrenner@x.example\n";
    assert_eq!(in_first_record(&json!(text)), [true, true, false, false]);
    check_texts(&["## Getting Help\n- Email: «EMAIL_ADDRESS help@x.example»\n"]);
}

#[test]
fn another_spelling_of_her_name_stays_in_her_record() {
    for name in
        ["ALMA REYES", "A. Reyes", "Alma M. Reyes", "A M Reyes", "Mrs A Reyes", "Reyes, Alma", "Boris Reyes"]
    {
        let orders = json!([{ "shipping": { "name": name, "address": "9 Ash St" } }]);
        let customer = json!({ "email": "a@x.example", "name": "Alma Reyes", "orders": orders });
        let is_hers = name != "Boris Reyes";
        assert_eq!(in_first_record(&customer), [true, true, is_hers, is_hers], "{name}");
    }
}

/// Returns what masks the texts of a session that has read this one.
pub(crate) fn after(first: &str) -> impl Fn(&str) -> String + use<> {
    let remembered = Arc::new(Remembered::new([7; 16]));
    let detector = Detector::builtin().remembering(Arc::clone(&remembered));
    for finding in aesp_detect::flattened(detector.scan_text(first, &Hints::default()).unwrap()) {
        let cell = remembered.cell_fingerprint(&finding);
        let own = cell.map_or_else(|| remembered.fingerprints(&finding), |cell| vec![cell]);
        for fingerprint in own.into_iter().chain(remembered.further_fingerprints(&finding)) {
            remembered.insert(&fingerprint, &finding.data_type.name);
        }
    }
    move |text| masked(text.as_bytes(), &detector.scan_text(text, &Hints::default()).unwrap())
}

#[test]
fn rows_that_come_back_without_their_header_keep_their_masks() {
    let row = "Quist,Truro,90210,737,sunshine";
    let later = after(&format!("last_name,city,zip,cvv,password,plan\n{row},gold\n"));
    let masks = "[PERSON],[LOCATION],[LOCATION],[CARD_SECURITY_CODE],[PASSWORD]";
    let new_row = "Novak,Bath,10001,111,rainbow";
    for text in [
        format!("@@ -7 +7,2 @@\n-{row},gold\n+{row},free\n+{new_row},free\n"),
        format!("people.csv:7:{row},gold\n"),
        "The 737 to Truro leaves in sunshine".to_owned(),
    ] {
        assert_eq!(later(&text), text.replace(row, masks).replace(new_row, masks));
    }
}

#[test]
fn a_hidden_value_is_known_under_an_alias() {
    let later = after("last_name,dob\nBrown,1975-04-05 00:00:00\nal-Rashid,\nd'Angelo,\ndeVries,\n");
    assert_eq!(later("[{'n': 'Brown'}, {'n': 'deVries'}]"), "[{'n': '[PERSON]'}, {'n': '[PERSON]'}]");
    assert_eq!(
        later("[{'colour': 'Brown'}, {'colour': 'Brown'}]"),
        "[{'colour': 'Brown'}, {'colour': 'Brown'}]"
    );
    assert_eq!(later("al-Rashid met d'Angelo on 1975-04-05"), "[PERSON] met [PERSON] on [DATE_OF_BIRTH]");
}

#[test]
fn a_cell_is_judged_without_its_quotes_and_double_spaces() {
    check_texts(&[
        "┌─────────┬────────────┐\n│ (index) │ last_name  │\n├─────────┼────────────┤\n│ 0       │ '«PERSON Polglase»' │\n│ 1       │ \"«PERSON O'Renner»\" │\n└─────────┴────────────┘\n",
        "Name,Department,Salary\n\"«PERSON SMITH,  JOHN A»\",FIRE,110\n«PERSON Ann   Trew»,FIRE,90\n",
    ]);
}

#[test]
fn a_browsers_snapshot_has_keys() {
    check_texts(&[
        r#"- generic [ref=e3]:
  - text: "Last name:"
  - textbox "Last name:" [ref=e4]: «PERSON O'Neil»
  - text: Password
  - textbox "Password" [ref=e6]:
    - /placeholder: pw
    - text: "«PASSWORD Kq7:v #x»"
  - textbox "Zip" [ref=e8]: "«LOCATION 02134»"
  - textbox "First name" [ref=e9]
  - button "Save" [ref=e10]
- term [ref=e34]: Date of birth
- definition [ref=e35]: «DATE_OF_BIRTH 1970-01-01»
- generic [ref=e37]: Last name
- generic [ref=e38]: «PERSON Quist»
"#,
        r#"- table:
  - rowgroup:
    - row "Last name Plan Date of birth":
      - columnheader "Last name"
      - columnheader "Plan"
      - columnheader "Date of birth"
  - rowgroup:
    - row "«PERSON Li» «DATE_OF_BIRTH 1981-02-03»":
      - cell "«PERSON Li»":
        - link "«PERSON Li»":
          - /url: /1
      - cell
      - cell "«DATE_OF_BIRTH 1981-02-03»"
- table:
  - row "Last name «PERSON Renner»":
    - rowheader "Last name"
    - cell "«PERSON Renner»"
  - row "Plan Gold":
    - rowheader "Plan"
    - cell "Gold"
"#,
    ]);
}

#[test]
fn rows_without_a_header_are_known_by_their_given_names() {
    check_texts(&[
        "1,«PERSON Marit»,«PERSON Oldenkamp»,«EMAIL_ADDRESS marit@x.example»\n2,«PERSON John»,«PERSON Smith»,«EMAIL_ADDRESS john@x.example»",
        "@@ -3,3 +3,3 @@ «PERSON Ann»,«PERSON Trew»,«DATE_OF_BIRTH 1980-01-02»,2024-05-06\n «PERSON Phil»,«PERSON Hughes»,«DATE_OF_BIRTH 1982-01-02»,2024-05-06\n-«PERSON John»,«PERSON Smith»,«DATE_OF_BIRTH 1984-01-02»,2024-05-06\n",
        "1,Oak,Table,1999-01-02\n2,Pine,Shelf,1998-01-02\n",
    ]);
}

#[test]
fn people_are_found_under_ambiguous_keys_and_as_keys() {
    check_texts(&[
        "Name: «PERSON Anna Weber»\nAddress: «LOCATION Hauptstr. 9, 50667 Köln»\nEmail: «EMAIL_ADDRESS a@x.example»",
        "email,agent_name\n«EMAIL_ADDRESS a@x.example»,«PERSON John Smith»\n«EMAIL_ADDRESS b@x.example»,«PERSON Marit Renner»\n",
        "employees:\n  «PERSON John Smith»:\n    email: «EMAIL_ADDRESS js@x.example»\n",
        "[«PERSON John Smith»]\nemail = «EMAIL_ADDRESS js@x.example»\n",
    ]);
    check_marked(&[r#"{"«PERSON John Smith»":{"plan":"gold"},"Order Total":5}"#], mask);
}

#[test]
fn one_buyers_goods_and_a_series_of_sizes_are_nobodys() {
    check_texts(&[
        "email,name,price\n«EMAIL_ADDRESS o@x.example»,Wireless Mouse,20\n«EMAIL_ADDRESS o@x.example»,Desk Lamp,30\n",
        "email,name,price\n«EMAIL_ADDRESS o@x.example»,«PERSON Marit Renner»,20\n«EMAIL_ADDRESS o@x.example»,«PERSON Joost Renner»,30\n",
        "x! {\n    160 192 200 224 256 384 512 768 1024 2048 4096\n}\n",
        "import os\nfont_candidates = ['Arial', 'Times New Roman']\n",
    ]);
}

#[test]
fn what_pandas_prints_is_read_with_trailing_spaces_and_as_a_series() {
    check_texts(&[
        "first_name  last_name      street\n  «PERSON Mary Ann» «PERSON Oldenkamp»   «LOCATION 12 Fore St»\n    «PERSON Tendai»   «PERSON van Dijk» «LOCATION 9 Mill Lane»\n      «PERSON Jago»     «PERSON Trewin»   «LOCATION 4 Quay Rd»",
        "0    «PERSON Oldenkamp»\n1     «PERSON Polglase»\n       ...   \n9          NaN\nName: last_name, Length: 10, dtype: str",
        "0    Walnut\n1       Oak\nName: wood, dtype: str",
    ]);
}

#[test]
fn a_name_after_a_label_may_begin_with_its_surname() {
    check_texts(&[
        "Patient: «PERSON Polglase, Kerensa»      MRN: «MEDICAL_RECORD_NUMBER 448812»",
        "Patient: «PERSON POLGLASE, MARY J»   DOB: «DATE_OF_BIRTH 01/02/1981»",
        "Patient Name: «PERSON POLGLASE, MARY J» DOB: «DATE_OF_BIRTH 01/02/1981»",
        "Summary\n\nCustomer: «PERSON Polglase, Mary»\n",
        "Patient: «PERSON Mary Polglase», Cardiology",
    ]);
}

#[test]
fn a_generated_secret_may_begin_and_end_as_code_does() {
    check_texts(&[
        "SECRET_KEY=«SECRET =bf#fy-g7d*()0dc$647rza+e5!kl)#w#^)yforsq(@)sz+1qj»\nDEBUG=1\n",
        "db:\n  password: \"«PASSWORD +x6hQQV!hJ1u4T6(»\"\n",
    ]);
}

#[test]
fn a_column_of_hidden_cities_stays_hidden_without_the_rest_of_its_records() {
    let later = after("email,city\na@x.example,Truro\nb@x.example,Leeds\n");
    assert_eq!(later("id,city\n1,Truro\n2,Leeds\n"), "id,city\n1,[LOCATION]\n2,[LOCATION]\n");
    assert_eq!(later("email,city\na@x.example,Truro\n"), "email,city\n[EMAIL_ADDRESS],[LOCATION]\n");
    assert_eq!(later("{'city': 'Leeds', 'celsius': 9}"), "{'city': '[LOCATION]', 'celsius': 9}");
    assert_eq!(later("{'city': 'York', 'celsius': 9}"), "{'city': 'York', 'celsius': 9}");
}

#[test]
fn one_row_keeps_a_hidden_name_of_one_word_under_its_key() {
    let later = after("name,email\nSuharto,a@x.example\nBrown,b@x.example\n");
    assert_eq!(later("[{'id': 2, 'name': 'Suharto'}]"), "[{'id': 2, 'name': '[PERSON]'}]");
    assert_eq!(later("[{'price': 2, 'name': 'Brown'}]"), "[{'price': 2, 'name': 'Brown'}]");
}

#[test]
fn a_column_of_hidden_passwords_stays_hidden_under_an_alias() {
    let later = after("id,password\n1,correcthorse\n2,sunshine\n");
    assert_eq!(
        later("id,name,p\n1,,correcthorse\n2,,sunshine\n"),
        "id,name,p\n1,,[PASSWORD]\n2,,[PASSWORD]\n"
    );
    assert_eq!(
        later("[{'p': 'correcthorse'}, {'p': 'sunshine'}]"),
        "[{'p': '[PASSWORD]'}, {'p': '[PASSWORD]'}]"
    );
}

#[test]
fn an_address_of_one_word_counts_in_a_persons_record() {
    check_texts(&[
        "email,address\n«EMAIL_ADDRESS k@x.example»,«LOCATION Kerbrat»\n",
        "port,address\n80,Localhost\n",
    ]);
}

#[test]
fn abbreviated_headings_are_known() {
    check_texts(&[
        "LAST_NM,ADDR_LN_1,CITY_NM,PH_NBR\n«PERSON Trewin»,«LOCATION Flat 2»,«LOCATION Bodmin»,«PHONE_NUMBER 5550133»\n",
        "Sobrenome;Data de nasc.;RG\n«PERSON Souza»;«DATE_OF_BIRTH 04/03/1981»;«NATIONAL_ID 12.345.678-9»\n",
        "Nachname;Geb.-Name;Geb.-Ort\n«PERSON Berg»;«PERSON Jensen»;«LOCATION Kiel»\n",
        "姓名,联系方式\n«PERSON 王伟»,«PHONE_NUMBER 13812345678»\n",
        "last_name\x1fdob\x1e«PERSON Hocking»\x1f«DATE_OF_BIRTH 1975-11-30»\x1e«PERSON Trewin»\x1f«DATE_OF_BIRTH 1981-03-04»\x1e",
    ]);
}

#[test]
fn a_common_name_stays_hidden_beside_another_hidden_name() {
    let later = after("first_name,last_name\nAnn,Head\nEmily,Post\n");
    let table = "| Head | Post |\n|---|---|\n| a | b |\n";
    assert_eq!(later(table), table);
    assert_eq!(later("Allow: GET, HEAD, POST"), "Allow: GET, HEAD, POST");
    let later = after("first_name,last_name\nPatricia,Brown\nMark,Hill\nLi,Wu\n");
    assert_eq!(
        later("Called Patricia Brown and Mark Hill."),
        "Called [PERSON] [PERSON] and [PERSON] [PERSON]."
    );
    assert_eq!(later("Li_Wu.pdf"), "[PERSON]_[PERSON].pdf");
    assert_eq!(later("Mark the Brown Sofa as sold"), "Mark the Brown Sofa as sold");
}

#[test]
fn a_common_name_stays_hidden_beside_a_name_of_several_parts() {
    let later =
        after("first_name,last_name\nWill,O'Brien\nGrant,Smith-Jones\nApril,van Dijk\nMary Ann,Long\n");
    for name in ["Will O'Brien", "Grant Smith-Jones", "April van Dijk", "Mary Ann Long"] {
        assert_eq!(later(&format!("We called {name} today.")), "We called [PERSON] [PERSON] today.");
    }
    assert_eq!(later("Ask O'Brien. Will he come?"), "Ask [PERSON]. Will he come?");
}

#[test]
fn a_dumps_null_stays_in_a_hidden_column() {
    let rows = "Trewin\tb@x.org\t020 7946 0111\nVoskuil\ti@x.org\t\\N\nOldenk\tw@x.org\t020 7946 0112\n";
    let dump = format!("COPY public.c (last_name, email, phone) FROM stdin;\n{rows}\\.\n");
    assert!(after(&dump)(&dump).contains("\\N"));
}

#[test]
fn an_administrator_s_statements_have_passwords() {
    check_texts(&[
        "ALTER USER 'root'@'localhost' IDENTIFIED WITH mysql_native_password BY '«PASSWORD pw8Kqz11»';",
        "SET PASSWORD FOR 'root'@'localhost' = '«PASSWORD pw8Kqz11»';",
        "UPDATE users SET password = crypt('«PASSWORD zz9Plural»', gen_salt('bf')) WHERE id = 1;",
        "$password = ConvertTo-SecureString \"«PASSWORD pw8Kqz11»\" -AsPlainText -Force",
        "$password = ConvertTo-SecureString \"$plain\" -AsPlainText -Force",
        "aws configure set aws_secret_access_key «AWS_SECRET_KEY k8Jd92mQpLx7Vb3Nc5Rt1Yw6Ze4Hs0Ua2Gf9Xo8T»",
    ]);
}

#[test]
fn rows_of_html_keep_their_masks() {
    let later = after("last_name,city,zip\nBrown,Truro,90210\n");
    let row = |cells: [&str; 4]| format!("@@ -7 +7 @@\n+<tr><td>{}</td></tr>\n", cells.join("</td><td>"));
    assert_eq!(
        later(&row(["Brown", "Truro", "90210", "u@example.org"])),
        row(["[PERSON]", "[LOCATION]", "[LOCATION]", "[EMAIL_ADDRESS]"])
    );
}

#[test]
fn a_month_of_birth_is_not_remembered() {
    let findings =
        Detector::builtin().scan_text("id,birth_day,birth_month\n7,13,5\n", &Hints::default()).unwrap();
    assert_eq!(findings.len(), 2);
    assert!(findings.iter().all(|finding| Remembered::new([7; 16]).cell_fingerprint(finding).is_none()));
}

#[test]
fn a_hidden_name_in_a_heading_does_not_hide_the_other_columns() {
    let later = after("first_name,last_name,zip\nMay,Page,10000\nJan,Price,30000\nMax,Trew,10000\n");
    let table = later("Item,Max Price,Month\nMug,10000,May\nCup,30000,Jan\n");
    assert!(table.ends_with(",Month\nMug,10000,May\nCup,30000,Jan\n"), "{table}");
}

#[test]
fn a_full_name_stays_hidden_in_any_script_and_without_its_title() {
    for name in ["محمد العلي", "鈴木 一郎", "王小明", "김민준", "ann trew", "Jago Kernow"]
    {
        for written in [name.to_owned(), format!("Dr. {name} Jr."), format!("{name} (VIP)")] {
            let table = format!("name,email\n{written},a@post.example\n");
            assert_eq!(after(&table)(&format!("We met {name} today")), "We met [PERSON] today", "{written}");
            assert!(!after("")(&format!("{table}\nWe met {name} today")).contains(name), "{written}");
        }
    }
}

#[test]
fn a_month_beside_a_hidden_word_is_no_name() {
    let later =
        after("first_name,last_name,email\nApril,English,a@post.example\nMay,Jackson,b@post.example\n");
    let report = "Product,Price,Month,Language\nMug,3,April,English\nCup,4,May,English\n";
    assert_eq!(later(report), report);
}

#[test]
fn rows_without_a_header_may_have_a_name_in_two_columns() {
    check_texts(&[
        "1,«PERSON Wiebke»,«PERSON Oldenkamp»,«EMAIL_ADDRESS w8@x.org»\n2,«PERSON Rohan»,«PERSON Deshpande»,«EMAIL_ADDRESS rd@x.org»\n\
         3,«PERSON Maciej»,«PERSON Wojtera»,«EMAIL_ADDRESS m7@x.org»\n",
        "1,Open,High,«EMAIL_ADDRESS w8@x.org»\n2,Closed,Low,«EMAIL_ADDRESS rd@x.org»\n3,Open,Normal,«EMAIL_ADDRESS m7@x.org»\n",
    ]);
}

#[test]
fn a_labelled_name_goes_on_over_particles_titles_and_nicknames() {
    for name in [
        "Pieter du Plessis",
        "Anke ter Horst",
        "Dr. med. Gaby Pölitz",
        "Dipl.-Ing. Uwe Renner",
        "Robert (Bob) Trewin",
    ] {
        for label in ["Full name:", "Author:", "<b>Full name:</b>"] {
            check_texts(&[&format!("{label} «PERSON {name}»\n")]);
        }
    }
    check_texts(&[
        "Patient: «PERSON Ada Byron» ten days ago",
        "Fecha de nacimiento: «DATE_OF_BIRTH 2 de enero de 1981»\n",
    ]);
}

#[test]
fn the_halves_of_a_chinese_name_stay_hidden_together() {
    let later = after("last_name,first_name\n王,伟\n李,娜\n");
    assert_eq!(later("王 伟, 李娜. 王国"), "[PERSON] [PERSON], [PERSON]. 王国");
    assert_eq!(later("[{'a': '王'}, {'a': '李'}]"), "[{'a': '[PERSON]'}, {'a': '[PERSON]'}]");
}

#[test]
fn a_heading_may_be_abbreviated_or_qualified() {
    for key in ["Mob", "Mob No", "PH_NUM", "Phone Day", "Phone Evening"] {
        check_texts(&[&format!("id,{key}\n1,«PHONE_NUMBER 07700900456»\n")]);
    }
    for key in [
        "Geb.",
        "date_naiss",
        "Data ur.",
        "dob_parsed",
        "birth_date_utc",
        "dob_right",
        "bdate",
        "Fecha de nac.",
    ] {
        check_texts(&[&format!("id,{key}\n1,«DATE_OF_BIRTH 02/01/1981»\n")]);
    }
    check_texts(&[r#"{"enum_members":["Not Started","In Progress"]}"#]);
}

#[test]
fn a_column_of_streets_needs_no_header() {
    check_texts(&[concat!(
        "1,«PERSON John Smith»,«EMAIL_ADDRESS a@x.org»,«LOCATION 12 Main Street»,2 Mugs\n",
        "2,«PERSON Mary Jones»,«EMAIL_ADDRESS b@x.org»,«LOCATION 1600 Broadway»,3 Cups\n",
    )]);
}

#[test]
fn a_town_that_stood_beside_its_postcode_is_known_after_its_street() {
    for (address, text, expected) in [
        (
            "14 Larch Close, Exeter EX4 6QT",
            "To 14 Larch Close, Exeter today",
            "To [LOCATION], [LOCATION] today",
        ),
        (
            "14 Larch Close Exeter EX4 6QT",
            "To 14 Larch Close, Exeter today",
            "To [LOCATION], [LOCATION] today",
        ),
        ("Lindenweg 4, 24103 Kiel", "Zum Lindenweg 4 in Kiel", "Zum [LOCATION] in [LOCATION]"),
        ("Kerkstraat 4, 1012 AB Den Haag", "Kerkstraat 4 (Den Haag)", "[LOCATION] ([LOCATION])"),
        ("9 Ash Road, San Diego CA 92101", "At 9 Ash Road, San Diego.", "At [LOCATION], [LOCATION]."),
        (
            "9 Ash Road, Dayton, OH 45402",
            "At 9 Ash Road, 45402. OH well",
            "At [LOCATION], [LOCATION]. OH well",
        ),
        ("9 Ash Road, Suite 1200, Dayton", "At 9 Ash Road, Suite B", "At [LOCATION], Suite B"),
        ("14 Larch Close, Exeter EX4 6QT", "The train to Exeter", "The train to Exeter"),
    ] {
        let later = after(&format!("last_name,address\nQuist,\"{address}\"\n"));
        assert_eq!(later(text), expected, "{address}");
    }
}

#[test]
fn a_hidden_postcode_or_town_is_known_after_its_street_and_under_an_alias() {
    let later = after(
        "last_name,street,zip,city\nQuist,8 Heron Lane,10115,Berlin\nNovak,9 Mill Road,92101,San Diego\n",
    );
    for (text, expected) in [
        ("To 8 Heron Lane, 10115 Berlin today", "To [LOCATION], [LOCATION] [LOCATION] today"),
        ("9 Mill Road\nSan Diego, CA 92101", "[LOCATION]\n[LOCATION], CA [LOCATION]"),
        ("Order 10115 left Berlin", "Order 10115 left Berlin"),
        (
            "[{'pc': '10115', 't': 'Berlin'}, {'pc': '92101', 't': 'San Diego'}]",
            "[{'pc': '[LOCATION]', 't': '[LOCATION]'}, {'pc': '[LOCATION]', 't': '[LOCATION]'}]",
        ),
    ] {
        assert_eq!(later(text), expected);
    }
    let sums = "[{'sum': '10115'}, {'sum': '92101'}, {'sum': '40000'}, {'sum': '51234'}]";
    assert_eq!(later(sums), sums);
}

#[test]
fn an_address_after_a_labelled_name_is_found_in_its_line() {
    check_texts(&[
        "Ship to: «PERSON John Smith», «LOCATION 123 Main St, Springfield, IL 62704»\n",
        "- **Customer:** «PERSON Marit Oldenkamp», «LOCATION Hauptstraße 5, 10115 Berlin», Phone: «PHONE_NUMBER +49 30 901820»\n",
        "Customer: «PERSON Marit Oldenkamp», 12 orders, 3 returns\n",
    ]);
}

#[test]
fn a_name_is_found_in_a_reference_of_fhir_and_above_a_subheading() {
    check_marked(
        &[
            r#"{"subject":{"reference":"Patient/1","display":"«PERSON Marit Oldenkamp»"}}"#,
            r#"{"actor":{"display":"«PERSON Dr Tegan Polglase»","reference":"https://fhir.example/Practitioner/7"}}"#,
            r#"{"location":{"reference":"Location/1","display":"Heron Ward"},"code":{"display":"Body Weight"}}"#,
        ],
        mask,
    );
    check_texts(&["# «PERSON John Smith»\n\n## Contact\n- Email: «EMAIL_ADDRESS js7@example.org»\n"]);
}

#[test]
fn an_everyday_name_stays_hidden_after_a_title() {
    let later = after("first_name,last_name\nMark,Price\n");
    assert_eq!(
        later("Dear Mark, Mr. Price asks. The Price is high."),
        "Dear [PERSON], Mr. [PERSON] asks. The Price is high."
    );
}

#[test]
fn a_hidden_name_is_known_without_the_letters_that_a_wrong_encoding_lost() {
    let later = after("full_name,plan\nSören Bäckström,gold\n");
    assert_eq!(later("Termin mit S\u{fffd}ren B\u{fffd}ckstr\u{fffd}m"), "Termin mit [PERSON]");
}

#[test]
fn what_is_left_of_an_html_row_keeps_its_masks() {
    let cells = "<td>Quist</td>\n<td>Ng</td>\n<td>Leeds</td>\n";
    let masks = "<td>[PERSON]</td>\n<td>[PERSON]</td>\n<td>[LOCATION]</td>\n";
    let header = "<tr><th>First name</th><th>Last name</th><th>City</th><th>Plan</th></tr>";
    let later = after(&format!("<table>{header}<tr>\n{cells}<td>gold</td>\n</tr></table>"));
    for text in [format!("{cells}<td>gold</td>\n</tr></table>"), format!("</tr>\n<tr>\n{cells}")] {
        assert_eq!(later(&text), text.replace(cells, masks));
    }
}

#[test]
fn the_rest_of_a_file_stays_hidden_without_its_header() {
    let later = after(
        "id,first_name,last_name,dob,ssn,password,plan\n1,Tova,Quist,1975-03-04,536904321,Pw11x7kq!,gold\n",
    );
    let masks = "[PERSON],[PERSON],[DATE_OF_BIRTH],[US_SSN],[PASSWORD]";
    assert_eq!(
        later(
            "7,Dmitri,Volkov,1980-02-11,536904320,Pw471325x!,free\r\n8,Ode,,1981-02-11,536904322,123456,free"
        ),
        format!("7,{masks},free\r\n8,[PERSON],,[DATE_OF_BIRTH],[US_SSN],[PASSWORD],free")
    );
    assert_eq!(later("8,Ode,,,536904322,rainbow,free"), "8,[PERSON],,,[US_SSN],[PASSWORD],free");
    for other in [
        "id,item,colour,sold,sku,shelf,kind\n7,Desk,Oak,2024-02-11,536904320,A7,free\n",
        "7,Desk,Oak,12.50,3,A7,free\n",
    ] {
        assert_eq!(later(other), other);
    }
}

#[test]
fn the_words_of_a_hidden_full_name_stay_hidden_beside_each_other_or_a_title() {
    let later = after("full_name: Tova Hjortsberg\n");
    assert_eq!(
        later("Hi Tova, Ms Hjortsberg will call. Hjortsberg, Tova"),
        "Hi [PERSON], Ms [PERSON] will call. [PERSON], [PERSON]"
    );
}

#[test]
fn the_keys_of_messaging_services_and_registries_are_known() {
    check_texts(&[
        r#"{"telecom": [{"system": "sms", "value": "«PHONE_NUMBER 4155550132»"}], "from_number": "«PHONE_NUMBER 4155550133»"}"#,
        r#"{"auths": {"r.example": {"auth": "«SECRET dXNlcjpaazgybVFwMg==»"}}}"#,
        "--- a/app.yaml\n+++ b/app.yaml\n@@ -8,2 +8,2 @@ stringData:\n   smtp: «SECRET Xk7mQ2vLp9»\n-  queue: «SECRET Xk7mQ2vLp8»\n+  queue: «SECRET Xk7mQ2vLp7»\n",
    ]);
}

#[test]
fn a_column_of_names_counts_where_most_rows_have_no_address() {
    check_texts(&[
        "name,email\n«PERSON Oriel Nakamura»,«EMAIL_ADDRESS on@x.example»\n«PERSON Thaddeus Okafor»,\n«PERSON Zuleika»,\n«PERSON Priyamvada»,\n",
        "[{'name': '«PERSON Oriel Nakamura»', 'email': '«EMAIL_ADDRESS on@x.example»'}, {'name': '«PERSON Zuleika»', 'email': None}, \
         {'name': '«PERSON Priyamvada»', 'email': None}]",
    ]);
}

#[test]
fn each_name_after_a_plural_label_is_found() {
    for list in [
        "Mary Smith, John Brown, Sarah Jones",
        "Mary Smith, John Brown",
        "Mary Smith, John Brown and Sarah Jones",
    ] {
        let text = format!("We met.\nAttendees: {list}. Lunch followed.\n");
        let shown =
            masked(text.as_bytes(), &Detector::builtin().scan_text(&text, &Hints::default()).unwrap());
        assert!(["Smith", "Brown", "Jones"].iter().all(|name| !shown.contains(name)), "{shown}");
        assert!(shown.ends_with(". Lunch followed.\n"), "{shown}");
    }
}

#[test]
fn an_inverted_name_may_begin_with_a_particle() {
    check_texts(&[
        "Patient: «PERSON de Vries, Anna»\nDOB: «DATE_OF_BIRTH 1980-01-02»\n",
        r#"{"customer": "«PERSON van der Merwe, Pieter»"}"#,
    ]);
}

#[test]
fn a_hidden_password_stays_hidden_under_a_short_key() {
    let later = after("id,password\n1,correcthorse\n2,sunshine\n");
    assert_eq!(later("[{'id': 1, 'pw': 'sunshine'}]"), "[{'id': 1, 'pw': '[PASSWORD]'}]");
}

#[test]
fn names_and_headings_count_as_other_countries_write_them() {
    check_texts(&[
        "Cognome e nome;Importo\n«PERSON Brambilla Ottavia»;3\n",
        "Nome,Cel\n«PERSON Otávia Brandão»,«PHONE_NUMBER 11912345678»\n",
        "name,email\n«PERSON Ravi s/o Kumar»,«EMAIL_ADDRESS a1@example.org»\n",
    ]);
}

#[test]
fn a_backslash_before_a_word_makes_no_pattern_of_a_password() {
    check_texts(&[r#"db.connect(password=r"«PASSWORD Tr0ub\dor&3»")"#, r#"check(password=r"\d{4}\w+")"#]);
}

#[test]
fn a_hidden_name_stays_hidden_with_a_middle_name() {
    let later = after("customer_name,plan\nJohn Smith,gold\nLowenna Kitto,free\n");
    assert_eq!(
        later("Call John A. Smith, John Adam Smith or Lowenna M Kitto."),
        "Call [PERSON], [PERSON] or [PERSON]."
    );
    assert_eq!(later("Ask John A. Baker"), "Ask [PERSON] A. Baker");
}

#[test]
fn headings_count_in_their_less_usual_words() {
    check_texts(&[
        "Christian Name,birth,Ph,Address Line One,Secret Answer,Email\n«PERSON Ottokar»,«DATE_OF_BIRTH 02/11/1977»,\
        «PHONE_NUMBER 4155550133»,«LOCATION The Old Forge»,«PASSWORD marmalade»,«EMAIL_ADDRESS q2@a.example»\n",
    ]);
}

#[test]
fn a_name_is_found_in_its_usual_order_in_the_same_result() {
    check_texts(&[
        "customer_name,notes\n\"«PERSON Polglase, Tamsin»\",«PERSON Tamsin Polglase» asked\n",
        "customer_name,notes\n«PERSON Tamsin Jane Polglase»,«PERSON Tamsin Polglase» asked\n",
    ]);
}

#[test]
fn a_short_name_in_capitals_stays_hidden_beside_a_surname_of_several_words() {
    let later = after("first_name,last_name\nMarit,van der Berg\n");
    assert_eq!(later("It was MARIT VAN DER BERG then"), "It was [PERSON] [PERSON] then");
}

#[test]
fn a_hidden_surname_is_no_component_of_jsx() {
    let code = "import { Button } from \"ui\";\n\nexport default function Save() {\n  return <Button onClick={save}>Save</Button>;\n}\n";
    assert_eq!(after("last_name,plan\nButton,gold\n")(code), code);
}

#[test]
fn each_card_of_a_file_is_one_record() {
    for lines in [
        "FN:Ann Trew@\r\nEMAIL:a@@v.example\r\nADR:;;1 Fore Street;Truro;;TR1 2AB;",
        "N:Trew@;Ann;;;\r\nitem1.EMAIL;type=INTERNET:a@@v.example\r\nTEL;type=CELL:+44 20 7946 0958\r\nBDAY;value=date:1971-01-02\r\n\
         item2.ADR;type=HOME:;;1 Fore Street;Truro;;TR1 2AB;",
    ] {
        let card =
            |mark| format!("BEGIN:VCARD\r\nVERSION:3.0\r\n{}\r\nEND:VCARD\r\n", lines.replacen('@', mark, 2));
        let text = ["a", "e", "i", "o", "u"].map(card).concat();
        for finding in Detector::builtin().scan_text(&text, &Hints::default()).unwrap() {
            let start = finding.span.start / card("a").len() * card("a").len();
            assert_eq!(finding.record_span, start..start + card("a").trim_end().len(), "{finding:?}");
        }
    }
}

#[test]
fn rows_in_a_box_or_in_single_quotes_keep_their_masks() {
    for (start, border, end) in [("│ ", " │ ", " │"), ("│ '", "' │ '", "' │"), ("'", "','", "'")]
    {
        let row = |cells: [&str; 4]| format!("{start}{}{end}\n", cells.join(border));
        let known = row(["5", "Brown", "b@example.org", "orchid"]);
        let header = row(["id", "last_name", "email", "password"]).replace("│ '", "│ ").replace("' │", " │");
        let later = after(&format!("{header}{known}"));
        let masked = row(["5", "[PERSON]", "[EMAIL_ADDRESS]", "[PASSWORD]"]);
        assert_eq!(later(&known), masked);
        assert_eq!(later(&row(["5", "Wu", "w@example.org", "walrus"])), masked);
    }
}

#[test]
fn two_short_names_stay_hidden_in_neighbouring_cells() {
    let later = after("first_name,last_name\nMark,Brown\n");
    for row in
        [r#""Mark","Brown",3"#, "(1, 'Mark', 'Brown')", "<td>Mark</td><td>Brown</td>", "| Mark | Brown |"]
    {
        assert_eq!(later(row), row.replace("Mark", "[PERSON]").replace("Brown", "[PERSON]"));
    }
}

#[test]
fn an_address_of_two_lines_stays_hidden_on_one() {
    let later = after("address,plan\n\"507 Alder Ave\nApt. 2A\",gold\n");
    for address in ["507 Alder Ave, Apt. 2A", "507 Alder Ave Apt. 2A"] {
        assert_eq!(later(&format!("It went to {address} today")), "It went to [LOCATION] today");
    }
}

#[test]
fn a_bar_in_a_password_stays_in_its_cell() {
    check_texts(&["id|last_name|password|status\n1|«PERSON Thornquist»|«PASSWORD plumtree»|ok\n\
        2|«PERSON Pughe»|«PASSWORD x|y9Kq»|ok\n3|«PERSON Aasen»|«PASSWORD tulip99»|ok\n"]);
}

#[test]
fn short_rows_and_rows_with_a_link_keep_the_masks_of_their_shape() {
    let later = after("first_name,last_name,dob\nOriel,Tregarthen,1980-01-02\n");
    assert_eq!(later("Denzil,Penhale,1982-01-02\n"), "[PERSON],[PERSON],[DATE_OF_BIRTH]\n");
    let later = after("name,url,username,password\nshop,https://a.example/,oriel,Pw0x!kzq\n");
    assert_eq!(
        later("bank,https://b.example/,oriel,Pw4y!mzq\n"),
        "bank,https://b.example/,oriel,[PASSWORD]\n"
    );
    assert_eq!(later("red,green,blue,black\n"), "red,green,blue,black\n");
}

#[test]
fn a_security_code_counts_beside_a_card() {
    check_texts(&[
        "Card Number,Sec Code,CSC,Card Code,Status code\n«CREDIT_CARD 4111111111111111»,«CARD_SECURITY_CODE 737»,«CARD_SECURITY_CODE 738»,«CARD_SECURITY_CODE 7401»,200\n",
        r#"{"code": "200", "card": {"number": "«CREDIT_CARD 4111111111111111»", "code": "«CARD_SECURITY_CODE 737»"}}"#,
        r#"{"number": "«CREDIT_CARD 4111111111111111»", "security_code": «CARD_SECURITY_CODE 737»}"#,
        "Door,Security code\nNorth,7371\n",
    ]);
}

#[test]
fn a_name_stays_hidden_in_its_genitive_and_without_umlauts_and_a_street_on_two_lines() {
    let file = "first_name,last_name,street\nÖzlem,Müller,4 Chapel Hill\nTamsin,Polglase,Mühlenweg 5\n";
    let later = after(file);
    for (note, masked) in [
        ("Müllers Konto. The Polglases called.", "[PERSON]s Konto. The [PERSON]s called."),
        ("Frau Mueller (Oezlem), Muehlenweg 5", "Frau [PERSON] ([PERSON]), [LOCATION]"),
        ("It was left at 4 Chapel\nHill on Monday", "It was left at [LOCATION] on Monday"),
        ("Room 4\n\nChapel Hill is a town", "Room 4\n\nChapel Hill is a town"),
    ] {
        assert_eq!(later(note), masked);
    }
    check_texts(&[
        "surname: «PERSON Müller»\nlast_name: «PERSON Polglase»\nnote: The «PERSON Polglase»s met Mr «PERSON Mueller»\n",
    ]);
}

#[test]
fn payment_forms_and_customer_lists_have_keys_of_their_own() {
    check_texts(&[
        "x_card_num=«CREDIT_CARD 4111111111111111»&x_exp_date=«CARD_EXPIRY 0429»&x_card_code=«CARD_SECURITY_CODE 739»",
        r#"{"Karte": "«CREDIT_CARD 4111111111111111»", "expirationDate": "«CARD_EXPIRY 2029-04»", "Prüfnummer": "«CARD_SECURITY_CODE 744»"}"#,
        r#"{"card": "«CREDIT_CARD 4111111111111111»", "expires_in": "3600", "valid": "2029"}"#,
        "Gerät;Prüfnummer;Abrufnummer\nPumpe;2024-00187;4500018734\n",
        "email,fn,ln\n«EMAIL_ADDRESS a@x.org»,«PERSON Ifeanyi»,«PERSON Okonkwo»\n",
        "New-ADUser -GivenName «PERSON Tamsin» -Surname '«PERSON Polglase»' -Path Staff",
        "Get-Item -Name \"Big Thing\"\n-Surname is required\n",
    ]);
}

#[test]
fn a_number_stays_hidden_without_its_country_code_and_its_zero() {
    let later = after("last_name,phone\nAngove,+34 612 345 678\nKeast,+44 7700 900123\n");
    assert_eq!(later("x 612 345 678 y 7700900123 Angove²"), "x [PHONE_NUMBER] y [PHONE_NUMBER] [PERSON]²");
}

#[test]
fn an_authors_name_leaves_the_words_of_later_code_alone() {
    let later = after("# Author: Skip Montanaro\n# Author: Ka-Ping Yee\nimport os\n");
    let code = "import socket\n\n# Skip the header\ns.send(\"PING\")\n";
    assert_eq!(later(code), code);
    assert_eq!(later("Ask Skip Montanaro"), "Ask [PERSON]");
    let table = "Day,Price\nMonday,$4.50\nTuesday,$5.00\n";
    assert_eq!(after("first_name,last_name\nAnn,Day\nBo,Price\n")(table), table);
}

#[test]
fn a_hidden_street_is_found_with_its_kind_written_out() {
    let later = after("address,plan\n\"2210 Fillmore St, Truro\",gold\n9 Ash Road,free\n");
    assert_eq!(later("2210 Fillmore Street and 9 Ash Rd"), "[LOCATION] and [LOCATION]");
}

#[test]
fn the_words_of_a_heading_among_names_are_not_sought() {
    let later = after("Student,ID\nPoints Possible,\n\"Vosskuhle, Henrike\",101\n");
    assert_eq!(later("Possible causes: Points were lost."), "Possible causes: Points were lost.");
}

#[test]
fn a_hidden_name_stays_hidden_as_a_handle() {
    let later = after("first_name,last_name,email\nWiebke,Polglase,wp1@example.org\n");
    assert_eq!(
        later("/in/wiebkepolglase, user: polglasewiebke77, /in/wiebkestein"),
        "/in/[PERSON][PERSON], user: [PERSON][PERSON]77, /in/wiebkestein"
    );
}

#[test]
fn a_short_given_name_stays_hidden_also_without_its_accent() {
    let later = after("name,email\nTom Trembath,tt@example.org\nJosé Carlyon,jc@example.org\n");
    assert_eq!(later("Tom and Jose play the tom-tom."), "[PERSON] and [PERSON] play the tom-tom.");
}

#[test]
fn surnames_before_dates_of_birth_need_no_header() {
    check_texts(&[
        "4,«PERSON Retallack»,«DATE_OF_BIRTH 1974-01-14»,5\n5,«PERSON Trounson»,«DATE_OF_BIRTH 1971-01-11»,7\n",
        "4,Retallack,2024-01-14,5\n5,Trounson,2021-01-11,7\n",
    ]);
}

#[test]
fn a_service_beside_its_owner_is_no_person() {
    check_texts(&[
        "name,owner_email\nBilling Worker,«EMAIL_ADDRESS b@example.org»\nSearch Indexer,«EMAIL_ADDRESS c@example.org»\n",
    ]);
}

#[test]
fn a_name_may_stand_under_a_copys_key_or_as_a_description() {
    check_texts(&[
        "last_name_snapshot,CUST_LNAME_TX\n«PERSON Carveth»,«PERSON Nance»\n",
        "{\"name\":null,\"description\":\"«PERSON Sarah Carveth»\",\"email\":\"«EMAIL_ADDRESS h@example.org»\"}",
    ]);
}

#[test]
fn a_persons_numbers_are_known_by_local_headings() {
    check_texts(&[
        "name,email,CPR,chart_no\n«PERSON Ann Trew»,«EMAIL_ADDRESS a@example.org»,«NATIONAL_ID 140381-1234»,«MEDICAL_RECORD_NUMBER A123456»\n",
        "campaign,CPR\nspring,1403811234\n",
    ]);
}

#[test]
fn an_amount_under_mobile_is_no_number() {
    check_texts(&["Month,Mobile,Desktop\n2027-01,120433.50,220411.00\n"]);
}

#[test]
fn a_polish_street_stays_hidden_without_its_kind() {
    let later = after("name,email,address\nOla Nowak,on@example.org,ul. Długa 5/3\n");
    assert_eq!(later("Deliver the parcel: Długa 5/3."), "Deliver the parcel: [LOCATION].");
}

#[test]
fn a_password_that_is_a_word_stays_hidden_in_a_sentence_that_gives_it() {
    let later = after("SMTP_HOST=relay\nSMTP_PASSWORD=sunflower\n");
    assert_eq!(later("the smtp password was sunflower"), "the smtp password was [PASSWORD]");
    assert_eq!(later("Her password was reset to `sunflower`."), "Her password was reset to `[PASSWORD]`.");
    assert_eq!(
        later("The password is wrong. A sunflower is tall."),
        "The password is wrong. A sunflower is tall."
    );
}

#[test]
fn a_value_stays_hidden_without_its_apostrophe_and_with_a_space_in_its_number() {
    let later = after("last_name,street,password\nO'Rourke,Lindenweg 4a,letmein\nBean,,\n");
    assert_eq!(later("Ms ORourke of Lindenweg 4 a"), "Ms [PERSON] of [LOCATION]");
    assert_eq!(after("last_name,plan\nTammen,gold\n")("GET / user=tammen"), "GET / user=[PERSON]");
    assert_eq!(later("his pw is letmein"), "his pw is [PASSWORD]");
    let program = "import a.b.C;\nclass X {\n  @Bean\n  public Y y() { return z(); }\n}\n";
    assert_eq!(later(program), program);
}

#[test]
fn a_question_an_xml_term_and_a_street_with_its_postcode_need_no_known_key() {
    check_texts(&[
        "Your name,Who should we call in an emergency?,Their number\n«PERSON Marit Oldenkamp»,«PERSON Tendai Mukwena»,«PHONE_NUMBER 07700 900123»\n",
        "<Props><S N=\"Surname\">«PERSON Oldenkamp»</S><DT N=\"BirthDate\">«DATE_OF_BIRTH 1981-03-14T00:00:00»</DT></Props>",
        "(409, 29, '«LOCATION 796 Dundas Street West»', '«LOCATION Toronto»', 'ON', '«LOCATION M6J 1V1»', 5.94),\n(411, 44, '«LOCATION Porthaninkatu 9»', '«LOCATION Helsinki»', NULL, '«LOCATION 00530»', 13.86);\n",
    ]);
}

#[test]
fn braces_may_quote_a_password_and_a_vaults_name_is_none() {
    check_texts(&[
        "var c = \"Server=db;Uid=sa;Pwd={«PASSWORD x7!Kq9#mZ2v»};\";\n",
        "import pyodbc\nc = pyodbc.connect(\"Server=db;Pwd={password};\".format(password=p))\n",
        "db_password: arn:aws:secretsmanager:eu-west-1:123456789012:secret:db-AbC123\npassword: vault:secret/data/db#pw\n",
    ]);
}

#[test]
fn a_number_of_digits_alone_counts_under_a_heading_for_contacts() {
    check_texts(&[
        "name,email,Emergency contact,Phone/Email,Contact,Home,contact_id\n«PERSON Wiebke Tammen»,«EMAIL_ADDRESS w@x.de»,«PHONE_NUMBER 9375550132»,«PHONE_NUMBER 07700900456»,«PHONE_NUMBER 07700900457»,«PHONE_NUMBER 02079460001»,9375550133\n",
        "email,Emergency contact name and number\n«EMAIL_ADDRESS w@x.de»,«PERSON Emeka Nwosu» «PHONE_NUMBER 07700900459»\n",
    ]);
}

#[test]
fn a_login_a_prefixed_number_and_a_letters_password_stay_hidden() {
    let later = after("first_name,last_name,mrn\nMarit,Oldenkamp,44881234\nNorma,Gonzales,44881235\n");
    assert_eq!(later("CORP\\MOldenkamp, MOLDENKAMP, OldenkampM"), "CORP\\M[PERSON], M[PERSON], [PERSON]M");
    assert_eq!(later("by maritOldenkamp"), "by [PERSON][PERSON]");
    assert_eq!(later("a { font-weight: normal; }"), "a { font-weight: normal; }");
    assert_eq!(
        later("see MRN44881234 and 0044881234"),
        "see MRN[MEDICAL_RECORD_NUMBER] and [MEDICAL_RECORD_NUMBER]"
    );
    let later = after("Hi Bob,\n\nyour account is ready.\nPassword: Welcome1\n\nThanks\n");
    assert_eq!(later("use Welcome1 to log in"), "use [PASSWORD] to log in");
}

#[test]
fn a_key_may_end_with_a_dates_format_and_a_name_may_precede_a_label() {
    check_texts(&[
        "dob_yyyymmdd,birth_date_mm_dd_yyyy,ship_yyyymmdd\n«DATE_OF_BIRTH 19901130»,«DATE_OF_BIRTH 11301991»,20260102\n",
        "«PERSON Sarah Jones», email: «EMAIL_ADDRESS s1@example.org»\n",
        "- «PERSON Marit Oldenkamp» – email: «EMAIL_ADDRESS m7@example.org»\n- «PERSON Tiberiu Vlaicu» – email: «EMAIL_ADDRESS t9@example.org»\n- «PERSON Sindre Haugland» – email: «EMAIL_ADDRESS s2@example.org»\n",
    ]);
}

#[test]
fn an_employee_a_named_cell_and_a_nickname_are_names_and_a_services_login_is_none() {
    check_texts(&[
        "Date,Employee,Hours\n2026-01-01,«PERSON Sarah»,8\n2026-01-01,«PERSON Radoslav»,8\n",
        "<Row><Cell Name=\"LastName\">«PERSON Okonkwo»</Cell><Cell Name=\"DOB\">«DATE_OF_BIRTH 1980-01-02»</Cell></Row>",
        "1,«PERSON Mary Jones»,female\n2,\"«PERSON Catherine \"\"Carrie\"\" Johnston»\",female\n3,«PERSON John Smith»,male\n4,«PERSON Peter Brown»,male",
        "user_name: postgres\nhost: db\n",
    ]);
}

#[test]
fn the_name_that_an_address_of_one_line_begins_with_stays_hidden() {
    for address in [
        "Ortrud Quandel, 12 Fore St, Truro TR1 2AB",
        "c/o Ortrud Quandel, Kerkstraat 41, Utrecht",
        "12 Fore St, Truro TR1 2AB, attn. Ortrud Quandel",
        "Sarah Quandel 12 Fore St Truro TR1 2AB",
        "Sarah Quandel - 12 Fore St - Truro TR1 2AB",
    ] {
        let later = after(&format!("id,address\n1,\"{address}\"\n"));
        assert!(!later("Mrs Quandel rang.").contains("Quandel"), "{address}");
    }
    let later = after("id,address\n1,\"Victoria House, 9 Mill Lane, Truro TR1 2AB\"\n");
    assert_eq!(later("Victoria is a state."), "Victoria is a state.");
    for street in ["Anna Seghers Ring 12, 10178 Berlin", "Rua Anna Seghers, 120, 01310-100 São Paulo"] {
        assert_eq!(after(&format!("address: {street}\n"))("Anna Seghers wrote."), "Anna Seghers wrote.");
    }
}

#[test]
fn a_hidden_date_of_birth_is_found_with_its_month_abbreviated() {
    let later = after("dob\n1975-10-02\n1966-02-11\n1981-03-14\n");
    for date in
        ["2 okt. 1975", "2 de out. de 1975", "11 févr. 1966", "11 FÉVR. 1966", "14. Mär. 1981", "14 mrt 1981"]
    {
        assert_eq!(later(date), "[DATE_OF_BIRTH]", "{date}");
    }
}

#[test]
fn a_hidden_number_of_a_document_is_found_in_other_groups() {
    for (first, later) in
        [("NX1234567", "NX 1234567"), ("NX 1234567", "NX1234567"), ("12.345.678-K", "12345678-K")]
    {
        assert_eq!(after(&format!("passport_number: {first}\n"))(later), "[PASSPORT_NUMBER]", "{later}");
    }
}

#[test]
fn the_date_or_the_password_in_a_longer_value_stays_hidden() {
    for date in ["1981-03-14 (Truro)", "Saturday, March 14, 1981", "03/14/81"] {
        let later = after(&format!("{{\"dob\": \"{date}\"}}"));
        assert_eq!(later("14.03.1981"), "[DATE_OF_BIRTH]", "{date}");
    }
    assert_eq!(after("credentials: app:Tig3r991x\n")("Use Tig3r991x."), "Use [SECRET].");
}

#[test]
fn a_town_under_a_longer_key_is_not_sought_in_sentences() {
    assert_eq!(
        after("id,billing_city\n1,London\n")("London Calling is an album."),
        "London Calling is an album."
    );
}

#[test]
fn a_hidden_name_takes_no_verb_after_a_surname() {
    assert_eq!(after("full_name: Brown, Will\n")("Ask if Brown will pay."), "Ask if Brown will pay.");
}

#[test]
fn a_hidden_everyday_name_is_found_beside_a_verb_of_people() {
    let later = after("first_name,last_name\nMark,Brown\nJune,White\nAnn,O'Rourke\n");
    assert_eq!(
        later("Brown called. Ask White. Spoke to Mark today."),
        "[PERSON] called. Ask [PERSON]. Spoke to [PERSON] today."
    );
    assert_eq!(later("Mrs O Rourke"), "Mrs [PERSON]");
    let other = "Brown rice and a White paper. In June paid orders rose.";
    assert_eq!(later(other), other);
}

#[test]
fn a_hidden_full_name_is_found_in_an_identifier_and_in_an_encoded_word() {
    let later = after("first_name,last_name,street\nMarit,Oldenkamp,Lindenallee 45\nAnn,O'Driscoll,\n");
    assert_eq!(
        later("import os\n\ndef test_for_marit_oldenkamp():\n    return refund(oldenkamp)\n"),
        "import os\n\ndef test_for_[PERSON]_[PERSON]():\n    return refund(oldenkamp)\n"
    );
    assert_eq!(later("=?UTF-8?Q?Re_O=27Driscoll?="), "=?UTF-8?Q?Re_[PERSON]?=");
    assert_eq!(later("Sent to Lindenallee Nr. 45"), "Sent to [LOCATION]");
}

#[test]
fn a_hidden_number_is_found_after_a_word_but_not_in_a_hash() {
    let later = after("last_name,mrn\nTrewin,44881234\n");
    assert_eq!(later("mrn44881234.pdf in fade44881234"), "mrn[MEDICAL_RECORD_NUMBER].pdf in fade44881234");
}

#[test]
fn the_postcode_of_a_hidden_british_address_stays_hidden() {
    let later = after("address: 27 Larkspur Gardens, Truro TR1 2AB\n");
    assert_eq!(
        later("Parcel went to TR1 2AB, not 27 Larkspur Gdns."),
        "Parcel went to [LOCATION], not [LOCATION]."
    );
}

#[test]
fn a_hidden_street_stays_hidden_without_its_number() {
    let later = after("id,address\n1,\"27 Larkspur Gardens, Truro\"\n2,Lindenallee 8\n3,9 High Street\n");
    assert_eq!(
        later("From Larkspur Gardens to the Lindenallee, by the High Street."),
        "From [LOCATION] to the [LOCATION], by the High Street."
    );
}

#[test]
fn a_hidden_number_stays_hidden_without_its_series() {
    let later = after("last_name,mrn\nTrewin,A-448812\n");
    assert_eq!(later("See chart 448812."), "See chart [MEDICAL_RECORD_NUMBER].");
}

#[test]
fn a_number_keeps_its_group_after_a_slash() {
    check_texts(&["rodne_cislo,plan\n«NATIONAL_ID 805402 / 1234»,gold\n"]);
}

#[test]
fn a_mistyped_address_counts_in_a_lone_line() {
    check_texts(&["email: «EMAIL_ADDRESS rita.k(at)posteo.de»", "email: sent at noon.ok then"]);
}

#[test]
fn a_password_between_percent_signs_is_no_variable() {
    check_texts(&["user,password\na,«PASSWORD %Winter24%»\nb,%DB_PASS%\n"]);
}

#[test]
fn a_role_that_only_people_have_needs_no_identifier() {
    check_texts(&[
        "Child's name,Class\n«PERSON Ubbo Okafor»,4B\n«PERSON Chidi Nwosu»,4B\n",
        "Carer,Hours\n«PERSON Insa Janssen»,4\n",
        "mum,dad,class\n«PERSON Insa Janssen»,«PERSON Ubbo Emmius»,4B\n",
        "child_name,depth\nNested Widget,4\n",
        "Client,Hours\nAcme Iberia,4\n",
    ]);
}

#[test]
fn a_short_year_after_an_apostrophe_and_a_parted_mc_stay_hidden() {
    let later = after("last_name,dob\nMcAllister,1982-11-13\n");
    assert_eq!(
        later("Mc Allister, 13 Nov '82 or 13 Nov ’82"),
        "[PERSON], [DATE_OF_BIRTH] or [DATE_OF_BIRTH]"
    );
}

#[test]
fn a_line_with_commas_heads_no_labelled_lines() {
    check_texts(&[
        "Redwood Clinic, Main Street, Eureka\n\nPatient: «PERSON Philippa Gormley»\nAddress: «LOCATION 63 Cypress Avenue, Trinidad, CA 95570»\n",
        "Phone, Fax, Email\n\nPatient: «PERSON Philippa Gormley»\nAddress: «LOCATION 63 Cypress Avenue, Trinidad, CA 95570»\n",
        "id,city\n1,Leeds\n\nPatient: «PERSON Philippa Gormley»\nAddress: «LOCATION 63 Cypress Avenue, Trinidad, CA 95570»\n",
        "id,name\n1,Widget\nLast name: «PERSON Gormley»\n2,Gadget\n",
        "sku,price,city\n1,2,Leeds\nFirst name   Last name   Plan\n«PERSON Philippa»     «PERSON Gormley»     gold\n«PERSON Tamsin»       «PERSON Vosper»      free\n",
        "Patient    Information\n| First name | Last name |\n|---|---|\n| «PERSON Philippa» | «PERSON Gormley» |\n",
    ]);
}

#[test]
fn an_address_leaves_its_quotes_alone() {
    check_texts(&[
        "address: '«LOCATION Hauptstraße 4, 60311 Frankfurt am Main»'\nemail: «EMAIL_ADDRESS a@example.org»\n",
        "INSERT INTO c (address, email) VALUES ('«LOCATION Hauptstraße 4, 60311 Frankfurt am Main»', '«EMAIL_ADDRESS a@example.org»');",
        "[{'address': '«LOCATION Hauptstraße 4, 60311 Frankfurt am Main»', 'email': '«EMAIL_ADDRESS a@example.org»'}]",
    ]);
}

#[test]
fn the_labels_of_a_clinic() {
    check_texts(&[
        "Pt: «PERSON GORMLEY, PHILIPPA»   MRN: «MEDICAL_RECORD_NUMBER 3309915»",
        "RE: «PERSON Gormley, Philippa»\nDOB: «DATE_OF_BIRTH 04/23/1961»\n",
        "Med Rec #: «MEDICAL_RECORD_NUMBER 3309915»",
        "Patient: «PERSON Philippa Gormley»   Member ID: «HEALTH_INSURANCE_ID XEA901442817»",
    ]);
}

#[test]
fn merged_headings_count_above_better_known_ones() {
    check_texts(&[
        "Name,,Contact,,Birth\nFirst,Last,Email,Phone,Date\n«PERSON Oriel»,«PERSON Vantongeren»,«EMAIL_ADDRESS a@example.org»,«PHONE_NUMBER 0171 5550123»,«DATE_OF_BIRTH 1981-03-14»\n",
    ]);
}

#[test]
fn vietnamese_names_in_two_columns() {
    check_texts(&["Tên,Họ,Email\n«PERSON Lan»,«PERSON Nguyễn»,«EMAIL_ADDRESS a@example.org»\n"]);
}

#[test]
fn a_failing_row_is_no_sentence() {
    check_texts(&[
        "DETAIL:  Failing row contains (7, «PERSON Sarah», «PERSON Miller», «EMAIL_ADDRESS a@example.org», «DATE_OF_BIRTH 1981-03-14», null).",
    ]);
}

#[test]
fn the_files_of_a_payroll() {
    check_texts(&[
        "<e><field id=\"dateOfBirth\">«DATE_OF_BIRTH 1986-03-14»</field><field id=\"ssn\">«US_SSN 536904399»</field></e>",
        "Employee No.   Process Date   National Insurance Number\n1041           31/12/2026     «UK_NINO JK 48 29 17 C»\n",
        "<Name><Fore>«PERSON Alan»</Fore><Sur>«PERSON Whitlock»</Sur></Name>",
        "«PERSON Mrs. Adaeze Okonkwo»      This Period\n«LOCATION 18 Larkspur Lane»         Total Gross Pay  4104.17\n«LOCATION Shipley»                  Gross for Tax    4104.17\n«LOCATION BD17 2AD»\n",
    ]);
}

#[test]
fn an_amount_is_no_identifier() {
    check_texts(&[
        "Employee Name,Gross,Social Security,Phone\n«PERSON Ada Okonkwo»,4104.17,254.46,125.00\n",
        "Medicare: 59.51\nEmployee Social Security: 1,254.46\nNet: 5\n",
        "ssn,plan\n«US_SSN 536904399».00,gold\n",
    ]);
}

#[test]
fn the_products_of_a_shop_are_no_people() {
    check_texts(&[
        "Name,Lineitem name,Billing Name,Shipping Name\n#1000,Linen Apron,«PERSON Marit Oldenkamp»,«PERSON Marit Oldenkamp»\n#1001,Oak Board,«PERSON Tobias Wrzesniak»,«PERSON Tobias Wrzesniak»\n",
        "Email,Variant Name,Discount Name\n«EMAIL_ADDRESS a@example.org»,Sage Green,Black Friday\n",
        "Customer: Thank You",
        "Fern Shop, 1 High Street, Bath BA1 1AA\n\nOn Tue, 1 Dec 2026 at 10:02, «PERSON Ida Rosevear» <«EMAIL_ADDRESS a@example.org»> wrote:",
    ]);
}

#[test]
fn the_addresses_of_a_shop() {
    check_texts(&[
        "Shipping address\n«PERSON Marit Oldenkamp»\n«LOCATION 14 Larkspur Close»\n«LOCATION Truro»\n«LOCATION TR1 2XQ»",
        "Order #1\nBilling address\n«PERSON Freya Ostrander»\n«LOCATION 11 Kiln Road»\n«LOCATION TR1 3AB»\n«PHONE_NUMBER 07700900731»\n",
        "Email,Shipping Zip\n«EMAIL_ADDRESS a@example.org»,'«LOCATION TR1 2XQ»\n",
        "Email,Description\n«EMAIL_ADDRESS a@example.org»,\"please ring «PHONE_NUMBER 07700 900741» or send to «LOCATION 3 Nook Road, Truro TR1 4AB»\"\n",
        "Email,Post To City,RECV_CITY,POCity\n«EMAIL_ADDRESS a@example.org»,«LOCATION Truro»,«LOCATION Leeds»,«LOCATION Bath»\n",
    ]);
}

#[test]
fn a_card_and_an_iban_are_found_with_wider_gaps_and_a_card_with_its_track() {
    check_texts(&[
        "card «CREDIT_CARD 5425  2334  3010  9903»",
        "paid with «CREDIT_CARD 4111 - 1111 - 1111 - 1111»",
        "to «IBAN_CODE DE89  3704  0044  0532  0130  00»  today",
        "4111  1111  1111  1111",
        "card «CREDIT_CARD 4111.1111.1111.1111» exp «CARD_EXPIRY 04/28»",
        "Card: «CREDIT_CARD 4111 1111 1111 1111»\nSecurity no: «CARD_SECURITY_CODE 044»\n",
        "%B«CREDIT_CARD 4539148803436467»^«PERSON BYRON/ADA»^«CARD_EXPIRY 2804»«CARD_SECURITY_CODE 101123456789»?\
         ;«CREDIT_CARD 4539148803436467»=«CARD_EXPIRY 2804»«CARD_SECURITY_CODE 1011234567»?",
        "Họ tên,SĐT\n«PERSON Trần Thị Mai»,«PHONE_NUMBER 0912345678»\n",
    ]);
}

#[test]
fn a_street_of_any_name_is_found_with_its_number_written_otherwise() {
    let later = after("last_name,street\nHeyde,Am Graben 3a\n");
    for text in ["an Am Graben 3 a heute", "an Am Graben3a heute"] {
        assert_eq!(later(text), "an [LOCATION] heute");
    }
}

#[test]
fn the_postcode_of_a_hidden_address_is_found_without_its_space() {
    let later = after("last_name,address\nHeyde,\"4 Mill Lane, Leeds LS6 1AB\"\n");
    assert_eq!(later("route LS61AB today"), "route [LOCATION] today");
}

#[test]
fn a_postcode_that_a_program_decorated_stays_hidden_in_its_row() {
    for (cell, expected) in [("'01970", "'[LOCATION]"), ("33602.0", "[LOCATION].0")] {
        let row = format!("2,Yusra Zelenka,y@z.org,{cell}\n");
        let later = after(&format!("id,customer_name,email,zip\n{row}"));
        assert_eq!(later(&row), format!("2,[PERSON],[EMAIL_ADDRESS],{expected}\n"));
    }
}

#[test]
fn a_header_below_the_removed_rows_of_a_diff_is_no_row() {
    let header = "id,first_name,last_name,dob,notes";
    let later = after(&format!("{header}\n2,Ivo,Pellerin,1981-01-02,x\n"));
    let masked = later(&format!(
        "@@ -1,3 +1,2 @@\n-b\"\n-2,Ivo,Pellerin,1981-01-02,x\n+{header}\n+2,Ivo,Pellerin,1981-01-02,y\n"
    ));
    assert!(masked.ends_with(&format!("+{header}\n+2,[PERSON],[PERSON],[DATE_OF_BIRTH],y\n")), "{masked}");
}

#[test]
fn the_product_before_an_orders_buyer_is_no_person() {
    check_texts(&[
        "8,«EMAIL_ADDRESS k8@example.org»,19.00,Oak Spoon,«PERSON Kwabena Oduro»,«LOCATION 9 Mill Pond Ln»,«LOCATION 01970»\n",
    ]);
}

#[test]
fn a_name_is_found_above_a_line_of_contact_details_and_in_a_list_of_numbers() {
    check_texts(&[
        "# «PERSON Sarah Mitchell»\n\n«EMAIL_ADDRESS sm88@example.org» | «PHONE_NUMBER 07700 900876»\n\n## Experience",
        "«PERSON Priya Raghunathan»\nSenior Data Engineer\nUK · «EMAIL_ADDRESS x88@example.org» · «PHONE_NUMBER 07700 900876»",
        "# Acme Widgets\n\n«EMAIL_ADDRESS info@example.org» | «PHONE_NUMBER 020 7946 0958»",
        "- «PERSON Osric Bellweather»: «PHONE_NUMBER 07700 900722»\n- «PERSON Tamsin Penhallow»: «PHONE_NUMBER 07700 900723»\n\
         - «PERSON Marnie Eastaugh»: «PHONE_NUMBER 07700 900724»",
    ]);
}

#[test]
fn a_file_below_its_path_is_read_as_it_is_alone() {
    for title in [
        "",
        "/data/names.csv:\n",
        "==> names.csv <==\n",
        "/data/a.txt:\nnothing\n\n\n---\n/data/names.csv:\n",
    ] {
        check_texts(&[
            &format!("{title}Last name\n«PERSON Bellweather»\n\n«PERSON Eastaugh»\n"),
            &format!("{title}surname\n«PERSON Bellweather»\n\n"),
        ]);
    }
}

#[test]
fn the_words_of_a_name_stay_hidden_whatever_stood_beside_it() {
    for first in
        ["member: CN=Rautio\\, Ilkka,OU=Users,DC=a\n", r#"{"customer_name":"Ilkka Rautio - Finance"}"#]
    {
        assert_eq!(after(first)("Rautio called Finance."), "[PERSON] called Finance.", "{first}");
    }
}

#[test]
fn a_name_is_found_without_its_files_extension_or_its_firm() {
    check_texts(&[
        r#"[{"name":"«PERSON John Smith».pdf"},{"name":"«PERSON Sarah Jones».pdf"},{"name":"«PERSON Ilkka Rautio».pdf"},{"name":"Price List.pdf"}]"#,
        "Name,Email\n«PERSON John Smith» | Acme,«EMAIL_ADDRESS a7@example.org»\n",
    ]);
}
