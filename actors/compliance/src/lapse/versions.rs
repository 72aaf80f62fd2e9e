//! The values that a setting has had, each with its time.

use std::collections::BTreeMap;

use aesp_proto::{Error, TenantId, Timestamp};
use aesp_storage::Transaction;

use super::{Interval, Lapse};
use crate::{
    Fact,
    check::{CHECKS, Check},
};

/// Versions of one setting that an evaluation reads.
const MOST: usize = 200;

/// A value of a check's setting.
#[derive(Clone, Debug)]
pub(crate) struct Version {
    pub(crate) set_at: Timestamp,
    pub(crate) fact: Fact,
}

/// Returns, for each check with a setting, the values that were set from `since` on, and at least the present one. The oldest is first.
pub(crate) async fn versions(
    tx: &Transaction,
    tenant: TenantId,
    since: Timestamp,
) -> Result<BTreeMap<&'static str, Vec<Version>>, Error> {
    let mut all = BTreeMap::new();
    for check in CHECKS.iter() {
        let Some(key) = &check.setting else { continue };
        let present = aesp_tenant::config_get(tx, tenant, key).await?;
        let mut values = Vec::new();
        if present.changed_at >= since {
            values = aesp_tenant::config_history(tx, tenant, key, Some(present.version), MOST).await?;
            values.retain(|value| value.changed_at >= since);
            values.reverse();
        }
        let mut versions = Vec::new();
        if values.len() == MOST {
            let fact = Fact::Unknown(format!("{key} was changed more than {MOST} times"));
            versions.push(Version { set_at: since, fact });
        }
        values.push(present);
        versions.extend(values.iter().map(|value| Version::of(check, value)));
        all.insert(check.id.as_str(), versions);
    }
    Ok(all)
}

impl Version {
    fn of(check: &Check, value: &aesp_tenant::Value) -> Self {
        Self { set_at: value.changed_at, fact: check.of_setting(&value.value) }
    }
}

pub(super) fn lapses(interval: &Interval<'_>, versions: &[Version]) -> Vec<Lapse> {
    let mut lapses = Vec::new();
    for (index, version) in versions.iter().enumerate() {
        if version.set_at >= interval.since {
            let until = versions.get(index + 1).map(|next| next.set_at);
            lapses.push(interval.lapse(version.set_at, until, std::slice::from_ref(&version.fact)));
        }
    }
    lapses
}
