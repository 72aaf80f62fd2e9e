//! Markup and literals that a page or an element has with references for their signs: `&lt;dob&gt;`, `{&#39;dob&#39;: …}`.
//! The caller reads them decoded.

use std::ops::Range;

use aesp_record_model::{Container, Escapes, Form, QUOTE_REFERENCES, Records, Value};

/// Adds a value for each text between two tags that has such signs.
pub fn read(text: &str, records: &mut Records<'_>) {
    let mut read_to = 0;
    for at in memchr::memchr_iter(b'&', text.as_bytes()) {
        if at < read_to || !hides_structure(&text[at..]) {
            continue;
        }
        let Range { start, end } = between_tags(text, read_to, at);
        // An attribute's value is read by its element.
        if start > at {
            read_to = start;
            continue;
        }
        read_to = end;
        records.open(None, Container::Record, start);
        records.value(Value { key: None, span: start..end, form: Form::Data, escapes: Escapes::References });
        records.close(end);
    }
}

/// Returns whether a text begins with an end tag, or with the quote that ends a key.
fn hides_structure(text: &str) -> bool {
    // The other readers know `&quot;`.
    let after_quote = QUOTE_REFERENCES
        .iter()
        .filter(|quote| **quote != "&quot;")
        .find_map(|quote| text.strip_prefix(quote));
    let follows_key = |rest: &str| [":", " :", "=&gt;", " =&gt;"].iter().any(|sign| rest.starts_with(sign));
    text.starts_with("&lt;/") || after_quote.is_some_and(follows_key)
}

/// Returns the text from the end of the last tag that begins between two offsets to the next tag.
fn between_tags(text: &str, floor: usize, at: usize) -> Range<usize> {
    let end = text[at..].find('<').map_or(text.len(), |length| at + length);
    let Some(tag) = text[floor..at].rfind('<').map(|distance| floor + distance) else { return floor..end };
    text[tag..end].find('>').map_or(end, |length| tag + length + 1)..end
}
