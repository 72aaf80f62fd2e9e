use std::time::Duration;

use aesp_audit::{Filter, Query, query};
use aesp_proto::{
    TenantId,
    v1::{GetInclusionProofRequest, enterprise_audit_service_server::EnterpriseAuditService as _},
};
use aesp_storage::{Kind, Range, row_key};
use tokio::time::{sleep, timeout};

use super::SOON;
use crate::world::World;

#[tokio::test]
async fn damage_that_a_proof_finds_is_on_record_once() {
    let world = World::new().await;
    let tenant_id = world.tenant().await;
    let tenant: TenantId = tenant_id.parse().unwrap();
    let store = &world.node.base.store;
    let audit = world.node.audit_service();
    let proven = async || {
        let request = GetInclusionProofRequest { tenant_id: tenant_id.clone(), ..Default::default() };
        let request = world.request("EnterpriseAuditService/GetInclusionProof", request);
        Box::pin(audit.get_inclusion_proof(request)).await.is_ok()
    };
    let sealed = async {
        while !proven().await {
            sleep(Duration::from_millis(100)).await;
        }
    };
    timeout(SOON, sealed).await.expect("the log is sealed");
    // The sealer never reads these rows.
    let cleared = store.run(move |tx| {
        let rows = Range::prefix(&row_key(tenant, Kind::LOG_BUNDLE, &[]));
        Box::pin(async move { tx.clear_range_raw(&rows.start, &rows.end) })
    });
    cleared.await.unwrap();
    for _ in 0..3 {
        assert!(!proven().await);
    }
    let filter = Filter { actions: vec!["log.damaged".into()], ..Filter::default() };
    let recorded = query(store, &Query { filter, ..Query::new(TenantId::PLATFORM) }).await.unwrap();
    let logs: Vec<String> = recorded.events.into_iter().map(|event| event.resource).collect();
    assert_eq!(logs, [format!("tenant:{tenant}")]);
}
