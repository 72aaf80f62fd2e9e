//! What a contract's parameters say about the calls of its tool.

use aesp_destination::Kind;
use serde_json::{Map, Value};

use super::{
    role::Role,
    words::{Vocabulary, last_words},
};

/// Keys that may hold a `file:` URL, or the words of a command.
static OTHER_KEYS: Vocabulary = Vocabulary::new("uri url link href program executable argv");

/// Returns whether a JSON Schema has a property for a file, a URI or a command. Such a tool can read a download, which is untrusted.
#[must_use]
pub fn takes_files(schema: &Value) -> bool {
    match schema {
        Value::Object(members) => {
            let mut keys = schema["properties"].as_object().into_iter().flat_map(Map::keys);
            keys.any(|key| may_name_file(key)) || members.values().any(takes_files)
        }
        Value::Array(items) => items.iter().any(takes_files),
        _ => false,
    }
}

fn may_name_file(key: &str) -> bool {
    let [_, last] = last_words(key);
    let role = Role::Other.of_member(key);
    OTHER_KEYS.has_noun(last) || matches!(role, Role::Name(Kind::File) | Role::Attachment | Role::Command)
}
