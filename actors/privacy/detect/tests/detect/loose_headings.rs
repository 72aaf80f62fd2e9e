//! Headings that say what their value is only together with its record or its form.

use crate::marked::{check_marked, check_texts, mask};

#[test]
fn a_documents_number_counts_in_a_persons_record() {
    check_marked(
        &[
            r#"{"last_name":"«PERSON Oldenkamp»","id_number":"«NATIONAL_ID 8001015009087»"}"#,
            r#"{"licenseNumber":"«US_DRIVER_LICENSE D1234567»","category":"B","dob":"«DATE_OF_BIRTH 1981-01-02»"}"#,
            r#"{"name":"«PERSON Marit Oldenkamp»","email":"«EMAIL_ADDRESS mo@example.org»","insurance_no":«0 88120455»}"#,
            r#"{"name":{"first":"«PERSON Marit»","last":"«PERSON Oldenkamp»"},"ID #":"«NATIONAL_ID T22000129»"}"#,
            r#"{"date_of_birth":"«DATE_OF_BIRTH 1981-01-02»","document_numbers":[{"type":"document_number","value":"«NATIONAL_ID T22000129»"}]}"#,
        ],
        mask,
    );
    check_texts(&[
        "Name,ID number,License number\n«PERSON Sarah Jones»,«NATIONAL_ID 8001015009087»,«US_DRIVER_LICENSE D1234567»\n«PERSON Thandi Nkosi»,«NATIONAL_ID 8203025009081»,«US_DRIVER_LICENSE D7654321»\n",
        "Patient: «PERSON Marit Oldenkamp»\nInsurance no: «HEALTH_INSURANCE_ID XQ4471902»\n",
        "| Surname | Licence No. |\n|---|---|\n| «PERSON Oldenkamp» | «US_DRIVER_LICENSE D1234567» |\n",
    ]);
}

#[test]
fn the_numbers_of_licences_and_orders_stay() {
    check_marked(
        &[
            r#"{"name":"Adobe Photoshop","license_number":"1045-2210-8871"}"#,
            r#"{"customer_name":"«PERSON Marit Oldenkamp»","product":"Editor Pro","license_number":"EP-2210887"}"#,
            r#"{"customer_name":"«PERSON Marit Oldenkamp»","id_number":"4821397","total":12}"#,
            r#"{"last_name":"«PERSON Oldenkamp»","order_id_number":"4821397","document_number":"POL-2026-001"}"#,
            r#"{"owner":"«PERSON Marit Oldenkamp»","id_number":"4821397"}"#,
            r#"{"email":"«EMAIL_ADDRESS mo@example.org»","license_number":"EP-2210887"}"#,
        ],
        mask,
    );
    check_texts(&[
        "ID number,Title\n4821397,Walnut Sideboard\n",
        "class Driver:\n    last_name = CharField(max_length=100)\n    license_number = CharField(max_length=10000)\n",
    ]);
}

#[test]
fn words_before_such_a_heading_still_say_more() {
    check_marked(
        &[
            r#"{"National ID Number":"«NATIONAL_ID T22000129»","Tax ID No":"«TAX_ID 12-3456789»","drivers_license_number":"«US_DRIVER_LICENSE D1234567»"}"#,
        ],
        mask,
    );
}

#[test]
fn an_address_counts_under_a_heading_that_may_have_one() {
    check_marked(
        &[
            r#"{"Residence":"«LOCATION Flat 2, 9 Mill Yard»","lives_at":"«LOCATION 14 Church Hill»","deliver_to":"«LOCATION Rose Cottage, Truro TR1 2AB»"}"#,
            r#"{"last_name":"«PERSON Oldenkamp»","home":"«LOCATION 14 Church Hill»","where":"«LOCATION Flat 2, 9 Mill Green»"}"#,
            r#"{"residence":"France","home":"/home/app","ship_to":"12 Countries","deliver_to":"Warehouse 4"}"#,
            r#"{"home":"1860 Munich","away":"Hansa Rostock"}"#,
        ],
        mask,
    );
    check_texts(&[
        "Lives at: «LOCATION Flat 2, 9 Mill Yard»\n",
        "Please note. Deliver to: «LOCATION 14 Church Hill, Truro»\n",
        "Name: «PERSON Sarah Jones»\nPhone: «PHONE_NUMBER 555 0132»\nHome: «LOCATION 14 Church Hill»\n",
        "Surname,Home\n«PERSON Oldenkamp»,\"«LOCATION Flat 2, 9 Mill Yard»\"\n",
        "id,Residence\n1,«LOCATION 14 Church Hill»\n",
    ]);
}

#[test]
fn a_contacts_name_counts_beside_a_remark() {
    check_marked(
        &[
            r#"{"emergency_contact":"«PERSON Sarah Jones» (sister) «PHONE_NUMBER 555-0132»"}"#,
            r#"{"next_of_kin":"«PERSON Marit Oldenkamp», mother, «PHONE_NUMBER 5550132»","Notfallkontakt":"«PERSON Jens Polglase» «PHONE_NUMBER 555 0133»"}"#,
            r#"{"emergency_contact":"Mum («PERSON Marit Oldenkamp») «PHONE_NUMBER 555-0132»"}"#,
            r#"{"contact":"48213977","emergency_contact":"none given","guardian":"48213977"}"#,
        ],
        mask,
    );
    check_texts(&[
        "id,Emergency contact\n1,«PERSON Sarah Jones» (sister) «PHONE_NUMBER 555-0132»\n",
        "Emergency contact: «PERSON Sarah Jones» (sister) «PHONE_NUMBER 555-0132»\n",
    ]);
}
