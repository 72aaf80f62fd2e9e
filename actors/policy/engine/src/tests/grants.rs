//! Grants on versions and on data, templates, and the environment.

use super::*;
use crate::{Data, Verdict, run_tests, validate_policy};

#[test]
fn a_grant_on_versions_gives_no_others() {
    let pinned = role(
        "pinned",
        &[],
        &[(&["tool.invoke"], &["tool:pay@1.*", "tool:pay@3.0.0", r#"tool:pay@" || true || ""#])],
    );
    let snapshot = snapshot(vec![pinned], vec![assigned(1, "pinned")], vec![]);
    let may = |wanted: &&str| {
        let mut resource = tool("pay", &[], &[]);
        if let Resource::Tool { version, .. } = &mut resource {
            *version = wanted;
        }
        ask(&snapshot, &request(1, "tool.invoke", resource)).verdict() == Verdict::Permit
    };
    let callable: Vec<_> =
        ["1.0.0", "1.7.2", "2.1.0", "3.0.0", "3.0.1", "11.0.0"].into_iter().filter(may).collect();
    assert_eq!(callable, ["1.0.0", "1.7.2", "3.0.0"]);
}

#[test]
fn labels_decide_who_reads_keeps_and_shares_data() {
    let steward = role("steward", &[], &[(&["data.*"], &["data:RESTRICTED"])]);
    let text = r#"forbid(principal, action == AESP::Action::"data.share", resource) unless { resource has region && resource.region == "eu" };
        forbid(principal, action == AESP::Action::"data.retain", resource) unless { resource has days && resource.days <= 30 };"#;
    let snapshot = snapshot(
        vec![steward],
        vec![assigned(1, "steward"), assigned(2, "tenant-admin")],
        vec![policy(1, text)],
    );
    let may = |who, action, class: &str, days, region: &str| {
        let data = Data {
            classification: class.into(),
            days: Some(days),
            region: Some(region.into()),
            ..Data::default()
        };
        ask(&snapshot, &request(who, action, Resource::Data { tenant: tenant(), data: &data })).verdict()
            == Verdict::Permit
    };
    assert!(may(1, "data.access", "RESTRICTED", 0, "") && !may(1, "data.access", "CONFIDENTIAL", 0, ""));
    assert!(!may(2, "data.access", "RESTRICTED", 0, ""), "administrators read no data");
    assert!(may(1, "data.share", "RESTRICTED", 0, "eu") && !may(1, "data.share", "RESTRICTED", 0, "us"));
    assert!(may(1, "data.retain", "RESTRICTED", 30, "") && !may(1, "data.retain", "RESTRICTED", 31, ""));
}

#[test]
fn a_template_holds_for_its_links_alone() {
    let template = r#"permit(principal in ?principal, action == AESP::Action::"tool.invoke", resource in ?resource)
        when { context.environment == "STAGING" };"#;
    let text = format!(r#"@link_a("role:clerk on tag:mail") @link_b("role:payer on tool:pay") {template}"#);
    let tests = r#"test = [
        { name = "a", roles = ["clerk"], tags = ["mail"], environment = "STAGING", expect = "permit" },
        { name = "b", roles = ["payer"], tool = "pay", environment = "STAGING", expect = "permit" },
        { name = "crossed", roles = ["clerk"], tool = "pay", environment = "STAGING", expect = "nothing" },
        { name = "in production", roles = ["payer"], tool = "pay", expect = "nothing" },
    ]"#;
    assert_eq!(run_tests(&text, tests).unwrap(), [""; 0]);
    for link in ["role:clerk", "role:clerk on *", "tool:a on tool:b", "role:clerk on tool:pay@1.*"] {
        let faults = validate_policy(&format!(r#"@link_a("{link}") {template}"#));
        assert!(faults.concat().contains("@link_a"), "{link}: {faults:?}");
    }
}
