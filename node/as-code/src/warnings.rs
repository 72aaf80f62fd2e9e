//! Holds the Host's warnings back until `aesp apply` ends. A policy or role is stored before the tool that it names, so the Host warns
//! of names that the same run then creates.

use std::sync::{Arc, Mutex, PoisonError};

use aesp_node_command::context::Context;
use aesp_policy::Reference;
use aesp_sdk::Client;

/// The warnings that a client got.
#[derive(Default)]
pub(crate) struct HeldWarnings(Arc<Mutex<Vec<String>>>);

impl HeldWarnings {
    /// Returns the client with its warnings held here.
    pub(crate) fn attach(&self, client: Client) -> Client {
        let held = Arc::clone(&self.0);
        client
            .on_warning(move |text| held.lock().unwrap_or_else(PoisonError::into_inner).push(text.to_owned()))
    }

    pub(crate) fn take(&self) -> Vec<String> {
        std::mem::take(&mut *self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Shows them, except those about a name that the files define.
    pub(crate) fn show(&self, ctx: &Context, defined: &[Reference]) {
        let is_defined = |missing: Reference| {
            defined.iter().any(|one| one.kind == missing.kind && missing.matches(&one.name))
        };
        for warning in self.take() {
            if !Reference::of_warning(&warning).is_some_and(is_defined) {
                ctx.warnings.show(&warning);
            }
        }
    }
}
