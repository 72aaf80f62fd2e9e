use aesp_cluster::peer::Topic;
use aesp_proto::Incarnation;
use bytes::Bytes;
use futures::{FutureExt, future::BoxFuture};
use tracing::debug;

use super::Others;

/// Carries what the tenants' limits of the nodes say to each other over the nodes' links.
pub(crate) struct QuotaLinks(pub(crate) Others);

impl aesp_tenant::Peers for QuotaLinks {
    fn notify(&self, to: Incarnation, payload: Bytes) {
        if let Some(peers) = self.0.peers()
            && let Err(error) = peers.notify(to, Topic::Quotas, payload)
        {
            debug!(%to, %error, "failed to send tenant credits to a peer");
        }
    }

    fn ask(&self, to: Incarnation, payload: Bytes) -> BoxFuture<'static, Option<Bytes>> {
        let answer = self.0.peers().map(|peers| peers.request(to, Topic::Quotas, payload));
        async move {
            match answer?.map_err(|error| debug!(%to, %error, "failed to query a peer for tenant usage")) {
                Ok(answer) => answer.one().await.ok(),
                Err(()) => None,
            }
        }
        .boxed()
    }
}
