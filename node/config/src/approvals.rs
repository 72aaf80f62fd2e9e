use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{Config, Error, validate::Check};

/// How approvers are notified of pending requests.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Approvals {
    /// The receiver of alerts, of the kind email or webhook, by whose way each approver is written to. Nobody is if it is empty.
    pub receiver: String,
    /// For how long a decision can be taken by the links in a notification.
    pub link_hours: u32,
}

impl Approvals {
    /// Returns how long a link holds.
    #[must_use]
    pub fn link_life(&self) -> Duration {
        Duration::from_secs(u64::from(self.link_hours) * 3_600)
    }
}

impl Default for Approvals {
    fn default() -> Self {
        Self { receiver: String::new(), link_hours: 72 }
    }
}

impl Check<'_> {
    pub(super) fn approvals(&self, config: &Config) -> Result<(), Error> {
        let approvals = &config.approvals;
        self.range("approvals.link_hours", approvals.link_hours, 1..=720)?;
        if !approvals.receiver.is_empty() && !config.alerts.writes_to_people(&approvals.receiver) {
            let expected = "the name of one of `alerts.receivers`, of the kind email or webhook";
            return self.invalid("approvals.receiver", &approvals.receiver, expected);
        }
        Ok(())
    }
}
