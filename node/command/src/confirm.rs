//! Asks before a change that can't be undone.

use std::io::{self, IsTerminal, Write};

use super::failure::Failure;

/// Asks on a terminal whether to go on with this effect.
pub fn confirm(effect: &str) -> Result<(), Failure> {
    if !io::stdin().is_terminal() || !io::stdout().is_terminal() || !io::stderr().is_terminal() {
        return Ok(());
    }
    write!(io::stderr().lock(), "This {}. Continue? [y/N] ", aesp_proto::printable_line(effect))?;
    let mut answer = String::new();
    io::stdin().read_line(&mut answer)?;
    if matches!(answer.trim().to_lowercase().as_str(), "y" | "yes") {
        return Ok(());
    }
    Err(Failure::local("nothing was changed", "answer y, or give --yes"))
}
