//! Changes a catalogue, in the caller's transaction.
//!
//! A version goes from DRAFT to ACTIVE to RETIRED and never back. Several versions of a name may be ACTIVE: each can be called
//! by naming it, and the one activated last is the default. Retiring the default leaves the name without one until a version is
//! activated (again), so that no caller is silently moved to an older version. A version may be rolled out to a share of the sessions
//! first, and deprecated before it is retired. A breaking change needs a new major version.

use aesp_proto::{PrincipalId, TenantId, Timestamp};
use aesp_storage::{Blind, Kind, Scan, Transaction, encode};

use crate::{
    Contract, Digest, Error, Proposal, Retirement, compatibility,
    contract::{SOURCE_TAG, server_in},
    imported::are_of_different_servers,
    read::active_versions,
    rows::{ByUri, Counts, DefaultVersion, Deprecation, Origin, Status, StoredContract},
};

/// How many versions of contracts a tenant may have, retired ones included.
pub(crate) const MAX_VERSIONS: usize = 100_000;

/// Stores a draft. The same content again is no change.
///
/// # Errors
/// [`Error::VersionTaken`] if the version is stored with other content, [`Error::NotPlatform`], [`Error::TooMany`].
pub async fn create_draft(
    tx: &Transaction,
    owner: TenantId,
    contract: &Contract,
    origin: Origin,
) -> Result<StoredContract, Error> {
    Ok(store_draft(tx, owner, contract, origin, false).await?.0)
}

/// As [`create_draft`], but replaces a draft of the same name and version, and then also returns the digest that it had.
///
/// # Errors
/// As [`create_draft`]; [`Error::VersionTaken`] only if the version is in service or retired.
pub async fn replace_draft(
    tx: &Transaction,
    owner: TenantId,
    contract: &Contract,
    origin: Origin,
) -> Result<(StoredContract, Option<Digest>), Error> {
    store_draft(tx, owner, contract, origin, true).await
}

/// Stores a draft that a [`Plan`](crate::Plan) has made. Returns whether it is new.
///
/// # Errors
/// As [`create_draft`].
pub async fn create_proposed(
    tx: &Transaction,
    owner: TenantId,
    contract: &Contract,
    proposal: &Proposal,
) -> Result<bool, Error> {
    let key = key_of(tx, owner, contract.name(), &contract.version().to_string()).await?;
    let is_new = tx.get::<StoredContract>(owner, &key).await?.is_none();
    let mut row = create_draft(tx, owner, contract, Origin::Mcp).await?;
    if is_new {
        row.proposal = Some(proposal.clone());
        tx.put(owner, &key, &row).await?;
    }
    Ok(is_new)
}

async fn store_draft(
    tx: &Transaction,
    owner: TenantId,
    contract: &Contract,
    origin: Origin,
    replace: bool,
) -> Result<(StoredContract, Option<Digest>), Error> {
    if contract.is_development() {
        return Err(Error::InvalidContract("a development contract is never stored".into()));
    }
    if owner != TenantId::PLATFORM && contract.offered_to().iter().any(|tenant| *tenant != owner) {
        return Err(Error::NotPlatform);
    }
    let version = contract.version().to_string();
    let key = key_of(tx, owner, contract.name(), &version).await?;
    let mut row = StoredContract::draft(contract, origin);
    let replaced = match tx.get::<StoredContract>(owner, &key).await? {
        Some(stored) if stored.digest == contract.digest() => return Ok((stored, None)),
        Some(stored) if replace && stored.status == Status::Draft => {
            row.proposal = Proposal::known(&stored);
            Some(stored.digest)
        }
        Some(_) => return Err(Error::VersionTaken { name: contract.name().to_owned(), version }),
        None => {
            let versions = counted(tx, owner).await?;
            if versions >= MAX_VERSIONS {
                return Err(Error::TooMany { limit: MAX_VERSIONS });
            }
            set_count(tx, owner, versions + 1).await?;
            if origin == Origin::Administrator {
                row.proposal = proposal_of_copy(tx, owner, contract).await?;
            }
            None
        }
    };
    tx.put(owner, &key, &row).await?;
    Ok((row, replaced))
}

/// Returns the proposal behind the imported version that a reviewer has copied under a new number.
async fn proposal_of_copy(
    tx: &Transaction,
    owner: TenantId,
    copy: &Contract,
) -> Result<Option<Proposal>, Error> {
    let Some(source) = copy.source() else { return Ok(None) };
    let mut rows = crate::read::versions(tx, owner, copy.name()).await?;
    rows.retain(|row| row.content.tags.iter().any(|tag| tag.strip_prefix(SOURCE_TAG) == Some(source)));
    rows.sort_by(|one, other| one.content.version.cmp(&other.content.version));
    Ok(rows.iter().rev().find_map(Proposal::known))
}

/// Returns how many versions a tenant has. The first time, it counts them and indexes the resources in service: a store that has no
/// count is from a release that allowed 2,000 versions, which one transaction can read.
async fn counted(tx: &Transaction, owner: TenantId) -> Result<usize, Error> {
    if let Some(versions) = Counts::read(tx, owner).await?.versions {
        return Ok(versions);
    }
    let rows = tx.scan::<StoredContract>(owner, Scan { limit: MAX_VERSIONS, ..Scan::default() }).await?;
    for (key, row) in rows.iter().filter(|(_, row)| row.status == Status::Active) {
        if let Some(key) = uri_key(tx, owner, key, row).await? {
            tx.put(owner, &key, &ByUri).await?;
        }
    }
    set_count(tx, owner, rows.len()).await?;
    Ok(rows.len())
}

pub(crate) async fn set_count(tx: &Transaction, owner: TenantId, versions: usize) -> Result<(), Error> {
    let counts = Counts { versions: Some(versions), ..Counts::read(tx, owner).await? };
    Ok(tx.put(owner, &(), &counts).await?)
}

/// Has every node read the drafts of an import now. Otherwise the tenant's next change, perhaps a revocation, would wait for that.
///
/// # Errors
/// [`Error::Store`].
pub async fn note_import(tx: &Transaction, owner: TenantId) -> Result<(), Error> {
    bump_one(tx, owner).await
}

/// A request to put a version into service.
#[derive(Clone, Copy, Debug)]
pub struct Activation<'a> {
    /// The contract's name.
    pub name: &'a str,
    /// The version.
    pub version: &'a str,
    /// The digest that the version must have, if one was reviewed.
    pub digest: Option<&'a [u8]>,
    /// Who activates it.
    pub by: PrincipalId,
    /// When.
    pub at: Timestamp,
}

/// Puts a version into service, and makes it the default of its name. For a version in service already only the latter.
///
/// # Errors
/// [`Error::NotFound`], [`Error::Retired`], [`Error::DigestMismatch`] if it is not what was reviewed, [`Error::NameTaken`] if a
/// tenant would have both a contract of its own and one of the platform's under the name.
pub async fn activate(
    tx: &Transaction,
    owner: TenantId,
    activation: Activation<'_>,
) -> Result<StoredContract, Error> {
    let (key, mut row) = serve(tx, owner, activation).await?;
    row.share = None;
    row.deprecated = None;
    tx.put(owner, &key, &row).await?;
    let default = DefaultVersion { name: activation.name.to_owned(), version: row.content.version.clone() };
    tx.put(owner, &key.0, &default).await?;
    bump(tx, owner, &row).await?;
    Ok(row)
}

/// Puts a version into service for `percent` of the sessions; the others keep the default. Activating it ends that.
///
/// # Errors
/// As [`activate`]; [`Error::InvalidContract`] unless there is a default version and `percent` is from 1 to 99.
pub async fn introduce(
    tx: &Transaction,
    owner: TenantId,
    activation: Activation<'_>,
    percent: u8,
) -> Result<StoredContract, Error> {
    if !(1..=99).contains(&percent) {
        return Err(Error::InvalidContract("the share of the sessions is from 1 to 99 percent".into()));
    }
    let (key, mut row) = serve(tx, owner, activation).await?;
    let default = tx.get::<DefaultVersion>(owner, &key.0).await?;
    if default.is_none_or(|default| default.version == row.content.version) {
        return Err(Error::InvalidContract(
            "there is no other version that the other sessions could keep".into(),
        ));
    }
    row.share = Some(percent);
    tx.put(owner, &key, &row).await?;
    bump(tx, owner, &row).await?;
    Ok(row)
}

/// Makes a version one that is in service. The caller stores it.
async fn serve(
    tx: &Transaction,
    owner: TenantId,
    activation: Activation<'_>,
) -> Result<((Blind, Blind), StoredContract), Error> {
    let Activation { name, version, digest, by, at } = activation;
    let key = key_of(tx, owner, name, version).await?;
    let mut row = tx.get::<StoredContract>(owner, &key).await?.ok_or(Error::NotFound)?;
    if digest.is_some_and(|expected| expected != row.digest.as_bytes().as_slice()) {
        return Err(Error::DigestMismatch);
    }
    if row.status == Status::Retired {
        return Err(Error::Retired);
    }
    refuse_clash(tx, owner, &row).await?;
    claim_uri(tx, owner, &key, &mut row).await?;
    if row.status == Status::Draft {
        refuse_break(tx, owner, &row).await?;
        row.status = Status::Active;
        row.activated = Some((by, at));
    }
    Ok((key, row))
}

/// Refuses a version that callers of the one before it could not use, unless its number says so.
async fn refuse_break(tx: &Transaction, owner: TenantId, row: &StoredContract) -> Result<(), Error> {
    let version = &row.content.version;
    let mut others = active_versions(tx, owner, &row.content.name).await?;
    others.retain(|other| compatibility::is_promised(&other.content.version, version));
    let Some(before) = others.into_iter().max_by(|a, b| a.content.version.cmp(&b.content.version)) else {
        return Ok(());
    };
    let changes = compatibility::breaks(&before.contract(), &row.contract());
    if changes.is_empty() {
        return Ok(());
    }
    Err(Error::Breaking {
        name: row.content.name.clone(),
        version: version.to_string(),
        before: before.content.version.to_string(),
        changes,
    })
}

/// Says that a version will go. If it is the default one, its successor becomes that.
///
/// # Errors
/// [`Error::NotFound`] if it is not in service, [`Error::NoSuccessor`] if that is not.
pub async fn deprecate(
    tx: &Transaction,
    owner: TenantId,
    name: &str,
    version: &str,
    deprecation: &Deprecation,
) -> Result<StoredContract, Error> {
    let key = key_of(tx, owner, name, version).await?;
    let found = tx.get::<StoredContract>(owner, &key).await?;
    let mut row = found.filter(|row| row.status == Status::Active).ok_or(Error::NotFound)?;
    if let Some(successor) = &deprecation.successor {
        let active = active_versions(tx, owner, name).await?;
        if *successor == row.content.version || !active.iter().any(|one| one.content.version == *successor) {
            return Err(Error::NoSuccessor);
        }
        let default = tx.get::<DefaultVersion>(owner, &key.0).await?;
        if default.is_some_and(|default| default.version == row.content.version) {
            let default = DefaultVersion { name: name.to_owned(), version: successor.clone() };
            tx.put(owner, &key.0, &default).await?;
        }
    }
    row.deprecated = Some(deprecation.clone());
    row.share = None;
    tx.put(owner, &key, &row).await?;
    bump(tx, owner, &row).await?;
    Ok(row)
}

/// Retires those of the `candidates` (name and version) that are deprecated and whose time has come, and returns them.
///
/// # Errors
/// [`Error::Store`].
pub async fn retire_due(
    tx: &Transaction,
    owner: TenantId,
    candidates: &[(String, String)],
    now: Timestamp,
) -> Result<Vec<StoredContract>, Error> {
    let is_due =
        |row: StoredContract| row.status == Status::Active && row.retires_at().is_some_and(|at| at <= now);
    let mut retired = Vec::new();
    for (name, version) in candidates {
        if tx.get(owner, &key_of(tx, owner, name, version).await?).await?.is_some_and(is_due) {
            retired.push(retire(tx, owner, name, version, "it was deprecated until now").await?);
        }
    }
    Ok(retired)
}

/// Takes a version out of service for good; a draft too.
///
/// # Errors
/// [`Error::NotFound`], [`Error::Retired`] if it is already.
pub async fn retire(
    tx: &Transaction,
    owner: TenantId,
    name: &str,
    version: &str,
    reason: &str,
) -> Result<StoredContract, Error> {
    tx.use_reserve();
    let key = key_of(tx, owner, name, version).await?;
    let mut row = tx.get::<StoredContract>(owner, &key).await?.ok_or(Error::NotFound)?;
    if row.status == Status::Retired {
        return Err(Error::Retired);
    }
    row.status = Status::Retired;
    row.retired_because = Some(reason.chars().take(500).collect());
    tx.put(owner, &key, &row).await?;
    let default = tx.get::<DefaultVersion>(owner, &key.0).await?;
    if default.is_some_and(|default| default.version == row.content.version) {
        tx.delete::<DefaultVersion>(owner, &key.0).await?;
    }
    if let Some(key) = uri_key(tx, owner, &key, &row).await? {
        tx.delete::<ByUri>(owner, &key).await?;
    }
    bump(tx, owner, &row).await?;
    Ok(row)
}

/// Retires a version because its MCP server was upgraded or removed. Unlike after [`retire`], an upgrade may bring the tool back.
/// Leaves a version alone that is retired already or is no longer this server's.
///
/// # Errors
/// [`Error::NotFound`].
pub async fn retire_of_server(
    tx: &Transaction,
    owner: TenantId,
    server: &str,
    name: &str,
    version: &str,
    retirement: Retirement,
) -> Result<(), Error> {
    let key = key_of(tx, owner, name, version).await?;
    let row = tx.get::<StoredContract>(owner, &key).await?.ok_or(Error::NotFound)?;
    if row.status == Status::Retired || server_in(&row.content.tags) != Some(server) {
        return Ok(());
    }
    let reason = match retirement {
        Retirement::Replaced => format!("an upgrade of the server {server} replaced it"),
        Retirement::Removed => format!("the server {server} was removed, or no longer has it"),
    };
    let mut row = retire(tx, owner, name, version, &reason).await?;
    row.retirement = Some(retirement);
    Ok(tx.put(owner, &key, &row).await?)
}

pub(crate) async fn key_of(
    tx: &Transaction,
    owner: TenantId,
    name: &str,
    version: &str,
) -> Result<(Blind, Blind), Error> {
    let name = tx.blind(owner, Kind::CONTRACT, name).await?;
    Ok((name, tx.blind(owner, Kind::CONTRACT, version).await?))
}

/// A name means one thing in a tenant: its own contract, or one that the platform offers it.
async fn refuse_clash(tx: &Transaction, owner: TenantId, row: &StoredContract) -> Result<(), Error> {
    let name = row.content.name.as_str();
    if owner == TenantId::PLATFORM {
        for tenant in row.content.offered_to.iter().filter(|tenant| **tenant != owner) {
            if !active_versions(tx, *tenant, name).await?.is_empty() {
                return Err(Error::NameTaken {
                    name: name.to_owned(),
                    owner: "a tenant that it is offered to",
                });
            }
        }
        return Ok(());
    }
    let offered = active_versions(tx, TenantId::PLATFORM, name).await?;
    if offered.iter().any(|other| other.content.offered_to.contains(&owner)) {
        return Err(Error::NameTaken { name: name.to_owned(), owner: "the platform" });
    }
    Ok(())
}

/// Gives a resource its URI. Only resources of different MCP servers can share one.
async fn claim_uri(
    tx: &Transaction,
    owner: TenantId,
    key: &(Blind, Blind),
    row: &mut StoredContract,
) -> Result<(), Error> {
    let Some(own) = uri_key(tx, owner, key, row).await? else { return Ok(()) };
    counted(tx, owner).await?;
    row.yields_uri = false;
    for ((_, name, version), _) in
        tx.scan::<ByUri>(owner, Scan { prefix: encode(&own.0), ..Scan::default() }).await?
    {
        if name == own.1 {
            continue;
        }
        // An older node retires a version without removing it from the index.
        let other = tx.get::<StoredContract>(owner, &(name, version)).await?;
        let Some(other) = other.filter(|other| other.status == Status::Active) else { continue };
        if !are_of_different_servers(&row.contract(), &other.contract()) {
            let uri = row.uri().unwrap_or_default().to_owned();
            return Err(Error::NameTaken { name: uri, owner: "the tenant" });
        }
        row.yields_uri |= !other.yields_uri;
    }
    Ok(tx.put(owner, &own, &ByUri).await?)
}

async fn uri_key(
    tx: &Transaction,
    owner: TenantId,
    &(name, version): &(Blind, Blind),
    row: &StoredContract,
) -> Result<Option<(Blind, Blind, Blind)>, Error> {
    let Some(uri) = row.uri() else { return Ok(None) };
    Ok(Some((tx.blind(owner, Kind::CONTRACT_URI, uri).await?, name, version)))
}

async fn bump(tx: &Transaction, owner: TenantId, row: &StoredContract) -> Result<(), Error> {
    bump_one(tx, owner).await?;
    for tenant in row.content.offered_to.iter().filter(|tenant| **tenant != owner) {
        bump_one(tx, *tenant).await?;
    }
    Ok(())
}

async fn bump_one(tx: &Transaction, tenant: TenantId) -> Result<(), Error> {
    let counts = Counts::read(tx, tenant).await?;
    tx.put(tenant, &(), &Counts { revisions: counts.revisions + 1, ..counts }).await?;
    tx.bump_revision(tenant).await?;
    Ok(())
}

pub(crate) fn name_prefix(name: Blind) -> Vec<u8> {
    encode(&name)
}
