//! Quarantines a Runtime whose results repeatedly violate a contract: it gets no more calls of that tool.
//!
//! Results that are too large or withheld by screening don't count, because a caller controls the output of a tool that echoes its
//! arguments.

use std::sync::Arc;

use aesp_audit::Event;
use aesp_proto::{
    Error, TenantId, actions,
    v1::{EventType, Outcome},
};
use dashmap::DashMap;

use crate::Calls;

/// After how many results in a row a Runtime is quarantined.
const TOLERATED: u32 = 3;

/// A tenant, and the digest of a contract that it calls.
pub(crate) type Served = (TenantId, [u8; 32]);

/// How many results of a Runtime have left a contract since the last one that did not.
#[derive(Debug, Default)]
pub(crate) struct Drift(DashMap<(Arc<str>, Served), u32>);

impl Drift {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Notes a result; returns whether it was one too many.
    pub(crate) fn note(&self, identity: &Arc<str>, contract: Served, conforms: bool) -> bool {
        let key = (Arc::clone(identity), contract);
        if conforms {
            self.0.remove(&key);
            return false;
        }
        *self.0.entry(key.clone()).or_default() += 1;
        // The count begins again, because a quarantine may fail, or be lifted.
        self.0.remove_if(&key, |_, count| *count >= TOLERATED).is_some()
    }
}

impl Calls {
    /// Gives the Runtime no more calls of the tool by this tenant, on any node, until it is registered again.
    pub(crate) async fn quarantine(&self, identity: &str, tenant: TenantId, tool: &str) -> Result<(), Error> {
        // The nodes' own bridges have no registration that could be changed, or made again to lift it.
        if aesp_runtime::Registration::is_built_in_identity(identity, tenant) {
            return Ok(());
        }
        let mut event = Event::new(
            &self.access().entropy,
            tenant,
            EventType::SecurityAlert,
            actions::RUNTIME_QUARANTINE,
            Outcome::Success,
        );
        event.details.resource = format!("tool:{tool}");
        event.details.reason = format!("{TOLERATED} results in a row did not satisfy the contract");
        let identity = identity.to_owned();
        let tool = tool.to_owned();
        let quarantined = self.recorder().record(move |tx| {
            let identity = identity.clone();
            let tool = tool.clone();
            let mut event = event.clone();
            Box::pin(async move {
                let ids = aesp_runtime::quarantine(tx, &identity, tenant, &tool).await?;
                event.details.fields.push(("runtimes".into(), ids.join(", ")));
                Ok::<_, Error>(((), vec![event]))
            })
        });
        quarantined.await?;
        Ok(self.views().refresh(TenantId::PLATFORM).await?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_results_in_a_row_count_and_each_runtime_for_itself() {
        let drift = Drift::default();
        let one = Arc::from("one");
        let other = Arc::from("other");
        let old = (TenantId::PLATFORM, [1; 32]);
        let new = (TenantId::PLATFORM, [2; 32]);
        assert!(!drift.note(&one, new, false) && !drift.note(&one, new, false));
        assert!(!drift.note(&one, new, true) && !drift.note(&other, new, false));
        for round in 0..2 {
            assert!(!drift.note(&one, new, false) && !drift.note(&one, new, false));
            assert!(!drift.note(&one, old, true), "another version makes up for nothing");
            assert!(drift.note(&one, new, false), "the third in a row, in round {round}");
        }
    }
}
