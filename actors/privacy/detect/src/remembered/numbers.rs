//! Finds remembered numbers and dates by their digits alone. A number has few groups, so time stays linear.

use std::ops::Range;

use aesp_decode::words::{begins_word, run_end};
use aesp_fingerprint::Groups;
use aesp_values::dates::Date;

use super::{DATE_OF_BIRTH, Index, LOCKED_BYTES, Remembered, Value};

const MAX_PADDED_DIGITS: usize = 20;

impl Remembered {
    /// Reports the longest number at each group of digits, with the name of its type.
    pub(super) fn find_numbers(&self, text: &str, mut found: impl FnMut(Range<usize>, &str)) {
        let bytes = text.as_bytes();
        let mut index = self.read();
        let has_births = index.type_names.iter().any(|name| name == DATE_OF_BIRTH);
        let mut locked_at = 0;
        let mut at = 0;
        while let Some(skipped) = bytes[at..].iter().position(u8::is_ascii_digit) {
            let start = at + skipped;
            at = run_end(bytes, start, |byte| byte.is_ascii_digit());
            if start - locked_at > LOCKED_BYTES {
                drop(index);
                index = self.read();
                locked_at = start;
            }
            let mut groups = Groups::new(text, start);
            let mut longest = None;
            while begins_word(bytes, start) && groups.advance() {
                if index.digit_counts & (1 << groups.count()) != 0
                    && let Some(range) = groups.range()
                    && let Some(loose) = index.numbers.get(&self.key.step(0, groups.digits()))
                {
                    longest = Some((range, index.values[loose]));
                }
            }
            if let Some((range, value)) = longest.or_else(|| self.after_prefix(&index, text, start..at)) {
                found(range, &index.type_names[value.data_type]);
            } else if has_births
                && let Some(date) = Date::around(text, start..at)
                    .into_iter()
                    .chain(Date::with_short_year(text, start..at))
                    .find(|date| self.birth_date(&index, date).is_some())
            {
                found(date.span, DATE_OF_BIRTH);
            }
        }
    }

    /// Finds a number in a run of digits that letters or zeros precede: `MRN44881234`, `mrn44881234.pdf`, `0044881234`.
    fn after_prefix(&self, index: &Index, text: &str, run: Range<usize>) -> Option<(Range<usize>, Value)> {
        let written = &text[run.clone()];
        let follows_word = match &text.as_bytes()[..run.start] {
            [.., b'A'..=b'Z', b'A'..=b'Z'] => true,
            // A hash has only hexadecimal digits.
            [.., one, other, b'a'..=b'z'] if one.is_ascii_alphabetic() && other.is_ascii_lowercase() => {
                !text[run.start - 3..run.start].bytes().all(|byte| byte.is_ascii_hexdigit())
            }
            _ => false,
        };
        let may_begin = follows_word || (written.starts_with('0') && begins_word(text.as_bytes(), run.start));
        if !may_begin || written.len() > MAX_PADDED_DIGITS || text[run.end..].starts_with(char::is_alphabetic)
        {
            return None;
        }
        let spellings = [written, written.trim_start_matches('0')];
        let mut counted =
            spellings.into_iter().filter(|digits| index.digit_counts & (1 << digits.len()) != 0);
        let loose = counted.find_map(|digits| index.numbers.get(&self.key.step(0, digits)))?;
        let value = index.values[loose];
        // An order's or an invoice's number may have its day.
        (index.type_names[value.data_type] != DATE_OF_BIRTH || text[..run.start].ends_with("DOB"))
            .then_some((run, value))
    }

    /// Returns the hash of the date of birth that is the same day, in any order.
    pub(super) fn birth_date(&self, index: &Index, date: &Date) -> Option<u64> {
        let known = |digits: [u8; 8]| index.numbers.get(&self.key.step(0, str::from_utf8(&digits).ok()?));
        let is_birth = |loose: &&u64| index.type_names[index.values[*loose].data_type] == DATE_OF_BIRTH;
        date.orders().filter_map(known).find(is_birth).copied()
    }
}
