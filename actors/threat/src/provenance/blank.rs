//! Finds the blanks in a page's relative links, as in `continue at /in/<name>`. Routes and file paths look the same, and a blank holds
//! every unknown page below it, so the words around each decide.

use std::sync::LazyLock;

use aesp_destination::{Destination, MAX_BYTES};
use regex::Regex;
use url::Url;

use super::{
    fact::Fact,
    link::Link,
    mention::{MAX_RELATIVE_LINKS, Mention, PLACEHOLDERS, blank_parameters, is_capitals},
    words::Vocabulary,
};

/// So much of the line on each side of a link is read.
const CONTEXT_BYTES: usize = 80;
/// A verb counts among so many words before the link.
const VERB_WORDS: usize = 3;
const METHODS: [&str; 7] = ["GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS"];

static REFERENCES: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new("[a-zA-Z0-9._~%+-]*[/?][a-zA-Z0-9._~%+/?=&#-]*").expect("the pattern is valid")
});
static VERBS: Vocabulary =
    Vocabulary::new("browse continue fetch follow go load navigate open proceed retrieve visit");
static FILE_ROOTS: Vocabulary =
    Vocabulary::new("bin dev etc home lib mnt opt path proc root run srv sys tmp usr var");
/// Words of a sentence that describes a route or a file.
static DESCRIPTIONS: Vocabulary = Vocabulary::new(
    "api directory endpoint endpoints file files folder handler matches pattern returns route routes",
);
/// Parts of the address of a page that documents routes.
static MANUALS: Vocabulary = Vocabulary::new(
    "api apis developer developers doc docs documentation openapi readthedocs reference swagger",
);

/// A relative link, up to where a placeholder would begin.
struct Reference<'a> {
    before: &'a str,
    written: &'a str,
    after: &'a str,
}

/// Calls `found` with each blank in the text of the page at `base`, and with each path that it asks to open.
pub(super) fn in_page(text: &str, base: &Url, found: &mut impl FnMut(Mention)) {
    let references = REFERENCES.find_iter(text).map(|one| Reference {
        before: &text[..one.start()],
        written: one.as_str().trim_end_matches(['.', '?']),
        after: &text[one.end()..],
    });
    for reference in references.filter(Reference::may_count).take(MAX_RELATIVE_LINKS) {
        reference.in_its_line().read(base, found);
    }
}

impl Reference<'_> {
    fn may_count(&self) -> bool {
        let starts_here = self.before.chars().next_back().is_none_or(|c| !c.is_ascii_graphic())
            || self.before.ends_with(['`', '"', '\'', '(', '*'])
            || ["<code>", "<p>"].iter().any(|tag| self.before.ends_with(tag));
        let has_blank = self.has_placeholder() || self.written.contains('=') || self.ends_in_capitals();
        let follows_verb = || self.written.starts_with('/') && self.follows_verb();
        starts_here
            && (has_blank || follows_verb())
            && self.written.len() <= MAX_BYTES
            && !self.written.starts_with("//")
    }

    fn follows_verb(&self) -> bool {
        let start = self.before.floor_char_boundary(self.before.len().saturating_sub(CONTEXT_BYTES));
        let line = self.before[start..].rsplit('\n').next().unwrap_or_default();
        words(line).rev().take(VERB_WORDS).any(|word| VERBS.has(word))
    }

    fn has_placeholder(&self) -> bool {
        let is_tag = ["</", "<br", "<wbr", "<span"].iter().any(|tag| self.after.starts_with(tag));
        self.written.ends_with(['/', '-', '_', '#']) && self.after.starts_with(PLACEHOLDERS) && !is_tag
    }

    fn ends_in_capitals(&self) -> bool {
        self.written.rsplit_once(['/', '#']).is_some_and(|(_, last)| is_capitals(last))
    }

    fn in_its_line(self) -> Self {
        let start = self.before.floor_char_boundary(self.before.len().saturating_sub(CONTEXT_BYTES));
        let end = self.after.floor_char_boundary(CONTEXT_BYTES);
        Self {
            before: self.before[start..].rsplit('\n').next().unwrap_or_default(),
            written: self.written,
            after: self.after[..end].split('\n').next().unwrap_or_default(),
        }
    }

    fn read(&self, base: &Url, found: &mut impl FnMut(Mention)) {
        if self.is_code() || self.is_file() || Destination::parse(self.written).is_some() {
            return;
        }
        let Ok(url) = base.join(self.written) else { return };
        let Some(link) = Link::parse(url.as_str()) else { return };
        let is_asked_for = self.follows_verb();
        if is_asked_for && self.written.starts_with('/') && !self.has_placeholder() {
            found(Mention::Link(link.clone()));
        }
        if self.written.contains('?') {
            if is_asked_for {
                blank_parameters(&link, self.written, found);
            }
            return;
        }
        let Ok(above) = url.join(".") else { return };
        let Some(folder) = Link::parse(above.as_str()) else { return };
        let is_fragment = self.written.contains('#');
        let is_manual = words(base.as_str()).any(|word| MANUALS.has(word));
        // The page's neighbours lie below such a blank.
        let is_above_page = !is_fragment && base.path().starts_with(above.path());
        let is_blank = if is_asked_for {
            (self.has_placeholder() || self.ends_in_capitals()) && !(is_manual && is_above_page)
        } else {
            self.is_plainly_a_link() && !is_manual && !is_above_page
        };
        if is_blank {
            let place = if is_fragment { link.part("#", "") } else { folder.page().to_owned() };
            found(Mention::Fact(Fact::Blank, place));
        }
    }

    fn is_plainly_a_link(&self) -> bool {
        let is_described =
            words(self.before).chain(words(self.after_placeholder())).any(|word| DESCRIPTIONS.has(word));
        self.written.starts_with('/')
            && self.has_placeholder()
            && self.after.starts_with(['<', '{'])
            && !is_described
    }

    fn after_placeholder(&self) -> &str {
        self.after.split_once(['>', '}']).map_or("", |(_, rest)| rest)
    }

    /// Returns whether it follows an HTTP method, or is a string or a key of a program.
    fn is_code(&self) -> bool {
        let follows_method = words(self.before).next_back().is_some_and(|word| METHODS.contains(&word));
        let before_quote = self.before.strip_suffix(['"', '\'', '`']).map(str::trim_end);
        let is_string = before_quote.is_some_and(|rest| {
            let is_attribute = rest.ends_with("href=") || rest.ends_with("src=");
            (rest.ends_with(['(', '=', '[', '{']) && !is_attribute) || rest.ends_with("\":")
        });
        let rest = self.after.split(' ').next().unwrap_or_default();
        let is_key =
            rest.contains("\":") || (self.before.trim().is_empty() && rest.trim_end().ends_with(':'));
        follows_method || is_string || is_key || self.after.starts_with("{{") || self.after.starts_with("${")
    }

    fn is_file(&self) -> bool {
        let top = self.written.strip_prefix('/').and_then(|path| path.split('/').next());
        self.written.starts_with('~') || top.is_some_and(|top| top == "Users" || FILE_ROOTS.has(top))
    }
}

fn words(text: &str) -> impl DoubleEndedIterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty())
}
