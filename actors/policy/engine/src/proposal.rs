//! Stores new versions of policies, in the caller's transaction. A version decides nothing until it is activated.

use aesp_proto::{TenantId, TokenId};
use aesp_storage::{Kind, Transaction};
use cedar_policy::Effect;
use semver::Version;

use crate::{
    Change, Error, Policy, PolicyVersion, Tested,
    lookup::{by_name, list_versions},
    managed::PolicyName,
    rows::first_version,
    text,
};

/// How many versions of a policy are kept.
const MAX_VERSIONS: usize = 100;

/// A version of a policy as its author writes it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Proposal {
    /// Which policy; a new one if there is none of the name.
    pub name: String,
    /// For people.
    pub description: String,
    /// Cedar source, one or more policies.
    pub text: String,
    /// Its unit tests; see [`run_tests`](crate::run_tests).
    pub tests: String,
    /// Above the latest one; the next minor one if nothing is said.
    pub version: Option<Version>,
    /// Why.
    pub comment: String,
    /// Of the platform, for every tenant. It may only forbid.
    pub guard_rail: bool,
}

impl Proposal {
    fn check(&self, tenant: TenantId) -> Result<(), Error> {
        let named = (1..=200).contains(&self.name.len())
            && !self.name.starts_with('.')
            && !self.name.contains(|c: char| c.is_control() || "/\\".contains(c));
        if !named || self.description.len() > 2000 || self.comment.len() > 2000 {
            let what = "a policy has a name of 1 to 200 bytes without slashes, and a description and comment of at most 2000";
            return Err(Error::Invalid(what.into()));
        }
        if self.version.as_ref().is_some_and(|version| !version.pre.is_empty() || !version.build.is_empty()) {
            return Err(Error::Invalid("a policy's version is MAJOR.MINOR.PATCH".into()));
        }
        if !self.guard_rail {
            return Ok(());
        }
        if tenant != TenantId::PLATFORM {
            return Err(Error::Invalid("guard-rails are the platform's: apply it there".into()));
        }
        let entries = text::compile(&"guard-rail".into(), &self.text).map_err(Error::InvalidPolicy)?;
        if entries.iter().any(|entry| entry.policy.effect() == Effect::Permit) {
            return Err(Error::Invalid(
                "a guard-rail only forbids: what tenants permit is theirs to say".into(),
            ));
        }
        Ok(())
    }

    /// Returns the number of the version that comes after the latest.
    fn version_after(&self, latest: Option<&PolicyVersion>) -> Result<Version, Error> {
        match (&self.version, latest.map(|latest| &latest.version)) {
            (Some(asked), Some(latest)) if asked <= latest => {
                Err(Error::VersionTaken { asked: asked.clone(), latest: latest.clone() })
            }
            (Some(asked), _) => Ok(asked.clone()),
            (None, Some(latest)) => Ok(Version::new(latest.major, latest.minor + 1, 0)),
            (None, None) => Ok(first_version()),
        }
    }
}

/// Stores another version of a policy, or the first of a new one, which has the id that is given. Nothing is decided by it yet. A
/// version that says what the latest says is that one.
///
/// # Errors
/// [`Error::Invalid`], [`Error::Changed`], [`Error::VersionTaken`], [`Error::TooMany`].
pub async fn propose_policy(
    tx: &Transaction,
    tenant: TenantId,
    id: TokenId,
    proposal: &Proposal,
    tested: &Tested,
    change: Change,
) -> Result<(Policy, PolicyVersion), Error> {
    proposal.check(tenant)?;
    let known = by_name(tx, tenant, &proposal.name).await?;
    let mut policy = known.unwrap_or_else(|| Policy {
        id,
        name: proposal.name.clone(),
        description: String::new(),
        guard_rail: proposal.guard_rail,
        changes: 0,
        active: None,
        text: String::new(),
        before: Vec::new(),
        canary: None,
        created_at: change.at,
        created_by: change.by,
        changed_at: change.at,
    });
    let versions = list_versions(tx, tenant, &policy).await?;
    let latest = versions.last();
    if let Some(latest) = latest
        && latest.text == proposal.text
        && latest.tests == proposal.tests
        && proposal.version.as_ref().is_none_or(|asked| *asked == latest.version)
    {
        return Ok((policy, latest.clone()));
    }
    if policy.guard_rail != proposal.guard_rail {
        let what = "a policy stays a guard-rail, or none, for life: choose another name";
        return Err(Error::Invalid(what.into()));
    }
    if policy.changes == 0 {
        // One from before there were versions gets its first one now.
        for version in &versions {
            tx.put(tenant, &PolicyVersion::key(policy.id, &version.version), version).await?;
        }
        let key = tx.blind(tenant, Kind::POLICY_NAME, &policy.name).await?;
        tx.put(tenant, &key, &PolicyName { id: policy.id }).await?;
    }
    policy.begin(change)?;
    if !proposal.description.is_empty() {
        policy.description.clone_from(&proposal.description);
    }
    let number = proposal.version_after(latest)?;
    let version =
        PolicyVersion::new(number, &proposal.text, &proposal.tests, &proposal.comment, tested, change)?;
    tx.put(tenant, &PolicyVersion::key(policy.id, &version.version), &version).await?;
    if versions.len() >= MAX_VERSIONS {
        forget_oldest(tx, tenant, &policy, &versions).await?;
    }
    tx.put(tenant, &policy.id, &policy).await?;
    Ok((policy, version))
}

/// Makes room for another version.
async fn forget_oldest(
    tx: &Transaction,
    tenant: TenantId,
    policy: &Policy,
    versions: &[PolicyVersion],
) -> Result<(), Error> {
    let trying = policy.canary.as_ref().map(|canary| &canary.version);
    let needed = |version: &Version| {
        policy.active.as_ref() == Some(version) || trying == Some(version) || policy.before.contains(version)
    };
    let oldest = versions.iter().find(|version| !needed(&version.version));
    let Some(oldest) = oldest else {
        return Err(Error::TooMany { what: "versions of the policy", limit: MAX_VERSIONS });
    };
    Ok(tx.delete::<PolicyVersion>(tenant, &PolicyVersion::key(policy.id, &oldest.version)).await?)
}
