//! Messages that name a field and its value.

use crate::marked::check_texts;

#[test]
fn both_values_of_a_change_are_masked() {
    check_texts(&[
        "last_name changed from «PERSON Fenwick» to «PERSON Quist»",
        "last_name changed from None to «PERSON Quist»",
        "Changed phone from '«PHONE_NUMBER 5552013344»' to '«PHONE_NUMBER 5552013345»'",
        "Address was changed from «LOCATION 9 Ash Road» to «LOCATION 10 Elm Road» by admin.",
        "dob: «DATE_OF_BIRTH 1980-04-03» -> «DATE_OF_BIRTH 1980-04-04»",
        "[{'log': 'last_name: «PERSON Trew» → «PERSON Olden»'}]",
    ]);
}

#[test]
fn changes_of_a_program_pass() {
    check_texts(&[
        "- Changed `password` from String to SecretString",
        "- first_name: String -> Text",
        "Updated last name from Required to Optional",
        "Changed password from MD5 to SHA256.",
        "Rename: first_name -> given_name",
        "plan changed from Gold to Silver",
        "fn check(password: &Secret) -> Verdict2 {",
    ]);
}

#[test]
fn the_value_that_mysql_rejects_is_masked() {
    check_texts(&[
        "ERROR 1062 (23000): Duplicate entry '«US_SSN 536904398»' for key 'users.users_ssn_unique'",
        "ERROR 1292 (22007): Incorrect date value: '«DATE_OF_BIRTH 03/04/1980»' for column 'dob' at row 1",
        "ERROR 1062 (23000): Duplicate entry '536904398' for key 'orders.PRIMARY'",
    ]);
}

#[test]
fn a_message_may_be_cut_after_its_sign() {
    check_texts(&[
        "last_name: «PERSON Trew» -> ",
        "last_name changed ",
        "Duplicate entry '536904398' for key '",
    ]);
}
