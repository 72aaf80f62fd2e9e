//! Shows the Host's warnings on standard error.

use std::{
    collections::BTreeSet,
    io::{self, Write},
    sync::{Arc, Mutex, PoisonError},
};

use aesp_proto::printable;

/// Shows each warning once, also where a command gets it from several requests. Clones share what was shown.
#[derive(Clone, Debug, Default)]
pub struct Warnings(Arc<Mutex<BTreeSet<String>>>);

impl Warnings {
    /// Shows a warning, in any output format.
    pub fn show(&self, text: &str) {
        if self.0.lock().unwrap_or_else(PoisonError::into_inner).insert(text.to_owned()) {
            // The change was made, so a closed standard error must not fail the command.
            let _ = writeln!(io::stderr().lock(), "warning: {}", printable(text));
        }
    }

    pub(crate) fn was_shown(&self, text: &str) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).contains(text)
    }
}
