//! Figures of several rounds, and their output.

use std::io::{Write, stdout};

/// The range and the middle of some values.
#[derive(Clone, Copy, Debug)]
pub struct Spread {
    /// The least.
    pub least: f64,
    /// The median.
    pub median: f64,
    /// The greatest.
    pub most: f64,
}

impl Spread {
    /// Returns that of the values.
    ///
    /// # Panics
    /// If there are none.
    pub fn of(values: impl Iterator<Item = f64>) -> Self {
        let mut values = Vec::from_iter(values);
        values.sort_by(f64::total_cmp);
        let last = values.len() - 1;
        let median = f64::midpoint(values[last / 2], values[last.div_ceil(2)]);
        Self { least: values[0], median, most: values[last] }
    }
}

/// Prints a line of a benchmark's table.
pub fn say(line: &str) {
    // With nobody looking, the file has it.
    drop(writeln!(stdout().lock(), "{line}"));
}
