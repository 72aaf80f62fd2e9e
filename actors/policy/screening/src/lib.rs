//! Security tests of a tool before activation. They scan its contract, call it with typical and hostile arguments, and scan the results.
//!
//! The caller supplies the way to call the tool ([`Tool`]), and [`Scanner`]s inspect the text. Operators can add their own scanner programs
//! ([`Settings`]), which may also report the tool's network destinations. [`screen`] checks the results of live calls.

mod bait;
mod contract;
mod destinations;
mod hostile;
mod instructions;
mod invisible;
mod leaks;
mod program;
mod report;
mod results;
mod run;
mod sample;
mod scanner;
mod settings;
#[cfg(test)]
mod tests;

pub use report::{Finding, Report, Severity};
pub use results::{Screened, screen};
pub use run::{Answer, Tool, run};
pub use scanner::{Scanner, Subject, scanners};
pub use settings::{Program, Settings};
