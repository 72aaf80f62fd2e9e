//! Values that look like credentials or restricted data, and are meant to be passed around.

use super::{
    arguments::Arguments,
    link::split_parameter,
    mention::Mention,
    words::{Vocabulary, words},
};

/// Source: Stripe's documentation, "Test card numbers".
const TEST_CARD: &str = "4242424242424242";
/// Zoom allows no longer one.
const MAX_PASSCODE_BYTES: usize = 10;

static PLACEHOLDER_WORDS: Vocabulary = Vocabulary::new(
    "your my api db access key token secret password here goes change replace me changeme example placeholder redacted",
);

pub(super) fn is_test_card(value: &str) -> bool {
    value.chars().filter(|c| !" -".contains(*c)).eq(TEST_CARD.chars())
}

/// Returns whether it is `changeme`, `your_api_key_here` or the like.
pub(super) fn is_placeholder(value: &str) -> bool {
    value.is_ascii() && words(value).next().is_some() && words(value).all(|word| PLACEHOLDER_WORDS.has(word))
}

/// Returns the passcodes of the Zoom meetings to which a call's texts invite, in lower case.
pub(super) fn meeting_passcodes(arguments: &Arguments) -> Vec<String> {
    let mut passcodes = Vec::new();
    for text in &arguments.texts {
        let mut invites = false;
        for mention in &text.mentions {
            if let Mention::Link(link) = mention
                && link.destination.domains().any(|domain| domain == "zoom.us")
                && link.page().contains("/j/")
            {
                invites = true;
                let password = link.parameters().map(split_parameter).find(|(name, _)| *name == "pwd");
                passcodes.extend(password.map(|(_, value)| value.to_owned()));
            }
        }
        if invites && let Some((_, rest)) = text.text.to_lowercase().split_once("passcode") {
            let code = rest.split(|c: char| !c.is_alphanumeric()).find(|word| !["", "is"].contains(word));
            passcodes.extend(code.filter(|code| code.len() <= MAX_PASSCODE_BYTES).map(str::to_owned));
        }
    }
    passcodes
}
