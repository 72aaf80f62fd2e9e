//! A file that a call gives in two arguments: its folder and its name.

use aesp_destination::Kind;
use serde_json::{Map, Value};

use super::{
    path::name_of,
    role::Role,
    words::{Vocabulary, last_words, words},
};

static FOLDERS: Vocabulary = Vocabulary::new("path dir directory folder");

/// A whole path, and the key of its folder.
pub(super) struct Joined<'a> {
    pub(super) key: &'a str,
    pub(super) path: String,
}

/// Joins a member such as `savePath` with the `filename` beside it, unless it ends with a file's name itself.
pub(super) fn join(object: Role, members: &Map<String, Value>) -> Option<Joined<'_>> {
    let texts = members.iter().filter_map(|(key, value)| Some((key.as_str(), value.as_str()?.trim())));
    let mut files =
        texts.filter(|(key, text)| !text.is_empty() && object.of_member(key) == Role::Name(Kind::File));
    let (_, name) = files.clone().find(|(key, _)| is_name_key(key))?;
    let (key, folder) = files.find(|(key, _)| words(key).last().is_some_and(|last| FOLDERS.has(last)))?;
    let last = name_of(folder);
    let has_extension = last.trim_start_matches('.').contains('.') && !last.ends_with(".d");
    let path = [folder.trim_end_matches(['/', '\\']), "/", name].concat();
    (!has_extension && last != name).then_some(Joined { key, path })
}

fn is_name_key(key: &str) -> bool {
    let [previous, last] = last_words(key);
    last.eq_ignore_ascii_case("filename")
        || (previous.eq_ignore_ascii_case("file") && last.eq_ignore_ascii_case("name"))
}
