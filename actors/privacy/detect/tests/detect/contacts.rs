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
fn headings_count_as_forms_and_systems_write_them() {
    check_texts(&[
        "Email,Child's name\n«EMAIL_ADDRESS u@a.example»,«PERSON Elowen»\n",
        "Tax No,HOME_PH,GBDAT\n«TAX_ID 12-345-67890»,«PHONE_NUMBER 4155550132»,«DATE_OF_BIRTH 19810102»\n",
        "Government ID Number,Tax ID No,driving_licence_number,Health Insurance Number\n\
         «NATIONAL_ID AB998877»,«TAX_ID AB998878»,«US_DRIVER_LICENSE AB998879»,«HEALTH_INSURANCE_ID AB998876»\n",
    ]);
}

#[test]
fn a_national_phone_number_makes_lines_a_table() {
    let rows = ["Siobhan Quillfeather", "Zbigniew Trzcinski", "Anahera Waititi"].into_iter().zip(1..);
    let row = |(name, at)| format!("{at},«PERSON {name}»,«PHONE_NUMBER 07700 90031{at}»,gold\n");
    check_texts(&[&String::from_iter(rows.map(row))]);
}

#[test]
fn a_name_or_a_street_counts_below_its_key() {
    check_json(&[
        r#"{"email":"«EMAIL_ADDRESS a@x.example»","name":{"full":"«PERSON John Smith»"},"address":{"full":"«LOCATION 12 Fore St, Truro TR1 2AB»"}}"#,
        r#"{"address":{"oneLine":"«LOCATION 12 Fore St, Truro»","kind":"home"}}"#,
        r#"{"addresses":[{"location":"«LOCATION 12 Fore St, Truro»"},{"display":"«LOCATION 14 Mill Lane»","label":"Home"}]}"#,
        r#"{"name":{"full":"Nightly Export"},"dtypes":{"dob":"datetime64[ns]"}}"#,
    ]);
    let event = |place: &str| format!("BEGIN:VEVENT\nSUMMARY:Visit\nLOCATION:{place}\nEND:VEVENT\n");
    let places = [
        "«LOCATION 14 Larkspur Way\\, Truro»",
        "Room 12",
        "Microsoft Teams Meeting",
        "https://zoom.us/j/123",
    ];
    places.iter().for_each(|place| check_texts(&[&event(place)]));
}

#[test]
fn a_slash_separates_two_phone_numbers_but_not_an_area_code() {
    check_texts(&[
        "phone: «PHONE_NUMBER 020 7946 0001» / «PHONE_NUMBER 020 7946 0002»\n",
        "phone: «PHONE_NUMBER 0171 / 3920012»\n",
        "phone: «PHONE_NUMBER 020 7946 0001»\n\nor «PHONE_NUMBER 020 7946 0001»x12\n",
    ]);
}

#[test]
fn an_address_under_any_key_is_that_of_the_person_around_it() {
    check_texts(&[
        "email: «EMAIL_ADDRESS a@x.de»\nhome:\n  town: «LOCATION Truro»\ncurrent:\n  line1: «LOCATION Rose Cottage»\n  town: «LOCATION Bath»\nweather:\n  city: Leeds\noffice:\n  line1: Tower Two\n  city: York\n",
        "team: Rovers\nhome:\n  town: Truro\n",
    ]);
}

#[test]
fn a_town_below_a_things_key_counts_beside_a_surname() {
    check_texts(&[
        "tables:\n  - surname: «PERSON Quast»\n    city: «LOCATION Truro»\n",
        "hotels:\n  - name: Grand Astoria\n    city: Truro\n",
    ]);
}

#[test]
fn a_relatives_given_name_need_not_be_common() {
    check_texts(&["email,spouse\n«EMAIL_ADDRESS a@x.de»,«PERSON Denzil»\n«EMAIL_ADDRESS b@x.de»,None\n"]);
}

#[test]
fn a_heading_may_offer_a_number_or_an_address() {
    for heading in ["Phone / Email", "Email / Phone", "Mobile or e-mail", "Tel/Email"] {
        check_texts(&[&format!(
            "id,{heading}\n1,«PHONE_NUMBER 555-0132» / «EMAIL_ADDRESS ib@example.org»\n2,«PHONE_NUMBER 555-0177»\n"
        )]);
    }
}

#[test]
fn a_card_of_html_needs_no_labels() {
    let card = |name: &str, address: &str| {
        format!("<div><h3>«PERSON {name}»</h3><p>Head of Sales</p><p>«EMAIL_ADDRESS {address}»</p></div>")
    };
    check_texts(&[
        &(card("Sarah Jones", "x1@example.org") + &card("Oyelaran Fashola", "x2@example.org")),
        "<h2>Press Enquiries</h2><p>«EMAIL_ADDRESS media@example.org»</p>",
    ]);
}

#[test]
fn a_channel_is_the_key_of_its_value() {
    check_texts(&[
        "id,contact_type,contact_detail\n1,phone,«PHONE_NUMBER 0871234567»\n",
        r#"{"channel":"phone","value":"«PHONE_NUMBER 0871234568»"}"#,
    ]);
}
