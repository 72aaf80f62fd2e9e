//! Finds the other half of a mailbox, which has a display name and an address.

use std::ops::Range;

/// How far after a display name its address ends at most.
const MAILBOX_BYTES: usize = 320;

/// Returns where a value ends, with the other half of its mailbox if that follows. What the key of `From: Ada <ada@example.org>` says holds
/// for both the name and the address, though the value of a labelled line is only the first.
pub fn mailbox_end(text: &str, value: Range<usize>) -> usize {
    let limit = text.floor_char_boundary(value.end + MAILBOX_BYTES);
    let Some(after) = text.get(value.end..limit) else { return value.end };
    let mut rest = after.trim_start_matches([' ', '"', '\'']);
    if rest.starts_with('(')
        && let Some(close) = rest.find([')', '\n'])
    {
        rest = &rest[close + 1..];
        if text.get(value.clone()).is_some_and(|address| address.contains('@')) {
            return limit - rest.len();
        }
        rest = rest.trim_start_matches(' ');
    }
    let Some(inside) = ["<", "&lt;", "[mailto:"].iter().find_map(|opener| rest.strip_prefix(opener)) else {
        return value.end;
    };
    let address = inside.split(['>', ']', ' ', '\n']).next().unwrap_or_default();
    if address.contains('@') {
        limit - inside.len() + (address.len() + 1).min(inside.len())
    } else {
        value.end
    }
}
