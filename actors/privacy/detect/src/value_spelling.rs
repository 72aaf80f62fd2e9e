//! How a found value may be spelled. Any character may be a part of a secret, so that loses only its colours.

use std::borrow::Cow;

use aesp_decode::{
    escapes,
    folding::{Folded, may_fold},
};
use aesp_records::{Encoding, Escapes, SqlNotation};

use crate::{DataType, Finding};

const ESCAPES: [Escapes; 17] = [
    Escapes::Backslash,
    Escapes::Properties,
    Escapes::Doubled(b'"'),
    Escapes::Doubled(b'\''),
    Escapes::Doubled(b'`'),
    Escapes::Doubled(b'}'),
    Escapes::Sql(SqlNotation::Joined),
    Escapes::Sql(SqlNotation::Spaced),
    Escapes::Sql(SqlNotation::Backslashes),
    Escapes::Sql(SqlNotation::CodePoints),
    Escapes::Shell,
    Escapes::References,
    Escapes::Percent,
    Escapes::Hl7,
    Escapes::Encoded(Encoding::Folded),
    Escapes::Encoded(Encoding::QuotedPrintable),
    Escapes::Encoded(Encoding::Words),
];

/// Returns a value as it reads, however it was typeset or escaped: `4111&nbsp;1111` is `4111 1111`. A secret loses only its colours.
#[must_use]
pub fn plain_spelling<'t>(data_type: &DataType, written: &'t str) -> Cow<'t, str> {
    if !may_fold(written.as_bytes()) {
        return written.into();
    }
    let folded =
        if data_type.is_secret() { Folded::without_controls(written) } else { Folded::of_value(written) };
    folded.map_or(written.into(), |folded| folded.text.into())
}

/// Returns whether a text is a finding's whole value in some spelling: `O''Neil`, `ada%40example.org`, `4111&nbsp;1111…`.
#[must_use]
pub fn is_spelling(finding: &Finding, written: &str) -> bool {
    reading(finding, written).is_some()
}

/// Returns a finding's value with the spaces, hyphens, digits and invisible characters that it was written with, if its plain spelling
/// lost any. If the text `is_data`, as a whole string of JSON is, `&amp;` and `%40` are its own characters and no escapes.
#[must_use]
pub fn exact_value(finding: &Finding, written: &str, is_data: bool) -> Option<String> {
    if finding.data_type.is_secret() {
        return None;
    }
    let read = reading(finding, written)?;
    let is_literal = is_data && !read.contains(['\\', '\0']);
    let unescaped = if is_literal { None } else { Folded::without_escapes(&read) };
    let exact = unescaped.map_or(read, |unescaped| unescaped.text);
    (exact != finding.value).then_some(exact)
}

/// Returns a text with as few of its format's escapes decoded as it takes for its plain spelling to be the finding's value.
fn reading(finding: &Finding, written: &str) -> Option<String> {
    let is_value = |text: &str| plain_spelling(&finding.data_type, text) == finding.value;
    let as_value =
        |text: &str| [text.to_owned(), pluses_as_spaces(text)].into_iter().find(|one| is_value(one));
    // A value inside a quoted one has two levels of escapes.
    let as_inner_value = |text: &str| decodings(text).find_map(|twice| as_value(&twice));
    as_value(written)
        .or_else(|| decodings(written).find_map(|once| as_value(&once).or_else(|| as_inner_value(&once))))
}

/// Reads each plus as a space, as a form encodes it, but for the one that begins a phone number.
pub(crate) fn pluses_as_spaces(text: &str) -> String {
    let start = match text.as_bytes() {
        [b'+', b'1'..=b'9', ..] => 1,
        [b'(', b'+', ..] => 2,
        _ => 0,
    };
    [&text[..start], &text[start..].replace('+', " ")].concat()
}

fn decodings(text: &str) -> impl Iterator<Item = String> {
    ESCAPES.into_iter().filter_map(move |escapes| Some(escapes::decode(text, escapes)?.text))
}
