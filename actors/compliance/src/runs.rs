//! Evaluates the checks, and records their results: daily, after changes and on request.

use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
    time::Duration,
};

use aesp_accounts::Accounts;
use aesp_audit::{Event, Filter, Query, Recorder};
use aesp_call::Views;
use aesp_cluster::{Fence, Ownership};
use aesp_metrics::Register;
use aesp_proto::{
    Clock, Entropy, Error, Revision, TenantId, Timestamp, actions,
    v1::{self, EventType, Outcome},
};
use aesp_search::Index;
use aesp_storage::{Kind, Row, Store, Transaction};
use aesp_supervision::{JobError, Jobs, Schedule, TenantJob};
use async_trait::async_trait;
use prometheus::{IntCounterVec, Registry};
use serde::{Deserialize, Serialize};

use crate::{
    Fact, Facts, Framework, Settings,
    check::{CHECKS, EXCEPTED, FAIL},
    facts::{Reader, administrators_role},
    history::{self, Results},
    setting_facts,
    settling::Settling,
};

const MINUTE: Duration = Duration::from_secs(60);
const DAY: Duration = Duration::from_secs(86_400);
const JOB: Schedule = Schedule::new("compliance", MINUTE).optional();
/// Backups, sinks and nodes fail without a change on record.
const PLATFORM_EVERY: Duration = Duration::from_secs(300);
const PLATFORM: TenantId = TenantId::PLATFORM;

/// What only the node knows.
#[async_trait]
pub trait Platform: Send + Sync {
    /// Returns the facts of the platform's checks, with the lapses from `since` on.
    async fn facts(&self, now: Timestamp, since: Timestamp) -> Result<Facts, Error>;
}

/// What the checks read.
#[expect(missing_docs, reason = "each is the handle of its name")]
pub struct Wiring {
    pub store: Store,
    pub recorder: Recorder,
    pub views: Views,
    pub accounts: Accounts,
    pub index: Index,
    pub retention: aesp_retention::Limits,
    pub token_lifetime: Duration,
    pub platform: Box<dyn Platform>,
    pub clock: Arc<dyn Clock>,
    pub entropy: Entropy,
}

/// Runs checks, applies profiles and makes reports. Cheap to clone.
#[derive(Clone)]
pub struct Compliance {
    pub(crate) wiring: Arc<Wiring>,
    failures: IntCounterVec,
}

/// The results that were last recorded.
#[derive(Clone, Serialize, Deserialize)]
struct Recorded {
    /// When their evaluation began.
    at: Timestamp,
    /// When they are recorded again, changed or not.
    due: Timestamp,
    results: Results,
}

impl Row for Recorded {
    const KIND: Kind = Kind::COMPLIANCE_RESULTS;
    type Key = ();
}

#[derive(Clone)]
struct Evaluation {
    at: Timestamp,
    checks: Vec<v1::ComplianceCheck>,
    settings: Settings,
    recorded: Option<Recorded>,
}

impl Recorded {
    /// Returns whether the check fails now, and did not in these results.
    fn has_begun_to_fail(&self, check: &v1::ComplianceCheck) -> bool {
        check.status == FAIL && self.results.get(&check.id).is_some_and(|(status, _)| status != FAIL)
    }
}

impl Evaluation {
    fn has_new_platform_failure(&self) -> bool {
        let Some(recorded) = &self.recorded else { return false };
        self.checks.iter().any(|check| check.platform && recorded.has_begun_to_fail(check))
    }
}

impl Compliance {
    /// Creates it, and starts its job.
    ///
    /// # Errors
    /// When its metric is registered already.
    pub fn start(
        wiring: Wiring,
        registry: &Registry,
        jobs: &Jobs,
        ownership: &Ownership,
    ) -> Result<Self, prometheus::Error> {
        let failures = registry.counter_vec(
            "aesp_compliance_failures_total",
            "Checks that began to fail.",
            &["check"],
        )?;
        let compliance = Self { wiring: Arc::new(wiring), failures };
        let own = compliance.clone();
        jobs.per_tenant(JOB, ownership, move || Job {
            compliance: own.clone(),
            evaluated: HashMap::new(),
            settling: Settling::default(),
        });
        Ok(compliance)
    }

    /// Evaluates the checks, and records the results if `records`. Returns those of the framework, or all.
    ///
    /// # Errors
    /// Those of the store and the audit log.
    pub async fn status(
        &self,
        tenant: TenantId,
        framework: Option<&Framework>,
        records: bool,
    ) -> Result<v1::ComplianceStatus, Error> {
        let evaluation = self.evaluate(tenant).await?;
        if records {
            self.record(tenant, &evaluation, None).await?;
        }
        let Evaluation { at, mut checks, settings, recorded } = evaluation;
        checks.retain(|check| framework.is_none_or(|framework| framework.uses(&check.id)));
        let recorded_at = if records { at } else { recorded.map(|recorded| recorded.at).unwrap_or_default() };
        Ok(v1::ComplianceStatus {
            checks,
            settings: Some(settings.to_wire(at)),
            recorded_at_ms: recorded_at.0,
        })
    }

    /// Returns the last recorded results, which it records now if there are none yet.
    pub(crate) async fn first_results(&self, tenant: TenantId) -> Result<Results, Error> {
        if let Some(recorded) = self.recorded(tenant).await? {
            return Ok(recorded.results);
        }
        let evaluation = self.evaluate(tenant).await?;
        self.record(tenant, &evaluation, None).await?;
        Ok(history::results(&evaluation.checks))
    }

    async fn recorded(&self, tenant: TenantId) -> Result<Option<Recorded>, Error> {
        self.wiring
            .store
            .run(move |tx| Box::pin(async move { Ok::<_, Error>(tx.get::<Recorded>(tenant, &()).await?) }))
            .await
    }

    /// The future is boxed because a tenant's evaluation may wait for the platform's.
    fn evaluate(&self, tenant: TenantId) -> futures::future::BoxFuture<'_, Result<Evaluation, Error>> {
        Box::pin(async move {
            let wiring = &*self.wiring;
            let at = self.wiring.clock.now();
            let settings = wiring.store.run(move |tx| Box::pin(Settings::load(tx, tenant))).await?;
            let view = wiring.views.get(tenant).await?;
            let recorded = self.recorded(tenant).await?;
            let since = recorded.as_ref().map_or(at, |recorded| recorded.at);
            let mut facts = Reader { wiring, view: &view, now: at, since }.read(&settings).await?;
            for (id, more) in wiring.store.run(move |tx| Box::pin(setting_facts::read(tx, tenant))).await? {
                facts.entry(id).or_default().extend(more);
            }
            let mut of_platform = None;
            if tenant == PLATFORM {
                facts.extend(wiring.platform.facts(at, since).await?);
            } else {
                of_platform = Some(self.first_results(PLATFORM).await?);
            }
            let excepted = BTreeMap::from_iter(settings.exceptions(at));
            let unknown = [Fact::Unknown("it has not been evaluated yet".into())];
            let checks = CHECKS.iter().map(|check| {
                let facts = facts.get(check.id.as_str()).map_or(&unknown[..], Vec::as_slice);
                let mut result = check.judge(facts, settings.limit(check));
                result.remedy = result.remedy.replace("tenant-admin", administrators_role(tenant));
                // The platform's evidence names its nodes, sinks and archives.
                if check.platform
                    && let Some((status, limit)) = of_platform.as_ref().and_then(|all| all.get(&check.id))
                {
                    result.status = status.clone();
                    result.limit = limit.clone();
                    result.evidence = vec!["as last recorded by the platform".into()];
                } else if result.status == FAIL && excepted.contains_key(&check.id) {
                    result.status = EXCEPTED.into();
                }
                result
            });
            let checks = checks.collect();
            Ok(Evaluation { at, checks, recorded, settings })
        })
    }

    async fn record(
        &self,
        tenant: TenantId,
        evaluation: &Evaluation,
        fence: Option<Fence>,
    ) -> Result<(), Error> {
        let evaluation = Arc::new(evaluation.clone());
        let entropy = self.wiring.entropy.clone();
        let failed = self.wiring.recorder.record(move |tx| {
            let evaluation = Arc::clone(&evaluation);
            let entropy = entropy.clone();
            Box::pin(async move {
                if let Some(fence) = fence {
                    fence.check(tx).await?;
                }
                store(tx, tenant, &evaluation, &entropy).await
            })
        });
        for check in failed.await? {
            self.failures.with_label_values(&[check]).inc();
        }
        Ok(())
    }
}

/// Stores the results, and returns the checks that have begun to fail, with the events.
async fn store(
    tx: &Transaction,
    tenant: TenantId,
    Evaluation { at, checks, settings, .. }: &Evaluation,
    entropy: &Entropy,
) -> Result<(Vec<String>, Vec<Event>), Error> {
    let before = tx.get::<Recorded>(tenant, &()).await?;
    // Another evaluation began later, and has ended first.
    if before.as_ref().is_some_and(|before| before.at > *at) {
        return Ok(Default::default());
    }
    let due =
        settings.exceptions(*at).map(|(_, exception)| exception.until).fold(at.plus(DAY), Timestamp::min);
    let results = history::results(checks);
    let mut run =
        Event::new(entropy, tenant, EventType::SystemEvent, actions::COMPLIANCE_RESULTS, Outcome::Success);
    run.details.resource = "compliance".into();
    run.details.fields = history::fields(&results, &settings.to_wire(*at).exceptions);
    tx.put(tenant, &(), &Recorded { at: *at, due, results }).await?;
    let mut failed = Vec::new();
    let mut events = vec![run];
    for check in checks.iter().filter(|check| tenant == PLATFORM || !check.platform) {
        if before.as_ref().is_some_and(|before| before.has_begun_to_fail(check)) {
            let mut event = Event::new(
                entropy,
                tenant,
                EventType::SystemEvent,
                actions::COMPLIANCE_FAILED,
                Outcome::Failure,
            );
            event.details.resource = format!("check:{}", check.id);
            event.details.reason = check.title.clone();
            event.details.fields.push(("remedy".into(), check.remedy.clone()));
            events.push(event);
            failed.push(check.id.clone());
        }
    }
    Ok((failed, events))
}

struct Job {
    compliance: Compliance,
    /// When this node last evaluated each tenant, and at which revision.
    evaluated: HashMap<TenantId, (Timestamp, Revision)>,
    settling: Settling,
}

impl Job {
    /// Returns whether the results may be others than the recorded ones.
    async fn has_changed(
        &self,
        tenant: TenantId,
        recorded: &Recorded,
        revision: Revision,
    ) -> Result<bool, Error> {
        let wiring = &self.compliance.wiring;
        let (at, then) = self.evaluated.get(&tenant).copied().unwrap_or((recorded.at, revision));
        let platform_has_changed = match self.compliance.recorded(PLATFORM).await? {
            _ if tenant == PLATFORM => wiring.clock.now().since(at) >= PLATFORM_EVERY,
            platform => platform.is_some_and(|platform| {
                let mut checks = CHECKS.iter().filter(|check| check.platform);
                checks.any(|check| platform.results.get(&check.id) != recorded.results.get(&check.id))
            }),
        };
        if platform_has_changed || then != revision {
            return Ok(true);
        }
        // A change is stamped a moment before it can be read.
        let start = Some(Timestamp(at.0 - 10_000));
        let filter = Filter {
            kinds: vec![EventType::ConfigurationChange],
            external: Some(false),
            ..Filter::default()
        };
        let found = wiring.index.search(&Query { start, filter, limit: 1, ..Query::new(tenant) }).await?.page;
        Ok(!found.events.is_empty() || !found.next_cursor.is_empty())
    }
}

#[async_trait]
impl TenantJob for Job {
    /// A tenant in its first minute is being set up.
    async fn tenants(&mut self) -> Result<Vec<TenantId>, JobError> {
        let wiring = &self.compliance.wiring;
        let mut tenants = Vec::new();
        let mut after = None;
        let now = wiring.clock.now();
        loop {
            let page = wiring.store.run(move |tx| {
                Box::pin(async move { Ok::<_, Error>(aesp_tenant::list(tx, after, 500).await?) })
            });
            let page = page.await?;
            let Some(last) = page.last() else { break };
            after = Some(last.id);
            let due = page.iter().filter(|row| {
                row.status != aesp_tenant::Status::Deleted && now.since(row.created_at) >= MINUTE
            });
            tenants.extend(due.map(|row| row.id));
        }
        tenants.sort_by_key(|tenant| *tenant != PLATFORM);
        Ok(tenants)
    }

    async fn run(&mut self, tenant: TenantId, fence: Fence) -> Result<(), JobError> {
        let compliance = &self.compliance;
        let wiring = &self.compliance.wiring;
        let revision = wiring
            .store
            .run(move |tx| Box::pin(async move { Ok::<_, Error>(tx.revision(tenant).await?) }))
            .await?;
        let current = compliance.recorded(tenant).await?.filter(|recorded| wiring.clock.now() < recorded.due);
        if let Some(recorded) = &current
            && !self.has_changed(tenant, recorded, revision).await?
        {
            return Ok(());
        }
        let evaluation = compliance.evaluate(tenant).await?;
        if tenant == PLATFORM && !self.settling.step(evaluation.at, evaluation.has_new_platform_failure()) {
            return Ok(());
        }
        // An exception that was added must end on time.
        let ends_first =
            |due| evaluation.settings.exceptions(evaluation.at).any(|(_, exception)| exception.until < due);
        if current.is_none_or(|recorded| {
            recorded.results != history::results(&evaluation.checks) || ends_first(recorded.due)
        }) {
            compliance.record(tenant, &evaluation, Some(fence)).await?;
        }
        self.evaluated.insert(tenant, (evaluation.at, revision));
        Ok(())
    }
}
