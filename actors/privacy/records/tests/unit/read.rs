use aesp_record_model::testing::Common;

use super::*;

#[test]
fn words_times_and_sentences_reach_no_parser() {
    for text in ["gold", "2024-01-15T10:30:00Z", "It's a fine day (mostly), isn't it?", ""] {
        assert!(shape(text.as_bytes()) != Shape::Structured, "{text}");
        assert_eq!(read(text, &Common).events(), []);
    }
}
