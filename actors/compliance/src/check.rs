//! The checks, their facts and their limits. Pure.
//!
//! A check fails if one of its [facts](Fact) is wrong. Otherwise it is `not_assessed` if one is [unknown](Fact::Unknown), passes if it
//! has any, and is `not_applicable` if its list is empty. A check with a `setting` has that setting as one more fact, so it needs no list.
//!
//! Code that reads facts follows these rules:
//!
//! - It applies no limit, but [measures](Fact::Measures), because each framework judges the measure by its own limit.
//! - It names a principal by its id, and holds no other personal data. Evidence is recorded in the audit log, beyond the reach of that
//!   principal's erasure. Ids are replaced by names when evidence is shown.
//! - It gets the time `since`, shortly before the last evaluation, and reports what went wrong after it as a [lapse](Fact::Lapse).
//!   A lapse fails the evaluation that finds it, and every period that contains its time. One that is recorded already is ignored, so
//!   what is still wrong needs a fact of its own.
//!
//! In a `remedy`, `{seconds}` and `{days}` stand for the limit. A check that can fail in several ways lists its other [`Cause`]s.

use std::{cmp::Ordering, collections::BTreeMap, sync::LazyLock, time::Duration};

use aesp_proto::{Error, ErrorCode, TenantId, Timestamp, format_duration, parse_duration};
use serde::Deserialize;

use crate::{facts::administrators_role, operators};

pub(crate) const PASS: &str = "pass";
pub(crate) const FAIL: &str = "fail";
pub(crate) const EXCEPTED: &str = "excepted";
pub(crate) const NOT_APPLICABLE: &str = "not_applicable";
pub(crate) const NOT_ASSESSED: &str = "not_assessed";
pub(crate) const GAP: &str = "gap";
/// How the evidence of a state between two evaluations begins.
pub(crate) const UNSEEN: &str = "no evaluation saw the state";
/// How the evidence of a time without enough nodes begins.
pub(crate) const DOWNTIME: &str = "nodes may have been down";
/// The evidence of a check whose settings differ between the nodes that run.
pub(crate) const DIFFERENT: &str = "the nodes have different settings";
/// How the evidence of a time that lies ahead of this node's clock ends.
pub(crate) const AHEAD: &str = "is dated in the future";
/// How the evidence of a lag that may be only downtime ends.
pub(crate) const CATCHING_UP: &str = "the node has started recently, and may be catching up";
/// How the evidence of a pass under a looser limit ends.
pub(crate) const UNMEASURED: &str = "its value is unknown";
/// How the evidence of a platform's result that is known only under other limits begins.
pub(crate) const UNJUDGED: &str = "no framework of the platform has the limit";
const OVER: &str = "the failure is over";
pub(crate) const DAY_MS: u64 = 86_400_000;
/// The measure of what never ends, or never happened.
pub(crate) const NEVER: u64 = u64::MAX;

pub(crate) static CHECKS: LazyLock<Vec<Check>> = LazyLock::new(|| {
    let mut file: BTreeMap<String, Vec<Check>> =
        toml::from_str(include_str!("../data/checks.toml")).expect("a test reads the checks");
    file.remove("checks").unwrap_or_default()
});

static BLIND_SPOTS: LazyLock<BTreeMap<String, String>> =
    LazyLock::new(|| toml::from_str(include_str!("../data/blind_spots.toml")).expect("a test reads them"));

/// Returns what a pass of the check doesn't show, as a line of a report.
pub(crate) fn blind_spot(check: &str) -> Option<String> {
    BLIND_SPOTS.get(check).map(|text| format!("Limits of this check: {text}"))
}

/// One thing that a check has examined.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Fact {
    /// Whether it is as it should be, and how it is.
    Is(bool, String),
    /// Its name, and a count or milliseconds for the check's limit.
    Measures(String, u64),
    /// What could not be determined, and why.
    Unknown(String),
    /// When the control did not work, and what happened. All that an evaluation finds are recorded as one stretch.
    Lapse(Timestamp, String),
}

/// The facts of each check, by its id. A check with none doesn't apply.
pub(crate) type Facts = BTreeMap<&'static str, Vec<Fact>>;

impl Fact {
    /// Measures how long ago something happened, if it did.
    pub(crate) fn age(name: impl Into<String>, at: Option<Timestamp>, now: Timestamp) -> Self {
        Self::Measures(name.into(), at.map_or(NEVER, |at| millis(now.since(at))))
    }
}

pub(crate) fn millis(duration: Duration) -> u64 {
    duration.as_millis().try_into().unwrap_or(NEVER)
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Check {
    pub(crate) id: String,
    pub(crate) title: String,
    #[serde(default)]
    pub(crate) platform: bool,
    pub(crate) setting: Option<String>,
    #[serde(default)]
    one_of: Vec<String>,
    at_most: Option<String>,
    at_least: Option<String>,
    /// Whether its measures are ages, which grow until something is renewed.
    #[serde(default)]
    pub(crate) ages: bool,
    /// Whether its facts apply the tenant's limit themselves, so that a pass says nothing of a stricter one.
    #[serde(default)]
    pub(crate) applies_limit: bool,
    remedy: Option<String>,
    #[serde(default)]
    pub(crate) causes: Vec<Cause>,
    #[serde(default)]
    pub(crate) events: Vec<String>,
}

/// A check's result now, or at the end of a report's period.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Present<'a> {
    pub(crate) status: &'a str,
    pub(crate) evidence: &'a [String],
}

/// A cause of a failure, and its remedy. The first that the evidence shows counts.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Cause {
    /// The words by which its evidence is recognised.
    pub(crate) evidence: String,
    pub(crate) remedy: String,
}

impl Check {
    pub(crate) fn find(id: &str) -> Result<&'static Self, Error> {
        CHECKS.iter().find(|check| check.id.eq_ignore_ascii_case(&id.trim().replace('_', "-"))).ok_or_else(
            || {
                Error::new(ErrorCode::NotFound, format!("there is no check {id:.80?}"))
                    .remedy("list them: aesp compliance status --all")
            },
        )
    }

    pub(crate) fn default_limit(&self) -> Option<&str> {
        self.at_most.as_deref().or(self.at_least.as_deref())
    }

    fn counts(&self) -> bool {
        self.default_limit().is_some_and(|limit| limit.parse::<u64>().is_ok())
    }

    /// Reads a limit as a count or as milliseconds.
    pub(crate) fn read(&self, limit: &str) -> Result<u64, Error> {
        let default =
            self.default_limit().ok_or_else(|| Error::invalid(format!("{} has no limit", self.id)))?;
        let limit = limit.trim();
        let read = if self.counts() { limit.parse().ok() } else { parse_duration(limit).ok().map(millis) };
        read.filter(|limit| *limit > 0).ok_or_else(|| {
            Error::invalid(format!("the limit of {} is above 0, and written like {default}", self.id))
        })
    }

    pub(crate) fn is_within(&self, value: u64, limit: u64) -> bool {
        if self.at_least.is_some() { value >= limit } else { value <= limit }
    }

    pub(crate) fn stricter(&self, limit: u64, other: u64) -> u64 {
        if self.is_within(limit, other) { limit } else { other }
    }

    pub(crate) fn worst_first(&self, value: u64, other: u64) -> Ordering {
        if self.at_least.is_some() { value.cmp(&other) } else { other.cmp(&value) }
    }

    /// Returns the default limit; 0 if the check has no limit.
    pub(crate) fn default_value(&self) -> u64 {
        self.strictest([].into_iter())
    }

    /// Returns the strictest of these limits and the default; 0 if the check has no limit.
    pub(crate) fn strictest<'a>(&'a self, limits: impl Iterator<Item = &'a str>) -> u64 {
        let all = limits.chain(self.default_limit()).filter_map(|limit| self.read(limit).ok());
        all.reduce(|kept, other| self.stricter(kept, other)).unwrap_or_default()
    }

    pub(crate) fn show(&self, value: u64) -> String {
        match value {
            _ if self.default_limit().is_none() => String::new(),
            _ if self.counts() => value.to_string(),
            NEVER => "never".into(),
            _ if value >= DAY_MS && value.is_multiple_of(DAY_MS) => format!("{}d", value / DAY_MS),
            _ => format_duration(Duration::from_millis(value)),
        }
    }

    /// Shows a measure as exactly as a reader needs it.
    pub(crate) fn show_rounded(&self, value: u64) -> String {
        let unit =
            [DAY_MS, 1_000].into_iter().find(|unit| value >= 2 * unit && value != NEVER && !self.counts());
        self.show(value - value % unit.unwrap_or(1))
    }

    fn unit(&self) -> u64 {
        if self.setting.as_ref().is_some_and(|key| key.ends_with("_days")) { DAY_MS } else { 1_000 }
    }

    /// Returns the fact of a check of a setting. A time of 0 means never.
    pub(crate) fn of_setting(&self, value: &str) -> Fact {
        let key = self.setting.clone().unwrap_or_default();
        if self.one_of.is_empty() {
            let time = value.parse::<u64>().ok().filter(|time| *time > 0);
            return Fact::Measures(key, time.map_or(NEVER, |time| time.saturating_mul(self.unit())));
        }
        Fact::Is(
            self.one_of.iter().any(|one| one.eq_ignore_ascii_case(value.trim())),
            format!("{key}: {value}"),
        )
    }

    /// Returns a value of its setting that passes.
    pub(crate) fn wanted(&self, limit: u64) -> String {
        self.one_of.first().cloned().unwrap_or_else(|| self.whole(limit, self.unit()))
    }

    /// Returns the number of whole units that is closest to the limit and within it.
    fn whole(&self, limit: u64, unit: u64) -> String {
        let units = if self.at_least.is_some() { limit.div_ceil(unit) } else { limit / unit };
        units.max(1).to_string()
    }

    pub(crate) fn accepts(&self, fact: &Fact, limit: u64) -> bool {
        match fact {
            Fact::Is(is_right, _) => *is_right,
            Fact::Measures(_, value) => self.is_within(*value, limit),
            Fact::Unknown(_) | Fact::Lapse(..) => false,
        }
    }

    pub(crate) fn remedy(&self, limit: u64) -> String {
        let key = self.setting.as_deref().unwrap_or_default();
        let Some(remedy) = &self.remedy else {
            return format!("aesp tenant config set {key} {}", self.wanted(limit));
        };
        self.with_limit(remedy, limit)
    }

    fn with_limit(&self, remedy: &str, limit: u64) -> String {
        remedy.replace("{seconds}", &self.whole(limit, 1_000)).replace("{days}", &self.whole(limit, DAY_MS))
    }

    /// Returns the remedy of the first cause that the evidence shows, or else the check's own.
    pub(crate) fn remedy_for(&self, evidence: &[String], limit: u64) -> String {
        if !evidence.is_empty() && evidence.iter().all(|line| line.starts_with(UNSEEN)) {
            return "between a change and its undoing, run: aesp compliance check".into();
        }
        if !evidence.is_empty() && evidence.iter().all(|line| line.starts_with(DOWNTIME)) {
            return "that time can't be assessed any more; keep enough nodes running (docs/operations/cluster.md)".into();
        }
        if !evidence.is_empty() && evidence.iter().all(|line| line == DIFFERENT) {
            return "have the platform's operators give every node the same sinks, receivers, retention and token lifetime".into();
        }
        if !evidence.is_empty() && evidence.iter().all(|line| line.ends_with(AHEAD)) {
            return format!("correct the clock that is wrong, then: {}", self.remedy(limit));
        }
        if !evidence.is_empty() && evidence.iter().all(|line| line.ends_with(CATCHING_UP)) {
            return "wait a few minutes, then: aesp compliance check".into();
        }
        if evidence.iter().any(|line| line.starts_with(operators::IN_DOUBT)) {
            return operators::remedy(self, limit);
        }
        if evidence.iter().any(|line| line.ends_with(UNMEASURED)) {
            return self.remedy_for_unmeasured(limit);
        }
        let is_shown = |cause: &&Cause| evidence.iter().any(|line| line.contains(&cause.evidence));
        match self.causes.iter().find(is_shown) {
            Some(cause) => self.with_limit(&cause.remedy, limit),
            None => self.remedy(limit),
        }
    }

    /// Nothing is known to be wrong, so the remedy is to have it measured.
    fn remedy_for_unmeasured(&self, limit: u64) -> String {
        if self.applies_limit {
            return format!("aesp compliance limit {} {}", self.id, self.show(limit));
        }
        "that time can't be assessed any more; new results have the value: aesp compliance check".into()
    }

    /// Returns the remedy with the name that the administrators' role has in this tenant. A tenant can't mend the platform.
    pub(crate) fn remedy_in(&self, tenant: TenantId, evidence: &[String], limit: u64) -> String {
        if self.platform && tenant != TenantId::PLATFORM {
            if evidence.iter().any(|line| line.starts_with(UNJUDGED)) {
                let shown = self.show(limit);
                return format!(
                    "ask the platform's operators to add a framework that limits {} to {shown}",
                    self.id
                );
            }
            return "ask the platform's operators".into();
        }
        self.remedy_for(evidence, limit).replace("tenant-admin", administrators_role(tenant))
    }

    /// Returns the remedy of a failure with this evidence, given the check's present result.
    pub(crate) fn remedy_of_failure(
        &self,
        tenant: TenantId,
        evidence: &[String],
        present: Present<'_>,
        limit: u64,
    ) -> String {
        let for_present = self.remedy_in(tenant, present.evidence, limit);
        // The tenant's own part of the check passes then.
        let awaits_operators = present.evidence.iter().any(|line| line.starts_with(operators::IN_DOUBT));
        match present.status {
            FAIL => self.remedy_in(tenant, evidence, limit),
            PASS | NOT_APPLICABLE => self.remedy_afterwards(tenant, evidence, limit),
            NOT_ASSESSED if awaits_operators => self.remedy_afterwards(tenant, evidence, limit),
            EXCEPTED => format!("{OVER} only by an exception; to mend its cause: {for_present}"),
            _ => format!("{OVER}; the check is not assessed now: {for_present}"),
        }
    }

    /// Returns the remedy of a failure that is over. A component of the platform works again, but what a principal did may happen again.
    fn remedy_afterwards(&self, tenant: TenantId, evidence: &[String], limit: u64) -> String {
        if self.platform {
            return format!("{OVER}, and there is nothing to mend");
        }
        format!("{OVER}; unless its cause is mended already: {}", self.remedy_in(tenant, evidence, limit))
    }
}
