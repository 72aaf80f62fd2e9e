//! Which tools carry which types of data, and for whom. A node writes each flow once a day, so calls don't pay for it.

use aesp_proto::{
    Error, TenantId, Timestamp,
    v1::{DataFlow, ListDataFlowsResponse},
};
use aesp_storage::{Blind, Kind, Row, RowKey, Scan, Transaction, encode};
use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};

use crate::CallData;

pub(crate) const DAY_MS: i64 = 86_400_000;
const KEPT_DAYS: i64 = 400;
const PAGE: usize = 1_000;

#[derive(Clone, Serialize, Deserialize)]
struct FlowRow {
    tool: String,
    data_type: String,
    labels: Vec<String>,
    direction: String,
    principal: String,
    action: String,
    last_day: i64,
}

impl Row for FlowRow {
    const KIND: Kind = Kind::DATA_FLOW;
    /// The tool, and all else but the day.
    type Key = (Blind, Blind);
}

/// A flow that is about to be written.
#[derive(Clone)]
pub(crate) struct Flow {
    pub(crate) key: Vec<u8>,
    row: FlowRow,
}

impl Flow {
    pub(crate) async fn write(&self, tx: &Transaction, tenant: TenantId) -> Result<(), Error> {
        let key = RowKey::decode(&self.key).map_err(Error::internal)?;
        Ok(tx.put_over_whole(tenant, &key, &self.row).await?)
    }
}

pub(crate) fn of_call(data: &CallData, enforced: bool, today: i64) -> Vec<Flow> {
    let flows = data.report.recorded().map(|(direction, action, tally)| {
        let row = FlowRow {
            tool: data.scope.tool.clone(),
            data_type: tally.data.name.clone(),
            labels: tally.data.labels.clone(),
            direction: direction.as_str().to_owned(),
            principal: data.scope.account.to_string(),
            action: if enforced { action } else { "record" }.to_owned(),
            last_day: today,
        };
        let rest = format!("{} {} {} {}", row.data_type, row.direction, row.principal, row.action);
        let [tool, rest] = [&row.tool, &rest].map(|text| data.keys.blind(Kind::DATA_FLOW, text));
        Flow { key: encode(&(tool, rest)), row }
    });
    flows.collect()
}

/// Returns a page of the flows of one tool, or of all if `tool` is empty.
///
/// # Errors
/// `INVALID_REQUEST` for a malformed cursor; the store's.
pub async fn flows(
    tx: &Transaction,
    tenant: TenantId,
    tool: &str,
    cursor: &str,
    limit: usize,
) -> Result<ListDataFlowsResponse, Error> {
    let prefix =
        if tool.is_empty() { Vec::new() } else { encode(&tx.blind(tenant, Kind::DATA_FLOW, tool).await?) };
    let rows =
        tx.scan::<FlowRow>(tenant, Scan { prefix, after: after(cursor)?, limit, reverse: false }).await?;
    let next =
        if rows.len() == limit { rows.last().map(|(key, _)| HEXLOWER.encode(&encode(key))) } else { None };
    let flows = rows.into_iter().map(|(_, row)| DataFlow {
        tool: row.tool,
        data_type: row.data_type,
        labels: row.labels,
        direction: row.direction,
        principal_id: row.principal,
        action: row.action,
        last_day_ms: row.last_day * DAY_MS,
    });
    Ok(ListDataFlowsResponse { flows: flows.collect(), next_cursor: next.unwrap_or_default() })
}

/// Reads a cursor that is a row's key.
pub(crate) fn after(cursor: &str) -> Result<Option<Vec<u8>>, Error> {
    let key = HEXLOWER.decode(cursor.as_bytes()).ok().filter(|key| key.len() <= 32);
    Ok(Some(key.ok_or_else(|| Error::invalid("the cursor is malformed"))?).filter(|key| !key.is_empty()))
}

/// Removes the old flows of one page, and returns where the next page begins.
pub(crate) async fn expire(
    tx: &Transaction,
    tenant: TenantId,
    after: Option<Vec<u8>>,
    now: Timestamp,
) -> Result<Option<Vec<u8>>, Error> {
    let rows = tx.scan::<FlowRow>(tenant, Scan { after, limit: PAGE, ..Scan::default() }).await?;
    for (key, _) in rows.iter().filter(|(_, row)| row.last_day + KEPT_DAYS < now.0 / DAY_MS) {
        tx.delete::<FlowRow>(tenant, key).await?;
    }
    let next = if rows.len() == PAGE { rows.last().map(|(key, _)| encode(key)) } else { None };
    Ok(next)
}
