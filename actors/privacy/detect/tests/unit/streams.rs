//! Streams, however they are cut.

use proptest::prelude::*;
use serde_json::json;

use super::{drawn, tricky_text};
use crate::{
    Detector, Error, MAX_HELD_BYTES, Place, StreamScanner,
    fuzzing::{detect_stream, masked, streamed},
};

fn scanner() -> StreamScanner {
    StreamScanner::new(Detector::builtin(), None, Vec::new())
}

fn cut(text: &str, length: usize) -> Vec<&str> {
    let starts = (0..text.len()).step_by(length);
    starts.map(|at| &text[text.ceil_char_boundary(at)..text.ceil_char_boundary(at + length)]).collect()
}

#[test]
fn a_chunk_is_held_until_its_sentence_ends() {
    let mut scanner = scanner();
    let mut push = |chunk: &str| scanner.push(chunk.into()).unwrap();
    assert_eq!(push(r#"{"progress":1,"by":"a@x.org"}"#)[0].findings.len(), 1);
    assert!(push(r#"{"stdout":"Write to ada@exa"}"#).is_empty());
    assert!(push(r#"{"stderr":"warning\n"}"#).is_empty());
    let chunks = push(r#"{"stdout":"mple.org today. ","z":"b@x.org"}"#);
    let shown: Vec<_> = chunks.iter().map(|chunk| masked(&chunk.json, &chunk.findings)).collect();
    let last = r#"{"stdout":" today. ","z":"[EMAIL_ADDRESS]"}"#;
    assert_eq!(shown, [r#"{"stdout":"Write to [EMAIL_ADDRESS]"}"#, r#"{"stderr":"warning\n"}"#, last]);
    let first = &chunks[0].findings[0];
    let rest = &chunks[2].findings[0];
    assert_eq!(
        (&*first.value, &*first.pointer, first.start..first.end),
        ("ada@example.org", "/stdout", 9..16)
    );
    assert_eq!((rest.place, rest.start..rest.end, rest.record), (Place::Continuation, 0..8, first.record));
    assert!(push(r#""c@x.org""#).is_empty());
    assert_eq!(scanner.finish().unwrap()[0].findings[0].value, "c@x.org");
}

#[test]
fn values_over_lines_and_windows_are_found_whole() {
    let key = drawn(&format!(
        "-----BEGIN {{}}PRIVATE KEY-----\n{}-----END PRIVATE KEY-----",
        "{a64}\n".repeat(300)
    ));
    let mails = "x ada@example.org ".repeat(2_500);
    let text = format!("key\n{key}\nQuill. Zoë\nQuill\nPhone:\n555 0132\n{mails}");
    let expected = format!(
        "key\n[PRIVATE_KEY]\n[PERSON]\nPhone:\n[PHONE_NUMBER]\n{}",
        "x [EMAIL_ADDRESS] ".repeat(2_500)
    );
    for length in [61, 5_000, text.len()] {
        let (masked, values) = streamed(&cut(&text, length)).unwrap();
        assert!(masked == expected && values[0] == key, "{length}: {masked:.200}");
    }
}

/// Returns what a text that arrives in small pieces still shows of these values.
fn shown<'v>(text: &str, values: &[&'v str]) -> Vec<&'v str> {
    let (masked, _) = streamed(&cut(text, 23)).unwrap();
    assert_eq!(masked, streamed(&[text]).unwrap().0);
    values.iter().copied().filter(|value| masked.contains(value)).collect()
}

#[test]
fn a_header_applies_to_every_later_row() {
    let row = "7,Marit Oldenkamp,marit@post.example,1984-03-09,paid. Thanks\n";
    let damage = "8,Ilse Brandvold,,1990-02-01,\"called twice\nwants a refund\"\n\n9,Piet Haverkorn\n";
    let csv =
        format!("id,name,email,dob,note\n{}{damage}10,Tobias Renner,,1979-11-21,fine\n", row.repeat(40));
    let values = ["Oldenkamp", "1984", "Brandvold", "1990", "Haverkorn", "Renner", "1979", "refund", "fine"];
    assert_eq!(shown(&csv, &values), ["refund", "fine"]);
    for (head, row) in [
        ("| Surname | Plan |\n|---|---|\n", "| Oldenkamp | gold |\n"),
        ("plan\tlast_name\n", "gold\tOldenkamp\n"),
        ("SURNAME      PLAN\n", "Oldenkamp    gold\n"),
        ("INSERT INTO people (plan, last_name) VALUES\n", "('gold', 'Oldenkamp'),\n"),
    ] {
        assert_eq!(shown(&format!("{head}{}", row.repeat(12)), &["Oldenkamp", "gold"]), ["gold"], "{head}");
    }
}

#[test]
fn the_keys_of_a_block_apply_to_its_later_lines() {
    let filler = |line: &str| line.repeat(6);
    for text in [
        format!("customer:\n{}  name: Oldenkamp\n", filler("  plan: gold\n")),
        format!("passwords:\n{}  - Oldenkamp\nplan: gold\n", filler("  - Wint3r-Otter\n")),
        format!("kind: Secret\nmetadata:\n{}stringData:\n  dsn: Oldenkamp\n", filler("  tier: gold\n")),
        format!("BEGIN:VCARD\r\n{}N:Oldenkamp;Marit;;;\r\nEND:VCARD\r\n", filler("CATEGORIES:gold\r\n")),
    ] {
        assert_eq!(shown(&text, &["Oldenkamp", "Otter", "gold"]), ["gold"], "{text}");
    }
}

#[test]
fn a_stream_holds_only_so_much_and_stays_failed() {
    let mut scanner = scanner();
    assert!(scanner.push(br#""no end""#.into()).unwrap().is_empty());
    let filler = json!([]).to_string() + &" ".repeat(MAX_HELD_BYTES);
    assert_eq!(scanner.push(filler.into()).unwrap_err(), Error::TooMuchHeld);
    assert_eq!(scanner.finish().unwrap_err(), Error::TooMuchHeld);
}

proptest! {
    #[test]
    fn any_cut_gives_the_same_masked_text(lengths: [u8; 4], text in tricky_text()) {
        detect_stream(&[&lengths, text.as_bytes()].concat());
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(8))]
    #[test]
    fn also_in_text_without_line_ends(length in 100..9_000_usize, text in tricky_text()) {
        let text = (text.replace('\n', " ") + "=").repeat(30_000 / (text.len() + 1));
        prop_assert_eq!(streamed(&cut(&text, length)), streamed(&[&text]));
    }
}
