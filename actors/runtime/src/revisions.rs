use aesp_proto::Revision;

/// The revisions of the permissions that something was decided by. Whoever sends a call to a Runtime compares them with what it has
/// applied itself.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Revisions {
    /// Of the tenant's own permissions.
    pub tenant: Revision,
    /// Of the platform's, which reach into every tenant.
    pub platform: Revision,
}

impl Revisions {
    /// Returns whether nothing that `applied` knows of is missing here.
    #[must_use]
    pub fn cover(&self, applied: &Self) -> bool {
        self.tenant >= applied.tenant && self.platform >= applied.platform
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_of_either_side_makes_a_decision_old() {
        let revisions =
            |tenant, platform| Revisions { tenant: Revision(tenant), platform: Revision(platform) };
        assert!(revisions(3, 5).cover(&revisions(3, 5)));
        assert!(revisions(4, 5).cover(&revisions(3, 5)), "this node is behind, and that does no harm");
        assert!(!revisions(3, 5).cover(&revisions(4, 5)));
        assert!(!revisions(9, 5).cover(&revisions(3, 6)));
    }
}
