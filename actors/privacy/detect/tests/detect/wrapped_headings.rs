//! Headings of two lines.

use crate::marked::check_texts;

#[test]
fn both_lines_give_the_key() {
    let rows = "«PERSON Trew»      «DATE_OF_BIRTH 1980-01-02»  12\n«PERSON Polglase»  «DATE_OF_BIRTH 1975-03-04»  7\n";
    let rule = "--------  ----------  -----\n";
    for header in [
        "Last      Date of     Order\nname      birth       total\n",
        "          Date of\nSurname   birth       Total\n",
        "Surname   Date of     Total\n          birth\n",
    ] {
        check_texts(&[&format!("{header}{rule}{rows}"), &format!("{header}{rows}")]);
    }
    check_texts(&[
        "id,\"Date of\nbirth\",\"Last\nname\"\n1,«DATE_OF_BIRTH 1980-01-02»,«PERSON Trew»\n",
        "+------+------------+\n| Last | Date of    |\n| name | birth      |\n+======+============+\n\
         | «PERSON Trew» | «DATE_OF_BIRTH 1980-01-02» |\n+------+------------+\n",
    ]);
}

#[test]
fn a_first_row_is_no_heading() {
    check_texts(&[
        "Surname   Plan\n«PERSON Street»    Gold\n«PERSON Polglase»  Basic\n«PERSON Trew»      Gold\n«PERSON Byron»     Gold\n«PERSON Renner»    Gold\n",
    ]);
}
