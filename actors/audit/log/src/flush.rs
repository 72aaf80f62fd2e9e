use std::{collections::HashMap, sync::Arc};

use aesp_proto::{Entropy, TenantId};
use tokio::sync::Mutex;
use tracing::warn;

use crate::{Error, Refused, queues::Queues, refused::Refusals, unit::Events};

/// Events of one unit.
const UNIT_EVENTS: usize = 256;

/// Writes the counts of refusals before authentication, and takes back what could not be written.
pub(crate) struct Flusher {
    pub(crate) queues: Arc<Queues>,
    pub(crate) refusals: Arc<Refusals>,
    pub(crate) entropy: Entropy,
    /// Held during a flush, so that the last one is the last.
    pub(crate) turn: Mutex<()>,
}

impl Flusher {
    /// Writes the last counts, and closes the queues.
    pub(crate) async fn close(&self) {
        self.flush().await;
        self.queues.close();
        let lost: u64 = self.refusals.take().values().sum();
        if lost > 0 {
            warn!(lost, "failed to record pre-authentication refusals before shutdown");
        }
    }

    /// Writes what was counted since the last flush.
    pub(crate) async fn flush(&self) {
        let _turn = self.turn.lock().await;
        let mut by_tenant: HashMap<TenantId, Vec<(Refused, u64)>> = HashMap::new();
        for (refusal, count) in self.refusals.take() {
            by_tenant.entry(refusal.tenant.unwrap_or(TenantId::PLATFORM)).or_default().push((refusal, count));
        }
        for (tenant, refusals) in by_tenant {
            for part in refusals.chunks(UNIT_EVENTS) {
                self.write(tenant, part).await;
            }
        }
    }

    async fn write(&self, tenant: TenantId, refusals: &[(Refused, u64)]) {
        let event = |(refusal, count): &(Refused, u64)| refusal.event(&self.entropy, tenant, *count);
        let (change, outcome) = Events::new(refusals.iter().map(event).map(Into::into).collect());
        let outcome = match self.queues.push(tenant, Arc::new(change)) {
            Ok(()) => outcome.await.unwrap_or(Err(Error::Lost)).map(drop),
            Err(error) => Err(error),
        };
        let Err(error) = outcome else { return };
        // A tenant without keys has no log to write to; the platform's takes its part.
        let keyless = matches!(error, Error::Store(_));
        for (refusal, count) in refusals {
            let tenant = if keyless { None } else { refusal.tenant };
            self.refusals.add(Refused { tenant, ..refusal.clone() }, *count);
        }
    }
}
