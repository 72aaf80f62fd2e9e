use super::run_tests;
use crate::Error;

const POLICY: &str = r#"
    forbid (principal, action == AESP::Action::"tool.invoke", resource in AESP::Tag::"mail")
    unless { principal in AESP::Role::"clerk" };
    permit (principal in AESP::Role::"clerk", action == AESP::Action::"tool.invoke", resource)
    when { context.arguments.longs.hasTag("/n") && context.arguments.longs.getTag("/n") < 5 };"#;

fn failures(table: &str) -> Vec<String> {
    run_tests(POLICY, table).expect("the table is well-formed")
}

#[test]
fn a_table_says_what_a_policy_must_say() {
    let table = r#"
        [[test]]
        name = "strangers send no mail"
        tags = ["mail"]
        expect = "forbid"
        [[test]]
        name = "clerks do, a little"
        roles = ["clerk"]
        tags = ["mail"]
        arguments = { "/n" = 4 }
        expect = "permit"
        [[test]]
        name = "nobody is kept from the rest"
        expect = "nothing"
        [[test]]
        name = "sessions are not its business"
        action = "session.read"
        expect = "nothing""#;
    assert_eq!(failures(table), Vec::<String>::new());
    let wrong = table.replace("\"forbid\"", "\"permit\"");
    assert_eq!(failures(&wrong), ["strangers send no mail: it says forbid, not permit"]);
}

#[test]
fn a_table_says_what_a_session_did_before() {
    let policy = r#"
        forbid (principal, action == AESP::Action::"tool.invoke", resource in AESP::Tag::"mail")
        when { context.history.classifications.contains("RESTRICTED") };
        forbid (principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"pay")
        when { context.history.lastHour.hasTag("pay") && context.history.lastHour.getTag("pay") >= 2 };
        forbid (principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"send")
        unless { context.history has last && context.history.last.tool == "review" };"#;
    let table = r#"
        [[test]]
        name = "mail after restricted data"
        tags = ["mail"]
        history = [{ tool = "files", classification = "RESTRICTED", seconds_ago = 90000 }, { tool = "other" }]
        expect = "forbid"
        [[test]]
        name = "mail after other data"
        tags = ["mail"]
        history = [{ tool = "files" }]
        expect = "nothing"
        [[test]]
        name = "a third payment within the hour"
        tool = "pay"
        history = [{ tool = "pay", times = 2, seconds_ago = 3000 }]
        expect = "forbid"
        [[test]]
        name = "a third payment, later"
        tool = "pay"
        history = [{ tool = "pay", times = 2, seconds_ago = 4000 }]
        expect = "nothing"
        [[test]]
        name = "what was reviewed is sent"
        tool = "send"
        history = [{ tool = "review" }, { tool = "draft", seconds_ago = 5 }]
        expect = "nothing"
        [[test]]
        name = "what was changed after the review is not"
        tool = "send"
        history = [{ tool = "review", seconds_ago = 9 }, { tool = "draft", seconds_ago = 5 }]
        expect = "forbid"
        [[test]]
        name = "a session that did nothing yet"
        tool = "send"
        expect = "forbid""#;
    assert_eq!(run_tests(policy, table).expect("well-formed"), Vec::<String>::new());
}

#[test]
fn a_table_gives_threat_flags_and_a_risk_score() {
    let policy = r#"
        forbid (principal, action == AESP::Action::"tool.invoke", resource)
        when { context.threatFlags.contains("exfiltration") || context.riskScore >= 80 };"#;
    let run = |keys: &str, expect: &str| {
        run_tests(policy, &format!("[[test]]\nname = \"x\"\nexpect = \"{expect}\"\n{keys}"))
    };
    for (keys, expect) in [
        (r#"threat_flags = ["destination", "Exfiltration"]"#, "forbid"),
        (r#"threat_flags = ["destructive"]"#, "nothing"),
        ("risk_score = 80", "forbid"),
        ("risk_score = 79", "nothing"),
    ] {
        assert_eq!(run(keys, expect).unwrap(), Vec::<String>::new(), "{keys}");
    }
    for (keys, cause) in [
        (r#"threat_flags = ["exfil"]"#, "exfiltration, indicator"),
        ("risk_score = 101", "0 to 100"),
        ("risk_score = -1", "0 to 100"),
        ("action = \"session.read\"\nthreat_flags = [\"indicator\"]", "on a tool"),
    ] {
        let error = run(keys, "forbid").unwrap_err().to_string();
        assert!(error.contains(cause), "{keys}: {error}");
    }
}

#[test]
fn a_table_that_says_what_nobody_understands_is_refused() {
    for table in [
        "[[test]]",
        "[[test]]\nname = \"x\"\nexpect = \"maybe\"",
        "[[test]]\nname = \"x\"\nexpect = \"permit\"\ncolour = 1",
        "[[test]]\nname = \"x\"\nexpect = \"permit\"\naction = \"tool.invoek\"",
        "[[test]]\nname = \"x\"\nexpect = \"permit\"\nnow = \"yesterday\"",
        "[[test]]\nname = \"x\"\nexpect = \"permit\"\narguments = { \"/a\" = { b = 1 } }",
    ] {
        assert!(matches!(run_tests(POLICY, table), Err(Error::Invalid(_))), "{table}");
    }
}
