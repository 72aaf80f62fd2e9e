//! The routes, rules, translations and declarations of web applications are no personal data.

use crate::marked::check_texts;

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

#[test]
fn translations_are_labels_where_several_name_their_fields() {
    let others =
        "welcome=Merhaba\nnew=Yeni\nadd=Ekle\nedit=Düzenle\nsave=Kaydet\nhome=Ana sayfa\nerror=Hata\n";
    check_texts(&[
        &format!(
            "{others}owner=Sahip Ekle\nfirstName=Ad\nlastName=Soyad\naddress=Adres\ncity=Şehir\ntelephone=Telefon\n"
        ),
        &format!(
            "{others}lastName=Soyad\naddress=Adres\ncity=Şehir\ntelephone=Telefon\nsmtp.password=«PASSWORD Tr0ub4dor»\n"
        ),
        &format!("{others}a=b\nc=d\ne=f\nfirstName=«PERSON Ayşe»\nlastName=«PERSON Kaya»\naddress=Adres\n"),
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
