//! Tables with a row for each field, whose keys aren't in the first column.

use aesp_detect::{Detector, Hints};
use proptest::{prelude::*, sample::subsequence, test_runner::RngSeed};
use serde_json::json;

use crate::marked::{check_marked, check_texts, mask};

const HEADERS: [[&str; 3]; 5] = [
    ["customer_id", "attribute", "value"],
    ["section", "key", "value"],
    ["form", "question", "answer"],
    ["contact", "type", "value"],
    ["table", "column", "new_value"],
];
const IDS: [&str; 4] = ["C1", "7", "db", "customers"];
const HARMLESS: [&str; 2] = ["plan", "gold"];
const FIELDS: [[&str; 2]; 6] = [
    ["last_name", "Brandvold"],
    HARMLESS,
    ["password", "Wint3rCo99"],
    ["First name", "Oluwaseun"],
    ["dob", "1981-03-14"],
    ["street", "12 Fore St"],
];

fn renderings(rows: &[[&str; 3]]) -> [String; 7] {
    let lines = |line: fn(&[&str; 3]) -> String| rows.iter().map(|row| line(row) + "\n").collect::<String>();
    [
        lines(|row| row.join(",")),
        lines(|row| row.join("\t")),
        lines(|row| row.join(", ")),
        lines(|[id, key, value]| format!("{id:13}{key:12}{value}")),
        lines(|row| format!("| {} |", row.join(" | "))).replacen('\n', "\n|---|---|---|\n", 1),
        json!(rows).to_string(),
        json!({ "columns": rows[0], "rows": rows[1..] }).to_string(),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(49), cases: 128, ..ProptestConfig::default() })]

    #[test]
    fn the_values_are_found_in_every_format(
        header in prop::sample::select(&HEADERS),
        id in prop::sample::select(&IDS),
        fields in subsequence(&FIELDS, 1..=FIELDS.len()).prop_shuffle(),
    ) {
        let rows = Vec::from_iter([header].into_iter().chain(fields.iter().map(|[key, value]| [id, key, value])));
        let expected = Vec::from_iter(fields.iter().filter(|field| **field != HARMLESS).map(|[_, value]| *value));
        for text in renderings(&rows) {
            let result = json!({ "text": text }).to_string();
            let findings = Detector::builtin().scan(result.as_bytes(), &Hints::default()).unwrap();
            let found = Vec::from_iter(findings.iter().map(|finding| finding.value.as_str()));
            prop_assert_eq!(&found, &expected, "{}", text);
        }
    }
}

#[test]
fn a_change_has_its_fields_key_before_and_after() {
    check_texts(&["table,field,old,new\ncustomers,last_name,«PERSON Brandvold»,«PERSON Adebayo»\n"]);
}

#[test]
fn a_column_of_names_beside_values_is_still_masked() {
    check_marked(
        &[
            r#"{"columns":["name","email","value"],"rows":[["«PERSON Ann Street»","«EMAIL_ADDRESS a@x.example»",5]]}"#,
        ],
        mask,
    );
}

#[test]
fn a_list_of_fields_has_no_values_but_a_secrets_default() {
    check_texts(&[
        "| Field | Type | Description |\n|---|---|---|\n| first_name | string | Given name |\n| password | string | Argon2 hash |\n\
         | phone | string | Mobile |\n",
        "| Variable | Default |\n|---|---|\n| DB_HOST | db1 |\n| DB_PASSWORD | «PASSWORD Wint3rCo99» |\n",
        "| Field | Type | Default |\n|---|---|---|\n| last_name | text | Unset |\n| password | varchar(60) | none |\n",
    ]);
}

#[test]
fn one_word_is_a_students_name_and_a_suppliers_number_makes_no_person() {
    check_texts(&[
        "student,score\n«PERSON Brandvold»,90\n«PERSON Oliver»,80\n",
        "guest,room\n«PERSON Emma»,12\n",
        "customer,total\nInitech,12\n",
        "name,price,supplier_phone\nOak Sofa,300,«PHONE_NUMBER 0331 278190»\n",
    ]);
}

#[test]
fn a_role_in_the_first_cell_takes_no_heading_from_the_second() {
    let rows =
        r#"[["Manager","«PERSON Petkov»"],["Owner","«PERSON Trewin»"],["Student","«PERSON Okonkwo»"]]"#;
    check_marked(&[&format!(r#"{{"columns":["role","surname"],"rows":{rows}}}"#)], mask);
}

#[test]
fn a_value_beside_a_name_in_halves_makes_no_pair() {
    check_texts(&[
        "first,last,email,value\n«PERSON Ingeborg»,«PERSON Haugland»,«EMAIL_ADDRESS a@x.example»,101\n",
    ]);
}

#[test]
fn a_word_of_a_hidden_name_is_masked_as_a_whole_string() {
    check_marked(
        &[r#"{"assignee":"«PERSON Chiamaka Okonkwo»","sort":"«PERSON Okonkwo»","state":"Open"}"#],
        mask,
    );
}

#[test]
fn a_trimmed_header_of_psql_is_no_services_log() {
    check_texts(&[
        "product  | total | zip\n----------+-------+-------\n Red Lamp | 11.50 | «LOCATION 02131»\n",
        "role    | plan | password\n---------+------+----------\n Manager | gold | «PASSWORD Wint3rCo99»\n",
    ]);
}
