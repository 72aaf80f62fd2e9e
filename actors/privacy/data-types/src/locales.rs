//! Recognises the members that give one value in several languages or scripts: `{"en": "Khoury", "ar": "خوري"}`.

use crate::{keys::Key, rule::is_among};

/// The codes of ISO 639-1 for widely written languages. Indonesian's `id` is left out.
const LANGUAGES: &str = "af am ar az be bg bn bo bs ca cs cy da de dv el en es et eu fa fi fr ga gl gu ha he hi hr hu hy ig is it iw ja ka kk km \
    kn ko ku ky lb lo lt lv mk ml mn mr ms mt my nb ne nl nn no pa pl ps pt ro ru si sk sl so sq sr sv sw ta te tg th ti tk tl tr ug uk ur uz \
    vi xh yi yo zh zu";
#[rustfmt::skip]
const SCRIPTS: [&str; 16] = [
    "latin", "latn", "cyrillic", "cyrl", "native", "kanji", "kana", "katakana", "hiragana", "romaji", "pinyin", "hangul", "english", "arabic",
    "chinese", "japanese",
];

/// Returns whether a member has the value of the key above it. Under `password`, it is the label of a form.
pub fn is_translation(outer: Key<'_>, name: &str) -> bool {
    outer.rules.iter().all(|rule| !rule.data_type.is_secret()) && is_locale(name)
}

/// Returns whether a name is like `en`, `pt_BR`, `zh-Hant-TW`, `id-ID` or `kana`.
fn is_locale(name: &str) -> bool {
    if !matches!(name.as_bytes(), [_, _] | [_, _, b'-' | b'_', ..]) {
        return is_among(&SCRIPTS, name);
    }
    let mut parts = name.split(['-', '_']);
    let language = parts.next().unwrap_or_default();
    let is_listed =
        || language.len() == 2 && LANGUAGES.split(' ').any(|code| code.eq_ignore_ascii_case(language));
    let is_subtag =
        |part: &str| part.len() == 2 || is_among(&["latn", "cyrl", "arab", "hans", "hant", "419"], part);
    (is_listed() && parts.all(is_subtag)) || matches!(name, "id-ID" | "id_ID")
}
