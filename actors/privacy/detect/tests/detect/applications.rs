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
