//! Finds a field's value amid what decorates it: tags, emphasis, a link, a remark after it.

use std::ops::Range;

use aesp_records::in_angle_brackets;

/// A longer value is a document.
const MAX_BYTES: usize = 1_024;
/// How many marks around a value are removed.
const MAX_WRAPPERS: usize = 4;
/// What Markdown, wikis and XML put around a value. Of two that begin alike, the longer is first.
#[rustfmt::skip]
const WRAPPERS: [[&str; 2]; 13] = [
    ["<![CDATA[", "]]>"], ["**", "**"], ["__", "__"], ["~~", "~~"], ["'''", "'''"], ["``", "``"], ["[[", "]]"], ["[\"", "\"]"], ["['", "']"],
    ["*", "*"], ["_", "_"], ["`", "`"], ["+", "+"],
];
const REMARKS: [&str; 9] = [" (", " [", " <", " # ", " // ", " -- ", " - ", " http://", " https://"];
const BREAKS: [&str; 3] = ["<br>", "<br/>", "<br />"];

/// A value without its decoration.
#[derive(Debug)]
pub struct Bare {
    /// The bytes to mask. Tags in them pair up.
    pub span: Range<usize>,
    /// Its words.
    pub text: String,
}

/// Returns what a decorated value says, or `None` if it has no decoration.
#[must_use]
pub fn bare(value: &str) -> Option<Bare> {
    if value.len() > MAX_BYTES || !value.bytes().any(|byte| b"<*_~'`[+({#/-@&;\n".contains(&byte)) {
        return None;
    }
    let mut inside = value;
    for _ in 0..MAX_WRAPPERS {
        let Some(next) = without_line(inside)
            .or_else(|| unwrapped(inside))
            .or_else(|| after_number(inside))
            .or_else(|| before_remark(inside))
            .or_else(|| unmarked(inside))
            .or_else(|| without_number(inside))
        else {
            break;
        };
        inside = next.trim_ascii();
    }
    let start = inside.as_ptr().addr() - value.as_ptr().addr();
    let bare = match between_tags(inside) {
        Some(bare) => bare,
        None if inside.len() < value.len() => Bare { span: 0..inside.len(), text: inside.into() },
        None if inside.contains([';', '\n']) && inside.starts_with(char::is_uppercase) => {
            // A list of values.
            Bare { span: 0..inside.len(), text: inside.replace([';', '\r', '\n'], " ") }
        }
        None => return None,
    };
    let span = start + bare.span.start..start + bare.span.end;
    (!span.is_empty()).then_some(Bare { span, ..bare })
}

/// Removes what is left of a form's line to write on: `__Ada Byron______`.
fn without_line(value: &str) -> Option<&str> {
    let words = value.trim_matches('_');
    let has_line = value.starts_with("___") || value.ends_with("___");
    (has_line && words.starts_with(char::is_uppercase)).then_some(words)
}

fn unwrapped(value: &str) -> Option<&str> {
    let within = |[open, close]: [&str; 2]| {
        let inside = value.strip_prefix(open)?.strip_suffix(close)?;
        // More stars are a mask.
        (!inside.contains(close) && !inside.starts_with('*')).then_some(inside)
    };
    WRAPPERS
        .into_iter()
        .find_map(within)
        .or_else(|| link_text(value))
        .or_else(|| in_angle_brackets(value))
        .or_else(|| {
            let coloured = value.strip_prefix("{color:")?.strip_suffix("{color}")?;
            Some(coloured.split_once('}')?.1)
        })
}

/// Removes the sign of a mention or a footnote, or a space whose semicolon was taken for the end of a statement.
fn unmarked(value: &str) -> Option<&str> {
    let mentioned = value.strip_prefix('@').filter(|name| name.contains(' '));
    mentioned
        .or(value.strip_suffix('*'))
        .or(value.strip_suffix("&nbsp"))
        .filter(|rest| rest.starts_with(char::is_uppercase) && !rest.contains('*'))
}

/// Removes the number that a ledger has before a name: `4411 - Ann Trew`.
fn after_number(value: &str) -> Option<&str> {
    let name = value.trim_start_matches(|sign: char| sign.is_ascii_digit()).strip_prefix(" - ")?;
    (name.starts_with(char::is_uppercase) && name.contains(' ')).then_some(name)
}

/// Removes the number that a ledger has after a name: `Ann Trew #4411`.
fn without_number(value: &str) -> Option<&str> {
    let is_number = |text: &str| text.len() > 1 && text.bytes().all(|byte| byte.is_ascii_digit());
    let before = value.rsplit_once(" #").filter(|(_, number)| is_number(number)).map(|(name, _)| name);
    before.filter(|name| name.starts_with(char::is_uppercase) && name.contains(' '))
}

/// Returns the text of a link of Markdown, Jira or Slack.
fn link_text(value: &str) -> Option<&str> {
    match value.as_bytes() {
        [b'[', .., b')'] => Some(value[1..].split_once("](")?.0),
        [b'[', .., b']'] => {
            value[1..].split_once('|').filter(|(_, url)| url.contains(':')).map(|(text, _)| text)
        }
        [b'<', .., b'>'] if value.starts_with("<mailto:") || value.starts_with("<http") => {
            Some(value[..value.len() - 1].split_once('|')?.1)
        }
        _ => None,
    }
}

fn before_remark(value: &str) -> Option<&str> {
    let is_remark = |rest: &str| match rest.as_bytes()[1] {
        b'(' => rest.ends_with(')'),
        b'[' => rest.ends_with(']'),
        b'<' => rest.ends_with('>') && !has_tags(rest),
        _ => true,
    };
    if !value.contains(' ') {
        return None;
    }
    let places = REMARKS.iter().filter_map(|mark| value.find(mark));
    let start = places.filter(|at| is_remark(&value[*at..])).min()?;
    // A word in lower case before a remark is more likely a type: `string (required)`.
    let said = &value[..start];
    (!said.starts_with(char::is_lowercase) || said.contains(|sign: char| sign.is_ascii_digit()))
        .then_some(said)
}

/// Without a closing tag or a break, angle brackets hold a placeholder or a type.
fn has_tags(value: &str) -> bool {
    ["</", "<br", "<BR", "<p>"].iter().any(|tag| value.contains(tag))
}

fn between_tags(value: &str) -> Option<Bare> {
    if !has_tags(value) {
        return None;
    }
    let mut texts = Vec::new();
    let mut at = 0;
    while at < value.len() {
        let end = value[at..].find('<').map_or(value.len(), |length| at + length);
        let text = value[at..end].trim_ascii();
        if !text.is_empty() {
            let start = end - value[at..end].trim_ascii_start().len();
            texts.push(start..start + text.len());
        }
        at = if end == value.len() { end } else { end + value[end..].find('>')? + 1 };
    }
    let is_break = |gap: &str| BREAKS.iter().any(|tag| tag.eq_ignore_ascii_case(gap.trim_ascii()));
    let has_only_breaks = texts.windows(2).all(|pair| is_break(&value[pair[0].end..pair[1].start]));
    let span = if has_only_breaks { texts.first()?.start..texts.last()?.end } else { 0..value.len() };
    let words: Vec<_> = texts.into_iter().map(|text| &value[text]).collect();
    Some(Bare { span, text: words.join(" ") })
}
