//! Runs long computations for administrative requests off the threads that serve calls and renew the lease.

use aesp_proto::Error;
use tokio::sync::Semaphore;

/// So many compute at once in the process; the others wait.
static TURNS: Semaphore = Semaphore::const_new(4);

/// Runs `work` on a thread that may block.
pub(super) async fn compute<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, aesp_policy::Error> + Send + 'static,
) -> Result<T, Error> {
    let turn = TURNS.acquire().await.map_err(Error::internal)?;
    let done = tokio::task::spawn_blocking(move || {
        // Held here, because the work goes on when its client leaves.
        let _turn = turn;
        work()
    });
    Ok(done.await.map_err(Error::internal)??)
}
