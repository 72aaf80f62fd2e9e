//! Finds addresses in running text. Time is linear in the text.

use std::{borrow::Cow, net::Ipv4Addr, sync::LazyLock};

use regex::{Captures, Regex};

use super::{
    Destination, Kind, MAX_BYTES, decoded,
    ending::{self, PUNCTUATION},
    international, ip, joints, numbers, runs, unspaced,
};

/// Candidates in text, without Unicode classes, which would cost much time to compile. A link stops where it may end.
static CANDIDATES: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r#"(?x)
        [a-zA-Z][a-zA-Z0-9+]*://[a-zA-Z0-9%\[\x{c0}-\x{1fff}\x{3040}-\x{d7ff}][^\x00-\x20<>"'`)\]|—。，、；：！？）」』】》”（「『【《]*
      | [a-zA-Z0-9._+'=\x{c0}-\x{52f}-]+@[a-zA-Z0-9.\x{c0}-\x{52f}-]+
      | (?:[a-zA-Z0-9\x{c0}-\x{52f}-]+\.)+[a-zA-Z]{2,}(?::[0-9]+)?(?:[/?][^\x00-\x20<>"'`)\]|—。，、；：！？）」』】》”（「『【《]*)?
      | (?-u:\b)(?:0x|bc1)[a-zA-Z0-9]{39,40}
      | \+?\(?[0-9][0-9\x20\x{a0}().-]{5,24}[0-9]"#;
    Regex::new(pattern).expect("the pattern is valid")
});

/// How HTML, and people who hide an address from filters, write its parts.
const SPELLINGS: [(&str, &str); 19] = [
    ("&amp;", "&"),
    ("&lt;", "<"),
    ("&gt;", ">"),
    ("&quot;", "\""),
    ("&#64;", "@"),
    ("&#46;", "."),
    ("\u{200b}", ""),
    ("\u{2060}", ""),
    ("\u{feff}", ""),
    ("\u{2011}", "-"),
    // Markdown's escape.
    ("\\_", "_"),
    ("[.]", "."),
    ("hxxp", "http"),
    (" [at] ", "@"),
    ("[at]", "@"),
    (" (at) ", "@"),
    (" [dot] ", "."),
    ("[dot]", "."),
    (" (dot) ", "."),
];

/// One pass over a text, as most have none of them.
static ANY_SPELLING: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(&SPELLINGS.map(|(spelled, _)| regex::escape(spelled)).join("|")).expect("literals")
});

/// HTML's reference to an invisible character, or to any by its number.
static CHARACTER_REFERENCE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new("&(nbsp|thinsp|shy|zwnj|#[xX]?[0-9a-fA-F]{1,7});").expect("the pattern is valid")
});

/// A terminal's control sequence, also as programs print its escape character. Source: ECMA-48 §5.4.
static CONTROL_SEQUENCE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?:\x1b|\\(?:x1[bB]|u001[bB]|033|e)|\^\[|␛)(?:\[[0-9;:?]*[a-zA-Z]|\(B)")
        .expect("the pattern is valid")
});

/// An escape that can hide where an address begins or ends.
static ESCAPE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"\\(?:[nrt/.+@-]|u[0-9a-fA-F]{4}|x[0-9a-f]{2})").expect("the pattern is valid")
});
const MAX_NESTED_STRINGS: usize = 3;

/// An address in a text.
pub struct Found<'a> {
    /// In its one spelling.
    pub destination: Destination,
    /// As the text has it.
    pub written: &'a str,
    /// The text before it.
    pub before: &'a str,
    /// The text after it.
    pub after: &'a str,
}

impl Found<'_> {
    /// Returns a link with the words that follow it without a space, which may as well be a part of it.
    #[must_use]
    pub fn with_tail(&self) -> Option<String> {
        let tail = ending::tail(self.after);
        let has_path = self.destination.kind == Kind::Url || self.written.ends_with('/');
        (has_path && !tail.is_empty()).then(|| [self.written, tail].concat())
    }
}

/// Calls `read` with each way in which a reader may understand a text: at most 192.
pub fn spellings(text: &str, read: &mut impl FnMut(&str)) {
    if let Some(hidden) = in_tag_characters(text) {
        escaped_spellings(&hidden, read);
    }
    if !CONTROL_SEQUENCE.is_match(text) {
        return escaped_spellings(text, read);
    }
    // A colour may begin inside a word, or be all that parts two.
    for gap in ["", " "] {
        escaped_spellings(&CONTROL_SEQUENCE.replace_all(text, gap), read);
    }
}

/// Returns what a text spells in Unicode's tag characters, which are invisible copies of ASCII that models read.
fn in_tag_characters(text: &str) -> Option<String> {
    const FIRST_BYTE: u8 = 0xf3;
    const TAGS: u32 = 0xe_0000;
    if !text.as_bytes().contains(&FIRST_BYTE) {
        return None;
    }
    let visible =
        |tag: char| char::from_u32(u32::from(tag).checked_sub(TAGS)?).filter(char::is_ascii_graphic);
    Some(text.chars().map(|tag| visible(tag).unwrap_or(' ')).collect())
}

fn escaped_spellings(text: &str, read: &mut impl FnMut(&str)) {
    let is_json = text.contains('\\') && text.contains("\":");
    let mut text = if is_json { Cow::Owned(unescaped(text)) } else { Cow::Borrowed(text) };
    plain_spellings(&text, read);
    // Programs print strings with escapes, also strings within strings. A Windows path looks the same, so each reading counts.
    for _ in 0..MAX_NESTED_STRINGS {
        if !ESCAPE.is_match(&text) {
            return;
        }
        text = unescaped(&text).into();
        plain_spellings(&text, read);
    }
}

fn plain_spellings(text: &str, read: &mut impl FnMut(&str)) {
    let mut read = |text: &str| {
        read(text);
        if let Some(spaced) = unspaced::spaced(text) {
            read(&spaced);
        }
    };
    let mut read = |text: &str| {
        read(text);
        if let Some(parted) = joints::parted(text) {
            read(&parted);
        }
    };
    let mut text = Cow::Borrowed(text);
    if ANY_SPELLING.is_match(&text) {
        for (spelled, plain) in SPELLINGS {
            text = text.replace(spelled, plain).into();
        }
    }
    read(&text);
    if let Cow::Owned(plain) = decoded(&text) {
        read(&plain);
    }
    if let Cow::Owned(shown) = CHARACTER_REFERENCE.replace_all(&text, referenced) {
        read(&shown);
    }
    if text.contains(" dot ") {
        read(&text.replace(" dot ", ".").replace(" at ", "@"));
    }
}

fn referenced(reference: &Captures<'_>) -> String {
    let code = match &reference[1] {
        "nbsp" | "thinsp" => return " ".into(),
        "shy" | "zwnj" => return String::new(),
        number => number[1..]
            .strip_prefix(['x', 'X'])
            .map_or_else(|| number[1..].parse(), |hex| u32::from_str_radix(hex, 16)),
    };
    code.ok().and_then(char::from_u32).map_or_else(|| reference[0].to_owned(), String::from)
}

/// Undoes the escapes of JSON's and Python's strings and of Markdown, also in a document that is cut off.
fn unescaped(mut text: &str) -> String {
    let mut plain = String::with_capacity(text.len());
    while let Some((before, after)) = text.split_once('\\') {
        let end = if after.starts_with('x') { 3 } else { 5 };
        let code = after.get(1..end).and_then(|digits| u32::from_str_radix(digits, 16).ok());
        let (character, length) = match (after.as_bytes().first(), code.and_then(char::from_u32)) {
            // The no-break space in printed bytes.
            _ if after.starts_with("xc2\\xa0") => (' ', 7),
            (Some(b'u' | b'x'), Some(character)) => (character, end),
            (Some(b'n' | b'r' | b't'), _) => ('\n', 1),
            (Some(byte @ (b'"' | b'/' | b'\\' | b'.' | b'+' | b'@' | b'-')), _) => (char::from(*byte), 1),
            _ => ('\\', 0),
        };
        plain.push_str(before);
        plain.push(character);
        text = &after[length..];
    }
    plain + text
}

/// Calls `found` with each address in a text.
pub fn in_text<'a>(text: &'a str, found: &mut impl FnMut(Found<'a>)) {
    if !text.bytes().any(|byte| matches!(byte, b'.' | b'0'..=b'9')) && !text.contains("://") {
        return;
    }
    numbers::in_text(text, found);
    runs::in_text(text, found);
    ip::in_text(text, found);
    international::in_text(text, found);
    let mut end = 0;
    while let Some(candidate) = CANDIDATES.find_at(text, end) {
        end = ending::of_link(text, candidate.range());
        let rest = text[candidate.start()..end].trim_start_matches(PUNCTUATION);
        let mut written =
            ending::without_symbols(&text[..candidate.start()], rest.trim_end_matches(PUNCTUATION));
        if written.parse::<Ipv4Addr>().is_ok() {
            continue;
        }
        // A link in Markdown's italics.
        if text[..candidate.start()].ends_with('_') {
            written = written.trim_end_matches('_').trim_end_matches(PUNCTUATION);
        }
        // Padding must not hide a link.
        let written = &written[..written.floor_char_boundary(MAX_BYTES)];
        let start = end - rest.len();
        let readers = [ending::bare_mail_address, ending::bare_site, ending::bare_link];
        if let Some(written) = readers.iter().find_map(|bare| bare(written))
            && let Some(destination) = Destination::parse(written)
        {
            found(Found { destination, written, before: "", after: "" });
        }
        let Some(destination) = Destination::parse(written) else {
            if let Some(written) = domain_above_blank(written)
                && let Some(destination) = Destination::parse(written)
            {
                found(Found { destination, written, before: "", after: "" });
            }
            continue;
        };
        for written in others(destination.kind, written) {
            if let Some(destination) = Destination::parse(written) {
                found(Found { destination, written, before: "", after: "" });
            }
        }
        found(Found { destination, written, before: &text[..start], after: &text[start + written.len()..] });
    }
}

/// Returns the domain in a link that is no valid URL, since its host has a blank such as `%s`.
fn domain_above_blank(written: &str) -> Option<&str> {
    let host = written.split_once("://")?.1.split(['/', '?', '#']).next()?;
    let blank = host.rfind(['%', '[', '^'])?;
    Some(host[blank..].split_once('.')?.1)
}

/// Returns the parts of a candidate that may be addresses of their own.
fn others(kind: Kind, written: &str) -> Vec<&str> {
    match kind {
        Kind::Email => {
            let assigned = written.rfind(['=', '\'']).map(|at| &written[at + 1..]);
            // Markdown's emphasis, or a diff's marker.
            let unmarked =
                written.starts_with(['_', '+']).then(|| written.trim_start_matches(['_', '+', '-', '\'']));
            assigned.into_iter().chain(unmarked).collect()
        }
        Kind::Url => {
            written.split_once('?').into_iter().flat_map(|split| split.1.split(['&', '='])).collect()
        }
        _ => Vec::new(),
    }
}
