//! What becomes of emergency overrides that nobody looks after.

use std::{collections::BTreeSet, time::Duration};

use aesp_audit::{Filter, Query};
use aesp_governance::{Emergency, Scope, begin_override, end_override};
use aesp_proto::{Error, OverrideId, PrincipalId, TenantId, Timestamp, v1::EventType};
use tokio::time::{interval, timeout};

use super::SOON;
use crate::world::World;

fn emergency(number: u8) -> Emergency {
    Emergency {
        id: OverrideId::from_bytes([number; 16]),
        holder: PrincipalId::from_bytes([number; 16]),
        scope: Scope { actions: BTreeSet::from(["policy.delete".to_owned()]), tools: BTreeSet::new() },
        reason: "an outage".into(),
        ticket: "INC-1".into(),
        lasts: Duration::from_secs(60),
    }
}

#[tokio::test]
async fn the_node_ends_an_override_in_time_and_reports_a_late_review() {
    let world = World::new().await;
    let node = &world.node;
    let tenant = world.tenant().await.parse::<TenantId>().unwrap();
    let now = node.base.clock.now();
    let begun = node.base.store.run(move |tx| {
        Box::pin(async move {
            begin_override(tx, tenant, &emergency(1), Timestamp(now.0 - 59_000)).await?;
            let days_ago = Timestamp(now.0 - 4 * 86_400_000);
            let old = begin_override(tx, tenant, &emergency(2), days_ago).await?;
            end_override(tx, tenant, old.id, old.holder, days_ago).await?;
            Ok::<_, Error>(())
        })
    });
    begun.await.unwrap();
    node.base.propagation.apply(tenant).await.unwrap();
    node.base.views.get(tenant).await.unwrap();

    for (number, action, kind) in
        [(1, "override.expire", EventType::SystemEvent), (2, "override.unreviewed", EventType::SecurityAlert)]
    {
        let filter = Filter { actions: vec![action.into()], ..Filter::default() };
        let query = Query { filter, limit: 10, ..Query::new(tenant) };
        let recorded = async {
            let mut looks = interval(Duration::from_millis(50));
            loop {
                looks.tick().await;
                if let Some(event) = node.audit.index.search(&query).await.unwrap().page.events.pop() {
                    break event;
                }
            }
        };
        let event = timeout(SOON, recorded).await.expect(action);
        assert_eq!(event.event_type(), kind);
        assert_eq!(event.resource, format!("override:{}", emergency(number).id));
    }
}
