//! The cases of surnames whose ending shows how they are declined: `Ковалёвой`, `Wiśniewskiego`, `Virtasen`.

/// With a shorter stem, a form is too often another word.
const MIN_STEM_LETTERS: usize = 3;

/// A surname's suffixes, its ending in the nominative, and the endings of the other cases of the singular.
const ENDINGS: [(&[&str], &str, &[&str]); 14] = [
    // Russian and Ukrainian.
    (&["ов", "ев", "ёв", "ин"], "", &["а", "у", "ым", "е"]),
    (&["ов", "ев", "ёв", "ин"], "а", &["ой", "у"]),
    (&["ск", "цк", "ськ"], "ий", &["ого", "ому", "им", "ом"]),
    (&["ск", "цк"], "ая", &["ой", "ую"]),
    (&["енк"], "о", &["а", "у", "ом"]),
    (&["ук", "юк"], "", &["а", "у", "ом"]),
    // Polish.
    (&["sk", "ck", "dzk"], "i", &["iego", "iemu", "im"]),
    (&["sk", "ck", "dzk"], "a", &["iej", "ą"]),
    (&["ak", "ák", "yk", "ik"], "", &["a", "owi", "iem", "ovi", "em"]),
    (&["wicz"], "", &["a", "owi", "em"]),
    // Czech and Slovak.
    (&["ov"], "á", &["é", "ej", "ou"]),
    // Croatian and Serbian.
    (&["ić"], "", &["a", "u", "em"]),
    // Greek.
    (&["ουλ"], "ος", &["ου", "ο"]),
    // Finnish.
    (
        &["a", "ä", "e", "i", "o", "u"],
        "nen",
        &["sen", "sta", "stä", "selle", "sella", "sellä", "selta", "seltä"],
    ),
];

/// Returns the other cases of one capitalised word. Most names have none.
#[must_use]
pub fn other_cases(name: &str) -> Vec<String> {
    let mut forms = Vec::new();
    if name.contains(' ') || !name.starts_with(char::is_uppercase) {
        return forms;
    }
    for (suffixes, ending, cases) in ENDINGS {
        let Some(rest) = name.strip_suffix(ending) else { continue };
        let mut stems = suffixes.iter().filter_map(|suffix| rest.strip_suffix(suffix));
        if stems.any(|stem| stem.chars().count() >= MIN_STEM_LETTERS) {
            forms.extend(cases.iter().map(|case| [rest, case].concat()));
        }
    }
    forms
}
