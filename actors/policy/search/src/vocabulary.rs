//! Numbers the terms of an index, and finds those that resemble a word.

use std::collections::HashMap;

use crate::{english, words::is_unspaced};

/// What a match counts if it is not the word itself.
const PREFIX: f32 = 0.5;
const SHORT_PREFIX: f32 = 0.25;
const PART: f32 = 0.4;
const SYNONYM: f32 = 0.5;
/// Times the share of trigrams that the two have in common, which must be at least half.
const SPELLING: f32 = 0.5;
/// Shorter words are parts of too many others.
const PART_CHARS: usize = 4;

pub(crate) type TermId = u32;
type Trigram = [char; 3];

/// The stems and names that tools have had. A term stays when its last tool goes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Vocabulary {
    terms: Vec<Term>,
    stems: HashMap<String, TermId>,
    /// Each word is stemmed once.
    words: HashMap<String, TermId>,
    /// Names without their separators.
    names: HashMap<String, TermId>,
    trigrams: HashMap<Trigram, Vec<TermId>>,
}

#[derive(Clone, Debug, Default)]
struct Term {
    stem: String,
    chars: usize,
}

/// A term that stands for a word of the query.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Variant {
    pub(crate) term: TermId,
    pub(crate) weight: f32,
}

impl Vocabulary {
    pub(crate) fn len(&self) -> usize {
        self.terms.len()
    }

    pub(crate) fn add_word(&mut self, word: String) -> TermId {
        if let Some(id) = self.words.get(&word) {
            return *id;
        }
        let stem = english::stem(&word);
        let id = self.stem(&stem).unwrap_or_else(|| self.add_stem(stem));
        self.words.insert(word, id);
        id
    }

    fn add_stem(&mut self, stem: String) -> TermId {
        let id = self.terms.len() as TermId;
        for trigram in trigrams(&stem) {
            self.trigrams.entry(trigram).or_default().push(id);
        }
        self.terms.push(Term { stem: stem.clone(), chars: stem.chars().count() });
        self.stems.insert(stem, id);
        id
    }

    pub(crate) fn add_name(&mut self, name: String) -> TermId {
        *self.names.entry(name).or_insert_with(|| {
            self.terms.push(Term::default());
            (self.terms.len() - 1) as TermId
        })
    }

    pub(crate) fn stem(&self, stem: &str) -> Option<TermId> {
        self.stems.get(stem).copied()
    }

    pub(crate) fn name(&self, name: &str) -> Option<TermId> {
        self.names.get(name).copied()
    }

    /// Returns the other terms that may be meant by a stem.
    pub(crate) fn resembling(&self, stem: &str) -> Vec<Variant> {
        let mut sharing: Vec<TermId> = Vec::new();
        for trigram in trigrams(stem) {
            sharing.extend(self.trigrams.get(&trigram).into_iter().flatten());
        }
        // Merges the sorted lists.
        sharing.sort();
        let wanted = Term { stem: stem.to_owned(), chars: stem.chars().count() };
        let mut variants = Vec::new();
        for shared in sharing.chunk_by(|one, next| one == next).filter(|shared| shared.len() > 1) {
            let term = shared[0];
            let weight = wanted.resemblance(&self.terms[term as usize], shared.len());
            variants.extend(weight.map(|weight| Variant { term, weight }));
        }
        let synonyms = english::synonyms(stem).filter_map(|verb| self.stem(verb));
        variants.extend(synonyms.map(|term| Variant { term, weight: SYNONYM }));
        variants
    }
}

impl Term {
    fn resemblance(&self, other: &Self, shared_trigrams: usize) -> Option<f32> {
        if self.stem == other.stem {
            return None;
        }
        let (short, long) = if self.chars < other.chars { (self, other) } else { (other, self) };
        if short.chars < PART_CHARS {
            return other.stem.starts_with(&self.stem).then_some(SHORT_PREFIX);
        }
        if long.stem.starts_with(&short.stem) {
            return Some(PREFIX);
        }
        if long.stem.contains(&short.stem) {
            return Some(PART);
        }
        // Dice's coefficient. A word has as many trigrams as characters.
        let share = 2.0 * shared_trigrams as f32 / (short.chars + long.chars) as f32;
        (share >= 0.5).then_some(SPELLING * share)
    }
}

/// Returns the distinct trigrams of a word with a space at each end. Numbers and scripts without spaces match only exactly, and have none.
fn trigrams(stem: &str) -> Vec<Trigram> {
    if stem.chars().all(|letter| letter.is_numeric() || is_unspaced(letter)) {
        return Vec::new();
    }
    let padded: Vec<char> = format!(" {stem} ").chars().collect();
    let mut trigrams: Vec<Trigram> = padded.windows(3).map(|three| [three[0], three[1], three[2]]).collect();
    trigrams.sort_unstable();
    trigrams.dedup();
    trigrams
}
