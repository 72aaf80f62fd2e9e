//! Caches the results of Cedar conditions, keyed by everything in the request that the policies read.
//!
//! Only those results are cached. Roles, tenants, policy selection, approvals and overrides are evaluated for every decision, and each
//! decision has its own id.

use std::{
    fmt,
    hash::{Hash, Hasher},
    sync::OnceLock,
};

use crate::{
    Context, Request, Snapshot,
    entities::{need_of, other_principals},
    index::Entry,
    needs::Needs,
    snapshot::RoleName,
};

/// With the longest key, this bounds the cache of a tenant to about a megabyte.
const CAPACITY: usize = 1_024;
const MAX_KEY_BYTES: usize = 512;

/// Which of a request's candidates hold: a bit for each, in their order.
pub(crate) type Holding = u32;

/// The cache of one snapshot. It takes no memory until it is used.
#[derive(Default)]
pub(crate) struct Cache {
    off: bool,
    kept: OnceLock<quick_cache::sync::Cache<Key, Holding>>,
}

impl Cache {
    /// Returns one that keeps nothing.
    pub(crate) fn off() -> Self {
        Self { off: true, kept: OnceLock::new() }
    }

    pub(crate) fn get(&self, key: &Key) -> Option<Holding> {
        self.kept.get()?.get(key)
    }

    pub(crate) fn insert(&self, key: Key, holding: Holding) {
        self.kept.get_or_init(|| quick_cache::sync::Cache::new(CAPACITY)).insert(key, holding);
    }

    pub(crate) fn clear(&mut self) {
        self.kept.take();
    }

    pub(crate) fn len(&self) -> usize {
        self.kept.get().map_or(0, quick_cache::sync::Cache::len)
    }
}

/// A snapshot is copied to be changed, so the copy knows nothing.
impl Clone for Cache {
    fn clone(&self) -> Self {
        Self { off: self.off, kept: OnceLock::new() }
    }
}

/// Without the keys: they hold arguments of calls.
impl fmt::Debug for Cache {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Cache").field("off", &self.off).field("len", &self.len()).finish_non_exhaustive()
    }
}

/// The revision, the policies, and everything that they look at: the bytes themselves and no digest, so nothing collides.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Key(Vec<u8>);

impl Key {
    /// Returns the key of a request whose candidates read `needs`; nothing where an answer must not be kept.
    ///
    /// INVARIANT: requests with the same key are the same in all that `Slice::new` builds of them and that a condition can reach.
    pub(crate) fn of(
        snapshot: &Snapshot,
        request: &Request<'_>,
        roles: &[&RoleName],
        candidates: &[&Entry],
        needs: Needs,
    ) -> Option<Self> {
        // No wildcard: whatever is added to a request has to be thought about here.
        let Request { principal, principal_kind, tenant, on_behalf_of, action, resource, context } = request;
        #[rustfmt::skip]
        let Context {
            source_ip, session, toolset, arguments, depth, authentication, emergency, spending, threat_flags, risk_score,
            found: _, call: _, now: _, history: _, approved: _, remote: _,
        } = context;
        // The roles of others end with time, too.
        let passes = needs.intersects(Needs::NOW | Needs::HISTORY)
            || (needs.contains(Needs::PRINCIPALS) && !other_principals(request).is_empty());
        // Nobody knows what other engines look at.
        let opaque = candidates.iter().any(|entry| entry.engine.is_some());
        let too_many = candidates.len() > Holding::BITS as usize;
        if snapshot.cache.off || emergency.is_some() || passes || opaque || too_many {
            return None;
        }
        let mut key = Self(Vec::with_capacity(MAX_KEY_BYTES / 2));
        (snapshot.revision().0, action, on_behalf_of, depth, candidates.len()).hash(&mut key);
        candidates.iter().for_each(|entry| entry.serial.hash(&mut key));
        needs.contains(Needs::RESOURCE).then_some(resource).hash(&mut key);
        needs.contains(Needs::SOURCE_IP).then_some(source_ip).hash(&mut key);
        needs.contains(Needs::SESSION).then_some(session).hash(&mut key);
        needs.contains(Needs::TOOLSET).then_some(toolset).hash(&mut key);
        needs.contains(Needs::AUTHENTICATION).then_some(authentication).hash(&mut key);
        needs.contains(Needs::LABELS).then(|| request.found()).hash(&mut key);
        needs.contains(Needs::ENVIRONMENT).then(|| snapshot.environment()).hash(&mut key);
        needs.contains(Needs::BUDGET).then(|| (snapshot.budget(), spending)).hash(&mut key);
        needs.contains(Needs::THREAT).then_some((threat_flags, risk_score)).hash(&mut key);
        if needs.contains(Needs::PRINCIPALS) {
            (principal, principal_kind, tenant, roles.len()).hash(&mut key);
            roles.iter().for_each(|role| role.name.hash(&mut key));
        }
        let read = arguments.iter().copied().flatten().filter(|(_, value)| needs.contains(need_of(value)));
        read.for_each(|argument| argument.hash(&mut key));
        (key.0.len() <= MAX_KEY_BYTES).then_some(key)
    }
}

/// Collects what `Hash` writes, which is prefix-free: values that differ write different bytes.
impl Hasher for Key {
    fn write(&mut self, bytes: &[u8]) {
        // One byte too many is enough for the key to be refused.
        let room = MAX_KEY_BYTES + 1 - self.0.len();
        self.0.extend_from_slice(&bytes[..bytes.len().min(room)]);
    }

    fn finish(&self) -> u64 {
        ahash::RandomState::with_seed(0).hash_one(&self.0)
    }
}
