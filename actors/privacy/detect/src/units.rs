//! Divides a stream's running text into units, and scans each.
//!
//! INVARIANT: where a unit ends and what it is scanned with depend on the text alone, never on how much of it has arrived.

use aesp_decode::words::is_base64;
use aesp_scan::Budget;
use aesp_values::private_keys::{BODY_OFFSET, KEY_LINE_BYTES};

use crate::{Detector, Error, Finding, lead::Lead, locate::Known};

/// Text without a boundary is scanned in windows of this size, of which the first half is a unit.
const WINDOW_BYTES: usize = 16 << 10;
/// A finding that ends so near the end of a window may go on beyond it.
const MARGIN_BYTES: usize = 256;
/// A unit is scanned with so many units before it, of at most so many bytes.
const CONTEXT_UNITS: usize = 3;
const CONTEXT_BYTES: usize = 256;
/// A quote that isn't closed within so many bytes of a row begins no cell.
const QUOTED_BYTES: usize = 2 << 10;

/// What a stream's texts are scanned with.
pub(crate) struct Tools<'a> {
    pub(crate) detector: &'a Detector,
    pub(crate) known: &'a Known,
    /// The length of the longest known value that has a unit's boundary in it.
    pub(crate) known_bytes: usize,
}

/// One running text. Offsets count from its beginning.
#[derive(Default)]
pub(crate) struct Units {
    /// The text from `base` on.
    text: String,
    base: usize,
    /// The starts of the last units.
    starts: [usize; CONTEXT_UNITS],
    /// The start of the next unit.
    pub(crate) scanned: usize,
    /// How far boundaries were sought.
    read: usize,
    /// How often the window was doubled.
    doublings: u32,
    /// Inside a PEM block, where its label or last line ended.
    pem: Option<usize>,
    base64_run: usize,
    /// Whether the line has keys or cells, whose values may have full stops in them.
    is_structured: bool,
    /// Whether the unit has an odd number of double quotes.
    is_quoted: bool,
    /// Whether the unit begins inside a line.
    is_in_line: bool,
    lead: Lead,
}

impl Units {
    pub(crate) fn end(&self) -> usize {
        self.base + self.text.len()
    }

    /// Returns how much scanned text is kept.
    pub(crate) fn context_bytes(&self) -> usize {
        self.scanned - self.base + self.lead.bytes()
    }

    fn context(&self) -> usize {
        let start = self.starts[0].max(self.scanned.saturating_sub(CONTEXT_BYTES)).max(self.base);
        self.base + self.text.ceil_char_boundary(start - self.base)
    }

    fn slice(&self, start: usize, end: usize) -> &str {
        &self.text[start - self.base..end - self.base]
    }

    /// Adds text. Returns the findings of each unit that it completes.
    pub(crate) fn push(&mut self, text: &str, tools: &Tools<'_>) -> Result<Vec<Vec<Finding>>, Error> {
        self.text.push_str(text);
        let mut units = Vec::new();
        for character in text.chars() {
            self.read += character.len_utf8();
            if self.is_boundary(character) && !self.is_in_known(tools)? {
                units.push(self.flush(tools)?);
            } else if self.read - self.scanned >= WINDOW_BYTES << self.doublings {
                units.extend(self.cut(tools)?);
            }
        }
        let context = self.context();
        self.text.drain(..context - self.base);
        self.base = context;
        Ok(units)
    }

    /// Returns whether a line or sentence ends with the character that was just read.
    fn is_boundary(&mut self, character: char) -> bool {
        self.base64_run = if u8::try_from(character).is_ok_and(is_base64) { self.base64_run + 1 } else { 0 };
        self.is_structured =
            character != '\n' && (self.is_structured || matches!(character, ':' | '=' | '{' | '|' | '\t'));
        self.is_quoted ^= character == '"';
        if self.base64_run >= KEY_LINE_BYTES {
            self.pem = self.pem.map(|_| self.read);
        }
        let unit = self.slice(self.scanned, self.read);
        if character == '-'
            && (unit.ends_with("PRIVATE KEY-----") || unit.ends_with("PRIVATE KEY BLOCK-----"))
        {
            let label = unit.trim_end_matches('-').rsplit('-').next().unwrap_or_default();
            self.pem = label.starts_with("BEGIN").then_some(self.read);
            return false;
        }
        let ends = match (character, unit.as_bytes()) {
            ('\n', _) => !(self.lead.is_in_table() && self.is_quoted && unit.len() < QUOTED_BYTES),
            _ if self.is_structured || self.lead.is_in_table() => false,
            ('。' | '！' | '？', _) | (' ', [.., b'!' | b'?', _]) => true,
            // A short word before a full stop may be an abbreviation: `Dr.`, `ext.`
            (' ', [.., a, b, c, d, b'.', _]) => {
                [a, b, c, d].iter().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit())
            }
            _ => false,
        };
        self.pem = self.pem.filter(|last| self.read - last <= BODY_OFFSET + KEY_LINE_BYTES);
        ends && self.pem.is_none()
    }

    fn is_in_known(&self, tools: &Tools<'_>) -> Result<bool, Error> {
        let unit = self.slice(self.scanned, self.read);
        let tail = &unit[unit.floor_char_boundary(unit.len().saturating_sub(tools.known_bytes))..];
        tools.known.lexicon.find(tail, &Budget::for_bytes(tail.len()), |_, _, _| {})
    }

    /// Returns the findings from the unit's start to what was read.
    fn scan(&self, tools: &Tools<'_>) -> Result<Vec<Finding>, Error> {
        let unit = self.slice(self.scanned, self.read);
        // After the kept lines, the context begins with a whole unit.
        let whole = self.starts.into_iter().find(|start| *start >= self.context()).unwrap_or(self.scanned);
        let mut text = self.lead.before(whole, unit);
        let context = if text.is_empty() { self.context() } else { whole };
        let lead_bytes = text.len();
        text.push_str(self.slice(context, self.read));
        let mut findings = tools.detector.plain(&text, None, tools.known)?;
        findings.retain_mut(|finding| {
            let start = (context + finding.span.start).saturating_sub(lead_bytes);
            let end = (context + finding.span.end).saturating_sub(lead_bytes);
            finding.span = start.max(self.scanned)..end;
            if start < self.scanned && end > self.scanned {
                finding.value = self.slice(self.scanned, end).into();
            }
            end > self.scanned
        });
        Ok(findings)
    }

    fn advance(&mut self, end: usize) {
        self.is_in_line = !self.slice(self.scanned, end).ends_with('\n');
        self.is_quoted = false;
        self.starts.rotate_left(1);
        self.starts[CONTEXT_UNITS - 1] = self.scanned;
        self.scanned = end;
        self.doublings = 0;
    }

    /// Ends the unit with what was read.
    pub(crate) fn flush(&mut self, tools: &Tools<'_>) -> Result<Vec<Finding>, Error> {
        let findings = self.scan(tools)?;
        let unit = &self.text[self.scanned - self.base..self.read - self.base];
        if !self.is_in_line && unit.ends_with('\n') {
            self.lead.note(&tools.detector.rules.keys, self.scanned, unit, findings.len());
        }
        self.advance(self.read);
        Ok(findings)
    }

    /// Ends the unit in the middle of a full window or after the finding there, or else doubles the window.
    fn cut(&mut self, tools: &Tools<'_>) -> Result<Option<Vec<Finding>>, Error> {
        let middle = self.base + self.text.ceil_char_boundary(self.scanned.midpoint(self.read) - self.base);
        let mut findings = self.scan(tools)?;
        let begun = findings.iter().filter(|finding| finding.span.start < middle);
        let end = begun.map(|finding| finding.span.end).fold(middle, usize::max);
        findings.retain(|finding| finding.span.start < end);
        if end + MARGIN_BYTES > self.read {
            self.doublings += 1;
            return Ok(None);
        }
        self.advance(end);
        Ok(Some(findings))
    }
}
