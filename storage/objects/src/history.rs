//! Selects the authoritative version of an object in a versioned bucket.
//!
//! Objects are written once. An object lock prevents a version from being deleted, but not from being hidden by a delete marker or a newer
//! version. So the first version is always the authoritative one.

use std::collections::HashMap;

use time::OffsetDateTime;

use crate::target::ObjectVersion;

/// What listings have shown of hidden objects.
#[derive(Default)]
pub(super) struct History {
    /// When the archive was begun. What is hidden and older is of an earlier archive in the same place.
    began: Option<OffsetDateTime>,
    /// The version that counts, by key, where that is not the current one.
    hidden: HashMap<String, String>,
}

impl History {
    /// Takes the versions of the object that begins an archive, newest first. Of this one alone the newest counts.
    pub(super) fn begin(&mut self, versions: &[ObjectVersion]) {
        if let Some(newest) = versions.first() {
            self.began = Some(newest.last_modified);
            self.remember(newest);
        }
    }

    /// Returns the version that counts of one object's versions, which come newest first.
    pub(super) fn choose<'v>(&mut self, versions: &'v [ObjectVersion]) -> Option<&'v ObjectVersion> {
        let counts = |version: &&ObjectVersion| {
            version.is_latest || self.began.is_none_or(|began| version.last_modified >= began)
        };
        let first = versions.iter().rfind(counts)?;
        self.remember(first);
        Some(first)
    }

    /// Returns the version to read, unless it is the current one.
    pub(super) fn version(&self, key: &str) -> Option<String> {
        self.hidden.get(key).cloned()
    }

    pub(super) fn forget(&mut self, key: &str) {
        self.hidden.remove(key);
    }

    fn remember(&mut self, version: &ObjectVersion) {
        if version.is_latest {
            self.forget(&version.key);
        } else {
            self.hidden.insert(version.key.clone(), version.version_id.clone());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Versions of one object, written at these seconds and named by them; the first is current unless a marker hides it.
    fn versions(seconds: &[i64], marked: bool) -> Vec<ObjectVersion> {
        let version = |(place, second): (usize, &i64)| ObjectVersion {
            key: "k".into(),
            version_id: second.to_string(),
            is_latest: place == 0 && !marked,
            last_modified: OffsetDateTime::from_unix_timestamp(*second).unwrap(),
            size: 1,
        };
        seconds.iter().enumerate().map(version).collect()
    }

    #[test]
    fn the_first_version_since_the_archive_began_counts() {
        let mut history = History::default();
        history.begin(&versions(&[10, 1], false));
        for (seconds, marked, expected) in [
            (&[20][..], false, Some("20")),
            (&[20], true, Some("20")),
            (&[30, 20], false, Some("20")),
            // An earlier archive was deleted here.
            (&[20, 2], false, Some("20")),
            (&[2], true, None),
            // An archive is copied in any order.
            (&[2], false, Some("2")),
        ] {
            let versions = versions(seconds, marked);
            let chosen = history.choose(&versions).map(|version| version.version_id.as_str());
            assert_eq!(chosen, expected, "{seconds:?} {marked}");
        }
    }
}
