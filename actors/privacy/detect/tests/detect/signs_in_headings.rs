//! A sign in one heading leaves the other columns their keys.

use crate::marked::check_texts;

#[test]
fn an_aligned_heading_may_have_a_colon_or_an_equals_sign() {
    check_texts(&[
        "   Unnamed: 0 last_name date_of_birth\n0           0  «PERSON Oltmanns»    «DATE_OF_BIRTH 1971-04-03»\n1           1    «PERSON Focken»    «DATE_OF_BIRTH 1985-11-05»\n",
        "Time (h:m)  Last name\n----------  ---------\n10:30       «PERSON Oltmanns»\n10:45       «PERSON Focken»\n",
        "last_name  Paid (1=yes)\n«PERSON Oltmanns»   1\n«PERSON Focken»     0\n",
        "Surname:    Born:        Room:\n«PERSON Oltmanns»    «DATE_OF_BIRTH 1971-04-03»   4\n«PERSON Focken»      «DATE_OF_BIRTH 1985-11-05»   5\n",
    ]);
}

#[test]
fn gaps_may_part_headings_that_have_commas_or_bars() {
    check_texts(&[
        "Last name, first name   Date of birth\n«PERSON Oltmanns, Wiebke»        «DATE_OF_BIRTH 1971-04-03»\n«PERSON Focken, Tjark»           «DATE_OF_BIRTH 1985-11-05»\n",
        "Last name  Total, EUR  Plan\n«PERSON Oltmanns»   1,200.50    gold\n«PERSON Focken»     1,300.50    gold\n",
        "Last name  a|b\n---------  ---\n«PERSON Oltmanns»   x|y\n«PERSON Focken»     x|y\n",
        "First  name,dob\n«PERSON Wiebke»,«DATE_OF_BIRTH 1971-04-03»\n",
    ]);
}

#[test]
fn a_name_of_sql_may_have_doubled_quotes() {
    check_texts(&["INSERT INTO t (\"Size (\"\")\", \"Last name\") VALUES ('4', '«PERSON Focken»');"]);
}

#[test]
fn an_address_of_two_equally_long_lines_is_no_table() {
    check_texts(&["address: |\n  «LOCATION 4 Rue Haute\n  75001 Paris»\n"]);
}

#[test]
fn a_header_may_begin_with_a_year() {
    check_texts(&["2024 last_name first_name\n   1  «PERSON Oltmanns»     «PERSON Wiebke»\n"]);
}
