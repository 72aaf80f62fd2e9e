//! Reads rate cards and usage from CSV, as spreadsheets save it, and writes rate cards.

mod labels;
mod rates;
mod record;
mod table;
#[cfg(test)]
mod tests;
mod usage;

pub use labels::Labels;
pub use rates::{rates, write_rates};
pub use usage::{blanks, usage, usage_among};
