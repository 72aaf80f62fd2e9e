//! Evaluations, the events that they write, and the reports that are made of those.

use std::ops::Range;

use aesp_identity::Snapshot;
use aesp_proto::{Entropy, Incarnation, PrincipalId, v1};
use proptest::prelude::*;

use super::*;
use crate::{
    Fact, Facts, Framework, Settings,
    check::DAY_MS,
    entries,
    framework::BUILT_IN,
    history::{Logged, Timeline},
    lapse::{Change, Mark, Move, MoveKind, Version},
    oscal, render,
    report::assess,
    runs::shown,
    scope::Scope,
};

const ACME: TenantId = TenantId::from_bytes([1; 16]);
const MINUTE: i64 = 60_000;
const IDLE: &str = "login-idle-timeout";

/// A tenant's row and log.
struct Tenant {
    id: TenantId,
    entropy: Entropy,
    recorded: Option<Recorded>,
    events: Vec<v1::AuditEvent>,
}

fn framework(id: &str) -> &'static Framework {
    BUILT_IN.iter().find(|framework| framework.id == id).unwrap()
}

fn idle(seconds: u32) -> Fact {
    Check::find(IDLE).unwrap().of_setting(&seconds.to_string())
}

fn right() -> Fact {
    Fact::Is(true, "as it should be".into())
}

impl Tenant {
    fn new(id: TenantId) -> Self {
        Self { id, entropy: Entropy::from_seed(1), recorded: None, events: Vec::new() }
    }

    fn evaluation(&self, at_ms: i64, check: &'static str, facts: Vec<Fact>) -> Evaluation {
        let settings = Settings::default();
        let scope = Scope::of(BUILT_IN.iter().map(|one| (None, one.clone())).collect(), &settings);
        let mut evaluation = Evaluation::new(self.id, Timestamp(at_ms), settings, scope);
        evaluation.facts.insert(check, facts);
        evaluation
    }

    fn record(&mut self, mut evaluation: Evaluation) {
        evaluation.judge();
        let step = Step::of(self.recorded.as_ref(), &evaluation, false);
        for event in entries::events(&step, &evaluation, &self.entropy) {
            let fields = event.details.fields;
            assert!(fields.len() <= 64 && fields.iter().all(|(_, value)| value.len() <= 4_096));
            assert!(fields.iter().map(|(name, value)| name.len() + value.len()).sum::<usize>() < 60_000);
            self.events.push(v1::AuditEvent {
                event_id: event.id.to_string(),
                timestamp_ms: evaluation.at.0,
                action: event.action,
                outcome: event.outcome.into(),
                reason: event.details.reason,
                resource: event.details.resource,
                metadata: fields.into_iter().collect(),
                ..Default::default()
            });
        }
        let row = serde_json::to_string(&step.next).unwrap();
        self.recorded = Some(serde_json::from_str(&row).unwrap());
    }

    fn finds(&mut self, at_ms: i64, check: &'static str, facts: Vec<Fact>) {
        self.record(self.evaluation(at_ms, check, facts));
    }

    fn written(&self, action: &str) -> Vec<v1::AuditEvent> {
        self.events.iter().filter(|event| event.action == action).cloned().collect()
    }

    fn report(&self, framework_id: &str, period: Range<i64>) -> v1::ComplianceReport {
        let logged = Logged {
            results: self.written("compliance.results"),
            evidence: self.written("compliance.evidence"),
        };
        let mut timeline = Timeline::of(logged, period.start, period.end);
        for event in self.written("compliance.lapse") {
            timeline.add_lapse(event);
        }
        assess(self.id, framework(framework_id), &timeline, &Snapshot::empty(self.id))
    }

    fn history(&self, framework: &str, check: &str, period: Range<i64>) -> v1::ComplianceHistory {
        self.report(framework, period).checks.into_iter().find(|one| one.id == check).unwrap()
    }
}

fn statuses(history: &v1::ComplianceHistory) -> Vec<&str> {
    history.periods.iter().map(|period| period.status.as_str()).collect()
}

#[test]
fn each_framework_judges_a_measure_by_its_own_limit() {
    let days = |days: u64| Fact::Measures("it".into(), days * DAY_MS);
    for (framework, check, fact, status) in [
        ("pci-dss", IDLE, idle(900), "pass"),
        ("pci-dss", IDLE, idle(901), "fail"),
        ("nist-800-53", IDLE, idle(901), "fail"),
        ("soc2", IDLE, idle(3_600), "pass"),
        ("pci-dss", "unused-accounts-disabled", days(91), "fail"),
        ("pci-dss", "admin-access-reviewed", days(185), "fail"),
        ("nist-800-53", "admin-access-reviewed", days(93), "fail"),
        ("hipaa", "audit-retention", days(2_191), "fail"),
        ("hipaa", "audit-retention", days(2_192), "pass"),
        ("pci-dss", "audit-retention", days(200), "fail"),
        ("eu-ai-act", "audit-retention", days(200), "pass"),
    ] {
        let mut tenant = Tenant::new(ACME);
        tenant.finds(0, check, vec![fact]);
        assert_eq!(tenant.history(framework, check, 0..1).status, status, "{check} in {framework}");
    }
}

#[test]
fn status_judges_by_the_framework_and_its_remedy_meets_the_limit() {
    let evaluation = Tenant::new(ACME).evaluation(0, IDLE, vec![idle(3_600)]);
    let result = |framework: Option<&Framework>| {
        let checks = shown(&evaluation, &BTreeMap::new(), framework, &Snapshot::empty(ACME));
        let check = checks.into_iter().find(|check| check.id == IDLE).unwrap();
        format!("{} {} {}", check.status, check.limit, check.remedy.rsplit(' ').next().unwrap())
    };
    assert_eq!(result(Some(framework("pci-dss"))), "fail 15m 900");
    assert_eq!(result(Some(framework("soc2"))), "pass 1h 3600");
    assert_eq!(result(None), "pass 1h 900");
}

#[test]
fn a_pass_ends_where_a_gap_begins() {
    let restart = (4 * DAY_MS).cast_signed();
    for seconds in [900, 600] {
        let mut tenant = Tenant::new(ACME);
        tenant.finds(0, IDLE, vec![idle(900)]);
        tenant.finds(restart, IDLE, vec![idle(seconds)]);
        let gaps = tenant.report("pci-dss", 0..restart + MINUTE).gaps;
        let periods = tenant.history("pci-dss", IDLE, 0..restart + MINUTE).periods;
        assert_eq!(periods[0].end_ms, gaps[0].start_ms);
        assert_eq!(periods.last().unwrap().start_ms, gaps[0].end_ms);
    }
}

#[test]
fn the_page_names_the_owner_of_an_exception() {
    let exception = v1::ComplianceException { owner_id: "the-id".into(), ..Default::default() };
    let report = v1::ComplianceReport { exceptions: vec![exception], ..Default::default() };
    let page = render::html(&report, &|id| id.replace("the-id", "dana")).unwrap();
    assert!(page.contains("<td>dana</td>"));
}

#[test]
fn the_remedy_for_purposes_covers_a_tool_that_names_nobody() {
    let evidence = ["customers 1.0.0: no purpose".to_owned()];
    let remedy = Check::find("tool-purposes").unwrap().remedy_in(ACME, &evidence, 0);
    assert!(remedy.contains("names a person: aesp compliance exception add tool-purposes"), "{remedy}");
}

#[test]
fn results_without_their_measure_pass_no_stricter_limit() {
    let mut tenant = Tenant::new(ACME);
    tenant.finds(0, IDLE, vec![idle(600)]);
    tenant.events.retain(|event| event.action == "compliance.results");
    assert_eq!(tenant.history("soc2", IDLE, 0..1).status, "pass");
    assert_eq!(tenant.history("pci-dss", IDLE, 0..1).status, "not_assessed");

    let released = r#"{"at":0,"due":86400000,"results":{"login-idle-timeout":["pass","1h"]}}"#;
    tenant.recorded = Some(serde_json::from_str(released).unwrap());
    tenant.finds(MINUTE, IDLE, vec![idle(600)]);
    assert_eq!(statuses(&tenant.history("pci-dss", IDLE, 0..2 * MINUTE)), ["not_assessed", "pass"]);
}

#[test]
fn a_reported_lapse_fails_its_own_time_once_and_every_format_has_its_evidence() {
    const CARDS: &str = "card-data-masked";
    let mut tenant = Tenant::new(ACME);
    let facts = || vec![right(), Fact::Lapse(Timestamp(MINUTE), "<i>a card left</i>".into())];
    tenant.finds(0, CARDS, vec![right()]);
    tenant.finds(5 * MINUTE, CARDS, facts());
    tenant.finds(6 * MINUTE, CARDS, facts());
    assert_eq!(tenant.written("compliance.lapse").len(), 1);
    assert_eq!(tenant.written("compliance.failed").len(), 1);
    assert_eq!(statuses(&tenant.history("pci-dss", CARDS, 0..2 * MINUTE)), ["pass", "fail", "pass"]);
    assert_eq!(tenant.history("pci-dss", CARDS, 2 * MINUTE..7 * MINUTE).status, "pass");

    let report = tenant.report("pci-dss", 0..7 * MINUTE);
    let page = render::html(&report, &str::to_owned).unwrap();
    assert!(page.contains("a card left") && !page.contains("<i>"));
    assert!(render::csv(&report).contains("card-data-masked: <i>a card left</i>"));
    assert!(oscal::results(&report).to_string().contains(r#""value":"<i>a card left</i>""#));

    let lapse = tenant.events.iter_mut().find(|event| event.action == "compliance.lapse").unwrap();
    lapse.metadata.clear();
    assert_eq!(tenant.history("pci-dss", CARDS, 0..7 * MINUTE).status, "gap", "an erased lapse is no pass");
}

#[test]
fn a_lapse_that_goes_on_logs_no_results_and_fails_all_its_time() {
    const CARDS: &str = "card-data-masked";
    let mut tenant = Tenant::new(ACME);
    tenant.finds(0, CARDS, vec![right()]);
    for minute in 1..=210 {
        let leak = Fact::Lapse(Timestamp(minute * MINUTE - 10), "a card left".into());
        tenant.finds(minute * MINUTE, CARDS, vec![right(), leak]);
    }
    assert_eq!(tenant.written("compliance.results").len(), 1);
    assert_eq!(tenant.written("compliance.failed").len(), 1);
    let history = tenant.history("pci-dss", CARDS, 0..211 * MINUTE);
    assert_eq!(history.status, "fail");
    assert_eq!(history.further_periods, 301, "the last eleven lapses are one");
    assert_eq!(tenant.history("pci-dss", CARDS, 209 * MINUTE..211 * MINUTE).status, "fail");
}

#[test]
fn an_evaluation_that_finds_nothing_new_need_not_be_stored() {
    let mut tenant = Tenant::new(ACME);
    tenant.finds(0, IDLE, vec![idle(900)]);
    let before = tenant.recorded.as_ref().unwrap();
    let is_idle = |at_ms: i64, facts: Vec<Fact>| {
        let mut evaluation = tenant.evaluation(at_ms, IDLE, facts);
        evaluation.judge();
        Step::of(Some(before), &evaluation, false).is_idle(before)
    };
    assert!(is_idle(MINUTE, vec![idle(900)]));
    assert!(!is_idle(MINUTE, vec![idle(600)]));
    assert!(!is_idle(MINUTE, vec![idle(900), Fact::Lapse(Timestamp(10), "it didn't end".into())]));
    assert!(!is_idle(DAY_MS.cast_signed(), vec![idle(900)]));
}

#[test]
fn what_is_renewed_after_its_limit_has_failed_until_then() {
    const REVIEWED: &str = "admin-access-reviewed";
    let age = |ms: i64| vec![Fact::Measures("review".into(), ms.cast_unsigned())];
    let limit = (184 * DAY_MS).cast_signed();
    for (renewed, expected) in [(10 * MINUTE, vec!["pass"]), (11 * MINUTE, vec!["pass", "fail", "pass"])] {
        let mut tenant = Tenant::new(ACME);
        tenant.finds(0, REVIEWED, age(limit - 10 * MINUTE));
        assert_eq!(tenant.recorded.as_ref().unwrap().due, Timestamp(10 * MINUTE + 1));
        tenant.finds(12 * MINUTE, REVIEWED, age(12 * MINUTE - renewed));
        assert_eq!(statuses(&tenant.history("pci-dss", REVIEWED, 0..13 * MINUTE)), expected);
        assert_eq!(tenant.history("soc2", REVIEWED, 0..13 * MINUTE).status, "pass");
    }
}

fn change(at_ms: i64, action: &str, resource: &str) -> Change {
    let mut event = v1::AuditEvent {
        timestamp_ms: at_ms,
        action: action.into(),
        resource: resource.into(),
        ..Default::default()
    };
    if action.starts_with("policy.") {
        event.metadata.insert("policy_id".into(), "1".into());
    }
    Change::of(event)
}

#[test]
fn changes_that_were_undone_or_have_expired_are_not_assessed_and_lasting_ones_pass() {
    let assigned = || change(10, "role.assign", "principal:ann role:ops");
    let created = || change(10, "principal.create", "principal:ann");
    let revoked = |name: &str| change(20, "principal.revoke", &format!("principal:{name}"));
    let activated = || change(10, "policy.activate", "policy:1");
    for (check, changes, status) in [
        ("no-wildcard-grants", vec![activated(), change(20, "policy.delete", "policy:all")], "not_assessed"),
        ("no-wildcard-grants", vec![activated()], "pass"),
        ("mfa-required", vec![Change { has_ended: true, ..assigned() }], "not_assessed"),
        ("admin-mfa", vec![created(), revoked("ann")], "not_assessed"),
        ("admin-mfa", vec![assigned(), change(20, "role.update", "role:ops")], "not_assessed"),
        ("admin-mfa", vec![created(), assigned(), revoked("bob")], "pass"),
        ("admin-mfa", vec![assigned(), change(20, "role.revoke", "principal:bob role:ops")], "pass"),
    ] {
        let mut tenant = Tenant::new(ACME);
        tenant.finds(0, check, vec![right()]);
        tenant.record(Evaluation { changes, ..tenant.evaluation(MINUTE, check, vec![right()]) });
        assert_eq!(tenant.history("pci-dss", check, 0..MINUTE).status, status, "{check}");
    }
}

/// Returns the status of a passing check over a minute with these changes, each written as its action and resource.
/// `owner` owns accounts, `heir` and the tool `pay` have to do with a high-risk tool's owners, and `web` has untrusted results.
fn status_after(check: &'static str, lines: &[&str]) -> String {
    let mut changes = Vec::new();
    for (at_ms, line) in (10..).zip(lines) {
        let (action, resource) = line.split_once(' ').unwrap();
        let mut one = change(at_ms, action, resource);
        for (word, mark) in [
            (":owner", Mark::AccountOwner),
            (":heir", Mark::ToolOwner),
            ("tool:pay", Mark::ToolOwner),
            (":web", Mark::Exposure),
        ] {
            one.marks.extend(resource.contains(word).then_some(mark));
        }
        changes.push(one);
    }
    let mut tenant = Tenant::new(ACME);
    tenant.finds(0, check, vec![right()]);
    tenant.record(Evaluation { changes, ..tenant.evaluation(MINUTE, check, vec![right()]) });
    let id = &BUILT_IN.iter().find(|framework| framework.uses(check)).unwrap().id;
    tenant.history(id, check, 0..MINUTE).status
}

#[test]
fn a_break_that_a_change_of_another_thing_mends_is_not_assessed() {
    for (check, lines) in [
        ("tool-owners", ["contract.activate contract:pay@1.0.0", "access.own owners of tool:pay"]),
        ("tool-owners", ["principal.revoke principal:ann", "access.own owners of tool:pay"]),
        ("tool-owners", ["role.revoke principal:ann role:ops", "role.assign principal:heir role:ops"]),
        ("tool-owners", ["role.expire principal:ann role:ops", "directory.person principal:heir"]),
        ("tool-owners", ["principal.revoke principal:ann", "contract.retire contract:pay@1.0.0"]),
        ("account-owners", ["principal.revoke principal:owner", "principal.update principal:bot"]),
        ("account-owners", ["principal.expire principal:owner", "principal.hand_over principal:bot"]),
        ("account-owners", ["scim.write scim:Users/1", "principal.revoke principal:bot"]),
        ("admin-mfa", ["role.assign group:idp:ops role:ops", "directory.person principal:ann"]),
        ("admin-mfa", ["role.assign principal:ann role:ops", "role.assign principal:ann"]),
        ("admin-mfa", ["role.assign principal:ann role:ops", "config.write config:logins.mfa"]),
        ("admins-call-no-tools", ["policy.activate policy:all", "principal.revoke principal:ann"]),
        (
            "separation-of-duty",
            ["approval.decide principal:ann delegate:bob", "role.revoke principal:bob role:ops"],
        ),
        ("tool-approval", ["approval.configure workflow:old", "approval.configure workflow:new"]),
        (
            "tool-approval",
            ["role.assign principal:bot role:approver", "role.revoke principal:owner role:ops"],
        ),
        ("tools-tested", ["runtime.quarantine tool:pay", "contract.check contract:pay@1.0.0"]),
        ("provenance", ["contract.activate contract:mail@1.0.0", "contract.activate contract:web@1.0.0"]),
        ("playbooks", ["alert.apply alert-rules", "config.write config:threat.playbooks"]),
    ] {
        assert_eq!(status_after(check, &lines), "not_assessed", "{check}: {lines:?}");
    }
}

#[test]
fn ordinary_administration_keeps_its_passes() {
    let checks =
        ["tool-owners", "account-owners", "admin-mfa", "tool-approval", "tools-tested", "provenance"];
    for lines in [
        ["principal.create principal:ann", "role.assign principal:ann role:ops"],
        ["principal.revoke principal:ann", "principal.revoke principal:bob"],
        ["role.revoke principal:ann role:ops", "role.assign principal:bob role:ops"],
        ["directory.person principal:ann", "directory.person principal:bob"],
        ["scim.write scim:Users", "scim.write scim:Groups/1"],
        ["scim.write scim:Users/1", "scim.write scim:Users/2"],
        ["access.own owners of tool:pay", "contract.activate contract:pay@1.0.0"],
        ["access.own owners of tool:pay", "principal.revoke principal:ann"],
        ["contract.activate contract:pay@2.0.0", "contract.retire contract:pay@1.0.0"],
        ["role.assign principal:ann role:ops", "config.write config:audit.capture"],
    ] {
        for check in checks {
            assert_eq!(status_after(check, &lines), "pass", "{check}: {lines:?}");
        }
    }
}

#[test]
fn a_node_that_served_without_anchors_between_two_evaluations_fails_its_time() {
    const ANCHORS: &str = "log-anchors";
    let mut platform = Tenant::new(TenantId::PLATFORM);
    platform.finds(0, ANCHORS, vec![right()]);
    let facts = Facts::from([(ANCHORS, vec![Fact::Is(false, "no target is set".into())])]);
    let moves = vec![
        Move { at: Timestamp(MINUTE), node: Incarnation(2), kind: MoveKind::Joined, facts },
        Move { at: Timestamp(2 * MINUTE), node: Incarnation(2), kind: MoveKind::Left, facts: Facts::new() },
    ];
    let members = vec![Incarnation(1)];
    platform.record(Evaluation { moves, members, ..platform.evaluation(3 * MINUTE, ANCHORS, vec![right()]) });
    assert_eq!(statuses(&platform.history("hipaa", ANCHORS, 0..3 * MINUTE)), ["pass", "fail", "pass"]);
}

#[test]
fn a_long_time_without_evaluations_passes_nothing_that_needs_a_node_also_for_tenants() {
    let hour = 60 * MINUTE;
    for (check, expected) in [
        ("redundancy", "not_assessed"),
        ("backup-age", "not_assessed"),
        ("log-anchors", "not_assessed"),
        ("audit-sinks", "not_assessed"),
        ("restore-drill", "pass"),
    ] {
        let mut platform = Tenant::new(TenantId::PLATFORM);
        let mut tenant = Tenant::new(ACME);
        for at_ms in [0, 20 * hour] {
            platform.finds(at_ms, check, vec![right()]);
            let evaluation = tenant.evaluation(at_ms, IDLE, Vec::new());
            tenant.record(Evaluation { platform: platform.recorded.clone(), ..evaluation });
        }
        let id = &BUILT_IN.iter().find(|framework| framework.uses(check)).unwrap().id;
        for one in [&platform, &tenant] {
            assert_eq!(one.history(id, check, 10 * hour..11 * hour).status, expected, "{check}");
            assert_eq!(one.history(id, check, 20 * hour + 1..21 * hour).status, "pass", "{check}");
        }
    }
}

#[test]
fn a_crash_counts_from_when_the_node_was_last_known_to_serve() {
    let moved = |minute: i64, node: u64, kind: MoveKind| Move {
        at: Timestamp(minute * MINUTE),
        node: Incarnation(node),
        kind,
        facts: Facts::new(),
    };
    let joined = |minute: i64, node: u64| moved(minute, node, MoveKind::Joined);
    let died =
        |minute: i64, node: u64, by: u64| moved(minute, node, MoveKind::Died { by: Some(Incarnation(by)) });
    let all_crash = || vec![joined(4, 3), died(4, 1, 3), joined(4, 4), died(4, 2, 3)];
    let one_crashes = || vec![died(3, 2, 1), joined(4, 3)];
    let replaced = || vec![joined(1, 3), moved(2, 2, MoveKind::Left)];
    let restarted = || vec![moved(2, 1, MoveKind::Left), joined(3, 2)];
    for (check, moves, members, expected) in [
        ("redundancy", all_crash(), vec![3, 4], Some(0..4)),
        ("log-anchors", all_crash(), vec![3, 4], Some(0..4)),
        ("redundancy", one_crashes(), vec![1, 3], Some(2..4)),
        ("log-anchors", one_crashes(), vec![1, 3], None),
        ("redundancy", replaced(), vec![1, 3], None),
        ("log-anchors", restarted(), vec![2], None),
        ("log-anchors", vec![joined(4, 2)], vec![2], Some(0..4)),
    ] {
        let mut platform = Tenant::new(TenantId::PLATFORM);
        platform.finds(0, check, vec![right()]);
        let members = members.into_iter().map(Incarnation).collect();
        platform.record(Evaluation {
            moves,
            members,
            ..platform.evaluation(5 * MINUTE, check, vec![right()])
        });
        let id = &BUILT_IN.iter().find(|framework| framework.uses(check)).unwrap().id;
        let periods = platform.history(id, check, 0..6 * MINUTE).periods;
        let unknown = periods.iter().find(|period| period.status == "not_assessed");
        assert_eq!(unknown.map(|one| one.start_ms / MINUTE..one.end_ms / MINUTE), expected, "{check}");
    }
}

#[test]
fn a_failure_that_is_over_says_so_in_the_status_the_alert_and_the_report() {
    const ANCHORS: &str = "log-anchors";
    let facts = |present: Fact| vec![present, Fact::Lapse(Timestamp(MINUTE), "an anchor failed".into())];
    let mut platform = Tenant::new(TenantId::PLATFORM);
    let remedy = |check: &'static str, present: Fact| {
        let evaluation = platform.evaluation(2 * MINUTE, check, facts(present));
        let checks = shown(&evaluation, &BTreeMap::new(), None, &Snapshot::empty(TenantId::PLATFORM));
        checks.into_iter().find(|one| one.id == check).unwrap().remedy
    };
    for check in CHECKS.iter() {
        assert!(remedy(check.id.as_str(), right()).starts_with("the failure is over"), "{}", check.id);
    }
    assert!(remedy(ANCHORS, Fact::Is(false, "anchors don't arrive".into())).starts_with("make "));

    platform.finds(0, ANCHORS, vec![right()]);
    platform.finds(2 * MINUTE, ANCHORS, facts(right()));
    let over = "the failure is over, and there is nothing to mend";
    assert_eq!(platform.written("compliance.failed")[0].metadata["remedy"], over);
    assert_eq!(platform.history("hipaa", ANCHORS, 0..3 * MINUTE).remedy, over);
}

#[test]
fn a_state_that_no_evaluation_saw_is_not_assessed() {
    const WILDCARDS: &str = "no-wildcard-grants";
    for (deleted, status) in [("role:all", "not_assessed"), ("role:another", "pass")] {
        let mut tenant = Tenant::new(ACME);
        tenant.finds(0, WILDCARDS, vec![right()]);
        let mut evaluation = tenant.evaluation(MINUTE, WILDCARDS, vec![right()]);
        evaluation.changes = vec![change(10, "role.create", "role:all"), change(20, "role.delete", deleted)];
        tenant.record(evaluation);
        assert_eq!(tenant.history("soc2", WILDCARDS, 0..MINUTE).status, status);
        assert_eq!(tenant.history("soc2", WILDCARDS, 21..MINUTE).status, "pass");
    }
}

#[test]
fn the_time_before_a_failure_passes_only_until_it_is_known_to_have_begun() {
    const ANCHORS: &str = "log-anchors";
    let broken = Fact::Is(false, "anchors don't arrive".into());
    let attempt = Fact::Lapse(Timestamp(MINUTE), "an anchor failed".into());
    for (facts, expected) in [
        (vec![broken.clone(), attempt], vec!["pass", "fail"]),
        (vec![broken], vec!["not_assessed"]),
        (vec![Fact::Unknown("unread".into())], vec!["not_assessed"]),
    ] {
        let mut platform = Tenant::new(TenantId::PLATFORM);
        platform.finds(0, ANCHORS, vec![right()]);
        platform.finds(5 * MINUTE, ANCHORS, facts);
        assert_eq!(statuses(&platform.history("hipaa", ANCHORS, 0..4 * MINUTE)), expected);
        assert_ne!(platform.history("hipaa", ANCHORS, 2 * MINUTE..3 * MINUTE).status, "pass");
    }

    let mut tenant = Tenant::new(ACME);
    tenant.finds(0, IDLE, vec![idle(900)]);
    tenant.finds(MINUTE, IDLE, vec![idle(3_600)]);
    assert_eq!(tenant.history("pci-dss", IDLE, 0..MINUTE).status, "not_assessed");
    assert_eq!(tenant.history("soc2", IDLE, 0..MINUTE).status, "pass");
}

#[test]
fn an_exception_covers_only_its_own_time() {
    let except = |settings: &mut Settings, minutes: Range<i64>| {
        let asked = v1::AddComplianceExceptionRequest {
            check: IDLE.into(),
            reason: "planned".into(),
            until_ms: minutes.end * MINUTE,
            ..Default::default()
        };
        let owner = PrincipalId::from_bytes([2; 16]);
        settings.add_exception(ACME, owner, &asked, Timestamp(minutes.start * MINUTE)).unwrap();
    };
    let mut expired = Settings::default();
    except(&mut expired, 0..3);
    let mut ended = expired.clone();
    ended.end_exception(IDLE, Timestamp(MINUTE)).unwrap();
    let mut renewed = expired.clone();
    except(&mut renewed, 4..9);
    let mut extended = expired.clone();
    except(&mut extended, 2..9);
    for (settings, failed_from) in
        [(expired.clone(), Some(3)), (ended, Some(1)), (renewed, Some(3)), (extended, None)]
    {
        let mut tenant = Tenant::new(ACME);
        for (at_ms, settings) in [(0, expired.clone()), (5 * MINUTE, settings)] {
            let evaluation = tenant.evaluation(at_ms, IDLE, vec![idle(0)]);
            tenant.record(Evaluation { settings, ..evaluation });
        }
        let periods = tenant.history("soc2", IDLE, 0..4 * MINUTE).periods;
        assert_eq!(periods[0].status, "excepted");
        let failed = periods.iter().find(|period| period.status == "fail");
        assert_eq!(failed.map(|period| period.start_ms / MINUTE), failed_from);
    }
}

fn add_exception(settings: &mut Settings, reason: &str, minutes: Range<i64>) {
    let asked = v1::AddComplianceExceptionRequest {
        check: IDLE.into(),
        reason: reason.into(),
        until_ms: minutes.end * MINUTE,
        ..Default::default()
    };
    let owner = PrincipalId::from_bytes([2; 16]);
    settings.add_exception(ACME, owner, &asked, Timestamp(minutes.start * MINUTE)).unwrap();
}

#[test]
fn every_format_lists_an_exception_with_its_real_end() {
    let mut tenant = Tenant::new(ACME);
    let mut evaluate = |minute: i64, settings: &Settings| {
        let evaluation = tenant.evaluation(minute * MINUTE, IDLE, vec![idle(0)]);
        tenant.record(Evaluation { settings: settings.clone(), ..evaluation });
    };
    let mut settings = Settings::default();
    add_exception(&mut settings, "early", 0..90);
    evaluate(0, &settings);
    settings.end_exception(IDLE, Timestamp(2 * MINUTE)).unwrap();
    evaluate(4, &settings);
    add_exception(&mut settings, "brief", 5..90);
    settings.end_exception(IDLE, Timestamp(6 * MINUTE)).unwrap();
    evaluate(8, &settings);
    add_exception(&mut settings, "replaced", 9..90);
    evaluate(10, &settings);
    add_exception(&mut settings, "running", 11..80);
    evaluate(12, &settings);
    let ends = |tenant: &Tenant, minutes: Range<i64>| {
        let listed = tenant.report("soc2", minutes.start * MINUTE..minutes.end * MINUTE).exceptions;
        Vec::from_iter(listed.iter().map(|one| format!("{} {}", one.reason, one.until_ms / MINUTE)))
    };
    assert_eq!(ends(&tenant, 0..13), ["early 2", "brief 6", "replaced 12", "running 80"]);
    assert_eq!(ends(&tenant, 0..3), ["early 2"]);
    assert_eq!(ends(&tenant, 3..7), ["brief 6"]);

    let report = tenant.report("soc2", 0..13 * MINUTE);
    let cited = format!("owned by {}: running", PrincipalId::from_bytes([2; 16]));
    assert!(render::csv(&report).contains(&cited));
    assert!(oscal::results(&report).to_string().contains(&cited));

    // Results from before ends were recorded read as they did.
    for event in &mut tenant.events {
        event.metadata.retain(|name, _| !name.contains("_exception"));
    }
    assert_eq!(ends(&tenant, 0..3), ["early 90"]);
    assert!(!render::csv(&tenant.report("soc2", 0..13 * MINUTE)).contains("owned by"));
}

#[test]
fn a_lapse_has_a_reason_and_is_a_failure_only_if_the_check_failed() {
    let unknown = Fact::Unknown("no answer".into());
    let failed = Fact::Lapse(Timestamp(10), "a card left".into());
    for (fact, outcome, words) in
        [(unknown, v1::Outcome::Success, "was not assessed"), (failed, v1::Outcome::Failure, "failed")]
    {
        let mut tenant = Tenant::new(ACME);
        tenant.finds(0, "card-data-masked", vec![right()]);
        tenant.finds(MINUTE, "card-data-masked", vec![fact]);
        let lapses = tenant.written("compliance.lapse");
        assert_eq!(lapses[0].outcome(), outcome);
        assert!(lapses[0].reason.contains(words), "{}", lapses[0].reason);
    }
}

#[test]
fn an_exception_counts_from_its_start_and_not_from_the_next_evaluation() {
    let mut tenant = Tenant::new(ACME);
    tenant.finds(0, IDLE, vec![idle(0)]);
    let mut evaluation = tenant.evaluation(MINUTE, IDLE, vec![idle(0)]);
    let asked = v1::AddComplianceExceptionRequest {
        check: IDLE.into(),
        reason: "planned".into(),
        until_ms: 9 * MINUTE,
        ..Default::default()
    };
    let owner = PrincipalId::from_bytes([2; 16]);
    evaluation.settings.add_exception(ACME, owner, &asked, Timestamp(10)).unwrap();
    tenant.record(evaluation);
    assert_eq!(statuses(&tenant.history("pci-dss", IDLE, 9..2 * MINUTE)), ["fail", "excepted"]);
    assert_eq!(tenant.history("pci-dss", IDLE, 10..2 * MINUTE).status, "excepted");
    assert_eq!(tenant.history("pci-dss", IDLE, 20..30).status, "excepted");
    assert_eq!(tenant.history("pci-dss", IDLE, 1..10).status, "fail");
}

#[test]
fn a_failure_that_was_last_found_before_the_period_says_so() {
    let mut tenant = Tenant::new(ACME);
    tenant.finds(0, IDLE, vec![idle(0)]);
    tenant.finds(MINUTE, IDLE, vec![idle(0)]);
    tenant.finds(3 * MINUTE, IDLE, vec![idle(900)]);
    let note = format!("last found at {}, before the period", render::time(MINUTE));
    for (period, is_noted) in
        [(MINUTE..4 * MINUTE, false), (2 * MINUTE..4 * MINUTE, true), (2 * MINUTE..2 * MINUTE + 1, true)]
    {
        let history = tenant.history("pci-dss", IDLE, period);
        assert_eq!(history.status, "fail");
        assert_eq!(history.evidence.iter().any(|line| line.starts_with(&note)), is_noted);
    }
}

#[test]
fn the_results_with_which_a_period_begins_were_not_found_before_it() {
    let mut tenant = Tenant::new(ACME);
    tenant.finds(0, IDLE, vec![idle(0)]);
    tenant.finds(MINUTE, IDLE, vec![idle(900)]);
    for event in &mut tenant.events {
        event.timestamp_ms += 5;
    }
    let history = tenant.history("pci-dss", IDLE, 5..2 * MINUTE);
    assert_eq!(history.status, "fail");
    assert!(!history.evidence.concat().contains("before the period"), "{:?}", history.evidence);
}

#[test]
fn csv_shows_the_earlier_failures_and_counts_those_without_room() {
    let mut tenant = Tenant::new(ACME);
    for (minute, seconds) in (0..).zip([86_400, 900].into_iter().chain([960, 900].repeat(12))) {
        tenant.finds(minute * MINUTE, IDLE, vec![idle(seconds)]);
    }
    let csv = |minutes: i64| render::csv(&tenant.report("pci-dss", 0..minutes * MINUTE));
    let two = csv(4);
    assert!(two.contains("idle_seconds: 1d") && two.contains("idle_seconds: 16m"), "{two}");
    assert!(csv(26).contains("also: and 2 more"));
    assert!(render::other_stretches(&tenant.history("pci-dss", IDLE, 0..2 * MINUTE)).is_empty());
}

#[test]
fn a_failure_is_kept_if_a_later_evaluation_is_recorded_first() {
    let mut tenant = Tenant::new(ACME);
    tenant.finds(0, IDLE, vec![idle(900)]);
    tenant.finds(20, IDLE, vec![idle(900)]);
    tenant.finds(10, IDLE, vec![idle(0)]);
    assert_eq!(statuses(&tenant.history("pci-dss", IDLE, 0..30)), ["pass", "fail", "pass"]);
}

#[test]
fn a_short_failure_of_the_platform_reaches_tenants_without_its_evidence_and_raises_no_alert() {
    const NODES: &str = "redundancy";
    let nodes = |count: u64| vec![Fact::Measures("secret nodes".into(), count)];
    let mut platform = Tenant::new(TenantId::PLATFORM);
    let mut tenant = Tenant::new(ACME);
    let mut copy = |at_ms: i64, platform: &Tenant| {
        let mut evaluation = tenant.evaluation(at_ms, IDLE, vec![idle(900)]);
        evaluation.platform = platform.recorded.clone();
        tenant.record(evaluation);
    };
    platform.finds(0, NODES, nodes(2));
    copy(0, &platform);
    platform.finds(MINUTE, NODES, nodes(1));
    platform.finds(2 * MINUTE, NODES, nodes(2));
    copy(3 * MINUTE, &platform);
    copy(4 * MINUTE, &platform);
    assert_eq!(platform.history("soc2", NODES, 0..5 * MINUTE).evidence, ["secret nodes: 1"]);
    assert_eq!(statuses(&tenant.history("soc2", NODES, 0..5 * MINUTE)), ["not_assessed", "fail", "pass"]);
    assert_eq!(tenant.history("soc2", NODES, 0..1).remedy, "ask the platform's operators");
    assert!(!format!("{:?}", tenant.events).contains("secret"));
    assert!(platform.written("compliance.failed").is_empty());

    for minute in 10..20 {
        platform.finds(minute * MINUTE, NODES, nodes(1));
    }
    let alerts = platform.written("compliance.failed");
    assert_eq!(Vec::from_iter(alerts.iter().map(|event| event.timestamp_ms)), [13 * MINUTE]);
}

#[test]
fn a_failure_that_ends_unassessed_has_the_remedy_of_the_present() {
    const CARDS: &str = "card-data-masked";
    let export = || Fact::Unknown("a data subject's export can show such data in clear to adm".into());
    let leak = || vec![export(), Fact::Lapse(Timestamp(MINUTE), "pci reached ag unmasked".into())];
    let expected = "the failure is over; the check is not assessed now: forbid privacy.export";
    let mut tenant = Tenant::new(ACME);
    tenant.finds(0, CARDS, vec![export()]);
    tenant.finds(2 * MINUTE, CARDS, leak());
    let history = tenant.history("pci-dss", CARDS, 0..3 * MINUTE);
    assert_eq!(history.status, "fail");
    assert!(history.remedy.starts_with(expected), "{}", history.remedy);

    let evaluation = tenant.evaluation(2 * MINUTE, CARDS, leak());
    let checks = shown(&evaluation, &BTreeMap::new(), None, &Snapshot::empty(ACME));
    let remedy = checks.into_iter().find(|one| one.id == CARDS).unwrap().remedy;
    assert!(remedy.starts_with(expected), "{remedy}");
}

#[test]
fn a_tenant_lists_the_platform_s_exception_with_its_end_and_without_its_owner_and_reason() {
    const NODES: &str = "redundancy";
    let owner = PrincipalId::from_bytes([2; 16]);
    let mut platform = Tenant::new(TenantId::PLATFORM);
    let mut evaluation = platform.evaluation(0, NODES, vec![Fact::Measures("secret nodes".into(), 1)]);
    let asked = v1::AddComplianceExceptionRequest {
        check: NODES.into(),
        reason: "secret plans".into(),
        until_ms: 60 * MINUTE,
        ..Default::default()
    };
    evaluation.settings.add_exception(TenantId::PLATFORM, owner, &asked, Timestamp(0)).unwrap();
    platform.record(evaluation);
    let mut tenant = tenant_under(&platform, IDLE, vec![idle(900)]);
    let ends = |tenant: &Tenant| {
        let listed = tenant.report("soc2", 0..5 * MINUTE).exceptions;
        Vec::from_iter(listed.iter().map(|one| (one.check.clone(), one.until_ms)))
    };
    assert_eq!(tenant.history("soc2", NODES, 0..1).status, "excepted");
    assert_eq!(ends(&tenant), [(NODES.to_owned(), 60 * MINUTE)]);

    platform.finds(MINUTE, NODES, vec![Fact::Measures("secret nodes".into(), 2)]);
    let mut evaluation = tenant.evaluation(2 * MINUTE, IDLE, vec![idle(900)]);
    evaluation.platform = platform.recorded.clone();
    tenant.record(evaluation);
    assert_eq!(ends(&tenant), [(NODES.to_owned(), 2 * MINUTE)]);
    let logged = format!("{:?}", tenant.events);
    assert!(!logged.contains("secret") && !logged.contains(&owner.to_string()));
}

/// Returns a tenant that is evaluated after the platform.
fn tenant_under(platform: &Tenant, check: &'static str, facts: Vec<Fact>) -> Tenant {
    let mut tenant = Tenant::new(ACME);
    let mut evaluation = tenant.evaluation(0, check, facts);
    evaluation.platform = platform.recorded.clone();
    tenant.record(evaluation);
    tenant
}

#[test]
fn the_operators_idle_logins_are_judged_by_the_limit_of_the_tenant_s_framework() {
    for (of_operators, own, pci, soc2) in [
        (0, 900, "not_assessed", "not_assessed"),
        (3_600, 900, "not_assessed", "pass"),
        (900, 900, "pass", "pass"),
        (0, 3_600, "fail", "not_assessed"),
    ] {
        let mut platform = Tenant::new(TenantId::PLATFORM);
        platform.finds(0, IDLE, vec![idle(of_operators)]);
        let tenant = tenant_under(&platform, IDLE, vec![idle(own)]);
        let history = tenant.history("pci-dss", IDLE, 0..1);
        assert_eq!(history.status, pci, "{of_operators} {own}");
        assert_eq!(tenant.history("soc2", IDLE, 0..1).status, soc2, "{of_operators} {own}");
        let asks_operators =
            history.remedy.contains("login-idle-timeout with the limit 15m pass in the platform");
        assert_eq!(asks_operators, pci == "not_assessed", "{}", history.remedy);

        platform.finds(MINUTE, IDLE, vec![idle(600)]);
        assert!(tenant.recorded.unwrap().lags(&platform.recorded.unwrap()));
    }
}

#[test]
fn a_check_of_who_can_get_in_passes_only_if_the_operators_pass_it() {
    for (check, of_platform, if_they_fail) in [
        ("account-owners", "account-owners", "not_assessed"),
        ("admin-access-reviewed", "admin-access-reviewed", "not_assessed"),
        ("admin-mfa", "admin-mfa", "not_assessed"),
        ("api-key-age", "api-key-age", "not_assessed"),
        ("mfa-required", "admin-mfa", "not_assessed"),
        ("role-approval", "role-approval", "not_assessed"),
        ("single-sign-on", "single-sign-on", "not_assessed"),
        ("token-lifetime", "token-lifetime", "not_assessed"),
        ("unused-accounts", "unused-accounts", "not_assessed"),
        ("unused-accounts-disabled", "unused-accounts-disabled", "not_assessed"),
        ("strict-runtimes", "strict-runtimes", "pass"),
    ] {
        for (theirs, wanted) in [(right(), "pass"), (Fact::Is(false, "secret".into()), if_they_fail)] {
            let mut platform = Tenant::new(TenantId::PLATFORM);
            platform.finds(0, of_platform, vec![theirs]);
            let tenant = tenant_under(&platform, check, vec![right()]);
            assert!(!format!("{:?}", tenant.events).contains("secret"));
            assert_eq!(tenant.recorded.unwrap().results[check].0, wanted, "{check}");
        }
    }
}

#[test]
fn a_tenant_judges_the_platform_by_the_limits_of_each_framework() {
    const DRILL: &str = "restore-drill";
    let age = |days: u64| vec![Fact::Measures("secret drill".into(), days * DAY_MS)];
    for (check, facts, expected) in [
        (DRILL, age(10), "pass"),
        (DRILL, age(100), "pass"),
        (DRILL, age(400), "fail"),
        (DRILL, vec![Fact::Is(false, "secret cause".into())], "fail"),
        ("backup-age", age(1), "pass"),
        ("backup-age", age(2), "fail"),
    ] {
        let mut platform = Tenant::new(TenantId::PLATFORM);
        platform.finds(0, check, facts);
        let mut tenant = Tenant::new(ACME);
        let mut evaluation = tenant.evaluation(0, IDLE, Vec::new());
        evaluation.platform = platform.recorded.clone();
        let nist = Some(framework("nist-800-53"));
        let checks = shown(&evaluation, &BTreeMap::new(), nist, &Snapshot::empty(ACME));
        assert_eq!(checks.iter().find(|one| one.id == check).unwrap().status, expected);
        tenant.record(evaluation);
        assert_eq!(tenant.history("nist-800-53", check, 0..1).status, expected);
        for framework in BUILT_IN.iter().filter(|framework| framework.uses(check)) {
            let own = platform.history(&framework.id, check, 0..1);
            let copied = tenant.history(&framework.id, check, 0..1);
            assert_eq!([copied.status, copied.limit], [own.status, own.limit], "{}", framework.id);
        }
        assert!(!format!("{:?}", tenant.events).contains("secret"));
        assert!(!tenant.recorded.unwrap().lags(&platform.recorded.unwrap()));
    }
}

#[test]
fn a_lapse_of_the_platform_fails_a_tenant_only_under_the_limits_that_it_broke() {
    const BACKUPS: &str = "backup-age";
    for (hours, expected) in [(2, "pass"), (25, "fail")] {
        let mut platform = Tenant::new(TenantId::PLATFORM);
        let mut tenant = Tenant::new(ACME);
        for (minute, age) in [(0, 0), (1, hours), (2, 0)] {
            platform.finds(minute * MINUTE, BACKUPS, vec![Fact::Measures("it".into(), age * DAY_MS / 24)]);
            if minute != 1 {
                let evaluation = tenant.evaluation(minute * MINUTE, IDLE, Vec::new());
                tenant.record(Evaluation { platform: platform.recorded.clone(), ..evaluation });
            }
        }
        assert_eq!(tenant.history("nist-800-53", BACKUPS, 0..3 * MINUTE).status, expected);
    }
}

#[test]
fn a_limit_that_the_platform_lacks_gets_only_the_status_that_follows() {
    let check = Check::find("restore-drill").unwrap();
    let own = Finding::of(check, &[Fact::Measures("it".into(), 100 * DAY_MS)], 90 * DAY_MS);
    let verdicts = own.to_verdicts(check, [90 * DAY_MS, 365 * DAY_MS].into());
    let copy = Finding::summary(check, FAIL, "90d", "").with_verdicts(verdicts);
    assert_eq!(
        [30, 200, 400].map(|days| copy.status(check, days * DAY_MS)),
        ["fail", "not_assessed", "pass"]
    );
}

#[test]
fn the_longest_evidence_and_an_exception_for_every_check_fit_the_log() {
    let mut tenant = Tenant::new(TenantId::PLATFORM);
    let mut evaluation = tenant.evaluation(0, IDLE, Vec::new());
    for check in CHECKS.iter() {
        let facts = (0..20).map(|number| Fact::Is(false, format!("{number}{}", "\u{1}".repeat(300))));
        evaluation.facts.insert(check.id.as_str(), facts.collect());
        let asked = v1::AddComplianceExceptionRequest {
            check: check.id.clone(),
            reason: "€".repeat(500),
            until_ms: MINUTE,
            ..Default::default()
        };
        let owner = PrincipalId::from_bytes([2; 16]);
        evaluation.settings.add_exception(TenantId::PLATFORM, owner, &asked, Timestamp(0)).unwrap();
    }
    tenant.record(evaluation);
    let report = tenant.report("nist-800-53", 0..1);
    assert_eq!(report.exceptions.len(), report.checks.len());
    assert!(report.checks.iter().all(|check| check.status == "excepted" && check.evidence.len() > 1));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    /// Each step sets the idle time, and an evaluation may follow. The model knows every value.
    #[test]
    fn a_period_passes_only_if_the_setting_was_within_the_limit_all_the_time(
        steps in prop::collection::vec((prop::sample::select(vec![0, 600, 900, 1_800, 7_200]), any::<bool>()), 1..10),
        first in 0..10_usize,
        length in 1..10_usize,
    ) {
        let at = |step: usize| i64::try_from(step).unwrap() * MINUTE;
        let mut tenant = Tenant::new(ACME);
        tenant.finds(0, IDLE, vec![idle(900)]);
        let mut values = vec![900];
        let mut versions = Vec::new();
        for (seconds, is_evaluated) in &steps {
            let set_at = at(values.len());
            values.push(*seconds);
            versions.push(Version { set_at: Timestamp(set_at), fact: idle(*seconds) });
            if *is_evaluated || values.len() > steps.len() {
                let mut evaluation = tenant.evaluation(set_at + 10, IDLE, vec![idle(*seconds)]);
                evaluation.versions.insert(IDLE, std::mem::take(&mut versions));
                tenant.record(evaluation);
            }
        }
        let first = first % values.len();
        let end = (first + length).min(values.len());
        for (framework, limit) in [("pci-dss", 900), ("soc2", 3_600)] {
            let has_failed = |values: &[u32]| values.iter().any(|seconds| *seconds == 0 || *seconds > limit);
            let status = tenant.history(framework, IDLE, at(first)..at(end)).status;
            prop_assert!(status == "fail" || !has_failed(&values[first..end]));
            prop_assert!(status == "pass" || has_failed(&values[..end]));
        }
    }
}

#[test]
fn a_pass_shows_its_first_and_last_states_with_their_times_and_its_blind_spot() {
    const COUNT: &str = "admin-count";
    let mut tenant = Tenant::new(ACME);
    for (minute, count) in (0..).zip([1, 2, 3, 2, 3, 4]) {
        tenant.finds(minute * MINUTE, COUNT, vec![Fact::Measures("administrators".into(), count)]);
    }
    let history = tenant.history("pci-dss", COUNT, 0..6 * MINUTE);
    assert_eq!(statuses(&history), ["pass"]);
    let held = |count: u64, minute: i64| {
        let start = render::time(minute * MINUTE);
        let end = render::time((minute + 1) * MINUTE);
        format!("administrators: {count} (from {start} to {end})")
    };
    let skipped = format!("and 2 more until {}", render::time(3 * MINUTE));
    assert_eq!(history.periods[0].evidence, [held(1, 0), skipped, held(2, 3), held(3, 4), held(4, 5)]);

    let report = tenant.report("pci-dss", 0..6 * MINUTE);
    for text in [
        render::html(&report, &str::to_owned).unwrap(),
        render::csv(&report),
        oscal::results(&report).to_string(),
    ] {
        assert!(text.contains("administrators: 4") && text.contains("those who were given a key"));
    }
}

#[test]
fn the_pass_after_an_outage_cites_what_arrived_after_it() {
    const ANCHORS: &str = "log-anchors";
    let anchor = |number: u32| Fact::Is(true, format!("the last anchor is {number}"));
    let mut platform = Tenant::new(TenantId::PLATFORM);
    platform.finds(MINUTE, ANCHORS, vec![anchor(1)]);
    let outage = Fact::Lapse(Timestamp(2 * MINUTE), "an anchor failed".into());
    platform.finds(4 * MINUTE, ANCHORS, vec![anchor(11), outage]);
    let history = platform.history("nist-800-53", ANCHORS, MINUTE..5 * MINUTE);
    assert_eq!(history.status, "fail");
    assert_eq!(history.periods.last().unwrap().evidence, ["the last anchor is 11"]);
}
