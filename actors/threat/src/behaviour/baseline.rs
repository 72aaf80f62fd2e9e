//! Compares the activity of one principal or Runtime with what is usual for it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{
    DAY_MS, HOUR_MS,
    activity::{Activity, Call, Source},
    finding::{Explained, Finding},
    hour::{Answers, Hour, MEMBERS, Measure, Seen},
    profile::{OWN_MEMBERS, Profile},
    sketch::{Hash, Recent, ordered, touch},
    whereabouts::Whereabouts,
};

/// Longer than a holiday, and than the pause of a monthly job.
const DORMANT_DAYS: i64 = 35;
/// An episode ends after so long without its condition: more than a day, so that a daily job is reported once.
const EPISODE_GAP_MS: u64 = 26 * HOUR_MS as u64;
/// A condition that has returned at least weekly for a week is a lasting change, and is learned from then on.
const LASTING_GAP_MS: u64 = 8 * DAY_MS as u64;
const LASTING_MS: i64 = 7 * DAY_MS;
/// A new network is unusual after so many active days, and so many more for each earlier move.
const SETTLED_DAYS: u64 = 10;
const SETTLED_DAYS_PER_MOVE: u64 = 50;
/// Fewer different ones are a client that retries, not one that probes.
const DIFFERENT_DENIALS: usize = 10;
/// At any time of day, calls may reach this multiple of the busiest hour.
const ANY_TIME_FACTOR: u64 = 2;
/// In its first active days everything is new, which says nothing of how much usually is.
const FIRST_DAYS: u64 = 2;
const SESSIONS: usize = 16;
const ANSWERS_TO_LEARN: u64 = 100;
const ANSWER_FLOOR_BYTES: u64 = 250_000;
const ANSWER_FACTOR: u64 = 10;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Baseline {
    profile: Profile,
    hour: Hour,
    last_ms: Option<i64>,
    /// The last tool of each recent session.
    sessions: Vec<(Hash, Hash)>,
    whereabouts: Whereabouts,
    /// When each condition began to hold, and when it last did.
    episodes: BTreeMap<Finding, (i64, i64)>,
}

impl Baseline {
    /// Moves on to the hour of this time. Returns the one before if it was learned, so that roles learn it too.
    pub(super) fn turn(&mut self, at_ms: i64) -> Option<Hour> {
        let number = at_ms.div_euclid(HOUR_MS);
        // Nodes' clocks differ a little, so a late event counts in the open hour.
        if (self.hour.number - 1..=self.hour.number).contains(&number) {
            return None;
        }
        let mut ended = std::mem::replace(&mut self.hour, Hour { number, ..Hour::default() });
        if ended.is_flagged || self.last_ms.is_none() {
            return None;
        }
        if self.profile.active_days <= FIRST_DAYS {
            ended.counts[Measure::NewTools as usize..].fill(0);
        }
        self.profile.learn(&ended, OWN_MEMBERS);
        Some(ended)
    }

    /// Takes in a principal's activity, after [`turn`](Self::turn), and returns the findings that begin with it.
    pub(super) fn observe_principal(&mut self, activity: &Activity, roles: &[&Profile]) -> Vec<Explained> {
        let at_ms = activity.at_ms;
        let mut found = Vec::new();
        let idle_days = self.last_ms.map_or(0, |last| (at_ms - last) / DAY_MS);
        if idle_days >= DORMANT_DAYS {
            let reason =
                format!("Active after {idle_days} days without activity; {DORMANT_DAYS} count as dormant.");
            found.push((Finding::Dormant, reason));
        }
        if let Some(source) = activity.source {
            found.extend(self.enter(source, roles).map(|reason| (Finding::NewNetwork, reason)));
            let token =
                activity.credential.and_then(|token| self.whereabouts.use_token(token, source, at_ms));
            if let Some((other, explained)) = token {
                let is_known = |network| self.knows(roles, |seen| &seen.networks, network);
                found.extend((!is_known(other) || !is_known(source.network)).then_some(explained));
            }
            if let Some((pair, explained)) =
                source.location.and_then(|here| self.whereabouts.arrive(here, at_ms))
            {
                self.hour.seen.journeys.insert(pair, MEMBERS);
                found.extend((!self.knows(roles, |seen| &seen.journeys, pair)).then_some(explained));
            }
        }
        let before = self.hour.counts;
        if activity.is_denied && !activity.is_held {
            self.hour.counts[Measure::Denials as usize] += 1;
            self.hour.denied.insert(activity.request, DIFFERENT_DENIALS);
        }
        if let Some(call) = &activity.call {
            self.count(activity, call, roles);
        }

        let number = self.hour.number;
        let own = [&self.profile];
        let (usual, whose) = if self.profile.has_learned(number) {
            (&own[..], "its")
        } else if roles.iter().any(|role| role.has_learned(number)) {
            (roles, "its role's")
        } else {
            self.last_ms = Some(at_ms);
            return Vec::new();
        };
        for measure in Measure::ALL {
            if self.hour.counts[measure as usize] > before[measure as usize] {
                found.extend(self.judge(measure, usual, whose));
            }
        }
        self.report(at_ms, found)
    }

    /// As [`observe_principal`](Self::observe_principal), for a Runtime's connection or answer.
    pub(super) fn observe_runtime(&mut self, activity: &Activity) -> Vec<Explained> {
        let found = match (&activity.call, activity.source) {
            (Some(call), _) => self.answer(call).map(|reason| (Finding::AnswerSize, reason)),
            (None, Some(source)) => self.enter(source, &[]).map(|reason| (Finding::RuntimeNetwork, reason)),
            (None, None) => None,
        };
        let found = if self.profile.has_learned(self.hour.number) { found } else { None };
        self.report(activity.at_ms, Vec::from_iter(found))
    }

    fn knows(&self, roles: &[&Profile], set: fn(&Seen) -> &Recent, hash: Hash) -> bool {
        set(&self.profile.seen).has(hash) || roles.iter().any(|role| set(&role.seen).has(hash))
    }

    /// Notes a network, and says why it is unusual if it is.
    fn enter(&mut self, source: Source, roles: &[&Profile]) -> Option<String> {
        self.hour.seen.networks.insert(source.network, MEMBERS);
        let Profile { active_days, moves, seen, .. } = &self.profile;
        let known = seen.networks.len();
        let is_settled = known > 0 && *active_days >= SETTLED_DAYS + SETTLED_DAYS_PER_MOVE * moves;
        (is_settled && !self.knows(roles, |seen| &seen.networks, source.network)).then(|| {
            format!("Came from a new network, after using only {known} on {active_days} active days.")
        })
    }

    fn count(&mut self, activity: &Activity, call: &Call, roles: &[&Profile]) {
        let repeats = self.hour.requests.count(activity.request);
        let most = &mut self.hour.counts[Measure::Repeats as usize];
        *most = repeats.max(*most);
        self.hour.counts[Measure::Calls as usize] += 1;
        // What was denied must not become usual.
        if activity.is_denied {
            return;
        }
        let bytes = &mut self.hour.counts[Measure::Bytes as usize];
        *bytes = bytes.saturating_add(call.result_bytes);
        if self.hour.seen.tools.insert(call.tool, MEMBERS)
            && !self.knows(roles, |seen| &seen.tools, call.tool)
        {
            self.hour.counts[Measure::NewTools as usize] += 1;
        }
        for &host in &call.destinations {
            if self.hour.seen.destinations.insert(host, MEMBERS)
                && !self.knows(roles, |seen| &seen.destinations, host)
            {
                self.hour.counts[Measure::NewDestinations as usize] += 1;
            }
        }
        let new = (call.session, call.tool);
        let ((_, last), is_first) = touch(&mut self.sessions, SESSIONS, |known| known.0 == call.session, new);
        let succession = ordered(std::mem::replace(last, call.tool), call.tool);
        // A role's members together use its tools in every order, so only the principal's own order counts.
        if !is_first
            && self.hour.seen.successions.insert(succession, MEMBERS)
            && self.profile.active_days > FIRST_DAYS
            && !self.profile.seen.successions.has(succession)
        {
            self.hour.counts[Measure::NewSuccessions as usize] += 1;
        }
    }

    fn judge(&self, measure: Measure, usual: &[&Profile], whose: &str) -> Option<Explained> {
        let count = self.hour.counts[measure as usize];
        let threshold = measure.threshold();
        if count <= threshold.floor
            || measure == Measure::Denials && self.hour.denied.len() < DIFFERENT_DENIALS
        {
            return None;
        }
        let profiles = || usual.iter().copied().chain([&self.profile]);
        let peak = profiles().map(|profile| profile.peaks[measure as usize]).max()?;
        let around = profiles().map(|profile| profile.calls_around(self.hour.number)).max()?;
        let limit = threshold.floor.max(match measure {
            Measure::Calls => (around.min(peak) * threshold.factor).max(peak * ANY_TIME_FACTOR),
            _ => peak.saturating_mul(threshold.factor),
        });
        (count > limit).then(|| {
            let unit = threshold.unit;
            let at_this_time = match measure {
                Measure::Calls => format!(" ({} at this time of day)", around.min(peak)),
                _ => String::new(),
            };
            let reason = format!(
                "{count} {unit} within an hour; {whose} usual peak is {peak}{at_this_time}, and the threshold {limit}."
            );
            (threshold.finding, reason)
        })
    }

    /// Notes an answer, and says why it is unusual if it is.
    fn answer(&mut self, call: &Call) -> Option<String> {
        let tool = call.tool;
        let bytes = call.result_bytes;
        self.hour.seen.add_answers(Answers { tool, count: 1, largest_bytes: bytes }, MEMBERS);
        if bytes <= ANSWER_FLOOR_BYTES {
            return None;
        }
        let Answers { count, largest_bytes, .. } =
            self.profile.seen.answers.iter().find(|of| of.tool == tool)?;
        (*count >= ANSWERS_TO_LEARN && bytes / ANSWER_FACTOR > *largest_bytes).then(|| {
            format!(
                "The Runtime answered with {bytes} bytes; the usual peak of its {count} answers for this tool is {largest_bytes}."
            )
        })
    }

    /// Keeps the hour from being learned if a condition holds, and returns those that begin an episode.
    fn report(&mut self, at_ms: i64, mut found: Vec<Explained>) -> Vec<Explained> {
        self.last_ms = Some(at_ms);
        found.retain(|(finding, _)| {
            let earlier =
                self.episodes.get(finding).filter(|(_, last)| at_ms.abs_diff(*last) <= LASTING_GAP_MS);
            let is_new = earlier.is_none_or(|(_, last)| at_ms.abs_diff(*last) > EPISODE_GAP_MS);
            let since_ms = earlier.map_or(at_ms, |(since_ms, _)| *since_ms);
            self.episodes.insert(*finding, (since_ms, at_ms));
            self.hour.is_flagged |= at_ms - since_ms < LASTING_MS;
            is_new
        });
        found
    }
}
