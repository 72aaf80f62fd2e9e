//! Scripts that put no space between a word and an address, and their full-width forms of ASCII.

/// How far a full-width character's code lies from its ASCII one's.
const FULL_WIDTH_OFFSET: u32 = 0xfee0;

/// Thai, Lao, Tibetan, Burmese, Khmer, and the scripts of East Asia with their punctuation. Korean joins its particles to a word.
#[must_use]
pub fn is_unspaced(c: char) -> bool {
    matches!(c, '\u{e00}'..='\u{109f}' | '\u{1780}'..='\u{17ff}' | '\u{2e80}'..)
}

/// Returns whether a text has a character of a script that is written without spaces.
#[must_use]
pub fn has_unspaced(text: &str) -> bool {
    !text.is_ascii() && text.contains(is_unspaced)
}

/// Returns a text as a script with spaces would have it, if that differs. An address may have such letters too, so both readings count.
pub(super) fn spaced(text: &str) -> Option<String> {
    if !has_unspaced(text) {
        return None;
    }
    let narrow = narrowed(text);
    let mut spaced = String::with_capacity(narrow.len());
    let mut word = Word::default();
    for (at, c) in narrow.char_indices() {
        if word.ends_before(c, &narrow[at..]) {
            spaced.push(' ');
            word = Word::default();
        }
        spaced.push(c);
        word.push(c);
    }
    (spaced != text).then_some(spaced)
}

/// What has been read since the last space.
#[derive(Default)]
struct Word {
    last: char,
    has_slash: bool,
    /// It has a dot, a colon or an `@`.
    may_be_address: bool,
}

impl Word {
    fn push(&mut self, c: char) {
        if c.is_whitespace() {
            *self = Self::default();
        }
        self.last = c;
        self.has_slash |= c == '/';
        self.may_be_address |= matches!(c, '.' | ':' | '@');
    }

    /// `rest` begins with `next`. A word doesn't end after a sign, or `?q=東京` would leave a blank.
    fn ends_before(&self, next: char, rest: &str) -> bool {
        if is_unspaced(self.last) {
            return next.is_ascii_alphanumeric() && !self.has_slash;
        }
        self.last.is_ascii_alphanumeric()
            && is_unspaced(next)
            && (self.may_be_address || !ends_file_name(rest))
    }
}

/// Returns whether a text begins as the rest of `Q4計画.md` does.
fn ends_file_name(text: &str) -> bool {
    let extension = text.trim_start_matches(is_unspaced).strip_prefix('.');
    extension.is_some_and(|extension| extension.starts_with(|c: char| c.is_ascii_alphanumeric()))
}

/// Returns a text with ASCII for full-width letters, digits and the signs inside an address, and a space for other such punctuation.
fn narrowed(text: &str) -> String {
    let following = text.chars().skip(1).chain([' ']).map(ascii);
    let narrow = |(c, next): (char, char)| match ascii(c) {
        _ if !matches!(c, '\u{3000}'..='\u{303f}' | '\u{30fb}' | '\u{ff01}'..='\u{ff65}') => c,
        letter if letter.is_alphanumeric() => letter,
        ':' if next == '/' => ':',
        sign if "@./-_+=%#&".contains(sign) && next.is_ascii_graphic() => sign,
        _ => ' ',
    };
    text.chars().zip(following).map(narrow).collect()
}

fn ascii(c: char) -> char {
    match c {
        '\u{ff01}'..='\u{ff5e}' => char::from_u32(u32::from(c) - FULL_WIDTH_OFFSET).unwrap_or(c),
        _ => c,
    }
}
