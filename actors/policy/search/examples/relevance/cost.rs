//! Times an index of 10,000 tools.

use std::hint::black_box;

use aesp_tool_search::{Index, Text, Vector};

use crate::{Result, data::Data};

const TOOLS: usize = 10_000;
const SEARCHES: usize = 1_000;

pub(crate) fn measure(data: &Data) -> Result<()> {
    let texts: Vec<Text> = (0..TOOLS).map(|number| tool(data, number)).collect();
    let mut index = Index::default();
    let mut slots = Vec::new();
    let building = seconds(|| slots.extend((0..TOOLS).map(|number| index.insert(number, &texts[number]))))?;
    let replacing = seconds(|| {
        for number in 0..100 {
            index.remove(slots[number]);
            slots[number] = index.insert(number, &texts[number]);
        }
    })?;
    println!("{TOOLS} tools: built in {building:.2} s, one replaced in {:.0} µs", replacing * 1e4);
    time_searches("words", &index, data, None)?;
    for dimensions in [384, 1_536] {
        for (number, slot) in slots.iter().enumerate() {
            index.set_vector(*slot, vector(number, dimensions)?);
        }
        let query = vector(TOOLS, dimensions)?;
        time_searches(&format!("words and {dimensions} dimensions"), &index, data, Some(&query))?;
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

fn time_searches(label: &str, index: &Index<usize>, data: &Data, vector: Option<&Vector>) -> Result<()> {
    let queries: Vec<_> = data.queries.iter().step_by(data.queries.len().div_ceil(SEARCHES)).collect();
    let all = seconds(|| {
        for query in &queries {
            black_box(index.rank(&index.score(&query.text, vector), |_| true).take(8).count());
        }
    })?;
    println!("a search by {label:<26} {:>5.0} µs of CPU", all * 1e6 / queries.len() as f64);
    Ok(())
}

/// Returns the processor time of some work, which other programs don't lengthen. Needs Linux.
fn seconds(work: impl FnOnce()) -> Result<f64> {
    let began = thread_seconds()?;
    work();
    Ok(thread_seconds()? - began)
}

fn thread_seconds() -> Result<f64> {
    // Has the kernel add the current time slice.
    std::thread::yield_now();
    let statistics = std::fs::read_to_string("/proc/thread-self/schedstat")?;
    let nanoseconds: f64 = statistics.split(' ').next().unwrap_or_default().parse()?;
    Ok(nanoseconds / 1e9)
}
