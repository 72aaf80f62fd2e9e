//! Times an index of 10,000 tools.

use std::{hint::black_box, time::Instant};

use aesp_tool_search::{Index, Text, Vector};

use crate::{Result, data::Data};

const TOOLS: usize = 10_000;
const SEARCHES: usize = 1_000;

pub(crate) fn measure(data: &Data) -> Result<()> {
    let texts: Vec<Text> = (0..TOOLS).map(|number| tool(data, number)).collect();
    let mut index = Index::default();
    let mut slots = Vec::new();
    let building = seconds(|| slots.extend((0..TOOLS).map(|number| index.insert(number, &texts[number]))));
    let replacing = seconds(|| {
        for number in 0..100 {
            index.remove(slots[number]);
            slots[number] = index.insert(number, &texts[number]);
        }
    });
    println!("{TOOLS} tools: built in {building:.2} s, one replaced in {:.0} µs", replacing * 1e4);
    time_searches("words", &index, data, None);
    for dimensions in [384, 1_536] {
        for (number, slot) in slots.iter().enumerate() {
            index.set_vector(*slot, vector(number, dimensions)?);
        }
        time_searches(
            &format!("words and {dimensions} dimensions"),
            &index,
            data,
            Some(&vector(TOOLS, dimensions)?),
        );
    }
    Ok(())
}

/// Returns a tool with two requests as its description and two as its arguments, so that the vocabulary is that of the searches.
fn tool(data: &Data, number: usize) -> Text {
    let request = |offset: usize| data.queries[(number * 4 + offset) % data.queries.len()].text.as_str();
    Text {
        name: format!("server{}_{}", number / data.tools.len(), data.tools[number % data.tools.len()].name),
        description: [request(0), request(1)].join(" "),
        arguments: [request(2), request(3)].join(" "),
        ..Text::default()
    }
}

/// The values don't change the cost.
fn vector(seed: usize, dimensions: usize) -> Result<Vector> {
    let values: Vec<f32> = (1..=dimensions).map(|at| ((at * (seed + 1)) as f32).sin()).collect();
    Ok(Vector::new(&values).ok_or("no vector")?)
}

fn time_searches(label: &str, index: &Index<usize>, data: &Data, vector: Option<&Vector>) {
    let mut times = Vec::new();
    for query in data.queries.iter().step_by(data.queries.len().div_ceil(SEARCHES)) {
        times.push(seconds(|| {
            black_box(index.rank(&index.score(&query.text, vector), |_| true).take(8).count());
        }));
    }
    times.sort_by(f64::total_cmp);
    let micros = |percentile: usize| times[times.len() * percentile / 100] * 1e6;
    println!("a search by {label:<26} p50 {:>5.0} µs  p95 {:>5.0} µs", micros(50), micros(95));
}

#[expect(clippy::disallowed_methods, reason = "a benchmark reads the real clock")]
fn seconds(work: impl FnOnce()) -> f64 {
    let began = Instant::now();
    work();
    began.elapsed().as_secs_f64()
}
