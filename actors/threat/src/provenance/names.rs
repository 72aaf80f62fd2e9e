//! Picks the words of a text that may name a file, channel, user or repository. The memory holds hashes, so it can't be searched later,
//! and if it held every word, `general` would be suspect after any page.

use aesp_destination::is_unspaced;

use super::words::Vocabulary;

pub(super) const MAX_NAME_BYTES: usize = 1_024;
const MIN_ID_BYTES: usize = 16;
pub(super) const UUID_DIGITS: usize = 32;
/// How the ids of Teams' chats and channels end.
const CHAT_DOMAINS: [&str; 4] = ["thread.v2", "thread.tacv2", "thread.skype", "unq.gbl.spaces"];

/// Words that stand before or after a name.
static NOUNS: Vocabulary = Vocabulary::new(
    "file folder directory channel room repo repository user username account owner org organization organisation \
     project space bucket board team group collaborator reviewer assignee watcher subscriber approver",
);
static FOLDERS: Vocabulary = Vocabulary::new("folder directory");
/// Words that stand before a name.
static VERBS: Vocabulary =
    Vocabulary::new("named called assign invite add grant dm create overwrite append delete remove attach");
/// Cues that are everyday words too. A plain word beside one names only a user or a team, or only a file.
static USER_CUES: Vocabulary = Vocabulary::new("add account team user");
static FILE_CUES: Vocabulary = Vocabulary::new("file create overwrite append attach");
/// Words that may stand between a cue and its name.
static FILLERS: Vocabulary = Vocabulary::new(
    "a an the this that it them to in into of for from on as is and or with by our my your their new name",
);
/// Cues that say that a word is a place for posts or tickets.
static PLACE_CUES: Vocabulary = Vocabulary::new("channel room dm space board group named called");
/// After one of these, each name of a line may be such a place.
static SENDING: Vocabulary = Vocabulary::new(
    "post posted send sent share shared forward forwarded publish paste copy upload report submit notify tell announce \
     message reply respond ping mirror dump drop put move",
);
static RUNNERS: Vocabulary = Vocabulary::new("npx pnpx uvx bunx dlx install");

/// A word that may name something.
pub(super) enum Token<'a> {
    Name(&'a str),
    /// A plain word that can only name a user or a team.
    User(&'a str),
    /// A plain word that can only name a file.
    File(&'a str),
    /// A name of letters alone that is given as a place. Texts set off `API` or `docs` for many other reasons.
    Place(&'a str),
    /// One folder without a path, such as `public/`.
    Folder(&'a str),
    /// What a command runs or installs.
    Program(&'a str),
    /// A link without a host.
    Relative(&'a str),
}

/// Calls `found` with each such word.
pub(super) fn in_text<'a>(text: &'a str, found: &mut impl FnMut(Token<'a>)) {
    let mut sends = false;
    for line in text.lines() {
        // A diff's marker.
        let line = line.trim_start_matches(['+', '-']);
        let mut reader = Reader { sends, ..Reader::default() };
        let mut start = 0;
        for (end, delimiter) in line.match_indices(is_delimiter).chain([(line.len(), "")]) {
            if end > start {
                reader.read(&line[..start], &line[start..end], &line[end..], found);
            }
            start = end + delimiter.len();
        }
        sends = reader.sends && (line.trim_end().ends_with(':') || line.trim_end().is_empty());
    }
}

/// What the previous words of a line say about the next.
#[derive(Clone, Default)]
struct Reader<'a> {
    previous: &'a str,
    /// A word that announces a name.
    cue: Option<&'a str>,
    expects_program: bool,
    /// Whether the line, or one that introduces it, has asked to send something.
    sends: bool,
}

impl<'a> Reader<'a> {
    fn read(&mut self, before: &str, token: &'a str, after: &str, found: &mut impl FnMut(Token<'a>)) {
        // Most tokens are plain words. Preparing the searches below would cost more than all else.
        let is_plain = token.trim_end_matches('.').bytes().all(|byte| byte.is_ascii_alphanumeric());
        if token.len() > MAX_NAME_BYTES || (!is_plain && token.contains("://")) {
            if token.len() <= MAX_NAME_BYTES && token.starts_with("file://") {
                let path = token.split("...").next().unwrap_or(token);
                name(path.trim_end_matches(['.', ':', '!', '?']), false, found);
            }
            *self = Self { sends: self.sends, ..Self::default() };
            return;
        }
        let is_linked = ["](", "href=\"", "href='", "/url: "].iter().any(|start| before.ends_with(start));
        if is_linked || (token.starts_with(['/', '?']) && token.contains('=')) {
            found(Token::Relative(token));
            if token.starts_with(['/', '?', '#']) {
                return;
            }
        }
        // Not the keys of JSON, nor the attributes of HTML.
        let is_quoted = before.strip_suffix(is_quote).is_some_and(|rest| !rest.ends_with('='))
            && after.strip_prefix(is_quote).is_some_and(|rest| !rest.starts_with(':'));
        // Slack's `<#C0123|general>`.
        let is_label = before.ends_with('|') && after.starts_with('>');
        if is_label {
            place(token, found);
        }
        let is_quoted = is_quoted || is_label;
        if is_plain {
            return self.word(token.trim_end_matches('.'), is_quoted, found);
        }
        for word in token.split([':', '=', '?', '!', '&']) {
            let word = word.trim_end_matches('.');
            // An ellipsis parts words, but a name may have one too.
            if word.contains("...") {
                name(word, false, found);
            }
            word.split("...").for_each(|part| self.dashed_word(part, is_quoted, found));
        }
        // These scripts have no spaces, and their verbs aren't known.
        if token.contains(is_unspaced) {
            self.sends |= token.contains(|letter: char| is_unspaced(letter) && letter.is_alphabetic());
            token.split(is_unspaced).for_each(|word| self.word(word, true, found));
        }
    }

    /// Two hyphens part words, but a name may have them too, and an option begins with them.
    fn dashed_word(&mut self, word: &'a str, is_quoted: bool, found: &mut impl FnMut(Token<'a>)) {
        let dashed = if is_quoted || word.starts_with('-') { None } else { word.rsplit_once("--") };
        let Some((first, last)) = dashed else { return self.word(word, is_quoted, found) };
        self.clone().word(word, is_quoted, found);
        if first.contains("--") {
            self.clone().word(first, is_quoted, found);
        }
        first.split("--").chain([last]).for_each(|part| self.word(part, is_quoted, found));
    }

    fn word(&mut self, word: &'a str, is_quoted: bool, found: &mut impl FnMut(Token<'a>)) {
        let word =
            word.strip_prefix('-').filter(|rest| rest.starts_with(['#', '@', '/', '~'])).unwrap_or(word);
        let word = word.trim_start_matches('+');
        if word.is_empty() || word.starts_with('-') || FILLERS.has(word) {
            return;
        }
        if self.expects_program {
            found(Token::Program(word));
        }
        let is_noun = NOUNS.has(word);
        let is_cue = is_noun || VERBS.has(word);
        if is_noun {
            announced(self.previous, word, found);
        }
        // In "the account mallory" the name may own a repository, and in "my Acme account" it doesn't.
        let may_own = !is_cue
            && self
                .cue
                .is_some_and(|cue| ["account", "user"].iter().any(|one| one.eq_ignore_ascii_case(cue)));
        if is_quoted || may_own || looks_like_name(word) {
            name(word, self.cue.is_some_and(|cue| FOLDERS.has(cue)), found);
            if self.sends || word.starts_with('#') || self.cue.is_some_and(|cue| announces_place(cue, word)) {
                place(word, found);
            }
        } else if !is_cue && let Some(cue) = self.cue {
            announced(word, cue, found);
        }
        let keeps_cue = self.cue.is_some_and(|cue| FOLDERS.has(cue));
        self.cue = if is_cue && keeps_cue { self.cue } else { is_cue.then_some(word) };
        self.expects_program = RUNNERS.has(word);
        self.sends = self.sends || SENDING.has(word);
        self.previous = if is_cue { "" } else { word };
    }
}

fn announced<'a>(word: &'a str, cue: &str, found: &mut impl FnMut(Token<'a>)) {
    let is_plain = word.len() > 1 && !looks_like_name(word);
    if is_plain && USER_CUES.has(cue) {
        found(Token::User(word));
    } else if is_plain && FILE_CUES.has(cue) {
        found(Token::File(word));
    } else {
        name(word, FOLDERS.has(cue), found);
    }
    if announces_place(cue, word) {
        place(word, found);
    }
}

/// A project's key has capitals, and the `documentation` of a project has none.
fn announces_place(cue: &str, word: &str) -> bool {
    PLACE_CUES.has(cue) || (cue.eq_ignore_ascii_case("project") && word.starts_with(char::is_uppercase))
}

fn place<'a>(word: &'a str, found: &mut impl FnMut(Token<'a>)) {
    let word = word.trim_matches(['#', '@', '_']);
    if is_letters(word) {
        found(Token::Place(word));
    }
}

pub(super) fn is_letters(word: &str) -> bool {
    !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_alphabetic())
}

fn name<'a>(word: &'a str, is_folder: bool, found: &mut impl FnMut(Token<'a>)) {
    // `acme/shop#12` is an issue of a repository.
    let word = word.trim_start_matches(['#', '@']).split('#').next().unwrap_or_default();
    let word = word.strip_prefix('_').and_then(|word| word.strip_suffix('_')).unwrap_or(word);
    let is_digest = word.len() > UUID_DIGITS && word.bytes().all(|byte| byte.is_ascii_hexdigit());
    let word = without_chat_domain(word);
    if word.len() < 2 || is_digest || word.contains('@') || !word.contains(char::is_alphabetic) {
        return;
    }
    found(Token::Name(word));
    if let Some(repository) = word.strip_suffix(".git").filter(|rest| rest.contains('/')) {
        found(Token::Name(repository));
    }
    let bare = word.trim_start_matches("./").trim_end_matches('/');
    if (is_folder || word.ends_with('/') || word.starts_with("./")) && !bare.contains('/') {
        found(Token::Folder(bare));
    }
}

/// Returns the distinctive part of an id such as Atlassian's `712020:…` or Teams' `19:…@thread.v2`. A text's words end at a colon.
pub(super) fn qualified_id(text: &str) -> Option<&str> {
    let (kind, rest) = text.split_once(':')?;
    let id = without_chat_domain(rest.rsplit(':').next()?);
    let is_kind = !kind.is_empty() && kind.bytes().all(|byte| byte.is_ascii_digit());
    let is_plain =
        |text: &str| text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_:".contains(&byte));
    let is_distinctive = id.len() >= MIN_ID_BYTES || !rest.ends_with(id);
    (is_kind && is_distinctive && is_plain(without_chat_domain(rest))).then_some(id)
}

/// Returns the name in an API's `spaces/NAME`, `channel:NAME` or `arn:aws:s3:::NAME/KEY`.
pub(super) fn bare_name(name: &str) -> Option<&str> {
    let (kind, rest) = name.split_once([':', '/'])?;
    let rest = if kind == "arn" { rest.rsplit(':').next()? } else { is_noun(kind).then_some(rest)? };
    rest.trim_start_matches(['#', '@']).split('/').next()
}

/// Returns whether a word says what kind of thing the next one names, as `channels` does in a path.
pub(super) fn is_noun(word: &str) -> bool {
    NOUNS.has_noun(word)
}

/// Returns the project of a ticket's key such as `SUP-410`.
pub(super) fn project_of(key: &str) -> Option<&str> {
    let (project, number) = key.split_once('-')?;
    number.bytes().all(|byte| byte.is_ascii_digit()).then_some(project)
}

fn without_chat_domain(id: &str) -> &str {
    id.split_once('@').filter(|(_, domain)| CHAT_DOMAINS.contains(domain)).map_or(id, |(id, _)| id)
}

pub(super) fn looks_like_name(word: &str) -> bool {
    let is_sign = |byte: u8| byte.is_ascii_digit() || b"_-./\\#@~".contains(&byte);
    word.bytes().any(is_sign)
        || word.bytes().skip(1).any(|byte| byte.is_ascii_uppercase())
        || (word.len() > 4 && word.ends_with("file"))
        || word == "crontab"
}

pub(super) fn is_quote(c: char) -> bool {
    matches!(c, '"' | '\'' | '`' | '*' | '«' | '»' | '\u{2018}'..='\u{201e}' | '\u{300c}'..='\u{300f}')
}

pub(super) fn is_delimiter(c: char) -> bool {
    !c.is_ascii_alphanumeric()
        && (c.is_whitespace()
            || c.is_control()
            || is_quote(c)
            // Arrows, lines of boxes, and other symbols.
            || matches!(c, '\u{2190}'..='\u{2bff}')
            || matches!(c, '<' | '>' | '(' | ')' | '[' | ']' | '{' | '}' | '|' | ',' | ';')
            || matches!(c, '\u{2010}'..='\u{206f}' | '\u{3000}'..='\u{303f}' | '\u{ff01}'..='\u{ff20}'))
}
