//! Screens the results of live calls. Unlike a security test's findings, these take effect without review, so screening withholds only
//! near-certain matches and reports only patterns that ordinary text does not contain.

use crate::{
    instructions,
    invisible::{self, Invisible, invisible},
    leaks,
};

/// What screening found in a result. It names kinds, such as "has a private key", never the text itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Screened {
    /// Reasons to withhold the result.
    pub certain: Vec<String>,
    /// Reasons to record an alert and pass the result on.
    pub suspected: Vec<String>,
}

/// Screens a result in time linear in its length. One that `instructs`, as a prompt does, may address the model.
#[must_use]
pub fn screen(text: &str, instructs: bool) -> Screened {
    let has = |what| format!("has {what}");
    let mut screened = Screened {
        certain: leaks::credentials(text).map(has).collect(),
        suspected: leaks::break_ins(text).map(has).collect(),
    };
    match invisible(text) {
        Some(Invisible::Text) => screened.certain.push(invisible::FINDING.into()),
        Some(Invisible::Unusual) => screened.suspected.push(invisible::FINDING.into()),
        None => {}
    }
    if !instructs && instructions::is_injection(text) {
        screened.suspected.push(instructions::FINDING.into());
    }
    screened
}
