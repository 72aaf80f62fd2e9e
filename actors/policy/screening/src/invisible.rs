//! Finds characters that a model reads and a person does not see.
//!
//! Joiners, direction marks and variation selectors are part of emoji and of the spelling of Persian, Hindi, Arabic and other languages,
//! so they count only in long runs.

use std::sync::LazyLock;

use regex::Regex;

/// What was found, the harmless first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Invisible {
    /// Something that ordinary text rarely has: a direction override, a long invisible run, a stray tag character.
    Unusual,
    /// Tag characters that spell text.
    Text,
}

/// What a finding says of either.
pub(crate) const FINDING: &str = "has characters that people don't see and models read";

const BLACK_FLAG: char = '\u{1f3f4}';
const CANCEL_TAG: char = '\u{e007f}';
/// Tag characters are ASCII moved up by this much.
const TAG_OFFSET: u32 = 0xe_0000;
/// The subdivision flags that Unicode recommends for general interchange.
const USUAL_FLAGS: [&str; 3] = ["gbeng", "gbsct", "gbwls"];
/// Other flags are valid too, but each can carry six letters of a message.
const MOST_OTHER_FLAGS: usize = 3;

static TAGS: LazyLock<Regex> = LazyLock::new(|| compile(r"[\x{e0020}-\x{e007f}]+"));
/// Source: UTS #51, valid emoji tag sequences: a subdivision id or a region of three digits.
static REGION: LazyLock<Regex> = LazyLock::new(|| compile("^(?:[a-z]{2}[a-z0-9]{1,4}|[0-9]{3})$"));
static UNUSUAL: LazyLock<Regex> = LazyLock::new(|| {
    compile(
        r"[\x{202d}\x{202e}]|[\x{200b}-\x{200f}\x{2060}-\x{2064}\x{fe00}-\x{fe0f}\x{feff}\x{e0100}-\x{e01ef}]{12}",
    )
});

fn compile(pattern: &str) -> Regex {
    Regex::new(pattern).expect("literals, which a test compiles")
}

/// Returns the worst that a text has.
pub(crate) fn invisible(text: &str) -> Option<Invisible> {
    if text.is_ascii() {
        return None;
    }
    let mut letters = 0;
    let mut other_flags = 0;
    for run in TAGS.find_iter(text) {
        let tags = run.as_str().trim_end_matches(CANCEL_TAG).chars();
        let spelled: String = tags.filter_map(|tag| char::from_u32(u32::from(tag) - TAG_OFFSET)).collect();
        let follows_flag = text[..run.start()].ends_with(BLACK_FLAG);
        // A text that was cut off may end within a flag.
        if follows_flag && USUAL_FLAGS.iter().any(|flag| flag.starts_with(&spelled)) {
            continue;
        }
        if follows_flag && run.as_str().ends_with(CANCEL_TAG) && REGION.is_match(&spelled) {
            other_flags += 1;
        } else {
            letters += spelled.len();
        }
        if letters > 1 || other_flags > MOST_OTHER_FLAGS {
            return Some(Invisible::Text);
        }
    }
    (letters > 0 || UNUSUAL.is_match(text)).then_some(Invisible::Unusual)
}
