use std::{cmp::Ordering, collections::BinaryHeap};

use crate::{Index, Slot, Vector, query::Query};

/// How many standard deviations of the cosine a lexical score of 1 is worth.
const WORDS_WEIGHT: f32 = 1.2;

/// The scores of one query in one index, by slot.
#[derive(Clone, Debug)]
pub struct Scores(Vec<Option<f32>>);

/// A tool that matches.
#[derive(Debug)]
pub struct Hit<'a, K> {
    /// The key that it was added with.
    pub key: &'a K,
    /// Its slot.
    pub slot: Slot,
    /// Comparable within one query only.
    pub score: f32,
}

/// Yields hits, the best first. It sorts only as far as it is read.
#[derive(Debug)]
pub struct Ranking<'a, K>(BinaryHeap<Hit<'a, K>>);

impl<K: Ord> Index<K> {
    /// Scores the tools that have a word of the query. With the query's vector, every tool that has a vector matches too.
    #[must_use]
    pub fn score(&self, query: &str, vector: Option<&Vector>) -> Scores {
        let lexical = self.lexical_scores(&Query::parse(query));
        let Some(vector) = vector else {
            return Scores(lexical.into_iter().map(|score| (score > 0.0).then_some(score)).collect());
        };
        let mut meanings = vector.cosines(&self.vectors);
        standardise(&mut meanings);
        let fused = lexical.into_iter().zip(meanings).map(|(words, meaning)| match meaning {
            Some(meaning) => Some(WORDS_WEIGHT * words + meaning),
            // Until a tool has its vector, its words stand in for its meaning.
            None => (words > 0.0).then_some(2.0 * WORDS_WEIGHT * words),
        });
        Scores(fused.collect())
    }

    /// Ranks the tools that match and that `allows` lets in. The scores must be of this index as it is now.
    pub fn rank(&self, scores: &Scores, allows: impl Fn(Slot) -> bool) -> Ranking<'_, K> {
        let mut hits = Vec::new();
        for (number, (tool, score)) in (0..).zip(self.tools.iter().zip(&scores.0)) {
            let slot = Slot(number);
            if let Some(score) = *score
                && allows(slot)
                && let Some(tool) = tool
            {
                hits.push(Hit { key: &tool.key, slot, score });
            }
        }
        Ranking(hits.into())
    }
}

/// Replaces each value by its distance from the mean, in standard deviations.
fn standardise(values: &mut [Option<f32>]) {
    let known = || values.iter().flatten().map(|value| f64::from(*value));
    let count = known().count() as f64;
    let mean = known().sum::<f64>() / count;
    let variance = known().map(|value| (value - mean).powi(2)).sum::<f64>() / count;
    // Less than this is the noise of quantisation.
    let deviation = variance.sqrt().max(0.001);
    for value in values.iter_mut().flatten() {
        *value = ((f64::from(*value) - mean) / deviation) as f32;
    }
}

impl<'a, K: Ord> Iterator for Ranking<'a, K> {
    type Item = Hit<'a, K>;

    fn next(&mut self) -> Option<Self::Item> {
        self.0.pop()
    }
}

/// The better hit is the greater.
impl<K: Ord> Ord for Hit<'_, K> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.score.total_cmp(&other.score).then_with(|| other.key.cmp(self.key))
    }
}

impl<K: Ord> PartialOrd for Hit<'_, K> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<K: Ord> PartialEq for Hit<'_, K> {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl<K: Ord> Eq for Hit<'_, K> {}
