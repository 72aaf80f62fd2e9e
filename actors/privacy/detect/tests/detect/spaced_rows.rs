//! Rows that single spaces part, and whose cells have several words.

use crate::marked::check_texts;

#[test]
fn further_words_shift_no_column() {
    check_texts(&[
        "name dob city\n«PERSON Ann» «DATE_OF_BIRTH 1980-01-02» «LOCATION New York»\n«PERSON Bob» «DATE_OF_BIRTH 1975-03-04» «LOCATION Leeds»\n",
        "id first_name last_name dob note\n1 «PERSON Ann» «PERSON Trew» «DATE_OF_BIRTH 1980-01-02» called twice\n",
        "name dob address\n«PERSON Ann Trew» «DATE_OF_BIRTH 1980-01-02» «LOCATION 12 Mill Lane»\n",
        "name email city dob\n«PERSON Ann Trew» «EMAIL_ADDRESS ann@x.org» «LOCATION New York» «DATE_OF_BIRTH 1980-01-02»\n",
        "last_name dob city\n«PERSON Trew» «DATE_OF_BIRTH 2 Jan 1980» «LOCATION Leeds»\n",
        "email first_name last_name note\n«EMAIL_ADDRESS a@x.org» «PERSON Ann» «PERSON Trew» called twice\n",
        "email name address\n«EMAIL_ADDRESS a@x.org» «PERSON Ann van Trew» «LOCATION 12 Mill Lane»\n",
    ]);
}

#[test]
fn a_header_may_be_a_comment() {
    check_texts(&[
        "#Fields: id last_name dob\n1 «PERSON Trew» «DATE_OF_BIRTH 1981-03-14»\n",
        "# id last_name dob\n1 «PERSON Trew» «DATE_OF_BIRTH 1981-03-14»\n",
        "#fields\tid\tlast_name\tdob\n#types\tcount\tstring\tstring\n1\t«PERSON Trew»\t«DATE_OF_BIRTH 1981-03-14»\n#close\t2020\n",
        "# first_name last_name\nprint Names\n",
    ]);
}
