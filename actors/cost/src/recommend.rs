//! Finds waste in recent calls, and limits that are far above use.

use std::collections::{BTreeMap, HashMap, HashSet};

use aesp_audit::{Filter, Query};
use aesp_catalog::Effects;
use aesp_proto::{
    Error, Timestamp, actions,
    v1::{self, AuditEvent, CostRecommendation, Outcome},
};

use crate::{
    Charge, Costs, Micros, Snapshot, budget::Enforcement, calendar::DAY_MS, decimal, lease, money::wire,
};

const WINDOW_MS: i64 = 7 * DAY_MS;
const MAX_CALLS: u32 = 50_000;
const MAX_PAGES: usize = 200;
const MAX_FOUND: usize = 200;
/// An identical call within this time could have used the earlier answer.
const REPEAT_MS: i64 = 300_000;
/// So many identical failures in a row are a loop.
const LOOP: usize = 5;
/// A limit is far from use if less than a fifth of it is needed. Nothing is called unused before this time has passed.
const FAR: Micros = 5;
const JUDGED_AFTER_MS: i64 = DAY_MS;

/// What a tenant has, beside its calls.
pub struct Inventory<'a> {
    /// Its contracts.
    pub catalog: &'a aesp_catalog::Snapshot,
    /// The Runtimes that serve it.
    pub runtimes: Vec<v1::ConnectedRuntime>,
    /// Its quota of calls a second, unless that is the platform's default.
    pub calls_per_second: Option<u32>,
}

#[derive(Default)]
struct Found {
    count: usize,
    cost: Micros,
    events: Vec<String>,
}

impl Found {
    fn add(&mut self, event: &AuditEvent, cost: Micros) {
        self.count += 1;
        self.cost += cost;
        self.events.extend((self.events.len() < 3).then(|| event.event_id.clone()));
    }
}

/// Sees calls from the newest to the oldest.
#[derive(Default)]
struct Calls {
    count: u32,
    /// By kind and tool.
    found: BTreeMap<(&'static str, String), Found>,
    /// By caller, tool and arguments: when it next succeeded, and at what cost.
    next_success: HashMap<[String; 3], (i64, Micros)>,
    /// By session, tool and arguments.
    failures: HashMap<[String; 3], Found>,
    tools: HashSet<String>,
    by_second: HashMap<i64, u32>,
}

impl Calls {
    fn see(&mut self, event: &AuditEvent, catalog: &aesp_catalog::Snapshot) {
        self.count += 1;
        *self.by_second.entry(event.timestamp_ms / 1_000).or_default() += 1;
        let Some(tool) = aesp_audit::tool(&event.resource).map(str::to_owned) else { return };
        let cost = Charge::of(event).map_or(0, |charge| charge.cost_micros.into());
        let arguments = event.metadata.get("arguments_digest").cloned().unwrap_or_default();
        let key = |who: String| [who, tool.clone(), arguments.clone()];
        self.tools.insert(tool.clone());
        if event.outcome() != Outcome::Success {
            self.failures.entry(key(event.session_id.clone())).or_default().add(event, cost);
            if cost > 0 {
                self.found.entry(("paid_failures", tool)).or_default().add(event, cost);
            }
            return;
        }
        let run = self.failures.remove(&key(event.session_id.clone()));
        self.end_run(&tool, run.unwrap_or_default());
        if !arguments.is_empty()
            && catalog.find(&tool, None).is_some_and(|found| found.contract().effects() == Effects::ReadOnly)
        {
            let next = self.next_success.insert(
                key(format!("{} {}", event.principal_id, event.on_behalf_of)),
                (event.timestamp_ms, cost),
            );
            if let Some((_, cost)) =
                next.filter(|(at, cost)| at - event.timestamp_ms <= REPEAT_MS && *cost > 0)
            {
                self.found.entry(("repeated_calls", tool)).or_default().add(event, cost);
            }
        }
    }

    fn end_run(&mut self, tool: &str, run: Found) {
        if run.count >= LOOP {
            let all = self.found.entry(("retry_loop", tool.to_owned())).or_default();
            all.count += run.count;
            all.cost += run.cost;
            all.events = run.events;
        }
    }
}

fn recommendation(
    kind: &str,
    subject: String,
    at_stake: Micros,
    evidence: String,
    advice: &str,
) -> Result<CostRecommendation, Error> {
    Ok(CostRecommendation {
        kind: kind.into(),
        subject,
        at_stake_micros: wire(at_stake)?,
        evidence,
        advice: advice.into(),
        event_ids: Vec::new(),
    })
}

/// Returns a recommendation for each kind of waste that was found at a tool.
fn waste(found: BTreeMap<(&'static str, String), Found>) -> Result<Vec<CostRecommendation>, Error> {
    let mut all = Vec::new();
    for ((kind, tool), Found { count, cost, events }) in found {
        let (evidence, advice) = match kind {
            "repeated_calls" => (
                "calls repeated one of the same caller and arguments within five minutes",
                "have the agent keep the answer",
            ),
            "paid_failures" => {
                ("calls were charged and gave no result", "mend the tool, or stop charging its failures")
            }
            _ => (
                "calls failed, five or more in a row with the same arguments",
                "have the agent stop after a failure, and give its sessions a budget",
            ),
        };
        all.push(CostRecommendation {
            event_ids: events,
            ..recommendation(kind, tool, cost, format!("{count} {evidence}"), advice)?
        });
    }
    Ok(all)
}

impl Costs {
    /// Examines the last week's calls, up to a limit, and the budgets' last periods.
    ///
    /// # Errors
    /// The store's.
    pub async fn recommend(
        &self,
        costs: &Snapshot,
        has: Inventory<'_>,
    ) -> Result<v1::CostRecommendations, Error> {
        let now = self.0.clock.now();
        let mut calls = Calls::default();
        let mut start_ms = now.0 - WINDOW_MS;
        let filter =
            Filter { actions: vec![actions::TOOL_INVOKE.into()], external: Some(false), ..Filter::default() };
        let mut query = Query {
            start: Some(Timestamp(start_ms)),
            filter,
            newest_first: true,
            limit: 1_000,
            ..Query::new(costs.tenant)
        };
        let mut oldest_ms = now.0;
        for pages in 1.. {
            let page = aesp_audit::query(&self.0.store, &query).await?;
            page.events.iter().for_each(|event| calls.see(event, has.catalog));
            oldest_ms = page.events.last().map_or(oldest_ms, |event| event.timestamp_ms);
            query.cursor = page.next_cursor;
            if query.cursor.is_empty() {
                break;
            }
            if calls.count >= MAX_CALLS || pages >= MAX_PAGES {
                start_ms = oldest_ms;
                break;
            }
        }
        std::mem::take(&mut calls.failures)
            .into_iter()
            .for_each(|([_, tool, _], run)| calls.end_run(&tool, run));
        let mut all = waste(calls.found)?;
        for runtime in has.runtimes {
            let since = runtime.connected_at_ms.max(start_ms);
            let is_used =
                runtime.tools.iter().any(|tool| calls.tools.contains(tool.split('@').next().unwrap_or(tool)));
            if !is_used && now.0 - since >= JUDGED_AFTER_MS {
                let evidence = format!(
                    "none of its {} tools was called since {}; the Host doesn't know what it costs to run",
                    runtime.tools.len(),
                    Timestamp(since).rfc3339().unwrap_or_default()
                );
                all.push(recommendation(
                    "idle_runtime",
                    runtime.runtime_id,
                    0,
                    evidence,
                    "stop it, unless another tenant uses it",
                )?);
            }
        }
        let peak = calls.by_second.values().max().copied().unwrap_or_default();
        if let Some(quota) = has.calls_per_second.filter(|quota| {
            Micros::from(peak) * FAR < Micros::from(*quota) && now.0 - oldest_ms >= JUDGED_AFTER_MS
        }) {
            let evidence = format!("the quota is {quota}, and the busiest second had {peak} calls");
            all.push(recommendation(
                "unused_quota",
                "calls_per_second".into(),
                0,
                evidence,
                "lower it, so that it slows a runaway agent",
            )?);
        }
        all.extend(self.unused_budgets(costs, now).await?);
        all.sort_by_key(|found| -found.at_stake_micros);
        all.truncate(MAX_FOUND);
        Ok(v1::CostRecommendations {
            currency: costs.settings().currency().into(),
            start_ms,
            calls: calls.count,
            recommendations: all,
        })
    }

    async fn unused_budgets(
        &self,
        costs: &Snapshot,
        now: Timestamp,
    ) -> Result<Vec<CostRecommendation>, Error> {
        let tenant = costs.tenant;
        let mut all = Vec::new();
        let before = |budget: &std::sync::Arc<crate::Budget>| {
            budget.applied("", Timestamp(budget.span(now)?.start.0 - 1))
        };
        let budgets =
            costs.budgets_after("").filter(|budget| budget.period.is_some() && !budget.has_many_accounts());
        for applied in Vec::from_iter(budgets.filter_map(before)) {
            // Its account may have been purged, and would read as unused.
            if now.0 - applied.span.end.0 > crate::usage::BUDGETED_DAYS * DAY_MS {
                continue;
            }
            let budget = &applied.budget;
            let key = applied.key;
            let spent = self.0.store.run(move |tx| Box::pin(lease::survey(tx, tenant, key))).await?.spent();
            let amount = Micros::from(budget.amount);
            if spent * FAR < amount {
                let evidence = format!("its last period cost {} of {}", decimal(spent), decimal(amount));
                let advice = if budget.enforcement == Enforcement::Soft {
                    "lower it, so that its thresholds warn in time"
                } else {
                    "lower it, so that it stops overspending in time"
                };
                all.push(recommendation(
                    "unused_budget",
                    budget.name.clone(),
                    amount - spent,
                    evidence,
                    advice,
                )?);
            }
        }
        Ok(all)
    }
}
