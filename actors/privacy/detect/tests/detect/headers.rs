//! Which line or cell gives a value its key: titles, appended files and forms.

use crate::marked::check_texts;

#[test]
fn a_title_that_is_a_key_leaves_the_header_below_it() {
    let csv = "id,last_name,dob\n1,«PERSON Oldenkamp»,«DATE_OF_BIRTH 1981-01-02»\n2,«PERSON Trew»,«DATE_OF_BIRTH 1975-03-04»\n";
    let tables = [
        csv.to_owned(),
        csv.replace(',', "\t"),
        csv.replace(',', ";"),
        csv.replace(',', ", "),
        "id,last_name\n1,«PERSON Trew»\n".to_owned(),
        "| id | last_name |\n|---|---|\n| 1 | «PERSON Trew» |\n".to_owned(),
        "id   last_name\n1    «PERSON Trew»\n2    «PERSON Quill»\n".to_owned(),
        "Field,Value\nLast name,«PERSON Trew»\nDate of birth,«DATE_OF_BIRTH 1975-03-04»\n".to_owned(),
    ];
    let titles = [
        "Customers",
        "Patients",
        "Users",
        "Orders",
        "Kunden",
        "Customers\t\t",
        "\"Users\"",
        "Users\n=====",
        "Users\n2026-01-02",
    ];
    let texts = titles.map(|title| tables.clone().map(|table| format!("{title}\n{table}")));
    check_texts(&texts.iter().flatten().map(String::as_str).collect::<Vec<_>>());
}

#[test]
fn one_column_keeps_its_cells_with_commas() {
    check_texts(&["Customers\n«PERSON Oldenkamp, Marit»\n«PERSON Street, Piet»\n«PERSON Trew, Ann»\n"]);
}

#[test]
fn a_form_has_several_pairs_in_a_row() {
    let csv = "Last name:,«PERSON Oldenkamp»,Date of birth:,«DATE_OF_BIRTH 1981-01-02»\nFirst name:,«PERSON Marit»,Plan:,Gold\n";
    check_texts(&[
        csv,
        &csv.replace(',', "\t"),
        &csv.replace(',', ";"),
        &csv.replace(':', ""),
        &format!("Intake,,,\n{csv},,,\n{csv}"),
        &format!("Plan:,gold,Room:,east\n{csv}"),
        &format!("Field,Value,Field,Value\n{csv}"),
        &format!("{csv}id,last_name\n1,«PERSON Trew»\n"),
        "Last name:,«PERSON Oldenkamp»,Date of birth:,«DATE_OF_BIRTH 1981-01-02»",
        "Plan:,Gold,,Last name:,«PERSON Trew»,,First name:,«PERSON Ann»\nPhone:,,,Room:,East,,,\n",
        "| | | | |\n|---|---|---|---|\n| **Plan:** | gold | **Last name:** | «PERSON Oldenkamp» |\n\
         | **Date of birth:** | «DATE_OF_BIRTH 1981-01-02» | **Passport:** | «PASSPORT_NUMBER C01X00T47» |\n",
        "| Last name: | «PERSON Trew» | Plan: | Gold |\n|---|---|---|---|\n| Room: | East | First name: | «PERSON Ann» |\n",
        "Last name:,First name:,Plan:,Room:\n«PERSON Trew»,«PERSON Ann»,Gold,East\n",
        "Last name:,Plan,First name:,Room\n«PERSON Trew»,Gold,«PERSON Ann»,East\n",
        "last_name,plan,street,room\n«PERSON Quill»,Gold,«LOCATION Main Street»,East\n«PERSON Trew»,Tin,«LOCATION Elm Street»,West\n",
    ]);
}

#[test]
fn an_appended_file_has_its_own_header() {
    let first = "first_name,last_name,email,plan\n«PERSON Marit»,«PERSON Oldenkamp»,«EMAIL_ADDRESS m@kelp.org»,gold\n";
    let rows = "«EMAIL_ADDRESS a@kelp.org»,gold,«PERSON Ann»,«PERSON Polglase»\n";
    check_texts(&[
        &format!("{first}email,plan,first_name,last_name\n{rows}"),
        &format!("{first}\nemail,plan,first_name,last_name\n{rows}"),
        &format!("{first}Email,Tier,Given name,Surname\n{rows}"),
        &format!("{first}plan,room,given_name,family_name\ngold,east,«PERSON Ann»,«PERSON Polglase»\n"),
        "last_name,plan\n«PERSON Trew»,Gold\nplan,last_name\nGold,«PERSON Quill»\n",
        "last_name,channel,fallback\n«PERSON Trew»,web,web\n«PERSON Quill»,email,phone\n«PERSON Renner»,web,web\n",
    ]);
}

#[test]
fn a_controls_type_says_nothing_of_another_control() {
    check_texts(&[
        r#"<form><label for="q">Search</label><input id="q" name="q" value="shoes"><input type="password" name="pw"></form>"#,
        r#"<form><label for="q">Search</label> <input id="q" value="shoes" /> <input type="password" name="pw" /></form>"#,
        r#"<form><label for="p">Key</label><input id="p" type="password"><input id="q" value="shoes"></form>"#,
        r#"<form><label for="n">Name</label><input id="n" name="last_name" value="«PERSON Oldenkamp»"><input type="password" name="pw"></form>"#,
        r#"<form><label for="n">Surname</label><input id="n" value="«PERSON Oldenkamp»"><input type="password" name="pw"></form>"#,
        r#"<label for="n">Surname</label><input id="n" value="«PERSON Oldenkamp»"><input type="password" value="«PASSWORD Otter-77»">"#,
    ]);
}

#[test]
fn a_column_of_types_names_the_value_beside_it() {
    check_texts(&[
        "customer_id,contact_type,contact_value\n1,mobile,«PHONE_NUMBER 5552013344»\n1,address,«LOCATION 9 Ash Road»\n2,customer,Gold Plan\n",
        "id;type;value\n1;address;«LOCATION 9 Ash Road»\n",
        "id,id_type,id_value\n1,SSN,«US_SSN 536904399»\n2,order,536904398\n",
        "room,doc_type,doc_no\n1,passport,«PASSPORT_NUMBER X1234567»\n2,invoice,X1234568\n",
        "field,value_text,value_num\nlast_name,«PERSON Fenwick»,\nssn,,«US_SSN 536904399»\n",
        "[{'field': 'last_name', 'expected': '«PERSON Quist»', 'actual': '«PERSON Qvist»'}]",
        "[{'field': 'password', 'expected': 'at least 8 characters', 'actual': 'undefined'}]",
        "<person><identifier kind=\"passport\">«PASSPORT_NUMBER X1234567»</identifier></person>",
        "config_key,config_val\ndb_password,«PASSWORD Wint3rz»\ndb_host,db1\n",
    ]);
}

#[test]
fn the_short_headings_of_payrolls_and_statements_are_read() {
    check_texts(&[
        "emp_nm,dob,tin\n\"«PERSON FENWICK, YOLO»\",«DATE_OF_BIRTH 1980-04-03»,«TAX_ID 536904399»\n",
        "NI: «UK_NINO AB 12 34 56 C»\n",
        "Bib,YOB\n12,«DATE_OF_BIRTH 1980»\n",
        "Date,Counterparty Account\n2026-01-02,«US_BANK_NUMBER 12345678»\n",
        "user,pass\nann,«PASSWORD tiger»\n",
    ]);
}

#[test]
fn a_fields_name_after_a_rows_ids_is_the_key_of_the_next_value() {
    check_texts(&[
        "INSERT INTO settings VALUES('smtp_password','«PASSWORD hunter2x»');",
        "INSERT INTO meta VALUES(1,1,'last_name','«PERSON Oldenkamp»'),(2,1,'phone','Galaxy S24'),(3,1,'customer','Regular Buyer');",
        "[(1, 1, 'first_name', '«PERSON Marit»'), (2, 1, 'last_name', '«PERSON Oldenkamp»'), (3, 1, 'customer', 'Regular Buyer')]",
        "[(0, 'last_name', 'TEXT', 0), (1, 'password', 'VARCHAR(64)', 0), (2, 'first_name', 'character varying', 0)]",
        "{'name': 'smtp_password', 'data': '«PASSWORD hunter2x»'}",
    ]);
}

#[test]
fn the_types_and_counts_of_fields_are_no_values() {
    check_texts(&[
        r#"{"first_name":"text","last_name":"keyword"}"#,
        "Column,Missing\nphone,18233\nssn,20000\ndob,9000\n",
    ]);
}
