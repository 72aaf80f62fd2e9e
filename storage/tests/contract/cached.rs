//! Transactions that share a snapshot see what any other would.

use aesp_storage::{Error, Range, ReadCache, Transaction};
use futures::future::BoxFuture;

use crate::fixture::{Fixture, number, raw};

/// Copies `a` to `b`, and returns it.
fn copy(tx: &Transaction) -> BoxFuture<'_, Result<u64, Error>> {
    Box::pin(async move {
        let value = number(tx.get_raw(&raw("a")).await?.as_deref());
        tx.set_raw(&raw("b"), value.to_string().as_bytes())?;
        Ok(value)
    })
}

/// Returns a cache that has read 1 in `a`, which is 2 now.
async fn outdated(store: &Fixture) -> ReadCache {
    let mut cache = ReadCache::default();
    store.set("a", b"1").await;
    assert_eq!(store.run_cached(&mut cache, copy).await.unwrap(), 1);
    store.set("a", b"2").await;
    cache
}

pub(crate) async fn a_change_by_another_is_seen_however_the_transaction_ends(store: Fixture) {
    assert_eq!(store.run_cached(&mut outdated(&store).await, copy).await.unwrap(), 2);
    assert_eq!(store.count("b").await, 2);

    let mut cache = outdated(&store).await;
    let only_read = store.run_cached(&mut cache, |tx| Box::pin(async move { tx.get_raw(&raw("a")).await }));
    assert_eq!(number(only_read.await.unwrap().as_deref()), 2);

    let mut cache = outdated(&store).await;
    let refused_if_old = store.run_cached(&mut cache, |tx| {
        Box::pin(async move { if copy(tx).await? == 1 { Err(Error::Full) } else { Ok(()) } })
    });
    refused_if_old.await.unwrap();

    let mut cache = outdated(&store).await;
    let unchecked = store.run_cached(&mut cache, |tx| {
        Box::pin(async move {
            let rows = tx.range_raw(Range::new(raw("a"), raw("b")).snapshot(true)).await?;
            tx.set_raw(&raw("c"), &rows[0].1)
        })
    });
    unchecked.await.unwrap();
    assert_eq!(store.count("c").await, 2);
}

pub(crate) async fn each_sees_what_the_one_before_wrote(store: Fixture) {
    let mut cache = ReadCache::default();
    for count in 1..=20 {
        let counted = store.run_cached(&mut cache, |tx| {
            Box::pin(async move {
                let next = number(tx.get_raw(&raw("n")).await?.as_deref()) + 1;
                tx.set_raw(&raw("n"), next.to_string().as_bytes()).map(|()| next)
            })
        });
        assert_eq!(counted.await.unwrap(), count);
    }
}
