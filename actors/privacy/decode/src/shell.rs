//! Splits a shell's command into words. The command may stand in a string of another language, whose closing quote then ends it.

use aesp_records::shell_apostrophe;

/// A part of the text that knows its offset.
#[derive(Clone, Copy, Debug)]
pub struct Word<'t> {
    /// As it is written.
    pub text: &'t str,
    /// The offset of its first byte.
    pub start: usize,
}

impl<'t> Word<'t> {
    /// Returns the offset after its last byte.
    #[must_use]
    pub fn end(self) -> usize {
        self.start + self.text.len()
    }

    /// Returns it without its first bytes.
    #[must_use]
    pub fn skip(self, bytes: usize) -> Self {
        Self { text: &self.text[bytes..], start: self.start + bytes }
    }

    /// Removes the quotes around it, or the one that is left of a pair.
    #[must_use]
    pub fn unquoted(self) -> Self {
        let opener = ["$'", "\\\"", "\"", "'"].into_iter().find(|quote| self.text.starts_with(quote));
        let inside = self.skip(opener.map_or(0, str::len));
        let closed = QUOTES.into_iter().find_map(|quote| inside.text.strip_suffix(quote));
        Self { text: closed.unwrap_or(inside.text), ..inside }
    }

    /// Splits it at line feeds, also those that are written as `\n`.
    pub fn lines(self) -> impl Iterator<Item = Word<'t>> {
        let mut start = self.start;
        self.text.split("\\n").flat_map(move |part| {
            let mut at = start;
            start += part.len() + "\\n".len();
            part.split('\n').map(move |line| {
                let word = Word { text: line.trim_end_matches('\r'), start: at };
                at += line.len() + 1;
                word
            })
        })
    }
}

const QUOTES: [&str; 3] = ["\\\"", "\"", "'"];

/// The words of one command.
#[derive(Debug)]
pub struct Command<'t> {
    /// The program and its arguments.
    pub words: Vec<Word<'t>>,
    /// The offset of what ends it.
    pub end: usize,
}

/// Reads the command that begins at an offset. A `<<` or `<<<` is a word of its own.
#[must_use]
pub fn command(text: &str, start: usize) -> Command<'_> {
    let mut words = Vec::new();
    let mut at = start;
    loop {
        let length = match text.as_bytes()[at..] {
            [b' ' | b'\t', ..] => {
                at += 1;
                continue;
            }
            [b'\\', b'\n', ..] => {
                at += 2;
                continue;
            }
            [b'<', b'<', b'<' | b'-', ..] => 3,
            [b'<', b'<', ..] => 2,
            [b'#', ..] => 0,
            _ => word_length(&text[at..]),
        };
        if length == 0 {
            return Command { words, end: at };
        }
        words.push(Word { text: &text[at..at + length], start: at });
        at += length;
    }
}

fn word_length(text: &str) -> usize {
    let bytes = text.as_bytes();
    let mut at = 0;
    while at < bytes.len() {
        let quote = QUOTES.into_iter().find(|quote| bytes[at..].starts_with(quote.as_bytes()));
        at += match (quote, &bytes[at..]) {
            (Some(quote), _) => {
                let may_open = matches!(bytes[..at], [] | [.., b':' | b'$' | b'=']);
                match quoted_length(&text[at + quote.len()..], quote) {
                    Some(length) if may_open => length + 2 * quote.len(),
                    _ => break,
                }
            }
            (None, [b'{', b'{', ..]) => text[at..].find("}}").map_or(bytes.len() - at, |length| length + 2),
            (None, [b'$', b'(', ..]) => text[at..].find(')').map_or(bytes.len() - at, |length| length + 1),
            (None, [..=b' ' | b';' | b'&' | b'|' | b')' | b'`', ..] | [b'<', b'<', ..]) => break,
            (None, _) => 1,
        };
    }
    at
}

/// Returns the offset of the quote that closes a text.
fn quoted_length(text: &str, quote: &str) -> Option<usize> {
    let mut at = 0;
    loop {
        at += text[at..].find(quote)?;
        let Some(length) = shell_apostrophe(&text.as_bytes()[at..]) else { return Some(at) };
        at += length;
    }
}
