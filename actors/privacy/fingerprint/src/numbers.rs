//! Reads numbers whose digits may be grouped in any way: `020 7946 0001`, `02079460001`, `(020) 7946/0001`.

use std::ops::{Range, RangeInclusive};

use aesp_decode::words::{run_end, stands_apart};

/// A shorter number is too often an amount or an id once its grouping is gone.
const DIGITS: RangeInclusive<usize> = 8..=20;
/// The longest gap between two groups: ` / `.
const MAX_GAP_BYTES: usize = 3;

/// The digits of the groups that were read so far.
pub struct Groups<'t> {
    text: &'t [u8],
    start: usize,
    end: usize,
    digits: [u8; *DIGITS.end()],
    count: usize,
}

impl<'t> Groups<'t> {
    /// `start` is the offset of a digit.
    pub fn new(text: &'t str, start: usize) -> Self {
        Self { text: text.as_bytes(), start, end: start, digits: [0; *DIGITS.end()], count: 0 }
    }

    /// Reads one more group, and returns whether there was one.
    pub fn advance(&mut self) -> bool {
        let rest = &self.text[self.end..];
        let gap = rest.iter().take(MAX_GAP_BYTES).take_while(|byte| b" -./()".contains(byte)).count();
        let group = &rest[gap..];
        let length = run_end(&group[..group.len().min(DIGITS.end() + 1)], 0, |byte| byte.is_ascii_digit());
        // Two spaces divide the cells of an aligned table.
        if length == 0
            || self.count + length > *DIGITS.end()
            || rest.starts_with(b"  ")
            || self.is_before_time()
        {
            return false;
        }
        self.digits[self.count..self.count + length].copy_from_slice(&group[..length]);
        self.count += length;
        self.end += gap + length;
        true
    }

    /// Returns how many digits they have.
    pub fn count(&self) -> usize {
        self.count
    }

    /// Returns their digits, without the gaps.
    pub fn digits(&self) -> &str {
        str::from_utf8(&self.digits[..self.count]).unwrap_or_default()
    }

    fn is_before_time(&self) -> bool {
        matches!(
            self.text[self.end..],
            [b'T', b'0'..=b'2', b'0'..=b'9', ..]
                | [b' ', b'0'..=b'2', b'0'..=b'9', b':', b'0'..=b'5', ..]
                | [b' ', b'0'..=b'9', b':', b'0'..=b'5', ..]
        )
    }

    /// Returns their bytes, unless they are a part of a longer word or number.
    pub fn range(&self) -> Option<Range<usize>> {
        let has_extension = matches!(self.text[self.end..], [b'x', b'0'..=b'9', ..]);
        let text = if self.is_before_time() || has_extension { &self.text[..self.end] } else { self.text };
        let has_bracket = text[..self.start].ends_with(b"(") && text[self.start..self.end].contains(&b')');
        stands_apart(text, self.start, self.end).then(|| self.start - usize::from(has_bracket)..self.end)
    }
}

/// Returns the groups of a value that is only a long number, or a date with a time.
#[inline]
pub fn whole_number(value: &str) -> Option<Groups<'_>> {
    let value = value.trim_start_matches(['+', '(']);
    if !value.starts_with(|first: char| first.is_ascii_digit()) {
        return None;
    }
    let mut groups = Groups::new(value, 0);
    while groups.advance() {}
    let is_whole = groups.end == value.len() || groups.is_before_time();
    (is_whole && DIGITS.contains(&groups.count)).then_some(groups)
}
