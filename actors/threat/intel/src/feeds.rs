//! Opens the configured feeds and starts their jobs.

use std::{collections::BTreeMap, path::PathBuf, sync::Arc, time::Duration};

use aesp_audit::Recorder;
use aesp_cluster::Ownership;
use aesp_follow::Follower;
use aesp_keys::Secrets;
use aesp_proto::{Clock, Entropy};
use aesp_storage::Store;
use aesp_supervision::{Jobs, Schedule};
use prometheus::Registry;
use tokio::task::spawn_blocking;

use super::{
    FeedConfig, Intel,
    causes::Removed,
    lookup::Feed,
    metrics::Metrics,
    past::Past,
    refresh::{Refresh, Source},
    sightings::Sightings,
};

const REMOVED: Schedule = Schedule::new("threat-feeds", Duration::from_secs(60)).optional();
const PAST: Schedule = Schedule::new("threat-past", Duration::from_secs(10)).optional();

/// What feeds need of the node.
#[derive(Clone)]
pub struct Wiring {
    /// Holds the sightings.
    pub store: Store,
    /// Records failures of feeds, and matches in the past.
    pub recorder: Recorder,
    /// The node's clock.
    pub clock: Arc<dyn Clock>,
    /// For the ids of events.
    pub entropy: Entropy,
    /// Resolves the feeds' credentials.
    pub secrets: Secrets,
    /// Where this node alone keeps the last good set of each feed. It is created when it is first needed.
    pub folder: PathBuf,
}

/// The feeds of a node. Without any, nothing runs.
pub struct Feeds {
    intel: Intel,
    wiring: Wiring,
    pub(super) refreshes: Vec<Refresh>,
}

impl Feeds {
    /// Loads the last good set of each feed from the folder. Fetches nothing.
    ///
    /// # Errors
    /// Which feed's certificates can't be used, and why; or that the metrics are registered already.
    pub async fn open(
        configs: &BTreeMap<String, FeedConfig>,
        wiring: Wiring,
        registry: &Registry,
    ) -> Result<Self, String> {
        let metrics = Metrics::register(registry).map_err(|error| error.to_string())?;
        let intel = Intel(configs.keys().map(|name| Feed::new(name)).collect());
        let mut refreshes = Vec::new();
        for (index, (name, config)) in configs.iter().enumerate() {
            let source = Source::new(config.clone(), intel.clone(), index, wiring.clone(), metrics.clone())
                .map_err(|error| format!("threat.feeds.{name}: {error}"))?;
            refreshes
                .push(spawn_blocking(move || source.restore()).await.map_err(|error| error.to_string())?);
        }
        Ok(Self { intel, wiring, refreshes })
    }

    /// Returns the indicators, which the jobs keep current.
    #[must_use]
    pub fn intel(&self) -> Intel {
        self.intel.clone()
    }

    /// Returns the follower `sightings`, if there is a feed.
    #[must_use]
    pub fn follower(&self) -> Option<Arc<dyn Follower>> {
        (!self.refreshes.is_empty()).then(|| Arc::new(Sightings::new(self.wiring.clone())) as _)
    }

    /// Starts the jobs `threat-feeds` and `threat-past`, if there is a feed.
    pub fn start(&self, jobs: &Jobs, ownership: &Ownership) {
        for refresh in self.refreshes.clone() {
            jobs.start(Schedule::new("threat-feeds", refresh.interval()).optional(), move || refresh.clone());
        }
        if let Some(removed) = Removed::find(&self.wiring, &self.intel) {
            jobs.every(REMOVED, removed, Removed::record);
        }
        if !self.refreshes.is_empty() {
            let past = Past::new(self.intel(), self.wiring.clone());
            jobs.per_tenant(PAST, ownership, move || past.clone());
        }
    }
}
