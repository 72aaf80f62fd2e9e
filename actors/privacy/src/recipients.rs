//! Which agents and tools received a subject's data. A node writes each recipient once a day and reads nothing, so most calls don't pay.

use std::collections::BTreeMap;

use aesp_proto::{Error, PrincipalId, TenantId, Timestamp, v1::SubjectRecipient};
use aesp_storage::{Blind, Kind, Row, Scan, Transaction, encode};
use serde::{Deserialize, Serialize};

use crate::{Action, CallData, Direction, inventory::DAY_MS};

/// Rows are grouped by periods of so many days, so that old ones go without being read.
const PERIOD_DAYS: i64 = 31;
/// At least 400 days.
const KEPT_PERIODS: u32 = 13;
const PAGE: usize = 1_000;

/// That a subject's data went one way in a call, and what the Host did to them.
pub(crate) type Received = (PrincipalId, Direction, Action);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Recipient {
    account: PrincipalId,
    agent: PrincipalId,
    tool: String,
    direction: String,
    form: String,
}

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct RecipientRow {
    recipient: Recipient,
    at: Timestamp,
}

/// The period, the subject, and the recipient on one day.
pub(crate) type RecipientKey = (u32, PrincipalId, Blind);

impl Row for RecipientRow {
    const KIND: Kind = Kind::SUBJECT_RECIPIENT;
    type Key = RecipientKey;
}

fn period(at: Timestamp) -> u32 {
    u32::try_from(at.0 / DAY_MS / PERIOD_DAYS).unwrap_or_default()
}

fn first_kept(now: Timestamp) -> u32 {
    period(now).saturating_sub(KEPT_PERIODS)
}

/// Returns the row for what `agent`, or its tool, received.
pub(crate) fn row(
    data: &CallData,
    agent: PrincipalId,
    received: Received,
    at: Timestamp,
) -> (RecipientKey, RecipientRow) {
    let (subject, direction, action) = received;
    let account = data.scope.account;
    let tool = data.scope.tool.clone();
    let direction = direction.as_str().to_owned();
    let form = if action.passes() { "clear" } else { action.as_str() }.to_owned();
    let identity = format!("{} {account} {agent} {direction} {form} {tool}", at.0 / DAY_MS);
    let key = (period(at), subject, data.keys.blind(Kind::SUBJECT_RECIPIENT, &identity));
    (key, RecipientRow { recipient: Recipient { account, agent, tool, direction, form }, at })
}

/// Returns who received a subject's data in the last 400 days.
///
/// # Errors
/// The store's.
pub async fn recipients(
    tx: &Transaction,
    tenant: TenantId,
    subject: PrincipalId,
    now: Timestamp,
) -> Result<Vec<SubjectRecipient>, Error> {
    let mut times = BTreeMap::<Recipient, (i64, i64)>::new();
    for number in first_kept(now)..=period(now) {
        let mut after = None;
        loop {
            let scan = Scan { prefix: encode(&(number, subject)), after, limit: PAGE, reverse: false };
            let rows = tx.scan::<RecipientRow>(tenant, scan).await?;
            after = rows.last().map(|(key, _)| encode(key));
            let is_last = rows.len() < PAGE;
            for (_, RecipientRow { recipient, at }) in rows {
                let (first, last) = times.entry(recipient).or_insert((at.0, at.0));
                *first = at.0.min(*first);
                *last = at.0.max(*last);
            }
            if is_last {
                break;
            }
        }
    }
    let recipients = times.into_iter().map(|(recipient, (first_at_ms, last_at_ms))| SubjectRecipient {
        principal_id: recipient.account.to_string(),
        agent_id: recipient.agent.to_string(),
        tool: recipient.tool,
        direction: recipient.direction,
        form: recipient.form,
        first_at_ms,
        last_at_ms,
        ..SubjectRecipient::default()
    });
    Ok(recipients.collect())
}

/// Returns whether an account received a subject's data, itself or as another's agent.
pub(crate) async fn has_account(
    tx: &Transaction,
    tenant: TenantId,
    subject: PrincipalId,
    account: PrincipalId,
) -> Result<bool, Error> {
    let newest = tx.scan::<RecipientRow>(tenant, Scan { limit: 1, reverse: true, ..Scan::default() }).await?;
    let Some((_, row)) = newest.first() else { return Ok(false) };
    let account = account.to_string();
    let all = recipients(tx, tenant, subject, row.at).await?;
    Ok(all.iter().any(|one| one.principal_id == account || one.agent_id == account))
}

/// Removes a subject's rows.
pub(crate) fn forget(
    tx: &Transaction,
    tenant: TenantId,
    subject: PrincipalId,
    now: Timestamp,
) -> Result<(), Error> {
    // One more on each side: the job may be late, and another node's clock ahead.
    for number in first_kept(now).saturating_sub(1)..=period(now) + 1 {
        tx.delete_all::<RecipientRow>(tenant, &encode(&(number, subject)))?;
    }
    Ok(())
}

/// Removes the rows of old periods.
pub(crate) async fn expire(tx: &Transaction, tenant: TenantId, now: Timestamp) -> Result<(), Error> {
    let oldest = tx.scan::<RecipientRow>(tenant, Scan { limit: 1, ..Scan::default() }).await?;
    if oldest.iter().any(|((number, _, _), _)| *number < first_kept(now)) {
        tx.delete_before::<RecipientRow>(tenant, &encode(&first_kept(now)))?;
    }
    Ok(())
}
