//! Signs that only look like escapes.

use aesp_detect::{Detector, Hints};

use crate::marked::check_texts;

#[test]
fn two_initials_after_a_key_are_no_quoted_printable() {
    check_texts(&[
        "OWNER=«EMAIL_ADDRESS EBrown@example.org»\n",
        "user=«EMAIL_ADDRESS CDavis@example.org» last_name=«PERSON Rosevear»\n",
        "https://example.org/?x=«EMAIL_ADDRESS ED.SMITH@example.org»&a=1",
        "run --user=«EMAIL_ADDRESS DFox@example.org»",
        "Server=db;User=DBadmin;Password=«PASSWORD EAgle2024x»;",
        "last_name=«PERSON EBrown»\n",
    ]);
}

#[test]
fn a_name_may_follow_a_backslash() {
    check_texts(&[
        "C:\\Users\\«EMAIL_ADDRESS nancy@example.org»\\Desktop",
        "\\\\server\\share\\«EMAIL_ADDRESS nancy@example.org»",
        "C:\\Program Files\\App\\«EMAIL_ADDRESS nancy@example.org»",
        "AzureAD\\«EMAIL_ADDRESS rob@example.org» signed in",
        "path = 'C:\\\\Users\\\\«EMAIL_ADDRESS tom@example.org»'",
        "'C:\\\\tmp\\n«EMAIL_ADDRESS ada@example.org»'",
        "'EMAIL\\n«EMAIL_ADDRESS ada@example.org»'",
    ]);
}

#[test]
fn such_a_value_is_what_is_written() {
    for (text, value) in [
        ("OWNER=EBrown@example.org", "EBrown@example.org"),
        (r"C:\Users\nancy@example.org\a", "nancy@example.org"),
    ] {
        let findings = Detector::builtin().scan_text(text, &Hints::default()).unwrap();
        assert_eq!(findings[0].value, value);
    }
}
