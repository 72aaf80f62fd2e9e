//! Change tracking: reports which of a tenant's rows were written since a reader last read them. Updating an in-memory copy then costs time
//! proportional to the change, not to the tenant's size.
//!
//! Each write of a [tracked](Row::TRACKED) row, and each new revision, takes the next slot in a ring of keys, in the same transaction. A
//! reader that is more than one ring behind, or finds the ring inconsistent, reloads everything.

use std::collections::BTreeSet;

use aesp_proto::{Revision, TenantId};
use bytes::Bytes;
use futures::future::{BoxFuture, try_join, try_join_all};

use crate::{Error, Kind, Range, Row, RowKey, Scan, Transaction, encode, row_key};

/// How many writes are remembered. Part of every store; never changes.
const RING: u64 = 16_384;
/// Follows the key of a revision in the ring, and grows whenever another type of row becomes tracked. A release that tracks fewer types
/// notes its revisions differently, so that during a rolling upgrade its changes have everything read.
const GENERATION: u8 = 3;
/// Rows that are read before others get their turn on the thread.
const PAGE: usize = 1_000;

/// How far somebody has followed a tenant's tracked rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mark {
    writes: u64,
    revision: Revision,
}

/// Which of a tenant's tracked rows have to be read, in the transaction that found it out.
#[derive(Debug)]
pub struct Changes {
    tenant: TenantId,
    mark: Mark,
    /// Kind and row key of each; none for all rows.
    keys: Option<BTreeSet<Bytes>>,
}

impl Changes {
    /// Returns whose rows these are.
    #[must_use]
    pub fn tenant(&self) -> TenantId {
        self.tenant
    }

    /// Returns where one stands who has read them.
    #[must_use]
    pub fn mark(&self) -> Mark {
        self.mark
    }

    /// Returns whether these are all rows: an older copy is thrown away then, because what was deleted is not known.
    #[must_use]
    pub fn is_everything(&self) -> bool {
        self.keys.is_none()
    }

    /// Returns the keys of the changed rows of one type, in order; none if all rows have to be read.
    ///
    /// # Errors
    /// [`Error::Damaged`] if one is no key of the type.
    pub fn keys<R: Row>(&self) -> Result<Option<Vec<R::Key>>, Error> {
        const { assert!(R::TRACKED, "this type's writes are not tracked") };
        let Some(keys) = &self.keys else { return Ok(None) };
        let mut own = Vec::new();
        for key in keys {
            if let Some(key) = key.strip_prefix(&R::KIND.to_bytes()) {
                let key = R::Key::decode(key);
                own.push(
                    key.map_err(|error| Error::damaged_row(format!("the key of a changed row: {error}")))?,
                );
            }
        }
        Ok(Some(own))
    }
}

fn count_key(tenant: TenantId) -> Vec<u8> {
    row_key(tenant, Kind::ROW_CHANGE, &[])
}

fn place_key(tenant: TenantId, place: u64) -> Vec<u8> {
    row_key(tenant, Kind::ROW_CHANGE, &place.to_be_bytes())
}

/// Returns the key under which a new revision is noted.
pub(crate) fn revision_note(tenant: TenantId) -> Vec<u8> {
    row_key(tenant, Kind::REVISION, &[GENERATION])
}

impl Transaction {
    /// Notes that the row of this raw key is written. Boxed, so that writes of other rows don't carry the room for it.
    pub(crate) fn track<'a>(&'a self, tenant: TenantId, key: &'a [u8]) -> BoxFuture<'a, Result<(), Error>> {
        Box::pin(async move {
            let before = self.count_up(&count_key(tenant)).await? - 1;
            self.set_raw(&place_key(tenant, before % RING), &key[tenant.as_bytes().len()..])
        })
    }

    /// Finds out which of the tenant's tracked rows were written since `last`; without one, all of them.
    ///
    /// # Errors
    /// That of [`range_raw`](Self::range_raw).
    pub async fn changes_since(&self, tenant: TenantId, last: Option<Mark>) -> Result<Changes, Error> {
        let (writes, revision) = try_join(self.number(&count_key(tenant)), self.revision(tenant)).await?;
        let mark = Mark { writes, revision };
        let keys = match last {
            Some(last) => self.written_between(tenant, last, mark).await?,
            None => None,
        };
        Ok(Changes { tenant, mark, keys })
    }

    async fn written_between(
        &self,
        tenant: TenantId,
        last: Mark,
        now: Mark,
    ) -> Result<Option<BTreeSet<Bytes>>, Error> {
        let Some(count) = now.writes.checked_sub(last.writes).filter(|count| *count <= RING) else {
            return Ok(None);
        };
        let start = last.writes % RING;
        let places =
            |start, end| self.range_raw(Range::new(place_key(tenant, start), place_key(tenant, end)));
        let (to_end, from_start) =
            try_join(places(start, RING.min(start + count)), places(0, (start + count).saturating_sub(RING)))
                .await?;
        let keys: Vec<Bytes> = to_end.into_iter().chain(from_start).map(|(_, key)| key).collect();
        let note = revision_note(tenant);
        let revisions = keys.iter().filter(|key| key[..] == note[tenant.as_bytes().len()..]).count();
        // INVARIANT R1: a revision that is not in the ring (by a restore, or by a release that tracks less) may have changed anything.
        let complete = keys.len() as u64 == count && last.revision.0 + revisions as u64 == now.revision.0;
        Ok(complete.then(|| keys.into_iter().collect()))
    }

    /// Reads the rows of one type among the changes, in the order of their keys; one that was deleted is `None`.
    ///
    /// # Errors
    /// As [`get`](Self::get).
    pub async fn changed<R: Row>(&self, changes: &Changes) -> Result<Vec<(R::Key, Option<R>)>, Error> {
        let Some(own) = changes.keys::<R>()? else { return self.every(changes.tenant).await };
        let reads: Vec<_> = own.iter().map(|key| self.get::<R>(changes.tenant, key)).collect();
        let rows = try_join_all(reads).await?;
        Ok(own.into_iter().zip(rows).collect())
    }

    async fn every<R: Row>(&self, tenant: TenantId) -> Result<Vec<(R::Key, Option<R>)>, Error> {
        let mut rows = Vec::new();
        loop {
            let after = rows.last().map(|(key, _)| encode(key));
            let page = self.scan::<R>(tenant, Scan { after, limit: PAGE, ..Scan::default() }).await?;
            let full = page.len() == PAGE;
            rows.extend(page.into_iter().map(|(key, row)| (key, Some(row))));
            if !full {
                return Ok(rows);
            }
            tokio::task::yield_now().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use serde::{Deserialize, Serialize};

    use super::*;
    use crate::Store;

    const TENANT: TenantId = TenantId::from_bytes([1; 16]);

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Thing;

    impl Row for Thing {
        const KIND: Kind = Kind::ROLE;
        const SEALED: bool = false;
        const TRACKED: bool = true;
        type Key = u64;
    }

    async fn write(store: &Store, put: &[u64], delete: &[u64]) {
        let written = store.run_borrowing(|tx| {
            Box::pin(async move {
                for key in put {
                    tx.put(TENANT, key, &Thing).await?;
                }
                for key in delete {
                    tx.delete::<Thing>(TENANT, key).await?;
                }
                tx.bump_revision(TENANT).await
            })
        });
        written.await.unwrap();
    }

    async fn since(store: &Store, last: Option<Mark>) -> (Changes, Vec<(u64, Option<Thing>)>) {
        let read = store.run(move |tx| {
            Box::pin(async move {
                let changes = tx.changes_since(TENANT, last).await?;
                let rows = tx.changed(&changes).await?;
                Ok::<_, Error>((changes, rows))
            })
        });
        read.await.unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn only_what_changed_is_read_also_where_the_ring_closes() {
        let store = Store::for_tests();
        let (empty, _) = since(&store, None).await;
        let nearly_all: Vec<_> = (0..RING - 2).map(|number| number % 3).collect();
        write(&store, &nearly_all, &[]).await;
        let (before, rows) = since(&store, Some(empty.mark())).await;
        assert_eq!((before.is_everything(), rows.len()), (false, 3));

        write(&store, &[7, 8], &[1]).await;
        let (after, rows) = since(&store, Some(before.mark())).await;
        assert_eq!(rows, [(1, None), (7, Some(Thing)), (8, Some(Thing))]);
        assert_eq!(since(&store, Some(after.mark())).await.1, []);

        let (overtaken, rows) = since(&store, Some(empty.mark())).await;
        assert_eq!((overtaken.is_everything(), rows.len()), (true, 4));
    }

    #[tokio::test]
    async fn a_revision_of_a_release_that_tracks_less_has_everything_read() {
        let store = Store::for_tests();
        let (first, _) = since(&store, None).await;
        let bumped = store.run(|tx| {
            Box::pin(async move {
                let key = crate::revision_key(TENANT);
                tx.track(TENANT, &key).await?;
                tx.count_up(&key).await
            })
        });
        bumped.await.unwrap();
        assert!(since(&store, Some(first.mark())).await.0.is_everything());
    }

    #[tokio::test]
    async fn what_the_ring_does_not_account_for_has_everything_read() {
        let store = Store::for_tests();
        let (first, _) = since(&store, None).await;
        store.run(|tx| Box::pin(tx.raise_revision(TENANT, 1))).await.unwrap();
        let (second, _) = since(&store, Some(first.mark())).await;
        assert!(second.is_everything());

        write(&store, &[1], &[]).await;
        store.run(|tx| Box::pin(async move { tx.clear_raw(&place_key(TENANT, 0)) })).await.unwrap();
        assert!(since(&store, Some(second.mark())).await.0.is_everything());
    }
}
