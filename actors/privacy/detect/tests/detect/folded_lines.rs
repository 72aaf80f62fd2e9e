//! Values that go on in the next line.

use aesp_detect::{Detector, Hints};
use proptest::prelude::*;

use crate::marked::check_texts;

fn values(text: &str) -> Vec<String> {
    let findings = Detector::builtin().scan_text(text, &Hints::default()).unwrap();
    findings.into_iter().map(|finding| finding.value).collect()
}

#[test]
fn a_property_may_be_folded_anywhere() {
    let expected = ["4539 1488 0343 6467", "ben.trew@post.example", "NL91ABNA0417164300"];
    let note = format!("Refund to {}\\, tell {} or use {} soon", expected[0], expected[1], expected[2]);
    for head in ["BEGIN:VEVENT\r\nDESCRIPTION:", "BEGIN:VCARD\r\nNOTE;LANGUAGE=en:", "DESCRIPTION:"] {
        for at in 1..note.len() {
            let text = format!("{head}{}\r\n {}\r\nUID:1\r\n", &note[..at], &note[at..]);
            assert_eq!(values(&text), expected, "{text:?}");
        }
    }
}

#[test]
fn a_number_may_be_folded_at_its_spaces() {
    let layouts = [
        ["Subject: Refund to ", "\r\n ", " today\r\n\r\nHello\r\n"],
        ["Subject: Refund to ", "\n\t", " today\n"],
        ["id: 1\nnote: Refund to ", "\n  ", " soon.\n"],
        ["calls:\n- id: 1\n  note: 'Called: refund to ", "\n    ", " soon.'\n"],
        ["calls:\n  - Refund to ", "\n    ", " soon.\n"],
        ["note: >-\n  Refund to ", "\n  ", " soon.\n"],
        ["note:\n  The customer called and wants the refund sent to ", "\n  ", " soon.\n"],
        ["note: \"Refund to ", "\\\n  \\ ", " soon.\"\n"],
        ["- {id: 1, note: Refund to ", "\n    ", " soon}\n"],
        ["{'id': 1,\n 'note': 'Refund to ", " '\n         '", " soon'}"],
        ["('Refund to ", " '\n '", " soon')"],
    ];
    for [before, fold, after] in layouts {
        for value in ["4539 1488 0343 6467", "GB29 NWBK 6016 1331 9268 19", "+44 20 7946 0958"] {
            for (at, _) in value.match_indices(' ') {
                let text = format!("{before}{}{fold}{}{after}", &value[..at], &value[at + 1..]);
                assert_eq!(values(&text), [value], "{text:?}");
            }
        }
    }
}

#[test]
fn other_lines_are_not_joined() {
    check_texts(&[
        "4539 1488\n0343 6467\n",
        "sizes:\n  4539 1488\n  0343 6467\n",
        "note: write to\n  «EMAIL_ADDRESS ben@post.example»\n",
        "list=(\n  \"«EMAIL_ADDRESS ann@post.example»\"\n  \"«EMAIL_ADDRESS ben@post.example»\"\n)\n",
    ]);
}

#[test]
fn a_yaml_scalar_has_all_its_lines() {
    check_texts(&[
        "customer:\n  street: «LOCATION Flat 2,\n    9 Quay Street»\n  last_name: «PERSON van\n    der Brugge»\n  plan: gold\n",
        "id: 1\nstreet:\n  «LOCATION 14 Upper\n  Harbour Row»\nplan: gold\n",
        "- {id: 1, street: «LOCATION 14 Upper\n    Harbour Row»}\n",
        "- {id: 1, last_name: «PERSON van\n    der\n    Brugge», plan: gold}\n",
        "- {id: 1, street: '«LOCATION Flat 2,\n    9 Quay Street»', plan: gold}\n",
    ]);
}

#[test]
fn a_remark_below_a_value_does_not_expose_it() {
    for value in
        ["last_name: Oldenkamp", "password: Wint3r-Otter", "dob: 1981-01-02", "api_key: q7Zx81kkqPw3Lm"]
    {
        let found = values(&format!("id: 1\n{value}\n  changed on 3 May by the help desk\nplan: gold\n"));
        let (_, value) = value.split_once(' ').unwrap();
        assert!(found.iter().any(|one| one.starts_with(value)), "{value}: {found:?}");
    }
}

proptest! {
    #[test]
    fn any_folds_can_be_read(text in r#"(NOTE:|a: |a:|- |\r?\n {0,3}|['"b\\+ é]|4539 ?|a@x\.org){0,30}"#) {
        prop_assert!(Detector::builtin().scan_text(&text, &Hints::default()).is_ok());
    }
}

#[test]
fn a_fold_hides_no_labelled_value_in_a_description() {
    for text in ["Last na\r\n me: «PERSON Bolitho»\\nRoom 4", "Hello\\nPassword: «PASSWORD Tq8v\r\n mz2Lp»"]
    {
        check_texts(&[&format!("BEGIN:VCALENDAR\r\nBEGIN:VEVENT\r\nDESCRIPTION:{text}\r\nEND:VEVENT\r\n")]);
    }
}

#[test]
fn a_repeated_name_is_found_across_a_fold() {
    check_texts(&[
        "BEGIN:VEVENT\r\nATTENDEE;CN=«PERSON Imogen Fairweather»:mailto:«EMAIL_ADDRESS if@example.org»\r\n\
         SUMMARY:Review with «PERSON Imogen Fairwe»\r\n «PERSON ather»\r\nEND:VEVENT\r\n",
    ]);
}
