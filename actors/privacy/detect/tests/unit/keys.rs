//! Keys as people and systems write them.

use aesp_values::patterns::list;
use serde_json::json;
use unicode_normalization::UnicodeNormalization;

use crate::{Detector, Hints};

fn type_under(key: &str, value: &str) -> String {
    let json = json!({ key: value }).to_string();
    let findings = Detector::builtin().scan(json.as_bytes(), &Hints::default()).unwrap();
    findings
        .iter()
        .filter(|finding| finding.value == value)
        .map(|finding| finding.data_type.name.as_str())
        .collect()
}

/// Each case has a type, or none, a value, and keys.
#[track_caller]
fn check(cases: &[(&str, &str, &str)], spell: fn(&str) -> String) {
    let mut wrong = Vec::new();
    for (expected, value, keys) in cases {
        for key in list(keys).map(spell) {
            let found = type_under(&key, value);
            if found != *expected {
                wrong.push(format!("{key:?} gave {found:?}, not {expected:?}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[rustfmt::skip]
const FOREIGN: [(&str, &str, &str); 7] = [
    ("PERSON", "Quill", "Prénom|Nom de famille|Nachname|Apellidos|Imię|Soyadı|Příjmení|Фамилия|Фамилия клиента|Nombre del cliente|Kundenname|\
        氏名|顧客名|姓名|客户姓名|이름|고객 성명|氏名（カナ）"),
    ("DATE_OF_BIRTH", "09.03.1984", "Geburtsdatum|Date de naissance|Fecha de nacimiento|Doğum Tarihi|Дата рождения|生年月日|생년월일"),
    ("PASSWORD", "otter", "Contraseña|Passwort|Kennwort|Mot de passe|Senha|Wachtwoord|Hasło|Şifre|Пароль|Новый пароль|パスワード|密码|用户密码|비밀번호"),
    ("LOCATION", "Elm Rd 7", "Straße|Endereço|Indirizzo|Dirección de envío|Rechnungsadresse|Адрес доставки|住所|주소"),
    ("LOCATION", "14467", "PLZ|CP|Code postal|Código Postal|郵便番号"),
    ("PHONE_NUMBER", "5550132", "Téléphone|Téléphone fixe|Telefonnummer|Número de teléfono|telefono_cliente|Номер телефона|電話番号|手机号码|전화번호"),
    ("", "Quill", "Имя файла|Фамилиа|Паролъ|商品名|파일 이름|姓別|密度|パスポ"),
];

#[test]
fn keys_are_known_in_their_languages_in_any_case_and_with_or_without_accents() {
    check(&FOREIGN, str::to_owned);
    check(&FOREIGN, str::to_uppercase);
    check(&FOREIGN, |key| key.to_lowercase().replace(' ', "_"));
    check(&FOREIGN, |key| key.nfd().collect());
    check(&FOREIGN, |key| key.nfd().filter(|sign| !('\u{300}'..='\u{36f}').contains(sign)).collect());
}

#[test]
fn keys_are_known_with_what_systems_add() {
    #[rustfmt::skip]
    let cases = [
        ("US_SSN", "536904399", "SSN__c|custrecord_ssn|ssn_spouse|customerssn|SSN (last verified 2024)|SSNs"),
        ("PHONE_NUMBER", "5550132", "npe01__HomePhone__c|phone_2|Phone (mobile)|Phone 1 - Value|phonenumber|homephone|businessPhones|phones[0]|Pager"),
        ("EMAIL_ADDRESS", "ada@intranet", "E-mail 1 - Value|emailaddress1"),
        ("DATE_OF_BIRTH", "1984-03-09", "dob_dt|Date of birth (DD/MM/YYYY)|Date of birth [ISO]|Date_of_Birth__c|Date of birth (patient)"),
        ("LOCATION", "Elm Rd 7", "address_line_1|Address Line 2|Home Street 2|Address 1 - Formatted|Address 1 - City|address1_city|Business City|\
            MailingCity|Home Address PO Box|city_of_birth"),
        ("PERSON", "Quill", "u_first_name|txtLastName|user[first_name]|ns:lastName|last_name_x|lastName.keyword|first_name*|What is your last name?|\
            AssistantName|Manager's Name|nickname|sn|givenName|name.familyName|name_last|Name (first)|Name of patient|Given Name Yomi|\u{feff}first_name|\
            Last\u{a0}name|last\x1b[01;31m\x1b[K_na\x1b[m\x1b[Kme|last\\_name|user%5Blast_name%5D|Pr\\u00e9nom"),
        ("PASSWORD", "otter", "@password|SMTP_PASS|DB_PW|PGPASSWORD|DB_PASSWORD_PROD|password_confirmation|password2|userPassword|Password (min. 8)"),
        ("", "Wint3r-Otter-4711", "password_min_length|password_file|passwordField|token_type|tests_pass|next_page_token|ClientToken|bypass|compass|\
            secret_manager|credit_card_4421486"),
        ("", "Quill", "first_name_label|email_verified|username|hostname|file_name|Name (product)|last_name_count|font_family_name|u_name"),
        ("", "0x10 bytes on", "mem_addr|address[country]|line_no"),
        ("", "5550132", "microphone|hotel|phone_count|customer_number"),
    ];
    check(&cases, str::to_owned);
}

#[test]
fn a_weak_key_with_a_prefix_counts_in_a_persons_record() {
    let detector = Detector::builtin();
    for key in ["u_city", "txtName", "ns:name", "npsp__City__c", "cn", "Nombre", "Имя", "Name 2"] {
        let key = detector.rules.keys.read(key.as_bytes());
        assert!(key.weak.is_some() && key.rules.is_empty());
    }
}

#[test]
fn a_key_says_whether_it_names_a_third_party() {
    let names_third_party =
        |key: &str| Detector::builtin().rules.keys.read(key.as_bytes()).names_third_party();
    for key in list(
        "owner|createdBy|owner_email|manager_work_phone|EmergencyContactName|next_of_kin|Phone of manager|Manager's Name|担当者氏名",
    ) {
        assert!(names_third_party(key), "{key}");
    }
    for key in ["email", "customer", "customer_phone", "billing_email", "contact"] {
        assert!(!names_third_party(key), "{key}");
    }
}
