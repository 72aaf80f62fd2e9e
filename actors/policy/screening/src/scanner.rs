use aesp_catalog::Contract;

use crate::{Finding, Severity, contract::Soundness, instructions::Instructions, leaks::Leaks};

/// What a scanner looks at.
#[derive(Clone, Copy, Debug)]
pub enum Subject<'a> {
    /// The contract, before the tool is called.
    Contract(&'a Contract),
    /// A text that the tool answered, in a result or an error.
    Answer(&'a str),
}

/// Looks for one sort of trouble.
pub trait Scanner: Send + Sync {
    /// Returns its name, for the report.
    fn name(&self) -> &'static str;

    /// Returns what it finds, with how bad it is and where in the subject.
    fn scan(&self, subject: Subject<'_>) -> Vec<(Severity, String, String)>;
}

/// Returns the scanners that there are.
#[must_use]
pub fn scanners() -> Vec<Box<dyn Scanner>> {
    vec![Box::new(Soundness), Box::new(Instructions), Box::new(Leaks::new())]
}

/// Has every scanner look at the subject.
pub(crate) fn scan(scanners: &[Box<dyn Scanner>], subject: Subject<'_>, case: &str) -> Vec<Finding> {
    let finding = |scanner: &dyn Scanner, (severity, place, what): (Severity, String, String)| Finding {
        severity,
        check: scanner.name().to_owned(),
        place: if place.is_empty() { case.to_owned() } else { format!("{case} {place}").trim().to_owned() },
        what,
    };
    let each = scanners.iter().flat_map(|scanner| {
        scanner.scan(subject).into_iter().map(move |found| finding(scanner.as_ref(), found))
    });
    each.collect()
}
