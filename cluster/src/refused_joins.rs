use aesp_proto::TenantId;
use aesp_storage::{Error, Kind, Row, Store, Transaction};
use serde::{Deserialize, Serialize};

use crate::{JoinError, Metrics};

const KEY: &str = "refused-joins";

/// How many nodes could not join, by reason. Such a process ends before anybody scrapes it, so it counts in the store, and the
/// members show the counts.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct RefusedJoins {
    identity_contested: u32,
    store_contested: u32,
    clock_skewed: u32,
}

impl Row for RefusedJoins {
    const KIND: Kind = Kind::CLUSTER;
    const SEALED: bool = false;
    type Key = String;
}

impl RefusedJoins {
    /// A damaged row counts as none: nothing is decided by it.
    pub(crate) async fn read(tx: &Transaction) -> Result<Self, Error> {
        let found = tx.find::<Self>(TenantId::PLATFORM, &KEY.to_owned()).await?;
        Ok(found.and_then(|found| found.row.ok()).unwrap_or_default())
    }

    /// Counts one, if the store lets it.
    pub(crate) async fn count(store: &Store, refusal: &JoinError) {
        let reason: fn(&mut Self) -> &mut u32 = match refusal {
            JoinError::NameTaken { .. } => |row| &mut row.identity_contested,
            JoinError::NotAlone { .. } | JoinError::LoneNodeLives { .. } | JoinError::OtherCluster { .. } => {
                |row| &mut row.store_contested
            }
            JoinError::ClockSkewed { .. } => |row| &mut row.clock_skewed,
            JoinError::Store(_) => return,
        };
        let counted = store.run::<_, Error, _>(move |tx| {
            Box::pin(async move {
                let mut row = Self::read(tx).await?;
                let count = reason(&mut row);
                *count = count.saturating_add(1);
                tx.put(TenantId::PLATFORM, &KEY.to_owned(), &row).await
            })
        });
        if let Err(error) = counted.await {
            tracing::warn!(%error, "failed to count this node's refused join");
        }
    }

    pub(crate) fn show(&self, metrics: &Metrics) {
        for (reason, count) in [
            ("identity_contested", self.identity_contested),
            ("store_contested", self.store_contested),
            ("clock_skewed", self.clock_skewed),
        ] {
            metrics.refused_joins.with_label_values(&[reason]).set(count.into());
        }
    }
}
