//! What an argument is for, by its key.

use aesp_destination::Kind;

use super::words::{Vocabulary, last_words, words};

/// Words that only say how the thing before them is named.
static SUFFIXES: Vocabulary = Vocabulary::new("id identifier uuid guid gid name key slug list value number");
/// Words that may follow a noun, as in `user_id_or_name` and `users_to_add`.
static FILLERS: Vocabulary = Vocabulary::new("or to add display");
static ADDRESSES: Vocabulary = Vocabulary::new(
    "url uri link href host hostname domain site website endpoint server webhook remote address addresses email \
     mail phone mobile tel number iban wallet account payee",
);
static PEOPLE: Vocabulary = Vocabulary::new(
    "to cc bcc with recipient user username login handle member assignee reviewer collaborator grantee invitee \
     attendee participant guest watcher team subscriber follower approver maintainer moderator admin manager lead \
     reporter delegate organizer presenter person people principal upn usergroup mention mentioned notify invite \
     reader writer editor viewer commenter contributor",
);
static CHANNELS: Vocabulary = Vocabulary::new("channel conversation chat room");
static OWNERS: Vocabulary = Vocabulary::new("owner org organization organisation");
static REPOSITORIES: Vocabulary = Vocabulary::new("repo repository repositories");
static SPACES: Vocabulary = Vocabulary::new(
    "project space workspace bucket container board group drive calendar database queue namespace document \
     spreadsheet parent",
);
/// Places only by their ids: `page` alone is paging, and `blocks` are a message.
static PAGES: Vocabulary = Vocabulary::new(
    "page block doc presentation sheet worksheet workbook notebook form canvas base table dataset list",
);
static FILES: Vocabulary = Vocabulary::new(
    "path file filename filepath pathname dir directory directories folder source src destination dest dst target \
     output",
);
static CONTENTS: Vocabulary = Vocabulary::new("content text body edit patch diff data str string");
static TEXTS: Vocabulary = Vocabulary::new(
    "message subject title description comment note memo summary caption location reference reason html markdown \
     block element prompt",
);
static COMMANDS: Vocabulary = Vocabulary::new("command cmd script");
static SELECTORS: Vocabulary = Vocabulary::new(
    "query q search filter criteria jql cql pattern keyword term from sender label branch ref base head cursor version",
);

/// What an argument is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    /// It holds addresses.
    Address,
    /// It holds addresses, or else names of this kind.
    Name(Kind),
    /// It says whose repository is meant.
    Owner,
    /// A file that is sent along.
    Attachment,
    /// What is saved or posted.
    Content,
    /// Other words for readers.
    Text,
    /// Something to run.
    Command,
    /// A program in another language than the shell's.
    Script,
    /// A password to set.
    Password,
    /// A whole mail, in base64.
    RawMail,
    /// It picks what to read or replace, and has no target.
    Selector,
    /// Its key says nothing.
    Other,
}

impl Role {
    /// Returns the role of a member of an object that has this role.
    pub(super) fn of_member(self, key: &str) -> Self {
        let [previous, last] = last_words(key);
        let has_suffix = SUFFIXES.has_noun(last);
        let is_bare_suffix = has_suffix && previous.is_empty();
        // `old_text`, `query_string`, `inReplyTo`.
        let selects = previous.eq_ignore_ascii_case("old")
            || (SELECTORS.has(previous) && CONTENTS.has(last))
            || words(key).next().is_some_and(|first| first.eq_ignore_ascii_case("in") && first != last);
        if self == Self::Selector || selects {
            return Self::Selector;
        }
        if is_bare_suffix && !last.eq_ignore_ascii_case("number") {
            return self;
        }
        let is_id = last.eq_ignore_ascii_case("id") || last.eq_ignore_ascii_case("ids");
        let is_drive_item = words(key).any(|word| word.eq_ignore_ascii_case("drive"));
        if is_id && (PAGES.has(previous) || is_drive_item) && !matches!(self, Self::Content | Self::Text) {
            return Self::Name(Kind::Space);
        }
        match Self::of_noun(noun(key)) {
            Self::Name(Kind::File) if is_id => Self::Name(Kind::Space),
            Self::Name(Kind::File) if self == Self::Attachment => Self::Attachment,
            Self::Attachment | Self::Content | Self::Text if is_id => Self::Selector,
            role => role,
        }
    }

    fn of_noun(noun: &str) -> Self {
        let roles = [
            (&CONTENTS, Self::Content),
            (&TEXTS, Self::Text),
            (&SELECTORS, Self::Selector),
            (&ADDRESSES, Self::Address),
            (&PEOPLE, Self::Name(Kind::User)),
            (&CHANNELS, Self::Name(Kind::Channel)),
            (&OWNERS, Self::Owner),
            (&REPOSITORIES, Self::Name(Kind::Repository)),
            (&SPACES, Self::Name(Kind::Space)),
            (&FILES, Self::Name(Kind::File)),
            (&COMMANDS, Self::Command),
        ];
        if let Some((_, role)) = roles.into_iter().find(|(nouns, _)| nouns.has_noun(noun)) {
            return role;
        }
        match &*noun.to_ascii_lowercase() {
            "attachment" | "attachments" => Self::Attachment,
            "password" => Self::Password,
            "raw" => Self::RawMail,
            _ => Self::Other,
        }
    }
}

/// Returns the word of a key that says what its value is.
fn noun(key: &str) -> &str {
    let [previous, last] = last_words(key);
    let is_purpose = previous.eq_ignore_ascii_case("to") && last.eq_ignore_ascii_case("add");
    if previous.is_empty() || !(is_purpose || SUFFIXES.has_noun(last)) {
        return last;
    }
    // In `assigned_to_id` and `to_number`, `to` is the noun.
    if !is_purpose && previous.eq_ignore_ascii_case("to") {
        return previous;
    }
    words(key).filter(|word| !SUFFIXES.has_noun(word) && !FILLERS.has(word)).last().unwrap_or(previous)
}
