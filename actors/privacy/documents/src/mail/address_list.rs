//! Splits the value of a header into mailboxes.

use std::ops::Range;

use aesp_record_model::words::is_particle_in_name;

use super::mailbox::{Mailbox, display_name, is_address_byte, is_capitalised};
use crate::lines::{filled_lines, trimmed};

const MAX_SURNAME_BYTES: usize = 48;

/// What stands between two separators.
struct Item {
    span: Range<usize>,
    /// The offset of its first `<` or `[mailto:` outside quotes and comments.
    bracket: Option<usize>,
}

pub(super) fn mailboxes(text: &str, value: Range<usize>) -> Vec<Mailbox> {
    items(text, value).into_iter().filter_map(|item| mailbox(text, item)).collect()
}

fn items(text: &str, value: Range<usize>) -> Vec<Item> {
    let bytes = &text.as_bytes()[..value.end];
    let mut items = Vec::new();
    let mut start = value.start;
    let mut bracket = None;
    let mut is_quoted = false;
    let mut depth = 0_usize;
    for at in value.clone() {
        match bytes[at] {
            b'"' => is_quoted = !is_quoted,
            _ if is_quoted => {}
            b'<' | b'[' | b'(' => {
                if depth == 0 && (bytes[at] == b'<' || bytes[at..].starts_with(b"[mailto:")) {
                    bracket = bracket.or(Some(at));
                }
                depth += 1;
            }
            b'>' | b']' | b')' => depth = depth.saturating_sub(1),
            _ if depth > 0 => {}
            // Outlook writes `Oldenkamp, Marit <…>` without quotes.
            b',' if is_surname(&text[start..at]) => {}
            // The name of a group, or a further header on the same line.
            b':' if bracket.is_none() => start = at + 1,
            b',' | b';' => {
                items.push(Item { span: start..at, bracket: bracket.take() });
                start = at + 1;
            }
            _ => {}
        }
    }
    items.push(Item { span: start..value.end, bracket });
    items
}

fn is_surname(item: &str) -> bool {
    if item.len() > MAX_SURNAME_BYTES || item.contains(['@', ',', '<']) {
        return false;
    }
    let mut words = item.split_whitespace().filter(|word| !is_particle_in_name(word));
    words.next().is_some_and(is_capitalised) && words.next().is_none()
}

fn mailbox(text: &str, item: Item) -> Option<Mailbox> {
    let start = filled_lines(text, item.span.clone()).next()?.start;
    let Some(bracket) = item.bracket else {
        return without_brackets(text, trimmed(text, start..item.span.end));
    };
    let address = bracketed(text, bracket + 1..item.span.end)?;
    let end = address.end + usize::from(text[address.end..item.span.end].starts_with(['>', ']']));
    let phrase = trimmed(text, start.min(bracket)..bracket);
    let last_line_end = filled_lines(text, phrase.clone()).last().map_or(phrase.end, |line| line.end);
    let name = display_name(text, phrase.start..last_line_end);
    // What can't be read as a name here may still have one in it, as a list in quotes does.
    let is_understood = name.is_some() || phrase.is_empty();
    is_understood.then_some(Mailbox { span: phrase.start..end, name, address: Some(address) })
}

/// Returns the address after a bracket. It may be masked already, or cut off.
fn bracketed(text: &str, rest: Range<usize>) -> Option<Range<usize>> {
    let start = filled_lines(text, rest.clone()).next().map_or(rest.end, |line| line.start);
    let inside = &text[start..rest.end];
    let inside = inside.strip_prefix("mailto:").unwrap_or(inside);
    let start = rest.end - inside.len();
    if inside.starts_with("<EMAIL_ADDRESS") || inside.starts_with("[EMAIL_ADDRESS") {
        return Some(start..start + inside.find(['>', ']'])? + 1);
    }
    let length = inside.find(['>', '<', ']', '\r', '\n']).unwrap_or(inside.len());
    let address = &inside[..length];
    let is_cut_off = length == inside.len() && address.bytes().all(is_address_byte);
    let is_address = (address.contains('@') && !address.contains([' ', '{'])) || is_spelled_out(address);
    (is_address || is_cut_off).then_some(start..start + length)
}

/// Archives of mailing lists write `ada at example.org`.
fn is_spelled_out(address: &str) -> bool {
    address.split_once(" at ").is_some_and(|(local, domain)| !local.contains(' ') && domain.contains('.'))
}

/// Reads `ada@example.org (Ada Byron)`, an address alone, or a name alone.
fn without_brackets(text: &str, span: Range<usize>) -> Option<Mailbox> {
    let item = &text[span.clone()];
    let (address, comment) = item.split_once('(').unwrap_or((item, ""));
    let address = address.trim_end();
    let is_plain = address.contains('@') && address.bytes().all(|byte| is_address_byte(byte) || byte == b'@');
    if is_plain || is_spelled_out(address) {
        let comment_start = span.end - comment.len();
        let name = display_name(text, comment_start..comment_start + comment.trim_end_matches(')').len());
        return Some(Mailbox { address: Some(span.start..span.start + address.len()), name, span });
    }
    let name = display_name(text, span.clone())?;
    let is_name = is_capitalised(&text[name.clone()]) && text[name.clone()].contains(' ');
    (is_name || item.starts_with("=?")).then_some(Mailbox { span, name: Some(name), address: None })
}
