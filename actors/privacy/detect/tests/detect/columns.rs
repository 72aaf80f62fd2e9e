//! What a table's columns say about each other, and columns that count a field.

use crate::marked::{check_marked, check_texts, mask};

#[test]
fn a_heading_is_no_context_for_another_column() {
    let layouts = [
        "A,B\n1,2\n",
        "A;B\r\n1;2\r\n",
        "A\tB\n1\t2\n",
        "\"A\",\"B\"\n\"1\",\"2\"\n",
        "A                     B\n1            2\n",
        "A | B\n--- | ---\n1 | 2\n",
        " A | B\n------------+------------\n 1 | 2\n(1 row)\n",
        "INSERT INTO t (A, B) VALUES ('1', '2');",
        "[('A', 'B'), ('1', '2')]",
        "{\"columns\": [\"A\", \"B\"], \"rows\": [[\"1\", \"2\"]]}",
    ];
    let columns = [
        ["visit_date", "dob", "2026-11-03", "«DATE_OF_BIRTH 1981-01-02»"],
        ["ticket", "phone", "100234567", "«PHONE_NUMBER 4155550182»"],
        ["ticket", "ssn", "536904398", "«US_SSN 536904399»"],
        ["ticket", "passport", "T-20260017", "«PASSPORT_NUMBER C01X0047»"],
    ];
    let mut texts = Vec::new();
    for layout in layouts {
        for [first, last, other, own] in columns {
            let cell = |sign: char| match sign {
                '1' => other.to_owned(),
                '2' => own.to_owned(),
                _ => sign.to_string(),
            };
            let rows: String = layout.replace("(1 row)", "").chars().map(cell).collect();
            let heading = if rows.contains("INSERT") { "(A" } else { "A" };
            texts.push(rows.replacen(heading, &heading.replace('A', first), 1).replacen('B', last, 1));
        }
    }
    check_texts(&texts.iter().map(String::as_str).collect::<Vec<_>>());
}

#[test]
fn a_cell_is_no_context_for_another_column() {
    check_texts(&[
        "ticket,last_name,channel\n100234567,«PERSON Trew»,by phone\n100234568,«PERSON Quill»,mobile\n100234569,«PERSON Renner»,web\n",
        "\"last_name\",\"event\",\"day\"\n\"«PERSON Trew»\",\"born\",\"2026-11-03\"\n",
        "ticket;channel\n100234567;mobile\n100234568;web\n",
        "ticket,call\n4155550132,1\n",
    ]);
}

#[test]
fn a_cell_keeps_its_own_evidence() {
    check_texts(&[
        "note,dob\n\"call me on\n«PHONE_NUMBER 5550 1234»\",«DATE_OF_BIRTH 1981-01-02»\n",
        "hotline,last_name\n«PHONE_NUMBER 415-555-0132»,«PERSON Trew»\n",
        "other,phone\n«PHONE_NUMBER 415-555-0132»,«PHONE_NUMBER 4155550133»\n",
        "ssn,phone\n«US_SSN 53690439»,«PHONE_NUMBER 4155550133»\n",
        "Hello, call me on\n«PHONE_NUMBER 5550 1234», thanks",
    ]);
}

#[test]
fn a_count_of_a_field_is_not_the_field() {
    check_marked(
        &[
            r#"[{"count(phone)":250,"with_phone":250,"missing_phone":250000,"missing_dob":500,"sum(dob is null)":500}]"#,
            r#"{"numDob":2500,"has_ssn":1250,"customers_without_zip":250,"pct_phone":12.75,"Number of phones":731}"#,
            r#"{"valid_birth_year":«0 1981»,"valid_dob":"«DATE_OF_BIRTH 1975»","missing_birth_year":12}"#,
            r#"{"with_phone":[250,12],"missing_password":125}"#,
            r#"{"num_telephone":"«PHONE_NUMBER 0639981234»","invalid_ssn":"«US_SSN 666904399»","with_dob":"«DATE_OF_BIRTH 1981-01-02»"}"#,
            r#"{"with_phone":«0 4155550132»,"valid_pin":"«PASSWORD 4821»","home_phone":«0 250»}"#,
        ],
        mask,
    );
    check_texts(&[
        "region,with_phone,missing_dob\nnorth,250,500\nsouth,1981,1250\n",
        "valid_birth_year: «DATE_OF_BIRTH 1981»\n",
        "[{'with_phone': 250, 'missing_dob': 500}]",
    ]);
}
