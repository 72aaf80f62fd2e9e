//! Tool usage and quality statistics. Counts come from the audit log's index; quality is measured on the most recent calls.

mod quality;

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet},
};

use aesp_audit::{Filter, Query};
use aesp_governance::{Artifact, TenantView};
use aesp_proto::{
    Error, PrincipalId, TenantId, Timestamp,
    v1::{EventType, GetToolUsageRequest, GetToolUsageResponse, Outcome, ToolUsage},
};
use aesp_search::{Group, GroupBy, Question};

use self::quality::Quality;
use crate::{
    Analyser,
    simulation::{ACTION, moment},
};

/// Parts of a count that one answer adds up.
const PARTS: usize = 200;
/// How many of the last calls are looked at one by one.
const SAMPLE: usize = 1_000;
/// For how many names that are not in service refusals and failures are separated. Callers can make up any number of names.
const OTHER_NAMES: usize = 1_000;
/// A tool of whose calls more fail than this part, in percent, is unhealthy; from so many calls on.
const UNHEALTHY_PERCENT: u64 = 10;
const JUDGED_FROM: u64 = 10;

/// Calls of one tool.
#[derive(Default)]
struct Count {
    callers: BTreeSet<PrincipalId>,
    succeeded: u64,
    failed: u64,
    denied: u64,
}

impl Analyser {
    /// Returns how each tool was used. `offered` has the names of the tools that a Runtime offers.
    ///
    /// # Errors
    /// `INVALID_REQUEST` if the range has too many events; the store's.
    pub async fn tool_usage(
        &self,
        view: &TenantView,
        asked: &GetToolUsageRequest,
        offered: &BTreeSet<String>,
        now: Timestamp,
    ) -> Result<GetToolUsageResponse, Error> {
        let tenant = view.id;
        let in_service: BTreeSet<String> =
            view.catalog.all().map(|compiled| compiled.contract().name().to_owned()).collect();
        let mut counts = self.count_calls(tenant, asked, &in_service).await?;
        // Those that nobody called, too.
        for name in in_service.iter().filter(|name| asked.tool.is_empty() || asked.tool == **name) {
            counts.entry(name.clone()).or_default();
        }
        let mut samples = self.sample_calls(tenant, asked).await?;
        let mut served: Vec<_> = view.catalog.all().collect();
        served.retain(|compiled| counts.contains_key(compiled.contract().name()));
        for compiled in served {
            let contract = compiled.contract();
            if let Some(took) = self.time_to_approve_ms(tenant, Artifact::contract(contract), now).await? {
                samples
                    .entry(contract.name().to_owned())
                    .or_default()
                    .approved(contract.version().to_string(), took);
            }
        }
        let tools = counts.into_iter().map(|(tool, count)| {
            let available = offered.contains(&tool);
            let (versions, hours) = samples.remove(&tool).unwrap_or_default().into_wire();
            ToolUsage {
                state: state(&count, in_service.contains(&tool), available).into(),
                callers: u32::try_from(count.callers.len()).unwrap_or(u32::MAX),
                succeeded: count.succeeded,
                failed: count.failed,
                denied: count.denied,
                available,
                versions,
                hours,
                tool,
            }
        });
        Ok(GetToolUsageResponse { tools: tools.collect() })
    }

    async fn time_to_approve_ms(
        &self,
        tenant: TenantId,
        artifact: Artifact,
        now: Timestamp,
    ) -> Result<Option<u64>, Error> {
        let found = self.store.run(move |tx| {
            let artifact = artifact.clone();
            Box::pin(async move {
                Ok::<_, Error>(aesp_governance::time_to_approve_ms(tx, tenant, &artifact, now).await?)
            })
        });
        found.await
    }

    async fn count_calls(
        &self,
        tenant: TenantId,
        asked: &GetToolUsageRequest,
        in_service: &BTreeSet<String>,
    ) -> Result<BTreeMap<String, Count>, Error> {
        let calls = Question {
            tenant,
            start: moment(asked.start_ms),
            end: moment(asked.end_ms),
            filter: filter(asked),
            by: vec![GroupBy::Principal, GroupBy::Tool, GroupBy::Outcome],
            cursor: String::new(),
        };
        let mut counts = BTreeMap::<String, Count>::new();
        for group in self.all_groups(calls.clone()).await? {
            let Some(tool) = group.tool.filter(|tool| !tool.is_empty()) else { continue };
            let count = counts.entry(tool).or_default();
            count.callers.extend(group.principal);
            *match group.outcome {
                Some(Outcome::Success) => &mut count.succeeded,
                Some(Outcome::Denied) => &mut count.denied,
                _ => &mut count.failed,
            } += group.tally.occurrences;
        }
        // The log also has FAILURE for calls that the Host refused for a budget or a connection, and for earlier releases' held calls.
        // Only a call that got past all of the Host's checks has the tool's version in its resource.
        let resources = failing_resources(&counts, in_service);
        if resources.is_empty() {
            return Ok(counts);
        }
        let filter = Filter { outcomes: vec![Outcome::Failure], resources, ..filter(asked) };
        for group in self.all_groups(Question { filter, by: vec![GroupBy::Tool], ..calls }).await? {
            let Some(count) = group.tool.and_then(|tool| counts.get_mut(&tool)) else { continue };
            // More may have been refused since the first count.
            let refused = group.tally.occurrences.min(count.failed);
            count.failed -= refused;
            count.denied += refused;
        }
        Ok(counts)
    }

    /// Returns the groups of all parts of a count. A group may occur in several.
    async fn all_groups(&self, mut question: Question) -> Result<Vec<Group>, Error> {
        let mut groups = Vec::new();
        for _ in 0..PARTS {
            let counted = self.index.statistics(&question).await?;
            groups.extend(counted.groups);
            question.cursor = counted.next_cursor;
            if question.cursor.is_empty() {
                return Ok(groups);
            }
        }
        Err(Error::invalid("the range has too many events for one response")
            .remedy("use a shorter time range"))
    }

    /// Looks at the last calls, each version of a tool for itself.
    async fn sample_calls(
        &self,
        tenant: TenantId,
        asked: &GetToolUsageRequest,
    ) -> Result<BTreeMap<String, Quality>, Error> {
        let query = Query {
            start: moment(asked.start_ms),
            end: moment(asked.end_ms),
            filter: filter(asked),
            newest_first: true,
            limit: SAMPLE,
            ..Query::new(tenant)
        };
        let mut samples = BTreeMap::<String, Quality>::new();
        for event in self.index.search(&query).await?.page.events {
            let Some((tool, version)) =
                event.resource.strip_prefix("tool:").and_then(|it| it.split_once('@'))
            else {
                continue;
            };
            samples.entry(tool.to_owned()).or_default().add(version, &event);
        }
        Ok(samples)
    }
}

fn filter(asked: &GetToolUsageRequest) -> Filter {
    Filter {
        kinds: vec![EventType::ToolInvocation],
        actions: vec![ACTION.into()],
        tools: Some(asked.tool.clone()).filter(|tool| !tool.is_empty()).into_iter().collect(),
        ..Filter::default()
    }
}

/// Returns the resources, without a version, of the tools that have failures. Of those not in service, the ones that once ran come first.
fn failing_resources(counts: &BTreeMap<String, Count>, in_service: &BTreeSet<String>) -> Vec<String> {
    let failing = counts.iter().filter(|(_, count)| count.failed > 0);
    let (served, mut others): (Vec<_>, Vec<_>) = failing.partition(|(tool, _)| in_service.contains(*tool));
    others.sort_by_key(|(_, count)| Reverse((count.succeeded, count.failed)));
    others.truncate(OTHER_NAMES);
    served.into_iter().chain(others).map(|(tool, _)| format!("tool:{tool}")).collect()
}

/// Says what somebody should know who looks after tools.
fn state(count: &Count, in_service: bool, available: bool) -> &'static str {
    let made = count.succeeded + count.failed;
    match () {
        () if !in_service => "retired",
        () if !available => "unavailable",
        () if made == 0 => "unused",
        () if made >= JUDGED_FROM && count.failed * 100 > made * UNHEALTHY_PERCENT => "unhealthy",
        () => "healthy",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refusals_of_a_retired_tool_are_looked_for_among_any_number_of_made_up_names() {
        let count = |succeeded, failed| Count { succeeded, failed, ..Count::default() };
        let mut counts = BTreeMap::from_iter((0..OTHER_NAMES).map(|n| (format!("made_up_{n}"), count(0, 2))));
        counts.insert("retired".to_owned(), count(1, 1));
        counts.insert("served".to_owned(), count(0, 1));
        counts.insert("sound".to_owned(), count(5, 0));
        let resources =
            failing_resources(&counts, &BTreeSet::from(["served".to_owned(), "sound".to_owned()]));
        assert_eq!(resources[..2], ["tool:served", "tool:retired"]);
        assert_eq!(resources.len(), OTHER_NAMES + 1);
    }

    #[test]
    fn a_tool_is_judged_by_its_calls_and_not_by_refusals() {
        let count = |succeeded, failed| Count { succeeded, failed, denied: 99, ..Count::default() };
        assert_eq!(state(&count(0, 0), true, true), "unused");
        assert_eq!(state(&count(1, 8), true, true), "healthy", "too few to tell");
        assert_eq!(state(&count(88, 12), true, true), "unhealthy");
        assert_eq!(state(&count(90, 10), true, true), "healthy");
        assert_eq!(state(&count(90, 10), true, false), "unavailable");
        assert_eq!(state(&count(90, 10), false, false), "retired");
    }
}
