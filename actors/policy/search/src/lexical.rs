//! Scores tools by the words of a query.

use crate::{
    Index,
    index::Posting,
    query::Query,
    vocabulary::{TermId, Variant},
};

const NAME: f32 = 1.0;
const FUNCTION_WORD: f32 = 0.1;

impl<K> Index<K> {
    /// Returns the score of each slot, which is 0 without a match. A rare word that a tool has once counts about 1.
    pub(crate) fn lexical_scores(&self, query: &Query) -> Vec<f32> {
        let mut scores = vec![0.0; self.slots()];
        let mut best = vec![0.0; self.slots()];
        for (stem, weight) in &query.stems {
            self.raise_to_best_variant(stem, &mut best);
            for (score, best) in scores.iter_mut().zip(&mut best) {
                *score += weight * std::mem::take(best);
            }
        }
        // A name that many servers have is no less meant, so its rarity doesn't count.
        for term in query.names.iter().filter_map(|name| self.vocabulary.name(name)) {
            for posting in self.postings_of(term) {
                scores[posting.slot.number()] += NAME * posting.weight;
            }
        }
        for term in query.function_words.iter().filter_map(|stem| self.vocabulary.stem(stem)) {
            let postings = self.postings_of(term);
            let weight = FUNCTION_WORD * self.rarity(postings.len());
            for posting in postings {
                let score = &mut scores[posting.slot.number()];
                if *score > 0.0 {
                    *score += weight * posting.weight;
                }
            }
        }
        scores
    }

    /// A word of the query counts once for a tool, however many of the tool's words resemble it.
    fn raise_to_best_variant(&self, stem: &str, best: &mut [f32]) {
        let exact = self.vocabulary.stem(stem);
        let exact_tools = exact.map_or(0, |term| self.postings_of(term).len());
        let mut variants = self.vocabulary.resembling(stem);
        variants.extend(exact.map(|term| Variant { term, weight: 1.0 }));
        for variant in variants {
            let postings = self.postings_of(variant.term);
            // A rare variant must not outrank the word itself.
            let weight = variant.weight * self.rarity(postings.len().max(exact_tools));
            for posting in postings {
                let best = &mut best[posting.slot.number()];
                *best = best.max(weight * posting.weight);
            }
        }
    }

    fn postings_of(&self, term: TermId) -> &[Posting] {
        &self.postings[term as usize]
    }

    /// Returns the inverse document frequency of a term that so many tools have, scaled to at most 1 in a catalogue of any size.
    fn rarity(&self, tools: usize) -> f32 {
        let all = self.count() as f32 + 1.0;
        (all / (tools as f32 + 0.5)).ln() / (all / 0.5).ln()
    }
}
