//! Pairs, wrappers, tables and columns. Each case is JSON, and is also read amid text.

use aesp_detect::{Detector, Hints};

use crate::{
    marked::{check_marked, check_texts, mask},
    masked,
};

#[track_caller]
fn check(cases: &[&str]) {
    check_marked(cases, mask);
    let without_numbers: Vec<_> = cases.iter().copied().filter(|case| !case.contains("«0 ")).collect();
    check_marked(&without_numbers, |json| {
        let text = format!("Result:\n{json}\n");
        let findings = Detector::builtin().scan_text(&text, &Hints::default()).unwrap();
        masked(text.as_bytes(), &findings)["Result:\n".len()..].trim_end().into()
    });
}

#[test]
fn a_label_is_the_key_of_its_value_in_either_order() {
    check(&[
        r#"[{"value":"«PASSWORD Wint3r-Otter»","name":"DB_PASSWORD"},{"value":"db.example","name":"DB_HOST"}]"#,
        r#"[{"ParameterValue":"«PASSWORD Wint3r-Otter»","ParameterKey":"MasterUserPassword"}]"#,
        r#"{"Name":"/prod/db/password","Type":"SecureString","Value":"«PASSWORD Wint3r-Otter»"}"#,
        r#"{"field":"Date of birth","fieldtype":"custom","fromString":"«DATE_OF_BIRTH 1984-03-09»","toString":"«DATE_OF_BIRTH 1984-09-03»"}"#,
        r#"[{"question":"Last name","answer":"«PERSON Oldenkamp»"},{"question":"Favourite colour","answer":"Blue"}]"#,
        r#"{"telecom":[{"system":"phone","value":"«PHONE_NUMBER 5550132»","use":"home"}]}"#,
        r#"{"key":"ssn","values":["«US_SSN 536904399»"]}"#,
        r#"{"field":{"title":"Last name"},"type":"text","text":"«PERSON Renner»"}"#,
        r#"{"label":"Surname","text":"«PERSON Oldenkamp»"}"#,
        r#"[{"Name":"name","Value":"«PERSON Marit»"},{"Name":"Home Email","Value":"«EMAIL_ADDRESS m@post.example»"}]"#,
        r#"[{"name":"From","value":"«EMAIL_ADDRESS m@post.example»"},{"name":"Subject","value":"Hello"}]"#,
        r#"["password","«PASSWORD Wint3r-Otter»"]"#,
        r#"[["user","marit"],["password","«PASSWORD otter»"],["port","80"]]"#,
        r#"[["first_name","«PERSON Marit»"],["last_name","«PERSON Oldenkamp»"]]"#,
        r#"{"name":"order_id","value":"4111111111111111"}"#,
    ]);
}

#[test]
fn what_only_resembles_a_pair_is_none() {
    check(&[
        r#"{"type":"user","text":"Good Morning"}"#,
        r#"{"name":"reset_password","content":"Sent a link"}"#,
        r#"[{"label":"API key","value":"api_key"},{"label":"Surname","value":"surname"}]"#,
        r#"{"select":["first_name","last_name"],"sort":["password","username"]}"#,
        r#"[["password","TEXT"],["first_name","varchar(40)"]]"#,
        r#"{"password":{"text":"Choose a password"}}"#,
    ]);
}

#[test]
fn a_wrapper_passes_its_key_to_its_value() {
    check(&[
        r#"{"Item":{"name":{"S":"«PERSON Marit»"},"ssn":{"N":"«US_SSN 536904399»"},"plan":{"S":"Gold"}}}"#,
        r#"{"phones":{"L":[{"S":"«PHONE_NUMBER 5550132»"}]},"customer":{"M":{"name":{"S":"«PERSON Marit»"}}}}"#,
        r#"{"fields":{"name":{"stringValue":"«PERSON Marit»"},"login":{"stringValue":"«EMAIL_ADDRESS m@post.example»"}}}"#,
        r#"{"password":{"type":"string","value":"«PASSWORD Wint3r-Otter»"},"dob":{"$date":"«DATE_OF_BIRTH 1984-03-09»"}}"#,
        r#"{"password":{"old":"«PASSWORD otter»","new":"«PASSWORD Wint3r-Otter»"}}"#,
        r#"{"name":"«PERSON Marit Oldenkamp»","contact":{"email":"«EMAIL_ADDRESS m@post.example»"}}"#,
        r##"{"author":{"@id":"7","#text":"«PERSON Marit Oldenkamp»"}}"##,
        r#"{"Password":{"id":"a","type":"rich_text","rich_text":[{"type":"text","text":{"content":"«PASSWORD otter»"},"plain_text":"«PASSWORD otter»"}]}}"#,
        r#"{"Name":{"type":"title","title":[{"plain_text":"«PERSON Marit»"}]},"Email":{"type":"email","email":"«EMAIL_ADDRESS m@post.example»"}}"#,
        r#"{"customers":{"edges":[{"node":{"name":"«PERSON Marit»"}}]},"products":{"data":[{"name":"Lamp"}]}}"#,
    ]);
}

#[test]
fn headings_are_the_keys_of_their_rows() {
    check(&[
        r#"{"columns":["id","last_name","dob"],"rows":[[1,"«PERSON Oldenkamp»","«DATE_OF_BIRTH 1984-03-09»"],[2,null,"«DATE_OF_BIRTH 1979-11-21»"],[3,"«PERSON Renner»"]]}"#,
        r#"{"data":[["Gold","«PERSON Oldenkamp»"]],"index":[7],"columns":["plan","last_name"]}"#,
        r#"{"fields":[{"name":"plan","type":"text"},{"name":"password","type":"text"}],"values":[["Gold","«PASSWORD otter»"]]}"#,
        r#"{"rows":[{"f":[{"v":"«PERSON Marit»"},{"v":"«EMAIL_ADDRESS m@post.example»"},{"v":"Gold"}]}],"schema":{"fields":[{"name":"name"},{"name":"email"},{"name":"plan"}]}}"#,
        r#"{"manifest":{"schema":{"columns":[{"name":"ssn"},{"name":"total"}]}},"result":{"data_array":[["«US_SSN 536904399»","536904398"]]}}"#,
        r#"{"headers":["order_id","ssn"],"records":[["4111111111111111",«0 536904399»]]}"#,
        r#"{"values":[["Staff list","",""],["Surname","Plan","Password"],["«PERSON Oldenkamp»","Gold","«PASSWORD otter»"]]}"#,
        r#"{"values":[["Q3",null,null],["","",""],["Surname","Plan","Password"],["«PERSON Oldenkamp»","Gold","«PASSWORD otter»"]]}"#,
        r#"{"range":"A1:C3","values":[["Surname","Plan","Zip"],["«PERSON Oldenkamp»","Gold","«LOCATION 14467»"],["«PERSON Renner»"]]}"#,
        r#"[["Customer list"],[],["Surname","Plan"],["«PERSON Renner»","Gold"]]"#,
        r#"[["Name","Email"],["«PERSON Marit Oldenkamp»","«EMAIL_ADDRESS m@post.example»"],["«PERSON Tobias Renner»",""]]"#,
        r#"{"name":{"0":"«PERSON Marit»","1":"«PERSON Tobias»"},"email":{"0":"«EMAIL_ADDRESS m@post.example»","1":null},"plan":{"0":"Gold","1":"Tin"}}"#,
        r#"{"last_name":["«PERSON Oldenkamp»","«PERSON Renner»"],"plan":["Gold","Tin"]}"#,
        r#"{"columns":["name","price"],"rows":[["Desk Lamp",12],["Office Chair",80]]}"#,
    ]);
}

#[test]
fn the_data_of_a_kubernetes_secret_is_secret() {
    check(&[
        r#"{"apiVersion":"v1","data":{"dsn":"«SECRET b3R0ZXI=»","password":"«PASSWORD V2ludDNy»"},"kind":"Secret","metadata":{"name":"db"}}"#,
        r#"{"items":[{"stringData":{"dsn":"«SECRET Wint3r-Otter»"},"type":"Opaque"}]}"#,
        r#"{"data":{"mode":"fast"},"kind":"ConfigMap"}"#,
    ]);
    check_texts(&[
        "kind: Secret\ndata:\n  a: |\n    «SECRET b3R0ZXI=»\n  b:\n    «SECRET V2ludDNy»\n",
        "stringData:\n  a: >-\n    «SECRET one Zq81mmvv77\n    two Zq81mmvv78»\nkind: Secret\n",
        "kind: ConfigMap\ndata:\n  a: |\n    Zq81mmvv77\n---\nkind: Secret\n",
    ]);
}

#[test]
fn a_schema_is_no_data() {
    check(&[
        r#"{"type":"object","required":["password","Realm"],"properties":{"password":{"type":"string","format":"password","description":"At least 12 characters"},"first_name":{"type":["string","null"],"title":"Given Name"}},"dependentRequired":{"password":["login"]}}"#,
        r##"{"parameters":[{"name":"api_key","in":"query","schema":{"type":"string"}}],"user":{"properties":{"name":{"$ref":"#/Name"}}}}"##,
    ]);
}

#[test]
fn a_column_is_judged_as_a_whole() {
    check(&[
        r#"[{"name":"«PERSON Marit»","email":"«EMAIL_ADDRESS m@post.example»"},{"name":"«PERSON Tobias»","email":null}]"#,
        r#"[{"name":"«PERSON Ilse Brandvold»"},{"name":"«PERSON Tobias Renner»","note":"x"},{"name":"«PERSON Marit Oldenkamp»","phone":"«PHONE_NUMBER 5550132»"}]"#,
        r#"[{"name":"«PERSON Marit O»","dob":"«DATE_OF_BIRTH 1984-03-09»"},{"name":"«PERSON Test User»","dob":"«DATE_OF_BIRTH 1979-11-21»"}]"#,
        r#"[{"first_name":"«PERSON Marit»"},{"first_name":"«PERSON X Æ 12»"},{"first_name":"«PERSON ilse»"},{"first_name":"n/a"}]"#,
        r#"[{"n":"«CREDIT_CARD 4111111111111111»"},{"n":"«CREDIT_CARD 5555555555554444»"},{"n":"«CREDIT_CARD 4111111111111112»"}]"#,
        r#"[{"n":"«CREDIT_CARD 4111111111111111»"},{"n":"4111111111111113"},{"n":"4111111111111112"}]"#,
        r#"[{"name":"Desk Lamp","price":12},{"name":"«PERSON Marit Oldenkamp»","email":"«EMAIL_ADDRESS m@post.example»"}]"#,
        r#"[{"name":"Lamp"},{"name":"Desk"},{"name":"Office Chair"},{"name":"«PERSON Marit Oldenkamp»","email":"«EMAIL_ADDRESS m@post.example»"}]"#,
        r#"{"name":"left-pad","version":"1.3.0","author":"«PERSON Marit Oldenkamp»"}"#,
    ]);
}

#[test]
fn a_change_log_names_its_column() {
    check_texts(&[
        "[{'col': 'last_name', 'old_value': '«PERSON Achterberg»', 'new_value': '«PERSON Vermeulen»'}]",
        "[{'changed_field': 'dob', 'previous_value': '«DATE_OF_BIRTH 1970-01-02»'}]",
    ]);
}

#[test]
fn a_first_row_of_wrapped_cells_has_the_headings() {
    check_texts(&[
        "{\"rowData\":[{\"values\":[{\"formattedValue\":\"last_name\"},{\"formattedValue\":\"plan\"},{\"formattedValue\":\"dob\"}]},{\"values\":[{\"formattedValue\":\"«PERSON Smith»\"},{\"formattedValue\":\"Gold\"},{\"formattedValue\":\"«DATE_OF_BIRTH 1981-03-04»\"}]}]}",
        "{\"ResultSet\":{\"Rows\":[{\"Data\":[{\"VarCharValue\":\"id\"},{\"VarCharValue\":\"last_name\"}]},{\"Data\":[{\"VarCharValue\":\"7\"},{\"VarCharValue\":\"«PERSON Smith»\"}]},{\"Data\":[{\"IsNull\":true},{\"VarCharValue\":\"«PERSON Kamau»\"}]}]}}",
    ]);
}

#[test]
fn rows_beside_headings_may_have_any_key() {
    check_texts(&[
        "{\"columns\":[\"last_name\",\"dob\"],\"result_rows\":[[\"«PERSON Trew»\",\"«DATE_OF_BIRTH 1981-03-14»\"]],\"dtypes\":[[\"text\"]]}",
        "{\"columns\":[{\"name\":\"last_name\"},{\"name\":\"dob\"}],\"sample_data\":[[\"«PERSON Trew»\",\"«DATE_OF_BIRTH 1981-03-14»\"]]}",
        "{\"columns\":[\"last_name\",\"dob\"],\"types\":[[\"varchar\",\"date\"]],\"indexes\":[[\"last_name\",\"dob\"]]}",
    ]);
}

#[test]
fn a_vcard_in_json_is_read_by_its_properties() {
    check_texts(&[
        "[\"vcard\",[[\"fn\",{ },\"text\",\"«PERSON Ortrud Quandel»\"],[\"n\",{ },\"text\",[\"«PERSON Trew»\",\"«PERSON Ann»\",\"\",\"\",\"\"]],[\"bday\",{ },\"date\",\"«DATE_OF_BIRTH 1981-03-14»\"]]]",
        "[\"vcard\",[[\"adr\",{\"type\":\"home\"},\"text\",[\"\",\"\",\"«LOCATION Kerkstraat 41»\",\"«LOCATION Utrecht»\",\"UT\",\"«LOCATION 3511 AB»\",\"NL\"]]]]",
    ]);
}

#[test]
fn searches_and_extensions_name_their_fields() {
    check_texts(&[
        "last_name:«PERSON Trew» AND dob:«DATE_OF_BIRTH 1981-03-14»",
        "{\"query\":{\"match\":{\"last_name\":{\"query\":\"«PERSON Trew»\"}}}}",
        "{\"url\":\"http://hl7.org/fhir/StructureDefinition/patient-mothersMaidenName\",\"valueString\":\"«PERSON Trew»\"}",
    ]);
}

#[test]
fn the_value_of_a_secret_in_azure_key_vault_is_found() {
    check_texts(&[
        "{\"value\":\"«SECRET Tig3r991xx»\",\"id\":\"https://kv.vault.azure.net/secrets/db/4387e9f3d6e14c459867679a90fd0f79\"}",
    ]);
}

#[test]
fn both_sides_of_a_word_diff_are_read() {
    check_texts(&["id,last_name\n1,[-«PERSON Voysey»-]{+«PERSON Marrack»+}\n"]);
}

#[test]
fn a_date_of_birth_may_be_a_block() {
    check_texts(&[
        "birth_date {\n  year: «DATE_OF_BIRTH 1979»\n  month: «DATE_OF_BIRTH 3»\n  day: «DATE_OF_BIRTH 14»\n}\n",
    ]);
}
