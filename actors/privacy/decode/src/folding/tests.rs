//! The folded copy and its map.

use proptest::prelude::*;

use super::{FIRST_BYTES, Folded, characters, decode_references};

#[test]
fn each_character_that_folds_is_noticed() {
    for character in
        ('\u{80}'..='\u{ffff}').filter(|character| characters::plain(*character) != Some(*character))
    {
        assert!(FIRST_BYTES[usize::from(character.encode_utf8(&mut [0; 4]).as_bytes()[0])], "{character:?}");
    }
}

#[test]
fn ordinary_text_is_not_copied() {
    for text in [
        "?year=2024&q=a&b",
        "100% of C:\\Windows",
        "Zoë—and 東京タワー",
        "A=\nB=1",
        "aGk==\n",
        "'%4111%'",
        "a[1] =20",
    ] {
        assert!(Folded::new(text).is_none(), "{text}");
    }
}

#[test]
fn a_range_leaves_out_what_was_removed_around_it() {
    let text = "\u{202a}1&nbsp;2\u{200b}3\u{202c}%40";
    let folded = Folded::new(text).unwrap();
    assert_eq!(folded.text, "1 23@");
    assert_eq!(
        [0..4, 1..2, 4..5].map(|range| &text[folded.written(range)]),
        ["1&nbsp;2\u{200b}3", "&nbsp;", "%40"]
    );
}

#[test]
fn references_are_decoded_once_and_not_folded() {
    assert_eq!(
        decode_references("p&amp;ss&#x21; &amp;lt; Ren&eacute;&nbsp;&bogus; &#xd800;"),
        "p&ss! &lt; René\u{a0}&bogus; &#xd800;"
    );
}

proptest! {
    #[test]
    fn each_character_of_the_copy_has_its_own_bytes(text in r"([\\%&=#;\[\]{}0-9A-Fxumn\n\x1b]|\PC|\\u00|%C2|&#|\x1b]8;|\u{200b}){0,40}") {
        let Some(folded) = Folded::new(&text) else { return Ok(()) };
        let mut end = 0;
        for (at, character) in folded.text.char_indices() {
            let written = folded.written(at..at + character.len_utf8());
            prop_assert!(end <= written.start && !written.is_empty() && text.get(written.clone()).is_some());
            end = written.end;
        }
    }
}
