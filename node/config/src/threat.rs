use std::{collections::BTreeMap, path::PathBuf};

use aesp_intel::FeedConfig;
use aesp_keys::SecretRef;
use serde::{Deserialize, Serialize};

use super::{Error, validate::Check};

/// What threat detection reads from outside. What it does is each tenant's setting.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Threat {
    /// A MaxMind city database, for places and impossible travel.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub places: Option<PathBuf>,
    /// Intelligence feeds, by name.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub feeds: BTreeMap<String, FeedConfig>,
}

impl Check<'_> {
    pub(super) fn threat(&self, threat: &mut Threat) -> Result<(), Error> {
        threat.places = threat.places.take().map(|path| self.beside("threat.places", path));
        for (name, feed) in &mut threat.feeds {
            // It names a file.
            if !(1..=64).contains(&name.len())
                || !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
            {
                return self.invalid("threat.feeds", name, "a name of 1 to 64 letters, digits, - and _");
            }
            if let Err((key, expected)) = feed.check() {
                return self.invalid(&format!("threat.feeds.{name}.{key}"), "", expected);
            }
            let secret = if let Some(SecretRef::File(path)) = &mut feed.secret { Some(path) } else { None };
            let files = [
                ("file", feed.file.as_mut()),
                ("ca", feed.ca.as_mut()),
                ("certificate", feed.certificate.as_mut()),
                ("certificate_key", feed.certificate_key.as_mut()),
                ("secret", secret),
            ];
            for (key, path) in files.into_iter().filter_map(|(key, path)| Some((key, path?))) {
                *path = self.beside(&format!("threat.feeds.{name}.{key}"), path.clone());
            }
        }
        Ok(())
    }
}
