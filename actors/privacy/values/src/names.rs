//! Reads the parts of a person's name.

use std::ops::Range;

use aesp_records::{is_among, is_particle, is_particle_in_name};
use unicode_normalization::{UnicodeNormalization, char::is_combining_mark};

use crate::{captions, couples, everyday, file_names, given_names, honorifics, places, plausible};

#[rustfmt::skip]
const TITLES: [&str; 29] = [
    "mr", "mrs", "ms", "miss", "mx", "dr", "prof", "rev", "sir", "dame", "herr", "frau", "med", "ing", "dipl.-ing", "univ.prof", "mme", "mlle", "sr",
    "sra", "dra", "dott", "rer", "nat", "phil", "jur", "hab", "mgr", "drs",
];
#[rustfmt::skip]
const SUFFIXES: [&str; 19] = [
    "jr", "sr", "ii", "iii", "iv", "md", "m.d", "phd", "ph.d", "dds", "dvm", "esq", "rn", "cpa", "mba", "b.sc", "m.sc", "b.a", "b.eng",
];
/// What columns such as `Guest` and `Customer` hold in place of a name.
#[rustfmt::skip]
const STATUSES: [&str; 48] = [
    "yes", "no", "ja", "nein", "oui", "non", "si", "sí", "true", "false", "maybe", "active", "inactive", "current", "existing", "returning", "repeat",
    "prospect", "trial", "free", "paid", "basic", "standard", "regular", "premium", "pro", "plus", "gold", "silver", "bronze", "platinum", "vip",
    "enterprise", "corporate", "individual", "consumer", "inpatient", "outpatient", "adult", "child", "infant", "permanent", "temporary",
    "contractor", "intern", "full-time", "part-time", "walk-in",
];

/// Returns whether a word is a title such as `Dr.`.
#[must_use]
pub fn is_title(word: &str) -> bool {
    is_among(&TITLES, word.trim_end_matches('.'))
}

/// Returns whether a cell is a title that is nobody's name. `Phil` may be both.
pub fn is_salutation(cell: &str) -> bool {
    is_among(
        &["mr", "mrs", "ms", "miss", "mx", "dr", "prof", "herr", "frau", "mme", "mlle"],
        cell.trim_end_matches('.'),
    )
}

/// Returns what follows a title that only people have. Brands have `Dr`, and programs `MS`.
pub fn after_salutation(text: &str) -> Option<&str> {
    let (title, rest) = text.split_once(' ')?;
    let is_title =
        matches!(title.trim_end_matches('.'), "Mr" | "Mrs" | "Ms" | "Mx" | "Herr" | "Herrn" | "Frau" | "Mme");
    (is_title && rest.starts_with(char::is_uppercase)).then_some(rest)
}

/// Returns whether a word is written as the second of `Robert (Bob) Trewin`.
pub(crate) fn is_nickname(word: &str) -> bool {
    let inside = word.strip_prefix(['(', '"', '“']).and_then(|rest| rest.strip_suffix([')', '"', '”']));
    inside.is_some_and(|name| name.starts_with(char::is_uppercase))
}

/// Returns whether a text begins with a letter of a script without capitals.
#[inline]
#[must_use]
pub fn is_caseless(text: &str) -> bool {
    text.starts_with(|first: char| {
        !first.is_ascii() && first.is_alphabetic() && !first.is_lowercase() && !first.is_uppercase()
    })
}

/// Returns the full name in a value that also has a title, a suffix or a remark: `Dr. Ann Trew Jr. (VIP)`.
#[must_use]
pub fn bare(value: &str) -> Option<&str> {
    let mut name = before_remark(value);
    while let Some((title, rest)) = name.split_once(' ')
        && is_title(title)
        && rest.contains(|sign: char| sign == ' ' || !sign.is_ascii())
    {
        name = rest;
    }
    while let Some((rest, suffix)) = name.rsplit_once(' ')
        && is_among(&SUFFIXES, suffix.trim_end_matches('.'))
    {
        name = rest.trim_end_matches(',');
    }
    (name.len() < value.len() && is_whole(name)).then_some(name)
}

/// Returns a name as [`bare`] does, but whole if its remark is a former name or another full one.
pub fn with_former_name(value: &str) -> &str {
    let remark = value.split_once(['(', '[']).map_or("", |(_, remark)| remark.trim_end_matches([')', ']']));
    let is_name = gives_former_name(remark) || given_names::is_common_full_name(remark);
    if is_name { value } else { bare(value).unwrap_or_else(|| before_remark(value)) }
}

/// Leaves out a remark in brackets, and a department or a firm after a full name: `Ann Trew - Finance`.
fn before_remark(value: &str) -> &str {
    let name = value.split(['(', '[']).next().unwrap_or(value).trim_end();
    let is_addition = |(own, addition): &(&str, &str)| own.contains(' ') && places::names_place(addition);
    name.split_once(" - ").filter(is_addition).map_or(name, |(own, _)| own)
}

/// Returns the words of a cell that may be a name, without a file's extension, or the job or firm after a common name:
/// `Ann Trew.pdf`, `Ann Trew:Roof`, `Ann Trew | Acme`.
#[inline]
pub fn without_suffix(cell: &str) -> &str {
    let Some(sign) = memchr::memchr3(b'.', b':', b'|', cell.as_bytes()) else { return cell };
    let name = cell[..sign].trim_end();
    let is_suffix = match cell.as_bytes()[sign] {
        b'.' => name.contains(' ') && file_names::is_extension(&cell[sign + 1..]),
        _ => given_names::is_common_full_name(name),
    };
    if is_suffix { name } else { cell }
}

/// Returns the words of a name, without its titles. A double name gives its halves too.
pub fn words(name: &str) -> impl Iterator<Item = &str> {
    let with_halves =
        name.split([' ', ',', '^', '(', ')', '[', ']', '/', '&', '\r', '\n']).flat_map(|word| {
            // A distinguished name escapes its comma.
            let word = word.trim_end_matches('\\');
            let halves = word.split('-').filter(move |half| half.len() < word.len() && !is_title(word));
            std::iter::once(word).chain(halves)
        });
    with_halves.filter(|word| {
        let is_capitalised = word.starts_with(char::is_uppercase)
            && word.chars().count() > 1
            && word.chars().all(|sign| sign.is_alphabetic() || matches!(sign, '-' | '\''));
        (is_capitalised || (is_caseless(word) && !honorifics::is_honorific(word))) && !is_title(word)
    })
}

/// Returns `Trew` for `TREW`, and the reverse.
pub fn in_other_case(word: &str) -> String {
    if word.contains(char::is_lowercase) {
        return word.to_uppercase();
    }
    let capitalised = |part: &str| {
        let (initial, rest) = part.split_at(part.ceil_char_boundary(1));
        format!("{initial}{}", rest.to_lowercase())
    };
    word.split_inclusive(['-', '\'']).map(capitalised).collect()
}

/// Returns a name as running text has it, if that differs: `Ann Trew` for `Trew, Ann` and for `Ann Jane Trew`.
#[must_use]
pub fn in_running_text(name: &str) -> Option<String> {
    let (given, surname) = match name.split_once([',', '^']) {
        Some((surname, given)) => (given.trim_start().split([' ', '^']).next()?, surname),
        None => {
            let (given, rest) = name.split_once(' ')?;
            let (middle, surname) = rest.split_once(' ')?;
            middle.starts_with(char::is_uppercase).then_some((given, surname))?
        }
    };
    let is_name =
        |word: &str| word.len() > 1 && !is_title(word) && !is_among(&SUFFIXES, word.trim_end_matches('.'));
    (is_name(given) && is_name(surname)).then(|| [given, " ", surname].concat())
}

/// Returns whether a name has several words in any letter case, or several letters of a script without spaces.
#[must_use]
pub fn is_whole(name: &str) -> bool {
    let is_unspaced = |letter: &char| matches!(letter, '\u{e00}'..='\u{109f}' | '\u{3040}'..='\u{d7af}');
    (name.split_whitespace().count() > 1 || name.chars().filter(is_unspaced).count() > 1)
        && plausible::name(name)
}

/// Returns whether a value begins with a name, though its signs are those of code or a template: `Lee {Byron}`, `Lee[Byron]`.
pub fn has_signs(value: &str) -> bool {
    let value = value.trim_start_matches(['[', '(', '*', '_']);
    let Some(end) = value
        .find(['{', '<', '\\', '=', '[', ']', '(', '*', '…'])
        .or(value.find("..."))
        .or(value.find(" http"))
    else {
        return false;
    };
    let name = value[..end].trim_end();
    let is_capitalised = name.starts_with(|first: char| first.is_alphabetic() && !first.is_lowercase());
    let has_name = is_capitalised && name.len() > 1 && plausible::name(name);
    // `[REDACTED]` and `[First Name]` have nothing after their bracket.
    let goes_on = value[end..].contains(char::is_alphabetic);
    has_name && goes_on && !value.contains("{{") && !name.starts_with("Your")
}

/// Tells `Smith/Jones` and `SMITH/ANN` from `acme/web` and `N/A`.
pub fn is_slashed(value: &str) -> bool {
    let is_name = |part: &str| {
        let is_long_enough = part.len() > 1;
        let is_capitalised = part.starts_with(|first: char| first.is_alphabetic() && !first.is_lowercase());
        is_long_enough && is_capitalised && !part.contains('.') && plausible::name(part)
    };
    value.contains('/') && value.split('/').all(is_name)
}

/// Returns whether a word is a name in a column of names, and else stands for no value.
pub fn is_keyword_name(value: &str) -> bool {
    matches!(value, "Null" | "True" | "Nil" | "Nan" | "Na")
}

/// Returns whether a value is one capitalised word, under a key whose values are seldom logins or teams, as an `owner`'s are.
pub fn is_surname_under(key: &str, value: &str) -> bool {
    const KEYS: [&str; 7] = ["customer", "patient", "employee", "guest", "student", "passenger", "applicant"];
    const RELATIVES: [&str; 11] = [
        "spouse",
        "mother",
        "father",
        "mum",
        "mom",
        "dad",
        "guardian",
        "emergency_contact",
        "emergency contact",
        "volunteer",
        "donor",
    ];
    let may_be_given = || given_names::has_given_name(value) || !everyday::is_common_word(value);
    (is_among(&KEYS, key) || (is_among(&RELATIVES, key) && may_be_given()))
        && plausible::present(value)
        && !is_among(&STATUSES, value)
        && value.starts_with(char::is_uppercase)
        && value.contains(char::is_lowercase)
        && plausible::name(value)
        && !everyday::is_stand_in(value)
        && !places::names_place(value)
}

/// Returns whether such a word needs no person's record: its key is never a firm's, or it is a common given name.
pub fn is_surely_name_under(key: &str, value: &str) -> bool {
    let is_of_people = is_among(&["employee", "guest"], key) && !everyday::is_common_word(value);
    is_of_people || is_among(&["patient", "student", "passenger"], key) || given_names::has_given_name(value)
}

/// Returns whether a word that spells a name in another letter case is likely to be that name: it is in capitals, all of a cell, a step of
/// a path, a handle, greeted, or hardly a word of English.
pub fn stands_out(text: &str, word: &Range<usize>) -> bool {
    const MIN_LETTERS: usize = 4;
    const BORDERS: [char; 7] = [',', ';', '\t', '\'', '"', '\r', '\n'];
    /// Greetings, and the keys of logins.
    #[rustfmt::skip]
    const LEADS: [&str; 13] =
        ["hi ", "hey ", "hello ", "dear ", "thanks ", "user=", "user: ", "username=", "username: ", "login=", "login: ", "uid=", "for user "];
    let written = &text[word.clone()];
    let after = &text[word.end..];
    let is_cell =
        text[..word.start].ends_with(BORDERS) && after.starts_with(BORDERS) && !after[1..].starts_with(':');
    let is_constant = after.trim_start_matches(' ').starts_with(['=', '_']);
    let is_in_capitals = !written.contains(char::is_lowercase) && !is_constant;
    let before = &text[..word.start];
    let is_in_path = before.ends_with(['/', '@']) && !after.starts_with(['(', '_']);
    let is_introduced = LEADS.iter().any(|lead| {
        before
            .get(before.len().saturating_sub(lead.len())..)
            .is_some_and(|end| end.eq_ignore_ascii_case(lead))
    });
    let is_no_word = || !is_constant && (!written.is_ascii() || given_names::has_given_name(written));
    written.chars().count() >= MIN_LETTERS
        && (is_cell || is_in_capitals || is_in_path || is_introduced || is_no_word())
}

/// Returns whether a value addresses a household: `Mr & Mrs Uren`, `The Vosper Family`.
pub fn is_household(value: &str) -> bool {
    let family = value.strip_suffix(" Family").map(|name| name.trim_start_matches("The "));
    match family.or(value.strip_prefix("Familie ")) {
        Some(surname) => surname.starts_with(char::is_uppercase) && plausible::name(surname),
        None => {
            value.split_once(' ').is_some_and(|(first, _)| is_title(first)) && couples::name_or_couple(value)
        }
    }
}

/// Returns whether a value is one word that begins in lower case.
pub fn is_written_as_login(value: &str) -> bool {
    value.starts_with(|first: char| first.is_ascii_lowercase()) && !value.contains(' ')
}

/// In source code, one word such as `root`, `TestUserName` or `typing.Any` is a login or an identifier. So is `web-shop`.
pub fn is_written_as_name(literal: &str) -> bool {
    let is_numbered_slug = literal.contains('-') && captions::is_slug(&literal.replace(char::is_numeric, ""));
    if captions::is_slug(literal) || is_numbered_slug || literal == "Default" {
        return false;
    }
    if !literal.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'.') {
        return true;
    }
    let capitals = literal.bytes().filter(u8::is_ascii_uppercase).count();
    // A name's second capital comes early: `McDonald`, `MaryAnn`.
    let is_camel_case = literal.bytes().skip("MaryA".len()).any(|byte| byte.is_ascii_uppercase());
    literal.starts_with(char::is_uppercase) && (literal.contains('.') || (capitals <= 2 && !is_camel_case))
}

/// Returns the two or more full names that a text begins with, with the commas between them.
pub fn leading_list(text: &str) -> Option<&str> {
    let line = text.lines().next()?;
    let mut count = 0;
    let mut start = 0;
    let mut end = 0;
    for item in line.split(',') {
        let spaces = item.len() - item.trim_start().len();
        let name = couples::leading(item.trim()).trim_end_matches('.');
        if !couples::full_name_or_couple(name) {
            break;
        }
        count += 1;
        end = start + spaces + name.len();
        start += item.len() + 1;
        if name.len() < item.trim().len() {
            break;
        }
    }
    (count > 1).then(|| &line[..end])
}

/// Returns whether a word has `?` for the letters that a file's character set lacks: `Wi?niewski`, `?ukasz`.
pub fn has_lost_letters(word: &str) -> bool {
    let letters = word.matches(char::is_alphabetic).count();
    let lost = word.matches('?').count();
    lost > 0 && letters > lost && letters + lost == word.chars().count() && !word.ends_with('?')
}

/// Returns a name as it is written without umlauts and Nordic letters, if it has any: `Mueller`, `Soerensen`.
pub fn with_digraphs(name: &str) -> Option<String> {
    const DIGRAPHS: [([char; 2], &str); 5] =
        [(['ä', 'Ä'], "ae"), (['ö', 'Ö'], "oe"), (['ü', 'Ü'], "ue"), (['ø', 'Ø'], "oe"), (['å', 'Å'], "aa")];
    if name.is_ascii() || !DIGRAPHS.iter().any(|(letters, _)| name.contains(*letters)) {
        return None;
    }
    let respell = |name: String, ([small, capital], digraph): &([char; 2], &str)| {
        name.replace(*small, digraph).replace(*capital, &(digraph[..1].to_uppercase() + &digraph[1..]))
    };
    Some(DIGRAPHS.iter().fold(name.to_owned(), respell))
}

/// Returns whether a full name has a maiden name or a nickname: `Cumings, Mrs. John (Florence Thayer)`, `Catherine "Carrie" Johnston`.
pub fn has_other_name(value: &str) -> bool {
    const MARKS: [char; 3] = ['(', ')', '"'];
    let is_names = |part: &str| {
        part.is_empty()
            || gives_former_name(part)
            || (part.starts_with(char::is_uppercase) && plausible::capitalised_name(part))
    };
    let Some((first, _)) = value.split_once(MARKS) else { return false };
    let is_full = plausible::full_name(first.trim_end()) || (value.contains("\" ") && !first.is_empty());
    is_full && value.split(MARKS).map(str::trim).all(|part| is_names(part) || plausible::full_name(part))
}

/// Returns whether a remark is like `(née Kovacs)`.
pub fn gives_former_name(remark: &str) -> bool {
    const WORDS: [&str; 7] = ["née", "nee", "né", "geb.", "geborene", "formerly", "aka"];
    let words = remark.trim_start_matches(['(', '[']).split_once(' ');
    words.is_some_and(|(word, name)| is_among(&WORDS, word) && name.starts_with(char::is_uppercase))
}

/// Returns whether a part of a name ends in a number, as in generated records of patients: `"given": ["John181"]`. An item has no key.
pub fn is_numbered_under(key: &str, value: &str) -> bool {
    let name = value.trim_end_matches(|last: char| last.is_ascii_digit());
    (1..=3).contains(&(value.len() - name.len()))
        && is_among(&["first", "middle", "last", "given", "family", "maiden", ""], key)
        && name.starts_with(char::is_uppercase)
        && name.ends_with(char::is_lowercase)
        && plausible::name(name)
}

/// Returns whether a value is a surname and a given name, as hospitals' systems join them: `TREW,ANN M`, `TREW^ANN`.
pub fn is_inverted_without_space(value: &str) -> bool {
    let Some((surname, given)) = value.split_once([',', '^']) else { return false };
    let spaced = format!("{surname} {}", given.trim_end_matches('^').replace('^', " "));
    // Capitalised words may as well be a list of logins or teams.
    let is_sure =
        || !value.contains(char::is_lowercase) || value.contains('^') || given_names::has_given_name(given);
    given.starts_with(char::is_uppercase)
        && !given.contains(',')
        && plausible::full_name(&spaced)
        && !everyday::is_ordinary_phrase(&spaced)
        && is_sure()
}

/// Returns a name without its accents, if it has any: `Jose`.
pub fn without_accents(name: &str) -> Option<String> {
    if name.is_ascii() {
        return None;
    }
    let plain = String::from_iter(name.nfd().filter(|sign| !is_combining_mark(*sign)));
    plain.is_ascii().then_some(plain)
}

/// Returns whether a word is a surname such as `al-Rashid`, `d'Angelo` or `deVries`.
pub fn has_joined_particle(word: &str) -> bool {
    let rest = word.trim_start_matches(|letter: char| letter.is_ascii_lowercase());
    let particle = &word[..word.len() - rest.len()];
    match rest.strip_prefix(['-', '\'', '’']) {
        Some(name) => (1..=4).contains(&particle.len()) && name.starts_with(char::is_uppercase),
        None => rest.starts_with(char::is_uppercase) && (particle == "du" || is_particle(particle)),
    }
}

/// Returns whether a word is made of titles or initials, so that its dot ends no sentence: `Dr.-Ing.`, `J.R.R.`.
pub fn is_abbreviation(word: &str) -> bool {
    let mut parts = word.split(['.', '-']).filter(|part| !part.is_empty());
    is_title(word) || parts.clone().any(is_title) || parts.all(|part| part.chars().count() == 1)
}

/// Returns the length of the former name that follows a name, or 0: ` (née Kovacs)`, ` geb. Kovacs`.
pub fn former_name_length(rest: &str) -> usize {
    let remark = rest.trim_start_matches([' ', ',']);
    if !gives_former_name(remark) {
        return 0;
    }
    let Some((_, after)) = remark.split_once(' ') else { return 0 };
    let words = after.split([')', ']', ',', ';', '|', '\r', '\n']).next().unwrap_or_default();
    let name = plausible::leading_name(words).trim_end_matches('.');
    let end = rest.len() - after.len() + name.len();
    end + usize::from(remark.starts_with(['(', '[']) && rest[end..].starts_with([')', ']']))
}

/// Returns whether all of a label's text is a name, although it has more dots and commas than usual, or no capitals: `Lieut. Col. Ann Trew`.
pub fn fills_line(text: &str) -> bool {
    if text.len() > 64 || !plausible::name(text) || text.contains("  ") {
        return false;
    }
    let mut words = text.split(' ').map(|word| word.trim_end_matches([',', '.']));
    let is_name = |word: &str| {
        word.starts_with(char::is_uppercase) && (word.len() < 4 || everyday::is_distinctive(word))
    };
    let has_signs = text.contains(". ") || text.matches(',').count() > 1;
    let ends_sentence = text.ends_with('.') && !text.rsplit(' ').next().is_some_and(is_abbreviation);
    given_names::is_lower_case_name(text) || (has_signs && !ends_sentence && words.all(is_name))
}

/// Returns the surname that begins with a name's first particle, as one word: `Vanderberg` for `Jan van der Berg`.
#[must_use]
pub fn with_joined_particles(name: &str) -> Option<String> {
    const MIN_LETTERS: usize = 7;
    let words = name.split(' ').skip_while(|word| !is_particle_in_name(&word.to_lowercase()));
    let mut letters = words.flat_map(str::chars).flat_map(char::to_lowercase);
    let joined: String = letters.next()?.to_uppercase().chain(letters).collect();
    let is_word = joined.len() >= MIN_LETTERS && joined.chars().all(char::is_alphabetic);
    (is_word && !everyday::is_common_word(&joined)).then_some(joined)
}

/// Returns a name with a space after its `Mc`, or without the one that it has: `Mc Allister` for `McAllister`.
#[must_use]
pub fn with_other_mc(name: &str) -> Option<String> {
    let (before, after) = name.split_once("Mc")?;
    Some(
        after
            .strip_prefix(' ')
            .map_or_else(|| format!("{before}Mc {after}"), |rest| format!("{before}Mc{rest}")),
    )
}

/// Returns a name without what is often left out of it: an apostrophe (`ORourke`), or the space in a script that needs none.
#[must_use]
pub fn without_gaps(name: &str) -> Option<String> {
    const MIN_LETTERS: usize = 6;
    let is_unspaced = |letter: char| matches!(letter, ' ' | '\u{3040}'..='\u{d7af}');
    if name.contains(' ') && name.chars().all(is_unspaced) {
        return Some(name.replace(' ', ""));
    }
    let joined = name.contains(['\'', '’']).then(|| name.replace(['\'', '’'], ""))?;
    (joined.chars().count() >= MIN_LETTERS && !everyday::is_common_word(&joined)).then_some(joined)
}
