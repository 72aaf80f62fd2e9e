//! Rows of CSV and TSV with fewer cells than their header.

use crate::marked::check_texts;

#[test]
fn a_short_row_may_begin_like_a_comment() {
    check_texts(&[
        "id,last_name,dob,plan\n1,«PERSON Carlyon»,,gold\n# 2,«PERSON Hosken»,«DATE_OF_BIRTH 1975-03-04»\n",
        "id\tlast_name\tplan\n#1\t«PERSON Carlyon»\n# 2\t«PERSON Hosken»\n// 3\t«PERSON Rowse»\n",
        "id,last_name,plan\n1,«PERSON Carlyon»,gold\n# Checked by Sales, Support\n# columns: id,last_name\n",
    ]);
}

#[test]
fn a_row_may_have_one_cell() {
    check_texts(&[
        "last_name,plan\n«PERSON Carlyon»,gold\n«PERSON Hosken»\n",
        "last_name\tplan\n«PERSON Carlyon»\tgold\n«PERSON Hosken»\n«PERSON van Rowse»\n«PERSON Trew»\ttin\n",
        "last_name,plan\n«PERSON Hosken»\n«PERSON Rowse»\n«PERSON Carlyon»,gold\n",
        "last_name,plan\n«PERSON Carlyon»,gold\nDone\n",
        "last_name,plan\n«PERSON Carlyon»,gold\n\nOpening Hours\n",
    ]);
}

#[test]
fn cells_keep_their_columns_without_the_tabs_of_empty_ones() {
    let table = "id\tlast_name\tdob\tplan\n1\t«PERSON Carlyon»\t«DATE_OF_BIRTH 1981-01-02»\tGold\n";
    for row in [
        "«PERSON Hosken»\t«DATE_OF_BIRTH 1975-03-04»\tTin",
        "«PERSON Hosken»\t«DATE_OF_BIRTH 1975-03-04»",
        "2\t«DATE_OF_BIRTH 1975-03-04»\tTin",
        "2\t«PERSON Hosken»",
    ] {
        check_texts(&[&format!("{table}{row}\n")]);
    }
}
