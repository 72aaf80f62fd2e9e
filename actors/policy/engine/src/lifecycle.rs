//! Changes policies, in the caller's transaction: new versions, activation and rollback. Only changes that affect decisions bump the
//! revision.

use std::collections::BTreeMap;

use aesp_proto::{PrincipalId, TenantId, Timestamp, TokenId};
use aesp_storage::{Kind, Scan, Transaction, encode};
use cedar_policy::Effect;
use semver::Version;

use crate::{
    Canary, Change, Error, Policy, PolicyVersion, Stage, Tested,
    managed::{MAX_BEFORE, PolicyName},
    rows::{GuardRail, StoredCanary, StoredPolicy, first_version, schema_fingerprint},
    tally, text,
};

/// How many policies are tried at once: every decision looks at each.
const MAX_CANARIES: usize = 100;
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

/// Puts a version of a policy in force, or tries it with some; the latest if none is named. Its tests must hold.
///
/// # Errors
/// [`Error::NoSuchPolicy`], [`Error::NoSuchVersion`], [`Error::Changed`], [`Error::TestsFailed`], [`Error::TooMany`].
pub async fn activate_policy(
    tx: &Transaction,
    tenant: TenantId,
    named: &str,
    version: Option<&Version>,
    tested: &Tested,
    canary: Option<Canary>,
    change: Change,
) -> Result<Policy, Error> {
    let mut policy = find_policy(tx, tenant, named).await?;
    policy.begin(change)?;
    let versions = list_versions(tx, tenant, &policy).await?;
    let chosen = match version {
        Some(version) => versions.into_iter().find(|known| known.version == *version),
        None => versions.into_iter().next_back(),
    };
    let mut chosen = chosen.ok_or(Error::NoSuchVersion)?;
    let failed = tested.failed_of(&chosen.text, &chosen.tests)?;
    if !failed.is_empty() {
        return Err(Error::TestsFailed(failed.to_vec()));
    }
    // What was no policy any more would not have got this far.
    chosen.schema = schema_fingerprint();
    if let Some(canary) = canary {
        try_version(tx, tenant, &mut policy, &mut chosen, canary, change).await?;
    } else if let Some(last) = put_in_force(tx, tenant, &mut policy, &mut chosen, change).await? {
        policy.remember(last);
    }
    tx.put(tenant, &policy.id, &policy).await?;
    tx.bump_revision(tenant).await?;
    Ok(policy)
}

/// Notes that a version was tried on recorded calls. That is its stage if nothing more has become of it yet.
///
/// # Errors
/// The store's.
pub async fn note_simulation(
    tx: &Transaction,
    tenant: TenantId,
    policy: TokenId,
    version: &Version,
    change: Change,
) -> Result<(), Error> {
    let key = PolicyVersion::key(policy, version);
    let known = tx.get::<PolicyVersion>(tenant, &key).await?;
    let Some(mut known) = known.filter(|known| !known.simulated) else { return Ok(()) };
    known.simulated = true;
    if known.stage() == Stage::Validated {
        known.step(Stage::Simulated, change);
    }
    tx.put(tenant, &key, &known).await?;
    Ok(())
}

async fn try_version(
    tx: &Transaction,
    tenant: TenantId,
    policy: &mut Policy,
    chosen: &mut PolicyVersion,
    canary: Canary,
    change: Change,
) -> Result<(), Error> {
    if policy.guard_rail {
        return Err(Error::Invalid(
            "a guard-rail can't be rolled out gradually; try it as a policy of one tenant".into(),
        ));
    }
    if canary.percent > 100
        || canary.principals.len() > 100
        || (canary.percent == 0 && canary.principals.is_empty())
    {
        return Err(Error::Invalid(
            "a canary is for 1 to 100 percent of the sessions, or for 1 to 100 principals".into(),
        ));
    }
    if policy.active.as_ref() == Some(&chosen.version) {
        return Err(Error::Invalid("this version is in force for everybody".into()));
    }
    if let Some(enforced) = &policy.canary
        && canary.shadow
        && !enforced.shadow
    {
        return Err(Error::Invalid(format!(
            "version {} is enforced as a canary, which a shadow would end; end it first: aesp policy rollback {}",
            enforced.version, policy.name
        )));
    }
    if let Some(last) = policy.canary.take().filter(|last| last.version != chosen.version) {
        step(tx, tenant, policy.id, &last.version, Stage::Superseded, change).await?;
    }
    let canary = Canary { version: chosen.version.clone(), ..canary };
    let row = StoredCanary {
        policy: policy.id,
        text: chosen.text.clone(),
        schema: chosen.schema,
        strict: true,
        canary: canary.clone(),
    };
    tx.put(tenant, &policy.id, &row).await?;
    if tx.scan_all::<StoredCanary>(tenant, vec![]).await?.len() > MAX_CANARIES {
        return Err(Error::TooMany { what: "canaries", limit: MAX_CANARIES });
    }
    chosen.shadowed |= canary.shadow;
    policy.canary = Some(canary);
    chosen.step(Stage::Canary, change);
    tx.put(tenant, &PolicyVersion::key(policy.id, &chosen.version), chosen).await?;
    Ok(())
}

/// Lets a version decide for everybody; returns the one that did.
async fn put_in_force(
    tx: &Transaction,
    tenant: TenantId,
    policy: &mut Policy,
    chosen: &mut PolicyVersion,
    change: Change,
) -> Result<Option<Version>, Error> {
    let row = StoredPolicy {
        id: policy.id,
        name: policy.name.clone(),
        description: policy.description.clone(),
        text: chosen.text.clone(),
        created_at: policy.created_at,
        created_by: policy.created_by,
        version: chosen.version.clone(),
        schema: chosen.schema,
        strict: true,
    };
    tally::policy(tx, tenant, &policy.text, &row.text).await?;
    if policy.guard_rail {
        tx.put(tenant, &policy.id, &GuardRail(row)).await?;
    } else {
        tx.put(tenant, &policy.id, &row).await?;
    }
    if let Some(canary) = policy.canary.take() {
        tx.delete::<StoredCanary>(tenant, &policy.id).await?;
        if canary.version != chosen.version {
            step(tx, tenant, policy.id, &canary.version, Stage::Superseded, change).await?;
        }
    }
    let last = policy.enforce(chosen);
    if let Some(last) = &last {
        step(tx, tenant, policy.id, last, Stage::Superseded, change).await?;
    }
    chosen.step(Stage::Active, change);
    tx.put(tenant, &PolicyVersion::key(policy.id, &chosen.version), chosen).await?;
    Ok(last)
}

/// Goes a step back: ends a canary, or puts what was in force before in force again.
///
/// # Errors
/// [`Error::NoSuchPolicy`], [`Error::Changed`], [`Error::NothingBefore`].
pub async fn roll_back_policy(
    tx: &Transaction,
    tenant: TenantId,
    named: &str,
    change: Change,
) -> Result<Policy, Error> {
    tx.use_reserve();
    let mut policy = find_policy(tx, tenant, named).await?;
    policy.begin(change)?;
    if let Some(canary) = policy.canary.take() {
        tx.delete::<StoredCanary>(tenant, &policy.id).await?;
        step(tx, tenant, policy.id, &canary.version, Stage::Superseded, change).await?;
    } else {
        let last = policy.before.pop().ok_or(Error::NothingBefore)?;
        let mut chosen = get_version(tx, tenant, &policy, &last).await?;
        put_in_force(tx, tenant, &mut policy, &mut chosen, change).await?;
    }
    tx.put(tenant, &policy.id, &policy).await?;
    tx.bump_revision(tenant).await?;
    Ok(policy)
}

/// Goes back from the first version that was in force to none. The policy and its versions stay.
///
/// # Errors
/// [`Error::NoSuchPolicy`], [`Error::Changed`], [`Error::NothingBefore`].
pub async fn withdraw_policy(
    tx: &Transaction,
    tenant: TenantId,
    named: &str,
    change: Change,
) -> Result<Policy, Error> {
    tx.use_reserve();
    let mut policy = find_policy(tx, tenant, named).await?;
    policy.begin(change)?;
    let versions = list_versions(tx, tenant, &policy).await?;
    let was_active = |version: &&PolicyVersion| version.steps.iter().any(|step| step.stage == Stage::Active);
    // The oldest remembered version of a long history isn't the first.
    let is_history_whole = versions.iter().filter(was_active).count() <= MAX_BEFORE + 1;
    if !policy.has_nothing_before() || !is_history_whole {
        return Err(Error::NothingBefore);
    }
    let active = policy.active.take();
    let ended = versions.into_iter().find(|known| Some(&known.version) == active.as_ref());
    let mut ended = ended.ok_or(Error::NoSuchVersion)?;
    ended.step(Stage::Superseded, change);
    tx.put(tenant, &PolicyVersion::key(policy.id, &ended.version), &ended).await?;
    tally::policy(tx, tenant, &policy.text, "").await?;
    policy.text.clear();
    tx.delete::<GuardRail>(tenant, &policy.id).await?;
    tx.delete::<StoredPolicy>(tenant, &policy.id).await?;
    tx.put(tenant, &policy.id, &policy).await?;
    tx.bump_revision(tenant).await?;
    Ok(policy)
}

/// Puts on a version's record what became of it.
///
/// # Errors
/// The store's.
async fn step(
    tx: &Transaction,
    tenant: TenantId,
    policy: TokenId,
    version: &Version,
    stage: Stage,
    change: Change,
) -> Result<(), Error> {
    let key = PolicyVersion::key(policy, version);
    if let Some(mut row) = tx.get::<PolicyVersion>(tenant, &key).await? {
        row.step(stage, change);
        tx.put(tenant, &key, &row).await?;
    }
    Ok(())
}

/// Creates a policy that is in force from the commit on.
///
/// # Errors
/// As [`propose_policy`] and [`activate_policy`]; [`Error::PolicyExists`].
pub async fn create_policy(
    tx: &Transaction,
    tenant: TenantId,
    id: TokenId,
    proposal: &Proposal,
    tested: &Tested,
    author: PrincipalId,
    now: Timestamp,
) -> Result<Policy, Error> {
    let change = Change { by: author, at: now, seen: None };
    let (policy, version) = propose_policy(tx, tenant, id, proposal, tested, change).await?;
    if policy.id != id {
        return Err(Error::PolicyExists(policy.name));
    }
    activate_policy(tx, tenant, &policy.id.to_string(), Some(&version.version), tested, None, change).await
}

/// Deletes a policy with all its versions.
///
/// # Errors
/// [`Error::NoSuchPolicy`].
pub async fn delete_policy(tx: &Transaction, tenant: TenantId, named: &str) -> Result<(), Error> {
    // What it permitted ends.
    tx.use_reserve();
    let policy = find_policy(tx, tenant, named).await?;
    for version in list_versions(tx, tenant, &policy).await? {
        tx.delete::<PolicyVersion>(tenant, &PolicyVersion::key(policy.id, &version.version)).await?;
    }
    let key = tx.blind(tenant, Kind::POLICY_NAME, &policy.name).await?;
    if tx.get::<PolicyName>(tenant, &key).await?.is_some_and(|name| name.id == policy.id) {
        tx.delete::<PolicyName>(tenant, &key).await?;
    }
    tally::policy(tx, tenant, &policy.text, "").await?;
    tx.delete::<Policy>(tenant, &policy.id).await?;
    tx.delete::<StoredCanary>(tenant, &policy.id).await?;
    tx.delete::<GuardRail>(tenant, &policy.id).await?;
    tx.delete::<StoredPolicy>(tenant, &policy.id).await?;
    tx.bump_revision(tenant).await?;
    Ok(())
}

/// Finds a policy by its id or name.
///
/// # Errors
/// [`Error::NoSuchPolicy`].
pub async fn find_policy(tx: &Transaction, tenant: TenantId, named: &str) -> Result<Policy, Error> {
    let found = match named.parse::<TokenId>() {
        Ok(id) => by_id(tx, tenant, id).await?,
        Err(_) => by_name(tx, tenant, named).await?,
    };
    found.ok_or(Error::NoSuchPolicy)
}

async fn by_id(tx: &Transaction, tenant: TenantId, id: TokenId) -> Result<Option<Policy>, Error> {
    if let Some(policy) = tx.get::<Policy>(tenant, &id).await? {
        return Ok(Some(policy));
    }
    Ok(tx.get::<StoredPolicy>(tenant, &id).await?.map(Policy::from))
}

async fn by_name(tx: &Transaction, tenant: TenantId, name: &str) -> Result<Option<Policy>, Error> {
    let key = tx.blind(tenant, Kind::POLICY_NAME, name).await?;
    match tx.get::<PolicyName>(tenant, &key).await? {
        Some(PolicyName { id }) => by_id(tx, tenant, id).await,
        None => Ok(None),
    }
}

/// Returns a version of a policy.
///
/// # Errors
/// [`Error::NoSuchVersion`].
pub async fn get_version(
    tx: &Transaction,
    tenant: TenantId,
    policy: &Policy,
    version: &Version,
) -> Result<PolicyVersion, Error> {
    let versions = list_versions(tx, tenant, policy).await?;
    versions.into_iter().find(|known| known.version == *version).ok_or(Error::NoSuchVersion)
}

/// Returns the versions of a policy, the latest last.
///
/// # Errors
/// The store's.
pub async fn list_versions(
    tx: &Transaction,
    tenant: TenantId,
    policy: &Policy,
) -> Result<Vec<PolicyVersion>, Error> {
    let versions = tx.scan_all::<PolicyVersion>(tenant, encode(&policy.id)).await?;
    if versions.is_empty() { Ok(PolicyVersion::of_old(policy).into_iter().collect()) } else { Ok(versions) }
}

/// Returns at most `limit` policies in the order of their ids, after the one given.
///
/// # Errors
/// The store's.
pub async fn list_policies(
    tx: &Transaction,
    tenant: TenantId,
    after: Option<TokenId>,
    limit: usize,
) -> Result<Vec<Policy>, Error> {
    let scan = || Scan { after: after.map(|id| encode(&id)), limit, ..Scan::default() };
    let managed = tx.scan::<Policy>(tenant, scan()).await?;
    let mut all: BTreeMap<TokenId, Policy> = managed.into_iter().collect();
    for (id, old) in tx.scan::<StoredPolicy>(tenant, scan()).await? {
        if !all.contains_key(&id) && tx.get::<Policy>(tenant, &id).await?.is_none() {
            all.insert(id, old.into());
        }
    }
    Ok(all.into_values().take(limit).collect())
}
