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
