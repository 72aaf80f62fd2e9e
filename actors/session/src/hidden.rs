//! Holds the values that a session's results had masked, for as long as the session is in memory.

use std::sync::Arc;

use aesp_privacy::HiddenValues;
use aesp_proto::{SessionId, TenantId};

use crate::Sessions;

/// A node's memory of a session's hidden values.
#[derive(Debug)]
pub struct Hidden {
    /// The values.
    pub values: Arc<HiddenValues>,
    /// Whether every result of the session is masked with these: this node owns it, and no former owner still finishes calls.
    pub is_only_writer: bool,
}

impl Sessions {
    /// Returns the session's hidden values. A session that isn't in memory, such as one that has ended, gets new ones.
    #[must_use]
    pub fn hidden(&self, tenant: TenantId, session: SessionId) -> Hidden {
        let Some(live) = self.running(tenant, session).or_else(|| self.finishing((tenant, session)).pop())
        else {
            return Hidden { values: Arc::default(), is_only_writer: false };
        };
        let values = Arc::clone(live.shared.hidden.get_or_init(Arc::default));
        Hidden { values, is_only_writer: !live.shared.is_handed_over() && live.shared.formers.is_empty() }
    }
}
