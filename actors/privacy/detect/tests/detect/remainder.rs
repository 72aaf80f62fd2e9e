//! Values under a certain key that have an identifier beside them.

use serde_json::json;

use crate::{
    marked::{check_marked, check_texts, mask},
    unusual::{assert_hidden, in_formats},
};

#[test]
fn the_rest_of_a_value_is_judged_by_its_key_in_every_format() {
    let fields = [
        ("contact_name", "Ada Byron 415-555-0132", "Byron"),
        ("contact_name", "415-555-0132 Ada Byron", "Byron"),
        ("contact_name", "Ada 415-555-0132 Byron", "Byron"),
        ("full_name", "Ada Byron ada@k.test", "Byron"),
        ("full_name", "ada byron / ada@k.test", "byron"),
        ("patient_name", "Ada Byron MRN 00441122", "Byron"),
        ("patient_name", "Ada Byron DOB 1981-01-02", "Byron"),
        ("employee_name", "Ada Byron 536-90-4399", "Byron"),
        ("last_name", "Pan 4111111111111111", "Pan"),
        ("last_name", "иванова 415-555-0132", "иванова"),
        ("birthday", "May 3 ada@k.test", "May 3"),
        ("postcode", "SW1A 1AA ada@k.test", "SW1A"),
        ("street", "12 Mill Lane 415-555-0132", "Mill"),
        ("phone", "x4471 ada@k.test", "4471"),
        ("passport", "ab12cd ada@k.test", "ab12cd"),
    ];
    let documents =
        |(key, value, part)| in_formats(key, value).into_iter().map(move |document| (document, part));
    assert_hidden(fields.into_iter().flat_map(documents));
}

#[test]
fn each_part_keeps_its_type_and_labels_stay() {
    for value in [
        "«PERSON Ada Byron», «PHONE_NUMBER +44 20 7946 0958»",
        "«PERSON Byron, Ada» MRN «MEDICAL_RECORD_NUMBER 00441122»",
        "«PERSON Ada Byron», date of birth «DATE_OF_BIRTH 1981-01-02»",
        "«PERSON Ada Byron» Tel: «PHONE_NUMBER 415-555-0132»",
        "«PERSON Ada Byron» «PHONE_NUMBER 415-555-0132» (mobile)",
        "«PERSON Ada Byron» <«EMAIL_ADDRESS a@k.test»>, «PERSON Bo Trew» <«EMAIL_ADDRESS b@k.test»>",
        "«EMAIL_ADDRESS a@k.test» or «EMAIL_ADDRESS b@k.test»",
        "unknown, «PHONE_NUMBER 415-555-0132»",
        "[PERSON], «PHONE_NUMBER 415-555-0132»",
        "Dr <PERSON_0123456789abcdef>, «PHONE_NUMBER 415-555-0132»",
    ] {
        let unmasked = |json: &str| mask(json).replace("[TOKEN]", "<PERSON_0123456789abcdef>");
        check_marked(&[&json!({ "contact_name": value }).to_string()], unmasked);
        check_marked(&[&json!(format!("id,contact_name\n1,\"{value}\"\n")).to_string()], unmasked);
    }
}

#[test]
fn the_name_is_sought_elsewhere_and_a_remark_is_not() {
    check_texts(&[
        "contact_name,note\n«PERSON Ada Byron» «PHONE_NUMBER 415-555-0132» «PERSON Daytime»,Ask «PERSON Ada Byron» in the Daytime\n",
    ]);
}

#[test]
fn each_number_of_a_list_is_found() {
    for value in [
        "«PHONE_NUMBER 4155550132», «PHONE_NUMBER 4155550133»",
        "«PHONE_NUMBER 0612345678»,«PHONE_NUMBER 0687654321»;«PHONE_NUMBER 0687654322»",
        "«PHONE_NUMBER 62889» or «PHONE_NUMBER 62890»|«PHONE_NUMBER 62891»",
        "«PHONE_NUMBER 4155550132» (home), «PHONE_NUMBER 4155550133» (work)",
        "«PHONE_NUMBER 4155550132» / «PHONE_NUMBER 4155550133» / «PHONE_NUMBER 4155550134»",
        "home «PHONE_NUMBER +44 20 7946 0958», work «PHONE_NUMBER 4155550133»",
        "«PHONE_NUMBER 4155550132», 2024-01-15",
        "«PHONE_NUMBER 4155550132» since 2019",
    ] {
        check_marked(&[&json!({ "phone": value }).to_string()], mask);
        check_marked(&[&json!(format!("id,phone\n1,\"{value}\"\n")).to_string()], mask);
    }
}

#[test]
fn a_long_list_is_read_to_its_end() {
    for (key, prefix) in [("phone", "41555501"), ("mobile", "41555501"), ("passport", "C01X00T")] {
        let values: Vec<_> = (10..90).map(|number| format!("{prefix}{number}")).collect();
        let masked = mask(&json!({ key: values.join(", ") }).to_string());
        assert!(!masked.contains(|sign: char| sign.is_ascii_digit()), "{masked}");
    }
}
