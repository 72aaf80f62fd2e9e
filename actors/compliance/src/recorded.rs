//! What is kept from one evaluation to the next, and what an evaluation adds to the audit log. Pure.

#[cfg(test)]
mod tests;

use std::{collections::BTreeMap, time::Duration};

use aesp_proto::{TenantId, Timestamp};
use aesp_storage::{Kind, Row};
use serde::{Deserialize, Serialize};

use crate::{
    check::{CHECKS, Check, EXCEPTED, FAIL, NOT_ASSESSED, PASS},
    entries::Field,
    evaluation::{Evaluation, OF_PLATFORM},
    exceptions,
    finding::{Finding, Findings, Verdicts, is_worse},
    lapse::{Interval, Lapse},
    scope::Scope,
};

const DAY: Duration = Duration::from_secs(86_400);
/// Calls and deadlines break checks without a change on record.
const TENANT_EVERY: Duration = Duration::from_secs(3_600);
/// So do backups, sinks and nodes.
const PLATFORM_EVERY: Duration = Duration::from_secs(300);
/// How long a check of the platform must fail to raise an alert. A restart makes some fail for a moment.
const SETTLE: Duration = Duration::from_secs(180);
const NOTICES: usize = 200;

/// The status and limit of each check.
pub(crate) type Results = BTreeMap<String, (String, String)>;

/// Release 0.2.0 knows only the first three fields, and drops the others when it writes the row.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Recorded {
    /// When the evaluation began whose results the log got last.
    pub(crate) at: Timestamp,
    /// When the next evaluation is due, even if nothing is changed.
    pub(crate) due: Timestamp,
    pub(crate) results: Results,
    /// When the last evaluation began.
    evaluated: Timestamp,
    findings: Findings,
    /// When each exception ends, also those that a tenant has copied from the platform.
    pub(crate) exceptions: BTreeMap<String, Timestamp>,
    /// The time of the last lapse that the facts of each check have reported.
    pub(crate) lapsed: BTreeMap<String, Timestamp>,
    /// Since when those checks of the platform fail that have raised no alert yet.
    unannounced: BTreeMap<String, Timestamp>,
    /// Of the platform: its failures of the last day, for tenants to copy.
    notices: Vec<Notice>,
    /// Of the platform: the verdicts of its checks, for tenants to copy.
    verdicts: BTreeMap<String, Verdicts>,
    /// Of a tenant: the last notice that it has copied.
    copied: Timestamp,
}

impl Row for Recorded {
    const KIND: Kind = Kind::COMPLIANCE_RESULTS;
    type Key = ();
}

/// A lapse or a new failure of the platform, without its evidence.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Notice {
    /// Later than that of the notice before.
    noted: Timestamp,
    check: String,
    status: String,
    limit: String,
    #[serde(default)]
    verdicts: Verdicts,
    from: Timestamp,
    until: Option<Timestamp>,
}

/// What an evaluation changes.
#[derive(Debug, Default)]
pub(crate) struct Step {
    pub(crate) next: Recorded,
    /// Whether the log gets the evaluation's results.
    pub(crate) logs_results: bool,
    /// When the last stored evaluation began, if there was one.
    pub(crate) previous: Option<Timestamp>,
    pub(crate) lapses: Vec<Lapse>,
    /// The fields of evidence for the exceptions that have ended since the last evaluation.
    pub(crate) exception_ends: Vec<Field>,
    /// The checks that raise an alert.
    pub(crate) failed: Vec<&'static Check>,
}

impl Recorded {
    pub(crate) fn evaluated_at(&self) -> Timestamp {
        self.evaluated.max(self.at)
    }

    /// Returns a check's result without its facts.
    pub(crate) fn summary(&self, check: &Check, note: &str) -> Finding {
        let verdicts = self.verdicts.get(&check.id).cloned().unwrap_or_default();
        match self.results.get(&check.id) {
            Some((status, limit)) => Finding::summary(check, status, limit, note).with_verdicts(verdicts),
            None => Finding::summary(check, NOT_ASSESSED, "", note),
        }
    }

    pub(crate) fn finding(&self, check: &Check) -> Finding {
        self.findings.get(&check.id).cloned().unwrap_or_else(|| self.summary(check, ""))
    }

    /// Returns whether the platform has results that this tenant has yet to copy, or new ones on which its own may depend.
    pub(crate) fn lags(&self, platform: &Self) -> bool {
        let mut checks = CHECKS.iter().filter(|check| check.platform);
        let mut verdicts = platform.verdicts.iter();
        platform.last_noted() > self.copied
            || platform.at > self.evaluated_at()
            || verdicts.any(|(id, theirs)| self.findings.get(id).is_some_and(|own| own.verdicts != *theirs))
            || checks.any(|check| platform.results.get(&check.id) != self.results.get(&check.id))
    }

    fn last_noted(&self) -> Timestamp {
        self.notices.last().map(|notice| notice.noted).unwrap_or_default()
    }

    fn note(&mut self, lapse: &Lapse, scope: &Scope, now: Timestamp) {
        let Lapse { check, from, until, finding } = lapse;
        let status = finding.status(check, finding.limit);
        let limits = scope.limits(check, finding);
        if !check.platform || limits.iter().all(|limit| is_worse(EXCEPTED, finding.status(check, *limit))) {
            return;
        }
        let notice = Notice {
            noted: now.max(Timestamp(self.last_noted().0 + 1)),
            check: check.id.clone(),
            status: status.into(),
            limit: check.show(finding.limit),
            verdicts: finding.to_verdicts(check, limits),
            from: *from,
            until: *until,
        };
        self.notices.retain(|old| now.since(old.noted) < DAY);
        if self.notices.len() == NOTICES {
            self.notices.remove(0);
        }
        self.notices.push(notice);
    }

    fn notices_after(&self, copied: Timestamp) -> impl Iterator<Item = Lapse> {
        self.notices.iter().filter(move |notice| notice.noted > copied).filter_map(|notice| {
            let check = Check::find(&notice.check).ok()?;
            let finding = Finding::summary(check, &notice.status, &notice.limit, OF_PLATFORM);
            let finding = finding.with_verdicts(notice.verdicts.clone());
            Some(Lapse { check, from: notice.from, until: notice.until, finding })
        })
    }
}

impl Step {
    /// `is_requested` logs the results even if they are the same, and delays no alert.
    pub(crate) fn of(before: Option<&Recorded>, evaluation: &Evaluation, is_requested: bool) -> Self {
        let now = evaluation.at;
        let mut step = Self { next: before.cloned().unwrap_or_default(), ..Self::default() };
        step.previous = before.map(Recorded::evaluated_at);
        let since = step.previous.unwrap_or(now);
        // Another evaluation began later, and has ended first. Its results stand, and this one can only add lapses.
        let is_overtaken = since > now;
        let mut has_changed = false;
        for (check, after) in evaluation.each() {
            let earlier = before.map_or_else(|| after.abridged(), |before| before.finding(check));
            let scope = &evaluation.scope;
            let interval = Interval { check, since, now, before: &earlier, after, scope };
            has_changed |= differs(&interval);
            if !evaluation.copies(check) {
                let last_lapse = step.next.lapsed.get(&check.id).copied();
                step.add_lapses(&interval, evaluation);
                // The evidence from before an outage doesn't show that the component works again.
                let has_lapsed = step.next.lapsed.get(&check.id).copied() != last_lapse;
                has_changed |= check.platform && has_lapsed && after.status(check, after.limit) == PASS;
                if !is_overtaken {
                    step.announce(&interval, is_requested);
                }
            }
        }
        if let Some(platform) = &evaluation.platform {
            if before.is_some() {
                step.lapses.extend(platform.notices_after(step.next.copied));
            }
            step.next.copied = step.next.copied.max(platform.last_noted());
        }
        if !is_overtaken {
            let ends =
                evaluation.settings.exceptions(now).map(|(id, exception)| (id.clone(), exception.until));
            let mut ends = BTreeMap::from_iter(ends);
            ends.extend(exceptions::of_platform(evaluation));
            let between = since..now;
            step.exception_ends =
                exceptions::end_fields(&step.next.exceptions, &evaluation.settings, &between);
            let copied_ends =
                exceptions::platform_end_fields(&step.next.exceptions, &step.lapses, evaluation);
            step.exception_ends.extend(copied_ends);
            has_changed |= ends != step.next.exceptions || !step.exception_ends.is_empty();
            step.next.exceptions = ends;
            let is_due = step.next.findings.is_empty() || now.since(step.next.at) >= DAY;
            step.logs_results = is_requested || is_due || has_changed;
            step.keep(evaluation);
        }
        step
    }

    /// Returns whether nothing is lost if the step isn't stored, because the next evaluation looks back as far as this one did.
    pub(crate) fn is_idle(&self, before: &Recorded) -> bool {
        let next = &self.next;
        let has_events = self.logs_results || !self.lapses.is_empty() || !self.failed.is_empty();
        !has_events
            && next.due >= before.due
            && next.lapsed == before.lapsed
            && next.unannounced == before.unannounced
            && next.copied == before.copied
            && next.last_noted() == before.last_noted()
    }

    fn add_lapses(&mut self, interval: &Interval<'_>, evaluation: &Evaluation) {
        let check = interval.check;
        let known = self.next.lapsed.get(&check.id).copied().unwrap_or_default();
        let facts = evaluation.facts.get(check.id.as_str()).map_or(&[][..], Vec::as_slice);
        let mut lapses = Vec::from_iter(interval.reported(facts, known));
        let first_reported = lapses.first().map(|reported| reported.from);
        if let Some(last) = lapses.first().and_then(|reported| reported.until) {
            self.next.lapsed.insert(check.id.clone(), last);
        }
        if interval.since <= interval.now {
            lapses.extend(interval.inferred(evaluation));
            let onset = interval.onset(&lapses, first_reported);
            lapses.extend(onset);
        } else if differs(interval) {
            lapses.push(interval.present(interval.now, Some(interval.now)));
        }
        lapses.retain(|lapse| interval.is_news(lapse));
        let excepted = evaluation.settings.exception_period(check).unwrap_or_default();
        for lapse in &mut lapses {
            let until = lapse.until.unwrap_or(interval.now);
            lapse.finding.excepted = excepted.contains(&lapse.from) && excepted.contains(&until);
        }
        if interval.since <= interval.now
            && let Some(planned) = self.next.exceptions.get(&check.id)
        {
            lapses.extend(interval.after_exception(*planned, &evaluation.settings));
        }

        // One alert a day is enough for lapses that go on. One that lasts until now is announced as a failure.
        let is_repeated = interval.now.since(known) < DAY && known > Timestamp::default();
        let has_failed = |lapse: &Lapse| lapse.until.is_some() && fails(check, &lapse.finding);
        if lapses.iter().any(has_failed) && !is_repeated && !fails(check, interval.before) {
            self.fail(check);
        }
        for lapse in &lapses {
            self.next.note(lapse, interval.scope, interval.now);
        }
        self.lapses.extend(lapses);
    }

    /// Raises the alert of a check that has begun to fail, and notifies tenants if the check is the platform's.
    fn announce(&mut self, interval: &Interval<'_>, is_requested: bool) {
        let Interval { check, now, before, after, scope, .. } = *interval;
        if differs(interval) {
            self.next.note(&interval.present(now, None), scope, now);
        }
        let waiting = self.next.unannounced.remove(&check.id);
        if !fails(check, after) || (fails(check, before) && waiting.is_none()) {
            return;
        }
        let began = waiting.unwrap_or(now);
        if check.platform && !is_requested && now.since(began) < SETTLE {
            self.next.unannounced.insert(check.id.clone(), began);
        } else {
            self.fail(check);
        }
    }

    fn fail(&mut self, check: &'static Check) {
        if !self.failed.iter().any(|other| other.id == check.id) {
            self.failed.push(check);
        }
    }

    /// Makes the evaluation the last one.
    fn keep(&mut self, evaluation: &Evaluation) {
        let now = evaluation.at;
        let next = &mut self.next;
        next.evaluated = now;
        if self.logs_results {
            next.at = now;
        }
        let every = if evaluation.tenant == TenantId::PLATFORM { PLATFORM_EVERY } else { TENANT_EVERY };
        let mut deadlines = vec![next.at.plus(DAY)];
        deadlines.extend(next.exceptions.values().copied());
        deadlines.extend(next.unannounced.values().map(|began| began.plus(SETTLE)));
        next.results.clear();
        next.findings.clear();
        next.verdicts.clear();
        for (check, finding) in evaluation.each() {
            let status = finding.status(check, finding.limit).to_owned();
            next.results.insert(check.id.clone(), (status, check.show(finding.limit)));
            next.findings.insert(check.id.clone(), finding.without_notes());
            if check.platform && !evaluation.copies(check) {
                let limits = evaluation.scope.limits(check, finding);
                next.verdicts.insert(check.id.clone(), finding.to_verdicts(check, limits));
            }
            if check.ages
                && let Some(oldest) = finding.measures.first()
            {
                let limits = evaluation.scope.limits(check, finding).into_iter();
                let left = limits.filter_map(|limit| limit.checked_sub(oldest.value));
                deadlines.extend(left.map(|left| now.plus(Duration::from_millis(left.saturating_add(1)))));
            }
        }
        next.due = deadlines.into_iter().fold(now.plus(every), Timestamp::min);
    }
}

fn fails(check: &Check, finding: &Finding) -> bool {
    finding.status(check, finding.limit) == FAIL
}

/// Returns whether a report could tell the two findings apart. Ages and the platform's measures change all the time, so they count only
/// where they cross a limit.
fn differs(interval: &Interval<'_>) -> bool {
    let Interval { check, before, after, scope, .. } = *interval;
    let worst = |finding: &Finding| finding.measures.first().map(|measure| measure.value);
    let is_steady = !check.ages && !check.platform;
    let mut limits = scope.limits(check, after).into_iter();
    before.limit != after.limit
        || before.excepted != after.excepted
        || (is_steady && worst(before) != worst(after))
        || limits.any(|limit| before.status(check, limit) != after.status(check, limit))
}
