//! Runs a policy's tests against that policy alone.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use aesp_proto::{Entropy, PrincipalId, Revision, TokenId};

use super::{Case, Contracts, EPOCH, TENANT, Table, Verdict, contract};
use crate::{
    Assignment, Deadline, Decision, Error, Parts, Question, Role, Snapshot, StoredPolicy, authorize,
};

/// The longest table, and the most tests in it.
const MAX_TABLE_BYTES: usize = 64 * 1024;
const MAX_CASES: usize = 500;
/// The processor time that all tests of a policy may take.
const TIME_LIMIT: Duration = Duration::from_millis(250);
const TESTED: TokenId = TokenId::from_bytes([0; 16]);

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
            // The roles of a test grant nothing, so such a forbid is not the denial's cause.
            Decision::Denied(denied) if denied.has_liftable_forbid => Verdict::Forbid,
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
