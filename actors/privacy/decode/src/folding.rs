//! A copy of a text in its plain spelling, with a map back to the text's offsets.
//!
//! Patterns know only ASCII's spaces, hyphens and digits. Folding turns other forms of those into ASCII, decodes the escapes that a text
//! still has, and removes invisible characters, terminal control sequences and the NULs of UTF-16.
//! A text without any of these isn't copied.

mod characters;
mod escapes;
mod highlights;
mod letters;
mod lookalikes;
mod terminal;
#[cfg(test)]
mod tests;
mod utf16;

use std::{borrow::Cow, cell::LazyCell, mem::replace, ops::Range};

pub(crate) use self::utf16::is_utf16;
use crate::{
    classes::Classes,
    line_folds::{LineFold, line_folds, may_have_folds},
};

/// The bytes that a fold can begin with: the signs of escapes, and the first bytes of the characters that `characters` knows.
const FIRST_BYTES: [bool; 256] = {
    let mut table = [false; 256];
    let bytes = b"\0\\%&=\x1b\x1e\xc2\xcd\xd8\xd9\xdb\xe0\xe1\xe2\xe3\xef";
    let mut at = 0;
    while at < bytes.len() {
        table[bytes[at] as usize] = true;
        at += 1;
    }
    table
};

/// What so many bytes of a text stand for: one character, or nothing.
#[derive(Clone, Copy)]
struct Fold {
    length: usize,
    plain: Option<char>,
}

impl Fold {
    fn to(plain: char, length: usize) -> Self {
        Self { length, plain: Some(plain) }
    }

    fn removal(length: usize) -> Self {
        Self { length, plain: None }
    }
}

/// A fold's bytes in the text and in the copy.
struct Edit {
    written: Range<usize>,
    folded: Range<usize>,
}

/// The copy.
pub struct Folded {
    /// The text in its plain spelling.
    pub text: String,
    edits: Vec<Edit>,
}

impl Folded {
    /// Returns the plain spelling of a text, if that differs from it.
    #[inline]
    pub fn new(text: &str) -> Option<Self> {
        if may_fold(text.as_bytes()) { Self::with(text, any_fold) } else { None }
    }

    /// Returns a text without its terminal control sequences and the NULs of UTF-16, if it has any.
    pub fn without_controls(text: &str) -> Option<Self> {
        Self::with(text, control)
    }

    /// Returns a text as its records are best read, if that differs from it: with plain letters and spaces, and without real control
    /// sequences. Those that source code spells out are parts of its strings.
    pub fn for_readers(text: &str) -> Option<Self> {
        let is_quoted_printable = LazyCell::new(|| text.contains("ncoding: quoted-printable"));
        Self::with_plain_letters(text, |bytes, at| {
            let fold = letters::in_quoted_printable(bytes, at)?;
            is_quoted_printable.then_some(fold)
        })
    }

    /// The same for a value that was read from such a copy, and for all its references. It has a line break only if the copy has lost that.
    pub fn of_labelled(text: &str) -> Option<Self> {
        Self::with_plain_letters(text, |bytes, at| match bytes[at] {
            b'&' => escapes::repeated_reference(&bytes[at..]),
            _ => letters::in_quoted_printable(bytes, at),
        })
    }

    #[inline]
    fn with_plain_letters(text: &str, more: impl Fn(&[u8], usize) -> Option<Fold>) -> Option<Self> {
        let bytes = text.as_bytes();
        let has_controls = memchr::memchr3(0x1b, 0x1e, 0, bytes).is_some();
        let next = |from: usize| memchr::memchr3(b'&', b'=', 0xc2, &bytes[from..]);
        let read = |text: &str, at: usize| letters::fold(text, at).or_else(|| more(bytes, at));
        if has_controls {
            Self::with(text, |text, at| control(text, at).or_else(|| read(text, at)))
        } else {
            Self::at_signs(text, next, read)
        }
    }

    /// Returns the plain spelling of one value, if that differs from it. Inside a value, `\n` and `\t` may as well be parts of a path, and stay.
    pub fn of_value(text: &str) -> Option<Self> {
        Self::with(text, |text, at| {
            any_fold(text, at).filter(|fold| !fold.plain.is_some_and(char::is_control))
        })
    }

    /// As [`Folded::of_value`], but typographic and invisible characters stay, also those that were escaped.
    pub fn without_escapes(text: &str) -> Option<Self> {
        Self::with(text, |text, at| {
            let fold = escape(text.as_bytes(), at).or_else(|| utf16::fold(text, at));
            fold.filter(|fold| !fold.plain.is_some_and(char::is_control))
        })
    }

    /// Returns a text without the marks of a search's highlights, if it has any.
    #[inline]
    pub fn without_highlights(text: &str) -> Option<Self> {
        let bytes = text.as_bytes();
        let next = |from: usize| memchr::memchr2(b'<', b'*', &bytes[from..]);
        Self::at_signs(text, next, |_, at| highlights::fold(&bytes[at..]))
    }

    /// Returns a text without the folds that split words, as those of vCard and iCalendar do, if it has any.
    #[inline]
    pub fn without_line_folds(text: &str) -> Option<Self> {
        if !may_have_folds(text.as_bytes()) {
            return None;
        }
        let mut folds = line_folds(text);
        folds.retain(|fold| fold.plain.is_empty());
        (!folds.is_empty()).then(|| Self::joined(text, 0..text.len(), &folds))
    }

    /// Returns some lines of a text without their folds. Its map counts from the first line.
    pub fn joined(text: &str, lines: Range<usize>, folds: &[LineFold]) -> Self {
        let mut copy = Self { text: String::new(), edits: Vec::new() };
        let mut copied = lines.start;
        for LineFold { span, plain } in folds {
            copy.text.push_str(&text[copied..span.start]);
            let start = copy.text.len();
            copy.text.push_str(plain);
            let written = span.start - lines.start..span.end - lines.start;
            copy.edits.push(Edit { written, folded: start..copy.text.len() });
            copied = span.end;
        }
        copy.text.push_str(&text[copied..lines.end]);
        copy
    }

    fn with(text: &str, read: impl Fn(&str, usize) -> Option<Fold>) -> Option<Self> {
        let next =
            |from: usize| text.as_bytes()[from..].iter().position(|byte| FIRST_BYTES[usize::from(*byte)]);
        Self::at_signs(text, next, read)
    }

    /// `next` returns how far from an offset the next fold may begin.
    #[inline]
    fn at_signs(
        text: &str,
        next: impl Fn(usize) -> Option<usize>,
        read: impl Fn(&str, usize) -> Option<Fold>,
    ) -> Option<Self> {
        let mut copy = Self { text: String::new(), edits: Vec::new() };
        let mut copied = 0;
        let mut at = 0;
        while let Some(skipped) = next(at) {
            at += skipped;
            let Some(fold) = read(text, at) else {
                at += 1;
                continue;
            };
            copy.text.push_str(&text[copied..at]);
            let start = copy.text.len();
            copy.text.extend(fold.plain);
            copied = at + fold.length;
            copy.edits.push(Edit { written: at..copied, folded: start..copy.text.len() });
            at = copied;
        }
        if copy.edits.is_empty() {
            return None;
        }
        copy.text.push_str(&text[copied..]);
        Some(copy)
    }

    /// Returns the bytes of the text that a range of the copy stands for, without what was removed before and after it. The range isn't empty.
    pub fn written(&self, range: Range<usize>) -> Range<usize> {
        let before_end = self.edits.partition_point(|edit| edit.folded.start < range.end);
        self.written_at(range.start)..self.shifted(range.end, before_end)
    }

    /// Returns where the character at an offset of the copy begins in the text.
    pub fn written_at(&self, at: usize) -> usize {
        self.shifted(at, self.edits.partition_point(|edit| edit.folded.end <= at))
    }

    /// Splits a range of the copy where something was removed.
    pub fn pieces(&self, range: Range<usize>) -> Vec<Range<usize>> {
        let first = self.edits.partition_point(|edit| edit.folded.start <= range.start);
        let cuts = self.edits[first..].iter().map(|edit| edit.folded.start).take_while(|at| *at < range.end);
        let mut start = range.start;
        cuts.chain([range.end]).map(|end| replace(&mut start, end)..end).collect()
    }

    fn shifted(&self, at: usize, edits_before: usize) -> usize {
        self.edits[..edits_before].last().map_or(at, |edit| edit.written.end + (at - edit.folded.end))
    }

    /// Returns the start of the escape whose last bytes begin a range of the text, as the `n` of `\n` begins `nada@example.org`.
    pub fn escape_cut_by(&self, range: Range<usize>) -> Option<usize> {
        let before = self.edits.partition_point(|edit| edit.written.start < range.start);
        let escape = &self.edits[..before].last()?.written;
        (range.start < escape.end && escape.end <= range.end).then_some(escape.start)
    }
}

/// Checks quickly whether a text may have anything to fold. Any text beyond ASCII may.
#[inline]
pub fn may_fold(text: &[u8]) -> bool {
    Classes::of(text).has(Classes::FOLDING)
}

fn control(text: &str, at: usize) -> Option<Fold> {
    utf16::fold(text, at).or_else(|| terminal::sequence(&text.as_bytes()[at..]))
}

fn any_fold(text: &str, at: usize) -> Option<Fold> {
    let bytes = text.as_bytes();
    if bytes[at] == 0 || !bytes[at].is_ascii() {
        return utf16::fold(text, at).or_else(|| characters::fold(text, at));
    }
    let decoded = escape(bytes, at)?;
    Some(Fold { plain: decoded.plain.and_then(characters::plain), ..decoded })
}

/// Reads the escape or the terminal's control sequence at an offset.
fn escape(text: &[u8], at: usize) -> Option<Fold> {
    let rest = &text[at..];
    match rest[0] {
        b'\x1b' => terminal::sequence(rest),
        b'\\' if escapes::is_in_path(text, at) => None,
        b'\\' => terminal::sequence(rest).or_else(|| escapes::backslash(rest)),
        b'%' => escapes::percent(rest),
        b'&' => escapes::repeated_reference(rest),
        b'=' => escapes::quoted_printable(text, at),
        _ => None,
    }
}

/// Returns a text with the character references of XML and the common ones of HTML decoded.
#[must_use]
pub fn decode_references(text: &str) -> Cow<'_, str> {
    let folded = Folded::with(text, |text, at| escapes::reference(text.as_bytes()[at..].strip_prefix(b"&")?));
    folded.map_or(text.into(), |folded| folded.text.into())
}
