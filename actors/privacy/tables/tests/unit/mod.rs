//! Tables as programs and people write them.

mod aligned;
mod boxed;
mod delimited;
mod hostile;
mod sql;

use aesp_record_model::testing::read_with;

/// What most samples hold.
const BOTH: &str = "[{name=Marit, dob=1984-03-09}, {name=Tobias, dob=1979-11-21}]";

/// Asserts the outline of each text, and reports all that differ.
#[track_caller]
fn check(cases: &[(&str, &str)]) {
    let mut wrong = Vec::new();
    for (text, expected) in cases {
        let found = read_with(super::read, text);
        if found != *expected {
            wrong.push(format!("{text:?}\n   gave {found:?}\n    not {expected:?}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[track_caller]
fn check_all(texts: &[&str], expected: &str) {
    check(&texts.iter().map(|text| (*text, expected)).collect::<Vec<_>>());
}
