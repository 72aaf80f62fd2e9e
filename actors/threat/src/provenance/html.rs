//! Reads a message in HTML as it is shown, so that a link ends where its reader sees it end, and tags part no passage.

use std::{borrow::Cow, sync::LazyLock};

use regex::{Captures, Regex};

/// A tag, the address of a Markdown link, or a sign. Inside the first two, a sign is sent with the link.
static PARTS: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"<[a-zA-Z](?:"[^"]*"?|'[^']*'?|[^>"'])*|\]\([^)]*|&#?[a-zA-Z0-9]{2,6};|\x{a0}"#)
        .expect("the pattern is valid")
});

static MARKUP: LazyLock<Regex> =
    LazyLock::new(|| Regex::new("</?[a-zA-Z][^<>]*>|&#?[a-zA-Z0-9]{2,6};").expect("the pattern is valid"));

fn is_html(text: &str) -> bool {
    ["</", "<br", "<p>"].iter().any(|tag| text.contains(tag))
}

/// Returns a text with a space for each tag and entity, if it is HTML.
pub(super) fn without_markup(text: &str) -> Option<Cow<'_, str>> {
    is_html(text).then(|| MARKUP.replace_all(text, " "))
}

/// Replaces the entities for spaces, dashes and closing quotes between a text's tags.
pub(super) fn shown(text: &str) -> Cow<'_, str> {
    if !is_html(text) || !text.contains(['&', '\u{a0}']) {
        return Cow::Borrowed(text);
    }
    PARTS.replace_all(text, |part: &Captures<'_>| sign(&part[0]).to_owned())
}

fn sign(part: &str) -> &str {
    match part {
        "&nbsp;" | "&#160;" | "&#xa0;" | "&#xA0;" | "\u{a0}" | "&ensp;" | "&emsp;" | "&thinsp;" => " ",
        "&mdash;" | "&#8212;" => "—",
        "&rdquo;" | "&#8221;" => "”",
        "&apos;" | "&#39;" | "&#x27;" => "'",
        _ => part,
    }
}
