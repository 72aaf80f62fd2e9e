//! Data subjects' requests, with their due dates.

use std::time::Duration;

use aesp_audit::Event;
use aesp_proto::{
    Entropy, Error, ErrorCode, PrincipalId, SubjectRequestId, TenantId, Timestamp, actions,
    v1::{
        EventType, ListSubjectRequestsResponse, OpenSubjectRequestRequest, Outcome, SubjectRequest,
        SubjectRequestKind,
    },
};
use aesp_storage::{Kind, Row, Scan, Store, Transaction, encode};
use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};

use crate::{
    inventory::after,
    sealed::{Sealed, is_readable},
};

const DAY: u64 = 24 * 3_600;
/// No month is shorter. Source: GDPR Article 12(3).
const ANSWER_WITHIN: Duration = Duration::from_secs(28 * DAY);
const REMIND_BEFORE: Duration = Duration::from_secs(7 * DAY);
/// All open requests are read at once.
const MAX_OPEN: usize = 5_000;
const REMINDERS_AT_ONCE: usize = 200;
const PAGE: usize = 1_000;
const MAX_REASON_BYTES: usize = 1_000;
const ERASED_FIRST: &str =
    "the subject was erased before the export, which has only later data, and what a legal hold kept";
const DONE: &str = "done";
/// Stored requests are recognised by this text.
const DONE_IN_PART: &str = "done, but for what a legal hold on somebody else kept";
const DONE_AFTER_HOLD: &str = "done; what a legal hold had kept was erased later";
const OPEN: [u8; 1] = [0];
const CLOSED: [u8; 1] = [1];

#[derive(Clone, Serialize, Deserialize)]
struct RequestRow {
    kind: i32,
    subject: PrincipalId,
    /// Under the subject's key.
    identifier: Sealed,
    received_at: Timestamp,
    due_at: Timestamp,
    /// 1 once it was reported as due, 2 as overdue.
    reminded: u8,
    closed: Option<(Timestamp, String)>,
    /// Whether the subject had no key before. Such a key is no sign of other data.
    #[serde(default)]
    has_drawn_key: bool,
}

impl Row for RequestRow {
    const KIND: Kind = Kind::SUBJECT_REQUEST;
    /// Open or closed, and the id.
    type Key = ([u8; 1], SubjectRequestId);
}

impl RequestRow {
    async fn into_wire(
        self,
        tx: &Transaction,
        tenant: TenantId,
        id: SubjectRequestId,
        now: Timestamp,
    ) -> Result<SubjectRequest, Error> {
        let state = match &self.closed {
            Some(_) => "closed",
            None if now > self.due_at => "overdue",
            None => "open",
        };
        let (closed_at, resolution) = self.closed.unwrap_or_default();
        Ok(SubjectRequest {
            request_id: id.to_string(),
            kind: self.kind,
            subject: self.identifier.open(tx, tenant, id.as_bytes()).await?.unwrap_or_default(),
            subject_id: self.subject.to_string(),
            received_at_ms: self.received_at.0,
            due_at_ms: self.due_at.0,
            closed_at_ms: closed_at.0,
            state: state.to_owned(),
            resolution,
        })
    }
}

async fn open_rows(tx: &Transaction, tenant: TenantId) -> Result<Vec<(SubjectRequestId, RequestRow)>, Error> {
    let rows = tx
        .scan::<RequestRow>(tenant, Scan { prefix: OPEN.into(), limit: MAX_OPEN, ..Scan::default() })
        .await?;
    Ok(rows.into_iter().map(|((_, id), row)| (id, row)).collect())
}

/// Records a request.
///
/// # Errors
/// `INVALID_REQUEST`; `QUOTA_EXCEEDED` beyond 5,000 open ones; the store's.
pub async fn open_request(
    tx: &Transaction,
    tenant: TenantId,
    id: SubjectRequestId,
    subject: PrincipalId,
    asked: &OpenSubjectRequestRequest,
    now: Timestamp,
) -> Result<SubjectRequest, Error> {
    if asked.kind() == SubjectRequestKind::Unspecified {
        return Err(Error::invalid("kind is SUBJECT_REQUEST_KIND_EXPORT or SUBJECT_REQUEST_KIND_ERASE"));
    }
    let given = |ms: i64| (ms != 0).then_some(Timestamp(ms));
    let received_at = given(asked.received_at_ms).unwrap_or(now);
    let due_at = given(asked.due_at_ms).unwrap_or(received_at.plus(ANSWER_WITHIN));
    if received_at.0 < 0 || received_at > now.plus(Duration::from_secs(DAY)) || due_at < received_at {
        return Err(Error::invalid("a request was received in the past, and is due after that"));
    }
    if open_rows(tx, tenant).await?.len() >= MAX_OPEN {
        return Err(Error::new(
            ErrorCode::QuotaExceeded,
            format!("a tenant has at most {MAX_OPEN} open requests"),
        )
        .remedy("answer some first: aesp privacy request list"));
    }
    let has_drawn_key = tx.audit_subjects(tenant, subject).await?.is_empty();
    let identifier =
        Sealed::new(&[tx.subject_sealer(tenant, subject).await?], id.as_bytes(), &asked.subject.trim())?;
    let row = RequestRow {
        kind: asked.kind,
        subject,
        identifier,
        received_at,
        due_at,
        reminded: 0,
        closed: None,
        has_drawn_key,
    };
    tx.put(tenant, &(OPEN, id), &row).await?;
    row.into_wire(tx, tenant, id, now).await
}

/// Closes an open request.
///
/// # Errors
/// `NOT_FOUND`; `INVALID_REQUEST` without a reason; the store's.
pub async fn close_request(
    tx: &Transaction,
    tenant: TenantId,
    id: SubjectRequestId,
    reason: &str,
    now: Timestamp,
) -> Result<SubjectRequest, Error> {
    if !(1..=MAX_REASON_BYTES).contains(&reason.trim().len()) {
        return Err(Error::invalid(format!("a reason of at most {MAX_REASON_BYTES} bytes must be given")));
    }
    let row = tx.get::<RequestRow>(tenant, &(OPEN, id)).await?.ok_or_else(|| {
        Error::new(ErrorCode::NotFound, "there is no such open request")
            .remedy("list them: aesp privacy request list")
    })?;
    let row = RequestRow { closed: Some((now, reason.to_owned())), ..row };
    tx.delete::<RequestRow>(tenant, &(OPEN, id)).await?;
    tx.put(tenant, &(CLOSED, id), &row).await?;
    row.into_wire(tx, tenant, id, now).await
}

/// Closes a subject's open requests of one kind, and returns their ids. `has_data` says whether the export or erasure found any.
///
/// # Errors
/// The store's.
pub async fn close_requests_of(
    tx: &Transaction,
    tenant: TenantId,
    subject: PrincipalId,
    kind: SubjectRequestKind,
    has_data: bool,
    now: Timestamp,
) -> Result<Vec<String>, Error> {
    let mut closed = Vec::new();
    for (id, row) in open_rows_of(tx, tenant, subject, kind).await? {
        let identifier = row.identifier.bytes()?;
        let resolution =
            if kind == SubjectRequestKind::Export && !is_readable(tx, tenant, &identifier).await? {
                ERASED_FIRST
            } else if has_data {
                DONE
            } else {
                "nothing found under this identifier"
            };
        closed.push(close_request(tx, tenant, id, resolution, now).await?.request_id);
    }
    Ok(closed)
}

/// Closes a subject's open requests for an erasure of which a legal hold keeps a part. Returns their ids.
pub(crate) async fn close_erasures_in_part(
    tx: &Transaction,
    tenant: TenantId,
    subject: PrincipalId,
    now: Timestamp,
) -> Result<Vec<String>, Error> {
    let mut closed = Vec::new();
    for (id, _) in open_rows_of(tx, tenant, subject, SubjectRequestKind::Erase).await? {
        closed.push(close_request(tx, tenant, id, DONE_IN_PART, now).await?.request_id);
    }
    Ok(closed)
}

/// Notes in a subject's closed requests that what a legal hold had kept is erased.
pub(crate) async fn complete_erasures(
    store: &Store,
    tenant: TenantId,
    subject: PrincipalId,
) -> Result<(), Error> {
    let mut after = None;
    loop {
        after = store.run(move |tx| Box::pin(complete_page(tx, tenant, subject, after.clone()))).await?;
        if after.is_none() {
            return Ok(());
        }
    }
}

/// Returns where the next page begins, if there may be one.
async fn complete_page(
    tx: &Transaction,
    tenant: TenantId,
    subject: PrincipalId,
    after: Option<Vec<u8>>,
) -> Result<Option<Vec<u8>>, Error> {
    let scan = Scan { prefix: CLOSED.into(), after, limit: PAGE, ..Scan::default() };
    let rows = tx.scan::<RequestRow>(tenant, scan).await?;
    let next = rows.get(PAGE - 1).map(|(key, _)| encode(key));
    for (key, mut row) in rows {
        if let Some((_, resolution)) = &mut row.closed
            && row.subject == subject
            && resolution == DONE_IN_PART
        {
            DONE_AFTER_HOLD.clone_into(resolution);
            tx.use_reserve();
            tx.put(tenant, &key, &row).await?;
        }
    }
    Ok(next)
}

/// Returns the ids of a subject's open requests for an export.
pub(crate) async fn open_exports(
    tx: &Transaction,
    tenant: TenantId,
    subject: PrincipalId,
) -> Result<Vec<String>, Error> {
    let rows = open_rows_of(tx, tenant, subject, SubjectRequestKind::Export).await?;
    Ok(rows.iter().map(|(id, _)| id.to_string()).collect())
}

async fn open_rows_of(
    tx: &Transaction,
    tenant: TenantId,
    subject: PrincipalId,
    kind: SubjectRequestKind,
) -> Result<Vec<(SubjectRequestId, RequestRow)>, Error> {
    let mut rows = open_rows(tx, tenant).await?;
    rows.retain(|(_, row)| row.subject == subject && row.kind == i32::from(kind));
    Ok(rows)
}

/// Returns whether the subject's present key was drawn to record a request.
pub(crate) async fn is_key_of_request(
    store: &Store,
    tenant: TenantId,
    subject: PrincipalId,
) -> Result<bool, Error> {
    let mut after = None;
    loop {
        let scan = Scan { after, limit: PAGE, ..Scan::default() };
        let rows = store.run(move |tx| Box::pin(tx.scan::<RequestRow>(tenant, scan.clone()))).await?;
        for (_, row) in &rows {
            if row.subject == subject && row.has_drawn_key {
                let sealed = row.identifier.bytes()?;
                let sealed = sealed.as_slice();
                if store.run_borrowing(move |tx| Box::pin(is_readable(tx, tenant, sealed))).await? {
                    return Ok(true);
                }
            }
        }
        if rows.len() < PAGE {
            return Ok(false);
        }
        after = rows.last().map(|(key, _)| encode(key));
    }
}

/// Returns the requests among the next `limit`, open ones first: all of them, or one subject's.
///
/// # Errors
/// `INVALID_REQUEST` for a malformed cursor; the store's.
pub async fn requests(
    tx: &Transaction,
    tenant: TenantId,
    only: Option<PrincipalId>,
    cursor: &str,
    limit: usize,
    now: Timestamp,
) -> Result<ListSubjectRequestsResponse, Error> {
    let rows =
        tx.scan::<RequestRow>(tenant, Scan { after: after(cursor)?, limit, ..Scan::default() }).await?;
    let next =
        if rows.len() == limit { rows.last().map(|(key, _)| HEXLOWER.encode(&encode(key))) } else { None };
    let wanted = rows.into_iter().filter(|(_, row)| only.is_none_or(|subject| subject == row.subject));
    let requests =
        futures::future::try_join_all(wanted.map(|((_, id), row)| row.into_wire(tx, tenant, id, now)))
            .await?;
    Ok(ListSubjectRequestsResponse { requests, next_cursor: next.unwrap_or_default() })
}

/// Returns an event for each request that has become due within a week, or overdue, and notes that it was reported.
///
/// # Errors
/// The store's.
pub async fn reminders(
    tx: &Transaction,
    tenant: TenantId,
    entropy: &Entropy,
    now: Timestamp,
) -> Result<Vec<Event>, Error> {
    let mut events = Vec::new();
    for (id, row, reminded) in unreported(tx, tenant, now).await? {
        let action =
            if reminded == 1 { actions::PRIVACY_REQUEST_DUE } else { actions::PRIVACY_REQUEST_OVERDUE };
        let mut event = Event::new(entropy, tenant, EventType::SystemEvent, action, Outcome::Failure);
        event.details.resource = format!("subject-request:{id}");
        event.details.fields.push(("due_at_ms".into(), row.due_at.0.to_string()));
        events.push(event);
        tx.put(tenant, &(OPEN, id), &RequestRow { reminded, ..row }).await?;
    }
    Ok(events)
}

pub(crate) async fn has_reminders(tx: &Transaction, tenant: TenantId, now: Timestamp) -> Result<bool, Error> {
    Ok(!unreported(tx, tenant, now).await?.is_empty())
}

async fn unreported(
    tx: &Transaction,
    tenant: TenantId,
    now: Timestamp,
) -> Result<Vec<(SubjectRequestId, RequestRow, u8)>, Error> {
    let staged = open_rows(tx, tenant).await?.into_iter().map(|(id, row)| {
        let stage = u8::from(now.plus(REMIND_BEFORE) >= row.due_at) + u8::from(now > row.due_at);
        (id, row, stage)
    });
    Ok(staged.filter(|(_, row, stage)| *stage > row.reminded).take(REMINDERS_AT_ONCE).collect())
}
