//! Values below a field's key: in wrappers of any name, and in parts.

use crate::marked::{check_marked, check_texts, mask};

#[test]
fn a_value_of_its_fields_form_counts_under_any_inner_key() {
    check_marked(
        &[
            r#"{"phone":{"phone_type":"MOBILE","phone_number":{"national_number":"«PHONE_NUMBER 4155550132»"}}}"#,
            r#"{"dob":{"Time":"«DATE_OF_BIRTH 1981-01-02T00:00:00Z»","Valid":true},"phone":{"Int64":«0 4155550132»,"Valid":true}}"#,
            r#"{"dob":{"__type":"Date","iso":"«DATE_OF_BIRTH 1981-01-02T00:00:00.000Z»"}}"#,
            r#"{"dob":{"_seconds":«0 -347241600»,"_nanoseconds":123000000}}"#,
            r#"{"dob":{"a":{"b":[{"c":"«DATE_OF_BIRTH 2 Jan 1981»"}]}}}"#,
            r#"{"phones":[{"kind":"home","digits":"«PHONE_NUMBER 4155550132»"}],"mobile":{"Int64":«0 4155550133»}}"#,
            r#"{"ssn":{"digits":"«US_SSN 536904399»"},"passport":{"document":"«PASSPORT_NUMBER C01X0047»"}}"#,
            r#"{"postal_code":{"code":"«LOCATION 94107»"},"nhs":{"x":"«UK_NHS 9434765919»","y":"9434765918"}}"#,
            r#"{"name":"dob","value":{"iso":"«DATE_OF_BIRTH 1981-01-02»"}}"#,
            r#"{"columns":["id","dob"],"rows":[[1,{"iso":"«DATE_OF_BIRTH 1981-01-02»"}]]}"#,
            r#"{"dob._seconds":«0 347241600»,"user.phone.Int64":«0 4155550132»,"dob.updated_at":"2026-01-02"}"#,
        ],
        mask,
    );
    check_texts(&[
        "dob:\n  iso: «DATE_OF_BIRTH 1981-01-02»\n  verified_at: 2026-01-02\n",
        "<p><phone><national>«PHONE_NUMBER 4155550132»</national><id>12345678</id></phone></p>",
        "{'dob': Timestamp(seconds=«DATE_OF_BIRTH 347241600», nanos=0)}",
        "id,dob.Time,phone.Int64\n1,«DATE_OF_BIRTH 1981-01-02T00:00:00Z»,«PHONE_NUMBER 4155550132»\n",
    ]);
}

#[test]
fn an_inner_key_may_name_something_else() {
    check_marked(
        &[
            r#"{"dob":{"updated_at":"2026-01-02T00:00:00Z","verifiedAt":1767312000,"id":12345678,"age":44}}"#,
            r#"{"dob":{"verification":{"day":"2026-01-02"},"calendar":"ISO8601","tz":"+01:00","weight":0.98765}}"#,
            r#"{"phone":{"id":4155550132,"count":12345678,"timestamp":1767312000,"country":44,"codes":[200,404]}}"#,
            r#"{"dob":{"type":"string","default":"1970-01-01","examples":["1981-01-02"]}}"#,
            r#"{"passport":{"version":"0.6.0","requires":{"pause":"0.0.1"}},"mobile":{"visits":12345678}}"#,
            r#"{"bank_account":{"balance":1234567},"phone":[1,0,1]}"#,
            r#"{"dob":{"a":{"b":{"c":{"e":{"f":"1981-01-02"}}}}}}"#,
        ],
        mask,
    );
}

#[test]
fn all_parts_of_a_value_count() {
    check_marked(
        &[
            r#"{"birthDate":[«0 1981»,«0 12»,«0 24»],"size":[12,24]}"#,
            r#"{"dob":[«0 2»,«0 1»,«0 1981»]}"#,
            r#"{"dob":{"date-parts":[[«0 1981»,«0 12»,«0 24»]]}}"#,
            r#"{"dob":{"year":«0 1981»,"monthValue":«0 12»,"dayOfMonth":«0 24»},"birthday":{"m":«0 3»,"d":«0 7»}}"#,
            r#"{"columns":["id","dob"],"rows":[[12,[«0 1981»,«0 12»,«0 24»]]]}"#,
            r#"{"phone":[«0 33»,«0 6»,«0 39»,«0 98»,«0 12»,«0 34»]}"#,
            r#"{"phone":{"area":"«PHONE_NUMBER 415»","exchange":"«PHONE_NUMBER 555»","line":"«PHONE_NUMBER 0132»"}}"#,
            r#"{"ssn":["«US_SSN 536»","«US_SSN 90»","«US_SSN 4399»"]}"#,
        ],
        mask,
    );
    check_texts(&[
        "{'dob': («DATE_OF_BIRTH 1981, 12, 24»), 'born': («DATE_OF_BIRTH 2», «DATE_OF_BIRTH 1», «DATE_OF_BIRTH 1975»), 'n': 12}",
        "dob:\n  - «DATE_OF_BIRTH 1981»\n  - «DATE_OF_BIRTH 12»\n  - «DATE_OF_BIRTH 24»\n",
        "dob = [«DATE_OF_BIRTH 1981», «DATE_OF_BIRTH 12», «DATE_OF_BIRTH 24»]\nn = 12\n",
        "bday: «DATE_OF_BIRTH (1981, 12, 24»)\n",
        "User(id=1, dob=date(«DATE_OF_BIRTH 1981, 12, 24»))",
        "dob=datetime.datetime(«DATE_OF_BIRTH 1981, 12, 24», 0, 0)",
        "dateOfBirth: LocalDate.of(«DATE_OF_BIRTH 1981, 12, 24»)\nn: 1\n",
        "| id | Geburtsdatum |\n|---|---|\n| 1 | «DATE_OF_BIRTH datetime.date(1981, 12, 24)» |\n",
        "{Id:7 Dob:{Time:«DATE_OF_BIRTH 1981-01-02 00:00:00 +0000 UTC» Valid:true} Phone:{Int64:«PHONE_NUMBER 4155550132» Valid:true}}",
    ]);
}

#[test]
fn the_items_under_a_plural_are_no_parts() {
    check_marked(
        &[
            r#"{"phones":[12,13],"phone_numbers":[14,15],"passports":[21,22]}"#,
            r#"{"phones":[«0 4155550132»,12]}"#,
            r#"{"phones":[[«0 33»,«0 6»,«0 39»,«0 98»,«0 12»,«0 34»]]}"#,
            r#"{"phones":[{"area":«0 30»,"line":«0 12»}]}"#,
        ],
        mask,
    );
    check_texts(&["phones:\n  - 12\n  - 13\n", "{'id': 1, 'phones': [12, 13]}"]);
}
