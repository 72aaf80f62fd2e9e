//! What people and programs type at a server's prompt.

use aesp_detect::{Detector, Hints};

use crate::{
    details::after,
    marked::{check_texts, mask_with},
};

#[test]
fn a_command_of_redis_gives_its_fields_keys() {
    check_texts(&[
        "1700000000.123456 [0 lua] \"HSET\" \"user:1\" \"last_name\" \"«PERSON Quarrie»\" \"password\" \"«PASSWORD Kx82 aabq»\"\n",
        "redis> hmset user:1 first_name «PERSON Maren» plan gold dob «DATE_OF_BIRTH 1984-03-09»\nOK\n",
        "redis-cli HSET user:1 last_name '«PERSON de Vries»' # a test\r\n",
        "Use HSET to store last_name and first_name in a hash.\n",
        "HSET key field value\n",
    ]);
}

#[test]
fn a_password_follows_auth_at_the_prompt_of_redis() {
    check_texts(&[
        "localhost:6379> AUTH «PASSWORD sunshine9»\nOK\n",
        "localhost:6379[2]> auth app «PASSWORD Kx82aabq»\nOK\n",
        "> auth failed twice\n",
    ]);
}

#[test]
fn a_subscript_of_perl_is_no_value() {
    check_texts(&[
        "use strict;\nmy $ftp = Net::FTP->new($host);\n$ftp->login(\"x\", $h{'key'});\n",
        "use strict;\nmy $password = $self->{'secret_word'};\nmy $last_name = $row{'Nachname2'};\n",
        "use strict;\n$kind{$password} = 'Plain2';\n$config{'password'} = '«PASSWORD Kx82aabq»';\n$self->{password} = '«PASSWORD Zq71bbcr»';\n",
    ]);
}

#[test]
fn the_words_around_a_name_in_a_letter_are_not_remembered() {
    let later = after("full_name,plan\nDear Maren Quarrie,gold\n");
    assert_eq!(later("Dear reader, Quarrie has left."), "Dear reader, [PERSON] has left.");
}

#[test]
fn a_table_of_toon_has_the_keys_of_its_header() {
    check_texts(&[
        "users[2]{id,first_name,last_name,password}:\n  1,«PERSON Marit»,«PERSON Oldenkamp»,«PASSWORD sunshine»\n  2,«PERSON Xiadani»,\"«PERSON Quennell, Jr.»\",null\ntotal: 2\n",
        "teams[1]:\n  - members[1|]{last_name|plan}:\n      «PERSON Oldenkamp»|Gold\n    label: Support Desk\n",
        "[1]{dob,plan}:\n  «DATE_OF_BIRTH 1984-03-09»,gold",
    ]);
}

#[test]
fn a_pin_code_is_a_secret_unless_it_is_a_postcode_of_india() {
    check_texts(&[
        "{\"pin_code\":\"«PASSWORD 4821»\",\"plan\":\"gold\"}",
        "{\"pinCode\":\"«LOCATION 560001»\"}",
    ]);
}

#[test]
fn keys_are_read_in_their_setting() {
    check_texts(&[
        "PASSWORD_FOR_JENKINS=«PASSWORD Tr0ub4dor41»\n",
        ".. automodule:: a\n   :members: HttpClient, RetryPolicy\n",
    ]);
}

#[test]
fn a_keyword_of_edn_or_a_predicate_of_turtle_is_a_key() {
    check_texts(&[
        "{:user/last-name \"«PERSON Oldenkamp»\" :first-name \"«PERSON Marit»\" :plan \"Gold\"}",
        "ex:p1 a foaf:Person ;\n  foaf:familyName \"«PERSON Tolhurst»\"@en .\n",
    ]);
}

#[test]
fn a_name_is_found_as_a_handle_in_its_own_result() {
    check_texts(&[
        "first_name,last_name,login,url\n«PERSON Isolde»,«PERSON Crake»,«PERSON isoldecrake»,https://x.example/«PERSON isoldecrake»\n",
        "full_name,login\n«PERSON Isolde Crake»,«PERSON isoldecrake»\n",
    ]);
}

#[test]
fn a_repeated_number_may_be_a_float() {
    let json = r#"{"account_number":"87654321","f":87654321.0,"g":87654321.5}"#;
    let masked = mask_with(&Detector::builtin(), json, &Hints::default());
    assert_eq!(masked, r#"{"account_number":"[US_BANK_NUMBER]","f":0,"g":87654321.5}"#);
}

#[test]
fn a_road_counts_in_a_persons_address_and_a_products_name_is_no_key() {
    check_texts(&[
        "{\"email\":\"«EMAIL_ADDRESS a@b.io»\",\"address\":{\"road\":\"«LOCATION Kiln Road»\",\"village\":\"«LOCATION Quarndon»\"}}",
        "{\"email\":\"«EMAIL_ADDRESS a@b.io»\",\"route\":\"/home\"}",
        "Phone,Price,Storage\niPhone 15,799,128\nPixel 8,699,128\n",
    ]);
}

#[test]
fn a_name_follows_its_introduction() {
    check_texts(&[
        "Hi, my name is «PERSON Marit Oldenkamp» and I need help. Her surname is «PERSON Trewin».",
        "my name is «PERSON Piet» I think",
        "The file name is Report. My name is not important.",
    ]);
}

#[test]
fn a_cell_has_the_label_that_a_small_screen_shows() {
    check_texts(&[
        "<tr><td data-label=\"Last name\">«PERSON Trewin»</td><td data-label=\"Plan\">Gold</td></tr>",
    ]);
}

#[test]
fn a_voice_of_webvtt_needs_no_common_given_name() {
    check_texts(&[
        "WEBVTT\n\n00:01.000 --> 00:04.000\n<v «PERSON Soizic Kerbrat»>Hello\n\n00:05.000 --> 00:06.000\n<v «PERSON Tiberiu Vlaicu»>Hi\n",
    ]);
}
