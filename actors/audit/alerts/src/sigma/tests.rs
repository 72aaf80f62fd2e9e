use std::{collections::BTreeSet, fs, process::Command, sync::Arc};

use aesp_proto::{AlertId, Timestamp, v1::AuditEvent};
use proptest::{collection::vec, prelude::*, sample::select, strategy::ValueTree, test_runner::TestRunner};
use serde_json::{Value, json};

use super::*;
use crate::{
    group::Phase,
    matching::outcome,
    tracker::{Out, Tracker},
};

const EXAMPLES: &str = include_str!("examples.yml");

/// Events a whole number of seconds apart, as flat JSON without the values that they lack.
fn events() -> Vec<Value> {
    let reasons = vec![
        "",
        "abc",
        "ABC",
        "a\nc",
        "ac",
        "abcd",
        "star*",
        "start",
        "back\\slash",
        "back*",
        "C:\\Dir",
        "ärger!",
        "One\ntwo",
        "two one",
        "(a.c)",
        "(abc)",
        "x\ny",
    ];
    let one = (
        0_i64..5,
        select(vec!["tool.invoke", "tool.invoke", "toolxinvoke", "authentication.login", "audit.export"]),
        select(vec!["SUCCESS", "DENIED", "FAILURE"]),
        select(vec!["", "prn_a", "prn_b"]),
        select(vec!["", "pay", "mail", "Mail", "payroll"]),
        select(reasons),
        select(vec!["192.0.2.1", "192.0.2.17"]),
        select(vec![None, Some(""), Some("7"), Some("77"), Some("True")]),
    );
    let mut at = 0;
    let drawn = vec(one, 2_000).new_tree(&mut TestRunner::deterministic()).unwrap().current();
    let flat = drawn.into_iter().map(|(pause, action, outcome, principal, tool, reason, source_ip, size)| {
        at += pause;
        let mut event = json!({
            "at": at, "action": action, "outcome": outcome, "principal": principal, "tool": tool, "reason": reason, "source_ip": source_ip,
        });
        event.as_object_mut().unwrap().retain(|_, value| value != "");
        if let Some(size) = size {
            event["field:size"] = size.into();
        }
        event
    });
    flat.collect()
}

fn audited(flat: &Value) -> AuditEvent {
    let text = |name: &str| flat[name].as_str().unwrap_or_default().to_owned();
    AuditEvent {
        timestamp_ms: flat["at"].as_i64().unwrap() * 1_000,
        action: text("action"),
        outcome: outcome(&text("outcome")).unwrap().into(),
        principal_id: text("principal"),
        resource: format!("tool:{}@1.0.0", text("tool")),
        reason: text("reason"),
        source_ip: text("source_ip"),
        metadata: flat["field:size"].as_str().map(|size| ("size".into(), size.into())).into_iter().collect(),
        ..AuditEvent::default()
    }
}

/// For each rule, the events that it matches; for a correlation, the events after which their group is firing.
#[test]
fn pysigma_agrees_on_what_the_rules_mean() {
    let Some(python) = aesp_counterpart::program("AESP_SIGMA_BIN", "sigma", "python3") else { return };
    if !python.with_file_name("idna").exists() {
        return aesp_counterpart::skip("pySigma is not installed: run scripts/install-peers");
    }
    let events = events();
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, json!({ "yaml": EXAMPLES, "events": events }).to_string()).unwrap();
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/peers/sigma_oracle.py");
    let output = Command::new(python).arg(script).arg(file.path()).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let theirs: BTreeMap<String, BTreeSet<usize>> = serde_json::from_slice(&output.stdout).unwrap();

    let document = Document::read(&import(EXAMPLES).unwrap()).unwrap();
    assert_eq!(
        document.rules.iter().map(|form| &form.name).collect::<BTreeSet<_>>(),
        theirs.keys().collect()
    );
    for form in &document.rules {
        let rule = Arc::new(form.compile().unwrap());
        let mut tracker = Tracker::new(Arc::clone(&rule), Timestamp(0));
        let mut ids = |_: Timestamp| AlertId::from_bytes([1; 16]);
        let mut out = Out::new(&mut ids);
        let mut hits = |event: &AuditEvent| {
            if form.count == Some(1) {
                return rule.events.admits(event);
            }
            let at = Timestamp(event.timestamp_ms);
            tracker.advance(at, &mut out);
            tracker.observe(at, at, event, &mut out);
            let key = rule.group_by.iter().map(|field| field.of(event)).collect();
            tracker.group(&key).is_some_and(|group| matches!(group.phase, Phase::Firing { .. }))
        };
        let ours: BTreeSet<usize> =
            (0..events.len()).filter(|place| hits(&audited(&events[*place]))).collect();
        let differing = ours.symmetric_difference(&theirs[&form.name]).next();
        assert_eq!(differing.map(|place| &events[*place]), None, "{}", form.name);
        assert!(
            (20..events.len() - 20).contains(&ours.len()),
            "{}: {} hits show little",
            form.name,
            ours.len()
        );
    }
}

#[test]
fn a_rule_keeps_its_description_however_the_file_was_saved() {
    let text = import(EXAMPLES).unwrap();
    let first = Document::read(&text).unwrap().rules.remove(0);
    assert_eq!(
        (first.severity, first.description.as_str()),
        (Some(Severity::High), "A payment was refused.")
    );
    assert_eq!(
        (&*first.annotations["summary"], &*first.labels["tags"]),
        ("Refused {{payment}}", "attack.impact")
    );
    for saved in [
        format!("\u{feff}{}", EXAMPLES.replace('\n', "\r\n")),
        format!("---\n{}---\n", EXAMPLES.replace("---\n", "---\n---\n\u{feff}")),
    ] {
        assert_eq!(import(&saved).unwrap(), text);
    }
}

#[test]
fn what_cannot_be_expressed_is_refused_with_its_cause() {
    let rule = |detection: &str| {
        format!("title: R\nname: r\nlogsource: {{product: aesp}}\ndetection: {{{detection}}}\n")
    };
    let selection = |text: &str| rule(&format!("s: {text}, condition: s"));
    let condition = |text: &str| rule(&format!("s: {{tool: a}}, condition: {text}"));
    let correlation = |text: &str| {
        format!("{}---\ntitle: C\nname: c\ncorrelation: {{timespan: 5m, {text}}}", condition("s"))
    };
    let counting = |text: &str| correlation(&format!("type: event_count, rules: [r], {text}"));
    for (yaml, why) in [
        (String::new(), "no Sigma rule"),
        ("a: [".into(), "invalid YAML"),
        ("text".into(), "document 1: Document is not a YAML mapping"),
        ("a: &big x\nb: [*big]".into(), "alias `*big`"),
        ("[".repeat(5_000), "brackets"),
        ("title: F\nfilter: {}".into(), "`filter`"),
        (condition("s").replace("aesp", "windows"), "another log"),
        (condition("s") + "level: urgent", "urgent"),
        (selection("{Image: a}"), "`R`: `s`: `Image` is none of"),
        (selection("[word]"), "keywords"),
        (selection("{}"), "empty"),
        (selection("{tool: []}"), "empty"),
        (selection("{tool: {a: b}}"), "nested"),
        (selection("{tool: 1.10}"), "quotes"),
        (selection("{source_ip|cidr: 10.0.0.0/8}"), "`cidr`"),
        (selection("{tool|base64: a}"), "`base64`"),
        (selection("{tool|re: '(?!a)'}"), "look-around"),
        (selection("{tool|re: 'a)(b'}"), "invalid regular expression"),
        (condition("t"), "unknown detection identifier 't'"),
        (condition("[]"), "empty"),
        (condition("1 of t*"), "matches no detection"),
        (condition("1 of *t*"), "matches no selection"),
        (condition("2 of them"), "`2 of`"),
        (condition("s | count() > 5"), "`R`"),
        (condition("s, timeframe: 5m"), "`timeframe`"),
        (condition(&format!("{}s", "not ".repeat(20))), "nested deeper"),
        (condition(&format!("{}s", "not ".repeat(250))), "recursion"),
        (condition(&format!("{}s{}", "(".repeat(33), ")".repeat(33))), "parentheses"),
        (counting("condition: {lt: 3}"), "`lt`"),
        (counting("condition: {gte: -1}"), "negative"),
        (counting("condition: {gte: 3}, group_by: [tool]"), "`group_by` is not supported"),
        (counting("condition: {gte: 3}, aliases: {}"), "`aliases`"),
        (counting("condition: {gte: 3}").replace("5m", "60d"), "`window`"),
        (correlation("type: value_sum, rules: [r], condition: {gte: 3, field: tool}"), "`value_sum`"),
        (correlation("type: value_count, rules: [r], condition: {gte: 3}"), "requires 'field'"),
        (
            correlation("type: value_count, rules: [r], condition: {gte: 3, field: [tool, principal]}"),
            "one `field`",
        ),
        (correlation("type: temporal, rules: [r, r], condition: {gte: 1}"), "all of the rules"),
        (correlation("type: temporal, rules: [r], condition: not r"), "expression"),
        (correlation("type: temporal, rules: [r, c]"), "chains"),
        (correlation("type: temporal, rules: [q]"), "no rule `q`"),
    ] {
        let error = import(&yaml).expect_err(&yaml);
        assert!(error.contains(why), "{yaml}: {error}");
    }
}
