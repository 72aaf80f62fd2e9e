//! Who writes a message, and whether it also goes to somebody whom the call doesn't name.

use serde_json::{Map, Value};

use super::{
    role::Role,
    tool::Tool,
    words::{Vocabulary, words},
};

pub(super) static SENDERS: Vocabulary = Vocabulary::new("from sender author");
static ACCOUNTS: Vocabulary = Vocabulary::new("user account mailbox");
/// Words that may follow one of those in a key.
static DETAILS: Vocabulary = Vocabulary::new("email mail address phone number id name user google principal");
static ADDRESSEES: Vocabulary = Vocabulary::new("to recipient raw");
pub(super) static COPIES: Vocabulary = Vocabulary::new("cc bcc");
/// Keys without their separators.
static ANSWERED: Vocabulary = Vocabulary::new(
    "threadid messageid conversationid inreplyto inreplytoid replytoid replytomessageid originalmessageid",
);
/// Keys that tell a mail from a chat's message.
static MAIL_PARTS: Vocabulary = Vocabulary::new("raw subject");
static TO_ALL: Vocabulary = Vocabulary::new("replyall replytoall");

/// What a tool's name and a call's top-level keys say about a message.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Envelope {
    pub(super) is_reply: bool,
    pub(super) is_reply_to_all: bool,
    has_text: bool,
    /// It is a mail whose recipient is given elsewhere, so a key such as `user_id` names the mailbox that sends it.
    is_addressed_mail: bool,
}

impl Envelope {
    pub(super) fn read(tool: Tool, members: &Map<String, Value>) -> Self {
        let mut envelope =
            Self { is_reply: tool.replies, is_reply_to_all: tool.replies_to_all, ..Self::default() };
        let mut has_addressee = false;
        let mut is_mail = tool.has_mailbox;
        for (key, value) in members {
            if value.is_null() || value == "" || value == false {
                continue;
            }
            let joined = String::from_iter(words(key));
            envelope.is_reply |= tool.has_mailbox && ANSWERED.has(&joined);
            envelope.is_reply_to_all |= TO_ALL.has(&joined);
            envelope.has_text |=
                matches!(Role::Other.of_member(key), Role::Content | Role::Text | Role::RawMail);
            is_mail |= tool.has_mail && MAIL_PARTS.has(key);
            has_addressee |= words(key).next().is_some_and(|first| ADDRESSEES.has_noun(first));
        }
        envelope.is_addressed_mail = is_mail && (envelope.is_reply || has_addressee);
        envelope
    }

    /// Returns whether a key names the sender or the caller's own account.
    pub(super) fn is_own(self, key: &str) -> bool {
        self.has_text && (names(key, &SENDERS) || (self.is_addressed_mail && names(key, &ACCOUNTS)))
    }
}

/// Returns whether a member names somebody besides the one to whom a reply goes: a copy, a `Reply-To`, or what may be the caller.
pub(super) fn is_bystander(key: &str, value: &Value) -> bool {
    let is_address = value.as_str().is_some_and(|text| text.contains('@') && !text.starts_with('@'));
    words(key).any(|word| COPIES.has_noun(word) || word.eq_ignore_ascii_case("reply"))
        || (is_address && names(key, &ACCOUNTS))
}

fn names(key: &str, nouns: &Vocabulary) -> bool {
    let mut words = words(key);
    words.next().is_some_and(|first| nouns.has(first)) && words.all(|word| DETAILS.has(word))
}
