//! People below the key of a thing, and values that another field has by chance.

use crate::marked::check_texts;

#[test]
fn a_persons_record_counts_whatever_its_list_is_called() {
    for key in
        ["customerList", "patient_list", "mailing_list", "waiting_list", "team", "sales_team", "applications"]
    {
        check_texts(&[
            &format!(
                r#"{{"{key}": [{{"name": "«PERSON Sunniva Haraldsen»", "email": "«EMAIL_ADDRESS u1@x.org»", "city": "«LOCATION Truro»"}}]}}"#
            ),
            &format!(
                "{key}:\n  - name: «PERSON Sunniva Haraldsen»\n    email: «EMAIL_ADDRESS u1@x.org»\n  - name: «PERSON Isolde Pennington»\n    email: null\n"
            ),
            &format!(
                "INSERT INTO {key} (name, email) VALUES ('«PERSON Sunniva Haraldsen»', '«EMAIL_ADDRESS u1@x.org»');"
            ),
        ]);
    }
    check_texts(&[
        r#"{"patient_list": [{"name": "«PERSON Isolde Pennington»", "room": 4}]}"#,
        r#"{"event": {"name": "«PERSON Sunniva Haraldsen»", "dob": "«DATE_OF_BIRTH 1980-01-02»", "city": "«LOCATION Truro»"}}"#,
        r#"{"project": [{"name": "«PERSON Sarah Jones»", "email": "«EMAIL_ADDRESS s1@x.org»"}]}"#,
        r#"{"vendor": {"name": "«PERSON Sunniva Haraldsen»", "email": "«EMAIL_ADDRESS sunniva.haraldsen@x.org»"}}"#,
    ]);
}

#[test]
fn a_things_own_name_and_town_stay() {
    check_texts(&[
        r#"{"team": {"name": "Night Owls"}, "mailing_list": {"name": "Weekly Digest"}}"#,
        r#"{"teams": [{"name": "Platform", "email": "«EMAIL_ADDRESS platform@x.org»"}]}"#,
        r#"{"company": {"name": "Acme Widgets", "email": "«EMAIL_ADDRESS aw@x.org»", "city": "Leeds"}}"#,
        r#"{"product": {"name": "Earl Grey", "price": 3, "email": "«EMAIL_ADDRESS u1@x.org»"}}"#,
        r#"{"event": {"name": "Anna Karenina", "guest_name": "«PERSON Sunniva Haraldsen»", "email": "«EMAIL_ADDRESS u1@x.org»"}}"#,
    ]);
}

#[test]
fn a_region_or_a_figure_that_equals_a_masked_value_stays() {
    check_texts(&[
        "ship_name,ship_country,region_manager\n«PERSON France restauration»,France,«PERSON France»\n",
        r#"[{"full_name": "«PERSON Virginia Okonkwo»", "state": "Virginia", "note": "«PERSON Virginia»"}]"#,
        "order_id,zip,total_cents,note\n10001,«LOCATION 10002»,2500,\n10002,«LOCATION 60601»,10002,to «LOCATION 10002»\n",
        "INSERT INTO a (id, zip) VALUES (1, '«LOCATION 10002»');\nINSERT INTO b (order_id, qty) VALUES (10002, 1);\n",
    ]);
}

#[test]
fn a_width_is_no_value_of_its_field() {
    check_texts(&[
        r#"{"columnWidths": {"phone": 140, "dob": 100}, "maxLength": {"password": 128}, "order": {"cvv": «CARD_SECURITY_CODE 123»}}"#,
    ]);
}

#[test]
fn a_list_of_contacts_needs_no_common_given_name() {
    let names = ["Sunniva Haraldsen", "Seun Bankole", "Thorben Rasmussen"];
    for layout in ["NAME, ADDRESS, «PHONE_NUMBER +44 7700 90040#»\n", "- NAME, ADDRESS\n", "NAME - ADDRESS\n"]
    {
        let row = |(index, name): (usize, &str)| {
            let row = layout.replace("NAME", &format!("«PERSON {name}»"));
            row.replace("ADDRESS", "«EMAIL_ADDRESS c#@x.org»").replace('#', &index.to_string())
        };
        let rows = String::from_iter(names.into_iter().enumerate().map(row));
        check_texts(&[&rows, &format!("# Friends\n\n{rows}")]);
    }
}

#[test]
fn a_column_of_numbers_is_judged_as_a_whole_without_a_heading_for_them() {
    check_texts(&[
        "1,«PERSON Steven»,«PERSON King»,«PHONE_NUMBER 415-555-0100»\n2,«PERSON David»,«PERSON Yang»,«PHONE_NUMBER 415-555-0101»\n3,«PERSON John»,«PERSON Singh»,«PHONE_NUMBER 555-0107»\n4,«PERSON tavish»,«PERSON Quennell»,«PHONE_NUMBER 415-555-0102»\n",
        "1,«US_SSN 536-90-4399»,20240102\n2,«US_SSN 536-90-4398»,20240103\n3,«US_SSN 536904397»,20240104\n",
        "id,contact\n1,«PHONE_NUMBER +44 7700 900123»\n2,«PHONE_NUMBER +44 7700 900124»\n3,«PHONE_NUMBER 7700 900126»\n",
    ]);
}

#[test]
fn a_constructor_on_a_line_of_its_own_is_no_row() {
    check_texts(&[
        "INSERT INTO customers VALUES\n  (101,'«PERSON Tavish»','«PERSON Quennell»',PHONE_LIST_TYP\n  ('«PHONE_NUMBER +1 317 555 4104»'),'us','«EMAIL_ADDRESS Tavish.Quennell@x.org»');\n",
    ]);
}

#[test]
fn a_maiden_name_or_a_nickname_is_a_part_of_a_name() {
    check_texts(&[
        "Id,Name,Sex,Age\n1,\"«PERSON Braund, Mr. Owen Harris»\",male,22\n2,\"«PERSON Cumings, Mrs. John Bradley (Florence Briggs Thayer)»\",female,38\n3,\"«PERSON Johnston, Miss. Catherine \"\"Carrie\"\"»\",female,9\n",
        "Name,Fare\n\"«PERSON Moubarek, Master. Gerios»\",15.2\n\"«PERSON Braund, Mr. Owen Harris»\",7.25\n\"«PERSON Allen, Mr. William Henry»\",8.05\n",
        "Id,Name,Price\n1,Oak Table (Large),22\n2,Pine Shelf (Small),38\n",
    ]);
}

#[test]
fn a_package_and_a_firm_are_nobody() {
    check_texts(&[
        "name: Weather Widget\nversion: 1.2.0\nauthor: «PERSON Ann Trew»\n",
        "name,email\nNorthwind Traders,«EMAIL_ADDRESS orders@northwind.example»\nTailspin Toys,«EMAIL_ADDRESS info@tailspin.example»\n",
        "name,email\n«PERSON Zelmira Bank»,«EMAIL_ADDRESS zb@bank.example»\n",
    ]);
}

#[test]
fn a_former_name_is_masked_under_a_role() {
    check_texts(&["id,customer\n7,«PERSON Ines Varga» «PERSON (née Kovacs)»\n"]);
}

#[test]
fn a_segment_of_hl7_is_no_row_without_a_header() {
    check_texts(&[
        "MSH|^~\\&|A|B\nIN1|1|A|B|Acme Ins||||G123||||||||«PERSON Trew»^«PERSON Ann»|SEL|«DATE_OF_BIRTH 19700101»|«LOCATION 1 Elm St»\n",
    ]);
}

#[test]
fn patients_children_and_users_are_people() {
    check_texts(&[
        "date,patient,room\n2026-01-02,«PERSON Smith»,4\n2026-01-02,«PERSON Garcia»,5\n",
        "name,age\n«PERSON Tilda»,3\n«PERSON Bo»,4\n",
        "Email,Child\n«EMAIL_ADDRESS s@x.example»,«PERSON Tilda»\n",
        "username,name\nta75,«PERSON Thorben Achterberg»\nhv81,«PERSON Henrike Vosskuhle»\n",
        "login,name\nacme,Acme\nharbour,Harbour Labs\n",
    ]);
}

#[test]
fn goods_beside_a_support_address_and_a_label_in_the_plural_are_nobody() {
    check_texts(&[
        "sku,name,price,support_email\nA1,Desk Lamp,49,«EMAIL_ADDRESS help@acme.example»\nA2,Bookcase,99,«EMAIL_ADDRESS care@oak.example»\n",
        "first_name: Given name(s)\nplan: Plan\n",
    ]);
}
