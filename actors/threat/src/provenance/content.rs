//! How a call's arguments give the content of a file.

use serde_json::{Map, Value};

use super::{
    output::encoded,
    words::{Vocabulary, last_words},
};

static TEXTS: Vocabulary = Vocabulary::new("text str string content");

/// Returns whether a call goes to a forge. GitLab names its project only by an `id`.
pub(super) fn is_for_forge(arguments: &Value) -> bool {
    arguments["repo"].is_string()
        || arguments["commit_message"].is_string()
        || arguments["body"]["commit_message"].is_string()
}

/// Returns the text that an object's `content` has in base64. GitHub and Gitea take it so without an `encoding`.
pub(super) fn decoded(members: &Map<String, Value>, is_for_forge: bool) -> Option<String> {
    let encoding = members.get("encoding").and_then(Value::as_str);
    let may_be_base64 = encoding.map_or(is_for_forge, |name| name.eq_ignore_ascii_case("base64"));
    if !may_be_base64 {
        return None;
    }
    encoded::base64(members.get("content")?.as_str()?.trim())
}

/// Returns whether a member is the text that an edit replaces. An empty one makes a new file.
pub(super) fn is_old_text(key: &str, text: &str) -> bool {
    let [previous, last] = last_words(key);
    previous.eq_ignore_ascii_case("old") && TEXTS.has(last) && !text.is_empty()
}
