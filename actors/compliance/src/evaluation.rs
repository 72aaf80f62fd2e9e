//! Reads all that one evaluation of a tenant's checks needs.

use std::collections::BTreeMap;

use aesp_audit::DISORDER;
use aesp_proto::{Error, Incarnation, TenantId, Timestamp};
use futures::future::BoxFuture;

use crate::{
    Compliance, Fact, Facts, Settings,
    check::{CHECKS, Check, millis},
    facts::Reader,
    finding::{Finding, Findings},
    frameworks,
    lapse::{Change, Move, STALE, Version, versions},
    operators::Operators,
    platform::facts_of_others,
    recorded::Recorded,
    scope::Scope,
};

pub(crate) const OF_PLATFORM: &str = "as last recorded by the platform";

pub(crate) struct Evaluation {
    pub(crate) tenant: TenantId,
    /// When it began.
    pub(crate) at: Timestamp,
    /// With the exceptions' reasons redacted, because the log gets them.
    pub(crate) settings: Settings,
    pub(crate) scope: Scope,
    pub(crate) facts: Facts,
    /// What the facts say of the present: they leave out the lapses.
    pub(crate) findings: Findings,
    /// The values that the setting of each check has had since the last evaluation, the oldest first.
    pub(crate) versions: BTreeMap<&'static str, Vec<Version>>,
    /// The changes since the last evaluation that bear on a check.
    pub(crate) changes: Vec<Change>,
    /// The nodes that have joined or gone since shortly before the last evaluation.
    pub(crate) moves: Vec<Move>,
    /// The nodes that are known to run, if there are moves.
    pub(crate) members: Vec<Incarnation>,
    /// What was recorded when it began.
    pub(crate) previous: Option<Recorded>,
    /// The platform's results, unless this is the platform.
    pub(crate) platform: Option<Recorded>,
}

impl Evaluation {
    /// Returns an evaluation that has read nothing yet.
    pub(crate) fn new(tenant: TenantId, at: Timestamp, settings: Settings, scope: Scope) -> Self {
        Self {
            tenant,
            at,
            settings,
            scope,
            facts: Facts::new(),
            findings: Findings::new(),
            versions: BTreeMap::new(),
            changes: Vec::new(),
            moves: Vec::new(),
            members: Vec::new(),
            previous: None,
            platform: None,
        }
    }

    /// Fills in the findings from the facts.
    pub(crate) fn judge(&mut self) {
        self.findings = CHECKS.iter().map(|check| (check.id.clone(), self.find(check, None))).collect();
    }

    /// Returns each check with its finding.
    pub(crate) fn each(&self) -> impl Iterator<Item = (&'static Check, &Finding)> {
        CHECKS.iter().filter_map(|check| Some((check, self.findings.get(&check.id)?)))
    }

    /// Returns whether the check's results are copied from the platform's.
    pub(crate) fn copies(&self, check: &Check) -> bool {
        check.platform && self.platform.is_some()
    }

    /// Judges a check by the present, and by the lapses after `lapses_after` if that is given.
    pub(crate) fn find(&self, check: &Check, lapses_after: Option<Timestamp>) -> Finding {
        // The platform's evidence and measures tell of its nodes, sinks and archives.
        if check.platform
            && let Some(platform) = &self.platform
        {
            return platform.summary(check, OF_PLATFORM);
        }
        let unknown = [Fact::Unknown("it has not been evaluated yet".into())];
        let facts = self.facts.get(check.id.as_str()).map_or(&unknown[..], Vec::as_slice);
        let counted = facts.iter().filter(|fact| match fact {
            Fact::Lapse(at, _) => lapses_after.is_some_and(|after| *at > after),
            _ => true,
        });
        let mut finding = Finding::of(check, counted, self.settings.limit(check));
        finding.excepted = self.settings.exceptions(self.at).any(|(id, _)| *id == check.id);
        if let Some(platform) = &self.platform {
            finding.operators = Operators::of(check, &finding, &self.scope, platform);
        }
        finding
    }
}

impl Compliance {
    /// The future is boxed because a tenant's evaluation may wait for the platform's.
    pub(crate) fn evaluate(&self, tenant: TenantId) -> BoxFuture<'_, Result<Evaluation, Error>> {
        Box::pin(async move {
            let wiring = &*self.wiring;
            let recorded = self.recorded(tenant).await?;
            let at = wiring.clock.now();
            let last = recorded.as_ref().map_or(at, Recorded::evaluated_at);
            let view = wiring.views.get(tenant).await?;
            let settings = wiring.store.run(move |tx| Box::pin(Settings::load(tx, tenant))).await?;
            let settings = settings.redacted(|reason| wiring.recorder.redact(tenant, reason));
            let all = wiring.store.run(move |tx| Box::pin(frameworks(tx, tenant))).await?;
            let scope = Scope::of(all, &settings);
            let mut evaluation =
                Evaluation { previous: recorded, ..Evaluation::new(tenant, at, settings, scope) };

            // An event is stamped before it can be read.
            let since = Timestamp(last.0.saturating_sub_unsigned(millis(DISORDER)));
            let reader = Reader { wiring, view: &view, now: at, since };
            evaluation.facts = Box::pin(reader.read(&evaluation.settings)).await?;
            if tenant == TenantId::PLATFORM {
                for (check, more) in Box::pin(wiring.platform.facts(reader.log())).await? {
                    evaluation.facts.entry(check).or_default().extend(more);
                }
            } else {
                evaluation.platform = self.platform_results().await?;
            }
            for (check, more) in Box::pin(facts_of_others(wiring)).await? {
                evaluation.facts.entry(check).or_default().extend(more);
            }
            evaluation.versions = wiring.store.run(move |tx| Box::pin(versions(tx, tenant, last))).await?;
            for (id, versions) in &evaluation.versions {
                let present = versions.last().map(|version| version.fact.clone());
                evaluation.facts.entry(*id).or_default().extend(present);
            }
            // It follows from two settings, and its present value is among the facts already.
            let lifetimes = Box::pin(reader.token_lifetimes(last)).await?;
            evaluation.versions.insert("token-lifetime", lifetimes);
            evaluation.changes = Box::pin(self.changes(tenant, last)).await?;
            evaluation.moves = Box::pin(self.moves(since)).await?;
            if !evaluation.moves.is_empty() {
                evaluation.members = Box::pin(self.running_nodes()).await?;
            }
            evaluation.judge();
            Ok(evaluation)
        })
    }

    /// Returns the platform's results, which it records now if there are none yet or they are stale.
    async fn platform_results(&self) -> Result<Option<Recorded>, Error> {
        if let Some(recorded) = self.recorded(TenantId::PLATFORM).await?
            && self.wiring.clock.now().since(recorded.evaluated_at()) <= STALE
        {
            return Ok(Some(recorded));
        }
        self.update(TenantId::PLATFORM, None).await?;
        self.recorded(TenantId::PLATFORM).await
    }
}
