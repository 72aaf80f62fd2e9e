//! E-mail addresses in links, and with unusual characters.

use serde_json::json;

use crate::marked::{check_marked, check_texts, mask};

#[test]
fn a_linked_address_makes_its_record_a_persons() {
    check_texts(&[
        "name,email\n«PERSON Karen Abbot»,mailto:«EMAIL_ADDRESS ka@example.org»\n«PERSON Liam Brook»,MAILTO:«EMAIL_ADDRESS lb@example.org»\n",
        "| Name | Email |\n|---|---|\n| «PERSON Karen Abbot» | [mail](mailto:«EMAIL_ADDRESS ka@example.org») |\n",
    ]);
    check_marked(
        &[r#"{"name":"«PERSON Karen Abbot»","email":"mailto:«EMAIL_ADDRESS ka@example.org»?subject=Hi"}"#],
        mask,
    );
}

#[test]
fn an_address_is_whole_under_its_key() {
    for sign in "!#$%&'*+/=?^_`{|}~-".chars() {
        let address = format!("karen{sign}liam@example.org");
        assert_eq!(mask(&json!({ "email": address }).to_string()), r#"{"email":"[EMAIL_ADDRESS]"}"#);
        check_texts(&[&format!("id,email\n1,«EMAIL_ADDRESS {address}»\n")]);
    }
}

#[test]
fn an_address_that_is_all_of_a_value_is_whole() {
    for sign in "!#$%&'*+^_`{}~-".chars() {
        let address = format!("karen{sign}liam@example.org");
        assert_eq!(mask(&json!([address]).to_string()), r#"["[EMAIL_ADDRESS]"]"#);
    }
    check_texts(&["last_name,notify\n«PERSON Abbot»,«EMAIL_ADDRESS karen&liam@example.org»\n"]);
}

#[test]
fn a_query_or_a_path_is_no_part_of_an_address() {
    check_texts(&[
        "https://example.org/?a=1&«EMAIL_ADDRESS liam@example.org»",
        "https://example.org/?email=«EMAIL_ADDRESS liam@example.org»&cc=«EMAIL_ADDRESS ka@example.org»",
        "a=1&to=«EMAIL_ADDRESS liam@example.org»",
        "users/«EMAIL_ADDRESS liam@example.org»",
    ]);
}

#[test]
fn a_name_near_its_address_is_found() {
    check_texts(&[
        "Ask «PERSON Marit Oldenkamp» («EMAIL_ADDRESS marit@example.org») about it.",
        "Thanks «PERSON Karen Abbot» («EMAIL_ADDRESS k17@example.org»)!",
        "- **«PERSON Zofia Wójcik»** - «EMAIL_ADDRESS wojcik.z@example.org»",
        "Write to [«PERSON Marit Oldenkamp»](mailto:«EMAIL_ADDRESS marit@example.org») today.",
        "See <a href=\"mailto:«EMAIL_ADDRESS marit@example.org»\">«PERSON Marit Oldenkamp»</a> today.",
        "Invited <mailto:«EMAIL_ADDRESS marit@example.org»|«PERSON Marit Oldenkamp»> today.",
        "It was «EMAIL_ADDRESS marit@example.org» («PERSON Marit Oldenkamp») again.",
        "Yesterday «PERSON Piet van der Berg» wrote from «EMAIL_ADDRESS pberg@example.org» again.",
        "Kind Regards\n«PERSON Marit J. Oldenkamp»\nSales Manager, Acme Ltd\n«EMAIL_ADDRESS marit.oldenkamp@example.org»\n",
    ]);
}

#[test]
fn other_capitalised_words_near_an_address_are_no_name() {
    check_texts(&[
        "Ask Customer Support («EMAIL_ADDRESS support@example.org») about it.",
        "Ask Heron Desktop («EMAIL_ADDRESS k17@example.org») about it.",
        "Ask Blue Heron («EMAIL_ADDRESS heron@heron.example.org») about it.",
        "The Annual Review went to «EMAIL_ADDRESS marit@example.org» on Monday Morning.",
        "See [Privacy Notice](mailto:«EMAIL_ADDRESS dpo@example.org»).",
    ]);
}

#[test]
fn an_event_s_contact_is_found() {
    check_texts(&[
        "BEGIN:VEVENT\nCONTACT:«PERSON Marit Oldenkamp»\\, Acme Ltd\\, «PHONE_NUMBER +44 20 7946 0958»\nEND:VEVENT\n",
        "BEGIN:VEVENT\nCONTACT;LANGUAGE=en:«PERSON Marit Oldenkamp»\nEND:VEVENT\n",
    ]);
}

#[test]
fn a_logs_level_and_verb_are_no_part_of_the_name_after_them() {
    check_texts(&[
        "2026-11-02 10:01:23 WARN Retrying «PERSON Lowenna Penberthy» <«EMAIL_ADDRESS lp@example.org»>\n2026-11-02 10:01:24 WARN Retrying upload",
        "INFO Invited «PERSON Alfred Irving Vasquez» <«EMAIL_ADDRESS av@example.org»>\nStatus: Invited",
        "Emailed «PERSON Henrik Vasquez» <«EMAIL_ADDRESS hv@example.org»>",
        "- Fix CSV Export Encoding <«EMAIL_ADDRESS dev@example.org»>",
    ]);
}
