//! Keeps apart the tags of markup that is read as the pairs of a line. A tag's `name` or `type` says nothing of another tag's `value`.

use std::borrow::Cow;

use aesp_record_model::{Input, Value, words::is_among};

use super::heads;

const NAMES: [&str; 3] = ["name", "key", "label"];

/// Gives each `value` attribute the key that its own tag names, or none, if a line has several tags.
pub(super) fn label_values<'t>(input: Input<'t, '_>, values: &mut [Value<'t>]) {
    let text = input.text;
    if !values.iter().any(|value| has_key(value, &["value"])) {
        return;
    }
    let is_in_same_tag = |left: &Value<'_>, right: &Value<'_>| {
        text.get(left.span.end..right.span.start).is_none_or(|gap| !begins_tag(gap))
    };
    if values.chunk_by(is_in_same_tag).count() < 2 {
        return;
    }
    for tag in values.chunk_by_mut(is_in_same_tag) {
        let key = own_key(input, tag).unwrap_or_default();
        for value in tag.iter_mut().filter(|value| has_key(value, &["value"])) {
            value.key = Some(Cow::Borrowed(key));
        }
    }
}

fn has_key(value: &Value<'_>, keys: &[&str]) -> bool {
    value.key.as_deref().is_some_and(|key| is_among(keys, key))
}

/// Returns whether the text before an attribute's value has the beginning of a tag.
fn begins_tag(gap: &str) -> bool {
    let Some((_, tag)) = gap.rsplit_once('<') else { return false };
    tag.starts_with(char::is_alphabetic) && tag.contains('=') && !tag.contains('>')
}

fn own_key<'t>(input: Input<'t, '_>, tag: &[Value<'t>]) -> Option<&'t str> {
    let attribute = |names: &[&str]| {
        let texts = tag.iter().filter(|value| has_key(value, names));
        texts.map(|value| &input.text[value.span.clone()]).find(|key| heads::is_known(input, key))
    };
    let kind = attribute(&["type"]).filter(|kind| input.vocabulary.is_secret(kind));
    kind.or_else(|| attribute(&NAMES))
}
