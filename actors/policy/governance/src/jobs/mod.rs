//! Background jobs: expiry, access reviews, and notifications to approvers and reviewers.

mod expiry;
mod notifications;
mod recipients;
mod reviews;

use std::{sync::Arc, time::Duration};

use aesp_alerts::Alerts;
use aesp_audit::Recorder;
use aesp_cluster::Ownership;
use aesp_proto::{Clock, Entropy};
use aesp_storage::Store;
use aesp_supervision::Jobs;

use crate::TenantViews;

/// What the jobs need of the node.
#[derive(Clone)]
pub struct Wiring {
    /// The store.
    pub store: Store,
    /// Records what the jobs do.
    pub recorder: Recorder,
    /// The tenants' principals and policies.
    pub views: Arc<dyn TenantViews>,
    /// Delivers notifications.
    pub alerts: Alerts,
    /// The alert receiver that notifications go through; empty for none.
    pub receiver: String,
    /// For how long the links in a notification work.
    pub link_life: Duration,
    /// The URL that those links begin with.
    pub base_url: String,
    /// The wall clock.
    pub clock: Arc<dyn Clock>,
    /// For ids.
    pub entropy: Entropy,
}

/// Starts the jobs.
pub fn start(jobs: &Jobs, ownership: &Ownership, wiring: &Wiring) {
    expiry::start(jobs, wiring);
    reviews::start(jobs, ownership, wiring);
    notifications::start(jobs, ownership, wiring);
}
