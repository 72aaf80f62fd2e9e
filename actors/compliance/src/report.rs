//! Computes a report from the results in a tenant's audit log.

use std::{collections::BTreeSet, ops::Range};

use aesp_audit::{Filter, Query};
use aesp_call::View;
use aesp_identity::Snapshot;
use aesp_proto::{Error, TenantId, Timestamp, actions, v1};

use crate::{
    Compliance, Framework,
    check::{CHECKS, DAY_MS, NEVER, PASS, blind_spot},
    exceptions, facts,
    finding::{named, worst},
    framework::BUILT_IN,
    history::{COVERS_MS, Logged, Timeline},
    oscal, render,
};

/// Of one report: a change each hour for two years.
const MAX_RUNS: usize = 20_000;
/// How long after its end a lapse may still be found, while the Host runs.
const FOUND_WITHIN_MS: i64 = 2 * 3_600_000;
const RECIPIENTS: usize = 50;
const NOTICE: &str = "This report shows what the Host's own checks recorded. It is not an audit or a certification, and says nothing of \
                      controls that are the operator's alone.";
pub(crate) const MAPPING: &str =
    "The mapping and the titles are model-written, and no assessor has reviewed them.";

/// The files of a report.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "each is the format of its name")]
pub enum Format {
    Json,
    Csv,
    Html,
    Oscal,
    OscalComponent,
    Bundle,
}

impl Format {
    /// Reads the name of a format; an empty one is none.
    ///
    /// # Errors
    /// `INVALID_REQUEST`.
    pub fn read(name: &str) -> Result<Option<Self>, Error> {
        Ok(Some(match name.to_lowercase().replace('_', "-").as_str() {
            "" => return Ok(None),
            "json" => Self::Json,
            "csv" => Self::Csv,
            "html" => Self::Html,
            "oscal" | "oscal-results" => Self::Oscal,
            "oscal-component" => Self::OscalComponent,
            "bundle" => Self::Bundle,
            _ => return Err(Error::invalid("format is json, csv, html, oscal, oscal-component or bundle")),
        }))
    }

    fn render(
        self,
        report: &v1::ComplianceReport,
        framework: &Framework,
        identity: &Snapshot,
    ) -> Result<Vec<v1::ComplianceFile>, Error> {
        let (name, text) = match self {
            Self::Json => ("report.json", format!("{:#}\n", render::json("ComplianceReport", report)?)),
            Self::Csv => ("report.csv", render::csv(report)),
            Self::Html => ("report.html", render::html(report, &|id| named(id, identity))?),
            Self::Oscal => ("assessment-results.json", format!("{:#}\n", oscal::results(report))),
            Self::OscalComponent => {
                ("component-definition.json", format!("{:#}\n", oscal::component(report, framework)))
            }
            Self::Bundle => {
                let parts = [Self::Json, Self::Csv, Self::Html, Self::Oscal, Self::OscalComponent];
                return Ok(parts
                    .map(|part| part.render(report, framework, identity))
                    .into_iter()
                    .collect::<Result<Vec<_>, _>>()?
                    .concat());
            }
        };
        Ok(vec![v1::ComplianceFile { name: name.into(), text }])
    }
}

/// Returns what the timeline says of each control.
pub(crate) fn assess(
    tenant: TenantId,
    framework: &Framework,
    timeline: &Timeline,
    identity: &Snapshot,
) -> v1::ComplianceReport {
    let used = CHECKS.iter().filter(|check| framework.uses(&check.id));
    let checks = Vec::from_iter(used.map(|check| {
        let mut history = timeline.history(tenant, check, framework.limit(check), identity);
        if history.status == PASS {
            history.evidence.extend(blind_spot(&check.id));
        }
        history
    }));
    let is_built_in = BUILT_IN.contains(framework);
    let controls = framework.controls.iter().map(|control| {
        let status = match (control.checks.is_empty(), control.responsibility.as_str()) {
            (true, "product") if is_built_in => "by_design",
            (true, _) => "not_assessed",
            (false, _) => worst(
                checks.iter().filter(|one| control.checks.contains(&one.id)).map(|one| one.status.as_str()),
            ),
        };
        v1::ComplianceControl {
            id: control.id.clone(),
            title: control.title.clone(),
            responsibility: control.responsibility.clone(),
            status: status.into(),
            checks: control.checks.clone(),
            note: control.note.clone(),
        }
    });
    let mut listed = exceptions::listed(timeline);
    listed.retain(|one| framework.uses(&one.check));
    let mapping = if is_built_in { MAPPING } else { "The mapping is the operator's own." };
    let mut report = v1::ComplianceReport {
        framework: framework.id.clone(),
        name: framework.name.clone(),
        notice: format!("{NOTICE} {mapping} {}", framework.source).trim().into(),
        runs: timeline.runs.len().try_into().unwrap_or(u32::MAX),
        controls: controls.collect(),
        gaps: timeline.gaps.clone(),
        exceptions: listed,
        checks,
        ..Default::default()
    };
    exceptions::cite(&mut report, timeline, identity);
    report
}

impl Compliance {
    /// Makes the report of a period. `keys` go into a bundle.
    ///
    /// # Errors
    /// `INVALID_REQUEST` for a period that is empty or has too many results; those of the store and the audit log.
    pub async fn report(
        &self,
        tenant: TenantId,
        framework: &Framework,
        start_ms: i64,
        end_ms: i64,
        format: Option<Format>,
        keys: &v1::GetLogKeysResponse,
    ) -> Result<v1::ComplianceReport, Error> {
        // What has happened since the last evaluation belongs to the period too, also on the platform.
        if tenant != TenantId::PLATFORM {
            let platform = self.recorded(TenantId::PLATFORM).await?;
            if end_ms == 0 || platform.is_none_or(|platform| platform.evaluated_at().0 < end_ms) {
                Box::pin(self.update(TenantId::PLATFORM, None)).await?;
            }
        }
        Box::pin(self.update(tenant, None)).await?;
        let view = self.wiring.views.get(tenant).await?;
        let now = self.wiring.clock.now().0;
        let end_ms = if end_ms == 0 { now + 1 } else { end_ms.min(now + 1) };
        if start_ms < 0 || start_ms >= end_ms {
            return Err(Error::invalid("the period must begin in the past, and before it ends"));
        }
        let logged = Box::pin(self.logged(tenant, start_ms..end_ms)).await?;
        let first = logged.results.iter().map(|event| event.timestamp_ms).find(|at| *at < end_ms);
        let first = first.unwrap_or(view.tenant.row().created_at.0);
        let start_ms = if start_ms == 0 { first.min(end_ms - 1) } else { start_ms };
        let mut timeline = Timeline::of(logged, start_ms, end_ms);
        Box::pin(self.add_lapses(&mut timeline, tenant, start_ms..end_ms, now)).await?;
        let mut report = v1::ComplianceReport {
            tenant_id: tenant.to_string(),
            tenant_name: view.tenant.row().name.clone(),
            start_ms,
            end_ms,
            generated_at_ms: now,
            ..assess(tenant, framework, &timeline, &view.identity)
        };
        if framework.processing {
            report.processing = self.processing(&view).await?;
        }
        let mut files = format
            .map(|format| format.render(&report, framework, &view.identity))
            .transpose()?
            .unwrap_or_default();
        if format == Some(Format::Bundle) {
            Box::pin(self.complete_bundle(&mut files, tenant, &report, &timeline, keys)).await?;
        }
        Ok(v1::ComplianceReport { files, ..report })
    }

    async fn logged(&self, tenant: TenantId, period: Range<i64>) -> Result<Logged, Error> {
        let start_ms = period.start - COVERS_MS;
        let mut results =
            self.events(tenant, &actions::COMPLIANCE_RESULTS, start_ms, period.end, MAX_RUNS + 1).await?;
        if results.len() > MAX_RUNS {
            let message = format!("the period has more than {MAX_RUNS} recorded results");
            return Err(Error::invalid(message).remedy("ask for a shorter one"));
        }
        // The next results show how the last ones ended.
        let late_ms = period.end + COVERS_MS;
        let following = self.events(tenant, &actions::COMPLIANCE_RESULTS, period.end, late_ms, 1).await?;
        let end_ms = following.first().map_or(period.end, |next| next.timestamp_ms + 1);
        results.extend(following);
        let evidence =
            self.events(tenant, &actions::COMPLIANCE_EVIDENCE, start_ms, end_ms, usize::MAX).await?;
        Ok(Logged { results, evidence })
    }

    async fn add_lapses(
        &self,
        timeline: &mut Timeline,
        tenant: TenantId,
        period: Range<i64>,
        now_ms: i64,
    ) -> Result<(), Error> {
        // A lapse is recorded when it is found, at the latest soon after the first results that come well after it.
        let late_ms = period.end + FOUND_WITHIN_MS;
        let mut end_ms = now_ms + 1;
        if late_ms < end_ms {
            let later = self.events(tenant, &actions::COMPLIANCE_RESULTS, late_ms, end_ms, 1).await?;
            end_ms = later.first().map_or(end_ms, |first| end_ms.min(first.timestamp_ms + FOUND_WITHIN_MS));
        }
        let start = Some(Timestamp((period.start - COVERS_MS).max(0)));
        let end = Some(Timestamp(end_ms));
        let actions = vec![actions::COMPLIANCE_LAPSE.into()];
        let filter = Filter { actions, external: Some(false), ..Filter::default() };
        let mut query = Query { start, end, filter, limit: 500, ..Query::new(tenant) };
        loop {
            let page = self.wiring.index.search(&query).await?.page;
            for event in page.events {
                timeline.add_lapse(event);
            }
            if page.next_cursor.is_empty() {
                return Ok(());
            }
            query.cursor = page.next_cursor;
        }
    }

    /// Returns the first events of an action in a period.
    pub(crate) async fn events(
        &self,
        tenant: TenantId,
        action: &str,
        start_ms: i64,
        end_ms: i64,
        most: usize,
    ) -> Result<Vec<v1::AuditEvent>, Error> {
        let filter = Filter { actions: vec![action.into()], ..Filter::default() };
        self.search(tenant, filter, start_ms..end_ms, most).await
    }

    /// Returns the first events of a period that pass the filter. Those that clients have reported don't count.
    pub(crate) async fn search(
        &self,
        tenant: TenantId,
        filter: Filter,
        period: Range<i64>,
        most: usize,
    ) -> Result<Vec<v1::AuditEvent>, Error> {
        let filter = Filter { external: Some(false), ..filter };
        let start = Some(Timestamp(period.start.max(0)));
        let end = Some(Timestamp(period.end));
        let mut query = Query { start, end, filter, limit: most.min(500), ..Query::new(tenant) };
        let mut events = Vec::new();
        loop {
            let page = self.wiring.index.search(&query).await?.page;
            events.extend(page.events);
            if page.next_cursor.is_empty() || events.len() >= most {
                events.truncate(most);
                return Ok(events);
            }
            query.cursor = page.next_cursor;
        }
    }

    /// Returns what the privacy inventory knows of a record of processing (GDPR, Article 30).
    async fn processing(&self, view: &View) -> Result<Vec<v1::ProcessingRecord>, Error> {
        let store = &self.wiring.store;
        let tenant = view.tenant.id();
        let policy = store.run(move |tx| Box::pin(facts::retention(tx, tenant))).await?;
        let retention =
            match facts::kept(&policy, &self.wiring.retention).into_iter().map(|(_, time)| time).max() {
                Some(NEVER) | None => "for ever".to_owned(),
                Some(time) => format!("{} days", time / DAY_MS),
            };
        let mut flows = facts::flows(store, tenant).await?;
        flows.retain(|flow| flow.labels.iter().any(|label| label != "secret" && label != "binary"));
        flows.sort_by(|one, other| one.tool.cmp(&other.tool));
        let name = |id: &str| {
            view.identity.by_name(id).map_or_else(|| id.to_owned(), |known| known.name.to_string())
        };
        let records = flows.chunk_by(|one, next| one.tool == next.tool).map(|flows| {
            let distinct = |of: &dyn Fn(&v1::DataFlow) -> String| {
                Vec::from_iter(BTreeSet::from_iter(flows.iter().map(of)))
            };
            let tool = flows[0].tool.clone();
            let mut recipients = distinct(&|flow| name(&flow.principal_id));
            if recipients.len() > RECIPIENTS {
                let more = recipients.drain(RECIPIENTS..).count();
                recipients.push(format!("and {more} more"));
            }
            let purposes =
                view.catalog.find(&tool, None).into_iter().flat_map(|known| known.contract().purposes());
            v1::ProcessingRecord {
                purposes: purposes.map(str::to_owned).collect(),
                data_types: distinct(&|flow| flow.data_type.clone()),
                safeguards: distinct(&|flow| format!("{}: {}", flow.direction, flow.action)),
                last_day_ms: flows.iter().map(|flow| flow.last_day_ms).max().unwrap_or_default(),
                retention: retention.clone(),
                recipients,
                tool,
            }
        });
        Ok(records.collect())
    }
}
