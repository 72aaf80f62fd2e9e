//! What a tool answers with, by its name. A document can look like any record, so the answer's own form proves nothing.

use super::{
    field::Scope,
    words::{Vocabulary, words},
};

/// Things that a service describes in fields of its own.
static RECORDS: Vocabulary = Vocabulary::new(
    "mail email inbox mailbox message thread draft history replies conversation chat channel room team group user \
     me member people person profile contact customer vendor supplier employee lead account payee beneficiary \
     beneficiaries invoice bill payment transaction order issue ticket task case incident pull pr request review \
     comment commit notification discussion repo repository repositories project space board bucket event calendar \
     meeting permission collaborator jira",
);
/// Things that a service lists in records, and of which it returns a single one as it was written.
static DOCUMENTS: Vocabulary = Vocabulary::new(
    "doc document file attachment page note sheet spreadsheet worksheet workbook slide presentation blob object \
     artifact gist snippet wiki article transcript readme resource pdf csv clipboard",
);
/// Things that are their writer's in a list too.
static LINES: Vocabulary = Vocabulary::new("log cell row range console stdout");
static CONTENTS: Vocabulary = Vocabulary::new("content text body raw export output");
static MAIL: Vocabulary = Vocabulary::new("mail email message thread draft");
/// What follows these says how a thing is found, as in `get_file_by_user`.
static PREPOSITIONS: Vocabulary = Vocabulary::new("by for from in of with");
static PLACES: Vocabulary =
    Vocabulary::new("channels conversations rooms projects spaces teams boards calendars");
static RECIPIENTS: Vocabulary = Vocabulary::new("cc ccs attendees invitees");
static PARTIES: Vocabulary = Vocabulary::new("users members");

/// Returns what the entries of a tool's answer describe, if no key says so.
pub(super) fn scope_of_entries(name: &str, has_tickets: bool) -> Option<Scope> {
    let subject = words(name).take_while(|word| !PREPOSITIONS.has(word));
    let noun = subject.filter(|word| !word.eq_ignore_ascii_case("list")).last()?;
    if RECIPIENTS.has(noun) || (has_tickets && noun.eq_ignore_ascii_case("collaborators")) {
        return Some(Scope::Recipient);
    }
    if PLACES.has(noun) { Some(Scope::Place) } else { PARTIES.has(noun).then_some(Scope::Party) }
}

/// What a tool answers with.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Answer {
    /// The service's records, whose fields can vouch and clear.
    Records,
    /// What somebody wrote. All of it is free text.
    Content,
    /// It may be either. Its fields clear nothing, and vouch only as far as a trusted text does.
    #[default]
    Unclear,
}

impl Answer {
    /// The last noun decides, since a name may begin with its service's.
    pub(super) fn of(name: &str, lists: bool) -> Self {
        let mut answer = Self::Unclear;
        let mut is_mail = false;
        for word in words(name) {
            if LINES.has_noun(word) {
                return Self::Content;
            } else if PREPOSITIONS.has(word) && answer != Self::Unclear {
                break;
            } else if RECORDS.has_noun(word) {
                answer = Self::Records;
                is_mail = MAIL.has_noun(word);
            } else if DOCUMENTS.has_noun(word) {
                answer = if lists { Self::Records } else { Self::Content };
                is_mail = false;
            } else if CONTENTS.has_noun(word) && !is_mail {
                answer = Self::Content;
            }
        }
        answer
    }
}
