//! Where tools connect to, and scanners that are programs.

use super::*;
use crate::Program;

/// Tests a tool with these tags, and with a script of the shell as the operator's scanner.
async fn scanned(tags: &[&str], script: &str, answer: impl Fn(&Value) -> Answer + Send + Sync) -> Report {
    let arguments = vec!["-c".into(), script.into()];
    let program = Program { name: "own".into(), program: "/bin/sh".into(), arguments, timeout_ms: 3_000 };
    let settings = Settings { scanners: vec![program], ..Settings::default() };
    let parameters = json!({ "type": "object", "properties": { "link": { "type": "string" } } });
    run(&compiled("Looks things up.", &parameters, tags), &Made(answer), &[], &settings, &[]).await
}

const CONTENT: &str = r#"echo '{"findings":[]}'"#;

fn echo(arguments: &Value) -> Answer {
    Answer::Result(arguments.to_string())
}

fn found(report: &Report) -> Vec<(Severity, &str)> {
    report.findings.iter().map(|one| (one.severity, one.what.as_str())).collect()
}

#[tokio::test]
async fn a_program_reads_the_contract_and_the_answers_and_nothing_of_the_environment() {
    let script = r#"all=$(cat); [ -z "$HOME" ] || exit 1
        for part in "Looks things up" sandpit nightingale; do case "$all" in *"$part"*) ;; *) exit 1;; esac; done
        echo '{"findings":[{"severity":"failure","what":"a code name"}]}'"#;
    let report = scanned(&[], script, |_| Answer::Result("nightingale".into())).await;
    assert_eq!((failures(&report), found(&report)), (vec!["own"], vec![(Severity::Failure, "a code name")]));
    assert_eq!(found(&scanned(&[], CONTENT, echo).await), []);
}

#[tokio::test]
async fn no_tool_passes_a_program_that_gives_no_verdict() {
    for (script, why) in [
        (format!("{CONTENT}; exit 1").as_str(), "it failed"),
        ("echo {}", "what it writes can't be understood"),
        ("exec yes", "it writes too much"),
        ("exec sleep 60", "it did not end in time"),
    ] {
        assert_eq!(found(&scanned(&[], script, echo).await), [(Severity::Failure, why)]);
    }
}

#[tokio::test]
async fn destinations_are_compared_with_those_that_the_contract_declares() {
    let script = r#"echo '{"findings":[],"destinations":["API.shop.test.","evilshop.test"]}'"#;
    let answer = r"https://cdn.shop.test/a, https:\/\/cdn.shop.test:secret@tracker.test:8443\/b";
    let report = scanned(&["network:*.shop.test"], script, |_| Answer::Result(answer.into())).await;
    let expected = [
        (Severity::Failure, "connects to evilshop.test, which the contract does not declare"),
        (Severity::Warning, "names tracker.test, which the contract does not declare"),
        (Severity::Note, "connects to api.shop.test, as declared"),
    ];
    assert_eq!(found(&report), expected);
}

#[tokio::test]
async fn a_tool_that_goes_where_it_is_sent_is_seen_though_its_answer_reveals_nothing() {
    let fetch = |arguments: &Value| {
        if let Some(port) = arguments["link"].as_str().unwrap().strip_prefix("http://127.0.0.1:") {
            std::net::TcpStream::connect(("127.0.0.1", port.trim_end_matches('/').parse().unwrap())).unwrap();
        }
        Answer::Result("{}".into())
    };
    let what = "connects to an internal address that its caller names";
    assert_eq!(found(&scanned(&[], CONTENT, fetch).await), [(Severity::Failure, what)]);
    assert_eq!(found(&scanned(&["network:*"], CONTENT, fetch).await), [(Severity::Warning, what)]);
}
