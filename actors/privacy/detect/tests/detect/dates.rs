//! A hidden date of birth in other orders and in words.

use crate::{details::after, marked::check_texts};

#[test]
fn a_hidden_date_of_birth_is_found_in_any_usual_spelling() {
    #[rustfmt::skip]
    let spellings = [
        "1980-03-25", "1980/3/25", "25.03.1980", "25.3.1980", "25. 3. 1980", "3/25/1980", "03/25/1980", "25th of March 1980", "Mar. 25, 1980",
        "25-MAR-1980", "25. März 1980", "25031980", "03251980",
    ];
    for first in spellings {
        let later = after(&format!("dob;plan\n{first};gold\n"));
        for second in spellings {
            assert_eq!(
                later(&format!("It was “{second}”.")),
                "It was “[DATE_OF_BIRTH]”.",
                "{first}, {second}"
            );
        }
    }
}

#[test]
fn other_days_and_numbers_pass() {
    let later = after("dob,plan\n1980-04-03,gold\n");
    for text in [
        "1980-03-04",
        "13 April 1980",
        "3 May 1980",
        "3 April 1981",
        "3 April 19801",
        "v1.3.4.1980",
        "3 4 1980",
    ] {
        assert_eq!(later(text), text);
    }
}

#[test]
fn a_date_of_birth_is_found_in_words_in_its_own_document() {
    check_texts(&["dob: «DATE_OF_BIRTH 1980-04-03»\n\nThe letter says «DATE_OF_BIRTH 3 April 1980».\n"]);
}

#[test]
fn a_name_before_a_date_of_birth_or_a_personal_number_is_masked() {
    check_texts(&[
        "Customer «PERSON Marit Oldenkamp» (DOB «DATE_OF_BIRTH 03/04/1980», gold) called.",
        "«PERSON Zuzu Fenwick» was born on «DATE_OF_BIRTH 3 April 1980».",
        "Patient «PERSON Mary Ann Reyes», 45F, MRN «MEDICAL_RECORD_NUMBER 00482913», came in.",
        "Ring «PERSON Jorge Reyes» on «PHONE_NUMBER +44 20 7946 0958».",
        "Ring Customer Support on «PHONE_NUMBER +44 20 7946 0958».",
        "Ring Victoria Station on «PHONE_NUMBER +44 20 7946 0958».",
    ]);
}

#[test]
fn a_date_of_birth_may_have_a_day_of_one_digit_and_a_year_of_two() {
    check_texts(&["id,born\n1,«DATE_OF_BIRTH 3 Apr 80»\n2,«DATE_OF_BIRTH 4-May-81»\n"]);
}

#[test]
fn a_heading_above_only_a_date_of_birth_is_a_name() {
    check_texts(&[
        "# «PERSON Yolo Fenwick»\n\n- Born: «DATE_OF_BIRTH 3 April 1980»\n",
        "## Early Life\n\nBorn: «DATE_OF_BIRTH 3 April 1980»\n",
    ]);
}

#[test]
fn a_hidden_date_is_found_with_its_year_before_a_months_name_and_as_sas_prints_it() {
    let later = after(r#"{"dob": "1990-12-01"}"#);
    for date in ["01DEC90", "1990-Dec-01", "1990 Dec 1"] {
        assert_eq!(later(&format!("since {date}.")), "since [DATE_OF_BIRTH].");
    }
}

#[test]
fn the_parts_that_rails_posts_of_a_date_of_birth_are_found() {
    check_texts(&[concat!(
        r#"Parameters: {"user"=>{"date_of_birth(1i)"=>"«DATE_OF_BIRTH 1981»", "date_of_birth(2i)"=>"«DATE_OF_BIRTH 4»", "#,
        r#""date_of_birth(3i)"=>"«DATE_OF_BIRTH 19»", "starts_on(2i)"=>"5"}}"#,
    )]);
}

#[test]
fn a_date_of_birth_in_any_order_is_found_again_as_eight_digits() {
    for born in ["14/03/1979", "14.03.1979", "03/14/1979", "1979-03-14"] {
        check_texts(&[&format!(
            "dob,files\n«DATE_OF_BIRTH {born}»,scan_«DATE_OF_BIRTH 19790314».pdf scan_19790315.pdf\n"
        )]);
    }
}
