//! Finds the values in the segments of HL7 version 2, which would pass for the cells of a table.

use super::{Gaps, Slot};

const HEADER: &str = "MSH|^~\\&";

pub(super) fn assign(text: &str, gaps: &mut Gaps) {
    let is_message = text.contains(HEADER);
    let mut start = 0;
    for line in text.split_inclusive(['\r', '\n']) {
        let has_id =
            matches!(line.as_bytes(), [b'A'..=b'Z', b'A'..=b'Z', b'A'..=b'Z' | b'0'..=b'9', b'|', ..]);
        // An edit has only some segments.
        if has_id && (is_message || line.contains('^')) {
            gaps.assign(start..start + line.len(), |_| Some(Slot::Hl7));
        }
        start += line.len();
    }
}

/// Source: HL7 version 2.5, §2.7.
pub(super) fn escaped(value: &str) -> String {
    let mut text = String::with_capacity(value.len());
    for character in value.replace("\r\n", "\n").chars() {
        match character {
            '|' => text.push_str("\\F\\"),
            '^' => text.push_str("\\S\\"),
            '~' => text.push_str("\\R\\"),
            '&' => text.push_str("\\T\\"),
            '\\' => text.push_str("\\E\\"),
            '\r' | '\n' => text.push_str("\\.br\\"),
            other => text.push(other),
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use aesp_record_model::Vocabulary;

    use crate::{Slot, slots};

    struct NoKeys;

    impl Vocabulary for NoKeys {
        fn knows(&self, _: &str) -> bool {
            false
        }
    }

    #[test]
    fn a_value_in_a_segment_has_the_escapes_of_hl7() {
        let text = "MSH|^~\\&|A\rPID|1||1||Trew||||||@|\r";
        let at = text.find('@').unwrap();
        assert_eq!(slots(text, std::slice::from_ref(&(at..at + 1)), &NoKeys), [Slot::Hl7]);
        assert_eq!(Slot::Hl7.write("A & B | \"C\"\n5").unwrap(), "A \\T\\ B \\F\\ \"C\"\\.br\\5");
    }
}
