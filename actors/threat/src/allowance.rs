//! Suspect targets that a person has allowed for a day.
//!
//! They are not part of the tenant's view. Only a call with a suspect target reads them, so a change holds on every node from its commit.

use std::time::Duration;

use aesp_audit::Event;
use aesp_proto::{ContainmentId, Error, ErrorCode, PrincipalId, TenantId, Timestamp, v1};
use aesp_storage::{Blind, Kind, Row, Scan, TenantKeys, Transaction, encode};
use serde::{Deserialize, Serialize};

use crate::{Action, Measure};

#[cfg(test)]
mod tests;

const LIFE: Duration = Duration::from_secs(86_400);
/// How many targets one person may have allowed at a time.
const MAX_OF_PERSON: usize = 200;
/// How many of a tenant's are listed.
const MAX_LISTED: usize = 1_000;
/// How many expired ones a change removes. No change adds more, so they need no job.
const SWEPT: usize = MAX_OF_PERSON;

/// One person's permission for their calls to act on one target.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Allowance {
    /// Names it, and begins with its time.
    pub id: ContainmentId,
    /// Who allowed it, for their own calls.
    pub person: PrincipalId,
    /// The target, see [`Allowance::key_of`].
    pub key: Blind,
    /// What records and lists call the target.
    pub name: String,
    /// Since when.
    pub at: Timestamp,
}

impl Row for Allowance {
    const KIND: Kind = Kind::ALLOWED_TARGET;
    type Key = ContainmentId;
}

#[derive(Debug, Serialize, Deserialize)]
struct ByPerson(Allowance);

impl Row for ByPerson {
    const KIND: Kind = Kind::ALLOWED_TARGET_BY_PERSON;
    type Key = (PrincipalId, ContainmentId);
}

impl Allowance {
    /// Returns the keyed hash that a destination's value is stored as. A file has another one for each set of
    /// [`planted`](crate::Flag::planted) values, so that allowing it lets in no other outsider's.
    #[must_use]
    pub fn key_of(keys: &TenantKeys, value: &str, planted: &[String]) -> Blind {
        let mut parts = vec![value];
        parts.extend(planted.iter().map(String::as_str));
        keys.blind(Kind::ALLOWED_TARGET, &parts.join("\0"))
    }

    /// Returns when it expires.
    #[must_use]
    pub fn until(&self) -> Timestamp {
        self.at.plus(LIFE)
    }

    /// Fills in the record of its beginning or end, with the fields of an action's.
    pub fn describe(&self, event: &mut Event) {
        event.details.resource = format!("action:{}", self.id);
        let fields = [
            ("response", Action::AllowTarget.name()),
            ("target", self.name.clone()),
            ("by", self.person.to_string()),
            ("until", self.until().rfc3339().unwrap_or_default()),
        ];
        event.details.fields.extend(fields.map(|(name, value)| (name.to_owned(), value)));
    }

    pub(crate) fn to_measure(&self) -> Measure {
        Measure {
            id: self.id,
            action: Action::AllowTarget,
            target: self.name.clone(),
            at: self.at,
            until: Some(self.until()),
            incident: None,
            by: self.person.to_string(),
            calls_per_minute: 0,
        }
    }

    async fn delete(&self, tx: &Transaction, tenant: TenantId) -> Result<(), aesp_storage::Error> {
        tx.delete::<Allowance>(tenant, &self.id).await?;
        tx.delete::<ByPerson>(tenant, &(self.person, self.id)).await
    }
}

/// Stores allowances that one person gives at one time. Each replaces that person's earlier one for the same target.
///
/// # Errors
/// `STATE_CONFLICT` if the person would have more than 200; the store's.
pub async fn allow(tx: &Transaction, tenant: TenantId, new: &[Allowance]) -> Result<(), Error> {
    let Some(first) = new.first() else { return Ok(()) };
    let mut count = new.len();
    for earlier in allowances_of(tx, tenant, first.person, first.at).await? {
        if new.iter().any(|one| one.key == earlier.key) {
            earlier.delete(tx, tenant).await?;
        } else {
            count += 1;
        }
    }
    if count > MAX_OF_PERSON {
        let problem = format!("a person can have at most {MAX_OF_PERSON} allowed targets");
        return Err(Error::new(ErrorCode::StateConflict, problem)
            .remedy("run the call once, or end some of your allowed targets"));
    }
    let oldest = tx.scan::<Allowance>(tenant, Scan { limit: SWEPT, ..Scan::default() }).await?;
    for (_, old) in oldest {
        if old.until() <= first.at {
            old.delete(tx, tenant).await?;
        }
    }
    for allowance in new {
        tx.put(tenant, &allowance.id, allowance).await?;
        tx.put(tenant, &(allowance.person, allowance.id), &ByPerson(allowance.clone())).await?;
    }
    Ok(())
}

/// Returns a person's allowances that are in force, the oldest first.
///
/// # Errors
/// The store's.
pub async fn allowances_of(
    tx: &Transaction,
    tenant: TenantId,
    person: PrincipalId,
    now: Timestamp,
) -> Result<Vec<Allowance>, Error> {
    let rows = tx.scan_all::<ByPerson>(tenant, encode(&person)).await?;
    Ok(rows.into_iter().map(|row| row.0).filter(|one| now < one.until()).collect())
}

/// Returns the newest 1,000 of a tenant's allowances that are in force.
///
/// # Errors
/// The store's.
pub async fn allowances(
    tx: &Transaction,
    tenant: TenantId,
    now: Timestamp,
) -> Result<Vec<v1::ResponseAction>, Error> {
    let scan = Scan { limit: MAX_LISTED, reverse: true, ..Scan::default() };
    let rows = tx.scan::<Allowance>(tenant, scan).await?;
    let in_force = rows.iter().map(|(_, one)| one).filter(|one| now < one.until());
    Ok(in_force.map(|one| one.to_measure().to_wire()).collect())
}

/// Removes an allowance, and returns it if there was one.
///
/// # Errors
/// The store's.
pub async fn end_allowance(
    tx: &Transaction,
    tenant: TenantId,
    id: ContainmentId,
) -> Result<Option<Allowance>, Error> {
    let Some(allowance) = tx.get::<Allowance>(tenant, &id).await? else { return Ok(None) };
    allowance.delete(tx, tenant).await?;
    Ok(Some(allowance))
}

/// Deletes a person's allowances, also those that have expired.
pub(crate) async fn forget(
    tx: &Transaction,
    tenant: TenantId,
    person: PrincipalId,
) -> Result<(), aesp_storage::Error> {
    for ByPerson(allowance) in tx.scan_all::<ByPerson>(tenant, encode(&person)).await? {
        allowance.delete(tx, tenant).await?;
    }
    Ok(())
}
