//! Unit tests of a policy: tables stored with its text that give the expected decisions.

mod contract;

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
    sync::Arc,
    time::Duration,
};

use aesp_proto::{Entropy, PrincipalId, Revision, SessionId, TenantId, Timestamp, TokenId};
use serde::{Deserialize, Serialize};
use time::{OffsetDateTime, format_description::well_known::Rfc3339};
use toml::Value;

pub use self::contract::Contracts;
use crate::{
    Act, Assignment, CallName, Data, Deadline, Decision, Error, Found, Full, History, OwnedResource, Parts,
    PolicyArguments, PolicyValue, Question, Role, Snapshot, StoredPolicy, Tool, authorize,
    enumerations::{BUDGET_STATES, CLASSIFICATIONS, EFFECTS, ENVIRONMENTS, RISKS, canonicalize},
    risk_score,
    schema::{Target, vocabulary},
    threat_flags,
};

/// The longest table, and the most tests in it.
const MAX_TABLE_BYTES: usize = 64 * 1024;
const MAX_CASES: usize = 500;

/// The tests of a policy, written as `[[test]]` tables.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Table {
    #[serde(default)]
    test: Vec<Case>,
}

/// One question, and what the policy must say to it.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    name: String,
    expect: Verdict,
    #[serde(default = "invoke")]
    action: String,
    /// Of the principal who asks.
    #[serde(default)]
    roles: Vec<String>,
    #[serde(default = "service_account")]
    principal_kind: String,
    #[serde(default = "tool")]
    tool: String,
    version: Option<String>,
    effects: Option<String>,
    risk: Option<String>,
    classification: Option<String>,
    #[serde(default)]
    tags: Vec<String>,
    /// Whether the session of a question about one is the principal's own.
    #[serde(default = "yes")]
    own_session: bool,
    /// By JSON pointer, as the contract makes them visible.
    #[serde(default)]
    arguments: BTreeMap<String, Value>,
    /// Of the data in the arguments.
    #[serde(default)]
    labels: BTreeSet<String>,
    data_classification: Option<String>,
    /// RFC 3339.
    #[serde(default)]
    now: Option<String>,
    #[serde(default)]
    source_ip: Option<IpAddr>,
    #[serde(default)]
    depth: u32,
    /// What the session did before.
    #[serde(default)]
    history: Vec<Earlier>,
    #[serde(default)]
    environment: Option<String>,
    #[serde(default)]
    budget: Option<String>,
    #[serde(default, alias = "threatFlags")]
    threat_flags: Vec<String>,
    #[serde(default, alias = "riskScore")]
    risk_score: i64,
    /// What is to become of the data of a question about them.
    #[serde(default)]
    data: Data,
}

/// Calls that a session made before the one that a test asks about.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Earlier {
    tool: String,
    #[serde(default = "internal")]
    classification: String,
    #[serde(default)]
    tags: Vec<String>,
    /// Of the data in its result.
    #[serde(default)]
    labels: BTreeSet<String>,
    #[serde(default)]
    seconds_ago: u32,
    #[serde(default = "once")]
    times: u16,
}

/// What one policy says to a question.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "snake_case")]
enum Verdict {
    Permit,
    Forbid,
    /// It does not apply.
    Nothing,
}
aesp_proto::any_case!(Verdict);

fn invoke() -> String {
    "tool.invoke".into()
}
fn service_account() -> String {
    "SERVICE_ACCOUNT".into()
}
fn tool() -> String {
    "tool".into()
}
fn internal() -> String {
    "INTERNAL".into()
}
fn yes() -> bool {
    true
}
fn once() -> u16 {
    1
}

/// Runs the tests of a policy against its text alone: no role grants anything, no other policy takes part. Returns which failed,
/// and how.
///
/// # Errors
/// [`Error::Invalid`] if the table can't be read, [`Error::InvalidPolicy`] if the text is no policy.
pub fn run_tests(text: &str, table: &str) -> Result<Vec<String>, Error> {
    run_tests_against(text, table, &|_, _| None)
}

/// As [`run_tests`], with each test of a tool that is in service decided by that tool's contract.
///
/// # Errors
/// As [`run_tests`].
pub fn run_tests_against(text: &str, table: &str, contracts: Contracts<'_>) -> Result<Vec<String>, Error> {
    if table.len() > MAX_TABLE_BYTES {
        return Err(Error::Invalid(format!("the tests are longer than {MAX_TABLE_BYTES} bytes")));
    }
    let mut table: Table = toml::from_str(table).map_err(|error| {
        let before = error.span().and_then(|span| table.get(..span.start)).unwrap_or_default();
        Error::Invalid(format!("the tests, line {}: {}", before.matches('\n').count() + 1, error.message()))
    })?;
    if table.test.len() > MAX_CASES {
        return Err(Error::Invalid(format!("a policy has at most {MAX_CASES} tests")));
    }
    table.test.iter_mut().for_each(Case::canonicalize);
    let questions = table.test.iter().zip(0_u32..).map(|(case, number)| case.question(number));
    let questions = questions.collect::<Result<Vec<_>, _>>()?;
    let policy =
        StoredPolicy::new(TESTED, "tested", text.to_owned(), PrincipalId::from_bytes([0; 16]), EPOCH)?;
    let snapshot = alone(policy, &table.test, &questions)?;
    let tested: Arc<str> = TESTED.to_string().into();
    let entropy = Entropy::from_seed(0);
    let mut failed = Vec::new();
    let deadline = Deadline::after(TIME_LIMIT);
    for (case, question) in table.test.iter().zip(&questions) {
        deadline.check().map_err(|why| Error::Invalid(format!("the tests were broken off: {why}")))?;
        let environment = case.environment.as_deref().unwrap_or(snapshot.environment());
        let budget = case.budget.as_deref().unwrap_or(snapshot.budget());
        let snapshot = snapshot.clone().in_environment(environment).with_budget(budget);
        let real = match case.by_contract(question, contracts) {
            Ok(real) => real,
            Err(why) => {
                failed.push(format!("{}: {why}", case.name));
                continue;
            }
        };
        let request = real.as_ref().map_or_else(|| question.as_request(), contract::Call::as_request);
        let decision = authorize(&snapshot, &entropy, &request);
        if let Some(error) = decision.basis().errors.first() {
            failed.push(format!("{}: it could not be evaluated: {error}", case.name));
            continue;
        }
        let said = match &decision {
            _ if !decision.basis().policies.contains(&tested) => Verdict::Nothing,
            Decision::Permit(_) => Verdict::Permit,
            _ => Verdict::Forbid,
        };
        if said != case.expect {
            failed.push(format!("{}: it says {}, not {}", case.name, said.as_str(), case.expect.as_str()));
        }
    }
    Ok(failed)
}

/// The processor time that all tests of a policy may take.
const TIME_LIMIT: Duration = Duration::from_millis(250);
const TESTED: TokenId = TokenId::from_bytes([0; 16]);
const TENANT: TenantId = TenantId::from_bytes([1; 16]);
const EPOCH: Timestamp = Timestamp(1_767_225_600_000);

/// Returns the snapshot of a tenant with nothing but the policy, in which each question's principal has its roles.
fn alone(policy: StoredPolicy, cases: &[Case], questions: &[Question]) -> Result<Snapshot, Error> {
    let names: BTreeSet<&String> = cases.iter().flat_map(|case| &case.roles).collect();
    let bare = |name: &&String| Role {
        name: (*name).clone(),
        description: String::new(),
        inherits: Vec::new(),
        grants: Vec::new(),
        prefixes: BTreeSet::new(),
        built_in: false,
    };
    let roles: Vec<_> = names.iter().map(bare).collect();
    roles.iter().try_for_each(Role::check)?;
    let given = cases.iter().zip(questions).flat_map(|(case, question)| {
        let one = move |role: &String| Assignment {
            principal: question.principal,
            role: role.clone(),
            expires_at: None,
            condition: None,
            origin: None,
        };
        case.roles.iter().map(one)
    });
    let assignments = given.collect();
    Snapshot::from_parts(
        TENANT,
        Revision(0),
        Parts { roles, assignments, policies: vec![policy], ..Parts::default() },
    )
}

impl Verdict {
    fn as_str(self) -> &'static str {
        match self {
            Self::Permit => "permit",
            Self::Forbid => "forbid",
            Self::Nothing => "nothing",
        }
    }
}

impl Case {
    /// Spells its enumerated values as real requests do.
    fn canonicalize(&mut self) {
        for (given, values) in [
            (&mut self.effects, EFFECTS),
            (&mut self.risk, RISKS),
            (&mut self.classification, CLASSIFICATIONS),
            (&mut self.data_classification, CLASSIFICATIONS),
            (&mut self.environment, ENVIRONMENTS),
            (&mut self.budget, BUDGET_STATES),
        ] {
            if let Some(text) = given {
                canonicalize(text, values);
            }
        }
        self.principal_kind.make_ascii_uppercase();
        for earlier in &mut self.history {
            canonicalize(&mut earlier.classification, CLASSIFICATIONS);
        }
    }

    fn history(&self, now: Timestamp) -> Result<History, Full> {
        let mut earlier: Vec<_> = self.history.iter().collect();
        earlier.sort_by_key(|earlier| std::cmp::Reverse(earlier.seconds_ago));
        let calls = earlier.into_iter().flat_map(|earlier| (0..earlier.times).map(move |_| earlier));
        calls.enumerate().try_fold(History::default(), |history, (number, earlier)| {
            let act = Act {
                name: CallName::new(&number.to_string(), &[0; 32]),
                tool: earlier.tool.clone(),
                classification: earlier.classification.clone(),
                tags: earlier.tags.clone(),
            };
            let history = history.with(&act, Timestamp(now.0 - i64::from(earlier.seconds_ago) * 1_000))?;
            let read = Found { labels: earlier.labels.clone(), classification: None };
            Ok(history.having_read(&read).unwrap_or(history))
        })
    }

    fn question(&self, number: u32) -> Result<Question, Error> {
        let wrong = |why: String| Error::Invalid(format!("test {:?}: {why}", self.name));
        let Some((_, action)) = vocabulary().action(&self.action) else {
            return Err(wrong(format!("there is no action {:?}", self.action)));
        };
        let mut id = [2; 16];
        id[..4].copy_from_slice(&number.to_be_bytes());
        let principal = PrincipalId::from_bytes(id);
        let now = match &self.now {
            None => EPOCH,
            Some(text) => {
                let at = OffsetDateTime::parse(text, &Rfc3339)
                    .map_err(|_| wrong("now is written as 2026-01-31T09:00:00Z".into()))?;
                Timestamp(i64::try_from(at.unix_timestamp_nanos() / 1_000_000).unwrap_or_default())
            }
        };
        let resource = match action.target {
            Target::Tenant => OwnedResource::Tenant(TENANT),
            Target::Data => OwnedResource::Data(
                TENANT,
                Data {
                    classification: self.classification.clone().unwrap_or_else(internal),
                    ..self.data.clone()
                },
            ),
            Target::Session => {
                let owner = if self.own_session { principal } else { PrincipalId::from_bytes([3; 16]) };
                OwnedResource::Session { id: SessionId::from_bytes([4; 16]), owner, tenant: TENANT }
            }
            Target::Tool => OwnedResource::Tool(Tool {
                tenant: TENANT,
                name: self.tool.clone(),
                version: self.version.as_deref().unwrap_or("1.0.0").to_owned(),
                effects: self.effects.as_deref().unwrap_or("READ_ONLY").to_owned(),
                risk: self.risk.as_deref().unwrap_or("LOW").to_owned(),
                classification: self.classification.clone().unwrap_or_else(internal),
                tags: self.tags.clone(),
                required_roles: Vec::new(),
                development: false,
            }),
        };
        let arguments = self.arguments.iter().map(|(path, value)| Some((path.clone(), argument(value)?)));
        let arguments: Option<PolicyArguments> = arguments.collect();
        let arguments = arguments.ok_or_else(|| {
            wrong("an argument is a text, a number, true or false, or a list of texts".into())
        })?;
        let flags = threat_flags(self.threat_flags.iter().map(String::as_str)).map_err(wrong)?;
        if !flags.is_empty() && action.target != Target::Tool {
            return Err(wrong("threat_flags go with an action on a tool".into()));
        }
        let score = risk_score(self.risk_score).ok_or_else(|| wrong("risk_score is from 0 to 100".into()))?;
        Ok(Question {
            principal,
            principal_kind: self.principal_kind.clone(),
            tenant: TENANT,
            on_behalf_of: None,
            action: self.action.clone(),
            resource,
            now,
            source_ip: self.source_ip,
            session: Some(SessionId::from_bytes([4; 16])),
            depth: self.depth,
            arguments: Some(arguments),
            history: Some(self.history(now).map_err(|full| wrong(full.to_string()))?),
            found: Found { labels: self.labels.clone(), classification: self.data_classification.clone() },
            threat_flags: flags,
            risk_score: score,
            authentication: None,
        })
    }
}

/// Reads an argument; one with a point is a decimal.
fn argument(value: &Value) -> Option<PolicyValue> {
    Some(match value {
        Value::String(text) => PolicyValue::String(text.clone()),
        Value::Integer(number) => PolicyValue::Long(*number),
        Value::Boolean(truth) => PolicyValue::Bool(*truth),
        Value::Float(number) => PolicyValue::Decimal((number * 10_000.0).round() as i64),
        Value::Array(items) => {
            let texts = items.iter().map(|item| item.as_str().map(str::to_owned));
            PolicyValue::Set(texts.collect::<Option<_>>()?)
        }
        Value::Datetime(_) | Value::Table(_) => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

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
}
