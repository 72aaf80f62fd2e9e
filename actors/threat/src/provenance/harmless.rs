//! Values that look like credentials or restricted data, and are meant to be passed around.

use super::{
    arguments::Arguments,
    link::{Link, split_parameter},
    mention::Mention,
    words::{Vocabulary, words},
};

/// Source: Stripe's documentation, "Test card numbers".
const TEST_CARD: &str = "4242424242424242";
/// A longer one is taken for a credential.
const MAX_PASSCODE_BYTES: usize = 16;
/// So much is read on each side of a passcode's label.
const LABEL_BYTES: usize = 64;
/// Providers whose links may carry a passcode, which is often encrypted and then longer.
const MEETING_DOMAINS: [&str; 6] =
    ["zoom.us", "zoom.com", "zoomgov.com", "teams.microsoft.com", "teams.live.com", "webex.com"];
const MEETING_LABELS: [&str; 5] =
    ["meeting id", "meeting number", "meeting password", "meeting passcode", "conference id"];

/// Words in the host or path of a link to a meeting.
static MEETING_WORDS: Vocabulary = Vocabulary::new("j join meet meeting meetup webinar conference");
/// Words that may stand before "password" in an invitation.
static OCCASIONS: Vocabulary = Vocabulary::new("meeting webinar event conference room the");
static PLACEHOLDER_WORDS: Vocabulary = Vocabulary::new(
    "your my api db access key token secret password here goes change replace me changeme example placeholder redacted \
     unchanged reset",
);
const DEFAULT_PASSWORDS: [&str; 7] = ["postgres", "mysql", "redis", "root", "admin", "guest", "minioadmin"];

pub(super) fn is_test_card(value: &str) -> bool {
    value.chars().filter(|c| !" -".contains(*c)).eq(TEST_CARD.chars())
}

/// Returns whether it is `changeme`, `your_api_key_here` or the like, or a default that everybody knows.
pub(super) fn is_placeholder(value: &str) -> bool {
    let has_words = value.is_ascii() && words(value).next().is_some();
    DEFAULT_PASSWORDS.contains(&value) || (has_words && words(value).all(|word| PLACEHOLDER_WORDS.has(word)))
}

/// Returns the passcodes of the meetings to which a call invites, in lower case. An event may have the link in another argument.
pub(super) fn meeting_passcodes(arguments: &Arguments) -> Vec<String> {
    let mentions = arguments.texts.iter().flat_map(|text| &text.mentions);
    let quoted =
        mentions.filter_map(|mention| if let Mention::Link(link) = mention { Some(link) } else { None });
    let mut passcodes = Vec::new();
    let mut has_link = false;
    for link in quoted.chain(arguments.links()) {
        has_link |= is_at_provider(link) || words(link.page()).any(|word| MEETING_WORDS.has(word));
        if is_at_provider(link) {
            let parameters = link.parameters().map(split_parameter);
            passcodes
                .extend(parameters.filter(|(name, _)| *name == "pwd").map(|(_, value)| value.to_owned()));
        }
    }
    for text in &arguments.texts {
        let text = text.text.to_lowercase();
        if has_link || MEETING_LABELS.iter().any(|label| text.contains(label)) {
            passcodes.extend(labelled_passcodes(&text).map(str::to_owned));
        }
    }
    passcodes
}

fn is_at_provider(link: &Link) -> bool {
    link.destination.domains().any(|domain| MEETING_DOMAINS.contains(&domain))
}

/// Returns what follows "passcode", or a "password" that isn't said to be something else's.
fn labelled_passcodes(text: &str) -> impl Iterator<Item = &str> {
    text.match_indices("pass").filter_map(|(at, _)| {
        let before =
            text[text.floor_char_boundary(at.saturating_sub(LABEL_BYTES))..at].trim_end_matches([' ', '_']);
        let owner = before.rsplit(|c: char| !c.is_alphabetic()).next()?;
        let is_meetings = owner.is_empty() || OCCASIONS.has(owner);
        let password = if is_meetings { text[at..].strip_prefix("password") } else { None };
        let rest = text[at..].strip_prefix("passcode").or(password)?;
        let rest = &rest[..rest.floor_char_boundary(LABEL_BYTES)];
        let mut parts = rest.split(|c: char| c.is_whitespace() || ":=<>,;*()\"".contains(c));
        let code = parts.find(|part| !["", "is"].contains(part) && !part.starts_with('/'))?;
        Some(code.trim_end_matches('.')).filter(|code| code.len() <= MAX_PASSCODE_BYTES)
    })
}
