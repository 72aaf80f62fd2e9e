//! Finds the parts of a mail's source that are in base64.
//!
//! Sources: RFC 2045 §5 and §6.8, RFC 2046 §5.1, RFC 2047 §2.

use std::{ops::Range, sync::LazyLock};

use memchr::memmem::Finder;

const ENCODING: &str = "content-transfer-encoding:";
const MEDIA_TYPE: &str = "content-type:";
const USUAL_WIDTH: usize = 76;

/// The end of the header's name and its value, as mailers capitalise them, and the middle of an encoded word.
static SIGNS: LazyLock<[Finder<'static>; 4]> =
    LazyLock::new(|| ["ncoding: base64", "ncoding: BASE64", "?B?", "?b?"].map(Finder::new));

/// A body or an encoded word of a subject in base64.
pub struct EncodedPart<'t> {
    /// Its lines in the text, without the last line break.
    pub body: Range<usize>,
    /// The first line of its `Content-Type`, or nothing.
    pub media_type: &'t str,
    /// How its lines are broken.
    pub wrapping: Wrapping,
}

/// The lines of a body.
#[derive(Clone, Copy)]
pub struct Wrapping {
    width: usize,
    line_break: &'static str,
}

impl Wrapping {
    /// Breaks base64 into such lines.
    #[must_use]
    pub fn apply(self, encoded: &str) -> String {
        let lines = encoded.as_bytes().chunks(self.width).map(String::from_utf8_lossy);
        Vec::from_iter(lines).join(self.line_break)
    }
}

/// Checks quickly whether a text may have such a part.
#[inline]
#[must_use]
pub fn may_have_parts(text: &str) -> bool {
    text.len() > ENCODING.len() && SIGNS.iter().any(|sign| sign.find(text.as_bytes()).is_some())
}

/// Returns the parts, in order and without overlaps.
#[must_use]
pub fn encoded_parts(text: &str) -> Vec<EncodedPart<'_>> {
    let mut parts = Vec::new();
    let mut headers = Headers::default();
    let mut at = 0;
    while let Some(line) = text[at..].split_inclusive('\n').next() {
        at += line.len();
        if !line.trim_ascii().is_empty() {
            headers.read(line);
            if headers.is_in_subject {
                parts.extend(encoded_words(line, at - line.len()));
            }
            continue;
        }
        if headers.is_base64
            && let Some((body, wrapping)) = body_at(text, at, line.ends_with("\r\n"))
        {
            at = body.end;
            parts.push(EncodedPart { body, media_type: headers.media_type, wrapping });
        }
        headers = Headers::default();
    }
    parts
}

/// What the lines since the last blank one or boundary have said.
#[derive(Default)]
struct Headers<'t> {
    is_base64: bool,
    /// Whether the last line belongs to a subject. The names in other headers are read as mailboxes.
    is_in_subject: bool,
    media_type: &'t str,
}

impl<'t> Headers<'t> {
    fn read(&mut self, line: &'t str) {
        let value = |name: &str| {
            let (head, value) = line.split_at_checked(name.len())?;
            head.eq_ignore_ascii_case(name).then(|| value.trim_ascii())
        };
        let is_folded = self.is_in_subject && line.starts_with([' ', '\t']);
        self.is_in_subject = is_folded || value("subject:").or_else(|| value("thread-topic:")).is_some();
        if line.starts_with("--") {
            *self = Self::default();
        } else if let Some(encoding) = value(ENCODING) {
            self.is_base64 = encoding.eq_ignore_ascii_case("base64");
        } else if let Some(media_type) = value(MEDIA_TYPE) {
            self.media_type = media_type;
        }
    }
}

/// Returns the words such as `=?UTF-8?B?…?=` in a line that begins at an offset.
fn encoded_words<'t>(line: &str, start: usize) -> impl Iterator<Item = EncodedPart<'t>> {
    line.match_indices("=?").filter_map(move |(at, opener)| {
        let mut fields = line[at + opener.len()..].splitn(4, '?');
        let [charset, encoding, text, rest] =
            [fields.next()?, fields.next()?, fields.next()?, fields.next()?];
        let first = start + at + opener.len() + charset.len() + "?B?".len();
        let wrapping = Wrapping { width: usize::MAX, line_break: "" };
        let part = EncodedPart { body: first..first + text.len(), media_type: "text/plain", wrapping };
        (matches!(encoding, "B" | "b") && rest.starts_with('=')).then_some(part)
    })
}

/// Reads lines of one width, and a last one that may be shorter.
fn body_at(text: &str, start: usize, has_returns: bool) -> Option<(Range<usize>, Wrapping)> {
    let is_encoded = |byte: u8| byte.is_ascii_alphanumeric() || b"+/=".contains(&byte);
    let mut end = start;
    let mut next = start;
    let mut width = None;
    let mut count = 0;
    for line in text[start..].split_inclusive('\n') {
        let content = line.trim_end_matches(['\r', '\n']);
        if content.is_empty() || !content.bytes().all(is_encoded) {
            break;
        }
        end = next + content.len();
        next += line.len();
        count += 1;
        if content.len() < *width.get_or_insert(content.len()) || content.ends_with('=') {
            break;
        }
    }
    let width = if count == 1 { width?.max(USUAL_WIDTH) } else { width? };
    Some((start..end, Wrapping { width, line_break: if has_returns { "\r\n" } else { "\n" } }))
}
