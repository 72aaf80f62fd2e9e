//! Names the bridges that a server may have lost.

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
};

use aesp_proto::{TenantId, v1::ConnectedRuntime};

use crate::{Registration, Registrations, link::DRAINING};

/// How many bridges a cause names.
const NAMED: usize = 3;

/// A tenant's bridges that are registered and not connected.
#[derive(Debug)]
pub struct AbsentBridges(Vec<Arc<Registration>>);

impl AbsentBridges {
    /// Finds them, given the tenant's connections at all nodes.
    #[must_use]
    pub fn new(tenant: TenantId, registrations: &Registrations, connected: &[ConnectedRuntime]) -> Self {
        // A connection that drains or ends is still listed, but reports no servers.
        let staying = connected.iter().filter(|runtime| runtime.state != DRAINING);
        let connected: HashSet<&str> = staying.map(|runtime| runtime.runtime_id.as_str()).collect();
        let mut absent: Vec<_> = registrations.bridges_of(tenant).cloned().collect();
        absent.retain(|bridge| !connected.contains(bridge.runtime_id.as_str()));
        absent.sort_by(|left, right| left.runtime_id.cmp(&right.runtime_id));
        Self(absent)
    }

    /// Returns the cause of a server without a bridge, preceded by the absent bridges that have its labels.
    #[must_use]
    pub fn explain(&self, labels: &HashMap<String, String>, cause: &str) -> String {
        let has_labels = |registration: &&Arc<Registration>| {
            let Some(bridge) = &registration.bridge else { return false };
            labels.iter().all(|(name, value)| bridge.labels.get(name) == Some(value))
        };
        let names: Vec<_> = self.0.iter().filter(has_labels).map(|found| found.runtime_id.as_str()).collect();
        match names.len() {
            0 => cause.to_owned(),
            1 => format!("the bridge {} is not connected; {cause}", names[0]),
            2..=NAMED => format!("the bridges {} are not connected; {cause}", names.join(", ")),
            count => {
                format!("{count} bridges, such as {}, are not connected; {cause}", names[..NAMED].join(", "))
            }
        }
    }
}
