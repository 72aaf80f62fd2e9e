mod export;
mod filter;
mod follow;
mod names;
mod policy_names;
mod statistics;

use std::pin::Pin;

use aesp_audit::{Export, Query};
use aesp_call::Granted;
use aesp_cluster::{Lease, Ownership};
use aesp_node_guard::Slots;
use aesp_proto::{
    Error, TenantId,
    v1::{
        AuditIndex, ComplianceReport, ConsistencyProof, EventType, ExportAuditLogsRequest,
        ExportAuditLogsResponse, FollowEventsRequest, GetAuditIndexRequest, GetAuditStatisticsRequest,
        GetAuditStatisticsResponse, GetCheckpointRequest, GetComplianceReportRequest,
        GetConsistencyProofRequest, GetInclusionProofRequest, GetLogKeysRequest, GetLogKeysResponse,
        GetLogTileRequest, InclusionProof, LogCheckpoint, LogEventRequest, LogEventResponse, LogTile,
        Outcome, QueryEventsRequest, QueryEventsResponse, RebuildAuditIndexRequest,
        RebuildAuditIndexResponse, RotateLogKeyRequest, RotateLogKeyResponse,
        enterprise_audit_service_server,
    },
};
use aesp_search::{Coverage, Index};
use aesp_transparency::{Log, LogKeys};
use futures::{Stream, StreamExt};
use tonic::{Request, Response, Status};

use super::{Base, compliance::Checks, enter, proofs, tiles};

/// The audit log, to be found, counted, followed and exported; and events of reporters outside the Host.
#[derive(Clone)]
pub struct Audit {
    pub(super) base: Base,
    pub(super) index: Index,
    pub(super) followers: Slots,
    pub(super) lease: Lease,
    pub(super) ownership: Ownership,
    pub(super) compliance: aesp_compliance::Compliance,
}

type Parts = Pin<Box<dyn Stream<Item = Result<ExportAuditLogsResponse, Status>> + Send>>;

impl Audit {
    fn log(&self, tenant: TenantId) -> Log {
        Log::new(self.base.store.clone(), tenant)
    }

    /// Records that the log is read: reading it is itself an event.
    async fn reads(&self, granted: &Granted, what: &str) -> Result<(), Error> {
        let event = granted.event(EventType::DataAccess, Outcome::Success, what);
        Ok(self.base.recorder.append(vec![event]).await?)
    }
}

impl enterprise_audit_service_server::EnterpriseAuditService for Audit {
    type ExportAuditLogsStream = Parts;
    type FollowEventsStream = follow::Parts;

    async fn log_event(
        &self,
        request: Request<LogEventRequest>,
    ) -> Result<Response<LogEventResponse>, Status> {
        let entry = enter(request)?;
        let reported = entry.message.event.clone().unwrap_or_default();
        let granted = self.base.grant(&entry, &reported.tenant_id).await?;
        if reported.event_type() == EventType::Unspecified || reported.outcome() == Outcome::Unspecified {
            return Err(Error::invalid("event.event_type and event.outcome must be given").into());
        }
        let redact = |text: &str| self.base.recorder.redact(granted.tenant(), text);
        // Who reports stands in the record, whoever the report is about.
        let mut event = granted.event(reported.event_type(), reported.outcome(), redact(&reported.resource));
        event.external = true;
        event.details.reason = reported.reason;
        event.details.risk_score = reported.risk_score;
        event.details.policy_violations =
            reported.policy_violations.iter().map(|text| redact(text)).collect();
        event.details.fields.clear();
        for (name, value) in reported.metadata {
            // The name may be all that gives a value away, as `cvv` does.
            let label = format!("{name}: ");
            let labelled = redact(&format!("{label}{value}"));
            let value = labelled.strip_prefix(&label).map_or_else(|| redact(&value), str::to_owned);
            event.details.fields.push((name, value));
        }
        event.details.fields.sort();
        event.details.fields.push(("reported_action".into(), reported.action));
        event.details.fields.push(("reported_principal".into(), reported.principal_id));
        let event_id = event.id.to_string();
        let receipt = self.base.recorder.append_with_receipt(event).await.map_err(Error::from)?;
        Ok(Response::new(LogEventResponse { event_id, receipt: Some(receipt.to_wire()) }))
    }

    async fn query_events(
        &self,
        request: Request<QueryEventsRequest>,
    ) -> Result<Response<QueryEventsResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let asked = entry.message;
        let page = asked.page.clone().unwrap_or_default();
        let query = Query {
            filter: filter::of_query(&asked)?,
            newest_first: asked.newest_first,
            limit: super::limit(&page),
            cursor: page.cursor,
            ..Query::new(granted.tenant())
        };
        let mut query = filter::in_time(query, asked.start_ms, asked.end_ms);
        let warnings = self.match_names(&granted, asked.filter.as_ref(), &mut query.filter).await?;
        let found = self.index.search(&query).await.map_err(Error::from)?;
        self.reads(&granted, "audit log").await?;
        self.base.access.still(&granted).await?;
        let answer = QueryEventsResponse {
            events: found.page.events,
            next_cursor: found.page.next_cursor,
            index: Some(statistics::index(&found.index, false)),
        };
        Ok(aesp_proto::warning::respond(answer, &warnings))
    }

    async fn get_compliance_report(
        &self,
        request: Request<GetComplianceReportRequest>,
    ) -> Result<Response<ComplianceReport>, Status> {
        let checks = Checks { base: self.base.clone(), compliance: self.compliance.clone() };
        Ok(Response::new(checks.report(enter(request)?).await?))
    }

    async fn get_audit_statistics(
        &self,
        request: Request<GetAuditStatisticsRequest>,
    ) -> Result<Response<GetAuditStatisticsResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let mut question = statistics::question(&entry.message, granted.tenant())?;
        let warnings =
            self.match_names(&granted, entry.message.filter.as_ref(), &mut question.filter).await?;
        let counted = self.index.statistics(&question).await.map_err(Error::from)?;
        self.reads(&granted, "audit log statistics").await?;
        self.base.access.still(&granted).await?;
        Ok(aesp_proto::warning::respond(statistics::answer(counted), &warnings))
    }

    async fn follow_events(
        &self,
        request: Request<FollowEventsRequest>,
    ) -> Result<Response<follow::Parts>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        // What is committed from here on comes, the record of this included.
        let following = follow::begin(self, granted.clone(), &entry.message).await?;
        self.reads(&granted, "audit log, followed").await?;
        Ok(Response::new(following))
    }

    async fn get_audit_index(
        &self,
        request: Request<GetAuditIndexRequest>,
    ) -> Result<Response<AuditIndex>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let Coverage { status, at_end } = self.index.status(granted.tenant()).await.map_err(Error::from)?;
        self.reads(&granted, "audit log index").await?;
        self.base.access.still(&granted).await?;
        Ok(Response::new(statistics::index(&status, at_end)))
    }

    async fn rebuild_audit_index(
        &self,
        request: Request<RebuildAuditIndexRequest>,
    ) -> Result<Response<RebuildAuditIndexResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let rebuilt = self.base.commit(&granted, "audit log index".into(), move |tx| {
            Box::pin(async move { Ok(Index::rebuild(tx, tenant).await?) })
        });
        rebuilt.await?;
        Ok(Response::new(RebuildAuditIndexResponse {}))
    }

    async fn export_audit_logs(
        &self,
        request: Request<ExportAuditLogsRequest>,
    ) -> Result<Response<Parts>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let format = export::format(&entry.message)?;
        self.reads(&granted, "audit log export").await?;
        if let Some(format) = format {
            return Ok(Response::new(export::export(self, granted, &entry.message, format).await?));
        }
        let seals = self.base.store.run(|tx| Box::pin(LogKeys::seals(tx))).await.map_err(Error::from)?;
        let mut export =
            Export::open(&self.base.store, &*self.base.clock, granted.tenant()).await.map_err(Error::from)?;
        if let Some(seals) = seals {
            export = export.with_seals(&seals).map_err(Error::from)?;
        }
        if let Some(range) = export::range(&entry.message)? {
            let section = self.log(granted.tenant()).section(range).await.map_err(Error::from)?;
            export = export.of_section(section);
        }
        if !entry.message.cursor.is_empty() {
            export = export.resumed(&entry.message.cursor).map_err(Error::from)?;
        }
        // INVARIANT R1: an export ends with the right to it.
        let access = self.base.access.clone();
        let lines = export.into_stream().then(move |part| {
            let access = access.clone();
            let granted = granted.clone();
            async move {
                access.still(&granted).await?;
                let (lines, cursor) = part.map_err(Error::from)?;
                Ok::<_, Error>(ExportAuditLogsResponse {
                    json_lines: lines.to_vec(),
                    cursor,
                    ..Default::default()
                })
            }
        });
        let mut ended = false;
        let until_refused = lines.take_while(move |part| {
            let show = !ended;
            ended = part.is_err();
            async move { show }
        });
        Ok(Response::new(Box::pin(until_refused.map(|part| part.map_err(Status::from)))))
    }
    async fn get_checkpoint(
        &self,
        request: Request<GetCheckpointRequest>,
    ) -> Result<Response<LogCheckpoint>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let checkpoint = proofs::checkpoint(&self.log(granted.tenant())).await;
        Ok(Response::new(proofs::read(&self.base, &granted, "audit log checkpoint", checkpoint).await?))
    }

    async fn get_log_tile(&self, request: Request<GetLogTileRequest>) -> Result<Response<LogTile>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        Ok(Response::new(tiles::of_tenant(&self.base, &granted, &entry.message.path).await?))
    }

    async fn get_inclusion_proof(
        &self,
        request: Request<GetInclusionProofRequest>,
    ) -> Result<Response<InclusionProof>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let proof = proofs::inclusion(&self.log(granted.tenant()), &entry.message).await;
        Ok(Response::new(proofs::read(&self.base, &granted, "audit log inclusion proof", proof).await?))
    }

    async fn get_consistency_proof(
        &self,
        request: Request<GetConsistencyProofRequest>,
    ) -> Result<Response<ConsistencyProof>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let proof = proofs::consistency(&self.log(granted.tenant()), &entry.message).await;
        Ok(Response::new(proofs::read(&self.base, &granted, "audit log consistency proof", proof).await?))
    }

    async fn get_log_keys(
        &self,
        request: Request<GetLogKeysRequest>,
    ) -> Result<Response<GetLogKeysResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let keys =
            proofs::read(&self.base, &granted, "audit log keys", proofs::keys(&self.base).await).await?;
        Ok(Response::new(keys))
    }

    async fn rotate_log_key(
        &self,
        request: Request<RotateLogKeyRequest>,
    ) -> Result<Response<RotateLogKeyResponse>, Status> {
        let entry = enter(request)?;
        let granted =
            self.base.access.permit_tenant(&entry.caller, &entry.action, TenantId::PLATFORM).await?;
        let now = self.base.clock.now();
        let rotated = self.base.commit(&granted, "log-key".into(), move |tx| {
            Box::pin(async move { Ok(LogKeys::rotate(tx, now).await?) })
        });
        let key = proofs::key_on_the_wire(rotated.await?, now);
        Ok(Response::new(RotateLogKeyResponse { key: Some(key) }))
    }
}
