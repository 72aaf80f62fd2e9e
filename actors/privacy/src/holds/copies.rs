//! The copies of an erased subject's values that a held person's erasure would take too, such as a list of both their names.
//!
//! Only the subject's values show such a copy to be hers, and those go with her key. So it is sealed again, also under the substitute's
//! key and the held person's. From then on it is kept and erased like what the two share.

use aesp_proto::{Error, HoldId, PrincipalId};
use aesp_storage::{Store, Transaction, encode};

use super::{Holds, KeptForHolds, shared::TOKENS_AT_ONCE};
use crate::{
    sealed::{self, Sealed},
    tokens::{TokenKey, TokenRow},
};

/// A row that an erasure leaves for a hold.
#[derive(Clone, Copy)]
pub(crate) struct HeldCopy {
    pub(crate) key: TokenKey,
    pub(crate) hold: HoldId,
    pub(crate) person: PrincipalId,
}

impl Holds {
    /// Seals the copies again, and counts them.
    pub(crate) async fn keep_copies(
        &self,
        store: &Store,
        copies: &[HeldCopy],
    ) -> Result<KeptForHolds, Error> {
        let mut kept = KeptForHolds::default();
        for some in copies.chunks(TOKENS_AT_ONCE) {
            kept.add(store.run_borrowing(move |tx| Box::pin(self.keep_some(tx, some))).await?);
        }
        Ok(kept)
    }

    async fn keep_some(&self, tx: &Transaction, copies: &[HeldCopy]) -> Result<KeptForHolds, Error> {
        tx.use_reserve();
        let mut kept = KeptForHolds::default();
        for HeldCopy { key, hold, person } in copies {
            let (session, _, _) = *key;
            // The next erasure looks only in these sessions for what is still held.
            if !self.shared_sessions.contains(&session) {
                continue;
            }
            let Some(mut row) = tx.get::<TokenRow>(self.tenant, key).await? else { continue };
            let sealers = row.value.owners()?;
            // An interrupted erasure may have sealed it, and then this one has counted it.
            if sealers.contains(&self.substitute)
                || !sealed::is_readable(tx, self.tenant, &row.value.bytes()?).await?
            {
                continue;
            }
            let added =
                Vec::from_iter([*person, self.substitute].into_iter().filter(|one| !sealers.contains(one)));
            for part in row.sealed_parts() {
                let data =
                    sealed::with_keys_added(tx, self.tenant, &encode(key), &part.bytes()?, &added).await?;
                let Some(data) = data else {
                    return Err(Error::internal("a held token's key was destroyed"));
                };
                *part = Sealed::from_bytes(&data);
            }
            row.erasers += added.len();
            tx.put(self.tenant, key, &row).await?;
            kept.hold_ids.insert(*hold);
            kept.sessions.insert(session);
            kept.tokens += 1;
        }
        Ok(kept)
    }
}
