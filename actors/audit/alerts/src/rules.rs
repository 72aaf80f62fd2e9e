//! A tenant's effective rules: its own, and the built-in ones with its overrides.

use std::{
    collections::BTreeSet,
    sync::{Arc, OnceLock},
};

use aesp_proto::TenantId;

use crate::{
    Match,
    document::{Document, RuleForm, TestForm, Tuning},
    rule::Rule,
};

/// The rules that hold for a tenant.
#[derive(Clone, Debug, Default)]
pub(crate) struct Rules {
    rules: Vec<(RuleForm, bool, Arc<Rule>)>,
}

/// The most rules of a tenant's own, and the most groups that they may have together.
const RULES: usize = 100;
const ALL_GROUPS: usize = 50_000;
/// The most times that the groups of its `distinct` and `sequence` rules may keep together.
const ALL_TIMES: usize = 1_500_000;
const REGEXES: usize = 300;
const TESTS: usize = 200;
/// The built-in rules that hold only if a document has a table or a test for them, because ordinary work fires them too.
pub const OFF_BY_DEFAULT: [&str; 1] = ["agent-destruction"];

#[derive(serde::Deserialize)]
#[serde(deny_unknown_fields)]
struct BuiltIn {
    everywhere: Vec<RuleForm>,
    platform: Vec<RuleForm>,
}

impl BuiltIn {
    /// Returns those of a tenant; the rules about the Host itself are the platform's.
    fn of(&self, tenant: TenantId) -> impl Iterator<Item = &RuleForm> {
        self.everywhere.iter().chain(self.platform.iter().filter(move |_| tenant == TenantId::PLATFORM))
    }
}

/// Returns the built-in rules of a tenant.
fn built_in(tenant: TenantId, document: &Document) -> Vec<RuleForm> {
    static READ: OnceLock<[BuiltIn; 2]> = OnceLock::new();
    let [general, threats] = READ.get_or_init(|| {
        [include_str!("builtin.toml"), include_str!("threats.toml")]
            .map(|text| toml::from_str(text).expect("it is tested"))
    });
    // A document from before the threat rules, or the rule for receivers, may use one of their names, and stays valid.
    let is_free = |rule: &&RuleForm| document.rules.iter().all(|own| own.name != rule.name);
    let general = general.of(tenant).filter(|rule| rule.name != crate::monitor::RULE || is_free(rule));
    general.chain(threats.of(tenant).filter(is_free)).cloned().collect()
}

impl Rules {
    /// Puts the rules of a document together with the built-in ones.
    ///
    /// # Errors
    /// What makes no sense, and where.
    pub(crate) fn compile(tenant: TenantId, document: &Document) -> Result<Self, String> {
        if document.rules.len() > RULES || document.tests.len() > TESTS {
            return Err(format!("there are more than {RULES} rules or {TESTS} tests"));
        }
        let exceptions = document.builtin.values().filter_map(|tuning| tuning.except.as_ref());
        let regexes: usize =
            document.rules.iter().map(RuleForm::regexes).chain(exceptions.map(Match::regexes)).sum();
        if regexes > REGEXES {
            return Err(format!("the rules have {regexes} regular expressions, more than {REGEXES}"));
        }
        let mut rules = Vec::new();
        let given = built_in(tenant, document);
        if let Some(unknown) =
            document.builtin.keys().find(|name| given.iter().all(|rule| rule.name != **name))
        {
            let names: Vec<&str> = given.iter().map(|rule| rule.name.as_str()).collect();
            return Err(format!(
                "`builtin.{unknown}`: no built-in rule is called so; there are {}",
                names.join(", ")
            ));
        }
        for mut form in given {
            let tuning = document.builtin.get(&form.name);
            let is_off = match tuning {
                Some(tuning) => tuning.enabled == Some(false),
                None => OFF_BY_DEFAULT.contains(&form.name.as_str()) && !is_tested(document, &form.name),
            };
            if is_off {
                continue;
            }
            if let Some(tuning) = tuning {
                tune(&mut form, tuning);
            }
            let mut rule = form.compile().map_err(|why| format!("`builtin.{}`: {why}", form.name))?;
            // Built-in rules use `all` to leave out events that later releases added. What they counted before stays valid.
            let events = Match { all: Vec::new(), ..form.events.clone() };
            rule.fingerprint = RuleForm { events, ..form.clone() }.fingerprint();
            rules.push((form, true, Arc::new(rule)));
        }
        for form in &document.rules {
            let rule = form.compile().map_err(|why| format!("rule `{}`: {why}", form.name))?;
            rules.push((form.clone(), false, Arc::new(rule)));
        }
        rules.sort_by(|(a, ..), (b, ..)| a.name.cmp(&b.name));
        if let Some(pair) = rules.windows(2).find(|pair| pair[0].0.name == pair[1].0.name) {
            return Err(format!("two rules are called `{}`, which may be a built-in one", pair[0].0.name));
        }
        let groups: usize =
            rules.iter().filter(|(_, built_in, _)| !built_in).map(|(.., rule)| rule.max_groups).sum();
        if groups > ALL_GROUPS {
            return Err(format!("`max_groups` of all rules is {groups} together, more than {ALL_GROUPS}"));
        }
        let own = rules.iter().filter(|(_, built_in, _)| !built_in);
        let times: usize = own.map(|(.., rule)| rule.max_groups * rule.condition.times()).sum();
        if times > ALL_TIMES {
            return Err(format!(
                "`max_groups` times the counts of all `distinct` and `sequence` rules is {times}, more than {ALL_TIMES}: lower `max_groups`"
            ));
        }
        Ok(Self { rules })
    }

    /// Returns the rules, in the order of their names.
    pub(crate) fn all(&self) -> impl Iterator<Item = &Arc<Rule>> {
        self.rules.iter().map(|(.., rule)| rule)
    }

    /// Returns the rules as they are written, and whether each is built in.
    pub(crate) fn forms(&self) -> impl Iterator<Item = (&RuleForm, bool)> {
        self.rules.iter().map(|(form, built_in, _)| (form, *built_in))
    }

    pub(crate) fn find(&self, name: &str) -> Option<(&RuleForm, bool)> {
        self.forms().find(|(form, _)| form.name == name)
    }

    pub(crate) fn len(&self) -> usize {
        self.rules.len()
    }

    /// Returns every receiver that a rule names.
    pub(crate) fn receivers(&self) -> BTreeSet<&str> {
        let all = self.rules.iter().flat_map(|(form, ..)| {
            let later = form.escalate.iter().flat_map(|step| &step.receivers);
            form.receivers.iter().chain(later)
        });
        all.map(String::as_str).collect()
    }
}

fn is_tested(document: &Document, rule: &str) -> bool {
    document.tests.iter().flat_map(TestForm::named_rules).any(|name| name == rule)
}

fn tune(form: &mut RuleForm, tuning: &Tuning) {
    let Tuning {
        enabled: _,
        severity,
        count,
        window,
        hold,
        keep_firing_for,
        receivers,
        escalate,
        repeat,
        except,
    } = tuning;
    form.severity = severity.or(form.severity);
    form.count = count.or(form.count);
    form.window = window.or(form.window);
    form.hold = hold.unwrap_or(form.hold);
    form.keep_firing_for = keep_firing_for.or(form.keep_firing_for);
    form.repeat = repeat.or(form.repeat);
    if let Some(receivers) = receivers {
        form.receivers.clone_from(receivers);
    }
    if let Some(escalate) = escalate {
        form.escalate.clone_from(escalate);
    }
    if let Some(except) = except {
        // No built-in rule leaves anything out by itself, as is tested.
        form.events.except = Some(Box::new(except.clone()));
    }
}

#[cfg(test)]
mod tests {
    use aesp_proto::{
        AlertId, Timestamp,
        v1::{AuditEvent, EventType, Outcome},
    };

    use super::*;
    use crate::{
        table,
        tenant_alerts::{Changes, TenantAlerts},
    };

    #[test]
    fn the_built_in_rules_make_sense_and_say_what_to_do() {
        for tenant in [TenantId::PLATFORM, TenantId::from_bytes([1; 16])] {
            let rules = Rules::compile(tenant, &Document::default()).unwrap();
            assert!(rules.len() >= 4);
            for (form, built_in) in rules.forms() {
                assert!(built_in && form.description.len() > 20, "{}", form.name);
                assert!(form.events.except.is_none(), "{}: tuning would replace it", form.name);
                assert!(form.annotations.contains_key("summary") && form.severity.is_some(), "{}", form.name);
            }
        }
    }

    #[test]
    fn the_built_in_rules_pass_their_tests() {
        let text = concat!(include_str!("builtin_tests.toml"), include_str!("threats_tests.toml"));
        let document = Document::read(text).unwrap();
        let rules = Rules::compile(TenantId::PLATFORM, &document).unwrap();
        let failed = table::run(TenantId::PLATFORM, &rules, &document.tests);
        assert!(failed.is_empty(), "{failed:#?}");
        let named: BTreeSet<&str> = document
            .tests
            .iter()
            .flat_map(|test| test.expect.iter().map(|expect| expect.rule.as_str()))
            .collect();
        for (form, _) in rules.forms() {
            assert!(named.contains(form.name.as_str()), "{} has no test", form.name);
        }
    }

    #[test]
    fn threat_rules_are_tagged_and_documented() {
        let rules = Rules::compile(TenantId::PLATFORM, &Document::default()).unwrap();
        let guide = include_str!("../../../../docs/guides/alerts.md");
        let threats: Vec<_> = rules.all().filter(|rule| rule.labels.contains_key("threat")).collect();
        assert!(threats.len() >= 20);
        for rule in threats {
            let [threat, atlas, owasp] = ["threat", "atlas", "owasp"].map(|name| rule.labels[name].as_str());
            let row = guide
                .lines()
                .rfind(|line| line.starts_with(&format!("| `{}`", rule.name)))
                .unwrap_or_default();
            assert!(threat == "true" && row.ends_with(&format!("| {atlas} | {owasp} |")), "{}", rule.name);
        }
    }

    #[test]
    fn a_successful_call_makes_no_state() {
        let rules = Rules::compile(TenantId::PLATFORM, &Document::default()).unwrap();
        let mut alerts = TenantAlerts::new(TenantId::PLATFORM, rules.into(), Arc::default(), Timestamp(0));
        let call = AuditEvent {
            event_type: EventType::ToolInvocation.into(),
            action: "tool.invoke".into(),
            outcome: Outcome::Success.into(),
            principal_id: "prn_aaaaaaaaaaaaaaaaaaaaaaaaaa".into(),
            resource: "tool:echo@1.0.0".into(),
            source_ip: "192.0.2.1".into(),
            ..AuditEvent::default()
        };
        let mut changes = Changes::default();
        alerts.observe(&call, &mut |_| AlertId::from_bytes([1; 16]), &mut changes);
        assert!(changes.is_empty() && alerts.is_idle());
    }

    #[test]
    fn destructive_findings_alone_fire_nothing_by_default() {
        let text = r#"
            [[tests]]
            name = "destructive"
            events = [
              { at = "0s", action = "tool.screen", principal = "prn_a", session = "ses_a" },
              { at = "1s", action = "threat.provenance", principal = "prn_a", session = "ses_a", fields = { finding = "destructive" }, repeat = 50 },
            ]
            expect = []"#;
        let document = Document::read(text).unwrap();
        let rules = Rules::compile(TenantId::PLATFORM, &document).unwrap();
        assert_eq!(table::run(TenantId::PLATFORM, &rules, &document.tests), []);
    }

    #[test]
    fn a_document_that_names_a_rule_which_is_off_by_default_turns_it_on() {
        let test = "[[tests]]\nname = \"t\"\nexpect = [{ rule = \"agent-destruction\" }]\n";
        let switched_off = format!("{test}[builtin.agent-destruction]\nenabled = false");
        for (text, is_on) in [
            ("", false),
            ("[builtin.agent-destruction]\ncount = 5", true),
            (test, true),
            (switched_off.as_str(), false),
        ] {
            assert_eq!(compiled(text).unwrap().find("agent-destruction").is_some(), is_on, "{text}");
        }
    }

    /// Stored groups carry these; with another fingerprint, an upgrade would end their alerts.
    #[test]
    fn fingerprints_are_those_of_released_versions() {
        let rules = Rules::compile(TenantId::PLATFORM, &Document::default()).unwrap();
        for (name, fingerprint) in
            [("failed-authentications", "11c9be8ca6a7f12e"), ("backup-overdue", "bd805e3535fd61d6")]
        {
            assert_eq!(rules.all().find(|rule| rule.name == name).unwrap().fingerprint, fingerprint);
        }
    }

    #[test]
    fn an_own_rule_replaces_a_threat_rule_of_its_name() {
        let rules =
            compiled("[[rules]]\nname = \"credential-stuffing\"\ncount = 7\nwindow = \"5m\"").unwrap();
        let (form, built_in) = rules.find("credential-stuffing").unwrap();
        assert_eq!((form.count, built_in), (Some(7), false));
    }

    fn compiled(text: &str) -> Result<Rules, String> {
        Rules::compile(TenantId::from_bytes([1; 16]), &Document::read(text)?)
    }

    #[test]
    fn built_in_rules_are_tuned_and_switched_off() {
        let rules = compiled("[builtin.repeated-denials]\ncount = 99\nreceivers = [\"soc\"]").unwrap();
        let (form, _) = rules.find("repeated-denials").unwrap();
        assert_eq!((form.count, &form.receivers), (Some(99), &vec!["soc".to_owned()]));
        assert!(rules.receivers().contains("soc"));
        let fewer = compiled("[builtin.repeated-denials]\nenabled = false").unwrap();
        assert_eq!((fewer.len() + 1, fewer.find("repeated-denials").is_none()), (rules.len(), true));
    }

    #[test]
    fn mistakes_are_named() {
        let rule = |more: &str| format!("[[rules]]\nname = \"r\"\n{more}");
        for (text, why) in [
            ("[builtin.nothing]".to_owned(), "repeated-denials"),
            ("[builtin.backup-failed]".to_owned(), "no built-in rule"),
            (rule("count = 1"), "`window`"),
            (rule("window = \"5m\""), "`count`"),
            (rule("count = 1\nwindow = \"5x\""), "5m"),
            (rule("count = 1\nwindow = \"5m\"\nratio = 0.5"), "`ratio` does not go"),
            (rule("kind = \"ratio\"\nratio = 2.0\nwindow = \"5m\"\nof = {}"), "up to 1"),
            (rule("kind = \"ratio\"\nratio = 0.5\nwindow = \"5m\""), "`of` is missing"),
            (rule("kind = \"first_seen\""), "what is new"),
            (rule("kind = \"distinct\"\ncount = 2\nwindow = \"5m\""), "`distinct` is missing"),
            (rule("kind = \"distinct\"\ndistinct = \"tool\"\ncount = 1001\nwindow = \"5m\""), "1 to 1000"),
            (
                rule(
                    "kind = \"distinct\"\ndistinct = \"tool\"\ncount = 1000\nwindow = \"5m\"\nmax_groups = 2000",
                ),
                "lower `max_groups`",
            ),
            (rule("kind = \"sequence\"\nwindow = \"5m\""), "`steps` has"),
            (
                rule("kind = \"sequence\"\nwindow = \"5m\"\nsteps = [{ events = {}, count = 0 }]"),
                "step 1: `count`",
            ),
            (
                rule(
                    "kind = \"sequence\"\nwindow = \"5m\"\nsteps = [{ events = {}, count = 1000 }, { events = {} }]",
                ),
                "1000 events",
            ),
            (rule("count = 1\nwindow = \"5m\"\nany_order = true"), "`any_order` does not go"),
            (
                rule(&"[[rules.events.any]]\nregex = { tool = \"a\" }\n".repeat(301)),
                "301 regular expressions",
            ),
            (rule("kind = \"first_seen\"\ngroup_by = [\"tool\"]\nfor = \"5m\""), "`for`"),
            (
                rule("kind = \"absence\"\nwindow = \"5m\"\narmed = \"at_once\"\ngroup_by = [\"tool\"]"),
                "at_once",
            ),
            (rule("count = 1\nwindow = \"5m\"\ngroup_by = [\"color\"]"), "color"),
            (rule("count = 1\nwindow = \"5m\"\nlabels = { tenant = \"x\" }"), "`labels.tenant`"),
            (rule("count = 1\nwindow = \"5m\"\nannotations = { summary = \"{color}\" }"), "color"),
            (rule("count = 1\nwindow = \"5m\"\nescalate = [{ after = \"5m\", receivers = [] }]"), "escalate"),
            (rule("count = 1\nwindow = \"5m\"\nmax_groups = 1000000"), "max_groups"),
            (rule("count = 1\nwindow = \"5m\"\ncolour = 1"), "colour"),
            ("[[rules]]\nname = \"a b\"".to_owned(), "`name`"),
            ("[[rules]]\nname = \"repeated-denials\"\ncount = 1\nwindow = \"5m\"".to_owned(), "two rules"),
        ] {
            let error = compiled(&text).unwrap_err();
            assert!(error.contains(why), "{text}: {error}");
        }
    }

    #[test]
    fn json_says_the_same_as_toml() {
        let toml = "[[rules]]\nname = \"r\"\ncount = 3\nwindow = \"5m\"\nfor = \"1m\"";
        let json = r#"{"rules":[{"name":"r","count":3,"window":"5m","for":"1m"}]}"#;
        assert_eq!(Document::read(toml).unwrap(), Document::read(json).unwrap());
        let again = serde_json::to_string(&Document::read(toml).unwrap()).unwrap();
        assert_eq!(Document::read(&again).unwrap(), Document::read(toml).unwrap());
    }
}
