//! The repair of damaged rows must leave a valid file alone.

use aesp_records::{Event, read};
use proptest::prelude::*;

use crate::Common;

const COLUMNS: [(&str, &[&str]); 6] = [
    ("email", &["a@post.example", "b7@post.example"]),
    ("last_name", &["Trew", "van der Veen", "Lee, Jr.", ""]),
    (
        "notes",
        &["ok", "", "called\nwants refund", "a, b\n\n2 more; c", "said \"no\"\n12", "paid 1,200\nowes 3,400"],
    ),
    ("zip", &["02134", "TR1 2AB", ""]),
    ("address", &["12 Fore St", "Flat 2\n9 Ash Road\nTruro", "Mill Lane, Leeds"]),
    ("total", &["12", "7.50", "open", "5 EUR"]),
];

proptest! {
    #![proptest_config(ProptestConfig { cases: 2_000, rng_seed: prop::test_runner::RngSeed::Fixed(4180), ..ProptestConfig::default() })]

    #[test]
    fn each_cell_of_a_valid_file_has_its_heading(
        columns in Just(COLUMNS.to_vec()).prop_shuffle(),
        rows in prop::collection::vec(prop::array::uniform6(0..12_usize), 1..6),
        delimiter in prop::sample::select(&[",", ";", "\t"]),
    ) {
        let mut text = Vec::from_iter(columns.iter().map(|(key, _)| *key)).join(delimiter) + "\n";
        let mut expected = Vec::new();
        for row in rows {
            for ((key, values), choice) in columns.iter().zip(row) {
                let value = values[choice % values.len()].replace('"', "\"\"");
                let quote = if value.contains(['"', '\n']) || value.contains(delimiter) { "\"" } else { "" };
                let start = text.len() + quote.len();
                expected.extend((!value.is_empty()).then_some((*key, start..start + value.len())));
                text.extend([quote, &value, quote, delimiter]);
            }
            text.pop();
            text.push('\n');
        }
        let records = read(&text, &Common);
        for (key, span) in expected {
            let is_cell = |event: &Event<'_>| {
                matches!(event, Event::Value(value) if value.span == span && value.key.as_deref() == Some(key))
            };
            prop_assert!(records.events().iter().any(is_cell), "{key} at {span:?} of\n{text}");
        }
    }
}
