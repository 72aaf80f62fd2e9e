//! Headings that go on after their field, and values with mistakes.

use crate::marked::check_texts;

fn check_column(heading: &str, cell: &str) {
    check_texts(&[&format!("last_name,{heading}\n«PERSON Quistorp»,{cell}\n")]);
}

#[test]
fn a_remark_does_not_change_its_headings_field() {
    check_column("Full name (as in passport)", "«PERSON Oduya Marangwe»");
    check_column("Phone incl. country code", "«PHONE_NUMBER 491715550123»");
    check_column("Date of birth dd/mm/yyyy", "«DATE_OF_BIRTH 02/01/1981»");
    check_column("Home address including postcode", "«LOCATION Rose Cottage Truro»");
    check_column("surname_at_birth", "«PERSON Uren»");
}

#[test]
fn before_unknown_words_a_field_needs_its_form() {
    check_column("dob_iso", "«DATE_OF_BIRTH 1981-01-02»");
    check_column("ssn_full", "«US_SSN 536904399»");
    check_column("phone_emergency", "«PHONE_NUMBER 1715550124»");
    check_column("dob_verified", "2026-01-02");
    check_column("phone_bill", "1200");
    check_column("phone_type", "Landline");
}

#[test]
fn a_mistyped_address_still_makes_its_row_a_persons() {
    for address in ["ragna(at)post.example", "ragna.gmail.com", "ragna @post.example"] {
        check_texts(&[&format!("name,email\n«PERSON Ragna Quistorp»,«EMAIL_ADDRESS {address}»\n")]);
    }
    check_texts(&["mail: smtp.gmail.com\nemail: user.email\n"]);
}
