//! Lists a catalogue page by page.
//!
//! The store orders contracts by blind indexes, and a listing is ordered by name. So each node keeps an index of the catalogues that were
//! listed lately, which follows their changed rows. A page reads no more contracts than it shows.

use std::{
    collections::{BTreeSet, HashMap},
    fmt,
    ops::Bound,
    str::FromStr,
    sync::Arc,
    time::Duration,
};

use aesp_proto::{TenantId, v1};
use aesp_storage::{Mark, Store, Transaction};
use prost::Message as _;
use quick_cache::sync::Cache;
use rpds::{RedBlackTreeMapSync, RedBlackTreeSetSync};
use semver::Version;
use tokio::{sync::Mutex, time::Instant};

use crate::{
    Classification, Digest, Error, Status, changes::key_of, contract::server_in, pages::Pages,
    rows::StoredContract,
};

/// A page ends before it has more bytes than this, unless it has one contract only. gRPC clients read 4 MiB by default.
pub const MAX_PAGE_BYTES: usize = 2 << 20;
/// How many contracts of a page one transaction reads.
const READ_ROWS: usize = 100;
/// How many owners' indexes are kept.
const INDEXES: usize = 256;
/// After this time an index is built again: during a rolling upgrade, an older node stores drafts without noting the change.
const INDEX_LIFE: Duration = Duration::from_secs(600);

/// Which versions a listing shows. Empty fields allow all.
#[derive(Clone, Debug, Default)]
pub struct Filter {
    /// Deprecated versions count as active, too.
    pub status: v1::ContractStatus,
    /// What the name starts with.
    pub name_prefix: String,
    /// What the name or the description contains, in any case.
    pub text: String,
    /// The places, from 0, that a search for the text has given to versions. These are shown too, and the listing is in their order.
    pub ranked: HashMap<Digest, usize>,
    /// One of its tags.
    pub tag: String,
    /// Its classification.
    pub classification: String,
    /// The id of the tenant that owns it.
    pub owner: String,
    /// The names that are allowed.
    pub names: Option<BTreeSet<String>>,
}

/// A version's place in a listing, which is also the cursor of the page after it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Cursor {
    /// Comes before the name in the order. It is 0 unless versions are ranked.
    rank: usize,
    name: String,
    version: Version,
    /// Whether the platform offers it. The tenant may have a draft of the same name and version.
    offered: bool,
}

/// A version of one of an MCP server's contracts.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ServerVersion {
    /// The contract's name.
    pub name: String,
    /// Its version.
    pub version: Version,
    /// Where it stands.
    pub status: Status,
    /// Of its content.
    pub digest: Digest,
}

/// The node's indexes of catalogues. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Listings(Arc<Cache<TenantId, Arc<Mutex<Option<Index>>>>>);

#[derive(Clone, Debug)]
struct Index {
    versions: RedBlackTreeMapSync<(String, Version), Summary>,
    /// The server, name and version of each contract of an MCP server.
    by_server: RedBlackTreeSetSync<(String, String, Version)>,
    mark: Mark,
    built: Instant,
}

/// What filters ask of a version.
#[derive(Debug)]
struct Summary {
    status: Status,
    digest: Digest,
    deprecated: bool,
    /// Name and description, in lower case.
    texts: [String; 2],
    tags: Vec<String>,
    classification: Classification,
    offered_to: BTreeSet<TenantId>,
}

impl Default for Listings {
    fn default() -> Self {
        Self(Arc::new(Cache::new(INDEXES)))
    }
}

impl Listings {
    /// Returns a page of what a tenant may see, by rank, name and version: its own contracts, and the active ones that the platform offers it.
    ///
    /// # Errors
    /// [`Error::Store`].
    pub async fn page(
        &self,
        store: &Store,
        tenant: TenantId,
        mut filter: Filter,
        after: Option<Cursor>,
        limit: usize,
    ) -> Result<v1::ListContractsResponse, Error> {
        filter.text = filter.text.to_lowercase();
        let mut found = Vec::new();
        for owner in BTreeSet::from([tenant, TenantId::PLATFORM]) {
            if filter.owner.is_empty() || filter.owner == owner.to_string() {
                let index = self.current(store, owner).await?;
                if filter.ranked.is_empty() {
                    found.extend(index.find(tenant, owner != tenant, &filter, after.as_ref(), limit + 1));
                } else {
                    found.extend(index.find_ranked(tenant, owner != tenant, &filter, after.as_ref()));
                }
            }
        }
        found.sort();
        let mut page = v1::ListContractsResponse::default();
        let mut bytes = 0;
        let mut shown = 0;
        'page: for some in found[..found.len().min(limit)].chunks(READ_ROWS) {
            let rows = store.run_borrowing(|tx| Box::pin(read(tx, tenant, some))).await?;
            for (place, row) in some.iter().zip(rows) {
                // It may have changed since the index was brought up to date.
                if let Some(row) =
                    row.filter(|row| filter.allows(tenant, place.offered, row.name(), &Summary::of(row)))
                {
                    let contract = row.to_wire(place.owner(tenant));
                    bytes += contract.encoded_len();
                    if bytes > MAX_PAGE_BYTES && !page.contracts.is_empty() {
                        break 'page;
                    }
                    page.contracts.push(contract);
                }
                shown += 1;
            }
            tokio::task::yield_now().await;
        }
        if shown < found.len() {
            page.next_cursor = found[..shown].last().map(ToString::to_string).unwrap_or_default();
        }
        Ok(page)
    }

    /// Returns the owner's contracts of an MCP server, retired ones included, by name and version.
    ///
    /// # Errors
    /// [`Error::Store`].
    pub async fn of_server(
        &self,
        store: &Store,
        owner: TenantId,
        server: &str,
    ) -> Result<Vec<ServerVersion>, Error> {
        let index = self.current(store, owner).await?;
        let first = (server.to_owned(), String::new(), Version::new(0, 0, 0));
        let places = index.by_server.range(first..).take_while(|(of, ..)| of == server);
        Ok(places.filter_map(|(_, name, version)| index.server_version(name, version)).collect())
    }

    /// Returns the MCP servers of which the owner has a draft or a version in service.
    ///
    /// # Errors
    /// [`Error::Store`].
    pub async fn servers(&self, store: &Store, owner: TenantId) -> Result<BTreeSet<String>, Error> {
        let index = self.current(store, owner).await?;
        let kept = index.versions.values().filter(|summary| summary.status != Status::Retired);
        Ok(kept.filter_map(|summary| server_in(&summary.tags)).map(str::to_owned).collect())
    }

    /// Returns an owner's index with all that is committed.
    async fn current(&self, store: &Store, owner: TenantId) -> Result<Index, Error> {
        let slot = self.0.get_or_insert_with(&owner, || Ok::<_, Error>(Arc::default()))?;
        let mut slot = slot.lock().await;
        let last = slot.clone().filter(|index| index.built.elapsed() < INDEX_LIFE);
        let mark = last.as_ref().map(|index| index.mark);
        let changes = store.run(move |tx| Box::pin(tx.changes_since(owner, mark))).await?;
        let mut index = match last {
            Some(last) if !changes.is_everything() => Index { mark: changes.mark(), ..last },
            _ => Index {
                versions: RedBlackTreeMapSync::new_sync(),
                by_server: RedBlackTreeSetSync::new_sync(),
                mark: changes.mark(),
                built: Instant::now(),
            },
        };
        let mut pages = Pages::<StoredContract>::new(store, &changes)?;
        while let Some(rows) = pages.next().await? {
            for row in rows {
                index.insert(row);
            }
            tokio::task::yield_now().await;
        }
        *slot = Some(index.clone());
        Ok(index)
    }
}

async fn read(
    tx: &Transaction,
    tenant: TenantId,
    places: &[Cursor],
) -> Result<Vec<Option<StoredContract>>, Error> {
    let mut reads = Vec::new();
    for place in places {
        let owner = place.owner(tenant);
        let key = key_of(tx, owner, &place.name, &place.version.to_string()).await?;
        reads.push(async move { tx.get::<StoredContract>(owner, &key).await });
    }
    Ok(futures::future::try_join_all(reads).await?)
}

impl Index {
    fn insert(&mut self, row: StoredContract) {
        let summary = Summary::of(&row);
        let key = (row.content.name, row.content.version);
        let place = |summary: &Summary| {
            server_in(&summary.tags).map(|server| (server.to_owned(), key.0.clone(), key.1.clone()))
        };
        // A draft that is replaced may get other tags.
        if let Some(before) = self.versions.get(&key).and_then(place) {
            self.by_server.remove_mut(&before);
        }
        if let Some(now) = place(&summary) {
            self.by_server.insert_mut(now);
        }
        self.versions.insert_mut(key, summary);
    }

    fn server_version(&self, name: &str, version: &Version) -> Option<ServerVersion> {
        let summary = self.versions.get(&(name.to_owned(), version.clone()))?;
        Some(ServerVersion {
            name: name.to_owned(),
            version: version.clone(),
            status: summary.status,
            digest: summary.digest,
        })
    }

    /// Returns the first `limit` versions after the cursor that the filter allows.
    fn find(
        &self,
        tenant: TenantId,
        offered: bool,
        filter: &Filter,
        after: Option<&Cursor>,
        limit: usize,
    ) -> Vec<Cursor> {
        let lowest =
            Version { pre: semver::Prerelease::new("0").expect("is a pre-release"), ..Version::new(0, 0, 0) };
        let start = match after.filter(|after| after.name >= filter.name_prefix) {
            Some(after) if offered && !after.offered => {
                Bound::Included((after.name.clone(), after.version.clone()))
            }
            Some(after) => Bound::Excluded((after.name.clone(), after.version.clone())),
            None => Bound::Included((filter.name_prefix.clone(), lowest)),
        };
        let named = self.versions.range((start, Bound::Unbounded));
        let named = named.take_while(|((name, _), _)| name.starts_with(&filter.name_prefix));
        let allowed = named.filter(|((name, _), summary)| filter.allows(tenant, offered, name, summary));
        let places = allowed.map(|((name, version), _)| Cursor {
            rank: 0,
            name: name.clone(),
            version: version.clone(),
            offered,
        });
        places.take(limit).collect()
    }

    /// Returns all versions after the cursor that the filter allows, in no order.
    fn find_ranked(
        &self,
        tenant: TenantId,
        offered: bool,
        filter: &Filter,
        after: Option<&Cursor>,
    ) -> Vec<Cursor> {
        let mut found = Vec::new();
        for ((name, version), summary) in &self.versions {
            if name.starts_with(&filter.name_prefix) && filter.allows(tenant, offered, name, summary) {
                let rank = filter.rank(summary);
                found.push(Cursor { rank, name: name.clone(), version: version.clone(), offered });
            }
        }
        found.retain(|place| after.is_none_or(|after| place > after));
        found
    }
}

impl Summary {
    fn of(row: &StoredContract) -> Self {
        let content = &row.content;
        Self {
            status: row.status,
            digest: row.digest,
            deprecated: row.deprecated.is_some(),
            texts: [content.name.to_lowercase(), content.description.to_lowercase()],
            tags: content.tags.clone(),
            classification: content.classification,
            offered_to: content.offered_to.clone(),
        }
    }
}

impl Filter {
    fn allows(&self, tenant: TenantId, offered: bool, name: &str, summary: &Summary) -> bool {
        let active = summary.status == Status::Active;
        let of_status = match self.status {
            v1::ContractStatus::Unspecified => true,
            v1::ContractStatus::Deprecated => active && summary.deprecated,
            status => summary.status.to_wire() == status,
        };
        of_status
            && (!offered || (active && summary.offered_to.contains(&tenant)))
            && (self.tag.is_empty() || summary.tags.contains(&self.tag))
            && (self.classification.is_empty()
                || aesp_proto::choice::matches(&self.classification, summary.classification.as_str()))
            && self.names.as_ref().is_none_or(|names| names.contains(name))
            && (self.ranked.contains_key(&summary.digest) || self.has_text(summary))
    }

    fn has_text(&self, summary: &Summary) -> bool {
        summary.texts.iter().any(|text| text.contains(&self.text))
    }

    /// Puts the versions that contain the very text before the others, and in each group the ranked ones first.
    fn rank(&self, summary: &Summary) -> usize {
        let last = self.ranked.len();
        let place = self.ranked.get(&summary.digest).copied().unwrap_or(last);
        if self.has_text(summary) { place } else { last + 1 + place }
    }
}

impl Cursor {
    fn owner(&self, tenant: TenantId) -> TenantId {
        if self.offered { TenantId::PLATFORM } else { tenant }
    }
}

const OFFERED: &str = "@platform";
/// Ends a cursor's rank. No name or version has it.
const RANKED: char = ':';

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.rank > 0 {
            write!(f, "{}{RANKED}", self.rank)?;
        }
        write!(f, "{}@{}{}", self.name, self.version, if self.offered { OFFERED } else { "" })
    }
}

impl FromStr for Cursor {
    type Err = semver::Error;

    fn from_str(text: &str) -> Result<Self, semver::Error> {
        let ranked = text.split_once(RANKED).and_then(|(rank, rest)| Some((rank.parse().ok()?, rest)));
        let (rank, text) = ranked.unwrap_or((0, text));
        let own = text.strip_suffix(OFFERED);
        let (name, version) = own.unwrap_or(text).split_once('@').unwrap_or_default();
        Ok(Self { rank, name: name.to_owned(), version: version.parse()?, offered: own.is_some() })
    }
}
