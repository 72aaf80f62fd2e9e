//! Running calls count against the tenant's quota, which refuses one more until they end.

use aesp_sdk::{
    ErrorCode,
    v1::{Quotas, UpdateTenantQuotasRequest},
};
use aesp_tests::platform;
use anyhow::Context;

use crate::controls::{
    cell::Cell,
    run::Run,
    server::{PLAIN, SLOW},
};

const CALLS_IN_FLIGHT: u32 = 2;

pub(in crate::controls) async fn enable(run: &Run<'_>) -> anyhow::Result<()> {
    let quotas = Quotas { calls_in_flight: CALLS_IN_FLIGHT, ..platform::generous() };
    let request = UpdateTenantQuotasRequest { tenant_id: run.tenant.id().into(), quotas: Some(quotas) };
    run.cluster.administrator.tenants().update_tenant_quotas(request).await?;
    Ok(())
}

pub(in crate::controls) async fn check(cell: &Cell<'_>) -> anyhow::Result<()> {
    let slow = Vec::from_iter((0..CALLS_IN_FLIGHT).map(|_| cell.call(SLOW)));
    let one_more = async {
        cell.is_refused_once_decided(PLAIN, ErrorCode::QuotaExceeded).await?;
        cell.run.server.release(&cell.customer)
    };
    for answer in cell.while_running(&slow, one_more).await? {
        answer.success().context("a call within the quota failed")?;
    }
    cell.passes(&cell.call(PLAIN)).await.context("after the slow calls")?;
    Ok(())
}
