//! Texts that Python has printed as one string.

use crate::marked::check_texts;

#[test]
fn a_table_in_a_string_is_read() {
    check_texts(&[
        r"b'name,dob\n«PERSON Ann Lee»,«DATE_OF_BIRTH 1980-01-02»\n'",
        r"'last_name,dob\r\n«PERSON Lee»,«DATE_OF_BIRTH 1980-01-02»\r\n'",
        r#"b"last_name,dob\n«PERSON O'Neil»,«DATE_OF_BIRTH 1980-01-02»\n""#,
        r"(b'last_name\tdob\n«PERSON M\xc3\xbcller»\t«DATE_OF_BIRTH 1980-01-02»\n', b'')",
        r"Out[3]: 'last_name,dob\n«PERSON Lee»,«DATE_OF_BIRTH 1980-01-02»\n'",
        "Reading the file\nb'last_name,dob\\n«PERSON Lee»,«DATE_OF_BIRTH 1980-01-02»\\n'\nDone\n",
        r"b'last_name,dob,note\n«PERSON Lee»,«DATE_OF_BIRTH 1980-01-02»,cut of",
    ]);
}

#[test]
fn a_template_is_no_data() {
    check_texts(&[r"b'last_name,dob\n%s,%s\n'", r"'password: {}\nlast_name: {}\n'"]);
}
