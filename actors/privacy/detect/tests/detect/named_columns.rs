//! Tables with a person in each column, and her name above it.

use crate::marked::check_texts;

#[test]
fn a_heading_may_be_a_name() {
    check_texts(&[
        "Field,«PERSON Ann Trew»,«PERSON Bob Polglase»\nDate of birth,«DATE_OF_BIRTH 1980-01-02»,«DATE_OF_BIRTH 1975-03-04»\n\
         Email,«EMAIL_ADDRESS a@x.org»,«EMAIL_ADDRESS b@x.org»\n",
        "| | «PERSON Ann Trew» | «PERSON Bob Polglase» |\n|---|---|---|\n| DOB | «DATE_OF_BIRTH 1980-01-02» | «DATE_OF_BIRTH 1975-03-04» |\n\
         | Email | «EMAIL_ADDRESS a@x.org» | «EMAIL_ADDRESS b@x.org» |\n",
        "<table><tr><th><th>«PERSON Ann Trew»<th>«PERSON Bob Polglase»\
         <tr><th>Email<td>«EMAIL_ADDRESS a@x.org»<td>«EMAIL_ADDRESS b@x.org»</table>",
    ]);
}

#[test]
fn other_headings_stay() {
    check_texts(&[
        "Field,First Applicant,Second Applicant\nDate of birth,«DATE_OF_BIRTH 1980-01-02»,«DATE_OF_BIRTH 1975-03-04»\n\
         Email,«EMAIL_ADDRESS a@x.org»,«EMAIL_ADDRESS b@x.org»\n",
    ]);
}
