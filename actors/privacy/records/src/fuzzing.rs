//! The fuzz target for all readers (`make fuzz`).

use std::ops::Range;

use aesp_record_model::{Event, MAX_NESTING, Vocabulary};

use crate::{read, slots, table_around};

/// Knows enough keys for the fuzzer to find some.
struct SomeKeys;

impl Vocabulary for SomeKeys {
    fn knows(&self, key: &str) -> bool {
        key.contains(['n', 'p', 'N', 'P'])
    }
}

/// Reads the bytes as a text.
///
/// # Panics
/// If events aren't balanced, a value is empty, or an offset is outside the text or inside a character.
pub fn records(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    let mut depth = 0_usize;
    for event in read(&text, &SomeKeys).events() {
        match event {
            Event::Open { start, .. } => {
                depth += 1;
                assert!(depth <= MAX_NESTING && text.is_char_boundary(*start), "{event:?}");
            }
            Event::Value(value) => {
                assert!(text.get(value.span.clone()).is_some_and(|found| !found.is_empty()), "{event:?}");
            }
            Event::Close { end } => {
                depth = depth.checked_sub(1).expect("a container is open");
                assert!(text.is_char_boundary(*end), "{event:?}");
            }
        }
    }
    assert_eq!(depth, 0);
    headless_tables(&text);
    let spans: Vec<_> = text.match_indices('a').map(|(at, _)| at..at + 1).collect();
    assert_eq!(slots(&text, &spans, &SomeKeys).len(), spans.len());
}

/// Reads the tables around each letter `e`.
fn headless_tables(text: &str) {
    let mut floor = 0;
    for (at, _) in text.match_indices('e') {
        if at >= floor
            && let Some(table) = table_around(text, at..at + 1, floor)
        {
            let is_inside =
                |cell: &Range<usize>| floor <= cell.start && text[..table.end].get(cell.clone()).is_some();
            assert!(table.end > at && table.rows.iter().flatten().all(is_inside), "{table:?}");
            floor = table.end;
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::{prelude::*, sample::Index};

    /// The committed inputs: one for each format, and everything that ever broke.
    fn corpus() -> Vec<Vec<u8>> {
        let folder =
            std::fs::read_dir(concat!(env!("AESP_REPOSITORY"), "/tests/fuzz/corpus/records")).unwrap();
        let mut inputs: Vec<_> = folder.map(|entry| std::fs::read(entry.unwrap().path()).unwrap()).collect();
        inputs.sort();
        inputs
    }

    #[test]
    fn the_corpus_does_no_harm_wherever_it_is_cut() {
        let inputs = corpus();
        assert!(!inputs.is_empty());
        for input in &inputs {
            for at in (0..input.len()).step_by(5) {
                super::records(&input[..at]);
                super::records(&input[at..]);
            }
        }
    }

    #[test]
    fn fragments_of_all_formats_do_no_harm() {
        let inputs = corpus();
        let fragment = (any::<Index>(), any::<Index>(), 1..120_usize, "[é→：\"'\\\\\n({\\[<]?");
        proptest!(|(fragments in prop::collection::vec(fragment, 1..12))| {
            let mut text = Vec::new();
            for (input, start, length, sign) in fragments {
                let input: &Vec<u8> = input.get(&inputs);
                text.extend(input[start.index(input.len())..].iter().take(length));
                text.extend(sign.bytes());
            }
            super::records(&text);
        });
    }
}
