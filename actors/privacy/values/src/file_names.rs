//! Finds the names of documents and folders in a text, and their words.

use std::{ops::Range, sync::LazyLock};

use unicode_normalization::char::is_combining_mark;

use crate::patterns::list;

/// How much of a file name is read, before its extension.
pub const STEM_BYTES: usize = 128;
const FILE_NAME_BYTES: usize = 64;
const MAX_EXTENSION_BYTES: usize = 4;
const EXTENSIONS: &str = "pdf|doc|docx|odt|rtf|txt|md|csv|xls|xlsx|ods|ppt|pptx|jpg|jpeg|png|gif|heic|tif|tiff|eml|msg|vcf|ics|zip|mp3|mp4|json|xml|html|\
    tsv|log|wav|mov|webp";

/// Returns the file names in a text, without their extensions.
pub fn stems(text: &str) -> impl Iterator<Item = Range<usize>> {
    let is_in_stem = |sign: char| is_letter(sign) || sign.is_ascii_digit() || " _-.,+()".contains(sign);
    let dots = memchr::memchr_iter(b'.', text.as_bytes());
    let mut floor = 0;
    dots.filter(|dot| begins_with_extension(&text[dot + 1..])).map(move |dot| {
        let from = text.ceil_char_boundary(dot.saturating_sub(STEM_BYTES).max(floor));
        floor = dot;
        from + text[from..dot].trim_end_matches(is_in_stem).len()..dot
    })
}

/// Returns the capitalised names of folders, in paths and in the filesystem server's listings.
pub fn folders(text: &str) -> impl Iterator<Item = Range<usize>> {
    let is_in_name = |sign: char| is_letter(sign) || sign.is_ascii_digit() || " _-,".contains(sign);
    let before_slashes = memchr::memchr2_iter(b'/', b'\\', text.as_bytes()).filter_map(move |slash| {
        let name = &text[text[..slash].trim_end_matches(is_in_name).len()..slash];
        // In a sentence, a path begins after a space.
        let is_in_path =
            text[..slash - name.len()].ends_with(['/', '\\', '"']) && name.starts_with(char::is_uppercase);
        let name = if is_in_path { name } else { name.rsplit(' ').next()? };
        Some(slash - name.len()..slash)
    });
    let listed = text.match_indices("[DIR] ").map(move |(at, mark)| {
        at + mark.len()..text.len() - text[at + mark.len()..].trim_start_matches(is_in_name).len()
    });
    // A single word may be an everyday one, unless it spells out an umlaut.
    let is_telling = |name: &str| {
        let has_umlaut = ["ae", "oe", "ue"].iter().any(|pair| name.contains(pair));
        name.starts_with(char::is_uppercase)
            && (has_umlaut || name.chars().skip(1).any(|sign| !sign.is_lowercase()))
    };
    before_slashes
        .chain(listed)
        .filter(move |name| name.len() <= STEM_BYTES && is_telling(&text[name.clone()]))
}

fn is_letter(sign: char) -> bool {
    sign.is_alphabetic() || (!sign.is_ascii() && is_combining_mark(sign))
}

/// Returns the runs of letters, divided where a capital begins a word: `CV`, `Marit`, `Oldenkamp`.
pub fn words(text: &str) -> Vec<Range<usize>> {
    let mut words = Vec::<Range<usize>>::new();
    let mut before = ' ';
    for (at, sign) in text.char_indices() {
        let end = at + sign.len_utf8();
        let is_new =
            sign.is_uppercase() && (!before.is_uppercase() || text[end..].starts_with(char::is_lowercase));
        match words.last_mut() {
            _ if !is_letter(sign) => {}
            Some(last) if last.end == at && !is_new => last.end = end,
            _ => words.push(at..end),
        }
        before = sign;
    }
    words
}

/// Returns whether a document's name goes on with this text, up to its extension.
pub fn is_in_file_name(after: &str) -> bool {
    let after = &after[..after.floor_char_boundary(FILE_NAME_BYTES)];
    let rest = after.trim_start_matches(|sign: char| sign.is_alphanumeric() || matches!(sign, '_' | '-'));
    rest.strip_prefix('.').is_some_and(begins_with_extension)
}

pub(crate) fn is_extension(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_alphanumeric()) && begins_with_extension(text)
}

fn begins_with_extension(text: &str) -> bool {
    /// Every dot of a text is tried, so extensions are compared as numbers.
    fn packed(extension: &str) -> u32 {
        extension.bytes().fold(0, |bytes, byte| (bytes << 8) | u32::from(byte.to_ascii_lowercase()))
    }
    static KNOWN: LazyLock<Vec<u32>> = LazyLock::new(|| list(EXTENSIONS).map(packed).collect());
    let length = text.bytes().take(MAX_EXTENSION_BYTES + 1).take_while(u8::is_ascii_alphanumeric).count();
    (2..=MAX_EXTENSION_BYTES).contains(&length) && KNOWN.contains(&packed(&text[..length]))
}
