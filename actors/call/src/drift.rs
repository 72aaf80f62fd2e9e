//! Runtimes whose results leave the contract. One that does so again and again is given no more calls of the tool.
//!
//! Results that are withheld for their words, or are too large, don't count: a tool that repeats its arguments says what its caller likes.

use std::sync::Arc;

use aesp_audit::Event;
use aesp_proto::{
    Error, TenantId,
    v1::{EventType, Outcome},
};
use dashmap::DashMap;
use tracing::warn;

use crate::{Calls, dispatched::Running};

/// After how many results in a row a Runtime is quarantined.
const TOLERATED: u32 = 3;

/// A tenant, and the digest of a contract that it calls.
type Served = (TenantId, [u8; 32]);

/// How many results of a Runtime have left a contract since the last one that did not.
#[derive(Debug, Default)]
pub(crate) struct Drift(DashMap<(Arc<str>, Served), u32>);

impl Drift {
    /// Notes a result; tells whether it was one too many.
    fn note(&self, identity: &Arc<str>, contract: Served, conforms: bool) -> bool {
        let key = (Arc::clone(identity), contract);
        if conforms {
            self.0.remove(&key);
            return false;
        }
        *self.0.entry(key.clone()).or_default() += 1;
        // The count begins anew, because a quarantine may fail, or be lifted.
        self.0.remove_if(&key, |_, count| *count >= TOLERATED).is_some()
    }
}

impl Running<'_> {
    /// Notes whether what the Runtime answered to this call, all in all, satisfies the contract.
    pub(crate) fn conforms(&self, conforms: bool) {
        // Almost always there is nothing to forget.
        if conforms && self.calls.drift().0.is_empty() {
            return;
        }
        let Some(identity) = self.holder.as_ref().and_then(|holder| holder.identity()) else { return };
        let validated = &self.permitted.validated;
        let (tenant, contract) = (validated.admitted.caller.tenant(), validated.contract.contract());
        if self.calls.drift().note(&identity, (tenant, *contract.digest().as_bytes()), conforms) {
            let (calls, tool) = (self.calls.clone(), contract.name().to_owned());
            self.calls.tasks().spawn(async move {
                if let Err(error) = calls.quarantine(&identity, tenant, &tool).await {
                    warn!(runtime = &*identity, tool, %error, "a Runtime that left its contract is not quarantined");
                }
            });
        }
    }
}

impl Calls {
    /// Gives the Runtime no more calls of the tool by this tenant, on any node, until it is registered again.
    async fn quarantine(&self, identity: &str, tenant: TenantId, tool: &str) -> Result<(), Error> {
        let mut event = Event::new(
            &self.access().entropy,
            tenant,
            EventType::SecurityAlert,
            "runtime.quarantine",
            Outcome::Success,
        );
        event.details.resource = format!("tool:{tool}");
        event.details.reason = format!("{TOLERATED} results in a row did not satisfy the contract");
        let (identity, tool) = (identity.to_owned(), tool.to_owned());
        let quarantined = self.recorder().record(move |tx| {
            let (identity, tool, mut event) = (identity.clone(), tool.clone(), event.clone());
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
        let (drift, one, other) = (Drift::default(), Arc::from("one"), Arc::from("other"));
        let (old, new) = ((TenantId::PLATFORM, [1; 32]), (TenantId::PLATFORM, [2; 32]));
        assert!(!drift.note(&one, new, false) && !drift.note(&one, new, false));
        assert!(!drift.note(&one, new, true) && !drift.note(&other, new, false));
        for round in 0..2 {
            assert!(!drift.note(&one, new, false) && !drift.note(&one, new, false));
            assert!(!drift.note(&one, old, true), "another version makes up for nothing");
            assert!(drift.note(&one, new, false), "the third in a row, in round {round}");
        }
    }
}
