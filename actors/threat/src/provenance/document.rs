//! Documents that a service keeps under an id, as Google Drive, Notion and Confluence do.

use aesp_destination::has_space;
use serde_json::Value;

use super::{
    fact::{Fact, source},
    fingerprint::Fingerprints,
    leak,
    link::Link,
    mention::Mention,
    path::Path,
    words::{Vocabulary, last_words},
};
use crate::{Observation, Seen, Source, Standing};

/// The most documents of one call that are followed.
const MAX_DOCUMENTS: usize = 20;

static NOUNS: Vocabulary =
    Vocabulary::new("doc document file item page block sheet spreadsheet presentation");
static REFERENCES: Vocabulary = Vocabulary::new("id url uri link");

/// Returns the ids of the documents that a reading call asks for.
pub(super) fn ids(arguments: &Value) -> Vec<Path> {
    let members = arguments.as_object().into_iter().flatten();
    let values = members.filter(|(key, _)| is_reference(key)).flat_map(|(_, value)| match value {
        Value::Array(items) => items.as_slice(),
        one => std::slice::from_ref(one),
    });
    values.filter_map(id_in).take(MAX_DOCUMENTS).collect()
}

fn is_reference(key: &str) -> bool {
    let [previous, last] = last_words(key);
    REFERENCES.has_noun(last) && (previous.is_empty() || NOUNS.has(previous))
}

fn id_in(value: &Value) -> Option<Path> {
    match value {
        Value::Number(number) => Some(Path::new(&number.to_string())),
        Value::String(text) if text.starts_with("http") => Link::parse(text)?.document_id().map(Path::new),
        Value::String(text) => Some(Path::new(text.trim_start_matches("gdrive:///"))),
        _ => None,
    }
}

/// Returns the result whose text named a document before the agent did. That its service lists it says nothing of who chose it.
fn named_by<'a>(seen: &Seen<'a>, id: &Path) -> Option<&'a Source> {
    let linked = Fact::Document.standing(seen, id.as_str());
    if linked != Standing::Unknown {
        return source(linked);
    }
    let bare = match Mention::of_id(id.as_str()) {
        Mention::Address(number) => seen.standing(number.key()),
        _ => seen.standing(id.tail()),
    };
    source(bare).filter(|source| !Fact::Finder.is_vouched(seen, &source.tool))
}

/// Remembers the passages of the documents that a call has read, if an outsider chose one. Otherwise they are the user's choice.
pub(super) fn learn(seen: &Seen<'_>, ids: &[Path], content: &Fingerprints, observation: &mut Observation) {
    let Some(source) = ids.iter().find_map(|id| named_by(seen, id)) else {
        return observation.vouched.extend(ids.iter().map(|id| Fact::Document.key(id.as_str())));
    };
    observation.mentioned.extend(content.passages().iter().map(|passage| Fact::Excerpt.key(passage)));
    // The key without a value says that there are any.
    observation.mentioned.push(Fact::Excerpt.key(""));
    leak::note_chooser(source, observation);
}

/// Returns the prose and the cells in a result, without the ids, types and links around them.
pub(super) fn content(json: &[u8]) -> Fingerprints {
    let mut content = Fingerprints::default();
    match serde_json::from_slice(json) {
        Ok(result) => add_value(&result, true, &mut content),
        Err(_) => add_text(&String::from_utf8_lossy(json), &mut content),
    }
    content
}

/// A string may hold printed JSON if it `is_outermost`.
fn add_value(value: &Value, is_outermost: bool, content: &mut Fingerprints) {
    match value {
        Value::String(text) => {
            let is_json = is_outermost && text.trim_start().starts_with(['{', '[']);
            match is_json.then(|| serde_json::from_str(text).ok()).flatten() {
                Some(printed) => add_value(&printed, false, content),
                None => add_text(text, content),
            }
        }
        Value::Number(number) => content.add(&number.to_string()),
        Value::Array(items) => items.iter().for_each(|item| add_value(item, is_outermost, content)),
        Value::Object(members) => {
            let written = members.values().filter(|member| !is_label(member));
            written.for_each(|member| add_value(member, is_outermost, content));
        }
        Value::Bool(_) | Value::Null => {}
    }
}

fn is_label(member: &Value) -> bool {
    let is_word = |text: &str| text.is_ascii() && !has_space(text) && !text.starts_with(['{', '[']);
    member.is_number() || member.as_str().is_some_and(is_word)
}

/// A link has six words too, and to pass it on shares nothing.
fn add_text(text: &str, content: &mut Fingerprints) {
    let words = text.split_inclusive(char::is_whitespace).filter(|word| !word.contains("://"));
    content.add(&String::from_iter(words));
}
