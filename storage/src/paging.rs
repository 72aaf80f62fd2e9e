//! Reads lists that are too long for one transaction.

use aesp_proto::TenantId;

use crate::{Error, Store};

/// Tenants that one transaction lists.
const TENANTS_A_PAGE: usize = 256;

impl Store {
    /// Returns every tenant that has rows, in the order of their ids. Each page is a transaction of its own.
    ///
    /// # Errors
    /// Those of a transaction.
    pub async fn tenants_with_rows(&self) -> Result<Vec<TenantId>, Error> {
        let mut all = Vec::new();
        loop {
            let after = all.last().copied();
            let page = self.run(move |tx| Box::pin(tx.tenants_with_rows(after, TENANTS_A_PAGE))).await?;
            all.extend_from_slice(&page);
            if page.len() < TENANTS_A_PAGE {
                return Ok(all);
            }
        }
    }
}
