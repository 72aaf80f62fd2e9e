//! How a found value may be spelled. Any character may be a part of a secret, so that loses only its colours.

use std::borrow::Cow;

use aesp_decode::{
    escapes,
    folding::{Folded, may_fold},
};
use aesp_records::{Encoding, Escapes};

use crate::{DataType, Finding};

const ESCAPES: [Escapes; 11] = [
    Escapes::Backslash,
    Escapes::Properties,
    Escapes::Doubled(b'"'),
    Escapes::Doubled(b'\''),
    Escapes::Doubled(b'`'),
    Escapes::References,
    Escapes::Percent,
    Escapes::Hl7,
    Escapes::Encoded(Encoding::Folded),
    Escapes::Encoded(Encoding::QuotedPrintable),
    Escapes::Encoded(Encoding::Words),
];

/// Returns the plain spelling of a value of this type with its map, if that differs from the value.
pub(crate) fn folded_value(data_type: &DataType, text: &str) -> Option<Folded> {
    if !may_fold(text.as_bytes()) {
        return None;
    }
    if data_type.is_secret() { Folded::without_controls(text) } else { Folded::new(text) }
}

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
    let is_value = |text: &str| plain_spelling(&finding.data_type, text) == finding.value;
    // Only in a name or an address does a plus stand for a space.
    let is_spaced_value = |text: &str| is_value(text) || is_value(&text.replace('+', " "));
    let decodings = |text: &str| {
        ESCAPES.iter().filter_map(|escapes| Some(escapes::decode(text, *escapes)?.text)).collect::<Vec<_>>()
    };
    // A value inside a quoted one has two levels of escapes.
    let spells =
        |once: &String| is_spaced_value(once) || decodings(once).iter().any(|twice| is_spaced_value(twice));
    is_spaced_value(written) || decodings(written).iter().any(spells)
}
