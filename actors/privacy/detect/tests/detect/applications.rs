//! The routes, rules, translations and declarations of web applications are no personal data.

use serde_json::json;

use crate::marked::{check_texts, mask};

#[test]
fn routes_rules_and_migrations_are_no_secrets() {
    check_texts(&[
        "export function F() {\n  return (\n    <form>\n      <Field name=\"password\" />\n      <Link to=\"Home\">Log in</Link>\n    </form>\n  )\n}\n",
        "export const f = () => <Item to='/account/change' name='Password' />;\n",
        "from django.db import migrations\ndependencies = [('auth', '0012_alter_user'), ('token', '0001_initial')]\n",
        "<?php\nRoute::put('password', [PasswordController::class, 'update'])->middleware(['auth', 'throttle:6,1']);\n",
        "<?php\n$rules = ['password' => ['required', 'current_password']];\n",
        "<?php\nreturn ['password' => 'Passordet er feil.'];\n",
        "get \"/login/forgot_password\" => \"login#forgot_password\"\n",
        "It checks if the password is *present*.",
    ]);
}

#[test]
fn a_declaration_shows_that_a_short_text_is_code() {
    check_texts(&[
        "public class Buyer : BaseEntity, IAggregateRoot\n{\n}\n",
        "module Devise\n  #    User.find(1).valid_password?('x')\n  #\n  module DatabaseAuthenticatable\n    extend ActiveSupport::Concern\n",
        "avatar_url: string | null\nbilling_address: Json | null\n",
    ]);
}

/// Returns a file with the entries of an interface, and then these.
fn translations(entries: &[[&str; 2]], line: fn(&str, &str) -> String) -> Vec<String> {
    let keys = Vec::from_iter(('a'..='z').map(|letter| format!("message.{letter}")));
    let messages = keys.iter().map(|key| [key.as_str(), "Bir hata oluştu"]);
    let controls = [["save", "Kaydet"], ["cancel", "İptal"], ["edit", "Düzenle"], ["back", "Geri"]];
    messages.chain(controls).chain(entries.iter().copied()).map(|[key, value]| line(key, value)).collect()
}

#[test]
fn a_file_of_translations_has_labels_in_any_language() {
    let labels = [
        ["firstName", "Ad"],
        ["owner", "Sahip Ekle"],
        ["lastName", "ਉਪਨਾਮ"],
        ["address_line_2", "hat adresi 2"],
        ["password", "Kodeord"],
    ];
    let properties = translations(&labels, |key, value| format!("{key}={value}\n")).concat();
    check_texts(&[&properties, &format!("{properties}smtp.password=«PASSWORD Tr0ub4dor»\n")]);
    let members = translations(&labels, |key, value| format!("  \"{key}\": \"{value}\"")).join(",\n");
    let result = json!({ "text": format!("{{\n{members}\n}}"), "lastName": "Kaya" }).to_string();
    assert_eq!(mask(&result), result.replace("Kaya", "[PERSON]"));
}

#[test]
fn a_file_with_a_persons_data_or_another_file_is_none() {
    let properties = translations(&[], |key, value| format!("{key}={value}\n")).concat();
    check_texts(&[
        &format!("{properties}lastName=«PERSON Kaya»\ndob=«DATE_OF_BIRTH 1980-02-03»\n"),
        &format!("{properties}DB_PASSWORD=«PASSWORD sunshine»\n"),
        &format!("{properties}---\nlastName=«PERSON Kaya»\n"),
        &format!(
            "{}lastName=«PERSON Kaya»\n",
            properties.replace("save=", "goal=").replace("cancel=", "remark=")
        ),
    ]);
}

#[test]
fn the_record_that_head_cuts_keeps_its_masks() {
    check_texts(&[
        "INSERT INTO c VALUES\n (1,'«PERSON Anna»','«PERSON Welles»','«EMAIL_ADDRESS aw@example.org»'),\n \
         (2,'«PERSON Peter»','«PERSON Pacino»','«EMAIL_ADDRESS pp@example.org»'),\n (3,'«PERSON Meenakshi»','«PERSON Sutherland»',",
        "<c>\n  <last_name>\n    «PERSON Oldenkamp»",
    ]);
}

#[test]
fn ten_digits_beside_names_and_streets_are_phone_numbers() {
    check_texts(&["«PERSON George»,«PERSON Franklin»,«LOCATION 110 Liberty St»,«PHONE_NUMBER 6085551023»\n\
                   «PERSON Peter»,«PERSON Davis»,«LOCATION 638 Cardinal Ave»,«PHONE_NUMBER 6085551749»\n"]);
}

#[test]
fn a_columns_samples_have_its_type() {
    check_texts(&[
        r#"[{"column": "last_name", "nulls": 3, "sample_values": ["«PERSON Kwiatek»", "«PERSON Okonkwo»"]}]"#,
    ]);
}

#[test]
fn a_random_password_between_percent_signs_is_no_variable() {
    check_texts(&[
        r#"{"password": "«PASSWORD %Xk29dlq%»"}"#,
        "DB_PASSWORD=«PASSWORD %Xk29dlq%»\n",
        "DB_PASSWORD=%S3_SECRET%\n",
    ]);
}

#[test]
fn the_arguments_of_a_constructor_are_a_row() {
    check_texts(&[
        "users = [\n    User(\"«PERSON Ann»\", \"«PERSON Trewin»\", \"«EMAIL_ADDRESS atrewin@example.org»\", True),\n]",
        "repo.save(new Customer(1L, \"«PERSON Marit Oldenkamp»\", \"«EMAIL_ADDRESS m7@example.org»\"));\n\
         repo.save(new Customer(2L, \"«PERSON Bob Polglase»\", \"«EMAIL_ADDRESS b8@example.org»\"));",
        "var mail = new MailMessage(\"Test\", \"«EMAIL_ADDRESS test@example.org»\", \"Hello World\");",
    ]);
}

#[test]
fn patterns_stand_ins_and_currencies_are_no_values() {
    check_texts(&[
        "const name = user.fullName || \"User\";\nexport const place = { postcode: `1####`, street: \"{{name}} {{number}}\" };",
        "def redact(user_pass):\n    if user_pass == \"git\":\n        return None\n",
        "pub const __NR_memfd_secret: u32 = 1073742271;\npub const __NR_openat: u32 = 1073742272;\n",
        "{'NOK': 'Norwegian Krone', 'SEK': 'Swedish Krona'}",
    ]);
}

#[test]
fn a_password_may_begin_like_a_port_or_have_separators() {
    check_texts(&[
        "postgres://app:«PASSWORD 4,Xk29dlq»@db:5432/app",
        "postgres://app:«PASSWORD 12/Xk29dlq»@db/app",
        "postgres://app:«PASSWORD Xk2@9?dlq7»@db:5432/app",
        "redis://db:6379/0,«EMAIL_ADDRESS ann@example.org»",
        "redis://:«PASSWORD Xk29dlq»@cache,«EMAIL_ADDRESS ann@example.org»",
        "docker://registry:5000/app@sha256:abc123",
        "INFO login user=ann password=«PASSWORD Xk29;dlq7» ok=true",
        "INFO login user=ann password=«PASSWORD [Xk29dlq7» ok=true",
    ]);
}

#[test]
fn generated_names_end_in_numbers() {
    check_texts(&[
        "BIRTHDATE,DRIVERS,FIRST,LAST,MAIDEN\n\
         «DATE_OF_BIRTH 1989-05-25»,«US_DRIVER_LICENSE S99984236»,«PERSON Joan181»,«PERSON Gomez206»,«PERSON Smith12»",
        "{'name': [{'family': '«PERSON Gomez206»', 'given': ['«PERSON Joan181»']}]}",
        "first,last\nPage1,Page20",
    ]);
}

#[test]
fn one_row_of_details_shows_a_person_in_each_column() {
    check_texts(&[
        "| | «PERSON Ann Trewin» | «PERSON Bob Polglase» |\n|--|--|--|\n\
         | Birthday | «DATE_OF_BIRTH 2 Jan 1981» | «DATE_OF_BIRTH 5 Apr 1975» |",
        "| Task | «PERSON Ann Trewin» | «PERSON Bob Polglase» |\n|--|--|--|\n| Reset password | open | Monday |",
    ]);
}
