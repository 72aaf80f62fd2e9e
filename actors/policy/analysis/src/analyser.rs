use std::sync::Arc;

use aesp_governance::TenantViews;
use aesp_proto::Entropy;
use aesp_search::Index;
use aesp_storage::Store;

/// What the analyses read. Cheap to clone.
#[derive(Clone)]
pub struct Analyser {
    /// Has the policies' names and inactive contracts.
    pub store: Store,
    /// Finds recorded calls.
    pub index: Index,
    /// The tenants' contracts and policies in force.
    pub views: Arc<dyn TenantViews>,
    /// For the ids of decisions and events.
    pub entropy: Entropy,
}
