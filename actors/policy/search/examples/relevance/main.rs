//! Measures how well tools are ranked, and what a search among 10,000 costs: `make bench-search DATA=folder`.
//!
//! `cargo run --release -p aesp-tool-search --example relevance -- DATA [URL MODEL]`

#![expect(clippy::print_stdout, reason = "a benchmark prints its figures")]

mod cost;
mod data;

use std::{error::Error, path::Path};

use aesp_tool_search::{Index, Vector};

use crate::data::{Data, embed};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

const PLACES: usize = 5;

/// Sums over queries that each have one right tool.
#[derive(Default)]
struct Tally {
    queries: f64,
    gain: f64,
    found: f64,
}

impl Tally {
    fn add(&mut self, index: &Index<usize>, text: &str, vector: Option<&Vector>, tool: usize) {
        let mut best = index.rank(&index.score(text, vector), |_| true).take(PLACES);
        self.queries += 1.0;
        if let Some(place) = best.position(|hit| *hit.key == tool) {
            self.gain += (place as f64 + 2.0).log2().recip();
            self.found += 1.0;
        }
    }

    fn print(&self, label: &str) {
        let Self { queries, gain, found } = self;
        println!(
            "{label:<32} {queries:>6} queries  nDCG@5 {:.3}  recall@5 {:.3}",
            gain / queries,
            found / queries
        );
    }
}

fn main() -> Result<()> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let data = Data::read(Path::new(arguments.first().ok_or("usage: relevance DATA [URL MODEL]")?))?;
    let mut index = Index::default();
    let slots: Vec<_> =
        data.tools.iter().enumerate().map(|(number, text)| index.insert(number, text)).collect();
    // The constants were chosen on odd queries, counted from 0.
    for (label, step) in [("words, all", 1), ("words, even (held out)", 2), ("words, every tenth", 10)] {
        let mut tally = Tally::default();
        for query in data.queries.iter().step_by(step) {
            tally.add(&index, &query.text, None, query.tool);
        }
        tally.print(label);
    }
    if let [_, url, model] = &*arguments {
        let texts: Vec<_> = data.tools.iter().map(|tool| tool.to_embed()).collect();
        for (slot, vector) in slots.into_iter().zip(embed(url, model, &texts)?) {
            index.set_vector(slot, vector);
        }
        let queries: Vec<_> = data.queries.iter().step_by(10).collect();
        let texts: Vec<_> = queries.iter().map(|query| query.text.clone()).collect();
        let mut alone = Tally::default();
        let mut fused = Tally::default();
        for (query, vector) in queries.iter().zip(embed(url, model, &texts)?) {
            alone.add(&index, "", Some(&vector), query.tool);
            fused.add(&index, &query.text, Some(&vector), query.tool);
        }
        alone.print("the model alone, every tenth");
        fused.print("both, every tenth");
    }
    cost::measure(&data)
}
