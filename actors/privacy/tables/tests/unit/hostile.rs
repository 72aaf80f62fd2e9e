use aesp_record_model::{
    Event, Input, Records,
    testing::{Common, read_with},
};
use proptest::prelude::*;

#[rustfmt::skip]
const PIECES: [&str; 41] = [
    "name", "dob", "Value", "Marit", "1984", "山", "é", "\u{301}", "\u{feff}", "\u{a0}", ",", ";", "\t", "|", "│", " ", "   ", "\n", "\n", "\r", "\"", "'",
    "\\", "---", "+", "=", "(", ")", "*", "1:", "@@ ", "name,dob\n", "| name | dob |\n", "name   dob\n", "-[ RECORD 1 ]\n", "*** 1. row\n",
    "INSERT INTO t (a) VALUES (", "COPY t (a) FROM stdin\n", "CREATE TABLE t (", "$$", "\n('",
];

/// Each would take minutes if a reader searched the rest of the text from every line.
#[test]
fn lines_that_only_begin_tables_are_read_once() {
    for line in ["| 1 | 2 |\n", "| a\n|--|--|\n", "name,dob\n", "into t values (\\\"?\\\")\n", "insert /* ("]
    {
        assert_eq!(read_with(crate::read, &line.repeat(3_000)), "", "{line:?}");
    }
}

proptest! {
    #[test]
    fn ranges_are_ordered_and_hold_the_values(pieces in prop::collection::vec(prop::sample::select(&PIECES[..]), 0..40)) {
        let text = format!("é{}", pieces.concat());
        let mut records = Records::default();
        let ranges = crate::read(Input { text: &text, start: 2, vocabulary: &Common }, &mut records);
        prop_assert_eq!(records.depth(), 0);
        prop_assert!(ranges.windows(2).all(|pair| pair[0].end <= pair[1].start));
        prop_assert!(ranges.iter().all(|range| range.start >= 2 && text.get(range.clone()).is_some()));
        for event in records.events() {
            if let Event::Value(value) = event {
                prop_assert!(text.get(value.span.clone()).is_some());
                let is_in_table = ranges.iter().any(|range| range.start <= value.span.start && value.span.end <= range.end);
                // A quoted cell of a file without a known heading is read on its own, and has no key.
                prop_assert!(is_in_table || value.key.is_none());
            }
        }
    }
}
