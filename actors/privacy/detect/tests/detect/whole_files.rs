//! A file gets the same masks however a tool prints all of it.

use crate::marked::check_texts;

const FILES: [&str; 12] = [
    "Invoice 2026-031\n\n«PERSON Marit Oldenkamp»\n«LOCATION Lindenallee 14»\n«LOCATION 28195 Bremen»\n\nplease pay\n",
    "«PERSON Mr John Smith»\n«LOCATION 8 Heron Lane»\n«LOCATION Truro TR1 2AB»\n",
    "Ship to: «PERSON Ann Trew»\n«LOCATION 12 Fore St»\n«LOCATION Truro TR1 2AB»\n",
    "## Last name\n«PERSON Trew»\n",
    "### Full name\n\n«PERSON Ann Polglase»\n\n### Date of birth\n\n«DATE_OF_BIRTH 1984-03-02»\n",
    "WEBVTT\n\n00:01.000 --> 00:04.000\n<v «PERSON Ann Trew»>Hello\n\n00:05.000 --> 00:06.000\n<v «PERSON John Smith»>Hi\n",
    "[09:14] «PERSON Sarah Nance»: the parcel is late\n[09:15] «PERSON Jowan Trew»: sorry\n",
    "## «PERSON John Smith»\n\n- Email: «EMAIL_ADDRESS js7@post.example»\n",
    "Thanks,\n«PERSON John Smith»\nHead of Sales\nEmail: «EMAIL_ADDRESS js7@post.example»\n",
    "«PERSON John Smith»\n«EMAIL_ADDRESS q7@post.example»\n",
    "«PERSON John Smith»: «PHONE_NUMBER (415) 555-0184»\nFront Desk: «PHONE_NUMBER (415) 555-0186»\n",
    "htpasswd -bc users app «PASSWORD {a12}»\n",
];

fn check_printed(head: &str, margin: impl Fn(usize) -> String) {
    for file in FILES {
        let lines = file.lines().enumerate().map(|(index, line)| format!("{}{line}\n", margin(index + 1)));
        check_texts(&[&format!("{head}{}", String::from_iter(lines))]);
    }
}

#[test]
fn a_file_is_masked_with_and_without_a_byte_order_mark() {
    check_printed("", |_| String::new());
    check_printed("\u{feff}", |_| String::new());
}

#[test]
fn an_added_file_is_masked_in_its_diff() {
    check_printed("--- /dev/null\n+++ b/notes\n@@ -0,0 +1,9 @@\n", |_| "+".to_owned());
}

#[test]
fn a_removed_file_is_masked_in_its_diff() {
    check_printed("--- a/notes\n+++ /dev/null\n@@ -1,9 +0,0 @@\n", |_| "-".to_owned());
}

#[test]
fn a_file_is_masked_behind_its_line_numbers() {
    check_printed("", |number| format!("{number:6}\t"));
}
