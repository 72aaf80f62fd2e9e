//! A tenant's profiles, limits and exceptions.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Range,
};

use aesp_proto::{Error, ErrorCode, PrincipalId, TenantId, Timestamp, v1};
use aesp_storage::{Kind, Row, Transaction};
use serde::{Deserialize, Serialize};

use crate::{
    Profile,
    check::{Check, DAY_MS, millis},
    framework::BUILT_IN,
};

const LONGEST_EXCEPTION_MS: u64 = 366 * DAY_MS;

/// What a tenant has decided about its checks.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Settings {
    pub(crate) profiles: BTreeSet<String>,
    limits: BTreeMap<String, String>,
    exceptions: BTreeMap<String, Exception>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Exception {
    owner: PrincipalId,
    reason: String,
    /// Since when the check has been excepted without a break.
    #[serde(default)]
    from: Timestamp,
    pub(crate) until: Timestamp,
}

impl Row for Settings {
    const KIND: Kind = Kind::COMPLIANCE_SETTINGS;
    type Key = ();
}

impl Exception {
    pub(crate) fn to_wire(&self, check: &str) -> v1::ComplianceException {
        let owner_id = self.owner.to_string();
        let reason = self.reason.clone();
        v1::ComplianceException { check: check.into(), owner_id, reason, until_ms: self.until.0 }
    }
}

/// Finds a check that the tenant answers for.
fn own(tenant: TenantId, id: &str) -> Result<&'static Check, Error> {
    let check = Check::find(id)?;
    if check.platform && tenant != TenantId::PLATFORM {
        return Err(Error::invalid(format!("{} is a check of the platform", check.id))
            .remedy("ask the platform's operators"));
    }
    Ok(check)
}

/// Returns a limit of a check in the spelling in which it is stored.
///
/// # Errors
/// `NOT_FOUND`, `INVALID_REQUEST`.
pub fn stored_limit(check: &str, limit: &str) -> Result<String, Error> {
    let check = Check::find(check)?;
    Ok(check.show(check.read(limit)?))
}

impl Settings {
    /// Reads a tenant's settings.
    ///
    /// # Errors
    /// The store's.
    pub async fn load(tx: &Transaction, tenant: TenantId) -> Result<Self, Error> {
        Ok(tx.get::<Self>(tenant, &()).await?.unwrap_or_default())
    }

    /// Writes them.
    ///
    /// # Errors
    /// The store's.
    pub async fn store(&self, tx: &Transaction, tenant: TenantId) -> Result<(), Error> {
        Ok(tx.put(tenant, &(), self).await?)
    }

    /// Returns them with each exception's reason as the audit log may hold it.
    pub(crate) fn redacted(mut self, redact: impl Fn(&str) -> String) -> Self {
        for exception in self.exceptions.values_mut() {
            exception.reason = redact(&exception.reason);
        }
        self
    }

    pub(crate) fn applied(&self) -> impl Iterator<Item = &'static Profile> {
        self.profiles.iter().filter_map(|name| Profile::find(name).ok())
    }

    /// Returns the strictest of the default, the profiles' limits and the tenant's own.
    pub(crate) fn limit(&self, check: &Check) -> u64 {
        let mut limits = Vec::from_iter(self.limits.get(&check.id).map(String::as_str));
        for profile in self.applied() {
            limits.extend(profile.limit(check));
        }
        check.strictest(limits.into_iter())
    }

    pub(crate) fn exceptions(&self, now: Timestamp) -> impl Iterator<Item = (&String, &Exception)> {
        self.exceptions.iter().filter(move |(_, exception)| now < exception.until)
    }

    /// Returns the time of the check's last exception, which may have ended.
    pub(crate) fn exception_period(&self, check: &Check) -> Option<Range<Timestamp>> {
        self.exceptions.get(&check.id).map(|exception| exception.from..exception.until)
    }

    /// Returns the check's last exception, which may have ended.
    pub(crate) fn last_exception(&self, check: &Check) -> Option<v1::ComplianceException> {
        self.exceptions.get(&check.id).map(|exception| exception.to_wire(&check.id))
    }

    /// Returns whether the framework of an applied profile uses the check.
    #[must_use]
    pub fn relies_on(&self, check: &str) -> bool {
        let Ok(check) = Check::find(check) else { return false };
        let mut using = BUILT_IN.iter().filter(|framework| framework.uses(&check.id));
        using.any(|framework| self.applied().any(|profile| profile.framework == framework.id))
    }

    /// Sets the tenant's own limit of a check, or with an empty one removes it.
    ///
    /// # Errors
    /// `NOT_FOUND`; `INVALID_REQUEST` for a limit that would have no effect.
    pub fn set_limit(&mut self, tenant: TenantId, check: &str, limit: &str) -> Result<(), Error> {
        let check = own(tenant, check)?;
        self.limits.remove(&check.id);
        if limit.trim().is_empty() {
            return Ok(());
        }
        let wanted = check.read(limit)?;
        let other = self.limit(check);
        if !check.is_within(wanted, other) {
            return Err(Error::invalid(format!(
                "a limit of {} can only be stricter than {}",
                check.id,
                check.show(other)
            ))
            .remedy("accept a failing check for a time: aesp compliance exception add"));
        }
        self.limits.insert(check.id.clone(), check.show(wanted));
        Ok(())
    }

    /// Adds or replaces the exception of a check.
    ///
    /// # Errors
    /// `NOT_FOUND`, `INVALID_REQUEST`.
    pub fn add_exception(
        &mut self,
        tenant: TenantId,
        owner: PrincipalId,
        asked: &v1::AddComplianceExceptionRequest,
        now: Timestamp,
    ) -> Result<(), Error> {
        let check = own(tenant, &asked.check)?;
        let reason = asked.reason.trim();
        let until = Timestamp(asked.until_ms);
        if !(1..=500).contains(&reason.chars().count()) {
            return Err(Error::invalid("an exception's reason has 1 to 500 characters"));
        }
        if until <= now || millis(until.since(now)) > LONGEST_EXCEPTION_MS {
            return Err(Error::invalid("an exception ends within the next 366 days"));
        }
        let running = self.exception_period(check).filter(|period| now < period.end);
        let from = running.map_or(now, |period| period.start);
        self.exceptions.insert(check.id.clone(), Exception { owner, reason: reason.into(), from, until });
        Ok(())
    }

    /// Ends the exception of a check.
    ///
    /// # Errors
    /// `NOT_FOUND`.
    pub fn end_exception(&mut self, check: &str, now: Timestamp) -> Result<(), Error> {
        match self.exceptions.get_mut(&Check::find(check)?.id) {
            Some(exception) if now < exception.until => {
                exception.until = now;
                Ok(())
            }
            _ => Err(Error::new(ErrorCode::NotFound, "the check has no exception")),
        }
    }

    /// Stops enforcing a profile.
    ///
    /// # Errors
    /// `NOT_FOUND`.
    pub fn remove_profile(&mut self, name: &str) -> Result<(), Error> {
        let was_applied = self.profiles.remove(&Profile::find(name)?.name);
        was_applied.then_some(()).ok_or_else(|| Error::new(ErrorCode::NotFound, "the profile is not applied"))
    }

    /// Returns them as they are sent.
    #[must_use]
    pub fn to_wire(&self, now: Timestamp) -> v1::ComplianceSettings {
        v1::ComplianceSettings {
            profiles: self.profiles.iter().cloned().collect(),
            limits: self.limits.clone().into_iter().collect(),
            exceptions: self.exceptions(now).map(|(check, exception)| exception.to_wire(check)).collect(),
        }
    }
}
