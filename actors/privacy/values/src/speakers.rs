//! Finds who speaks in a chat log or a transcript: `[09:14] Ann Trew: hello`, WebVTT's `<v Ann Trew>`.

use std::{ops::Range, sync::LazyLock};

use ahash::AHashMap;
use regex::bytes::Regex;

use crate::{everyday, given_names, margins, patterns::ascii, places, plausible};

/// How far into its line a speaker's name ends at most.
const HEAD_BYTES: usize = 96;
/// Fewer lines are no conversation.
const MIN_TURNS: usize = 2;

/// A name that begins a line, perhaps after a time, and that a colon or a time follows.
static TURN: LazyLock<Regex> = LazyLock::new(|| {
    let time = r"[\d/.,: TZ-]*\d:\d\d(?:[:.]\d+)*Z?(?:(?: |\xE2\x80\xAF)?[AaPp][Mm])?";
    let name = r"[A-Z\xC3-\xD4][^:\[\]()<>*\d\t,=]{3,46}?";
    let lead = format!(r"[ *-]*(?:[\[(]?{time}[\])]?(?: -| \|)?(?: From)?[ \t]+\**)?");
    let end = format!(r"(?: to Everyone)?\**(?: ?:(?:[ *]|\r?$)| +[\[(]?{time}[\])]?(?::|\s*$))");
    ascii(&format!(r"^(?:{lead}({name}){end}|<v(?:\.\w+)* ({name})>)"))
});

/// `1/2/24, 09:14 - ` and `[01.02.24, 09:14:03] `, as WhatsApp writes them.
static MESSENGER: LazyLock<Regex> = LazyLock::new(|| ascii(r"^\[?\d\d?[/.]\d\d?[/.]\d{2,4}, \d\d?:\d\d"));

struct Turn {
    name: Range<usize>,
    /// Whether a time or a tag shows that it is a turn, and not a label such as `Action Items:`.
    is_marked: bool,
    has_given_name: bool,
    /// Whether it has the date and time of a messenger's export or WebVTT's tag, which programs' logs don't use.
    is_of_messenger: bool,
}

/// Returns the full names of a text's speakers, if a third of its turns have a common given name or are a messenger's.
pub fn names(text: &str) -> Vec<Range<usize>> {
    let mut turns = Vec::new();
    let mut start = 0;
    for end in memchr::memchr_iter(b'\n', text.as_bytes()).chain([text.len()]) {
        let line = margins::content(&text[std::mem::replace(&mut start, end + 1)..end], true);
        turns.extend(turn(text, end - line.len()..end));
    }
    let common = turns.iter().filter(|turn| turn.has_given_name || turn.is_of_messenger).count();
    if turns.len() < MIN_TURNS || 3 * common < turns.len() {
        return Vec::new();
    }
    let mut counts = AHashMap::<&str, usize>::new();
    for turn in &turns {
        *counts.entry(&text[turn.name.clone()]).or_default() += 1;
    }
    let is_speaker =
        |turn: &Turn| turn.has_given_name || turn.is_marked || counts[&text[turn.name.clone()]] >= MIN_TURNS;
    turns.into_iter().filter(is_speaker).map(|turn| turn.name).collect()
}

fn turn(text: &str, line: Range<usize>) -> Option<Turn> {
    let head = &text.as_bytes()[line.start..line.end.min(line.start + HEAD_BYTES)];
    if !may_have_full_name(head) || !TURN.is_match(head) {
        return None;
    }
    let found = TURN.captures(head)?;
    let group = found.iter().skip(1).flatten().next()?;
    let span = line.start + group.start()..line.start + group.end();
    let name = text.get(span.clone())?;
    let is_label = name.split(' ').next_back().is_some_and(everyday::is_stand_in);
    if !plausible::full_name(name) || places::names_place(name) || is_label {
        return None;
    }
    Some(Turn {
        name: span,
        is_marked: found[0].iter().any(|byte| byte.is_ascii_digit() || *byte == b'<'),
        has_given_name: given_names::has_given_name(name),
        is_of_messenger: (MESSENGER.is_match(head) || head.starts_with(b"<v"))
            && !everyday::has_business_word(name),
    })
}

/// Rules out most lines without the pattern: a full name has a capital after a space.
fn may_have_full_name(head: &[u8]) -> bool {
    memchr::memchr2(b':', b'<', head).is_some()
        && head.windows(2).any(|pair| pair[0] == b' ' && matches!(pair[1], b'A'..=b'Z' | 0xc3..=0xd4))
}
