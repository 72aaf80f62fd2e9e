//! Evaluates the checks, and records what each evaluation has found.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use aesp_accounts::Accounts;
use aesp_audit::Recorder;
use aesp_call::Views;
use aesp_cluster::{Fence, Ownership};
use aesp_identity::Snapshot;
use aesp_metrics::Register;
use aesp_proto::{Clock, Entropy, Error, TenantId, Timestamp, v1};
use aesp_search::Index;
use aesp_storage::Store;
use aesp_supervision::Jobs;
use prometheus::{IntCounterVec, Registry};

use crate::{
    Framework, Platform, Settings,
    check::{CHECKS, FAIL, Present},
    entries,
    evaluation::Evaluation,
    job::{Job, SCHEDULE},
    platform::start_reporting,
    recorded::{Recorded, Step},
};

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
    pub receivers: Vec<aesp_alerts::Receiver>,
    pub platform: Platform,
    pub clock: Arc<dyn Clock>,
    pub entropy: Entropy,
}

/// Runs checks, applies profiles and makes reports. Cheap to clone.
#[derive(Clone)]
pub struct Compliance {
    pub(crate) wiring: Arc<Wiring>,
    failures: IntCounterVec,
}

/// What recording an evaluation has done.
struct Stored {
    /// When the evaluation began whose results the log got last.
    recorded_at: Timestamp,
    /// The time of each check's last lapse that was recorded before.
    lapsed: BTreeMap<String, Timestamp>,
    failed: Vec<String>,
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
        start_reporting(&compliance.wiring, jobs);
        let own = compliance.clone();
        jobs.per_tenant(SCHEDULE, ownership, move || Job::new(own.clone()));
        Ok(compliance)
    }

    /// Evaluates the checks, and returns all, or those of the framework by its limits. The results are recorded if they are new, so that no
    /// report passes what this has shown to fail; with `records` they are recorded anyway.
    ///
    /// # Errors
    /// Those of the store and the audit log.
    pub async fn status(
        &self,
        tenant: TenantId,
        framework: Option<&Framework>,
        records: bool,
    ) -> Result<v1::ComplianceStatus, Error> {
        let evaluation = Arc::new(self.evaluate(tenant).await?);
        let stored = self.record(Arc::clone(&evaluation), records, None).await?;
        let view = self.wiring.views.get(tenant).await?;
        let settings = self.wiring.store.run(move |tx| Box::pin(Settings::load(tx, tenant))).await?;
        Ok(v1::ComplianceStatus {
            checks: shown(&evaluation, &stored.lapsed, framework, &view.identity),
            settings: Some(settings.to_wire(evaluation.at)),
            recorded_at_ms: stored.recorded_at.0,
            chosen_frameworks: evaluation.scope.chosen.iter().map(|one| one.id.clone()).collect(),
        })
    }

    /// Evaluates the checks, and records what is new.
    pub(crate) async fn update(&self, tenant: TenantId, fence: Option<Fence>) -> Result<(), Error> {
        let evaluation = Arc::new(self.evaluate(tenant).await?);
        self.record(evaluation, false, fence).await?;
        Ok(())
    }

    pub(crate) async fn recorded(&self, tenant: TenantId) -> Result<Option<Recorded>, Error> {
        self.wiring
            .store
            .run(move |tx| Box::pin(async move { Ok::<_, Error>(tx.get::<Recorded>(tenant, &()).await?) }))
            .await
    }

    async fn record(
        &self,
        evaluation: Arc<Evaluation>,
        is_requested: bool,
        fence: Option<Fence>,
    ) -> Result<Stored, Error> {
        // Only the job must store that it has run. A read that finds nothing new writes nothing.
        if fence.is_none()
            && evaluation.changes.is_empty()
            && let Some(before) = &evaluation.previous
            && Step::of(Some(before), &evaluation, is_requested).is_idle(before)
        {
            return Ok(Stored { recorded_at: before.at, lapsed: before.lapsed.clone(), failed: Vec::new() });
        }
        let tenant = evaluation.tenant;
        let entropy = self.wiring.entropy.clone();
        let stored = self.wiring.recorder.record_for(tenant, move |tx| {
            let evaluation = Arc::clone(&evaluation);
            let entropy = entropy.clone();
            Box::pin(async move {
                if let Some(fence) = fence {
                    fence.check(tx).await?;
                }
                let before = tx.get::<Recorded>(tenant, &()).await?;
                let step = Step::of(before.as_ref(), &evaluation, is_requested);
                tx.put(tenant, &(), &step.next).await?;
                let stored = Stored {
                    recorded_at: step.next.at,
                    lapsed: before.map(|before| before.lapsed).unwrap_or_default(),
                    failed: step.failed.iter().map(|check| check.id.clone()).collect(),
                };
                Ok::<_, Error>((stored, entries::events(&step, &evaluation, &entropy)))
            })
        });
        let stored = stored.await?;
        for check in &stored.failed {
            self.failures.with_label_values(&[check.as_str()]).inc();
        }
        Ok(stored)
    }
}

/// Returns the checks as `status` shows them, with the lapses that are later than `lapsed`.
pub(crate) fn shown(
    evaluation: &Evaluation,
    lapsed: &BTreeMap<String, Timestamp>,
    framework: Option<&Framework>,
    identity: &Snapshot,
) -> Vec<v1::ComplianceCheck> {
    let scope = &evaluation.scope;
    let used = CHECKS.iter().filter(|check| framework.is_none_or(|framework| framework.uses(&check.id)));
    let checks = used.map(|check| {
        let known = lapsed.get(&check.id).copied().unwrap_or_default();
        let finding = evaluation.find(check, Some(known));
        let limit = match framework {
            Some(framework) => finding.limit_for(check, framework.limit(check)),
            None => scope.chosen_limit(check, &finding),
        };
        // Without a framework, the remedy is one that no framework's report will fail.
        let wanted = if framework.is_some() { limit } else { scope.strictest(check, &finding) };
        let evidence = finding.evidence(check, limit, identity);
        let remedy = if finding.bare_status(check, limit) == FAIL {
            let now = evaluation.find(check, None);
            let facts = now.evidence(check, limit, identity);
            let present = Present { status: now.bare_status(check, limit), evidence: &facts };
            check.remedy_of_failure(evaluation.tenant, &evidence, present, wanted)
        } else {
            check.remedy_in(evaluation.tenant, &evidence, wanted)
        };
        v1::ComplianceCheck {
            id: check.id.clone(),
            title: check.title.clone(),
            platform: check.platform,
            status: finding.status(check, limit).into(),
            limit: check.show(limit),
            remedy,
            evidence,
            chosen: scope.chosen.iter().any(|chosen| chosen.uses(&check.id)),
        }
    });
    checks.collect()
}
