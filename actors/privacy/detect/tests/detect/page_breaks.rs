//! Tables that a converter has taken out of a document of several pages.

use crate::marked::check_texts;

#[test]
fn an_aligned_table_goes_on_after_a_footer() {
    check_texts(&[
        "Last name    Date of birth\n«PERSON Quill»        «DATE_OF_BIRTH 1980-02-03»\n\n      Page 1 of 2\n\x0c«PERSON Vole»         «DATE_OF_BIRTH 1958-06-07»\n",
        "Last name    Date of birth\n«PERSON Quill»        «DATE_OF_BIRTH 1980-02-03»\n\n      Page 1 of 2\n\x0c«PERSON Vole»   «DATE_OF_BIRTH 1958-06-07»\n«PERSON Pike»   «DATE_OF_BIRTH 1960-01-01»\n",
    ]);
}

#[test]
fn a_row_that_heads_the_next_page_keeps_its_keys() {
    check_texts(&[
        "| Last name | Room |\n|---|---|\n| «PERSON Aumont» | 4 |\n\n-----\n\n| «PERSON Voss» | 5 |\n|---|---|\n| «PERSON Pyle» | 6 |\n\n| Item | Price |\n|---|---|\n| Lamp | 12 |\n",
    ]);
}
