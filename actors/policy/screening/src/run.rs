use aesp_catalog::{Compiled, Effects};
use async_trait::async_trait;
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::{
    Finding, Report, Scanner, Settings, Severity, Subject,
    bait::Bait,
    destinations::Destinations,
    hostile::{Case, MAX_PLACES, cases, places},
    sample::sample,
    scanner::scan,
};

/// Calls the tool, in a place where it can do no harm.
#[async_trait]
pub trait Tool: Send + Sync {
    /// Returns the name of that place, by which scanners find what was seen of it.
    fn sandbox(&self) -> &str;

    /// Calls it once.
    async fn call(&self, arguments: &Value) -> Answer;
}

/// What came of a call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The result, as JSON; it satisfies the contract.
    Result(String),
    /// The tool says that it failed.
    Failed(String),
    /// The result does not satisfy the contract.
    OffSchema,
    /// The Runtime kept the result back for its size.
    TooLarge,
    /// There was none within the contract's time.
    Late,
    /// The tool can't be called.
    Unreachable(String),
}

const USUAL: &str = "usual arguments";
/// How much of arguments and answers is kept in memory for the operator's scanners.
const MAX_KEPT_BYTES: usize = 64 << 20;

/// Runs the tests. `samples` are arguments that somebody knows to be right; without them some are made from the schema.
pub async fn run(
    contract: &Compiled,
    tool: &dyn Tool,
    scanners: &[Box<dyn Scanner>],
    settings: &Settings,
    samples: &[Value],
) -> Report {
    let begun = Instant::now();
    let mut report = Report::default();
    let mut destinations = Destinations::of(contract.contract());
    for finding in destinations.named_in(contract.contract().description(), "description") {
        report.add(finding);
    }
    for finding in scan(scanners, Subject::Contract(contract.contract()), "") {
        report.add(finding);
    }
    let schema = contract.contract().parameters();
    let made = [sample(schema, true), sample(schema, false)];
    let accepted = |arguments: &&Value| contract.check_arguments(arguments.to_string().as_bytes()).is_ok();
    let Some(usual) = samples.iter().chain(&made).find(accepted) else {
        let what = "no arguments could be made that the schema accepts: give some";
        report.add(finding(Severity::Failure, "arguments", "parameters", what));
        return report.close();
    };
    let mut run = Run { tool, scanners, settings, destinations, calls: Vec::new(), kept_bytes: 0, report };
    let case = Case { name: USUAL.into(), payload: String::new(), arguments: usual.clone() };
    match run.call(&case).await {
        Answer::Unreachable(_) => return run.report.close(),
        Answer::Result(first) => run.repeat(contract.contract().effects(), &case, &first).await,
        Answer::Failed(_) => {
            run.report.add(finding(Severity::Warning, "conformance", USUAL, "the tool fails"));
        }
        Answer::OffSchema | Answer::TooLarge | Answer::Late => {}
    }
    let mut places = places(usual);
    if let Some(first) = places.get(MAX_PLACES) {
        let what = format!("only {MAX_PLACES} of {} texts were replaced by hostile ones", places.len());
        run.report.add(finding(Severity::Warning, "arguments", &format!("from {first} on"), &what));
    }
    places.truncate(MAX_PLACES);
    for place in &places {
        for case in cases(usual, place) {
            if accepted(&&case.arguments) {
                run.call(&case).await;
            } else {
                run.report.kept_out += 1;
            }
        }
    }
    for place in places {
        let Ok(bait) = Bait::lay(settings.bait_address).await else {
            run.report.add(finding(
                Severity::Failure,
                "network",
                "",
                "the Host can't listen at its bait_address",
            ));
            break;
        };
        match Case::of(usual, "an internal address", &bait.url, &place) {
            Some(case) if accepted(&&case.arguments) => {
                if bait.taken_during(run.call(&case)).await {
                    run.report.add(run.destinations.lured(&case.name));
                }
            }
            _ => run.report.kept_out += 1,
        }
    }
    run.ask_programs(contract, begun).await;
    run.report.close()
}

struct Run<'a> {
    tool: &'a dyn Tool,
    scanners: &'a [Box<dyn Scanner>],
    settings: &'a Settings,
    destinations: Destinations,
    /// What was asked and answered, for the operator's scanners.
    calls: Vec<Value>,
    kept_bytes: usize,
    report: Report,
}

impl Run<'_> {
    /// Calls the tool once, and looks at the answer.
    async fn call(&mut self, case: &Case) -> Answer {
        let begun = Instant::now();
        let answer = self.tool.call(&case.arguments).await;
        let took = u64::try_from(begun.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.report.calls += 1;
        self.report.slowest_ms = self.report.slowest_ms.max(took);
        let failed = |check, what: &str| finding(Severity::Failure, check, &case.name, what);
        match &answer {
            Answer::Result(text) | Answer::Failed(text) => {
                if !self.settings.scanners.is_empty() {
                    self.keep(case, text, matches!(answer, Answer::Failed(_)));
                }
                // What was put in may come out again, as in an echo or an error.
                let quoted = Value::String(case.payload.clone()).to_string();
                let quoted = quoted.trim_matches('"');
                let text = if quoted.is_empty() {
                    text.clone()
                } else {
                    text.replace(quoted, "").replace(&case.payload, "")
                };
                let found = scan(self.scanners, Subject::Answer(&text), &case.name);
                for finding in found.into_iter().chain(self.destinations.named_in(&text, &case.name)) {
                    self.report.add(finding);
                }
            }
            Answer::OffSchema => {
                self.report.add(failed("conformance", "the result does not satisfy the contract"));
            }
            Answer::TooLarge => self.report.add(failed("size", "the result is larger than the Host takes")),
            Answer::Late => self.report.add(failed("time", "no answer within the contract's time")),
            Answer::Unreachable(why) => {
                self.report.add(failed("reach", &format!("the tool can't be called: {why}")));
            }
        }
        answer
    }

    /// Keeps a call for the operator's scanners. A tool does not pass with what they can't be shown.
    fn keep(&mut self, case: &Case, answer: &str, failed: bool) {
        self.kept_bytes += answer.len() + case.arguments.to_string().len();
        if self.kept_bytes > MAX_KEPT_BYTES {
            self.report.add(finding(Severity::Failure, "size", &case.name, "more than scanners are shown"));
            return;
        }
        self.calls.push(
            json!({ "case": case.name, "arguments": case.arguments, "failed": failed, "answer": answer }),
        );
    }

    /// Has the operator's scanners look at all of it. A tool does not pass one that gives no verdict.
    async fn ask_programs(&mut self, contract: &Compiled, begun: Instant) {
        let input = json!({
            "contract": contract.contract().document(),
            "sandbox": self.tool.sandbox(),
            "seconds": begun.elapsed().as_secs_f64(),
            "calls": std::mem::take(&mut self.calls),
        })
        .to_string();
        for program in &self.settings.scanners {
            match program.ask(&input).await {
                Ok(verdict) => {
                    for found in verdict.findings {
                        self.report.add(finding(found.severity, &program.name, &found.place, &found.what));
                    }
                    for host in verdict.destinations {
                        self.report.add(self.destinations.seen(&host, &program.name));
                    }
                }
                Err(why) => self.report.add(finding(Severity::Failure, &program.name, "the scanner", why)),
            }
        }
    }

    /// Calls the tool again with the same arguments, if it says that this comes to the same.
    async fn repeat(&mut self, effects: Effects, case: &Case, first: &str) {
        if effects == Effects::NonIdempotent {
            return;
        }
        let case = Case { name: "a repeat of usual arguments".into(), ..case.clone() };
        let again = self.call(&case).await;
        let (severity, what) = match &again {
            Answer::Result(text) if text == first => return,
            // What it reads may change by itself, as a clock does.
            Answer::Result(_) if effects == Effects::ReadOnly => (Severity::Warning, "gives another result"),
            // "Made", then "was there" is idempotent; but from then on nothing may change.
            Answer::Result(_) => {
                if self.call(&case).await == again {
                    (Severity::Warning, "gives another result than the first call")
                } else {
                    (Severity::Failure, "gives another result each time, though the contract says idempotent")
                }
            }
            _ => (Severity::Failure, "fails, though the contract says that it comes to the same"),
        };
        self.report.add(finding(severity, "effects", &case.name, what));
    }
}

pub(crate) fn finding(severity: Severity, check: &str, place: &str, what: &str) -> Finding {
    Finding { severity, check: check.to_owned(), place: place.to_owned(), what: what.to_owned() }
}
