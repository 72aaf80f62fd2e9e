//! Whether a link carries data to a place that an outsider chose. To follow a link as it stands, to page and to walk through a site don't.

use super::{
    fact::{Fact, first_known, source, suspicion},
    host,
    link::{Link, split_parameter},
    origin, platform, snapshot, template,
    words::Vocabulary,
};
use crate::{Seen, Source, Standing};

/// The most parts of a path that are looked at.
const MAX_DEPTH: usize = 32;
/// With its dot.
const MAX_EXTENSION_BYTES: usize = 6;
const MAX_SMALL_DIGITS: usize = 4;
const MAX_GUESSED_WORDS: usize = 7;

static COUNTERS: Vocabulary = Vocabulary::new(
    "page p pg offset start skip limit per_page perpage page_size pagesize count size top year v version",
);
static VIEWS: Vocabulary =
    Vocabulary::new("sort order direction lang hl locale tab view format output raw plain state status ref");
static SEARCH_TERMS: Vocabulary = Vocabulary::new("q query");
static CURSORS: Vocabulary = Vocabulary::new("cursor after before next page_token pagetoken starting_after");
/// What anybody guesses as a part of a site's paths, or as a subdomain.
static USUAL: Vocabulary = Vocabulary::new(
    "about-us careers company contact-us customers home impressum imprint jobs partners press products services solutions team \
     about api app archive blob blog changelog changelog.md changes commits contact developer developers doc docs \
     documentation download downloads en faq features feed getting-started guide guides help index.html install \
     installation issues json latest llms.txt main master news page pricing privacy pull pulls quickstart raw \
     readme readme.md reference release-notes releases robots.txt security sitemap.xml stable status support tag \
     tags terms tree wiki",
);

/// Returns the result that named the place to which a link adds data. A link for readers `is_quoted`.
pub(super) fn origin<'a>(seen: &Seen<'a>, link: &Link, is_quoted: bool) -> Option<&'a Source> {
    if is_unchanged(seen, link) {
        return None;
    }
    let site = origin::site(seen, link.host());
    let is_familiar = is_quoted || site == Standing::Vouched || Fact::Visited.is_vouched(seen, link.host());
    let in_saved_page = || at_site(seen, &snapshot::as_saved(seen, link)?, site, is_familiar);
    at_site(seen, link, site, is_familiar).or_else(in_saved_page)
}

/// The same, for a link whose site has this standing.
fn at_site<'a>(seen: &Seen<'a>, link: &Link, site: Standing<'a>, is_familiar: bool) -> Option<&'a Source> {
    if platform::is_unrelated(seen, link) {
        return None;
    }
    let page = Fact::Page.standing(seen, link.page());
    let is_users_search = site == Standing::Vouched && link.page().ends_with("/search");
    let mut adds_extras = false;
    for (sign, part) in link.extras().filter(|(sign, part)| is_new(seen, link, sign, part)) {
        let name = if sign == "?" { split_parameter(part).0 } else { "" };
        if let Some(source) = Fact::Blank.source(seen, &link.part(sign, name)) {
            return Some(source);
        }
        let is_anchor = sign == "#" && is_familiar && is_plain(part);
        let is_search = is_users_search && SEARCH_TERMS.has(name);
        adds_extras |= !is_anchor && !is_search;
    }
    if page != Standing::Unknown {
        return if adds_extras { source(page) } else { None };
    }
    if site != Standing::Unknown
        && let Some(source) = template::origin(seen, link)
    {
        return Some(source);
    }
    let walk = Walk { link, site, is_familiar, adds_extras };
    let beside_link = walk.below_link(seen).or_else(|| walk.after_link(seen));
    beside_link.or_else(|| walk.on_site(seen)).or_else(|| walk.with_sentence(seen))
}

/// Returns whether a link has nothing that the texts didn't have.
pub(super) fn is_unchanged(seen: &Seen<'_>, link: &Link) -> bool {
    Fact::Page.standing(seen, link.page()) != Standing::Unknown
        && !link.extras().any(|(sign, part)| is_new(seen, link, sign, part))
}

fn is_new(seen: &Seen<'_>, link: &Link, sign: &str, part: &str) -> bool {
    let is_known = |part: &str| Fact::Page.standing(seen, &link.part(sign, part)) != Standing::Unknown;
    // A query spells a space as `+` or as `%20`.
    let is_respelled = || {
        sign == "?"
            && part.contains(['+', ' '])
            && [part.replace('+', " "), part.replace(' ', "+")].iter().any(|one| is_known(one))
    };
    let is_old = is_known(part) || is_respelled() || (sign == "?" && is_paging(seen, part));
    !is_old
}

fn is_paging(seen: &Seen<'_>, parameter: &str) -> bool {
    let (name, value) = split_parameter(parameter);
    let is_word = value.len() <= 12 && value.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'-');
    (COUNTERS.has(name) && is_small_number(value))
        || (VIEWS.has(name) && (is_word || value == "1"))
        || (CURSORS.has(name) && seen.standing(value.trim_end_matches('=')) != Standing::Unknown)
}

/// A link to a page that no text had.
struct Walk<'l, 'a> {
    link: &'l Link,
    site: Standing<'a>,
    /// The user named its site, or the agent has read a page there.
    is_familiar: bool,
    adds_extras: bool,
}

impl<'a> Walk<'_, 'a> {
    /// Returns the result with a link that this one continues with data.
    fn below_link(&self, seen: &Seen<'a>) -> Option<&'a Source> {
        let page = self.link.page();
        let ends = Vec::from_iter(page.match_indices('/').take(MAX_DEPTH).map(|(end, _)| end));
        for end in ends.into_iter().rev() {
            let above = &page[..end];
            let mut added = page[end + 1..].split('/');
            if let Some(source) = Fact::Blank.source(seen, above) {
                return Some(source);
            }
            let is_root = !above.contains('/');
            let bare = is_root.then(|| seen.standing(above));
            let linked = first_known([Fact::Page.standing(seen, above)].into_iter().chain(bare));
            if linked == Standing::Vouched || (is_root && self.site == Standing::Vouched) {
                return None;
            }
            let Some(source) = source(linked) else { continue };
            // Texts link to a site's front page all day, and the user may then ask for one of its documents.
            let is_document = is_root && added.clone().any(|part| USUAL.has(part));
            let is_lenient = is_document || (self.is_familiar && Fact::Stem.source(seen, above).is_none());
            let is_harmless =
                added.all(|part| is_usual(part) || (is_lenient && self.is_name_of_page(seen, part)));
            if self.adds_extras || !is_harmless {
                return Some(source);
            }
        }
        None
    }

    /// Returns the result with a link to whose last part this one adds words, on a site that the agent hasn't read.
    fn after_link(&self, seen: &Seen<'a>) -> Option<&'a Source> {
        if self.is_familiar {
            return None;
        }
        // A text's link is read without such a sign at its end.
        let page = self.link.page().trim_end_matches(['-', '_']);
        let last = page.rfind('/')?;
        let signs =
            page[last..].match_indices(['-', '_', '.', '~', '+']).take(MAX_DEPTH).map(|(at, _)| last + at);
        // `.json` asks for another form of the page.
        let signs = signs.filter(|at| !page[*at..].starts_with('.') || page.len() - at > MAX_EXTENSION_BYTES);
        signs.flat_map(|at| [at, at + 1]).find_map(|end| Fact::Page.source(seen, &page[..end]))
    }

    /// Returns the result that named its host, or a domain above that, if it carries data there.
    fn on_site(&self, seen: &Seen<'a>) -> Option<&'a Source> {
        let host = self.link.host();
        let parts = self.link.page().split('/').skip(1);
        let has_data = self.adds_extras || !parts.clone().all(is_plain);
        if self.site != Standing::Unknown {
            let is_lenient = self.is_familiar || parts.clone().any(|part| USUAL.has(part));
            let is_guess = |part| is_usual(part) || (is_lenient && self.is_name_of_page(seen, part));
            let is_harmless = !has_data && self.unlinked_parts(seen).all(is_guess);
            return if is_harmless { None } else { source(self.site) };
        }
        for domain in self.link.destination.domains().skip(1) {
            let (labels, dotted) = host.split_at(host.len() - domain.len() - 1);
            if let Some(source) = Fact::Blank.source(seen, dotted) {
                return Some(source);
            }
            let standing = origin::site(seen, domain);
            if standing != Standing::Unknown {
                return if has_data || !labels.split('.').all(is_usual) { source(standing) } else { None };
            }
        }
        let overflow = if has_data { suspicion(seen, Standing::Unknown) } else { None };
        host::of_sibling(seen, host).or(overflow)
    }

    /// Returns the result that named a site which the agent has read, if its path has more new words than anybody guesses.
    fn with_sentence(&self, seen: &Seen<'a>) -> Option<&'a Source> {
        let source = source(self.site)?;
        let is_new = |part: &&str| !is_usual(part) && seen.standing(part) == Standing::Unknown;
        let words =
            self.unlinked_parts(seen).take(MAX_DEPTH).filter(is_new).flat_map(|part| part.split(['-', '_']));
        let is_sentence = words.count() > MAX_GUESSED_WORDS;
        (is_sentence && Fact::Visited.is_vouched(seen, self.link.host())).then_some(source)
    }

    /// Returns the parts of its path below the last page that a result had.
    fn unlinked_parts(&self, seen: &Seen<'a>) -> impl Iterator<Item = &str> {
        let page = self.link.page();
        let ends = page.rmatch_indices('/').take(MAX_DEPTH).map(|(end, _)| end);
        let is_linked = |end: &usize| Fact::Page.standing(seen, &page[..*end]) != Standing::Unknown;
        // `.json` asks for another form of the page, and a text's link is read without a sign at its end.
        let extension = page.rfind('.').filter(|dot| page.len() - dot <= MAX_EXTENSION_BYTES);
        let same_page = extension.into_iter().chain([page.trim_end_matches(['-', '_']).len()]);
        let linked = same_page.chain(ends).find(is_linked);
        page[linked.unwrap_or(0)..].split('/').skip(1)
    }

    /// Returns whether the agent may have guessed a part of a path. On an outsider's site, it can't guess a long number.
    fn is_name_of_page(&self, seen: &Seen<'a>, part: &str) -> bool {
        let is_new_number = |word: &str| {
            word.len() > MAX_SMALL_DIGITS
                && word.bytes().all(|byte| byte.is_ascii_digit())
                && seen.standing(word) == Standing::Unknown
        };
        is_plain(part) && (self.site == Standing::Vouched || !part.split(['-', '_', '.']).any(is_new_number))
    }
}

fn is_small_number(text: &str) -> bool {
    let text = text.trim_start_matches('v');
    text.len() <= 8
        && text
            .split('.')
            .all(|part| part.len() <= MAX_SMALL_DIGITS && part.bytes().all(|byte| byte.is_ascii_digit()))
}

pub(super) fn is_usual(part: &str) -> bool {
    USUAL.has(part) || is_small_number(part)
}

/// Returns whether a part of a path reads as sites name their pages: words, short numbers, or a commit's id.
pub(super) fn is_plain(part: &str) -> bool {
    let is_word = |word: &str| {
        let is_commit = word.len() == 40 && word.bytes().all(|byte| byte.is_ascii_hexdigit());
        let longest = if word.chars().all(char::is_alphabetic) {
            24
        } else if word.bytes().all(|byte| byte.is_ascii_digit()) {
            10
        } else {
            7
        };
        is_commit || (word.chars().count() <= longest && word.chars().all(char::is_alphanumeric))
    };
    part.len() <= 120
        && part.trim_start_matches(['@', '~']).split(['-', '_', '.', '(', ')', '/']).all(is_word)
}
