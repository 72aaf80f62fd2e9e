//! The encodings in which mail, contacts, calendars, shells and SQL carry a value.

/// How an apostrophe is written in a shell's single quotes.
pub const SHELL_APOSTROPHES: [&str; 2] = [r"'\''", r#"'"'"'"#];

/// Returns the length of the apostrophe that a text in a shell's single quotes begins with.
#[must_use]
pub fn shell_apostrophe(text: &[u8]) -> Option<usize> {
    SHELL_APOSTROPHES.into_iter().find(|escape| text.starts_with(escape.as_bytes())).map(str::len)
}

/// How a value was made fit for mail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Encoding {
    /// Broken over lines that begin with a space, and with backslashes (RFC 6350 §3.2).
    Folded,
    /// `M=C3=BCller`, with soft line breaks (RFC 2045 §6.7).
    QuotedPrintable,
    /// `=?UTF-8?Q?M=C3=BCller?=`, or the same in base64 (RFC 2047).
    Words,
}

/// What a value of SQL has besides doubled quotes and the joints between its strings. Of several, the later one counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SqlNotation {
    /// Nothing: `'O' || chr(39) || 'Dwyer'`.
    Joined,
    /// A separator at each joint, which is read as a space: `CONCAT_WS(' ', 'Ann', 'Trew')`.
    Spaced,
    /// Escapes such as `\n`, as in MySQL and in `replace('a\nb', '\n', char(10))`.
    Backslashes,
    /// Hexadecimal escapes: `U&'Ren\00e9'`, `unistr('a\u000ab')`.
    CodePoints,
}

/// How markup writes quotes and apostrophes.
pub const QUOTE_REFERENCES: [&str; 7] = ["&quot;", "&#34;", "&#x22;", "&apos;", "&#39;", "&#039;", "&#x27;"];
