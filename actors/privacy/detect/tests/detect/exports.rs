//! Signatures, change logs and the exports of business systems.

use crate::marked::check_texts;

#[test]
fn a_name_heads_its_signature_or_card() {
    check_texts(&[
        "Thanks,\n«PERSON John Smith»\nHead of Sales\nAcme Ltd.\nPhone: «PHONE_NUMBER +44 20 7946 0958»\nEmail: «EMAIL_ADDRESS js7@post.de»\n",
        "## «PERSON Wiebke Polglase»\nVertrieb\nTel.: «PHONE_NUMBER +49 30 901820»\nE-Mail: «EMAIL_ADDRESS w.polglase@post.de»\n",
        "<h3>«PERSON John Smith»</h3><p>Email: «EMAIL_ADDRESS a23@post.de»</p><h3>Head Office</h3><p>Email: «EMAIL_ADDRESS b4@post.de»</p>",
        "<b>Booked by</b>\n«PERSON John Smith»\n«EMAIL_ADDRESS q7@post.de»\n",
        "Acme Trading\nHead Office\nPhone: «PHONE_NUMBER +44 20 7946 0958»\nEmail: «EMAIL_ADDRESS info@post.de»\n",
    ]);
}

#[test]
fn a_number_with_slashes_is_one_value() {
    check_texts(&[
        r#"{"tax_id":"«TAX_ID 143/815/08154»"}"#,
        r#"{"national_id":"«NATIONAL_ID 710304/1234»"}"#,
        "id,Steuernummer\n1,«TAX_ID 143/815/08154»\n",
    ]);
}

#[test]
fn changed_and_rejected_values_have_their_fields_key() {
    check_texts(&[
        r#"{"field":"last_name","old":"«PERSON Polglase»","new":"«PERSON Fenwick»","date":"2024-05-06"}"#,
        r#"{"field":"dob","from":"«DATE_OF_BIRTH 1971-03-04»","to":"«DATE_OF_BIRTH 1971-04-03»","date":"2024-05-06"}"#,
        r#"{"field":"status","before":"Open","after":"Closed"}"#,
        r#"{"field":"password","rejectedValue":"«PASSWORD Sommerwind44»"}"#,
        r#"{"loc":["body","user","password"],"msg":"too short","input":"«PASSWORD Sommerwind44»"}"#,
        r#"{"password":{"old":"«PASSWORD Sommerwind44»"}}"#,
        r#"{"Name":"/prod/db","Type":"SecureString","Value":"«SECRET Zk9Xv1mB7tYw2Lr8»"}"#,
    ]);
}

#[test]
fn the_names_of_protocols_are_no_addresses() {
    check_texts(&[
        r#"{"members@odata.count":3,"manager@odata.bind":"x","state@OData.Community.Display.V1.FormattedValue":"Open"}"#,
        "Ciphers aes256-gcm@openssh.com,aes128-ctr",
        "Write to «EMAIL_ADDRESS ann@odata.org» or «EMAIL_ADDRESS bob@openssh.com».",
    ]);
}

#[test]
fn abbreviated_headings_and_rare_delimiters_are_read() {
    check_texts(&[
        "id;Versichertennr.;Kto.-Nr.\n1;«HEALTH_INSURANCE_ID A123456780»;«US_BANK_NUMBER 532013000»\n",
        "收货人,数量\n«PERSON 张伟»,2\n",
        "id,Dt. Nasc.,Nome da mãe\n1,«DATE_OF_BIRTH 04/03/1971»,«PERSON Ana Souza»\n",
        "last_name~first_name~plan\n«PERSON Polglase»~«PERSON Wiebke»~gold\n",
        "last_name^plan\n«PERSON Polglase»^gold\n",
        "last_name\u{1f}plan\n«PERSON Polglase»\u{1f}gold\n",
        r#"<Obj><MS><S N="Surname">«PERSON Polglase»</S><S N="Password">«PASSWORD Sommerwind44»</S></MS></Obj>"#,
    ]);
}

#[test]
fn a_header_stays_one_whatever_the_first_column_holds() {
    check_texts(&[
        r#"{"values":[["Type","First name","Last name"],["Customer","«PERSON John»","«PERSON Smith»"],["Employee","«PERSON Mary»","«PERSON Jones»"]]}"#,
        r#"[["Last name","First name","Plan"],["«PERSON Street»","«PERSON Ann»","Gold"],["«PERSON Rowse»","«PERSON Bo»","Basic"]]"#,
        r#"[["Channel","Last name"],["Email","«PERSON Smith»"],["Phone","«PERSON Jones»"]]"#,
        "<table><tr><td>Type</td><td>First name</td><td>Last name</td><td>Plan</td></tr>\
         <tr><td>Customer</td><td>«PERSON John»</td><td>«PERSON Smith»</td><td>Gold</td></tr>\
         <tr><td>Student</td><td>«PERSON Mary»</td><td>«PERSON Jones»</td><td>Gold</td></tr></table>",
        "full_name,email\n«PERSON Test User»,«EMAIL_ADDRESS t@example.org»\n",
    ]);
}

#[test]
fn rows_of_names_and_values_are_pairs_in_csv_too() {
    check_texts(&[
        "option_id,option_name,option_value,autoload\n2,smtp_password,«PASSWORD Zq8mm22x»,yes\n",
        "id,column_name,old_value,new_value\n1,last_name,«PERSON Quastel»,«PERSON Fonua»\n",
        "user_id,question,response\n1,Last name,«PERSON Trewin»\n",
        "entity_id,attribute_code,value\n1,lastname,«PERSON Trewin»\n",
        "[{'user_id': 1, 'attr': 'last_name', 'value': '«PERSON Trewin»'}]",
    ]);
}

#[test]
fn a_gap_does_not_end_an_exported_column() {
    check_texts(&[
        "Customer Name\n«PERSON Tevita Fonua»\n\n«PERSON John Smith»\n«PERSON Mary Jones»\n",
        "last_name\n«PERSON Fonua»\n«PERSON to be confirmed»\n«PERSON Smith»\n",
    ]);
}

#[test]
fn a_quoted_variable_has_all_its_words() {
    check_texts(&[
        "[Service]\nEnvironment=\"SMTP_PASSWORD=«PASSWORD abcd efgh ijkl mnop»\"\n",
        "docker run -e 'DB_PASSWORD=«PASSWORD abcd efgh ijkl mnop»' app",
    ]);
}
