use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write as _,
    fs,
};

use aesp_identity::Snapshot;
use aesp_proto::{TenantId, v1};
use proptest::prelude::*;
use serde_json::json;

use crate::{
    Fact, Framework,
    check::{CHECKS, Check, DAY_MS, NEVER, blind_spot},
    finding::Finding,
    framework::BUILT_IN,
    history::{COVERS_MS, Logged, Timeline},
    profile::{PROFILES, unmasks},
    render,
    report::{MAPPING, assess},
};

const HOUR_MS: i64 = 3_600_000;
const OWN: &str = r#"
id = "own"
name = "<b>Ours</b>"
[[controls]]
id = "=1+1"
title = "<script>alert(1)</script>"
responsibility = "Shared"
checks = ["Admin_MFA"]
"#;

fn run(at_ms: i64, status: &str) -> v1::AuditEvent {
    let metadata = [("check.admin-mfa".to_owned(), status.to_owned())].into();
    v1::AuditEvent { timestamp_ms: at_ms, metadata, ..Default::default() }
}

fn timeline(results: Vec<v1::AuditEvent>, start_ms: i64, end_ms: i64) -> Timeline {
    Timeline::of(Logged { results, ..Logged::default() }, start_ms, end_ms)
}

fn report(framework: &Framework, timeline: &Timeline) -> v1::ComplianceReport {
    assess(TenantId::PLATFORM, framework, timeline, &Snapshot::empty(TenantId::PLATFORM))
}

#[test]
fn the_data_files_agree() {
    assert_eq!(BTreeSet::from_iter(CHECKS.iter().map(|check| &check.id)).len(), CHECKS.len());
    for check in CHECKS.iter() {
        assert!(BUILT_IN.iter().any(|framework| framework.uses(&check.id)), "no framework uses {}", check.id);
        assert!(blind_spot(&check.id).is_some(), "data/blind_spots.toml lacks {}", check.id);
        let limit = check.default_limit().map_or(0, |limit| check.read(limit).unwrap());
        if let Some(key) = &check.setting {
            aesp_tenant::Key::find(key).unwrap().check(&check.wanted(limit)).unwrap();
            assert!(check.accepts(&check.of_setting(&check.wanted(limit)), limit), "{}", check.id);
        }
    }
    for profile in PROFILES.iter() {
        let framework = BUILT_IN.iter().find(|one| one.id == profile.framework).unwrap();
        for check in CHECKS.iter().filter(|check| profile.enforces(&check.id)) {
            let set = check.strictest(profile.limit(check).into_iter());
            let is_met = framework.limit(check).is_none_or(|stated| check.is_within(set, stated));
            assert!(is_met, "the profile {} misses its framework's limit of {}", profile.name, check.id);
        }
        for id in profile.enforces.iter().chain(profile.limits.keys()) {
            assert!(framework.uses(id), "{} doesn't use {id}", framework.id);
        }
        for (id, limit) in &profile.limits {
            let check = Check::find(id).unwrap();
            assert_eq!(check.show(check.strictest([limit.as_str()].into_iter())), *limit);
        }
    }
}

/// No test builds with the feature `fips`, so this is all that is tested of that remedy.
#[test]
fn remedies_name_pages_and_a_feature_that_exist() {
    let read = |path: &str| fs::read_to_string(format!("{}/{path}", env!("AESP_REPOSITORY"))).expect(path);
    for check in CHECKS.iter() {
        let causes = check.causes.iter().map(|cause| cause.remedy.clone());
        for remedy in causes.chain([check.remedy(0)]) {
            for path in remedy.split(['(', ')']).filter(|part| part.starts_with("docs/")) {
                assert!(!read(path).is_empty());
            }
        }
    }
    assert!(Check::find("fips-module").unwrap().remedy(0).contains("the feature fips"));
    assert!(read("docs/compliance/cryptography.md").contains("aesp-node --features fips"));
    let manifest: toml::Table = toml::from_str(&read("node/Cargo.toml")).unwrap();
    assert!(manifest["features"]["fips"].as_array().unwrap().contains(&"aws-lc-rs/fips".into()));
}

/// The check `policy-stages` asks for a setting under which a new version can't decide at once.
#[test]
fn a_remedy_that_applies_a_policy_names_its_stages() {
    for check in CHECKS.iter() {
        let causes = check.causes.iter().map(|cause| cause.remedy.clone());
        for remedy in causes.chain([check.remedy(0)]).filter(|remedy| remedy.contains("aesp policy apply")) {
            assert!(remedy.contains("aesp policy simulate") && remedy.contains("--shadow"), "{remedy}");
            assert!(!remedy.contains("--activate"), "{remedy}");
        }
    }
}

#[test]
fn a_check_names_what_fails_it() {
    let check = Check::find("api-key-age").unwrap();
    let age = |name: &str, ms| Fact::Measures(name.into(), ms);
    let limit = 90 * DAY_MS;
    let judged = |facts: &[Fact]| {
        let finding = Finding::of(check, facts, limit);
        let evidence = finding.evidence(check, limit, &Snapshot::empty(TenantId::PLATFORM));
        format!("{}; {}", finding.status(check, limit), evidence.join("; "))
    };
    let unknown = Fact::Unknown("unread".into());
    let ages = [age("new", limit), age("old", 91 * DAY_MS + 5), age("lost", NEVER), unknown.clone()];
    assert_eq!(judged(&ages), "fail; lost: never; old: 91d");
    assert_eq!(judged(&[age("new", limit), unknown]), "not_assessed; unread");
    assert_eq!(judged(&[]), "not_applicable; ");
    assert!(judged(&vec![age("a", 1); 12]).ends_with("a: 1ms; and 2 more"));
    check.read("90").expect_err("a number without a unit could be anything");
}

#[test]
fn facts_that_apply_the_limit_themselves_pass_no_stricter_one() {
    let check = Check::find("unused-accounts").unwrap();
    let finding = Finding::of(check, &[Fact::Is(true, "no account is unused".into())], 90 * DAY_MS);
    assert_eq!(finding.status(check, 90 * DAY_MS), "pass");
    assert_eq!(finding.status(check, 35 * DAY_MS), "not_assessed");
    let evidence = finding.evidence(check, 35 * DAY_MS, &Snapshot::empty(TenantId::PLATFORM));
    assert_eq!(check.remedy_for(&evidence, 35 * DAY_MS), "aesp compliance limit unused-accounts 35d");
}

#[test]
fn a_setting_beyond_the_limit_is_mended_before_what_it_has_issued() {
    for (id, setting, older) in [
        ("token-lifetime", "access tokens: 450s", "an older token of ann: 15m"),
        ("login-idle-timeout", "logins.idle_seconds: 450s", "an older token of ann: 15m"),
        ("session-lifetime", "sessions.max_lifetime_seconds: 450s", "the older session one: 15m"),
    ] {
        let check = Check::find(id).unwrap();
        assert_eq!(check.remedy_for(&[older.into(), setting.into()], 300_000), check.remedy(300_000));
        assert_ne!(check.remedy_for(&[older.into()], 300_000), check.remedy(300_000));
    }
}

#[test]
fn an_added_control_without_checks_is_not_assessed() {
    let text = "id='own'\nname='Own'\n[[controls]]\nid='A-1'\ntitle='Logins'\nresponsibility='product'";
    let framework = Framework::read(text).unwrap();
    let report = report(&framework, &timeline(vec![run(0, "pass")], 0, HOUR_MS));
    assert_eq!(report.controls[0].status, "not_assessed");
}

#[test]
fn a_period_with_a_gap_reports_the_gap() {
    let framework = Framework::read(OWN).unwrap();
    let status = |events: &[v1::AuditEvent], hours: (i64, i64)| {
        let report = report(&framework, &timeline(events.to_vec(), hours.0 * HOUR_MS, hours.1 * HOUR_MS));
        let gaps =
            Vec::from_iter(report.gaps.iter().map(|gap| (gap.start_ms / HOUR_MS, gap.end_ms / HOUR_MS)));
        (report.controls[0].status.clone(), gaps)
    };
    let mut events = [(0, "pass"), (24, "pass"), (96, "pass"), (100, "fail"), (101, "pass")]
        .map(|(hour, is)| run(hour * HOUR_MS, is));
    assert_eq!(status(&events, (1, 50)), ("pass".into(), vec![]));
    assert_eq!(status(&events, (1, 100)), ("gap".into(), vec![(50, 96)]));
    assert_eq!(status(&events, (96, 120)), ("fail".into(), vec![]));
    assert_eq!(status(&events, (101, 130)), ("gap".into(), vec![(127, 130)]));
    events[1].metadata.clear();
    assert_eq!(status(&events, (1, 50)), ("gap".into(), vec![(24, 50)]), "erased results show nothing");
}

proptest! {
    #[test]
    fn runs_and_gaps_tile_the_period_and_no_failure_is_lost(
        steps in prop::collection::vec((-2..40_i64, any::<bool>()), 0..12),
        start in 0..100_i64,
        length in 1..200_i64,
    ) {
        let end = (start + length) * HOUR_MS;
        let start = start * HOUR_MS;
        let mut at = 0;
        let events = Vec::from_iter(steps.iter().map(|(hours, fails)| {
            at += hours * HOUR_MS;
            run(at, if *fails { "fail" } else { "pass" })
        }));
        let fails = events.iter().zip(&steps).any(|(event, (_, fails))| *fails && (start..end).contains(&event.timestamp_ms));
        let timeline = timeline(events, start, end);
        prop_assert!(!fails || report(&Framework::read(OWN).unwrap(), &timeline).checks[0].status == "fail");
        prop_assert!(timeline.runs.iter().all(|run| run.end_ms - run.start_ms <= COVERS_MS));
        let mut parts = Vec::from_iter(timeline.runs.iter().map(|run| (run.start_ms, run.end_ms)));
        parts.extend(timeline.gaps.iter().map(|gap| (gap.start_ms, gap.end_ms)));
        parts.sort_unstable();
        prop_assert_eq!(parts.iter().try_fold(start, |at, part| (part.0 == at).then_some(part.1)), Some(end));
    }
}

#[test]
fn a_framework_is_read_as_editors_save_it_or_refused_with_its_cause() {
    assert_eq!(
        Framework::read(&format!("\u{feff}{}", OWN.replace('\n', "\r\n"))).unwrap(),
        Framework::read(OWN).unwrap()
    );
    for (from, to, cause) in [
        ("Admin_MFA", "mfa", "there is no check"),
        ("Shared", "operator", "with checks it is shared"),
        ("checks", "check", "unknown field"),
        ("\"own\"", "\"a b\"", "id has 1 to 63"),
    ] {
        let error = Framework::read(&OWN.replace(from, to)).unwrap_err();
        assert!(error.message().contains(cause), "{error}");
    }
}

#[test]
fn a_framework_s_limits_are_read_as_people_write_them_or_refused() {
    let with = |limits: &str| {
        let checks = "['admin-count', 'api-key-age', 'unused-accounts-disabled', 'admin-mfa']";
        Framework::read(&format!("{}[limits]\n{limits}", OWN.replace("[\"Admin_MFA\"]", checks)))
    };
    let framework = with("Admin_Count = 3\napi-key-age = '2w'").unwrap();
    assert_eq!(Vec::from_iter(framework.limits.values()), ["3", "14d"]);
    assert_eq!(Framework::read(&framework.to_toml()).unwrap(), framework);
    assert_eq!(serde_json::from_value::<Framework>(json!(framework)).unwrap(), framework);
    for (limits, cause) in [
        ("api-key-age = 90", "written like 365d"),
        ("admin-mfa = '1d'", "has no limit"),
        ("login-idle-timeout = '5m'", "no control has"),
        ("unused-accounts-disabled = '12h'", "no value of"),
        ("admin-count = 2\nadmin_count = 3", "named twice"),
    ] {
        let error = with(limits).unwrap_err();
        assert!(error.message().contains(cause), "{error}");
    }
}

#[test]
fn a_framework_s_text_stays_text() {
    let report = report(&Framework::read(OWN).unwrap(), &Timeline::default());
    let page = render::html(&report, &str::to_owned).unwrap();
    assert!(page.contains("alert(1)") && !page.contains("<script") && !page.contains("<b>Ours"));
    assert!(render::csv(&report).contains("\"'=1+1\""));
}

#[test]
fn rules_that_let_data_pass_weaken_a_preset() {
    let with = |rules| json!({ "presets": ["PCI"], "rules": rules });
    let allow = json!({ "action": "allow" });
    let redact = json!({ "action": "redact" });
    assert!(unmasks("pci", &with(json!([])), &json!({ "presets": ["gdpr"] })));
    assert!(unmasks("pci", &with(json!([redact, allow])), &with(json!([allow, redact]))));
    assert!(!unmasks("pci", &with(json!([allow])), &with(json!([allow]))));
    assert!(!unmasks("pci", &with(json!([allow])), &with(json!([redact]))));
    assert!(unmasks("pci", &with(json!([redact])), &with(json!([]))));

    let plain = json!({ "presets": ["pci"] });
    let entry = json!([{ "pointers": ["/content"] }]);
    for (list, value, weakens_if_added, weakens_if_removed) in [
        ("allow", entry, true, false),
        ("rule", json!([allow]), true, false),
        ("rules", json!([{ "action": "partial" }]), true, true),
        ("type", json!([{ "name": "ORDER" }]), true, true),
        ("name_tools", json!(["*"]), false, true),
        ("presets", json!(["pci", "gdpr"]), false, true),
    ] {
        let mut more = plain.clone();
        more[list] = value;
        assert_eq!(unmasks("pci", &plain, &more), weakens_if_added, "{list}");
        assert_eq!(unmasks("pci", &more, &plain), weakens_if_removed, "{list}");
    }
}

fn page(framework: &Framework) -> String {
    let Framework { id, name, source, controls, .. } = framework;
    let mut page = format!(
        "# {name}\n\n`aesp compliance report --framework {id}` reports on these controls with these [checks](checks.md).\n{MAPPING}\n{source}\n\n\
         | control | subject | responsibility | checks | the Host's part |\n|---|---|---|---|---|\n"
    );
    let (others, ours): (Vec<_>, Vec<_>) =
        controls.iter().partition(|control| control.responsibility == "operator");
    for one in ours {
        writeln!(
            page,
            "| {} | {} | {} | {} | {} |",
            one.id,
            one.title,
            one.responsibility,
            one.checks.join(", "),
            one.note
        )
        .unwrap();
    }
    let others = Vec::from_iter(others.iter().map(|control| control.id.as_str()));
    let lines = Vec::from_iter(others.chunks(10).map(|ids| ids.join(", ")));
    if !framework.limits.is_empty() {
        page += "\n## Limits\n\n| check | limit |\n|---|---|\n";
    }
    for (check, limit) in &framework.limits {
        writeln!(page, "| `{check}` | {limit} |").unwrap();
    }
    format!("{page}\n## The operator's alone\n\n{}.\n", lines.join(",\n"))
}

fn checks_page() -> String {
    let mut page = "# Checks\n\nThe [guide](../guides/compliance.md) says how they run. A profile sets the checks that name it, to the limit in brackets.\n\
                    A framework's page has the limits that it states, which replace these.\n\n\
                    | check | of | passes if | limit | profiles | remedy |\n|---|---|---|---|---|---|\n"
        .to_owned();
    for check in CHECKS.iter() {
        let profiles = PROFILES.iter().filter(|profile| profile.enforces(&check.id));
        let profiles = profiles.map(|one| {
            one.limit(check).map_or_else(|| one.name.clone(), |limit| format!("{} ({limit})", one.name))
        });
        let scope = if check.platform { "platform" } else { "tenant" };
        let limit = check.strictest([].into_iter());
        let profiles = Vec::from_iter(profiles).join(", ");
        let remedy = check.remedy(limit);
        writeln!(
            page,
            "| `{}` | {scope} | {} | {} | {profiles} | {remedy} |",
            check.id,
            check.title,
            check.show(limit)
        )
        .unwrap();
    }
    page += "\n## What a pass doesn't show\n\n| check | limit |\n|---|---|\n";
    let limits: BTreeMap<String, String> = toml::from_str(include_str!("../data/blind_spots.toml")).unwrap();
    for (id, limit) in limits {
        writeln!(page, "| `{}` | {limit} |", Check::find(&id).unwrap().id).unwrap();
    }
    page
}

#[test]
fn the_pages_are_generated_from_the_data_files() {
    let pages = BUILT_IN
        .iter()
        .map(|framework| (framework.id.as_str(), page(framework)))
        .chain([("checks", checks_page())]);
    for (name, page) in pages {
        let path = format!("{}/docs/compliance/{name}.md", env!("AESP_REPOSITORY"));
        if std::env::var_os("AESP_WRITE_PAGES").is_some() {
            fs::write(&path, &page).unwrap();
        }
        assert!(
            fs::read_to_string(&path).unwrap() == page,
            "{path} is out of date: run this test with AESP_WRITE_PAGES=1"
        );
    }
}
