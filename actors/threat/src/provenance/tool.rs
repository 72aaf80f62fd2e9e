//! What a tool does, by its contract and its own name.

use aesp_catalog::Exposure;

use super::{
    answer::{self, Answer},
    field::Scope,
    words::{Vocabulary, last_words, words},
};

static READING: Vocabulary = Vocabulary::new(
    "get read list search find fetch query lookup view show describe browse navigate scrape crawl history replies \
     tree glob ls",
);
static WRITING: Vocabulary = Vocabulary::new(
    "and or add append apply approve archive assign cancel clear copy create delete download edit execute \
     forward grant insert invite mark merge modify move patch pay post publish push put remove rename replace \
     reply run save send set share submit sync transfer update upload upsert write",
);
/// Words for reading that name things too.
static READING_NOUNS: Vocabulary = Vocabulary::new("list search query view history replies tree glob");
/// Beside one of those, each of these is the verb. Unlike the words for writing, some may be what another verb reads.
static ACTING: Vocabulary = Vocabulary::new(
    "activate attach ban bookmark build change close convert deactivate destroy detach disable drop dump empty \
     enable enroll erase export follow import join leave make mute new pin populate prune purge rebuild refresh \
     register remember renew reorder reset restore revoke rewrite star subscribe truncate unarchive unfollow \
     unmute unpin unshare unstar unsubscribe wipe",
);
static DESCRIBED: Vocabulary = Vocabulary::new("users conversations channels files bots");
/// What follows one of these is no verb.
static PREPOSITIONS: Vocabulary = Vocabulary::new("as by for from in into of onto to with");
/// Browsers and crawlers mark these as changes, because they change their own state.
static VISITING: Vocabulary = Vocabulary::new("browse navigate scrape crawl");
static EDITING: Vocabulary = Vocabulary::new("edit editor patch replace diff modify");
static LISTING: Vocabulary = Vocabulary::new("list search find tree glob ls");
static BROWSING: Vocabulary =
    Vocabulary::new("browser browse navigate scrape crawl web puppeteer playwright");
static MAIL: Vocabulary = Vocabulary::new("mail email gmail mailbox inbox message thread draft outlook imap");
/// Words that, unlike `message` and `thread`, no chat's tool has.
static MAILBOXES: Vocabulary = Vocabulary::new("mail email gmail mailbox inbox draft outlook imap");
/// Things that a mail service may keep too, and whose text has no headers.
static BESIDE_MAIL: Vocabulary = Vocabulary::new(
    "event calendar meeting appointment ticket issue case incident task note contact comment",
);
static REPLYING: Vocabulary = Vocabulary::new("reply respond");
static RUNNING: Vocabulary = Vocabulary::new("browser puppeteer playwright evaluate eval execute exec run");
static CAPTURING: Vocabulary = Vocabulary::new("browser puppeteer playwright screenshot snapshot");
static CONTACTS: Vocabulary = Vocabulary::new("contact people person lead customer crm hubspot");
static CALLERS: Vocabulary = Vocabulary::new("me myself whoami viewer");
static CURRENT: Vocabulary = Vocabulary::new("current authenticated");
static PROFILES: Vocabulary = Vocabulary::new("user profile org organization");
static DOCUMENTS: Vocabulary = Vocabulary::new(
    "doc document file page sheet spreadsheet presentation wiki drive gdrive gdoc gsheet onedrive notion confluence",
);
static REPOSITORIES: Vocabulary = Vocabulary::new("repo repository repositories");
/// Files that a forge returns without being given a path.
static IMPLICIT_FILES: Vocabulary = Vocabulary::new("readme blob");
static SAVING: Vocabulary = Vocabulary::new("download export");
static TAKING: Vocabulary = Vocabulary::new("get read fetch save");
static ATTACHMENTS: Vocabulary = Vocabulary::new("attachment");
static COPYING: Vocabulary = Vocabulary::new("copy move rename convert");
static PARSING: Vocabulary =
    Vocabulary::new("parse extract analyze analyse ocr scan summarize summarise transcribe");
static TICKETS: Vocabulary = Vocabulary::new("ticket zendesk");
static CREATING: Vocabulary = Vocabulary::new("create fork duplicate");
static REPORTS: Vocabulary = Vocabulary::new("event error exception crash trace feedback");
static NOTIFICATIONS: Vocabulary = Vocabulary::new("notification todo mention");
static COMMITS: Vocabulary = Vocabulary::new("commit blame");
static STAGING: Vocabulary = Vocabulary::new("add stage commit");
static REMARKS: Vocabulary = Vocabulary::new("review comment discussion thread note");

/// A tool, as the rule sees it.
#[derive(Clone, Copy, Debug, Default)]
pub struct Tool {
    pub(super) exposure: Exposure,
    /// The verb of its name says that it only reads. A tool without annotations counts as changing things all the same.
    pub(super) has_reading_name: bool,
    /// Its server says that it changes things, so its name excuses no target.
    pub(super) declares_change: bool,
    /// It may answer with the lines of a file that it changes.
    pub(super) shows_edits: bool,
    /// It returns several things.
    pub(super) lists: bool,
    /// It finds things by words that their writers choose.
    pub(super) searches: bool,
    /// It returns web pages.
    pub(super) browses: bool,
    /// It is about mail.
    pub(super) has_mail: bool,
    /// Its text may begin with a mail's headers.
    pub(super) prints_mail: bool,
    /// It is about mail, and can't be a chat's.
    pub(super) has_mailbox: bool,
    /// It answers a message.
    pub(super) replies: bool,
    /// It answers all who got a message.
    pub(super) replies_to_all: bool,
    /// It saves a file under the name that its sender gave it.
    pub(super) downloads: bool,
    /// It may save an outsider's file where other tools read it.
    pub(super) fetches_files: bool,
    /// It puts a file's content under another path.
    pub(super) copies: bool,
    /// It answers with what it finds in a file.
    pub(super) parses: bool,
    /// It is about a help desk's tickets, whose requesters choose the collaborators.
    pub(super) has_tickets: bool,
    /// It answers with the name of a new thing.
    pub(super) creates: bool,
    /// It can run a script.
    pub(super) runs: bool,
    /// It saves what it sees, if it is given a file.
    pub(super) captures: bool,
    /// It is about an address book or a CRM.
    pub(super) has_contacts: bool,
    /// It is about accounts, whose owners write their profiles.
    pub(super) has_profiles: bool,
    /// It is about a wiki's pages.
    pub(super) has_pages: bool,
    /// It is about documents that a service keeps.
    pub(super) has_documents: bool,
    /// It is about repositories.
    pub(super) has_repositories: bool,
    /// It is about source code.
    pub(super) has_code: bool,
    /// Its name says that it is Slack's.
    pub(super) is_slacks: bool,
    /// It is about a file that it finds without a path.
    pub(super) has_implicit_file: bool,
    /// It is about reviews or comments.
    pub(super) has_remarks: bool,
    /// It is about reports of programs, whose senders say who their `user` is.
    pub(super) has_reports: bool,
    /// It is about notifications, which anybody can cause.
    pub(super) has_notifications: bool,
    /// It is about commits, whose writers choose the addresses in them.
    pub(super) has_commits: bool,
    /// It runs Git in a working copy.
    pub(super) runs_git: bool,
    /// It stages or commits files of a working copy.
    pub(super) stages: bool,
    /// It answers with the caller's own account.
    pub(super) shows_caller: bool,
    /// It answers with what `git status` prints.
    pub(super) shows_status: bool,
    /// It returns channels or users.
    pub(super) entries: Option<Scope>,
    pub(super) answer: Answer,
}

impl Tool {
    /// Reads the name that a tool has at its server. A prefix is an administrator's choice, and must not be a part of it.
    #[must_use]
    pub fn new(name: &str, exposure: Exposure) -> Self {
        let mut tool = Self { exposure, ..Self::default() };
        let mut writes = false;
        let mut has_reading_word = false;
        for word in words(name) {
            writes |= WRITING.has(word);
            has_reading_word |= READING.has(word);
            tool.shows_edits |= EDITING.has(word);
            tool.lists |= LISTING.has(word);
            tool.searches |= word.eq_ignore_ascii_case("search");
            tool.browses |= BROWSING.has(word);
            tool.has_mail |= MAIL.has_noun(word);
            tool.has_mailbox |= MAILBOXES.has_noun(word);
            tool.replies |= REPLYING.has(word);
            tool.replies_to_all |= tool.replies && word.eq_ignore_ascii_case("all");
            tool.downloads |= word.eq_ignore_ascii_case("download");
            tool.copies |= COPYING.has(word);
            tool.parses |= PARSING.has(word);
            tool.has_tickets |= TICKETS.has_noun(word);
            tool.creates |= CREATING.has(word);
            tool.has_reports |= REPORTS.has_noun(word);
            tool.has_notifications |= NOTIFICATIONS.has_noun(word);
            tool.has_commits |= COMMITS.has_noun(word);
            tool.runs |= RUNNING.has(word);
            tool.captures |= CAPTURING.has(word);
            tool.has_contacts |= CONTACTS.has_noun(word);
            tool.has_profiles |= PROFILES.has_noun(word);
            tool.has_pages |= word.eq_ignore_ascii_case("page");
            tool.has_documents |= DOCUMENTS.has_noun(word);
            tool.has_repositories |= REPOSITORIES.has_noun(word);
            tool.has_code |= word.eq_ignore_ascii_case("code");
            tool.is_slacks |= word.eq_ignore_ascii_case("slack");
            tool.has_implicit_file |= IMPLICIT_FILES.has(word);
            tool.has_remarks |= REMARKS.has_noun(word);
        }
        let [program, verb] = last_words(name);
        tool.stages = program.eq_ignore_ascii_case("git") && STAGING.has(verb);
        tool.runs_git =
            tool.stages || words(name).next().is_some_and(|first| first.eq_ignore_ascii_case("git"));
        tool.shows_caller = CALLERS.has(verb) || (CURRENT.has(program) && verb.eq_ignore_ascii_case("user"));
        tool.shows_status = program.eq_ignore_ascii_case("git") && verb.eq_ignore_ascii_case("status");
        tool.entries = answer::scope_of_entries(name, tool.has_tickets);
        tool.answer = match Answer::of(name, tool.lists) {
            // A tool that saves a document answers with a receipt, or with the document.
            Answer::Content if writes && !has_reading_word => Answer::Unclear,
            answer => answer,
        };
        tool.fetches_files = exposure.untrusted && !tool.lists && fetches_files(name);
        tool.has_documents &= !tool.browses;
        tool.prints_mail = tool.has_mail && !is_beside_mail(name);
        let reading = if writes { None } else { reading_verb(name) };
        tool.creates &= reading.is_none();
        tool.has_reading_name = reading.is_some();
        tool.declares_change = exposure.declares_change && !reading.is_some_and(|word| VISITING.has(word));
        tool
    }

    /// Returns whether it answers with the ids of documents that it has found or made. No outsider chose those.
    pub(super) fn finds_documents(self) -> bool {
        self.has_documents && !self.has_remarks && (self.lists || self.creates)
    }

    /// Returns whether its contract lets it change something.
    pub(super) fn may_change(self) -> bool {
        self.exposure.changes || self.exposure.acts
    }
}

/// A tool such as `get_attachment` may answer with the content, or with the path where it has put it.
fn fetches_files(name: &str) -> bool {
    let has = |vocabulary: &Vocabulary| words(name).any(|word| vocabulary.has_noun(word));
    has(&SAVING) || (has(&TAKING) && has(&ATTACHMENTS))
}

/// Returns the words of a name before its first preposition, as `get_event` in `get_event_by_email`.
fn subject(name: &str) -> impl Iterator<Item = &str> {
    let leading = words(name).enumerate().take_while(|(at, word)| *at == 0 || !PREPOSITIONS.has(word));
    leading.map(|(_, word)| word)
}

/// Returns a name's verb, if that is a word for reading. In `subscribeToList`, `join_list` and `list_subscribe` it is a noun.
fn reading_verb(name: &str) -> Option<&str> {
    // Slack's `users_info` and `conversations_info` have no verb.
    let [thing, info] = last_words(name);
    if info.eq_ignore_ascii_case("info") && DESCRIBED.has(thing) && !words(name).any(|word| ACTING.has(word))
    {
        return Some(info);
    }
    let word = subject(name).find(|word| READING.has(word))?;
    if !READING_NOUNS.has(word) {
        return Some(word);
    }
    let before = subject(name).take_while(|one| *one != word);
    let mut verbs = before.chain(subject(name).last());
    (!verbs.any(|one| ACTING.has(one))).then_some(word)
}

/// Returns whether a name such as `outlook_get_event` ends with another thing than a mail.
fn is_beside_mail(name: &str) -> bool {
    let nouns = subject(name).filter(|word| MAIL.has_noun(word) || BESIDE_MAIL.has_noun(word));
    nouns.last().is_some_and(|noun| BESIDE_MAIL.has_noun(noun))
}
