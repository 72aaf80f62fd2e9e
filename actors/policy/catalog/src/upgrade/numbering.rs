//! Chooses version numbers that an activation accepts.

use semver::Version;

use crate::{Contract, Status, StoredContract, compatibility};

/// Returns the number for the next version of a name: the next minor one, or the next major one if it breaks callers.
pub(crate) fn next_version(stored: &[StoredContract], next: &Contract) -> Version {
    let Some(highest) = stored.iter().map(|row| &row.content.version).max() else {
        return Version::new(1, 0, 0);
    };
    let minor = Version::new(highest.major, highest.minor.saturating_add(1), 0);
    if is_accepted(stored, &minor, next) {
        minor
    } else {
        Version::new(highest.major.saturating_add(1), 0, 0)
    }
}

/// Returns whether a contract with this number follows all versions in service, and keeps what the number promises.
pub(super) fn is_accepted(stored: &[StoredContract], version: &Version, next: &Contract) -> bool {
    stored.iter().filter(|row| row.status == Status::Active).all(|row| {
        let before = &row.content.version;
        let is_promised = compatibility::is_promised(before, version);
        before < version && (!is_promised || compatibility::breaks(&row.contract(), next).is_empty())
    })
}
