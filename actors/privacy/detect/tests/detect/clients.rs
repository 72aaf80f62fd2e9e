//! What the clients of databases and directories print.

use crate::marked::check_texts;

#[test]
fn spark_and_cqlsh_expand_their_rows() {
    check_texts(&[
        "-RECORD 0------------\n last_name | «PERSON Carlyon»\n plan      | Gold\n-RECORD 1------------\n last_name | «PERSON Hosken»\n",
        "@ Row 1\n-----------+--------\n last_name | «PERSON Carlyon»\n plan      | Gold\n\n@ Row 2\n-----------+--------\n last_name | «PERSON Hosken»\n\n(2 rows)\n",
    ]);
}

#[test]
fn clickhouse_has_its_headings_in_the_border() {
    check_texts(&[
        "   ┌─last_name─┬─plan─┬────────dob─┐\n1. │ «PERSON Carlyon»   │ Gold │ «DATE_OF_BIRTH 1981-01-02» │\n   └───────────┴──────┴────────────┘\n",
        "┌─last_name─┐\n│ «PERSON Carlyon»   │\n│ «PERSON Hosken»    │\n└───────────┘\n",
        "┌─ Last name ─┐\n│ Type Here   │\n└─────────────┘\n",
    ]);
}

#[test]
fn r_prints_a_line_for_each_column() {
    check_texts(&[
        "'data.frame':\t2 obs. of  3 variables:\n $ id       : int  1 2\n $ last_name: chr  \"«PERSON Carlyon»\" \"«PERSON Hosken»\"\n $ plan     : chr  \"Gold\" \"Tin\"\n",
        "Rows: 2\nColumns: 2\n$ last_name <chr> \"«PERSON Carlyon»\", \"«PERSON Hosken»\"\n$ dob       <date> «DATE_OF_BIRTH 1981-01-02», «DATE_OF_BIRTH 1975-03-04»\n",
    ]);
}

#[test]
fn a_hash_of_redis_alternates_fields_and_values() {
    check_texts(&[
        "1) \"last_name\"\n2) \"«PERSON Carlyon»\"\n3) \"plan\"\n4) \"Gold\"\n5) \"dob\"\n6) \"«DATE_OF_BIRTH 1981-01-02»\"\n",
        "1) 1) \"1700000000000-0\"\n   2) 1) \"last_name\"\n      2) \"«PERSON Carlyon»\"\n",
        "1) \"last_name\"\n2) \"plan\"\n3) \"first_name\"\n4) \"dob\"\n",
    ]);
}

#[test]
fn passwd_has_the_names_of_people() {
    check_texts(&[
        "syslog:x:104:110:Log Daemon:/home/syslog:/bin/false\nwc:x:1001:1001:«PERSON Wenna Carlyon»,,,:/home/wc:/bin/bash\n\
                   ubuntu:x:1000:1000:Ubuntu:/home/ubuntu:/bin/bash\n",
    ]);
}
