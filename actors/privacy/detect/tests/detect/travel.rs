//! Passengers, their documents, and the frames that analysts print of them.

use crate::{details::after, marked::check_texts};

#[test]
fn the_index_of_a_pivot_table_has_its_name_for_a_key() {
    check_texts(&[
        "year       2025  2026\nlast_name            \n«PERSON Jones»         1     0\n«PERSON Oldenkamp»     0     1",
    ]);
}

#[test]
fn aligned_rows_without_a_header_need_a_common_given_name() {
    check_texts(&[
        "8     «PERSON Anna»  «PERSON Hughes»  «DATE_OF_BIRTH 1968-03-18»  1056.5\n9  «PERSON Michael»   «PERSON Quist»  «DATE_OF_BIRTH 1969-03-10»  1063.5\n",
        "7  Alien    Horror  1979-03-18  1056.5\n8   Heat     Crime  1995-03-10  1063.5\n9   Jaws  Thriller  1975-03-11  1070.5\n",
    ]);
}

#[test]
fn a_manifest_has_its_own_headings() {
    check_texts(&[
        "Ticket,Pax Name,Pax\n1,«PERSON SMITH/JOHN MR»,2\n2,«PERSON TREWIN/OSCAR MSTR»,1\n",
        "dob,doc_no,Travel document\n«DATE_OF_BIRTH 1974-11-02»,«NATIONAL_ID 533812907»,«NATIONAL_ID 533812908»\n",
        "full_name,doc_no\n«PERSON Ann Trewin»,533812907\n",
        "Passager;Né le\n«PERSON Maëlle Kerbrat»;«DATE_OF_BIRTH 05/10/1969»\n",
    ]);
}

#[test]
fn a_hotel_and_a_destination_are_no_people() {
    check_texts(&["name,stars,phone\nHotel Artemide,4,«PHONE_NUMBER +39 06 489911»\n"]);
    let later = after("first_name,last_name\nFlorence,Trewin\n");
    assert_eq!(later("[{'destination': 'Florence'}]"), "[{'destination': 'Florence'}]");
}
