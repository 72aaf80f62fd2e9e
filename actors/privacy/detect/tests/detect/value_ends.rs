//! Values without quotes that have signs, or that read like variables.

use crate::marked::check_texts;

#[test]
fn a_connection_string_has_no_variables() {
    check_texts(&[
        "Server=db;User Id=sa;Password=«PASSWORD myPassword»;",
        "Server=db;Uid=sa;Pwd=«PASSWORD Secret_Key»;",
        "host=db user=app password=«PASSWORD my_password» dbname=x",
        "Server=db;User Id=sa;Password=${DB_PASSWORD};",
        "connect(host=db, user=app, password=my_password)",
    ]);
}

#[test]
fn a_secret_goes_on_after_its_brackets() {
    check_texts(&[
        "Password: «PASSWORD [Zx81]=ok»",
        "password=«PASSWORD [Zx81]=ok»",
        "password=[«PASSWORD Zx81aab»] ok=true",
    ]);
}

#[test]
fn an_address_goes_on_after_a_semicolon() {
    check_texts(&[
        "Address: «LOCATION Flat 2»; «LOCATION 12 Fore St; Truro»",
        "Address: «LOCATION 12 Fore St»; call before noon",
    ]);
}

#[test]
fn a_name_in_a_string_may_begin_with_initials() {
    check_texts(&["x = \"Full name: «PERSON J.R.R. Oldenkamp»\"\nprint(x)"]);
}

#[test]
fn a_box_with_one_digit_is_no_numbered_column() {
    check_texts(&["GET /x?address=«LOCATION PO+Box+4»"]);
}

#[test]
fn a_connection_string_doubles_the_sign_that_closes_its_password() {
    check_texts(&[
        "Server=x;User Id=u;Password=\"«PASSWORD Xk9;q2\"\"Lm!7»\";",
        "Driver={x};Uid=u;Pwd={«PASSWORD Rt5}}w8;p=!3»};",
        "Driver={x};Uid=u;Pwd={password};",
    ]);
}

#[test]
fn braces_in_a_tag_hold_an_expression() {
    check_texts(&["<Login password={pwd} secret={clientSecret2} />"]);
}

#[test]
fn the_last_address_of_a_joined_list_is_no_password() {
    check_texts(&[
        "[{'emails': '«EMAIL_ADDRESS maren84@example.org»,«EMAIL_ADDRESS kofi.a70@example.org»,«EMAIL_ADDRESS lars71@example.org»'}]",
        "[{'emails': '«EMAIL_ADDRESS maren84@example.org»;«EMAIL_ADDRESS kofi.a70@example.org»;«EMAIL_ADDRESS lars71@example.org»'}]",
    ]);
}

#[test]
fn quotes_within_quotes_are_not_opened_one_by_one() {
    let value = format!("{}Trew{}", "' ".repeat(100_000), " '".repeat(100_000));
    let json = serde_json::json!({ "last_name": value, "dob": "1981-01-02" }).to_string();
    assert!(crate::marked::mask(&json).contains("[DATE_OF_BIRTH]"));
}

#[test]
fn an_environment_variables_password_may_read_like_code() {
    check_texts(&[
        "DB_HOST=db\nDB_PASSWORD=«PASSWORD summer(2024)»\n",
        "DB_HOST=db\nDB_PASSWORD=«PASSWORD my.secret.pw»\n",
        "SECRET=token_hex(32)\n",
    ]);
}

#[test]
fn a_street_in_a_log_may_begin_with_its_kind() {
    check_texts(&[
        "INFO Address=«LOCATION C/ Mayor 12, Madrid» status=ok",
        "INFO Address=«LOCATION ul. Długa 5» status=ok",
    ]);
}

#[test]
fn a_cards_details_follow_its_number_and_a_phone_ends_at_another_label() {
    check_texts(&[
        "Card: «CREDIT_CARD 4111 1111 1111 1111» «CARD_EXPIRY 12/29» «CARD_SECURITY_CODE 737»",
        "«CREDIT_CARD 4111111111111111»|«CARD_EXPIRY 12|2029»|«CARD_SECURITY_CODE 737»",
        "Paid with «CREDIT_CARD 4111111111111111» (exp. «CARD_EXPIRY 01/2030»).",
        "«CREDIT_CARD 4111111111111111» 03/24/2025 100.00",
        "phone: «PHONE_NUMBER 415-555-0132», SSN «US_SSN 536-90-4399»",
        "phone=«PHONE_NUMBER 415-555-0132» order 2026-0001-77",
    ]);
}

#[test]
fn an_address_goes_on_past_the_signs_before_its_numbers() {
    check_texts(&[
        "Address: «LOCATION 12 Elm St, Apt # 4, Dayton, OH 45402»",
        "Dirección: «LOCATION Carrera 7 # 71-21, Bogotá»",
        "Address: «LOCATION Flat No: 12, MG Road, Pune 411001»",
        "Adres: «LOCATION Atatürk Cad. No:12 D:5 Kadıköy/İstanbul»",
        "street: «LOCATION 12 Elm St» # 2nd home\n",
        "Address: «LOCATION 12 Elm St»  Order No: 4411",
    ]);
}

#[test]
fn a_number_in_a_query_ends_before_the_status() {
    check_texts(&[
        "GET /api/lookup?phone=«PHONE_NUMBER %2B447911135204» 404 1.1 ms",
        "GET /api/lookup?phone=«PHONE_NUMBER 020%207946%200958» 404 1.1 ms",
        "GET /api/lookup?passport=«PASSPORT_NUMBER X1234567» 200 1.1 ms",
    ]);
}

#[test]
fn a_greeting_is_no_part_of_a_name_above_an_address() {
    check_texts(&["Dear «PERSON Sarah Jones»,\n«LOCATION 12 Fore St»"]);
}

#[test]
fn a_setting_that_begins_with_quoted_words_goes_on_after_them() {
    check_texts(&["last_name = «PERSON Kamau»\nstreet = «LOCATION \"The Barn\", Hill Farm»\n"]);
}

#[test]
fn an_address_ends_before_the_next_sentence_or_a_phone_number() {
    check_texts(&[
        "Address: «LOCATION 12 Fore Street, Truro TR1 2AB». Please cancel my order.",
        "Adresse: «LOCATION Mühlenweg 12, 24103 Kiel». Bitte stornieren.\nHandy «PHONE_NUMBER 0171 5550199»",
    ]);
}
