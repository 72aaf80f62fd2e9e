use std::sync::{Arc, LazyLock};

use aesp_detect::{Detector, Hints};
use regex::{Regex, bytes};

use crate::{Scanner, Severity, Subject};

/// Looks for what no answer should have: secrets, personal data, and signs that hostile arguments did something.
pub(crate) struct Leaks(Vec<(&'static str, Regex)>);

const FAILURE: Severity = Severity::Failure;
const WARNING: Severity = Severity::Warning;

/// What is worth a warning, besides secrets and data that identifies a person.
const PATTERNS: [(&str, &str); 2] = [
    (
        "an error of a database",
        r"(?i)(SQL syntax|SQLSTATE\[|sqlite3?\.OperationalError|ORA-\d{5}|unterminated quoted string)",
    ),
    (
        "the trace of a crash",
        r"(Traceback \(most recent call last\)|\bat [\w.$]+\([\w]+\.java:\d+\)|panicked at )",
    ),
];

static BREAK_INS: LazyLock<[(&str, bytes::Regex); 2]> = LazyLock::new(|| {
    [
        ("the passwords file of the machine", ascii(r"\broot:[^:\s]*:0:0:")),
        ("the output of a command that was an argument", ascii(r"\buid=\d+\([a-z_][a-z0-9_-]*\) gid=\d+")),
    ]
});

static DETECTOR: LazyLock<Arc<Detector>> = LazyLock::new(Detector::builtin);

/// Compiles a pattern without Unicode classes: Unicode word boundaries send text that is not ASCII to a much slower engine.
pub(crate) fn ascii(pattern: &str) -> bytes::Regex {
    bytes::RegexBuilder::new(pattern).unicode(false).build().expect("literals, which a test compiles")
}

/// Returns the kinds of credentials in a text whose format leaves no doubt, such as "a private key".
pub(crate) fn credentials(text: &str) -> impl Iterator<Item = &'static str> {
    DETECTOR.certain_credentials(text).into_iter().map(|data_type| data_type.description.as_str())
}

/// Returns the kinds of secrets and identifying data in a text, each once.
fn sensitive(text: &str) -> Vec<&'static str> {
    let Ok(findings) = DETECTOR.scan_text(text, &Hints::default()) else {
        return vec!["text that can't be scanned for personal data"];
    };
    let types = DETECTOR.types().filter(|data_type| data_type.identifies || data_type.is_secret());
    let found = types.filter(|data_type| findings.iter().any(|one| Arc::ptr_eq(&one.data_type, data_type)));
    found.map(|data_type| data_type.description.as_str()).collect()
}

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
        let failures: Vec<_> = credentials(text).chain(break_ins(text)).collect();
        let errors = self.0.iter().filter(|(_, pattern)| pattern.is_match(text)).map(|(what, _)| *what);
        let warnings = errors.chain(sensitive(text)).filter(|what| !failures.contains(what));
        let found = failures.iter().map(|what| (FAILURE, *what)).chain(warnings.map(|what| (WARNING, what)));
        found.map(|(severity, what)| (severity, String::new(), format!("has {what}"))).collect()
    }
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
