//! Stores emergency overrides, in the caller's transaction. Starting or ending one bumps the revision, so that the change applies on every
//! node when the request returns.

use std::time::Duration;

use aesp_policy::Resource;
use aesp_proto::{OverrideId, PrincipalId, TenantId, Timestamp};
use aesp_storage::{Kind, Row, Scan, Transaction, encode};
use serde::{Deserialize, Serialize};

use crate::{Error, Override, Scope};

impl Row for Override {
    const KIND: Kind = Kind::OVERRIDE;
    type Key = OverrideId;
}

/// That an override is in force, or not reviewed.
#[derive(Debug, Serialize, Deserialize)]
struct OpenRow {}

impl Row for OpenRow {
    const KIND: Kind = Kind::OPEN_OVERRIDE;
    // All that matters is in the key, a random id.
    const SEALED: bool = false;
    type Key = OverrideId;
}

/// The overrides of a tenant that were in force at one revision. Immutable.
#[derive(Debug, Default)]
pub struct Overrides(Vec<Override>);

impl Overrides {
    /// Reads them.
    ///
    /// # Errors
    /// [`Error::Store`].
    pub async fn load(tx: &Transaction, tenant: TenantId) -> Result<Self, Error> {
        let mut open = open(tx, tenant).await?;
        open.retain(|one| one.ended.is_none());
        Ok(Self(open))
    }

    /// Returns the one that allows this at `now`.
    #[must_use]
    pub fn find(
        &self,
        who: PrincipalId,
        action: &str,
        resource: &Resource<'_>,
        now: Timestamp,
    ) -> Option<OverrideId> {
        self.0.iter().find(|one| one.allows(who, action, resource, now)).map(|one| one.id)
    }

    /// Returns whether the time of one is over, so that it must be ended.
    #[must_use]
    pub fn is_due(&self, now: Timestamp) -> bool {
        self.0.iter().any(|one| !one.holds(now))
    }
}

async fn open(tx: &Transaction, tenant: TenantId) -> Result<Vec<Override>, Error> {
    let mut found = Vec::new();
    for (id, _) in tx.scan::<OpenRow>(tenant, Scan::default()).await? {
        found.extend(tx.get::<Override>(tenant, &id).await?);
    }
    Ok(found)
}

/// What somebody wants an exception for.
#[derive(Clone, Debug)]
pub struct Emergency {
    /// The id that the override will have.
    pub id: OverrideId,
    /// Who wants it.
    pub holder: PrincipalId,
    /// For what.
    pub scope: Scope,
    /// Why.
    pub reason: String,
    /// Where the emergency is dealt with.
    pub ticket: String,
    /// For how long.
    pub lasts: Duration,
}

/// Begins an override. Who has one that nobody has reviewed gets no other.
///
/// # Errors
/// [`Error::Invalid`], [`Error::Unreviewed`].
pub async fn begin_override(
    tx: &Transaction,
    tenant: TenantId,
    wanted: &Emergency,
    now: Timestamp,
) -> Result<Override, Error> {
    let scope = wanted.scope.clone();
    let begun =
        Override::begin(wanted.id, wanted.holder, scope, &wanted.reason, &wanted.ticket, now, wanted.lasts)?;
    if let Some(other) = open(tx, tenant).await?.into_iter().find(|one| one.holder == wanted.holder) {
        return Err(Error::Unreviewed(other.id));
    }
    put(tx, tenant, &begun).await?;
    tx.bump_revision(tenant).await?;
    Ok(begun)
}

/// Ends an override before its time.
///
/// # Errors
/// [`Error::Unknown`], [`Error::Over`].
pub async fn end_override(
    tx: &Transaction,
    tenant: TenantId,
    id: OverrideId,
    by: PrincipalId,
    now: Timestamp,
) -> Result<Override, Error> {
    tx.use_reserve();
    let mut found = get_override(tx, tenant, id).await?;
    found.end(Some(by), now)?;
    put(tx, tenant, &found).await?;
    tx.bump_revision(tenant).await?;
    Ok(found)
}

/// Closes the review of an override that has ended.
///
/// # Errors
/// [`Error::Unknown`], [`Error::OwnRequest`] for its holder, [`Error::Invalid`].
pub async fn review_override(
    tx: &Transaction,
    tenant: TenantId,
    id: OverrideId,
    by: PrincipalId,
    findings: &str,
    now: Timestamp,
) -> Result<Override, Error> {
    let mut found = get_override(tx, tenant, id).await?;
    found.close(by, findings, now)?;
    put(tx, tenant, &found).await?;
    Ok(found)
}

async fn get_override(tx: &Transaction, tenant: TenantId, id: OverrideId) -> Result<Override, Error> {
    tx.get::<Override>(tenant, &id).await?.ok_or(Error::Unknown("override"))
}

async fn put(tx: &Transaction, tenant: TenantId, one: &Override) -> Result<(), Error> {
    tx.put(tenant, &one.id, one).await?;
    if one.review.is_none() {
        tx.put(tenant, &one.id, &OpenRow {}).await?;
    } else {
        tx.delete::<OpenRow>(tenant, &one.id).await?;
    }
    Ok(())
}

/// Returns up to `limit` overrides, the newest first.
///
/// # Errors
/// [`Error::Store`].
pub async fn list_overrides(
    tx: &Transaction,
    tenant: TenantId,
    before: Option<OverrideId>,
    limit: usize,
) -> Result<Vec<Override>, Error> {
    let scan = Scan { after: before.map(|id| encode(&id)), limit, reverse: true, ..Scan::default() };
    Ok(tx.scan::<Override>(tenant, scan).await?.into_iter().map(|(_, row)| row).collect())
}

/// What became of an override by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lapse {
    /// Its time was over.
    Expired,
    /// Nobody has reviewed it for days.
    Unreviewed,
}

/// Returns whether [`sweep_overrides`] would find something.
///
/// # Errors
/// [`Error::Store`].
pub async fn are_overrides_due(tx: &Transaction, tenant: TenantId, now: Timestamp) -> Result<bool, Error> {
    let over = |one: &mut Override| (one.ended.is_none() && !one.holds(now)) || one.remind(now);
    Ok(open(tx, tenant).await?.iter_mut().any(over))
}

/// Ends what is over, and notes what nobody has reviewed in time.
///
/// # Errors
/// [`Error::Store`].
pub async fn sweep_overrides(
    tx: &Transaction,
    tenant: TenantId,
    now: Timestamp,
) -> Result<Vec<(Override, Lapse)>, Error> {
    tx.use_reserve();
    let mut lapsed = Vec::new();
    for mut one in open(tx, tenant).await? {
        let lapse = if one.ended.is_none() && !one.holds(now) {
            one.end(None, now)?;
            tx.bump_revision(tenant).await?;
            Lapse::Expired
        } else if one.remind(now) {
            Lapse::Unreviewed
        } else {
            continue;
        };
        put(tx, tenant, &one).await?;
        lapsed.push((one, lapse));
    }
    Ok(lapsed)
}
