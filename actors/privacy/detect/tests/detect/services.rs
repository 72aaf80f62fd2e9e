//! People in the answers of common services.

use crate::marked::{check_marked, check_texts, mask};

#[test]
fn a_records_type_says_that_its_name_is_a_persons() {
    check_marked(
        &[
            r#"{"attributes":{"type":"Contact"},"Id":"0035g00000XyZabAAF","Name":"«PERSON Marit Oldenkamp»"}"#,
            r#"{"id":"cus_Nff","object":"customer","name":"«PERSON Marit Oldenkamp»","balance":0}"#,
            r#"{"@type":"Person","name":"«PERSON Marit Oldenkamp»"}"#,
            r#"{"attributes":{"type":"Opportunity"},"Name":"Spring Renewal"}"#,
            r#"{"object":"product","name":"Walnut Sideboard"}"#,
            r#"{"name":"Primary Buyer","type":"Contact"}"#,
        ],
        mask,
    );
}

#[test]
fn a_reference_to_a_person_displays_her_name() {
    check_marked(
        &[
            r#"{"manager":{"id":"9","descriptor":"«PERSON Marit Oldenkamp»"},"location":{"descriptor":"Truro Docks"}}"#,
            r#"{"descriptor":"«PERSON Marit Oldenkamp»","primaryWorkEmail":"«EMAIL_ADDRESS mo@example.org»"}"#,
            r#"{"members":[{"value":"2819","display":"«PERSON Marit Oldenkamp»"}],"groups":[{"value":"e9e3","display":"Tour Guides"}]}"#,
        ],
        mask,
    );
}

#[test]
fn a_directive_has_its_secret_after_a_space() {
    check_texts(&[
        "location / {\n  proxy_set_header X-Api-Key \"«SECRET k29dn28Lk1n2kd9Zq7ab»\";\n  proxy_set_header X-Api-Key $http_x_api_key;\n}\n",
        "userlist u\n  user ops insecure-password «PASSWORD Vb82ksQz4»\n  user web groups admin\n",
        "hostname r1\nusername adm privilege 15 password 0 «PASSWORD Cj72ksLq»\nenable secret «PASSWORD Ci72ksLq»\n",
        "authentication {\n  auth_type PASS\n  auth_pass «PASSWORD Kz81mqw7»\n}\n",
        "set -x PGPASSWORD «PASSWORD Fi72ksLq»\nset -x EDITOR vim\n",
    ]);
}

#[test]
fn surnames_are_known_by_their_columns_in_administrations() {
    for heading in ["NOM_NAISSANCE", "NOM_USAGE", "nom_famille", "ape_paterno", "geslachtsnaam", "namelast"] {
        check_texts(&[&format!("id;{heading}\n1;«PERSON Aubry»\n2;«PERSON Marchal»\n")]);
    }
}

#[test]
fn a_secret_may_stand_below_its_key() {
    check_texts(&[
        "region = \"eu-west-1\"\ndb_password = <<EOT\n«PASSWORD Sommer-2024-xY»\nEOT\n",
        "Passwords:\n«PASSWORD Sommer-2024-xY»\n«PASSWORD Winter-2025-zQ»\nDone\n",
    ]);
}

#[test]
fn a_payroll_abbreviates_its_headings() {
    check_texts(&[
        "id,Bank Acct,Checking Account,Natl ID\n1,«US_BANK_NUMBER 55779911»,«US_BANK_NUMBER 55779912»,«NATIONAL_ID AB-1234567»\n",
    ]);
}

#[test]
fn a_passports_machine_readable_zone_has_a_name_and_a_number() {
    check_texts(&[
        "P<GBR«PERSON VOSSKAMP<<ANKE<MARIE»<<<<<<<<<<<<<<<<<<<\n«PASSPORT_NUMBER 5334013727GBR8103141F2903146<<<<<<<<<<<<<<06»\n",
    ]);
}
