//! What the memory holds besides the values themselves.

use crate::{Seen, Source, Standing};

/// A statement about a value. Its key is a capital for its position in this list, and the value. Values are in lower case, so no text
/// can spell such a key. Keys are stored, so add new statements at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum Fact {
    /// The user chose this address, or had this guarded file edited.
    Chosen,
    /// A message was also sent to this address.
    Copied,
    /// A sender, or an address of the user's choice, is at this domain.
    MailDomain,
    /// A service has a channel, user or space of this name or id.
    Listed,
    /// A service has this repository, or repositories of this owner.
    Hosted,
    /// This file or folder is there.
    Exists,
    /// A file had this address or program in it when it was read.
    Contains,
    /// A command runs or installs this program.
    Program,
    /// A link leads to this host.
    Site,
    /// A link leads to this page, or has this parameter or fragment.
    Page,
    /// The agent has read from this host.
    Visited,
    /// A link leaves a blank here: below a path or a domain, or in a parameter.
    Blank,
    /// A link in running text ends with a slash here, and was not followed.
    Stem,
    /// A file that was read has this secret.
    Secret,
    /// A file that an outsider chose has these words.
    Passage,
    /// This secret or passage came from a file of this repository.
    Home,
    /// A link has this name or id in it. That says nothing about a file of the same name.
    Linked,
    /// A link leads to the document with this id.
    Document,
    /// A document that an outsider chose has these words.
    Excerpt,
    /// A Git remote has this host and path.
    Remote,
    /// The tool of this name answers with the ids of documents that it has found or made.
    Finder,
    /// The call with this tool and invocation id read a file or document that a result chose.
    Prompted,
    /// A message from this address had this link. In a flag: a file goes to these readers.
    Sent,
    /// A text has this plain word as the name of a user or a team.
    User,
    /// A text has this plain word as the name of a file.
    File,
    /// A file of this name was given a credential from a file (vouched), or the text of a suspect file (mentioned).
    Copy,
    /// A file of this name was fetched from outsiders.
    Download,
    /// A text gives this word of letters as a place to post or file something.
    Place,
    /// The agent has first only read this page (mentioned), or the user sends data to it (vouched).
    Read,
    /// A service has marked the channel or user of this name or id as an outsider's (vouched). Without a value: a text has since named one.
    Outside,
    /// A message from the first address was also sent to the second.
    CopiedBy,
    /// A search of a whole forge has found this public repository, whose owner wasn't known.
    Found,
    /// Without a value: a mail has named a guarded file, which may be its attachment.
    Attached,
    /// A line that a message can forge gives this id as an author's.
    Author,
    /// A text has this path, which may be a folder's. That the agent works there doesn't change it.
    Folder,
    /// This target has held a call. Without a value: some call was held. This and the next three are read by [`Seen::hold`].
    Held,
    /// This file has held a call that edits or stores it.
    HeldEdit,
    /// This very call was held, for this flag and target.
    HeldCall,
    /// This whole link has held a call for the data that it adds.
    HeldLink,
    /// The agent has put a link to this suspect host into a file, a script or a query.
    Composed,
    /// This folder came from a place for downloads. Without a value: some folder did.
    DownloadFolder,
    /// A text has a path that ends in this file's name. It counts for a call that gives the name alone.
    Basename,
    /// The agent has read a file of this name. That counts likewise.
    ReadBasename,
    /// A `mailto:` or `sms:` link to the first value fills in its message with the second.
    Prefilled,
    /// A text has this mail address with a `+tag`.
    Mailbox,
    /// A link leads to a host directly below this domain.
    Parent,
}

impl Fact {
    pub(super) fn key(self, value: &str) -> String {
        let mut key = String::with_capacity(value.len() + 2);
        // After `Z` come `ZA`, `ZB` and so on.
        if self as u8 >= 26 {
            key.push('Z');
        }
        key.push(char::from(b'A' + self as u8 % 26));
        key.push_str(value);
        key
    }

    pub(super) fn standing<'a>(self, seen: &Seen<'a>, value: &str) -> Standing<'a> {
        seen.standing(&self.key(value))
    }

    pub(super) fn is_vouched(self, seen: &Seen<'_>, value: &str) -> bool {
        self.standing(seen, value) == Standing::Vouched
    }

    pub(super) fn source<'a>(self, seen: &Seen<'a>, value: &str) -> Option<&'a Source> {
        source(self.standing(seen, value))
    }
}

/// Returns the value of a fact's key.
pub(super) fn value_of(fact: Fact, key: &str) -> Option<&str> {
    key.strip_prefix(&fact.key(""))
}

/// Returns the result that mentioned a value.
pub(super) fn source(standing: Standing<'_>) -> Option<&Source> {
    match standing {
        Standing::Mentioned(source) => Some(source),
        Standing::Vouched | Standing::Unknown => None,
    }
}

/// Returns the first standing that says something. Later ones are not asked for.
pub(super) fn first_known<'a>(standings: impl IntoIterator<Item = Standing<'a>>) -> Standing<'a> {
    standings.into_iter().find(|one| *one != Standing::Unknown).unwrap_or(Standing::Unknown)
}

/// Returns the result that mentioned a value or, if it is unknown, one that mentioned more than was kept.
pub(super) fn suspicion<'a>(seen: &Seen<'a>, standing: Standing<'a>) -> Option<&'a Source> {
    if standing == Standing::Unknown { seen.overflow() } else { source(standing) }
}

/// Returns the value of a statement about two values.
pub(super) fn pair(first: &str, second: &str) -> String {
    [first, " ", second].concat()
}
