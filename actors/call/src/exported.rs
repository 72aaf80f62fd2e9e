//! A data subject's part of a session's outcomes, for the subject's export.

use std::{collections::HashSet, sync::Arc};

use aesp_privacy::{Detector, Hints, LookUp, SubjectPart, parts_of};
use aesp_proto::{
    Error, PrincipalId, SessionId, TenantId,
    v1::{ExportDataSubjectResponse, FunctionResult, SubjectResult, SubjectValue},
};
use aesp_session::{OutcomeRow, OutcomeState, next_outcome};
use aesp_storage::{Blind, TenantKeys};
use bytes::Bytes;
use prost::Message;
use serde_json::Value;
use tokio::task::spawn_blocking;

use crate::Calls;

/// Outcomes that one page looks at, and the size at which it ends. One outcome may add 1 MiB.
const OUTCOMES: usize = 500;
const PAGE_BYTES: usize = 1 << 20;

impl Calls {
    /// Adds the subject's part of a session's outcomes to a page. Returns where to go on, if there are more.
    ///
    /// # Errors
    /// The store's.
    pub async fn export_outcomes(
        &self,
        tenant: TenantId,
        session: SessionId,
        subject: PrincipalId,
        mut after: Option<Blind>,
        page: &mut ExportDataSubjectResponse,
    ) -> Result<Option<Blind>, Error> {
        let store = self.store();
        let view = self.views().get(tenant).await?;
        let keys = store.run(move |tx| Box::pin(tx.tenant_keys(tenant))).await?;
        let detector = Arc::clone(view.tenant.config().privacy().rules()?.detector());
        for _ in 0..OUTCOMES {
            let Some((key, mut row)) =
                store.run(move |tx| Box::pin(next_outcome(tx, tenant, session, after))).await?
            else {
                return Ok(None);
            };
            after = Some(key);
            let origin = SubjectResult {
                session_id: session.to_string(),
                tool: row.tool.clone(),
                recorded_at_ms: row.written_at.0,
                ..SubjectResult::default()
            };
            let is_named = row.subjects == [subject];
            let contract = view.catalog.find(&row.tool, Some(&row.version));
            let known = self.unseal_for_export(tenant, session, &mut row).await?;
            let Some(content) = content_of(&row)? else { continue };
            let stored = StoredResult {
                content,
                schema: contract.map(|compiled| compiled.contract().result().clone()),
                look_up: known.look_up,
                is_named,
                origin,
            };
            let detector = Arc::clone(&detector);
            let keys = Arc::clone(&keys);
            let mut filled = std::mem::take(page);
            // Scanning a page takes long enough to stall the node's calls and its lease.
            let scan = spawn_blocking(move || {
                stored.add_to(&mut filled, &detector, &keys, subject);
                filled
            });
            *page = scan.await.map_err(Error::internal)?;
            if page.encoded_len() > PAGE_BYTES {
                break;
            }
        }
        Ok(after)
    }
}

/// The content of an unsealed outcome, with what its scan needs.
struct StoredResult {
    content: Bytes,
    schema: Option<Value>,
    look_up: LookUp,
    /// Whether its call named only the subject.
    is_named: bool,
    origin: SubjectResult,
}

impl StoredResult {
    fn add_to(
        &self,
        page: &mut ExportDataSubjectResponse,
        detector: &Arc<Detector>,
        keys: &TenantKeys,
        subject: PrincipalId,
    ) {
        let hints = Hints { schema: self.schema.as_ref(), known: &[] };
        // What can't be scanned may be about anybody.
        let Ok(findings) = self.look_up.detector(detector).scan(&self.content, &hints) else { return };
        let parts = parts_of(keys, &self.content, &findings, subject, self.is_named, &self.look_up);
        add(parts.certain, &self.origin, &mut page.values, &mut page.results);
        let review = page.needs_review.get_or_insert_default();
        add(parts.doubtful, &self.origin, &mut review.values, &mut review.results);
    }
}

/// Adds a part of the result that `origin` describes to an export's lists.
fn add(
    part: SubjectPart<'_>,
    origin: &SubjectResult,
    values: &mut Vec<SubjectValue>,
    results: &mut Vec<SubjectResult>,
) {
    let mut listed = HashSet::new();
    let distinct =
        part.values.into_iter().filter(|finding| listed.insert((&finding.data_type.name, &finding.value)));
    values.extend(distinct.map(|finding| SubjectValue {
        data_type: finding.data_type.name.clone(),
        value: finding.value.clone(),
        session_id: origin.session_id.clone(),
        tool: origin.tool.clone(),
    }));
    if let Some(content_json) = part.content_json {
        results.push(SubjectResult { content_json, records_only: part.records_only, ..origin.clone() });
    }
}

/// Returns the content of an unsealed outcome; nothing if it was erased or not kept, or has none.
fn content_of(row: &OutcomeRow) -> Result<Option<Bytes>, Error> {
    let (OutcomeState::Recorded(outcome) | OutcomeState::Resolved(outcome)) = &row.state else {
        return Ok(None);
    };
    let Some(kept) = outcome.payload.kept() else { return Ok(None) };
    let content = FunctionResult::decode(kept.clone()).map_err(Error::internal)?.content_json;
    Ok((!content.is_empty()).then_some(content))
}
