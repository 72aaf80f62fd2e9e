//! The forms of address that follow a name in Japanese, Chinese and Korean, often without a space: `山田様`.

use std::{ops::Range, sync::LazyLock};

use regex::Regex;

const HONORIFICS: [&str; 13] =
    ["様", "さま", "さん", "氏", "殿", "くん", "ちゃん", "先生", "女士", "小姐", "太太", "님", "씨"];
const MAX_NAME_CHARACTERS: usize = 4;

static ANY: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(&HONORIFICS.join("|")).expect("the pattern is valid"));

/// Returns whether a word is such a form.
#[must_use]
pub fn is_honorific(word: &str) -> bool {
    HONORIFICS.contains(&word)
}

/// Returns the names before a text's honorifics. Nothing shows where one begins, so it is the longest that passes a test.
pub fn names_before(text: &str, is_name: impl Fn(&str) -> bool) -> Vec<Range<usize>> {
    if text.is_ascii() {
        return Vec::new();
    }
    let name_before = |honorific: usize| {
        let before = &text[..honorific];
        let before = before.strip_suffix([' ', '\u{3000}']).unwrap_or(before);
        let letters = before.char_indices().rev().take(MAX_NAME_CHARACTERS);
        let starts = letters.take_while(|(_, letter)| letter.is_alphabetic()).map(|(start, _)| start);
        let start = starts.filter(|start| is_name(&before[*start..])).min()?;
        Some(start..before.len())
    };
    ANY.find_iter(text).filter_map(|honorific| name_before(honorific.start())).collect()
}
