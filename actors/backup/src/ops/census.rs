//! Checks every restored row, for backups that have no digests of ours.

use aesp_storage::{Error, MAX_KEY_BYTES, Range, Store, Transaction};

const ROWS_AT_ONCE: usize = 1_000;

pub(super) fn everything() -> Range {
    Range::new(Vec::new(), vec![u8::MAX; MAX_KEY_BYTES + 1])
}

/// What a store holds.
#[derive(Clone, Copy, Default)]
pub(super) struct Census {
    pub(super) rows: u64,
    pub(super) bytes: u64,
    /// Sealed rows that don't open.
    pub(super) altered: u64,
}

impl Census {
    pub(super) async fn of(store: &Store) -> Result<Self, Error> {
        let mut census = Self::default();
        let mut next = Some(Vec::new());
        while let Some(start) = next {
            (census, next) = store.run(move |tx| Box::pin(census.with_page(tx, start.clone()))).await?;
        }
        Ok(census)
    }

    /// Returns where the next page starts, too.
    async fn with_page(mut self, tx: &Transaction, start: Vec<u8>) -> Result<(Self, Option<Vec<u8>>), Error> {
        let page = tx.range_raw(Range { start, ..everything() }.limit(ROWS_AT_ONCE).snapshot(true)).await?;
        let next = page.get(ROWS_AT_ONCE - 1).map(|(last, _)| [&last[..], &[0]].concat());
        for (key, value) in page {
            self.rows += 1;
            self.bytes += (key.len() + value.len()) as u64;
            self.altered += u64::from(tx.is_altered(&key, value).await?);
        }
        Ok((self, next))
    }
}
