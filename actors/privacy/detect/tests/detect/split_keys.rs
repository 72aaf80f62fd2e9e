//! Keys that are split over nested objects, and the keys of a field's copies.

use crate::marked::{check_marked, check_texts, mask};

#[test]
fn a_name_counts_in_each_of_its_forms() {
    check_marked(
        &[
            r#"{"name":{"label":"«PERSON Marit Oldenkamp»"},"email":"«EMAIL_ADDRESS mo@example.org»"}"#,
            r#"{"author":{"name":{"label":"«PERSON Marit Oldenkamp»"},"uri":{"label":"https://example.org/7"}}}"#,
            r#"{"name":{"legal":"«PERSON Marit Oldenkamp»","preferred":"«PERSON Mitzi»"},"email":"«EMAIL_ADDRESS mo@example.org»"}"#,
            r#"{"name":{"legal":{"first":"«PERSON Marit»","last":"«PERSON Oldenkamp»"}}}"#,
            r#"{"full_name":{"display":"«PERSON Marit Oldenkamp»"},"last_name":{"maiden":"«PERSON Polglase»"}}"#,
            r#"{"name.label":"«PERSON Marit Oldenkamp»","email":"«EMAIL_ADDRESS mo@example.org»"}"#,
        ],
        mask,
    );
    check_texts(&["customer:\n  name:\n    display: «PERSON Marit Oldenkamp»\n"]);
}

#[test]
fn the_caption_of_a_name_and_the_name_of_a_thing_stay() {
    check_marked(
        &[
            r#"{"first_name":{"label":"What should we call you?","display":"inline"},"last_name":{"label":"Last Name","short":"Last"}}"#,
            r#"{"customer":{"name":{"label":"Contact Person"}},"author":{"name":{"label":"Author"}}}"#,
            r#"{"product":{"name":{"label":"Walnut Sideboard"}},"email":"«EMAIL_ADDRESS mo@example.org»"}"#,
            r#"{"name":{"common":"Sri Lanka","official":"Democratic Socialist Republic of Sri Lanka"},"area":65610}"#,
        ],
        mask,
    );
    check_texts(&[
        "customer.name.label=Contact Person\nfirst_name.label=Given\n",
        "const fields = { lastName: { label: \"Surname\", display: \"block\" } };\n",
    ]);
}

#[test]
fn a_member_completes_the_key_above_it() {
    check_marked(
        &[
            r#"{"birth":{"date":"«DATE_OF_BIRTH 1981-01-02»","place":"«LOCATION Truro»","country":"GB"}}"#,
            r#"{"name":"«PERSON Marit Oldenkamp»","birth":{"year":«0 1981»,"month":«0 12»,"day":«0 24»}}"#,
            r#"{"born":{"date":"«DATE_OF_BIRTH 2 Jan 1981»","location":"«LOCATION Truro»"}}"#,
            r#"{"birth":{"place":{"city":{"en":"«LOCATION Truro»"}}}}"#,
            r#"{"dob":{"date":"«DATE_OF_BIRTH 1981-01-02T09:44:18.674Z»","age":45}}"#,
            r#"{"contact":{"number":"«PHONE_NUMBER 5550132»"},"postal":{"code":"«LOCATION 94107»"},"tax":{"number":"«TAX_ID 12-3456789»"}}"#,
            r#"{"last_name":"«PERSON Oldenkamp»","insurance":{"member_id":"«HEALTH_INSURANCE_ID XQ4471902»","number":"«HEALTH_INSURANCE_ID 88120455»"}}"#,
            r#"{"tax":{"id":48213,"rate":19},"contact":{"id":"55501329"},"birth":{"weight":3400,"registered":"2026-01-02"}}"#,
            r#"{"parcel":"P7","insurance":{"number":"88120455"}}"#,
        ],
        mask,
    );
    check_texts(&[
        "birth:\n  date: «DATE_OF_BIRTH 1981-01-02»\n  place: «LOCATION Truro»\n",
        "<p><birth><date>«DATE_OF_BIRTH 1981-01-02»</date></birth></p>",
        "id,birth.date,birth.place\n1,«DATE_OF_BIRTH 1981-01-02»,«LOCATION Truro»\n",
    ]);
}

#[test]
fn a_documents_type_is_the_key_of_its_number() {
    check_marked(
        &[
            r#"{"type":"passport","number":"«PASSPORT_NUMBER C01X0047»","issuing_country":"DE"}"#,
            r#"{"number":"«US_DRIVER_LICENSE OLDEN801021M99AB»","type":"driving_licence","id":"8f14e45f-ceea-467f-a0e6-0b1a2c3d4e5f"}"#,
            r#"{"identity_documents":[{"unique_identifier":"«PASSPORT_NUMBER 19KL56147»","type":"passport","expires_on":"2031-04-25"}]}"#,
            r#"{"document":{"type":"id_card","number":"«NATIONAL_ID T22000129»"}}"#,
            r#"{"id_number":{"id_number":"«US_SSN 536904399»","id_number_type":"us_ssn"}}"#,
            r#"{"documentType":"PASSPORT","documentNumber":"«PASSPORT_NUMBER C01X0047»"}"#,
            r#"{"title":"order","items":[{"type":"tax_id","id":"«TAX_ID 12-3456789»"},{"type":"ssn","number":«0 536904399»}]}"#,
            r#"{"type":"national_identity_card","value":"«NATIONAL_ID T22000129»","id":"DOC-48213"}"#,
            r#"{"type":{"name":"Passport"},"number":"«PASSPORT_NUMBER C01X0047»"}"#,
            r#"{"identifier":[{"type":{"text":"Passport Number"},"value":"«PASSPORT_NUMBER C01X0047»"}]}"#,
            r#"{"identifier":[{"system":"http://hl7.org/fhir/sid/passport-DEU","value":"«PASSPORT_NUMBER C01X0047»"}]}"#,
            r#"{"identifier":[{"system":"urn:oid:2.16.840.1.113883.4.3.25","value":"«US_DRIVER_LICENSE S99912345»"}]}"#,
            r#"{"contacts":[{"type":"mobile","number":"«PHONE_NUMBER 5550132»"}]}"#,
        ],
        mask,
    );
    check_texts(&[
        "- type: passport\n  number: «PASSPORT_NUMBER C01X0047»\n  last_name: «PERSON Trew»\n",
        "id,document_type,document_number\n1,passport,«PASSPORT_NUMBER C01X0047»\n2,invoice,R20260017\n",
        "{'type': 'passport', 'number': '«PASSPORT_NUMBER C01X0047»'}",
    ]);
}

#[test]
fn other_numbers_beside_a_type_stay() {
    check_marked(
        &[
            r#"{"type":"passport","id":48213977,"number":2}"#,
            r#"{"type":"passport","id":"doc_1Nq4xK2eZvKY"}"#,
            r#"{"type":"passports","id":"48213977"}"#,
            r#"{"type":"invoice","number":"R20260017"}"#,
            r#"{"type":"phone","id":"48213977","number":"SKU-4821"}"#,
            r#"{"type":"card","id":"PM48213977"}"#,
            r#"{"name":"passport","id":"48213977","number":"48213"}"#,
        ],
        mask,
    );
    check_texts(&["const field = { type: \"passport\", number: passportNumber, id: nextId() };\n"]);
}

#[test]
fn a_formatted_copy_has_its_fields_key() {
    check_marked(
        &[
            r#"{"birthdate":"«DATE_OF_BIRTH 1981-01-02»","birthdate@OData.Community.Display.V1.FormattedValue":"«DATE_OF_BIRTH 1/2/1981»"}"#,
            r#"{"_ownerid_value":"7c1f","_ownerid_value@OData.Community.Display.V1.FormattedValue":"«PERSON Marit Oldenkamp»"}"#,
            r#"{"_createdby_value@OData.Community.Display.V1.FormattedValue":"«PERSON Marit Oldenkamp»"}"#,
            r#"{"createdon@OData.Community.Display.V1.FormattedValue":"1/2/2026","_productid_value@OData.Community.Display.V1.FormattedValue":"Walnut Sideboard"}"#,
        ],
        mask,
    );
}

#[test]
fn an_account_below_a_bank_is_a_bank_account() {
    check_marked(&[r#"{"bank":{"name":"Harbour Savings","account":"«US_BANK_NUMBER 12345678»"}}"#], mask);
}
