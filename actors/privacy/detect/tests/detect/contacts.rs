//! Cells that have more than one plain value.

use crate::marked::{check_marked, check_texts, mask};

#[track_caller]
fn check_json(cases: &[&str]) {
    check_marked(cases, mask);
}

#[test]
fn contact_data_in_any_form_makes_a_record_a_persons() {
    check_json(&[
        r#"{"name":"«PERSON Kerensa Polglase»","email":"«EMAIL_ADDRESS u@a.example»; «EMAIL_ADDRESS v@b.example»","city":"«LOCATION Truro»"}"#,
        r#"{"name":"«PERSON Kerensa Polglase»","email":"«EMAIL_ADDRESS u@a.example» (work)"}"#,
        r#"{"name":"«PERSON Kerensa Polglase»","details":"«EMAIL_ADDRESS u@a.example», «PHONE_NUMBER 07700 900121»"}"#,
        r#"{"name":"Nightly Export","note":"ask «EMAIL_ADDRESS u@a.example»"}"#,
    ]);
    check_texts(&[
        "Name,Contact details\n«PERSON Kerensa Polglase»,\"«EMAIL_ADDRESS u@a.example», tel «PHONE_NUMBER 07700 900121»\"\n",
        "Name,Phone\n«PERSON Kerensa Polglase»,«PHONE_NUMBER 4.47701E+11»\n",
        "<table><tr><th>Name</th><th>Email</th></tr><tr><td>«PERSON Kerensa Polglase»</td>\
         <td><a href=\"mailto:«EMAIL_ADDRESS u@a.example»\">Email</a></td></tr></table>",
    ]);
}

#[test]
fn a_full_name_counts_beside_a_relation_and_a_number() {
    check_json(&[
        r#"{"emergency_contact":"«PERSON John Smith» (husband) «PHONE_NUMBER 07700 900126»"}"#,
        r#"{"next_of_kin":"«PERSON Mary Jones», mother, «PHONE_NUMBER 07700 900125»"}"#,
        r#"{"next_of_kin":"Mum («PERSON Mary Jones») «PHONE_NUMBER 07700 900125»"}"#,
        r#"{"Emergency Contact Name & Phone":"«PERSON John Smith» «PHONE_NUMBER 07700 900124»"}"#,
    ]);
}

#[test]
fn vague_headings_count_in_a_persons_row() {
    check_texts(&[
        "Email,Child's name\n«EMAIL_ADDRESS u@a.example»,«PERSON Elowen»\n",
        "Email,ID number,License Number,Tax No,Insurance No,HOME_PH\n«EMAIL_ADDRESS u@a.example»,«NATIONAL_ID 8101025009087»,\
         «US_DRIVER_LICENSE D1234563»,«TAX_ID 12-345-67890»,«HEALTH_INSURANCE_ID A123456789»,«PHONE_NUMBER 4155550132»\n",
        "Product,ID number,License Number\nEditor,8101025009087,D1234563\n",
    ]);
}
