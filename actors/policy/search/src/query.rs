//! Reads a query into weighted terms.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    english,
    words::{Kind, name_parts, words},
};

const COMMON_WORD: f32 = 0.4;
const CHARACTER: f32 = 0.3;
/// What a word gains, as a share of its weight, each time that it is repeated.
const REPEAT: f32 = 0.3;

/// Sorted, so that every node adds a tool's scores in the same order.
#[derive(Debug, Default)]
pub(crate) struct Query {
    /// The stems that find tools, with their weights.
    pub(crate) stems: BTreeMap<String, f32>,
    /// The stems that only order what the others find.
    pub(crate) function_words: BTreeSet<String>,
    /// What may be the name of a tool, without separators: the whole query, and each word that has parts.
    pub(crate) names: BTreeSet<String>,
}

impl Query {
    pub(crate) fn parse(text: &str) -> Self {
        let mut query = Self::default();
        for word in words(text) {
            let stem = english::stem(&word.text);
            let weight = match word.kind {
                Kind::Function => {
                    query.function_words.insert(stem);
                    continue;
                }
                Kind::Character => CHARACTER,
                Kind::Content if english::is_common(&stem) => COMMON_WORD,
                Kind::Content => 1.0,
            };
            query.stems.entry(stem).and_modify(|sum| *sum += REPEAT * weight).or_insert(weight);
        }
        if query.stems.is_empty() {
            let all = std::mem::take(&mut query.function_words);
            query.stems.extend(all.into_iter().map(|stem| (stem, 1.0)));
        }
        let with_parts = text.split_whitespace().map(name_parts).filter(|parts| parts.len() > 1);
        query.names.extend(with_parts.map(|parts| parts.concat()));
        query.names.insert(name_parts(text).concat());
        query.names.remove("");
        query
    }
}
