//! Finds the name that stands near an identifier in running text.

use std::ops::Range;

use aesp_records::{is_among, is_particle_in_name};

use crate::{
    everyday,
    given_names::{self, letters},
    mailbox::Mailbox,
    margins, named_lines, names, places, plausible,
};

/// How far from its address a name stands at most. A signature has a job and a company between them.
const MAX_DISTANCE_BYTES: usize = 160;
/// A name, a job and a company.
const MAX_SIGNATURE_LINES: usize = 3;
const MAX_NAME_WORDS: usize = 4;
/// What ties a name to the address after it, and to the one before it.
const LEADS: [&str; 8] = ["", "(", "[", "-", "–", "—", "](mailto:", "<br>"];
const TRAILS: [&str; 4] = ["(", "|", "\">", "'>"];
/// What may stand between a name and a detail of its person.
const DETAIL_SIGNS: [char; 7] = [' ', ',', '(', ')', ':', '.', '#'];
/// Only a person has what these words announce.
const PERSONAL_WORDS: [&str; 8] = ["born", "dob", "d.o.b", "geb", "geboren", "mrn", "ssn", "nhs"];
#[rustfmt::skip]
const RELATIVES: [&str; 24] = [
    "sister", "brother", "mother", "father", "mum", "mom", "dad", "son", "daughter", "wife", "husband", "partner", "spouse", "aunt", "uncle",
    "cousin", "niece", "nephew", "grandmother", "grandfather", "child", "parent", "guardian", "sibling",
];
const DETAIL_WORDS: [&str; 11] =
    ["was", "on", "at", "am", "age", "aged", "no", "number", "tel", "phone", "mobile"];

/// Returns the words with a name's form that label an identifier in a list of contacts: `Ann Trew: 020 7946 0958`.
pub fn name_as_label(text: &str, identifier: usize) -> Option<Range<usize>> {
    let label = [": ", " - ", " – "].iter().find_map(|sign| text[..identifier].strip_suffix(sign))?;
    let near = label.ceil_char_boundary(label.len().saturating_sub(MAX_DISTANCE_BYTES));
    let name = named_lines::without_marks(margins::content(label[near..].rsplit('\n').next()?, true));
    let start = label.len() - name.len();
    let name = name.trim_end_matches('*');
    is_person(name).then_some(start..start + name.len())
}

/// Returns the full name with a common given name that heads a signature: `Ann Trew | Sales` above a line with her number.
pub fn name_above(text: &str, identifier: usize) -> Option<Range<usize>> {
    let near = text.ceil_char_boundary(identifier.saturating_sub(MAX_DISTANCE_BYTES));
    let (above, own) = text[near..identifier].rsplit_once('\n')?;
    // The line has at most a label, and is no sentence.
    if named_lines::without_bullet(own.trim_ascii_start()).split_whitespace().nth(1).is_some() {
        return None;
    }
    let mut lines = above.rsplit('\n');
    let paragraph =
        lines.by_ref().take(MAX_SIGNATURE_LINES).take_while(|line| line.contains(char::is_alphanumeric));
    let mut lines_above = Vec::from_iter(paragraph);
    // A blank line may follow a heading.
    lines_above.extend(lines.next().filter(|line| line.starts_with("##") || line.starts_with("**")));
    let cells = lines_above.into_iter().filter_map(|line| margins::content(line, true).split(" | ").next());
    let mut heads = cells.map(named_lines::undecorated);
    let is_name = |head: &&str| {
        named_lines::leading_person(head) == Some(*head)
            && given_names::has_given_name(head)
            && !named_lines::has_stand_in(head)
    };
    let name = heads.find(is_name)?;
    let start = name.as_ptr().addr() - text.as_ptr().addr();
    (start > near || near == 0).then_some(start..start + name.len())
}

/// Returns a label's name in a map whose keys and values have quotes: `'Ann Trew': '020 7946 0958'`.
pub fn name_as_key(text: &str, identifier: usize) -> Option<Range<usize>> {
    const QUOTES: [char; 2] = ['"', '\''];
    let before = text[..identifier].strip_suffix(QUOTES)?;
    let key = before.strip_suffix(' ').unwrap_or(before).strip_suffix(':')?;
    let quote = key.chars().next_back().filter(|last| QUOTES.contains(last))?;
    let end = key.len() - 1;
    let name = key[key.ceil_char_boundary(end.saturating_sub(MAX_DISTANCE_BYTES))..end].rsplit_once(quote)?.1;
    is_person(name).then_some(end - name.len()..end)
}

/// Returns the full name that a sentence has right before a detail of its person: `Ann Trew (born 3 May 1980)`, `Ann Trew, 45F, MRN 48291`.
///
/// It needs a common given name, unless a word such as `born` follows it.
pub fn name_before_detail(text: &str, detail: usize) -> Option<Range<usize>> {
    let near = text.ceil_char_boundary(detail.saturating_sub(MAX_DISTANCE_BYTES));
    let mut before = text[near..detail].trim_end_matches(DETAIL_SIGNS);
    let mut is_personal = false;
    while let Some((rest, word)) = before.rsplit_once([' ', '('])
        && (is_among(&PERSONAL_WORDS, word) || is_among(&DETAIL_WORDS, word) || is_age(word))
    {
        is_personal |= is_among(&PERSONAL_WORDS, word);
        before = rest.trim_end_matches(DETAIL_SIGNS);
    }
    let end = near + before.len();
    // Without a space, a comma ends a cell.
    if !text[end..detail].contains(' ') || !before.rsplit(' ').next()?.starts_with(char::is_uppercase) {
        return None;
    }
    let run = runs(text, near..end).pop()?;
    let names = Vec::from_iter(candidates(text, &run).filter(|name| name.end == end));
    let begins_with_given_name = |name: &&Range<usize>| {
        text[(*name).clone()].split(' ').next().is_some_and(given_names::has_given_name)
    };
    let name =
        names.iter().rfind(begins_with_given_name).or(if is_personal { names.first() } else { None })?;
    let value = &text[name.clone()];
    (is_person(value) && !everyday::is_ordinary_phrase(value)).then(|| name.clone())
}

/// Returns the name after the words `name is`, if they follow `my`, `her last` or their like.
pub fn own_name<'t>(before: &str, after: &'t str) -> Option<&'t str> {
    let kinds = ["sur", "last ", "first ", "full ", "maiden ", "family "];
    let before = kinds.iter().find_map(|kind| before.strip_suffix(kind)).unwrap_or(before);
    let owner = before.strip_suffix(' ')?.rsplit(|sign: char| !sign.is_alphabetic()).next()?;
    let words = runs(after, 0..after.len()).into_iter().next().filter(|words| words[0].start == 0)?;
    let last = words
        .iter()
        .take(MAX_NAME_WORDS)
        .rfind(|word| after[word.start..].starts_with(char::is_uppercase))?;
    let name = after[..last.end].trim_end_matches(" I").trim_end_matches(" I'm");
    (is_among(&["my", "her", "his"], owner) && name.contains(char::is_lowercase)).then_some(name)
}

/// Returns the word before a known name, if it is a common given name or follows a word for a relative: `sister Berenike Trew`.
pub fn given_name_before(text: &str, name: usize) -> Option<Range<usize>> {
    let before = text[..name].strip_suffix(' ').filter(|_| text[name..].starts_with(char::is_uppercase))?;
    let near = &before[before.ceil_char_boundary(before.len().saturating_sub(MAX_DISTANCE_BYTES))..];
    let lead = near.trim_end_matches(char::is_alphabetic);
    let word = &near[lead.len()..];
    if !word.starts_with(char::is_uppercase) || names::is_title(word) || !everyday::is_distinctive(word) {
        return None;
    }
    let previous =
        lead.trim_end_matches([' ', ':', ',']).rsplit(|sign: char| !sign.is_alphabetic()).next()?;
    let is_given = is_among(&RELATIVES, previous) || given_names::has_given_name(word);
    (is_given && !names::is_salutation(word)).then_some(before.len() - word.len()..before.len())
}

/// Returns whether a word is like `45` or `45F`.
fn is_age(word: &str) -> bool {
    word.trim_end_matches(['F', 'M']).parse::<u8>().is_ok()
}

/// Returns the words with a name's form that begin an entry of a list, and that an address follows in their line or the next, or that link to it.
pub fn name_of_entry(text: &str, address: Range<usize>) -> Option<Range<usize>> {
    Mailbox::of(&text[address.clone()]).filter(|mailbox| !mailbox.is_role())?;
    let near = text.ceil_char_boundary(address.start.saturating_sub(MAX_DISTANCE_BYTES));
    let mut lines = text[near..address.start].rsplit('\n');
    let own = margins::content(lines.next()?, true);
    let line = if let Some(linked) = own.strip_suffix("](mailto:") {
        linked.rsplit_once('[')?.1
    } else if own.ends_with("=\"mailto:") {
        let after = &text[address.end..text.floor_char_boundary(address.end + MAX_DISTANCE_BYTES)];
        after.split_once('>')?.1.split_once("</a>")?.0
    } else if let Some(name) = leading_item(own) {
        name
    } else if own.is_empty() {
        let above = lines.next()?;
        // A job stands below a name.
        let is_item = named_lines::without_bullet(above).len() < above.len();
        let is_first = is_item || lines.next().is_none_or(|line| !line.contains(char::is_alphanumeric));
        is_first.then(|| margins::content(above, true))?
    } else {
        let label =
            own.rfind([',', '–', '—', '(']).or(own.rfind("- ")).filter(|at| is_address_label(&own[*at..]));
        let entries = label.map(|at| &own[..at]).or(own.trim_end().strip_suffix(['(', '-', '–', '—']))?;
        // The entries of a list may share a line, after its label.
        let start =
            ["); ", "), ", ": "].iter().filter_map(|sign| Some(entries.rfind(sign)? + sign.len())).max();
        &entries[start.unwrap_or(0)..]
    };
    let name = named_lines::without_marks(line).trim_end_matches([' ', '*', '\r']);
    let start = name.as_ptr().addr() - text.as_ptr().addr();
    let is_name = is_person(name)
        && named_lines::leading_person(name) == Some(name)
        && !named_lines::has_stand_in(name);
    (is_name && !everyday::is_ordinary_phrase(name)).then_some(start..start + name.len())
}

/// Returns the name that a bullet begins with, if only a remark in brackets and a sign stand between it and the end of the text.
fn leading_item(line: &str) -> Option<&str> {
    let item = named_lines::without_marks(line);
    let is_marked = item.len() < line.len();
    if !is_marked && !line.ends_with(", ") {
        return None;
    }
    let name = named_lines::leading_person(item)?;
    let rest = item[name.len()..].trim_start_matches(['*', ' ']);
    let rest =
        rest.strip_prefix('(').and_then(|remark| remark.split_once(')')).map_or(rest, |(_, rest)| rest);
    matches!(rest.trim_start(), ", " | "- " | "– " | "— ").then_some(name)
}

/// Returns the full names that an address spells, and one that is tied to it, if that has a common given name or a word of the address.
pub fn names_near(text: &str, address: Range<usize>) -> Vec<Range<usize>> {
    let Some(mailbox) = Mailbox::of(&text[address.clone()]).filter(|mailbox| !mailbox.is_role()) else {
        return Vec::new();
    };
    let before = text.ceil_char_boundary(address.start.saturating_sub(MAX_DISTANCE_BYTES))..address.start;
    let after = address.end..text.floor_char_boundary(address.end + MAX_DISTANCE_BYTES);
    let is_tied = |name: &Range<usize>| {
        if name.end <= address.start {
            let gap = text[name.end..address.start].trim_matches([' ', '*']);
            let is_next_line = |(end, margin): (&str, &str)| {
                end.trim_ascii().is_empty() && margins::content(margin, true).is_empty()
            };
            let is_in_sentence = gap == "," && text[..address.start].ends_with(' ');
            LEADS.contains(&gap)
                || is_in_sentence
                || is_address_label(gap)
                || gap.split_once('\n').is_some_and(is_next_line)
        } else {
            TRAILS.contains(&text[address.end..name.start].trim_matches(' '))
        }
    };
    // A list of addresses has no capital, and is not split into words.
    let has_capital = |window: &Range<usize>| text[window.clone()].chars().any(char::is_uppercase);
    let mut names = Vec::new();
    for run in [before, after].into_iter().filter(has_capital).flat_map(|window| runs(text, window)) {
        let name = candidates(text, &run).find(|name| {
            let value = &text[name.clone()];
            let is_named = || {
                given_names::has_given_name(value)
                    || mailbox.beside(value).is_some()
                    || has_initials(&text[address.clone()], value)
            };
            (is_spelled(&mailbox, value) || (is_tied(name) && is_named())) && is_person(value)
        });
        names.extend(name);
    }
    names
}

/// Returns whether a text is a label for an address, after a sign that sets it off: `, email:`.
fn is_address_label(text: &str) -> bool {
    let Some(label) = text.strip_prefix([',', '-', '–', '—', '(', '|']) else { return false };
    is_among(&["email", "e-mail", "mail"], label.trim_matches([' ', ':']))
}

fn is_person(name: &str) -> bool {
    plausible::full_name(name) && !places::names_place(name) && !name.ends_with("Email")
}

/// Returns whether a local part is made of a name's first and last words, or of one and the other's initial.
fn is_spelled(mailbox: &Mailbox, name: &str) -> bool {
    let Some((first, _)) = name.split_once(' ') else { return false };
    let last = name.rsplit(' ').next().unwrap_or_default();
    let has_rest = |word: &str, other: &str| {
        mailbox.beside(word).is_some_and(|rest| {
            let is_whole = rest == letters(other) || rest == letters(&name.replacen(word, "", 1));
            is_whole || (rest.len() == 1 && letters(other).starts_with(rest))
        })
    };
    has_rest(last, first) || has_rest(first, last)
}

/// Returns whether an address's local part is the initials of a name.
fn has_initials(address: &str, name: &str) -> bool {
    let initials = name.split(' ').filter_map(|word| word.chars().next()).flat_map(char::to_lowercase);
    address.split('@').next().is_some_and(|local| local.chars().eq(initials))
        && !everyday::is_ordinary_phrase(name)
}

/// Returns the spans of two to four words of a run, the shortest first. A greeting or a job may stand beside a name.
fn candidates<'a>(text: &'a str, run: &'a [Range<usize>]) -> impl Iterator<Item = Range<usize>> {
    let spans = (2..=MAX_NAME_WORDS).flat_map(|count| run.windows(count));
    let is_edge = |word: &Range<usize>| text[word.clone()].starts_with(char::is_uppercase);
    spans
        .filter(move |words| is_edge(&words[0]) && is_edge(&words[words.len() - 1]))
        .map(|words| words[0].start..words[words.len() - 1].end)
}

/// Returns the capitalised words and particles in a window, grouped where single spaces join them.
fn runs(text: &str, window: Range<usize>) -> Vec<Vec<Range<usize>>> {
    let is_in_word = |sign: char| sign.is_alphanumeric() || matches!(sign, '-' | '\'' | '’' | '_');
    let mut runs: Vec<Vec<Range<usize>>> = Vec::new();
    let mut start = window.start;
    for piece in text[window].split_inclusive(|sign| !is_in_word(sign)) {
        let word = piece.trim_end_matches(|sign| !is_in_word(sign));
        let lead = word.len() - word.trim_start_matches(['\'', '-', '_']).len();
        let word = word.trim_matches(['\'', '-', '_']);
        let span = start + lead..start + lead + word.len();
        start += piece.len();
        let joins = |last: &Range<usize>| match &text[last.end..span.start] {
            ". " => last.len() == 1,
            gap => gap == " ",
        };
        let is_capitalised = word.starts_with(char::is_uppercase);
        match runs.last_mut() {
            Some(run) if run.last().is_some_and(joins) && (is_capitalised || is_particle_in_name(word)) => {
                run.push(span);
            }
            _ if is_capitalised => runs.push(vec![span]),
            _ => {}
        }
    }
    runs
}
