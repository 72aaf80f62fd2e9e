//! Reads a date in its usual spellings: `1981-01-02`, `2.1.1981`, `1/2/1981`, `2nd Jan 1981`, `January 2, 1981`.

use std::ops::Range;

use aesp_decode::words::{begins_word, is_letter_at, run_end, run_start, stands_apart};

/// English, then German, French, Spanish, Italian, Dutch and Portuguese where those differ, then their abbreviations.
#[rustfmt::skip]
const MONTHS: [&[&str]; 12] = [
    &["january", "jan", "januar", "jänner", "janvier", "enero", "gennaio", "januari", "janeiro", "jän", "janv", "ene", "gen"],
    &["february", "feb", "februar", "février", "fevrier", "febrero", "febbraio", "februari", "fevereiro", "febr", "févr", "fevr", "fév", "fev"],
    &["march", "mar", "märz", "maerz", "mars", "marzo", "maart", "março", "mär", "mrz", "mrt"],
    &["april", "apr", "avril", "abril", "aprile", "avr", "abr"],
    &["may", "mai", "mayo", "maggio", "mei", "maio", "mag"],
    &["june", "jun", "juni", "juin", "junio", "giugno", "junho", "giu"],
    &["july", "jul", "juli", "juillet", "julio", "luglio", "julho", "juil", "lug"],
    &["august", "aug", "août", "aout", "agosto", "augustus", "ago"],
    &["september", "sep", "sept", "septembre", "septiembre", "settembre", "setembro", "set"],
    &["october", "oct", "oktober", "octobre", "octubre", "ottobre", "outubro", "okt", "ott", "out"],
    &["november", "nov", "novembre", "noviembre", "novembro"],
    &["december", "dec", "dezember", "décembre", "decembre", "diciembre", "dicembre", "dezembro", "dez", "déc", "dic"],
];
/// More than any day or month has.
const MAX_WORD_BYTES: usize = 10;
/// As in `, `.
const MAX_GAP_BYTES: usize = 2;

/// A date in a text.
pub struct Date {
    /// Its bytes.
    pub span: Range<usize>,
    year: u16,
    month: u8,
    day: u8,
    /// Whether the day and the month may be the other way round.
    is_ambiguous: bool,
}

impl Date {
    /// Returns the date whose year is a run of digits, or ends it.
    pub fn around(text: &str, digits: Range<usize>) -> Option<Self> {
        if digits.len() == "02011981".len() {
            return Self::of_digits(text, digits).find(|date| date.is_valid(text));
        }
        if !matches!(text.as_bytes()[digits.clone()], [b'1', b'9', _, _] | [b'2', b'0', _, _]) {
            return None;
        }
        let year = text[digits.clone()].parse().ok()?;
        Self::after_year(text, year, &digits)
            .or_else(|| Self::before_year(text, year, &digits))
            .or_else(|| Self::before_named_month(text, year, &digits))
            .or_else(|| Self::without_signs(text, year, &digits))
            .or_else(|| Self::with_units(text, year, &digits))
            .or_else(|| Self::as_arguments(text, year, &digits))
            .or_else(|| Self::after_time(text, year, &digits))
            .filter(|date| date.is_valid(text))
    }

    /// Returns the dates in this century and the last that end in two digits of their year: `2.1.81`, `02-Jan-81`.
    pub fn with_short_year(text: &str, digits: Range<usize>) -> impl Iterator<Item = Self> {
        let year = if digits.len() == 2 { number(&text[digits.clone()]) } else { None };
        let years = year.into_iter().flat_map(|year| [1900, 2000].map(|century| century + u16::from(year)));
        years
            .filter_map(move |year| {
                Self::before_year(text, year, &digits).or_else(|| Self::without_signs(text, year, &digits))
            })
            .filter(|date| date.is_valid(text))
    }

    fn is_valid(&self, text: &str) -> bool {
        let is_day = (1..=31).contains(&self.day);
        let is_month = (1..=12).contains(&self.month) || (self.is_ambiguous && self.day <= 12);
        is_day && is_month && begins_word(text.as_bytes(), self.span.start)
    }

    /// Reads `02011981` and `19810102`, as the names of files have them.
    fn of_digits(text: &str, span: Range<usize>) -> impl Iterator<Item = Self> {
        let digits = &text[span.clone()];
        let read = |year: &str, month: &str, day: &str, is_ambiguous: bool| {
            let year = year.parse().ok().filter(|year| (1900..2100).contains(year))?;
            let date =
                Self { span: span.clone(), year, month: number(month)?, day: number(day)?, is_ambiguous };
            (!is_letter_at(text.as_bytes(), span.end)).then_some(date)
        };
        let year_last = read(&digits[4..], &digits[2..4], &digits[..2], true);
        year_last.into_iter().chain(read(&digits[..4], &digits[4..6], &digits[6..], false))
    }

    /// Reads `1981-Jan-02` and `1981 Jan 2`.
    fn before_named_month(text: &str, year: u16, digits: &Range<usize>) -> Option<Self> {
        let bytes = text.as_bytes();
        let sign = bytes.get(digits.end).filter(|sign| b" -/".contains(sign))?;
        let month_end = run_end(bytes, digits.end + 1, |byte| byte.is_ascii_alphabetic());
        if bytes.get(month_end) != Some(sign) {
            return None;
        }
        let end = run_end(bytes, month_end + 1, |byte| byte.is_ascii_digit());
        let month = month_named(&text[digits.end + 1..month_end])?;
        let day = number(&text[month_end + 1..end])?;
        Some(Self { span: digits.start..end, year, month, day, is_ambiguous: false })
    }

    /// Reads `1981年1月2日`, as Chinese and Japanese write a date.
    fn with_units(text: &str, year: u16, digits: &Range<usize>) -> Option<Self> {
        let number_before = |unit: char, start: usize| {
            let end = run_end(text.as_bytes(), start, |byte| byte.is_ascii_digit());
            text[end..].starts_with(unit).then_some((number(&text[start..end])?, end + unit.len_utf8()))
        };
        let rest = text[digits.end..].strip_prefix('年')?;
        let (month, start) = number_before('月', text.len() - rest.len())?;
        let (day, end) = number_before('日', start)?;
        Some(Self { span: digits.start..end, year, month, day, is_ambiguous: false })
    }

    /// Reads `date(1981, 1, 2)`, as Python prints a date, and `[1981,1,2]`, as Jackson writes one.
    fn as_arguments(text: &str, year: u16, digits: &Range<usize>) -> Option<Self> {
        let number_after = |comma: usize| {
            let rest = text[comma..].strip_prefix(',')?;
            let start = text.len() - rest.strip_prefix(' ').unwrap_or(rest).len();
            let end = run_end(text.as_bytes(), start, |byte| byte.is_ascii_digit());
            Some((number(&text[start..end])?, end))
        };
        let (month, comma) = number_after(digits.end)?;
        let (day, end) = number_after(comma)?;
        let is_enclosed = text[..digits.start].ends_with(['(', '[']);
        is_enclosed.then_some(Self { span: digits.start..end, year, month, day, is_ambiguous: false })
    }

    /// Reads `Jan  2 00:00:00 1981`, as C and Java print a date. Java puts a zone before the year.
    fn after_time(text: &str, year: u16, digits: &Range<usize>) -> Option<Self> {
        let zone_end = text[..digits.start].strip_suffix(' ')?.len();
        let zone = run_start(text.as_bytes(), zone_end, MAX_WORD_BYTES, |byte| byte.is_ascii_uppercase());
        let before = text[..zone].strip_suffix(' ').unwrap_or(&text[..zone]);
        let day = word_before(text, before.strip_suffix("00:00:00")?.len())?;
        let month = word_before(text, day.start)?;
        let span = month.start..digits.end;
        Some(Self {
            span,
            year,
            month: month_named(&text[month])?,
            day: number(&text[day])?,
            is_ambiguous: false,
        })
    }

    /// Reads `02JAN1981`, as SAS prints a date.
    fn without_signs(text: &str, year: u16, digits: &Range<usize>) -> Option<Self> {
        let letters = digits.start.checked_sub("JAN".len())?;
        let month = month_named(text.get(letters..digits.start)?)?;
        let start = run_start(text.as_bytes(), letters, 2, |byte| byte.is_ascii_digit());
        let day = number(&text[start..letters])?;
        Some(Self { span: start..digits.end, year, month, day, is_ambiguous: false })
    }

    /// Returns the date that is all of a value, but for a time.
    pub fn of(value: &str) -> Option<Self> {
        let starts = value.match_indices(['1', '2']).map(|(at, _)| at);
        let mut dates = starts.filter_map(|at| {
            Self::around(value, at..run_end(value.as_bytes(), at, |byte| byte.is_ascii_digit()))
        });
        dates.next().filter(|date| date.span.start == 0)
    }

    fn after_year(text: &str, year: u16, digits: &Range<usize>) -> Option<Self> {
        let bytes = text.as_bytes();
        let sign = bytes.get(digits.end).filter(|sign| b"-./".contains(sign))?;
        let month_end = run_end(bytes, digits.end + 1, |byte| byte.is_ascii_digit());
        if bytes.get(month_end) != Some(sign) {
            return None;
        }
        let end = run_end(bytes, month_end + 1, |byte| byte.is_ascii_digit());
        let month = number(&text[digits.end + 1..month_end])?;
        let day = number(&text[month_end + 1..end])?;
        let is_whole = bytes.get(end) == Some(&b'T') || stands_apart(bytes, digits.start, end);
        is_whole.then_some(Self { span: digits.start..end, year, month, day, is_ambiguous: false })
    }

    fn before_year(text: &str, year: u16, digits: &Range<usize>) -> Option<Self> {
        let telling_word_before = |at: usize| {
            let word = word_before(text, at)?;
            if matches!(&text[word.clone()], "of" | "de") {
                word_before(text, word.start)
            } else {
                Some(word)
            }
        };
        // `13 Nov '82`
        let year_start = text[..digits.start].strip_suffix(['\'', '’']).map_or(digits.start, str::len);
        let second = telling_word_before(year_start)?;
        let first = telling_word_before(second.start)?;
        let span = first.start..digits.end;
        let has_signs = text[first.end..second.start] == text[second.end..digits.start]
            && matches!(&text[first.end..second.start], "." | ". " | "/" | "-");
        let first = &text[first];
        let second = &text[second];
        let (day, month, is_ambiguous) = match (month_named(first), month_named(second)) {
            _ if is_letter_at(text.as_bytes(), digits.end) => return None,
            (Some(month), None) => (ordinal(second)?, month, false),
            (None, Some(month)) => (ordinal(first)?, month, false),
            _ if has_signs && stands_apart(text.as_bytes(), span.start, span.end) => {
                (number(first)?, number(second)?, true)
            }
            _ => return None,
        };
        Some(Self { span, year, month, day, is_ambiguous })
    }

    /// Returns the eight digits of each order in which it may have been written.
    pub fn orders(&self) -> impl Iterator<Item = [u8; 8]> {
        let pair = |number: u8| [b'0' + number / 10, b'0' + number % 10];
        let century = pair((self.year / 100) as u8);
        let year = pair((self.year % 100) as u8);
        let month = pair(self.month);
        let day = pair(self.day);
        let usual = [[century, year, month, day], [day, month, century, year], [month, day, century, year]];
        let swapped = self.is_ambiguous.then_some([century, year, day, month]);
        usual.into_iter().chain(swapped).map(|pairs| std::array::from_fn(|at| pairs[at / 2][at % 2]))
    }

    /// Returns the first date in a field's value, which may have a weekday or a remark too. A year of two digits is of the last century
    /// from 30 on.
    pub fn within(value: &str) -> Option<Self> {
        let bytes = value.as_bytes();
        let starts = (0..bytes.len())
            .filter(|at| bytes[*at].is_ascii_digit() && !value[..*at].ends_with(char::is_numeric));
        let mut runs = starts.map(|at| at..run_end(bytes, at, |byte| byte.is_ascii_digit()));
        let is_likely = |date: &Self| (1930..2030).contains(&date.year);
        let full = runs.clone().find_map(|run| Self::around(value, run));
        full.or_else(|| runs.find_map(|run| Self::with_short_year(value, run).find(is_likely)))
    }

    /// Returns it with eight digits, unless the text is nothing but those and their signs.
    pub fn padded(&self, text: &str) -> Option<String> {
        let Self { year, month, day, .. } = self;
        match text[self.span.clone()].bytes().filter(u8::is_ascii_digit).count() {
            8 if self.span.len() == text.len() => None,
            _ if self.is_ambiguous => Some(format!("{day:02}.{month:02}.{year}")),
            _ => Some(format!("{year}-{month:02}-{day:02}")),
        }
    }
}

/// Returns whether a value is a date with a month's name and two digits of its year: `3 Apr 80`.
pub(crate) fn has_short_year(value: &str) -> bool {
    let mut words = value.split([' ', '-', '/']);
    words.next().and_then(ordinal).is_some()
        && words.next().and_then(month_named).is_some()
        && words.next().and_then(number).is_some()
}

/// Returns the word or number before the signs that end at an offset.
fn word_before(text: &str, at: usize) -> Option<Range<usize>> {
    let bytes = text.as_bytes();
    let end = run_start(bytes, at, MAX_GAP_BYTES, |byte| b" .,/-".contains(&byte));
    let start = run_start(bytes, end, MAX_WORD_BYTES, |byte| {
        byte.is_ascii_alphanumeric() || "äéûçÄÉÛÇ".as_bytes().contains(&byte)
    });
    (end < at && start < end && text.is_char_boundary(start)).then_some(start..end)
}

fn number(digits: &str) -> Option<u8> {
    if digits.len() <= 2 { digits.parse().ok() } else { None }
}

fn ordinal(word: &str) -> Option<u8> {
    number(["st", "nd", "rd", "th", "er"].iter().find_map(|ending| word.strip_suffix(ending)).unwrap_or(word))
}

fn month_named(word: &str) -> Option<u8> {
    let lower = (!word.is_ascii()).then(|| word.to_lowercase());
    let word = lower.as_deref().unwrap_or(word);
    let is_named = |names: &[&str]| names.iter().any(|name| name.eq_ignore_ascii_case(word));
    (1..).zip(MONTHS).find_map(|(number, names)| is_named(names).then_some(number))
}
