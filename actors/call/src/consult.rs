//! Queries remote decision points for the answers that an authorisation decision needs.

use std::sync::Arc;

use aesp_policy::{Inquiries, Inquiry, Snapshot};
use aesp_proto::TenantId;
use futures::{StreamExt as _, future::BoxFuture, stream};

use crate::Calls;

/// Questions of one list that are under way at once.
const AT_ONCE: usize = 32;

/// Asks a decision point for a tenant, within its time limit: whether it permits, or why that is not known.
pub type Ask = Arc<dyn Fn(TenantId, Inquiry) -> BoxFuture<'static, Result<bool, String>> + Send + Sync>;

impl Calls {
    /// Tries a decision until it leaves no more questions in `inquiries`, and asks these. Does nothing where no policy asks anybody.
    ///
    /// It may wait for long: permissions may have changed when it returns.
    pub async fn consult(&self, policy: &Snapshot, inquiries: &Inquiries, decide: impl Fn() + Send + Sync) {
        if policy.asks_others() {
            self.inquire(policy.tenant(), inquiries, &decide).await;
        }
    }

    fn inquire<'a>(
        &'a self,
        tenant: TenantId,
        inquiries: &'a Inquiries,
        decide: &'a (dyn Fn() + Sync),
    ) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            loop {
                decide();
                let open = inquiries.open();
                if open.is_empty() {
                    return;
                }
                let ask = |inquiry: Inquiry| async move {
                    let answer = self.decision_points()(tenant, inquiry.clone()).await;
                    inquiries.answer(inquiry, answer);
                };
                stream::iter(open).for_each_concurrent(AT_ONCE, ask).await;
            }
        })
    }
}
