//! Detects altered rows without knowing their types: a seal authenticates both a row's value and its key.

use aesp_proto::TenantId;
use bytes::Bytes;
use zeroize::Zeroizing;

use crate::{
    Error, Transaction, reseal::never_sealed, row::CHUNKED, seal::OVERHEAD_BYTES, tenant_keys::sealed_under,
};

impl Transaction {
    /// Returns whether a raw row of the store has the form of a sealed one and does not open. It can't judge rows in the
    /// clear, nor those whose keys were destroyed.
    ///
    /// # Errors
    /// That of the store or of the key provider.
    pub async fn is_altered(&self, key: &[u8], value: Bytes) -> Result<bool, Error> {
        let Some(tenant) = key.first_chunk().copied().map(TenantId::from_bytes) else { return Ok(false) };
        if never_sealed(key).is_some() {
            return Ok(false);
        }
        let opened = async {
            let value =
                if let [CHUNKED, _, _, _, _] = *value { self.whole(key, value).await? } else { value };
            // What is shorter is a number, whatever it begins with.
            if sealed_under(&value).is_some_and(|(_, sealed)| sealed.len() >= OVERHEAD_BYTES) {
                drop(Zeroizing::new(self.tenant_keys(tenant).await?.open_row(key, &value)?));
            }
            Ok(())
        };
        match opened.await {
            Ok(()) | Err(Error::KeyDestroyed { .. }) => Ok(false),
            Err(Error::Damaged { .. }) => Ok(true),
            Err(error) => Err(error),
        }
    }
}
