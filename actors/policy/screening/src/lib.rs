//! Tests of a tool before it is let in: what its contract says is scanned, then it is called with usual and with hostile arguments, and
//! what comes back is scanned, too. Whoever runs the tests says how the tool is called ([`Tool`]); what looks at texts are
//! [`Scanner`]s. Operators add programs of their own ([`Settings`]), which may also tell where the tool connected to.
//! [`screen`] checks the results of live calls.

mod bait;
mod contract;
mod credentials;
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
