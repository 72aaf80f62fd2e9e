//! Says in one pass what kinds of bytes a text has, so that the searches that can't succeed are skipped.

/// A set of kinds of bytes.
#[derive(Clone, Copy)]
pub struct Classes(u8);

const TABLE: [u8; 256] = {
    let mut table = [0; 256];
    let mut byte = 0;
    while byte < table.len() {
        table[byte] = Classes::of_byte(byte as u8).0;
        byte += 1;
    }
    table
};

impl Classes {
    /// A digit of ASCII.
    pub const DIGIT: Self = Self(1);
    /// A capital letter of ASCII.
    pub const CAPITAL: Self = Self(1 << 1);
    /// The space.
    pub const SPACE: Self = Self(1 << 2);
    /// An address, a token or a mask may stand at it.
    pub const SIGN: Self = Self(1 << 3);
    /// It may begin an escape or a terminal sequence, is a NUL, or lies beyond ASCII.
    pub const FOLDING: Self = Self(1 << 4);
    /// A control character, a quote, `(` or `|`, which may set a value off.
    pub const DELIMITER: Self = Self(1 << 5);
    const BRACE: Self = Self(1 << 6);
    /// Any other byte but a small letter or `_`.
    pub const OTHER: Self = Self(1 << 7);

    const fn of_byte(byte: u8) -> Self {
        match byte {
            b'a'..=b'z' | b'_' => Self(0),
            b'0'..=b'9' => Self::DIGIT,
            b'A'..=b'Z' => Self::CAPITAL,
            b' ' => Self::SPACE,
            b'@' | b':' | b'<' | b'[' => Self::SIGN,
            b'\\' | b'%' | b'&' | b'=' | 0 | 0x1b | 0x80.. => Self::FOLDING,
            1..b' ' | b'"' | b'\'' | b'(' | b'|' => Self::DELIMITER,
            b'{' => Self::BRACE,
            _ => Self::OTHER,
        }
    }

    /// Returns the kinds of bytes that a text has.
    #[inline]
    pub fn of(text: &[u8]) -> Self {
        let of_bytes =
            |bytes: &[u8]| bytes.iter().fold(0, |classes, byte| classes | TABLE[usize::from(*byte)]);
        // The last block overlaps the others, which spares a second loop whose end the processor can't predict.
        let Some(last) = text.last_chunk::<8>() else { return Self(of_bytes(text)) };
        let blocks = text.as_chunks::<8>().0;
        Self(blocks.iter().fold(of_bytes(last), |classes, block| classes | of_bytes(block)))
    }

    /// Leaves out the colon of a URL's scheme and the braces of its template, which are signs of nothing, and a query too short for a value.
    #[inline]
    pub fn of_value(text: &[u8]) -> Self {
        match text.strip_prefix(b"https://").or_else(|| text.strip_prefix(b"git://")) {
            Some([rest @ .., b'?', b'a'..=b'z', b'=', b'0'..=b'9']) => {
                Self::of(rest).and(Self::DIGIT).and(Self::OTHER)
            }
            Some(rest) => Self(Self::of(rest).0 & !Self::BRACE.0).and(Self::OTHER),
            None => Self::of(text),
        }
    }

    /// Returns whether the text is more than one word or a URL without a query, in which the readers find nothing.
    #[inline]
    pub fn may_have_records(self) -> bool {
        self.has(Self::SPACE.and(Self::SIGN).and(Self::FOLDING).and(Self::DELIMITER).and(Self::BRACE))
    }

    /// Returns whether the text has only small letters, and signs that join them: `in_progress`, `example.org/a`.
    #[inline]
    pub fn is_lower_case_word(self) -> bool {
        self.0 & !Self::OTHER.0 == 0
    }

    /// Returns the union of two sets.
    #[inline]
    pub const fn and(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// Returns whether it has any of these.
    #[inline]
    pub fn has(self, classes: Self) -> bool {
        self.0 & classes.0 != 0
    }

    /// Returns whether the text has only ASCII's letters and `_`.
    #[inline]
    pub fn is_plain_name(self) -> bool {
        self.0 & !Self::CAPITAL.0 == 0
    }
}

#[cfg(test)]
mod tests {
    use aesp_records::Vocabulary;

    use super::Classes;

    struct EveryName;

    impl Vocabulary for EveryName {
        fn knows(&self, _: &str) -> bool {
            true
        }
    }

    #[test]
    fn no_text_is_skipped_in_which_the_readers_find_records() {
        let forms = [
            "password?hunter22",
            "email?ada?bo?",
            "?password?'hunter22'?",
            "https://example.org/?password?x1",
        ];
        let mut read = 0;
        for sign in (0..0x80).map(char::from).chain(['：']) {
            for text in forms.map(|form| form.replace('?', &sign.to_string())) {
                if !aesp_records::read(&text, &EveryName).events().is_empty() {
                    assert!(Classes::of_value(text.as_bytes()).may_have_records(), "{text:?}");
                    read += 1;
                }
            }
        }
        assert!(read > 0);
    }
}
