//! Reads a catalogue's changed rows in short transactions, because a large catalogue would exceed the time limit of one.

use aesp_proto::TenantId;
use aesp_storage::{Changes, Row, Scan, Store, Transaction, encode};
use futures::future::try_join_all;

use crate::Error;

/// The most rows that one transaction reads.
pub(crate) const PAGE_ROWS: usize = 200;

/// The rows of one type among some [`Changes`].
///
/// A row may be newer than those changes. It is then among the next ones too, and is read again.
pub(crate) struct Pages<'a, R: Row> {
    store: &'a Store,
    owner: TenantId,
    left: Left<R::Key>,
}

enum Left<K> {
    Keys(Vec<K>),
    /// All rows after this encoded key.
    After(Option<Vec<u8>>),
}

impl<'a, R: Row<Key: Send> + 'static> Pages<'a, R> {
    pub(crate) fn new(store: &'a Store, changes: &Changes) -> Result<Self, Error> {
        let left = changes.keys::<R>()?.map_or(Left::After(None), Left::Keys);
        Ok(Self { store, owner: changes.tenant(), left })
    }

    /// Returns the next rows, or nothing after the last.
    pub(crate) async fn next(&mut self) -> Result<Option<Vec<R>>, Error> {
        let owner = self.owner;
        match &mut self.left {
            Left::Keys(keys) if keys.is_empty() => Ok(None),
            Left::Keys(keys) => {
                let keys = keys.split_off(keys.len().saturating_sub(PAGE_ROWS));
                let keys = keys.as_slice();
                self.store.run_borrowing(|tx| Box::pin(get_each::<R>(tx, owner, keys))).await.map(Some)
            }
            Left::After(after) => {
                let scan = Scan { after: after.take(), limit: PAGE_ROWS, ..Scan::default() };
                let page = self.store.run(move |tx| Box::pin(tx.scan::<R>(owner, scan.clone()))).await?;
                self.left = match page.get(PAGE_ROWS - 1) {
                    Some((last, _)) => Left::After(Some(encode(last))),
                    None => Left::Keys(Vec::new()),
                };
                Ok(Some(page.into_iter().map(|(_, row)| row).collect()))
            }
        }
    }
}

/// Reads those of the rows that exist, concurrently.
pub(crate) async fn get_each<R: Row>(
    tx: &Transaction,
    owner: TenantId,
    keys: &[R::Key],
) -> Result<Vec<R>, Error> {
    let reads: Vec<_> = keys.iter().map(|key| tx.get::<R>(owner, key)).collect();
    Ok(try_join_all(reads).await?.into_iter().flatten().collect())
}
