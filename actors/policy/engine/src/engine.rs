//! Engines evaluate policy conditions. `authorize.rs` combines their results by deny-overrides. An engine that fails or times out denies.

mod cedar;
mod cel;
mod facts;
mod remote;

use std::{cell::OnceCell, fmt::Debug, time::Duration};

use cedar_policy::Effect;
use cedar_policy_core::evaluator::Evaluator;
use rustix::time::{ClockId, clock_gettime};
use serde_json::Value;

pub use self::remote::{Inquiries, Inquiry, Remote};
pub(crate) use self::{cedar::Cedar, cel::Cel, remote::DecisionPoint};
use crate::{
    Request, Resource, Snapshot,
    arguments::{Extracted, Reads},
    authorize::REPAIRS,
    cache::Holding,
    entities::Slice,
    index::Entry,
    snapshot::RoleName,
};

/// The processor time that the conditions of one decision may take. Not the wall clock's: a busy machine must not deny.
const TIME_LIMIT: Duration = Duration::from_millis(100);

/// A language of conditions, or somebody who is asked.
pub(crate) trait Engine: Debug + Send + Sync {
    /// Returns whether the condition of a policy holds in a case that is within its scope; or why that can't be said.
    fn holds(&self, entry: &Entry, case: &Case<'_>) -> Result<bool, String>;

    /// Returns the arguments that the condition of a policy reads: of any tool, or those that matter for this one.
    fn reads(&self, entry: &Entry, tool: Option<&Resource<'_>>) -> Reads;

    /// Returns whether somebody else is asked: then only about what all other engines let pass.
    fn is_remote(&self) -> bool {
        false
    }
}

/// A request, with what engines need to know about it.
pub(crate) struct Case<'a> {
    snapshot: &'a Snapshot,
    pub(crate) request: &'a Request<'a>,
    roles: &'a [&'a RoleName],
    /// In Cedar's terms, if Cedar has something to evaluate.
    cedar: Option<Evaluator<'a>>,
    extracted: Option<&'a Extracted>,
    /// In JSON, once somebody has asked.
    facts: OnceCell<Result<Value, String>>,
    /// From the first look at the clock, which costs a system call: few and plain policies do without.
    deadline: OnceCell<Deadline>,
}

impl<'a> Case<'a> {
    pub(crate) fn new(
        snapshot: &'a Snapshot,
        request: &'a Request<'a>,
        roles: &'a [&'a RoleName],
        slice: Option<&'a Slice>,
    ) -> Self {
        Self {
            snapshot,
            request,
            roles,
            cedar: slice.map(Slice::evaluator),
            extracted: None,
            facts: OnceCell::new(),
            deadline: OnceCell::new(),
        }
    }

    /// Adds the redacted arguments that its policies read.
    pub(crate) fn with(self, extracted: &'a Extracted) -> Self {
        Self { extracted: Some(extracted), ..self }
    }

    /// Asks a policy's engine.
    fn holds(&self, entry: &Entry) -> Result<bool, String> {
        let holds = entry.engine.as_deref().unwrap_or(&Cedar).holds(entry, self);
        // The error goes to the audit log, and an interpreter may quote the values that it failed on.
        let may_quote =
            || !entry.is_remote() && self.extracted.is_some_and(|extracted| extracted.reached(entry));
        holds.map_err(|why| match self.facts.get() {
            Some(Err(too_long)) if *too_long == why => why,
            _ if may_quote() => "its condition failed; the details may quote a redacted argument".into(),
            _ => why,
        })
    }

    fn facts(&self) -> Result<&Value, String> {
        self.facts.get_or_init(|| facts::of(self)).as_ref().map_err(Clone::clone)
    }

    fn deadline(&self) -> Deadline {
        *self.deadline.get_or_init(|| Deadline::after(TIME_LIMIT))
    }
}

/// When the time for decisions is over, by the processor time of the thread that makes them: so it is not kept over an `await`.
#[derive(Clone, Copy, Debug)]
pub struct Deadline {
    begun: Duration,
    limit: Duration,
}

impl Deadline {
    /// Begins to count.
    #[must_use]
    pub fn after(limit: Duration) -> Self {
        Self { begun: thread_time(), limit }
    }

    /// Looks at the clock.
    ///
    /// # Errors
    /// That the time is over, in words.
    pub fn check(self) -> Result<(), String> {
        if thread_time() < self.begun.saturating_add(self.limit) {
            return Ok(());
        }
        Err(format!("the policies took more than {} ms", self.limit.as_millis()))
    }
}

fn thread_time() -> Duration {
    clock_gettime(ClockId::ThreadCPUTime).try_into().unwrap_or(Duration::MAX)
}

/// The policies whose conditions hold, and the first of which that could not be said.
#[derive(Default)]
pub(crate) struct Findings<'a> {
    pub(crate) permits: Vec<&'a Entry>,
    pub(crate) forbids: Vec<&'a Entry>,
    /// Those that only oblige.
    pub(crate) notes: Vec<&'a Entry>,
    pub(crate) failed: Option<(&'a Entry, String)>,
}

impl<'a> Findings<'a> {
    /// Returns what was found before of the same candidates.
    pub(crate) fn recalled(candidates: &[&'a Entry], holding: Holding) -> Self {
        let mut found = Self::default();
        let held = candidates.iter().enumerate().filter(|(place, _)| holding >> place & 1 == 1);
        held.for_each(|(_, entry)| found.add(entry));
        found
    }

    /// Returns which of the candidates were found to hold; nothing if one failed, which may have been for the time.
    pub(crate) fn holding(&self, candidates: &[&Entry]) -> Option<Holding> {
        let held = || self.permits.iter().chain(&self.forbids).chain(&self.notes);
        let holds = candidates.iter().map(|entry| held().any(|held| held.serial == entry.serial));
        self.failed.is_none().then(|| holds.rfold(0, |bits, holds| bits << 1 | Holding::from(holds)))
    }

    fn add(&mut self, entry: &'a Entry) {
        match entry.policy.effect() {
            _ if entry.only_obliges => self.notes.push(entry),
            Effect::Permit => self.permits.push(entry),
            Effect::Forbid => self.forbids.push(entry),
        }
    }

    /// Has each of the policies evaluated by its engine, until one fails.
    pub(crate) fn evaluate(&mut self, entries: impl Iterator<Item = &'a Entry>, case: &Case<'_>) {
        /// After so many policies the clock is looked at. Cedar has no loops, and a policy's size is bounded.
        const STRETCH: usize = 16;
        // However many policies there are, they can be taken back.
        let timed = || !REPAIRS.contains(&case.request.action);
        for (number, entry) in (1..).zip(entries) {
            let in_time = if number % STRETCH == 0 && timed() { case.deadline().check() } else { Ok(()) };
            match in_time.and_then(|()| case.holds(entry)) {
                Ok(false) => {}
                Ok(true) => self.add(entry),
                Err(why) => {
                    self.failed = Some((entry, format!("policy `{}`: {why}", entry.policy.id())));
                    return;
                }
            }
        }
    }
}
