//! Recognises by their neighbours the numbers that are constants, operands, or parts of series and dumps.

use aesp_decode::words::run_end;

use crate::checksums;

/// How far around a value its word or its neighbour is read.
pub const AROUND_BYTES: usize = 64;
/// A number of so many digits beside a card's is a constant too, unless it passes the checksum.
const LONG_DIGITS: usize = 15;

/// A value with the bytes around it.
#[derive(Clone, Copy)]
pub struct Surrounded<'t> {
    /// At most [`AROUND_BYTES`].
    pub before: &'t [u8],
    /// Never empty.
    pub value: &'t [u8],
    /// At most [`AROUND_BYTES`].
    pub after: &'t [u8],
}

impl Surrounded<'_> {
    /// Returns whether the value has nothing but digits.
    pub fn is_digits(&self) -> bool {
        self.value.iter().all(u8::is_ascii_digit)
    }

    /// Returns whether an IPv4 address is that of a whole network: `192.168.0.0`, `198.51.100.0/24`.
    pub fn is_network(&self) -> bool {
        let has_length = matches!(self.after, [b'/', b'1' | b'2' | b'8', ..]);
        self.value.ends_with(b".0.0") || (self.value.ends_with(b".0") && has_length)
    }

    /// Returns whether the value's word ends with a file's extension.
    pub fn is_in_file_name(&self) -> bool {
        let end = run_end(self.after, 0, |byte| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte));
        let name = self.after[..end].strip_suffix(b".").unwrap_or(&self.after[..end]);
        let Some(dot) = name.iter().rposition(|byte| *byte == b'.') else { return false };
        let extension = &name[dot + 1..];
        (2..=7).contains(&extension.len())
            && extension.iter().all(u8::is_ascii_alphanumeric)
            && extension.iter().any(u8::is_ascii_alphabetic)
            && self.after.get(end) != Some(&b'(')
    }

    /// Returns whether a number without groups is a part of an arithmetic expression.
    pub fn is_operand(&self) -> bool {
        let has_operator = matches!(self.after, [b' ', b'*' | b'%' | b'^', b' ', b'0'..=b'9' | b'a'..=b'z' | b'(', ..] | [b' ', b'<', b'<', ..] | [b' ', b'>', b'>', ..])
            || matches!(self.before, [.., b'0'..=b'9' | b'a'..=b'z' | b')', b' ', b'*' | b'%' | b'^', b' '] | [.., b'(' | b'[' | b'=', b'-'] | [.., b'=' | b',', b' ', b'-']);
        has_operator && self.value[1..].iter().all(u8::is_ascii_digit)
    }

    /// Returns whether groups stand amid ascending numbers: `256 384 512 768 1024 2048`.
    pub fn is_in_series(&self) -> bool {
        let number = |word: &[u8]| str::from_utf8(word).ok()?.parse::<u32>().ok();
        let earlier = self.before.trim_ascii_end().rsplit(u8::is_ascii_whitespace).take(2);
        let descending = self.value.rsplit(|byte| *byte == b' ').chain(earlier);
        let next = self.after.trim_ascii_start().split(u8::is_ascii_whitespace).take(1);
        let series: Option<Vec<_>> = next.chain(descending).map(number).collect();
        series.is_some_and(|series| series.len() >= 6 && series.is_sorted_by(|a, b| a > b))
    }

    /// Returns whether digits that pass a card's checksum are a constant, as one in ten of any table does.
    pub fn is_constant(&self) -> bool {
        if !self.is_digits() {
            return false;
        }
        // Few cards have 17 to 19 digits, and most constants of 64 bits do.
        let is_wide = self.value.len() > 16;
        let is_argument =
            matches!(self.before, [.., b'(' | b'['] | [.., b'=' | b',' | b' ' | b'\t', b' '] | [.., b'\t'])
                && matches!(self.after, [b';' | b')' | b']' | b',', ..]);
        let is_apart = |byte: &u8| b" \t\r\n,;()[]{}-".contains(byte);
        let earlier = self.before.rsplit(is_apart).filter(|word| !word.is_empty()).take(2);
        let later = self.after.split(is_apart).filter(|word| !word.is_empty()).take(2);
        let others = earlier.chain(later).filter(|word| is_other_long_number(word)).count();
        let is_round = self.value.ends_with(b"00000000");
        self.is_operand() || is_round || (is_wide && is_argument) || others >= if is_wide { 1 } else { 2 }
    }

    /// Returns whether groups of one width go on as hexadecimal digits or as a sequence: `01 02 03 04 05 0a`.
    pub fn is_in_dump(&self) -> bool {
        if matches!(self.after, [b'-', b'a'..=b'f', b'0'..=b'9' | b'a'..=b'f', next, ..] if !next.is_ascii_alphanumeric())
        {
            return true;
        }
        let mut groups = self.value.split(|byte| *byte == b' ');
        let width = groups.next().map_or(0, <[u8]>::len);
        if width == self.value.len() || groups.any(|group| group.len() != width) {
            return false;
        }
        let is_apart = |byte: &u8| !byte.is_ascii_alphanumeric();
        let earlier = self.before.strip_suffix(b" ").unwrap_or_default().rsplit(is_apart).take(2);
        let later = self.after.strip_prefix(b" ").unwrap_or_default().split(is_apart).take(2);
        let is_group = |word: &&[u8]| word.len() == width && word.iter().all(u8::is_ascii_hexdigit);
        let neighbours: Vec<_> = earlier.take_while(is_group).chain(later.take_while(is_group)).collect();
        // Two cards may follow each other, and `de` or `face` may be a word.
        let has_letters = neighbours.iter().any(|group| group.iter().any(u8::is_ascii_alphabetic));
        let is_announced =
            self.before.windows(3).any(|word| word == b"hex") || self.before.ends_with(b"<Buffer ");
        let has_byte = neighbours.iter().any(|group| matches!(group, [b'0'..=b'9', b'A'..=b'F']));
        let is_binary = self.value.iter().all(|byte| b"01 ".contains(byte));
        (neighbours.len() >= 2 && (has_letters || is_binary))
            || (width == 4 && self.is_amid_code_points())
            || (width == 2 && (neighbours.len() >= 2 || is_announced || has_byte))
    }

    /// Returns whether only groups of four hexadecimal digits stand around the value, also in other lines, and several have letters.
    fn is_amid_code_points(&self) -> bool {
        let is_group = |word: &&[u8]| matches!(word.len(), 4 | 5) && word.iter().all(u8::is_ascii_hexdigit);
        let earlier = self.before.trim_ascii_end().rsplit(u8::is_ascii_whitespace).take_while(is_group);
        let later = self.after.trim_ascii_start().split(u8::is_ascii_whitespace).take_while(is_group);
        let is_mixed =
            |word: &&[u8]| word.iter().any(u8::is_ascii_digit) && word.iter().any(u8::is_ascii_alphabetic);
        earlier.chain(later).filter(is_mixed).nth(1).is_some()
    }
}

fn is_other_long_number(word: &[u8]) -> bool {
    word.len() >= LONG_DIGITS
        && word.iter().all(u8::is_ascii_digit)
        && !str::from_utf8(word).is_ok_and(checksums::luhn)
}
