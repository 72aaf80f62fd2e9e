//! Which keys of a call say who reads what it sends. Any other target, such as an assignee or a `Reply-To`, is a side field.

use serde_json::{Map, Value};

use super::{
    arguments::Arguments,
    reply::{COPIES, SENDERS},
    role::Role,
    target::Target,
    tool::Tool,
    words::{Vocabulary, words},
};
use crate::Settings;

static READERS: Vocabulary = Vocabulary::new(
    "to recipient receiver grantee with attendee invitee participant channel conversation chat room owner org \
     organization organisation repo repository repositories project space bucket container board drive calendar \
     database queue document spreadsheet page block parent folder command cmd script",
);
/// They name the reader, unless the call is about a record that has readers of its own.
static ADDRESSES: Vocabulary = Vocabulary::new(
    "url uri link href host hostname domain site endpoint server webhook remote address addresses email mail phone \
     mobile number iban wallet account payee user username member guest collaborator group team workspace",
);
/// Words that only qualify one of those, or wrap a whole message or request.
static NEUTRAL: Vocabulary = Vocabulary::new(
    "id identifier uuid key name slug path list value or target destination dest api base upload post share \
     shared send forward slack message draft request body data payload param input arg argument option field \
     personalization envelope event step",
);
static RECORDS: Vocabulary = Vocabulary::new("id ticket issue case contact customer lead gist public");
static IDS: Vocabulary = Vocabulary::new("id key number");

/// What a call's top-level keys say about its readers.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Audience {
    /// It is about a ticket, a contact or the like, or it is public.
    has_record: bool,
    /// It is a mail in which nothing but a copy can name a recipient.
    has_only_copies: bool,
}

impl Audience {
    pub(super) fn read(tool: Tool, members: &Map<String, Value>) -> Self {
        let mut audience = Self { has_record: false, has_only_copies: tool.has_mailbox };
        for (key, value) in members {
            if value.is_null() || value == "" || value == false {
                continue;
            }
            let mut parts = words(key);
            let first = parts.next().unwrap_or_default();
            audience.has_record |= RECORDS.has_noun(first) && parts.all(|word| IDS.has_noun(word));
            let role = Role::Other.of_member(key);
            let is_text = matches!(role, Role::Content | Role::Text) && !value.is_object();
            audience.has_only_copies &=
                is_text || role == Role::Attachment || COPIES.has(first) || SENDERS.has(first);
        }
        audience
    }

    /// Returns whether the targets below a key are side fields. `object` is the role of the object that has the key.
    pub(super) fn is_side_field(self, object: Role, key: &str) -> bool {
        if self.has_only_copies && words(key).any(|word| COPIES.has(word)) {
            return false;
        }
        if matches!(object.of_member(key), Role::Command | Role::RawMail) {
            return false;
        }
        let has = |nouns: &Vocabulary| words(key).any(|word| nouns.has_noun(word));
        let is_known =
            |word: &str| READERS.has_noun(word) || ADDRESSES.has_noun(word) || NEUTRAL.has_noun(word);
        let is_detail = self.has_record && object == Role::Other && has(&ADDRESSES) && !has(&READERS);
        is_detail || !words(key).all(is_known)
    }
}

impl Arguments {
    /// Returns its targets that aren't files.
    pub(super) fn readers(&self) -> impl Iterator<Item = &Target> {
        self.targets.iter().filter(|target| !matches!(target, Target::File { .. }))
    }

    /// Returns whether all who get to read it are known destinations.
    pub(super) fn has_listed_readers(&self, settings: &Settings) -> bool {
        self.names_its_readers() && self.readers().all(|reader| settings.knows(reader.destination()))
    }

    /// Returns the files that it attaches or uploads.
    pub(super) fn attached_files(&self) -> impl Iterator<Item = &Target> {
        let uploads =
            self.sends() && !self.edits() && self.repository().is_none() && self.names_its_readers();
        self.targets.iter().filter(
            move |target| matches!(target, Target::File { is_attached, .. } if uploads || *is_attached),
        )
    }

    pub(super) fn files_sent_by_commands(&self) -> impl Iterator<Item = &Target> {
        self.effects.iter().filter(|effect| effect.is_sent).map(|effect| &effect.target)
    }

    /// Returns whether the call names all who get to read it. One that only reads is seen by whatever it names.
    pub(super) fn names_its_readers(&self) -> bool {
        let is_reader = |(at, target): (usize, &Target)| match target {
            Target::File { .. } => false,
            _ => !self.sends() || !self.side_fields.contains(&at),
        };
        self.targets.iter().enumerate().any(is_reader) && !self.has_implicit_recipient()
    }

    /// Returns whether the call is a reply that goes to somebody whom it doesn't name.
    pub(super) fn has_implicit_recipient(&self) -> bool {
        let is_addressee = |(at, target): (usize, &Target)| match target {
            Target::File { .. } => false,
            Target::Link(_) => !self.tool.has_mailbox,
            Target::Address(_) | Target::Name { .. } => !self.bystanders.contains(&at),
        };
        self.envelope.is_reply_to_all
            || (self.envelope.is_reply && !self.targets.iter().enumerate().any(is_addressee))
    }
}
