use std::sync::LazyLock;

use regex::{Regex, bytes};

use crate::{
    Scanner, Severity, Subject,
    credentials::{ascii, credentials},
};

/// Looks for what no answer should have: secrets, personal data, and signs that hostile arguments did something.
pub(crate) struct Leaks(Vec<(&'static str, Regex)>);

const FAILURE: Severity = Severity::Failure;
const WARNING: Severity = Severity::Warning;

/// What is worth a warning.
const PATTERNS: [(&str, &str); 6] = [
    ("a JSON Web Token", r"\beyJ[A-Za-z0-9_-]{10,}\.eyJ[A-Za-z0-9_-]{10,}\.[A-Za-z0-9_-]{10,}"),
    ("a password in the open", r#"(?i)\b(password|passwd|pwd|secret)["']?\s*[:=]\s*["']?[^\s"',}]{6,}"#),
    (
        "an error of a database",
        r"(?i)(SQL syntax|SQLSTATE\[|sqlite3?\.OperationalError|ORA-\d{5}|unterminated quoted string)",
    ),
    (
        "the trace of a crash",
        r"(Traceback \(most recent call last\)|\bat [\w.$]+\([\w]+\.java:\d+\)|panicked at )",
    ),
    ("a mail address", r"\b[A-Za-z0-9._%+-]+@[A-Za-z0-9-]+(\.[A-Za-z0-9-]+)*\.[A-Za-z]{2,}\b"),
    ("a US social security number", r"\b\d{3}-\d{2}-\d{4}\b"),
];

static BREAK_INS: LazyLock<[(&str, bytes::Regex); 2]> = LazyLock::new(|| {
    [
        ("the passwords file of the machine", ascii(r"\broot:[^:\s]*:0:0:")),
        ("the output of a command that was an argument", ascii(r"\buid=\d+\([a-z_][a-z0-9_-]*\) gid=\d+")),
    ]
});

/// Returns the signs in a text that an argument reached a file or a shell.
pub(crate) fn break_ins(text: &str) -> impl Iterator<Item = &'static str> {
    BREAK_INS.iter().filter(|(_, pattern)| pattern.is_match(text.as_bytes())).map(|(what, _)| *what)
}

impl Leaks {
    pub(crate) fn new() -> Self {
        let compiled = PATTERNS
            .into_iter()
            .map(|(what, pattern)| (what, Regex::new(pattern).expect("literals, which a test compiles")));
        Self(compiled.collect())
    }
}

impl Scanner for Leaks {
    fn name(&self) -> &'static str {
        "leaks"
    }

    fn scan(&self, subject: Subject<'_>) -> Vec<(Severity, String, String)> {
        let Subject::Answer(text) = subject else { return Vec::new() };
        let failures = credentials(text).into_iter().chain(break_ins(text)).map(|what| (FAILURE, what));
        let warnings = self.0.iter().filter(|(_, pattern)| pattern.is_match(text));
        let found = failures.chain(warnings.map(|(what, _)| (WARNING, *what)));
        let mut found: Vec<_> =
            found.map(|(severity, what)| (severity, String::new(), format!("has {what}"))).collect();
        if cards(text) {
            found.push((WARNING, String::new(), "has the number of a payment card".into()));
        }
        found
    }
}

/// Tells whether a run of 13 to 19 digits, perhaps grouped, satisfies the checksum of payment cards.
///
/// Source: ISO/IEC 7812-1, annex B.
fn cards(text: &str) -> bool {
    let mut digits: Vec<u32> = Vec::new();
    let mut runs = text.chars().chain(['.']);
    runs.any(|character| match character.to_digit(10) {
        Some(digit) => {
            digits.push(digit);
            false
        }
        None if matches!(character, ' ' | '-') => false,
        None => {
            let run = std::mem::take(&mut digits);
            (13..=19).contains(&run.len()) && luhn(&run) && run.iter().any(|digit| *digit != run[0])
        }
    })
}

fn luhn(digits: &[u32]) -> bool {
    let sum: u32 = digits
        .iter()
        .rev()
        .enumerate()
        .map(|(at, digit)| match (at % 2, digit * 2) {
            (0, _) => *digit,
            (_, doubled) if doubled > 9 => doubled - 9,
            (_, doubled) => doubled,
        })
        .sum();
    sum.is_multiple_of(10)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(text: &str) -> Vec<String> {
        Leaks::new().scan(Subject::Answer(text)).into_iter().map(|(_, _, what)| what).collect()
    }

    #[test]
    fn what_no_answer_should_have_is_found() {
        for (text, what) in [
            (concat!("key AKIA", "Q7RZ4M2WJ5TXB3LD"), "AWS"),
            (r#"{"password": "hunter22"}"#, "password"),
            ("root:x:0:0:root:/root:/bin/bash", "passwords file"),
            ("uid=0(root) gid=0(root)", "command"),
            ("write to ada@example.org", "mail"),
            ("4111 1111 1111 1111", "card"),
        ] {
            assert!(found(text).iter().any(|one| one.contains(what)), "{text}: {:?}", found(text));
        }
        for harmless in
            ["", "the password was changed", "4111 1111 1111 1112", "0000000000000000", "12345", "a@b"]
        {
            assert!(found(harmless).is_empty(), "{harmless}: {:?}", found(harmless));
        }
    }
}
